/* ocsp.c -- is this certificate revoked?  RFC 6960 over HTTP
 * (docs/protocols/ocsp.md).
 *
 * Each request looks at the state as it is.  A signed answer is kept, and given
 * again while it says the same: so a revocation counts at once, and strangers
 * cost one signature for a certificate in half an hour.  "Good" is signed only
 * after a quorum has confirmed that this node knows all, or for a long-lived
 * certificate in the offline window. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/text.h"
#include "ca/apply/responder.h"
#include "front/core/door.h"
#include "pki/ocsp.h"

#define SETS 4096
#define WAYS 8
#define ALONE_MS 1000 /* without a leader: no quorum is waited for */
/* For a serial that is not known a quorum is asked, since it may be a moment
 * old.  Anybody can make one up: so not more often than this. */
#define UNKNOWN_EVERY_MS 20
#define UNKNOWN_AT_ONCE_MS 2000

struct ocsp {
	struct ocsp_answer kept[SETS][WAYS];
	uint64_t unknown_ms;
};

struct call {              /* x->knock->own */
	struct span asked; /* in x->http.body */
	struct ocsp_answer answer;
	bool confirmed; /* a quorum was asked */
};

/* §2.3: its own errors come with a 200. */
static void write_error(struct exchange *x, const char *why)
{
	if (x->rc == E_UNAVAILABLE || x->rc == E_EXHAUSTED)
		metric_inc(M_ocsp_later);
	if (!x->admitted && x->rc != E_UNAVAILABLE) {
		x->type = "text/plain; charset=utf-8";
		buf_printf(&x->out, "%s\n", why);
		return;
	}
	x->status = 200;
	x->type = "application/ocsp-response";
	buf_printf(&x->headers, "Quorate-Why: %s\r\n", why);
	ocsp_refusal(&x->out, x->rc);
}

/* ---- What was signed before ---- */

/* Its own place, or that of the oldest. */
static struct ocsp_answer *place_of(struct ocsp *o, const struct ocsp_id *id)
{
	struct ocsp_answer *set = o->kept[(get_u64be(id->serial) +
					      id->hash * 2ULL + id->with_null) %
					  SETS],
			   *oldest = set;

	for (size_t i = 0; i < WAYS; i++) {
		if (memcmp(&set[i].is.id, id, sizeof(*id)) == 0)
			return &set[i];
		if (set[i].is.produced_s < oldest->is.produced_s)
			oldest = &set[i];
	}
	return oldest;
}

/* The call has it, if it says the same and is younger than that. */
static bool take_kept(struct exchange *x, uint64_t age_s)
{
	struct call *c = x->knock->own;
	const struct ocsp_status *is = &c->answer.is;
	const struct ocsp_answer *kept = place_of(x->front->ocsp, &is->id);

	if (memcmp(&kept->is.id, &is->id, sizeof(is->id)) != 0 ||
	    kept->is.revoked_s != is->revoked_s ||
	    clock_unix_ms() / 1000 - kept->is.produced_s >= age_s)
		return false;
	c->answer = *kept;
	return true;
}

/* ---- An answer ---- */

/* RFC 5019 §6.2.  max-age overrides Expires, and is short so that a revocation
 * shows soon. */
static void allow_caching(struct exchange *x, uint64_t produced_s)
{
	x->keep = HTTP_KEEP_SHORTLY;
	http_add_date(&x->headers, "Last-Modified", produced_s);
	http_add_date(
	    &x->headers, "Expires", produced_s - CA_BACKDATE_S + OCSP_LIFE_S);
	buf_add_str(
	    &x->headers, "Cache-Control: no-transform, must-revalidate\r\n");
}

static enum code write_answer(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	const struct call *c = x->knock->own;
	const struct ca_issuer *by =
	    ca_view_issuer(x->view, c->answer.is.id.issuer);
	const struct ca_responder *r =
	    ca_responder_of(x->view, ops->id(ops->ctx), by);

	*place_of(x->front->ocsp, &c->answer.is.id) = c->answer;
	if (r == NULL || r->not_after_s < clock_unix_ms() / 1000)
		return err_set(e, E_UNAVAILABLE,
		    "issuer %.*s has not certified this node's OCSP responder; "
		    "try another node",
		    SPAN_ARG(by->name));
	if (!ocsp_response(&x->out, &c->answer, r, x->view, by))
		return err_set(
		    e, E_INTERNAL, "cannot encode the OCSP response");
	x->type = "application/ocsp-response";
	if (x->route->method == HTTP1_GET)
		allow_caching(x, c->answer.is.produced_s);
	metric_inc(M_ocsp_answered);
	return E_OK;
}

/* On the worker's thread. */
static enum code sign(struct exchange *x, struct err *e)
{
	struct call *c = x->knock->own;
	enum code rc =
	    x->front->ops.sign_ocsp(x->front->ops.ctx, &c->answer, e);

	if (rc == E_OK)
		metric_inc(M_ocsp_signed);
	return rc;
}

static http_handler look;

static enum code confirm(struct exchange *x)
{
	struct call *c = x->knock->own;

	c->confirmed = true;
	exchange_then(x, look);
	x->front->ops.glance_wait(x->front->ops.ctx, exchange_confirmed, x);
	return E_OK;
}

