#include "node/observe/suspended_report.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"

void suspended_report(struct node *n, struct front_status *out)
{
	struct suspensions all;

	if (n->view == NULL)
		return;
	suspended_now(n, &all);
	out->suspended = all;
	for (size_t i = 0; i < all.n; i++)
		if (!ca_node_can_pass(
			n->view, all.v[i].node, clock_unix_ms() / 1000))
			suspensions_remove(&out->suspended, all.v[i].node);
	out->suspended_published =
	    all.changed + all.n == 0 || publish_has_crls_everywhere(n);
}

/* What cannot be read may be a revocation. */
static bool may_revoke(const struct ca_trust_entry *act)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	bool may =
	    en == NULL || wire_entry_decode(act->raw, en, &mem, NULL) != E_OK;

	for (size_t i = 0; !may && i < en->u.admin.commands_n; i++)
		may = en->u.admin.commands[i].kind == CA_ADMIN_REVOKE;
	wire_free(mem);
	free(en);
	return may;
}

bool suspended_is_confirmed(const struct node *n, const struct ca_crl *c)
{
	struct ca_trust_entry act = {.index = windows_complete_upto(n, c)};
	uint64_t revoked;
	enum code rc;

	if (offline_revocations(n) > 0 && act.index != UINT64_MAX)
		return false;
	do
		rc = act.index == UINT64_MAX
			 ? E_NOTFOUND
			 : ca_act_next(n->ca, act.index, &act, &revoked, NULL);
	while (rc == E_OK && !may_revoke(&act));
	return rc == E_NOTFOUND;
}

void suspended_alarm(
    const struct node *n, const struct suspension *one, char *text, size_t size)
{
	const struct ca_node *of = ca_view_node(n->view, one->node);

	(void)snprintf(text, size,
	    "the issuers of node %llu (%.*s) are suspended%s",
	    (unsigned long long)one->node,
	    SPAN_ARG(of != NULL ? of->cluster : SPAN_EMPTY),
	    one->index == 0 ? "; that is journaled, and not logged yet" : "");
}
