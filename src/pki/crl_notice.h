/* crl_notice.h -- What a corporate CRL that cannot be published says about one
 * certificate: a delta CRL, or one above the size limit (ADR 72).
 *
 * A node writes a notice after it has verified the CRL.  A notice is not
 * signed. It is a DER SEQUENCE, so that it can stand in a list of CRLs.  Any
 * thread. */
#ifndef QUORATE_PKI_CRL_NOTICE_H
#define QUORATE_PKI_CRL_NOTICE_H

#include "ca/ca.h"

struct crl_notice {
	uint8_t cert[SHA256_LEN]; /* hash of its DER */
	uint64_t sender; /* the member that told of it; 0: this node read it */
	/* The dates, number, size and kind of the CRL, and the revocation. */
	struct ca_crl_facts facts;
};

/* Appends at most 103 bytes; check the buffer. */
void crl_notice_put(struct buf *out, const struct crl_notice *n);
/* The next notice of a list, which out borrows from.  CRLs and malformed
 * notices are skipped.  False: the list has ended. */
bool crl_notice_next(struct span *list, struct crl_notice *out);

/* Appends the notices of the list that still count, at most two for each of the
 * view's certificates: of the newest large CRL and the newest delta CRL, unless
 * the view has a newer CRL.  Check the buffer. */
void crl_notices_keep(
    struct buf *out, const struct ca_view *v, struct span list);
/* Would that delta CRL replace the newest one that the list has for l? */
bool crl_notices_allow(const struct ca_crl_link *l, struct span list,
    const struct ca_crl_facts *delta);
/* Adds what those say to the view's links, which then borrow from the list.
 * A notice with a sender can revoke, but lifts nothing. */
void crl_notices_apply(struct ca_view *v, struct span list);

#endif
