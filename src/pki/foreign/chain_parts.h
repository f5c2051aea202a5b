/* chain_parts.h -- What the sources of chain_check.h share. */
#ifndef QUORATE_PKI_CHAIN_PARTS_H
#define QUORATE_PKI_CHAIN_PARTS_H

#include "pki/foreign/chain_check.h"
#include "pki/foreign/verifiers.h"
#include "pki/internal.h"

#define CHAIN_NAME_MAX 80

struct chain_cert {
	X509 *x;
	struct span der;
	char name[CHAIN_NAME_MAX]; /* its subject, for messages */
	uint64_t not_before_s, not_after_s;
	bool self_signed, known; /* known: see chain_offer.known_n */
};

/* A path whose signatures link, from our certificate to a self-signed one. */
struct chain_candidate {
	const struct chain_offer *offer;
	const struct chain_cert *certs[CHAIN_PATH_MAX];
	struct span crls[CHAIN_PATH_MAX]; /* chain_crls_check sets them */
	size_t n;
	struct verifiers_verdict verdict; /* chain_rules_check sets it */
};

/* RFC 4514, in printable ASCII, cut to fit. */
void chain_name_text(char out[CHAIN_NAME_MAX], const X509_NAME *name);

/* chain_rules.c: is the path usable under the offer's anchor?  E_INVAL. */
enum code chain_rules_check(
    struct chain_candidate *c, struct err *e) MUST_CHECK;
void chain_rules_warn(const struct chain_candidate *c, struct buf *warnings);
/* Do the path lengths allow that many CAs below our certificate?  NULL if so,
 * and otherwise the first certificate that does not. */
const struct chain_cert *chain_too_short(
    const struct chain_candidate *c, long below);

/* chain_crls.c: sets c->crls.  E_INVAL. */
enum code chain_crls_check(struct chain_candidate *c, struct err *e) MUST_CHECK;

/* chain_trial.c: OpenSSL verifies a leaf and an issuer below the path, as a
 * TLS server's and as a client's, with the CRLs that proxies get.  E_INVAL. */
enum code chain_trial(
    const struct chain_candidate *c, struct err *e) MUST_CHECK;

#endif
