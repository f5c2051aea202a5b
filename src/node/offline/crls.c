#include "node/offline/crls.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/fs.h"
#include "base/log_event.h"
#include "ca/apply/shared.h"
#include "node/core/node.h"

#define FILE_MAX ((size_t)CA_LIST_MAX * CA_OFFLINE_CRL_MAX)

static enum code path_of(
    const struct node *n, char path[PATH_MAX], struct err *e)
{
	return fs_join(path, PATH_MAX, n->dir, DATADIR_OFFLINE_CRLS, e);
}

enum code offline_crls_load(struct node *n, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = path_of(n, path, e);

	n->offline.crls.edition++;
	if (rc == E_OK)
		rc = fs_read(path, FILE_MAX, &n->offline.crls.ders, e);
	return rc == E_NOTFOUND ? E_OK : rc;
}

bool offline_crls_are_own(const struct node *n, const struct ca_issuer *is)
{
	return is->node == n->id || ca_shared_holds(n->view, is, n->id);
}

bool offline_crls_find(const struct node *n,
    const uint8_t issuer[CA_KEY_ID_LEN], struct ca_offline_crl *out)
{
	return crl_overlay_offline(
	    n->view, buf_span(&n->offline.crls.ders), issuer, out);
}

bool offline_crls_published(const struct node *n,
    const uint8_t issuer[CA_KEY_ID_LEN], struct ca_offline_crl *out)
{
	return crl_overlay_published(
	    n->ca, n->view, buf_span(&n->offline.crls.ders), issuer, out);
}

bool offline_crls_publishes_older(
    const struct node *n, const struct ca_crl *logged)
{
	struct ca_offline_crl held;

	return offline_crls_published(n, logged->issuer, &held) &&
	       held.facts.number < logged->number;
}

void offline_crls_copy_all(void *ctx, struct buf *out)
{
	struct node *n = ctx;

	pthread_mutex_lock(&n->shared.lock);
	buf_add_span(out, buf_span(&n->offline.crls.ders));
	pthread_mutex_unlock(&n->shared.lock);
	held_crls_copy(n, out);
}

/* ---- Changes ---- */

static enum code save(const struct node *n, struct span ders, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = path_of(n, path, e);

	if (rc != E_OK)
		return rc;
	if (ders.len > FILE_MAX)
		return err_set(
		    e, E_IO, "%s would exceed %zu bytes", path, FILE_MAX);
	if (ders.len > 0)
		return fs_write(path, ders, 0600, e);
	return unlink(path) == 0 || errno == ENOENT
		   ? E_OK
		   : err_set(e, E_IO, "%s: %s", path, strerror(errno));
}

/* Readers and a restart see only the durable state, so a CRL stays until that
 * has replaced it. */
static struct span kept_for(const struct node *n, const struct ca_crl *logged)
{
	struct ca_offline_crl held;
	bool newer = offline_crls_find(n, logged->issuer, &held);
	uint64_t now_s = ca_time_ms(n->ca) / 1000;

	if (held.der.len == 0 || (!ca_crl_counts(n->view, logged, now_s) &&
				     !ca_crl_goes_on(held.issuer, now_s)))
		return SPAN_EMPTY;
	/* An honest node signs through the log only after its offline CRL is
	 * logged.  A high number must not hide the later CRLs of another. */
	if (newer && !offline_crls_are_own(n, held.issuer) &&
	    logged->this_s > held.facts.this_s)
		return SPAN_EMPTY;
	return logged->signed_index > store_durable_applied(n->store) ||
		       ca_offline_crl_prevails(n->ca, n->view, &held)
		   ? held.der
		   : SPAN_EMPTY;
}

/* added may be NULL. */
static enum code revise(
    struct node *n, const struct ca_offline_crl *added, struct err *e)
{
	struct offline_crls *h = &n->offline.crls;
	struct buf ders = {0};
	enum code rc;

	for (size_t i = 0; i < n->view->crls_n; i++) {
		const struct ca_crl *c = &n->view->crls[i];
		bool replaced =
		    added != NULL &&
		    c == ca_view_crl(n->view, added->issuer->key_id);

		buf_add_span(&ders, replaced ? added->der : kept_for(n, c));
	}
	rc = buf_check(&ders, e);
	if (rc == E_OK && !span_eq(buf_span(&ders), buf_span(&h->ders)) &&
	    (rc = save(n, buf_span(&ders), e)) == E_OK) {
		struct buf old = h->ders;

		pthread_mutex_lock(&n->shared.lock);
		h->ders = ders;
		pthread_mutex_unlock(&n->shared.lock);
		ders = old;
		h->edition++;
		n->next.duty_ms = 0; /* which publishes them */
	}
	buf_free(&ders);
	return rc;
}

enum code offline_crls_tidy(struct node *n, struct err *e)
{
	return revise(n, NULL, e);
}

enum code offline_crls_add(struct node *n, struct span der, struct err *e)
{
	uint64_t now_s = own_clock_steady_ms(n) / 1000;
	struct ca_offline_crl crl, held;
	enum code rc =
	    ca_offline_crl_read(&n->crypto, n->view, der, now_s, &crl, e);

	if (rc != E_OK)
		return rc;
	if (!offline_crls_find(n, crl.issuer->key_id, &held))
		rc = ca_offline_crl_judge(n->ca, n->view, &crl, NULL, now_s, e);
	if (rc == E_OK && offline_crls_published(n, crl.issuer->key_id, &held))
		rc =
		    ca_offline_crl_judge(n->ca, n->view, &crl, &held, now_s, e);
	if (rc != E_OK || (rc = revise(n, &crl, e)) != E_OK)
		return rc;
	log_event(EV_offline_crl, "issuer=%.*s number=%llu entries=%llu",
	    SPAN_ARG(crl.issuer->name), (unsigned long long)crl.facts.number,
	    (unsigned long long)crl.facts.entries);
	return E_OK;
}

static enum code take_offer(struct node *n, void *arg, struct err *e)
{
	const struct span *der = arg;

	if (n->view == NULL || n->ca == NULL)
		return err_set(
		    e, E_UNAVAILABLE, "this node has no replicated state yet");
	return offline_crls_add(n, *der, e);
}

enum code offline_crls_offer(void *ctx, struct span der, struct err *e)
{
	return inbox_call(ctx, take_offer, &der, e);
}
