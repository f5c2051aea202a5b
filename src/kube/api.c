/* api.c -- the connection to the API server: it comes back by itself, shows the
 * newest token, and is given up when it says nothing any more.
 *
 * An API server sends GOAWAY when it shuts down, and at random with
 * --goaway-chance.  That starts a handover, which callers do not notice: the
 * old connection finishes the requests that the server accepted, and the others
 * wait for a new connection. */
#include "kube/api.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>

#include <jansson.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/fs.h"
#include "base/shown.h"
#include "http/client/h2_client.h"
#include "http/client/outbound.h"
#include "kube/kubeconfig.h"

#define CONNECT_MS 10000
#define SILENT_MS 15000 /* then it is pinged, and has as long to answer */
#define ANSWER_MS 70000 /* the API server gives up after 60 s */
#define RETRY_MIN_MS 250
#define RETRY_MAX_MS 16000
#define TOKEN_MS 10000 /* it may have been replaced */
#define FILE_MAX (1 << 20)
#define BEARER "Bearer "
#define ANSWER_MAX (32U << 20)
#define HANDOVERS_MAX 8 /* without any response; then it counts as down */
#define SENDS_MAX 10    /* of a request that the server keeps refusing */

struct link {
	LIST_ENTRY(link) all;
	struct api *api;
	struct h2_client *h2;
	uint64_t began_ms;
	bool stood, pinged;
	uint64_t asked_ms; /* first request since the last response; or 0 */
};

struct call {
	TAILQ_ENTRY(call) all;
	struct api *api;
	struct api_request r; /* method, path and body point into `copy` */
	struct buf copy;
	struct link *link; /* NULL: it waits to be sent */
	int32_t id;
	unsigned sends;
	bool overdue; /* it was cancelled */
	bool audited; /* the response has an API server's Audit-Id */
	int status;
	unsigned retry_after_s;
	struct buf answer;
};

struct api {
	struct api_config c;
	char host[256], credentials[PATH_MAX];
	LIST_HEAD(, link) links;
	struct link *current; /* takes new requests; the others are draining */
	bool up; /* also during a handover; calls wait only while it is set */
	TAILQ_HEAD(, call) calls; /* oldest first */
	struct event *wake;       /* runs on_wake outside nghttp2's callbacks */
	struct buf bearer;        /* "Bearer " and the token */
	uint64_t token_ms, retry_ms;
	unsigned failures, handovers; /* since the last answer */
	bool went_direct;             /* the last link that stood */
	/* Until the current link stands: */
	struct outbound *route;
	struct buf roots;
	/* Of the newest link, and of the last one that failed. */
	char address[RACE_ENDPOINT_ROOM], failed[RACE_ENDPOINT_ROOM];
	char why[300];
};

/* ---- Answers ---- */

/* What the API server says of a refusal: a Status object.  False: the response
 * is not from an API server. */
static bool status_text(const struct call *call, char *out, size_t size)
{
	json_t *o =
	    json_loadb((const char *)call->answer.p, call->answer.len, 0, NULL);
	const char *message = json_string_value(json_object_get(o, "message"));
	const char *kind = json_string_value(json_object_get(o, "kind"));
	bool own =
	    call->audited || (kind != NULL && strcmp(kind, "Status") == 0);

	if (message == NULL)
		message = own ? "no reason given"
			      : "a proxy answered in place of the API server";
	text_fit(out, size, "%s (HTTP %d)", message, call->status);
	json_decref(o);
	return own;
}

static void call_free(struct call *call)
{
	if (call->copy.len > 0) /* it may hold a token or a private key */
		explicit_bzero(call->copy.p, call->copy.len);
	buf_free(&call->copy);
	buf_free(&call->answer);
	free(call);
}

static void finish(struct call *call, const struct api_answer *answer)
{
	TAILQ_REMOVE(&call->api->calls, call, all);
	call->r.done(call->r.arg, answer);
	call_free(call);
}

