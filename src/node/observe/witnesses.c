/* witnesses.c -- those whom policy names cosign the log's checkpoints
 * (docs/internals/adr/0048).
 *
 * Each node asks for itself, in rounds: all witnesses at once, about the newest
 * head that a majority signed.  That head is the checkpoint once each has
 * signed it, or has failed for so long that it is an alarm. */
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/raft/heads.h"
#include "node/raft/reads.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/thread.h"
#include "client/witness.h"

#define LOOK_MS 100
#define ROUND_MS 1000 /* and up to as much again: nodes overtake each other */
#define ANSWER_MS 5000
#define BACKOFF_MAX_MS 60000
#define TRIES 3 /* another node has mostly shown it more meanwhile */

struct witness {
	const struct witnesses *all;
	struct log_witness is; /* borrows from the view */
	struct post *post;
	uint64_t size;   /* of the tree that it has, as far as known */
	struct buf line; /* its cosignature of the head; empty: none */
	uint64_t failing_ms,
	    retry_ms; /* since when; 0: it signed the last time */
	struct err why;
};

struct witnesses {
	struct node *n;
	struct errand *errand;
	struct ca_view *view;
	struct ca_signed_head head; /* of this round */
	struct witness each[CA_WITNESSES_MAX];
	size_t each_n;
};

/* ---- One witness, on a thread of its own ---- */

static enum code write_request(
    struct witness *w, struct buf *out, struct err *e)
{
	const struct witnesses *all = w->all;
	struct tlog_proof path = {0};
	struct ca *ca;
	void *token;
	enum code rc = reads_begin(all->n, 0, &ca, &token, e);

	if (rc != E_OK)
		return rc;
	if (w->size > 0)
		rc = tlog_consistency(
		    ca, w->size, all->head.head.tree_size, &path, e);
	reads_end(all->n, token);
	return rc == E_OK ? witness_request(
				out, w->size, &path, all->view, &all->head, e)
			  : rc;
}

static enum code ask_once(struct witness *w, struct err *e)
{
	struct span line = SPAN_EMPTY;
	struct buf body = {0};
	struct post_answer a;
	enum code rc = write_request(w, &body, e);

	if (rc == E_OK)
		rc = post_send(w->post, "text/plain", buf_span(&body), &a, e);
	if (rc == E_OK)
		rc = witness_answer(&a, &w->is.key, w->all->view->trust_domain,
		    &w->all->head.head, &line, &w->size, e);
	if (rc == E_OK && !buf_add_span(&w->line, line))
		rc = err_nomem(e);
	buf_free(&body);
	return rc;
}

static enum code ask(struct witness *w, struct err *e)
{
	struct post_options o = {.url = w->is.url,
	    .below = WITNESS_PATH,
	    .answer_ms = ANSWER_MS,
	    .give_up = &w->all->errand->stop};
	uint64_t size = w->all->head.head.tree_size;
	int tries = 0;
	enum code rc;

	if (w->post == NULL &&
	    (rc = outside_open(w->all->n, &w->post, &o, e)) != E_OK)
		return rc;
	if (w->size > size)
		w->size = 0; /* it may have been set back since */
	do
		rc = ask_once(w, e);
	while (rc == E_STALE && w->size <= size && ++tries < TRIES);
	if (rc == E_OK)
		w->size = size;
	return rc;
}

static void *ask_main(void *arg)
{
	struct witness *w = arg;
	uint64_t began = clock_mono_ms(), wait_ms;

	if (ask(w, &w->why) == E_OK) {
		w->failing_ms = w->retry_ms = 0;
		return NULL;
	}
	if (w->failing_ms == 0)
		w->failing_ms = began;
	wait_ms = (began - w->failing_ms) / 4;
	w->retry_ms = clock_mono_ms() +
		      (wait_ms < BACKOFF_MAX_MS ? wait_ms : BACKOFF_MAX_MS);
	return NULL;
}

/* ---- A round ---- */

static void forget(struct witnesses *all)
{
	for (size_t i = 0; i < all->each_n; i++) {
		post_close(all->each[i].post);
		buf_free(&all->each[i].line);
		all->each[i] = (struct witness){0};
	}
	all->each_n = 0;
}

/* Takes v. */
static enum code take_view(
    struct witnesses *all, struct ca_view *v, struct err *e)
{
	const struct ca_policy *p = &v->policy;
	enum code rc = E_OK;

	if (all->view != NULL && all->view->policy.version != p->version)
		forget(all);
	ca_view_unref(all->view);
	all->view = v;
	all->each_n = p->witnesses_n < CA_WITNESSES_MAX ? p->witnesses_n
							: CA_WITNESSES_MAX;
	for (size_t i = 0; i < all->each_n && rc == E_OK; i++) {
		all->each[i].all = all;
		rc = log_witness_read(p->witnesses[i], &all->each[i].is, e);
	}
	return rc;
}

