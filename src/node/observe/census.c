#include "node/observe/census.h"

#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "base/thread.h"
#include "json/json.h"
#include "node/core/node.h"
#include "node/observe/census_reading.h"
#include "verdict/refusals.h"

#define UNWRITTEN_PAUSE_MS 20
#define IDLE_MS 60000
/* After a round, the thread rests so many times as long. */
#define REST_TIMES 10
#define REST_MAX_MS 3000
/* It reads everything again, for what has expired or was revoked, after so many
 * times as long as that took. */
#define REREAD_TIMES 50

struct census {
	struct node *n;
	atomic_bool stop;
	platform_semaphore wake;
	pthread_mutex_t lock; /* of the rest */
	pthread_t thread;
	bool runs;
	json_t *wanted;       /* the newest refusals that were asked about */
	uint64_t wanted_from; /* the log had them at that index */
	uint64_t asked, answered; /* count the questions */
	json_t *found;            /* for `wanted`; NULL: not known */
	struct err why;           /* if it is not, and an error is the cause */
};

/* ---- The thread ---- */

struct rounds {
	struct census_reading *reading; /* may be NULL */
	json_t *refusals;               /* of that */
	uint64_t reread_ms;
};

/* *out is NULL if the written state ends before that index. */
static enum code count(struct census *c, struct rounds *r, json_t *refusals,
    uint64_t from, json_t **out, struct err *e)
{
	uint64_t began_ms = clock_mono_ms();
	bool anew =
	    r->reading == NULL || !json_equal(r->refusals, refusals) ||
	    (census_reading_has_any(r->reading) && began_ms >= r->reread_ms);
	enum code rc;

	if (anew) {
		census_reading_free(r->reading);
		json_decref(r->refusals);
		r->refusals = json_incref(refusals);
		r->reading = census_reading_new(c->n, refusals, &c->stop);
	}
	rc = r->reading != NULL ? census_reading_go_on(r->reading, e)
				: err_nomem(e);
	if (anew)
		r->reread_ms =
		    began_ms + (clock_mono_ms() - began_ms) * REREAD_TIMES;
	if (rc == E_OK && census_reading_upto(r->reading) >= from &&
	    (*out = census_reading_json(r->reading)) == NULL)
		rc = err_nomem(e);
	if (rc != E_OK) {
		census_reading_free(r->reading);
		r->reading = NULL;
	}
	return rc;
}

/* False: the questions are still open. */
static bool answer(struct census *c, struct rounds *r)
{
	json_auto_t *refusals = NULL, *found = NULL;
	struct err e = {0};
	uint64_t asked, from;
	bool done;

	pthread_mutex_lock(&c->lock);
	refusals = json_deep_copy(c->wanted);
	from = c->wanted_from;
	asked = c->asked;
	done = asked == c->answered;
	pthread_mutex_unlock(&c->lock);
	if (done)
		return true;
	done = count(c, r, refusals, from, &found, &e) != E_OK || found != NULL;
	pthread_mutex_lock(&c->lock);
	if (done && json_equal(refusals, c->wanted)) {
		json_decref(c->found);
		c->found = json_incref(found);
		c->why = e;
		c->answered = asked;
	}
	pthread_mutex_unlock(&c->lock);
	return done;
}

static void rest(struct census *c, uint64_t ms)
{
	uint64_t until_ms = clock_mono_ms() + ms, now_ms;

	while (!atomic_load(&c->stop) && (now_ms = clock_mono_ms()) < until_ms)
		thread_pause(&c->wake, (unsigned)(until_ms - now_ms));
}

static bool has_question(struct census *c)
{
	bool open;

	pthread_mutex_lock(&c->lock);
	open = c->asked != c->answered;
	pthread_mutex_unlock(&c->lock);
	return open;
}

static void *census_main(void *arg)
{
	struct census *c = arg;
	struct rounds r = {0};

	while (!atomic_load(&c->stop)) {
		uint64_t began_ms = clock_mono_ms();
		bool done = answer(c, &r);
		uint64_t rest_ms = (clock_mono_ms() - began_ms) * REST_TIMES;

		rest(c, !done                   ? UNWRITTEN_PAUSE_MS
			: rest_ms < REST_MAX_MS ? rest_ms
						: REST_MAX_MS);
		if (!has_question(c) && !atomic_load(&c->stop))
			thread_pause(&c->wake, IDLE_MS);
	}
	census_reading_free(r.reading);
	json_decref(r.refusals);
	return NULL;
}

