/* revoke.c -- revocation by serial, identity, pod and machine, with what was
 * renewed from it; and the blocks that keep them from asking again.
 *
 * All nodes apply an entry at the same time, so one that took a million
 * certificates would stop them all.  An entry therefore revokes a portion, and
 * each CRL that is frozen later does the next one first.  The block of an
 * identity or a pod is written before the first portion, so that it gets no new
 * certificate while old ones wait their turn, and cannot be lifted before the
 * last. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "ca/apply/block.h"
#include "ca/apply/cover.h"
#include "ca/apply/offline.h"
#include "ca/model/scopes.h"
#include "ca/model/words.h"
#include "ca/state/long_lived.h"

/* ---- One leaf ---- */

static struct span revoked_key(
    uint8_t key[REVOKED_KEY_LEN], const uint8_t *issuer, const uint8_t *serial)
{
	memcpy(key, issuer, CA_KEY_ID_LEN);
	memcpy(key + CA_KEY_ID_LEN, serial, CA_SERIAL_LEN);
	return span_of(key, REVOKED_KEY_LEN);
}

enum code ca_revoked_get(const struct ca *ca,
    const uint8_t issuer[CA_KEY_ID_LEN], const uint8_t serial[CA_SERIAL_LEN],
    struct ca_revoked *out, struct err *e)
{
	uint8_t key[REVOKED_KEY_LEN];
	struct revoked_row row;
	enum code rc = state_get_row(ca, CA_T_REVOKED,
	    revoked_key(key, issuer, serial), row_revoked, &row, e);

	if (rc != E_OK)
		return rc;
	*out = row.revoked;
	memcpy(out->serial, serial, CA_SERIAL_LEN);
	return E_OK;
}

/* A walk through the certificates of one identity or pod, oldest first.  An
 * entry looks at CA_PORTION records and writes about as many rows; a row of
 * REVOKING says where the next one goes on. */
struct revoking {
	struct ca *ca;
	enum ca_reason reason;
	/* Which walk: the row's key. */
	bool by_pod;   /* by a holder; else by identity */
	bool renewals; /* only those with a revoked parent, which came before */
	uint8_t hash[SHA256_LEN]; /* of the identity or pod */
	uint64_t from;            /* raft index */
	uint64_t revoked, before; /* that live: by this entry, and earlier */
	/* Whose this entry revoked; there are no more that count. */
	uint8_t issuers[CA_LIST_MAX][CA_KEY_ID_LEN];
	size_t issuers_n;
};

static void note_issuer(struct revoking *r, const uint8_t *issuer)
{
	for (size_t i = 0; i < r->issuers_n; i++)
		if (memcmp(r->issuers[i], issuer, CA_KEY_ID_LEN) == 0)
			return;
	if (r->issuers_n < CA_LIST_MAX)
		memcpy(r->issuers[r->issuers_n++], issuer, CA_KEY_ID_LEN);
}

static enum code put_revoked(struct revoking *r, const uint8_t *issuer,
    const uint8_t *serial, uint64_t not_after_s, struct err *e)
{
	const struct revoked_row row = {
	    .revoked = {.revoked_s = r->ca->meta.time_ms / 1000,
		.reason = r->reason},
	    .not_after_s = not_after_s};
	uint8_t key[REVOKED_KEY_LEN];

	return state_put_row(r->ca, CA_T_REVOKED,
	    revoked_key(key, issuer, serial), row_revoked, &row, e);
}

/* The certificate of a record, unless it is revoked already.  One that has
 * expired needs no CRL; its renewals, which may live, are found by its row. */
static enum code revoke_record(
    struct revoking *r, const struct record_row *row, struct err *e)
{
	uint8_t issuer[CA_KEY_ID_LEN], serial[CA_SERIAL_LEN];
	struct ca_revoked had;
	bool lives = row->not_after_s >= r->ca->meta.time_ms / 1000;
	enum code rc;

