/* quorate member: the nodes of the mesh. */
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/cmd/issuer_share.h"
#include "cli/cmd/member_address.h"
#include "cli/kube/kube_node.h"
#include "cli/session/left.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/session/shun.h"
#include "cli/term/terminal.h"
#include "cli/session/view.h"
#include "datadir/datadir.h"
#include "json/json.h"

#define LOOK "quorate member list"
#define TRANSFER_MS 10000
#define ASK_AGAIN 10 /* looks */
#define LEAVE_MS 10000
#define SIGNER_LEASE_S 3600 /* also with a shorter offline window */

static const struct column rows[] = {
    {"NODE", "id", AS_IS},
    {"CLUSTER", "cluster", AS_IS},
    {"STATE", "state", AS_STATE},
    {"LEADER", "leader", AS_IS},
    {"REACHABLE", "reachable", AS_IS},
    {"APPLIED", "applied", SPARE},
    {"HEARD", "heard_ms_ago", AS_AGE_MS},
    {"ISSUING", "issuing", AS_IS},
    {"ADDRESS", "mesh_address", AS_IS},
    {"VERSION", "version", AS_IS},
    {NULL, NULL, 0},
};

static enum code run_list(struct cli_args *a, struct err *e)
{
	struct session *s;
	json_t *o;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK || (rc = session_get(s, "/v1/status", &o, e)) != E_OK)
		return rc;
	return output_list(
	    a, json_object_get(o, "members"), rows, "No member is known.", e);
}

/* ---- remove ---- */

/* The registered record again, now removed; spans borrow from row. */
static enum code node_from(struct ca_node *n, const json_t *row, struct err *e)
{
	n->id = output_number(row, "id");
	n->cluster = span_str(output_string(row, "cluster"));
	n->mesh_address = span_str(output_string(row, "mesh_address"));
	n->removed = true;
	if (hex_decode(n->mesh_key, sizeof(n->mesh_key),
		output_string(row, "mesh_key"), NULL) != E_OK ||
	    hex_decode(n->log_key, sizeof(n->log_key),
		output_string(row, "log_key"), NULL) != E_OK)
		return err_set(e, E_INTERNAL,
		    "the node's record has no valid peer key or log key");
	return E_OK;
}

/* Does another live node answer at that address? */
static bool served_by_another(json_t *view, uint64_t id, const char *server)
{
	json_t *nodes = view_live(view, "nodes"), *node;
	char name[300];
	bool found = false;
	size_t i;

	json_array_foreach(nodes, i, node)
	{
		if (output_number(node, "id") != id &&
		    view_node_server(node, name, sizeof(name)))
			found = found || server_same_host(server, name);
	}
	return found;
}

/* The operator's next command need not ask a node that has gone: it would tell
 * an old story.  If it is the only one known, it stays. */
static void forget_server(const struct cli_args *a, struct session *s,
    json_t *view, json_t *node, uint64_t id)
{
	struct err why;
	struct buf text, kept;
	char gone[300], *at, *line;

	buf_init(&text);
	buf_init(&kept);
	if (view_node_server(node, gone, sizeof(gone)) &&
	    !served_by_another(view, id, gone) &&
	    datadir_get(s->dir, "servers", &text, &why) == E_OK &&
	    buf_add_u8(&text, 0))
		for (line = strtok_r((char *)text.p, ", \t\r\n", &at);
		     line != NULL; line = strtok_r(NULL, ", \t\r\n", &at))
			if (!server_same_host(line, gone))
				buf_printf(&kept, "%s\n", line);
	if (kept.len > 0 && !kept.failed &&
	    datadir_put(s->dir, "servers", buf_span(&kept), 0644, &why) != E_OK)
		output_error(a->err, why.text);
	buf_free(&text);
	buf_free(&kept);
}

/* Does a node that has a quorum, or the one that left, say so? */
static bool says_removed(const json_t *status, uint64_t id)
{
	json_t *members = json_object_get(status, "members"), *row;
	size_t i;

	if (!json_is_true(json_object_get(status, "quorum")) &&
	    output_number(status, "id") != id)
		return false;
	json_array_foreach(members, i, row)
	{
		if (output_number(row, "id") == id)
			return strcmp(output_string(row, "state"), "removed") ==
			       0;
	}
	return true;
}

static bool has_left(struct session *s, uint64_t id)
{
	bool left = false;

	for (size_t i = 0; i < client_servers(s->client) && !left; i++) {
		json_t *o;

		left = client_get_json_at(
			   s->client, i, "/v1/status", &o, NULL) == E_OK &&
		       says_removed(o, id);
		json_decref(o);
	}
	return left;
}

