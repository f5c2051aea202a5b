#include "cli/certs/lift.h"

#include <string.h>

#include "base/text.h"
#include "ca/model/blocks.h"
#include "ca/model/words.h"
#include "cli/change/change.h"
#include "cli/certs/revoke_idle.h"
#include "cli/session/unlogged.h"
#include "cli/answers/block_row.h"
#include "cli/change/deliver.h"

/* Those beyond the limit keep standing, and the result says so. */
static void add_ids(struct ca_revoke *r, struct buf *keep, const json_t *rows)
{
	const json_t *text;
	size_t k;

	for (size_t i = 0; i < json_array_size(rows); i++) {
		struct block_row row = block_row_at(rows, i);

		if (!block_row_is_of(&row, r))
			continue;
		json_array_foreach(row.ids, k, text)
		{
			uint8_t id[BLOCK_ID_LEN];

			if (json_is_string(text) &&
			    hex_decode(id, sizeof(id), json_string_value(text),
				NULL) == E_OK &&
			    !lift_names(r, id) &&
			    keep->len < LIFT_IDS_MAX * sizeof(id))
				buf_add(keep, id, sizeof(id));
			r->block_ids = buf_span(keep);
		}
	}
}

/* Blocks that the journal has lifted are named again, so that a repeat reaches
 * another node, or removes a deny rule. */
static enum code name_blocks(
    struct session *s, struct ca_revoke *r, struct buf *keep, struct err *e)
{
	char path[60];
	json_t *logged, *journal;
	enum code rc;

	(void)snprintf(path, sizeof(path), "/v1/blocks?consistency=%s",
	    session_consistency(s));
	if ((rc = unlogged_revocations(s, &journal, e)) != E_OK ||
	    (rc = session_get(s, path, &logged, e)) != E_OK)
		return rc;
	add_ids(r, keep, blocks_of(logged));
	add_ids(r, keep, blocks_of(journal));
	add_ids(r, keep, lifts_of(journal));
	return buf_check(keep, e);
}

static enum code refuse_offline(struct session *s, bool able, struct err *e)
{
	const struct ca_revoke *r = &s->change->commands[0].u.revoke;

	if (!revocation_blocks(r))
		return err_set(e, E_INVAL,
		    "a certificate's revocation cannot be lifted; request a "
		    "new certificate");
	if (!able)
		return err_set(e, E_UNAVAILABLE,
		    "there is no quorum, and a lift needs one until the "
		    "upgrade "
		    "to 1.3 is finalized (see docs/runbooks/no-quorum.md)");
	(void)err_set(e, E_NOTFOUND, "the %s %.*s is not blocked at node %llu",
	    revoke_word(r->by), SPAN_ARG(r->what),
	    (unsigned long long)s->local->id);
	return lift_point_elsewhere(s, s->change->commands, e);
}

enum code lift_prepare(struct session *s, struct buf *keep, struct err *e)
{
	struct ca_revoke *r = &s->change->commands[0].u.revoke;
	const struct ca_view *v;
	bool able = s->change->reach.delivers &&
		    session_seen(s, &v, NULL) == E_OK &&
		    v->level >= CA_LEVEL_1_3;
	enum code rc = able ? name_blocks(s, r, keep, e) : E_OK;

	if (rc != E_OK)
		return rc;
	if (r->block_ids.len > 0) {
		lift_protect(s, s->change->commands);
		return E_OK;
	}
	if (s->local != NULL)
		return refuse_offline(s, able, e);
	deliver_end(s); /* only the log takes it */
	return revoke_name_block(s, e);
}
