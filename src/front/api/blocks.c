/* blocks.c -- GET /v1/blocks and /v1/offline/revocations.  Neither lists a
 * block that a lift in this node's journal has ended, unless a quorum must
 * confirm the answer. */
#include "ca/model/blocks.h"
#include "base/text.h"
#include "ca/apply/offline.h"
#include "ca/model/words.h"
#include "front/api/unmerged.h"
#include "front/core/service.h"

static json_t *block_json(const struct ca_block *b, json_t *ids)
{
	json_t *o = json_object();

	json_set(o, "kind", json_string(revoke_word(b->by)));
	json_set(o, "what", json_span(b->what));
	json_set(o, "since", json_time_ms(b->since_ms));
	json_set(o, "reason", json_string(ca_reason_name(b->reason)));
	if (b->comment.len > 0)
		json_set(o, "comment", json_span(b->comment));
	if (b->index != 0)
		json_set(o, "index", json_u64(b->index));
	json_set(o, "ids", ids);
	return o;
}

static json_t *ids_json(struct span ids)
{
	json_t *list = json_array();

	for (size_t at = 0; at < ids.len; at += BLOCK_ID_LEN)
		json_array_append_new(list, json_hex(ids.p + at, BLOCK_ID_LEN));
	return list;
}

/* ---- The journal's lifts ---- */

/* ctx: the rows of read_lifts. */
static bool has_lift(
    const void *ctx, enum ca_revoke_by by, struct span what, const uint8_t *id)
{
	char text[2 * BLOCK_ID_LEN + 1];

	hex_encode(text, id, BLOCK_ID_LEN);
	for (size_t i = 0; i < json_array_size(ctx); i++) {
		const json_t *row = json_array_get(ctx, i);
		const json_t *ids = json_object_get(row, "ids");

		if (!span_eq_str(json_text(row, "kind"), revoke_word(by)) ||
		    !span_eq(json_text(row, "what"), what))
			continue;
		for (size_t k = 0; k < json_array_size(ids); k++)
			if (span_eq_str(span_str(text),
				json_string_value(json_array_get(ids, k))))
				return true;
	}
	return false;
}

/* A damaged record has an alarm of its own. */
static enum code read_lifts(
    const struct exchange *x, json_t *rows, struct err *e)
{
	struct unmerged u = {0};
	enum code rc;

	while ((rc = unmerged_next(&u, x->front, CA_ADMIN, e)) == E_OK ||
	       rc == E_CORRUPT) {
		const struct ca_revoke *r =
		    rc == E_OK ? lift_by_ids(u.entry->u.admin.commands,
				     u.entry->u.admin.commands_n)
			       : NULL;

		if (r != NULL &&
		    json_array_append_new(rows,
			json_pack("{s:s, s:o, s:o, s:o}", "kind",
			    revoke_word(r->by), "what", json_span(r->what),
			    "time", json_time_ms(u.entry->offline_ms), "ids",
			    ids_json(r->block_ids))) != 0) {
			rc = err_nomem(e);
			break;
		}
	}
	unmerged_end(&u);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* ---- GET /v1/blocks ---- */

static json_t *logged_json(const struct ca_block *b)
{
	json_t *ids = json_array();
	struct blocks all;

	if (blocks_read(&all, b))
		for (size_t i = 0; i < all.n; i++)
			json_array_append_new(
			    ids, json_hex(all.v[i].id, BLOCK_ID_LEN));
	return block_json(b, ids);
}

static enum code add_logged(
    struct exchange *x, const json_t *lifts, json_t *list, struct err *e)
{
	uint8_t key[CA_BLOCK_KEY_LEN] = {0};
	struct ca_block b;
	struct read r;
	enum code rc = read_open(&r, x, e);

	while (rc == E_OK && (rc = ca_block_next(r.ca, key, &b, e)) == E_OK)
		if (!ca_block_is_lifted(
			&b, &(struct ca_lifts){has_lift, lifts}))
			json_array_append_new(list, logged_json(&b));
	if (r.ca == NULL)
		return rc;
	read_close(&r);
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code blocks_list(struct exchange *x, struct err *e)
{
	json_t *lifts = json_array(), *list = json_array();
	enum code rc = x->linearizable ? E_OK : read_lifts(x, lifts, e);

	if (rc == E_OK)
		rc = add_logged(x, lifts, list, e);
	if (rc == E_OK)
		rc = json_finish(x, json_pack("{s:O}", "blocks", list), e);
	json_decref(lifts);
	json_decref(list);
	return rc;
}

/* ---- GET /v1/offline/revocations ---- */

/* False: memory is short. */
static bool add_revocation(json_t *o, const struct unmerged *u)
{
	const struct ca_envelope *env = &u->entry->u.admin;
	const struct ca_trust_entry t = {
	    .time_ms = u->entry->offline_ms, .raw = buf_span(&u->raw)};
	bool ok = json_array_append_new(
		      json_object_get(o, "entries"), json_entry(&t)) == 0;

	for (size_t i = 0; ok && i < env->commands_n; i++) {
		const struct ca_revoke *r = &env->commands[i].u.revoke;
		const struct ca_block b = {.by = r->by,
		    .what = r->what,
		    .since_ms = t.time_ms,
		    .reason = r->reason,
		    .comment = r->comment};

		if (env->commands[i].kind == CA_ADMIN_REVOKE &&
		    revocation_blocks(r) &&
		    !has_lift(json_object_get(o, "lifts"), r->by, r->what,
			env->nonce))
			ok = json_array_append_new(json_object_get(o, "blocks"),
				 block_json(&b, ids_json(span_of(env->nonce,
						    BLOCK_ID_LEN)))) == 0;
	}
	return ok;
}

static enum code add_journaled(struct exchange *x, json_t *o, struct err *e)
{
	struct unmerged u = {0};
	struct read r;
	enum code rc = read_open(&r, x, e);

	if (rc != E_OK)
		return rc;
	while (rc == E_OK &&
	       (rc = unmerged_next(&u, x->front, CA_ADMIN, e)) == E_OK)
		if (ca_envelope_find(r.ca, &u.entry->u.admin, NULL) != E_OK &&
		    !add_revocation(o, &u))
			rc = err_nomem(e);
	unmerged_end(&u);
	read_close(&r);
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code revocations_unmerged(struct exchange *x, struct err *e)
{
	json_t *o =
	    json_pack("{s:[], s:[], s:[]}", "entries", "blocks", "lifts");
	enum code rc = read_lifts(x, json_object_get(o, "lifts"), e);

	if (rc == E_OK && (rc = add_journaled(x, o, e)) == E_OK)
		return json_finish(x, o, e);
	json_decref(o);
	return rc;
}
