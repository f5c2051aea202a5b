/* test_state.c -- the open transaction, the readers beside it, and whose
 * directory it is. */
#include <fcntl.h>
#include <lmdb.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "help.h"

static struct store *s; /* of the test that runs; NULL: closed */

void before_each(void)
{
	test_begin();
	s = test_open();
}

static void shut(void)
{
	store_close(s);
	s = NULL;
}

/* Nothing was ever there. */
static void forget(void)
{
	shut();
	scratch_remove(test_dir);
}

static void reopen(void)
{
	shut();
	s = test_open();
}

void after_each(void)
{
	shut();
	test_end();
}

static void check_state(uint64_t index)
{
	struct ca_db db;

	store_state_db(s, &db);
	MUST(test_check_rows(db, index, &err));
	assert_int_equal(store_applied(s), index);
}

TEST(rows_are_seen_before_they_are_committed)
{
	test_apply(s, 1, 10, 1);
	check_state(10);
	assert_int_equal(store_durable_applied(s), 0);
	assert_int_equal(store_state_pending(s), 10);
	MUST(store_state_commit(s, &err));
	assert_int_equal(store_durable_applied(s), 10);
	assert_int_equal(store_state_pending(s), 0);
	check_state(10);
	MUST(store_state_commit(s, &err)); /* no work */
	test_apply(s, 11, 20, 1);
	check_state(20);
}

TEST(without_a_commit_only_the_last_turns_are_replayed)
{
	struct raft_conf_state cs;

	test_apply(s, 1, 10, 1);
	MUST(store_state_commit(s, &err));
	test_apply(s, 11, 20, 1);
	shut(); /* as a crash */
	s = test_open();
	check_state(10); /* rows and index together */
	assert_int_equal(store_last_index(s), 20);
	store_state_conf(s, &cs);
	assert_int_equal(cs.voters_n, 3);
	assert_int_equal(cs.voters[2], 3);
}

static enum code put_next(void *db, struct err *e)
{
	enum code rc = test_put_rows(*(struct ca_db *)db, 6, e);

	return rc == E_OK ? err_set(e, E_DENIED, "no") : rc;
}

TEST(what_was_only_tried_leaves_nothing)
{
	struct ca_db db;

	store_state_db(s, &db);
	test_apply(s, 1, 5, 1);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(
		    store_state_try(s, put_next, &db, &err), E_DENIED);
		assert_string_equal(err.text, "no");
		check_state(5);
		MUST(store_state_commit(s, &err));
	}
	check_state(5);
	test_apply(s, 6, 10, 1);
	check_state(10);
}

TEST(every_configuration_comes_back)
{
	struct raft_conf_state cs = {.auto_leave = true}, got;
	struct raft_storage st;
	struct raft_hard_state hs;

	for (size_t i = 0; i < RAFT_PEERS_MAX; i++) {
		cs.voters[i] = i + 1;
		cs.learners[i] = i + 101;
		cs.voters_outgoing[i] = i + 201;
		cs.learners_next[i] = UINT64_MAX - i;
	}
	cs.voters_n = cs.learners_n = cs.voters_outgoing_n =
	    cs.learners_next_n = RAFT_PEERS_MAX;
	test_append(s, 1, 1, 1);
	MUST(store_state_set_applied(s, 1, 1, &cs, &err));
	/* raft starts from what is durable, not from what is open */
	store_raft_storage(s, &st);
	assert_int_equal(st.initial_state(st.ctx, &hs, &got), RAFT_OK);
	assert_int_equal(got.voters_n, 0);
	MUST(store_state_commit(s, &err));
	reopen();
	store_raft_storage(s, &st);
	assert_int_equal(st.initial_state(st.ctx, &hs, &got), RAFT_OK);
	assert_memory_equal(&got, &cs, sizeof(cs));
}

TEST(an_applied_index_only_grows_within_the_log)
{
	test_apply(s, 1, 5, 1);
	assert_int_equal(
	    store_state_set_applied(s, 5, 1, NULL, &err), E_INTERNAL);
	assert_int_equal(
	    store_state_set_applied(s, 6, 1, NULL, &err), E_INTERNAL);
}

