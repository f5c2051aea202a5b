/* tally.c -- Follows certificates and revocations through a log. */
#include "cli/report/tally.h"

#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/list.h"
#include "ca/model/names.h"
#include "ca/model/scopes.h"
#include "wire/wire.h"

/* An expired certificate still leads to its renewals. */
#define KEPT_EXPIRED_S 86400
/* Only so long can an offline certificate be valid after a revocation. */
#define KEPT_ORDER_MS (CA_CRL_LIFE_S * 1000ULL)
#define FOREVER UINT64_MAX

/* Names are keyed hashes here, and 0 stands for none. */
struct held {
	uint64_t serial, parent, issuer, ns, cluster, profile;
	uint64_t names[BLOCKABLES];
	uint64_t issued_ms, not_after_s;
	uint16_t group;
	bool revoked, is_node, is_device;
};

struct order {
	enum ca_revoke_by by;
	enum ca_reason reason;
	uint64_t name; /* a serial, or what is blocked */
	uint64_t ns, cluster, profile, issuers[CA_LIST_MAX];
	size_t issuers_n;
	uint64_t since_ms, until_ms; /* it covers what was issued then */
};

struct tally {
	struct period period;
	struct tally_counts counts;
	uint8_t key[crypto_shorthash_KEYBYTES];
	uint64_t now_ms;
	struct held *held;
	size_t held_n, held_cap, sweep_at;
	struct order *orders; /* that can cover a late certificate */
	size_t orders_n, orders_cap;
	json_t *revoked; /* a set of serials */
	uint64_t taken;  /* unexpired certificates, by this record */
	struct ca_entry entry;
};

struct tally *tally_new(const struct period *p)
{
	struct tally *t = calloc(1, sizeof(*t));

	if (t == NULL || (t->revoked = json_object()) == NULL) {
		free(t);
		return NULL;
	}
	t->period = *p;
	randombytes_buf(t->key, sizeof(t->key));
	return t;
}

void tally_free(struct tally *t)
{
	if (t == NULL)
		return;
	json_decref(t->revoked);
	free(t->held);
	free(t->orders);
	free(t);
}

const struct tally_counts *tally_counts(const struct tally *t)
{
	return &t->counts;
}

/* ---- Names and groups ---- */

static uint64_t hash_of(const struct tally *t, struct span name)
{
	uint8_t hash[crypto_shorthash_BYTES];

	if (name.len == 0)
		return 0;
	crypto_shorthash(hash, name.p, name.len, t->key);
	return get_u64be(hash) | 1;
}

static uint64_t hash_of_serial(const struct tally *t, const uint8_t *serial)
{
	return hash_of(t, span_of(serial, CA_SERIAL_LEN));
}

static uint64_t hash_of_issuer(const struct tally *t, const uint8_t *key_id)
{
	return hash_of(t, span_of(key_id, CA_KEY_ID_LEN));
}

static uint64_t hash_of_block(
    const struct tally *t, enum ca_revoke_by by, struct span what)
{
	return what.len == 0 ? 0 : hash_of(t, what) + 2 * (uint64_t)by;
}

static uint16_t group_named(struct tally_counts *c, const char *name)
{
	size_t i = 0;

	while (i < c->groups_n && strcmp(c->groups[i].name, name) != 0)
		i++;
	if (i >= TALLY_GROUPS_MAX - 1) {
		i = TALLY_GROUPS_MAX - 1;
		name = "(others)";
	}
	if (i == c->groups_n)
		snprintf(c->groups[c->groups_n++].name,
		    sizeof(c->groups[i].name), "%s", name);
	return (uint16_t)i;
}

/* A refused request can have any bytes for a name. */
static uint16_t group_of(struct tally_counts *c, const struct ca_issue *i)
{
	char name[sizeof(c->groups[0].name)] = "(unknown)";

	if (i->profile == CA_PROFILE_NODE)
		snprintf(name, sizeof(name), "(API certificates of the nodes)");
	else if (name_is_label(i->cluster))
		snprintf(name, sizeof(name), "%.*s", SPAN_ARG(i->cluster));
	else if (name_is_label(i->profile_name))
		snprintf(name, sizeof(name), "(no cluster; profile %.*s)",
		    SPAN_ARG(i->profile_name));
	return group_named(c, name);
}

/* ---- Revocations ---- */

static bool is_revoked(const struct tally *t, uint64_t serial)
{
	return serial != 0 &&
	       json_object_getn(
		   t->revoked, (const char *)&serial, sizeof(serial)) != NULL;
}

