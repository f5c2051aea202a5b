/* pool.c -- Holds the certificates and CRLs that an import knows, and
 * builds chains from them. */
#include "cli/foreign/plan.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/shown.h"
#include "base/text.h"
#include "cli/term/output.h"
#include "pki/x509/decode.h"

struct import *import_new(FILE *notes, struct span trust_domain)
{
	struct import *i = calloc(1, sizeof(*i));

	if (i == NULL)
		return NULL;
	i->notes = notes;
	i->now_s = clock_unix_ms() / 1000;
	i->trust_domain = trust_domain;
	return i;
}

void import_free(struct import *i)
{
	if (i == NULL)
		return;
	IMPORT_EACH_CA(i, ca)
	{
		X509_free(ca->x);
		buf_free(&ca->der);
	}
	IMPORT_EACH_CRL(i, crl)
	{
		X509_CRL_free(crl->x);
		buf_free(&crl->der);
	}
	X509_free(i->root);
	free(i);
}

/* ---- Messages ---- */

PRINTF_LIKE(3, 0)
static void say(FILE *f, const char *lead, const char *fmt, va_list ap)
{
	char text[1200];

	vsnprintf(text, sizeof(text), fmt, ap);
	fputs(lead, f);
	output_text(f, text);
	fputs(".\n", f);
}

void import_warn(const struct import *i, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	say(i->notes, "Warning: ", fmt, ap);
	va_end(ap);
}

void import_note(const struct import *i, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	say(i->notes, "Note: ", fmt, ap);
	va_end(ap);
}

void import_skip(struct import *i, const char *who, const char *why)
{
	if (i->skipped.code == E_OK)
		err_set(&i->skipped, E_INVAL, "%s %s", who, why);
	import_warn(i, "%s %s, so it is not imported", who, why);
}

void import_note_inherited(
    const struct import *i, const struct import_ca *ca, const char *what)
{
	import_note(i,
	    "%s is trusted only through its root, because as a trust anchor it "
	    "would escape the %s of its chain. Peers must send its certificate",
	    ca->who, what);
}

void import_warn_older(const struct import *i, const struct import_ca *ca)
{
	import_warn(i,
	    "%s is not imported, because a newer certificate with the same "
	    "name and key is trusted",
	    ca->who);
}

enum code import_check_accepted(
    const struct import *i, const char *path, struct err *e)
{
	if (i->accepted > 0)
		return E_OK;
	if (i->skipped.code != E_OK)
		return err_set(
		    e, E_INVAL, "nothing to import: %s", i->skipped.text);
	return err_set(e, E_INVAL,
	    "nothing to import: %s has only quorate's own certificates and "
	    "CRLs",
	    path);
}

/* ---- Rows ---- */

static void set_who(char who[IMPORT_WHO_MAX], const char *place,
    const char *what, const X509_NAME *name)
{
	char text[OTHER_NAME_MAX];

	text_fit(who, IMPORT_WHO_MAX, "%s%s%s%s", place != NULL ? place : "",
	    place != NULL ? ": " : "", what, other_name(name, text));
}

static enum code check_room(size_t n, struct err *e)
{
	return n < IMPORT_ROWS_MAX
		   ? E_OK
		   : err_set(e, E_EXHAUSTED,
			 "there are more than %d certificates or CRLs; give "
			 "only those of the CAs to trust",
			 CA_LIST_MAX);
}

static enum code malformed(const char *place, const char *what, struct err *e)
{
	return err_set(e, E_INVAL, "%s: the %s is malformed",
	    place != NULL ? place : "the trust bundle", what);
}

enum code import_add_ca(struct import *i, struct span der, const char *place,
    struct import_ca **out, struct err *e)
{
	struct import_ca *ca = &i->cas[i->cas_n];
	enum code rc = check_room(i->cas_n, e);

	*out = ca;
	if (rc != E_OK)
		return rc;
	if ((ca->x = pki_cert_decode(der)) == NULL)
		return malformed(place, "certificate", e);
	i->cas_n++;
	ca->given = place != NULL;
	set_who(ca->who, place, "", X509_get_subject_name(ca->x));
	return buf_add_span(&ca->der, der) ? E_OK : err_nomem(e);
}

enum code import_add_crl(struct import *i, struct span der, const char *place,
    struct import_crl **out, struct err *e)
{
	struct import_crl *crl = &i->crls[i->crls_n];
	enum code rc = check_room(i->crls_n, e);

	*out = crl;
	if (rc != E_OK)
		return rc;
	if ((crl->x = other_crl_parse(der)) == NULL)
		return malformed(place, "CRL", e);
	i->crls_n++;
	crl->given = place != NULL;
	set_who(crl->who, place, "the CRL of ", X509_CRL_get_issuer(crl->x));
	return buf_add_span(&crl->der, der) ? E_OK : err_nomem(e);
}

enum code import_fill(struct import *i, struct ca_bundle *b, struct err *e)
{
	bool fits = true;

	IMPORT_EACH_CA(i, ca)
	{
		if (ca->in_bundle && (fits = fits && b->certs_n < CA_LIST_MAX))
			b->certs[b->certs_n++] = buf_span(&ca->der);
	}
	IMPORT_EACH_CRL(i, crl)
	{
		if (crl->in_bundle && (fits = fits && b->crls_n < CA_LIST_MAX))
			b->crls[b->crls_n++] = buf_span(&crl->der);
	}
	b->cross = i->cross != NULL ? buf_span(&i->cross->der) : SPAN_EMPTY;
	return fits ? E_OK : check_room(IMPORT_ROWS_MAX, e);
}

