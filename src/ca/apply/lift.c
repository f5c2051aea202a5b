/* lift.c -- Ends blocks, with a quorum or from a journal (ADR 105).
 *
 * A journaled lift can reach the log before or after a block that it names, and
 * from several nodes.  So the table LATE keeps, under each block's ID, the
 * earliest time at which a node lifted it. */
#include <string.h>

#include "ca/apply/block.h"
#include "ca/apply/cover.h"
#include "ca/model/words.h"

/* ---- One block ---- */

static struct cover period_of(
    const struct ca_revoke *lift, const struct one_block *b, uint64_t until_ms)
{
	return (struct cover){.by = lift->by,
	    .what = lift->what,
	    .reason = b->reason,
	    .from_ms = b->since_ms,
	    .until_ms = until_ms};
}

/* For a block that does not stand: it has ended, or is not logged yet. */
static enum code end_by(struct ca *ca, const struct ca_revoke *lift,
    const uint8_t *id, uint64_t at_ms, struct err *e)
{
	struct cover c = {
	    .by = lift->by, .what = lift->what, .until_ms = COVER_NEVER};
	enum late_kind kind = LATE_PERIOD;
	enum code rc = cover_get_block(ca, kind, id, &c, e);

	if (rc == E_NOTFOUND)
		rc = cover_get_block(ca, kind = LATE_LIFT, id, &c, e);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	if (at_ms >= c.until_ms)
		return E_OK;
	c.until_ms = at_ms;
	return cover_keep_block(ca, kind, id, &c, e);
}

static enum code end_absent(struct ca *ca, const struct ca_revoke *lift,
    struct blocks *standing, uint64_t at_ms, struct err *e)
{
	enum code rc = E_OK;

	for (size_t at = 0; rc == E_OK && at < lift->block_ids.len;
	     at += BLOCK_ID_LEN)
		if (blocks_find(standing, lift->block_ids.p + at) == NULL)
			rc = end_by(ca, lift, lift->block_ids.p + at, at_ms, e);
	return rc;
}

enum code lift_receive(
    struct ca *ca, const struct ca_revoke *lift, uint64_t at_ms, struct err *e)
{
	struct standing s;
	enum code rc = standing_get(ca, lift, &s, e);

	return rc == E_OK ? end_absent(ca, lift, &s.all, at_ms, e) : rc;
}

enum code lift_preceded(
    struct ca *ca, struct cover c, struct ca_result *out, struct err *e)
{
	struct cover lift = c;
	enum code rc = cover_get_block(ca, LATE_LIFT, ca->nonce, &lift, e);

	if (rc != E_OK)
		return rc;
	if (ca->received_ms == 0)
		return refuse(out, CA_STALE,
		    "this block was lifted while there was no quorum; run "
		    "quorate revoke again");
	c.until_ms = lift.until_ms;
	rc = cover_keep_block(ca, LATE_PERIOD, ca->nonce, &c, e);
	return rc == E_OK ? sweep_begin(ca, &c, out, e) : rc;
}

enum code lift_backdate(struct ca *ca, const uint8_t id[BLOCK_ID_LEN],
    struct cover *c, struct err *e)
{
	struct cover period = *c;
	struct one_block *b;
	struct standing s;
	enum code rc = standing_get(
	    ca, &(struct ca_revoke){.by = c->by, .what = c->what}, &s, e);

	if (rc != E_OK)
		return rc;
	if ((b = blocks_find(&s.all, id)) != NULL) {
		b->since_ms = c->from_ms;
		return standing_put(ca, &s, e);
	}
	if ((rc = cover_get_block(ca, LATE_PERIOD, id, &period, e)) != E_OK)
		return rc;
	period.from_ms = c->from_ms;
	if (period.until_ms < c->until_ms)
		c->until_ms = period.until_ms;
	return cover_keep_block(ca, LATE_PERIOD, id, &period, e);
}

/* ---- The command ---- */