/* A removed node votes until the members without it are agreed on, and its own
 * vote may be needed for that. */
static bool wait_left(struct session *s, uint64_t id)
{
	const struct timespec pause = {0, 100000000};
	uint64_t until = clock_mono_ms() + LEAVE_MS;

	bool left;

	while (!(left = has_left(s, id)) && clock_mono_ms() <= until) {
		terminal_waits("Waiting for the node to stop voting");
		nanosleep(&pause, NULL);
	}
	terminal_waited();
	return left;
}

/* Until when an offline window lets that node sign once it is removed; empty:
 * it has none.  Its signer counts from the last tree head. */
static void signs_until(
    struct session *s, const json_t *view, uint64_t id, char out[32])
{
	uint64_t window_s =
	    output_number(json_object_get(view, "policy"), "offline_window_s");
	json_t *status = NULL, *row;
	struct err why = {0};
	size_t i;

	out[0] = '\0';
	if (window_s != 0)
		time_text_s(
		    out, clock_unix_ms() / 1000 + (window_s > SIGNER_LEASE_S
							  ? window_s
							  : SIGNER_LEASE_S));
	/* A witness node signs nothing, and one that is cut off may know a
	 * longer window.  The removal does not depend on this answer. */
	if (session_get(s, "/v1/status", &status, &why) != E_OK)
		return;
	json_array_foreach(json_object_get(status, "members"), i, row)
	{
		const char *known = output_string(row, "may_issue_until");

		if (output_number(row, "id") == id &&
		    (known[0] == '\0' || strcmp(known, out) > 0))
			snprintf(out, 32, "%s", known);
	}
}

static enum code print_removed(struct cli_args *a, const char *until,
    json_t *row, uint64_t index, bool left, struct err *e)
{
	uint64_t id = output_number(row, "id");

	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I, s:b, s:b, s:I, s:s?}", "id",
		    (json_int_t)id, "removed", 1, "left", left, "index",
		    (json_int_t)index, "may_sign_until",
		    until[0] != '\0' ? until : NULL);
	fprintf(a->out, "Node %llu of cluster %s is removed (log index %llu)",
	    (unsigned long long)id, output_string(row, "cluster"),
	    (unsigned long long)index);
	if (left)
		fprintf(a->out, " and no longer votes%s.\n",
		    until[0] != '\0'
			? ""
			: "; its data directory is no longer needed");
	else
		fprintf(a->out,
		    ", but still votes: keep it running until `" LOOK
		    "` shows it as removed.\n");
	if (until[0] != '\0') {
		fputs("With the offline window, the node may sign certificates "
		      "until ",
		    a->out);
		output_text(a->out, until);
		fputs(
		    ".\nIf it was cut off, log them with quorate journal "
		    "submit DIR before you delete its\ndata directory. If that "
		    "is lost or the node is compromised, find its "
		    "issuers\nwith "
		    "quorate issuer list, and run quorate issuer revoke "
		    "NAME.\n",
		    a->out);
	}
	fprintf(a->out, "A removed node ID cannot be reused. To add a new "
			"node, run quorate token create.\n");
	return E_OK;
}

static enum code run_remove(struct cli_args *a, struct err *e)
{
	struct session *s;
	json_t *view, *row;
	char until[32];
	uint64_t id, index = 0;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK || (rc = session_view(s, &view, e)) != E_OK ||
	    (rc = view_member(view, a->operands[0], &row, e)) != E_OK)
		return rc;
	id = output_number(row, "id");
	signs_until(s, view, id, until);
	s->commands[0].kind = CA_ADMIN_SET_NODE;
	if ((rc = left_without_node(a, s, id, e)) != E_OK ||
	    (rc = node_from(&s->commands[0].u.set_node, row, e)) != E_OK ||
	    (rc = session_submit(s, s->commands, 1, LOOK, &index, e)) != E_OK)
		return rc;
	forget_server(a, s, view, row, id);
	issuer_share_tell_removed(a->err, s, id);
	return print_removed(a, until, row, index, wait_left(s, id), e);
}

/* ---- transfer ---- */

/* The node that leads, as somebody with a quorum sees it; 0: nobody. */
static uint64_t leader_now(struct session *s)
{
	json_t *o;
	uint64_t id = 0;

	if (client_get_json(s->client, "/v1/status", &o, NULL) == E_OK &&
	    json_is_true(json_object_get(o, "quorum")))
		id = output_number(o, "leader");
	json_decref(o);
	return id;
}

static enum code post_transfer(struct session *s, uint64_t to, struct err *e)
{
	char body[60];
	struct client_request r = {.method = "POST",
	    .path = "/v1/transfer",
	    .type = "application/json"};
	struct client_answer answer = {0};
	enum code rc;

