/* address.c -- Delivers a change of address to the nodes.
 *
 * A node that has moved still has a certificate for its former address, and
 * gets no other until the change commits.  It is verified by its API key in the
 * replayed trust entries, or under the name that the operator already trusts.
 */
#include "cli/change/address.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "ca/apply/address.h"
#include "ca/apply/rebase.h"
#include "cli/change/everywhere.h"
#include "cli/cleanup.h"
#include "cli/session/local.h"
#include "cli/session/servers_file.h"
#include "cli/session/survey.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "json/json.h"

#define COMMIT_MS 15000 /* to reconnect, elect and commit */
#define CERTIFICATE_MS 10000
#define EVERYWHERE_S 10
#define SERVER_SIZE 300
#define LOOK "quorate member list"

/* ---- Reaching the nodes ---- */

/* One that does not fit is left out. */
static void add_server(struct session *s, struct span host, uint32_t port)
{
	char name[SERVER_SIZE];

	if (!address_is_host(host) || s->servers_n == SESSION_SERVERS_MAX ||
	    !server_name(host, port, name, sizeof(name)))
		return;
	for (size_t i = 0; i < s->servers_n; i++)
		if (strcmp(s->servers[i], name) == 0)
			return;
	if ((s->servers[s->servers_n] = strdup(name)) != NULL)
		s->servers_n++;
}

static enum code use_all(struct session *s, struct err *e)
{
	return session_use(s, (const char *const *)s->servers, s->servers_n, e);
}

enum code address_connect(
    struct session *s, struct span host, uint32_t port, struct err *e)
{
	CLEANUP(buf_free) struct buf trusted = {0};
	struct span rest, server;
	struct local_choice c;
	enum code rc;

	for (size_t i = 0; i < s->servers_n; i++)
		buf_printf(&trusted, "%s\n", s->servers[i]);
	servers_file_read(s, &trusted);
	for (rest = buf_span(&trusted); servers_next(&rest, &server);) {
		uint32_t its_port;

		buf_add_span(&s->former_names, servers_host(server, &its_port));
		buf_add_u8(&s->former_names, 0);
		add_server(s, host, port != 0 ? port : its_port);
	}
	s->moved = true;
	if ((rc = buf_check(&s->former_names, e)) != E_OK ||
	    (rc = use_all(s, e)) != E_OK ||
	    (rc = local_choose_now(s, &c, e)) != E_OK)
		return rc;
	/* If none answers, the next read reports each one's reason. */
	return c.status != NULL && !c.quorum ? local_enter(s, &c, e) : E_OK;
}

static void new_server(const struct ca_address *to, char out[SERVER_SIZE])
{
	if (!server_name(to->api_addresses[0], to->api_port, out, SERVER_SIZE))
		out[0] = '\0';
}

/* api_key empty: the certificate must name that server, as for any client. */
static enum code ask_once(const struct session *s, const char *server,
    struct span api_key, struct err *e)
{
	CLEANUP(client_closep) struct client *c = NULL;
	CLEANUP(node_status_freep) struct node_status *status = NULL;
	enum code rc = session_client_of(s, server, api_key, &c, e);

	return rc == E_OK ? node_status_get(&status, c, CLIENT_ANY, e) : rc;
}

enum code address_probe(const struct session *s, const struct ca_node *node,
    const struct ca_address *to, struct err *e)
{
	char server[SERVER_SIZE];

	new_server(to, server);
	return ask_once(s, server, node->api_spki, e);
}

/* ---- Telling each of them ---- */

struct told {
	uint64_t id; /* as it says; 0: it did not answer */
	enum code rc;
	struct err why;
};

struct move {
	struct session *s;
	const struct ca_envelope *env;
	const struct ca_address *to;
	struct span signed_msg;
	struct told told[SESSION_SERVERS_MAX];
	json_t *took, *missed; /* node IDs */
	json_t *notes;
	bool there;      /* the node answers at its new address */
	bool may_commit; /* there is a quorum, or enough voters took it */
	bool certified;  /* its certificate names that address */
	uint64_t index;  /* 0: not in the log */
};

