#include "base/log_json.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

/* Kept free for the last string's quote, the two flags and the brace. */
#define END_ROOM 48

struct writer {
	char *out;
	size_t n;
	bool full;
};

/* All of it, or nothing from now on. */
PRINTF_LIKE(2, 3) static void put(struct writer *w, const char *fmt, ...)
{
	size_t room;
	va_list ap;
	int n;

	if (w->full)
		return;
	room = LOG_JSON_MAX - END_ROOM - w->n;
	va_start(ap, fmt);
	n = vsnprintf(w->out + w->n, room, fmt, ap);
	va_end(ap);
	w->full = n < 0 || (size_t)n >= room;
	if (!w->full)
		w->n += (size_t)n;
}

/* RFC 8259 §7. */
static void put_text(struct writer *w, struct span s)
{
	while (s.len > 0) {
		uint32_t c = 0;
		size_t n = utf8_read(s, &c);

		if (n == 0)
			put(w, "\\\\x%02x", s.p[n++]);
		else if (c == '"' || c == '\\')
			put(w, "\\%c", (char)c);
		else if (c >= 0x20 && c < 0x7f)
			put(w, "%c", (char)c);
		else if (c < 0x10000)
			put(w, "\\u%04x", c);
		else
			put(w, "\\u%04x\\u%04x", 0xd800 + ((c - 0x10000) >> 10),
			    0xdc00 + (c & 0x3ff));
		s = span_of(s.p + n, s.len - n);
	}
}

struct field {
	struct span key, value; /* the value is without its quotes */
	bool quoted;
};

/* Takes the next key=value from *text.  A space or quote counts only where
 * *marked differs; with marked NULL, every one does.  False: there is none. */
static bool take_field(const char **text, const char **marked, struct field *f)
{
	const char *s = *text, *m = marked != NULL ? *marked : NULL;
	size_t from = strcspn(s, "=") + 1, to, next;

	if (s[from - 1] != '=')
		return false;
	f->key = span_of(s, from - 1);
	f->quoted = s[from] == '"' && (m == NULL || m[from] != '"');
	from += f->quoted;
	for (to = from; s[to] != '\0'; to++)
		if (s[to] == (f->quoted ? '"' : ' ') &&
		    (m == NULL || m[to] != s[to]))
			break;
	f->value = span_of(s + from, to - from);
	next = to + (f->quoted && s[to] != '\0');
	next += s[next] == ' ';
	*text += next;
	if (marked != NULL)
		*marked += next;
	return true;
}

static bool is_number(const struct field *format)
{
	const char *s = (const char *)format->value.p;
	size_t n = format->value.len;

	return !format->quoted && n >= 2 && s[0] == '%' &&
	       strspn(s + 1, "hlzj") == n - 2 &&
	       strchr("diu", s[n - 1]) != NULL;
}

static void put_fields(struct writer *w, const struct log_line *l)
{
	const char *format = l->format, *text = l->text, *marked = l->marked;
	struct field as, f;

	while (
	    take_field(&format, NULL, &as) && take_field(&text, &marked, &f)) {
		if (is_number(&as)) {
			/* A number without its last digits would be wrong. */
			if (!l->cut || *text != '\0')
				put(w, ",\"%.*s\":%.*s", SPAN_ARG(as.key),
				    SPAN_ARG(f.value));
			continue;
		}
		put(w, ",\"%.*s\":\"", SPAN_ARG(as.key));
		if (w->full)
			return;
		put_text(w, f.value);
		w->out[w->n++] = '"';
	}
}

size_t log_json(char out[LOG_JSON_MAX], const struct log_line *l)
{
	struct writer w = {.out = out};

	put(&w,
	    "{\"time\":\"%s\",\"level\":\"%s\",\"process\":\"%s\","
	    "\"event\":\"%s\"",
	    l->time, l->level, l->process, l->event);
	put_fields(&w, l);
	return w.n + (size_t)snprintf(out + w.n, LOG_JSON_MAX - w.n, "%s%s}\n",
			 l->cut || w.full ? ",\"truncated\":true" : "",
			 l->muted ? ",\"muted\":true" : "");
}