/* ---- Asking ---- */

/* Under the lock.  A status that was made earlier changes nothing. */
static void ask(struct census *c, json_t *refusals, uint64_t applied)
{
	if (!json_equal(c->wanted, refusals) && applied >= c->wanted_from) {
		json_decref(c->wanted);
		json_decref(c->found);
		c->wanted = json_deep_copy(refusals);
		c->wanted_from = applied;
		c->found = NULL;
		c->why = (struct err){0};
	}
	c->asked++;
	if (!c->runs && !atomic_load(&c->stop))
		c->runs =
		    thread_start(&c->thread, census_main, c, &c->why) == E_OK;
	platform_semaphore_post(&c->wake);
}

/* Under the lock, which it leaves while it waits. */
static void await_answer(struct census *c, unsigned ms)
{
	const struct timespec step = {.tv_nsec = 2000000};
	uint64_t until_ms = clock_mono_ms() + ms, question = c->asked;

	while (
	    c->runs && c->answered < question && clock_mono_ms() < until_ms) {
		pthread_mutex_unlock(&c->lock);
		(void)nanosleep(&step, NULL);
		pthread_mutex_lock(&c->lock);
	}
}

/* NULL: it is not known, and *why may say why. */
static json_t *found_for(struct census *c, json_t *refusals, uint64_t applied,
    unsigned wait_ms, struct err *why)
{
	json_t *found = NULL;

	pthread_mutex_lock(&c->lock);
	if (c->runs || !refusals_are_none(refusals))
		ask(c, refusals, applied);
	if (!refusals_are_none(refusals))
		await_answer(c, wait_ms);
	if (json_equal(c->wanted, refusals)) {
		found = json_deep_copy(c->found);
		*why = c->why;
	}
	pthread_mutex_unlock(&c->lock);
	return found;
}

static json_t *nothing_found(json_t *refusals)
{
	struct census_reading *r = census_reading_new(NULL, refusals, NULL);
	json_t *o = r != NULL ? census_reading_json(r) : NULL;

	census_reading_free(r);
	return o;
}

void census_add(void *ctx, json_t *status, unsigned wait_ms)
{
	const struct node *n = ctx;
	json_auto_t *refusals = refusals_of(status), *found = NULL;
	/* The member `applied` also counts Raft's empty entries. */
	uint64_t applied = (uint64_t)json_integer_value(
	    json_object_get(json_object_get(status, "head"), "index"));
	struct err why = {0};

	if (refusals != NULL)
		found = found_for(n->census, refusals, applied, wait_ms, &why);
	if (found == NULL && refusals != NULL && refusals_are_none(refusals))
		found = nothing_found(refusals);
	if (found != NULL && json_object_update(status, found) == 0)
		return;
	json_set(status, "cut_off", json_null());
	json_set(status, "unrenewed", json_array());
	json_set(status, "cut_off_why",
	    json_span(span_str(why.text[0] != '\0'
				   ? why.text
				   : "it is still reading the certificates")));
}

/* ---- Life ---- */

struct census *census_new(struct node *n)
{
	struct census *c = calloc(1, sizeof(*c));

	if (c == NULL)
		return NULL;
	c->n = n;
	platform_semaphore_init(&c->wake);
	pthread_mutex_init(&c->lock, NULL);
	return c;
}

void census_stop(struct census *c)
{
	bool ran;

	if (c == NULL)
		return;
	pthread_mutex_lock(&c->lock);
	atomic_store(&c->stop, true);
	ran = c->runs;
	c->runs = false;
	pthread_mutex_unlock(&c->lock);
	platform_semaphore_post(&c->wake);
	if (ran)
		pthread_join(c->thread, NULL);
}

void census_free(struct census *c)
{
	if (c == NULL)
		return;
	json_decref(c->wanted);
	json_decref(c->found);
	platform_semaphore_destroy(&c->wake);
	pthread_mutex_destroy(&c->lock);
	free(c);
}
