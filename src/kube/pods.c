/* pods.c -- what becomes of each request for a pod's certificate.
 *
 * Denied and Failed are final for a pod, and kubelet gives up; a request
 * without an answer heals by itself.  So all that may change, a lost quorum or
 * a blocked identity, leaves it waiting, and an Event on the pod says why. */
#include "kube/pods.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>

#include <jansson.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "base/text.h"
#include "kube/watch.h"

#define SIGNER "quorate.io/workload"
/* Of a pod's own making: what it may have is decided where it is signed. */
#define DNS_NAMES "quorate.io/dns-names"
#define ASKED_MAX 256     /* of sign and of the API server, together */
#define TELL_MS 100       /* without a quorum thousands may wait */
#define REFRESH_MIN_S 600 /* from both ends, the API server wants that */
/* It takes no notBefore that is five minutes old, and ours is two when it is
 * signed. */
#define FRESH_MS 150000

struct request {
	TAILQ_ENTRY(request) entry; /* of due or waiting */
	struct pods *pods;
	char ns[64], name[254]; /* its own, not the pod's */
	json_t *spec;
	bool asked;          /* sign or the API server has it */
	struct requests *in; /* due or waiting */
	bool found;          /* in the list that is being read */
	bool gone;           /* from the API server, while it was asked */
	bool written;        /* until that is seen */
	struct buf status;   /* to be written */
	uint64_t status_ms;  /* when it was made */
	char told[200];      /* to the pod's owner */
	unsigned failures;
	uint64_t retry_ms;
};
TAILQ_HEAD(requests, request);

struct pods {
	struct api *api;
	kube_sign_fn *sign;
	void *ctx;
	struct watch watch;
	char path[80]; /* of its collection */
	const char *version;
	void *by_name;           /* tsearch(3) */
	struct requests due;     /* in the order they came */
	struct requests waiting; /* asked, or for their time to try again */
	unsigned asked;
	bool rests;
	uint64_t told_ms;
	char refused[360]; /* the last refusal; "": an answer was taken since */
	const struct request *refused_of; /* and it is still there */
};

static void serve(struct pods *p);

/* ---- The requests that there are ---- */

static int compare(const void *a, const void *b)
{
	const struct request *x = a, *y = b;
	int ns = strcmp(x->ns, y->ns);

	return ns != 0 ? ns : strcmp(x->name, y->name);
}

static void move(struct request *r, struct requests *to)
{
	TAILQ_REMOVE(r->in, r, entry);
	r->in = to;
	TAILQ_INSERT_TAIL(to, r, entry);
}

/* One that is in no list and not found any more. */
static void free_it(void *request)
{
	struct request *r = request;

	json_decref(r->spec);
	buf_free(&r->status);
	free(r);
}

static void request_free(struct request *r)
{
	if (r->pods->refused_of == r)
		r->pods->refused[0] = '\0';
	TAILQ_REMOVE(r->in, r, entry);
	tdelete(r, &r->pods->by_name, compare);
	free_it(r);
}

/* Whoever has it will answer, and find that nobody wants it. */
static void request_gone(struct request *r)
{
	if (r->asked)
		r->gone = true;
	else
		request_free(r);
}

static void request_add(struct pods *p, const struct request *key, json_t *spec)
{
	struct request *r = malloc(sizeof(*r));

	if (r == NULL)
		return; /* the next list brings it again */
	*r = *key;
	r->pods = p;
	r->found = true;
	r->in = &p->due;
	if (tsearch(r, &p->by_name, compare) == NULL) {
		free(r);
		return;
	}
	r->spec = json_incref(spec);
	TAILQ_INSERT_TAIL(&p->due, r, entry);
}

static void on_seen(void *arg, const json_t *object, bool gone)
{
	struct pods *p = arg;
	const char *ns = watch_name(object, "namespace");
	const char *name = watch_name(object, "name");
	json_t *spec = json_object_get(object, "spec");
	bool answered =
	    json_array_size(json_object_get(
		json_object_get(object, "status"), "conditions")) > 0;
	struct request key = {0}, **found;

	if (ns == NULL || name == NULL || strlen(ns) >= sizeof(key.ns) ||
	    strlen(name) >= sizeof(key.name) || !json_is_object(spec))
		return;
	snprintf(key.ns, sizeof(key.ns), "%s", ns);
	snprintf(key.name, sizeof(key.name), "%s", name);
	found = tfind(&key, &p->by_name, compare);
	if (found != NULL && (gone || answered))
		request_gone(*found);
	else if (found != NULL)
		(*found)->found = true;
	else if (!gone && !answered)
		request_add(p, &key, spec);
}

static void on_begun(void *arg)
{
	struct pods *p = arg;
	struct request *r;

	for (r = TAILQ_FIRST(&p->due); r != NULL; r = TAILQ_NEXT(r, entry))
		r->found = false;
	for (r = TAILQ_FIRST(&p->waiting); r != NULL; r = TAILQ_NEXT(r, entry))
		r->found = false;
}