/* From the record, into the call.  What has expired may have left the CRL (RFC
 * 5019 §2.2.3). */
static enum code take_status(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	const struct knock *k = x->knock;
	const struct ca_issue *i = &k->found->u.issue;
	const struct ca_issuer *by = ca_view_issuer(x->view, i->issuer);
	struct call *c = k->own;
	struct ocsp_status *s = &c->answer.is;

	memcpy(s->id.issuer, i->issuer, CA_KEY_ID_LEN);
	if (by == NULL || !ocsp_id_is(&s->id, by->cert, c->asked))
		return err_set(
		    e, E_NOTFOUND, "that serial belongs to another issuer");
	if (i->status.ocsp.len == 0)
		return err_set(
		    e, E_NOTFOUND, "the certificate has no OCSP URL");
	if (i->not_after_s < clock_unix_ms() / 1000)
		return err_set(e, E_NOTFOUND, "the certificate has expired");
	if (k->is_revoked) {
		s->revoked_s = knock_revoked_s(k);
		s->reason = k->revoked.reason;
	} else if (ops->is_suspended != NULL &&
		   ops->is_suspended(ops->ctx, x->view, by)) {
		return err_set(e, E_UNAVAILABLE, "its issuer is suspended");
	}
	return E_OK;
}

static enum code not_found(struct exchange *x, struct err *e)
{
	const struct call *c = x->knock->own;
	uint64_t now = clock_mono_ms(), *spent_ms = &x->front->ocsp->unknown_ms;

	if (c->confirmed)
		return err_set(
		    e, E_NOTFOUND, "no such certificate is known here");
	if (*spent_ms > now + UNKNOWN_AT_ONCE_MS)
		return err_set(e, E_EXHAUSTED,
		    "the certificate is unknown to this node, which may be "
		    "behind; retry");
	*spent_ms = (*spent_ms > now ? *spent_ms : now) + UNKNOWN_EVERY_MS;
	return confirm(x);
}

static enum code looked(struct exchange *x, struct err *e)
{
	const struct knock *k = x->knock;
	struct call *c = k->own;
	bool alone = x->front->ops.age_ms(x->front->ops.ctx) > ALONE_MS;
	enum code rc;

	if (k->found != NULL) {
		if ((rc = take_status(x, e)) != E_OK)
			return rc;
		if (take_kept(x, alone ? OCSP_LIFE_S - 2 * CA_BACKDATE_S
				       : OCSP_LIFE_S / 2))
			return write_answer(x, e);
		c->answer.alone = !c->confirmed && !k->is_revoked;
		if (!c->answer.alone ||
		    (alone && ca_responder_window_s(
				  x->view, ca_view_issuer(x->view,
					       c->answer.is.id.issuer)) != 0))
			return exchange_work(x, sign, write_answer, e);
	}
	if (alone)
		return err_set(e, E_UNAVAILABLE,
		    "this node has no quorum; try another node");
	return k->found != NULL ? confirm(x) : not_found(x, e);
}

/* On the node loop's thread: the view is that of these rows. */
static void on_glance(void *arg, const struct ca *ca)
{
	struct exchange *x = arg;

	ca_view_unref(x->view);
	x->view = x->front->ops.view(x->front->ops.ctx);
	x->rc = ca != NULL ? knock_find_in(x, ca, &x->err)
			   : err_set(&x->err, E_UNAVAILABLE, NO_STATE);
	if (x->rc == E_NOTFOUND)
		x->rc = E_OK;
	exchange_return(x);
}

static enum code look(struct exchange *x, struct err *e)
{
	(void)e;
	exchange_then(x, looked);
	x->front->ops.glance(x->front->ops.ctx, on_glance, x);
	return E_OK;
}

/* ---- Requests: appendix A.1 ---- */

static enum code by_post(struct exchange *x, struct err *e)
{
	struct call *c = x->knock->own = calloc(1, sizeof(*c));
	enum code rc;

	if (x->front->ocsp == NULL)
		x->front->ocsp = calloc(1, sizeof(struct ocsp));
	if (c == NULL || x->front->ocsp == NULL)
		return err_nomem(e);
	if ((rc = ocsp_request_read(buf_span(&x->http.body), &c->answer.is.id,
		 &c->asked, e)) != E_OK)
		return rc;
	memcpy(x->knock->serial, c->answer.is.id.serial, CA_SERIAL_LEN);
	return look(x, e);
}

static enum code by_get(struct exchange *x, struct err *e)
{
	return base64_decode(
		   &x->http.body, span_str(x->rest), BASE64_STD, NULL) == E_OK
		   ? by_post(x, e)
		   : err_set(e, E_INVAL, "the path does not end with base64");
}

static const struct route routes[] = {
    {HTTP1_POST, "/ocsp", 0, 0, by_post},
    {HTTP1_GET, "/ocsp/", ROUTE_PREFIX, 0, by_get},
};

const struct door door_ocsp = {.id = CA_DOOR_OCSP,
    .routes = routes,
    .routes_n = sizeof(routes) / sizeof(routes[0]),
    .write_error = write_error,
    .free_own = free};
