/* service.c -- between a port and a service: who may ask for what, on which
 * thread it is answered, and what an error looks like. */
#include "front/core/service.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "ca/model/names.h"
#include "front/core/door.h"

static struct exchange *exchange_of(struct http_exchange *h)
{
	return (struct exchange *)(void *)h;
}

void service_closing(struct http_exchange *h)
{
	struct exchange *x = exchange_of(h);

	ca_view_unref(x->view);
	buf_free(&x->out);
	buf_free(&x->asker);
	buf_free(&x->headers);
	knock_free(x->knock);
	free(x->rest);
}

/* ---- The answer ---- */

/* {"error": code, "why": text}, and the "kind" that a client decides by. */
static void write_error(struct exchange *x)
{
	const char *why = http_error_text(x->rc, &x->err);
	struct err ignored;
	json_t *o;

	buf_clear(&x->out);
	if (x->knock != NULL) {
		x->knock->door->write_error(x, why);
		return;
	}
	o = json_object();
	json_set(o, "error", json_string(code_name(x->rc)));
	json_set(o, "why", json_span(span_str(why)));
	if (err_kind_name(&x->err) != NULL)
		json_set(o, "kind", json_string(err_kind_name(&x->err)));
	if (json_finish(x, o, &ignored) != E_OK)
		buf_clear(&x->out);
}

/* x is gone. */
static void answer(struct exchange *x)
{
	const struct front_ops *ops = &x->front->ops;
	struct http_answer a;
	struct buf headers;

	if (x->knock != NULL)
		knock_audit(x);
	else
		exchange_audit(x);
	if (x->rc == E_OK && (x->out.failed || x->headers.failed))
		x->rc = err_nomem(&x->err);
	if (x->rc != E_OK)
		write_error(x);
	else if (x->http.link != NULL)
		link_served(x->http.link);
	headers = x->headers;
	buf_init(&x->headers);
	if (x->applied != 0)
		buf_printf(&headers,
		    "Quorate-Applied: %llu\r\nQuorate-State-Age-Ms: %llu\r\n",
		    (unsigned long long)x->applied,
		    (unsigned long long)ops->age_ms(ops->ctx));
	a = (struct http_answer){
	    .status = x->status != 0 ? x->status : code_http(x->rc),
	    .type = x->type,
	    .keep = x->rc == E_OK ? x->keep : HTTP_KEEP_NOT,
	    .headers = buf_span(&headers),
	    .body = &x->out};
	if (x->rc == E_OK && x->pause_ms != 0)
		http_stream(&x->http, &a, x->pause_ms);
	else
		http_answer(&x->http, &a);
	buf_free(&headers);
}

static void on_return(struct http_exchange *h)
{
	struct exchange *x = exchange_of(h);
	void (*resume)(struct exchange * x) = x->resume;

	x->later = false;
	x->resume = NULL;
	if (resume != NULL)
		resume(x);
	if (!x->later)
		answer(x);
}

void exchange_return(struct exchange *x)
{
	http_return(&x->http, on_return);
}

/* ---- Who answers ---- */

/* x->later is set if somebody else has x now, and then x->rc is theirs to
 * write. x itself stays as long as this runs: it comes back to this thread. */
static void go_on(struct exchange *x)
{
	enum code rc;

	if (x->rc != E_OK || x->next == NULL)
		return;
	rc = x->next(x, &x->err);
	if (!x->later)
		x->rc = rc;
}

void exchange_then(struct exchange *x, http_handler *next)
{
	x->later = true;
	x->next = next;
	x->resume = go_on;
}

static void on_worker(void *arg)
{
	struct exchange *x = arg;

	x->rc = x->work(x, &x->err);
	exchange_return(x);
}

enum code exchange_work(
    struct exchange *x, http_handler *work, http_handler *next, struct err *e)
{
	enum code rc;

	x->work = work;
	exchange_then(x, next); /* the worker may have it at once */
	rc = http_work(
	    &x->http, (x->route->flags & ROUTE_BULK) != 0, on_worker, e);
	if (rc != E_OK)
		x->later = false;
	return rc;
}

/* A quorum has confirmed what this node knows: the view is that new too. */
static void on_current(struct exchange *x)
{
	struct ca_view *now = x->front->ops.view(x->front->ops.ctx);

	if (now != NULL) {
		ca_view_unref(x->view);
		x->view = now;
	}
	go_on(x);
}

void exchange_confirmed(void *arg, enum code rc, const char *why)
{
	struct exchange *x = arg;

	x->rc = rc == E_OK ? E_OK : err_set(&x->err, rc, "%s", why);
	exchange_return(x);
}

