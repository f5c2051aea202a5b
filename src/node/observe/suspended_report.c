#include "node/observe/suspended_report.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "ca/model/descent.h"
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
		if (!ca_has_right(
			ca_who(n->view, all.v[i].node), CA_IS_MEMBER) &&
		    !ca_node_can_pass(
			n->view, all.v[i].node, clock_unix_ms() / 1000))
			suspensions_remove(&out->suspended, all.v[i].node);
	out->suspended_published =
	    all.changed + all.n == 0 || publish_has_crls_everywhere(n);
}

/* That node's journal may have a renewal of what another issuer has signed. */
static bool ends_another(
    const struct ca_view *v, const struct ca_admin *c, uint64_t node)
{
	for (size_t i = 0; v->level >= CA_LEVEL_1_4 && i < v->issuers_n; i++)
		if (v->issuers[i].node != node &&
		    descent_ends_at(v, c, &v->issuers[i]))
			return true;
	return false;
}

/* What cannot be read may be a revocation. */
static bool may_revoke(
    const struct ca_view *v, const struct ca_trust_entry *t, uint64_t node)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	bool may =
	    en == NULL || wire_entry_decode(t->raw, en, &mem, NULL) != E_OK;

	for (size_t i = 0;
	     !may && en->kind == CA_ADMIN && i < en->u.admin.commands_n; i++)
		may = en->u.admin.commands[i].kind == CA_ADMIN_REVOKE ||
		      ends_another(v, &en->u.admin.commands[i], node);
	wire_free(mem);
	free(en);
	return may;
}

static bool revokes_nothing_after(
    const struct node *n, uint64_t index, uint64_t node)
{
	struct ca_trust_entry t = {.index = index};
	uint64_t revoked;
	enum code rc;

	do
		rc = ca_act_next(n->ca, t.index, &t, &revoked, NULL);
	while (rc == E_OK && !may_revoke(n->view, &t, node));
	if (rc != E_NOTFOUND)
		return false;
	t.index = index;
	do
		rc = ca_trust_next(n->ca, t.index, &t, NULL);
	while (rc == E_OK && !may_revoke(n->view, &t, node));
	return rc == E_NOTFOUND;
}

/* No CRL of an heir speaks for the journal that was lost. */
bool suspended_is_confirmed(const struct node *n, const struct ca_crl *c)
{
	const struct ca_issuer *is = ca_view_issuer(n->view, c->issuer);
	uint64_t node = is != NULL ? is->node : 0;
	uint64_t index = windows_complete_upto(n, c);
	uint64_t lost = windows_lost_journal(n, node).complete_upto;

	if (lost < index)
		index = lost;
	return index == UINT64_MAX ||
	       (offline_revocations(n) == 0 &&
		   revokes_nothing_after(n, index, node));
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
