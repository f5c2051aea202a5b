/* member.c -- raft's own entry about members, as the state takes it.  In a file
 * of its own: it needs the core, and hardly anybody does. */
#include <stdlib.h>

#include "wire/schema.h"
#include "wire/wire.h"

/* What the learner signed comes in an entry of which nothing else counts. */
static enum code take_signed(struct raft_span context, struct ca_entry *entry,
    struct ca_set_member *out, struct err *e)
{
	struct wire_memory *mem = NULL;
	enum code rc =
	    wire_entry_decode(span_of(context.p, context.len), entry, &mem, e);

	/* The level in force is not known here, so only 1.0's fields count. */
	if (rc == E_OK && entry->kind == CA_SET_MEMBER &&
	    wire_entry_level(span_of(context.p, context.len)) == CA_LEVEL_1_0)
		*out = entry->u.set_member;
	wire_free(mem);
	return rc == E_NOMEM ? rc : E_OK;
}

/* Several at once go through a joint configuration, and one that nobody ends
 * would leave the other members without a majority of their own. */
enum code wire_member_change(struct raft_span data, uint32_t level,
    struct raft_conf_change *c, struct ca_set_member *out, struct err *e)
{
	static const enum ca_member to[] = {[RAFT_ADD_VOTER] = CA_MEMBER_VOTER,
	    [RAFT_ADD_LEARNER] = CA_MEMBER_LEARNER,
	    [RAFT_REMOVE] = CA_MEMBER_NONE};
	struct ca_entry *entry;
	enum code rc;

	*out = (struct ca_set_member){0};
	if (raft_conf_change_decode(data, c) != RAFT_OK || c->n != 1 ||
	    c->transition != RAFT_AUTO ||
	    (c->changes[0].type == RAFT_NOP && level < CA_LEVEL_1_3))
		return err_set(e, E_INVAL, "one member changes at a time");
	if (c->changes[0].type == RAFT_NOP)
		return E_OK;
	entry = calloc(1, sizeof(*entry));
	if (entry == NULL)
		return err_nomem(e);
	rc = take_signed(c->context, entry, out, e);
	out->node = c->changes[0].id;
	out->to = to[c->changes[0].type];
	free(entry);
	return rc;
}
