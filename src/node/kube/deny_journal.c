#include "node/kube/deny_journal.h"

#include "base/clock.h"
#include "base/text.h"
#include "ca/model/blocks.h"
#include "deny/deny_marks.h"
#include "node/core/node.h"
#include "node/kube/exposed.h"

/* Makes the object that is missing. */
static json_t *blocks_of(json_t **rules, const char *rule)
{
	if (*rules == NULL)
		*rules = json_object();
	if (json_object_get(*rules, rule) == NULL)
		(void)json_object_set_new(*rules, rule, json_object());
	return json_object_get(*rules, rule);
}

static uint64_t kept_s(const struct deny_journal *j, const char *rule)
{
	return (uint64_t)json_integer_value(json_object_get(j->kept, rule));
}

static bool keep_until(struct deny_journal *j, const char *rule, uint64_t s)
{
	if (s <= kept_s(j, rule))
		return true;
	if (j->kept == NULL)
		j->kept = json_object();
	s = s < CA_TIME_MAX_MS / 1000 ? s : CA_TIME_MAX_MS / 1000;
	return json_object_set_new(
		   j->kept, rule, json_integer((json_int_t)s)) == 0;
}

bool deny_journal_note(struct deny_journal *j, const char *rule,
    const struct ca_admin *c, const uint8_t *nonce)
{
	const struct span ids = c->u.revoke.block_ids;
	bool ok = keep_until(j, rule, c->u.revoke.keep_rule_s);

	if (c->kind == CA_ADMIN_REVOKE)
		return deny_blocks_set(
		    blocks_of(&j->blocks, rule), nonce, true);
	for (size_t at = 0; ok && at < ids.len; at += BLOCK_ID_LEN)
		ok = deny_blocks_set(
			 blocks_of(&j->blocks, rule), ids.p + at, false) &&
		     (!c->force || deny_blocks_set(blocks_of(&j->forced, rule),
				       ids.p + at, false));
	return ok;
}

void deny_journal_clear(struct deny_journal *j)
{
	json_decref(j->blocks);
	json_decref(j->forced);
	json_decref(j->kept);
	*j = (struct deny_journal){0};
}

json_t *deny_journal_ids(const struct ca_block *row)
{
	json_t *ids = json_object();
	struct blocks all;
	bool ok = blocks_read(&all, row);

	for (size_t i = 0; ok && i < all.n; i++)
		ok = deny_blocks_set(ids, all.v[i].id, true);
	if (ok)
		return ids;
	json_decref(ids);
	return NULL;
}

json_t *deny_journal_named(const struct ca_revoke *lift)
{
	json_t *ids = json_object();
	bool ok = true;

	for (size_t at = 0; ok && at < lift->block_ids.len; at += BLOCK_ID_LEN)
		ok = deny_blocks_set(ids, lift->block_ids.p + at, true);
	if (ok)
		return ids;
	json_decref(ids);
	return NULL;
}

/* ---- Lifts ---- */

/* False: no certificate that this node or the lift knows of needs the rule. */
static bool is_needed(const struct deny_journal *j, struct node *n,
    const char *rule, struct err *why)
{
	struct exposed x;
	char until[32];

	if (exposed_count(n, rule, &x, why) != E_OK)
		return true;
	(void)time_said(
	    until, x.until_s > kept_s(j, rule) ? x.until_s : kept_s(j, rule));
	(void)err_set(why, E_UNAVAILABLE,
	    "revoked certificates that some cluster's CRLs lack would pass "
	    "until %s; quorate revoke --lift --force accepts that",
	    until);
	return x.certificates > 0 ||
	       own_clock_steady_ms(n) / 1000 <= kept_s(j, rule);
}

static bool any_is(json_t *blocks, bool stands)
{
	const char *id;
	json_t *value;

	json_object_foreach(blocks, id, value)
	{
		if (json_is_true(value) == stands)
			return true;
	}
	return false;
}

/* --force ends the holds of all nodes, because one may have stopped since. */
static bool add_holds(json_t *out, json_t *blocks, const json_t *forced,
    const struct node *n, bool needed)
{
	const char *id;
	json_t *stands;
	bool ok = true;

	json_object_foreach(blocks, id, stands)
	{
		if (json_is_false(stands))
			ok &= deny_blocks_hold(out, id, n->id, needed);
		for (size_t i = 0; json_object_get(forced, id) != NULL &&
				   i < n->view->nodes_n;
		     i++)
			ok &= deny_blocks_hold(
			    out, id, n->view->nodes[i].id, false);
	}
	return ok;
}

static bool judge_lifted(const struct deny_journal *j, struct node *n,
    const char *rule, json_t *out, json_t **held)
{
	struct err why = {0};
	bool blocked = any_is(out, true);

	if (!add_holds(out, json_object_get(j->blocks, rule),
		json_object_get(j->forced, rule), n,
		is_needed(j, n, rule, &why)))
		return false;
	if (blocked)
		return true;
	if (*held == NULL)
		*held = json_object();
	return json_object_set_new(*held, rule,
		   json_pack("{s:s}", "why",
		       any_is(out, true)
			   ? why.text
			   : "another node may still need it, until that gets "
			     "the lift or the quorum is back")) == 0;
}

bool deny_journal_judge(const struct deny_journal *j, struct node *n,
    const json_t *standing, json_t **accepted, json_t **held)
{
	const char *rule;
	json_t *blocks;
	bool ok = true;

	*accepted = json_deep_copy(j->blocks);
	if (*accepted == NULL)
		return j->blocks == NULL;
	json_object_foreach(*accepted, rule, blocks)
	{
		json_t *logged = json_object_get(standing, rule);

		if (any_is(blocks, false))
			ok &= (logged == NULL || json_object_update_missing(
						     blocks, logged) == 0) &&
			      judge_lifted(j, n, rule, blocks, held);
	}
	return ok;
}
