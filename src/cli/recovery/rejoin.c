/* rejoin.c -- Submits the journal, sets the data aside, and admits a new node.
 * The log and the volume show how far an earlier run came, so the command keeps
 * no state of its own. */
#include "cli/recovery/rejoin.h"

#include <string.h>

#include "ca/apply/standing.h"
#include "cli/answers/log_answers.h"
#include "cli/answers/volume_facts.h"
#include "cli/change/change.h"
#include "cli/admission/approve.h"
#include "cli/admission/invite.h"
#include "cli/recovery/journal.h"
#include "cli/recovery/recovery_pod.h"
#include "cli/change/recovery.h"
#include "cli/session/root_key.h"
#include "cli/term/output.h"
#include "datadir/recovery/removed.h"
#include "datadir/sealed.h"
#include "json/json.h"

#define CHOOSE_A_SIDE                                                          \
	"See docs/runbooks/divergence-and-split-brain.md"                      \
	"#choose-a-side-after-a-recovery, then add --force"

struct rejoining {
	struct cli_args *a;
	struct session *s;
	const struct ca_view *view; /* until the new node is invited */
	FILE *words;
	struct volume volume;
	char dir[PATH_MAX], aside[PATH_MAX], cluster[CA_NAME_MAX + 1];
	struct removed_facts facts;
	json_t *result; /* for -o json */
};

static enum code finish(const struct rejoining *w, uint64_t node, struct err *e)
{
	json_set(w->result, "cluster", json_string(w->cluster));
	json_set(w->result, "node", node != 0 ? json_u64(node) : json_null());
	json_set(w->result, "done", json_boolean(node != 0));
	return w->a->form == FORM_JSON ? output_json(w->a->out, w->result, e)
				       : E_OK;
}

static enum code tell_member(
    struct rejoining *w, const struct ca_node *n, struct err *e)
{
	enum code rc = w->volume.in_cluster
			   ? recovery_pod_resume(&w->volume.node, w->a->err, e)
			   : E_OK;

	if (rc != E_OK)
		return rc;
	(void)snprintf(
	    w->cluster, sizeof(w->cluster), "%.*s", SPAN_ARG(n->cluster));
	(void)fprintf(w->words,
	    "Node %llu of cluster %s is a member, so its data stays. To "
	    "see whether it votes: quorate status\n",
	    (unsigned long long)n->id, w->cluster);
	return finish(w, n->id, e);
}

/* ---- Whose data is it? ---- */

/* A look at a volume stops its node, and a member may be needed for the quorum.
 * So there the cluster's name decides, and otherwise the peer key. */
static const struct ca_node *find_member(const struct rejoining *w)
{
	const struct ca_node *found = NULL;
	struct datadir own = {0};
	struct err why = {0};
	bool by_name = w->volume.in_cluster;

	if (!by_name && datadir_open(&own, w->dir, &why) != E_OK)
		return NULL;
	for (size_t i = 0; i < w->view->nodes_n; i++) {
		const struct ca_node *n = &w->view->nodes[i];

		if (!n->removed &&
		    (by_name ? span_eq_str(n->cluster, w->cluster)
			     : memcmp(n->mesh_key, own.mesh_public,
				   CA_MESH_KEY_LEN) == 0))
			found = n;
	}
	datadir_close(&own);
	return found;
}

/* A rebuilt cluster has the name of the lost one. */
static enum code check_address(
    const struct rejoining *w, const struct ca_node *n, struct err *e)
{
	struct err why = {0};
	char host[256];

	if (!w->volume.in_cluster || cli_flag(w->a, "--force") ||
	    kube_node_host(&w->volume.node, host, &why) != E_OK)
		return E_OK;
	for (size_t i = 0; i < w->view->nodes_n; i++) {
		const struct ca_node *one = &w->view->nodes[i];

		if (!one->removed &&
		    address_among(span_str(host), one->api_addresses,
			one->api_addresses_n))
			return E_OK;
	}
	return err_set(e, E_CONFLICT,
	    "node %llu of cluster %s is a member, but this release has "
	    "another address, %s. If it has the replaced node, scale it to "
	    "zero and run quorate journal submit; if it has the member, add "
	    "--force",
	    (unsigned long long)n->id, w->cluster, host);
}

/* It may have been part of a quorum that the survivor or the backup never heard
 * of. */
static enum code check_prefix(const struct rejoining *w, struct err *e)
{
	char path[64];
	struct past_answer past;
	json_t *o = NULL;
	enum code rc;

