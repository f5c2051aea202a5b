/* chain_rules.c -- What quorate needs of the CAs above our issuers under either
 * anchor, and what follows from the verdicts of verifiers.h.  Each refusal says
 * what to ask for. */
#include "pki/foreign/chain_parts.h"

#include "base/text.h"
#include "pki/foreign/ztunnel.h"

#define SECURITY_BITS_MIN 112 /* RSA-2048; NIST SP 800-57 part 1, table 2 */
#define TLS_USAGES (XKU_SSL_SERVER | XKU_SSL_CLIENT)

/* A CA above ours is not reissued for our sake: another one has to sign. */
static enum code refuse(const struct chain_candidate *c, size_t i,
    const char *flaw, const char *wanted, struct err *e)
{
	return err_set(e, E_INVAL,
	    "the certificate of \"%s\" %s; ask for %s %s", c->certs[i]->name,
	    flaw,
	    i == 0 ? "a subordinate CA certificate"
		   : "a chain of CA certificates",
	    wanted);
}

/* ---- One certificate ---- */

static enum code check_role(
    const struct chain_candidate *c, size_t i, struct err *e)
{
	X509 *x = c->certs[i]->x;
	uint32_t flags = X509_get_extension_flags(x);
	uint32_t usage = X509_get_key_usage(x);

	if ((flags & EXFLAG_CA) == 0)
		return refuse(c, i, "is not a CA certificate",
		    "with basic constraints CA:TRUE (a SubCA profile)", e);
	if ((flags & (EXFLAG_INVALID | EXFLAG_INVALID_POLICY)) != 0)
		return refuse(c, i, "has a malformed or repeated extension",
		    "in conformance with RFC 5280", e);
	if ((usage & KU_KEY_CERT_SIGN) == 0)
		return refuse(c, i, "lacks the key usage keyCertSign",
		    "with keyCertSign and cRLSign", e);
	if ((usage & KU_CRL_SIGN) == 0)
		return refuse(c, i, "lacks the key usage cRLSign",
		    "with keyCertSign and cRLSign", e);
	if ((X509_get_extended_key_usage(x) & TLS_USAGES) != TLS_USAGES)
		return refuse(c, i,
		    "has extended key usages that do not name both serverAuth "
		    "and clientAuth, which mutual TLS needs",
		    "with both, or without that extension", e);
	return E_OK;
}

static bool is_usable_key(const EVP_PKEY *key)
{
	char curve[32] = "";
	int nid;

	if (key == NULL || EVP_PKEY_get_security_bits(key) < SECURITY_BITS_MIN)
		return false;
	if (EVP_PKEY_is_a(key, "RSA") || EVP_PKEY_is_a(key, "ED25519"))
		return true;
	(void)EVP_PKEY_get_group_name(key, curve, sizeof(curve), NULL);
	nid = OBJ_sn2nid(curve);
	return nid == NID_X9_62_prime256v1 || nid == NID_secp384r1 ||
	       nid == NID_secp521r1;
}

/* No verifier looks at the signature of a root. */
static enum code check_algorithms(
    const struct chain_candidate *c, size_t i, struct err *e)
{
	X509 *x = c->certs[i]->x;
	int digest = NID_undef, bits = 0;
	char flaw[100];

	if (!is_usable_key(X509_get0_pubkey(x)))
		return refuse(c, i, "has a weak or unsupported key",
		    "with RSA of at least 2048 bits, P-256, P-384 or P-521", e);
	if (i + 1 == c->n)
		return E_OK;
	if (X509_get_signature_info(x, &digest, NULL, &bits, NULL) != 1 ||
	    bits <= SECURITY_BITS_MIN) {
		snprintf(flaw, sizeof(flaw),
		    "is signed with the weak digest %s", OBJ_nid2sn(digest));
		return refuse(c, i, flaw, "signed with SHA-256 or stronger", e);
	}
	return E_OK;
}

static enum code check_validity(
    const struct chain_candidate *c, size_t i, struct err *e)
{
	const struct chain_cert *cert = c->certs[i];
	char from[32], until[32];

	(void)time_said(from, cert->not_before_s + 59);
	(void)time_said(until, cert->not_after_s);
	if (cert->not_after_s <= c->offer->now_s)
		return err_set(e, E_INVAL,
		    "the certificate of \"%s\" expired at %s; ask for a "
		    "current one",
		    cert->name, until);
	if (cert->not_before_s > c->offer->now_s)
		return err_set(e, E_INVAL,
		    "the certificate of \"%s\" is not valid before %s; check "
		    "this machine's clock, or run the command again then",
		    cert->name, from);
	return E_OK;
}

/* ---- Path lengths ---- */

