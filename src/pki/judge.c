/* judge.c -- which CA certificates we take, and what src/ca asks of
 * cryptography. */
#include "pki/internal.h"
#include "pki/foreign/inventory.h"
#include "pki/ocsp.h"
#include "pki/root.h"
#include "pki/foreign/upstream.h"

#include <string.h>

/* What root and issuer have in common. */
static enum code check_ca(const struct ca_cert *c, struct err *e)
{
	const unsigned usage = KU_KEY_CERT_SIGN | KU_CRL_SIGN;

	if (c->critical_unknown)
		return err_set(
		    e, E_INVAL, "it has an unknown critical extension");
	if (ca_key_kind(c->spki) == 0)
		return err_set(e, E_INVAL,
		    "its key is neither P-256 nor another supported type");
	if (!c->ca)
		return err_set(e, E_INVAL, "it is not a CA certificate");
	if ((c->usage & usage) != usage)
		return err_set(
		    e, E_INVAL, "its key usage lacks keyCertSign or cRLSign");
	if (c->not_before_s > c->not_after_s)
		return err_set(
		    e, E_INVAL, "its validity ends before it begins");
	return E_OK;
}

static void take_facts(const struct ca_cert *c, struct ca_cert_facts *out)
{
	memcpy(out->key_id, c->key_id, CA_KEY_ID_LEN);
	out->spki = c->spki;
	out->not_before_s = c->not_before_s;
	out->not_after_s = c->not_after_s;
}

/* Each type of key has one signature algorithm. */
static bool is_signed_as(const struct ca_cert *c, const struct ca_cert *by)
{
	return span_eq(c->algorithm, algorithm_of(ca_key_kind(by->spki)));
}

/* Each view asks about its root, and a replay of trust makes a view for each
 * entry: so the last that held is remembered. */
static bool signs_itself(const struct ca_cert *c)
{
	static _Thread_local uint8_t held[2][SHA256_LEN];
	uint8_t is[2][SHA256_LEN];

	sha256_of(is[0], c->tbs); /* the key is in it */
	sha256_of(is[1], c->signature);
	if (memcmp(is, held, sizeof(is)) != 0 &&
	    !pki_issuer_verify(c->spki, c->tbs, c->signature))
		return false;
	memcpy(held, is, sizeof(is));
	return true;
}

static enum code check_root(const struct ca_cert *c, struct err *e)
{
	enum code rc = check_ca(c, e);

	if (rc != E_OK)
		return rc;
	if ((ca_key_kind(c->spki) & CA_ROOT_KINDS) == 0)
		return err_set(
		    e, E_INVAL, "its key is not P-256, P-384 or RSA");
	if (!is_signed_as(c, c))
		return err_set(e, E_INVAL,
		    "its signature algorithm is not that of its key's type");
	if (c->has_pathlen && c->pathlen == 0)
		return err_set(e, E_INVAL,
		    "its path length of 0 leaves no room for issuers");
	if (!span_eq(c->issuer, c->subject) ||
	    (c->authority_key_id.len > 0 &&
		!span_eq(c->authority_key_id, ca_cert_authority(c))))
		return err_set(e, E_INVAL, "it is not its own issuer");
	return signs_itself(c)
		   ? E_OK
		   : err_set(e, E_INVAL, "it is not signed with its own key");
}

/* Why not, and of what. */
static bool no(struct err *e, enum code rc, const char *what)
{
	(void)err_wrap(e, rc, "%s", what);
	return false;
}

static bool crypto_root(
    void *ctx, struct span cert, struct ca_cert_facts *out, struct err *e)
{
	struct ca_cert c;
	enum code rc = ca_cert_read(cert, &c, e);

	(void)ctx;
	if (rc == E_OK)
		rc = check_root(&c, e);
	if (rc != E_OK)
		return no(e, rc, "the root certificate");
	take_facts(&c, out);
	return true;
}

