/* publish.c -- what a mesh needs to trust us, kept up to date by a thread of
 * its own: files of publish.dir, ConfigMaps of the node's cluster (src/kube),
 * and Envoys that subscribed (src/front/grpc/sds.c).  Each is replaced as a
 * whole, and only by one that is there and holds together. */
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/issuance/publish.h"
#include "node/raft/reads.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "base/thread.h"
#include "front/grpc/sds_stores.h"
#include "front/public/published.h"
#include "pki/confine.h"

#define LOOK_MS 100   /* a new view is not durable at once */
#define RETRY_MS 5000 /* after a failed write */
/* By then a stale node has closed the subscriptions that it had accepted. */
#define UNSUBSCRIBED_MS (NODE_IN_TOUCH_MS + 4000)

enum { FILE_ROOTS, FILE_CRLS, FILE_BUNDLE, FILE_FEDERATED, FILES };
enum { OUT_STORES = FILES, OUTPUTS }; /* only for SDS */
static const char *const names[FILES] = {
    "root-cert.pem", "ca-crl.pem", "bundle.json", "federated.json"};

struct publisher {
	struct node *n;
	const char *dir; /* "": none */
	pthread_t thread;
	sem_t wake;
	atomic_bool stop;
	atomic_uint_fast64_t wanted; /* index of the newest view */
	atomic_bool keeps;   /* the cluster's ConfigMaps; publish_keep */
	atomic_bool again;   /* there is a new reader, or a write failed */
	atomic_bool current; /* with what a quorum had when Envoys came */
	/* The node is cut off, or no quorum has confirmed its state since. */
	atomic_bool unconfirmed;
	bool confirming; /* the loop's: it has asked a quorum */
	uint64_t offline_edition; /* the loop's: the last that was refreshed */
	/* Envoys are sent an unconfirmed state, so only new ones may subscribe.
	 */
	atomic_bool provisional;
	pthread_mutex_t lock;
	char why[160];             /* the last attempt failed; under lock */
	atomic_uint_fast64_t done; /* index of what was published last */
	/* Calls of publish_refresh, and how many of them that covers. */
	atomic_uint_fast64_t refreshes, refreshed;
	uint64_t retry_ms;
	uint64_t until_s; /* of the last edition; 0: there is none */
	uint8_t sum[FILES][SHA256_LEN]; /* of what the files hold */
	size_t len[FILES];
	bool known[FILES];
};

/* ---- Writing ---- */

static enum code put(
    struct publisher *p, int file, const struct buf *data, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	char path[PATH_MAX];
	enum code rc;

	sha256_of(sum, buf_span(data));
	rc = fs_join(path, sizeof(path), p->dir, names[file], e);
	if (rc == E_OK && p->known[file] &&
	    memcmp(p->sum[file], sum, sizeof(sum)) == 0 &&
	    fs_find(path, NULL) == E_OK)
		return E_OK;
	if (rc == E_OK)
		rc = fs_write(path, buf_span(data), 0644, e);
	if (rc != E_OK)
		return rc;
	memcpy(p->sum[file], sum, sizeof(sum));
	p->len[file] = data->len;
	p->known[file] = true;
	log_event(EV_published, "file=%s bytes=%zu", names[file], data->len);
	return E_OK;
}

/* How recent what is published is. */
struct edition {
	struct kube_age age;
	uint64_t held; /* as for front_trust */
	/* From then on, the same state may give other foreign anchors. */
	uint64_t until_s;
};

/* Grows with each offline CRL, for as long as the log's stay the same. */
static uint64_t offline_lead(const struct ca_view *v)
{
	struct ca_offline_crl held;
	uint64_t lead = 0;

	for (size_t i = 0; i < v->crls_n; i++)
		if (crl_overlay_offline(
			v, v->held_crls, v->crls[i].issuer, &held))
			lead += held.facts.number - v->crls[i].number;
	return lead;
}

/* What a node has for its proxies that the log may lack. */
struct unlogged {
	uint64_t node;
	struct buf crls;
	struct suspensions suspended;
};

static enum code render_crls(const struct unlogged *held, const struct ca *ca,
    const struct ca_view *v, struct buf *out, struct edition *at, struct err *e)
{
	struct crl_overlay o;
	uint64_t lead;

	crl_overlay_signed(&o, v, buf_span(&held->crls));
	lead = suspended_join(&o.view.suspended, &held->suspended, v);
	lead += offline_lead(&o.view);
	at->age.unlogged = lead;
	for (size_t i = 0; i < o.view.links_n; i++)
		at->age.unlogged += 2 * o.view.links[i].facts.this_s +
				    o.view.links[i].facts.revoked;
	at->held = o.newer_n + lead > 0 ? at->age.unlogged : 0;
	return published_crls(ca, &o.view, held->node, out, e);
}

