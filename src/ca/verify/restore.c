/* restore.c -- Rebuilds a state from the rows of a snapshot, and checks it. */
#include <string.h>

#include "ca/internal.h"
#include "ca/state/long_lived.h"
#include "ca/state/mem.h"
#include "ca/tlog/tlog.h"

static enum code comes_next(
    const struct ca *ca, const struct leaves *l, struct err *e)
{
	if (l->first_index <= ca->meta.applied)
		return err_set(e, E_CORRUPT,
		    "record %llu comes after record %llu",
		    (unsigned long long)l->first_index,
		    (unsigned long long)ca->meta.applied);
	if (l->first != ca->meta.tree_size)
		return err_set(e, E_CORRUPT,
		    "record %llu is leaf %llu, expected leaf %llu",
		    (unsigned long long)l->first_index,
		    (unsigned long long)l->first,
		    (unsigned long long)ca->meta.tree_size);
	return E_OK;
}

enum code ca_restore_row(struct ca *ca, enum ca_table t, struct span key,
    struct span val, struct err *e)
{
	struct record_row row = {0};
	uint8_t hash[SHA256_LEN];
	struct leaves l;
	enum code rc;

	if (t != CA_T_RECORD)
		return E_OK;
	if (key.len != 8)
		return err_set(e, E_CORRUPT, "a record's key is not an index");
	rc = leaves_read(val, get_u64be(key.p), &row, &l, e);
	if (rc == E_OK)
		rc = comes_next(ca, &l, e);
	for (size_t i = 0; rc == E_OK && i < l.n; i++) {
		tlog_leaf(hash, leaf_at(&l, i));
		rc = tlog_append(ca, hash, e);
	}
	if (rc != E_OK)
		return rc;
	/* What the scalars must turn out to be.  The first entry that took
	 * effect is Genesis: nothing else can before it. */
	ca->meta.applied = get_u64be(key.p);
	if (l.pruned) {
		ca->last_run = ca->meta.applied;
		return E_OK;
	}
	ca->meta.time_ms = row.record.time_ms;
	if (!ca->started && row.record.outcome == CA_OK) {
		ca->meta.genesis_ms = row.record.time_ms;
		ca->started = true;
	}
	return derived_rows(&row, put_derived, ca, e);
}

/* Is n the largest key of a table whose keys are numbers? */
static enum code check_last(
    struct ca *ca, enum ca_table t, uint64_t n, struct err *e)
{
	uint8_t at[8];
	struct span key = number_key(at, n), val;
	enum code rc = state_get(ca, t, key, &val, e);

	if (rc == E_OK)
		rc = ca->db.ops->seek(ca->db.ctx, t, key, true, &key, &val, e);
	else if (rc == E_NOTFOUND)
		rc = E_OK;
	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	return err_set(
	    e, E_CORRUPT, "the state's scalars do not follow from its rows");
}

/* The scalars are no part of the digest, but all of them follow from rows that
 * are. */
static enum code check_scalars(
    struct ca *ca, const struct ca_meta *built, struct err *e)
{
	const struct ca_meta *m = &ca->meta;
	enum code rc;

	if (built->applied != m->applied || built->time_ms != m->time_ms ||
	    built->genesis_ms != m->genesis_ms)
		return err_set(e, E_CORRUPT,
		    "the state's scalars do not follow from its records");
	if (!ca->started)
		return E_OK;
	rc = check_last(ca, CA_T_NODE, m->last_node_id, e);
	return rc == E_OK ? check_last(ca, CA_T_POLICY, m->policy_version, e)
			  : rc;
}

/* What is said below of the small tables needs no record but Genesis's time. */
static enum code small_agree(struct ca *ca, const struct ca_meta *built,
    const struct digest *digest, struct err *e)
{
	enum code rc;

	if (built->tree_size != ca->meta.tree_size)
		return err_set(e, E_CORRUPT,
		    "the state has %llu records, its tree %llu leaves",
		    (unsigned long long)built->tree_size,
		    (unsigned long long)ca->meta.tree_size);
	if (memcmp(digest, &ca->digest, sizeof(*digest)) != 0)
		return err_set(e, E_CORRUPT,
		    "the state's rows do not add up to its state digest");
	if ((rc = rows_check(ca->db, e)) != E_OK ||
	    (rc = upgrade_check_state(ca, e)) != E_OK ||
	    (rc = crl_check_bytes(ca, e)) != E_OK)
		return rc;
	return check_scalars(ca, built, e);
}