static void on_done(void *arg, bool whole)
{
	struct call *call = arg;
	char text[360] = "";
	struct api_answer answer = {.status = whole ? call->status : 0,
	    .retry_after_s = call->retry_after_s,
	    .why = text};

	if (answer.status != 0)
		call->api->failures = call->api->handovers = 0;
	else
		answer.lost =
		    call->link == NULL || h2_client_stands(call->link->h2);
	if (answer.status == 0 && call->overdue)
		snprintf(text, sizeof(text), "no response in time");
	else if (answer.status == 0)
		snprintf(text, sizeof(text), "the response was cut off");
	else if (answer.status / 100 != 2)
		answer.lost = !status_text(call, text, sizeof(text)) &&
			      answer.status == 404;
	else
		answer.body = buf_span(&call->answer);
	finish(call, &answer);
}

static void on_refused(void *arg)
{
	struct call *call = arg;
	struct api *a = call->api;

	if (call->status != 0) { /* it was processed after all */
		on_done(call, false);
	} else if (!a->up) {
		finish(call, &(struct api_answer){.why = a->why});
	} else if (call->sends == SENDS_MAX) {
		finish(call, &(struct api_answer){
				 .why = "the API server keeps refusing the "
					"request (REFUSED_STREAM)",
				 .lost = true});
	} else {
		call->link = NULL;
		event_active(a->wake, EV_TIMEOUT, 0);
	}
}

static void on_header(void *arg, struct span name, struct span value)
{
	struct call *call = arg;
	char digits[12];

	snprintf(digits, sizeof(digits), "%.*s", (int)value.len,
	    (const char *)value.p);
	if (span_eq_str(name, "retry-after"))
		call->retry_after_s = (unsigned)strtoul(digits, NULL, 10);
	call->audited |= span_eq_str(name, "audit-id");
	if (!span_eq_str(name, ":status"))
		return;
	call->link->asked_ms = 0;
	call->status = (int)strtol(digits, NULL, 10);
	if (call->status == 200 && call->r.some != NULL)
		(void)call->r.some(call->r.arg, SPAN_EMPTY);
}

static bool on_some(void *arg, struct span bytes)
{
	struct call *call = arg;

	if (call->status == 200 && call->r.some != NULL)
		return call->r.some(call->r.arg, bytes);
	return call->answer.len + bytes.len <= ANSWER_MAX &&
	       buf_add_span(&call->answer, bytes);
}

/* ---- Sending ---- */

static bool can_send(const struct api *a)
{
	return a->current != NULL && h2_client_stands(a->current->h2) &&
	       !h2_client_is_leaving(a->current->h2);
}

/* Needs can_send.  False: memory is short. */
static bool send_call(struct api *a, struct call *call)
{
	const struct api_request *r = &call->r;
	const struct h2_header headers[] = {
	    {"authorization", buf_span(&a->bearer)},
	    {"user-agent", span_str("quorate/" QUORATE_VERSION)},
	    {"accept", span_str(r->accept)},
	    {"content-type", span_str(r->type != NULL ? r->type : "")}};
	const struct h2_request ask = {.method = r->method,
	    .path = r->path,
	    .headers = headers,
	    .headers_n = r->type != NULL ? 4 : 3,
	    .has_body = r->type != NULL,
	    .body = r->body,
	    .header = on_header,
	    .some = on_some,
	    .done = on_done,
	    .refused = on_refused,
	    .arg = call};

	call->id = h2_client_ask(a->current->h2, &ask);
	if (call->id == 0)
		return false;
	call->link = a->current;
	call->sends++;
	if (call->link->asked_ms == 0)
		call->link->asked_ms = clock_mono_ms();
	return true;
}

/* Sends the calls that wait, or fails them if the API server is down.  A
 * callback can append calls, but cannot remove any. */
static void flush(struct api *a)
{
	struct call *call, *next;

	for (call = TAILQ_FIRST(&a->calls); call != NULL; call = next) {
		next = TAILQ_NEXT(call, all);
		if (call->link != NULL)
			continue;
		if (!a->up)
			finish(call, &(struct api_answer){.why = a->why});
		else if (can_send(a) && !send_call(a, call))
			finish(
			    call, &(struct api_answer){.why = "out of memory"});
	}
}

/* ---- The connection ---- */

/* The link is not the current one.  Its calls are cut off. */
static void link_close(struct link *l)
{
	LIST_REMOVE(l, all);
	h2_client_close(l->h2);
	free(l);
}