	if (row->issuer.len != sizeof(issuer) ||
	    row->serial.len != sizeof(serial))
		return err_set(e, E_CORRUPT, "record %llu issued nothing",
		    (unsigned long long)row->record.index);
	memcpy(issuer, row->issuer.p, sizeof(issuer));
	memcpy(serial, row->serial.p, sizeof(serial));
	rc = ca_revoked_get(r->ca, issuer, serial, &had, e);
	r->before += rc == E_OK && lives;
	if (rc != E_NOTFOUND || (!lives && !r->renewals))
		return rc == E_NOTFOUND ? E_OK : rc;
	r->revoked += lives;
	if (lives)
		note_issuer(r, issuer);
	rc = put_revoked(r, issuer, serial, row->not_after_s, e);
	return rc == E_OK && lives
		   ? crl_dirty(r->ca, span_of(issuer, sizeof(issuer)), e)
		   : rc;
}

enum code revoke_late(struct ca *ca, const struct record_row *row,
    enum ca_reason reason, struct ca_result *out, struct err *e)
{
	struct revoking r = {.ca = ca, .reason = reason, .renewals = true};
	enum code rc = revoke_record(&r, row, e);

	out->revoked += r.revoked;
	return rc;
}

/* ---- One portion ---- */

#define REVOKING_FROM_LEN 8 /* then the reason */

static struct span walk_key(
    uint8_t key[REVOKING_KEY_LEN], const struct revoking *r)
{
	key[0] = r->by_pod;
	key[1] = r->renewals;
	memcpy(key + 2, r->hash, SHA256_LEN);
	return span_of(key, REVOKING_KEY_LEN);
}

/* E_NOTFOUND: its parent is not revoked, or it has none. */
static enum code parent_revoked(
    const struct ca *ca, const struct record_row *row, struct err *e)
{
	struct ca_revoked revoked;
	struct record_row parent;
	enum code rc;

	if (row->parent.len != CA_SERIAL_LEN)
		return E_NOTFOUND;
	rc = record_row_by_serial(ca, row->parent, &parent, e);
	return rc == E_OK ? ca_revoked_get(ca, parent.issuer.p, parent.serial.p,
				&revoked, e)
			  : rc;
}

/* The record at r->from, or the next.  E_NOTFOUND: there is none. */
static enum code walk_next(
    struct revoking *r, struct record_row *row, struct err *e)
{
	enum code rc = index_next(r->ca, r->by_pod ? CA_T_POD : CA_T_IDENTITY,
	    r->hash, r->from, row, e);

	if (rc == E_OK)
		r->from = row->record.index;
	return rc;
}

static bool is_named(const struct revoking *r, struct span name)
{
	uint8_t hash[SHA256_LEN];

	sha256_of(hash, name);
	return memcmp(hash, r->hash, SHA256_LEN) == 0;
}

static bool is_of(const struct revoking *r, const struct record_row *row)
{
	const struct holders h = holders_read(row->pod);

	if (!r->by_pod)
		return is_named(r, row->identity);
	return is_named(r, h.pod) || is_named(r, h.agent) ||
	       is_named(r, h.machine);
}

/* Pods and machines share an index, and a walk has only a name's hash.  So the
 * blocks say whether it covers a record.  E_NOTFOUND: it does not. */
static enum code holder_blocked(
    struct revoking *r, const struct record_row *row, struct err *e)
{
	struct ca_result verdict = {0};
	enum code rc;

	if (r->ca->meta.level < CA_LEVEL_1_2 || row->pod.len == 0 ||
	    row->pod.p[0] == 0) /* a device is revoked without a block */
		return E_OK;
	rc = block_check(r->ca, SPAN_EMPTY, row->pod, &verdict, e);
	return rc == E_OK && !refused(&verdict) ? E_NOTFOUND : rc;
}