static enum code render(const struct unlogged *held, const struct ca *ca,
    struct buf out[OUTPUTS], struct edition *at, struct err *e)
{
	struct kube_age *age = &at->age;
	uint64_t now_s = clock_unix_ms() / 1000;
	struct ca_view *v;
	enum code rc = ca_view_load(ca, &v, e);

	if (rc != E_OK)
		return rc;
	age->index = v->applied;
	age->crl_index = v->suspended.changed;
	at->until_s = confine_next_change_s(v, now_s);
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_crl *c = ca_view_crl(v, v->issuers[i].key_id);

		if (c != NULL && c->signed_index > age->crl_index &&
		    !ca_is_shared(&v->issuers[i]))
			age->crl_index = c->signed_index;
	}
	rc = pki_pem_roots(&out[FILE_ROOTS], v, e);
	if (rc == E_OK)
		rc = render_crls(held, ca, v, &out[FILE_CRLS], at, e);
	if (rc == E_OK)
		rc = published_bundle(v, &out[FILE_BUNDLE], e);
	if (rc == E_OK)
		rc = published_federated(v, &out[FILE_FEDERATED], e);
	if (rc == E_OK)
		rc = sds_stores_render(&out[OUT_STORES], v,
		    buf_span(&out[FILE_ROOTS]), buf_span(&out[FILE_CRLS]),
		    now_s, e);
	ca_view_unref(v);
	return rc;
}

/* The state is read as it is durable, and let go before anything is written. */
static enum code read_state(
    struct node *n, struct buf out[OUTPUTS], struct edition *at, struct err *e)
{
	struct store_read *read = NULL;
	struct ca *ca = NULL;
	struct unlogged held = {.node = n->id};
	struct ca_db db;
	enum code rc;

	offline_crls_copy_all(n, &held.crls);
	suspended_copy(n, &held.suspended);
	rc = buf_check(&held.crls, e);
	if (rc == E_OK)
		rc = store_read_begin(n->store, &read, &db, e);
	if (rc == E_OK)
		rc = ca_open(&ca, db, n->crypto, e);
	if (rc == E_OK)
		rc = render(&held, ca, out, at, e);
	buf_free(&held.crls);
	ca_close(ca);
	store_read_end(read);
	return rc;
}

static void set_why(struct publisher *p, const char *why, const char *advice)
{
	pthread_mutex_lock(&p->lock);
	text_fit(p->why, sizeof(p->why), "%s%s", why, advice);
	pthread_mutex_unlock(&p->lock);
}

/* As of before the state was read: a permission holds only for a later state.
 */
struct readers {
	bool current, cluster;
};

static enum code hand_out(struct publisher *p, const struct buf out[OUTPUTS],
    const struct edition *at, const struct readers *to, struct err *e)
{
	enum code rc = E_OK;

	metric_set(M_crl_bytes, out[FILE_CRLS].len);
	/* First those who wait for it, and not for a disk. */
	if (to->current || atomic_load(&p->provisional))
		rc = front_trust(p->n->front, buf_span(&out[FILE_ROOTS]),
		    buf_span(&out[FILE_CRLS]), buf_span(&out[OUT_STORES]),
		    at->age.index, at->held, e);
	if (rc == E_OK && to->current)
		atomic_store(&p->provisional, false);
	if (rc == E_OK && to->cluster)
		rc = kube_want(p->n->kube, buf_span(&out[FILE_ROOTS]),
		    buf_span(&out[FILE_CRLS]), &at->age, e);
	for (int i = 0; i < FILES && rc == E_OK && p->dir[0] != '\0'; i++)
		rc = put(p, i, &out[i], e);
	return rc;
}

/* In files or ConfigMaps, which others have to wait for. */
static bool is_kept(const struct publisher *p)
{
	return p->dir[0] != '\0' || p->n->kube != NULL;
}

