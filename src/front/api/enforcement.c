#include "front/api/enforcement.h"

#include "base/text.h"
#include "deny/deny_policy.h"
#include "wire/wire.h"

/* rule may be NULL.  *out is for the caller to drop, also after an error. */
static enum code ask(const struct front_ops *ops,
    const struct front_question *q, const char *rule, json_t **out,
    struct err *e)
{
	*out = json_object();
	if (ops->deny_rules != NULL)
		json_set(*out, "deny_rules", ops->deny_rules(ops->ctx, rule));
	return ops->statement == NULL
		   ? err_set(e, E_UNAVAILABLE, "this node is starting")
		   : ops->statement(ops->ctx, q, *out, e);
}

enum code enforcement_post(struct exchange *x, struct err *e)
{
	struct front_question q = {0};
	struct wire_memory *mem = NULL;
	struct ca_envelope env;
	json_t *o = NULL;
	enum code rc = query_u64(x, "index", UINT64_MAX, &q.index, e);

	if (rc == E_OK)
		rc = wire_envelope_decode(
		    buf_span(&x->http.body), &env, &mem, e);
	if (rc == E_OK) {
		q.commands = env.commands;
		q.n = env.commands_n;
		q.delivered = env.signatures_n > 0 ? &env : NULL;
		rc = ask(
		    &x->front->ops, &q, exchange_query(x, "deny_rule"), &o, e);
	}
	wire_free(mem);
	if (rc == E_OK)
		return json_finish(x, o, e);
	json_decref(o);
	return rc;
}

json_t *enforcement_of_cert(const struct exchange *x, const json_t *cert)
{
	struct ca_admin c = {
	    .kind = CA_ADMIN_REVOKE, .u.revoke.by = CA_REVOKE_SERIAL};
	char rule[DENY_RULE_SIZE];
	const char *serial = json_string_value(json_object_get(cert, "serial"));
	const char *uri = json_string_value(json_object_get(cert, "uri"));
	bool named = uri != NULL && deny_rule_of(rule, x->view->trust_domain,
					CA_REVOKE_IDENTITY, span_str(uri));
	struct err why = {0};
	json_t *o;

	if (serial == NULL ||
	    hex_decode(c.u.revoke.serial, CA_SERIAL_LEN, serial, NULL) != E_OK)
		return json_null();
	if (ask(&x->front->ops,
		&(struct front_question){.commands = &c, .n = 1},
		named ? rule : NULL, &o, &why) == E_OK &&
	    !json_failed(o))
		return o;
	json_decref(o);
	return json_null();
}
