#include "node/raft/ordered.h"

#include <stdlib.h>

#include "node/core/node.h"

static bool may_match(const struct ca_view *v, const struct ca_trust_entry *t,
    const struct order_query *q)
{
	struct wire_memory *mem = NULL;
	struct ca_entry *en;
	bool may;

	if (t->time_ms < q->since_ms)
		return false;
	en = malloc(sizeof(*en));
	may = en == NULL || wire_entry_decode(t->raw, en, &mem, NULL) != E_OK;
	for (size_t i = 0;
	     !may && en->kind == CA_ADMIN && i < en->u.admin.commands_n; i++)
		may = q->matches(v, &en->u.admin.commands[i], q);
	wire_free(mem);
	free(en);
	return may;
}

bool ordered_any(const struct node *n, const struct order_query *q)
{
	struct ca_trust_entry t = {.index = q->after};
	uint64_t revoked;
	enum code rc;

	if (q->after == UINT64_MAX)
		return false;
	do
		rc = ca_act_next(n->ca, t.index, &t, &revoked, NULL);
	while (rc == E_OK && !may_match(n->view, &t, q));
	if (rc != E_NOTFOUND)
		return true;
	t.index = q->after;
	do
		rc = ca_trust_next(n->ca, t.index, &t, NULL);
	while (rc == E_OK && !may_match(n->view, &t, q));
	return rc != E_NOTFOUND;
}
