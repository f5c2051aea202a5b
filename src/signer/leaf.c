/* leaf.c -- one leaf: is it this signer's to give, and then its signature.
 * Nothing that comes from the front is parsed as DER: a key must begin, byte by
 * byte, like one of the kinds that are signed for. */
#include <string.h>

#include "ca/apply/shared.h"
#include "pki/constraints.h"
#include "signer/internal.h"

#define LEAF_ENCODER 1
#define CA_ENCODER 2 /* from level 7 on */

/* ---- Keys ---- */

static enum code check_key(struct span spki, struct err *e)
{
	if (ca_key_kind(spki) != 0)
		return E_OK;
	return err_set(e, E_DENIED,
	    "the key is not P-256, P-384, Ed25519, ML-DSA, or RSA of 2048, "
	    "3072 or 4096 bits with exponent 65537");
}

/* ---- Validity ---- */

static enum code check_issuer(
    const struct leaf_issuer *from, uint64_t now_s, struct err *e)
{
	const struct ca_issuer *is = from->issuer;
	const struct ca_node *own = ca_is_shared(is)
					? from->holder
					: ca_view_node(from->trust, is->node);
	uint64_t ttl_s = from->trust->policy.ttl_default_s;

	if (is->state != CA_ISSUER_ACTIVE)
		return err_set(e, E_CONFLICT,
		    "this issuer is retired or revoked and cannot sign "
		    "certificates");
	if (own == NULL || own->removed)
		return err_set(e, E_CONFLICT,
		    "this node was removed from the trust domain");
	if (now_s < is->not_before_s)
		return err_set(e, E_CONFLICT,
		    "the issuer is not valid yet; check this machine's clock");
	if (now_s + ttl_s > ca_issuer_end_s(from->trust, is))
		return err_set(e, E_CONFLICT,
		    "this issuer expires within one certificate lifetime (%llu "
		    "s); run quorate issuer rotate",
		    (unsigned long long)ttl_s);
	return E_OK;
}

static enum code check_names(
    const struct leaf_issuer *from, const struct ca_issue *i, struct err *e)
{
	struct ca_result r = {0};

	ca_names_check(from->trust, from->issuer->node, i, &r);
	if (r.outcome == CA_OK)
		(void)ca_issuer_fits(from->trust, from->issuer, i, &r);
	return r.outcome == CA_OK
		   ? pki_leaf_allowed(from->trust, from->issuer, i, e)
		   : err_set(e, r.code == E_UNAVAILABLE ? r.code : E_DENIED,
			 "%s", r.why);
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* What was asked for, as far as policy and issuer allow it. */
static void set_validity(
    const struct leaf_issuer *from, uint64_t now_s, struct ca_issue *i)
{
	uint64_t ttl_s = ca_life_s(from->trust, i, i->ttl_s);

	i->not_after_s =
	    smaller(now_s + ttl_s, ca_issuer_end_s(from->trust, from->issuer));
	i->not_before_s = now_s - ca_backdate_s(ttl_s);
	if (i->not_before_s < from->issuer->not_before_s)
		i->not_before_s = from->issuer->not_before_s;
	/* cert-manager obeys a renewBefore that is less than the whole
	 * validity. With 24h, a certificate of 24h and its backdating would be
	 * due at once, and so would each renewal. */
	if (i->profile == CA_PROFILE_DOOR && i->ttl_s > ttl_s)
		i->not_after_s =
		    smaller(i->not_after_s, i->not_before_s + ttl_s);
}

/* ---- The signature ---- */

static enum code sign(const struct leaf_issuer *from, struct ca_issue *i,
    struct buf *sig, struct err *e)
{
	struct buf out = {0};
	enum code rc;

	rc = pki_leaf_tbs(&out, i, &from->name, e);
	if (rc == E_OK && from->signing != NULL)
		rc = pki_sign_with(sig, from->signing, buf_span(&out), e);
	else if (rc == E_OK)
		rc = pki_issuer_sign(sig, from->key, buf_span(&out), e);
	if (rc == E_OK && sig->len > CA_ANY_SIG_MAX)
		rc = err_set(
		    e, E_INTERNAL, "a signature of %zu bytes", sig->len);
	i->signature = buf_span(sig);
	buf_free(&out);
	return rc;
}

enum code leaf_sign(const struct leaf_issuer *from, uint64_t now_s,
    struct ca_issue *i, struct buf *sig, struct err *e)
{
	enum code rc;

	if ((i->serial[0] & 0xc0) != 0x40)
		return err_set(e, E_INVAL, "the serial's top bits are not 01");
	if ((rc = check_issuer(from, now_s, e)) != E_OK ||
	    (rc = check_key(i->spki, e)) != E_OK ||
	    (rc = check_names(from, i, e)) != E_OK)
		return rc;
	set_validity(from, now_s, i);
	i->encoder =
	    i->usages == CA_USAGE_CA && from->trust->level >= CA_LEVEL_1_1
		? CA_ENCODER
		: LEAF_ENCODER;
	i->policy_version = from->trust->policy.version;
	return sign(from, i, sig, e);
}

/* ---- Batches ---- */

void leaf_batch_add(struct leaf_batch *b, const struct leaf_issuer *from,
    const struct ca_issue *i, struct signer_answer *a)
{
	struct buf cert = {0};

	if (pki_leaf_der(&cert, i, &from->name, NULL) == E_OK) {
		b->answers[b->certs.n] = a;
		batch_proof_add(&b->certs, buf_span(&cert));
	}
	buf_free(&cert);
}

void leaf_batch_prove(struct leaf_batch *b, const struct leaf_issuer *from)
{
	if (b->certs.n < SIGNER_BATCH_MIN || from->signing == NULL ||
	    batch_proof_sign(&b->certs, from->signing, NULL) != E_OK)
		return;
	for (size_t k = 0; k < b->certs.n; k++)
		b->answers[k]->batch_proof_len =
		    batch_proof_write(&b->certs, k, b->answers[k]->batch_proof);
}