static bool tell_one(struct client *c, size_t server, void *arg)
{
	struct move *ch = arg;
	struct told *t = &ch->told[server];
	const struct client_request r = {.method = "POST",
	    .path = "/v1/address",
	    .type = "application/octet-stream",
	    .body = ch->signed_msg};
	CLEANUP(client_answer_free) struct client_answer answer = {0};
	CLEANUP(node_status_freep) struct node_status *status = NULL;

	t->rc = node_status_get(&status, c, CLIENT_ANY, &t->why);
	t->id = t->rc == E_OK ? status->id : 0;
	if (t->rc == E_OK)
		t->rc = client_call(c, &r, &answer, &t->why);
	return false;
}

/* That node's best answer; NULL: it gave none. */
static const struct told *answer_of(const struct move *ch, uint64_t id)
{
	const struct told *found = NULL;

	for (size_t i = 0; i < ch->s->servers_n; i++)
		if (ch->told[i].id == id &&
		    (found == NULL || ch->told[i].rc == E_OK))
			found = &ch->told[i];
	return found;
}

/* Returns a node's refusal, or NULL. */
static const struct told *count(struct move *ch, const struct ca_view *v)
{
	const struct told *refusal = NULL;
	size_t voters = 0, took = 0;

	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_node *n = &v->nodes[i];
		const struct told *t = answer_of(ch, n->id);
		bool ok = t != NULL && t->rc == E_OK;

		if (n->removed)
			continue;
		json_array_append_new(ok ? ch->took : ch->missed,
		    json_integer((json_int_t)n->id));
		voters += n->member == CA_MEMBER_VOTER;
		took += n->member == CA_MEMBER_VOTER && ok;
		if (t != NULL && !ok)
			refusal = t;
	}
	ch->may_commit = ch->s->local == NULL || took > voters / 2;
	return refusal;
}

static enum code tell_all(
    struct move *ch, const struct ca_view *v, struct err *e)
{
	struct session *s = ch->s;
	struct survey all = {.servers = (const char *const *)s->servers,
	    .ask = tell_one,
	    .arg = ch};
	const struct told *refusal;
	enum code rc;

	add_server(s, ch->to->api_addresses[0], ch->to->api_port);
	for (size_t i = 0; i < v->nodes_n; i++)
		if (!v->nodes[i].removed)
			add_server(s, v->nodes[i].api_addresses[0],
			    v->nodes[i].api_port);
	all.servers_n = s->servers_n;
	if ((rc = survey_run(s, &all, e)) != E_OK)
		return rc;
	refusal = count(ch, v);
	if (json_array_size(ch->took) == 0)
		return err_set(e, refusal != NULL ? refusal->rc : E_UNAVAILABLE,
		    "no node accepted the change of address: %s",
		    (refusal != NULL ? refusal : &ch->told[0])->why.text);
	if (refusal != NULL) {
		fprintf(s->err, "quorate: warning: node %llu refused it: ",
		    (unsigned long long)refusal->id);
		output_text(s->err, refusal->why.text);
		fputc('\n', s->err);
	}
	return E_OK;
}

/* ---- Waiting for the log ---- */

/* Sets ch->index once a majority has signed that the log has the command. */
static enum code look(struct move *ch, struct err *e)
{
	const struct ca_node *n;
	const struct ca_view *v;
	uint64_t index;
	enum code rc = session_trust(ch->s, &v, e);

	if (rc != E_OK)
		return rc;
	n = ca_view_node(v, ch->to->node);
	if (n == NULL || n->removed || n->moved.revision > ch->to->revision)
		return err_set(e, E_CONFLICT,
		    "another operator has changed or removed that node "
		    "meanwhile; see `" LOOK "`");
	if (n->moved.revision < ch->to->revision)
		return span_eq(
			   ca_address_base(v), ca_envelope_position(ch->env))
			   ? E_OK
			   : err_set(e, E_STALE,
				 "the nodes use the new address, but the trust "
				 "configuration changed before it was logged: "
				 "run quorate member set-address again");
	index = n->moved.index;
	if ((rc = session_prove(ch->s, index, ch->signed_msg, e)) != E_OK)
		return rc;
	ch->index = index;
	/* With the signed head, the file `servers` follows. */
	(void)!session_trust(ch->s, &v, NULL);
	return E_OK;
}

