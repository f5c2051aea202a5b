/* integrity.c -- Checks the whole state.  Without a summary, a start does that
 * on all cores and serves nothing until it is done.  With one, a thread does it
 * while the node serves: the store then checks whatever is used before the
 * thread has come to it (store/summary.h). */
#include "node/core/node.h"
#include "node/recovery/integrity.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/cores.h"
#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"
#include "base/thread.h"
#include "store/summary.h"

#define THREADS_MAX 16
/* Pages that the check can see are not reused, so writes grow the file. */
#define GROWTH_MAX (256U << 20)
#define RETRY_MS 600000
#define WATCH_MS 100

/* ---- At start-up ---- */

struct checking {
	struct store *store;
	struct ca_check *check;
	atomic_size_t next; /* part that nobody has taken */
	pthread_mutex_t lock;
	enum code rc; /* the first that is not E_OK */
	struct err why;
};

static void note_failure(struct checking *c, enum code rc, const struct err *e)
{
	/* The others need not go on. */
	atomic_store(&c->next, ca_check_parts(c->check));
	pthread_mutex_lock(&c->lock);
	if (c->rc == E_OK) {
		c->rc = rc;
		c->why = *e;
	}
	pthread_mutex_unlock(&c->lock);
}

static void *take_parts(void *arg)
{
	struct checking *c = arg;
	size_t part, n = ca_check_parts(c->check);
	struct store_read *read;
	struct err e = {0};
	struct ca_db db;
	enum code rc = store_read_begin(c->store, &read, &db, &e);

	while (rc == E_OK && (part = atomic_fetch_add(&c->next, 1)) < n)
		rc = ca_check_part(c->check, part, db, &e);
	store_read_end(read);
	if (rc != E_OK)
		note_failure(c, rc, &e);
	return NULL;
}

static void run_parts(struct checking *c)
{
	long cores = cores_usable();
	pthread_t threads[THREADS_MAX];
	struct err e = {0};
	enum code rc;
	int n = 0;

	while (n < THREADS_MAX && n + 1 < cores &&
	       pthread_create(&threads[n], NULL, take_parts, c) == 0)
		n++;
	if ((rc = store_summary_build(c->store, &e)) != E_OK)
		note_failure(c, rc, &e);
	take_parts(c);
	while (n > 0)
		pthread_join(threads[--n], NULL);
}

static enum code check_now(struct node *n, struct err *e)
{
	struct checking c = {.store = n->store};
	struct store_read *read;
	struct ca_db db;
	enum code rc = store_read_begin(n->store, &read, &db, e);

	if (rc != E_OK)
		return rc;
	rc = ca_check_begin(&c.check, db, e);
	if (rc == E_OK) {
		pthread_mutex_init(&c.lock, NULL);
		run_parts(&c);
		pthread_mutex_destroy(&c.lock);
		rc = c.rc == E_OK ? ca_check_end(c.check, db, n->crypto, e)
				  : err_set(e, c.rc, "%s", c.why.text);
		ca_check_free(c.check);
	}
	store_read_end(read);
	if (rc == E_OK)
		store_summary_checked(n->store);
	return rc;
}

/* ---- In the background ---- */

struct integrity {
	struct store *store;
	pthread_t thread;
	bool running; /* the thread is not joined yet */
	atomic_bool cancel, ended;
	enum code rc; /* the thread's, until it has ended */
	struct err why;
	struct ca_db db;    /* the thread's */
	uint64_t next_ms;   /* of the next attempt, or the next look at it */
	uint64_t had_bytes; /* the file, when the long transactions began */
};

/* The thread's tables, which fail once the check is canceled. */

struct scanning {
	struct integrity *check;
	ca_row_fn *fn;
	void *arg;
};

static enum code may_go_on(struct integrity *c, struct err *e)
{
	return atomic_load(&c->cancel)
		   ? err_set(e, E_UNAVAILABLE, "the check was canceled")
		   : E_OK;
}

static enum code get_row(
    void *db, enum ca_table t, struct span key, struct span *val, struct err *e)
{
	struct integrity *c = db;
	enum code rc = may_go_on(c, e);

	return rc == E_OK ? c->db.ops->get(c->db.ctx, t, key, val, e) : rc;
}

static enum code seek_row(void *db, enum ca_table t, struct span from,
    bool after, struct span *key, struct span *val, struct err *e)
{
	struct integrity *c = db;
	enum code rc = may_go_on(c, e);

	return rc == E_OK
		   ? c->db.ops->seek(c->db.ctx, t, from, after, key, val, e)
		   : rc;
}

static enum code pass_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	const struct scanning *s = arg;
	enum code rc = may_go_on(s->check, e);

	return rc == E_OK ? s->fn(s->arg, t, key, val, e) : rc;
}

static enum code scan_rows(void *db, enum ca_table t, struct span from,
    ca_row_fn *fn, void *arg, struct err *e)
{
	struct integrity *c = db;
	struct scanning s = {c, fn, arg};

	return c->db.ops->scan(c->db.ctx, t, from, pass_row, &s, e);
}

