#include "cli/admission/approve.h"

#include <string.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/change/change.h"
#include "cli/admission/invite.h"
#include "cli/kube/kube_node.h"
#include "cli/issuers/shared_cert.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "cli/session/root_key.h"
#include "cli/admission/tokens.h"
#include "cli/cleanup.h"
#include "cli/session/view.h"
#include "pki/issuer_keys.h"
#include "pki/fit.h"
#include "cli/answers/pending_join.h"

#define LOOK "quorate issuer list"

/* ---- Who waits ---- */

enum code approve_pending(struct session *s, json_t **out, struct err *e)
{
	size_t heard = 0;
	enum code rc = session_keep(s, *out = json_array(), e);

	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < client_servers(s->client); i++) {
		json_auto_t *o = NULL;

		rc = client_get_json_at(s->client, i, "/v1/join", &o, e);
		if (rc == E_OK) {
			heard++;
			pending_join_merge(*out, o);
		}
	}
	return heard == 0 ? rc : E_OK;
}

/* ---- Reading a request ---- */

/* ---- Choosing one ---- */

static enum code read_row(struct session *s, const struct pending_join *row,
    const char *cluster, struct join_request *out, struct err *e)
{
	uint8_t token[SHA256_LEN], mac[SHA256_LEN], secret[JOIN_SECRET_LEN];
	char made_for[64] = "";
	CLEANUP(buf_free) struct buf body = {0};
	enum code rc;

	rc = hex_decode(token, sizeof(token), row->token, e);
	if (rc == E_OK)
		rc = hex_decode(mac, sizeof(mac), row->mac, e);
	if (rc == E_OK)
		rc = base64_decode(&body, span_str(row->body), BASE64_STD, e);
	if (rc == E_OK)
		rc = tokens_find(s, token, secret, made_for, e);
	if (rc == E_NOTFOUND)
		err_set(e, rc,
		    "the node's join token is not in %s/tokens: the "
		    "operator who created the join token must approve the "
		    "node, or give you the join token (--token-file FILE)",
		    s->dir);
	if (rc == E_OK)
		rc = join_request_read(out, buf_span(&body), mac, secret, e);
	if (rc == E_OK && (strcmp(made_for, cluster) != 0 ||
			      !span_eq_str(out->node.cluster, cluster))) {
		join_request_free(out);
		rc = err_set(e, E_DENIED,
		    "the join token was created for cluster %s, but the "
		    "join request names another cluster",
		    made_for);
	}
	if (rc == E_OK)
		tokens_used(s, token);
	sodium_memzero(secret, sizeof(secret));
	return rc;
}

static bool has_joined(const struct ca_view *v, const char *mesh_key)
{
	char hex[2 * CA_MESH_KEY_LEN + 1];

	for (size_t i = 0; i < v->nodes_n; i++) {
		hex_encode(hex, v->nodes[i].mesh_key, CA_MESH_KEY_LEN);
		if (strcmp(hex, mesh_key) == 0)
			return true;
	}
	return false;
}

/* The row to approve: the only one of the cluster, or the one named.  token:
 * the hash of the one that it asks with; NULL: any. */
static enum code choose(const struct cli_args *a, const json_t *pending,
    const struct ca_view *v, const char *token, struct pending_join *out,
    struct err *e)
{
	const char *cluster = a->operands[0], *key = cli_value(a, "--peer-key");
	struct near near = {.word = cluster};
	char hint[NEAR_SIZE];
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(pending); i++) {
		struct pending_join row =
		    pending_join_of(json_array_get(pending, i));

		near_try(&near, row.cluster);
		if (strcmp(row.cluster, cluster) != 0 ||
		    (key != NULL &&
			strncmp(row.mesh_key, key, strlen(key)) != 0) ||
		    (token != NULL && strcmp(row.token, token) != 0) ||
		    has_joined(v, row.mesh_key))
			continue;
		*out = row;
		n++;
	}
	if (n == 0 && near.best != NULL && strcmp(near.best, cluster) != 0)
		return err_set(e, E_NOTFOUND,
		    "no node of cluster %s is waiting for approval%s", cluster,
		    near_hint(&near, hint));
	if (n == 0)
		return err_set(e, E_NOTFOUND,
		    "no node of cluster %s is waiting for approval: check "
		    "that `quorate join` or quorated is running there and "
		    "can reach these servers (`" LOOK
		    "` shows the waiting nodes)",
		    cluster);
	if (n > 1)
		return err_set(e, E_CONFLICT,
		    "%zu nodes of cluster %s are waiting for approval: "
		    "choose one with --peer-key (`" LOOK "` shows them)",
		    n, cluster);
	return E_OK;
}

/* ---- Signing ---- */

static enum code make_issuers(const struct cli_args *a, struct session *s,
    const struct join_request *r, struct issuer_certs *out, struct err *e)
{
	const struct ca_view *v;
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL;
	char what[500];
	enum code rc;

	snprintf(what, sizeof(what),
	    "up to five years of issuer certificates for cluster %.*s, node "
	    "%llu at %.*s",
	    (int)r->node.cluster.len, (const char *)r->node.cluster.p,
	    (unsigned long long)r->node.id, (int)r->node.mesh_address.len,
	    (const char *)r->node.mesh_address.p);
	rc = root_key_open(a, s, what, &key, e);
	if (rc == E_OK)
		rc = session_seen(s, &v, e);
	if (rc == E_OK) {
		struct issuer_plan plan =
		    issuer_plan_of(v, r->node.cluster, clock_unix_ms() / 1000);

		plan.root_key = key;
		rc = issuer_certs_make(out, &plan, &r->issuers, e);
	}
	return rc;
}

