/* restore.c -- a state from its rows, as when a node joins, and the last
 * records applied to it anew.  A majority has signed what comes of that. */
#include "datadir/recovery/restore.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "ca/tlog/tlog.h"
#include "datadir/internal.h"
#include "datadir/recovery/offline.h"

#define NOT_SEEN "the log in this file is not what a majority signed: "
#define FACTS "restore.json" /* in a stage whose log is complete */
#define FACTS_MAX (64U << 20)

struct restore {
	const struct config *config; /* the caller's */
	char stage[PATH_MAX], folder[PATH_MAX];
	bool staged; /* the stage is complete, and stays */
	uint64_t id; /* of the new node */
	struct store *store;
	struct ca_db db;
	struct ca *ca;
	bool has_state;       /* behind the records so far */
	struct ca_view *view; /* of the file */
	struct ca_head head;
	uint64_t term;
};

/* ---- Stages ---- */

static enum code stage_path(char out[PATH_MAX], const char *dir,
    enum restore_stage which, struct err *e)
{
	return stage_name(out, dir,
	    which == RESTORE_NEW ? "restore-new" : "restore-pending", e);
}

void restore_discard(const char *dir, enum restore_stage which)
{
	char stage[PATH_MAX];

	if (stage_path(stage, dir, which, NULL) == E_OK)
		datadir_remove(stage);
}

enum code restore_keep(const char *dir, struct err *e)
{
	char from[PATH_MAX], to[PATH_MAX];
	enum code rc = stage_path(from, dir, RESTORE_NEW, e);

	if (rc != E_OK ||
	    (rc = stage_path(to, dir, RESTORE_PENDING, e)) != E_OK)
		return rc;
	datadir_remove(to);
	return fs_move(from, to, e);
}

/* Also the answer to a restore that was interrupted after its last step. */
static enum code check_free(const char *dir, struct err *e)
{
	struct datadir_joined j;
	enum code rc = datadir_must_be_free(dir, e);

	if (rc != E_EXISTS || !datadir_is_approved(dir) ||
	    datadir_joined(dir, &j, NULL) != E_OK)
		return rc;
	return err_set(e, rc,
	    "%s already exists and holds a node of cluster %s at "
	    "%s:%u; nothing was changed. If an interrupted restore created "
	    "it, put that address in the file servers, and go on at "
	    "docs/runbooks/disaster-recovery.md#afterwards. Otherwise use "
	    "recover --alone, or remove it",
	    dir, j.cluster, j.host, (unsigned)j.port_https);
}

/* ---- Beginning ---- */

static enum code open_state(struct restore *r, struct err *e)
{
	const struct store_config config = {
	    .dir = r->folder, .map_size = r->config->store_map_size};
	enum code rc =
	    fs_join(r->folder, sizeof(r->folder), r->stage, DATADIR_NODE, e);

	if (rc == E_OK)
		rc = store_open(&r->store, &config, e);
	if (rc == E_OK)
		rc = store_install_begin(r->store, e);
	if (rc == E_OK)
		rc = store_install_db(r->store, &r->db, e);
	return rc == E_OK ? ca_open(&r->ca, r->db, pki_ca_crypto(), e) : rc;
}

/* The node makes its keys and its request like the first node of a trust
 * domain, which has no server to ask either. */
static enum code begin(struct restore *r, const char *dir,
    const uint8_t root_sha256[SHA256_LEN], struct err *e)
{
	uint8_t secret[DATADIR_SECRET_LEN];
	const struct datadir_join p = {.root_sha256 = root_sha256,
	    .data_dir = r->stage,
	    .secret = secret,
	    .config = r->config};
	enum code rc = check_free(dir, e);

	if (rc == E_OK && r->config->role == ROLE_WITNESS)
		rc = err_set(e, E_INVAL,
		    "a witness node cannot issue certificates; restore the "
		    "backup to a node with an issuer");
	if (rc != E_OK ||
	    (rc = stage_path(r->stage, dir, RESTORE_NEW, e)) != E_OK)
		return rc;
	datadir_remove(r->stage);
	random_bytes(secret, sizeof(secret));
	rc = datadir_join(&p, e);
	return rc == E_OK ? open_state(r, e) : rc;
}

enum code restore_begin(struct restore **out, const char *dir,
    const struct config *c, const uint8_t root_sha256[SHA256_LEN],
    struct err *e)
{
	struct restore *r = calloc(1, sizeof(*r));
	enum code rc = E_OK;

	if (r == NULL)
		return err_nomem(e);
	r->config = c;
	rc = begin(r, dir, root_sha256, e);
	if (rc != E_OK) {
		restore_end(r);
		r = NULL;
	}
	*out = r;
	return rc;
}

void restore_end(struct restore *r)
{
	if (r == NULL)
		return;
	ca_view_unref(r->view);
	ca_close(r->ca);
	store_close(r->store);
	if (!r->staged)
		datadir_remove(r->stage);
	free(r);
}

static enum code put_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct restore *r = arg;
	enum code rc = r->db.ops->put(r->db.ctx, t, key, val, e);

	return rc == E_OK ? ca_restore_row(r->ca, t, key, val, e) : rc;
}

