/* revoke_idle.c -- Blocks and revocations are not among the trust entries, so
 * nodes have to be asked.  One node's word is enough to keep a block.  To leave
 * out a revocation, every node must say that it is in force: a compromised node
 * could otherwise prevent it, and one that is cut off may still need it. */
#include "cli/certs/revoke_idle.h"

#include <string.h>

#include "base/text.h"
#include "ca/model/blocks.h"
#include "ca/model/words.h"
#include "cli/change/change.h"
#include "cli/change/everywhere.h"
#include "cli/session/view.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "cli/answers/block_row.h"
#include "cli/answers/cert_row.h"

#define BLOCKS "/v1/blocks?consistency=linearizable"

static bool is_in_force(const json_t *answer, const struct ca_revoke *r)
{
	struct cert_row cert = cert_row_of(answer);

	return r->by == CA_REVOKE_SERIAL
		   ? cert.is_revoked && !cert.revoked.logged.no
		   : block_row_find(answer, r, NULL);
}

/* The lowest index that the nodes have applied; 0: one does not confirm it. */
static uint64_t all_confirm(
    struct client *c, const char *path, const struct ca_revoke *r)
{
	uint64_t lowest = UINT64_MAX;

	for (size_t i = 0; lowest != 0 && i < client_servers(c); i++) {
		json_auto_t *answer = NULL, *view = NULL;

		if (client_get_json_at(c, i, path, &answer, NULL) != E_OK ||
		    !is_in_force(answer, r) ||
		    client_get_json_at(c, i, VIEW_PATH, &view, NULL) != E_OK ||
		    !node_view_of(view).revoking.no)
			lowest = 0;
		else if (node_view_of(view).applied < lowest)
			lowest = node_view_of(view).applied;
	}
	return lowest == UINT64_MAX ? 0 : lowest;
}

/* Each node also looks in its journal, which no other node can see. */
static bool none_knows(struct client *c, const char *path)
{
	bool none = true;

	for (size_t i = 0; none && i < client_servers(c); i++) {
		json_auto_t *answer = NULL;

		none =
		    client_get_json_at(c, i, path, &answer, NULL) == E_NOTFOUND;
	}
	return none;
}

static enum code check_revocation(struct session *s, const struct ca_revoke *r,
    uint64_t *in_force_at, struct err *e)
{
	char path[100] = BLOCKS, hex[2 * CA_SERIAL_LEN + 1];
	struct client *c = NULL;
	const struct ca_view *v;
	json_t *answer;
	bool unknown;
	enum code rc;

	if (r->by == CA_REVOKE_SERIAL) {
		hex_encode(hex, r->serial, CA_SERIAL_LEN);
		(void)snprintf(path, sizeof(path),
		    "/v1/certs/%s?origin=issued&consistency=linearizable", hex);
	}
	rc = session_get(s, path, &answer, e);
	unknown = rc == E_NOTFOUND && r->by == CA_REVOKE_SERIAL;
	if (!(unknown || (rc == E_OK && is_in_force(answer, r))) ||
	    session_trust(s, &v, NULL) != E_OK ||
	    everywhere_client(s, v, &c, NULL) != E_OK)
		return E_OK;
	if (!unknown)
		*in_force_at = all_confirm(c, path, r);
	else if (!none_knows(c, path))
		rc = E_OK;
	client_close(c);
	return rc;
}

static enum code not_blocked(
    const json_t *answer, const struct ca_revoke *r, struct err *e)
{
	char typed[CA_URI_MAX + 1] = "", hint[NEAR_SIZE];
	struct near near = {.word = typed};
	const json_t *rows = blocks_of(answer);

	(void)span_copy(typed, sizeof(typed), r->what);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const char *what = block_row_at(rows, i).what;

		if (near_letters(typed, what) <= 2)
			near_try(&near, what);
	}
	return err_set(e, E_NOTFOUND, "%s: the %s is not blocked%s", typed,
	    revoke_word(r->by),
	    near.best != NULL ? near_hint(&near, hint)
			      : "; see quorate blocked");
}

enum code revoke_check_idle(
    struct session *s, size_t n, uint64_t *in_force_at, struct err *e)
{
	const struct ca_admin *c = &s->change->commands[0];
	const struct ca_revoke *r = &c->u.revoke;
	json_t *answer;
	enum code rc;

	*in_force_at = 0;
	/* A selection may match more by the time that it is approved. */
	if (n > 1 || r->by == CA_REVOKE_MANY || s->local != NULL ||
	    !session_needs_approval(s, c->kind))
		return E_OK;
	if (c->kind == CA_ADMIN_REVOKE)
		return check_revocation(s, r, in_force_at, e);
	if (r->by == CA_REVOKE_SERIAL)
		return err_set(e, E_INVAL,
		    "a certificate's revocation cannot be lifted; request a "
		    "new certificate");
	if ((rc = session_get(s, BLOCKS, &answer, e)) != E_OK)
		return rc;
	return block_row_find(answer, r, NULL) ? E_OK
					       : not_blocked(answer, r, e);
}

bool revoke_is_lifted(struct session *s, const struct ca_revoke *block)
{
	json_t *answer;

	return revocation_blocks(block) &&
	       session_get(s, BLOCKS, &answer, NULL) == E_OK &&
	       !block_row_find(answer, block, NULL);
}

enum code revoke_name_block(struct session *s, struct err *e)
{
	struct ca_revoke *r = &s->change->commands[0].u.revoke;
	const struct ca_view *v;
	struct block_row block;
	json_t *answer;
	enum code rc;

	if (session_seen(s, &v, NULL) == E_OK && v->level < CA_LEVEL_1_2)
		return E_OK;
	if ((rc = session_get(s, BLOCKS, &answer, e)) == E_OK)
		r->block_index =
		    block_row_find(answer, r, &block) ? block.index : 0;
	return rc;
}