/* Self-issued certificates count too, as they do in Go and webpki. */
const struct chain_cert *chain_too_short(
    const struct chain_candidate *c, long below)
{
	for (size_t i = 0; i < c->n; i++) {
		long allowed = X509_get_pathlen(c->certs[i]->x);

		if (allowed >= 0 && allowed < below + (long)i)
			return c->certs[i];
	}
	return NULL;
}

static enum code check_length(const struct chain_candidate *c, struct err *e)
{
	const struct chain_cert *cert = chain_too_short(c, 1);

	if (cert == NULL)
		return E_OK;
	return err_set(e, E_INVAL,
	    "the certificate of \"%s\" has path length %ld, which leaves no "
	    "room for the issuing CA that each node has below our CA; ask for "
	    "%s",
	    cert->name, X509_get_pathlen(cert->x),
	    cert == c->certs[0]
		? "a subordinate CA certificate with path length 1"
		: "a certificate from a CA that allows two levels below it, "
		  "such as the root");
}

/* ---- Verifiers ---- */

/* Would sidecars work? */
static enum code check_verifiers(const struct chain_candidate *c, bool anchored,
    struct verifiers_verdict *v, struct err *e)
{
	struct span certs[CHAIN_PATH_MAX];

	for (size_t i = 0; i < c->n; i++)
		certs[i] = c->certs[i]->der;
	/* Our own root takes the place of an adopted one. */
	verifiers_judge(&(struct verifiers_chain){.certs = certs,
			    .n = c->n,
			    .crls = c->offer->anchored ? c->crls + 1 : NULL,
			    .anchored = anchored && c->n > 1,
			    .trust_domain = c->offer->trust_domain},
	    v);
	for (enum verifier i = VERIFIER_GO; i <= VERIFIER_ENVOY; i++)
		if (v->rejects[i].code != E_OK && !c->offer->without_istio)
			return err_set(e, E_INVAL, "%s", v->rejects[i].text);
	return anchored ? chain_trial(c, e) : E_OK;
}

enum code chain_rules_check(struct chain_candidate *c, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < c->n; i++)
		if ((rc = check_role(c, i, e)) == E_OK &&
		    (rc = check_algorithms(c, i, e)) == E_OK)
			rc = check_validity(c, i, e);
	if (rc == E_OK)
		rc = check_length(c, e);
	if (rc == E_OK && c->n == 1 &&
	    X509_get_ext_by_NID(c->certs[0]->x, NID_name_constraints, -1) >= 0)
		return err_set(e, E_INVAL,
		    "\"%s\" is self-signed and has name constraints, which "
		    "quorate's own root would lack; let that CA sign a "
		    "subordinate CA instead (--csr)",
		    c->certs[0]->name);
	if (rc == E_OK)
		rc = chain_crls_check(c, e);
	return rc == E_OK
		   ? check_verifiers(c, c->offer->anchored, &c->verdict, e)
		   : rc;
}

/* Under either anchor, because nodes publish such a CRL under both. */
static void warn_of_crls(const struct chain_candidate *c, struct buf *warnings)
{
	struct err why = {0};

	for (size_t i = 1; i < c->n; i++)
		if (c->crls[i].len > 0 &&
		    ztunnel_crl_check_future(c->crls[i], &why) != E_OK)
			buf_printf(warnings,
			    "%s; for ambient mode, ask for one with a number\n",
			    why.text);
}

void chain_rules_warn(const struct chain_candidate *c, struct buf *warnings)
{
	struct verifiers_verdict v = c->verdict;
	const struct err *sidecars = v.rejects[VERIFIER_GO].code != E_OK
					 ? &v.rejects[VERIFIER_GO]
					 : &v.rejects[VERIFIER_ENVOY];
	const char *own = chain_advice_of(c->offer)->own_anchor;
	struct err why = {0};

	if (sidecars->code != E_OK)
		buf_printf(warnings, "%s could not use this chain: %s%s%s\n",
		    sidecars == &v.rejects[VERIFIER_GO]
			? "an Istio mesh, and any client that is written in Go,"
			: "an Istio mesh",
		    sidecars->text, c->offer->anchored ? ", or try " : "",
		    c->offer->anchored ? own : "");
	else if (v.rejects[VERIFIER_ZTUNNEL].code != E_OK)
		buf_printf(warnings,
		    "Istio's ambient mode will not work: %s, or use %s. "
		    "Sidecars are not affected\n",
		    v.rejects[VERIFIER_ZTUNNEL].text, own);
	for (enum verifier i = 0; i < VERIFIERS; i++)
		if (v.limits[i].code != E_OK)
			buf_printf(warnings, "%s\n", v.limits[i].text);
	warn_of_crls(c, warnings);
	if (!c->offer->anchored && check_verifiers(c, true, &v, &why) != E_OK)
		buf_printf(warnings,
		    "the mesh will work, but clients that trust only the "
		    "corporate root may not: %s\n",
		    why.text);
}
