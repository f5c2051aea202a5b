#include "cli/certs/inquiry.h"

#include <stdlib.h>
#include <string.h>

#include "base/url.h"
#include "cli/change/change.h"
#include "cli/change/deliver.h"
#include "cli/term/output.h"
#include "wire/wire.h"
#include "json/json.h"
#include "cli/answers/status_merge.h"

/* ---- What to ask ---- */

/* Without a signature or a nonce, it can do nothing but ask. */
static enum code write_envelope(struct inquiry *in, struct err *e)
{
	const uint8_t nonce[CA_NONCE_LEN] = {0};
	CLEANUP(buf_free) struct buf payload = {0};
	enum code rc =
	    wire_admin_payload(&payload, buf_span(&in->s->trust_domain),
		SPAN_EMPTY, nonce, 1, in->q.commands, in->q.n, e);

	if (rc == E_OK)
		rc = wire_signed_encode(
		    &in->body, buf_span(&payload), NULL, 0, e);
	return rc;
}

/* A node finds a delivered envelope in its journal by the nonce. */
static enum code write_request(struct inquiry *in, struct err *e)
{
	const struct inquiry_question *q = &in->q;
	enum code rc;

	buf_printf(&in->path, "/v1/enforcement?index=%llu",
	    (unsigned long long)(q->issuer == NULL ? q->index : 0));
	if (q->means.rule[0] != '\0') /* which has nothing to escape */
		buf_printf(&in->path, "&deny_rule=%s", q->means.rule);
	buf_add_u8(&in->path, 0);
	if ((rc = buf_check(&in->path, e)) != E_OK)
		return rc;
	if (in->s->change->reach.delivered.len == 0)
		return write_envelope(in, e);
	buf_add_span(&in->body, buf_span(&in->s->change->reach.delivered));
	return buf_check(&in->body, e);
}

static enum code list_members(
    struct inquiry *in, const struct ca_view *v, struct err *e)
{
	const char *cluster;
	json_t *value;

	if ((in->members = calloc(v->nodes_n + 1, sizeof(*in->members))) ==
	    NULL)
		return err_nomem(e);
	in->facts = (struct verdict_facts){.means = in->q.means,
	    .members = in->members,
	    .only_issuer = in->q.issuer,
	    .denied = in->denied};
	for (size_t i = 0; i < v->nodes_n; i++) {
		struct verdict_member *m = &in->members[in->facts.members_n];

		*m = (struct verdict_member){
		    .id = v->nodes[i].id, .issues = v->nodes[i].has_issuer};
		span_copy(m->cluster, sizeof(m->cluster), v->nodes[i].cluster);
		in->facts.members_n += !v->nodes[i].removed;
	}
	json_object_foreach(in->s->change->reach.denied, cluster, value)
	{
		if (in->facts.denied_n < VERDICT_CLUSTERS_MAX)
			in->denied[in->facts.denied_n++] = cluster;
	}
	survey_list_members(&in->list, in->s, v);
	for (size_t i = 0; i < in->list.n; i++)
		in->slots[i].silent =
		    json_has(in->s->change->reach.silent, in->list.servers[i]);
	return E_OK;
}

/* The members are those that the session knows: the quorum may just have gone.
 */
enum code inquiry_open(struct inquiry **out, struct session *s,
    const struct inquiry_question *q, struct err *e)
{
	struct inquiry *in = *out = calloc(1, sizeof(*in));
	const struct ca_view *v;
	enum code rc;

	if (in == NULL)
		return err_nomem(e);
	in->s = s;
	in->q = *q;
	rc = s->trust != NULL ? ca_replay_view(s->trust, &v, e)
			      : session_seen(s, &v, e);
	if (rc != E_OK || (rc = list_members(in, v, e)) != E_OK)
		return rc;
	return write_request(in, e);
}

static void forget(struct inquiry_slot *slot)
{
	node_answer_free(&slot->answer);
	json_decref(slot->json);
	slot->json = NULL;
}

void inquiry_close(struct inquiry *in)
{
	if (in == NULL)
		return;
	for (size_t i = 0; i < in->list.n; i++)
		forget(&in->slots[i]);
	buf_free(&in->path);
	buf_free(&in->body);
	free(in->members);
	free(in);
}

/* ---- One round ---- */

static enum code read_answer(
    const struct inquiry *in, struct inquiry_slot *slot, struct err *e)
{
	uint64_t id = status_id(slot->json);
	const struct answer_hints hints = {.index = in->q.index,
	    .has = id == in->q.shown_by ||
		   deliver_outcome_is(in->s, id, DELIVERY_JOURNALED)};
	enum code rc = node_answer_read(&slot->answer, slot->json, hints, e);

	slot->answer.not_carried = slot->not_carried.text;
	return rc;
}

