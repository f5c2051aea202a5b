/* holders.h -- Who can have a certificate's key: its pod, the agent (Istio's
 * ztunnel) that requested it for that pod, and their machine.  Revoking any of
 * them revokes the certificate.  Any thread. */
#ifndef QUORATE_CA_MODEL_HOLDERS_H
#define QUORATE_CA_MODEL_HOLDERS_H

#include "ca/model/types.h"

#define CA_MACHINE_MAX (CA_NAME_MAX + 1 + CA_DNS_MAX) /* CLUSTER/MACHINE */

/* Each may be empty.  Level 6 has only the pod. */
struct holders {
	struct span pod, agent; /* pod UIDs */
	struct span machine;    /* CLUSTER/MACHINE */
};

/* Append the holders of a request, as a record's row stores them
 * (docs/reference/formats/state.md).  A failure shows in buf_check(out). */
void holders_write(struct buf *out, const struct ca_issue *i);
/* The result borrows from stored. */
struct holders holders_read(struct span stored);

/* The names under which a block stops a certificate; some may be empty. */
#define BLOCKABLES 4
struct blockable {
	enum ca_revoke_by by;
	struct span what;
	const char *who; /* for a refusal: "the pod" */
};
void holders_blockables(
    struct blockable out[BLOCKABLES], struct span identity, struct span stored);

/* Is it CLUSTER/MACHINE, with names that Kubernetes accepts? */
bool holders_is_machine(struct span text);

/* Is the requester the service account of that SPIFFE ID? */
bool holders_is_account(struct span requester, struct span uri);

/* Did an agent request it, for all pods of the account on its machine?  Level 6
 * does not record the agent's pod, so the requester decides. */
bool holders_share(const struct ca_issue *i);

/* Append the SPIFFE ID of a requester that is a service account; otherwise
 * nothing.  A failure shows in buf_check(out). */
void holders_requester(
    struct buf *out, struct span trust_domain, const struct ca_issue *i);

/* Drop what the feature level in force cannot log. */
void holders_fit(struct ca_issue *i, uint32_t level);

#endif
