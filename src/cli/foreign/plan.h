/* plan.h -- Decides which of another PKI's certificates and CRLs go into
 * a trust bundle, for `root import` and `federate add`.
 *
 * Every certificate in a bundle is a trust anchor, and many verifiers look no
 * further than the first anchor.  So a CA below a root goes in only if it
 * escapes nothing that way.  Whatever is given and not used gets a warning. */
#ifndef QUORATE_CLI_FOREIGN_PLAN_H
#define QUORATE_CLI_FOREIGN_PLAN_H

#include <stdio.h>

#include "ca/ca.h"
#include "pki/certfile.h"
#include "pki/foreign/other_ca.h"

/* Those of the bundle, those of the input, and stand-ins. */
#define IMPORT_ROWS_MAX (4 * CA_LIST_MAX)
#define IMPORT_WHO_MAX (CERTFILE_TEXT_MAX + OTHER_NAME_MAX + 4)

enum import_want {
	IMPORT_CONTEXT,  /* it only completes chains */
	IMPORT_OPTIONAL, /* a warning if it cannot be trusted */
	IMPORT_REQUIRED, /* an error if it cannot */
};

struct import_ca {
	X509 *x;
	struct buf der;
	char who[IMPORT_WHO_MAX]; /* "ca.pem:1: CN=Corp", or only the name */
	enum import_want want;
	EVP_PKEY *key; /* borrowed; NULL if it was not given */
	bool given;    /* it is from the input */
	bool decided, in_bundle;
	bool of_istiod;   /* `quorate migrate` looks for it in the bundle */
	bool mesh_trusts; /* it is among the roots in istiod's Secret */
	bool upstream;    /* it is above quorate's root too */
	bool superseded;  /* a newer certificate of that CA is known */
};

struct import_crl {
	X509_CRL *x;
	struct buf der;
	char who[IMPORT_WHO_MAX];
	bool given, in_bundle;
	bool only_revokes; /* not imported, but it still says what is revoked */
};

struct import {
	FILE *notes;
	uint64_t now_s;
	struct span trust_domain;
	struct import_ca cas[IMPORT_ROWS_MAX];
	size_t cas_n;
	struct import_crl crls[IMPORT_ROWS_MAX];
	size_t crls_n;
	/* The first thing that was skipped, for the error if nothing is left.
	 */
	struct err skipped;
	size_t accepted; /* items of the input that were of use */

	/* Only for quorate's own trust domain: */
	const struct ca_view *view; /* borrowed */
	X509 *root;
	struct import_ca *cross, *given_cross; /* of quorate's root; or NULL */
};

#define IMPORT_EACH_CA(i, ca)                                                  \
	for (struct import_ca * (ca) = (i)->cas; (ca) < (i)->cas + (i)->cas_n; \
	     (ca)++)
#define IMPORT_EACH_CRL(i, crl)                                                \
	for (struct import_crl * (crl) = (i)->crls;                            \
	     (crl) < (i)->crls + (i)->crls_n; (crl)++)

/* ---- pool.c: what is known ---- */

/* NULL if memory is short.  It borrows trust_domain. */
struct import *import_new(FILE *notes, struct span trust_domain);
void import_free(struct import *i); /* NULL is fine */
/* Each prints one line. */
void import_warn(const struct import *i, const char *fmt, ...)
    PRINTF_LIKE(2, 3);
void import_note(const struct import *i, const char *fmt, ...)
    PRINTF_LIKE(2, 3);
/* what: from other_chain_inherits(). */
void import_note_inherited(
    const struct import *i, const struct import_ca *ca, const char *what);
void import_warn_older(const struct import *i, const struct import_ca *ca);
/* Warns that an item of the input is left out: "WHO WHY". */
void import_skip(struct import *i, const char *who, const char *why);

/* E_INVAL, with the first cause, if nothing in the file was of use. */
enum code import_check_accepted(
    const struct import *i, const char *path, struct err *e) MUST_CHECK;

/* Each adds a copy.  place: where it is in the input, or NULL. */
enum code import_add_ca(struct import *i, struct span der, const char *place,
    struct import_ca **out, struct err *e) MUST_CHECK;
