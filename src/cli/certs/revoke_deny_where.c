/* revoke_deny_where.c -- Which clusters have a rule, by the nodes' answers. */
#include "cli/certs/revoke_deny.h"

#include <string.h>

#include "cli/term/output.h"
#include "json/json.h"

/* Of several answers for a cluster, the later one in this list counts. */
enum state { UNKNOWN, OFF, PRIMARY, IN_PRIMARY, MISSING, WRITTEN };
static const char *const states[] = {
    "unknown", "off", "primary", "in-primary", "missing", "written"};

static void note(
    json_t *clusters, const char *name, enum state state, const char *why)
{
	const char *had =
	    output_string(json_object_get(clusters, name), "state");

	for (enum state s = state; s <= WRITTEN; s++)
		if (strcmp(had, states[s]) == 0)
			return;
	json_set(clusters, name,
	    json_pack("{s:s, s:s?}", "state", states[state], "why", why));
}

static json_t *policies_of(const json_t *status)
{
	return json_object_get(
	    json_object_get(status, "deny_rules"), "policies");
}

/* Why one of the cluster's policies lacks the rule; NULL: all have it. */
static const char *why_missing(const json_t *policies, const char *cluster)
{
	for (size_t i = 0; i < json_array_size(policies); i++) {
		const json_t *p = json_array_get(policies, i);
		const char *why = output_string(p, "why");

		if (strcmp(output_string(p, "cluster"), cluster) == 0 &&
		    !json_is_true(json_object_get(p, "written")))
			return why[0] != '\0' ? why
					      : "its node has no block for it";
	}
	return NULL;
}

static void note_status(json_t *clusters, const json_t *status)
{
	const json_t *policies = policies_of(status);
	const char *own = output_string(status, "cluster");

	if (json_is_false(json_object_get(
		json_object_get(status, "deny_rules"), "istiod")))
		note(clusters, own, PRIMARY,
		    "it gets its primary's rules; if that whole cluster is "
		    "down, start a standby istiod "
		    "(docs/runbooks/primary-lost.md)");
	else if (json_object_get(clusters, own) != NULL)
		note(clusters, own, OFF,
		    "deny rules are off (docs/how-to/deny-rules.md)");
	for (size_t i = 0; i < json_array_size(policies); i++) {
		const char *name =
		    output_string(json_array_get(policies, i), "cluster");
		const char *why = why_missing(policies, name);

		note(clusters, name, why == NULL ? WRITTEN : MISSING, why);
	}
}

static bool is_in(const json_t *row, enum state state)
{
	return strcmp(output_string(row, "state"), states[state]) == 0;
}

static bool all_are_linked(const json_t *reports)
{
	const json_t *report;
	size_t i;

	json_array_foreach(reports, i, report)
	{
		if (!json_is_true(json_object_get(report, "quorum")) ||
		    !json_is_true(json_object_get(report, "linked")))
			return false;
	}
	return true;
}

/* Nodes do not know which cluster's istiod serves theirs, so the rule must be
 * in all that have one.  What separates the nodes may also separate a remote's
 * proxies from that istiod. */
static void follow_primaries(json_t *clusters, bool linked)
{
	size_t written = 0, others = 0;
	const char *name;
	json_t *row;

	json_object_foreach(clusters, name, row)
	{
		written += is_in(row, WRITTEN);
		others += !is_in(row, PRIMARY);
	}
	if (written == 0 || written != others)
		return;
	json_object_foreach(clusters, name, row)
	{
		if (!is_in(row, PRIMARY))
			continue;
		json_set(row, "state",
		    json_string(states[linked ? WRITTEN : IN_PRIMARY]));
		json_set(row, "why",
		    linked ? json_null()
			   : json_string(
				 "the primary has it, but a node is cut off; "
				 "if the link is down, start a standby istiod "
				 "(docs/runbooks/primary-lost.md)"));
	}
}

enum code revoke_deny_where(
    struct session *s, const struct ca_view *v, json_t **out, struct err *e)
{
	char cluster[CA_NAME_MAX + 1];
	json_t *clusters = json_object(), *value;
	const char *name;
	enum code rc = session_keep(s, clusters, e);

	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < v->nodes_n; i++) {
		span_copy(cluster, sizeof(cluster), v->nodes[i].cluster);
		if (!v->nodes[i].removed && v->nodes[i].has_issuer)
			note(clusters, cluster, UNKNOWN,
			    "its node did not answer; if it runs an istiod, "
			    "write the rule with --kube-context");
	}
	for (size_t i = 0; i < json_array_size(s->reports); i++)
		note_status(clusters, json_array_get(s->reports, i));
	json_object_foreach(s->denied, name, value)
	{
		note(clusters, name, WRITTEN, NULL);
	}
	follow_primaries(clusters, all_are_linked(s->reports));
	*out = clusters;
	return json_failed(clusters) ? err_nomem(e) : E_OK;
}
