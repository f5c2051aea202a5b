/* test_summary.c -- After a stop or a crash the state is checked as it is used,
 * and no damage is ever read as data. */
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../power/power.h"
#include "base/crc32c.h"
#include "base/fs.h"
#include "help.h"
#include "store/summary.h"
#include "store/summary_file.h"

#define PAGE 4096
#define KEYS 3000
#define STATE "state/data.mdb"
#define SUMMARY "state.summary"

/* ---- A model: row i has a version, or 0 if it is absent ---- */

static const enum ca_table tables[] = {CA_T_SERIAL, CA_T_REVOKED, CA_T_RECORD};
static uint32_t model[KEYS];
static uint64_t seed;
static const atomic_bool never;

static uint32_t draw(uint32_t below)
{
	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (uint32_t)(seed >> 33) % below;
}

static enum ca_table table_of(size_t i)
{
	return tables[i * 3 / KEYS];
}

static struct span key_of(size_t i, uint8_t key[8])
{
	put_u64be(key, i * 1021);
	return span_of(key, 8);
}

/* Some are larger than a page. */
static struct span value_of(size_t i, uint32_t version)
{
	static _Thread_local uint8_t val[6000];
	size_t len = i % 250 == 0 ? sizeof(val) : 200 + version % 100;

	memset(val, (int)(i + version), len);
	put_u32be(val, version);
	return span_of(val, len);
}

static enum code write_row(struct store *s, size_t i, uint32_t version)
{
	uint8_t key[8];
	struct ca_db db;

	store_state_db(s, &db);
	return version == 0
		   ? db.ops->del(db.ctx, table_of(i), key_of(i, key), &err)
		   : db.ops->put(db.ctx, table_of(i), key_of(i, key),
			 value_of(i, version), &err);
}

static void change(struct store *s, size_t rows)
{
	while (rows-- > 0) {
		size_t i = draw(KEYS);

		model[i] = draw(5) == 0 ? 0 : 1 + draw(1000);
		MUST(write_row(s, i, model[i]));
	}
	MUST(store_state_commit(s, &err));
}

/* Each of these gives what the model has, or E_CORRUPT. */

static enum code get_row(struct ca_db db, size_t i)
{
	uint8_t key[8];
	struct span val;
	enum code rc =
	    db.ops->get(db.ctx, table_of(i), key_of(i, key), &val, NULL);

	if (rc == E_CORRUPT)
		return rc;
	assert_int_equal(rc, model[i] == 0 ? E_NOTFOUND : E_OK);
	assert_true(rc != E_OK || span_eq(val, value_of(i, model[i])));
	return E_OK;
}

static size_t next_in(enum ca_table t, size_t i)
{
	while (i < KEYS && table_of(i) == t && model[i] == 0)
		i++;
	return i < KEYS && table_of(i) == t ? i : KEYS;
}

static enum code seek_row(struct ca_db db, size_t i)
{
	size_t next = next_in(table_of(i), i + 1);
	uint8_t from[8], want[8];
	struct span key, val;
	enum code rc = db.ops->seek(
	    db.ctx, table_of(i), key_of(i, from), true, &key, &val, NULL);

	if (rc == E_CORRUPT)
		return rc;
	assert_int_equal(rc, next == KEYS ? E_NOTFOUND : E_OK);
	assert_true(
	    rc != E_OK || (span_eq(key, key_of(next, want)) &&
			      span_eq(val, value_of(next, model[next]))));
	return E_OK;
}

static enum code expect_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	size_t *at = arg;
	uint8_t want[8];

	(void)e;
	*at = next_in(t, *at);
	assert_true(*at < KEYS && span_eq(key, key_of(*at, want)) &&
		    span_eq(val, value_of(*at, model[*at])));
	++*at;
	return E_OK;
}

static enum code scan_rows(struct ca_db db, size_t i)
{
	uint8_t from[8];
	size_t at = i;
	enum code rc = db.ops->scan(
	    db.ctx, table_of(i), key_of(i, from), expect_row, &at, NULL);

	if (rc == E_CORRUPT)
		return rc;
	assert_int_equal(rc, E_NOTFOUND);
	assert_int_equal(next_in(table_of(i), at), KEYS);
	return E_OK;
}

/* ---- Stops and starts ---- */

static struct store *start_above(uint64_t full_check_max)
{
	struct store_config c = test_config();
	struct store *s;

	c.use_summary = c.has_peers = true;
	c.full_check_max = full_check_max;
	MUST(store_open(&s, &c, &err));
	return s;
}

static struct store *start(void)
{
	return start_above(0);
}