enum code import_add_crl(struct import *i, struct span der, const char *place,
    struct import_crl **out, struct err *e) MUST_CHECK;
/* Adds the certificates of a file.  Those that are not CA certificates or have
 * expired are skipped, and of one CA only the newest counts. */
enum code import_offer(struct import *i, const struct certfile *f,
    enum import_want want, struct err *e) MUST_CHECK;

bool import_has_expired(const struct import *i, X509 *x);
bool import_is_older(const struct import *i, X509 *x, X509 *than);
/* The certificate that the bundle has for that CA, or NULL. */
struct import_ca *import_trusted(struct import *i, X509 *ca);
/* A known certificate of the CA that signed `x`, or NULL. */
struct import_ca *import_issuer(struct import *i, X509 *x);
struct other_chain import_chain(struct import *i, X509 *x);
/* Warns if workloads of the trust domain cannot verify below a given CA. */
void import_review_names(
    struct import *i, const struct import_ca *ca, const struct other_chain *c);
/* The bundle's lists then borrow from `i`. */
enum code import_fill(
    struct import *i, struct ca_bundle *b, struct err *e) MUST_CHECK;

/* ---- crls.c ---- */

/* Adds a file's CRLs, after its certificates.  Newer ones replace older. */
enum code import_offer_crls(
    struct import *i, const struct certfile *f, struct err *e) MUST_CHECK;
/* Puts a CRL into the bundle, unless that has a newer one. */
void import_merge_crl(struct import *i, struct import_crl *crl);
/* Whether a valid CRL of that CA is published, or will be. */
bool import_has_crl(struct import *i, X509 *ca);
/* Why not, as "it has no CRL". */
const char *import_crl_lack(struct import *i, X509 *ca, char out[100]);
/* Whether a CRL lists a certificate of the chain, or a stand-in's original. */
bool import_is_revoked(struct import *i, const struct other_chain *c);
/* With ca->key: signs a CRL unless there is a valid one, and converts those
 * that ztunnel rejects.  `anchor` is the CA's certificate with cRLSign. */
enum code import_sign_crls(struct import *i, const struct import_ca *ca,
    const struct import_ca *anchor, struct err *e) MUST_CHECK;
/* Drops the CRLs of CAs that are not trusted.  E_INVAL if the input leaves a CA
 * with only an expired one. */
enum code import_prune_crls(struct import *i, struct err *e) MUST_CHECK;
/* Warns about the CRLs that the bundle ends up with. */
void import_review_crls(struct import *i);

/* ---- own.c: quorate's own trust domain ---- */

/* Starts from what is trusted now, less what has expired. */
enum code import_begin(
    struct import *i, const struct ca_view *v, struct err *e) MUST_CHECK;
/* Gives the key to its CA, which becomes required.  E_NOTFOUND. */
enum code import_use_key(struct import *i, EVP_PKEY *key,
    struct import_ca **out, struct err *e) MUST_CHECK;
/* Whether a valid chain leads from that CA to a trust anchor. */
bool import_is_reachable(struct import *i, X509 *ca);
/* Decides about every CA that was offered. */
enum code import_settle(struct import *i, struct err *e) MUST_CHECK;

/* ---- cross.c: how the other PKI comes to trust quorate ---- */

/* Takes a cross-certificate from the input, after import_settle(). */
enum code import_take_cross(struct import *i, struct err *e) MUST_CHECK;
/* Has ca->key cross-sign quorate's root.  E_DENIED with the cause if workloads
 * could not verify below that CA. */
enum code import_cross_sign(
    struct import *i, const struct import_ca *ca, struct err *e) MUST_CHECK;
/* Whether a peer that trusts only `anchor` accepts quorate's chains. */
bool import_vouches(struct import *i, X509 *anchor);
/* Warns if it does not work.  E_INVAL if it would stop issuance. */
enum code import_review_cross(struct import *i, struct err *e) MUST_CHECK;

/* ---- istiod.c ---- */

/* Imports the CA of the istiod in a cluster.  ca_key: of its root, or NULL. */
struct kubectl;
enum code import_istiod(struct import *i, const struct kubectl *k,
    EVP_PKEY *ca_key, struct err *e) MUST_CHECK;

#endif