/* E_OK: there is more.  E_NOTFOUND: that was all. */
static enum code walk_portion(struct revoking *r, struct err *e)
{
	for (int i = 0;; i++) {
		struct record_row row;
		enum code rc = walk_next(r, &row, e);

		if (rc != E_OK || i == CA_PORTION ||
		    r->ca->undo_n >= CA_PORTION)
			return rc;
		if (!is_of(r, &row))
			rc = E_NOTFOUND;
		else if (r->renewals)
			rc = parent_revoked(r->ca, &row, e);
		else if (r->by_pod)
			rc = holder_blocked(r, &row, e);
		if (rc == E_OK)
			rc = revoke_record(r, &row, e);
		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		r->from++;
	}
}

static enum code walk(struct revoking *r, struct err *e)
{
	uint8_t key[REVOKING_KEY_LEN], val[REVOKING_VAL_LEN];
	struct span at = walk_key(key, r);
	enum code rc = walk_portion(r, e);

	if (rc == E_NOTFOUND)
		return state_del(r->ca, CA_T_REVOKING, at, e);
	if (rc != E_OK)
		return rc;
	put_u64be(val, r->from);
	val[REVOKING_FROM_LEN] = (uint8_t)r->reason;
	rc = state_put(r->ca, CA_T_REVOKING, at, span_of(val, sizeof(val)), e);
	return rc == E_OK ? crl_all_due(r->ca, e) : rc;
}

static enum code first_walk(
    const struct ca *ca, struct span *key, struct span *val, struct err *e)
{
	return ca->db.ops->seek(
	    ca->db.ctx, CA_T_REVOKING, SPAN_EMPTY, false, key, val, e);
}

enum code ca_revoking(const struct ca *ca, struct err *e)
{
	struct span key, val;
	enum code rc = first_walk(ca, &key, &val, e);

	return rc == E_NOTFOUND ? sweep_pending(ca, e) : rc;
}

/* Where an earlier command's walk is to go on, or E_NOTFOUND. */
static enum code walk_begun(
    const struct revoking *r, uint64_t *from, struct err *e)
{
	uint8_t key[REVOKING_KEY_LEN];
	struct span val;
	enum code rc =
	    state_get(r->ca, CA_T_REVOKING, walk_key(key, r), &val, e);

	if (rc == E_OK)
		*from = get_u64be(val.p);
	return rc;
}

enum code revoke_unfinished(
    struct ca *ca, const struct ca_revoke *c, bool stop, struct err *e)
{
	struct revoking r = {.ca = ca, .by_pod = c->by != CA_REVOKE_IDENTITY};
	uint8_t key[REVOKING_KEY_LEN];
	uint64_t from;
	enum code rc;

	sha256_of(r.hash, c->what);
	rc = scope_is_kind(c->by) ? E_NOTFOUND : walk_begun(&r, &from, e);
	return rc == E_OK && stop
		   ? state_del(ca, CA_T_REVOKING, walk_key(key, &r), e)
		   : rc;
}

enum code revoke_go_on(struct ca *ca, bool *more, struct err *e)
{
	struct revoking r = {.ca = ca};
	struct span key, val;
	enum code rc = first_walk(ca, &key, &val, e);