	if (w->facts.unreadable[0] != '\0')
		return err_set(e, E_CONFLICT,
		    "this node's log cannot be compared with the members' "
		    "(%s); add --force to give it up",
		    w->facts.unreadable);
	(void)snprintf(path, sizeof(path), "/v1/past?size=%llu",
	    (unsigned long long)w->facts.tree_size);
	rc = session_get(w->s, path, &o, e);
	if (rc != E_OK &&
	    rc != E_INVAL) /* which says that this log is shorter */
		return rc;
	if (rc == E_OK && past_answer_read(&past, o, NULL) == E_OK &&
	    w->facts.has_root &&
	    memcmp(past.root, w->facts.root, SHA256_LEN) == 0)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "this node has log entries that the members lack, and revocations "
	    "among them would be lost. " CHOOSE_A_SIDE);
}

static enum code check_one_log(const struct rejoining *w, struct err *e)
{
	for (size_t i = 0; i < w->facts.has_removed_n; i++) {
		const struct ca_node *n = ca_view_node(
		    w->view, volume_node_at(w->facts.has_removed, i));

		if (n != NULL && !n->removed)
			return err_set(e, E_CONFLICT,
			    "split brain: this node went on without node %llu, "
			    "and what it has logged since would be "
			    "lost. " CHOOSE_A_SIDE,
			    (unsigned long long)n->id);
	}
	return check_prefix(w, e);
}

static enum code check_removed(struct rejoining *w, uint64_t id, struct err *e)
{
	const struct ca_node *n = ca_view_node(w->view, id);
	uint8_t ours[SHA256_LEN], its[SHA256_LEN];
	enum code rc =
	    json_need_hex(w->facts.json, "genesis", its, sizeof(its), e);

	if (rc != E_OK)
		return rc;
	sha256_of(ours, w->view->genesis_raw);
	if (memcmp(ours, its, sizeof(ours)) != 0)
		return err_set(e, E_CONFLICT,
		    "%s belongs to another trust domain; check --identity",
		    w->dir);
	if (n == NULL || !n->removed)
		return err_set(e, E_CONFLICT,
		    "%s belongs to node %llu, which this log has not "
		    "removed; see docs/how-to/replace-node.md",
		    w->dir, (unsigned long long)id);
	if (w->facts.runs.yes)
		return err_set(e, E_CONFLICT,
		    "the removed node %llu still runs; stop it first",
		    (unsigned long long)id);
	/* A volume from before a restore has the same seal key as its heir. */
	id = ca_who(w->view, id).now;
	if (ca_is_suspended(ca_who(w->view, id)) && !cli_flag(w->a, "--force"))
		return err_set(e, E_DENIED,
		    "node %llu is suspended, and the new node would have its "
		    "seal key and its cluster's credentials. If it was stolen, "
		    "see docs/runbooks/compromised-node.md; otherwise add "
		    "--force",
		    (unsigned long long)id);
	if (!w->volume.in_cluster)
		(void)snprintf(w->cluster, sizeof(w->cluster), "%.*s",
		    SPAN_ARG(n->cluster));
	if (!cli_flag(w->a, "--force"))
		rc = check_one_log(w, e);
	return rc == E_OK && n->has_issuer ? root_key_need(w->a, w->s, e) : rc;
}

/* ---- The old node ---- */

/* Also from data that is set aside: the operator may not have seen the list of
 * revocations that an interrupted run printed. */
static enum code submit_journal(struct rejoining *w, struct err *e)
{
	struct submission sent = {.s = w->s};
	enum code rc;

	w->volume.dir = w->facts.aside.yes ? w->aside : w->dir;
	rc = submission_from(&sent, &w->volume, e);
	w->volume.dir = w->dir;
	if (rc != E_OK)
		return rc;
	submission_print(w->words, &sent);
	(void)fflush(w->words);
	json_set(w->result, "journal", submission_json(&sent));
	if ((rc = submission_verdict(&sent, e)) == E_OK)
		return E_OK;
	if (!cli_flag(w->a, "--force"))
		return err_wrap(
		    e, rc, "the node is not replaced without --force");
	(void)err_wrap(e, rc, "warning");
	output_error(w->a->err, e->text);
	return E_OK;
}

static enum code retire(struct rejoining *w, uint64_t id, struct err *e)
{
	enum code rc = check_removed(w, id, e);

	if (rc != E_OK)
		return rc;
	json_set(w->result, "replaces", json_u64(id));
	(void)fprintf(output_later(w->words),
	    "Node %llu of cluster %s was removed. Rejoining submits its "
	    "journal, keeps its data in %s, and admits a new node.\n",
	    (unsigned long long)id, w->cluster, w->aside);
	if (!cli_flag(w->a, "--yes"))
		return E_OK;
	if ((rc = submit_journal(w, e)) != E_OK || w->facts.aside.yes)
		return rc;
	return volume_do(
	    &w->volume, "removed-set-aside", json_incref(w->facts.json), e);
}

