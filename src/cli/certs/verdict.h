/* verdict.h -- Does a cluster refuse what a revocation covers (ADR 104)?
 *
 * Each issuer's node states which of its CRLs lists all of that.  A cluster
 * refuses by CRL when it publishes at least that CRL of every issuer.  Pure. */
#ifndef QUORATE_CLI_VERDICT_H
#define QUORATE_CLI_VERDICT_H

#include "ca/model/types.h"
#include "cli/answers/node_answer.h"
#include "deny/deny_policy.h"

struct verdict_member {
	uint64_t id;
	char cluster[CA_NAME_MAX + 1];
	bool issues;
	const struct node_answer *answer; /* NULL: it gave none */
	const char *failure;              /* why not; or NULL */
};

/* By which means a revocation can be enforced. */
struct verdict_means {
	bool by_crl;               /* false: it only blocks */
	char rule[DENY_RULE_SIZE]; /* its deny rule; empty: it has none */
};

struct verdict_means verdict_means_of(
    const struct ca_admin *commands, size_t n, struct span trust_domain);

struct verdict_facts {
	struct verdict_means means;
	const struct verdict_member *members;
	size_t members_n;
	/* For one known certificate, the key ID of its issuer; otherwise NULL.
	 */
	const char *only_issuer;
	/* The clusters in which the command itself wrote the deny rule. */
	const char *const *denied;
	size_t denied_n;
};

/* ---- By CRL ---- */

/* From the best to the worst. */
enum crl_state {
	CRL_PUBLISHED,
	CRL_PENDING, /* it follows within seconds */
	CRL_PARTIAL, /* the known certificates are refused */
	CRL_MISSING,
	CRL_UNKNOWN
};

struct crl_verdict {
	enum crl_state state;
	/* The node has every CRL that can still come, and has written them
	 * wherever it may. */
	bool settled;
	bool awaits_statement; /* one is partial, and will soon be complete */
	bool pending;          /* one is CRL_PENDING, whatever the worst is */
	bool awaits_crl;       /* one is being signed */
	char why[400];         /* empty if it is published */
};

void verdict_of_node(const struct verdict_facts *f,
    const struct verdict_member *m, struct crl_verdict *out);
/* That of its best node, among those that write its ConfigMaps. */
void verdict_of_cluster(const struct verdict_facts *f, const char *cluster,
    struct crl_verdict *out);
const char *verdict_crl_word(enum crl_state s); /* as in JSON */

/* ---- By deny rule ---- */

/* Of several answers for a cluster, the later one in this list counts. */
enum deny_state {
	DENY_UNKNOWN,
	DENY_OFF,
	DENY_PRIMARY,    /* it gets its rules from another cluster's istiod */
	DENY_IN_PRIMARY, /* that has the rule, but may be out of its reach */
	DENY_MISSING,
	DENY_WRITTEN
};

struct deny_verdict {
	const char *cluster;
	enum deny_state state;
	const char *why; /* NULL if it is written */
};

#define VERDICT_CLUSTERS_MAX 256

/* A row for each cluster that has an issuing node or a deny policy.  The texts
 * borrow from f.  Returns how many there are. */
size_t verdict_of_rule(const struct verdict_facts *f,
    struct deny_verdict out[VERDICT_CLUSTERS_MAX]);
const char *verdict_deny_word(enum deny_state s); /* as in JSON */

/* ---- By either ---- */

bool verdict_refuses(const struct verdict_facts *f,
    const struct crl_verdict *crl, const struct deny_verdict *deny);

#endif
