/* admin.c -- operators' commands: carried to the node loop, judged there. */
#include <string.h>

#include "base/metrics.h"
#include "front/core/service.h"
#include "wire/wire.h"

/* On the node loop's thread. */
static void on_applied(void *arg, const struct front_applied *r)
{
	struct exchange *x = arg;
	json_t *o;

	x->rc = r->code;
	x->logged = r->index != 0;
	if (r->code != E_OK) {
		err_set(&x->err, r->code, "%s", r->why);
		if (r->code != E_UNAVAILABLE)
			metric_inc(M_admin_refused);
	} else {
		metric_inc(M_admin_ok);
		o = json_object();
		json_set(o, "index", json_u64(r->index));
		json_set(o, "outcome",
		    json_string(r->outcome == CA_REPEATED ? "repeated" : "ok"));
		json_set(o, "revoked", json_u64(r->revoked));
		json_set(o, "revoked_before", json_u64(r->revoked_before));
		json_set(o, "issuers", json_u64(r->issuers));
		json_set(o, "revoking", json_boolean(r->revoking));
		x->rc = json_finish(x, o, &x->err);
	}
	exchange_return(x);
}

/* Here it must decode; what the state says of it the loop finds out. */
enum code admin_post(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	struct wire_memory *mem = NULL;
	struct ca_envelope env;
	enum code rc =
	    wire_envelope_decode(buf_span(&x->http.body), &env, &mem, e);

	wire_free(mem);
	if (rc != E_OK)
		return rc;
	x->later = true;
	ops->admin(ops->ctx, buf_span(&x->http.body), on_applied, x);
	return E_OK;
}

/* On the node loop's thread. */
static void on_marked(
    void *arg, const struct err *fault, const struct ca_signed_head *head)
{
	struct exchange *x = arg;

	x->rc = fault == NULL ? json_finish(x, json_signed_head(head), &x->err) : err_copy(&x->err, fault->code, fault);
	exchange_return(x);
}

enum code admin_mark(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	json_t *o = json_loadb((const char *)x->http.body.p, x->http.body.len,
	    JSON_REJECT_DUPLICATES, NULL);
	uint64_t number = json_mark_number(json_object_get(o, "number"));

	json_decref(o);
	if (number == 0)
		return err_set(e, E_INVAL,
		    "the body must be {\"number\": \"N\"}, with N from 1 to "
		    "2^64-1");
	x->later = true;
	ops->mark(ops->ctx, number, on_marked, x);
	return E_OK;
}

enum code admin_transfer(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	json_t *o = json_loadb((const char *)x->http.body.p, x->http.body.len,
	    JSON_REJECT_DUPLICATES, NULL);
	const json_t *to = json_object_get(o, "to");
	json_int_t id = json_integer_value(to);
	bool ok = json_is_integer(to) && id >= 0;
	enum code rc;

	json_decref(o);
	if (!ok)
		return err_set(e, E_INVAL, "the body must be {\"to\": ID}");
	rc = ops->transfer(ops->ctx, (uint64_t)id, e);
	return rc == E_OK ? json_finish(x, json_object(), e) : rc;
}

/* Beside the log, which a captured member may hold up. */
enum code admin_shun(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	enum code rc = ops->shun(ops->ctx, buf_span(&x->http.body), e);

	return rc == E_OK ? json_finish(x, json_object(), e) : rc;
}

/* Beside the log, which may have no quorum until nodes dial that address. */
enum code admin_address(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	enum code rc = ops->set_address(ops->ctx, buf_span(&x->http.body), e);

	return rc == E_OK ? json_finish(x, json_object(), e) : rc;
}

/* Beside the log, which has no quorum without the lost node. */
enum code admin_restore(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	enum code rc = ops->restore(ops->ctx, buf_span(&x->http.body), e);

	return rc == E_OK ? json_finish(x, json_object(), e) : rc;
}

enum code admin_revoke_offline(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	struct front_journaled did = {0};
	enum code rc =
	    ops->revoke_offline(ops->ctx, buf_span(&x->http.body), &did, e);

	if (rc != E_OK)
		return rc;
	return json_finish(x,
	    json_pack("{s:b, s:I, s:I}", "journaled", 1, "blocks",
		(json_int_t)did.blocks, "revoked", (json_int_t)did.revoked),
	    e);
}
