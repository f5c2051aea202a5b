/* trust.c -- who may sign no more, what the root says of them, and whom to
 * trust besides: acts on issuers, the root's CRL, trust bundles. */
#include <stdio.h>
#include <string.h>

#include "ca/apply/federation.h"
#include "ca/apply/key_place.h"
#include "ca/apply/upstream.h"
#include "ca/internal.h"

/* ---- Issuers ---- */

static enum code set_issuer_state(struct ca *ca, const struct ca_view *v,
    const uint8_t *key_id, enum ca_issuer_state state, struct ca_result *out,
    struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(v, key_id);
	struct ca_issuer next;

	if (is == NULL)
		return refuse(out, CA_NOT_FOUND, "there is no such issuer");
	if (is->state >= state)
		return refuse(out, CA_CONFLICT, "issuer \"%.*s\" is already %s",
		    (int)is->name.len, (const char *)is->name.p,
		    is->state == CA_ISSUER_RETIRED ? "retired" : "revoked");
	next = *is;
	next.state = state;
	return put_issuer(ca, &next, e);
}

enum code trust_retire_issuer(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(v, c->u.retire_issuer);

	if (is != NULL && ca_is_delegated(is))
		return refuse(out, CA_NOT_ALLOWED,
		    "a delegated issuer cannot be retired, because istiod "
		    "signs with it independently; revoke it instead");
	return set_issuer_state(
	    ca, v, c->u.retire_issuer, CA_ISSUER_RETIRED, out, e);
}

/* ---- An istiod that signs by itself ---- */

#define CLOCKS_S 3600 /* the operator's and the log's differ */

static bool delegate_check(const struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_cert_facts *f, struct ca_result *out)
{
	struct span cluster = c->u.delegate.cluster;
	uint64_t most_s = v->policy.delegated_ttl_s;
	struct err why = {0};

	if (most_s == 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "the policy does not allow delegating a CA to istiod "
		    "(quorate policy set --delegated-ttl)");
	if (!ca->crypto.issuer(
		ca->crypto.ctx, c->u.delegate.cert, v->root_cert, f, &why))
		return forbid(out, CA_BAD_SIGNATURE, "%s", why.text);
	if (f->not_after_s > ca->meta.time_ms / 1000 + most_s + CLOCKS_S)
		return forbid(out, CA_NOT_ALLOWED,
		    "the policy limits the lifetime of a delegated CA to %llu "
		    "s",
		    (unsigned long long)most_s);
	if (!cluster_serves(ca_view_cluster(v, cluster)))
		return forbid(out, CA_NOT_FOUND, "there is no such cluster");
	if (ca_view_issuer(v, f->key_id) != NULL)
		return forbid(
		    out, CA_CONFLICT, "this issuer is already registered");
	return true;
}

enum code trust_delegate(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	struct span cluster = c->u.delegate.cluster;
	struct ca_issuer is = {.cert = c->u.delegate.cert,
	    .added_ms = ca->meta.time_ms,
	    .state = CA_ISSUER_ACTIVE};
	struct ca_cert_facts f = {0};
	char name[CA_ISSUER_NAME_MAX + 1];
	enum code rc;

	if (!delegate_check(ca, v, c, &f, out))
		return E_OK;
	memcpy(is.key_id, f.key_id, CA_KEY_ID_LEN);
	is.spki = f.spki;
	is.not_before_s = f.not_before_s;
	is.not_after_s = f.not_after_s;
	/* No cluster's name has a dot. */
	snprintf(name, sizeof(name), "%.*s.istiod", (int)cluster.len,
	    (const char *)cluster.p);
	is.name = span_str(name);
	rc = put_issuer(ca, &is, e);
	if (rc == E_OK)
		rc = roots_wait_anew(ca, v, e);
	return rc == E_OK
		   ? crl_for_life(ca, &is, c->u.delegate.crl_signature, out, e)
		   : rc;
}

/* ---- The root's CRL ---- */

