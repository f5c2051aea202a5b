/* own.c -- what never enters the log, in a ring.  Strangers cause such events,
 * and must neither fill a disk with them nor hide the others: so each type has
 * one ration for them, and one for those who are known.  Whatever is missing is
 * counted in an event of its own. */
#include <pthread.h>

#include "audit/internal.h"
#include "base/clock.h"

#define TELL_DROPPED_MS 500

struct kept {
	enum audit_type type;
	enum code code;
	uint64_t time_ms, count;
	char client[48], who[360], what[400], why[400];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	uint64_t boot; /* random; 0: not drawn yet */
	uint64_t n;    /* so far; the next is kept[n % AUDIT_OWN_KEPT] */
	uint64_t dropped, dropped_ms; /* not told yet, and since when */
	struct ration {
		uint64_t until_ms;
		unsigned left;
	} rations[AUDIT_DROPPED][2];
	struct kept kept[AUDIT_OWN_KEPT];
} ring;

/* A stranger may have written it. */
static void copy(char *to, size_t size, const char *from)
{
	snprintf(to, size, "%s", from != NULL ? from : "");
	for (; *to != '\0'; to++)
		if (*to < ' ' || *to > '~')
			*to = '?';
}

static struct kept *next(enum audit_type type)
{
	struct kept *k = &ring.kept[ring.n++ % AUDIT_OWN_KEPT];

	*k = (struct kept){.type = type, .time_ms = clock_unix_ms()};
	return k;
}

void audit_note(const struct audit_own *o)
{
	struct ration *r =
	    &ring.rations[o->type][o->who != NULL && o->who[0] != '\0'];
	uint64_t now = clock_mono_ms();

	pthread_mutex_lock(&lock);
	if (now >= r->until_ms)
		*r = (struct ration){
		    now + AUDIT_OWN_WINDOW_MS, AUDIT_OWN_RATION};
	if (r->left > 0) {
		struct kept *k = next(o->type);

		r->left--;
		k->code = o->code;
		copy(k->client, sizeof(k->client), o->client);
		copy(k->who, sizeof(k->who), o->who);
		copy(k->what, sizeof(k->what), o->what);
		copy(k->why, sizeof(k->why), o->why);
	} else if (ring.dropped++ == 0) {
		ring.dropped_ms = now;
	}
	pthread_mutex_unlock(&lock);
}

struct audit_own_cursor audit_own_end(void)
{
	struct audit_own_cursor end;

	pthread_mutex_lock(&lock);
	if (ring.boot == 0)
		ring.boot = random_u64() >> 12 | 1; /* a number of JSON */
	if (ring.dropped > 0 &&
	    clock_mono_ms() - ring.dropped_ms >= TELL_DROPPED_MS) {
		next(AUDIT_DROPPED)->count = ring.dropped;
		ring.dropped = 0;
	}
	end = (struct audit_own_cursor){ring.boot, ring.n};
	pthread_mutex_unlock(&lock);
	return end;
}

/* The one after *seq, or one for all that this reader came too late for. */
static void take(struct kept *out, uint64_t *seq)
{
	pthread_mutex_lock(&lock);
	if (ring.n - *seq > AUDIT_OWN_KEPT) {
		*out = (struct kept){.type = AUDIT_DROPPED,
		    .time_ms = clock_unix_ms(),
		    .count = ring.n - AUDIT_OWN_KEPT - *seq};
		*seq += out->count;
	} else {
		*out = ring.kept[(*seq)++ % AUDIT_OWN_KEPT];
	}
	pthread_mutex_unlock(&lock);
}

static void tell(struct audit_event *ev, const struct kept *k)
{
	ev->type = k->type;
	ev->time_ms = k->time_ms;
	json_set(ev->data, "node", json_u64(ev->node));
	if (k->type == AUDIT_DROPPED) {
		json_set(ev->data, "count", json_u64(k->count));
		buf_printf(&ev->message, "%llu events are missing",
		    (unsigned long long)k->count);
		return;
	}
	json_set(ev->data, "client", json_string(k->client));
	json_set(ev->data, "requester", json_string(k->who));
	json_set(ev->data, "request", json_string(k->what));
	json_set(ev->data, "outcome", json_string(code_name(k->code)));
	json_set(ev->data, "why", json_string(k->why));
	buf_printf(&ev->message, "%s; by %s", k->what,
	    k->who[0] != '\0' ? k->who : k->client);
	if (k->code != E_OK)
		buf_printf(&ev->message, " (%s)", k->why);
}

enum code audit_own(json_t *events, size_t max, const struct ca_view *v,
    uint64_t node, struct audit_own_cursor *at, struct err *e)
{
	const struct audit_own_cursor end = audit_own_end();

	if (at->boot != end.boot)
		*at = (struct audit_own_cursor){.boot = end.boot};
	while (at->seq < end.seq && json_array_size(events) < max) {
		struct audit_event ev = {.node = node, .data = json_object()};
		struct kept k;

		take(&k, &at->seq);
		snprintf(ev.id, sizeof(ev.id), "%llx-%llu%s",
		    (unsigned long long)at->boot, (unsigned long long)at->seq,
		    k.type == AUDIT_DROPPED ? "-dropped" : "");
		tell(&ev, &k);
		if (json_array_append_new(
			events, audit_event_end(&ev, v->trust_domain)) != 0)
			return err_nomem(e);
	}
	return E_OK;
}
