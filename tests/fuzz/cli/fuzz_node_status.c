/* Any status is read or refused whole.  No text is NULL, and nothing is both
 * yes and no. */
#include "../fuzz.h"
#include "cli/answers/node_status.h"

static void check_member(
    const struct node_status *st, const struct member_status *m)
{
	HOLDS(m->cluster != NULL && m->may_issue_until != NULL &&
	      m->complete_until != NULL && m->last_expiry != NULL);
	HOLDS(!m->reachable.yes || !m->reachable.no);
	HOLDS(node_status_member(st, m->id)->id == m->id);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *o = json_loadb((const char *)data, size, 0, NULL);
	CLEANUP(node_status_freep) struct node_status *st = NULL;

	if (node_status_read(&st, o, NULL) != E_OK) {
		HOLDS(st == NULL);
		return 0;
	}
	HOLDS(st->quorum.yes == json_is_true(json_object_get(o, "quorum")));
	HOLDS(!st->issuing.yes || !st->issuing.no);
	for (size_t i = 0; i < st->members_n; i++)
		check_member(st, &st->members[i]);
	HOLDS(st->issuing_why != NULL && st->last_backup != NULL);
	for (size_t i = 0; i < st->not_asked_n; i++)
		HOLDS(st->not_asked[i].cluster != NULL);
	for (size_t i = 0; i < st->crls_n; i++)
		HOLDS(node_status_crl(st, st->crls[i].key_id) != NULL);
	for (size_t i = 0; i < st->suspended_n; i++)
		for (size_t k = 0; k < st->suspended[i].issuers_n; k++)
			HOLDS(node_status_suspension_of(
				  st, node_status_suspended_issuer(
					  &st->suspended[i], k)) != NULL);
	for (size_t i = 0; i < st->changed_n; i++)
		HOLDS(st->changed[i].namespaces_n <= CA_LIST_MAX);
	return 0;
}
