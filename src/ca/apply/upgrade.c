/* upgrade.c -- The gate that every entry passes, and the entry that raises it.
 *
 * These rules and their messages on the wire never change: a build must be able
 * to tell a valid order for a level that it does not know from a forged one.
 * It stops at the first, and refuses the second as newer builds do. */
#include "ca/apply/upgrade.h"

#include <string.h>

#include "ca/internal.h"

bool ca_is_finalize(const struct ca_envelope *env)
{
	return env->commands_n == 1 &&
	       env->commands[0].kind == CA_ADMIN_SET_LEVEL;
}

bool ca_must_confirm(const struct ca_node *n)
{
	return !n->removed || n->member != CA_MEMBER_NONE;
}

bool ca_confirmation_input(
    struct buf *out, struct span trust_domain, const struct ca_confirmation *c)
{
	return buf_add_str(out, "quorate level confirmation v1") &&
	       buf_add_u8(out, 0) &&
	       buf_add_u16be(out, (uint16_t)trust_domain.len) &&
	       buf_add_span(out, trust_domain) && buf_add_u64be(out, c->node) &&
	       buf_add_u32be(out, c->level) && buf_add_u64be(out, c->time_ms);
}

enum code ca_level_check(
    uint32_t active, uint32_t needed, const char *what, struct err *e)
{
	if (needed <= active)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "%s needs feature level %u, and the trust domain is at level %u; "
	    "upgrade every node, then run `quorate upgrade finalize`",
	    what, needed, active);
}

/* ---- The gate ---- */

bool upgrade_is_finalize(const struct ca_entry *en)
{
	return en->kind == CA_ADMIN && ca_is_finalize(&en->u.admin);
}

bool upgrade_admits(
    const struct ca *ca, const struct ca_entry *en, struct ca_result *out)
{
	uint32_t level = ca->meta.level;
	struct err why = {0};

	if (upgrade_is_finalize(en))
		level = CA_LEVEL_1_1;
	else if (!ca->started && en->kind == CA_GENESIS &&
		 en->u.genesis.level.level > level)
		level = en->u.genesis.level.level;
	if (en->format < CA_LEVEL_1_0)
		return forbid(out, CA_BAD_FORMAT,
		    "entry format %u is unknown to this build", en->format);
	if (ca_level_check(level, en->format, "this", &why) == E_OK)
		return true;
	(void)refuse(out, CA_BAD_FORMAT, "%s", why.text);
	out->code = why.code;
	return false;
}

/* 1.0 cannot decode the entry, and its leaf must be the one that 1.0 makes.
 * Whoever asked still hears the real reason. */
void upgrade_settle(
    const struct ca *ca, const struct ca_entry *en, struct ca_result *out)
{
	if (en != NULL && refused(out) && ca->meta.level == CA_LEVEL_1_0 &&
	    en->format != CA_LEVEL_1_0)
		out->outcome = CA_BAD_FORMAT;
}

/* ---- Entering a level ---- */

bool upgrade_check_target(
    const struct ca *ca, const struct ca_level *to, struct ca_result *out)
{
	if (to->level > CA_LEVEL_LIMIT)
		return forbid(out, CA_BAD_FORMAT,
		    "a feature level is at most %u", CA_LEVEL_LIMIT);
	return to->level > ca->meta.level ||
	       forbid(out, CA_CONFLICT,
		   "feature level %u is already in force, and the level cannot "
		   "be lowered",
		   ca->meta.level);
}

enum code upgrade_enter(struct ca *ca, const struct ca_level *to,
    struct ca_result *out, struct err *e)
{
	uint8_t row[8];

	if (to->level > ca_level_max()) {
		enum code rc = state_end(ca, true, e);

		if (rc != E_OK)
			return rc;
		out->unknown_level = to->level;
		return err_set(e, E_UNSUPPORTED,
		    "the trust domain is at feature level %u, and this build "
		    "supports up to level %u: install quorate %.*s or later",
		    to->level, ca_level_max(), (int)to->release.len,
		    (const char *)to->release.p);
	}
	ca->meta.level = to->level;
	view_changed(ca);
	return put_meta(ca, META_LEVEL, number_key(row, to->level), e);
}