static bool ask(struct client *c, size_t server, void *arg)
{
	struct inquiry *in = arg;
	struct inquiry_slot *slot = &in->slots[server];
	const struct client_request r = {.method = "POST",
	    .path = (const char *)in->path.p,
	    .type = "application/octet-stream",
	    .body = buf_span(&in->body)};
	uint64_t node = in->list.nodes[server];
	struct err why = {0};
	enum code rc;

	forget(slot);
	if (slot->silent)
		return false;
	rc = client_json(c, 0, &r, &slot->json, &why);
	slot->silent = rc != E_OK;
	slot->too_old = rc == E_NOTFOUND;
	slot->failure = rc != E_OK && !slot->too_old ? why : (struct err){0};
	if (rc != E_OK || read_answer(in, slot, &why) != E_OK ||
	    (node != 0 && slot->answer.id != node))
		forget(slot);
	return false;
}

static const struct inquiry_slot *slot_of(
    const struct inquiry *in, uint64_t node)
{
	for (size_t i = 0; i < in->list.n; i++)
		if (in->list.nodes[i] == node)
			return &in->slots[i];
	return NULL;
}

/* An answer at a member's own address comes first in the list, and counts. */
static void assign_answers(struct inquiry *in)
{
	for (size_t i = 0; i < in->facts.members_n; i++) {
		const struct inquiry_slot *own = slot_of(in, in->members[i].id);

		in->members[i].answer = NULL;
		in->members[i].failure =
		    own != NULL && own->failure.code != E_OK ? own->failure.text
							     : NULL;
	}
	for (struct inquiry_slot *slot = in->slots;
	     slot < in->slots + in->list.n; slot++) {
		struct verdict_member *m = in->members;

		while (m < in->members + in->facts.members_n &&
		       m->id != slot->answer.id)
			m++;
		if (m < in->members + in->facts.members_n && m->answer == NULL)
			m->answer = &slot->answer;
		else
			forget(slot);
	}
}

enum code inquiry_ask(struct inquiry *in, bool patient, struct err *e)
{
	enum code rc;

	for (size_t i = 0; patient && i < in->list.n; i++)
		in->slots[i].silent = false;
	rc = survey_run(in->s,
	    &(struct survey){.servers = in->list.servers,
		.servers_n = in->list.n,
		.ask = ask,
		.arg = in},
	    e);
	assign_answers(in);
	/* Without an offline window, a node takes CRLs only from the log. */
	in->carries = false;
	for (size_t i = 0; in->s->change->reach.delivers && i < in->list.n; i++)
		in->carries |=
		    in->slots[i].json != NULL && !in->slots[i].answer.quorum;
	return rc;
}

const char *inquiry_server(const struct inquiry *in, uint64_t node)
{
	const struct inquiry_slot *own = slot_of(in, node);

	return own == NULL ? NULL : in->list.servers[own - in->slots];
}

bool inquiry_met_old_release(const struct inquiry *in)
{
	for (size_t i = 0; i < in->list.n; i++)
		if (in->slots[i].too_old && in->list.nodes[i] != 0)
			return true;
	return false;
}

/* ---- Carrying CRLs ---- */

static uint64_t number_at(
    const struct inquiry *in, size_t at, const char *key_id)
{
	const struct issuer_answer *is =
	    node_answer_issuer(&in->slots[at].answer, key_id);

	return is == NULL ? 0 : is->number;
}

/* Who has the newest CRL that the log does not bring to `to`; else `to`. */
static size_t source_for(
    const struct inquiry *in, size_t to, const char *key_id)
{
	size_t best = to;

	for (size_t i = 0; i < in->list.n; i++)
		if (number_at(in, i, key_id) > number_at(in, best, key_id) &&
		    !(in->slots[i].answer.quorum &&
			in->slots[to].answer.quorum))
			best = i;
	return best;
}

static enum code carry(
    struct client *c, size_t from, size_t to, const char *key_id, struct err *e)
{
	CLEANUP(client_answer_free) struct client_answer crl = {0};
	CLEANUP(client_answer_free) struct client_answer taken = {0};
	CLEANUP(buf_free) struct buf path = {0};
	enum code rc;

	buf_add_str(&path, "/v1/crl?format=der");
	url_query_add(&path, "issuer", span_str(key_id));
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
	return rc;
}

/* Each holder of a shared issuer signs that CRL itself. */
static bool carry_to(struct inquiry *in, struct client *c, size_t to)
{
	struct inquiry_slot *slot = &in->slots[to];
	bool changed = false;

	slot->not_carried = (struct err){0};
	for (size_t i = 0; i < slot->answer.issuers_n; i++) {
		const struct issuer_answer *is = &slot->answer.issuers[i];
		size_t from = source_for(in, to, is->key_id);
		struct err why = {0};

		if (from == to || is->node == 0)
			continue;
		if (carry(c, from, to, is->key_id, &why) == E_OK)
			changed = true;
		else
			slot->not_carried = why;
	}
	return changed;
}

bool inquiry_carry(struct inquiry *in)
{
	struct client *c = NULL;
	bool changed = false;

	if (!in->carries || session_client(in->s, in->list.servers, in->list.n,
				SURVEY_ANSWER_MS, &c, NULL) != E_OK)
		return false;
	for (size_t i = 0; i < in->list.n; i++)
		changed |= carry_to(in, c, i);
	client_close(c);
	return changed;
}
