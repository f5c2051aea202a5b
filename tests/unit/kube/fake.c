#include "fake.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../must.h"

#define ASKED_MAX 256
#define RETRY_AFTER_S 2

static struct asked {
	char line[1200];
	struct buf body;
	struct api_request r;
} asked[ASKED_MAX];
static size_t asked_n;
static bool up = true;
static char text[ASKED_MAX * 200];

unsigned fake_retry_after_s = RETRY_AFTER_S;
uint64_t fake_now_ms = 1000000;
uint64_t __wrap_clock_mono_ms(void);

uint64_t __wrap_clock_mono_ms(void)
{
	return fake_now_ms;
}

/* ---- What src/kube calls ---- */

/* test_api links the real ones. */
#pragma weak api_is_up
#pragma weak api_why
#pragma weak api_ask

struct api *fake_api(void)
{
	return (struct api *)(void *)asked; /* nobody looks inside */
}

bool api_is_up(const struct api *a)
{
	(void)a;
	return up;
}

const char *api_why(const struct api *a)
{
	(void)a;
	return up ? "" : "the API server: gone";
}

bool api_ask(struct api *a, const struct api_request *r)
{
	struct asked *one = &asked[asked_n];

	(void)a;
	if (!up)
		return false;
	HOLDS(asked_n < ASKED_MAX);
	*one = (struct asked){.r = *r};
	snprintf(one->line, sizeof(one->line), "%s %s", r->method, r->path);
	HOLDS(buf_add_span(&one->body, r->body) && buf_add_u8(&one->body, 0));
	asked_n++;
	return true;
}

/* ---- What the test says ---- */

static size_t find(const char *part)
{
	size_t i = 0;

	while (i < asked_n && strstr(asked[i].line, part) == NULL)
		i++;
	if (i == asked_n)
		fprintf(stderr, "nobody asks for \"%s\", but:\n%s", part,
		    fake_asked());
	HOLDS(i < asked_n);
	return i;
}

static void end(size_t i, const struct api_answer *a)
{
	struct asked one = asked[i];

	memmove(&asked[i], &asked[i + 1], (--asked_n - i) * sizeof(one));
	one.r.done(one.r.arg, a);
	buf_free(&one.body);
}

void fake_down(void)
{
	up = false;
	while (asked_n > 0)
		end(0, &(struct api_answer){.why = "the API server: gone"});
}

void fake_up(void)
{
	up = true;
}

const char *fake_asked(void)
{
	size_t len = 0;

	text[0] = '\0';
	for (size_t i = 0; i < asked_n && len < sizeof(text); i++)
		len += (size_t)snprintf(
		    text + len, sizeof(text) - len, "%s\n", asked[i].line);
	return text;
}

size_t fake_asked_n(const char *part)
{
	size_t n = 0;

	for (size_t i = 0; i < asked_n; i++)
		n += strstr(asked[i].line, part) != NULL;
	return n;
}

const char *fake_body(const char *part)
{
	return (const char *)asked[find(part)].body.p;
}

void fake_answer(const char *part, int status, const char *body)
{
	const struct api_answer a = {.status = status,
	    .body = status / 100 == 2 ? span_str(body) : SPAN_EMPTY,
	    .lost = status == 0 || (status == 404 && body[0] == '<'),
	    .retry_after_s = status == 429 ? fake_retry_after_s : 0,
	    .why = status / 100 == 2 ? "" : body};

	end(find(part), &a);
}

bool fake_tell(const char *part, const char *line)
{
	size_t i = find(part);
	/* In two pieces: a line need not come whole. */
	size_t half = strlen(line) / 2;
	bool more = asked[i].r.some(asked[i].r.arg, span_of(line, half)) &&
		    asked[i].r.some(asked[i].r.arg, span_str(line + half)) &&
		    asked[i].r.some(asked[i].r.arg, span_str("\n"));

	if (!more)
		end(i, &(struct api_answer){.why = "the answer broke off"});
	return more;
}

void fake_expire(const char *part)
{
	uint64_t until_ms = asked[find(part)].r.until_ms;

	HOLDS(until_ms > fake_now_ms);
	fake_now_ms = until_ms + 1;
	fake_answer(part, 0, "no response in time");
}

void fake_reset(void)
{
	fake_down();
	fake_up();
	fake_retry_after_s = RETRY_AFTER_S;
}
