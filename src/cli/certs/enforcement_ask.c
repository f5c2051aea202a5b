/* enforcement_ask.c -- Asks every node how it enforces a revocation, and
 * carries CRLs between nodes that the log does not connect. */
#include "cli/certs/enforcement.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/url.h"
#include "ca/model/scopes.h"
#include "cli/session/deliver.h"
#include "cli/session/survey.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "wire/wire.h"

#define WAIT_MS 2000
#define MERGE_WAIT_MS 10000 /* with --wait all */
#define POLL_NS 50000000L

struct inquiry {
	struct buf path, body;
	uint64_t until_ms;
	uint64_t merge_until_ms; /* 0: a merge does not matter */
	bool carries;
	const json_t *silent; /* as in the session */
	struct survey_list list;
	json_t *answers[SESSION_SERVERS_MAX];
};

/* ---- What to ask ---- */

/* Did the delivery reach a node that the log did not? */
static bool any_is_apart(const struct session *s, const struct ca_view *v)
{
	for (size_t i = 0; s->delivery != NULL && i < v->nodes_n; i++)
		if (!v->nodes[i].removed &&
		    !deliver_outcome_is(s, v->nodes[i].id, "unreachable") &&
		    !deliver_outcome_is(s, v->nodes[i].id, "logged"))
			return true;
	return false;
}

bool enforcement_only_blocks(const struct enforcement_query *q)
{
	return q->n == 1 && scope_is_kind(q->commands[0].u.revoke.by);
}

/* The envelope has no signature, so it can do nothing but ask. */
static enum code prepare(struct inquiry *q, const struct session *s,
    const struct enforcement_query *what, struct err *e)
{
	const uint8_t nonce[CA_NONCE_LEN] = {0};
	struct buf payload = {0};
	enum code rc = wire_admin_payload(&payload, buf_span(&s->trust_domain),
	    SPAN_EMPTY, nonce, 1, what->commands, what->n, e);

	if (rc == E_OK)
		rc = wire_signed_encode(
		    &q->body, buf_span(&payload), NULL, 0, e);
	buf_free(&payload);
	buf_add_str(&q->path, "/v1/enforcement");
	if (what->rule != NULL) /* which has nothing to escape */
		buf_printf(&q->path, "?deny_rule=%s", what->rule);
	buf_add_u8(&q->path, 0);
	q->until_ms = what->sent ? clock_mono_ms() + WAIT_MS : 0;
	if (what->sent && !enforcement_only_blocks(what))
		q->merge_until_ms = cli_value(s->args, "--wait") != NULL
					? clock_mono_ms() + MERGE_WAIT_MS
					: q->until_ms;
	return rc == E_OK ? buf_check(&q->path, e) : rc;
}

/* ---- One node ---- */

static json_t *issuers_of(const json_t *answer)
{
	return json_object_get(answer, "issuers");
}

static bool is_under_way(const struct inquiry *q, const json_t *answer)
{
	const json_t *row;
	size_t i;

	if (q->carries && json_is_true(json_object_get(answer, "busy")))
		return true;
	json_array_foreach(issuers_of(answer), i, row)
	{
		if (q->carries && json_is_true(json_object_get(row, "pending")))
			return true;
	}
	return strcmp(output_string(
			  json_object_get(answer, "deny_rules"), "state"),
		   "pending") == 0;
}

static bool is_merging(const json_t *answer)
{
	return json_is_true(json_object_get(answer, "merging"));
}

static bool asks_again(const struct inquiry *q, const json_t *answer)
{
	return (is_under_way(q, answer) && clock_mono_ms() < q->until_ms) ||
	       (is_merging(answer) && clock_mono_ms() < q->merge_until_ms);
}

/* server: the number that c has for entry `at` of the list. */
static bool ask_once(
    struct inquiry *q, struct client *c, size_t server, size_t at)
{
	const struct client_request r = {.method = "POST",
	    .path = (const char *)q->path.p,
	    .type = "application/octet-stream",
	    .body = buf_span(&q->body)};
	struct err why = {0};
	uint64_t node = q->list.nodes[at];
	json_t *answer = NULL;
	bool ok = client_json(c, server, &r, &answer, &why) == E_OK &&
		  json_is_array(issuers_of(answer)) &&
		  (node == 0 || output_number(answer, "id") == node);

	if (ok && q->merge_until_ms == 0)
		(void)json_object_del(answer, "merging");
	if (ok && (is_merging(answer) ||
		      json_object_get(q->answers[at], "was_merging") != NULL))
		json_set(answer, "was_merging", json_true());
	json_decref(ok ? q->answers[at] : answer);
	if (ok)
		q->answers[at] = answer;
	return ok;
}

static void ask_until_done(
    struct inquiry *q, struct client *c, size_t server, size_t at)
{
	while (ask_once(q, c, server, at) && asks_again(q, q->answers[at]))
		nanosleep(&(struct timespec){0, POLL_NS}, NULL);
}

static bool ask(struct client *c, size_t server, void *arg)
{
	struct inquiry *q = arg;

	if (json_object_get(q->silent, q->list.servers[server]) == NULL)
		ask_until_done(q, c, 0, server);
	return false;
}

/* ---- CRLs ---- */