/* A lift without IDs ends all.  *last: the period of the last that it ended. */
static enum code end_standing(struct ca *ca, const struct ca_revoke *lift,
    struct standing *s, uint64_t at_ms, struct cover *last, struct err *e)
{
	size_t had = s->all.n;
	enum code rc = end_absent(ca, lift, &s->all, at_ms, e);

	for (size_t i = s->all.n; rc == E_OK && i-- > 0;) {
		struct one_block *b = &s->all.v[i];

		if (lift->block_ids.len > 0 && !lift_names(lift, b->id))
			continue;
		*last = period_of(lift, b, at_ms);
		rc = ca->meta.level < CA_LEVEL_1_3
			 ? cover_keep(ca, last, e)
			 : cover_keep_block(ca, LATE_PERIOD, b->id, last, e);
		blocks_remove(&s->all, b);
	}
	return rc == E_OK && s->all.n < had ? standing_put(ca, s, e) : rc;
}

/* Its node has issued since, so it is never refused.  A walk that is still
 * under way would take those certificates too; a sweep ends at the lift. */
static enum code lift_late(struct ca *ca, const struct ca_revoke *lift,
    struct standing *s, struct ca_result *out, struct err *e)
{
	struct cover last = {0};
	enum code rc = end_standing(ca, lift, s, ca->blocks_ms, &last, e);

	if (rc != E_OK || last.by == 0 || s->all.n > 0)
		return rc;
	/* No pod has such a UID, but a machine of that name shares its walk. */
	if (lift->by == CA_REVOKE_POD &&
	    memchr(lift->what.p, '/', lift->what.len) != NULL)
		return E_OK;
	if ((rc = revoke_unfinished(ca, lift, true, e)) == E_OK)
		return sweep_begin(ca, &last, out, e);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Release 1.1 names no block.  Its lift counts where it did not have to wait
 * for a second signature. */
static bool means_all(const struct ca_view *v, const struct ca_admin *lift,
    const struct standing *s)
{
	const struct ca_revoke *r = &lift->u.revoke;
	size_t named = 0;

	if (r->block_ids.len == 0)
		return r->block_index == s->index ||
		       (r->block_index == 0 &&
			   ca_signatures_for(&v->policy, lift, 1) == 1);
	for (size_t i = 0; i < s->all.n; i++)
		named += lift_names(r, s->all.v[i].id);
	return named == s->all.n;
}

static enum code lift_now(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *lift, struct standing *s, struct ca_result *out,
    struct err *e)
{
	const struct ca_revoke *c = &lift->u.revoke;
	struct cover last;
	enum code rc;

	if (s->all.n == 0)
		return refuse(out, CA_NOT_FOUND, "the %s is not blocked",
		    revoke_word(c->by));
	if (!means_all(v, lift, s))
		return refuse(out, CA_STALE,
		    "the %s was blocked again at log index %llu, after this "
		    "lift was requested; review that with `quorate audit` "
		    "before you request another, with this release's command",
		    revoke_word(c->by), (unsigned long long)s->index);
	/* What is not revoked yet would renew itself. */
	if ((rc = revoke_unfinished(ca, c, false, e)) == E_OK)
		return refuse(out, CA_CONFLICT,
		    "its certificates are still being revoked; lift the block "
		    "when that has finished");
	return rc == E_NOTFOUND
		   ? end_standing(ca, c, s, ca->meta.time_ms, &last, e)
		   : rc;
}

bool lift_check(const struct ca_revoke *lift, struct ca_result *out)
{
	return revoke_check_comment(lift->comment, out) &&
	       (revocation_blocks(lift) ||
		   forbid(out, CA_BAD_FORMAT,
		       "a certificate's revocation cannot be lifted; request a "
		       "new certificate"));
}

enum code apply_lift(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *lift, struct ca_result *out, struct err *e)
{
	struct standing s;
	enum code rc;

	if (!lift_check(&lift->u.revoke, out))
		return E_OK;
	if ((rc = standing_get(ca, &lift->u.revoke, &s, e)) != E_OK)
		return rc;
	return ca->received_ms != 0 ? lift_late(ca, &lift->u.revoke, &s, out, e)
				    : lift_now(ca, v, lift, &s, out, e);
}
