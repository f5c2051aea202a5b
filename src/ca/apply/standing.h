/* standing.h -- What a node is to the trust domain, and what it may do because
 * of that (ADR 113).  Every guard that gives something to a node, or relies on
 * one, asks here.  Pure.
 *
 * A replay of trust knows no suspensions until it is told them
 * (ca_replay_suspend). */
#ifndef QUORATE_CA_APPLY_STANDING_H
#define QUORATE_CA_APPLY_STANDING_H

#include "ca/ca.h"

enum ca_standing {
	CA_NO_NODE,
	CA_JOINING, /* admitted, and not yet known to Raft */
	CA_LEARNER,
	CA_VOTER,
	CA_SUSPENDED, /* a member, whatever Raft takes it for */
	CA_REMOVED,
	CA_REMOVED_SUSPENDED,
	CA_RESTORED, /* removed, and its heir has its issuers */
};

/* Borrows from the view. */
struct ca_who {
	enum ca_standing standing;
	const struct ca_node *node; /* NULL with CA_NO_NODE */
	uint64_t now; /* the last heir's ID, or the ID that was asked about */
	bool witness;
};

struct ca_who ca_who(const struct ca_view *v, uint64_t id);
/* With these suspensions in place of the view's. */
struct ca_who ca_who_among(
    const struct ca_view *v, const struct suspensions *all, uint64_t id);

enum ca_right {
	CA_IS_MEMBER = 1,
	/* It may get keys, issuers and certificates, and its word counts. */
	CA_IS_TRUSTED = 2,
	CA_COUNTS_AS_VOTER = 4, /* a guard may rely on its vote */
	CA_PASSES = 8,          /* proxies accept what its issuers signed */
};

bool ca_has_right(struct ca_who who, enum ca_right right);
bool ca_is_suspended(struct ca_who who);

/* The same for the rules of the log.  Below level 10, a suspension takes none
 * of a member's rights there. */
bool ca_log_grants(const struct ca_view *v, uint64_t id, enum ca_right right);
/* May the node answer the clients of enrollment protocols and OCSP, and hold a
 * shared issuer's key? */
bool ca_node_serves(const struct ca_view *v, uint64_t id);

/* May the node report its cluster's service-account signing keys, with which it
 * could get any identity?  From level 10 a witness node may only replace keys
 * that are in force, in a cluster without an issuing node. */
bool ca_may_report_keys(
    const struct ca_view *v, uint64_t id, const struct ca_cluster *c);
/* Level 10: administrators who change a cluster, and leave its keys to its
 * node, do not make the reported keys their own.  Those still end with that
 * node. */
bool ca_keys_stay_reported(
    const struct ca_view *v, const struct ca_cluster *next);
/* Can a witness node choose the keys of that cluster's tokens? */
bool ca_witness_has_keys(const struct ca_view *v, const struct ca_cluster *c);

/* Does the node `judge` refuse what `node` has certified?  A suspended node
 * accepts its own cluster's, so that two clusters which have suspended each
 * other keep their inner traffic. */
bool ca_is_suspended_for(const struct ca_view *v, const struct suspensions *all,
    uint64_t node, uint64_t judge);

#endif
