/* audit.c -- Lists the actions of operators from a replay of signed entries. */
#include "cli/session/audit.h"

#include "json/json.h"

enum code fetch_acts(struct session *s, json_t *out, struct err *e)
{
	uint64_t after = 0, last = 0;
	enum code rc;

	do {
		char path[100];
		json_t *o, *list;

		after = last;
		snprintf(path, sizeof(path),
		    "/v1/acts?after=%llu&consistency=%s",
		    (unsigned long long)after, session_consistency(s));
		if ((rc = client_get_json(s->client, path, &o, e)) != E_OK)
			return rc;
		list = json_object_get(o, "entries");
		(void)json_array_extend(out, list);
		last = output_number(
		    json_array_get(list, json_array_size(list) - 1), "index");
		json_decref(o);
	} while (last > after);
	return E_OK;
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

static enum code list_other(struct listing *l, const json_t *o, struct err *e)
{
	struct ca_trust_entry t;
	struct buf raw;
	enum code rc;

	buf_init(&raw);
	rc = json_entry_read(o, &t, &raw, e);
	if (rc == E_OK)
		rc = ca_replay_act(l->then, &t, e);
	if (rc == E_OK)
		rc = list_entry(l, &t, output_number(o, "revoked"), e);
	buf_free(&raw);
	return rc;
}

static enum code list_others_before(
    struct listing *l, uint64_t index, struct err *e)
{
	enum code rc = E_OK;

	while (rc == E_OK && l->others_n < json_array_size(l->others)) {
		const json_t *o = json_array_get(l->others, l->others_n);

		if (output_number(o, "index") >= index)
			break;
		rc = list_other(l, o, e);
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
