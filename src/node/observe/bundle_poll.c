/* An errand's thread fetches.  The node loop compares the result with its view,
 * and proposes a sighting only if apply would take it. */
#include "node/observe/bundle_poll.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"
#include "ca/apply/federation.h"
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/observe/bundle_fetch.h"
#include "node/observe/bundle_followed.h"

#define LOOK_MS 250
#define GAP_MS 1000 /* between two fetches, whatever the log says */
#define HINT_DEFAULT_S 300
#define HINT_MIN_S 60 /* also the wait after a failure */
#define PATIENCE 3    /* intervals, before a bundle is stale */
#define AGAIN_MS 3000 /* doubles while a sighting stays out of the log */
#define AGAIN_MAX_MS 60000

struct source {
	struct front_poll shown; /* without a name: the slot is free */
	/* The errand writes these. */
	struct spiffe_bundle got; /* by the last fetch that worked */
	uint64_t base;            /* the bundle's sequence before that fetch */
	struct err failure;       /* of the last fetch, or zeroes */
	uint64_t tried_ms, news;  /* when that ended, and news_of before it */
	uint64_t highest, setup;  /* spiffe_sequence, under that setup_of */
	/* The loop writes these. */
	uint64_t good_ms; /* Unix time of the last fetch that is in force */
	uint64_t propose_ms, backoff_ms;
	uint64_t changes; /* as in struct ca_polled */
};

struct bundle_poller {
	struct node *n;
	uint64_t longest_s; /* interval; 0: this node does not fetch */
	uint64_t checked_ms;
	pthread_mutex_t lock; /* for sources; not held during a fetch */
	struct source sources[CA_ENDPOINTS_MAX];
};

static uint64_t interval_ms(const struct bundle_poller *p, uint64_t hint_s)
{
	uint64_t s = hint_s == 0           ? HINT_DEFAULT_S
		     : hint_s < HINT_MIN_S ? HINT_MIN_S
					   : hint_s;

	return 1000 *
	       (p->longest_s != 0 && p->longest_s < s ? p->longest_s : s);
}

static bool fetches(const struct bundle_poller *p, const struct ca_view *v,
    const struct ca_bundle *b)
{
	return p->longest_s != 0 &&
	       ca_endpoint_counts(&b->endpoint, ca_view_node(v, p->n->id));
}

static struct source *source_of(struct bundle_poller *p, struct span name)
{
	for (size_t i = 0; i < CA_ENDPOINTS_MAX; i++)
		if (span_eq_str(name, p->sources[i].shown.trust_domain))
			return &p->sources[i];
	return NULL;
}

/* NULL unless it is polled. */
static const struct ca_bundle *bundle_of(
    const struct ca_view *v, const struct source *s)
{
	const struct ca_bundle *b =
	    ca_view_bundle(v, span_str(s->shown.trust_domain));

	return ca_bundle_is_polled(b) ? b : NULL;
}

static struct ca_sighting sighting_of(const struct node *n,
    const struct ca_bundle *b, const struct spiffe_bundle *got)
{
	return (struct ca_sighting){.trust_domain = b->trust_domain,
	    .node = n->id,
	    .time_ms = clock_unix_ms(),
	    .base = b->sequence,
	    .served = got->served};
}

/* ---- The errand ---- */

static void follow_view(struct bundle_poller *p, const struct ca_view *v)
{
	struct source *s;

	for (s = p->sources; s < p->sources + CA_ENDPOINTS_MAX; s++)
		if (s->shown.trust_domain[0] != '\0' &&
		    bundle_of(v, s) == NULL) {
			bundle_followed_drop(
			    p->n->dir, span_str(s->shown.trust_domain));
			spiffe_bundle_free(&s->got);
			*s = (struct source){0};
		}
	for (size_t i = 0; i < v->bundles_n; i++) {
		struct span name = v->bundles[i].trust_domain;

		if (!ca_bundle_is_polled(&v->bundles[i]) ||
		    source_of(p, name) != NULL ||
		    (s = source_of(p, SPAN_EMPTY)) == NULL)
			continue;
		snprintf(s->shown.trust_domain, sizeof(s->shown.trust_domain),
		    "%.*s", SPAN_ARG(name));
		s->changes = ca_view_polled(v, name)->changes;
	}
}

/* A number that grows with each `federate add`. */
static uint64_t setup_of(const struct ca_view *v, const struct ca_bundle *b)
{
	return b->sequence - ca_view_polled(v, b->trust_domain)->changes;
}