	if (rc == E_OK) {
		r.by_pod = key.p[0];
		r.renewals = key.p[1];
		memcpy(r.hash, key.p + 2, SHA256_LEN);
		r.from = get_u64be(val.p);
		r.reason = (enum ca_reason)val.p[REVOKING_FROM_LEN];
		rc = walk(&r, e);
	} else if (rc == E_NOTFOUND) {
		rc = sweep_go_on(ca, e);
	}
	if (rc == E_OK)
		rc = ca_revoking(ca, e);
	*more = rc == E_OK;
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* ---- Where to begin ---- */

/* Records' times only grow. */
enum code index_since(
    const struct ca *ca, uint64_t ms, uint64_t *out, struct err *e)
{
	uint64_t from = ca->pruned + 1, to = ca->meta.applied + 1;

	while (from < to) {
		uint64_t mid = from + (to - from) / 2;
		struct record_row row;
		enum code rc = record_row_seek(ca, mid, false, &row, e);

		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		if (rc == E_NOTFOUND || row.record.time_ms >= ms)
			to = mid;
		else
			from = row.record.index + 1;
	}
	*out = from;
	return E_OK;
}

static enum code longer_life(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	uint64_t *life_s = arg;
	struct ca_policy p;
	enum code rc = row_read(val, row_policy, &p, e);

	(void)t;
	(void)key;
	if (rc == E_OK && p.ttl_max_s > *life_s)
		*life_s = p.ttl_max_s;
	return rc;
}

/* Whichever policy it was under. */
enum code oldest_alive(const struct ca *ca, uint64_t since_ms, uint64_t more_s,
    uint64_t *index, struct err *e)
{
	uint64_t life_s = 0, ahead_s = 0, life_ms, now = ca->meta.time_ms;
	enum code rc =
	    each_row(ca->db, CA_T_POLICY, SPAN_EMPTY, longer_life, &life_s, e);

	if (rc == E_OK)
		rc = meta_number(ca, META_AHEAD, &ahead_s, e);
	if (ahead_s != 0 && ahead_s + more_s >= now / 1000)
		life_s = CA_CRL_LIFE_S;
	life_ms = (life_s + more_s + 3600) * 1000;
	if (now > life_ms && now - life_ms > since_ms)
		since_ms = now - life_ms;
	return rc == E_OK ? index_since(ca, since_ms, index, e) : rc;
}

/* ---- Blocks ---- */

/* Of the command that is being applied. */
static struct cover cover_now(const struct ca *ca, const struct ca_revoke *r)
{
	return cover_of(
	    r, (struct cover_receipt){
		   ca->received_ms != 0 ? ca->blocks_ms : ca->meta.time_ms,
		   revoke_time_ms(ca)});
}

static bool is_swept(const struct ca *ca)
{
	return ca->received_ms != 0 && ca->meta.level >= CA_LEVEL_1_2;
}

/* A late block covers what others have issued since it was received, which may
 * be before the block in the state began. */
static enum code backdate_block(struct ca *ca, const struct ca_revoke *r,
    struct ca_result *out, struct err *e)
{
	const struct cover c = cover_now(ca, r);
	struct cover before = c;
	struct ca_block b;
	enum code rc;

	if (!is_swept(ca) || !cover_is_timed(r->by))
		return E_OK;
	if ((rc = ca_block_get(ca, r->by, r->what, &b, e)) != E_OK)
		return rc;
	before.until_ms = b.since_ms;
	if (c.from_ms < b.since_ms)
		rc = cover_keep(ca, &before, e);
	return rc == E_OK ? sweep_begin(ca, &c, out, e) : rc;
}

static enum code add_block(
    struct ca *ca, const struct ca_revoke *r, bool *had, struct err *e)
{
	struct standing s;
	enum code rc = standing_get(ca, r, &s, e);

	*had = s.all.n > 0;
	if (rc != E_OK)
		return rc;
	s.index = ca->at;
	blocks_add(&s.all, ca->nonce,
	    &(struct ca_block){.since_ms = cover_now(ca, r).from_ms,
		.reason = r->reason,
		.comment = r->comment},
	    ca->at);
	return standing_put(ca, &s, e);
}

/* *had: it is blocked already, and since then.  The new index then voids the
 * lifts that were requested before this revocation. */
static enum code put_block(
    struct ca *ca, const struct ca_revoke *r, bool *had, struct err *e)
{
	uint8_t key[CA_BLOCK_KEY_LEN];
	struct ca_block b;
	enum code rc;