static enum code check_rows(struct integrity *c, struct err *e)
{
	static const struct ca_db_ops ops = {
	    .get = get_row, .seek = seek_row, .scan = scan_rows};
	struct store_read *read;
	enum code rc = store_read_begin(c->store, &read, &c->db, e);

	if (rc == E_OK)
		rc = ca_check((struct ca_db){&ops, c}, pki_ca_crypto(), e);
	store_read_end(read);
	return rc;
}

static void *check_main(void *arg)
{
	struct integrity *c = arg;

	c->rc = store_check_ranges(c->store, &c->cancel, &c->why);
	if (c->rc == E_OK)
		c->rc = store_check_pages(c->store, &c->cancel, &c->why);
	if (c->rc == E_OK)
		c->rc = check_rows(c, &c->why);
	atomic_store(&c->ended, true);
	return NULL;
}

static void postpone(struct integrity *c, const char *why)
{
	c->next_ms = clock_mono_ms() + RETRY_MS;
	log_event(EV_data_check_postponed, "why=\"%s\"", why);
}

static void begin(struct integrity *c)
{
	atomic_store(&c->cancel, false);
	atomic_store(&c->ended, false);
	c->why = (struct err){0};
	c->had_bytes = store_state_bytes(c->store);
	c->running = thread_start(&c->thread, check_main, c, &c->why) == E_OK;
	if (!c->running)
		postpone(c, c->why.text);
}

static void watch(struct node *n, struct integrity *c)
{
	uint64_t unchecked = store_unchecked_bytes(n->store);
	uint64_t bytes = store_state_bytes(n->store);

	c->next_ms = clock_mono_ms() + WATCH_MS;
	metric_set(M_data_unverified, unchecked);
	if (unchecked > 0)
		c->had_bytes = bytes;
	if (bytes > c->had_bytes + (n->space.low ? 0 : GROWTH_MAX))
		atomic_store(&c->cancel, true);
}

/* Only damage is an error. */
static enum code join(struct integrity *c, struct err *e)
{
	pthread_join(c->thread, NULL);
	c->running = false;
	if (c->rc != E_CORRUPT)
		return E_OK;
	return err_set(e, E_CORRUPT,
	    "the data check found damage: restart the node, which fetches what "
	    "it can from its peers (docs/runbooks/corruption.md); found: %s",
	    c->why.text);
}

static void forget(struct node *n)
{
	free(n->integrity);
	n->integrity = NULL;
	metric_set(M_data_check_running, 0);
}

enum code integrity_check(struct node *n, struct err *e)
{
	if (!store_summary_used(n->store))
		return check_now(n, e);
	if ((n->integrity = calloc(1, sizeof(*n->integrity))) == NULL)
		return err_nomem(e);
	n->integrity->store = n->store;
	metric_set(M_data_check_running, 1);
	metric_set(M_data_unverified, store_unchecked_bytes(n->store));
	log_event(EV_data_check_started, "bytes=%llu",
	    (unsigned long long)store_unchecked_bytes(n->store));
	return E_OK;
}

enum code integrity_run(struct node *n, struct err *e)
{
	struct integrity *c = n->integrity;
	enum code rc;

	if (c == NULL)
		return E_OK;
	if (!c->running || !atomic_load(&c->ended)) {
		if (clock_mono_ms() >= c->next_ms && c->running)
			watch(n, c);
		else if (clock_mono_ms() >= c->next_ms)
			begin(c);
		return E_OK;
	}
	if ((rc = join(c, e)) != E_OK)
		return rc;
	metric_set(M_data_unverified, store_unchecked_bytes(n->store));
	if (c->rc != E_OK) {
		postpone(c, atomic_load(&c->cancel)
				? "writes grow state/ too much while it runs"
				: c->why.text);
		return E_OK;
	}
	store_summary_checked(n->store);
	log_event(EV_data_checked, "ms=%llu",
	    (unsigned long long)(clock_mono_ms() - n->started_ms));
	forget(n);
	return E_OK;
}

const char *integrity_state(const struct node *n)
{
	const struct integrity *c = n->integrity;

	if (c == NULL)
		return "done";
	return c->running || c->next_ms == 0 ? "running" : "postponed";
}

enum code integrity_stop(struct node *n, struct err *e)
{
	struct err why = {0};
	enum code rc = E_OK;

	if (n->integrity != NULL && n->integrity->running) {
		atomic_store(&n->integrity->cancel, true);
		rc = join(n->integrity, e);
	}
	forget(n);
	if (rc == E_OK && store_summary_write(n->store, &why) != E_OK) {
		log_event(EV_summary_not_kept, "why=\"%s\"", why.text);
		store_summary_discard(n->store);
	}
	return rc;
}

void integrity_fail(struct node *n)
{
	if (n->store != NULL)
		store_summary_discard(n->store);
}
