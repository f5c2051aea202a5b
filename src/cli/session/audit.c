/* audit.c -- Lists the actions of operators from a replay of signed entries. */
#include "cli/session/audit.h"

#include <stdlib.h>

#include "cli/answers/log_answers.h"
#include "cli/cleanup.h"
#include "json/json.h"
#include "wire/wire.h"

enum code fetch_acts(struct session *s, json_t *out, struct err *e)
{
	uint64_t after = 0, last = 0;
	enum code rc;

	do {
		char path[100];
		json_auto_t *o = NULL;
		struct entries_answer page;

		after = last;
		snprintf(path, sizeof(path),
		    "/v1/acts?after=%llu&consistency=%s",
		    (unsigned long long)after, session_consistency(s));
		if ((rc = client_get_json(s->client, path, &o, e)) != E_OK)
			return rc;
		page = entries_answer_read(o);
		(void)json_array_extend(out, page.entries);
		last = page.last_index;
	} while (last > after);
	return E_OK;
}

/* E_NOTFOUND: it does not match. */
static enum code try_entry(struct session *s, const struct ca_trust_entry *t,
    envelope_match *match, const void *arg, struct err *e)
{
	struct ca_entry *en = malloc(sizeof(*en));
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	struct ca_record record;
	struct ca_proof proof;
	CLEANUP(buf_free) struct buf row = {0};
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(t->raw, en, &mem, e);
	if (rc == E_OK && (en->kind != CA_ADMIN || !match(&en->u.admin, arg)))
		rc = E_NOTFOUND;
	if (rc == E_OK)
		rc =
		    session_proof(s, t->index, false, &proof, &row, &record, e);
	if (rc == E_OK &&
	    (record.outcome != CA_OK || !span_eq(record.raw, t->raw)))
		rc = err_set(e, E_DENIED,
		    "%s lists an entry that the log does not have at index "
		    "%llu",
		    client_answered(s->client), (unsigned long long)t->index);
	free(en);
	return rc;
}

enum code find_act(struct session *s, envelope_match *match, const void *arg,
    uint64_t *index, struct err *e)
{
	json_auto_t *all = json_array();
	enum code rc = fetch_acts(s, all, e);

	if (rc == E_OK)
		rc = err_set(e, E_NOTFOUND, "the log has no such entry");
	for (size_t i = 0; rc == E_NOTFOUND && i < json_array_size(all); i++) {
		struct ca_trust_entry t;
		CLEANUP(buf_free) struct buf raw = {0};

		rc = json_entry_read(json_array_get(all, i), &t, &raw, e);
		if (rc == E_OK &&
		    (rc = try_entry(s, &t, match, arg, e)) == E_OK)
			*index = t.index;
	}
	return rc;
}

enum code find_trust_entry(struct session *s, envelope_match *match,
    const void *arg, uint64_t *index, struct err *e)
{
	struct ca_trust_entry t = {0};
	enum code rc;

	while ((rc = ca_trust_next(
		    ca_replay_state(s->trust), t.index, &t, e)) == E_OK) {
		*index = t.index;
		if ((rc = try_entry(s, &t, match, arg, e)) != E_NOTFOUND)
			break;
	}
	return rc;
}

static bool is_same(const struct ca_envelope *logged, const void *arg)
{
	const struct ca_envelope *env = arg;

	return span_eq(logged->signed_bytes, env->signed_bytes);
}

enum code find_envelope(struct session *s, const struct ca_envelope *env,
    uint64_t *index, struct err *e)
{
	return (env->chain.len > 0 ? find_trust_entry : find_act)(
	    s, is_same, env, index, e);
}

struct listing {
	json_t *rows;
	const struct period *period;
	const json_t *others; /* entries that change no trust */
	size_t others_n;      /* so many of them are listed */
	struct ca_replay *then;
};

/* l->then has taken it. */
static enum code list_entry(struct listing *l, const struct ca_trust_entry *t,
    uint64_t revoked, struct err *e)
{
	const struct ca_view *v;
	enum code rc = ca_replay_view(l->then, &v, e);

	return rc != E_OK || !period_has(l->period, t->time_ms)
		   ? rc
		   : acts_add(l->rows, v, t, revoked, e);
}

static enum code list_other(
    struct listing *l, const struct entry_answer *act, struct err *e)
{
	struct ca_trust_entry t;
	CLEANUP(buf_free) struct buf raw = {0};
	enum code rc;

	rc = json_entry_read(act->json, &t, &raw, e);
	if (rc == E_OK)
		rc = ca_replay_act(l->then, &t, e);
	if (rc == E_OK)
		rc = list_entry(l, &t, act->revoked, e);
	return rc;
}

static enum code list_others_before(
    struct listing *l, uint64_t index, struct err *e)
{
	enum code rc = E_OK;

	while (rc == E_OK && l->others_n < json_array_size(l->others)) {
		const struct entry_answer act =
		    entry_answer_at(l->others, l->others_n);

		if (act.index >= index)
			break;
		rc = list_other(l, &act, e);
		l->others_n++;
	}
	return rc;
}

/* In the log's order: each counts by whom we trusted then. */
static enum code list_all(
    struct listing *l, const struct ca *trust, struct err *e)
{
	struct ca_trust_entry t = {0};
	enum code rc;

	while ((rc = ca_trust_next(trust, t.index, &t, e)) == E_OK)
		if ((rc = list_others_before(l, t.index, e)) != E_OK ||
		    (rc = ca_replay_take(l->then, &t, e)) != E_OK ||
		    (rc = list_entry(l, &t, 0, e)) != E_OK)
			return rc;
	return rc == E_NOTFOUND ? list_others_before(l, UINT64_MAX, e) : rc;
}

enum code list_acts(const struct ca_replay *trust, const json_t *others,
    const struct period *period, json_t **out, struct err *e)
{
	struct listing l = {
	    .rows = json_array(), .others = others, .period = period};
	enum code rc = ca_replay_open(&l.then, pki_ca_crypto(), e);

	*out = l.rows;
	if (rc == E_OK)
		rc = list_all(&l, ca_replay_state(trust), e);
	ca_replay_close(l.then);
	return rc;
}

const struct column audit_columns[] = {
    {"INDEX", "index", SPARE},
    {"TIME (UTC)", "time", AS_TIME},
    {"BY", "by", AS_IS},
    {"KIND", "kind", AS_IS},
    {"WHICH", "name", AS_NAME},
    {"WHAT", "what", AS_IS},
    {NULL, NULL, 0},
};
