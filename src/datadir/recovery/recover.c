/* recover.c -- two logs, compared: where they part, and what one alone has. */
#include "datadir/recovery/recover_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fs.h"
#include "ca/tlog/tlog.h"
#include "datadir/internal.h"
#include "pki/pki.h"

/* ---- One of the two logs ---- */

static enum code side_open(struct side *s, struct err *e)
{
	const struct store_config config = {.dir = s->folder};
	enum code rc = datadir_need_log(s->folder, e);

	if (rc != E_OK || (rc = store_open(&s->store, &config, e)) != E_OK ||
	    (rc = store_identity(s->store, &s->id, e)) != E_OK ||
	    (rc = store_read_begin(s->store, &s->read, &s->db, e)) != E_OK ||
	    (rc = ca_check(s->db, pki_ca_crypto(), e)) != E_OK ||
	    (rc = ca_open(&s->ca, s->db, pki_ca_crypto(), e)) != E_OK)
		return rc;
	if (ca_applied(s->ca) == 0)
		return err_set(
		    e, E_NOTFOUND, "%s: its state is empty", s->folder);
	rc = ca_view_load(s->ca, &s->view, e);
	return rc == E_OK ? ca_head(s->ca, &s->head, e) : rc;
}

static void side_close(struct side *s)
{
	ca_view_unref(s->view);
	ca_close(s->ca);
	store_read_end(s->read);
	store_close(s->store);
}

/* ---- Where they part ---- */

static enum code same_upto(
    const struct recover *r, uint64_t leaves, bool *same, struct err *e)
{
	uint8_t a[SHA256_LEN], b[SHA256_LEN];
	enum code rc = tlog_root(r->own.ca, leaves, a, e);

	if (rc != E_OK || (rc = tlog_root(r->other.ca, leaves, b, e)) != E_OK)
		return rc;
	*same = memcmp(a, b, sizeof(a)) == 0;
	return E_OK;
}

/* How many leaves both begin with.  One hash tells whether that many are the
 * same, so few are looked at, however long the logs are. */
static enum code common_leaves(
    const struct recover *r, uint64_t *out, struct err *e)
{
	uint64_t own = r->own.head.tree_size, other = r->other.head.tree_size;
	uint64_t lo = 0, hi = (own < other ? own : other) + 1;
	enum code rc = E_OK;
	bool same = false;

	while (rc == E_OK && hi - lo > 1) {
		uint64_t mid = lo + (hi - lo) / 2;

		rc = same_upto(r, mid, &same, e);
		*(same ? &lo : &hi) = mid;
	}
	*out = lo;
	return rc;
}

static enum code next_record(
    const struct side *s, uint64_t after, struct ca_record *out, struct err *e)
{
	uint8_t at[8];
	struct span key, val;
	enum code rc;

	put_u64be(at, after);
	rc = s->db.ops->seek(s->db.ctx, CA_T_RECORD, span_of(at, sizeof(at)),
	    true, &key, &val, e);
	return rc == E_OK ? ca_record_get(s->ca, get_u64be(key.p), out, e) : rc;
}

/* The raft index behind so many leaves. */
static enum code index_behind(
    const struct side *s, uint64_t leaves, uint64_t *out, struct err *e)
{
	uint64_t lo = ca_pruned(s->ca), hi = s->head.index + 1;
	struct ca_record rec;

	while (hi - lo > 1) {
		uint64_t mid = lo + (hi - lo) / 2;
		enum code rc = next_record(s, mid - 1, &rec, e);

		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		*(rc == E_OK && rec.leaf < leaves ? &lo : &hi) = mid;
	}
	*out = hi;
	return E_OK;
}

/* The term of an entry that the log still has; 0: it has not. */
static uint64_t term_of(const struct side *s, uint64_t index)
{
	struct raft_storage log;
	raft_term term;

	store_raft_storage(s->store, &log);
	return log.term(log.ctx, index, &term) == RAFT_OK ? term : 0;
}

/* Entries of raft's own are no leaves, and part two logs all the same. */
static bool terms_differ(const struct recover *r)
{
	uint64_t own = store_applied(r->own.store);
	uint64_t other = store_applied(r->other.store);
	uint64_t index = own < other ? own : other;
	uint64_t a = term_of(&r->own, index), b = term_of(&r->other, index);

	return a != 0 && b != 0 && a != b;
}

