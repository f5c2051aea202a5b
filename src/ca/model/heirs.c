#include "ca/model/heirs.h"

/* The view lists nodes by ID, and an heir's is higher than the lost node's. */
uint64_t ca_last_heir(const struct ca_view *v, uint64_t node)
{
	for (size_t i = 0; node != 0 && i < v->nodes_n; i++)
		if (v->nodes[i].heir_of == node)
			node = v->nodes[i].id;
	return node;
}

uint64_t ca_first_of_line(const struct ca_view *v, uint64_t node)
{
	for (size_t i = v->nodes_n; i-- > 0;)
		if (v->nodes[i].id == node && v->nodes[i].heir_of != 0)
			node = v->nodes[i].heir_of;
	return node;
}

struct ca_lost_statement ca_lost_statement(
    const struct ca_view *v, uint64_t node)
{
	const struct span all = v->lost_statements;

	for (size_t at = 0; at + LOST_STATEMENT_LEN <= all.len;
	     at += LOST_STATEMENT_LEN)
		if (get_u64be(all.p + at) == node)
			return (struct ca_lost_statement){node,
			    get_u64be(all.p + at + 8),
			    get_u64be(all.p + at + 16)};
	return (struct ca_lost_statement){0};
}

void lost_statement_write(struct buf *out, struct ca_lost_statement s)
{
	buf_add_u64be(out, s.node);
	buf_add_u64be(out, s.index);
	buf_add_u64be(out, s.time_ms);
}

const struct ca_node *ca_admitted_by(const struct ca_admin *c)
{
	if (c->kind == CA_ADMIN_RESTORE)
		return &c->u.restore.heir;
	return c->kind == CA_ADMIN_SET_NODE && !c->u.set_node.removed
		   ? &c->u.set_node
		   : NULL;
}

struct span ca_key_cluster_of(const struct ca_admin *c)
{
	const struct ca_node *n = ca_admitted_by(c);

	if (c->kind == CA_ADMIN_DELEGATE)
		return c->u.delegate.cluster;
	return n != NULL ? n->cluster : SPAN_EMPTY;
}

uint64_t ca_removed_by(const struct ca_admin *c)
{
	if (c->kind == CA_ADMIN_RESTORE)
		return c->u.restore.lost;
	return c->kind == CA_ADMIN_SET_NODE && c->u.set_node.removed
		   ? c->u.set_node.id
		   : 0;
}