static void sweep(struct requests *list)
{
	struct request *r = TAILQ_FIRST(list), *next;

	for (; r != NULL; r = next) {
		next = TAILQ_NEXT(r, entry);
		if (!r->found)
			request_gone(r);
	}
}

static void on_listed(void *arg)
{
	struct pods *p = arg;

	sweep(&p->due);
	sweep(&p->waiting);
}

/* ---- The answer ---- */

static void time_text(char out[32], uint64_t unix_s)
{
	time_t t = (time_t)unix_s;
	struct tm tm;

	strftime(out, 32, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&t, &tm));
}

static json_t *condition(const char *type, const char *reason, const char *why)
{
	char now[32];

	time_text(now, clock_unix_ms() / 1000);
	return json_pack("[{s:s, s:s, s:s, s:s, s:s}]", "type", type, "status",
	    "True", "reason", reason, "message", why, "lastTransitionTime",
	    now);
}

static json_t *issued(const struct kube_certificate *c)
{
	/* As Istio's agents do. */
	uint64_t after_s = (c->not_after_s - c->not_before_s) / 2;
	char from[32], refresh[32], to[32];

	if (c->renew_s != 0 && c->renew_s < after_s)
		after_s = c->renew_s;
	if (after_s < REFRESH_MIN_S)
		after_s = REFRESH_MIN_S;
	time_text(from, c->not_before_s);
	time_text(refresh, c->not_before_s + after_s);
	time_text(to, c->not_after_s);
	return json_pack("{s:o, s:s%, s:s, s:s, s:s}", "conditions",
	    condition("Issued", "Issued", ""), "certificateChain", c->chain.p,
	    c->chain.len, "notBefore", from, "beginRefreshAt", refresh,
	    "notAfter", to);
}

static void keep_status(struct request *r, json_t *status)
{
	json_t *body = json_pack("{s:o}", "status", status);
	char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);

	r->status_ms = clock_mono_ms();
	buf_clear(&r->status);
	if (text != NULL)
		buf_add_str(&r->status, text);
	free(text);
	json_decref(body);
}

static void later(struct request *r)
{
	r->retry_ms = watch_retry_at(clock_mono_ms(), r->failures++);
	move(r, &r->pods->waiting);
}

static void refused(struct request *r, const char *why)
{
	struct pods *p = r->pods;

	if (p->refused[0] == '\0') /* it may be the same for all of them */
		log_event(EV_pod_refused, "namespace=%s request=%s why=\"%s\"",
		    r->ns, r->name, why);
	text_fit(
	    p->refused, sizeof(p->refused), "namespace %s: %s", r->ns, why);
	p->refused_of = r;
}

static void on_written(void *arg, const struct api_answer *a)
{
	struct request *r = arg;
	struct pods *p = r->pods;

	p->asked--;
	r->asked = false;
	if (r->gone || api_says_absent(a)) {
		request_free(r);
	} else if (a->status / 100 == 2) {
		metric_inc(M_pod_certificates);
		r->written = true;
		p->refused[0] = '\0';
	} else if (a->status == 422 &&
		   clock_mono_ms() - r->status_ms > FRESH_MS) {
		buf_clear(&r->status); /* too late: it is signed anew */
		later(r);
	} else {
		if (a->lost || (a->status != 0 && a->status != 429))
			refused(r, a->why);
		later(r);
	}
	serve(p);
}

/* Without a connection it is due, and its status waits for one.  So it does
 * without a version. */
static void write_status(struct request *r)
{
	struct pods *p = r->pods;
	char path[500];
	const struct api_request ask = {.method = "PATCH",
	    .path = path,
	    .accept = "application/json;g=meta.k8s.io;v=v1;"
		      "as=PartialObjectMetadata",
	    .type = "application/merge-patch+json",
	    .body = buf_span(&r->status),
	    .done = on_written,
	    .arg = r};

	snprintf(path, sizeof(path),
	    "/apis/certificates.k8s.io/%s/namespaces/%s/"
	    "podcertificaterequests/%s/status",
	    p->version != NULL ? p->version : "", r->ns, r->name);
	r->asked = p->version != NULL && api_ask(p->api, &ask);
	p->asked += r->asked;
	move(r, r->asked ? &p->waiting : &p->due);
}

/* ---- Why it waits, for who owns the pod ---- */

static const char *text_in(const json_t *o, const char *name)
{
	const char *s = json_string_value(json_object_get(o, name));

	return s != NULL ? s : "";
}

static const char *text_of(const struct request *r, const char *name)
{
	return text_in(r->spec, name);
}

static void on_told(void *arg, const struct api_answer *a)
{
	(void)arg;
	(void)a; /* it is a courtesy */
}

