/* loop.c -- an event loop on a thread of its own, and its mailbox: a queue
 * under a mutex, with an eventfd that wakes the loop. */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/log_event.h"
#include "base/thread.h"
#include "http/server/internal.h"

struct mailbox {
	_Atomic size_t refs;
	pthread_mutex_t lock;
	struct mail *first, **last;
	bool closed;
	int fd;
	struct event *wake;
	struct server *owner;
};

void event_drop(struct event **e)
{
	if (*e != NULL)
		event_free(*e);
	*e = NULL;
}

struct mailbox *mailbox_ref(struct mailbox *b)
{
	atomic_fetch_add(&b->refs, 1);
	return b;
}

void mailbox_unref(struct mailbox *b)
{
	if (b == NULL || atomic_fetch_sub(&b->refs, 1) != 1)
		return;
	if (b->fd >= 0)
		close(b->fd);
	pthread_mutex_destroy(&b->lock);
	free(b);
}

/* All under the lock: the mail may hold the last reference to the mailbox, and
 * its reader frees both. */
void mailbox_post(struct mailbox *b, struct mail *m)
{
	static const uint64_t one = 1;
	bool closed;

	m->next = NULL;
	pthread_mutex_lock(&b->lock);
	closed = b->closed;
	if (!closed) {
		if (b->first == NULL) /* else it is awake, or will be */
			while (write(b->fd, &one, sizeof(one)) < 0 &&
			       errno == EINTR)
				;
		*b->last = m;
		b->last = &m->next;
	}
	pthread_mutex_unlock(&b->lock);
	if (closed)
		m->run(m, NULL);
}

static struct mail *take_all(struct mailbox *b, bool close_it)
{
	struct mail *list;

	pthread_mutex_lock(&b->lock);
	list = b->first;
	b->first = NULL;
	b->last = &b->first;
	b->closed = b->closed || close_it;
	pthread_mutex_unlock(&b->lock);
	return list;
}

static void run_all(struct mail *list, struct server *owner)
{
	while (list != NULL) {
		struct mail *next = list->next;

		list->run(list, owner);
		list = next;
	}
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
	struct mailbox *b = arg;
	uint64_t count;

	(void)what;
	while (read(fd, &count, sizeof(count)) < 0 && errno == EINTR)
		;
	run_all(take_all(b, false), b->owner);
}

static struct mailbox *mailbox_new(
    struct event_base *base, struct server *owner)
{
	struct mailbox *b = calloc(1, sizeof(*b));

	if (b == NULL)
		return NULL;
	atomic_init(&b->refs, 1);
	pthread_mutex_init(&b->lock, NULL);
	b->last = &b->first;
	b->owner = owner;
	b->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (b->fd >= 0)
		b->wake =
		    event_new(base, b->fd, EV_READ | EV_PERSIST, on_wake, b);
	if (b->wake == NULL || event_add(b->wake, NULL) != 0) {
		event_drop(&b->wake);
		mailbox_unref(b);
		return NULL;
	}
	return b;
}

/* libevent would write lines of its own form to stderr. */
static void on_library_message(int severity, const char *text)
{
	(void)severity;
	log_event(EV_library_message, "why=\"%s\"", text);
}

enum code loop_init(struct loop *l, struct server *owner, struct err *e)
{
	*l = (struct loop){0};
	event_set_log_callback(on_library_message);
	l->base = event_base_new();
	if (l->base != NULL)
		l->box = mailbox_new(l->base, owner);
	if (l->box == NULL) {
		loop_free(l);
		return err_set(
		    e, E_IO, "making an event loop: %s", strerror(errno));
	}
	return E_OK;
}

static void *loop_main(void *arg)
{
	struct loop *l = arg;

	event_base_loop(l->base, EVLOOP_NO_EXIT_ON_EMPTY);
	return NULL;
}

enum code loop_run(struct loop *l, struct err *e)
{
	/* No signals there, SIGPIPE among them: a peer that goes away is an
	 * error of write(). */
	enum code rc = thread_start(&l->thread, loop_main, l, e);

	l->running = rc == E_OK;
	return rc;
}

void loop_join(struct loop *l)
{
	if (l->running)
		pthread_join(l->thread, NULL);
	l->running = false;
}

void loop_close(struct loop *l)
{
	if (l->box == NULL)
		return;
	run_all(take_all(l->box, true), NULL);
	event_free(l->box->wake);
	mailbox_unref(l->box);
	l->box = NULL;
}

void loop_free(struct loop *l)
{
	loop_close(l);
	if (l->base != NULL) {
		/* A bufferevent that was freed with a callback due goes with
		 * the next turn. */
		(void)event_base_loop(l->base, EVLOOP_NONBLOCK);
		event_base_free(l->base);
	}
	l->base = NULL;
}
