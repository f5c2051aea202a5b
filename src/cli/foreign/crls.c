/* crls.c -- Keeps the newest CRL of each imported CA. */
#include "cli/foreign/plan.h"

#include "base/text.h"
#include "cli/cleanup.h"
#include "pki/pki.h"
#include "pki/foreign/ztunnel.h"
#include "pki/x509/decode.h"

/* What the log takes of one CRL in a bundle. */
#define IMPORT_CRL_MAX 65535 /* the state has 16 bits for its length */

/* Its current certificate, if it has one. */
static struct import_ca *signer_of(struct import *i, X509_CRL *crl)
{
	struct import_ca *found = NULL;

	IMPORT_EACH_CA(i, ca)
	{
		if ((found == NULL || found->superseded) &&
		    other_crl_is_of(crl, ca->x))
			found = ca;
	}
	return found;
}

static bool is_upstream(struct import *i, X509 *x)
{
	IMPORT_EACH_CA(i, ca)
	{
		if (ca->upstream && other_same_ca(ca->x, x))
			return true;
	}
	return false;
}

static bool is_valid(const struct import *i, const struct import_crl *crl)
{
	return other_crl_flaw(crl->x, i->now_s) == NULL;
}

static bool has_expired(const struct import *i, const struct import_crl *crl)
{
	const ASN1_TIME *next = X509_CRL_get0_nextUpdate(crl->x);

	return next != NULL && pki_time_s(next) <= i->now_s;
}

bool import_has_crl(struct import *i, X509 *ca)
{
	IMPORT_EACH_CRL(i, crl)
	{
		if (crl->in_bundle && is_valid(i, crl) &&
		    other_crl_is_of(crl->x, ca))
			return true;
	}
	return is_upstream(i, ca);
}

const char *import_crl_lack(struct import *i, X509 *ca, char out[100])
{
	char when[32];

	snprintf(out, 100, "it has no CRL");
	IMPORT_EACH_CRL(i, crl)
	{
		if (!crl->in_bundle || is_valid(i, crl) ||
		    !other_crl_is_of(crl->x, ca))
			continue;
		(void)time_said(
		    when, pki_time_s(X509_CRL_get0_nextUpdate(crl->x)));
		if (has_expired(i, crl))
			snprintf(out, 100, "its CRL has expired (%s)", when);
		else
			snprintf(out, 100, "its CRL %s",
			    other_crl_flaw(crl->x, i->now_s));
	}
	return out;
}

static bool revokes(X509_CRL *crl, const struct other_chain *c)
{
	X509 *top = c->certs[c->n - 1];

	for (size_t k = 0; k + 1 < c->n; k++)
		if (other_crl_lists(crl, c->certs[k]) &&
		    other_crl_is_of(crl, c->certs[k + 1]))
			return true;
	if (!other_is_root(top))
		return other_crl_lists(crl, top);
	return other_stand_in_is_listed(top, crl) && !other_crl_is_of(crl, top);
}

bool import_is_revoked(struct import *i, const struct other_chain *c)
{
	IMPORT_EACH_CRL(i, crl)
	{
		if ((crl->in_bundle || crl->only_revokes) && revokes(crl->x, c))
			return true;
	}
	return false;
}

static void drop_crls(struct import *i, X509 *ca)
{
	IMPORT_EACH_CRL(i, crl)
	{
		if (other_crl_is_of(crl->x, ca))
			crl->in_bundle = false;
	}
}

/* ---- CRLs of the input ---- */

static bool same_ca(
    struct import *i, const struct import_crl *a, const struct import_crl *b)
{
	const struct import_ca *ca;

	if (!other_crl_same_issuer(a->x, b->x))
		return false;
	if ((ca = signer_of(i, a->x)) != NULL)
		return other_crl_is_of(b->x, ca->x);
	return signer_of(i, b->x) == NULL;
}

static void leave_out(struct import *i, struct import_crl *crl)
{
	crl->in_bundle = false;
	if (crl->given)
		import_warn(i,
		    "%s is not imported, because a newer one replaces it",
		    crl->who);
}

/* An expired one never keeps a valid one out. */
static bool keeps_out(const struct import *i, const struct import_crl *had,
    const struct import_crl *crl)
{
	return !other_crl_replaces(crl->x, had->x, i->now_s) &&
	       other_crl_replaces(had->x, crl->x, i->now_s) &&
	       (is_valid(i, had) || !is_valid(i, crl));
}

