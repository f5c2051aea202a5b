/* invite.c -- A node's request comes through the nodes, which take it only with
 * a join token that is in the log, or through the node's Secret.
 *
 * The first way shows that the node reaches the others.  With several
 * signatures it would cost one approval for the token and one for the node, so
 * the second way is taken, and the token never enters the log: the nodes know
 * an approved node by its keys. */
#include "cli/admission/invite.h"

#include <string.h>

#include "base/text.h"
#include "cli/change/change.h"
#include "cli/admission/approve.h"
#include "cli/admission/token.h"
#include "cli/keys/pkcs11_uri.h"
#include "cli/kube/kube_node.h"
#include "cli/admission/tokens.h"
#include "cli/term/wait.h"
#include "json/json.h"
#include "pki/issuer_keys.h"

#define NOTE_SIZE 80

struct invitation {
	const struct cli_args *a;
	struct session *s;
	struct kube_node k;
	struct new_token token;
};

static enum code check_node(
    const struct kube_node *k, const char *cluster, struct err *e)
{
	if (kube_node_is_ready(k))
		return err_set(e, E_EXISTS,
		    "the node of cluster %s already has an identity and is "
		    "ready; see quorate status",
		    k->config.cluster);
	if (strcmp(k->config.cluster, cluster) != 0)
		return err_set(e, E_CONFLICT,
		    "the node in context %s is for cluster %s, not %s",
		    k->kubectl.context, k->config.cluster, cluster);
	return E_OK;
}

static enum code give_token(struct invitation *i, struct err *e)
{
	enum code rc = kube_node_invite(&i->k, &i->token.t, e);

	if (rc == E_OK)
		(void)fputs("Gave the node a join token; waiting for its join "
			    "request.\n",
		    i->a->err);
	return rc;
}

/* What asks with an older token may be gone. */
static enum code wait_at_nodes(
    struct invitation *i, struct join_request *r, struct err *e)
{
	char hex[2 * SHA256_LEN + 1];
	uint8_t id[SHA256_LEN];
	enum code rc = E_NOTFOUND;

	tokens_id(id, &i->token.t);
	hex_encode(hex, id, sizeof(id));
	WAIT_LOOP(w, .what = "the node's join request",
	    .limit_ms = KUBE_NODE_PATIENCE_S * 1000ULL)
		if ((rc = approve_find(i->a, i->s, hex, r, e)) != E_NOTFOUND)
			return rc;
	kube_node_hint(&i->k, e);
	return rc;
}

/* The node gets a token that waits for approval too, so that it asks as soon as
 * the token is valid. */
static enum code through_nodes(
    struct invitation *i, struct join_request *r, struct err *e)
{
	enum code rc = token_issue(i->s, &i->token, e);
	struct err why = {0};

	if (rc != E_OK && i->s->change->ordered) {
		if (kube_node_invite(&i->k, &i->token.t, &why) != E_OK)
			(void)fputs("The node gets its join token when this "
				    "command is repeated.\n",
			    i->a->err);
		(void)fputs("This chart is older than 1.2, so the join token "
			    "and the node each need an approval.\n",
		    i->a->err);
	}
	if (rc == E_OK)
		rc = give_token(i, e);
	return rc == E_OK ? wait_at_nodes(i, r, e) : rc;
}

/* The Secret's request has not passed the nodes' checks. */
enum code invite_check_request(struct session *s, const char *cluster,
    const struct join_request *r, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	if (!span_eq_str(r->node.cluster, cluster))
		return err_set(e, E_DENIED,
		    "the join token was created for cluster %s, but the "
		    "join request names another cluster",
		    cluster);
	if (r->level_max < v->level)
		return err_set(e, E_CONFLICT,
		    "the trust domain is at feature level %u, and the joining "
		    "node supports up to level %u: install quorate %s or later "
		    "there",
		    v->level, r->level_max, ca_level_release(v->level));
	return E_OK;
}

/* The operator directory notes which node's request is waiting, by its peer
 * key. */
static void note_name(char out[NOTE_SIZE], const char *cluster)
{
	(void)snprintf(out, NOTE_SIZE, "tokens/%.63s.node", cluster);
}

static enum code note_node(
    struct invitation *i, const struct join_request *r, struct err *e)
{
	char name[NOTE_SIZE];

	note_name(name, i->token.cluster);
	return datadir_put(i->s->dir, name,
	    span_of(r->node.mesh_key, CA_MESH_KEY_LEN), 0600, e);
}

/* A voter that nobody reaches may have lost its volume since. */
static bool is_in_pod(struct invitation *i, const struct ca_node *n)
{
	const struct node_status *status;

	return n->member != CA_MEMBER_VOTER || kube_node_is_ready(&i->k) ||
	       (session_status(i->s, &status, NULL) == E_OK &&
		   node_status_member(status, n->id)->reachable.yes);
}

/* The node whose request was approved since this command last ran, or 0. */
static enum code find_approved(
    struct invitation *i, uint64_t *id, struct err *e)
{
	char name[NOTE_SIZE];
	const struct ca_view *v = NULL;
	CLEANUP(buf_free) struct buf key = {0};
	enum code rc;

	*id = 0;
	note_name(name, i->k.config.cluster);
	if (strcmp(i->k.config.cluster, i->token.cluster) != 0 ||
	    !datadir_has(i->s->dir, name))
		return E_OK;
	if ((rc = datadir_get(i->s->dir, name, &key, e)) == E_OK)
		rc = session_trust(i->s, &v, e);
	for (size_t k = 0; rc == E_OK && k < v->nodes_n; k++) {
		const struct ca_node *n = &v->nodes[k];

		if (!n->removed &&
		    span_eq(buf_span(&key),
			span_of(n->mesh_key, CA_MESH_KEY_LEN)) &&
		    is_in_pod(i, n))
			*id = n->id;
	}
	if (*id != 0)
		(void)!datadir_drop(i->s->dir, name, NULL);
	return rc;
}

