/* revoke_deny_where.c -- Asks the nodes which clusters have a block's rule. */
#include "cli/certs/revoke_deny.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "cli/session/survey.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "json/deny_policy.h"
#include "json/json.h"

#define POLL_NS 100000000L

/* Of several answers for a cluster, the later one in this list counts. */
enum state { UNKNOWN, OFF, PRIMARY, MISSING, WRITTEN };
static const char *const states[] = {
    "unknown", "off", "primary", "missing", "written"};

struct inquiry {
	struct buf path;
	uint64_t until_ms;
	char members[SESSION_SERVERS_MAX][300];
	const char *servers[SESSION_SERVERS_MAX];
	json_t *statuses[SESSION_SERVERS_MAX];
	size_t n;
};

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
			return why[0] != '\0'
				   ? why
				   : "its node does not have the block";
	}
	return NULL;
}

static void note_status(json_t *clusters, const json_t *status)
{
	const json_t *policies = policies_of(status);
	const char *own = output_string(status, "cluster");

	if (json_is_false(json_object_get(
		json_object_get(status, "deny_rules"), "istiod")))
		note(clusters, own, PRIMARY, "it gets its primary's rules");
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

static bool ask(struct client *c, size_t server, void *arg)
{
	struct inquiry *q = arg;
	json_t *status;

	while (client_get_json_at(
		   c, 0, (const char *)q->path.p, &status, NULL) == E_OK) {
		json_decref(q->statuses[server]);
		q->statuses[server] = status;
		if (clock_mono_ms() >= q->until_ms ||
		    output_find(policies_of(status), "state", "pending") ==
			NULL)
			break;
		nanosleep(&(struct timespec){0, POLL_NS}, NULL);
	}
	return false;
}

static void add_server(struct inquiry *q, const char *server)
{
	for (size_t i = 0; i < q->n; i++)
		if (strcmp(q->servers[i], server) == 0)
			return;
	if (q->n < SESSION_SERVERS_MAX)
		q->servers[q->n++] = server;
}

static void add_members(struct inquiry *q, struct session *s, json_t *clusters)
{
	char name[CA_NAME_MAX + 1];
	const struct ca_view *v;

	if (session_seen(s, &v, NULL) != E_OK)
		return;
	for (size_t i = 0; i < v->nodes_n && q->n < SESSION_SERVERS_MAX; i++) {
		const struct ca_node *n = &v->nodes[i];
		char *server = q->members[q->n];

		if (n->removed || !n->has_issuer)
			continue;
		span_copy(name, sizeof(name), n->cluster);
		note(clusters, name, UNKNOWN,
		    "its node did not answer; write the rule with "
		    "--kube-context");
		if (n->api_addresses_n > 0 &&
		    server_name(n->api_addresses[0], n->api_port, server,
			sizeof(q->members[0])))
			add_server(q, server);
	}
}

static enum code inquire(
    struct inquiry *q, struct session *s, json_t *clusters, struct err *e)
{
	const char *name;
	json_t *value;
	enum code rc;

	add_members(q, s, clusters);
	for (size_t i = 0; i < s->servers_n; i++)
		add_server(q, s->servers[i]);
	rc = survey_run(s,
	    &(struct survey){
		.servers = q->servers, .servers_n = q->n, .ask = ask, .arg = q},
	    e);
	for (size_t i = 0; i < q->n; i++) {
		if (q->statuses[i] != NULL)
			note_status(clusters, q->statuses[i]);
		json_decref(q->statuses[i]);
	}
	json_object_foreach(s->denied, name, value)
	{
		note(clusters, name, WRITTEN, NULL);
	}
	return rc == E_OK && json_failed(clusters) ? err_nomem(e) : rc;
}

enum code revoke_deny_where(struct session *s, const struct ca_revoke *block,
    unsigned wait_ms, json_t **out, struct err *e)
{
	char rule[DENY_RULE_SIZE];
	struct inquiry *q;
	json_t *clusters;
	enum code rc;

	*out = NULL;
	if (!deny_rule_of(
		rule, buf_span(&s->trust_domain), block->by, block->what))
		return err_set(e, E_INVAL,
		    "a deny rule can name only a workload or a namespace");
	if ((rc = session_keep(s, clusters = json_object(), e)) != E_OK)
		return rc;
	if ((q = calloc(1, sizeof(*q))) == NULL)
		return err_nomem(e);
	q->until_ms = clock_mono_ms() + wait_ms;
	/* A rule has no character that a query would have to escape. */
	buf_printf(&q->path, "/v1/status?deny_rule=%s", rule);
	rc =
	    buf_add_u8(&q->path, 0) ? inquire(q, s, clusters, e) : err_nomem(e);
	buf_free(&q->path);
	free(q);
	*out = clusters;
	return rc;
}
