/* http.c -- requests to the nodes, with failover.
 *
 * Every node can answer every request, so one that does not is passed over.
 * What must not be done twice goes to the next server only as long as it is
 * certain that no node has it: a connection that was refused, a handshake that
 * failed. */
#include "client/client_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <event2/event.h>
#include <sodium.h>

#include "base/released_text.h"
#include "client/patience.h"
#include "http/client/outbound.h"
#include "pki/pki.h"

/* ---- Opening and closing ---- */

static enum code server_parse(struct server *s, const char *text, struct err *e)
{
	const char *host = text, *colon = strrchr(text, ':');
	const char *bracket = strrchr(text, ']');
	size_t len = strlen(text);
	unsigned long port = 0;
	char *end;

	if (colon != NULL && (bracket == NULL || colon > bracket)) {
		port = strtoul(colon + 1, &end, 10);
		len = (size_t)(colon - text);
		if (colon[1] == '\0' || *end != '\0' || port < 1 ||
		    port > 65535)
			len = 0;
	}
	if (len == 0 || len > 260 ||
	    strcspn(host, " /?#@\t\r\n\"") < strlen(host) ||
	    (memchr(text, ':', len) != NULL && text[0] != '['))
		return err_set(e, E_INVAL,
		    "\"%s\" is not a server; expected HOST:PORT (an IPv6 "
		    "address in brackets)",
		    text);
	snprintf(s->name, sizeof(s->name), "%s", text);
	snprintf(s->host, sizeof(s->host), "%.*s", (int)len, host);
	s->https_port = port == 0 || port == CLIENT_GRPC_PORT
			    ? CLIENT_HTTPS_PORT
			    : (unsigned)port;
	s->grpc_port = port == 0 || port == CLIENT_HTTPS_PORT ? CLIENT_GRPC_PORT
							      : (unsigned)port;
	return E_OK;
}

static enum code servers_take(
    struct client *c, const struct client_options *o, struct err *e)
{
	enum code rc = E_OK;

	if (o->servers_n == 0)
		return err_set(e, E_INVAL,
		    "no server is known: give --server HOST:PORT or set "
		    "QUORATE_SERVER");
	c->servers = calloc(o->servers_n, sizeof(*c->servers));
	c->lines = calloc(o->servers_n, sizeof(*c->lines));
	if (c->servers == NULL || c->lines == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < o->servers_n && rc == E_OK; i++)
		rc = server_parse(&c->servers[i], o->servers[i], e);
	c->servers_n = o->servers_n;
	return rc;
}

enum code client_open(
    struct client **out, const struct client_options *o, struct err *e)
{
	struct client *c = calloc(1, sizeof(*c));
	enum code rc;

	if (c == NULL)
		return err_nomem(e);
	c->connect_ms = o->connect_ms > 0 ? o->connect_ms : CLIENT_CONNECT_MS;
	c->patient_ms = o->patient_ms;
	c->answer_ms = o->answer_ms > 0 ? o->answer_ms : CLIENT_ANSWER_MS;
	c->waits = o->waits;
	c->moved = o->moved;
	c->body_max = CLIENT_BODY_MAX;
	c->pinned = o->root_sha256 != NULL;
	if (c->pinned)
		memcpy(c->pin, o->root_sha256, sizeof(c->pin));
	c->base = event_base_new();
	if (o->key != NULL && EVP_PKEY_up_ref(o->key) == 1)
		c->key = o->key;
	rc = servers_take(c, o, e);
	if (rc == E_OK &&
	    (c->base == NULL || !buf_add_span(&c->root, o->root_pem) ||
		!buf_add_span(&c->known, o->known_keys) ||
		!buf_add_span(&c->former_names, o->former_names) ||
		!buf_add_span(&c->cert, o->cert_pem)))
		rc = err_nomem(e);
	if (rc != E_OK) {
		client_close(c);
		return rc;
	}
	*out = c;
	return E_OK;
}

void client_close(struct client *c)
{
	if (c == NULL)
		return;
	attempt_forget(c);
	if (c->base != NULL)
		event_base_free(c->base);
	free(c->lines);
	free(c->servers);
	buf_free(&c->root);
	buf_free(&c->cert);
	buf_free(&c->known);
	buf_free(&c->former_names);
	EVP_PKEY_free(c->key);
	free(c);
}

