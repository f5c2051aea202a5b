/* deny_lift.h -- When the deny rule of a lifted block may go: once every
 * certificate that the block covered is on a published CRL or has expired
 * (ADR 89).  Pure. */
#ifndef QUORATE_NODE_KUBE_DENY_LIFT_H
#define QUORATE_NODE_KUBE_DENY_LIFT_H

#include "ca/ca.h"

/* The last revocation and the last lift under one rule. */
struct deny_history {
	uint64_t revoked, lifted; /* log indexes; 0: none */
	uint64_t revoked_ms;      /* the log's time */
};

/* The CRLs on whose next edition a certificate of the mesh may depend. */
struct deny_crls {
	struct deny_crl {
		const struct ca_issuer *issuer;
		const struct ca_crl *crl;
		uint64_t complete_upto; /* windows_complete_upto */
		/* The removed node that may have signed what it lacks; 0: it
		 * is a member. */
		uint64_t removed;
	} * v;
	size_t n;
};

enum deny_need {
	DENY_NEEDLESS,
	/* A CRL is outstanding, perhaps for another revocation.  The rule stays
	 * where it is, but does not come back. */
	DENY_KEPT,
	DENY_NEEDED
};

/* published: the index up to which every node publishes CRLs.  now_ms: the
 * log's time.  *waits: the CRL that is outstanding, or NULL. */
enum deny_need deny_lift_need(const struct deny_crls *all,
    const struct deny_history *h, uint64_t published, uint64_t now_ms,
    const struct deny_crl **waits);

/* Every member, or every removed node whose certificates may still be valid,
 * has merged what it journaled before it applied this index. */
uint64_t deny_lift_merged(const struct deny_crls *all, bool removed);

#endif
