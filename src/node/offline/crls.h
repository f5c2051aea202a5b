/* crls.h -- Offline CRLs that this node publishes and the log does not have
 * yet (ADR 88): its own, and those that operators brought from other nodes.
 * Owned by the node loop, unless a function says otherwise. */
#ifndef QUORATE_NODE_OFFLINE_CRLS_H
#define QUORATE_NODE_OFFLINE_CRLS_H

#include "base/buf.h"
#include "ca/model/types.h"

struct node;
struct ca_offline_crl;

struct offline_crls {
	/* At most one of each issuer.  Replaced under the node's shared lock.
	 */
	struct buf ders;
	uint64_t edition; /* counts their changes */
};

/* Before anything is published.  Errors: E_IO, E_NOMEM. */
enum code offline_crls_load(struct node *n, struct err *e) MUST_CHECK;

/* Does this node sign that issuer's CRLs? */
bool offline_crls_are_own(const struct node *n, const struct ca_issuer *is);
/* *out borrows until the CRLs or the view change.  False: none is held
 * that is newer than the logged one. */
bool offline_crls_find(const struct node *n,
    const uint8_t issuer[CA_KEY_ID_LEN], struct ca_offline_crl *out);
/* The same.  False: this node publishes the logged CRL. */
bool offline_crls_published(const struct node *n,
    const uint8_t issuer[CA_KEY_ID_LEN], struct ca_offline_crl *out);
/* Does it publish a lost node's CRL, although the log has a later one? */
bool offline_crls_publishes_older(
    const struct node *n, const struct ca_crl *logged);
/* Verifies a CRL, and holds it once it is durable.
 * Errors: as ca_offline_crl_read and ca_offline_crl_judge; E_IO. */
enum code offline_crls_add(
    struct node *n, struct span der, struct err *e) MUST_CHECK;
/* Forgets those that the log has by now.  Errors: E_IO, E_NOMEM. */
enum code offline_crls_tidy(struct node *n, struct err *e) MUST_CHECK;

/* offline_crls_add for other threads. */
enum code offline_crls_offer(void *ctx, struct span der, struct err *e);
/* Appends these and the held corporate CRLs, for crl_overlay_make; check the
 * buffer.  Read the state afterwards, or a CRL could be in neither.  Any
 * thread. */
void offline_crls_copy_all(void *ctx, struct buf *out);

#endif
