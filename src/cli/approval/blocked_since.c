#include "cli/approval/blocked_since.h"

#include <stdlib.h>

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

static enum code check_commands(const struct ca_envelope *request,
    const struct ca_envelope *later, struct err *e)
{
	for (const struct ca_admin *c = later->commands;
	     c < later->commands + later->commands_n; c++)
		if (c->kind == CA_ADMIN_REVOKE &&
		    c->u.revoke.by == CA_REVOKE_CLUSTER &&
		    admits(request, &c->u.revoke.what))
			return err_set(e, E_CONFLICT,
			    "the approval request %s in cluster "
			    "%.*s, which was blocked after the request was "
			    "written; if you still trust that cluster, run "
			    "the original command again",
			    request->commands->kind == CA_ADMIN_DELEGATE
				? "certifies a key"
				: "admits a node",
			    SPAN_ARG(c->u.revoke.what));
	return E_OK;
}

static enum code check_row(
    const struct ca_envelope *request, const json_t *row, struct err *e)
{
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	CLEANUP(buf_free) struct buf raw = {0};
	struct ca_trust_entry t;
	struct ca_entry *en;
	enum code rc = json_entry_read(row, &t, &raw, e);

	if (rc != E_OK || t.time_ms + ORDER_LIFE_MS <= request->expires_ms)
		return rc;
	if ((en = malloc(sizeof(*en))) == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(t.raw, en, &mem, e);
	if (rc == E_OK && en->kind == CA_ADMIN)
		rc = check_commands(request, &en->u.admin, e);
	free(en);
	return rc;
}

enum code blocked_since_check(
    struct session *s, const struct ca_envelope *request, struct err *e)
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
		rc = check_row(request, json_array_get(rows, i), e);
	return rc;
}
