/* publish.h -- Publishes roots and CRLs to files, ConfigMaps and SDS. */
#ifndef QUORATE_NODE_ISSUANCE_PUBLISH_H
#define QUORATE_NODE_ISSUANCE_PUBLISH_H

#include "base/buf.h"
#include "raft.h"

struct node;

struct publisher;
enum code publish_start(struct node *n, struct err *e) MUST_CHECK;
void publish_view(struct node *n); /* there is a newer one */
/* The corporate CRLs that the node holds have changed. */
void publish_refresh(struct node *n);
/* The same if its offline CRLs or journaled suspensions have. */
void publish_offline_crls(struct node *n);
/* Does this node keep its cluster's ConfigMaps?  One that catches up, or was
 * replaced while it was down, would bring old CRLs back: so it begins once it
 * follows the log, and ends when it is removed.  An offline node begins too,
 * but replaces nothing that may be newer. */
void publish_keep(struct node *n, const struct raft_status *st);
/* Does this node write to its cluster's API server, or is it ready to? */
bool publish_keeps(struct node *n);
/* And it is the one node of the cluster that writes for Istio. */
bool publish_serves(struct node *n);
bool publish_stands_by(struct node *n); /* another node of its cluster does */
/* Why files or ConfigMaps are not up to date, as an alarm; false: they are, or
 * there are none.  Any thread. */
bool publish_failing(struct node *n, char *why, size_t size);
/* Does that alarm only say that the mesh still has another CA? */
bool publish_awaits_migration(struct node *n);
/* They have the state up to this index; UINT64_MAX: there are none.  Any
 * thread; ctx is the node. */
uint64_t publish_upto(void *ctx);
/* Except in these (kube_lacking), a line "CLUSTER/NAMESPACE REASON" each.  Any
 * thread. */
void publish_lacking(void *ctx, struct buf *roots, struct buf *crls);
/* Does a namespace lack the CRLs, in a cluster that gets them?  Call
 * publish_upto first.  Any thread. */
bool publish_leaves_behind(struct node *n);
/* Do they have every CRL that the node has, logged or not, with the same
 * exceptions?  The node must have a state. */
bool publish_has_crls(struct node *n);
/* The same without exceptions. */
bool publish_has_crls_everywhere(struct node *n);
void publish_subscribed(void *ctx); /* of front_ops */
/* Are Envoys sent roots and CRLs that no quorum has confirmed?  Any thread. */
bool publish_is_provisional(struct node *n);
/* Ends the thread, before front_drain.  Others may still ask how far it is. */
void publish_stop(struct node *n);
void publish_free(struct node *n);

#endif