/* A number that also changes with the other nodes' sightings.  Each is a reason
 * to fetch at once.  The node's own is not: an endpoint whose replicas differ
 * would then use up its quota. */
static uint64_t news_of(
    const struct ca_view *v, const struct ca_bundle *b, uint64_t self)
{
	const struct ca_polled *polled = ca_view_polled(v, b->trust_domain);
	uint64_t sum = setup_of(v, b);

	for (size_t i = 0; i < polled->votes_n; i++)
		if (polled->votes[i].node != self)
			sum += polled->votes[i].time_ms;
	return sum;
}

static bool is_due(const struct bundle_poller *p, const struct ca_view *v,
    const struct source *s)
{
	uint64_t hint_s = s->failure.code != E_OK ? HINT_MIN_S : s->got.hint_s;
	const struct ca_bundle *b = bundle_of(v, s);

	if (b == NULL || !fetches(p, v, b))
		return false;
	return clock_mono_ms() - s->tried_ms >=
	       (news_of(v, b, p->n->id) != s->news ? GAP_MS
						   : interval_ms(p, hint_s));
}

/* The log has only the sequence number of the last change of roots. */
static enum code follow_sequence(
    struct source *s, uint64_t setup, uint64_t sequence, struct err *e)
{
	if (sequence == 0)
		return E_OK;
	if (s->setup == setup && sequence < s->highest)
		return err_set(e, E_CONFLICT, CA_SEQUENCE_WENT_BACK,
		    (unsigned long long)s->highest,
		    (unsigned long long)sequence);
	s->setup = setup;
	s->highest = sequence;
	return E_OK;
}

/* A bundle that the log would refuse counts as a failure. */
static enum code fetch(struct spiffe_bundle *got, const struct node *n,
    const struct ca_view *v, struct source *s, struct err *e)
{
	const struct ca_bundle *b = bundle_of(v, s);
	struct ca_result r = {0};
	struct ca_sighting seen;
	enum code rc = bundle_fetch(got, n, v, b, e);

	if (rc != E_OK)
		return rc;
	seen = sighting_of(n, b, got);
	if (ca_sighting_check(v, &seen, seen.time_ms, &r) ||
	    r.outcome == CA_REPEATED)
		rc =
		    follow_sequence(s, setup_of(v, b), got->served.sequence, e);
	else
		rc = err_set(e, E_CONFLICT, "%s", r.why);
	if (rc == E_OK)
		bundle_followed_put(n->dir, v, b, &got->served);
	else
		spiffe_bundle_free(got);
	return rc;
}

static void poll_source(
    struct bundle_poller *p, const struct ca_view *v, struct source *s)
{
	const atomic_bool *stop = &p->n->outside.errands[OUTSIDE_BUNDLES].stop;
	const struct ca_bundle *b = bundle_of(v, s);
	struct spiffe_bundle got = {0};
	struct err why = {0};
	enum code rc;

	if (b == NULL || atomic_load(stop))
		return;
	rc = fetch(&got, p->n, v, s, &why);
	if (rc != E_OK && !atomic_load(stop) &&
	    strcmp(why.text, s->failure.text) != 0)
		log_event(EV_federation_failed, "domain=%s why=\"%s\"",
		    s->shown.trust_domain, why.text);
	pthread_mutex_lock(&p->lock);
	s->tried_ms = clock_mono_ms();
	s->news = news_of(v, b, p->n->id);
	s->failure = rc == E_OK ? (struct err){0} : why;
	if (rc == E_OK) {
		spiffe_bundle_free(&s->got);
		s->got = got;
		s->base = b->sequence;
		s->shown.fetched_s = clock_unix_ms() / 1000;
	}
	pthread_mutex_unlock(&p->lock);
}

/* Endpoints that fail come last and take turns, so that together they delay
 * the others by one request. */
static void poll_due(struct bundle_poller *p, const struct ca_view *v)
{
	struct source *s, *retry = NULL;

	for (s = p->sources; s < p->sources + CA_ENDPOINTS_MAX; s++) {
		if (!is_due(p, v, s))
			continue;
		if (s->failure.code == E_OK)
			poll_source(p, v, s);
		else if (retry == NULL || s->tried_ms < retry->tried_ms)
			retry = s;
	}
	if (retry != NULL)
		poll_source(p, v, retry);
}

static enum code verdict(const struct bundle_poller *p, struct err *e)
{
	for (size_t i = 0; i < CA_ENDPOINTS_MAX; i++) {
		const struct front_poll *s = &p->sources[i].shown;

		if (s->stale)
			return err_set(e, E_UNAVAILABLE,
			    "the federated bundle of %s is stale: %s",
			    s->trust_domain, s->error);
	}
	return E_OK;
}