static void stop(struct store *s)
{
	MUST(store_summary_write(s, &err));
	store_close(s);
}

static void all_is_well(struct store *s)
{
	struct ca_db db;

	assert_true(store_summary_used(s));
	MUST(store_check_ranges(s, &never, &err));
	assert_int_equal(store_unchecked_bytes(s), 0);
	MUST(store_check_pages(s, &never, &err));
	store_state_db(s, &db);
	for (size_t i = 0; i < KEYS; i += KEYS / 3)
		MUST(scan_rows(db, i));
	MUST(store_damaged(s, &err));
}

static struct buf state_now, state_old;
static struct buf summary, crash_summary; /* each of state_now */

static void get(const char *name, struct buf *out)
{
	buf_clear(out);
	MUST(fs_read(test_path(name), TEST_MAP, out, &err));
}

static void put(const char *name, const struct buf *b)
{
	MUST(fs_write(test_path(name), buf_span(b), 0600, &err));
}

void before_each(void)
{
	struct store *s;

	test_in_memory();
	test_begin();
	seed = 80;
	memset(model, 0, sizeof(model));
	s = start();
	for (int i = 0; i < 30; i++)
		change(s, 300);
	get(STATE, &state_old);
	store_summary_checked(s);
	for (int i = 0; i < 8; i++)
		change(s, 100);
	get(SUMMARY, &crash_summary);
	stop(s);
	get(STATE, &state_now);
	get(SUMMARY, &summary);
}

void after_each(void)
{
	buf_free(&state_now);
	buf_free(&state_old);
	buf_free(&summary);
	buf_free(&crash_summary);
	test_end();
}

TEST(a_read_checks_only_the_rows_around_it)
{
	struct store *s = start();
	uint64_t all = store_unchecked_bytes(s);
	struct ca_db db;

	assert_true(all > 8ULL * RANGE_BYTES);
	store_state_db(s, &db);
	MUST(get_row(db, KEYS / 2));
	assert_in_range(all - store_unchecked_bytes(s), 1, 6ULL * RANGE_BYTES);
	all_is_well(s);
	store_close(s);
}

static enum code write_and_fail(void *arg, struct err *e)
{
	MUST(write_row(arg, draw(KEYS), draw(2)));
	return err_set(e, E_INVAL, "only tried");
}

TEST(the_sums_follow_writes_through_any_number_of_stops_and_crashes)
{
	struct store *s;

	for (int round = 0; round < 20; round++) {
		s = start();
		assert_true(store_summary_used(s));
		change(s, draw(3)); /* most stops come before all is checked */
		if (round % 5 == 0)
			all_is_well(s);
		REFUSED(store_state_try(s, write_and_fail, s, &err), E_INVAL,
		    "only tried");
		change(s, round % 5 == 0 ? 1000 : 1);
		MUST(write_row(s, draw(KEYS), 7)); /* and never committed */
		if (round % 3 == 0)
			stop(s);
		else
			store_close(s);
	}
	s = start();
	all_is_well(s);
	store_close(s);
}

TEST(the_start_after_an_error_checks_everything_and_makes_new_sums)
{
	struct store *s = start();

	store_summary_discard(s);
	store_close(s);
	s = start();
	assert_false(store_summary_used(s));
	REFUSED(store_summary_write(s, &err), E_UNAVAILABLE, "not known");
	MUST(store_summary_build(s, &err));
	store_summary_checked(s);
	change(s, 50);
	store_close(s);
	s = start();
	all_is_well(s);
	store_close(s);
}

static void is_refused(const struct buf *file)
{
	struct store *s;

	put(SUMMARY, file);
	s = start();
	assert_false(store_summary_used(s));
	assert_false(test_exists(SUMMARY));
	store_close(s);
}

TEST(a_summary_is_void_once_a_program_that_ignores_it_has_written)
{
	struct store *s = test_open(); /* as 1.0 does */

	change(s, 1);
	store_close(s);
	assert_true(test_exists(SUMMARY));
	is_refused(&summary);
	is_refused(&crash_summary);
}

TEST(a_small_state_is_checked_in_full)
{
	struct store *s = start_above(state_now.len);

	assert_false(store_summary_used(s));
	assert_false(test_exists(SUMMARY));
	store_close(s);
}