/* kind: the count of the period that it adds to, besides its group's. */
static enum code mark_revoked(
    struct tally *t, struct held *h, uint64_t *kind, struct err *e)
{
	h->revoked = true;
	if (h->not_after_s >= t->now_ms / 1000) {
		bool counts = period_has(&t->period, t->now_ms);

		t->taken++;
		t->counts.groups[h->group].revoked += counts;
		*kind += counts;
	}
	return json_object_setn_new_nocheck(t->revoked,
		   (const char *)&h->serial, sizeof(h->serial),
		   json_null()) == 0
		   ? E_OK
		   : err_nomem(e);
}

static uint64_t *reason_count(struct tally *t, enum ca_reason reason)
{
	return &t->counts
		    .reasons[(unsigned)reason < TALLY_REASONS ? reason : 0];
}

static bool selects(const struct order *o, const struct held *h)
{
	bool of_issuer = o->issuers_n == 0;

	for (size_t i = 0; i < o->issuers_n; i++)
		of_issuer = of_issuer || o->issuers[i] == h->issuer;
	return of_issuer && !h->is_node && (o->ns == 0 || o->ns == h->ns) &&
	       (o->cluster == 0 || o->cluster == h->cluster) &&
	       (o->profile == 0 || o->profile == h->profile);
}

static bool is_in_time(const struct order *o, const struct held *h)
{
	return h->issued_ms >= o->since_ms && h->issued_ms <= o->until_ms;
}

static bool covers(const struct order *o, const struct held *h)
{
	if (o->by == CA_REVOKE_SERIAL)
		return o->name == h->serial;
	if (!is_in_time(o, h))
		return false;
	if (o->by == CA_REVOKE_MANY)
		return selects(o, h);
	for (size_t i = 0; i < BLOCKABLES; i++)
		if (h->names[i] == o->name)
			return true;
	return false;
}

/* Any certificate of an EST device takes the others with it. */
static void widen_to_device(const struct tally *t, struct order *o)
{
	for (size_t i = 0; i < t->held_n && o->by == CA_REVOKE_SERIAL; i++)
		if (t->held[i].serial == o->name && t->held[i].is_device) {
			o->by = CA_REVOKE_POD;
			o->name = t->held[i].names[1];
		}
}

/* A renewal comes after its parent, and goes with it. */
static enum code apply_order(struct tally *t, struct order o, struct err *e)
{
	enum code rc = E_OK;

	widen_to_device(t, &o);
	for (size_t i = 0; i < t->held_n && rc == E_OK; i++) {
		struct held *h = &t->held[i];

		if (!h->revoked && (covers(&o, h) || is_revoked(t, h->parent)))
			rc = mark_revoked(t, h, reason_count(t, o.reason), e);
	}
	return rc;
}

static struct order order_of(
    const struct tally *t, const struct ca_revoke *r, uint64_t received_ms)
{
	struct order o = {
	    .by = r->by, .reason = r->reason, .until_ms = FOREVER};

	if (r->by != CA_REVOKE_MANY) {
		o.name = r->by == CA_REVOKE_SERIAL
			     ? hash_of_serial(t, r->serial)
			     : hash_of_block(t, r->by, r->what);
		o.since_ms = scope_is_kind(r->by) ? received_ms : 0;
		return o;
	}
	o.ns = hash_of(t, r->many.ns);
	o.cluster = hash_of(t, r->many.cluster);
	o.profile = hash_of(t, r->many.profile);
	for (; o.issuers_n < r->many.issuers_n; o.issuers_n++)
		o.issuers[o.issuers_n] =
		    hash_of_issuer(t, r->many.issuers[o.issuers_n]);
	o.since_ms = r->many.since_ms;
	o.until_ms = received_ms;
	return o;
}

static enum code take_revocation(
    struct tally *t, const struct ca_revoke *r, struct err *e)
{
	uint64_t offline_ms = t->entry.offline_ms;
	struct order o =
	    order_of(t, r, offline_ms != 0 ? offline_ms : t->now_ms);
	struct order *all;

	if (r->by != CA_REVOKE_SERIAL) {
		all = list_grow(
		    t->orders, t->orders_n, &t->orders_cap, sizeof(o));
		if (all == NULL)
			return err_nomem(e);
		t->orders = all;
		all[t->orders_n++] = o;
	}
	return scope_is_kind(r->by) ? E_OK : apply_order(t, o, e);
}