TEST(tables_do_not_run_into_each_other)
{
	struct span key, val;
	struct ca_db db;
	uint8_t long_key[CA_DB_KEY_MAX + 1] = {0};

	store_state_db(s, &db);
	MUST(
	    db.ops->put(db.ctx, CA_T_META, span_str("b"), span_str("1"), &err));
	MUST(db.ops->put(db.ctx, CA_T_RECORD, SPAN_EMPTY, SPAN_EMPTY, &err));
	MUST(db.ops->seek(
	    db.ctx, CA_T_META, span_str("b"), false, &key, &val, &err));
	assert_true(span_eq_str(key, "b") && span_eq_str(val, "1"));
	assert_int_equal(db.ops->seek(db.ctx, CA_T_META, span_str("b"), true,
			     &key, &val, &err),
	    E_NOTFOUND);
	MUST(db.ops->seek(
	    db.ctx, CA_T_META, span_str("a"), true, &key, &val, &err));
	MUST(db.ops->seek(
	    db.ctx, CA_T_RECORD, SPAN_EMPTY, false, &key, &val, &err));
	assert_int_equal(key.len + val.len, 0);
	MUST(db.ops->del(db.ctx, CA_T_META, span_str("b"), &err));
	MUST(db.ops->del(db.ctx, CA_T_META, span_str("b"), &err));
	assert_int_equal(
	    db.ops->get(db.ctx, CA_T_META, span_str("b"), &val, &err),
	    E_NOTFOUND);
	MUST(db.ops->put(db.ctx, CA_T_META, span_of(long_key, CA_DB_KEY_MAX),
	    SPAN_EMPTY, &err));
	assert_int_equal(
	    db.ops->put(db.ctx, CA_T_META, span_of(long_key, CA_DB_KEY_MAX + 1),
		SPAN_EMPTY, &err),
	    E_INTERNAL);
}

TEST(a_borrowed_value_may_be_put_again)
{
	struct span val;
	struct ca_db db;
	uint8_t key[4];

	store_state_db(s, &db);
	MUST(db.ops->put(db.ctx, CA_T_META, span_str("a"),
	    span_str("a value that moves"), &err));
	for (uint32_t i = 0; i < 500; i++) {
		MUST(db.ops->get(db.ctx, CA_T_META, span_str("a"), &val, &err));
		put_u32be(key, 500 - i);
		MUST(
		    db.ops->put(db.ctx, CA_T_META, span_of(key, 4), val, &err));
	}
	for (uint32_t i = 1; i <= 500; i++) {
		put_u32be(key, i);
		MUST(db.ops->get(
		    db.ctx, CA_T_META, span_of(key, 4), &val, &err));
		assert_true(span_eq_str(val, "a value that moves"));
	}
}

/* ---- Readers ---- */

TEST(a_reader_sees_one_committed_state)
{
	struct store_read *before, *after;
	struct ca_db db, then;

	test_apply(s, 1, 10, 1);
	MUST(store_state_commit(s, &err));
	test_apply(s, 11, 20, 1);
	MUST(store_read_begin(s, &before, &db, &err));
	assert_int_equal(store_read_applied(before), 10);
	MUST(test_check_rows(db, 10, &err));
	MUST(store_state_commit(s, &err));
	MUST(store_read_begin(s, &after, &then, &err));
	assert_int_equal(store_read_applied(after), 20);
	MUST(test_check_rows(then, 20, &err));
	MUST(test_check_rows(db, 10, &err));
	assert_int_equal(
	    db.ops->put(db.ctx, CA_T_META, span_str("x"), SPAN_EMPTY, &err),
	    E_INTERNAL);
	assert_int_equal(
	    db.ops->del(db.ctx, CA_T_META, span_str("x"), &err), E_INTERNAL);
	store_read_end(before);
	store_read_end(after);
	store_read_end(NULL);
}

struct reading {
	struct store *store;
	bool stop;
	int wrong, reads;
	pthread_mutex_t lock;
};

static bool stopped(struct reading *r)
{
	bool stop;

	pthread_mutex_lock(&r->lock);
	stop = r->stop;
	pthread_mutex_unlock(&r->lock);
	return stop;
}

static void *read_on(void *arg)
{
	struct reading *r = arg;
	struct store_read *read;
	struct ca_db db;
	int wrong = 0, reads = 0;

	do {
		if (store_read_begin(r->store, &read, &db, &err) != E_OK) {
			wrong++;
			continue;
		}
		if (test_check_rows(db, store_read_applied(read), &err) != E_OK)
			wrong++;
		store_read_end(read);
		reads++;
	} while (!stopped(r));
	pthread_mutex_lock(&r->lock);
	r->wrong += wrong;
	r->reads += reads;
	pthread_mutex_unlock(&r->lock);
	return NULL;
}

