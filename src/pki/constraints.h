/* constraints.h -- What the CAs above a certificate allow it: their name
 * constraints (RFC 5280 §4.2.1.10) and extended key usages.
 *
 * Names are matched as OpenSSL's verifier matches them, with one addition: a
 * wildcard is refused if it stands for an excluded name.  A refusal is
 * E_DENIED, and names the name, the constraint and the CA.  Any thread. */
#ifndef QUORATE_PKI_CONSTRAINTS_H
#define QUORATE_PKI_CONSTRAINTS_H

#include "ca/ca.h"

#define PKI_PATH_MAX 24

/* CA certificates in DER, borrowed, in any order.  Signatures and validity are
 * not looked at. */
struct pki_path {
	struct span certs[PKI_PATH_MAX];
	size_t n;
	bool overflow; /* one did not fit: the path allows nothing */
};

/* An empty certificate, and one that is there already, is left out. */
void pki_path_add(struct pki_path *p, struct span cert);
void pki_path_add_upstream(struct pki_path *p, const struct ca_upstream *u);
/* The cross-certificate, and the imported CAs above it. */
void pki_path_add_imported(struct pki_path *p, const struct ca_view *v);
/* The issuer, which may be NULL, the root and its corporate chain. */
void pki_path_of(
    struct pki_path *out, const struct ca_view *v, const struct ca_issuer *is);

/* The tags of GeneralName (§4.2.1.6). */
enum pki_name_type {
	PKI_NAME_EMAIL = 1,
	PKI_NAME_DNS = 2,
	PKI_NAME_DIRECTORY = 4, /* a Name in DER */
	PKI_NAME_URI = 6,
	PKI_NAME_IP = 7, /* 4 or 16 octets */
};

/* Appends a name, or the base of a subtree, so that a terminal can show it. */
void pki_name_text(struct buf *out, unsigned type, struct span name);

enum code pki_path_allows_name(const struct pki_path *p,
    enum pki_name_type type, struct span name, struct err *e) MUST_CHECK;
/* usages: enum ca_usage; 0 is server and client. */
enum code pki_path_allows_usages(
    const struct pki_path *p, uint32_t usages, struct err *e) MUST_CHECK;
/* The subject, the alternative names and the usages of a record. */
enum code pki_path_allows_leaf(const struct pki_path *p,
    const struct ca_issue *i, struct err *e) MUST_CHECK;
/* The same for the path of that issuer, and for the issuer's own subject: will
 * the certificate verify?  Asked before any leaf is signed. */
enum code pki_leaf_allowed(const struct ca_view *v, const struct ca_issuer *is,
    const struct ca_issue *i, struct err *e) MUST_CHECK;

/* Calls fn with the base of each permitted or excluded subtree of that type. */
typedef void pki_subtree_fn(void *arg, struct span base);
void pki_path_each_subtree(const struct pki_path *p, enum pki_name_type type,
    pki_subtree_fn *fn, void *arg);

#endif
