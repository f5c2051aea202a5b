/* verify.c -- did its issuer sign a record?  Threads find out from when its
 * entry comes, so that apply only has to look.  What they did not get to apply
 * finds out itself: the answer is that of the record and its issuer's
 * certificate, whoever comes to it. */
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/raft/verify.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cores.h"
#include "base/crc32c.h"
#include "base/thread.h"

#define THREADS_MAX 4
#define SLOTS 8192 /* entries that are here and not applied */
#define PROBES 8
/* Bytes; a workload's entry takes 700.  What is larger, apply judges. */
#define RAW_MAX 4096

enum job_state { WAITS, TAKEN, JUDGED, DROPPED /* by apply; still queued */ };

struct job { /* one entry */
	struct job *next;
	enum job_state state;
	struct buf issuer; /* certificate it was judged by; empty: it was not */
	bool holds;
	size_t len;
	uint8_t raw[];
};

struct verifier {
	struct node *n;
	struct job *slots[SLOTS]; /* by their bytes; the loop's own */
	pthread_t threads[THREADS_MAX];
	size_t threads_n;
	/* lock covers these, and the state of each job */
	pthread_mutex_t lock;
	pthread_cond_t wake, judged;
	struct job *queue, **queue_end;
	bool stop;
};

static struct job *job_new(struct span raw)
{
	struct job *j = malloc(sizeof(*j) + raw.len);

	if (j == NULL)
		return NULL;
	*j = (struct job){.len = raw.len};
	memcpy(j->raw, raw.p, raw.len);
	return j;
}

static void job_free(struct job *j)
{
	if (j == NULL)
		return;
	buf_free(&j->issuer);
	free(j);
}

/* ---- Threads ---- */

static void judge(
    struct verifier *v, struct job *j, struct ca_entry *entry, struct buf *work)
{
	struct span raw = span_of(j->raw, j->len);
	struct ca_view *view = node_view(v->n);
	struct wire_memory *mem = NULL;
	const struct ca_issuer *is = NULL;

	if (view != NULL && wire_entry_decode(raw, entry, &mem, NULL) == E_OK &&
	    entry->kind == CA_ISSUE)
		is = ca_view_issuer(view, entry->u.issue.issuer);
	if (is != NULL) {
		j->holds = pki_leaf_signed(&entry->u.issue, is, work);
		if (buf_check(work, NULL) == E_OK)
			buf_add_span(&j->issuer, is->cert);
	}
	wire_free(mem);
	ca_view_unref(view);
}

/* NULL: none waits. */
static struct job *next_job(struct verifier *v)
{
	struct job *j;

	while ((j = v->queue) != NULL) {
		v->queue = j->next;
		if (v->queue == NULL)
			v->queue_end = &v->queue;
		if (j->state == WAITS)
			break;
		job_free(j);
	}
	return j;
}

static void *verify_main(void *arg)
{
	struct verifier *v = arg;
	struct ca_entry *entry = malloc(sizeof(*entry));
	struct buf work = {0};
	struct job *j;

	pthread_mutex_lock(&v->lock);
	while (entry != NULL && !v->stop) {
		if ((j = next_job(v)) == NULL) {
			pthread_cond_wait(&v->wake, &v->lock);
			continue;
		}
		j->state = TAKEN;
		pthread_mutex_unlock(&v->lock);
		judge(v, j, entry, &work);
		pthread_mutex_lock(&v->lock);
		j->state = JUDGED;
		pthread_cond_signal(&v->judged);
	}
	pthread_mutex_unlock(&v->lock);
	buf_free(&work);
	free(entry);
	return NULL;
}

/* ---- The loop ---- */

static bool is_of(const struct job *j, struct span raw)
{
	return j != NULL && span_eq(span_of(j->raw, j->len), raw);
}

/* Where the job of these bytes is, or else may be put; NULL: nowhere. */
static struct job **slot_of(struct verifier *v, struct span raw)
{
	/* Entries that collide on purpose are only left to apply to judge. */
	uint64_t home = crc32c(0, raw.p, raw.len);
	struct job **room = NULL;