/* Calls that wait fail, and so do new ones until there is a connection. */
static void lost(struct api *a, const char *why)
{
	uint64_t wait = backoff_nth_ms(a->failures, RETRY_MIN_MS, RETRY_MAX_MS);

	snprintf(a->why, sizeof(a->why), "the API server %s:%u: %s", a->host,
	    a->c.port, why);
	/* Many nodes that lost one server do not come back as one. */
	a->retry_ms = clock_mono_ms() + backoff_jitter_ms(wait);
	a->failures++;
	memcpy(a->failed, a->address, sizeof(a->failed));
	a->current = NULL;
	a->up = false;
	flush(a);
}

/* Replaces the current link without a pause; on_wake opens the next one. */
static void hand_over(struct api *a, const char *why)
{
	if (a->handovers == HANDOVERS_MAX) {
		lost(a, why);
		return;
	}
	a->handovers++;
	if (a->current != NULL && !a->current->stood)
		memcpy(a->failed, a->address, sizeof(a->failed));
	a->current = NULL;
	event_active(a->wake, EV_TIMEOUT, 0);
}

static void notice_goaway(struct api *a)
{
	if (a->current != NULL && h2_client_is_leaving(a->current->h2))
		hand_over(a,
		    "it closes every connection (GOAWAY) without responding");
}

static void link_ended(struct link *l, const char *why)
{
	struct api *a = l->api;

	notice_goaway(a);
	/* In a handover, the next attempt may reach another API server. */
	if (l == a->current && a->up && !l->stood)
		hand_over(a, why);
	else if (l == a->current)
		lost(a, why);
	link_close(l);
}

/* Names the step, if the link never stood.  The result may be in *e. */
static const char *link_fault(
    const struct link *l, const char *why, struct err *e)
{
	if (l->stood)
		return why;
	err_set(e, E_UNAVAILABLE, "TLS handshake with %s: %s", l->api->address,
	    why);
	return e->text;
}

static void stop_dialing(struct api *a)
{
	outbound_close(a->route);
	a->route = NULL;
	buf_free(&a->roots);
}

/* With a proxy, a failed handshake leaves another route.  True: l is gone. */
static bool reroute(struct link *l, const char *why)
{
	struct api *a = l->api;
	struct err fault;

	if (l->stood || a->route == NULL)
		return false;
	err_set(&fault, E_UNAVAILABLE, "%s", why);
	outbound_next(a->route, "TLS handshake", &fault);
	a->current = NULL;
	link_close(l);
	return true;
}

static void on_turned(void *arg, const char *why)
{
	struct link *l = arg;
	struct api *a = l->api;
	struct err e;

	if (why != NULL) {
		if (!reroute(l, why))
			link_ended(l, link_fault(l, why, &e));
		return;
	}
	a->went_direct = a->route == NULL || outbound_proxy(a->route) == NULL;
	stop_dialing(a);
	l->stood = a->up = true;
	a->why[0] = '\0';
	flush(a);
	a->c.up(a->c.arg);
}

static enum code read_file(
    const char *credentials, const char *name, struct buf *out, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), credentials, name, e);

	return rc == E_OK ? fs_read(path, FILE_MAX, out, e) : rc;
}

static enum code read_roots(const struct api *a, struct buf *out, struct err *e)
{
	if (a->c.kubeconfig == NULL)
		return read_file(a->credentials, "ca.crt", out, e);
	buf_add_span(out, buf_span(&a->c.kubeconfig->roots));
	return buf_check(out, e);
}

/* The name that the server's certificate must have. */
static const char *server_name(const struct api *a)
{
	const struct kubeconfig *k = a->c.kubeconfig;

	return k != NULL && k->server_name[0] != '\0' ? k->server_name
						      : a->host;
}

/* As it stands in a header; anything else would end the connection. */
static bool is_bearer(const struct buf *b)
{
	for (size_t i = strlen(BEARER); i < b->len; i++)
		if (b->p[i] <= ' ' || b->p[i] > '~')
			return false;
	return b->len > strlen(BEARER);
}

static enum code read_token(struct api *a, struct err *e)
{
	struct buf now = {0};
	enum code rc = E_OK;