void import_merge_crl(struct import *i, struct import_crl *crl)
{
	IMPORT_EACH_CRL(i, had)
	{
		if (!had->in_bundle || !same_ca(i, crl, had))
			continue;
		if (span_eq(buf_span(&had->der), buf_span(&crl->der))) {
			had->in_bundle = false;
		} else if (keeps_out(i, had, crl)) {
			leave_out(i, crl);
			return;
		}
	}
	IMPORT_EACH_CRL(i, had)
	{
		if (had->in_bundle && same_ca(i, crl, had) &&
		    other_crl_replaces(crl->x, had->x, i->now_s))
			leave_out(i, had);
	}
	crl->in_bundle = true;
}

static bool is_named(X509_CRL *crl, X509 *ca)
{
	return ca != NULL && X509_NAME_cmp(X509_CRL_get_issuer(crl),
				 X509_get_subject_name(ca)) == 0;
}

/* A stale copy of one of quorate's own CRLs could hide a revocation. */
static bool is_published_already(struct import *i, X509_CRL *crl)
{
	const struct import_ca *signer = signer_of(i, crl);
	bool is = is_named(crl, i->root) ||
		  (signer != NULL && is_upstream(i, signer->x));

	for (size_t k = 0; k < i->view->issuers_n && !is; k++) {
		CLEANUP(X509_freep)
		X509 *issuer = pki_cert_decode(i->view->issuers[k].cert);

		is = is_named(crl, issuer);
	}
	return is;
}

static enum code check_signer(
    struct import *i, const struct import_crl *crl, struct err *e)
{
	if (signer_of(i, crl->x) != NULL)
		return E_OK;
	IMPORT_EACH_CA(i, ca)
	{
		if (is_named(crl->x, ca->x))
			return err_set(e, E_INVAL,
			    "%s was not signed with the key of that CA; add "
			    "the certificate of its key, or remove the CRL",
			    crl->who);
	}
	import_warn(i,
	    "%s is published unverified, because that CA's certificate is not "
	    "in the input",
	    crl->who);
	return E_OK;
}

static enum code offer(struct import *i, struct import_crl *crl, struct err *e)
{
	const char *flaw = other_crl_flaw(crl->x, i->now_s);
	const struct import_ca *signer = signer_of(i, crl->x);
	enum code rc;

	if (is_published_already(i, crl->x)) {
		crl->only_revokes = signer != NULL && is_upstream(i, signer->x);
		import_note(i,
		    "%s is not imported, because the nodes publish that CA's "
		    "CRL already",
		    crl->who);
		return E_OK;
	}
	/* An expired one still says what is revoked, for import_sign_crls(). */
	if (has_expired(i, crl) && signer == NULL) {
		import_skip(i, crl->who, "has expired");
		return E_OK;
	}
	if (flaw != NULL && !has_expired(i, crl))
		return err_set(e, E_INVAL,
		    "%s %s, so peers would not enforce it; import a complete, "
		    "current CRL",
		    crl->who, flaw);
	if (crl->der.len > IMPORT_CRL_MAX)
		return err_set(e, E_INVAL,
		    "%s has %zu bytes; an imported CRL can have at most %d",
		    crl->who, crl->der.len, IMPORT_CRL_MAX);
	if ((rc = check_signer(i, crl, e)) != E_OK)
		return rc;
	import_merge_crl(i, crl);
	i->accepted += signer == NULL || !import_has_expired(i, signer->x);
	return E_OK;
}

enum code import_offer_crls(
    struct import *i, const struct certfile *f, struct err *e)
{
	const struct certfile_item *it = NULL;
	enum code rc = E_OK;

	while (
	    rc == E_OK && (it = certfile_next(f, CERTFILE_CRL, it)) != NULL) {
		char place[CERTFILE_TEXT_MAX];
		struct import_crl *crl;

		rc = import_add_crl(
		    i, it->der, certfile_place(it, place), &crl, e);
		if (rc == E_OK)
			rc = offer(i, crl, e);
	}
	return rc;
}

/* ---- With the CA's key ---- */

static bool suits_ztunnel(const struct buf *crl)
{
	return ztunnel_crl_check(buf_span(crl), NULL) == E_OK;
}

static enum code publish(struct import *i, const struct buf *der, struct err *e)
{
	struct import_crl *made;
	enum code rc = import_add_crl(i, buf_span(der), NULL, &made, e);

	if (rc == E_OK)
		made->in_bundle = true;
	return rc;
}

/* ztunnel takes only version 2 with a CRL number. */
static enum code upgrade(struct import *i, const struct import_ca *ca,
    struct import_crl *crl, struct err *e)
{
	CLEANUP(buf_free) struct buf der = {0};
	enum code rc = pki_other_crl_upgrade(
	    &der, ca->key, buf_span(&ca->der), buf_span(&crl->der), e);

	if (rc == E_OK && suits_ztunnel(&der)) {
		crl->in_bundle = false;
		rc = publish(i, &der, e);
	}
	return rc;
}

