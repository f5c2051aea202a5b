#include "kube/used.h"

#include <stdio.h>

#define RETRY_MS 30000

static void on_answer(void *arg, const struct api_answer *a)
{
	struct used *u = arg;

	u->asked = false;
	u->why[0] = '\0';
	if (a->status == 200 || api_says_absent(a))
		u->path[0] = '\0';
	else if (a->status != 0 || a->lost)
		snprintf(u->why, sizeof(u->why), "cannot delete secrets: %s",
		    a->why);
}

void used_tick(struct used *u, uint64_t now_ms)
{
	const struct api_request r = {.method = "DELETE",
	    .path = u->path,
	    .accept = "application/json",
	    .done = on_answer,
	    .arg = u};

	if (u->asked || u->path[0] == '\0' || now_ms < u->retry_ms ||
	    !api_is_up(u->api))
		return;
	u->retry_ms = now_ms + RETRY_MS;
	u->asked = api_ask(u->api, &r);
}