	if (ca->meta.level >= CA_LEVEL_1_3)
		return add_block(ca, r, had, e);
	rc = ca_block_get(ca, r->by, r->what, &b, e);
	*had = rc == E_OK;
	if (rc == E_NOTFOUND)
		b = (struct ca_block){.by = r->by,
		    .what = r->what,
		    .since_ms = cover_now(ca, r).from_ms,
		    .reason = r->reason,
		    .comment = r->comment};
	else if (rc != E_OK)
		return rc;
	if (ca->meta.level >= CA_LEVEL_1_2)
		b.index = ca->at;
	else if (*had)
		return E_OK;
	return state_put_row(
	    ca, CA_T_BLOCK, block_key(key, r->by, r->what), row_block, &b, e);
}

const char *ca_reason_name(enum ca_reason r)
{
	switch (r) {
	case CA_REASON_UNSPECIFIED: return "unspecified";
	case CA_REASON_KEY_COMPROMISE: return "keyCompromise";
	case CA_REASON_CA_COMPROMISE: return "cACompromise";
	case CA_REASON_AFFILIATION_CHANGED: return "affiliationChanged";
	case CA_REASON_SUPERSEDED: return "superseded";
	case CA_REASON_CESSATION: return "cessationOfOperation";
	case CA_REASON_PRIVILEGE_WITHDRAWN: return "privilegeWithdrawn";
	}
	return "unknown";
}

/* ---- Commands ---- */

static bool reason_known(enum ca_reason r)
{
	switch (r) {
	case CA_REASON_UNSPECIFIED:
	case CA_REASON_KEY_COMPROMISE:
	case CA_REASON_AFFILIATION_CHANGED:
	case CA_REASON_SUPERSEDED:
	case CA_REASON_CESSATION:
	case CA_REASON_PRIVILEGE_WITHDRAWN: return true;
	case CA_REASON_CA_COMPROMISE: break; /* of issuers, not of leaves */
	}
	return false;
}

/* What was renewed from it came later, for the same pod. */
static enum code revoke_serial(struct revoking *r, const uint8_t *serial,
    bool whole_device, struct ca_result *out, struct err *e)
{
	struct record_row row;
	uint64_t from;
	uint8_t
	    device[1 + CA_SERIAL_LEN]; /* a row lasts until the next write */
	bool is_device;
	enum code rc = record_row_by_serial(
	    r->ca, span_of(serial, CA_SERIAL_LEN), &row, e);

	if (rc == E_NOTFOUND)
		return refuse(out, CA_NOT_FOUND,
		    "no certificate with that serial was issued");
	if (rc != E_OK)
		return rc;
	r->renewals = true;
	r->by_pod = row.pod.len != 0;
	is_device =
	    whole_device && row.pod.len == sizeof(device) && row.pod.p[0] == 0;
	if (is_device)
		memcpy(device, row.pod.p, sizeof(device));
	sha256_of(
	    r->hash, r->by_pod ? holders_read(row.pod).pod : row.identity);
	rc = revoke_record(r, &row, e);
	out->revoked_before += r->before;
	if (rc != E_OK || r->before != 0)
		return rc;
	r->from = row.record.index + 1;
	if (is_device) { /* any of its certificates would renew it */
		r->renewals = false;
		if ((rc = oldest_alive(r->ca, 0, 0, &r->from, e)) != E_OK ||
		    (rc = long_lived_reach_back(r->ca,
			 span_of(device, sizeof(device)), &r->from, e)) != E_OK)
			return rc;
	}
	if ((rc = walk_begun(r, &from, e)) == E_OK && from < r->from)
		r->from = from;
	return rc == E_OK || rc == E_NOTFOUND ? walk(r, e) : rc;
}

enum code revoke_listed(
    struct ca *ca, const struct ca_revoked *entry, struct err *e)
{
	struct revoking r = {.ca = ca, .reason = entry->reason};