static void publish(struct publisher *p)
{
	struct buf out[OUTPUTS] = {{0}};
	struct edition at = {0};
	struct err e = {0};
	struct readers to;
	uint64_t refreshes;
	enum code rc;

	atomic_store(&p->again, false);
	refreshes = atomic_load(&p->refreshes);
	to.current = atomic_load(&p->current);
	to.cluster = atomic_load(&p->keeps);
	at.age.unconfirmed = atomic_load(&p->unconfirmed);
	rc = read_state(p->n, out, &at, &e);
	if (rc == E_NOTFOUND) /* no Genesis yet */
		goto out;
	if (rc == E_OK)
		rc = hand_out(p, out, &at, &to, &e);
	if (rc == E_OK) {
		atomic_store(&p->done, at.age.index);
		atomic_store(&p->refreshed, refreshes);
		p->until_s = at.until_s;
		set_why(p, "", "");
	} else {
		p->retry_ms = clock_mono_ms() + RETRY_MS;
		atomic_store(&p->again, true);
		/* Landlock grants access to a directory, and not to its name. */
		set_why(p, e.text, rc == E_DENIED && p->n->confined ? "; if that directory was replaced, restart the node" : "");
		log_event(EV_publish_failed, "dir=%s code=%s why=\"%s\"",
		    p->dir, code_name(rc), e.text);
	}
out:
	for (int i = 0; i < OUTPUTS; i++)
		buf_free(&out[i]);
}

/* ---- The thread ---- */

/* Forgets each file that no longer has what was written.  True: there is one. */
static bool forget_changed(struct publisher *p)
{
	bool any = false;

	for (int i = 0; i < FILES; i++) {
		uint8_t sum[SHA256_LEN];
		struct buf data = {0};
		char path[PATH_MAX];

		if (!p->known[i])
			continue;
		p->known[i] =
		    fs_join(path, sizeof(path), p->dir, names[i], NULL) == E_OK &&
		    fs_read(path, p->len[i], &data, NULL) == E_OK;
		sha256_of(sum, buf_span(&data));
		p->known[i] &= memcmp(sum, p->sum[i], sizeof(sum)) == 0;
		any |= !p->known[i];
		buf_free(&data);
	}
	return any;
}

static void *publish_main(void *arg)
{
	struct publisher *p = arg;
	uint64_t look_ms = 0;

	while (!atomic_load(&p->stop)) {
		evidence_begin(&p->n->evidence, PROBE_PUBLISHER);
		if (clock_mono_ms() >= look_ms) {
			look_ms = clock_mono_ms() + PROBE_EVERY_MS;
			if (forget_changed(p))
				atomic_store(&p->again, true);
		}
		if (p->until_s != 0 && clock_unix_ms() / 1000 >= p->until_s)
			atomic_store(&p->again, true);
		if ((is_kept(p) || atomic_load(&p->current) ||
			atomic_load(&p->provisional)) &&
		    (atomic_load(&p->wanted) > atomic_load(&p->done) ||
			atomic_load(&p->again)) &&
		    clock_mono_ms() >= p->retry_ms)
			publish(p);
		evidence_good(&p->n->evidence, PROBE_PUBLISHER);
		thread_pause(&p->wake, LOOK_MS);
	}
	return NULL;
}

void publish_view(struct node *n)
{
	struct publisher *p = n->publisher;

	if (p == NULL || n->view == NULL)
		return;
	atomic_store(&p->wanted, n->view->applied);
	sem_post(&p->wake);
}

static void publish_again(struct publisher *p)
{
	atomic_store(&p->again, true);
	sem_post(&p->wake);
}

void publish_refresh(struct node *n)
{
	struct publisher *p = n->publisher;

	if (p == NULL)
		return;
	atomic_fetch_add(&p->refreshes, 1);
	publish_again(p);
}

void publish_offline_crls(struct node *n)
{
	struct publisher *p = n->publisher;

	if (p == NULL || (!suspended_follow(n) &&
			     p->offline_edition == n->offline.crls.edition))
		return;
	p->offline_edition = n->offline.crls.edition;
	publish_refresh(n);
}

/* A node that was away would send CRLs without what was revoked meanwhile, and
 * an Envoy that has newer ones would take them. */
static void on_current(void *arg, enum code rc, const char *why)
{
	struct node *n = arg;
	struct publisher *p = n->publisher;

	(void)why;
	if (p == NULL || atomic_load(&p->stop))
		return;
	if (rc != E_OK) {
		reads_wait(n, on_current, n);
		return;
	}
	atomic_store(&p->current, true);
	publish_again(p);
}

void publish_subscribed(void *ctx)
{
	struct node *n = ctx;

	if (!atomic_exchange(&n->subscribed, true) && n->publisher != NULL)
		reads_wait(n, on_current, n);
}

bool publish_is_provisional(struct node *n)
{
	struct publisher *p = n->publisher;

	return p != NULL && atomic_load(&p->provisional);
}

/* ---- Without a quorum ---- */

/* Without an offline window, only the writer of ConfigMaps has to know. */
static bool is_cut_off(const struct node *n)
{
	return n->offline.since_ms != 0 ||
	       (n->leader == 0 && atomic_load(&n->publisher->keeps));
}