static bool has_quorum(const json_t *answer)
{
	return json_is_true(json_object_get(answer, "quorum"));
}

static uint64_t number_at(
    const struct inquiry *q, size_t at, const char *issuer)
{
	return output_number(
	    output_find(issuers_of(q->answers[at]), "issuer", issuer),
	    "number");
}

/* Who has the newest CRL that the log does not bring to `to`; else `to`. */
static size_t source_for(const struct inquiry *q, size_t to, const char *issuer)
{
	size_t best = to;

	for (size_t i = 0; i < q->list.n; i++)
		if (number_at(q, i, issuer) > number_at(q, best, issuer) &&
		    !(has_quorum(q->answers[i]) && has_quorum(q->answers[to])))
			best = i;
	return best;
}

static enum code carry(
    struct client *c, size_t from, size_t to, const char *issuer, struct err *e)
{
	struct client_answer crl = {0}, taken = {0};
	struct buf path = {0};
	enum code rc;

	buf_add_str(&path, "/v1/crl?format=der");
	url_query_add(&path, "issuer", span_str(issuer));
	buf_add_u8(&path, 0);
	if ((rc = buf_check(&path, e)) == E_OK)
		rc = client_call_at(c, from,
		    &(struct client_request){
			.method = "GET", .path = (const char *)path.p},
		    &crl, e);
	if (rc == E_OK)
		rc = client_call_at(c, to,
		    &(struct client_request){.method = "POST",
			.path = "/v1/crl",
			.type = "application/pkix-crl",
			.body = buf_span(&crl.body)},
		    &taken, e);
	client_answer_free(&crl);
	client_answer_free(&taken);
	buf_free(&path);
	return rc;
}

/* Each holder of a shared issuer signs that CRL itself. */
static void carry_to(struct inquiry *q, struct client *c, size_t to)
{
	struct err failure = {0};
	bool changed = false;
	const json_t *row;
	size_t i;

	json_array_foreach(issuers_of(q->answers[to]), i, row)
	{
		const char *issuer = output_string(row, "issuer");
		size_t from = source_for(q, to, issuer);
		struct err why = {0};

		if (from == to || output_number(row, "node") == 0)
			continue;
		if (carry(c, from, to, issuer, &why) == E_OK)
			changed = true;
		else
			failure = why;
	}
	if (changed) {
		q->until_ms = clock_mono_ms() + WAIT_MS;
		ask_until_done(q, c, to, to);
	}
	if (failure.code != E_OK)
		json_set(q->answers[to], "not_carried",
		    json_span(span_str(failure.text)));
}

static enum code carry_all(struct inquiry *q, struct session *s, struct err *e)
{
	struct client *c = NULL;
	enum code rc = session_client(
	    s, q->list.servers, q->list.n, SURVEY_ANSWER_MS, &c, e);

	for (size_t i = 0; i < q->list.n && rc == E_OK; i++)
		carry_to(q, c, i);
	client_close(c);
	return rc;
}

/* ---- All of it ---- */

/* An answer at a member's own address comes first, and counts. */
static void drop_repeats(struct inquiry *q, const struct ca_view *v)
{
	for (size_t i = 0; i < q->list.n; i++) {
		uint64_t id = output_number(q->answers[i], "id");
		const struct ca_node *n = ca_view_node(v, id);
		bool counts = n != NULL && !n->removed;

		for (size_t k = 0; k < i; k++)
			counts &= output_number(q->answers[k], "id") != id;
		if (!counts) {
			json_decref(q->answers[i]);
			q->answers[i] = NULL;
		}
	}
}

static enum code inquire(struct inquiry *q, struct session *s,
    const struct enforcement_query *what, struct err *e)
{
	const struct ca_view *v;
	enum code rc = enforcement_members(s, &v, e);

	if (rc != E_OK || (rc = prepare(q, s, what, e)) != E_OK)
		return rc;
	survey_list_members(&q->list, s, v);
	q->silent = s->silent;
	q->carries = what->sent && any_is_apart(s, v);
	rc = survey_run(s,
	    &(struct survey){.servers = q->list.servers,
		.servers_n = q->list.n,
		.ask = ask,
		.arg = q},
	    e);
	drop_repeats(q, v);
	return rc == E_OK && q->carries ? carry_all(q, s, e) : rc;
}

enum code enforcement_members(
    struct session *s, const struct ca_view **out, struct err *e)
{
	return s->trust != NULL ? ca_replay_view(s->trust, out, e)
				: session_seen(s, out, e);
}

enum code enforcement_ask(
    struct session *s, const struct enforcement_query *q, struct err *e)
{
	struct inquiry *all = calloc(1, sizeof(*all));
	json_t *answers = json_array();
	enum code rc = session_keep(s, answers, e);

	if (all == NULL)
		return err_nomem(e);
	if (rc == E_OK)
		rc = inquire(all, s, q, e);
	for (size_t i = 0; i < all->list.n; i++)
		if (all->answers[i] != NULL &&
		    json_array_append_new(answers, all->answers[i]) != 0)
			rc = err_nomem(e);
	s->reports = rc == E_OK ? answers : NULL;
	buf_free(&all->path);
	buf_free(&all->body);
	free(all);
	return rc;
}
