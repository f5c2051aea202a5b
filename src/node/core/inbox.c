/* inbox.c -- what other threads want of the loop.
 *
 * shared.lock is held to put a task into the list or to take the whole list,
 * never while one runs.  Tasks run in the order they came.  Who calls and waits
 * (inbox_call) has no time limit: so the loop, or whoever stops it, runs the
 * inbox until the front is drained. */
#include <poll.h>
#include <unistd.h>

#include "node/core/inbox.h"
#include "node/core/node.h"

void inbox_wake(struct node *n)
{
	const uint64_t one = 1;

	/* It fails only where the count is full: then it wakes as well. */
	(void)!write(n->wake_fd, &one, sizeof(one));
}

void node_stop(struct node *n, bool now)
{
	if (atomic_exchange(&n->stop, true) || now)
		atomic_store(&n->stop_now, true);
	inbox_wake(n);
}

void inbox_post(struct node *n, struct task *t)
{
	bool first; /* for the others the loop was woken */

	t->next = NULL;
	pthread_mutex_lock(&n->shared.lock);
	first = n->shared.inbox == NULL;
	*n->shared.inbox_end = t;
	n->shared.inbox_end = &t->next;
	pthread_mutex_unlock(&n->shared.lock);
	if (first)
		inbox_wake(n);
}

bool inbox_wait(struct node *n, int ms)
{
	struct pollfd p = {.fd = n->wake_fd, .events = POLLIN};

	return poll(&p, 1, ms) > 0;
}

void inbox_run(struct node *n)
{
	struct task *t;
	uint64_t count;

	(void)!read(n->wake_fd, &count, sizeof(count));
	pthread_mutex_lock(&n->shared.lock);
	t = n->shared.inbox;
	n->shared.inbox = NULL;
	n->shared.inbox_end = &n->shared.inbox;
	pthread_mutex_unlock(&n->shared.lock);
	while (t != NULL) {
		struct task *next = t->next;

		t->run(n, t);
		t = next;
	}
}

/* ---- Calls ---- */

void inbox_await(sem_t *ended)
{
	while (sem_wait(ended) != 0)
		continue; /* a signal came */
	sem_destroy(ended);
}

struct call {
	struct task task;
	inbox_fn *fn;
	void *arg;
	enum code rc;
	struct err *e;
	sem_t ended;
};

static void call_run(struct node *n, struct task *t)
{
	struct call *c = (struct call *)(void *)t;

	c->rc = c->fn(n, c->arg, c->e);
	sem_post(&c->ended);
}

enum code inbox_call(struct node *n, inbox_fn *fn, void *arg, struct err *e)
{
	struct call c = {.task.run = call_run, .fn = fn, .arg = arg, .e = e};

	sem_init(&c.ended, 0, 0);
	inbox_post(n, &c.task);
	inbox_await(&c.ended);
	return c.rc;
}
