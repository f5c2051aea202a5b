#include "datadir/recovery/alone.h"

#include "base/fs.h"
#include "ca/apply/suspend.h"
#include "datadir/internal.h"
#include "datadir/recovery/journal_copy.h"
#include "datadir/recovery/offline.h"
#include "json/json.h"

bool alone_removes(const struct ca_node *n, uint64_t stays)
{
	return n->id != stays && (!n->removed || n->member != CA_MEMBER_NONE);
}

static enum code note_suspension(
    void *ids, const struct ca_entry *entry, struct span raw, struct err *e)
{
	const struct ca_suspend *s =
	    entry->kind == CA_ADMIN ? ca_suspension_in(entry->u.admin.commands,
					  entry->u.admin.commands_n)
				    : NULL;

	(void)raw;
	for (size_t i = 0; s != NULL && i < s->n; i++)
		if (json_array_append_new(ids, json_u64(s->nodes[i])) != 0)
			return err_nomem(e);
	return E_OK;
}

/* A suspension without a quorum is only in the journal.  The list only shapes
 * advice, so an unreadable journal does not stop the recovery. */
static void add_suspensions(json_t *facts, const char *dir)
{
	bool damaged = false;
	enum code rc = journal_copy_walk(dir, note_suspension,
	    json_object_get(facts, "suspended_nodes"), &damaged,
	    &(struct err){0});

	json_set(facts, "suspensions_known",
	    json_boolean(!damaged && (rc == E_OK || rc == E_NOTFOUND)));
}

static enum code open_voter(struct offline *node, const char *dir,
    struct ca_view **v, json_t **facts, struct err *e)
{
	char folder[PATH_MAX];
	const struct ca_node *self;
	enum code rc = fs_join(folder, sizeof(folder), dir, DATADIR_NODE, e);

	if (rc != E_OK || (rc = offline_open(node, folder, e)) != E_OK ||
	    (rc = offline_describe(node, v, facts, e)) != E_OK)
		return rc;
	add_suspensions(*facts, dir);
	self = ca_view_node(*v, node->id.node_id);
	if (self == NULL || self->removed || self->member != CA_MEMBER_VOTER)
		return err_set(e, E_DENIED,
		    "node %llu is not a voter, so it may lack acknowledged "
		    "entries; use a voter's data directory",
		    (unsigned long long)node->id.node_id);
	return E_OK;
}

enum code alone_describe(const char *dir, json_t **facts, struct err *e)
{
	struct offline node = {0};
	struct ca_view *v = NULL;
	enum code rc = open_voter(&node, dir, &v, facts, e);

	ca_view_unref(v);
	offline_close(&node);
	return rc;
}

static enum code take(struct offline *node, const struct ca_view *v,
    const json_t *entries, struct err *e)
{
	struct log_tail *tail = &node->tail;
	enum code rc = offline_orders(node, entries, e);

	for (size_t i = 0; i < v->nodes_n && tail->n < CA_LIST_MAX; i++)
		if (alone_removes(&v->nodes[i], node->id.node_id))
			tail->changes[tail->n++] = (struct raft_conf_change){
			    .n = 1, .changes = {{RAFT_REMOVE, v->nodes[i].id}}};
	return rc == E_OK ? offline_take(node, e) : rc;
}

enum code alone_take(
    const char *dir, uint64_t last_index, const json_t *entries, struct err *e)
{
	struct offline node = {0};
	struct ca_view *v = NULL;
	json_t *facts = NULL;
	enum code rc = open_voter(&node, dir, &v, &facts, e);

	if (rc == E_OK && store_last_index(node.store) != last_index)
		rc = err_set(e, E_CONFLICT,
		    "the node ran during the recovery, and its log has grown; "
		    "keep it stopped, and run the command again");
	if (rc == E_OK)
		rc = take(&node, v, entries, e);
	json_decref(facts);
	ca_view_unref(v);
	offline_close(&node);
	return rc;
}
