/* answer.c -- what services share: parameters out of a query, reads of the
 * state, JSON into an answer. */
#include <errno.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "front/core/service.h"

const char *exchange_query(const struct exchange *x, const char *name)
{
	return http_query(&x->http, name);
}

enum code query_u64(const struct exchange *x, const char *name, uint64_t max,
    uint64_t *out, struct err *e)
{
	const char *s = exchange_query(x, name);
	char *end;

	if (s == NULL)
		return E_OK;
	errno = 0;
	*out = strtoull(s, &end, 10);
	if (s[0] < '0' || s[0] > '9' || *end != '\0' || errno != 0)
		return err_set(e, E_INVAL, "%s is not a number", name);
	if (*out > max)
		*out = max;
	return E_OK;
}

enum code exchange_view_anew(struct exchange *x, struct err *e)
{
	const struct ca_operator *op;
	struct ca_view *now = x->front->ops.view(x->front->ops.ctx);

	ca_view_unref(x->view);
	x->view = now;
	if (now == NULL)
		return err_set(
		    e, E_UNAVAILABLE, "this node has no replicated state");
	if (x->session_until_ms != 0 && x->session_until_ms <= clock_mono_ms())
		return err_set(e, E_UNAUTH,
		    "the web UI session has expired; run `quorate page` for a "
		    "new one");
	return auth_operator(now, buf_span(&x->asker), x->route->roles, &op, e);
}

enum code json_finish(struct exchange *x, json_t *o, struct err *e)
{
	char *text = NULL;
	enum code rc;

	if (!json_failed(o))
		text = json_dumps(o, JSON_COMPACT);
	rc = text != NULL && buf_add_str(&x->out, text) &&
		     buf_add_str(&x->out, "\n")
		 ? E_OK
		 : err_nomem(e);
	free(text);
	json_decref(o);
	x->type = "application/json";
	return rc;
}

enum code read_open(struct read *r, struct exchange *x, struct err *e)
{
	return read_open_upto(r, x, UINT64_MAX, e);
}

enum code read_open_upto(
    struct read *r, struct exchange *x, uint64_t index, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	enum code rc;

	*r = (struct read){.front = x->front};
	rc = ops->read_begin(ops->ctx, index, &r->ca, &r->token, e);
	if (rc != E_OK) {
		r->ca = NULL;
		return rc;
	}
	/* The answer's headers say of which state it is. */
	x->applied = ca_applied(r->ca);
	return E_OK;
}

void read_close(struct read *r)
{
	if (r->ca != NULL)
		r->front->ops.read_end(r->front->ops.ctx, r->token);
	r->ca = NULL;
}

void issue_count(const struct ca_issue *i)
{
	metric_inc(M_issue_ok);
	/* Policy or the issuer's end left less than was asked for. */
	if (i->not_after_s <
	    i->not_before_s + ca_backdate_s(i->ttl_s) + i->ttl_s)
		metric_inc(M_ttl_shortened);
}

struct ca_entry *issue_decode(const struct ca_record *rec,
    struct wire_memory **mem, enum code *rc, struct err *e)
{
	struct ca_entry *en = calloc(1, sizeof(*en));

	*mem = NULL;
	if (en == NULL) {
		*rc = err_nomem(e);
		return NULL;
	}
	*rc = wire_entry_decode(rec->raw, en, mem, e);
	if (*rc == E_OK && en->kind == CA_ISSUE)
		return en;
	wire_free(*mem);
	*mem = NULL;
	free(en);
	*rc = err_set(e, E_CORRUPT, "record %llu does not decode",
	    (unsigned long long)rec->index);
	return NULL;
}
