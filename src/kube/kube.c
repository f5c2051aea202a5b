/* kube.c -- the thread that keeps in touch with the API server.  Others leave
 * under the lock what they want, and find there how it is. */
#include "kube/kube.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <jansson.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "base/text.h"
#include "base/thread.h"
#include "kube/istiod_tls.h"
#include "kube/mirror.h"
#include "kube/neighbours.h"
#include "kube/objects.h"
#include "kube/others.h"
#include "kube/place.h"
#include "kube/pods.h"
#include "kube/served.h"
#include "kube/token_keys.h"
#include "kube/used.h"
#include "kube/write_check.h"

static const struct timeval tick = {.tv_usec = 200000};

/* What kube_signed was told. */
struct answer {
	struct answer *next;
	void *request;
	struct kube_certificate c;
	struct buf chain;
	char why[300];
};

/* What kube_find asks. */
struct question {
	struct question *next;
	struct neighbour *of;
};

struct kube {
	struct event_base *base;
	struct event *timer, *wake;
	int wake_fd;
	struct api *api;
	struct objects *objects;
	struct served served;
	struct pods *pods;
	struct token_keys_source token_keys;
	struct used identity;
	struct write_check access;
	struct others *others; /* NULL: no Service */
	struct istiod_tls serving;
	struct mirror *mirrors;
	kube_vouches_fn *vouches;
	void *ctx;
	bool running;
	pthread_t thread;
	pthread_mutex_t lock;
	/* Under the lock: */
	struct buf wanted[CONTENTS];
	struct kube_age wanted_age;
	struct buf hosts;        /* for others */
	struct buf serving_body; /* empty: nothing new */
	char serving_ns[64];
	bool serving_withdrawn, serving_needed, serving_written;
	bool stop, has_news;
	struct answer *answers; /* the last one first */
	struct question *questions;
	uint64_t current;
	struct buf lacking[CONTENTS]; /* as of current */
	bool has_crls;                /* those of wanted_age */
	bool is_up, rests, awaits_migration, is_denied;
	char alarm[400], others_alarm[400], serving_alarm[400];
	/* The thread's: */
	struct kube_age age; /* of what objects has */
	bool withheld;       /* the CRLs, at the last turn */
};

/* ---- The thread ---- */

static bool take_news(
    struct kube *k, struct buf out[CONTENTS], struct kube_age *age)
{
	bool has_news, rests;

	pthread_mutex_lock(&k->lock);
	rests = k->rests;
	has_news = k->has_news;
	for (int i = 0; i < CONTENTS && has_news; i++) {
		out[i] = k->wanted[i];
		buf_init(&k->wanted[i]);
	}
	*age = k->wanted_age;
	k->has_news = false;
	if (k->stop)
		event_base_loopbreak(k->base);
	pthread_mutex_unlock(&k->lock);
	objects_rest(k->objects, rests);
	pods_rest(k->pods, rests);
	return has_news;
}

/* Would the mesh's proxies reject an istiod with our certificate? */
static bool withholds_serving(const struct kube *k)
{
	struct span roots;

	return objects_incumbent(k->objects, &roots) &&
	       !k->vouches(k->ctx, roots);
}

static const char *serving_alarm(const struct kube *k)
{
	if (istiod_tls_is_wanted(&k->serving) &&
	    objects_were_restored(k->objects) && withholds_serving(k))
		return OBJECTS_RESTORED;
	return istiod_tls_refusal(&k->serving);
}

static const char *lesser_alarm(const struct kube *k)
{
	if (k->served.why[0] != '\0')
		return k->served.why;
	if (k->identity.why[0] != '\0')
		return k->identity.why;
	if (istiod_tls_alarm(&k->serving)[0] != '\0')
		return istiod_tls_alarm(&k->serving);
	return pods_alarm(k->pods);
}

static bool are_same_crls(const struct kube_age *a, const struct kube_age *b)
{
	return a->crl_index == b->crl_index && a->unlogged == b->unlogged;
}