/* E_OK without ch->index: there is still no quorum. */
static enum code wait_logged(struct move *ch, struct err *e)
{
	struct local_choice c = {0};
	enum code rc = E_OK;

	ch->s->local = NULL;
	ch->s->unkept = false;
	WAIT_LOOP(w, .what = "the change to be logged", .limit_ms = COMMIT_MS) {
		if ((rc = local_choose_now(ch->s, &c, e)) == E_OK && c.quorum)
			rc = look(ch, e);
		if (ch->index != 0 || rc == E_STALE || rc == E_CONFLICT)
			return rc;
	}
	if (!c.quorum)
		return rc;
	if (rc == E_OK)
		(void)err_set(e, E_TIMEOUT, "it is not in the log yet");
	return err_wrap(e, E_TIMEOUT,
	    "outcome unknown: nodes accepted the change of address; check with "
	    "`" LOOK "`");
}

static void wait_certified(struct move *ch, const char *server)
{
	struct err why;

	WAIT_LOOP(w, .what = "the node's new API certificate",
	    .limit_ms = CERTIFICATE_MS) {
		ch->certified =
		    ask_once(ch->s, server, SPAN_EMPTY, &why) == E_OK;
		if (ch->certified)
			break;
	}
}

/* For `submit --wait all`. */
static enum code wait_everywhere(const struct move *ch, struct err *e)
{
	if (ch->index == 0)
		return err_set(e, E_UNAVAILABLE,
		    "--wait all: the change of address is saved, but not "
		    "logged: submit it again once there is a quorum");
	return everywhere_wait(ch->s, ch->index, EVERYWHERE_ROOTS, EVERYWHERE_S,
	    "the change of address is logged", e);
}

/* ---- Output ---- */

static void print_nodes(
    FILE *f, const char *before, const json_t *ids, const char *after)
{
	size_t n = json_array_size(ids);

	if (n == 0)
		return;
	fprintf(f, "%s node%s", before, n > 1 ? "s" : "");
	for (size_t i = 0; i < n; i++)
		fprintf(f, "%s %lld", i > 0 ? "," : "",
		    (long long)json_integer_value(json_array_get(ids, i)));
	fputs(after, f);
}

static void print_outcome(const struct cli_args *a, const struct move *ch)
{
	FILE *f = a->out;

	if (ch->index == 0) {
		fputs("The change is not logged yet, because there is no "
		      "quorum.\n",
		    f);
		print_nodes(f, "Saved by", ch->took,
		    ". It is logged with no further command if the quorum "
		    "returns\nwithin 23h of signing.\n");
		print_nodes(f, "Not saved by", ch->missed,
		    ". Run quorate member set-address for each other node that "
		    "moved,\nand start the nodes that are down.\n");
		return;
	}
	fprintf(f, "The change is logged%s.\n", LOGGED_AT(a, ch->index));
	fputs(ch->certified ? "The node serves its API at that address.\n"
			    : "The node does not serve its API at that address "
			      "yet. It gets a new API certificate\nonce it has "
			      "caught up; check with `quorate status`.\n",
	    f);
}

static void print_addresses(
    FILE *f, const struct ca_address *to, const char *server)
{
	char peer[SERVER_SIZE];

	(void)snprintf(peer, sizeof(peer), "%.*s", SPAN_ARG(to->mesh_address));
	fprintf(f, "Node %llu: peer address ", (unsigned long long)to->node);
	output_text(f, peer);
	fputs(", API address ", f);
	output_text(f, server);
	fputs(".\n", f);
}

static void print_words(FILE *f, const struct move *ch, const char *server)
{
	print_addresses(f, ch->to, server);
	print_outcome(ch->s->args, ch);
	if (json_array_size(ch->notes) > 0)
		fputs("\nThe former address may still be in use elsewhere "
		      "(docs/runbooks/address-change.md):\n",
		    f);
	for (size_t i = 0; i < json_array_size(ch->notes); i++) {
		fputs("- ", f);
		output_text(f, json_string_value(json_array_get(ch->notes, i)));
		fputc('\n', f);
	}
}

