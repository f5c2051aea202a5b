#include "node/offline/blocks.h"

#include <string.h>

#include "base/list.h"
#include "ca/model/scopes.h"
#include "node/core/node.h"

/* ---- The index ---- */

static enum code append(
    struct offline_state *o, const struct offline_block *one, struct err *e)
{
	struct offline_block *all =
	    list_grow(o->blocks, o->blocks_n, &o->blocks_cap, sizeof(*all));

	if (all == NULL)
		return err_nomem(e);
	o->blocks = all;
	all[o->blocks_n++] = *one;
	return E_OK;
}

static enum code add(struct offline_state *o, size_t at,
    const struct ca_admin *c, const uint8_t *id, struct err *e)
{
	const struct ca_revoke *r = &c->u.revoke;
	struct offline_block b = {
	    .at = at, .by = r->by, .is_lift = c->kind == CA_ADMIN_LIFT_BLOCK};

	memcpy(b.id, id, BLOCK_ID_LEN);
	sha256_of(b.name, r->by == CA_REVOKE_SERIAL
			      ? span_of(r->serial, CA_SERIAL_LEN)
			      : r->what);
	return append(o, &b, e);
}

static enum code add_suspension(struct offline_state *o, size_t at,
    const struct ca_suspend *s, uint64_t since_ms, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < s->n; i++)
		rc = append(o,
		    &(struct offline_block){
			.at = at, .suspends = {s->nodes[i], since_ms, 0}},
		    e);
	return rc;
}

enum code offline_blocks_note(
    struct node *n, size_t at, const struct ca_entry *en, struct err *e)
{
	const struct ca_envelope *env = &en->u.admin;
	const struct ca_suspend *suspension =
	    ca_suspension_in(env->commands, env->commands_n);
	const struct ca_revoke *lift =
	    lift_by_ids(env->commands, env->commands_n);
	enum code rc = E_OK;

	if (suspension != NULL)
		return add_suspension(
		    &n->offline, at, suspension, en->offline_ms, e);
	for (size_t i = 0; lift == NULL && rc == E_OK && i < env->commands_n;
	     i++)
		rc = add(&n->offline, at, &env->commands[i], env->nonce, e);
	for (size_t i = 0;
	     lift != NULL && rc == E_OK && i < lift->block_ids.len;
	     i += BLOCK_ID_LEN)
		rc = add(
		    &n->offline, at, env->commands, lift->block_ids.p + i, e);
	return rc;
}

static bool waits_for(const struct offline_state *o,
    const struct offline_block *b, enum ca_revoke_by by, const uint8_t *name)
{
	return b->at >= o->merged && b->by == by &&
	       memcmp(b->name, name, SHA256_LEN) == 0;
}

/* ---- Lifts ---- */

static bool has_lift(
    const void *ctx, enum ca_revoke_by by, struct span what, const uint8_t *id)
{
	const struct offline_state *o = ctx;
	uint8_t name[SHA256_LEN];

	sha256_of(name, what);
	for (size_t k = 0; k < o->blocks_n; k++)
		if (o->blocks[k].is_lift &&
		    waits_for(o, &o->blocks[k], by, name) &&
		    memcmp(o->blocks[k].id, id, BLOCK_ID_LEN) == 0)
			return true;
	return false;
}

struct ca_lifts offline_lifts(const struct node *n)
{
	return (struct ca_lifts){has_lift, &n->offline};
}

bool offline_is_lifted(
    const struct node *n, const struct ca_revoke *r, const uint8_t *id)
{
	return has_lift(&n->offline, r->by, r->what, id);
}

bool offline_next_lift(const struct node *n, size_t from, size_t *at)
{
	const struct offline_state *o = &n->offline;

	for (size_t k = 0; k < o->blocks_n; k++) {
		*at = o->blocks[k].at;
		if (o->blocks[k].is_lift && *at >= from && *at >= o->merged)
			return true;
	}
	return false;
}

/* ---- Requests ---- */

static bool journal_blocks(
    const struct offline_state *o, enum ca_revoke_by by, struct span what)
{
	uint8_t name[SHA256_LEN];

	sha256_of(name, what);
	for (size_t k = 0; k < o->blocks_n; k++)
		if (!o->blocks[k].is_lift &&
		    waits_for(o, &o->blocks[k], by, name) &&
		    !has_lift(o, by, what, o->blocks[k].id))
			return true;
	return false;
}

enum code offline_is_blocked(const struct node *n, const struct ca_revoke *r,
    bool *blocked, struct err *e)
{
	const struct ca_lifts lifts = offline_lifts(n);
	struct ca_block row;
	enum code rc = ca_block_get(n->ca, r->by, r->what, &row, e);

	*blocked = (rc == E_OK && !ca_block_is_lifted(&row, &lifts)) ||
		   journal_blocks(&n->offline, r->by, r->what);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Another node may log the block first, which would then cover whatever the log
 * has taken since the lift. */
static bool awaits_lift(
    const struct node *n, enum ca_revoke_by by, struct span what)
{
	const struct offline_state *o = &n->offline;
	uint8_t name[SHA256_LEN];

	sha256_of(name, what);
	for (size_t k = 0; o->since_ms == 0 && k < o->blocks_n; k++)
		if (o->blocks[k].is_lift &&
		    o->blocks[k].at >= n->merge.lifts_done &&
		    waits_for(o, &o->blocks[k], by, name))
			return true;
	return false;
}

static enum code check_name(const struct node *n, enum ca_revoke_by by,
    struct span what, const char *who, struct err *e)
{
	if (what.len != 0 && awaits_lift(n, by, what))
		return err_set(e, E_UNAVAILABLE,
		    "the lift of a block is still being logged; retry");
	if (what.len == 0 || !journal_blocks(&n->offline, by, what))
		return E_OK;
	return err_set(e, E_DENIED,
	    "%s is %s; this node got the revocation without a quorum, and has "
	    "not logged it yet",
	    who, scope_is_kind(by) ? "blocked" : "revoked");
}

enum code offline_blocks_check(const struct node *n, const struct ca_issue *i,
    struct span holders, struct err *e)
{
	const struct offline_state *o = &n->offline;
	struct blockable names[BLOCKABLES];
	struct buf agent = {0};
	struct scopes s;
	enum code rc = E_OK;

	if (o->blocks_n == 0)
		return E_OK;
	holders_blockables(names, i->uri, holders);
	for (size_t k = 0; k < BLOCKABLES && rc == E_OK; k++)
		rc = check_name(n, names[k].by, names[k].what, names[k].who, e);
	scopes_of(&s, i);
	for (size_t k = 0; k < s.n && rc == E_OK; k++)
		rc = check_name(
		    n, s.names[k].by, s.names[k].what, s.names[k].who, e);
	if (rc == E_OK && i->has_parent)
		rc = check_name(n, CA_REVOKE_SERIAL,
		    span_of(i->parent, CA_SERIAL_LEN),
		    "the presented certificate", e);
	if (i->agent_uid.len != 0)
		holders_requester(&agent, n->view->trust_domain, i);
	if (rc == E_OK && (rc = buf_check(&agent, e)) == E_OK)
		rc = check_name(n, CA_REVOKE_IDENTITY, buf_span(&agent),
		    "the requesting agent's identity", e);
	buf_free(&agent);
	return rc;
}
