#include "datadir/recovery/offline.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "ca/apply/shared.h"
#include "ca/apply/standing.h"
#include "datadir/internal.h"
#include "datadir/recovery/certified.h"

#define BATCH_BYTES (1024 * 1024)

enum code offline_open(struct offline *o, const char *folder, struct err *e)
{
	const struct store_config config = {.dir = folder};
	enum code rc = datadir_need_log(folder, e);

	*o = (struct offline){0};
	if (rc == E_OK)
		rc = store_open(&o->store, &config, e);
	if (rc == E_OK)
		rc = store_identity(o->store, &o->id, e);
	if (rc == E_OK)
		store_state_db(o->store, &o->db);
	return rc;
}

void offline_close(struct offline *o)
{
	for (size_t i = 0; i < o->tail.orders_n; i++)
		buf_free(&o->tail.orders[i]);
	store_close(o->store);
	*o = (struct offline){0};
}

static enum code log_failed(const struct offline *o, struct err *e)
{
	return err_set(
	    e, E_IO, "reading the log: %s", store_fault(o->store)->text);
}

/* ---- What would come of it ---- */

struct looking {
	struct offline *o;
	const struct log_tail *tail;
	struct ca *ca;
	struct ca_entry entry;
	struct ca_result result;
	struct ca_view *view;
	uint64_t time_ms;
	json_t *facts; /* gets trust and certified; NULL: not wanted */
};

static enum code apply_raw(
    struct looking *l, uint64_t index, struct span raw, struct err *e)
{
	const struct ca_entry *decoded = &l->entry;
	struct wire_memory *mem;
	enum code rc = wire_entry_decode(raw, &l->entry, &mem, e);

	if (rc == E_NOMEM)
		return rc;
	if (rc != E_OK || l->entry.kind == CA_SET_MEMBER)
		decoded = NULL;
	rc = ca_apply(l->ca, index, decoded, raw, &l->result, e);
	wire_free(mem);
	return rc;
}

static enum code apply_change(
    struct looking *l, uint64_t index, struct raft_span data, struct err *e)
{
	struct raft_conf_change c;
	struct buf raw = {0};
	enum code rc;

	l->entry = (struct ca_entry){
	    .format = CA_FORMAT_VERSION, .kind = CA_SET_MEMBER};
	rc = wire_member_change(data, ca_level(l->ca), &c, &l->entry.u.set_member, e);
	if (rc == E_INVAL)
		return E_OK;
	if (rc == E_OK)
		rc = wire_set_member_encode(
		    &raw, 0, 0, &l->entry.u.set_member, e);
	if (rc == E_OK)
		rc = ca_apply(
		    l->ca, index, &l->entry, buf_span(&raw), &l->result, e);
	buf_free(&raw);
	return rc;
}

static enum code apply_log(struct looking *l, struct err *e)
{
	struct store *s = l->o->store;
	uint64_t next = store_applied(s) + 1, last = store_last_index(s);
	struct raft_storage log;
	enum code rc = E_OK;

	store_raft_storage(s, &log);
	while (rc == E_OK && next <= last) {
		struct raft_entry *in = NULL;
		size_t n = 0;

		if (log.entries(log.ctx, next, last + 1, BATCH_BYTES, &in,
			&n) != RAFT_OK)
			return log_failed(l->o, e);
		for (size_t i = 0; i < n && rc == E_OK; i++)
			if (in[i].type == RAFT_ENTRY_CONF_CHANGE)
				rc =
				    apply_change(l, in[i].index, in[i].data, e);
			else if (in[i].data.len > 0)
				rc = apply_raw(l, in[i].index,
				    span_of(in[i].data.p, in[i].data.len), e);
		next += n;
		free(in);
	}
	return rc;
}

/* What is refused in the tail would leave a node that cannot go on. */
static enum code taken(const struct looking *l, struct err *e)
{
	return l->result.code == E_OK
		   ? E_OK
		   : err_set(e, l->result.code, "%s", l->result.why);
}

static enum code apply_tail(struct looking *l, struct err *e)
{
	uint64_t index = store_last_index(l->o->store);
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < l->tail->orders_n; i++) {
		rc = apply_raw(l, ++index, buf_span(&l->tail->orders[i]), e);
		if (rc == E_OK)
			rc = taken(l, e);
	}
	for (size_t i = 0; rc == E_OK && i < l->tail->n; i++) {
		uint8_t data[RAFT_CONF_CHANGE_MAX];
		size_t len =
		    raft_conf_change_encode(&l->tail->changes[i], data);

		rc = apply_change(l, ++index, (struct raft_span){data, len}, e);
		if (rc == E_OK)
			rc = taken(l, e);
	}
	return rc;
}

/* A damaged record must not stand in the way of a recovery. */
static enum code add_facts(const struct looking *l, struct err *e)
{
	json_t *trust, *certified;
	enum code rc = json_trust(l->ca, 0, SIZE_MAX, &trust, e);

	if (rc != E_OK)
		return rc;
	json_set(l->facts, "trust", trust);
	if (certified_json(l->ca, clock_unix_ms(), &certified, NULL) == E_OK)
		json_set(l->facts, "certified", json_incref(certified));
	json_decref(certified);
	return E_OK;
}

/* In a transaction that is taken back: the node itself applies its log. */
static enum code look(void *arg, struct err *e)
{
	struct looking *l = arg;
	enum code rc = ca_open(&l->ca, l->o->db, pki_ca_crypto(), e);

