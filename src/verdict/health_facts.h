/* health_facts.h -- What health.c needs of a status, parsed once.  A member
 * that an older release does not send reads as its harmless value. */
#ifndef QUORATE_VERDICT_HEALTH_FACTS_H
#define QUORATE_VERDICT_HEALTH_FACTS_H

#include <jansson.h>

#include "base/alarms.h"
#include "base/buf.h"

/* Some of the members, named in two ways.  Each text ends with a NUL. */
struct health_nodes {
	size_t n;
	struct buf names;    /* "primary and remote" */
	struct buf numbered; /* "node 1 (primary) and node 2 (remote)" */
};

struct health_alarm {
	const char *message, *action, *runbook; /* "" if unknown */
	enum alarm_effect effect;
};

/* A promise that a member does not keep, or is not known to. */
struct health_promise {
	unsigned long long node; /* 0: there is none */
	const char *cluster, *cause;
	enum promise_kind kind;
	const struct alarm_advice *alarm; /* that explains it; or NULL */
};

/* The texts borrow from the status, and are "" where it has none. */
struct health_facts {
	const char *trust_domain, *cluster, *issuing_why;
	unsigned long long id;
	bool quorum, split_brain, removed, any_issues, has_window;
	const char *offline_since, *offline_closes; /* RFC 3339 */
	bool has_unlogged_revocations;
	size_t voters, reachable;
	size_t not_asked; /* reachable nodes that the command did not hear */
	struct health_nodes away;     /* voters that are not reachable */
	struct health_nodes to_start; /* those of them that are not suspended */
	struct health_nodes idle;     /* reachable, and meant to issue */
	/* Of the first of those that has said it. */
	const char *idle_why;
	unsigned long long idle_why_node;
	size_t alarms;
	struct health_alarm
	    worst; /* the first of those with the worst effect */
	struct buf
	    relayed; /* worst.message, if that is another node's promise */
	struct health_promise failed;  /* because of a layer */
	struct health_promise unknown; /* of a member that is reachable */
	/* Something has expired without which proxies reject every peer. */
	const char *expired, *expired_name, *expired_at;
	/* Deny rules that outlast their blocks, and the first of them. */
	size_t held;
	const char *held_rule, *held_why, *held_until, *held_issuer;
	/* Workloads whose certificates are of an issuer or root that is gone.
	 */
	size_t cut_off;
	const char *cut_off_first, *cut_off_until;
	const char *cut_off_why; /* the node does not know them */
	bool lack_root;          /* instead, they all lack the active root */
	/* Workloads that cannot renew, in the cluster where that is worst. */
	size_t unrenewed;
	const char *unrenewed_first, *unrenewed_cluster, *unrenewed_cause,
	    *unrenewed_until;
	struct buf unrenewed_needs; /* "shop,pay", and a NUL */
	bool restart_fails; /* that cluster has pods that are cut off too */
	/* Nodes whose issuers are suspended, and the first of them. */
	size_t suspended;
	unsigned long long suspended_id;
	const char *suspended_cluster, *suspended_since;
	bool suspended_published, suspended_removed;
	size_t owed; /* steps after a theft */
	/* It has pods that are cut off, no node since a theft, and no block. */
	const char *stolen_cluster;
	/* A removed node that still runs; or 0. */
	unsigned long long removed_id;
	const char *removed_cluster;
};

/* False: out of memory.  Free *out in either case. */
bool health_facts_read(struct health_facts *out, const json_t *status);
void health_facts_free(struct health_facts *f);

bool health_has_corporate_anchor(const json_t *status);

#endif