/* ---- Certificates of the input ---- */

bool import_has_expired(const struct import *i, X509 *x)
{
	return pki_time_s(X509_get0_notAfter(x)) <= i->now_s;
}

static bool is_early(const struct import *i, X509 *x)
{
	return pki_time_s(X509_get0_notBefore(x)) > i->now_s + 60;
}

/* One that is valid now comes before one that will be. */
bool import_is_older(const struct import *i, X509 *x, X509 *than)
{
	int start = ASN1_TIME_compare(
	    X509_get0_notBefore(x), X509_get0_notBefore(than));

	if (is_early(i, x) != is_early(i, than))
		return is_early(i, x);
	return start != 0 ? start < 0
			  : ASN1_TIME_compare(X509_get0_notAfter(x),
				X509_get0_notAfter(than)) < 0;
}

/* Of two in the input, a root comes before its own cross-certificate. */
static void keep_one(struct import *i, struct import_ca *a, struct import_ca *b)
{
	bool a_goes = other_is_root(a->x) != other_is_root(b->x)
			  ? other_is_root(b->x)
			  : !import_is_older(i, b->x, a->x);
	struct import_ca *goes = a_goes ? a : b, *stays = a_goes ? b : a;

	if (X509_cmp(a->x, b->x) == 0) {
		goes = b;
		stays = a;
	} else if (goes->want != IMPORT_CONTEXT) {
		import_warn(i,
		    "%s is not imported, because another certificate with the "
		    "same name and key replaces it (%s)",
		    goes->who, stays->who);
	}
	if (stays->want < goes->want)
		stays->want = goes->want;
	goes->want = IMPORT_CONTEXT;
	goes->superseded = true;
}

static bool is_usable(struct import *i, const struct import_ca *ca)
{
	char why[80], when[32];

	if ((X509_get_extension_flags(ca->x) & EXFLAG_CA) == 0) {
		snprintf(why, sizeof(why),
		    "is not a CA certificate (version 3 with CA:TRUE)");
	} else if (import_has_expired(i, ca->x)) {
		(void)time_said(when, pki_time_s(X509_get0_notAfter(ca->x)));
		snprintf(why, sizeof(why), "expired at %s", when);
	} else {
		return true;
	}
	import_skip(i, ca->who, why);
	return false;
}

static void offer(struct import *i, struct import_ca *ca, enum import_want want)
{
	char when[32];

	ca->superseded = !is_usable(i, ca);
	if (ca->superseded)
		return;
	ca->want = want;
	for (struct import_ca *had = i->cas; had < ca && !ca->superseded; had++)
		if (had->given && !had->superseded &&
		    other_same_ca(had->x, ca->x))
			keep_one(i, had, ca);
	if (ca->want == IMPORT_CONTEXT || !is_early(i, ca->x))
		return;
	(void)time_said(when, pki_time_s(X509_get0_notBefore(ca->x)));
	import_warn(i, "%s is not valid before %s", ca->who, when);
}

enum code import_offer(struct import *i, const struct certfile *f,
    enum import_want want, struct err *e)
{
	const struct certfile_item *it = NULL;

	while ((it = certfile_next(f, CERTFILE_CERT, it)) != NULL) {
		char place[CERTFILE_TEXT_MAX];
		struct import_ca *ca;
		enum code rc = import_add_ca(
		    i, it->der, certfile_place(it, place), &ca, e);

		if (rc != E_OK)
			return rc;
		offer(i, ca, want);
	}
	return E_OK;
}

/* ---- Chains ---- */

struct import_ca *import_trusted(struct import *i, X509 *ca)
{
	IMPORT_EACH_CA(i, one)
	{
		if (one->in_bundle && other_same_ca(one->x, ca))
			return one;
	}
	return NULL;
}

/* The input comes first: it has the originals of stand-ins. */
struct import_ca *import_issuer(struct import *i, X509 *x)
{
	struct import_ca *found = NULL;

	IMPORT_EACH_CA(i, one)
	{
		if (!one->superseded && (found == NULL || !found->given) &&
		    other_issued(one->x, x))
			found = one;
	}
	return found;
}

static bool chain_has(const struct other_chain *c, X509 *ca)
{
	for (size_t k = 0; k < c->n; k++)
		if (other_same_ca(c->certs[k], ca))
			return true;
	return false;
}

struct other_chain import_chain(struct import *i, X509 *x)
{
	struct other_chain c = {{x}, 1};

	while (c.n < OTHER_CHAIN_MAX) {
		const struct import_ca *above =
		    import_issuer(i, c.certs[c.n - 1]);

		if (above == NULL || chain_has(&c, above->x))
			break;
		c.certs[c.n++] = above->x;
	}
	return c;
}

void import_review_names(
    struct import *i, const struct import_ca *ca, const struct other_chain *c)
{
	struct err why = {0};

	if (other_chain_admits(c, i->trust_domain, NULL, 0, 0, &why) != E_OK)
		import_warn(i, "%s cannot certify workloads of %.*s: %s",
		    ca->who, SPAN_ARG(i->trust_domain), why.text);
}
