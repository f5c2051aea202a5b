#include "node/core/held_crls.h"

#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "node/core/node.h"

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
	pthread_mutex_destroy(&h->lock);
	pthread_mutex_destroy(&h->writing);
}

/* Swaps the buffers. */
static void install(struct held_crls *h, struct buf *ders)
{
	struct buf old;

	pthread_mutex_lock(&h->lock);
	old = h->ders;
	h->ders = *ders;
	*ders = old;
	pthread_mutex_unlock(&h->lock);
	atomic_fetch_add(&h->edition, 1);
}

void held_crls_load(struct node *n)
{
	char path[PATH_MAX];
	struct buf ders = {0};
	struct err e = {0};
	enum code rc =
	    fs_join(path, sizeof(path), n->dir, DATADIR_HELD_CRLS, &e);

	if (rc == E_OK)
		rc = fs_read(path, FILE_MAX, &ders, &e);
	if (rc == E_OK)
		install(&n->held_crls, &ders);
	else if (rc != E_NOTFOUND)
		log_event(EV_corporate_crl_failed, "why=\"%s\"", e.text);
	buf_free(&ders);
}

void held_crls_copy(void *ctx, struct buf *out)
{
	struct held_crls *h = &((struct node *)ctx)->held_crls;

	pthread_mutex_lock(&h->lock);
	buf_add_span(out, buf_span(&h->ders));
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

/* ---- Changes: the caller holds `writing` ---- */

static enum code save(const struct node *n, struct span ders, struct err *e)
{
	char path[PATH_MAX];
	enum code rc =
	    fs_join(path, sizeof(path), n->dir, DATADIR_HELD_CRLS, e);

	if (rc != E_OK || ders.len > 0)
		return rc == E_OK ? fs_write(path, ders, 0600, e) : rc;
	(void)unlink(path); /* if it stays, it has nothing newer than the log */
	return E_OK;
}

/* Holds those of all that are newer than the log's.  If the disk fails, they
 * are held all the same: the mesh needs them. */
static enum code keep_newer(
    struct node *n, const struct ca_view *v, struct span all, struct err *e)
{
	struct held_crls *h = &n->held_crls;
	struct crl_overlay o;
	struct buf ders = {0};
	struct err why = {0};
	enum code rc;

	crl_overlay_make(&o, v, all);
	for (size_t i = 0; i < o.newer_n; i++)
		buf_add_span(&ders, o.newer[i]);
	rc = buf_check(&ders, e);
	if (rc == E_OK && !span_eq(buf_span(&ders), buf_span(&h->ders))) {
		if (save(n, buf_span(&ders), &why) != E_OK)
			log_event(
			    EV_corporate_crl_failed, "why=\"%s\"", why.text);
		install(h, &ders);
	}
	buf_free(&ders);
	return rc;
}

static enum code admit(struct node *n, const struct ca_view *v, struct span der,
    struct ca_crl_facts *facts, struct err *e)
{
	struct span held = buf_span(&n->held_crls.ders);
	struct ca_crl_verdict got = {0};
	struct crl_overlay o;
	struct buf all = {0};
	enum code rc, dates;

	crl_overlay_make(&o, v, held);
	rc = ca_crl_judge(&o.view, &n->crypto, der, &got, e);
	*facts = got.facts;
	if (rc != E_OK && rc != E_EXISTS && rc != E_CONFLICT)
		return rc;
	dates = ca_crl_in_force(facts, clock_unix_ms() / 1000, e);
	if (dates != E_OK || rc != E_OK)
		return dates != E_OK ? dates : rc;
	rc = buf_add_span(&all, held) && buf_add_span(&all, der)
		 ? keep_newer(n, v, buf_span(&all), e)
		 : err_nomem(e);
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