	snprintf(body, sizeof(body), "{\"to\": %llu}", (unsigned long long)to);
	r.body = span_str(body);
	rc = client_call(s->client, &r, &answer, e);
	client_answer_free(&answer);
	return rc;
}

static enum code transfer(
    struct session *s, uint64_t to, uint64_t *now, struct err *e)
{
	const struct timespec pause = {0, 100000000};
	uint64_t was = leader_now(s);
	uint64_t until = clock_mono_ms() + TRANSFER_MS;
	enum code rc = post_transfer(s, to, e);

	for (int looks = 1; rc == E_OK; looks++) {
		*now = leader_now(s);
		terminal_waits("Waiting for the leadership transfer");
		if (*now != 0 && (to != 0 ? *now == to : *now != was))
			break;
		if (clock_mono_ms() > until)
			rc = err_set(e, E_TIMEOUT,
			    "the leadership transfer did not finish within %d "
			    "s (the leader is node %llu; 0 means none): check "
			    "`quorate status`",
			    TRANSFER_MS / 1000, (unsigned long long)*now);
		nanosleep(&pause, NULL);
		/* A leader may not hear it, or not from one node so soon. */
		if (rc == E_OK && looks % ASK_AGAIN == 0)
			(void)post_transfer(s, to, NULL);
	}
	terminal_waited();
	return rc;
}

static enum code run_transfer(struct cli_args *a, struct err *e)
{
	const char *who = a->operands_n > 0 ? a->operands[0] : "0";
	struct session *s;
	json_t *view, *row;
	uint64_t to = 0, now = 0;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	/* Only a name needs the view. */
	if (rc == E_OK && cli_number(who, &to, NULL) != E_OK &&
	    (rc = session_view(s, &view, e)) == E_OK &&
	    (rc = view_member(view, who, &row, e)) == E_OK)
		to = output_number(row, "id");
	if (rc != E_OK || (rc = transfer(s, to, &now, e)) != E_OK)
		return rc;
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I}", "leader", (json_int_t)now);
	fprintf(a->out, "Node %llu is the leader.\n", (unsigned long long)now);
	return E_OK;
}

const struct cli_command cli_member[] = {
    {"member", "list", NULL, 0, 0, "list the nodes and their state", run_list,
	{{0}}, .page = "docs/how-to/replace-node.md",
	.examples = {{"Show each node's ID, cluster and state", ""}}},
    {"member", "remove", "NODE", 1, 1,
	"remove a node, by ID or cluster name; it stops voting and receives no "
	"more log entries",
	run_remove, {FORCE_OPTION, {0}}, .page = "docs/how-to/replace-node.md",
	.examples = {{"Remove node 3, by the ID that quorate member list shows",
	    "3"}}},
    {"member", "set-address", "[NODE [ADDRESS]]", 0, 2,
	"change a node's addresses, with or without a quorum; ADDRESS replaces "
	"its first API address, also in its peer address",
	member_set_address,
	{{"--peer-address", "HOST:PORT",
	     "address that the other nodes connect to", CLI_PLAIN},
	    {"--api-address", "HOST...",
		"all names and IP addresses of its API certificate; clients "
		"connect to the first",
		CLI_LIST},
	    {"--api-port", "PORT", "HTTPS port of its API", CLI_PLAIN},
	    KUBE_NODE_OPTIONS,
	    {"--force", NULL,
		"go on although the node does not answer at the new address",
		CLI_PLAIN},
	    {0}},
	.page = "docs/runbooks/address-change.md",
	.examples =
	    {{"Read the new address from the Helm release and its Service",
		 "--kube-context remote"},
		{"Give the new address of a node that runs on a machine",
		    "witness 192.0.2.31"}},
	.exits = {[EXIT_DONE] = "the change is logged or, without a quorum, "
				"kept by the nodes until they can log it"}},
    {"member", "shun", "ID...", 1, CA_LIST_MAX,
	"isolate compromised nodes: the other nodes ignore them, immediately "
	"and for 24h",
	shun_run, {{0}}, .page = "docs/runbooks/compromised-node.md",
	.examples = {{"Isolate node 3 until you can remove it", "3"}}},
    {"member", "unshun", NULL, 0, 0, "end the isolation of all shunned nodes",
	shun_run, {{0}}, .page = "docs/runbooks/compromised-node.md",
	.examples = {{"Undo an isolation that was a mistake", ""}}},
    {"member", "transfer", "[NODE]", 0, 1,
	"transfer leadership to NODE (default: any other voter)", run_transfer,
	{{0}}, .page = "docs/runbooks/slow-requests.md",
	.examples = {{"Make the node of primary the leader", "primary"}}},
    {0},
};
