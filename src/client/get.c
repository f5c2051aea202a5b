#include "client/get.h"

#include <stdio.h>

#include "client/client_internal.h"

#define CONNECT_MS 5000

static enum code open_to(struct client **out, const struct url *to,
    const struct get_options *o, struct err *e)
{
	char name[300];
	const char *server = name;
	const struct client_options options = {.servers = &server,
	    .servers_n = 1,
	    .root_pem = o->roots,
	    .connect_ms = CONNECT_MS,
	    .answer_ms = o->answer_ms};
	enum code rc;

	snprintf(name, sizeof(name), "%.*s", SPAN_ARG(to->authority));
	if ((rc = client_open(out, &options, e)) != E_OK)
		return rc;
	(*out)->servers[0].https_port = to->port;
	(*out)->foreign = true;
	(*out)->spiffe_id = o->spiffe_id;
	(*out)->plain = !to->tls;
	(*out)->body_max = o->body_max;
	client_in_background(*out, o->give_up);
	if (o->proxy != NULL && !to->tls)
		egress_parse(
		    &(*out)->proxy, "outside.crl_proxy", span_str(o->proxy));
	return E_OK;
}

/* One request.  *a has the response, and is for attempt_free. */
static enum code ask(struct attempt *a, const struct url *url,
    const struct get_options *o, struct err *e)
{
	char target[URL_TARGET_MAX + 1];
	struct client *c = NULL;
	enum code rc = open_to(&c, url, o, e);

	snprintf(target, sizeof(target), "%s%.*s",
	    url->path.len == 0 || url->path.p[0] == '?' ? "/" : "",
	    SPAN_ARG(url->path));
	*a = (struct attempt){
	    .method = "GET", .path = target, .uncached = true, .once = true};
	if (rc == E_OK && attempt_run(c, &c->servers[0], a, e) != TRY_DONE)
		rc = E_UNAVAILABLE;
	a->path = NULL;
	client_close(c);
	return rc;
}

/* Asks for *at, which then is the next URL after a redirect, or else empty. */
static enum code step(
    struct buf *out, struct buf *at, const struct get_options *o, struct err *e)
{
	struct attempt a = {0};
	struct buf next = {0};
	struct url url;
	enum code rc = buf_check(at, e);

	if (rc == E_OK)
		rc = url_parse_target(buf_span(at), &url, e);
	if (rc == E_OK && o->https_only && !url.tls)
		rc = err_set(e, E_UNSUPPORTED, "only https is allowed");
	if (rc == E_OK)
		rc = ask(&a, &url, o, e);
	if (rc == E_OK && a.location.len > 0)
		url_resolve(&next, &url, buf_span(&a.location));
	else if (rc == E_OK && a.status != 200)
		rc = err_set(e, E_UNAVAILABLE, "HTTP %d", a.status);
	else if (rc == E_OK && !buf_add_span(out, buf_span(&a.answer)))
		rc = err_nomem(e);
	if (rc == E_OK)
		rc = buf_check(&next, e);
	if (rc == E_OK) {
		buf_free(at);
		*at = next;
	} else {
		buf_free(&next);
	}
	attempt_free(&a);
	return rc;
}

enum code get_url(struct buf *out, struct span url, const struct get_options *o,
    struct err *e)
{
	struct buf at = {0};
	enum code rc;

	url_resolve(&at, NULL, url);
	rc = step(out, &at, o, e);
	for (int n = 0; rc == E_OK && at.len > 0; n++)
		if (n == GET_REDIRECTS_MAX)
			rc = err_set(e, E_UNAVAILABLE, "more than %d redirects",
			    GET_REDIRECTS_MAX);
		else if (step(out, &at, o, e) != E_OK)
			rc = err_wrap(e, E_UNAVAILABLE, "redirected to %.*s",
			    at.len < 80 ? (int)at.len : 80, (const char *)at.p);
	buf_free(&at);
	return rc;
}