	return revoke_serial(
	    &r, entry->serial, false, &(struct ca_result){0}, e);
}

enum code revoke_unlogged(struct ca *ca, const uint8_t issuer[CA_KEY_ID_LEN],
    const struct ca_revoked *entry, uint64_t until_s, struct err *e)
{
	struct revoking r = {.ca = ca, .reason = entry->reason};
	enum code rc = put_revoked(&r, issuer, entry->serial, until_s, e);

	return rc == E_OK ? crl_dirty(ca, span_of(issuer, CA_KEY_ID_LEN), e)
			  : rc;
}

static enum code first_of_named(
    struct revoking *r, const struct ca_revoke *c, struct err *e)
{
	enum code rc = oldest_alive(r->ca, 0, 0, &r->from, e);

	if (rc != E_OK)
		return rc;
	return r->by_pod ? long_lived_reach_back(r->ca, c->what, &r->from, e)
			 : serving_reach_back(r->ca, c->what, &r->from, e);
}

/* Nothing is issued since the block: a walk need not go back, and once it is
 * over another one only counts. */
static enum code revoke_named(struct revoking *r, const struct ca_revoke *c,
    struct ca_result *out, struct err *e)
{
	bool had;
	enum code rc = put_block(r->ca, c, &had, e);

	if (rc != E_OK)
		return rc;
	r->by_pod = c->by != CA_REVOKE_IDENTITY;
	sha256_of(r->hash, c->what);
	rc = walk_begun(r, &r->from, e);
	if (rc == E_OK) {
		rc = walk(r, e);
	} else if (rc == E_NOTFOUND && (rc = first_of_named(r, c, e)) == E_OK) {
		rc = had ? walk_portion(r, e) : walk(r, e);
	}
	out->revoked_before += r->before;
	return rc == E_OK || rc == E_NOTFOUND ? backdate_block(r->ca, c, out, e)
					      : rc;
}

static bool selects_any(const struct ca_select *s)
{
	return s->ns.len == 0 && s->cluster.len == 0 && s->profile.len == 0 &&
	       s->since_ms == 0 && s->issuers_n == 0;
}

enum code revoke_select(const struct ca *ca, const struct ca_select *s,
    uint64_t **indexes, size_t *n, struct ca_result *out, struct err *e)
{
	struct err why = {0};
	enum code rc = ca_select_alive(ca, s, indexes, n, &why);

	if (rc == E_CONFLICT)
		return refuse(out, CA_CONFLICT,
		    "%s: revoke fewer, or a whole issuer (quorate issuer "
		    "revoke)",
		    why.text);
	return rc == E_OK ? rc : err_set(e, rc, "%s", why.text);
}

/* At once, or not at all: it must fit what CRLs have room for. */
static enum code revoke_alive(struct revoking *r, const struct ca_revoke *c,
    struct ca_result *out, struct err *e)
{
	struct record_row row;
	uint64_t *indexes;
	size_t n;
	enum code rc = revoke_select(r->ca, &c->many, &indexes, &n, out, e);

	for (size_t i = 0; i < n && rc == E_OK; i++) {
		rc = record_row_get(r->ca, indexes[i], &row, e);
		if (rc == E_OK)
			rc = revoke_record(r, &row, e);
	}
	free(indexes);
	out->revoked_before += r->before;
	return rc;
}

static enum code revoke_many(struct revoking *r, const struct ca_revoke *c,
    struct ca_result *out, struct err *e)
{
	struct ca *ca = r->ca;
	const struct cover cover = cover_now(ca, c);
	const struct ca_view *v;
	enum code rc = is_swept(ca) ? E_OK : revoke_alive(r, c, out, e);