static void take_lift(struct tally *t, const struct ca_revoke *r)
{
	uint64_t name = hash_of_block(t, r->by, r->what);

	for (size_t i = 0; i < t->orders_n; i++)
		if (t->orders[i].name == name &&
		    t->orders[i].until_ms == FOREVER)
			t->orders[i].until_ms = t->now_ms;
}

static void take_issuer_revocation(struct tally *t, const uint8_t *key_id)
{
	uint64_t issuer = hash_of_issuer(t, key_id);

	for (size_t i = 0; i < t->held_n; i++) {
		struct held *h = &t->held[i];
		bool counts = h->not_after_s >= t->now_ms / 1000 &&
			      period_has(&t->period, t->now_ms);

		if (h->revoked || h->issuer != issuer)
			continue;
		h->revoked = true; /* but its renewals by others stay */
		t->counts.groups[h->group].revoked += counts;
		t->counts.by_issuer += counts;
	}
}

/* logged: the record's own count.  It can have certificates that the tally does
 * not know, such as renewals of one that expired long ago. */
static enum code take_commands(struct tally *t, uint64_t logged, struct err *e)
{
	const struct ca_envelope *env = &t->entry.u.admin;
	uint64_t *reason = NULL;
	enum code rc = E_OK;

	for (size_t i = 0; i < env->commands_n && rc == E_OK; i++) {
		const struct ca_admin *c = &env->commands[i];

		if (c->kind == CA_ADMIN_REVOKE) {
			reason = reason_count(t, c->u.revoke.reason);
			rc = take_revocation(t, &c->u.revoke, e);
		} else if (c->kind == CA_ADMIN_LIFT_BLOCK) {
			take_lift(t, &c->u.revoke);
		} else if (c->kind == CA_ADMIN_REVOKE_ISSUER) {
			take_issuer_revocation(t, c->u.revoke_issuer.issuer);
		}
	}
	if (reason != NULL && logged > t->taken &&
	    period_has(&t->period, t->now_ms)) {
		t->counts.groups[group_named(&t->counts, "(unknown)")]
		    .revoked += logged - t->taken;
		*reason += logged - t->taken;
	}
	return rc;
}

static enum code take_withdrawal(struct tally *t, struct err *e)
{
	const struct ca_withdraw *w = &t->entry.u.withdraw;
	enum code rc = apply_order(t,
	    (struct order){.by = CA_REVOKE_SERIAL,
		.reason = w->reason,
		.name = hash_of_serial(t, w->serial),
		.until_ms = FOREVER},
	    e);

	if (period_has(&t->period, t->now_ms))
		t->counts.by_holder += t->taken;
	return rc;
}

/* ---- Certificates ---- */

static bool blocks(const struct tally *t, const struct order *o,
    const struct scopes *scopes, const struct held *h)
{
	for (size_t i = 0; i < scopes->n && is_in_time(o, h); i++)
		if (o->name == hash_of_block(t, scopes->names[i].by,
				   scopes->names[i].what))
			return true;
	return false;
}

/* A certificate that was issued offline is revoked as it is logged, if a
 * revocation has covered it meanwhile. */
static enum code take_late(struct tally *t, struct held *h, struct err *e)
{
	struct scopes scopes;

	scopes_of(&scopes, &t->entry.u.issue);
	for (size_t i = t->orders_n; i-- > 0;) {
		const struct order *o = &t->orders[i];

		if (scope_is_kind(o->by) ? blocks(t, o, &scopes, h)
					 : covers(o, h))
			return mark_revoked(
			    t, h, reason_count(t, o->reason), e);
	}
	return is_revoked(t, h->parent)
		   ? mark_revoked(
			 t, h, reason_count(t, CA_REASON_UNSPECIFIED), e)
		   : E_OK;
}

/* Runs each time the list has doubled. */
static void sweep(struct tally *t)
{
	size_t kept = 0;

	for (size_t i = 0; i < t->held_n; i++)
		if (t->held[i].not_after_s + KEPT_EXPIRED_S >= t->now_ms / 1000)
			t->held[kept++] = t->held[i];
	t->held_n = kept;
	t->sweep_at = 2 * kept + 1;
	kept = 0;
	for (size_t i = 0; i < t->orders_n; i++)
		if (t->orders[i].until_ms >= t->now_ms - KEPT_ORDER_MS)
			t->orders[kept++] = t->orders[i];
	t->orders_n = kept;
}