void client_in_background(struct client *c, const atomic_bool *give_up)
{
	c->waits = NULL;
	c->give_up = give_up;
}

size_t client_servers(const struct client *c)
{
	return c->servers_n;
}

const char *client_server_name(const struct client *c, size_t server)
{
	return c->servers[server].name;
}

const char *client_answered(const struct client *c)
{
	return c->servers[c->first].name;
}

void client_ask_next(struct client *c)
{
	c->first = (c->first + 1) % c->servers_n;
}

bool client_was_answered(const struct client *c)
{
	return c->answered;
}

void client_answered_https(const struct client *c, char out[300])
{
	const struct server *s = &c->servers[c->first];

	snprintf(out, 300, "%s:%u", s->host, s->https_port);
}

void client_answer_free(struct client_answer *a)
{
	buf_free(&a->body);
}

/* ---- A root of which only the hash is known ---- */

/* While the root rotates a server trusts two, and its chain leads to either. */
static enum code find_pinned(
    struct client *c, struct span pem, struct buf *der, struct err *e)
{
	static const char end[] = "-----END CERTIFICATE-----";
	uint8_t sum[SHA256_LEN];
	enum code rc = pki_pem_first(pem, "CERTIFICATE", der, e);

	if (rc == E_NOTFOUND)
		return err_set(e, E_UNAVAILABLE,
		    "the request for its root was answered without a "
		    "certificate: this is no node, or the connection is "
		    "intercepted");
	for (; rc == E_OK; rc = pki_pem_first(pem, "CERTIFICATE", der, e)) {
		const uint8_t *stop =
		    memmem(pem.p, pem.len, end, sizeof(end) - 1);

		sha256_of(sum, buf_span(der));
		if (sodium_memcmp(sum, c->pin, sizeof(sum)) == 0)
			return E_OK;
		buf_clear(der);
		if (stop == NULL)
			break;
		stop += sizeof(end) - 1;
		pem = span_of(stop, pem.len - (size_t)(stop - pem.p));
	}
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	return err_set(e, E_DENIED,
	    "its root does not match the one pinned by the join token: it "
	    "belongs to another trust domain, or the connection is "
	    "intercepted");
}

static enum code fetch_pinned(
    struct client *c, const struct server *s, const char *path, struct err *e)
{
	struct attempt a = {.method = "GET", .path = path, .unverified = true};
	struct buf der;
	enum code rc = E_OK;

	buf_init(&der);
	if (attempt_run(c, s, &a, e) != TRY_DONE)
		rc = E_UNAVAILABLE;
	else if (a.status != 200)
		rc = err_set(e, E_UNAVAILABLE,
		    "the request for its root returned HTTP %d", a.status);
	if (rc == E_OK)
		rc = find_pinned(c, buf_span(&a.answer), &der, e);
	if (rc == E_OK)
		rc = pki_pem_add(&c->root, "CERTIFICATE", buf_span(&der), e);
	buf_free(&der);
	attempt_free(&a);
	return rc;
}

/* Under a corporate anchor, the trust bundle lacks the self-signed roots. */
enum code client_need_root(
    struct client *c, const struct server *s, struct err *e)
{
	struct err second = {0};
	enum code rc;

	if (c->root.len > 0 || !c->pinned)
		return E_OK;
	rc = fetch_pinned(c, s, "/v1/bundle", e);
	if (rc == E_DENIED &&
	    fetch_pinned(c, s, "/v1/bundle?format=own", &second) == E_OK)
		rc = E_OK;
	return rc;
}

struct span client_root(const struct client *c)
{
	return buf_span(&c->root);
}

/* ---- Failover ---- */

/* The server of turn i, or NULL.  There are two rounds, so that slow DNS does
 * not delay failover: the first gives each look-up only connect_ms, and the
 * second waits for those that needed more. */
static struct server *take_turn(struct client *c, size_t first, size_t i)
{
	/* NOLINTNEXTLINE(*DivideZero): no servers, no turns */
	struct server *s = &c->servers[(first + i) % c->servers_n];
	bool again = i >= c->servers_n;

	if (again && (!s->unresolved || c->servers_n == 1))
		return NULL;
	s->unresolved = false;
	c->lookup_ms = again || c->servers_n == 1 ? 0 : c->connect_ms;
	return s;
}

