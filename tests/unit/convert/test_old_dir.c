/* test_old_dir.c -- The fixtures of formats 1 and 3, with rows taken out or cut
 * short.  Run from the top of the repository. */
#include "../test.h"

#include <lmdb.h>

#include "convert/old_dir.h"

static const struct {
	const char *commit, *state;
} fixtures[] = {{"9f58f83", "east/state"}, {"26d4e48", "east/node/state"}};
#define FIXTURES (sizeof(fixtures) / sizeof(*fixtures))

static char dir[SCRATCH_MAX];
static struct old_dir old;

void before_each(void)
{
	scratch_make(dir);
}

void after_each(void)
{
	scratch_remove(dir);
}

static void unpack(size_t i)
{
	char command[2 * SCRATCH_MAX];

#ifndef __x86_64__
	skip(); /* LMDB files are per architecture */
#endif
	scratch_remove(dir);
	scratch_make(dir);
	snprintf(command, sizeof(command),
	    "tar -xf tests/releases/fixtures/%s-history.tar.xz -C %s "
	    "--no-same-owner east",
	    fixtures[i].commit, dir);
	/* NOLINTNEXTLINE(cert-env33-c): a fixed command, in a scratch folder */
	assert_int_equal(system(command), 0);
}

static enum code open_old(void)
{
	static char path[2 * SCRATCH_MAX];

	snprintf(path, sizeof(path), "%s/east", dir);
	return old_dir_open(&old, path, &err);
}

/* Deletes the last row of a table, as a lost write would. */
static void drop_last(size_t i, enum old_table t)
{
	uint8_t after = (uint8_t)(t + 1);
	char path[2 * SCRATCH_MAX];
	MDB_val key = {1, &after}, val;
	MDB_cursor *cursor;
	MDB_env *env;
	MDB_txn *txn;
	MDB_dbi rows;

	snprintf(path, sizeof(path), "%s/%s", dir, fixtures[i].state);
	assert_int_equal(mdb_env_create(&env), 0);
	assert_int_equal(mdb_env_set_maxdbs(env, 2), 0);
	assert_int_equal(mdb_env_set_mapsize(env, 1U << 26), 0);
	assert_int_equal(mdb_env_open(env, path, MDB_NOLOCK, 0600), 0);
	assert_int_equal(mdb_txn_begin(env, NULL, 0, &txn), 0);
	assert_int_equal(mdb_dbi_open(txn, "rows", 0, &rows), 0);
	assert_int_equal(mdb_cursor_open(txn, rows, &cursor), 0);
	assert_int_equal(mdb_cursor_get(cursor, &key, &val, MDB_SET_RANGE), 0);
	assert_int_equal(mdb_cursor_get(cursor, &key, &val, MDB_PREV), 0);
	assert_int_equal(*(uint8_t *)key.mv_data, t);
	assert_int_equal(mdb_cursor_del(cursor, 0), 0);
	assert_int_equal(mdb_txn_commit(txn), 0);
	mdb_env_close(env);
}

TEST(a_missing_row_is_noticed)
{
	static const struct {
		enum old_table table;
		const char *why;
	} rows[] = {
	    {OLD_BLOCK, "state digest"},
	    {OLD_REVOKED, "state digest"},
	    {OLD_OPERATOR, "state digest"},
	    {OLD_RECORD, "its log has"},
	    {OLD_TREE, "Merkle tree"},
	};

	for (size_t i = 0; i < FIXTURES; i++)
		for (size_t k = 0; k < sizeof(rows) / sizeof(*rows); k++) {
			unpack(i);
			drop_last(i, rows[k].table);
			REFUSED(open_old(), E_CORRUPT, rows[k].why);
			old_dir_close(&old);
		}
}

/* arg: how many certificates there are. */
static enum code cut_record(
    void *arg, struct span key, struct span row, struct err *e)
{
	static struct ca_issue issue;
	unsigned format = old.scalars.format;
	struct old_record r, cut;
	struct span sha256;

	(void)key;
	(void)e;
	assert_true(old_record_read(row, format, &r));
	assert_int_equal(
	    old_issue_read(r.raw, &issue, &sha256) && r.outcome == CA_OK,
	    r.issued);
	*(unsigned *)arg += r.issued;
	for (size_t len = 0; len < row.len; len++)
		assert_false(
		    old_record_read(span_of(row.p, len), format, &cut));
	return E_OK;
}

TEST(every_record_reads_and_no_part_of_one_does)
{
	for (size_t i = 0; i < FIXTURES; i++) {
		unsigned certs = 0;

		unpack(i);
		MUST(open_old());
		MUST(old_dir_each(
		    &old, OLD_RECORD, SPAN_EMPTY, cut_record, &certs, &err));
		assert_true(certs >= 10);
		old_dir_close(&old);
	}
}