bool root_crl_lists(const struct ca *ca, const struct ca_view *v,
    struct span crl, struct span root, struct ca_result *out)
{
	struct err why = {0};
	uint64_t number;

	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (is->state == CA_ISSUER_REVOKED &&
		    is->not_after_s >= ca->meta.time_ms / 1000 &&
		    !ca->crypto.root_crl(
			ca->crypto.ctx, crl, root, is->cert, &number, &why))
			return forbid(out, CA_CONFLICT,
			    "the root's CRL must still list the revoked issuer "
			    "\"%.*s\"",
			    (int)is->name.len, (const char *)is->name.p);
	}
	return true;
}

/* Numbers only grow; lists: what must stand on it. */
static enum code take_root_crl(struct ca *ca, const struct ca_view *v,
    struct span crl, struct span lists, struct ca_result *out, struct err *e)
{
	const struct ca_crypto *c = &ca->crypto;
	struct err why = {0};
	uint64_t number, last;

	if (!c->root_crl(
		c->ctx, v->root_crl, v->root_cert, SPAN_EMPTY, &last, &why))
		last = 0; /* Genesis took any: whatever comes is better */
	if (!c->root_crl(c->ctx, crl, v->root_cert, lists, &number, &why))
		return refuse(out, CA_BAD_SIGNATURE, "%s", why.text);
	/* Several issuers may end with the same one. */
	if (number <= last && (lists.len == 0 || !span_eq(crl, v->root_crl)))
		return refuse(out, CA_CONFLICT,
		    "the root's CRL has number %llu, and the new one needs a "
		    "higher number; fetch it and sign again",
		    (unsigned long long)last);
	if (!root_crl_lists(ca, v, crl, v->root_cert, out))
		return E_OK;
	view_changed(ca);
	return state_put(ca, CA_T_META, span_str(META_ROOT_CRL), crl, e);
}

enum code trust_revoke_issuer(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_issuer *is =
	    ca_view_issuer(v, c->u.revoke_issuer.issuer);
	enum code rc;

	if (is == NULL)
		return refuse(out, CA_NOT_FOUND, "there is no such issuer");
	rc =
	    take_root_crl(ca, v, c->u.revoke_issuer.root_crl, is->cert, out, e);
	if (rc != E_OK || refused(out))
		return rc;
	return set_issuer_state(
	    ca, v, c->u.revoke_issuer.issuer, CA_ISSUER_REVOKED, out, e);
}

enum code trust_foresee_revocation(struct ca *ca, const struct ca_admin *c,
    struct ca_result *out, struct err *e)
{
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	return rc == E_OK ? set_issuer_state(ca, v, c->u.revoke_issuer.issuer,
				CA_ISSUER_REVOKED, out, e)
			  : rc;
}

enum code trust_set_root_crl(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	struct span none = SPAN_EMPTY;

	return take_root_crl(ca, v, c->u.set_root_crl, none, out, e);
}

/* ---- Trust bundles ---- */

/* SPIFFE ID §2.1; the name is a key of JSON objects, too. */
static bool trust_domain_valid(struct span td)
{
	bool other = false; /* than dots */

	for (size_t i = 0; i < td.len; i++) {
		uint8_t c = td.p[i];

		if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
		    c == '-' || c == '_')
			other = true;
		else if (c != '.')
			return false;
	}
	return other && td.len <= CA_TRUST_DOMAIN_MAX;
}

static bool add_ders(struct buf *out, const struct span *list, size_t n)
{
	bool ok = buf_add_u16be(out, (uint16_t)n);

	for (size_t i = 0; i < n; i++)
		ok = ok && buf_add_u32be(out, (uint32_t)list[i].len) &&
		     buf_add_span(out, list[i]);
	return ok;
}

bool ca_bundle_input(struct buf *out, const struct ca_bundle *b)
{
	return buf_add_str(out, "quorate trust bundle v2") &&
	       buf_add_u8(out, 0) &&
	       buf_add_u16be(out, (uint16_t)b->trust_domain.len) &&
	       buf_add_span(out, b->trust_domain) &&
	       buf_add_u64be(out, b->sequence) &&
	       add_ders(out, b->certs, b->certs_n) &&
	       add_ders(out, b->crls, b->crls_n) &&
	       add_ders(out, &b->cross, b->cross.len > 0) &&
	       buf_add_u8(out, (uint8_t)b->of) &&
	       (b->upstream.certs_n == 0 ||
		   upstream_add_signed(out, &b->upstream));
}