enum code upgrade_check_state(const struct ca *ca, struct err *e)
{
	uint64_t level;
	enum code rc = meta_number(ca, META_LEVEL, &level, e);

	if (rc == E_OK && (level == 0 ? CA_LEVEL_1_0 : level) != ca->meta.level)
		return err_set(e, E_CORRUPT,
		    "the state's feature level does not follow from its rows");
	return rc;
}

/* ---- Confirmations ---- */

static const struct ca_confirmation *confirmation_of(
    const struct ca_entry *en, uint64_t node)
{
	for (size_t i = 0; i < en->confirmations_n; i++)
		if (en->confirmations[i].node == node)
			return &en->confirmations[i];
	return NULL;
}

/* Why it does not count; NULL: it does.  input: what it should be over. */
static const char *confirmation_fault(const struct ca *ca,
    const struct ca_node *n, const struct ca_confirmation *c, struct span input)
{
	uint64_t now_ms = ca->meta.time_ms;
	uint64_t apart_ms =
	    c->time_ms > now_ms ? c->time_ms - now_ms : now_ms - c->time_ms;

	if (!ca->crypto.verify(ca->crypto.ctx, n->api_spki, input, c->sig))
		return "its confirmation is not signed with its API key";
	if (apart_ms > CA_CONFIRMATION_MS)
		return "its confirmation is not from the last minute";
	return NULL;
}

static enum code check_member(const struct ca *ca, const struct ca_view *v,
    const struct ca_entry *en, const struct ca_node *n, struct ca_result *out,
    struct err *e)
{
	const struct ca_confirmation *c = confirmation_of(en, n->id);
	uint32_t level = en->u.admin.commands[0].u.set_level.level;
	const char *fault = "it is down, or runs an older version";
	struct buf input = {0};
	enum code rc = E_OK;

	if (c != NULL && c->level >= level) {
		if (ca_confirmation_input(&input, v->trust_domain, c))
			fault = confirmation_fault(ca, n, c, buf_span(&input));
		else
			rc = err_nomem(e);
	}
	buf_free(&input);
	if (rc != E_OK || fault == NULL)
		return rc;
	return refuse(out, CA_CONFLICT,
	    "node %llu (%.*s) has not confirmed feature level %u: %s; see "
	    "`quorate upgrade status`",
	    (unsigned long long)n->id, (int)n->cluster.len,
	    (const char *)n->cluster.p, level, fault);
}

/* Unlike other commands, a refused one does not spend its nonce: at level 6 it
 * must leave no row, and the order can be submitted again. */
enum code apply_finalize(struct ca *ca, const struct ca_entry *en,
    struct span raw, struct record_row *row, struct ca_result *out,
    struct err *e)
{
	const struct ca_level *to = &en->u.admin.commands[0].u.set_level;
	const struct ca_view *v;
	enum code rc = envelope_admit(ca, &en->u.admin, out, e);

	if (rc != E_OK || refused(out) || !upgrade_check_target(ca, to, out) ||
	    (rc = view_current(ca, &v, e)) != E_OK)
		return rc;
	for (size_t i = 0; rc == E_OK && !refused(out) && i < v->nodes_n; i++)
		if (ca_must_confirm(&v->nodes[i]))
			rc = check_member(ca, v, en, &v->nodes[i], out, e);
	if (rc != E_OK || refused(out) ||
	    (rc = upgrade_enter(ca, to, out, e)) != E_OK)
		return rc;
	return chain_extend(ca, raw, row, e);
}

enum code upgrade_not_alone(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	(void)ca;
	(void)v;
	(void)c;
	(void)e;
	return refuse(out, CA_BAD_FORMAT,
	    "the command that raises the feature level cannot be signed "
	    "together with other commands");
}
