#include "kube/istiod_tls.h"

#include <stdio.h>
#include <string.h>

#include "base/backoff.h"

#define NAME "istiod-tls"
#define PAUSE_MIN_MS 1000
#define PAUSE_MAX_MS 64000
#define QUIET_MS 120000 /* without a repair: nobody is competing with us */

static void on_seen(void *arg, const json_t *object, bool gone)
{
	struct istiod_tls *t = arg;
	const char *ns = watch_name(object, "namespace");
	const char *version = json_string_value(json_object_get(
	    json_object_get(object, "metadata"), "resourceVersion"));

	/* A watch of the previous namespace runs until its timeout. */
	if (ns == NULL || strcmp(ns, t->ns) != 0)
		return;
	snprintf(t->seen, sizeof(t->seen), "%s",
	    gone || version == NULL ? "" : version);
	if (gone) /* the answer to a write says whether it is back */
		t->secret.next_ms = 0;
}

static void ignore(void *arg)
{
	(void)arg;
}

void istiod_tls_init(struct istiod_tls *t, struct api *api)
{
	*t = (struct istiod_tls){.secret = {.api = api, .merges = true},
	    .watch = {.api = api,
		.select = "metadata.name",
		.value = NAME,
		.seen = on_seen,
		.begun = ignore,
		.listed = ignore,
		.arg = t}};
}

enum code istiod_tls_want(
    struct istiod_tls *t, const char *ns, struct span patch, struct err *e)
{
	snprintf(t->ns, sizeof(t->ns), "%s", ns);
	snprintf(t->secrets, sizeof(t->secrets),
	    "/api/v1/namespaces/%s/secrets", t->ns);
	snprintf(
	    t->secret.path, sizeof(t->secret.path), "%s/" NAME, t->secrets);
	t->watch.path = t->secrets;
	return kept_want(&t->secret, patch, e);
}

/* A controller that reverts each of our writes would do so without end, so the
 * pause between repairs doubles. */
static void repair(struct istiod_tls *t, uint64_t now_ms)
{
	uint64_t since_ms = now_ms - t->repaired_ms;

	if (since_ms < t->pause_ms)
		return;
	if (since_ms >= QUIET_MS)
		t->pause_ms = 0;
	t->pause_ms = backoff_next_ms(t->pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
	t->repaired_ms = now_ms;
	t->seen[0] = '\0';
	t->secret.next_ms = 0;
}

void istiod_tls_tick(struct istiod_tls *t, uint64_t now_ms)
{
	watch_tick(&t->watch, now_ms);
	/* The event of our own write may come before its response. */
	if (t->seen[0] != '\0' && !t->secret.asked) {
		if (strcmp(t->seen, t->secret.version) == 0)
			t->seen[0] = '\0';
		else
			repair(t, now_ms);
	}
	kept_tick(&t->secret, now_ms);
}

void istiod_tls_withdraw(struct istiod_tls *t)
{
	kept_free(&t->secret);
}

bool istiod_tls_is_wanted(const struct istiod_tls *t)
{
	return t->secret.body.len > 0 && !t->secret.absent;
}

const char *istiod_tls_refusal(const struct istiod_tls *t)
{
	if (t->secret.body.len > 0 && t->secret.absent &&
	    (t->needed || t->secret.there))
		return "it was deleted, so istiod fails when it restarts or "
		       "its "
		       "certificate expires; create it again, or set the chart "
		       "value istiod=false if this cluster needs none";
	return istiod_tls_is_wanted(t) ? t->secret.why : "";
}

/* Without the permission to watch, which 1.0.0's chart did not grant, the
 * Secret is still written every minute. */
const char *istiod_tls_alarm(const struct istiod_tls *t)
{
	return t->watch.dead ? WATCH_DEAD : "";
}

void istiod_tls_free(struct istiod_tls *t)
{
	watch_free(&t->watch);
	kept_free(&t->secret);
}