static void on_confirmed(void *arg, enum code rc, const char *why)
{
	struct node *n = arg;
	struct publisher *p = n->publisher;

	(void)why;
	if (p == NULL || atomic_load(&p->stop))
		return;
	p->confirming = false;
	if (rc != E_OK || is_cut_off(n))
		return;
	atomic_store(&p->unconfirmed, false);
	publish_again(p);
}

static void follow_offline(struct node *n, struct publisher *p)
{
	if (!is_cut_off(n)) {
		if (atomic_load(&p->unconfirmed) && !p->confirming) {
			p->confirming = true;
			reads_wait(n, on_confirmed, n);
		}
		return;
	}
	if (!atomic_exchange(&p->unconfirmed, true))
		publish_again(p);
	if (n->offline.since_ms != 0 && !atomic_load(&p->current) &&
	    atomic_load(&n->subscribed) &&
	    clock_mono_ms() > atomic_load(&n->followed_ms) + UNSUBSCRIBED_MS &&
	    !atomic_exchange(&p->provisional, true))
		publish_again(p);
}

/* ---- The cluster ---- */

bool publish_keeps(struct node *n)
{
	struct publisher *p = n->publisher;

	return p != NULL && atomic_load(&p->keeps) && kube_is_up(n->kube);
}

/* A suspended node would keep its own issuers' real CRLs in the ConfigMaps. */
static bool comes_before(const struct node *n, uint64_t id, uint64_t than)
{
	bool trusted = suspended_grants(n, id, CA_IS_TRUSTED);

	return trusted == suspended_grants(n, than, CA_IS_TRUSTED) ? id < than
								   : trusted;
}

/* Of a cluster's nodes the first that is heard of writes and signs: all see the
 * same requests, and would write against each other. */
static bool another_serves(const struct node *n, const struct ca_node *self)
{
	uint64_t now = clock_mono_ms();

	for (size_t i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];
		const struct ca_node *one = ca_view_node(n->view, p->id);

		if (p->serves_cluster && comes_before(n, p->id, self->id) &&
		    now - p->status_ms < NODE_SILENT_MS && one != NULL &&
		    !one->removed && span_eq(one->cluster, self->cluster))
			return true;
	}
	return false;
}

/* A suspended node would get the pods' tokens, and give its real CRLs by SDS. */
static void tell_others(const struct node *n, const struct ca_node *self)
{
	struct buf hosts = {0};

	for (size_t i = 0; i < n->view->nodes_n; i++) {
		const struct ca_node *one = &n->view->nodes[i];

		if (one->has_issuer &&
		    suspended_grants(n, one->id, CA_IS_TRUSTED) &&
		    one->api_port == n->datadir.config.port_https &&
		    !span_eq(one->cluster, self->cluster))
			buf_printf(&hosts, "%.*s\n",
			    (int)one->api_addresses[0].len,
			    (const char *)one->api_addresses[0].p);
	}
	if (!hosts.failed)
		kube_others(n->kube, buf_span(&hosts));
	buf_free(&hosts);
}

bool publish_stands_by(struct node *n)
{
	const struct ca_node *self = node_self(n);

	return self != NULL && another_serves(n, self);
}

bool publish_serves(struct node *n)
{
	const struct ca_node *self = node_self(n);

	return self != NULL && publish_keeps(n) && !another_serves(n, self) &&
	       !n->datadir.config.kubernetes_protocols_only;
}

static bool follows_log(struct node *n, const struct raft_status *st)
{
	return st->leader != 0 &&
	       !peers_among(st->conf.learners, st->conf.learners_n, n->id) &&
	       report_lag(n) <= NODE_LAG_MAX;
}

void publish_keep(struct node *n, const struct raft_status *st)
{
	struct publisher *p = n->publisher;
	const struct ca_node *self = node_self(n);

	if (p == NULL || self == NULL)
		return;
	follow_offline(n, p);
	if (n->kube == NULL)
		return;
	if (self->removed) {
		atomic_store(&p->keeps, false);
		kube_leave(n->kube);
	} else if (!atomic_load(&p->keeps) &&
		   (n->offline.since_ms != 0 || follows_log(n, st))) {
		atomic_store(&p->keeps, true);
		publish_again(p);
	}
	if (atomic_load(&p->keeps)) {
		tell_others(n, self); /* first, or it would write none */
		kube_rest(n->kube, another_serves(n, self));
	}
}

