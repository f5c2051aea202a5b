/* readmit.c -- With --readmit, a stolen or blocked cluster gets a node again,
 * and the same approval lifts its block (ADR 118).  Nothing in a cluster can
 * show that a thief has left it, so only that option says so. */
#include <string.h>

#include "base/fs.h"
#include "base/text.h"
#include "cli/answers/block_row.h"
#include "cli/domain/thief_keys.h"
#include "cli/change/change.h"
#include "cli/domain/distrust.h"
#include "cli/install/install.h"
#include "cli/install/objects.h"
#include "cli/term/shell_word.h"

bool install_readmits(const struct install *in, struct span cluster)
{
	return in->readmit != NULL && span_eq_str(cluster, in->readmit);
}

enum code readmit_check(const struct install *in, struct err *e)
{
	const struct domain_node *n;

	if (in->readmit == NULL)
		return E_OK;
	if (!in->prune)
		return cli_usage(e, "--readmit needs --prune");
	n = domain_node(in->f, span_str(in->readmit));
	return n != NULL && n->in_chart
		   ? E_OK
		   : cli_usage(e,
			 "--readmit %s: %s has no such node in a Kubernetes "
			 "cluster",
			 in->readmit, in->f->path);
}

void readmit_offer(struct install *in, const char *cluster)
{
	CLEANUP(buf_free) struct buf options = {0};
	bool had_next = in->next_is_apply;

	buf_printf(&options, "%s--readmit %s", in->prune ? "" : "--prune ",
	    SHELL_WORD(cluster));
	if (buf_add_u8(&options, 0))
		install_next_apply(in, (const char *)options.p);
	else
		in->failed = true;
	/* The rest of the file does not have to wait for that cluster. */
	in->next_is_apply = had_next;
}

static enum code read_block(struct install *in, const char *cluster,
    struct ca_admin *lift, bool *blocked, struct err *e)
{
	struct block_row block;
	json_t *blocks;
	enum code rc = session_get(
	    in->s, "/v1/blocks?consistency=linearizable", &blocks, e);

	*lift = (struct ca_admin){.kind = CA_ADMIN_LIFT_BLOCK,
	    .u.revoke = {.by = CA_REVOKE_CLUSTER, .what = span_str(cluster)}};
	*blocked =
	    rc == E_OK && block_row_find(blocks, &lift->u.revoke, &block);
	if (*blocked)
		lift->u.revoke.block_index = block.index;
	return rc;
}

/* ---- The seal key ---- */

const struct ca_node *readmit_former(struct install *in, const struct site *s)
{
	const struct ca_node *member;
	const struct ca_view *v;

	return in->s != NULL && session_seen(in->s, &v, NULL) == E_OK &&
		       (member = domain_member(v, s->n->name)) != NULL &&
		       member->removed
		   ? member
		   : NULL;
}

/* Sets *node to the cluster's former node if a thief had its seal key, or 0. */
static enum code find_stolen(
    struct install *in, const struct site *s, uint64_t *node, struct err *e)
{
	const struct ca_node *former = readmit_former(in, s);
	const uint64_t id = former != NULL ? former->id : 0;
	const struct node_status *st;
	enum code rc = id != 0 ? session_status(in->s, &st, e) : E_OK;

	*node = rc == E_OK && id != 0 &&
			(install_readmits(in, span_str(s->n->name)) ||
			    node_status_member(st, id)->suspended.yes ||
			    node_status_owed(st,
				(struct owed){OWED_EXPOSED_NODE, id}) != NULL)
		    ? id
		    : 0;
	return rc;
}

/* Appends what the cluster serves, or if it serves none, what the log has. */
static enum code read_signing_keys(
    struct install *in, const struct site *s, struct buf *out, struct err *e)
{
	static const char *const words[] = {"--raw", "/openid/v1/jwks", NULL};
	const struct ca_cluster *c;
	const struct ca_view *v;
	enum code rc = kubectl_read(&s->kubectl, words, out, e);

	if (rc != E_OK || out->len > 0 ||
	    (rc = session_seen(in->s, &v, e)) != E_OK)
		return rc;
	c = ca_view_cluster(v, span_str(s->n->name));
	for (size_t i = 0; c != NULL && i < c->keys_n; i++)
		buf_add_span(out, c->keys[i].spki);
	return buf_check(out, e);
}

/* A thief who knows the seal key could open the next node's key copies, and may
 * know any but one that was created since the cluster is ours again.  The note
 * names that Secret.  Another block voids it, and so do other signing keys,
 * because a token under the former ones could read the Secret.
 * It stays empty if there is no theft, or no such Secret. */
static enum code make_note(struct install *in, const struct site *s,
    char path[PATH_MAX], struct buf *note, struct err *e)
{
	static const char *const words[] = {"secret", OBJECTS_SEAL_SECRET,
	    "--output=jsonpath={.metadata.uid}", NULL};
	CLEANUP(buf_free) struct buf keys = {0};
	char name[CA_NAME_MAX + 32], hex[2 * SHA256_LEN + 1];
	uint8_t sum[SHA256_LEN];
	struct ca_admin lift;
	uint64_t node;
	bool blocked;
	enum code rc = find_stolen(in, s, &node, e);

	if (rc != E_OK || node == 0 ||
	    (rc = kubectl_read(&s->kubectl, words, note, e)) != E_OK ||
	    note->len == 0 ||
	    (rc = read_signing_keys(in, s, &keys, e)) != E_OK ||
	    (rc = read_block(in, s->n->name, &lift, &blocked, e)) != E_OK)
		return rc;
	sha256_of(sum, buf_span(&keys));
	hex_encode(hex, sum, sizeof(sum));
	buf_printf(note, " block %llu keys %s\n",
	    (unsigned long long)lift.u.revoke.block_index, hex);
	(void)snprintf(name, sizeof(name), "new-seal-%s-%llu", s->n->name,
	    (unsigned long long)node);
	rc = buf_check(note, e);
	return rc == E_OK ? fs_join(path, PATH_MAX, in->s->dir, name, e) : rc;
}

