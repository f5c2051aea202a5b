/* roots.c -- the root gives way to the next one, step by step.
 *
 * First everybody is to know the next root, which signs nothing yet; then it
 * takes over, and the one before stays trusted; then issuers are certified
 * again, by the new one; then the one before goes.  Between two steps every
 * workload renews, for that is when the last of them take new roots
 * (docs/internals/adr/0040). */
#include <string.h>

#include "ca/apply/offline.h"
#include "ca/apply/rebase.h"
#include "ca/apply/shared.h"
#include "ca/apply/upgrade.h"
#include "ca/apply/upstream.h"
#include "ca/internal.h"
#include "ca/model/root_keys.h"

static bool root_input(struct buf *out, struct span chain, struct span next)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, next);
	return buf_add_str(out, "quorate next root v1") && buf_add_u8(out, 0) &&
	       buf_add_span(out, chain) && buf_add(out, sum, sizeof(sum));
}

bool ca_root_input(struct buf *out, const struct ca_view *v, struct span next)
{
	return root_input(out, span_of(v->chain, SHA256_LEN), next);
}

uint64_t ca_renewed_ms(const struct ca_view *v, uint64_t since_ms)
{
	/* A node that was offline gave out the roots that it knew. */
	uint64_t ms = (since_ms > v->merged_ms ? since_ms : v->merged_ms) +
		      v->policy.ttl_max_s * 1000;

	return ms < v->policy.longer_until_ms ? v->policy.longer_until_ms : ms;
}

uint64_t ca_roots_settled_ms(const struct ca_view *v)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	return b == NULL ? 0 : ca_renewed_ms(v, b->changed_ms);
}

static bool all_know(
    const struct ca *ca, const struct ca_view *v, struct ca_result *out)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	const struct ca_node *n = offline_oldest(v, ca->meta.time_ms);

	return b == NULL || n == NULL ||
	       ca_complete_ms(v, n->id) >= b->changed_ms ||
	       forbid(out, CA_CONFLICT,
		   "node %llu has signed no CRL since the last step, and may "
		   "be issuing offline with the earlier roots: reconnect or "
		   "remove it (--force cuts its workloads off)",
		   (unsigned long long)n->id);
}

static bool settled(
    const struct ca *ca, const struct ca_view *v, struct ca_result *out)
{
	uint64_t until_ms = ca_roots_settled_ms(v);

	if (ca->meta.time_ms >= until_ms)
		return all_know(ca, v, out);
	return forbid(out, CA_CONFLICT,
	    "workloads that have not renewed since the last step do not "
	    "trust these roots yet; the next step is due in %llu s "
	    "(--force cuts those workloads off)",
	    (unsigned long long)(until_ms - ca->meta.time_ms + 999) / 1000);
}

/* ---- The next one is announced, the last one goes ---- */

static bool is_root(const struct ca *ca, const struct ca_view *v,
    const struct ca_bundle *b, struct ca_result *out)
{
	const struct ca_crypto *c = &ca->crypto;
	struct ca_cert_facts f;
	struct err why = {0};
	uint8_t sum[SHA256_LEN];
	uint64_t number;

	if (b->certs_n != 1 || b->crls_n != 1 || b->cross.len == 0)
		return forbid(out, CA_BAD_FORMAT,
		    "the next root must be one certificate, with its CRL and a "
		    "cross-certificate from the current root");
	if (!c->root(c->ctx, b->certs[0], &f, &why) ||
	    !c->root_crl(
		c->ctx, b->crls[0], b->certs[0], SPAN_EMPTY, &number, &why))
		return forbid(out, CA_BAD_FORMAT, "%s", why.text);
	if (ca_level_check(v->level, ca_root_level(ca_key_kind(f.spki)),
		"a root key other than P-256", &why) != E_OK)
		return forbid(out, CA_BAD_FORMAT, "%s", why.text);
	sha256_of(sum, b->certs[0]);
	return !ca_view_had_root(v, sum) ||
	       forbid(out, CA_CONFLICT,
		   "this root was used before and cannot be used again");
}

static bool is_certified(
    const struct ca *ca, const struct ca_view *v, const struct ca_issuer *is)
{
	struct ca_cert_facts f;
	struct err why = {0};

	return ca->crypto.issuer(
	    ca->crypto.ctx, is->cert, v->root_cert, &f, &why);
}