/* Readers on other threads, while the state grows and is then replaced. */
TEST(readers_on_threads_see_whole_states)
{
	struct reading r = {.store = s, .lock = PTHREAD_MUTEX_INITIALIZER};
	struct raft_snapshot meta = {.index = 500, .term = 2};
	pthread_t threads[3];
	struct ca_db db;

	for (size_t i = 0; i < 3; i++)
		assert_int_equal(
		    pthread_create(&threads[i], NULL, read_on, &r), 0);
	for (uint64_t i = 1; i <= 50; i++) {
		test_apply(s, i * 2 - 1, i * 2, 1);
		MUST(store_state_commit(s, &err));
	}
	MUST(store_install_begin(s, &err));
	MUST(store_install_db(s, &db, &err));
	for (uint64_t i = 1; i <= 500; i++)
		MUST(test_put_rows(db, i, &err));
	MUST(store_install_finish(s, &meta, NULL, &err));
	test_apply(s, 501, 510, 2);
	MUST(store_state_commit(s, &err));
	pthread_mutex_lock(&r.lock);
	r.stop = true;
	pthread_mutex_unlock(&r.lock);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(pthread_join(threads[i], NULL), 0);
	assert_int_equal(r.wrong, 0);
	assert_true(r.reads >= 3);
}

/* ---- Whose directory it is ---- */

TEST(a_directory_belongs_to_one_node)
{
	static const struct {
		const char *why;
		uint64_t node;
		uint8_t domain;
		const char *says;
	} rows[] = {
	    {"itself", 3, 'd', NULL},
	    {"another node", 4, 'd', "belongs to node 3"},
	    {"another trust domain", 3, 'e', "belongs to node 3"},
	};
	struct store_identity id = {.trust_domain = "d", .node_id = 3}, got;

	assert_int_equal(store_identity(s, &got, &err), E_NOTFOUND);
	MUST(store_bind(s, &id, &err));
	shut();
	for (size_t i = 0; i < ROWS(rows); i++) {
		s = test_open();
		MUST(store_identity(s, &got, &err));
		assert_memory_equal(&got, &id, sizeof(id));
		got.node_id = rows[i].node;
		got.trust_domain[0] = rows[i].domain;
		REFUSED(store_bind(s, &got, &err), E_CONFLICT, rows[i].says);
		shut();
	}
}

TEST(parts_of_two_nodes_are_refused)
{
	struct store_identity id = {.trust_domain = "d"};

	for (id.node_id = 1; id.node_id <= 2; id.node_id++) {
		reopen();
		MUST(store_bind(s, &id, &err));
		shut();
		if (id.node_id == 1) {
			char kept[PATH_MAX + 64];

			snprintf(kept, sizeof(kept), "%s/kept", test_dir);
			assert_int_equal(rename(test_path("state"), kept), 0);
			scratch_remove(test_path("raft"));
			scratch_remove(test_path("store.lock"));
		}
	}
	{
		char state_dir[PATH_MAX + 64];

		snprintf(state_dir, sizeof(state_dir), "%s/state", test_dir);
		scratch_remove(state_dir);
		assert_int_equal(rename(test_path("kept"), state_dir), 0);
	}
	REFUSED(test_try_open(&s, &err), E_CONFLICT, "raft/ belongs to node 2");
	assert_non_null(strstr(err.text, "state/ to node 1"));
}

/* A raft id is never used twice: its votes are in the log that is gone. */
TEST(a_node_that_lost_its_log_does_not_start)
{
	static const char *const gone[][2] = {
	    {"raft", "raft"}, {"raft", "state"}};
	struct store_identity id = {.trust_domain = "d", .node_id = 3};

	for (size_t i = 0; i < 2; i++) {
		reopen();
		MUST(store_bind(s, &id, &err));
		shut();
		scratch_remove(test_path(gone[i][0]));
		scratch_remove(test_path(gone[i][1]));
		REFUSED(test_try_open(&s, &err), E_CORRUPT, "raft/ was lost");
		scratch_remove(test_dir);
	}
}

TEST(the_default_map_can_be_had)
{
	struct store_config c = {.dir = test_dir};

	forget();
	MUST(store_open(&s, &c, &err));
	test_apply(s, 1, 10, 1);
	MUST(store_state_commit(s, &err));
}

TEST(one_process_at_a_time)
{
	struct store *second;

	REFUSED(test_try_open(&second, &err), E_CONFLICT,
	    "in use by another process");
	reopen();
}