	if (rc == E_OK)
		rc = apply_log(l, e);
	if (rc == E_OK)
		rc = apply_tail(l, e);
	if (rc == E_OK) {
		l->time_ms = ca_time_ms(l->ca);
		rc = ca_view_load(l->ca, &l->view, e);
	}
	if (rc == E_OK && l->facts != NULL)
		rc = add_facts(l, e);
	ca_close(l->ca);
	return rc;
}

/* Fails with the reason if any of the tail would be refused.  view and facts
 * may be NULL. */
static enum code try_tail(
    struct offline *o, struct ca_view **view, json_t *facts, struct err *e)
{
	struct looking *l = calloc(1, sizeof(*l));
	enum code rc;

	if (l == NULL)
		return err_nomem(e);
	l->o = o;
	l->tail = &o->tail;
	l->facts = facts;
	rc = store_state_try(o->store, look, l, e);
	o->tail.time_ms = l->time_ms;
	if (rc == E_OK && view != NULL)
		*view = l->view;
	else
		ca_view_unref(l->view);
	free(l);
	return rc;
}

static json_t *held_keys(const struct ca_view *v, uint64_t node)
{
	json_t *list = json_array();

	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (ca_is_shared(is) && ca_shared_reached(v, is, node))
			json_array_append_new(
			    list, json_hex(is->key_id, CA_KEY_ID_LEN));
	}
	return list;
}

static json_t *recovery_copies(const struct ca_view *v)
{
	char key_id[2 * CA_KEY_ID_LEN + 1];
	json_t *o = json_object();

	for (size_t i = 0; i < v->issuers_n; i++) {
		hex_encode(key_id, v->issuers[i].key_id, CA_KEY_ID_LEN);
		if (ca_is_shared(&v->issuers[i]))
			json_set(
			    o, key_id, json_recovery_copies(v, &v->issuers[i]));
	}
	return o;
}

static json_t *suspended_nodes(const struct ca_view *v)
{
	json_t *ids = json_array();

	for (size_t i = 0; i < v->suspended.n; i++)
		(void)json_array_append_new(
		    ids, json_u64(v->suspended.v[i].node));
	return ids;
}

enum code offline_describe(
    struct offline *o, struct ca_view **view, json_t **facts, struct err *e)
{
	json_t *found = json_object();
	enum code rc =
	    found != NULL ? try_tail(o, view, found, e) : err_nomem(e);

	if (rc != E_OK) {
		json_decref(found);
		return rc;
	}
	*facts = found;
	json_set(*facts, "node", json_u64(o->id.node_id));
	json_set(*facts, "last_index", json_u64(store_last_index(o->store)));
	json_set(*facts, "last_time_ms", json_u64(o->tail.time_ms));
	json_set(*facts, "suspended",
	    json_boolean(ca_is_suspended(ca_who(*view, o->id.node_id))));
	json_set(*facts, "suspended_nodes", suspended_nodes(*view));
	json_set(*facts, "holds", held_keys(*view, o->id.node_id));
	json_set(*facts, "copies", recovery_copies(*view));
	return json_failed(*facts) ? err_nomem(e) : E_OK;
}

enum code offline_orders(
    struct offline *o, const json_t *entries, struct err *e)
{
	struct log_tail *tail = &o->tail;
	enum code rc = E_OK;

	if (json_array_size(entries) > LOG_TAIL_ORDERS - tail->orders_n)
		return err_set(e, E_INVAL,
		    "more than %d signed commands at once", LOG_TAIL_ORDERS);
	for (size_t i = 0; rc == E_OK && i < json_array_size(entries); i++)
		rc = json_base64_take(json_array_get(entries, i), "entry",
		    &tail->orders[tail->orders_n++], e);
	return rc == E_OK ? try_tail(o, NULL, NULL, e) : rc;
}

/* ---- Doing it ---- */

static enum code append(struct offline *o, struct err *e)
{
	const struct log_tail *tail = &o->tail;
	struct raft_entry entries[LOG_TAIL_ORDERS + LOG_TAIL_MAX] = {{0}};
	uint8_t data[LOG_TAIL_MAX][RAFT_CONF_CHANGE_MAX];
	struct raft_hard_state hard;
	struct raft_conf_state conf;
	struct raft_storage log;
	uint64_t next = store_last_index(o->store) + 1;
	size_t n = 0;

	store_raft_storage(o->store, &log);
	if (log.initial_state(log.ctx, &hard, &conf) != RAFT_OK)
		return log_failed(o, e);
	for (size_t i = 0; i < tail->orders_n; i++)
		entries[n++].data =
		    (struct raft_span){tail->orders[i].p, tail->orders[i].len};
	for (size_t i = 0; i < tail->n; i++, n++) {
		entries[n].type = RAFT_ENTRY_CONF_CHANGE;
		entries[n].data.p = data[i];
		entries[n].data.len =
		    raft_conf_change_encode(&tail->changes[i], data[i]);
	}
	hard = (struct raft_hard_state){.term = hard.term + 1,
	    .vote = o->id.node_id,
	    .commit = next + n - 1};
	for (size_t i = 0; i < n; i++) {
		entries[i].term = hard.term;
		entries[i].index = next + i;
	}
	return store_append(o->store, &hard, entries, n, e);
}

enum code offline_take(struct offline *o, struct err *e)
{
	enum code rc = try_tail(o, NULL, NULL, e);

	return rc == E_OK ? append(o, e) : rc;
}
