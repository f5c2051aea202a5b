/* deny_policy.h -- Blocks as an Istio AuthorizationPolicy (ADR 89), for the
 * node and the command.  Pure.
 *
 * A rule is an Istio principal.  A set of rules is a JSON object that has them
 * as its keys; NULL is an empty one. */
#ifndef QUORATE_DENY_DENY_POLICY_H
#define QUORATE_DENY_DENY_POLICY_H

#include <jansson.h>

#include "ca/model/types.h"

/* So many of the longest names fit into etcd's 1.5 MiB for an object. */
#define DENY_RULES_MAX 2000
#define DENY_RULES_ALARM 1500
#define DENY_RULE_SIZE (CA_URI_MAX + 1)
#define DENY_API "security.istio.io/v1"

/* False: no rule can name that block without refusing others too. */
bool deny_rule_of(char out[DENY_RULE_SIZE], struct span trust_domain,
    enum ca_revoke_by by, struct span what);

/* Is `other` that rule, or one for an account of that rule's namespace? */
bool deny_rule_includes(const char *rule, const char *other);
/* Does the set have that rule, or the one for its whole namespace? */
bool deny_rules_refuse(const json_t *rules, const char *rule);

struct deny_place {
	char cluster[CA_NAME_MAX + 1], ns[CA_NAME_MAX + 1], name[254];
};
/* row: one of kubernetes.deny_policies, which config_check has accepted. */
void deny_place_read(struct deny_place *out, const char *row);

/* What a writer knows.  The command has only the first three.  A rule's value
 * in `accepted` and `logged` is its blocks, as in deny_marks.h, or true. */
struct deny_blocks {
	struct span trust_domain;
	json_t *accepted; /* rules of journaled blocks and lifts */
	/* A journal has one of those, since its node applied this index; or 0.
	 */
	uint64_t journaled_at;
	uint64_t applied; /* the log index of the following */
	json_t *logged;   /* rules that must stand */
	json_t *released; /* rules that may go */
	/* Every node has merged what it journaled before this index. */
	uint64_t merged;
	uint64_t revoked; /* the last entry that concerned any rule's block */
	uint64_t lost;    /* likewise for removed nodes; 0: no limit */
	/* A quorum has confirmed `applied` since the policy was read. */
	bool confirmed;
};

struct deny_plan {
	json_t *policy;   /* to write; NULL: it stays as it is */
	json_t *in_force; /* the rules that it enforces now */
	size_t missing;   /* rules that are to stand, and are not in force */
	size_t left_out;  /* of those, for lack of room */
	size_t kept;      /* rules of `accepted` that it has afterwards */
	bool foreign; /* it may have rules of blocks unknown to this writer */
	bool unsure;  /* with `confirmed`, the plan may be another */
};

/* have: the policy as the API server has it, or NULL.  What is not a rule of
 * this trust domain is dropped from its spec.  Free the plan after an error
 * too.  Errors: E_NOMEM. */
enum code deny_plan_make(struct deny_plan *out, const struct deny_place *at,
    const json_t *have, const struct deny_blocks *b, struct err *e) MUST_CHECK;
void deny_plan_free(struct deny_plan *p);

#endif