enum code restore_record(
    struct restore *r, uint64_t index, struct span row, struct err *e)
{
	uint8_t key[8];

	put_u64be(key, index);
	return put_row(r, CA_T_RECORD, span_of(key, sizeof(key)), row, e);
}

enum code restore_state(struct restore *r, struct span rows, struct err *e)
{
	enum code rc = r->has_state
			   ? err_set(e, E_CORRUPT, "it contains two states")
			   : ca_state_read(rows, put_row, r, e);

	r->has_state = true;
	return rc == E_OK ? ca_restore_check(r->ca, e) : rc;
}

/* ---- Is it that log? ---- */

static enum code check_head(
    struct restore *r, const struct ca_head *was, struct err *e)
{
	struct ca_head *is = &r->head;
	enum code rc = r->has_state
			   ? ca_head(r->ca, is, e)
			   : err_set(e, E_CORRUPT, "it contains no state");

	if (rc != E_OK)
		return rc;
	if (is->index != was->index || is->tree_size != was->tree_size ||
	    memcmp(is->root, was->root, SHA256_LEN) != 0)
		return err_set(e, E_DENIED, NOT_SEEN "other entries");
	if (memcmp(is->state_digest, was->state_digest, SHA256_LEN) != 0 ||
	    memcmp(is->chain, was->chain, SHA256_LEN) != 0)
		return err_set(e, E_DENIED, NOT_SEEN "another state");
	return E_OK;
}

/* Members as of the last entry: all that is behind them comes with the tail. */
static enum code install(struct restore *r, struct err *e)
{
	struct raft_snapshot meta = {.index = r->head.index, .term = r->term};
	const struct raft_hard_state hard = {.term = r->term};
	struct store_identity id = {.node_id = r->id};
	enum code rc;

	for (size_t i = 0; i < r->view->nodes_n; i++) {
		const struct ca_node *n = &r->view->nodes[i];
		struct raft_conf_state *c = &meta.conf_state;

		if (n->member == CA_MEMBER_VOTER)
			c->voters[c->voters_n++] = n->id;
		else if (n->member == CA_MEMBER_LEARNER)
			c->learners[c->learners_n++] = n->id;
	}
	sha256_of(id.trust_domain, r->view->trust_domain);
	ca_close(r->ca);
	r->ca = NULL;
	rc = store_set_level(r->store, r->view->level, e);
	if (rc == E_OK)
		rc = store_bind(r->store, &id, e);
	if (rc == E_OK)
		rc = store_install_finish(r->store, &meta, &hard, e);
	store_close(r->store);
	r->store = NULL;
	return rc;
}

static enum code put_files(struct restore *r, struct err *e)
{
	struct buf pem = {0};
	enum code rc = pki_pem_add(&pem, "CERTIFICATE", r->view->root_cert, e);

	if (rc == E_OK)
		rc = datadir_put(
		    r->stage, DATADIR_ROOT, buf_span(&pem), 0644, e);
	if (rc == E_OK)
		rc = datadir_put(
		    r->stage, DATADIR_GENESIS, r->view->genesis_raw, 0644, e);
	buf_free(&pem);
	return rc == E_OK ? datadir_id_put(r->id, r->stage, e) : rc;
}

static enum code get_json(
    const char *stage, const char *name, json_t **out, struct err *e)
{
	char path[PATH_MAX];
	struct buf text = {0};
	enum code rc = fs_join(path, sizeof(path), stage, name, e);

	if (rc == E_OK)
		rc = fs_read(path, FACTS_MAX, &text, e);
	if (rc == E_OK)
		rc = json_need_object(buf_span(&text), out, e);
	buf_free(&text);
	return rc;
}

static enum code put_facts(const char *stage, json_t *facts,
    const struct ca_signed_head *head, struct err *e)
{
	json_t *join = NULL;
	char *text;
	enum code rc = get_json(stage, DATADIR_JOIN, &join, e);

	if (rc != E_OK)
		return rc;
	json_set(facts, "request", json_incref(json_object_get(join, "body")));
	json_set(facts, "head", json_signed_head(head));
	json_decref(join);
	text = json_failed(facts) ? NULL : json_dumps(facts, JSON_COMPACT);
	rc = text == NULL ? err_nomem(e)
			  : datadir_put(stage, FACTS, span_str(text), 0600, e);
	free(text);
	return rc;
}

enum code restore_check(struct restore *r, const struct ca_signed_head *head,
    json_t **facts, struct err *e)
{
	struct offline node = {0};
	struct ca_view *view = NULL;
	enum code rc = check_head(r, &head->head, e);

	if (rc == E_OK)
		rc = ca_view_load(r->ca, &r->view, e);
	if (rc == E_OK)
		rc = pki_head_check(r->view, head, e);
	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < r->view->nodes_n; i++)
		if (r->view->nodes[i].id >= r->id)
			r->id = r->view->nodes[i].id + 1;
	r->term = head->head.term;
	rc = install(r, e);
	if (rc == E_OK)
		rc = put_files(r, e);
	if (rc == E_OK)
		rc = offline_open(&node, r->folder, e);
	if (rc == E_OK)
		rc = offline_describe(&node, &view, facts, e);
	if (rc == E_OK)
		rc = put_facts(r->stage, *facts, head, e);
	ca_view_unref(view);
	offline_close(&node);
	r->staged = rc == E_OK;
	return rc;
}

