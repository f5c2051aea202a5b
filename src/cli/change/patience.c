#include "cli/change/patience.h"

#include <time.h>

#include "base/clock.h"
#include "cli/term/terminal.h"

#define TIMEOUT_S (30 * 60)
#define TIMEOUT_MAX_S 86400
/* An API server that throttles can pause a node's writes for 32 s. */
#define BACKLOG_IDLE_MS 40000
#define TELL_MS 10000 /* between lines, where there is no terminal */
/* Each question takes time in a node's loop, so the pauses grow. */
#define POLL_MIN_MS 50
#define POLL_MAX_MS 900

static enum code read_timeout(
    const struct cli_args *a, uint64_t *out_s, struct err *e)
{
	const char *text = a == NULL ? NULL : cli_value(a, "--timeout");

	*out_s = 0;
	if (text == NULL)
		return E_OK;
	if (cli_duration(text, out_s, e) == E_OK && *out_s > 0 &&
	    *out_s <= TIMEOUT_MAX_S)
		return E_OK;
	*out_s = 0;
	return cli_usage(e,
	    "--timeout %.30s: expected a duration from 1s to 24h, such as 5m",
	    text);
}

enum code patience_usage(const struct cli_args *a, struct err *e)
{
	uint64_t timeout_s;

	return read_timeout(a, &timeout_s, e);
}

void patience_begin(struct patience *p, const struct cli_args *a,
    unsigned idle_s, uint64_t now_ms)
{
	uint64_t timeout_s;

	(void)!read_timeout(a, &timeout_s, NULL);
	*p = (struct patience){.began_ms = now_ms,
	    .end_ms = now_ms + 1000 * (timeout_s != 0 ? timeout_s : TIMEOUT_S),
	    .idle_ms = 1000 * (timeout_s != 0 ? timeout_s : idle_s),
	    .told_ms = now_ms};
}

bool patience_lasts(struct patience *p, struct backlog left, uint64_t now_ms)
{
	uint64_t since_ms, idle_ms = p->idle_ms;

	if (left.records < p->left.records || left.objects < p->left.objects)
		p->progress_ms = now_ms;
	p->left = left;
	since_ms = p->progress_ms != 0 ? p->progress_ms : p->began_ms;
	if (p->progress_ms != 0 && left.objects > 0 &&
	    idle_ms < BACKLOG_IDLE_MS)
		idle_ms = BACKLOG_IDLE_MS;
	return now_ms < p->end_ms && now_ms - since_ms < idle_ms;
}

static void show(struct patience *p, FILE *f, uint64_t now_ms)
{
	bool merges = p->left.records > 0;
	uint64_t left = merges ? p->left.records : p->left.objects;
	char text[120] = "Waiting for every node to publish the change";

	if (left > 0)
		(void)snprintf(text, sizeof(text),
		    merges ? "Waiting for a merge (journal records left: %llu)"
			   : "Waiting for Kubernetes (objects left: %llu)",
		    (unsigned long long)left);
	terminal_waits(text);
	if (left == 0 || terminal_is(f) || now_ms - p->told_ms < TELL_MS)
		return;
	p->told_ms = now_ms;
	(void)fprintf(f, "%s.\n", text);
}

bool patience_wait(struct patience *p, struct backlog left, FILE *f)
{
	uint64_t now_ms = clock_mono_ms();
	long pause_ms = POLL_MIN_MS + (long)(now_ms - p->began_ms) / 10;

	if (!patience_lasts(p, left, now_ms))
		return false;
	show(p, f, now_ms);
	if (pause_ms > POLL_MAX_MS)
		pause_ms = POLL_MAX_MS;
	(void)nanosleep(&(struct timespec){0, pause_ms * 1000000L}, NULL);
	return true;
}

unsigned patience_spent_s(const struct patience *p)
{
	return (unsigned)((clock_mono_ms() - p->began_ms) / 1000);
}

unsigned patience_left_s(const struct patience *p, unsigned wanted_s)
{
	uint64_t now_ms = clock_mono_ms();
	uint64_t left_s = now_ms < p->end_ms ? (p->end_ms - now_ms) / 1000 : 0;

	return left_s < wanted_s ? (unsigned)left_s : wanted_s;
}
