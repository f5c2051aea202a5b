#include "kube/remote.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/thread.h"
#include "kube/kubeconfig.h"
#include "kube/mirror.h"
#include "kube/neighbours.h"

#define READ_MS 2000
#define DOWN_MS 5000   /* a shorter loss of the connection is not reported */
#define ANSWER_MS 5000 /* for the check; questions have their own deadline */

static const struct timeval tick = {.tv_usec = 200000};

struct question {
	STAILQ_ENTRY(question) all;
	struct neighbour *of;
};
STAILQ_HEAD(questions, question);

struct remote {
	struct remote_config c;
	struct event_base *base;
	struct event *wake; /* by wake_fd, and at each tick */
	int wake_fd;
	pthread_t thread;
	bool running;
	pthread_mutex_t lock;
	/* Under the lock: */
	bool stop;
	struct questions questions;
	/* The thread's: */
	struct buf text; /* of the kubeconfig in use */
	struct kubeconfig kubeconfig;
	struct api *api;   /* NULL: there is no usable kubeconfig */
	struct err broken; /* why not */
	struct access_check check;
	uint64_t read_ms; /* when the file is read next */
	uint64_t up_ms;   /* when the connection last stood, or was set up */
};

/* ---- The thread ---- */

static void report_problem(const struct remote *r, const char *problem)
{
	r->c.report(r->c.arg, &(struct access_report){.problem = problem});
}

static void on_checked(void *arg, const struct access_report *report)
{
	const struct remote *r = arg;

	if (r->api != NULL) /* else disconnect has cut the check off */
		r->c.report(r->c.arg, report);
}

static void on_up(void *arg)
{
	struct remote *r = arg;

	r->check.next_ms = 0;
}

static void wipe(struct buf *b)
{
	if (b->len > 0)
		explicit_bzero(b->p, b->len);
	buf_free(b);
}

static void disconnect(struct remote *r)
{
	struct api *api = r->api;

	r->api = NULL;
	api_close(api);
	mirror_tick(r->c.mirrors, NULL);
	access_check_free(&r->check);
	kubeconfig_free(&r->kubeconfig);
	wipe(&r->text);
}

static enum code connect_with(struct remote *r, struct span text, struct err *e)
{
	const struct api_config c = {.base = r->base,
	    .kubeconfig = &r->kubeconfig,
	    .answer_ms = ANSWER_MS,
	    .up = on_up,
	    .arg = r};
	enum code rc = kubeconfig_parse(&r->kubeconfig, text, e);

	if (rc != E_OK)
		return err_wrap(e, rc, "the kubeconfig is refused");
	if (!buf_add_span(&r->text, text))
		return err_nomem(e);
	rc = api_open(&r->api, &c, e);
	r->check = (struct access_check){.api = r->api,
	    .agents = r->c.agents,
	    .agents_n = r->c.agents_n,
	    .demand.misses = r->c.key_misses,
	    .report = on_checked,
	    .arg = r};
	r->up_ms = clock_mono_ms();
	return rc;
}

/* A file that is gone or refused ends the access: operators withdraw it so. */
static void read_kubeconfig(struct remote *r)
{
	struct buf text = {0};
	struct err e = {0};
	enum code rc = fs_read(r->c.kubeconfig, KUBECONFIG_MAX, &text, &e);

	if (rc == E_NOTFOUND)
		err_set(&e, rc, "%s does not exist; create the remote secret",
		    r->c.kubeconfig);
	if (rc != E_OK || r->api == NULL ||
	    !span_eq(buf_span(&text), buf_span(&r->text))) {
		disconnect(r);
		if (rc == E_OK)
			rc = connect_with(r, buf_span(&text), &e);
		r->broken = e;
		report_problem(r, rc == E_OK ? "" : e.text);
	}
	wipe(&text);
}