static enum code run(void *arg, unsigned *pause_ms, struct err *e)
{
	struct bundle_poller *p = arg;
	struct ca_view *v = node_view(p->n);
	enum code rc;

	*pause_ms = LOOK_MS;
	if (v == NULL)
		return E_OK;
	pthread_mutex_lock(&p->lock);
	follow_view(p, v);
	rc = verdict(p, e);
	pthread_mutex_unlock(&p->lock);
	poll_due(p, v);
	ca_view_unref(v);
	return rc;
}

/* ---- The node loop ---- */

static void on_applied(void *arg, const struct front_applied *r)
{
	(void)arg; /* the view says whether it must be proposed again */
	if (r->code != E_OK)
		log_event(EV_federation_failed, "why=\"%s\"", r->why);
}

static void propose(
    struct node *n, const struct ca_bundle *b, const struct ca_sighting *seen)
{
	struct ca_entry en = {.kind = CA_SIGHTING, .u.sighting = *seen};
	struct buf input = {0}, sig = {0}, entry = {0};
	struct err e = {0};
	enum code rc = ca_sighting_input(&input, b, seen)
			   ? node_sign(n, &sig, buf_span(&input), &e)
			   : err_nomem(&e);

	en.u.sighting.sig = buf_span(&sig);
	if (rc == E_OK)
		rc = wire_entry_encode(&entry, seen->time_ms, n->id, &en, &e);
	if (rc == E_OK)
		rc = proposals_propose_for(n, &entry, on_applied, NULL, &e);
	if (rc != E_OK)
		log_event(EV_federation_failed, "why=\"%s\"", e.text);
	buf_free(&input);
	buf_free(&sig);
	buf_free(&entry);
}

/* Returns why the last fetch is not in force, or "". */
static const char *settle(
    struct node *n, struct source *s, const struct ca_bundle *b)
{
	struct ca_sighting seen = sighting_of(n, b, &s->got);
	uint64_t log_ms = ca_time_ms(n->ca);
	struct ca_result r = {0};

	/* An earlier fetch may be older than the roots in force. */
	if (s->failure.code != E_OK || s->base != b->sequence)
		return s->failure.text;
	if (!ca_sighting_check(n->view, &seen,
		log_ms > seen.time_ms ? log_ms : seen.time_ms, &r)) {
		s->backoff_ms = s->propose_ms = 0;
	} else if (node_may_propose(n) && clock_mono_ms() >= s->propose_ms) {
		s->backoff_ms =
		    backoff_next_ms(s->backoff_ms, AGAIN_MS, AGAIN_MAX_MS);
		s->propose_ms = clock_mono_ms() + s->backoff_ms;
		propose(n, b, &seen);
	}
	if (ca_sighting_in_force(n->view, &seen)) {
		s->good_ms = s->shown.fetched_s * 1000;
		return "";
	}
	return r.outcome == CA_REPEATED
		   ? "no majority of the voters has fetched the same roots as "
		     "this node"
		   : "this node has not logged the roots that it fetched; that "
		     "needs a quorum and a correct clock";
}

/* Does this node hear enough others to change the roots without it? */
static bool hears_fetchers(const struct node *n, const struct ca_endpoint *at)
{
	size_t all = 0, heard = 0;

	for (size_t i = 0; i < n->view->nodes_n; i++) {
		const struct ca_node *one = &n->view->nodes[i];
		struct mesh_peer_status link = {0};

		if (!ca_endpoint_counts(at, one))
			continue;
		all++;
		(void)mesh_peer_status(n->mesh, one->id, &link);
		heard += link.heard_ms != 0 &&
			 clock_mono_ms() - link.heard_ms < NODE_SILENT_MS;
	}
	return heard > all / 2;
}

/* As settle, for a node that leaves the fetching to others. */
static const char *watch(
    const struct node *n, struct source *s, const struct ca_bundle *b)
{
	const struct ca_endpoint *at = &b->endpoint;

	if (at->node == n->id)
		return "outside.bundle_interval_s is 0 on the node that is to "
		       "fetch it";
	if (at->node != 0 &&
	    !ca_endpoint_counts(at, ca_view_node(n->view, at->node)))
		return "the node that fetched it was removed; repeat quorate "
		       "federate add with another --fetched-by, and with "
		       "--bundle FILE --replace-roots if it was compromised";
	if (!hears_fetchers(n, at))
		return at->node != 0
			   ? "the node that fetches it is unreachable; start "
			     "it, or repeat quorate federate add with another "
			     "--fetched-by"
			   : "this node does not fetch it, and hears too few "
			     "other voters for a majority; check them and "
			     "outside.bundle_interval_s";
	if (ca_view_polled(n->view, b->trust_domain)->state != CA_POLLED_AGREED)
		return "the nodes that fetch it have not agreed on its roots";
	s->good_ms = clock_unix_ms();
	return "";
}