	buf_add_str(&now, BEARER);
	if (a->c.kubeconfig != NULL)
		buf_add_span(&now, buf_span(&a->c.kubeconfig->token));
	else
		rc = read_file(a->credentials, "token", &now, e);
	while (now.len > 0 && now.p[now.len - 1] == '\n')
		now.len--;
	if (rc == E_OK)
		rc = buf_check(&now, e);
	if (rc == E_OK && !is_bearer(&now))
		rc = err_set(e, E_INVAL,
		    "%s/token does not contain a valid "
		    "service-account token",
		    a->credentials);
	if (rc != E_OK) {
		buf_free(&now);
		return rc;
	}
	buf_free(&a->bearer);
	a->bearer = now;
	a->token_ms = clock_mono_ms();
	return E_OK;
}

/* Takes fd. */
static enum code link_open(struct api *a, int fd, struct err *e)
{
	const struct dial d = {.base = a->c.base,
	    .host = server_name(a),
	    .h2 = true,
	    .roots = buf_span(&a->roots)};
	struct link *l = calloc(1, sizeof(*l));
	enum code rc;

	if (l == NULL) {
		close(fd);
		return err_nomem(e);
	}
	l->api = a;
	l->began_ms = clock_mono_ms();
	rc = h2_client_open(&l->h2, &d, fd, on_turned, l, e);
	if (rc != E_OK) {
		free(l);
		if (rc == E_INVAL)
			err_wrap(e, rc, "%s",
			    a->c.kubeconfig != NULL
				? "certificate-authority-data"
				: "ca.crt");
		return rc;
	}
	LIST_INSERT_HEAD(&a->links, l, all);
	a->current = l;
	return E_OK;
}

static void on_socket(void *arg, int fd)
{
	struct api *a = arg;
	const struct race *race = outbound_direct(a->route);
	bool refused = fd < 0 && race != NULL && race_was_refused(race);
	struct err e = {0};
	enum code rc =
	    fd < 0 ? outbound_fault(a->route, &e) : link_open(a, fd, &e);

	snprintf(a->address, sizeof(a->address), "%s",
	    race != NULL ? race_winner(race) : "");
	if (rc != E_OK || !outbound_has_proxy(a->route))
		stop_dialing(a);
	if (refused && a->up)
		hand_over(a, e.text);
	else if (rc != E_OK)
		lost(a, e.text);
}

/* NO_PROXY often lacks the cluster's own API server, which needs no proxy. */
static void connect_to(struct api *a)
{
	const struct kubeconfig *k = a->c.kubeconfig;
	const struct outbound_config config = {.dialer = {.base = a->c.base,
						   .to = {.host = a->host,
						       .port = a->c.port,
						       .connect_ms = CONNECT_MS,
						       .after = a->failed},
						   .done = on_socket,
						   .arg = a},
	    .proxy = k != NULL ? &k->proxy : NULL,
	    .direct_first = k == NULL || a->went_direct};
	struct err e = {0};

	if (a->route != NULL)
		return;
	if (read_token(a, &e) != E_OK || read_roots(a, &a->roots, &e) != E_OK ||
	    outbound_open(&a->route, &config, &e) != E_OK) {
		stop_dialing(a);
		lost(a, e.text);
	}
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
	struct api *a = arg;

	(void)fd;
	(void)what;
	notice_goaway(a);
	if (a->up && a->current == NULL)
		connect_to(a);
	flush(a);
}

/* ---- By the clock ---- */

static void give_up(struct link *l, const char *why)
{
	struct err e;

	if (reroute(l, why))
		return;
	if (l == l->api->current)
		lost(l->api, link_fault(l, why, &e));
	link_close(l);
}

/* A draining link needs this too: a watch can stay on it for minutes. */
static void keep_alive(struct link *l, uint64_t now)
{
	uint64_t silent_ms = now - h2_client_heard_ms(l->h2);

	if (!l->stood) {
		if (now - l->began_ms > CONNECT_MS)
			give_up(l, "no response in 10 s");
	} else if (l->asked_ms != 0 &&
		   now > l->asked_ms + ANSWER_MS + SILENT_MS) {
		give_up(l, "it answers pings, but no requests");
	} else if (silent_ms <= SILENT_MS) {
		l->pinged = false;
	} else if (silent_ms > 2ULL * SILENT_MS) {
		give_up(l, "it stopped responding");
	} else if (!l->pinged) {
		l->pinged = true;
		h2_client_ping(l->h2);
	}
}

