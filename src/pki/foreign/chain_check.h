/* chain_check.h -- Finds the certification path of our CA key among the
 * certificates and CRLs that a corporate CA returned, and decides whether
 * workloads would accept our certificates under it.  For the command line: it
 * depends on the clock and on OpenSSL's verifier, so apply must not use it. */
#ifndef QUORATE_PKI_CHAIN_CHECK_H
#define QUORATE_PKI_CHAIN_CHECK_H

#include "ca/model/upstream.h"

#define CHAIN_OFFER_MAX 64 /* certificates, and as many CRLs */
#define CHAIN_PATH_MAX CA_UPSTREAM_MAX

/* DER, in any order, with duplicates and strangers. */
/* How the user gives more, in the words of a message. */
struct chain_advice {
	const char *add_certs, *add_crl; /* a clause after "and" */
	const char *own_anchor;          /* the setting, with its value */
};
extern const struct chain_advice chain_advice_options;

struct chain_offer {
	struct span certs[CHAIN_OFFER_MAX], crls[CHAIN_OFFER_MAX];
	size_t certs_n, crls_n;
	size_t known_n; /* the last certificates, which the user did not give */
	struct span spki;         /* of our CA key */
	struct span trust_domain; /* may be empty */
	bool anchored;      /* workloads will verify up to the corporate root */
	bool crls_optional; /* if not anchored; level 8 */
	bool without_istio; /* so what only Go or Envoy rejects is a warning */
	uint64_t now_s;
	const struct chain_advice *advice; /* NULL: chain_advice_options */
};
const struct chain_advice *chain_advice_of(const struct chain_offer *o);

/* Borrows from the offer. */
struct chain_path {
	/* Ours first, the self-signed root last.  n is 1 if ours is that. */
	struct span certs[CHAIN_PATH_MAX];
	/* crls[i] is the newest CRL of certs[i]; crls[0] is empty, and so is an
	 * optional one that is missing or unusable. */
	struct span crls[CHAIN_PATH_MAX];
	size_t n;
	uint64_t end_s; /* when the first of the certificates expires */
	bool delegates; /* path lengths allow a CA below an issuer */
};

/* Of several usable paths, the one that lasts longest.  warnings gets a line
 * for each thing that was left out, or that only some clients accept.
 * E_INVAL: no path is usable; the text says what to ask the corporate CA for.
 */
enum code chain_check(const struct chain_offer *offer, struct chain_path *out,
    struct buf *warnings, struct err *e) MUST_CHECK;

/* What makes two certificates those of one CA.  Borrowed; key_id may be empty.
 */
struct chain_identity {
	struct span subject, key_id, spki;
};
/* False: cert is malformed. */
bool chain_identity_of(struct span cert, struct chain_identity *out);

#endif