/* After a restart only the log's last change is known to be good, so a restart
 * can bring the alarm forward, and never resets it. */
static void check_source(
    struct bundle_poller *p, struct source *s, const struct ca_bundle *b)
{
	struct node *n = p->n;
	uint64_t changes = ca_view_polled(n->view, b->trust_domain)->changes;
	const char *why =
	    fetches(p, n->view, b) ? settle(n, s, b) : watch(n, s, b);
	uint64_t good_ms =
	    s->good_ms > b->changed_ms ? s->good_ms : b->changed_ms;

	text_fit(s->shown.error, sizeof(s->shown.error), "%s", why);
	s->shown.stale = why[0] != '\0' &&
			 clock_unix_ms() >
			     good_ms + PATIENCE * interval_ms(p, s->got.hint_s);
	if (changes == s->changes)
		return;
	s->changes = changes;
	s->backoff_ms = s->propose_ms = 0;
	log_event(EV_federation_changed, "domain=%s roots=%zu",
	    s->shown.trust_domain, b->certs_n);
}

static void count_roots(const struct ca_view *v)
{
	char names[CA_LIST_MAX][CA_TRUST_DOMAIN_MAX + 1];
	struct metric_series roots[CA_LIST_MAX];
	size_t n = 0;

	for (size_t i = 0; i < v->bundles_n && n < CA_LIST_MAX; i++) {
		const struct ca_bundle *b = &v->bundles[i];

		if (!ca_bundle_exists(b) ||
		    span_eq(b->trust_domain, v->trust_domain) ||
		    !span_copy(names[n], sizeof(names[n]), b->trust_domain))
			continue;
		roots[n] = (struct metric_series){{names[n]}, b->certs_n};
		n++;
	}
	metric_set_series(M_federation_roots, roots, n);
	metric_set(M_federation_proxies, front_subscribers(SDS_FEDERATED));
}

void bundle_poll_check(struct node *n)
{
	struct metric_series fetched[CA_ENDPOINTS_MAX];
	struct bundle_poller *p = n->outside.bundle_poller;
	size_t fetched_n = 0;

	if (p == NULL || n->view == NULL ||
	    clock_mono_ms() - p->checked_ms < LOOK_MS)
		return;
	p->checked_ms = clock_mono_ms();
	pthread_mutex_lock(&p->lock);
	for (size_t i = 0; i < CA_ENDPOINTS_MAX; i++) {
		struct source *s = &p->sources[i];
		const struct ca_bundle *b = bundle_of(n->view, s);

		if (b == NULL)
			continue;
		check_source(p, s, b);
		if (fetches(p, n->view, b))
			fetched[fetched_n++] = (struct metric_series){
			    {s->shown.trust_domain}, s->shown.fetched_s};
	}
	metric_set_series(M_federation_fetched, fetched, fetched_n);
	pthread_mutex_unlock(&p->lock);
	count_roots(n->view);
}

void bundle_poll_report(struct node *n, struct front_status *out)
{
	struct bundle_poller *p = n->outside.bundle_poller;

	if (p == NULL)
		return;
	pthread_mutex_lock(&p->lock);
	for (size_t i = 0; i < CA_ENDPOINTS_MAX; i++)
		out->polls[i] = p->sources[i].shown;
	pthread_mutex_unlock(&p->lock);
}

enum code bundle_poll_start(struct node *n, struct err *e)
{
	struct errand *r = &n->outside.errands[OUTSIDE_BUNDLES];
	struct bundle_poller *p = calloc(1, sizeof(*p));

	if (p == NULL)
		return err_nomem(e);
	pthread_mutex_init(&p->lock, NULL);
	n->outside.bundle_poller = p;
	p->n = n;
	p->longest_s = n->datadir.config.outside_bundle_interval_s;
	*r = (struct errand){
	    .run = run, .arg = p, .failing = M_federation_stale};
	return errand_start(r, e);
}

void bundle_poll_free(struct bundle_poller *p)
{
	if (p == NULL)
		return;
	for (size_t i = 0; i < CA_ENDPOINTS_MAX; i++)
		spiffe_bundle_free(&p->sources[i].got);
	pthread_mutex_destroy(&p->lock);
	free(p);
}