/* A callback can append calls, but cannot remove any. */
static void cancel_overdue(struct api *a, uint64_t now)
{
	struct call *call, *next;

	for (call = TAILQ_FIRST(&a->calls); call != NULL; call = next) {
		next = TAILQ_NEXT(call, all);
		if (now <= call->r.until_ms)
			continue;
		call->overdue = true;
		if (call->link != NULL)
			h2_client_cancel(call->link->h2, call->id);
		else
			on_done(call, false);
	}
}

void api_tick(struct api *a)
{
	uint64_t now = clock_mono_ms();
	struct err ignored; /* the one that there is may do for a while */
	struct link *l, *next;

	if (a->up && now - a->token_ms > TOKEN_MS)
		(void)!read_token(a, &ignored);
	cancel_overdue(a, now);
	notice_goaway(a);
	for (l = LIST_FIRST(&a->links); l != NULL; l = next) {
		next = LIST_NEXT(l, all);
		keep_alive(l, now);
	}
	if (!a->up && a->current == NULL && now >= a->retry_ms)
		connect_to(a);
}

/* ---- Requests ---- */

static struct call *call_new(struct api *a, const struct api_request *r)
{
	const char *prefix =
	    a->c.kubeconfig != NULL ? a->c.kubeconfig->prefix : "";
	size_t method = strlen(r->method) + 1;
	size_t path = strlen(prefix) + strlen(r->path) + 1;
	struct call *call = calloc(1, sizeof(*call));

	if (call == NULL)
		return NULL;
	if (!buf_add(&call->copy, r->method, method) ||
	    !buf_add_str(&call->copy, prefix) ||
	    !buf_add(&call->copy, r->path, strlen(r->path) + 1) ||
	    !buf_add_span(&call->copy, r->body)) {
		call_free(call);
		return NULL;
	}
	call->api = a;
	call->r = *r;
	if (r->until_ms == 0)
		call->r.until_ms = clock_mono_ms() + a->c.answer_ms;
	call->r.method = (const char *)call->copy.p;
	call->r.path = call->r.method + method;
	call->r.body = span_of(call->r.path + path, r->body.len);
	return call;
}

bool api_ask(struct api *a, const struct api_request *r)
{
	struct call *call = a->up ? call_new(a, r) : NULL;

	if (call == NULL)
		return false;
	if (!can_send(a)) {
		event_active(a->wake, EV_TIMEOUT, 0);
	} else if (!send_call(a, call)) {
		call_free(call);
		return false;
	}
	TAILQ_INSERT_TAIL(&a->calls, call, all);
	return true;
}

/* ---- Life ---- */

bool api_is_up(const struct api *a)
{
	return a->up;
}

const char *api_why(const struct api *a)
{
	return a->why;
}

enum code api_open(struct api **out, const struct api_config *c, struct err *e)
{
	struct api *a = calloc(1, sizeof(*a));

	*out = NULL;
	if (a != NULL)
		a->wake = event_new(c->base, -1, 0, on_wake, a);
	if (a == NULL || a->wake == NULL) {
		free(a);
		return err_nomem(e);
	}
	*out = a;
	a->c = *c;
	LIST_INIT(&a->links);
	TAILQ_INIT(&a->calls);
	if (c->answer_ms == 0)
		a->c.answer_ms = ANSWER_MS;
	if (c->kubeconfig != NULL) {
		a->c.host = c->kubeconfig->host;
		a->c.port = c->kubeconfig->port;
		a->c.credentials = "";
	}
	snprintf(a->host, sizeof(a->host), "%s", a->c.host);
	snprintf(
	    a->credentials, sizeof(a->credentials), "%s", a->c.credentials);
	snprintf(a->why, sizeof(a->why), "not connected yet");
	return E_OK;
}

void api_close(struct api *a)
{
	struct link *l, *next;

	if (a == NULL)
		return;
	lost(a, "the connection was closed"); /* nobody asks any more */
	for (l = LIST_FIRST(&a->links); l != NULL; l = next) {
		next = LIST_NEXT(l, all);
		link_close(l);
	}
	stop_dialing(a);
	event_free(a->wake);
	buf_free(&a->bearer);
	free(a);
}