/* A head is signed some milliseconds before others can read its tree. */
static void take_head(struct witnesses *all, const struct ca_signed_head *s)
{
	bool written = false;
	struct ca *ca;
	void *token;

	if (reads_begin(all->n, 0, &ca, &token, NULL) == E_OK) {
		written = ca_applied(ca) >= s->head.index;
		reads_end(all->n, token);
	}
	if (!written)
		return;
	for (size_t i = 0; i < all->each_n; i++)
		if (s->head.index != all->head.head.index)
			buf_clear(&all->each[i].line);
	all->head = *s;
}

/* False: it was nobody's turn. */
static bool ask_all(struct witnesses *all)
{
	pthread_t threads[CA_WITNESSES_MAX];
	size_t n = 0;

	for (size_t i = 0; i < all->each_n; i++) {
		struct witness *w = &all->each[i];

		if (w->line.len == 0 && clock_mono_ms() >= w->retry_ms &&
		    thread_start(&threads[n], ask_main, w, &w->why) == E_OK)
			n++;
	}
	for (size_t i = 0; i < n; i++)
		pthread_join(threads[i], NULL);
	return n > 0;
}

static void show(const struct witnesses *all)
{
	struct node *n = all->n;

	for (size_t i = 0; i < all->each_n; i++)
		if (all->each[i].line.len == 0 &&
		    clock_mono_ms() - all->each[i].failing_ms <
			ERRAND_PATIENCE_MS)
			return;
	pthread_mutex_lock(&n->shared.lock);
	n->shared.witnessed = all->head;
	buf_clear(&n->shared.cosignatures);
	for (size_t i = 0; i < all->each_n; i++)
		buf_add_span(
		    &n->shared.cosignatures, buf_span(&all->each[i].line));
	pthread_mutex_unlock(&n->shared.lock);
}

/* One that refuses says more than one that is away. */
static enum code fault(const struct witnesses *all, struct err *e)
{
	const struct witness *worst = NULL;
	size_t n = 0;

	for (size_t i = 0; i < all->each_n; i++)
		if (all->each[i].line.len == 0 &&
		    (n++ == 0 || worst->why.code == E_UNAVAILABLE))
			worst = &all->each[i];
	return worst == NULL
		   ? E_OK
		   : err_set(e, E_UNAVAILABLE,
			 "%zu of %zu log witnesses have not cosigned the "
			 "log; %s: %s",
			 n, all->each_n, worst->is.key.name, worst->why.text);
}

static enum code run_round(void *arg, unsigned *pause_ms, struct err *e)
{
	struct witnesses *all = arg;
	struct ca_signed_head newest;
	struct ca_view *v;
	enum code rc;

	*pause_ms = LOOK_MS;
	heads_signed(
	    all->n, &newest); /* first: the view then knows who signed */
	if (atomic_load(&all->errand->stop) || (v = node_view(all->n)) == NULL)
		return E_OK;
	if ((rc = take_view(all, v, e)) != E_OK)
		return rc;
	if (all->each_n == 0)
		all->head = newest;
	else
		take_head(all, &newest);
	if (all->head.head.index == 0)
		return E_OK;
	if (ask_all(all))
		*pause_ms = ROUND_MS + (unsigned)(random_u64() % ROUND_MS);
	show(all);
	return fault(all, e);
}

/* ---- For the node ---- */

void witnesses_checkpoint(
    void *ctx, struct ca_signed_head *out, struct buf *cosignatures)
{
	struct node *n = ctx;

	pthread_mutex_lock(&n->shared.lock);
	if (n->shared.view != NULL && n->shared.view->policy.witnesses_n > 0) {
		*out = n->shared.witnessed;
		buf_add_span(cosignatures, buf_span(&n->shared.cosignatures));
	} else {
		*out = n->shared.signed_head;
	}
	pthread_mutex_unlock(&n->shared.lock);
}

enum code witnesses_start(struct node *n, struct err *e)
{
	struct errand *r = &n->outside.errands[OUTSIDE_WITNESSES];
	struct witnesses *all = calloc(1, sizeof(*all));

	if (all == NULL)
		return err_nomem(e);
	all->n = n;
	all->errand = r;
	n->outside.witnesses = all;
	*r = (struct errand){
	    .run = run_round, .arg = all, .failing = M_log_witness_failing};
	return errand_start(r, e);
}

void witnesses_free(struct witnesses *all)
{
	if (all == NULL)
		return;
	forget(all);
	ca_view_unref(all->view);
	free(all);
}