void exchange_current(struct exchange *x, http_handler *next)
{
	exchange_then(x, next);
	x->resume = on_current;
	x->front->ops.read_wait(x->front->ops.ctx, exchange_confirmed, x);
}

static enum code handle(struct exchange *x, struct err *e)
{
	return (x->route->flags & ROUTE_BLOCKS) != 0
		   ? exchange_work(x, x->route->handle, NULL, e)
		   : x->route->handle(x, e);
}

void service_run(struct http_exchange *h)
{
	struct exchange *x = exchange_of(h);

	x->next = handle;
	if (x->linearizable)
		exchange_current(x, handle);
	else
		go_on(x);
	if (!x->later)
		answer(x);
}

/* ---- Who may ask for what ---- */

/* *rest: what a prefix leaves, or the last star stands for. */
static bool has_path(const struct route *r, struct span path, struct span *rest)
{
	for (const char *c = r->path; *c != '\0'; c++) {
		struct span after = path;
		size_t len = 1;

		if (*c == '*') {
			*rest = name_next_part(&after, '/');
			len = rest->len;
		}
		if (path.len == 0 || len == 0 ||
		    (*c != '*' && path.p[0] != (uint8_t)*c))
			return false;
		path = span_of(path.p + len, path.len - len);
	}
	if ((r->flags & ROUTE_PREFIX) == 0)
		return path.len == 0;
	*rest = path;
	return true;
}

static bool has_method(const struct route *r, enum http1_method method)
{
	return r->method == method ||
	       (r->method == HTTP1_GET && method == HTTP1_HEAD) ||
	       ((r->flags & ROUTE_PUT) != 0 && method == HTTP1_PUT);
}

/* RFC 9110 §15.5.6 */
static enum code refuse_method(
    struct exchange *x, unsigned allowed, struct err *e)
{
	const char *before = "Allow: ";

	for (unsigned m = 0; m < HTTP1_OTHER; m++)
		if ((allowed & 1U << m) != 0) {
			buf_printf(
			    &x->headers, "%s%s", before, http1_methods[m]);
			before = ", ";
		}
	buf_add_str(&x->headers, "\r\n");
	x->status = 405;
	return err_set(e, E_UNSUPPORTED, "method not allowed");
}

/* E_NOTFOUND: none of these has the path. */
static enum code find_among(struct exchange *x, const struct route *routes,
    size_t n, const struct http1_request *r, struct err *e)
{
	unsigned allowed = 0; /* a bit for each method */

	for (size_t i = 0; i < n; i++) {
		struct span rest = SPAN_EMPTY;

		if (!has_path(&routes[i], r->path, &rest))
			continue;
		for (enum http1_method m = 0; m < HTTP1_OTHER; m++)
			allowed |= (unsigned)has_method(&routes[i], m) << m;
		if (!has_method(&routes[i], r->method))
			continue;
		x->route = &routes[i];
		x->rest = span_dup_str(rest);
		return x->rest != NULL ? E_OK : err_nomem(e);
	}
	return allowed != 0 ? refuse_method(x, allowed, e)
			    : err_set(e, E_NOTFOUND, "no such path");
}

static enum code find_at_door(struct exchange *x, const struct door *d,
    const struct http1_request *r, struct err *e)
{
	struct http1_request standard = *r;
	struct buf path = {0};
	enum code rc;

	if (d->standard_path != NULL &&
	    d->standard_path(&x->front->config, r->path, &path))
		standard.path = buf_span(&path);
	if ((rc = buf_check(&path, e)) == E_OK)
		rc = find_among(x, d->routes, d->routes_n, &standard, e);
	buf_free(&path);
	return rc;
}

static bool is_owned(const struct exchange *x, const struct door *d,
    const struct http1_request *r)
{
	struct buf path = {0};
	bool is = (d->owns != NULL && d->owns(r)) ||
		  (d->standard_path != NULL &&
		      d->standard_path(&x->front->config, r->path, &path));

	buf_free(&path);
	return is;
}

static enum code find_route(
    struct exchange *x, const struct http1_request *r, struct err *e)
{
	const struct site *s = (const struct site *)(const void *)x->http.site;
	const struct door *const *d = s->doors;
	enum code rc = find_among(x, s->routes, s->n, r, e), open;

	for (; rc == E_NOTFOUND && d != NULL && *d != NULL; d++) {
		rc = find_at_door(x, *d, r, e);
		if (rc != E_NOTFOUND &&
		    (open = knock_admit(x, *d, r, e)) != E_OK) {
			x->status = 0;
			return open;
		}
	}
	for (d = s->doors; rc == E_NOTFOUND && d != NULL && *d != NULL; d++)
		if (is_owned(x, *d, r)) {
			if ((*d)->unknown != NULL)
				rc = err_set(e, rc, "%s", (*d)->unknown);
			open = knock_admit(x, *d, r, e);
			return open != E_OK ? open : rc;
		}
	return rc;
}