/* A node outside the name constraints would never get its API certificate. */
enum code approve_check_addresses(
    FILE *f, const struct ca_view *v, const struct ca_node *n, struct err *e)
{
	struct pki_path path;

	shared_cert_warn(f, v, n);
	pki_fit_path_of(&path, v, false);
	return pki_fit_node(&path, n, e);
}

enum code approve_stage(const struct cli_args *a, struct session *s,
    struct join_request *r, struct err *e)
{
	struct ca_admin *c = s->change->commands;
	struct issuer_certs certs = {0};
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK ||
	    (rc = approve_check_addresses(s->err, v, &r->node, e)) != E_OK ||
	    (rc = session_trust(s, &v, e)) != E_OK)
		return rc;
	r->node.id = view_next_node(v);
	c[0].kind = CA_ADMIN_SET_NODE;
	c[0].u.set_node = r->node;
	if (r->node.has_issuer && !cli_flag(a, "--sign-later"))
		rc = make_issuers(a, s, r, &certs, e);
	for (size_t i = 0; i < certs.n; i++) {
		c[i + 1].kind = CA_ADMIN_ADD_ISSUER;
		c[i + 1].u.add_issuer.cert = buf_span(&certs.der[i]);
		c[i + 1].u.add_issuer.node = r->node.id;
	}
	if (rc == E_OK)
		rc = session_stage(s, c, 1 + certs.n, LOOK, NULL, e);
	issuer_certs_free(&certs);
	return rc;
}

enum code approve_request(const struct cli_args *a, struct session *s,
    struct join_request *r, struct err *e)
{
	enum code rc = approve_stage(a, s, r, e);

	return rc == E_OK ? session_settle(s, e) : rc;
}

/* issuer: the key id of its first one; NULL: it has none yet. */
static enum code print_approved(struct cli_args *a, const struct ca_node *n,
    const uint8_t *issuer, struct err *e)
{
	bool later = n->has_issuer && issuer == NULL;
	char key[2 * CA_KEY_ID_LEN + 1] = "";

	if (issuer != NULL)
		hex_encode(key, issuer, CA_KEY_ID_LEN);
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I, s:s, s:s, s:b}", "id",
		    (json_int_t)n->id, "cluster", a->operands[0], "issuer", key,
		    "witness", !n->has_issuer);
	fprintf(a->out, "Node %llu of cluster %s (%.*s) is approved%s%s.\n",
	    (unsigned long long)n->id, a->operands[0], (int)n->mesh_address.len,
	    (const char *)n->mesh_address.p,
	    later           ? ""
	    : n->has_issuer ? "; its issuer is "
			    : " as a witness node",
	    key);
	fprintf(a->out, "It votes once it has caught up%s: quorate status\n",
	    later
		? ", and issues once an operator with the root key has signed "
		  "its issuer (quorate issuer rotate)"
	    : n->has_issuer ? ", and issues after its issuer's settle time"
			    : "");
	return E_OK;
}

static enum code print_submitted(
    struct cli_args *a, const struct join_request *r, struct err *e)
{
	uint8_t key_id[CA_KEY_ID_LEN];
	bool has =
	    r->node.has_issuer && !cli_flag(a, "--sign-later") &&
	    pki_key_id(ca_issuer_spki(&r->issuers, 0), key_id, NULL) == E_OK;

	return print_approved(a, &r->node, has ? key_id : NULL, e);
}

static enum code print_member(
    struct cli_args *a, struct session *s, uint64_t id, struct err *e)
{
	const struct ca_issuer *first = NULL;
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == id &&
		    (first == NULL ||
			v->issuers[i].not_before_s < first->not_before_s))
			first = &v->issuers[i];
	return print_approved(
	    a, ca_view_node(v, id), first != NULL ? first->key_id : NULL, e);
}

enum code approve_find(const struct cli_args *a, struct session *s,
    const char *token, struct join_request *out, struct err *e)
{
	struct pending_join row = {0};
	const struct ca_view *v;
	json_t *pending;
	enum code rc = session_trust(s, &v, e);

	if (rc == E_OK)
		rc = approve_pending(s, &pending, e);
	if (rc == E_OK)
		rc = choose(a, pending, v, token, &row, e);
	return rc == E_OK ? read_row(s, &row, a->operands[0], out, e) : rc;
}

enum code approve_run(struct cli_args *a, struct err *e)
{
	const char *token = cli_value(a, "--token-file");
	CLEANUP(join_request_free) struct join_request r = {0};
	uint64_t approved = 0;
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc == E_OK && token != NULL)
		rc = tokens_take(s, token, e);
	if (rc == E_OK)
		rc = kube_node_is_meant(a)
			 ? invite_node(s, a->operands[0], &r, &approved, e)
			 : approve_find(a, s, NULL, &r, e);
	if (rc == E_OK && approved != 0)
		rc = print_member(a, s, approved, e);
	else if (rc == E_OK && (rc = approve_request(a, s, &r, e)) == E_OK)
		rc = print_submitted(a, &r, e);
	return rc;
}