	if (rc != E_OK || refused(out) ||
	    (rc = cover_keep(ca, &cover, e)) != E_OK ||
	    (rc = view_current(ca, &v, e)) != E_OK)
		return rc;
	if (is_swept(ca) || sweep_reach_s(v, &c->many, ca->meta.time_ms) != 0)
		rc = sweep_begin(ca, &cover, out, e);
	return rc;
}

/* What is neither a pod nor an identity of this trust domain names nobody. */
static enum code check_named(struct ca *ca, const struct ca_revoke *c,
    struct ca_result *out, struct err *e)
{
	const struct ca_view *v;
	struct spiffe_id id;
	struct err why = {0};
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	if (scope_is_kind(c->by))
		return scope_is_name(c->by, c->what)
			   ? E_OK
			   : refuse(out, CA_BAD_FORMAT,
				 "the name of a %s has lower-case letters, "
				 "digits and dashes",
				 revoke_word(c->by));
	if (c->by == CA_REVOKE_MACHINE)
		return holders_is_machine(c->what)
			   ? E_OK
			   : refuse(out, CA_BAD_FORMAT,
				 "a machine is named by its cluster and the "
				 "name that `kubectl get nodes` shows");
	if (c->by == CA_REVOKE_POD
		? c->what.len == 0 || c->what.len > CA_URI_MAX
		: c->by != CA_REVOKE_IDENTITY)
		return refuse(out, CA_BAD_FORMAT,
		    "a block must name an identity or a pod");
	if (c->by != CA_REVOKE_IDENTITY)
		return E_OK;
	if (spiffe_parse(c->what, v->trust_domain, &id, &why) != E_OK)
		return refuse(out, CA_BAD_FORMAT, "%s", why.text);
	(void)check_account_level(v, id.sa, CA_BAD_FORMAT, out);
	return E_OK;
}

bool revoke_check_comment(struct span rest, struct ca_result *out)
{
	uint32_t c;

	for (size_t n; rest.len > 0; rest = span_of(rest.p + n, rest.len - n))
		if ((n = utf8_read(rest, &c)) == 0 || c < ' ' ||
		    (c >= 0x7f && c < 0xa0))
			return forbid(out, CA_BAD_FORMAT,
			    "a comment is one line of UTF-8 text, without "
			    "control characters");
	return true;
}

enum code revoke_check(struct ca *ca, const struct ca_revoke *c,
    struct ca_result *out, struct err *e)
{
	if (!revoke_check_comment(c->comment, out))
		return E_OK;
	if (!reason_known(c->reason))
		return refuse(out, CA_BAD_FORMAT,
		    "reason code %d is not valid for permanently revoking a "
		    "certificate",
		    c->reason);
	if (c->by == CA_REVOKE_MANY && selects_any(&c->many))
		return refuse(out, CA_BAD_FORMAT,
		    "this would revoke every certificate; select a namespace, "
		    "cluster, profile, issuer or start time");
	return c->by == CA_REVOKE_SERIAL || c->by == CA_REVOKE_MANY
		   ? E_OK
		   : check_named(ca, c, out, e);
}

enum code apply_revoke(struct ca *ca, const struct ca_revoke *c,
    struct ca_result *out, struct err *e)
{
	struct revoking r = {.ca = ca, .reason = c->reason};
	uint64_t from;
	bool had;
	enum code rc = revoke_check(ca, c, out, e);

	if (rc != E_OK || out->outcome != CA_OK)
		return rc;
	if (ca->meta.level >= CA_LEVEL_1_3 &&
	    revocation_blocks(c) &&
	    (rc = lift_preceded(ca, cover_now(ca, c), out, e)) != E_NOTFOUND)
		return rc;
	if (scope_is_kind(c->by)) {
		rc = put_block(ca, c, &had, e);
		return rc == E_OK ? backdate_block(ca, c, out, e) : rc;
	}
	rc = c->by == CA_REVOKE_SERIAL
		 ? revoke_serial(&r, c->serial, true, out, e)
	     : c->by == CA_REVOKE_MANY ? revoke_many(&r, c, out, e)
				       : revoke_named(&r, c, out, e);
	out->revoked += r.revoked;
	out->issuers += r.issuers_n;
	if (rc != E_OK || c->by == CA_REVOKE_MANY)
		return rc;
	rc = walk_begun(&r, &from, e);
	out->revoking |= rc == E_OK;
	return rc == E_NOTFOUND ? E_OK : rc;
}