static enum code compare(
    struct recover *r, struct recover_found *found, struct err *e)
{
	uint64_t leaves;
	enum code rc = common_leaves(r, &leaves, e);

	if (rc == E_OK)
		rc = index_behind(&r->own, leaves, &r->from, e);
	if (rc == E_OK && ((leaves < r->own.head.tree_size &&
			       leaves < r->other.head.tree_size) ||
			      terms_differ(r)))
		found->differ = r->from;
	return rc;
}

/* ---- Who signed both ---- */

/* An index of 0: that node kept none, or the file is damaged. */
static enum code read_head(
    const struct side *s, struct ca_signed_head *out, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(
	    path, sizeof(path), s->folder, RECOVER_NAME(DATADIR_HEAD), e);

	if (rc == E_OK && (rc = datadir_head_get(path, out, e)) == E_OK)
		return E_OK;
	out->head.index = 0;
	return rc == E_IO || rc == E_DENIED || rc == E_NOMEM ? rc : E_OK;
}

static bool signed_since(const struct side *s,
    const struct ca_signed_head *newest, uint64_t differ, uint64_t node)
{
	if (newest->head.index < differ)
		return false;
	for (size_t i = 0; i < newest->by_n; i++)
		if (newest->by[i].node == node &&
		    pki_head_signature(s->view, &newest->head, &newest->by[i]))
			return true;
	return false;
}

static enum code find_liars(
    const struct recover *r, struct recover_found *found, struct err *e)
{
	const struct ca_view *v = r->own.view;
	struct ca_signed_head own, other;
	enum code rc = read_head(&r->own, &own, e);

	if (rc != E_OK || (rc = read_head(&r->other, &other, e)) != E_OK)
		return rc;

	for (size_t i = 0; found->differ != 0 && i < v->nodes_n; i++) {
		uint64_t id = v->nodes[i].id;

		if (found->signed_both_n < CA_LIST_MAX &&
		    signed_since(&r->own, &own, found->differ, id) &&
		    signed_since(&r->other, &other, found->differ, id))
			found->signed_both[found->signed_both_n++] = id;
	}
	return E_OK;
}

/* ---- Opening both ---- */

static enum code check_pair(const struct recover *r, struct err *e)
{
	const struct side *own = &r->own, *other = &r->other;
	const struct ca_node *is = ca_view_node(own->view, own->id.node_id),
			     *there =
				 ca_view_node(other->view, own->id.node_id);

	if (!span_eq(own->view->genesis_raw, other->view->genesis_raw))
		return err_set(e, E_CONFLICT,
		    "%s belongs to another trust domain", other->folder);
	if (own->id.node_id == other->id.node_id)
		return err_set(e, E_CONFLICT,
		    "%s is a copy of this node's own data directory; use "
		    "another node's",
		    other->folder);
	if (is == NULL || there == NULL || there->removed ||
	    memcmp(is->mesh_key, there->mesh_key, CA_MESH_KEY_LEN) != 0)
		return err_set(e, E_DENIED,
		    "node %llu is not a member according to the log of %s; "
		    "join a new node in its place",
		    (unsigned long long)own->id.node_id, other->folder);
	return E_OK;
}

static enum code open_both(struct recover *r, const char *dir, const char *from,
    struct recover_found *found, struct err *e)
{
	enum code rc =
	    fs_join(r->own.folder, sizeof(r->own.folder), dir, DATADIR_NODE, e);

	if (rc == E_OK)
		rc = fs_join(r->other.folder, sizeof(r->other.folder), from,
		    DATADIR_NODE, e);
	if (rc != E_OK)
		return rc;
	if (fs_is_absent(r->other.folder))
		snprintf(r->other.folder, sizeof(r->other.folder), "%s", from);
	snprintf(r->dir, sizeof(r->dir), "%s", dir);
	if ((rc = side_open(&r->own, e)) != E_OK ||
	    (rc = side_open(&r->other, e)) != E_OK ||
	    (rc = check_pair(r, e)) != E_OK)
		return rc;
	*found = (struct recover_found){.node = r->own.id.node_id,
	    .other = r->other.id.node_id,
	    .applied = store_applied(r->own.store),
	    .other_applied = store_applied(r->other.store)};
	if ((rc = compare(r, found, e)) == E_OK)
		rc = find_liars(r, found, e);
	return rc;
}