static enum code through_secret(
    struct invitation *i, struct join_request *r, struct err *e)
{
	enum code rc;

	i->token.for_witness = i->k.config.role == ROLE_WITNESS;
	if ((rc = token_prepare(i->s, &i->token, e)) == E_OK)
		rc = give_token(i, e);
	if (rc == E_OK)
		rc = kube_node_request(&i->k, &i->token.t, r, e);
	if (rc == E_OK)
		rc = invite_check_request(i->s, i->token.cluster, r, e);
	return rc == E_OK ? note_node(i, r, e) : rc;
}

/* A node makes new keys for a new token, and an approval request that waits
 * would then admit keys that are gone.  So the token stays in the Secret, where
 * every operator finds it, until the approved node deletes that. */
static enum code invite(
    struct invitation *i, struct join_request *r, struct err *e)
{
	const struct ca_view *v;
	enum code rc = check_node(&i->k, i->token.cluster, e);

	if (rc != E_OK || (rc = session_seen(i->s, &v, e)) != E_OK)
		return rc;
	if (!token_waits(i->s, &i->token)) {
		rc = through_nodes(i, r, e);
		/* Nobody else is to have that token. */
		return rc == E_OK ? kube_node_forget(&i->k, e) : rc;
	}
	if ((rc = kube_node_token(&i->k, &i->token.had, e)) != E_OK)
		return rc;
	return i->k.request_in_secret ? through_secret(i, r, e)
				      : through_nodes(i, r, e);
}

enum code invite_node(struct session *s, const char *cluster,
    struct join_request *r, uint64_t *approved, struct err *e)
{
	struct invitation i = {.a = s->args,
	    .s = s,
	    .token = {.cluster = cluster, .for_chart = true}};
	enum code rc = kube_node_open(&i.k, s->args, e);

	if (rc == E_OK)
		rc = find_approved(&i, approved, e);
	if (rc == E_OK && *approved == 0)
		rc = invite(&i, r, e);
	if (rc == E_OK && *approved == 0)
		kube_node_warn_host(&i.k, s->err);
	kube_node_close(&i.k);
	join_token_free(&i.token.t);
	join_token_free(&i.token.had);
	return rc;
}

enum code invite_through_secret(struct session *s, const struct kube_node *k,
    struct join_request *r, struct err *e)
{
	struct invitation i = {.a = s->args,
	    .s = s,
	    .k = *k,
	    .token = {.cluster = k->config.cluster, .for_chart = true}};
	enum code rc = check_node(k, i.token.cluster, e);

	if (rc == E_OK && !k->request_in_secret)
		rc = err_set(e, E_UNSUPPORTED,
		    "the chart in context %s is older than 1.2; admit its node "
		    "with quorate issuer approve",
		    k->kubectl.context);
	if (rc == E_OK)
		rc = kube_node_token(&i.k, &i.token.had, e);
	if (rc == E_OK)
		rc = through_secret(&i, r, e);
	join_token_free(&i.token.t);
	join_token_free(&i.token.had);
	return rc;
}

/* ---- A node on this machine ---- */

enum code invite_read_here(
    const char *dir, struct join_request *r, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0}, body = {0};
	json_auto_t *o = NULL;
	enum code rc = datadir_get(dir, DATADIR_JOIN, &text, e);

	if (rc == E_OK)
		rc = json_need_object(buf_span(&text), &o, e);
	if (rc == E_OK)
		rc = json_base64_take(o, "body", &body, e);
	if (rc == E_OK)
		rc = join_request_parse(r, buf_span(&body), e);
	r->level_max = ca_level_max();
	return rc == E_OK ? issuer_keys_check(&r->issuers, r->node.mesh_key, e)
			  : rc;
}

/* An HSM still has the former node's keys, which the log would refuse. */
static enum code name_new_keys(struct config *c, uint64_t former, struct err *e)
{
	CLEANUP(buf_free) struct buf uri = {0};
	enum code rc;

	if (c->issuer_key[0] == '\0')
		return E_OK;
	pkcs11_uri_successor(&uri, c->issuer_key, former);
	if ((rc = buf_check(&uri, e)) == E_OK)
		rc = config_set(c, "issuer_key", (const char *)uri.p, e);
	return rc;
}

enum code invite_here(struct session *s, const char *dir, const char *like,
    uint64_t former, struct join_request *r, struct err *e)
{
	struct datadir old = {0};
	struct new_token n = {0};
	enum code rc = datadir_config(&old, like, e);

	n.cluster = old.config.cluster;
	if (rc == E_OK)
		rc = name_new_keys(&old.config, former, e);
	if (rc == E_OK)
		rc = token_prepare(s, &n, e);
	if (rc == E_OK && !datadir_has(dir, DATADIR_JOIN))
		rc = datadir_join(
		    &(struct datadir_join){
			.servers = (const char *const *)n.t.servers,
			.servers_n = n.t.servers_n,
			.root_sha256 = n.t.root,
			.data_dir = dir,
			.secret = n.t.secret,
			.config = &old.config},
		    e);
	if (rc == E_OK)
		rc = invite_read_here(dir, r, e);
	if (rc == E_OK)
		rc = invite_check_request(s, n.cluster, r, e);
	join_token_free(&n.t);
	datadir_close(&old);
	return rc;
}