/* An istiod's keys differ: it has a new one once the root vouches for that. */
static bool has_successor(
    const struct ca *ca, const struct ca_view *v, const struct ca_issuer *is)
{
	for (size_t i = 0; ca_is_delegated(is) && i < v->issuers_n; i++)
		if (v->issuers[i].state == CA_ISSUER_ACTIVE &&
		    span_eq(v->issuers[i].name, is->name) &&
		    is_certified(ca, v, &v->issuers[i]))
			return true;
	return false;
}

/* Does the root vouch for all who sign? */
static bool all_certified(
    const struct ca *ca, const struct ca_view *v, struct ca_result *out)
{
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (is->state == CA_ISSUER_ACTIVE &&
		    is->not_after_s >= ca->meta.time_ms / 1000 &&
		    !is_certified(ca, v, is) && !has_successor(ca, v, is))
			return forbid(out, CA_CONFLICT,
			    "issuer \"%.*s\" is certified only by the previous "
			    "root; run %s first",
			    (int)is->name.len, (const char *)is->name.p,
			    ca_is_delegated(is) ? "quorate issuer delegate"
						: "quorate root rotate");
	}
	return true;
}

bool roots_check_step(const struct ca *ca, const struct ca_view *v,
    const struct ca_bundle *next, bool force, struct ca_result *out)
{
	const struct ca_bundle *had = ca_view_bundle(v, next->trust_domain);
	bool was_empty = had == NULL || had->certs_n == 0;

	if (next->certs_n == 0)
		return force || was_empty || had->of != CA_BUNDLE_LAST ||
		       (all_certified(ca, v, out) && settled(ca, v, out) &&
			   shared_check_last_root(
			       v, had->changed_ms, ca->meta.time_ms, out));
	if (was_empty ? next->of == CA_BUNDLE_LAST : next->of != had->of)
		return forbid(out, CA_CONFLICT,
		    !was_empty && had->of == CA_BUNDLE_OTHERS
			? "a migration from another CA is in progress; run "
			  "quorate root withdraw first"
		    : !was_empty && had->of == CA_BUNDLE_NEXT
			? "a next root is already registered; run quorate root "
			  "withdraw first, and register one again afterwards"
			: "a root rotation is in progress; continue it with "
			  "quorate root rotate first");
	if (next->of == CA_BUNDLE_LAST &&
	    (next->certs_n != 1 || !span_eq(next->certs[0], had->certs[0]) ||
		!span_eq(next->cross, had->cross)))
		return forbid(out, CA_CONFLICT,
		    "only the CRL of the previous root may change");
	return next->of != CA_BUNDLE_NEXT || is_root(ca, v, next, out);
}

/* ---- It takes over ---- */

static enum code check_next(const struct ca *ca, const struct ca_view *v,
    const struct ca_next_root *r, struct span next, struct ca_result *out,
    struct err *e)
{
	const struct ca_crypto *c = &ca->crypto;
	struct ca_cert_facts f;
	struct err why = {0};
	uint64_t number;
	struct buf input = {0};
	enum code rc = root_input(&input, rebase_decided_on(ca, v), next)
			   ? E_OK
			   : err_nomem(e);

	if (rc == E_OK &&
	    (!c->root(c->ctx, next, &f, &why) ||
		!c->root_crl(c->ctx, r->crl, next, SPAN_EMPTY, &number, &why)))
		(void)refuse(out, CA_BAD_FORMAT, "%s", why.text);
	else if (rc == E_OK &&
		 !c->verify_issuer(c->ctx, f.spki, buf_span(&input), r->sig))
		(void)refuse(out, CA_BAD_SIGNATURE,
		    "the next root's key has not signed the handover");
	buf_free(&input);
	return rc;
}

static enum code put_roots(
    struct ca *ca, const struct ca_view *v, struct span next, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	struct buf all = {0};
	enum code rc;

	sha256_of(sum, next);
	rc = buf_add_span(&all, v->roots) && buf_add(&all, sum, sizeof(sum))
		 ? put_meta(ca, META_ROOTS, buf_span(&all), e)
		 : err_nomem(e);
	buf_free(&all);
	return rc;
}

/* The sequence goes on, because the SPIFFE bundle's number includes it. */
static enum code put_upstream(struct ca *ca, const struct ca_view *v,
    const struct ca_bundle *next, struct err *e)
{
	struct ca_upstream u = next->upstream;

	u.sequence = v->upstream.sequence;
	return u.certs_n > 0 || v->upstream.certs_n > 0
		   ? upstream_put(ca, &u, e)
		   : E_OK;
}