static void tell(struct kube *k, const struct err *e)
{
	const char *serving = serving_alarm(k);
	char why[400] = "";

	if (e->code != E_OK)
		text_fit(why, sizeof(why), "%s", e->text);
	else if (!objects_alarm(k->objects, why, sizeof(why)))
		snprintf(why, sizeof(why), "%s", lesser_alarm(k));
	if (why[0] == '\0') /* last: it may stay for good, and must hide none */
		objects_refusals(k->objects, why, sizeof(why));
	if (why[0] == '\0')
		text_fit(why, sizeof(why), "%s", write_check_alarm(&k->access));
	metric_set(M_objects_behind, objects_behind(k->objects));
	pthread_mutex_lock(&k->lock);
	snprintf(k->alarm, sizeof(k->alarm), "%s", why);
	snprintf(k->others_alarm, sizeof(k->others_alarm), "%s",
	    k->others != NULL && !k->rests ? others_alarm(k->others) : "");
	snprintf(k->serving_alarm, sizeof(k->serving_alarm), "%s", serving);
	k->awaits_migration =
	    e->code == E_OK && objects_await_migration(k->objects);
	k->is_denied = write_check_is_denied(&k->access) && api_is_up(k->api);
	k->serving_written = k->serving.secret.there;
	k->is_up = api_is_up(k->api);
	/* It did not speak for the CRLs that are only now being written. */
	if (k->withheld && !objects_withhold_crls(k->objects))
		k->current = 0;
	k->withheld = objects_withhold_crls(k->objects);
	if (k->age.index > k->current && objects_are_current(k->objects))
		k->current = k->age.index;
	k->has_crls = k->age.index != 0 &&
		      are_same_crls(&k->age, &k->wanted_age) &&
		      objects_have_crls(k->objects);
	for (enum content i = 0; i < CONTENTS; i++) {
		buf_clear(&k->lacking[i]);
		objects_lacking(k->objects, i, &k->lacking[i]);
	}
	pthread_mutex_unlock(&k->lock);
}

static void take_answers(struct kube *k)
{
	struct answer *a, *next;

	pthread_mutex_lock(&k->lock);
	a = k->answers;
	k->answers = NULL;
	pthread_mutex_unlock(&k->lock);
	for (; a != NULL; a = next) {
		next = a->next;
		a->c.why = a->why;
		a->c.chain = buf_span(&a->chain);
		pods_signed(k->pods, a->request, &a->c);
		buf_free(&a->chain);
		free(a);
	}
}

/* live: else there is no API server to ask any more. */
static void take_questions(struct kube *k, bool live)
{
	struct question *q, *next;

	pthread_mutex_lock(&k->lock);
	q = k->questions;
	k->questions = NULL;
	pthread_mutex_unlock(&k->lock);
	for (; q != NULL; q = next) {
		next = q->next;
		if (live)
			neighbour_ask(q->of, k->api);
		else
			neighbour_drop(q->of);
		free(q);
	}
}

static void turn_others(struct kube *k)
{
	struct buf hosts = {0};
	bool rests, copied;

	if (k->others == NULL)
		return;
	pthread_mutex_lock(&k->lock);
	rests = k->rests;
	copied = buf_add_span(&hosts, buf_span(&k->hosts));
	pthread_mutex_unlock(&k->lock);
	if (!rests && copied &&
	    others_want(k->others, buf_span(&hosts), NULL) == E_OK)
		others_tick(k->others, clock_mono_ms());
	buf_free(&hosts);
}

static void turn_serving(struct kube *k)
{
	struct buf body;
	char ns[sizeof(k->serving_ns)];
	bool rests, withdrawn;

	pthread_mutex_lock(&k->lock);
	rests = k->rests;
	withdrawn = k->serving_withdrawn;
	k->serving.needed = k->serving_needed;
	body = k->serving_body;
	buf_init(&k->serving_body);
	memcpy(ns, k->serving_ns, sizeof(ns));
	pthread_mutex_unlock(&k->lock);
	if (body.len > 0) {
		(void)!istiod_tls_want(&k->serving, ns, buf_span(&body), NULL);
		explicit_bzero(body.p, body.len);
	}
	buf_free(&body);
	if (withdrawn)
		istiod_tls_withdraw(&k->serving);
	if (!rests && !withholds_serving(k))
		istiod_tls_tick(&k->serving, clock_mono_ms());
	if (k->serving.secret.there) /* istiods need no other CA any more */
		objects_take(k->objects);
}

static void check_access(struct kube *k)
{
	const char *name = NULL, *ns = objects_some_map(k->objects, &name);

	write_check_tick(&k->access, ns, name, clock_mono_ms());
}