static enum code runs_agree(
    const struct ca *ca, uint64_t last_run, struct err *e)
{
	if (last_run > ca->pruned)
		return err_set(e, E_CORRUPT,
		    "the state lacks records up to %llu, and only those up to "
		    "%llu were pruned",
		    (unsigned long long)last_run,
		    (unsigned long long)ca->pruned);
	return E_OK;
}

enum code state_agrees(struct ca *ca, const struct ca_meta *built, bool started,
    uint64_t last_run, const struct digest *digest, struct err *e)
{
	enum code rc = small_agree(ca, built, digest, e);

	if (rc != E_OK)
		return rc;
	if ((rc = runs_agree(ca, last_run, e)) != E_OK ||
	    (rc = long_lived_check(ca, e)) != E_OK)
		return rc;
	if (started != ca->started)
		return err_set(e, E_CORRUPT,
		    "the state's records and its policy disagree");
	return trust_check(ca, e);
}

static enum code put_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	const struct ca_db *db = arg;

	return db->ops->put(db->ctx, t, key, val, e);
}

/* Whoever has a record can make its leaf: the root alone does not say that none
 * is hidden. */
static enum code log_agrees(const struct ca *ca, const struct tlog_reader *log,
    const struct ca_head *h, struct err *e)
{
	uint8_t root[SHA256_LEN];
	uint64_t acts;
	enum code rc;

	tlog_read_root(log, root);
	if (log->leaves != h->tree_size ||
	    memcmp(root, h->root, sizeof(root)) != 0)
		return err_set(e, E_CORRUPT,
		    "the records do not match the signed tree head");
	if ((rc = runs_agree(ca, log->last_run, e)) != E_OK ||
	    (rc = long_lived_agree(ca, log->long_lived, e)) != E_OK ||
	    (rc = meta_number(ca, META_ACTS, &acts, e)) != E_OK)
		return rc;
	return acts == log->acts
		   ? E_OK
		   : err_set(e, E_CORRUPT,
			 "only %llu of the %llu operator actions are present",
			 (unsigned long long)log->acts,
			 (unsigned long long)acts);
}

enum code ca_state_check(struct span rows, const struct tlog_reader *log,
    const struct ca_head *h, uint64_t genesis_ms, struct ca_crypto crypto,
    struct err *e)
{
	const struct ca_meta built = {.applied = h->index,
	    .time_ms = h->time_ms,
	    .genesis_ms = genesis_ms,
	    .tree_size = h->tree_size};
	uint8_t name[SHA256_LEN];
	struct digest digest;
	struct ca *ca = NULL;
	struct ca_db db;
	struct mem m;
	enum code rc;

	mem_init(&m);
	db = mem_db(&m);
	rc = ca_state_read(rows, put_row, &db, e);
	if (rc == E_OK)
		rc = ca_open(&ca, db, crypto, e);
	if (rc == E_OK)
		rc = digest_rows(db, &digest, e);
	if (rc == E_OK)
		rc = small_agree(ca, &built, &digest, e);
	if (rc == E_OK) {
		digest_name(&digest, name);
		if (memcmp(name, h->state_digest, sizeof(name)) != 0)
			rc = err_set(e, E_CORRUPT,
			    "the state does not match the tree head");
	}
	if (rc == E_OK)
		rc = log_agrees(ca, log, h, e);
	ca_close(ca);
	mem_free(&m);
	return rc;
}

enum code ca_restore_check(struct ca *ca, struct err *e)
{
	struct ca_meta built = ca->meta;
	bool started = ca->started;
	struct digest digest;
	struct span val;
	enum code rc;

	rc = state_get(ca, CA_T_META, span_str(META_SCALARS), &val, e);
	if (rc == E_NOTFOUND)
		return err_set(e, E_CORRUPT, "the state has no scalars");
	if (rc != E_OK || (rc = read_scalars(ca, val, e)) != E_OK ||
	    (rc = digest_rows(ca->db, &digest, e)) != E_OK)
		return rc;
	view_changed(ca);
	return state_agrees(ca, &built, started, ca->last_run, &digest, e);
}
