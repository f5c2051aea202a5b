#include "mesh/twins.h"

#include <stdio.h>
#include <string.h>

/* A proxy may deliver a dead process's last connection late, but only once. */
#define LASTING_MS 2000
#define OVER_MS 10000

static bool is_over(const struct twins *t, uint64_t now_ms)
{
	return t->last_ms == 0 || now_ms - t->last_ms > OVER_MS;
}

void twins_note(
    struct twins *t, uint64_t boot, const char *host, uint64_t now_ms)
{
	size_t at = 0;

	while (at < TWINS_BOOTS - 1 && t->seen[at].boot != boot)
		at++;
	if (at > 0 && t->seen[at].boot == boot && t->seen[at].host[0] != '\0') {
		if (is_over(t, now_ms))
			t->first_ms = now_ms;
		t->last_ms = now_ms;
	}
	memmove(&t->seen[1], &t->seen[0], at * sizeof(t->seen[0]));
	t->seen[0].boot = boot;
	(void)snprintf(t->seen[0].host, sizeof(t->seen[0].host), "%s", host);
}

bool twins_are_running(const struct twins *t, uint64_t now_ms)
{
	return !is_over(t, now_ms) && t->last_ms - t->first_ms >= LASTING_MS;
}