static void turn(struct kube *k)
{
	struct buf news[CONTENTS] = {{0}};
	struct err e = {0};
	struct kube_age age;

	if (take_news(k, news, &age)) {
		const struct span pem[CONTENTS] = {
		    buf_span(&news[CONTENT_ROOTS]),
		    buf_span(&news[CONTENT_CRLS])};

		if (objects_want(k->objects, pem, &e) == E_OK) {
			objects_age(k->objects, &age);
			k->age = age;
		}
	}
	objects_moving(k->objects, k->vouches(k->ctx, SPAN_EMPTY));
	api_tick(k->api);
	mirror_tick(k->mirrors, k->api);
	served_tick(&k->served, clock_mono_ms());
	objects_tick(k->objects);
	take_answers(k);
	pods_tick(k->pods);
	token_keys_tick(&k->token_keys, clock_mono_ms());
	used_tick(&k->identity, clock_mono_ms());
	check_access(k);
	take_questions(k, true);
	turn_others(k);
	turn_serving(k);
	tell(k, &e);
	for (int i = 0; i < CONTENTS; i++)
		buf_free(&news[i]);
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
	struct kube *k = arg;

	(void)fd;
	(void)what;
	turn(k);
	evtimer_add(k->timer, &tick);
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
	uint64_t count;

	(void)what;
	(void)!read(fd, &count, sizeof(count));
	turn(arg);
}

static void on_up(void *arg)
{
	struct kube *k = arg;

	served_again(&k->served);
	k->token_keys.next_ms = 0; /* it may have come back with others */
	objects_tick(k->objects);
}

static void on_served(void *arg)
{
	struct kube *k = arg;

	objects_bundles(k->objects, k->served.bundles);
	pods_served(k->pods, k->served.pods);
}

static void *kube_main(void *arg)
{
	struct kube *k = arg;

	event_base_loop(k->base, EVLOOP_NO_EXIT_ON_EMPTY);
	return NULL;
}

/* ---- From other threads ---- */

static void wake(struct kube *k)
{
	static const uint64_t one = 1;

	while (write(k->wake_fd, &one, sizeof(one)) < 0 && errno == EINTR)
		;
}

enum code kube_want(struct kube *k, struct span roots, struct span crls,
    const struct kube_age *age, struct err *e)
{
	struct buf now[CONTENTS] = {{0}};

	if (!buf_add_span(&now[CONTENT_ROOTS], roots) ||
	    !buf_add_span(&now[CONTENT_CRLS], crls)) {
		buf_free(&now[CONTENT_ROOTS]);
		return err_nomem(e);
	}
	pthread_mutex_lock(&k->lock);
	for (int i = 0; i < CONTENTS; i++) {
		buf_free(&k->wanted[i]);
		k->wanted[i] = now[i];
	}
	k->has_crls &= are_same_crls(age, &k->wanted_age);
	k->wanted_age = *age;
	k->has_news = true;
	pthread_mutex_unlock(&k->lock);
	wake(k);
	return E_OK;
}

/* Without memory the request waits until the node starts anew. */
void kube_signed(
    struct kube *k, void *request, const struct kube_certificate *c)
{
	struct answer *a = calloc(1, sizeof(*a));

	if (a == NULL)
		return;
	a->request = request;
	a->c = *c;
	snprintf(a->why, sizeof(a->why), "%s", c->why);
	if (!buf_add_span(&a->chain, c->chain))
		a->c.code = E_NOMEM;
	pthread_mutex_lock(&k->lock);
	a->next = k->answers;
	k->answers = a;
	pthread_mutex_unlock(&k->lock);
	wake(k);
}

uint64_t kube_current(struct kube *k)
{
	uint64_t index;

	pthread_mutex_lock(&k->lock);
	index = k->current;
	pthread_mutex_unlock(&k->lock);
	return index;
}

bool kube_has_crls(struct kube *k)
{
	bool has_crls;

	pthread_mutex_lock(&k->lock);
	has_crls = k->has_crls;
	pthread_mutex_unlock(&k->lock);
	return has_crls;
}

void kube_lacking(struct kube *k, struct buf *roots, struct buf *crls)
{
	struct buf *out[CONTENTS] = {
	    [CONTENT_ROOTS] = roots, [CONTENT_CRLS] = crls};

	pthread_mutex_lock(&k->lock);
	for (int i = 0; i < CONTENTS; i++) {
		buf_add_span(out[i], buf_span(&k->lacking[i]));
		out[i]->failed |= k->lacking[i].failed;
	}
	pthread_mutex_unlock(&k->lock);
}