static void keep_connected(struct remote *r, uint64_t now_ms)
{
	api_tick(r->api);
	mirror_tick(r->c.mirrors, r->api);
	access_check_tick(&r->check, now_ms);
	if (api_is_up(r->api))
		r->up_ms = now_ms;
	else if (now_ms > r->up_ms + DOWN_MS)
		report_problem(r, api_why(r->api));
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
	struct questions asked = STAILQ_HEAD_INITIALIZER(asked);
	struct remote *r = arg;
	struct question *q, *next;
	uint64_t count;
	bool stop;

	(void)what;
	(void)!read(fd, &count, sizeof(count));
	pthread_mutex_lock(&r->lock);
	stop = r->stop;
	STAILQ_CONCAT(&asked, &r->questions);
	pthread_mutex_unlock(&r->lock);
	if (!stop && clock_mono_ms() >= r->read_ms) {
		read_kubeconfig(r);
		r->read_ms = clock_mono_ms() + READ_MS;
	}
	for (q = STAILQ_FIRST(&asked); q != NULL; q = next) {
		next = STAILQ_NEXT(q, all);
		if (r->api != NULL)
			neighbour_ask(q->of, r->api);
		else
			neighbour_fail(q->of, r->broken.text);
		free(q);
	}
	if (stop)
		event_base_loopbreak(r->base);
	else if (r->api != NULL)
		keep_connected(r, clock_mono_ms());
}

static void *remote_main(void *arg)
{
	struct remote *r = arg;

	event_base_loop(r->base, 0);
	disconnect(r);
	return NULL;
}

/* ---- From other threads ---- */

static void wake(const struct remote *r)
{
	static const uint64_t one = 1;

	while (write(r->wake_fd, &one, sizeof(one)) < 0 && errno == EINTR)
		;
}

enum code remote_find(struct remote *r, const struct kube_neighbour *n,
    kube_found_fn *done, void *arg, struct err *e)
{
	struct question *q = calloc(1, sizeof(*q));
	bool late;

	if (q == NULL || (q->of = neighbour_new(n, done, arg)) == NULL) {
		free(q);
		return err_nomem(e);
	}
	pthread_mutex_lock(&r->lock);
	late = r->stop;
	if (!late)
		STAILQ_INSERT_TAIL(&r->questions, q, all);
	pthread_mutex_unlock(&r->lock);
	if (late) {
		neighbour_drop(q->of);
		free(q);
	} else {
		wake(r);
	}
	return E_OK;
}

static enum code open_loop(struct remote *r, struct err *e)
{
	r->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	r->base = event_base_new();
	if (r->wake_fd < 0 || r->base == NULL)
		return err_set(e, E_IO, "cannot create an event loop: %s",
		    strerror(errno));
	r->wake =
	    event_new(r->base, r->wake_fd, EV_READ | EV_PERSIST, on_wake, r);
	return r->wake != NULL && event_add(r->wake, &tick) == 0 ? E_OK
								 : err_nomem(e);
}

enum code remote_start(
    struct remote **out, const struct remote_config *c, struct err *e)
{
	struct remote *r = calloc(1, sizeof(*r));
	enum code rc;

	*out = NULL;
	if (r == NULL)
		return err_nomem(e);
	r->c = *c;
	STAILQ_INIT(&r->questions);
	pthread_mutex_init(&r->lock, NULL);
	rc = open_loop(r, e);
	if (rc == E_OK)
		rc = thread_start(&r->thread, remote_main, r, e);
	r->running = rc == E_OK;
	if (rc == E_OK)
		*out = r;
	else
		remote_free(r);
	return rc;
}

void remote_stop(struct remote *r)
{
	if (r == NULL || !r->running)
		return;
	pthread_mutex_lock(&r->lock);
	r->stop = true;
	pthread_mutex_unlock(&r->lock);
	wake(r);
	pthread_join(r->thread, NULL);
	r->running = false;
}

void remote_free(struct remote *r)
{
	if (r == NULL)
		return;
	remote_stop(r);
	if (r->wake != NULL)
		event_free(r->wake);
	if (r->base != NULL)
		event_base_free(r->base);
	if (r->wake_fd >= 0)
		close(r->wake_fd);
	pthread_mutex_destroy(&r->lock);
	free(r);
}