enum code restore_resume(
    const char *dir, const struct config *c, json_t **facts, struct err *e)
{
	char stage[PATH_MAX];
	struct datadir_joined j;
	enum code rc = check_free(dir, e);

	if (rc == E_OK)
		rc = stage_path(stage, dir, RESTORE_PENDING, e);
	if (rc == E_OK && (rc = get_json(stage, FACTS, facts, e)) == E_NOTFOUND)
		return err_set(e, rc,
		    "no restore waits for approval in %s: run the command "
		    "with --yes and without --approval to start one",
		    stage);
	if (rc == E_OK)
		rc = datadir_joined(stage, &j, e);
	if (rc == E_OK && (strcmp(j.cluster, c->cluster) != 0 ||
			      strcmp(j.mesh_address, c->mesh_address) != 0))
		return err_set(e, E_CONFLICT,
		    "the pending restore is for a node of cluster %s at %s, "
		    "not of cluster %s at %s: give the same options as "
		    "before, or start again without --approval",
		    j.cluster, j.mesh_address, c->cluster, c->mesh_address);
	return rc;
}

/* ---- Its only member ---- */

static struct raft_conf_change change(enum raft_change_type type, uint64_t id)
{
	return (struct raft_conf_change){.n = 1, .changes = {{type, id}}};
}

/* Who is to vote has signed a head: this one, of all that there is. */
static enum code add_vote(struct offline *node, const char *stage,
    struct span trust_domain, const struct ca_head *head, struct buf *with,
    struct err *e)
{
	struct log_tail *tail = &node->tail;
	struct ca_set_member s = {
	    .node = node->id.node_id, .to = CA_MEMBER_VOTER, .head = *head};
	char signer[PATH_MAX];
	struct buf text = {0};
	enum code rc =
	    fs_join(signer, sizeof(signer), stage, DATADIR_SIGNER, e);

	s.head.time_ms = tail->time_ms;
	s.head.term = 0;
	if (rc == E_OK && !ca_head_text(&text, trust_domain, &s.head))
		rc = err_nomem(e);
	if (rc == E_OK)
		rc = signer_keys_vote(signer, buf_span(&text), s.sig, e);
	if (rc == E_OK)
		rc = wire_set_member_encode(with, 0, 0, &s, e);
	buf_free(&text);
	tail->changes[tail->n] = change(RAFT_ADD_VOTER, s.node);
	tail->changes[tail->n++].context =
	    (struct raft_span){with->p, with->len};
	return rc;
}

static enum code append(struct offline *node, const char *stage,
    const struct ca_head *head, const json_t *entries, struct err *e)
{
	struct log_tail *tail = &node->tail;
	struct ca_view *v = NULL;
	struct buf with = {0};
	json_t *facts = NULL;
	enum code rc = offline_describe(node, &v, &facts, e);

	json_decref(facts);
	if (rc == E_OK)
		rc = offline_orders(node, entries, e);
	tail->changes[tail->n++] = change(RAFT_ADD_LEARNER, node->id.node_id);
	if (rc == E_OK)
		rc = add_vote(node, stage, v->trust_domain, head, &with, e);
	for (size_t i = 0; rc == E_OK && i < v->nodes_n; i++)
		if (v->nodes[i].member != CA_MEMBER_NONE)
			tail->changes[tail->n++] =
			    change(RAFT_REMOVE, v->nodes[i].id);
	if (rc == E_OK)
		rc = offline_take(node, e);
	ca_view_unref(v);
	buf_free(&with);
	return rc;
}

enum code restore_take(const char *dir, enum restore_stage which,
    const json_t *entries, struct err *e)
{
	char stage[PATH_MAX], folder[PATH_MAX];
	struct ca_signed_head head = {0};
	struct offline node = {0};
	json_t *facts = NULL;
	enum code rc = stage_path(stage, dir, which, e);

	if (rc == E_OK)
		rc = get_json(stage, FACTS, &facts, e);
	if (rc == E_OK)
		rc = json_signed_head_take(
		    json_object_get(facts, "head"), &head, e);
	json_decref(facts);
	if (rc == E_OK)
		rc = fs_join(folder, sizeof(folder), stage, DATADIR_NODE, e);
	if (rc == E_OK)
		rc = offline_open(&node, folder, e);
	/* An interrupted run may have got past this. */
	if (rc == E_OK && store_last_index(node.store) == head.head.index)
		rc = append(&node, stage, &head.head, entries, e);
	offline_close(&node);
	if (rc != E_OK || (rc = stage_place(stage, dir, e)) != E_OK)
		return rc;
	restore_discard(dir, RESTORE_NEW);
	restore_discard(dir, RESTORE_PENDING);
	return datadir_drop(dir, FACTS, e);
}
