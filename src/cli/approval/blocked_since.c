#include "cli/approval/blocked_since.h"

#include <stdlib.h>

#include "ca/apply/suspend.h"
#include "ca/model/heirs.h"
#include "cli/answers/log_answers.h"
#include "cli/change/order.h"
#include "cli/cleanup.h"
#include "cli/session/audit.h"
#include "cli/session/unlogged.h"
#include "json/json.h"
#include "wire/wire.h"

/* cluster: NULL for any. */
static bool admits(const struct ca_envelope *env, const struct span *cluster)
{
	for (size_t i = 0; i < env->commands_n; i++) {
		const struct span in = ca_key_cluster_of(&env->commands[i]);

		if (in.len > 0 && (cluster == NULL || span_eq(in, *cluster)))
			return true;
	}
	return false;
}

static enum code check_cluster(const struct ca_envelope *request,
    struct span cluster, const char *event, const char *when, struct err *e)
{
	if (!admits(request, &cluster))
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the approval request %s in cluster %.*s, %s %s; if you still "
	    "trust that cluster, run the original "
	    "command again",
	    request->commands->kind == CA_ADMIN_DELEGATE ? "certifies a key"
							 : "admits a node",
	    SPAN_ARG(cluster), event, when);
}

static enum code check_command(const struct ca_view *v,
    const struct ca_envelope *request, const struct ca_admin *later,
    const char *when, struct err *e)
{
	const struct ca_suspend *s = ca_suspension_in(later, 1);
	enum code rc = E_OK;

	if (later->kind == CA_ADMIN_REVOKE &&
	    later->u.revoke.by == CA_REVOKE_CLUSTER)
		return check_cluster(request, later->u.revoke.what,
		    "which was blocked", when, e);
	for (size_t i = 0; rc == E_OK && s != NULL && i < s->n; i++) {
		const struct ca_node *n = ca_view_node(v, s->nodes[i]);

		if (n != NULL)
			rc = check_cluster(request, n->cluster,
			    "whose node was suspended", when, e);
	}
	return rc;
}

static enum code check_row(const struct ca_view *v,
    const struct ca_envelope *request, const json_t *row, struct err *e)
{
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	CLEANUP(buf_free) struct buf raw = {0};
	struct ca_trust_entry t;
	struct ca_entry *en;
	enum code rc = json_entry_read(row, &t, &raw, e);

	/* The log's time can stand still, so the same date may be later. */
	if (rc != E_OK || t.time_ms + ORDER_LIFE_MS < request->expires_ms)
		return rc;
	if ((en = malloc(sizeof(*en))) == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(t.raw, en, &mem, e);
	for (size_t i = 0;
	     rc == E_OK && en->kind == CA_ADMIN && i < en->u.admin.commands_n;
	     i++)
		rc = check_command(v, request, &en->u.admin.commands[i],
		    t.time_ms + ORDER_LIFE_MS == request->expires_ms
			? "perhaps after the request was written, while the "
			  "log's time stood still"
			: "after the request was written",
		    e);
	free(en);
	return rc;
}

enum code blocked_since_check(struct session *s, const struct ca_view *v,
    const struct ca_envelope *request, struct err *e)
{
	json_auto_t *rows = json_array();
	json_t *journal;
	enum code rc;

	if (!admits(request, NULL))
		return E_OK;
	if ((rc = fetch_acts(s, rows, e)) != E_OK ||
	    (rc = unlogged_revocations(s, &journal, e)) != E_OK)
		return rc;
	json_t *unlogged = entries_answer_read(journal).entries;

	if (rows == NULL ||
	    (unlogged != NULL && json_array_extend(rows, unlogged) != 0))
		return err_nomem(e);
	for (size_t i = 0; rc == E_OK && i < json_array_size(rows); i++)
		rc = check_row(v, request, json_array_get(rows, i), e);
	return rc;
}