enum code readmit_note_seal_key(
    struct install *in, const struct site *s, struct err *e)
{
	CLEANUP(buf_free) struct buf note = {0};
	char path[PATH_MAX];
	enum code rc = make_note(in, s, path, &note, e);

	return rc == E_OK && note.len > 0
		   ? fs_write(path, buf_span(&note), 0600, e)
		   : rc;
}

/* A stolen node may be scaled to zero. */
enum code readmit_check_seal_key(struct install *in, const struct site *s,
    bool requested, bool *is_new, struct err *e)
{
	CLEANUP(buf_free) struct buf note = {0}, kept = {0};
	char path[PATH_MAX];
	enum code rc = make_note(in, s, path, &note, e);

	*is_new =
	    rc == E_OK &&
	    (note.len == 0 || (fs_read(path, note.len, &kept, NULL) == E_OK &&
				  span_eq(buf_span(&kept), buf_span(&note))));
	if (rc != E_OK || *is_new)
		return rc;
	in->halted = true;
	if (requested && fs_is_absent(path)) {
		install_say(in, STEP_ASK,
		    "the administrator who wrote the approval request must run "
		    "this command, because only their operator directory can "
		    "tell the new seal key of %s from a thief's. To begin "
		    "again without them, delete the request",
		    s->n->name);
		return E_OK;
	}
	install_say(in, STEP_ASK,
	    "%s has a seal key that a thief may know. Delete that and the "
	    "node's volume, and the next run creates another",
	    s->n->name);
	install_next(in,
	    "kubectl --context %s --namespace " DOMAIN_NAMESPACE
	    " delete --ignore-not-found " OBJECTS_NODE_STATE
	    " && kubectl --context %s --namespace " DOMAIN_NAMESPACE
	    " scale statefulset " DOMAIN_RELEASE " --replicas=1",
	    SHELL_WORD(s->n->context), SHELL_WORD(s->n->context));
	return E_OK;
}

/* ---- The block ---- */

/* The node of --readmit; NULL if this run leaves its cluster as it is. */
static const struct domain_node *named(const struct install *in)
{
	const struct domain_node *n =
	    in->readmit != NULL ? domain_node(in->f, span_str(in->readmit))
				: NULL;

	return n == NULL || n->unread || in->halted || in->keeps_block ? NULL
								       : n;
}

enum code readmit_tell_back(struct install *in, struct err *e)
{
	enum distrust is;
	enum code rc = distrust_find(in->s, in->readmit, &is, e);

	if (rc == E_OK && is == DISTRUST_NONE)
		(void)fprintf(in->a->err,
		    "Cluster %s is back. If you have deleted its remote "
		    "secret, create that again with istioctl "
		    "create-remote-secret. Then restart its pods that are in "
		    "the "
		    "mesh, because proxies refuse their certificates from "
		    "before its return.\n",
		    in->readmit);
	return rc;
}

enum code readmit_find_lift(
    struct install *in, struct ca_admin *lift, bool *is, struct err *e)
{
	const struct domain_node *n = named(in);
	enum code rc;

	*is = false;
	if (n == NULL)
		return E_OK;
	rc = read_block(in, n->name, lift, is, e);
	return rc == E_OK && *is
		   ? site_may_get_secret(in, n, "its block lifted", is, e)
		   : rc;
}

enum code readmit_review(struct install *in, bool *warned, struct err *e)
{
	CLEANUP(buf_free) struct buf warning = {0};
	const struct domain_node *n = named(in);
	enum distrust is;
	struct ca_admin lift;
	bool blocked;
	enum code rc;

	*warned = false;
	if (n == NULL)
		return E_OK;
	if ((rc = distrust_find(in->s, n->name, &is, e)) != E_OK ||
	    (rc = read_block(in, n->name, &lift, &blocked, e)) != E_OK)
		return rc;
	in->returns = is != DISTRUST_NONE;
	rc = blocked ? thief_keys_warn(
			   &warning, in->s, &lift.u.revoke, n->context, e)
		     : thief_keys_warn_unblocked(
			   &warning, in->s, n->name, n->context, e);
	if (rc != E_OK || warning.len == 0)
		return rc;
	/* Without a block, the thief may have had only the node. */
	*warned = !blocked || session_needs_approval(in->s, lift.kind);
	if (*warned) {
		install_cost(in, "Warning: %.*s", SPAN_ARG(warning));
		return E_OK;
	}
	in->keeps_block = true;
	install_say(in, STEP_ASK, "%.*s. To lift the block all the same, run",
	    SPAN_ARG(warning));
	install_next(in, "quorate revoke --cluster %s --lift", n->name);
	return E_OK;
}
