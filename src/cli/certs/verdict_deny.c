/* verdict_deny.c -- Which clusters have a deny rule, by the nodes' answers. */
#include "cli/certs/verdict.h"

#include <string.h>

#define RULES_OFF "deny rules are off (docs/how-to/deny-rules.md)"

struct rows {
	struct deny_verdict *v;
	size_t n;
};

const char *verdict_deny_word(enum deny_state s)
{
	static const char *const words[] = {
	    "unknown", "off", "primary", "in-primary", "missing", "written"};

	return words[s];
}

static struct deny_verdict *find(const struct rows *r, const char *cluster)
{
	for (size_t i = 0; i < r->n; i++)
		if (strcmp(r->v[i].cluster, cluster) == 0)
			return &r->v[i];
	return NULL;
}

static void note(
    struct rows *r, const char *cluster, enum deny_state state, const char *why)
{
	struct deny_verdict *row = find(r, cluster);

	if (row == NULL && r->n < VERDICT_CLUSTERS_MAX)
		row = &r->v[r->n++];
	else if (row == NULL || row->state >= state)
		return;
	*row = (struct deny_verdict){cluster, state, why};
}

/* Why one of the cluster's policies lacks the rule; NULL: all have it. */
static const char *why_missing(const struct node_answer *a, const char *cluster)
{
	for (size_t i = 0; i < a->policies_n; i++) {
		const struct policy_answer *p = &a->policies[i];

		if (strcmp(p->cluster, cluster) == 0 && !p->written)
			return p->why[0] != '\0'
				   ? p->why
				   : "its node has no block for it";
	}
	return NULL;
}

static void note_answer(struct rows *r, const struct node_answer *a)
{
	if (a->remote)
		note(r, a->cluster, DENY_PRIMARY,
		    "it gets its primary's rules; if that whole cluster is "
		    "down, start a standby istiod "
		    "(docs/runbooks/primary-lost.md)");
	else if (find(r, a->cluster) != NULL)
		note(r, a->cluster, DENY_OFF, RULES_OFF);
	for (size_t i = 0; i < a->policies_n; i++) {
		const char *cluster = a->policies[i].cluster;
		const char *why = why_missing(a, cluster);

		note(
		    r, cluster, why == NULL ? DENY_WRITTEN : DENY_MISSING, why);
	}
}

static bool all_are_linked(const struct verdict_facts *f)
{
	for (size_t i = 0; i < f->members_n; i++) {
		const struct node_answer *a = f->members[i].answer;

		if (a != NULL && (!a->quorum || !a->linked))
			return false;
	}
	return true;
}

/* Nodes do not know which cluster's istiod serves theirs, so the rule must be
 * in all that have one.  What separates the nodes may also separate a remote's
 * proxies from that istiod. */
static void follow_primaries(struct rows *r, bool linked)
{
	size_t written = 0, off = 0, others = 0;

	for (size_t i = 0; i < r->n; i++) {
		written += r->v[i].state == DENY_WRITTEN;
		off += r->v[i].state == DENY_OFF;
		others += r->v[i].state != DENY_PRIMARY;
	}
	for (size_t i = 0; off > 0 && off == others && i < r->n; i++)
		r->v[i].why = RULES_OFF;
	for (size_t i = 0; written > 0 && written == others && i < r->n; i++) {
		if (r->v[i].state != DENY_PRIMARY)
			continue;
		r->v[i].state = linked ? DENY_WRITTEN : DENY_IN_PRIMARY;
		r->v[i].why =
		    linked
			? NULL
			: "the primary has it, but a node is cut off; if the "
			  "link is down, start a standby istiod "
			  "(docs/runbooks/primary-lost.md)";
	}
}

size_t verdict_of_rule(const struct verdict_facts *f,
    struct deny_verdict out[VERDICT_CLUSTERS_MAX])
{
	struct rows r = {.v = out};

	for (size_t i = 0; i < f->members_n; i++)
		if (f->members[i].issues)
			note(&r, f->members[i].cluster, DENY_UNKNOWN,
			    "its node did not answer; if it runs an istiod, "
			    "write the rule with --kube-context");
	for (size_t i = 0; i < f->members_n; i++)
		if (f->members[i].answer != NULL)
			note_answer(&r, f->members[i].answer);
	for (size_t i = 0; i < f->denied_n; i++)
		note(&r, f->denied[i], DENY_WRITTEN, NULL);
	follow_primaries(&r, all_are_linked(f));
	return r.n;
}