bool kube_is_up(struct kube *k)
{
	bool is_up;

	pthread_mutex_lock(&k->lock);
	is_up = k->is_up;
	pthread_mutex_unlock(&k->lock);
	return is_up;
}

void kube_others(struct kube *k, struct span hosts)
{
	pthread_mutex_lock(&k->lock);
	if (!span_eq(hosts, buf_span(&k->hosts))) {
		buf_clear(&k->hosts);
		buf_add_span(&k->hosts, hosts);
	}
	pthread_mutex_unlock(&k->lock);
}

enum code kube_find(struct kube *k, const struct kube_neighbour *n,
    kube_found_fn *done, void *arg, struct err *e)
{
	struct question *q = calloc(1, sizeof(*q));
	bool late;

	if (q == NULL || (q->of = neighbour_new(n, done, arg)) == NULL) {
		free(q);
		return err_nomem(e);
	}
	pthread_mutex_lock(&k->lock);
	late = k->stop;
	q->next = k->questions;
	k->questions = q;
	pthread_mutex_unlock(&k->lock);
	if (late) /* the thread looks no more */
		take_questions(k, false);
	else
		wake(k);
	return E_OK;
}

static json_t *base64_text(struct span s)
{
	struct buf text = {0};
	json_t *o = base64_encode(&text, s, BASE64_STD)
			? json_stringn((const char *)text.p, text.len)
			: NULL;

	if (text.len > 0)
		explicit_bzero(text.p, text.len);
	buf_free(&text);
	return o;
}

enum code kube_serving(
    struct kube *k, const struct kube_serving *s, struct err *e)
{
	json_t *o = json_pack("{s:{s:o, s:o, s:o}}", "data", "tls.crt",
	    base64_text(s->chain), "tls.key", base64_text(s->key), "ca.crt",
	    base64_text(s->roots));
	char *text = o == NULL ? NULL : json_dumps(o, JSON_COMPACT);
	struct buf body = {0};
	bool made = text != NULL && buf_add_str(&body, text);

	if (text != NULL)
		explicit_bzero(text, strlen(text));
	free(text);
	json_decref(o);
	if (!made)
		return err_nomem(e);
	pthread_mutex_lock(&k->lock);
	buf_free(&k->serving_body);
	k->serving_body = body;
	k->serving_withdrawn = false;
	k->serving_needed = s->needed;
	snprintf(k->serving_ns, sizeof(k->serving_ns), "%s", s->ns);
	pthread_mutex_unlock(&k->lock);
	wake(k);
	return E_OK;
}

bool kube_serving_was_written(struct kube *k)
{
	bool written;

	pthread_mutex_lock(&k->lock);
	written = k->serving_written;
	pthread_mutex_unlock(&k->lock);
	return written;
}

void kube_serving_withdraw(struct kube *k)
{
	pthread_mutex_lock(&k->lock);
	k->serving_withdrawn = true;
	pthread_mutex_unlock(&k->lock);
}

void kube_rest(struct kube *k, bool rests)
{
	bool had;

	pthread_mutex_lock(&k->lock);
	had = k->rests;
	k->rests = rests;
	pthread_mutex_unlock(&k->lock);
	if (had != rests)
		wake(k);
}

static bool read_alarm(
    struct kube *k, const char *alarm, char *why, size_t size)
{
	bool any;

	pthread_mutex_lock(&k->lock);
	any = alarm[0] != '\0' && !k->stop;
	snprintf(why, size, "%s", alarm);
	pthread_mutex_unlock(&k->lock);
	return any;
}

bool kube_alarm(struct kube *k, char *why, size_t size)
{
	return read_alarm(k, k->alarm, why, size);
}

bool kube_awaits_migration(struct kube *k)
{
	bool awaits;

	pthread_mutex_lock(&k->lock);
	awaits = k->awaits_migration;
	pthread_mutex_unlock(&k->lock);
	return awaits;
}

bool kube_is_denied(struct kube *k)
{
	bool denied;

	pthread_mutex_lock(&k->lock);
	denied = k->is_denied;
	pthread_mutex_unlock(&k->lock);
	return denied;
}

bool kube_others_alarm(struct kube *k, char *why, size_t size)
{
	return read_alarm(k, k->others_alarm, why, size);
}