static bool have_same_proxy_fault(const struct err *a, const struct err *b)
{
	return err_is(a, ERR_BOTH_ROUTES) && err_is(b, ERR_BOTH_ROUTES) &&
	       a->tail_at != 0 && a->tail_at == b->tail_at &&
	       memcmp(a->text, b->text, a->tail_at) == 0;
}

/* A proxy's fault that the server before had too is not repeated. */
static void add_reason(struct buf *all, const struct server *s,
    const struct err *why, const struct err *before)
{
	buf_printf(all, "%s%s: ", all->len > 0 ? "; " : "", s->name);
	if (have_same_proxy_fault(why, before))
		buf_printf(all, "same proxy error%s", why->text + why->tail_at);
	else
		buf_add_str(all, why->text);
}

static enum code try_each(
    struct client *c, client_try *fn, void *arg, struct err *e)
{
	enum verdict v = TRY_NEXT;
	enum code rc = E_UNAVAILABLE;
	size_t first = c->first, refused = 0;
	struct err unknown = {0}, before = {0};
	unsigned rationed = 0;
	struct buf all; /* each server's reason */

	buf_init(&all);
	for (size_t i = 0; i < 2 * c->servers_n && v == TRY_NEXT; i++) {
		const struct server *s = take_turn(c, first, i);
		struct err one = {0};

		if (s == NULL)
			continue;
		rc = E_UNAVAILABLE;
		if (client_need_root(c, s, &one) == E_OK)
			v = fn(c, s, arg, &rc, &one);
		if (v == TRY_DONE) {
			c->first = (size_t)(s - c->servers);
			c->answered = true;
			/* A node that is cut off does not know an operator
			 * who was added since. */
			if (rc == E_DENIED &&
			    err_is(&one, ERR_UNKNOWN_OPERATOR)) {
				unknown = one;
				v = TRY_NEXT;
			} else if (rc != E_OK) {
				err_copy(e, rc, &one);
			}
		} else if (v == TRY_LOST) {
			rc = err_set(e, E_TIMEOUT, "%s: %s", s->name, one.text);
		} else if (!s->unresolved || c->lookup_ms == 0) {
			add_reason(&all, s, &one, &before);
			before = one;
			refused += rc == E_EXHAUSTED;
			rationed |= one.kinds & ERR_RATIONED;
		}
	}
	c->lookup_ms = 0;
	if (v == TRY_NEXT && unknown.text[0] != '\0')
		rc = err_set(e, E_DENIED, "%s", unknown.text);
	else if (v == TRY_NEXT && refused == c->servers_n)
		rc = err_set_kind(e, E_EXHAUSTED, rationed, "%.*s",
		    (int)all.len, all.len > 0 ? (const char *)all.p : "");
	else if (v == TRY_NEXT)
		rc = err_set_kind(e, E_UNAVAILABLE, ERR_NO_SERVER | rationed,
		    "no server could answer: %.*s", (int)all.len,
		    all.len > 0 ? (const char *)all.p : "");
	buf_free(&all);
	return rc;
}

/* If no handshake was completed, nothing was sent, and the servers that stalled
 * may be overloaded.  A client of one server leaves that to its caller, who may
 * have others to ask. */
enum code client_each(
    struct client *c, client_try *fn, void *arg, struct err *e)
{
	bool again = false;
	enum code rc;

	c->reached = false;
	rc = try_each(c, fn, arg, e);
	if (c->reached || c->patient_ms == 0 || c->servers_n == 1)
		return rc;
	for (size_t i = 0; i < c->servers_n; i++)
		again |= patience_extend(c->servers[i].name);
	return again ? try_each(c, fn, arg, e) : rc;
}

/* ---- Calls ---- */

static unsigned kinds_of(const json_t *error)
{
	const char *kind = json_string_value(json_object_get(error, "kind"));
	const char *why = json_string_value(json_object_get(error, "why"));

	if (kind != NULL)
		return err_kind_from_name(kind);
	return why != NULL ? released_error_kinds(why) : 0;
}

/* {"error": code, "why": text} as a node answers, perhaps with a "kind". */
static enum code node_error(const struct attempt *a, struct err *e)
{
	json_t *o =
	    json_loadb((const char *)a->answer.p, a->answer.len, 0, NULL);
	const char *name = json_string_value(json_object_get(o, "error"));
	const char *why = json_string_value(json_object_get(o, "why"));
	enum code rc;

