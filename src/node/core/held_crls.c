#include "node/core/held_crls.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/scope.h"
#include "node/core/node.h"
#include "node/core/self.h"
#include "pki/crl_notice.h"
#include "pki/foreign/upstream_crl.h"
#include "pki/trust_check.h"

#define FILE_MAX ((size_t)CA_CRL_LINKS_MAX * CA_UPSTREAM_CRL_MAX)

void held_crls_init(struct held_crls *h)
{
	pthread_mutex_init(&h->writing, NULL);
	pthread_mutex_init(&h->lock, NULL);
}

void held_crls_close(struct held_crls *h)
{
	ca_view_unref(h->seen.base);
	buf_free(&h->seen.ders);
	buf_free(&h->ders);
	buf_free(&h->heard);
	pthread_mutex_destroy(&h->lock);
	pthread_mutex_destroy(&h->writing);
}

/* Swaps the buffers. */
static void install(struct held_crls *h, struct buf *place, struct buf *ders)
{
	struct buf old;

	pthread_mutex_lock(&h->lock);
	old = *place;
	*place = *ders;
	*ders = old;
	pthread_mutex_unlock(&h->lock);
	atomic_fetch_add(&h->edition, 1);
}

static void load(struct node *n, const char *file, struct buf *place)
{
	char path[PATH_MAX];
	struct buf ders = {0};
	struct err e = {0};
	enum code rc = fs_join(path, sizeof(path), n->dir, file, &e);

	if (rc == E_OK)
		rc = fs_read(path, FILE_MAX, &ders, &e);
	if (rc == E_OK)
		install(&n->held_crls, place, &ders);
	else if (rc != E_NOTFOUND)
		log_event(EV_corporate_crl_failed, "why=\"%s\"", e.text);
	buf_free(&ders);
}

void held_crls_load(struct node *n)
{
	load(n, DATADIR_HELD_CRLS, &n->held_crls.ders);
	load(n, DATADIR_HEARD_CRLS, &n->held_crls.heard);
}

/* Saves and installs ders.  If the disk fails, they are used all the same: the
 * mesh needs them. */
static void replace(
    struct node *n, const char *file, struct buf *place, struct buf *ders)
{
	char path[PATH_MAX];
	struct err e = {0};
	enum code rc;

	if (ders->failed || span_eq(buf_span(ders), buf_span(place)))
		return;
	rc = fs_join(path, sizeof(path), n->dir, file, &e);
	if (rc == E_OK && ders->len > 0)
		rc = fs_write(path, buf_span(ders), 0600, &e);
	else if (rc == E_OK)
		(void)unlink(
		    path); /* if it stays, what is newer overrides it */
	if (rc != E_OK)
		log_event(EV_corporate_crl_failed, "why=\"%s\"", e.text);
	install(&n->held_crls, place, ders);
}

void held_crls_copy_own(struct node *n, struct buf *out)
{
	struct held_crls *h = &n->held_crls;

	pthread_mutex_lock(&h->lock);
	buf_add_span(out, buf_span(&h->ders));
	pthread_mutex_unlock(&h->lock);
}

void held_crls_copy(void *ctx, struct buf *out)
{
	struct held_crls *h = &((struct node *)ctx)->held_crls;

	pthread_mutex_lock(&h->lock);
	buf_add_span(out, buf_span(&h->ders));
	buf_add_span(out, buf_span(&h->heard));
	pthread_mutex_unlock(&h->lock);
}

const struct crl_overlay *held_crls_view(struct node *n)
{
	struct held_crls *h = &n->held_crls;
	uint64_t edition = atomic_load(&h->edition);

	if (h->seen.base == n->view && h->seen.edition == edition &&
	    !h->seen.ders.failed)
		return &h->seen.overlay;
	ca_view_unref(h->seen.base);
	h->seen.base = ca_view_ref(n->view);
	h->seen.edition = edition;
	buf_free(&h->seen.ders);
	held_crls_copy(n, &h->seen.ders);
	crl_overlay_make(&h->seen.overlay, n->view, buf_span(&h->seen.ders));
	return &h->seen.overlay;
}

const struct ca_view *held_crls_newest(struct node *n)
{
	return n->view == NULL ? NULL : &held_crls_view(n)->view;
}

/* ---- Notices between members ---- */

/* Of its own notices, a node keeps a delta CRL's after the large CRL's. */
static bool is_lifted(const struct crl_notice *notice, struct span rest)
{
	struct crl_notice next;

	return crl_notice_next(&rest, &next) && !next.facts.revoked &&
	       memcmp(next.cert, notice->cert, SHA256_LEN) == 0;
}

