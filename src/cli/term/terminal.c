#include "cli/term/terminal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/shown.h"
#include "base/unicode.h"

#define ROOM 80
#define ROOM_LEAST 40
#define PATIENCE_MS 2000

bool terminal_is(FILE *f)
{
	return isatty(fileno(f));
}

size_t terminal_room(FILE *f)
{
	const char *columns = getenv("COLUMNS");
	struct winsize size;
	unsigned long room = 0;

	if (terminal_is(f) && ioctl(fileno(f), TIOCGWINSZ, &size) == 0)
		room = size.ws_col;
	else if (columns != NULL)
		room = strtoul(columns, NULL, 10);
	return room == 0 ? ROOM : room < ROOM_LEAST ? ROOM_LEAST : room;
}

const char *terminal_ink(FILE *f, enum ink ink)
{
	static const char *const codes[] = {[INK_NONE] = "\033[0m",
	    [INK_TITLE] = "\033[1m",
	    [INK_DOUBT] = "\033[33m",
	    [INK_BAD] = "\033[31m"};
	const char *no = getenv("NO_COLOR"), *term = getenv("TERM");

	return terminal_is(f) && (no == NULL || no[0] == '\0') &&
		       term != NULL && strcmp(term, "dumb") != 0
		   ? codes[ink]
		   : "";
}

/* ---- Lines ---- */

/* So much of the text stays together: a word with the comma or the blanks that
 * end it. */
static size_t word_len(const char *text)
{
	size_t len = strcspn(text, " ,");

	return len + strspn(text + len, " ,");
}

static size_t ink_len(const char *text, size_t len)
{
	while (len > 0 && text[len - 1] == ' ')
		len--;
	return len;
}

void terminal_wrap(FILE *f, size_t at, size_t indent, const char *text)
{
	size_t room = terminal_room(f), gap = 0;

	for (size_t len; (len = word_len(text)) > 0; text += len) {
		size_t ink = ink_len(text, len);
		size_t width = unicode_width(span_of(text, ink));

		if (at + gap + width > room && at > indent) {
			fprintf(f, "\n%*s", (int)indent, "");
			at = indent;
			gap = 0;
		}
		fprintf(f, "%*s%.*s", (int)gap, "", (int)ink, text);
		at += gap + width;
		gap = len - ink;
	}
}

/* ---- Waiting ---- */

static uint64_t since_ms; /* 0: nobody waits */
static bool told;

static void wipe(void)
{
	if (told)
		fputs("\r\033[K", stderr);
	told = false;
}

static void tell(const char *what, uint64_t ms)
{
	if (ms < PATIENCE_MS || !terminal_is(stderr))
		return;
	fprintf(stderr, "\r\033[K%s: %u s", what, (unsigned)(ms / 1000));
	told = true;
}

void terminal_waits(const char *what)
{
	uint64_t now = clock_mono_ms();

	if (since_ms == 0)
		since_ms = now;
	tell(what, now - since_ms);
}

void terminal_waited(void)
{
	wipe();
	since_ms = 0;
}

void terminal_asks(const char *server, unsigned ms)
{
	char what[320];

	static bool asked; /* else what is told is a whole command's */

	if (server == NULL) {
		if (asked)
			wipe();
		asked = false;
		return;
	}
	asked = ms >= PATIENCE_MS;
	text_fit(what, sizeof(what), "%s has not answered", server);
	tell(what, ms);
}