	if (name != NULL)
		rc = err_set_kind(e, code_from_name(name), kinds_of(o), "%s",
		    why != NULL ? why : name);
	else
		rc = err_set(e, a->status >= 500 ? E_UNAVAILABLE : E_INTERNAL,
		    "returned HTTP %d; is that a quorate node's HTTPS port?",
		    a->status);
	json_decref(o);
	return rc;
}

struct call {
	const struct client_request *r;
	struct client_answer *out;
};

static enum verdict call_done(const struct server *s, struct attempt *a,
    struct call *call, enum code *rc, struct err *e)
{
	if (a->status >= 200 && a->status < 300) {
		buf_free(&call->out->body);
		call->out->body = a->answer;
		buf_init(&a->answer);
		call->out->age_ms = a->age_ms;
		snprintf(call->out->server, sizeof(call->out->server), "%s",
		    s->name);
		*rc = E_OK;
		return TRY_DONE;
	}
	*rc = node_error(a, e);
	if (*rc == E_EXHAUSTED) /* refused here before anything was proposed */
		return TRY_NEXT;
	if (*rc != E_UNAVAILABLE && *rc != E_TIMEOUT && a->status != 500)
		return TRY_DONE;
	/* The node may have proposed it all the same, and it may still apply.
	 */
	return call->r->once ? TRY_LOST : TRY_NEXT;
}

static enum verdict call_try(struct client *c, const struct server *s,
    void *arg, enum code *rc, struct err *e)
{
	struct call *call = arg;
	struct attempt a = {.method = call->r->method,
	    .path = call->r->path,
	    .type = call->r->type,
	    .body = call->r->body,
	    .once = call->r->once};
	enum verdict v;

	v = attempt_run(c, s, &a, e);
	if (v == TRY_DONE)
		v = call_done(s, &a, call, rc, e);
	else if (v == TRY_LOST && !call->r->once)
		v = TRY_NEXT;
	attempt_free(&a);
	return v;
}

enum code client_call(struct client *c, const struct client_request *r,
    struct client_answer *out, struct err *e)
{
	struct call call = {r, out};

	*out = (struct client_answer){0};
	return client_each(c, call_try, &call, e);
}

enum code client_call_at(struct client *c, size_t server,
    const struct client_request *r, struct client_answer *out, struct err *e)
{
	struct call call = {r, out};
	const struct server *s = &c->servers[server];
	enum code rc;

	*out = (struct client_answer){0};
	/* Earlier connections show how slow DNS and the proxy are here. */
	if (attempt_slowest_dial_ms() > 0)
		c->lookup_ms = 2 * (c->connect_ms + attempt_slowest_dial_ms());
	rc = client_need_root(c, s, e);
	if (rc == E_OK)
		switch (call_try(c, s, &call, &rc, e)) {
		case TRY_DONE: break;
		case TRY_LOST: rc = E_TIMEOUT; break;
		case TRY_NEXT: rc = E_UNAVAILABLE; break;
		}
	c->lookup_ms = 0;
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", s->name);
}

enum code client_answer_json(
    const struct client_answer *a, json_t **out, struct err *e)
{
	json_error_t why;

	*out = json_loadb((const char *)a->body.p, a->body.len, 0, &why);
	if (*out != NULL)
		return E_OK;
	return err_set(e, E_INTERNAL,
	    "%s returned invalid JSON (%s); is it a quorate node of this "
	    "version?",
	    a->server, why.text);
}

enum code client_json(struct client *c, size_t server,
    const struct client_request *r, json_t **out, struct err *e)
{
	struct client_answer a;
	enum code rc = server == CLIENT_ANY
			   ? client_call(c, r, &a, e)
			   : client_call_at(c, server, r, &a, e);

	*out = NULL;
	if (rc == E_OK)
		rc = client_answer_json(&a, out, e);
	client_answer_free(&a);
	return rc;
}

enum code client_get_json_at(struct client *c, size_t server, const char *path,
    json_t **out, struct err *e)
{
	const struct client_request r = {.method = "GET", .path = path};

	return client_json(c, server, &r, out, e);
}

enum code client_get_json(
    struct client *c, const char *path, json_t **out, struct err *e)
{
	return client_get_json_at(c, CLIENT_ANY, path, out, e);
}