static enum code bundle_check(struct ca *ca, const struct ca_view *v,
    const struct ca_bundle *b, bool force, struct ca_result *out, struct err *e)
{
	struct err why = {0};
	struct buf input;
	enum code rc;

	if (!trust_domain_valid(b->trust_domain))
		return refuse(out, CA_BAD_FORMAT,
		    "a bundle's trust domain may contain only lower-case "
		    "letters, digits, dots, dashes and underscores");
	for (size_t i = 0; i < b->certs_n; i++)
		if (!ca->crypto.anchor(ca->crypto.ctx, b->certs[i], &why))
			return refuse(out, CA_BAD_FORMAT, "certificate %zu: %s",
			    i + 1, why.text);
	if (ca_bundle_is_polled(b) && ca_endpoint_check(v, b, &why) != E_OK)
		return refuse(out, CA_BAD_FORMAT, "%s", why.text);
	if (!span_eq(b->trust_domain, v->trust_domain))
		return b->crls_n == 0 && b->cross.len == 0 &&
			       b->of == CA_BUNDLE_OTHERS
			   ? E_OK
			   : refuse(out, CA_BAD_FORMAT,
				 "only the bundle of this trust domain can "
				 "have CRLs or a cross-certificate");
	if (b->cross.len > 0 &&
	    !ca->crypto.anchor(ca->crypto.ctx, b->cross, &why))
		return refuse(
		    out, CA_BAD_FORMAT, "the cross-certificate: %s", why.text);
	if (!roots_check_step(ca, v, b, force, out))
		return E_OK;
	/* More roots of our own need more than an operator. */
	buf_init(&input);
	rc = ca_bundle_input(&input, b) ? E_OK : err_nomem(e);
	if (rc == E_OK && !ca->crypto.verify_issuer(ca->crypto.ctx, v->root.spki,
			      buf_span(&input), b->root_sig))
		(void)refuse(out, CA_BAD_SIGNATURE,
		    "the root key did not sign these roots");
	buf_free(&input);
	return rc;
}

/* The next root brings its upstream, and the previous root keeps its own. */
static bool bundle_upstream(const struct ca *ca, const struct ca_view *v,
    struct ca_bundle *next, struct ca_result *out)
{
	const struct ca_bundle *had = ca_view_bundle(v, next->trust_domain);

	if (next->certs_n > 0 && next->of == CA_BUNDLE_LAST) {
		next->upstream = had->upstream;
		return true;
	}
	if (next->upstream.certs_n == 0)
		return true;
	if (next->certs_n == 0 || next->of != CA_BUNDLE_NEXT)
		return forbid(out, CA_BAD_FORMAT,
		    "only the next root can come with a corporate chain");
	return upstream_check(
	    ca, v->level, next->certs[0], &v->upstream, &next->upstream, out);
}

enum code trust_set_bundle(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	struct ca_bundle next = c->u.set_trust_bundle;
	const struct ca_bundle *had = ca_view_bundle(v, next.trust_domain);
	enum code rc;

	/* The root key signs it, too: an old bundle cannot come back. */
	next.sequence = had == NULL ? 1 : had->sequence + 1;
	/* A newer CRL of the root before is no step. */
	next.changed_ms = next.of == CA_BUNDLE_LAST && had != NULL
			      ? had->changed_ms
			      : ca->meta.time_ms;
	if ((rc = bundle_check(ca, v, &next, c->force, out, e)) != E_OK ||
	    refused(out))
		return rc;
	if (!ca_bundle_exists(&next) && !ca_bundle_exists(had))
		return refuse(out, CA_NOT_FOUND,
		    "there is no bundle for that trust domain");
	if (!bundle_upstream(ca, v, &next, out))
		return E_OK;
	if ((rc = federation_put_bundle(ca, v, &next, e)) != E_OK ||
	    (rc = key_place_put_next(ca, &next, e)) != E_OK ||
	    (rc = upstream_take_crls(ca, &next.upstream, e)) != E_OK)
		return rc;
	return upstream_prune(ca, e);
}
