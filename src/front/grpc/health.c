/* health.c -- health, readiness and metrics. */
#include <string.h>

#include "base/metrics.h"
#include "front/core/service.h"
#include "front/grpc/health.h"

enum code health_live(struct exchange *x, struct err *e)
{
	x->type = "text/plain";
	return buf_add_str(&x->out, "ok\n") ? E_OK : err_nomem(e);
}

/* 503 with the reasons as they are, one a line. */
enum code health_ready(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	const char *quorum = exchange_query(x, "quorum");
	bool needs_quorum = quorum != NULL && strcmp(quorum, "true") == 0;
	bool ready;

	if (quorum != NULL && !needs_quorum && strcmp(quorum, "false") != 0)
		return err_set(e, E_INVAL, "quorum must be true or false");
	x->type = "text/plain";
	ready = ops->ready(ops->ctx, &x->out) == E_OK;
	if (ready && needs_quorum && ops->stale(ops->ctx)) {
		buf_add_str(&x->out,
		    "this node is not in contact with a quorum "
		    "(docs/runbooks/no-quorum.md)\n");
		ready = false;
	}
	if (!ready)
		x->status = 503;
	else if (!buf_add_str(&x->out, "ready\n"))
		return err_nomem(e);
	return E_OK;
}

enum code health_metrics(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	struct buf why = {0};

	metric_set(M_ready, ops->ready(ops->ctx, &why) == E_OK);
	buf_free(&why);
	x->type = "text/plain; version=0.0.4";
	return metrics_write(&x->out) ? E_OK : err_nomem(e);
}

/* grpc.health.v1: SERVING is 1, NOT_SERVING 2, in field 1. */
void health_check(struct grpc_call *call, struct span message)
{
	uint8_t out[2] = {0x08, health_is_ready(call) ? 1 : 2};

	(void)message;
	grpc_reply(call, span_of(out, sizeof(out)));
}

bool health_is_ready(const struct grpc_call *call)
{
	const struct grpc_thread *g = grpc_ctx(call);
	struct buf why = {0};
	enum code rc = g->front->ops.ready(g->front->ops.ctx, &why);

	buf_free(&why);
	return rc == E_OK;
}