static void add_own(
    struct buf *out, struct span list, bool revoking, size_t max)
{
	struct crl_notice notice;

	for (size_t had = out->len; crl_notice_next(&list, &notice);
	     had = out->len) {
		notice.facts.revoked &= !is_lifted(&notice, list);
		if (notice.facts.revoked == revoking)
			crl_notice_put(out, &notice);
		if (out->len > max)
			out->len = had;
	}
}

struct span held_crls_tell(struct node *n, uint8_t *room, size_t size)
{
	struct held_crls *h = &n->held_crls;
	struct buf own = {0};
	size_t len;

	pthread_mutex_lock(&h->lock);
	add_own(&own, buf_span(&h->ders), true, size);
	add_own(&own, buf_span(&h->ders), false, size);
	pthread_mutex_unlock(&h->lock);
	len = own.failed ? 0 : own.len;
	if (len > 0)
		memcpy(room, own.p, len);
	buf_free(&own);
	return span_of(room, len);
}

/* The saved notices stand in until the member's first status arrives. */
static void add_heard(struct buf *out, struct node *n, uint64_t member)
{
	const struct peer *p = peers_find(n, member);
	bool has_told = p != NULL && p->status_ms != 0;
	struct span list = has_told
			       ? span_of(p->crl_notices, p->crl_notices_len)
			       : buf_span(&n->held_crls.heard);
	struct crl_notice notice;

	while (crl_notice_next(&list, &notice)) {
		if (has_told)
			notice.sender = member;
		if (notice.sender == member)
			crl_notice_put(out, &notice);
	}
}

void held_crls_hear(struct node *n, bool believe)
{
	const struct ca_view *v = n->view;
	struct buf all = {0};

	if (v == NULL)
		return;
	for (size_t i = 0; believe && v->links_n > 0 && i < v->nodes_n; i++)
		if (!v->nodes[i].removed && !peers_shunned(n, v->nodes[i].id))
			add_heard(&all, n, v->nodes[i].id);
	replace(n, DATADIR_HEARD_CRLS, &n->held_crls.heard, &all);
	buf_free(&all);
}

/* ---- Changes: the caller holds `writing` ---- */

/* Holds those of all that are newer than the log's. */
static enum code keep_newer(
    struct node *n, const struct ca_view *v, struct span all, struct err *e)
{
	struct held_crls *h = &n->held_crls;
	struct crl_overlay o;
	struct buf ders = {0};
	enum code rc;

	crl_overlay_signed(&o, v, all);
	for (size_t i = 0; i < o.newer_n; i++)
		buf_add_span(&ders, o.newer[i]);
	crl_notices_keep(&ders, &o.view, all);
	rc = buf_check(&ders, e);
	replace(n, DATADIR_HELD_CRLS, &h->ders, &ders);
	buf_free(&ders);
	return rc;
}

/* EJBCA ends a hold that no base CRL has listed by leaving it out. */
static bool ends_hold(const struct ca_crl_link *l, struct span delta)
{
	return l->revoked_unpublished &&
	       l->facts.reason == CA_CRL_REASON_HOLD && l->large.next_s == 0 &&
	       pki_delta_crl_completes(delta, l->crl);
}

/* Appends a notice for each certificate that der covers, if it is a large CRL,
 * or whose status it changes, if it is a delta CRL.  False: it is neither, or
 * not valid. */
static bool add_notices(struct node *n, struct buf *out,
    const struct ca_view *v, struct span der, struct ca_crl_verdict *got,
    struct err *e)
{
	CLEANUP(buf_free) struct buf known = {0};
	struct ca_view noticed = *v;
	bool any = false;

	held_crls_copy(n, &known);
	out->failed |= known.failed;
	crl_notices_apply(&noticed, buf_span(&known));
	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = &v->links[i];
		struct crl_notice notice = {0};
		struct ca_crl_facts *f = &notice.facts;
		struct err why = {0};

		if (pki_upstream_crl_inspect(
			der, l->ca_cert, l->cert, f, &why) != E_OK) {
			if (f->same_name)
				err_set(e, E_UNSUPPORTED, "%s", why.text);
			continue;
		}
		sha256_of(notice.cert, l->cert);
		if (!f->delta || ca_crl_lists(f) ||
		    (ends_hold(&noticed.links[i], der) &&
			crl_notices_allow(l, buf_span(&known), f)))
			crl_notice_put(out, &notice);
		if (!any)
			*got = (struct ca_crl_verdict){l, *f};
		any = true;
	}
	return any;
}

