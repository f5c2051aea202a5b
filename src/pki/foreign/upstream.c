/* upstream.c -- Checks that a corporate chain belongs to a root and links up.
 * Names, policies and key purposes are the command line's to check, with
 * OpenSSL's verifier, whose answers differ between versions. */
#include "pki/foreign/upstream.h"

#include "pki/foreign/foreign.h"
#include "pki/foreign/upstream_crl.h"

static enum code check_ours(
    const struct foreign_cert *c, struct span root, struct err *e)
{
	struct foreign_cert r;

	if (!foreign_cert_read(root, &r) || !span_eq(c->spki, r.spki))
		return err_set(e, E_INVAL, "it is not for the root's key");
	if (!span_eq(c->subject, r.subject))
		return err_set(e, E_INVAL,
		    "its subject differs from the root's, so the issuers would "
		    "not verify under it");
	if (c->subject_key_id.len > 0 &&
	    !span_eq(c->subject_key_id, r.subject_key_id))
		return err_set(e, E_INVAL,
		    "its subject key identifier differs from the root's, so "
		    "the issuers would not verify under it");
	return E_OK;
}

/* below: how many of the chain's CAs are below it. */
static enum code check_ca(
    const struct foreign_cert *c, size_t below, struct err *e)
{
	const unsigned usage = KU_KEY_CERT_SIGN | KU_CRL_SIGN;

	if (!c->ca)
		return err_set(e, E_INVAL, "it is not a CA certificate");
	if ((c->usage & usage) != usage)
		return err_set(
		    e, E_INVAL, "its key usage lacks keyCertSign or cRLSign");
	if (c->has_pathlen && c->pathlen <= below)
		return err_set(e, E_INVAL,
		    "its path length of %u leaves no room for issuers; it must "
		    "be at least %zu",
		    c->pathlen, below + 1);
	return E_OK;
}

static void take_facts(
    struct ca_upstream *u, size_t i, const struct foreign_cert *c)
{
	struct sha256 h;

	sha256_init(&h);
	sha256_add(&h, c->subject.p, c->subject.len);
	sha256_add(&h, c->spki.p, c->spki.len);
	sha256_end(&h, u->ids[i]);
	if (c->not_after_s < u->not_after_s)
		u->not_after_s = c->not_after_s;
	if (c->has_pathlen && c->pathlen - i < u->cas_below)
		u->cas_below = (uint32_t)(c->pathlen - i);
}

static enum code check_link(
    struct span root, struct ca_upstream *u, size_t i, struct err *e)
{
	bool top = i + 1 == u->certs_n;
	struct foreign_cert c, by;
	enum code rc;

	if (!foreign_cert_read(u->certs[i], &c) ||
	    !foreign_cert_read(u->certs[top ? i : i + 1], &by))
		return err_set(
		    e, E_INVAL, "it or its issuer is no certificate in DER");
	if ((i == 0 && (rc = check_ours(&c, root, e)) != E_OK) ||
	    (rc = check_ca(&c, i, e)) != E_OK)
		return rc;
	if (top && !span_eq(c.issuer, c.subject))
		return err_set(e, E_INVAL, "it is the last one, but no root");
	if (!top && span_eq(c.spki, by.spki))
		return err_set(e, E_INVAL, "the next one has the same key");
	/* Verifiers ignore an anchor's own signature, which may be SHA-1. */
	if (!top && (rc = foreign_signed(u->certs[i], by.spki, e)) != E_OK)
		return rc;
	take_facts(u, i, &c);
	return E_OK;
}

bool pki_upstream_links(
    struct span root, struct ca_upstream *u, struct err *why)
{
	u->not_after_s = UINT64_MAX;
	u->cas_below = CA_UPSTREAM_LEVELS_MAX;
	for (size_t i = 0; i < u->certs_n; i++) {
		if (check_link(root, u, i, why) == E_OK)
			continue;
		(void)err_wrap(
		    why, E_INVAL, "certificate %zu of the chain", i + 1);
		return false;
	}
	return true;
}

bool pki_upstream_crl_holds(struct span crl, struct span ca_cert,
    struct span below_cert, struct ca_crl_facts *out, struct err *why)
{
	return pki_upstream_crl_read(crl, ca_cert, below_cert, out, why) ==
	       E_OK;
}

bool pki_upstream_crl_says(struct span crl, struct span ca_cert,
    struct span below_cert, struct ca_crl_facts *out)
{
	return pki_upstream_crl_facts(crl, ca_cert, below_cert, out, NULL) ==
	       E_OK;
}

bool pki_names_issuer(struct span cert, struct span ca_cert)
{
	struct foreign_cert c, by;

	return foreign_cert_read(cert, &c) && foreign_cert_read(ca_cert, &by) &&
	       span_eq(c.issuer, by.subject) &&
	       (by.subject_key_id.len == 0 ||
		   span_eq(c.authority_key_id, by.subject_key_id));
}

bool pki_names_itself(struct span cert)
{
	struct foreign_cert c;

	return foreign_cert_read(cert, &c) && span_eq(c.issuer, c.subject) &&
	       (c.authority_key_id.len == 0 || pki_names_issuer(cert, cert));
}

uint64_t pki_not_after_s(struct span cert)
{
	struct foreign_cert c;

	return foreign_cert_read(cert, &c) ? c.not_after_s : 0;
}