static enum code print_json(const struct cli_args *a, const struct move *ch,
    json_t *orders, struct err *e)
{
	const struct ca_address *to = ch->to;

	return output_pack(a, e,
	    "{s:O*, s:I, s:o, s:o, s:I, s:b, s:o, s:b, s:O, s:O, s:O, s:o*}",
	    "orders", orders, "id", (json_int_t)to->node, "mesh_address",
	    json_span(to->mesh_address), "api_addresses",
	    json_spans(to->api_addresses, to->api_addresses_n), "api_port",
	    (json_int_t)to->api_port, "logged", ch->index != 0, "index",
	    ch->index != 0 ? json_integer((json_int_t)ch->index) : json_null(),
	    "serving", ch->certified, "saved_by", ch->took, "not_saved_by",
	    ch->missed, "notes", ch->notes, "published_everywhere",
	    cli_flag(a, "--wait") ? json_true() : NULL);
}

/* ---- All of it ---- */

static enum code carry_out(
    struct cli_args *a, struct move *ch, json_t *orders, struct err *e)
{
	char server[SERVER_SIZE];
	const struct ca_view *v;
	struct err why;
	enum code rc = session_seen(ch->s, &v, e);

	if (rc != E_OK ||
	    (rc = ca_address_check(v, ch->to, clock_unix_ms(), e)) != E_OK)
		return rc;
	if ((ch->notes = address_notes(v, ch->to)) == NULL)
		return err_nomem(e);
	session_know_keys(ch->s, v);
	new_server(ch->to, server);
	ch->there = address_probe(ch->s, ca_view_node(v, ch->to->node), ch->to,
			&why) == E_OK;
	if ((rc = tell_all(ch, v, e)) != E_OK ||
	    (ch->may_commit && (rc = wait_logged(ch, e)) != E_OK))
		return rc;
	/* The command for the next node has to reach this one. */
	if (ch->there && ch->index == 0)
		servers_file_add(ch->s, server);
	else if (ch->there)
		wait_certified(ch, server);
	if (a->form != FORM_JSON)
		print_words(a->out, ch, server);
	if (cli_flag(a, "--wait"))
		rc = wait_everywhere(ch, e);
	return rc == E_OK && a->form == FORM_JSON ? print_json(a, ch, orders, e)
						  : rc;
}

enum code address_submit(struct cli_args *a, struct session *s,
    const struct ca_envelope *env, struct span signed_msg, json_t *orders,
    struct err *e)
{
	struct move *ch = calloc(1, sizeof(*ch));
	enum code rc;

	if (ch == NULL)
		return err_nomem(e);
	ch->s = s;
	ch->env = env;
	ch->to = ca_address_in(env);
	ch->signed_msg = signed_msg;
	ch->took = json_array();
	ch->missed = json_array();
	rc = ch->took != NULL && ch->missed != NULL
		 ? carry_out(a, ch, orders, e)
		 : err_nomem(e);
	json_decref(ch->took);
	json_decref(ch->missed);
	json_decref(ch->notes);
	free(ch);
	return rc;
}

enum code address_confirm(struct cli_args *a, struct session *s,
    const struct ca_address *to, struct err *e)
{
	char server[SERVER_SIZE];
	const struct ca_view *v;
	struct move *ch;
	struct err why;
	json_t *head;
	enum code rc = session_confirm(s, &head, e);

	if (rc != E_OK || (rc = session_seen(s, &v, e)) != E_OK)
		return rc;
	new_server(to, server);
	if (a->form != FORM_JSON) {
		print_addresses(a->out, to, server);
		return E_OK;
	}
	if ((ch = calloc(1, sizeof(*ch))) == NULL)
		return err_nomem(e);
	ch->to = to;
	ch->index = v->trust_index;
	ch->certified = ask_once(s, server, SPAN_EMPTY, &why) == E_OK;
	ch->took = ch->missed = ch->notes = json_array();
	rc = print_json(a, ch, NULL, e);
	json_decref(ch->took);
	free(ch);
	return rc;
}