static void tell(struct request *r, const char *why)
{
	char path[200], now[32];
	struct api_request ask = {.method = "POST",
	    .path = path,
	    .accept = "application/json",
	    .type = "application/json",
	    .done = on_told};
	uint64_t now_ms = clock_mono_ms();
	json_t *event;
	char *text;

	if (strcmp(r->told, why) == 0 || now_ms - r->pods->told_ms < TELL_MS)
		return;
	r->pods->told_ms = now_ms;
	snprintf(r->told, sizeof(r->told), "%s", why);
	time_text(now, clock_unix_ms() / 1000);
	event =
	    json_pack("{s:{s:s}, s:{s:s, s:s, s:s, s:s, s:s}, s:s, s:s, s:s, "
		      "s:{s:s}, s:s, s:s, s:i}",
		"metadata", "generateName", "quorate-", "involvedObject",
		"apiVersion", "v1", "kind", "Pod", "namespace", r->ns, "name",
		text_of(r, "podName"), "uid", text_of(r, "podUID"), "type",
		"Warning", "reason", "CertificateWaits", "message", why,
		"source", "component", "quorate", "firstTimestamp", now,
		"lastTimestamp", now, "count", 1);
	text = event == NULL ? NULL : json_dumps(event, JSON_COMPACT);
	snprintf(path, sizeof(path), "/api/v1/namespaces/%s/events", r->ns);
	if (text != NULL) {
		ask.body = span_str(text);
		(void)api_ask(r->pods->api, &ask);
	}
	free(text);
	json_decref(event);
}

/* ---- Signing ---- */

void pods_signed(
    struct pods *p, void *request, const struct kube_certificate *c)
{
	struct request *r = request;

	p->asked--;
	r->asked = false;
	if (r->gone) {
		request_free(r);
	} else if (c->code == E_OK) {
		keep_status(r, issued(c));
		write_status(r);
	} else if (c->code == E_UNSUPPORTED) {
		keep_status(
		    r, json_pack("{s:o}", "conditions",
			   condition("Denied", "UnsupportedKeyType", c->why)));
		write_status(r);
	} else {
		tell(r, c->why);
		later(r);
	}
	serve(p);
}

static void ask_sign(struct request *r)
{
	const char *csr = text_of(r, "stubPKCS10Request");
	struct kube_pod pod = {.ns = r->ns,
	    .account = text_of(r, "serviceAccountName"),
	    .name = text_of(r, "podName"),
	    .uid = text_of(r, "podUID"),
	    .machine = text_of(r, "nodeName"),
	    .dns =
		text_in(json_object_get(r->spec, "unverifiedUserAnnotations"),
		    DNS_NAMES),
	    .life_s = (uint64_t)json_integer_value(
		json_object_get(r->spec, "maxExpirationSeconds"))};
	struct buf der = {0};
	struct err ignored; /* who signs finds no request in it */

	(void)!base64_decode(&der, span_str(csr), BASE64_STD, &ignored);
	pod.csr = buf_span(&der);
	r->asked = true;
	r->pods->asked++;
	move(r, &r->pods->waiting);
	r->pods->sign(r->pods->ctx, &pod, r);
	buf_free(&der);
}

static void serve(struct pods *p)
{
	struct request *r;

	while (!p->rests && p->asked < ASKED_MAX && p->version != NULL &&
	       api_is_up(p->api) && (r = TAILQ_FIRST(&p->due)) != NULL) {
		if (r->status.len == 0)
			ask_sign(r);
		else
			write_status(r);
		if (!r->asked) /* memory is short */
			return;
	}
}

void pods_tick(struct pods *p)
{
	struct request *r = TAILQ_FIRST(&p->waiting), *next;
	uint64_t now = clock_mono_ms();

	watch_tick(&p->watch, now);
	for (; r != NULL; r = next) {
		next = TAILQ_NEXT(r, entry);
		if (!r->asked && !r->written && now >= r->retry_ms)
			move(r, &p->due);
	}
	serve(p);
}

void pods_rest(struct pods *p, bool rests)
{
	p->rests = rests;
}

const char *pods_alarm(const struct pods *p)
{
	return watch_alarm(&p->watch)[0] != '\0' ? watch_alarm(&p->watch)
						 : p->refused;
}

/* ---- Life ---- */

void pods_served(struct pods *p, const char *version)
{
	p->version = version;
	snprintf(p->path, sizeof(p->path),
	    "/apis/certificates.k8s.io/%s/podcertificaterequests",
	    version != NULL ? version : "");
	p->watch.path = version != NULL ? p->path : NULL;
}

enum code pods_open(struct pods **out, struct api *api, kube_sign_fn *sign,
    void *ctx, struct err *e)
{
	struct pods *p = calloc(1, sizeof(*p));

	*out = p;
	if (p == NULL)
		return err_nomem(e);
	p->api = api;
	p->sign = sign;
	p->ctx = ctx;
	TAILQ_INIT(&p->due);
	TAILQ_INIT(&p->waiting);
	p->watch = (struct watch){.api = api,
	    .select = "spec.signerName",
	    .value = SIGNER,
	    .whole = true,
	    .seen = on_seen,
	    .begun = on_begun,
	    .listed = on_listed,
	    .arg = p};
	return E_OK;
}

void pods_close(struct pods *p)
{
	if (p == NULL)
		return;
	tdestroy(p->by_name, free_it);
	watch_free(&p->watch);
	free(p);
}