static enum code sign_anew(struct import *i, const struct import_ca *ca,
    const struct import_ca *anchor, struct err *e)
{
	X509_CRL *earlier[IMPORT_ROWS_MAX];
	bool was_made = false;
	CLEANUP(buf_free) struct buf der = {0};
	size_t n = 0;
	enum code rc;

	IMPORT_EACH_CRL(i, crl)
	{
		if (!crl->in_bundle || !other_crl_is_of(crl->x, ca->x))
			continue;
		earlier[n++] = crl->x;
		was_made = other_crl_is_made(crl->x);
	}
	rc = other_crl_make(&der, ca->key, anchor->x, earlier, n, i->now_s, e);
	drop_crls(i, ca->x);
	if (rc == E_OK)
		rc = publish(i, &der, e);
	if (rc == E_OK && n > 0 && !was_made)
		import_warn(i,
		    "%s has only an expired or unusable CRL, so its key signs "
		    "a new one with the same revocations. Later revocations "
		    "count only after you import the CA's own CRL",
		    ca->who);
	else if (rc == E_OK && n == 0 && other_signs_crls(ca->x))
		import_note(i,
		    "%s has no CRL, so its key signs an empty one. If it has "
		    "revoked certificates, import its own CRL",
		    ca->who);
	return rc;
}

enum code import_sign_crls(struct import *i, const struct import_ca *ca,
    const struct import_ca *anchor, struct err *e)
{
	bool too_short = false;
	enum code rc = E_OK;

	if (is_upstream(i, ca->x))
		return E_OK;
	IMPORT_EACH_CRL(i, crl)
	{
		if (rc != E_OK || !crl->in_bundle || !is_valid(i, crl) ||
		    !other_crl_is_of(crl->x, ca->x))
			continue;
		if (!suits_ztunnel(&crl->der))
			rc = upgrade(i, ca, crl, e);
		else if (other_crl_is_made(crl->x))
			too_short =
			    ASN1_TIME_compare(X509_CRL_get0_nextUpdate(crl->x),
				X509_get0_notAfter(anchor->x)) < 0;
	}
	if (rc != E_OK || (import_has_crl(i, ca->x) && !too_short))
		return rc;
	return sign_anew(i, ca, anchor, e);
}

/* ---- The result ---- */

enum code import_prune_crls(struct import *i, struct err *e)
{
	IMPORT_EACH_CRL(i, crl)
	{
		const struct import_ca *ca =
		    crl->in_bundle ? signer_of(i, crl->x) : NULL;
		char lack[100];

		if (ca != NULL && !import_is_reachable(i, ca->x)) {
			crl->in_bundle = false;
			crl->only_revokes = true;
			if (crl->given)
				import_skip(i, crl->who,
				    "is of a CA that is not trusted");
		} else if (ca != NULL && crl->given &&
			   ca->want != IMPORT_OPTIONAL &&
			   !import_has_crl(i, ca->x)) {
			return err_set(e, E_INVAL,
			    "%s: %s; import a current one", ca->who,
			    import_crl_lack(i, ca->x, lack));
		}
	}
	return E_OK;
}

static void review(struct import *i, const struct import_crl *crl)
{
	const char *flaw = other_crl_flaw(crl->x, i->now_s);
	struct err why = {0};

	if (flaw != NULL)
		import_warn(i,
		    "%s %s. Unless another CRL covers them, peers that check "
		    "revocation reject that CA's certificates; import a "
		    "current one",
		    crl->who, flaw);
	else if (other_crl_is_partial(crl->x))
		import_warn(i,
		    "%s has an issuing distribution point. Peers that check "
		    "revocation reject a certificate that no imported CRL "
		    "covers",
		    crl->who);
	if (ztunnel_crl_check(buf_span(&crl->der), &why) != E_OK)
		import_warn(i,
		    "%s, so ztunnel (Istio's ambient mode) will ignore every "
		    "revocation, including quorate's. Import a complete "
		    "version 2 CRL of that CA with a CRL number; --ca-key "
		    "converts a version 1 CRL",
		    why.text);
	else if (ztunnel_crl_check_future(buf_span(&crl->der), &why) != E_OK)
		import_warn(i, "%s. For ambient mode, import one with a number",
		    why.text);
}

void import_review_crls(struct import *i)
{
	char when[32];

	IMPORT_EACH_CRL(i, crl)
	{
		if (!crl->in_bundle)
			continue;
		review(i, crl);
		if (!crl->given || !is_valid(i, crl))
			continue;
		(void)time_said(
		    when, pki_time_s(X509_CRL_get0_nextUpdate(crl->x)));
		import_note(i,
		    "%s expires at %s. Import the next one before then",
		    crl->who, when);
	}
}