static struct held held_of(
    struct tally *t, const struct ca_view *trust, const struct tlog_reader *log)
{
	const struct ca_issue *i = &t->entry.u.issue;
	struct blockable names[BLOCKABLES];
	struct spiffe_id id;
	struct held h = {.serial = hash_of_serial(t, i->serial),
	    .parent = i->has_parent ? hash_of_serial(t, i->parent) : 0,
	    .issuer = hash_of_issuer(t, i->issuer),
	    .cluster = hash_of(t, i->cluster),
	    .profile = hash_of(t, i->profile_name),
	    .issued_ms = i->offline_ms != 0 ? i->offline_ms : t->now_ms,
	    .not_after_s = i->not_after_s,
	    .group = group_of(&t->counts, i),
	    .is_node = log->last.identity.len == 0,
	    .is_device =
		log->last.holders.len > 0 && log->last.holders.p[0] == 0};

	if (i->uri.len > 0 &&
	    spiffe_parse(i->uri, trust->trust_domain, &id, NULL) == E_OK)
		h.ns = hash_of(t, id.ns);
	holders_blockables(names, log->last.identity, log->last.holders);
	for (size_t k = 0; k < BLOCKABLES; k++)
		h.names[k] = hash_of_block(t, names[k].by, names[k].what);
	return h;
}

static void count_key(uint64_t counts[CA_KEY_KINDS], struct span spki)
{
	uint32_t kind = ca_key_kind(spki);

	for (size_t bit = 0; bit < CA_KEY_KINDS; bit++)
		counts[bit] += kind == 1U << bit;
}

static void count_issued(
    struct tally *t, const struct ca_view *trust, const struct held *h)
{
	const struct ca_issue *i = &t->entry.u.issue;
	const struct ca_issuer *is = ca_view_issuer(trust, i->issuer);
	struct tally_group *g = &t->counts.groups[h->group];

	g->issued++;
	g->offline += i->offline_ms != 0;
	if (i->not_after_s > h->issued_ms / 1000 + g->longest_s)
		g->longest_s = i->not_after_s - h->issued_ms / 1000;
	count_key(t->counts.leaf_keys, i->spki);
	if (is != NULL)
		count_key(t->counts.issuer_keys, is->spki);
}

static enum code take_issued(struct tally *t, const struct ca_view *trust,
    const struct tlog_reader *log, struct err *e)
{
	struct held *h;

	if (t->held_n >= t->sweep_at)
		sweep(t);
	h = list_grow(t->held, t->held_n, &t->held_cap, sizeof(*h));
	if (h == NULL)
		return err_nomem(e);
	t->held = h;
	h += t->held_n++;
	*h = held_of(t, trust, log);
	/* A time after its record's comes from a wrong clock. */
	if (period_has(&t->period,
		h->issued_ms < t->now_ms ? h->issued_ms : t->now_ms))
		count_issued(t, trust, h);
	return t->entry.u.issue.offline_ms != 0 ? take_late(t, h, e) : E_OK;
}

/* ---- Records ---- */

static enum code take_entry(struct tally *t, const struct ca_view *trust,
    const struct tlog_reader *log, struct err *e)
{
	enum ca_outcome outcome = log->last.record.outcome;
	enum ca_kind kind = t->entry.kind;

	if (kind == CA_ISSUE && log->last.serial.len > 0)
		return take_issued(t, trust, log, e);
	if (kind == CA_ISSUE && outcome > CA_REPEATED &&
	    period_has(&t->period, t->now_ms))
		t->counts.groups[group_of(&t->counts, &t->entry.u.issue)]
		    .refused++;
	if (outcome != CA_OK)
		return E_OK;
	if (kind == CA_ADMIN)
		return take_commands(t, log->last.revoked, e);
	return kind == CA_WITHDRAW ? take_withdrawal(t, e) : E_OK;
}

enum code tally_take(struct tally *t, const struct ca_view *trust,
    const struct tlog_reader *log, struct err *e)
{
	const struct ca_record *record = &log->last.record;
	struct wire_memory *mem = NULL;
	enum code rc;

	if (trust == NULL)
		return E_OK;
	t->now_ms = record->time_ms;
	t->taken = 0;
	rc = wire_entry_decode(record->raw, &t->entry, &mem, e);
	if (rc == E_OK)
		rc = take_entry(t, trust, log, e);
	else if (rc != E_NOMEM && record->outcome != CA_OK)
		rc = E_OK; /* the log has refused these bytes too */
	wire_free(mem);
	return rc;
}