static enum code read_query(struct exchange *x, struct span raw, struct err *e)
{
	const char *level;

	if (!http_query_read(&x->http, raw))
		return err_set(e, E_INVAL, "the query is malformed");
	level = exchange_query(x, "consistency");
	x->linearizable = level != NULL && strcmp(level, "linearizable") == 0;
	if (level != NULL && !x->linearizable && strcmp(level, "local") != 0)
		return err_set(
		    e, E_INVAL, "consistency must be linearizable or local");
	return E_OK;
}

static enum code need_operator(struct exchange *x,
    const struct http1_request *r, uint32_t roles, struct err *e)
{
	struct link *l = x->http.link;
	const struct ca_operator *op;
	char client[48];
	enum code rc;

	if (x->view == NULL)
		return err_set(e, E_UNAVAILABLE, NO_STATE);
	rc = browser_check(x, r, e);
	if (rc == E_OK)
		rc = (x->route->flags & ROUTE_PAGE) != 0 &&
			     r->authorization.len > 0
			 ? browser_visitor(x, r->authorization, e)
			 : auth_peer_key(link_tls(l), &x->asker, e);
	if (rc == E_OK)
		rc = auth_operator(x->view, buf_span(&x->asker), roles, &op, e);
	if (rc == E_OK)
		link_known(l, RANK_OPERATOR);
	else
		client_note_failure(link_client(l, client), rc, e);
	return rc;
}

/* A quorum is asked for those who may read the state, and for nobody else. */
static enum code admit_linearizable(
    struct exchange *x, const struct http1_request *r, struct err *e)
{
	enum code rc;

	if (x->knock != NULL) /* its protocol has no such thing */
		x->linearizable = false;
	if (!x->linearizable || x->route->roles != 0)
		return E_OK;
	if (link_tls(x->http.link) == NULL)
		return err_set(e, E_UNAUTH,
		    "consistency=linearizable is for operators only; use the "
		    "HTTPS port with an operator certificate");
	rc = need_operator(x, r, READERS, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "consistency=linearizable");
}

/* Whether the peer may use the route. */
static enum code admit(
    struct exchange *x, const struct http1_request *r, struct err *e)
{
	static const char json[] = "application/json";
	const struct front_ops *ops = &x->front->ops;
	enum code rc;

	if ((x->route->flags & ROUTE_VIEW) != 0 && x->view == NULL)
		return err_set(e, E_UNAVAILABLE, NO_STATE);
	if ((x->route->flags & ROUTE_JSON) != 0 &&
	    (r->content_type.len < sizeof(json) - 1 ||
		memcmp(r->content_type.p, json, sizeof(json) - 1) != 0))
		return err_set(e, E_INVAL, "the body must be application/json");
	if (x->route->roles != 0 &&
	    (rc = need_operator(x, r, x->route->roles, e)) != E_OK)
		return rc;
	return (x->route->flags & ROUTE_TURN) != 0 && ops->turns != NULL
		   ? ops->turns(ops->ctx, e)
		   : E_OK;
}

static enum code check_body(
    struct exchange *x, const struct http1_request *r, struct err *e)
{
	size_t max = x->route->method == HTTP1_GET        ? 0
		     : (x->route->flags & ROUTE_CRL) != 0 ? LIMIT_CRL_BODY
		     : x->route->roles != 0               ? LIMIT_HTTP_BODY
							  : LIMIT_JOIN_BODY;

	x->http.body_max = max;
	if (r->body_len <= max)
		return E_OK;
	x->status = 413;
	return err_set(
	    e, E_INVAL, "the request body must not exceed %zu bytes", max);
}

/* All that can be refused is refused here, with the head alone: a body that is
 * not wanted is never kept. */
static enum code route_request(
    struct exchange *x, const struct http1_request *r, struct err *e)
{
	enum code rc = find_route(x, r, e);

	if (rc != E_OK || (rc = admit(x, r, e)) != E_OK ||
	    (rc = read_query(x, r->query, e)) != E_OK ||
	    (rc = admit_linearizable(x, r, e)) != E_OK)
		return rc;
	return check_body(x, r, e);
}

bool service_admit(struct http_exchange *h, const struct http1_request *r)
{
	struct exchange *x = exchange_of(h);

	x->front = h->ctx;
	x->type = "application/json";
	x->view = x->front->ops.view(x->front->ops.ctx);
	link_client(h->link, x->client);
	x->rc = route_request(x, r, &x->err);
	x->admitted = x->rc == E_OK;
	if (x->admitted)
		return true;
	answer(x);
	return false;
}