	for (uint64_t i = 0; i < PROBES; i++) {
		struct job **at = &v->slots[(home + i) % SLOTS];

		if (is_of(*at, raw))
			return at;
		/* One that was judged may give way: if its entry was refused
		 * for another reason, nobody asks for it. */
		if (room == NULL && (*at == NULL || (*at)->state == JUDGED))
			room = at;
	}
	return room;
}

void verify_expect(struct node *n, struct span raw)
{
	struct verifier *v = n->verifier;
	struct job **at, *j = NULL;

	if (raw.len == 0 || raw.len > RAW_MAX)
		return;
	pthread_mutex_lock(&v->lock);
	at = slot_of(v, raw);
	if (at != NULL && !is_of(*at, raw) && (j = job_new(raw)) != NULL) {
		job_free(*at);
		*at = *v->queue_end = j;
		v->queue_end = &j->next;
	}
	pthread_mutex_unlock(&v->lock);
	/* After the unlock, or the thread would wake only to wait for the lock.
	 */
	if (j != NULL)
		pthread_cond_signal(&v->wake);
}

void verify_own(struct node *n, struct span raw, const struct ca_issuer *is)
{
	struct verifier *v = n->verifier;
	struct job **at, *j = job_new(raw);

	if (j == NULL)
		return;
	j->state = JUDGED;
	j->holds = true;
	buf_add_span(&j->issuer, is->cert);
	pthread_mutex_lock(&v->lock);
	at = slot_of(v, raw);
	if (at != NULL && !is_of(*at, raw)) {
		struct job *old = *at;

		*at = j;
		j = old;
	}
	pthread_mutex_unlock(&v->lock);
	job_free(j);
}

/* The job of these bytes, if a thread has judged it or is about to. */
static struct job *take(struct verifier *v, struct span raw)
{
	struct job **at, *j = NULL;

	pthread_mutex_lock(&v->lock);
	at = slot_of(v, raw);
	if (at != NULL && is_of(*at, raw)) {
		j = *at;
		*at = NULL;
		while (j->state == TAKEN)
			pthread_cond_wait(&v->judged, &v->lock);
		if (j->state == WAITS) {
			j->state = DROPPED;
			j = NULL;
		}
	}
	pthread_mutex_unlock(&v->lock);
	return j;
}

bool verify_leaf(void *ctx, struct span raw, const struct ca_issue *i,
    const struct ca_issuer *issuer, struct buf *work)
{
	struct node *n = ctx;
	struct job *j = take(n->verifier, raw);
	bool holds = j != NULL && j->holds;

	if (j == NULL || !span_eq(buf_span(&j->issuer), issuer->cert))
		holds = pki_leaf_signed(i, issuer, work);
	job_free(j);
	return holds;
}

/* ---- Life ---- */

enum code verify_start(struct node *n, struct err *e)
{
	struct verifier *v = calloc(1, sizeof(*v));
	long cores = cores_usable();
	enum code rc = E_OK;

	if (v == NULL)
		return err_nomem(e);
	n->verifier = v;
	v->n = n;
	v->queue_end = &v->queue;
	pthread_mutex_init(&v->lock, NULL);
	pthread_cond_init(&v->wake, NULL);
	pthread_cond_init(&v->judged, NULL);
	do
		rc = thread_start(&v->threads[v->threads_n], verify_main, v, e);
	while (rc == E_OK && ++v->threads_n < THREADS_MAX &&
	       (long)v->threads_n < cores / 2);
	return rc;
}

void verify_stop(struct node *n)
{
	struct verifier *v = n->verifier;

	if (v == NULL)
		return;
	pthread_mutex_lock(&v->lock);
	v->stop = true;
	pthread_cond_broadcast(&v->wake);
	pthread_mutex_unlock(&v->lock);
	for (size_t i = 0; i < v->threads_n; i++)
		pthread_join(v->threads[i], NULL);
	for (struct job *j = v->queue, *next; j != NULL; j = next) {
		next = j->next;
		if (j->state == DROPPED)
			job_free(j);
	}
	for (size_t i = 0; i < SLOTS; i++)
		job_free(v->slots[i]);
	pthread_cond_destroy(&v->wake);
	pthread_cond_destroy(&v->judged);
	pthread_mutex_destroy(&v->lock);
	free(v);
	n->verifier = NULL;
}