bool publish_failing(struct node *n, char *why, size_t size)
{
	struct publisher *p = n->publisher;
	bool failing;

	if (p == NULL)
		return false;
	pthread_mutex_lock(&p->lock);
	failing = p->why[0] != '\0';
	text_fit(why, size, "publish.dir is not up to date: %s", p->why);
	pthread_mutex_unlock(&p->lock);
	return failing || (n->kube != NULL && kube_alarm(n->kube, why, size));
}

bool publish_awaits_migration(struct node *n)
{
	struct publisher *p = n->publisher;
	bool failing;

	if (p == NULL || n->kube == NULL)
		return false;
	pthread_mutex_lock(&p->lock);
	failing = p->why[0] != '\0';
	pthread_mutex_unlock(&p->lock);
	return !failing && kube_awaits_migration(n->kube);
}

uint64_t publish_upto(void *ctx)
{
	struct node *n = ctx;
	struct publisher *p = n->publisher;
	uint64_t done =
	    p == NULL || !is_kept(p) ? UINT64_MAX : atomic_load(&p->done);
	uint64_t there = n->kube == NULL ? done : kube_current(n->kube);

	return there < done ? there : done;
}

/* In the order in which a CRL travels, so that none slips between two checks.
 */
bool publish_has_crls(struct node *n)
{
	struct publisher *p = n->publisher;

	if (p == NULL || !is_kept(p))
		return true;
	if (p->offline_edition != n->offline.crls.edition ||
	    atomic_load(&p->refreshed) != atomic_load(&p->refreshes) ||
	    n->view->suspended.changed > atomic_load(&p->done))
		return false;
	for (size_t i = 0; i < n->view->crls_n; i++)
		if (n->view->crls[i].signed_index > atomic_load(&p->done))
			return false;
	return n->kube == NULL || kube_has_crls(n->kube);
}

static void add_in_cluster(
    struct buf *out, const char *cluster, const struct buf *namespaces)
{
	struct span rest = buf_span(namespaces), name;

	while (span_line(&rest, &name))
		buf_printf(out, "%s/%.*s\n", cluster, SPAN_ARG(name));
	out->failed |= namespaces->failed;
}

void publish_lacking(void *ctx, struct buf *roots, struct buf *crls)
{
	struct node *n = ctx;
	struct buf no_roots = {0}, no_crls = {0};

	if (n->kube == NULL)
		return;
	kube_lacking(n->kube, &no_roots, &no_crls);
	add_in_cluster(roots, n->datadir.config.cluster, &no_roots);
	add_in_cluster(crls, n->datadir.config.cluster, &no_crls);
	buf_free(&no_roots);
	buf_free(&no_crls);
}

bool publish_leaves_behind(struct node *n)
{
	struct buf roots = {0}, crls = {0};
	bool any;

	if (n->kube != NULL)
		kube_lacking(n->kube, &roots, &crls);
	/* A line for the whole cluster is the only one. */
	any = crls.failed || (crls.len > 0 && crls.p[0] != '*');
	buf_free(&roots);
	buf_free(&crls);
	return any;
}

bool publish_has_crls_everywhere(struct node *n)
{
	struct buf roots = {0}, crls = {0};
	bool has = publish_has_crls(n);

	if (has && n->kube != NULL &&
	    !n->datadir.config.kubernetes_protocols_only)
		kube_lacking(n->kube, &roots, &crls);
	has = has && !crls.failed && crls.len == 0;
	buf_free(&roots);
	buf_free(&crls);
	return has;
}

enum code publish_start(struct node *n, struct err *e)
{
	const struct config *c = &n->datadir.config;
	struct publisher *p;
	enum code rc;

	p = calloc(1, sizeof(*p));
	if (p == NULL)
		return err_nomem(e);
	p->n = n;
	p->dir = c->publish_dir;
	if (p->dir != NULL)
		fs_sweep(p->dir);
	pthread_mutex_init(&p->lock, NULL);
	sem_init(&p->wake, 0, 0);
	rc = thread_start(&p->thread, publish_main, p, e);
	if (rc != E_OK) {
		free(p);
		return rc;
	}
	n->publisher = p;
	publish_view(n);
	if (atomic_load(&n->subscribed))
		reads_wait(n, on_current, n);
	return E_OK;
}

void publish_stop(struct node *n)
{
	struct publisher *p = n->publisher;

	if (p == NULL || atomic_exchange(&p->stop, true))
		return;
	sem_post(&p->wake);
	pthread_join(p->thread, NULL);
}

void publish_free(struct node *n)
{
	struct publisher *p = n->publisher;

	if (p == NULL)
		return;
	publish_stop(n);
	sem_destroy(&p->wake);
	pthread_mutex_destroy(&p->lock);
	free(p);
	n->publisher = NULL;
}
