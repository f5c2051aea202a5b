#include "cli/kube/deny_context.h"

#include <string.h>

#include "cli/kube/kube_node.h"

#define KIND "authorizationpolicies.v1.security.istio.io"
#define ATTEMPTS 3 /* a node may write at the same time */

/* *refused: it was read, and the write failed. */
static enum code attempt(const char *context, const struct deny_place *at,
    const struct deny_blocks *b, struct deny_context *out, bool *refused,
    struct err *e)
{
	const struct kubectl k = {.context = context, .ns = at->ns};
	struct deny_plan plan = {0};
	json_auto_t *have = NULL;
	enum code rc = kubectl_get(&k, KIND, at->name, &have, e);

	*refused = false;
	if (rc == E_OK || rc == E_NOTFOUND)
		rc = deny_plan_make(&plan, at, have, b, e);
	if (rc == E_OK && plan.left_out > 0)
		rc = err_set(e, E_EXHAUSTED,
		    "%s is full at %d rules; lift blocks that are no longer "
		    "needed",
		    at->name, DENY_RULES_MAX);
	if (rc == E_OK && plan.policy != NULL) {
		rc = have != NULL ? kubectl_replace(&k, plan.policy, e)
				  : kubectl_create(&k, plan.policy, false, e);
		*refused = rc != E_OK;
	}
	if (rc == E_OK) {
		out->some_keep |= plan.kept > 0;
		out->some_lack |= plan.kept == 0;
	}
	deny_plan_free(&plan);
	return rc;
}

static enum code write_all(const char *context, const struct config *c,
    const struct deny_blocks *b, struct deny_context *out, struct err *e)
{
	const struct config_list *rows = &c->kubernetes_deny_policies;
	enum code rc = E_OK;
	bool any = false;

	for (size_t i = 0; rc == E_OK && i < rows->n; i++) {
		struct deny_place at;
		bool again = true;

		deny_place_read(&at, rows->v[i]);
		if (strcmp(at.cluster, c->cluster) != 0)
			continue;
		any = true;
		for (int k = 0; again && k < ATTEMPTS; k++)
			rc = attempt(context, &at, b, out, &again, e);
	}
	if (any)
		return rc;
	return err_set(e, E_UNSUPPORTED, "cluster %s %s", c->cluster,
	    c->kubernetes_istiod
		? "has deny rules off; set denyRules.enabled=true in its chart"
		: "runs no istiod; give the context of its primary or, if "
		  "that is down, follow docs/runbooks/primary-lost.md");
}

enum code deny_context_write(const struct cli_args *a, const char *context,
    const struct deny_blocks *b, struct deny_context *out, struct err *e)
{
	struct kube_node node;
	enum code rc = kube_node_open_in(&node, a, context, e);

	*out = (struct deny_context){0};
	if (rc == E_OK &&
	    !span_eq_str(b->trust_domain, node.config.trust_domain))
		rc = err_set(e, E_CONFLICT,
		    "its node belongs to another trust domain, %s",
		    node.config.trust_domain);
	if (rc == E_OK) {
		span_copy(out->cluster, sizeof(out->cluster),
		    span_str(node.config.cluster));
		rc = write_all(context, &node.config, b, out, e);
	}
	kube_node_close(&node);
	return rc;
}