/* A revocation is meant to make proxies reject a chain. */
static enum code check_effect(const struct node *n,
    const struct ca_view *before, struct span der, struct err *e)
{
	struct trust_findings found;
	struct crl_overlay after;
	enum code rc;

	crl_overlay_signed(&after, before, der);
	for (size_t i = 0; i < before->links_n; i++)
		if (after.view.links[i].facts.revoked &&
		    !before->links[i].facts.revoked)
			return E_OK;
	rc = trust_check_change(before, &after.view, clock_unix_ms() / 1000,
	    node_domain_may_serve_istio(n, before), &found, e);
	for (size_t i = 0; rc == E_OK && i < found.n; i++)
		if (found.list[i].fault != PATH_ZTUNNEL ||
		    node_serves_ztunnels(n))
			rc = err_set(e, E_UNSUPPORTED,
			    "with this CRL, %s; ask for a CRL with the "
			    "extensions of the last one, or use --anchor own",
			    found.list[i].text);
	return rc;
}

/* Appends what is to be held of der. */
static enum code judge(struct node *n, const struct ca_view *v, struct span der,
    struct buf *out, struct ca_crl_facts *facts, struct err *e)
{
	struct ca_crl_verdict got = {0};
	enum code dates, rc = ca_crl_judge(v, &n->crypto, der, &got, e);
	bool unpublishable = rc == E_UNSUPPORTED && got.facts.next_s == 0;

	if (unpublishable && add_notices(n, out, v, der, &got, e))
		rc = got.facts.delta
			 ? E_OK
			 : ca_crl_replaces(&got.facts, &got.link->facts, e);
	*facts = got.facts;
	if (rc != E_OK && rc != E_EXISTS && rc != E_CONFLICT)
		return rc;
	facts->revoked &= got.link->superseded == NULL;
	dates = ca_crl_in_force(facts, clock_unix_ms() / 1000, e);
	if (dates != E_OK || rc != E_OK || unpublishable)
		return dates != E_OK ? dates : rc;
	buf_add_span(out, der);
	return check_effect(n, v, der, e);
}

/* A notice has no effect if the node has read a newer CRL. */
static bool revokes_any(const struct ca_view *v, struct span held)
{
	struct crl_overlay o;
	bool any = false;

	crl_overlay_make(&o, v, held);
	for (size_t i = 0; i < o.view.links_n; i++)
		any |= o.view.links[i].facts.revoked &&
		       o.view.links[i].superseded == NULL;
	return any;
}

static enum code admit(struct node *n, const struct ca_view *v, struct span der,
    struct ca_crl_facts *facts, struct err *e)
{
	struct span held = buf_span(&n->held_crls.ders);
	struct crl_overlay o;
	struct buf all = {0};
	enum code rc;

	crl_overlay_signed(&o, v, held);
	buf_add_span(&all, held);
	rc = judge(n, &o.view, der, &all, facts, e);
	if (rc == E_OK)
		rc = buf_check(&all, e);
	if (rc == E_OK)
		rc = keep_newer(n, v, buf_span(&all), e);
	if (rc == E_OK && facts->revoked)
		facts->revoked = revokes_any(v, buf_span(&all));
	buf_free(&all);
	return rc;
}

enum code held_crls_offer(
    void *ctx, struct span der, struct ca_crl_facts *facts, struct err *e)
{
	struct node *n = ctx;
	struct ca_view *v;
	enum code rc;

	*facts = (struct ca_crl_facts){0};
	/* A CRL from the future would pass, and could not be replaced. */
	if (atomic_load(&n->clock.seems_wrong))
		return err_set(e, E_UNAVAILABLE,
		    "this node's clock is wrong (docs/runbooks/clock-skew.md)");
	pthread_mutex_lock(&n->held_crls.writing);
	v = node_view(n);
	rc = v == NULL ? err_set(e, E_UNAVAILABLE,
			     "this node has no replicated state yet")
		       : admit(n, v, der, facts, e);
	pthread_mutex_unlock(&n->held_crls.writing);
	ca_view_unref(v);
	return rc;
}

enum code held_crls_tidy(struct node *n, struct err *e)
{
	struct held_crls *h = &n->held_crls;
	struct ca_view *v;
	enum code rc = E_OK;

	pthread_mutex_lock(&h->writing);
	v = node_view(n);
	if (v != NULL && h->ders.len > 0)
		rc = keep_newer(n, v, buf_span(&h->ders), e);
	pthread_mutex_unlock(&h->writing);
	ca_view_unref(v);
	return rc;
}