static enum code make_room(struct rejoining *w, struct err *e)
{
	struct disk_call c = {.operation = "removed-describe"};
	enum code rc = volume_run(&w->volume, &c, json_object(), e);

	w->facts = removed_facts_read(c.reply);
	if (rc != E_OK)
		return rc;
	if (w->facts.node != 0)
		return retire(w, w->facts.node, e);
	if (!w->volume.in_cluster)
		return err_set(e, E_NOTFOUND,
		    "%s is not a removed node's data directory; for a new "
		    "one, see docs/how-to/replace-node.md",
		    w->dir);
	(void)fputs("The volume has no node's data, so there is no journal to "
		    "submit.\n",
	    w->words);
	return E_OK;
}

/* ---- The new node ---- */

static enum code invite(struct rejoining *w, struct join_request *r,
    uint64_t *approved, struct err *e)
{
	enum code rc;

	if (!w->volume.in_cluster)
		return invite_here(w->s, w->dir, w->aside, w->facts.node, r, e);
	w->volume.restarts =
	    true; /* also if the operator stopped the old one */
	rc = volume_close(&w->volume, E_OK, e);
	return rc == E_OK ? invite_node(w->s, w->cluster, r, approved, e) : rc;
}

static enum code admit(struct rejoining *w, struct err *e)
{
	struct join_request r = {0};
	uint64_t id = 0;
	enum code rc = invite(w, &r, &id, e);

	if (rc == E_OK && id == 0) {
		rc = approve_request(w->a, w->s, &r, e);
		id = r.node.id;
	}
	join_request_free(&r);
	if (rc == E_OK)
		(void)fprintf(w->words,
		    "Node %llu of cluster %s is approved, and votes once it "
		    "has "
		    "caught up: quorate status\n",
		    (unsigned long long)id, w->cluster);
	if (rc == E_OK || w->s->change->ordered)
		volume_tell_start(&w->volume, w->words);
	return rc == E_OK ? finish(w, id, e) : rc;
}

/* ---- The command ---- */

static enum code name_paths(struct rejoining *w, struct err *e)
{
	struct span dir = span_str(w->volume.dir);

	while (dir.len > 1 && dir.p[dir.len - 1] == '/')
		dir.len--;
	if (!span_copy(w->dir, sizeof(w->dir), dir))
		return cli_usage(e, "--data: the path is too long");
	w->volume.dir = w->dir;
	return removed_path(w->aside, w->dir, e);
}

/* A majority confirms who is removed before any data moves. */
static enum code begin(struct rejoining *w, struct err *e)
{
	struct volume *v = &w->volume;
	json_t *head;
	enum code rc;

	if ((rc = volume_find(v, w->a, "--data", "--kube-context", e)) !=
		E_OK ||
	    (rc = name_paths(w, e)) != E_OK ||
	    (rc = session_open(&w->s, w->a, SESSION_OPERATOR, e)) != E_OK ||
	    (rc = volume_check_domain(v, buf_span(&w->s->trust_domain), e)) !=
		E_OK ||
	    (rc = session_trust(w->s, &w->view, e)) != E_OK ||
	    (rc = session_confirm(w->s, &head, e)) != E_OK ||
	    (rc = session_seen(w->s, &w->view, e)) != E_OK)
		return rc;
	w->words = w->a->form == FORM_JSON ? w->a->err : w->a->out;
	if (v->in_cluster)
		(void)snprintf(w->cluster, sizeof(w->cluster), "%s",
		    v->node.config.cluster);
	return recovery_check_signer(
	    &(struct recovery){.view = w->view}, w->s, e);
}

static enum code rejoin(struct rejoining *w, struct err *e)
{
	const struct ca_node *member = find_member(w);
	enum code rc;

	if (member != NULL)
		return (rc = check_address(w, member, e)) == E_OK
			   ? tell_member(w, member, e)
			   : rc;
	/* Without its seal key, a member's directory would pass for none. */
	if (!w->volume.in_cluster && !cli_flag(w->a, "--force") &&
	    (rc = sealed_check(w->dir, e)) != E_OK)
		return err_wrap(e, rc,
		    "provide this node's seal key, or a new one and --force");
	if ((rc = make_room(w, e)) != E_OK)
		return rc;
	if (cli_flag(w->a, "--yes"))
		return admit(w, e);
	(void)fputs("Dry run. Add --yes to rejoin.\n", w->words);
	return finish(w, 0, e);
}

enum code rejoin_run(struct cli_args *a, struct err *e)
{
	struct rejoining w = {.a = a, .result = json_object()};
	enum code rc = begin(&w, e);

	if (rc == E_OK)
		rc = rejoin(&w, e);
	json_decref(w.facts.json);
	json_decref(w.result);
	return volume_close(&w.volume, rc, e);
}