TEST(a_state_from_a_snapshot_has_sums_too)
{
	const struct raft_snapshot meta = {.index = 9, .term = 1};
	struct store *s = start();
	struct ca_db db;
	uint8_t key[8];

	MUST(store_install_begin(s, &err));
	MUST(store_install_db(s, &db, &err));
	for (size_t i = 0; i < KEYS; i++) {
		model[i] = 3;
		MUST(db.ops->put(
		    db.ctx, table_of(i), key_of(i, key), value_of(i, 3), &err));
	}
	MUST(store_install_finish(s, &meta, NULL, &err));
	change(s, 10);
	store_close(s);
	s = start();
	all_is_well(s);
	store_close(s);
}

TEST(a_canceled_check_says_so)
{
	const atomic_bool now = true;
	struct store *s = start();

	REFUSED(store_check_ranges(s, &now, &err), E_UNAVAILABLE, "canceled");
	REFUSED(store_check_pages(s, &now, &err), E_UNAVAILABLE, "canceled");
	all_is_well(s);
	store_close(s);
}

static void *check_main(void *s)
{
	enum code rc = store_check_ranges(s, &never, NULL);

	for (int i = 0; i < 5 && rc == E_OK; i++)
		rc = store_check_pages(s, &never, NULL);
	return rc == E_OK ? s : NULL;
}

TEST(threads_may_check_while_the_loop_writes)
{
	for (int round = 0; round < 5; round++) {
		struct store *s = start();
		pthread_t threads[2];
		void *ok;

		for (size_t i = 0; i < 2; i++)
			assert_int_equal(
			    pthread_create(&threads[i], NULL, check_main, s),
			    0);
		for (int i = 0; i < 40; i++)
			change(s, 3);
		for (size_t i = 0; i < 2; i++) {
			assert_int_equal(pthread_join(threads[i], &ok), 0);
			assert_non_null(ok);
		}
		all_is_well(s);
		stop(s);
	}
}

/* ---- Damage while the node is stopped ---- */

enum harm { FLIP, FLIP_HEAD, LOSE_ROW, OLD_PAGE, OTHER_PAGE, HARMS };

static void do_harm(enum harm h, size_t page, uint8_t *p)
{
	uint16_t lower;

	memcpy(&lower, p + 12, sizeof(lower));
	lower -= 2;
	if (h == FLIP || h == FLIP_HEAD)
		p[draw(h == FLIP ? PAGE : 40)] ^= (uint8_t)(1U << draw(8));
	else if (h == LOSE_ROW) /* and the page is well formed */
		memcpy(p + 12, &lower, sizeof(lower));
	else if (h == OLD_PAGE && (page + 1) * PAGE <= state_old.len)
		memcpy(p, state_old.p + page * PAGE, PAGE);
	else
		memcpy(p, state_now.p + (page / 2) * PAGE, PAGE);
}

/* As a node does: until something is found damaged. */
static enum code use(struct store *s, enum harm h)
{
	enum code (*const reads[])(struct ca_db, size_t) = {
	    get_row, seek_row, scan_rows};
	enum code rc = E_OK;
	size_t first = draw(KEYS), how = draw(3);
	struct ca_db db;

	store_state_db(s, &db);
	for (size_t n = 0; n < 30 && rc == E_OK && h != LOSE_ROW; n++) {
		size_t i = (first + n) % KEYS;

		model[i] = how == 0 ? 0 : 5;
		rc = write_row(s, i, model[i]);
	}
	for (size_t n = 0; n < KEYS && rc == E_OK; n += how == 2 ? 250 : 1)
		rc = reads[how](db, (first + n) % KEYS);
	return rc == E_OK ? store_check_ranges(s, &never, NULL) : rc;
}

static void harm_each_page(const struct buf *sums)
{
	static uint32_t whole[KEYS];
	size_t found[HARMS] = {0};
	struct buf file = {0};

	memcpy(whole, model, sizeof(model));
	for (size_t n = 0; n < state_now.len / PAGE * 2; n++) {
		enum harm h = (enum harm)draw(HARMS);
		struct store *s;
		struct ca_db db;
		enum code rc;

		buf_clear(&file);
		assert_true(buf_add_span(&file, buf_span(&state_now)));
		do_harm(h, n / 2, file.p + n / 2 * PAGE);
		put(STATE, &file);
		put(SUMMARY, sums);
		memcpy(model, whole, sizeof(model));
		s = start();
		/* If not, test_heal.c has the rest. */
		rc = store_summary_used(s) ? use(s, h) : E_OK;
		if (rc != E_OK) {
			assert_int_equal(rc, E_CORRUPT);
			REFUSED(
			    store_summary_write(s, &err), E_CORRUPT, "corrupt");
			store_state_db(s, &db);
			assert_int_equal(get_row(db, draw(KEYS)), E_CORRUPT);
			found[h]++;
		}
		store_close(s);
	}
	buf_free(&file);
	for (size_t h = 0; h < HARMS; h++)
		assert_true(found[h] > 10);
}