TEST(bootstrap_writes_the_first_entries_once)
{
	struct store_config c = test_config();
	struct store_identity id = {.trust_domain = "d", .node_id = 1}, got;
	struct raft_entry entries[2] = {test_entry(1, 1), test_entry(2, 1)};
	struct raft_hard_state hs = {.term = 1, .vote = 1, .commit = 2};
	struct raft_conf_state cs;
	struct raft_storage st;

	forget();
	MUST(store_bootstrap(&c, &id, &hs, entries, 2, &err));
	assert_int_equal(
	    store_bootstrap(&c, &id, &hs, entries, 2, &err), E_EXISTS);
	s = test_open();
	MUST(store_identity(s, &got, &err));
	assert_int_equal(store_applied(s), 0);
	assert_int_equal(test_read(s, 1, 3, 1), 0);
	store_raft_storage(s, &st);
	assert_int_equal(st.initial_state(st.ctx, &hs, &cs), RAFT_OK);
	assert_int_equal(hs.commit, 2);
}

/* ---- What cannot be opened ---- */

static void write_file(const char *path, const char *text)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	for (int i = 0; i < 2000; i++)
		fputs(text, f);
	assert_int_equal(fclose(f), 0);
}

TEST(what_is_not_a_database_is_noticed)
{
	shut();
	write_file(test_path("state/data.mdb"), "not a database ");
	reopen();
	shut();
	assert_true(test_exists("state.damaged"));
	write_file(test_path("raft/data.mdb"), "not a database ");
	REFUSED(test_try_open(&s, &err), E_CORRUPT, "is not a meta page");
	assert_non_null(
	    strstr(err.text, "remove this node and join a new one"));
}

TEST(a_file_that_was_cut_is_refused)
{
	for (uint64_t i = 1; i < 400; i += 100)
		test_append(s, i, i + 99, 1);
	shut();
	assert_int_equal(truncate(test_path("raft/data.mdb"), 3 * 4096), 0);
	assert_int_equal(test_try_open(&s, &err), E_CORRUPT);
}

TEST(the_two_folders_cannot_be_exchanged)
{
	char a[PATH_MAX + 64], b[PATH_MAX + 64], c[PATH_MAX + 64];

	shut();
	snprintf(a, sizeof(a), "%s/raft", test_dir);
	snprintf(b, sizeof(b), "%s/state", test_dir);
	snprintf(c, sizeof(c), "%s/between", test_dir);
	assert_int_equal(rename(a, c), 0);
	assert_int_equal(rename(b, a), 0);
	assert_int_equal(rename(c, b), 0);
	REFUSED(test_try_open(&s, &err), E_CORRUPT,
	    "does not contain what its name indicates");
}

TEST(a_newer_format_is_not_touched)
{
	/* CRC-32C of "format", u32 2, u8 1; then these bytes. */
	static uint8_t row[9] = {0, 0, 0, 0, 0, 0, 0, 2, 1};
	MDB_env *env;
	MDB_txn *txn;
	MDB_dbi meta;
	MDB_val key = {.mv_size = 6, .mv_data = (void *)"format"},
		val = {.mv_size = sizeof(row), .mv_data = row};

	shut();
	put_u32be(row, crc32c(crc32c(0, "format", 6), row + 4, 5));
	assert_int_equal(mdb_env_create(&env), 0);
	assert_int_equal(mdb_env_set_maxdbs(env, 2), 0);
	assert_int_equal(mdb_env_open(env, test_path("raft"), 0, 0600), 0);
	assert_int_equal(mdb_txn_begin(env, NULL, 0, &txn), 0);
	assert_int_equal(mdb_dbi_open(txn, "meta", 0, &meta), 0);
	assert_int_equal(mdb_put(txn, meta, &key, &val, 0), 0);
	assert_int_equal(mdb_txn_commit(txn), 0);
	mdb_env_close(env);
	REFUSED(
	    test_try_open(&s, &err), E_UNSUPPORTED, "install a newer quorated");
}

