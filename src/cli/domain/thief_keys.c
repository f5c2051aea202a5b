#include "cli/domain/thief_keys.h"

#include "auth/jwks.h"
#include "ca/apply/standing.h"
#include "ca/apply/trust_walk.h"
#include "ca/model/heirs.h"
#include "cli/answers/block_row.h"
#include "cli/cleanup.h"
#include "cli/domain/belongs.h"
#include "cli/domain/contexts.h"
#include "cli/domain/distrust.h"
#include "cli/kube/kubectl.h"
#include "cli/session/audit.h"
#include "cli/term/output.h"

CLEANUP_FOR(struct jwks, jwks_free)

struct search {
	const struct ca_view *v;
	const struct ca_revoke *lift;
	const struct jwks *served;     /* by the cluster now; may be NULL */
	const struct ca_cluster *kept; /* keys that the log takes; or NULL */
	bool any, is_served, is_kept;
};

static bool has_key(const struct ca_token_key *keys, size_t n, struct span spki)
{
	for (size_t i = 0; i < n; i++)
		if (span_eq(keys[i].spki, spki))
			return true;
	return false;
}

/* A stolen node may have reported other keys after the block. */
static void note_keys(
    struct search *q, const struct ca_cluster *c, uint64_t index)
{
	if (!span_eq(c->name, q->lift->what) ||
	    (q->lift->block_index != 0 && index > q->lift->block_index &&
		(c->keys_node == 0 ||
		    ca_has_right(ca_who(q->v, c->keys_node), CA_IS_TRUSTED))))
		return;
	for (const struct ca_token_key *k = c->keys; k < c->keys + c->keys_n;
	     k++) {
		q->any = true;
		q->is_served |= q->served != NULL &&
				has_key(q->served->keys, q->served->n, k->spki);
		q->is_kept |= q->kept != NULL &&
			      has_key(q->kept->keys, q->kept->keys_n, k->spki);
	}
}

static void note_command(void *q, const struct ca_admin *c, uint64_t index)
{
	if (c->kind == CA_ADMIN_SET_CLUSTER)
		note_keys(q, &c->u.set_cluster, index);
}

static enum code read_served(
    const char *context, struct jwks **out, struct err *e)
{
	static const char *const words[] = {"--raw", "/openid/v1/jwks", NULL};
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = kubectl_read(
	    &(struct kubectl){context, "default"}, words, &text, e);

	if (rc == E_OK && text.len == 0)
		return err_set(e, E_NOTFOUND, "its API server serves no keys");
	return rc == E_OK ? jwks_parse(buf_span(&text), out, e) : rc;
}

/* since: what the keys are older than, and the consequence. */
static enum code warn(struct buf *out, struct session *s,
    const struct ca_revoke *lift, const char *context, const char *since,
    struct err *e)
{
	CLEANUP(jwks_freep) struct jwks *served = NULL;
	struct search q = {.lift = lift};
	struct err unread = {0};
	enum code rc = session_seen(s, &q.v, e);

	if (rc != E_OK)
		return rc;
	if (context == NULL)
		(void)err_set(&unread, E_NOTFOUND,
		    "this operator directory knows no context for it");
	else if (read_served(context, &served, &unread) == E_OK)
		q.served = served;
	q.kept = ca_view_cluster(q.v, lift->what);
	if (q.kept != NULL && !ca_keys_hold(q.v, q.kept))
		q.kept = NULL;
	if ((rc = trust_walk(ca_replay_state(s->trust), note_command, &q, e)) !=
	    E_OK)
		return rc;
	if (q.is_served)
		buf_printf(out,
		    "cluster %.*s still has a service-account signing key "
		    "from before %s. Replace that key first",
		    SPAN_ARG(lift->what), since);
	else if (q.is_kept)
		buf_printf(out,
		    "the log still has a service-account signing key of "
		    "cluster %.*s from before %s. First run quorate cluster "
		    "set-jwks",
		    SPAN_ARG(lift->what), since);
	else if (q.served == NULL || !q.any)
		buf_printf(out,
		    "it is not known whether cluster %.*s still has the "
		    "service-account signing key that the thief had: %s",
		    SPAN_ARG(lift->what),
		    q.any ? unread.text : "the log has no earlier key");
	return buf_check(out, e);
}

enum code thief_keys_warn(struct buf *out, struct session *s,
    const struct ca_revoke *lift, const char *context, struct err *e)
{
	struct ca_revoke until = *lift;
	struct block_row block;
	char path[64];
	json_t *blocks;

	/* A lift may name its block by IDs.  One that is only journaled is
	 * newer than every key of the log. */
	(void)snprintf(path, sizeof(path), "/v1/blocks?consistency=%s",
	    session_consistency(s));
	if (until.block_index == 0 &&
	    session_get(s, path, &blocks, &(struct err){0}) == E_OK &&
	    block_row_find(blocks, lift, &block))
		until.block_index = block.index;
	return warn(out, s, &until, context,
	    "its block, so the thief gets certificates again once the block is "
	    "lifted",
	    e);
}

void thief_keys_tell(FILE *f, struct session *s, const struct ca_admin *c)
{
	CLEANUP(buf_free) struct buf context = {0}, warning = {0};
	char name[CA_NAME_MAX + 1];
	const struct ca_view *v;
	struct err why = {0};
	bool has_context;

	if (c->kind != CA_ADMIN_LIFT_BLOCK ||
	    c->u.revoke.by != CA_REVOKE_CLUSTER ||
	    !span_copy(name, sizeof(name), c->u.revoke.what))
		return;
	has_context = contexts_find(s->dir, name, &context, &why) == E_OK;
	if ((s->trust == NULL && session_trust(s, &v, &why) != E_OK) ||
	    thief_keys_warn(&warning, s, &c->u.revoke,
		has_context ? (const char *)context.p : NULL, &why) != E_OK)
		buf_printf(&warning,
		    "the signing keys of cluster %s were not checked: %s", name,
		    why.text);
	thief_keys_print(f, &warning);
}

void thief_keys_print(FILE *f, struct buf *warning)
{
	if (warning->len == 0 || !buf_add_u8(warning, 0))
		return;
	(void)fputs("Warning: ", f);
	output_text(f, (const char *)warning->p);
	(void)fputs(".\n", f);
}

static bool removes(const struct ca_envelope *env, const void *node)
{
	for (size_t i = 0; i < env->commands_n; i++)
		if (ca_removed_by(&env->commands[i]) == *(const uint64_t *)node)
			return true;
	return false;
}

enum code thief_keys_warn_unblocked(struct buf *out, struct session *s,
    const char *cluster, const char *context, struct err *e)
{
	struct ca_revoke until = {.what = span_str(cluster)};
	const struct ca_view *v;
	enum distrust is;
	uint64_t node;
	enum code rc = distrust_find(s, cluster, &is, e);

	if (rc != E_OK || is != DISTRUST_STOLEN ||
	    (rc = session_seen(s, &v, e)) != E_OK)
		return rc;
	node = domain_member(v, cluster)->id;
	rc = find_trust_entry(s, removes, &node, &until.block_index, e);
	return rc == E_OK ? warn(out, s, &until, context,
				"its node's removal, so a thief who had the "
				"whole cluster gets certificates again once it "
				"has a node",
				e)
			  : rc;
}
