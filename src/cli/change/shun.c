#include "cli/change/shun.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "ca/ca.h"
#include "cli/change/order.h"
#include "cli/change/order_optional.h"
#include "cli/session/local.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "json/json.h"

/* The member in question may be the one that does not answer. */
#define ANSWER_MS 1000

/* What one server is, and what came of asking it. */
struct asked {
	uint64_t id; /* as it says; 0: it did not answer */
	bool took;
	bool agrees; /* it took the list, or shuns nobody and is not asked to */
	struct err why;
};

struct order {
	struct cli_args *args;
	struct session *s;
	struct client *client;
	struct ca_admin cmd;
	uint64_t until_ms;
	bool idle; /* it would change nothing */
	struct asked servers[SESSION_SERVERS_MAX];
};

static bool is_named(const struct order *o, uint64_t id)
{
	for (size_t i = 0; i < o->cmd.u.shun.n; i++)
		if (o->cmd.u.shun.nodes[i] == id)
			return true;
	return false;
}

/* ---- Whom the nodes shun already ---- */

/* A list replaces the one before: whoever is not on it is heard again.  One
 * that lies could say so of anybody: so it is told who does. */
static enum code check_kept(const struct order *o,
    const struct node_status *status, const char *server, struct err *e)
{
	for (size_t i = 0; i < status->members_n; i++) {
		const struct member_status *m = &status->members[i];

		if (o->cmd.u.shun.n > 0 && m->shunned.yes &&
		    m->state != MEMBER_REMOVED && !is_named(o, m->id))
			return err_set(e, E_CONFLICT,
			    "%s reports that node %llu is isolated, and this "
			    "command would end its isolation: list that node "
			    "too, or run `quorate member unisolate` first; if "
			    "you "
			    "distrust that server, leave it out of --server",
			    server, (unsigned long long)m->id);
	}
	return E_OK;
}

static bool shuns_nobody(const struct node_status *status)
{
	for (size_t i = 0; i < status->members_n; i++)
		if (!status->members[i].shunned.no)
			return false;
	return status->members_n > 0;
}

/* A member that is not named, and not known to have that list; or 0. */
static uint64_t who_differs(const struct order *o, const struct ca_view *v)
{
	for (size_t i = 0; i < v->nodes_n; i++) {
		uint64_t id = v->nodes[i].id;
		bool ok = v->nodes[i].removed || is_named(o, id);

		for (size_t k = 0; !ok && k < client_servers(o->client); k++)
			ok = o->servers[k].id == id && o->servers[k].agrees;
		if (!ok)
			return id;
	}
	return 0;
}

/* Who they are, and whom they shun now; one that does not answer is left. */
static enum code ask_all(struct order *o, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; i < client_servers(o->client) && rc == E_OK; i++) {
		CLEANUP(node_status_freep) struct node_status *status = NULL;

		if (node_status_get(&status, o->client, i, NULL) == E_OK) {
			o->servers[i].id = status->id;
			o->servers[i].agrees =
			    o->cmd.u.shun.n == 0 && shuns_nobody(status);
			if (!is_named(o, o->servers[i].id))
				rc = check_kept(o, status,
				    client_server_name(o->client, i), e);
		}
	}
	return rc;
}

/* ---- Signing it, and telling every node ---- */

/* To each by itself: the first may be the one that keeps it to itself. */
static enum code tell_all(struct order *o, struct span signed_msg)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/shun",
	    .type = "application/octet-stream",
	    .body = signed_msg};
	enum code rc = E_UNAVAILABLE;

	for (size_t i = 0; i < client_servers(o->client); i++) {
		CLEANUP(client_answer_free) struct client_answer answer = {0};
		struct asked *one = &o->servers[i];

		one->took = client_call_at(
				o->client, i, &r, &answer, &one->why) == E_OK;
		one->agrees |= one->took;
		if (one->took && !is_named(o, one->id))
			rc = E_OK;
	}
	return rc;
}

static enum code send_out(
    struct order *o, struct span signed_msg, struct err *e)
{
	CLEANUP(buf_free) struct buf why = {0};
	enum code rc = tell_all(o, signed_msg);

	if (rc == E_OK)
		return rc;
	for (size_t i = 0; i < client_servers(o->client); i++)
		buf_printf(&why, "%s%s", i > 0 ? "; " : "",
		    o->servers[i].took
			? "accepted only by a node that is to be isolated"
			: o->servers[i].why.text);
	return err_set(e, E_UNAVAILABLE,
	    "the command did not take effect on any node: %.*s", (int)why.len,
	    (const char *)why.p);
}

static enum code sign(struct order *o, struct buf *out, struct err *e)
{
	o->until_ms = clock_unix_ms() + CA_SHUN_LIFE_MS;
	return pki_envelope_sign(out, o->s->key, buf_span(&o->s->trust_domain),
	    SPAN_EMPTY, o->until_ms, &o->cmd, 1, e);
}

/* Nodes check this only once a list has enough signatures. */
static enum code check_list(
    const struct order *o, const struct ca_view *v, struct err *e)
{
	size_t voters = 0, left = 0;

	for (size_t i = 0; i < o->cmd.u.shun.n; i++)
		if (ca_view_node(v, o->cmd.u.shun.nodes[i]) == NULL)
			return err_set(e, E_NOTFOUND,
			    "there is no node %llu; see `quorate member list`",
			    (unsigned long long)o->cmd.u.shun.nodes[i]);
	for (size_t i = 0; i < v->nodes_n; i++) {
		bool votes = v->nodes[i].member == CA_MEMBER_VOTER;

		voters += votes;
		left += votes && !is_named(o, v->nodes[i].id);
	}
	if (left > voters / 2)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the isolation would leave no majority of the %zu voters; see "
	    "docs/runbooks/compromised-node.md",
	    voters);
}