TEST(a_folder_of_another_user_is_refused)
{
	int status;
	pid_t child;

	shut();
	if (getuid() != 0)
		skip();
	assert_int_equal(chmod(test_dir, 0755), 0);
	child = fork();
	if (child == 0) {
		if (setuid(65534) != 0)
			_exit(2);
		_exit(test_try_open(&s, &err) == E_DENIED ? 0 : 1);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

/* ---- Space ---- */

TEST(space_below_the_reserve_is_refused_before_a_write)
{
	struct store_config c = test_config();
	uint64_t have;

	forget();
	c.reserve = 32ULL << 20;
	MUST(store_open(&s, &c, &err));
	MUST(store_space(s, &have, &err));
	assert_true(have <= TEST_MAP);
	assert_true(have > (48ULL << 20));
	MUST(store_space_check(s, 1, &err));
	shut();
	c.reserve = TEST_MAP + (1 << 20); /* its half is there */
	MUST(store_open(&s, &c, &err));
	REFUSED(store_space_check(s, 1, &err), E_EXHAUSTED,
	    "reserve: raise store.map_size");
	MUST(store_space_check(s, 2, &err));
	shut();
	c.reserve = UINT64_MAX;
	MUST(store_open(&s, &c, &err));
	assert_int_equal(store_space_check(s, 2, &err), E_EXHAUSTED);
}

TEST(a_full_map_is_an_error_and_changes_nothing)
{
	static uint8_t big[100000];
	struct store_config c = test_config();
	struct raft_entry entry = {
	    .term = 1, .data = {.p = big, .len = sizeof(big)}};
	uint64_t last;
	enum code rc;

	forget();
	c.map_size = 2 << 20;
	MUST(store_open(&s, &c, &err));
	do {
		entry.index = store_last_index(s) + 1;
		rc = store_append(s, NULL, &entry, 1, &err);
	} while (rc == E_OK && entry.index < 100);
	assert_int_equal(rc, E_IO);
	assert_non_null(strstr(err.text, "raise store.map_size"));
	last = store_last_index(s);
	assert_int_equal(last, entry.index - 1);
	shut();
	c.map_size = 8 << 20;
	MUST(store_open(&s, &c, &err));
	assert_int_equal(store_last_index(s), last);
	entry.index = last + 1;
	MUST(store_append(s, NULL, &entry, 1, &err));
}

TEST(a_cut_log_gives_its_space_back)
{
	struct stat st;
	off_t early = 0;

	for (uint64_t i = 1; i <= 200; i++) {
		test_apply(s, i * 50 - 49, i * 50, 1);
		MUST(store_state_commit(s, &err));
		MUST(store_compact(s, i * 50, &err));
		assert_int_equal(stat(test_path("raft/data.mdb"), &st), 0);
		if (i == 20)
			early = st.st_size;
	}
	assert_true(st.st_size <= 2 * early);
}

/* Rows that are written again and again: the same pages serve, as long as
 * nobody reads what was; and again once they have ended. */
static off_t rewrite(uint64_t *index, int turns)
{
	uint8_t key[8] = {0}, val[2000] = {0};
	struct stat st;
	struct ca_db db;

	store_state_db(s, &db);
	for (int i = 0; i < turns; i++) {
		++*index;
		test_append(s, *index, *index, 1);
		for (uint8_t k = 0; k < 50; k++) {
			key[7] = k;
			val[0]++;
			MUST(db.ops->put(db.ctx, CA_T_NODE, span_of(key, 8),
			    span_of(val, sizeof(val)), &err));
		}
		MUST(store_state_set_applied(s, *index, 1, NULL, &err));
		MUST(store_state_commit(s, &err));
	}
	assert_int_equal(stat(test_path("state/data.mdb"), &st), 0);
	return st.st_size;
}

TEST(pages_are_used_again_once_no_reader_sees_them)
{
	struct store_read *r;
	struct ca_db db;
	uint64_t index = 0;
	off_t alone, with_short, with_long;

	alone = rewrite(&index, 20);
	assert_int_equal(store_oldest_read_ms(s), 0);
	for (int i = 0; i < 100; i++) {
		MUST(store_read_begin(s, &r, &db, &err));
		with_short = rewrite(&index, 1);
		store_read_end(r);
	}
	assert_true(with_short < 2 * alone);
	MUST(store_read_begin(s, &r, &db, &err));
	with_long = rewrite(&index, 100);
	assert_true(with_long > 5 * with_short); /* what a long one costs */
	assert_true(store_oldest_read_ms(s) > 0);
	store_read_end(r);
	assert_int_equal(store_oldest_read_ms(s), 0);
	assert_true(rewrite(&index, 300) <= with_long + with_long / 10);
}

TEST(dead_readers_are_cleared)
{
	unsigned freed = 99;

	MUST(store_reader_check(s, &freed, &err));
	assert_int_equal(freed, 0);
}