TEST(no_damage_to_any_page_is_read_as_data)
{
	harm_each_page(&summary);
}

TEST(no_damage_to_any_page_is_read_as_data_after_a_crash)
{
	harm_each_page(&crash_summary);
}

TEST(a_cut_file_or_an_older_one_is_not_taken_on_trust)
{
	put(STATE, &state_old);
	is_refused(&summary);
	state_now.len -= PAGE;
	put(STATE, &state_now);
	is_refused(&summary);
	state_now.len /= 2;
	put(STATE, &state_now);
	is_refused(&crash_summary);
}

/* Where in the file the value of a table's first row from that key on lies.
 * LMDB maps the file, and each page begins with its number. */
static size_t offset_of(const struct env *v, MDB_dbi table, struct span key)
{
	MDB_val at = {key.len, (void *)key.p}, val;
	size_t page, in_page;
	MDB_cursor *c;
	MDB_txn *txn;

	MUST(env_begin(v, MDB_RDONLY, &txn, &err));
	assert_int_equal(mdb_cursor_open(txn, table, &c), 0);
	assert_int_equal(mdb_cursor_get(c, &at, &val,
			     key.len > 0 ? MDB_SET_RANGE : MDB_FIRST),
	    0);
	in_page = (uintptr_t)val.mv_data % PAGE;
	memcpy(&page, (uint8_t *)val.mv_data - in_page, sizeof(page));
	mdb_cursor_close(c);
	mdb_txn_abort(txn);
	return page * PAGE + in_page;
}

/* LMDB would overwrite it, even after its rows were checked. */
static void list_as_free(size_t row)
{
	uint8_t key[9] = {(uint8_t)table_of(row)};
	struct store *s = test_open();
	size_t page, list = offset_of(s->state, 0, SPAN_EMPTY);

	assert_int_not_equal(model[row], 0);
	key_of(row, key + 1);
	page = offset_of(s->state, s->state->rows, span_of(key, 9)) / PAGE;
	store_close(s);
	memcpy(state_now.p + list + sizeof(page), &page, sizeof(page));
	put(STATE, &state_now);
}

TEST(a_leaf_on_the_free_list_is_found_at_the_start)
{
	list_as_free(next_in(table_of(1), 1));
	is_refused(&crash_summary);
	assert_true(test_exists("state.damaged"));
}

TEST(a_large_value_on_the_free_list_is_found_before_its_use)
{
	struct store *s;

	list_as_free(250);
	put(SUMMARY, &crash_summary);
	s = start();
	REFUSED(write_row(s, 250, 0), E_CORRUPT, "used twice");
	store_close(s);
}

TEST(clean_stops_do_not_hide_a_large_value_on_the_free_list)
{
	struct store *s;

	list_as_free(250);
	put(SUMMARY, &crash_summary);
	for (int i = 0; i < 4; i++)
		stop(start());
	s = start();
	REFUSED(write_row(s, 250, 0), E_CORRUPT, "used twice");
	store_close(s);
}

TEST(a_named_row_from_another_commit_voids_the_summary)
{
	struct store *s = test_open();
	uint8_t *row = state_now.p + offset_of(s->state, s->state->meta,
					 span_str(META_VOTED));

	store_close(s);
	row[4 + 23] ^= 1; /* the commit index */
	put_u32be(row, crc32c(crc32c(0, META_VOTED, 5), row + 4, 24));
	put(STATE, &state_now);
	is_refused(&crash_summary);
	assert_false(test_exists("state.damaged"));
}

/* ---- Crashes ---- */

TEST(a_summary_whose_deltas_are_gone_is_void)
{
	struct store *s = start();

	change(s, 1);
	store_close(s);
	is_refused(&crash_summary);
}

TEST(the_fourth_start_without_a_finished_check_checks_first)
{
	for (int i = -2; i <= 4; i++) {
		struct store *s = start();

		assert_int_equal(store_summary_used(s), i < 4);
		if (i == 0)
			store_summary_checked(s);
		store_close(s);
	}
}

TEST(ranges_that_pruning_has_emptied_are_joined)
{
	struct store *s = start();
	const struct range_list *l;

	for (size_t i = 500; i < 2500; i++)
		MUST(write_row(s, i, model[i] = 0));
	change(s, 0);
	store_close(s);
	s = start();
	all_is_well(s);
	l = ranges_known(s->state);
	for (size_t i = 0; i + 1 < l->n; i++)
		assert_true(l->v[i].bytes >= RANGE_BYTES / 2);
	store_close(s);
}