bool kube_serving_alarm(struct kube *k, char *why, size_t size)
{
	return read_alarm(k, k->serving_alarm, why, size);
}

/* ---- Life ---- */

static enum code open_parts(
    struct kube *k, const struct kube_config *config, struct err *e)
{
	char host[256];
	struct api_config c = {.host = host,
	    .credentials = config->credentials,
	    .up = on_up,
	    .arg = k};
	enum code rc = place_server(config->server, host, &c.port, e);

	if (rc != E_OK)
		return rc;
	k->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	c.base = k->base = event_base_new();
	if (k->wake_fd < 0 || k->base == NULL)
		return err_set(e, E_IO, "cannot create an event loop: %s",
		    strerror(errno));
	k->timer = evtimer_new(k->base, on_tick, k);
	k->wake =
	    event_new(k->base, k->wake_fd, EV_READ | EV_PERSIST, on_wake, k);
	if (k->timer == NULL || k->wake == NULL ||
	    evtimer_add(k->timer, &tick) != 0 || event_add(k->wake, NULL) != 0)
		return err_nomem(e);
	rc = api_open(&k->api, &c, e);
	k->served =
	    (struct served){.api = k->api, .known = on_served, .arg = k};
	if (rc == E_OK)
		rc = objects_open(&k->objects, k->api, e);
	if (rc == E_OK) {
		objects_select(k->objects, &config->namespaces);
		objects_judge(k->objects, config->judge, config->ctx);
	}
	if (rc == E_OK && config->protocols_only)
		objects_protocols_only(k->objects);
	k->token_keys = (struct token_keys_source){.api = k->api,
	    .heard = config->token_keys,
	    .demand.misses = config->key_misses,
	    .arg = config->ctx};
	k->identity.api = k->access.api = k->api;
	istiod_tls_init(&k->serving, k->api);
	if (rc == E_OK && config->identity[0] != '\0')
		rc = place_object(k->identity.path, config->credentials, NULL,
		    "secrets", config->identity, e);
	if (rc == E_OK && config->service.name[0] != '\0')
		rc = others_open(&k->others, k->api, config->credentials,
		    &config->service, e);
	if (rc == E_OK)
		rc = pods_open(&k->pods, k->api, config->sign, config->ctx, e);
	if (rc == E_OK)
		rc = thread_start(&k->thread, kube_main, k, e);
	k->running = rc == E_OK;
	return rc;
}

enum code kube_start(
    struct kube **out, const struct kube_config *c, struct err *e)
{
	struct kube *k = calloc(1, sizeof(*k));
	enum code rc;

	*out = NULL;
	if (k == NULL)
		return err_nomem(e);
	k->wake_fd = -1;
	k->rests = true;
	k->mirrors = c->mirrors;
	k->vouches = c->vouches;
	k->ctx = c->ctx;
	pthread_mutex_init(&k->lock, NULL);
	*out = k; /* sign may look there before this returns */
	rc = open_parts(k, c, e);
	if (rc != E_OK) {
		kube_free(k);
		*out = NULL;
	}
	return rc;
}

void kube_leave(struct kube *k)
{
	pthread_mutex_lock(&k->lock);
	k->stop = true;
	pthread_mutex_unlock(&k->lock);
	wake(k);
}

void kube_stop(struct kube *k)
{
	if (k == NULL || !k->running)
		return;
	kube_leave(k);
	pthread_join(k->thread, NULL);
	k->running = false;
}

void kube_free(struct kube *k)
{
	if (k == NULL)
		return;
	kube_stop(k);
	if (k->pods != NULL)
		pods_served(k->pods, NULL); /* an answer makes room for more */
	take_answers(k);
	take_questions(k, false);
	api_close(k->api);
	pods_close(k->pods);
	objects_close(k->objects);
	others_close(k->others);
	istiod_tls_free(&k->serving);
	buf_free(&k->serving_body);
	buf_free(&k->hosts);
	if (k->timer != NULL)
		event_free(k->timer);
	if (k->wake != NULL)
		event_free(k->wake);
	if (k->base != NULL)
		event_base_free(k->base);
	if (k->wake_fd >= 0)
		close(k->wake_fd);
	for (int i = 0; i < CONTENTS; i++) {
		buf_free(&k->wanted[i]);
		buf_free(&k->lacking[i]);
	}
	pthread_mutex_destroy(&k->lock);
	free(k);
}