/* RFC 5280 §6.1: the issuer's name and key identifier are the root's. */
static enum code check_issuer(
    const struct ca_cert *c, const struct ca_cert *root, struct err *e)
{
	enum code rc = check_ca(c, e);

	if (rc != E_OK)
		return rc;
	if (!c->has_pathlen || c->pathlen > 1)
		return err_set(e, E_INVAL, "its path length is not 0 or 1");
	if (!span_eq(c->subject_key_id, span_of(c->key_id, CA_KEY_ID_LEN)))
		return err_set(e, E_INVAL,
		    "its subject key identifier is not that of RFC 7093, "
		    "section 2, method 1");
	if (!span_eq(c->issuer, root->subject) ||
	    !span_eq(c->authority_key_id, ca_cert_authority(root)))
		return err_set(
		    e, E_INVAL, "it does not name the root as its issuer");
	if (!is_signed_as(c, root))
		return err_set(e, E_INVAL,
		    "its signature algorithm is not that of the root's key");
	if (c->not_after_s > root->not_after_s)
		return err_set(e, E_INVAL, "it outlives the root");
	return pki_issuer_verify(root->spki, c->tbs, c->signature)
		   ? E_OK
		   : err_set(e, E_INVAL, "it is not signed by the root");
}

static bool crypto_issuer(void *ctx, struct span cert, struct span root,
    struct ca_cert_facts *out, struct err *e)
{
	struct ca_cert c, r;
	enum code rc = ca_cert_read(root, &r, e);

	(void)ctx;
	if (rc != E_OK)
		return no(e, rc, "the root certificate");
	rc = ca_cert_read(cert, &c, e);
	if (rc == E_OK)
		rc = check_issuer(&c, &r, e);
	if (rc != E_OK)
		return no(e, rc, "the issuer certificate");
	take_facts(&c, out);
	return true;
}

static bool crypto_verify(
    void *ctx, struct span spki, struct span msg, struct span sig)
{
	(void)ctx;
	return pki_verify(spki, msg, sig);
}

static bool crypto_verify_issuer(
    void *ctx, struct span spki, struct span msg, struct span sig)
{
	(void)ctx;
	return pki_issuer_verify(spki, msg, sig);
}

static bool crypto_root_crl(void *ctx, struct span crl, struct span root,
    struct span lists, uint64_t *number, struct err *e)
{
	struct pki_crl_facts f;
	enum code rc = pki_crl_read(crl, root, lists, &f, e);

	(void)ctx;
	if (rc != E_OK)
		return no(e, rc, "the root's CRL");
	*number = f.number;
	return true;
}

static bool crypto_anchor(void *ctx, struct span cert, struct err *e)
{
	(void)ctx;
	return anchor_check(cert, e) == E_OK;
}

static bool crypto_crl_tbs(void *ctx, struct buf *out, struct span issuer,
    uint64_t number, uint64_t this_s, uint64_t next_s,
    const struct ca_revoked *rows, size_t n, struct err *e)
{
	(void)ctx;
	return pki_crl_tbs(out, issuer, number, this_s, next_s, rows, n, e) ==
	       E_OK;
}

static bool crypto_leaf(void *ctx, struct span raw, const struct ca_issue *i,
    const struct ca_issuer *issuer, struct buf *work)
{
	(void)ctx;
	(void)raw;
	return pki_leaf_signed(i, issuer, work);
}

struct ca_crypto pki_ca_crypto(void)
{
	return (struct ca_crypto){
	    .verify = crypto_verify,
	    .verify_issuer = crypto_verify_issuer,
	    .lacks = pki_lacks(),
	    .root = crypto_root,
	    .issuer = crypto_issuer,
	    .root_crl = crypto_root_crl,
	    .upstream = pki_upstream_links,
	    .upstream_crl = pki_upstream_crl_holds,
	    .upstream_crl_facts = pki_upstream_crl_says,
	    .names_issuer = pki_names_issuer,
	    .issuer_crl = pki_inventory_issuer_crl,
	    .crl_rows = pki_crl_tbs_rows,
	    .anchor = crypto_anchor,
	    .crl_tbs = crypto_crl_tbs,
	    .leaf = crypto_leaf,
	    .responder_tbs = ocsp_responder_tbs,
	    .verify_log = log_key_signed,
	    .decode = wire_entry_decode,
	    .release = wire_free,
	};
}