TEST(a_growing_state_gets_a_summary_and_keeps_few_deltas)
{
	struct store *s = start_above(state_now.len);
	uint8_t key[8];
	struct ca_db db;
	MDB_stat named;

	MUST(store_summary_build(s, &err));
	store_summary_checked(s);
	assert_false(test_exists(SUMMARY));
	store_state_db(s, &db);
	/* 6 kB each: a summary after 16 MiB, and the next after 32. */
	for (size_t i = 0; i < 5800; i++) {
		MUST(db.ops->put(
		    db.ctx, CA_T_TREE, key_of(i, key), value_of(0, 1), &err));
		if (i % 50 == 0)
			change(s, 0);
	}
	/* One commit with several rows of deltas. */
	for (size_t i = 0; i < 5800; i += 20)
		MUST(db.ops->del(db.ctx, CA_T_TREE, key_of(i, key), &err));
	change(s, 0);
	store_close(s);
	s = start();
	all_is_well(s);
	assert_int_equal(mdb_stat(s->txn, s->state->meta, &named), 0);
	assert_in_range(named.ms_entries, 8, 20);
	store_close(s);
}

static void write_until_cut(struct power *p)
{
	struct store *s;

	seed += p->rng;
	power_watch(p, test_path(STATE), true);
	power_on = p;
	for (s = start();; change(s, 3))
		if (draw(3) == 0)
			summary_save(s);
}

static void cut_and_exit(struct power *p)
{
	power_cut(p);
	_exit(77);
}

TEST(the_summary_holds_after_a_power_cut_at_any_write)
{
	for (uint32_t cut = 1; cut <= 150; cut++) {
		struct power p = {
		    .rng = cut, .cut_in = cut, .on_cut = cut_and_exit};
		struct store *s;
		int status;
		pid_t child = fork();

		if (child == 0)
			write_until_cut(&p);
		assert_int_equal(waitpid(child, &status, 0), child);
		assert_int_equal(WEXITSTATUS(status), 77);
		s = start();
		assert_true(store_summary_used(s));
		MUST(store_check_ranges(s, &never, &err));
		MUST(store_check_pages(s, &never, &err));
		store_summary_checked(s);
		store_close(s);
	}
}

/* ---- The file ---- */

TEST(a_damaged_summary_is_refused_or_still_in_order)
{
	uint8_t fingerprint[SHA256_LEN];
	size_t body = summary.len - 4, taken = 0;
	struct range_list l;

	for (size_t i = 0; i < summary.len; i++) {
		uint8_t bit = (uint8_t)(1U << draw(8));
		uint32_t crc = get_u32be(summary.p + body);

		assert_false(
		    summary_decode(span_of(summary.p, i), fingerprint, &l));
		summary.p[i] ^= bit;
		assert_false(
		    summary_decode(buf_span(&summary), fingerprint, &l));
		put_u32be(summary.p + body, crc32c(0, summary.p, body));
		taken += summary_decode(buf_span(&summary), fingerprint, &l);
		for (size_t j = 1; j < l.n; j++)
			assert_true(memcmp(l.v[j - 1].key, l.v[j].key,
					RANGE_KEY_MAX) <= 0);
		free(l.v);
		summary.p[i] ^= bit;
		put_u32be(summary.p + body, crc);
	}
	assert_in_range(taken, 1, summary.len - 1);
}

TEST(deltas_are_taken_only_whole_and_up_to_the_limit)
{
	struct range two[] = {{.key_len = 0}, {.key = {128}, .key_len = 1}};
	struct range_list l = {two, 2, 2};
	uint64_t sums[2] = {0};
	struct buf row = {0};

	for (size_t n = 1; n <= DELTAS_PER_ROW + 1; n++) {
		const struct range d = {.key = {(uint8_t)draw(256)},
		    .key_len = (uint8_t)(1 + draw(RANGE_KEY_MAX)),
		    .sum = draw(1000) - 500ULL};
		size_t whole = row.len;

		summary_encode_range(&row, &d);
		while (++whole < row.len)
			assert_false(
			    summary_add_deltas(&l, span_of(row.p, whole)));
		two[0].sum = two[1].sum = 0;
		assert_int_equal(summary_add_deltas(&l, buf_span(&row)),
		    n <= DELTAS_PER_ROW);
		sums[d.key[0] / 128] += n <= DELTAS_PER_ROW ? d.sum : 0;
		assert_true(two[0].sum == sums[0] && two[1].sum == sums[1]);
	}
	buf_free(&row);
}