enum code recover_open(struct recover **out, const char *dir, const char *from,
    struct recover_found *found, struct err *e)
{
	struct recover *r = calloc(1, sizeof(*r));
	enum code rc =
	    r == NULL ? err_nomem(e) : open_both(r, dir, from, found, e);

	*out = r;
	if (rc != E_OK) {
		recover_close(r);
		*out = NULL;
	}
	return rc;
}

void recover_close(struct recover *r)
{
	if (r == NULL)
		return;
	side_close(&r->own);
	side_close(&r->other);
	free(r);
}

const struct ca_view *recover_view(const struct recover *r)
{
	return r->own.view;
}

/* ---- What this node alone has ---- */

struct lost {
	const struct recover *r;
	recover_fn *fn;
	void *arg;
	struct ca_entry entry;
};

/* Where terms were the same, raft took later entries into both logs. */
static enum code find_in_other(
    const struct lost *l, const struct ca_trust_entry *t, struct err *e)
{
	const struct ca *ca = l->r->other.ca;
	struct ca_record rec;
	enum code rc;

	if (l->entry.kind == CA_ISSUE)
		return ca_record_by_serial(
		    ca, l->entry.u.issue.serial, &rec, e);
	rc = ca_record_get(ca, t->index, &rec, e);
	return rc == E_OK && !span_eq(rec.raw, t->raw) ? E_NOTFOUND : rc;
}

static enum code take_lost(
    struct lost *l, const struct ca_trust_entry *t, struct err *e)
{
	struct wire_memory *mem;
	enum code rc = wire_entry_decode(t->raw, &l->entry, &mem, e);

	if (rc != E_OK)
		return rc == E_NOMEM ? rc : E_OK;
	if ((l->entry.kind == CA_ISSUE || l->entry.kind == CA_ADMIN) &&
	    (rc = find_in_other(l, t, e)) == E_NOTFOUND)
		rc = l->fn(l->arg, t, &l->entry, e);
	wire_free(mem);
	return rc;
}

/* What a crash left in the log alone; it may have been answered. */
static enum code take_tail(struct lost *l, struct err *e)
{
	const struct side *s = &l->r->own;
	struct raft_storage log;
	enum code rc = E_OK;

	store_raft_storage(s->store, &log);
	for (uint64_t i = store_applied(s->store) + 1;
	     rc == E_OK && i <= store_last_index(s->store); i++) {
		struct raft_entry *in = NULL;
		size_t n = 0;

		if (log.entries(log.ctx, i, i + 1, SIZE_MAX, &in, &n) !=
			RAFT_OK ||
		    n != 1)
			return err_set(e, E_IO, "reading log entry %llu",
			    (unsigned long long)i);
		if (in->type == RAFT_ENTRY_NORMAL && in->data.len > 0)
			rc = take_lost(l,
			    &(struct ca_trust_entry){.index = i,
				.time_ms = s->head.time_ms,
				.raw = span_of(in->data.p, in->data.len)},
			    e);
		free(in);
	}
	return rc;
}

enum code recover_lost(
    struct recover *r, recover_fn *fn, void *arg, struct err *e)
{
	struct lost *l = calloc(1, sizeof(*l));
	struct ca_record rec = {.index = r->from - 1};
	enum code rc = E_OK;

	if (l == NULL)
		return err_nomem(e);
	*l = (struct lost){.r = r, .fn = fn, .arg = arg};
	while (rc == E_OK &&
	       (rc = next_record(&r->own, rec.index, &rec, e)) == E_OK) {
		const struct ca_trust_entry t = {
		    .index = rec.index, .time_ms = rec.time_ms, .raw = rec.raw};

		if (rec.outcome == CA_OK)
			rc = take_lost(l, &t, e);
	}
	if (rc == E_NOTFOUND)
		rc = take_tail(l, e);
	free(l);
	return rc;
}