/* For `submit --wait all`. */
static enum code check_everywhere(const struct order *o, struct err *e)
{
	const struct ca_view *v;
	uint64_t id;
	enum code rc = session_seen(o->s, &v, e);

	if (rc != E_OK || (id = who_differs(o, v)) == 0)
		return rc;
	return err_set(e, E_UNAVAILABLE,
	    "--wait all: the command took effect, but node %llu has not "
	    "confirmed it: submit it again when that node is reachable",
	    (unsigned long long)id);
}

/* Trust is asked for only once no node took it: at once is at once.  The node
 * to be isolated may be why there is no quorum. */
static enum code send_own(struct order *o, struct err *e)
{
	CLEANUP(buf_free) struct buf signed_msg = {0};
	const struct ca_view *v;
	uint32_t wanted = 1;
	enum code rc = sign(o, &signed_msg, e);

	if (rc == E_OK)
		rc = send_out(o, buf_span(&signed_msg), e);
	if (rc == E_UNAVAILABLE &&
	    local_enter_if_needed(o->s, &(struct err){0}) == E_OK &&
	    session_trust(o->s, &v, NULL) == E_OK)
		wanted = ca_signatures_for(&v->policy, &o->cmd, 1);
	if (wanted > 1 && (rc = check_list(o, v, e)) == E_OK) {
		o->idle = who_differs(o, v) == 0;
		if (o->idle)
			order_optional_keep(o->s, buf_span(&signed_msg));
		else
			rc = order_put(
			    o->s, buf_span(&signed_msg), SPAN_EMPTY, wanted, e);
	}
	return rc;
}

/* ---- Output ---- */

static enum code print_json(const struct order *o, struct err *e)
{
	json_t *nodes = json_array(), *took = json_array();
	char until[32];

	time_text_s(until, o->until_ms / 1000);
	for (size_t i = 0; i < o->cmd.u.shun.n; i++)
		json_array_append_new(
		    nodes, json_integer((json_int_t)o->cmd.u.shun.nodes[i]));
	for (size_t i = 0; i < client_servers(o->client); i++)
		if (o->servers[i].took)
			json_array_append_new(took,
			    json_string(client_server_name(o->client, i)));
	return output_pack(o->args, e, "{s:o, s:s, s:o}", "shunned", nodes,
	    "until", until, "taken_by", took);
}

static void print_words(const struct order *o)
{
	FILE *f = o->args->out;
	char until[32];

	time_said(until, o->until_ms / 1000);
	for (size_t i = 0; i < o->cmd.u.shun.n; i++)
		fprintf(f,
		    "Node %llu is isolated until %s. Remove it before then: "
		    "quorate member remove %llu\n",
		    (unsigned long long)o->cmd.u.shun.nodes[i], until,
		    (unsigned long long)o->cmd.u.shun.nodes[i]);
	if (o->cmd.u.shun.n == 0)
		fprintf(f, "No node is isolated any more.\n");
	for (size_t i = 0; i < client_servers(o->client); i++)
		if (!o->servers[i].took && !o->idle)
			fprintf(o->args->err,
			    "quorate: one node was not notified; the other "
			    "nodes will forward the command: %s\n",
			    o->servers[i].why.text);
}

/* ---- The commands ---- */

static enum code take_nodes(struct order *o, struct err *e)
{
	enum code rc = E_OK;

	for (int i = 0; i < o->args->operands_n && rc == E_OK; i++)
		if (cli_number(o->args->operands[i],
			&o->cmd.u.shun.nodes[o->cmd.u.shun.n++], e) != E_OK)
			rc = cli_usage(e,
			    "\"%s\" is not a whole number: give a node's "
			    "ID, "
			    "which quorate member list shows",
			    o->args->operands[i]);
	return rc;
}

/* signed_msg: empty, or what several administrators signed. */
static enum code carry_out(
    struct order *o, struct span signed_msg, struct err *e)
{
	enum code rc = session_client(o->s, (const char *const *)o->s->servers,
	    o->s->servers_n, ANSWER_MS, &o->client, e);

	if (rc == E_OK)
		rc = ask_all(o, e);
	if (rc == E_OK)
		rc = signed_msg.len == 0 ? send_own(o, e)
					 : send_out(o, signed_msg, e);
	if (rc == E_OK && cli_flag(o->args, "--wait"))
		rc = check_everywhere(o, e);
	if (rc == E_OK && o->args->form == FORM_JSON)
		rc = print_json(o, e);
	else if (rc == E_OK)
		print_words(o);
	client_close(o->client);
	return rc;
}

enum code shun_run(struct cli_args *a, struct err *e)
{
	struct order *o = calloc(1, sizeof(*o));
	enum code rc;

	if (o == NULL)
		return err_nomem(e);
	o->args = a;
	o->cmd.kind = CA_ADMIN_SHUN;
	if ((rc = take_nodes(o, e)) == E_OK &&
	    (rc = session_open(&o->s, a, SESSION_OPERATOR, e)) == E_OK)
		rc = carry_out(o, SPAN_EMPTY, e);
	free(o);
	return rc;
}

enum code shun_submit(struct cli_args *a, struct session *s,
    const struct ca_envelope *env, struct span signed_msg, struct err *e)
{
	struct order *o = calloc(1, sizeof(*o));
	enum code rc;

	if (o == NULL)
		return err_nomem(e);
	o->args = a;
	o->s = s;
	o->cmd = env->commands[0];
	o->until_ms = env->expires_ms;
	rc = carry_out(o, signed_msg, e);
	free(o);
	return rc;
}