static enum code take_over(struct ca *ca, const struct ca_view *v,
    const struct ca_bundle *next, struct span crl, struct err *e)
{
	const struct ca_bundle last = {.trust_domain = v->trust_domain,
	    .certs = {v->root_cert},
	    .certs_n = 1,
	    .crls = {v->root_crl},
	    .crls_n = 1,
	    .of = CA_BUNDLE_LAST,
	    .upstream = v->upstream,
	    .cross = next->cross,
	    .sequence = next->sequence + 1,
	    .changed_ms = ca->meta.time_ms};
	enum code rc;

	if ((rc = put_roots(ca, v, next->certs[0], e)) != E_OK ||
	    (rc = put_upstream(ca, v, next, e)) != E_OK ||
	    (rc = put_meta(ca, META_ROOT_CERT, next->certs[0], e)) != E_OK ||
	    (rc = put_meta(ca, META_ROOT_CRL, crl, e)) != E_OK)
		return rc;
	return put_bundle(ca, &last, e);
}

static bool is_announced(const struct ca_bundle *b, struct ca_result *out)
{
	return (b != NULL && b->certs_n > 0 && b->of == CA_BUNDLE_NEXT) ||
	       forbid(out, CA_CONFLICT,
		   "no next root is registered yet; run quorate root rotate");
}

enum code trust_set_root(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_next_root *r = &c->u.set_root;
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	enum code rc;

	if (!is_announced(b, out))
		return E_OK;
	if (b->upstream.certs_n > 0 &&
	    b->upstream.not_after_s < ca->meta.time_ms / 1000)
		return refuse(out, CA_EXPIRED,
		    "the corporate chain of the next root has expired; run "
		    "quorate root withdraw, and start the rotation again");
	if (!c->force && !settled(ca, v, out))
		return E_OK;
	rc = check_next(ca, v, r, b->certs[0], out, e);
	if (rc != E_OK || refused(out) ||
	    !root_crl_lists(ca, v, r->crl, b->certs[0], out))
		return rc;
	return take_over(ca, v, b, r->crl, e);
}

bool roots_is_step(const struct ca_view *v, const struct ca_admin *c)
{
	return c->kind == CA_ADMIN_SET_ROOT ||
	       (c->kind == CA_ADMIN_SET_TRUST_BUNDLE &&
		   c->u.set_trust_bundle.certs_n == 0 &&
		   span_eq(
		       c->u.set_trust_bundle.trust_domain, v->trust_domain));
}

enum code roots_foresee_step(struct ca *ca, const struct ca_admin *c,
    struct ca_result *out, struct err *e)
{
	const struct ca_bundle *own;
	const struct ca_view *v;
	struct ca_view *held;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	held = ca_view_ref(ca->view);
	own = ca_view_bundle(v, v->trust_domain);
	if (c->kind != CA_ADMIN_SET_ROOT)
		rc = put_bundle(ca,
		    &(struct ca_bundle){.trust_domain = v->trust_domain,
			.changed_ms = ca->meta.time_ms},
		    e);
	else if (is_announced(own, out))
		rc = take_over(ca, v, own, own->crls[0], e);
	ca_view_unref(held);
	return rc;
}

/* ---- It vouches for the issuers ---- */

enum code roots_wait_anew(struct ca *ca, const struct ca_view *v, struct err *e)
{
	const struct ca_bundle *own = ca_view_bundle(v, v->trust_domain);
	struct ca_bundle b;

	if (own == NULL || own->certs_n == 0 || own->of != CA_BUNDLE_LAST)
		return E_OK;
	b = *own;
	b.changed_ms = ca->meta.time_ms;
	return put_bundle(ca, &b, e);
}

enum code roots_certify_again(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, const struct ca_cert_facts *f,
    struct ca_result *out, struct err *e)
{
	const struct ca_bundle *own = ca_view_bundle(v, v->trust_domain);
	struct ca_issuer is = *ca_view_issuer(v, f->key_id);
	enum code rc;

	if (own == NULL || own->of != CA_BUNDLE_LAST ||
	    is_certified(ca, v, &is))
		return refuse(
		    out, CA_CONFLICT, "this issuer is already registered");
	if (is.state != CA_ISSUER_ACTIVE || is.node != c->u.add_issuer.node ||
	    is.not_before_s != f->not_before_s ||
	    is.not_after_s != f->not_after_s)
		return refuse(out, CA_CONFLICT,
		    "the next root can certify only an active issuer, with the "
		    "same node and validity period");
	is.cert = c->u.add_issuer.cert;
	is.last_crl_series = is.crl_series;
	is.crl_series = c->u.add_issuer.crl_series;
	rc = put_issuer(ca, &is, e);
	return rc == E_OK ? roots_wait_anew(ca, v, e) : rc;
}
