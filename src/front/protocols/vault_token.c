/* vault_token.c -- Vault's logins and tokens.
 *
 * A login leaves nothing behind, so that the next request may go to any node:
 * its token says who came in, and is signed with the API key of the node that
 * saw it, which all nodes know.  Only a token's revocation is logged (ADR 77).
 */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/text_file.h"
#include "ca/apply/logout.h"
#include "ca/apply/standing.h"
#include "ca/apply/upgrade.h"
#include "ca/model/names.h"
#include "front/protocols/vault.h"

#define TOKEN_PREFIX "qv."
/* Longer than the 32 bytes that a client of TLS 1.2 may have that key sign. */
#define TOKEN_CONTEXT "quorate: a token of the door vault, version 1\n"

/* ---- Tokens ---- */

/* What the client was known by is signed too: a token ends with that. */
static enum code token_input(struct buf *out, const struct ca_view *v,
    const json_t *claims, struct span text, struct err *e)
{
	const struct ca_profile *p =
	    ca_view_profile(v, json_text(claims, "profile"));
	const struct ca_client *c =
	    p == NULL ? NULL : ca_profile_client(p, json_text(claims, "sub"));

	if (p == NULL || (p->doors & CA_DOOR_VAULT) == 0 ||
	    (c == NULL &&
		!ca_profile_has_account(v, p, json_text(claims, "cluster"),
		    json_text(claims, "sub"))))
		return err_set(e, E_DENIED,
		    "the role is not a Vault profile that allows this service "
		    "account; see quorate profile set --account");
	buf_printf(out, TOKEN_CONTEXT "%.*s\n", SPAN_ARG(text));
	buf_add_span(out, c != NULL ? c->check : SPAN_EMPTY);
	return buf_check(out, e);
}

/* PREFIX, the claims, a dot, the signature: base64url. */
static enum code token_make(
    struct buf *out, const struct exchange *x, struct err *e)
{
	const struct guest *g = &x->knock->who;
	/* jti keeps two logins of one second apart, to be revoked apart. */
	json_t *claims =
	    json_pack("{s:o, s:o, s:o, s:s, s:i, s:s, s:s, s:s, s:s}", "jti",
		json_u64(random_u64() >> 1), "node",
		json_u64(x->front->ops.id(x->front->ops.ctx)), "exp",
		json_u64(clock_unix_ms() / 1000 + CA_LOGIN_LIFE_S), "profile",
		g->profile, "via", (int)g->via, "sub", g->requester, "cluster",
		g->cluster, "pod", g->pod_name, "uid", g->pod_uid);
	char *text = json_dumps(claims, JSON_COMPACT);
	struct buf input = {0}, sig = {0};
	enum code rc = text == NULL ? err_nomem(e)
				    : token_input(&input, x->view, claims,
					  span_str(text), e);

	if (rc == E_OK)
		rc = pki_sign(&sig, x->front->api_key, buf_span(&input), e);
	if (rc == E_OK) {
		buf_add_str(out, TOKEN_PREFIX);
		base64_encode(out, span_str(text), BASE64_URL);
		buf_add_str(out, ".");
		base64_encode(out, buf_span(&sig), BASE64_URL);
		rc = buf_check(out, e);
	}
	buf_free(&sig);
	buf_free(&input);
	free(text);
	json_decref(claims);
	return rc;
}

static uint64_t number_of(const json_t *o, const char *name)
{
	return (uint64_t)json_integer_value(json_object_get(o, name));
}

/* The caller's; NULL unless a node signed them.  id is their hash, which leaves
 * the signature out: anybody can turn one of ECDSA into another. */
static json_t *token_claims(
    const struct ca_view *v, struct span token, uint8_t id[SHA256_LEN])
{
	struct buf text = {0}, sig = {0}, input = {0};
	const struct ca_node *n;
	json_t *claims = NULL;

	if (base64_decode(
		&text, name_next_part(&token, '.'), BASE64_URL, NULL) == E_OK &&
	    base64_decode(&sig, token, BASE64_URL, NULL) == E_OK)
		claims = json_loadb((const char *)text.p, text.len,
		    JSON_REJECT_DUPLICATES, NULL);
	sha256_of(id, buf_span(&text));
	n = ca_view_node(v, number_of(claims, "node"));
	if (n == NULL || !ca_node_serves(v, n->id) ||
	    token_input(&input, v, claims, buf_span(&text), NULL) != E_OK ||
	    !pki_verify(n->api_spki, buf_span(&input), buf_span(&sig))) {
		json_decref(claims);
		claims = NULL;
	}
	buf_free(&input);
	buf_free(&sig);
	buf_free(&text);
	return claims;
}

static struct span token_shown(const struct exchange *x)
{
	struct span bearer = buf_span(&x->knock->authorization);

	return x->knock->vault_token.len == 0 &&
		       text_is(name_next_part(&bearer, ' '), "Bearer")
		   ? text_trim(bearer)
		   : buf_span(&x->knock->vault_token);
}

static enum code check_clock(const struct exchange *x, struct err *e)
{
	return x->front->ops.clock_off(x->front->ops.ctx)
		   ? err_set(e, E_UNAVAILABLE,
			 "this node's clock is wrong, so it cannot validate "
			 "tokens; try another node")
		   : E_OK;
}

static void take_pod(
    struct guest *g, struct span cluster, struct span name, struct span uid)
{
	span_copy(g->cluster, sizeof(g->cluster), cluster);
	span_copy(g->pod_name, sizeof(g->pod_name), name);
	span_copy(g->pod_uid, sizeof(g->pod_uid), uid);
}

/* A client's secret is a token too, and does not expire. */
enum code vault_token_read(struct exchange *x, struct err *e)
{
	struct span token = token_shown(x);
	struct ca_logout *own;
	json_t *claims;
	enum code rc = vault_open(x, e);

	if (rc != E_OK)
		return rc;
	if (token.len == 0)
		return err_set(
		    e, E_UNAUTH, "the X-Vault-Token header is missing");
	if (!span_skip(&token, TOKEN_PREFIX))
		return knock_by_secret(x, SPAN_EMPTY, token, e);
	if ((rc = check_clock(x, e)) != E_OK)
		return rc;
	own = &vault_call(x)->token;
	claims = token_claims(x->view, token, own->token);
	own->expires_s = number_of(claims, "exp");
	if (own->expires_s > clock_unix_ms() / 1000) {
		knock_as(x, json_text(claims, "profile"),
		    (enum ca_via)number_of(claims, "via"),
		    json_text(claims, "sub"));
		take_pod(&x->knock->who, json_text(claims, "cluster"),
		    json_text(claims, "pod"), json_text(claims, "uid"));
	} else {
		rc = err_set(e, E_UNAUTH, "the Vault token %s: log in again",
		    claims != NULL ? "has expired" : "is not valid");
	}
	json_decref(claims);
	return rc;
}

/* On the node loop's thread. */
static void on_glance(void *arg, const struct ca *ca)
{
	struct exchange *x = arg;

	x->rc = ca != NULL ? ca_logout_check(ca, &vault_call(x)->token, &x->err)
			   : err_set(&x->err, E_UNAVAILABLE, NO_STATE);
	exchange_return(x);
}

static enum code check_not_revoked(struct exchange *x, struct err *e)
{
	(void)e;
	exchange_then(x, vault_call(x)->identified);
	x->front->ops.glance(x->front->ops.ctx, on_glance, x);
	return E_OK;
}

/* Another node may have revoked the token a moment ago, so a quorum is asked.
 */
enum code vault_identify(struct exchange *x, http_handler *next, struct err *e)
{
	enum code rc = vault_token_read(x, e);

	if (rc != E_OK)
		return rc;
	if (vault_call(x)->token.expires_s == 0 ||
	    x->view->level < CA_LEVEL_1_1)
		return next(x, e);
	vault_call(x)->identified = next;
	exchange_then(x, check_not_revoked);
	x->front->ops.glance_wait(x->front->ops.ctx, exchange_confirmed, x);
	return E_OK;
}

/* 0 says that a token does not expire. */
static uint64_t token_left_s(const struct exchange *x)
{
	uint64_t end_s = vault_call(x)->token.expires_s;
	uint64_t now_s = clock_unix_ms() / 1000;

	if (end_s == 0)
		return 0;
	return end_s > now_s ? end_s - now_s : 1;
}

static enum code write_auth(
    struct exchange *x, struct span token, uint64_t left_s, struct err *e)
{
	const char *role = x->knock->who.profile;

	return vault_answer(x, "auth",
	    json_pack("{s:o, s:s, s:[s], s:[s], s:{s:s}, s:o, s:b}",
		"client_token", json_span(token), "accessor", "", "policies",
		role, "token_policies", role, "metadata", "role", role,
		"lease_duration", json_u64(left_s), "renewable", false),
	    e);
}

static enum code write_lookup(struct exchange *x, struct err *e)
{
	const struct guest *g = &x->knock->who;
	uint64_t end_s = vault_call(x)->token.expires_s;

	return vault_answer(x, "data",
	    json_pack("{s:o, s:s, s:s, s:[s], s:o, s:o, s:i, s:b}", "id",
		json_span(token_shown(x)), "accessor", "", "display_name",
		g->requester, "policies", g->profile, "ttl",
		json_u64(token_left_s(x)), "expire_time",
		end_s != 0 ? json_time_s(end_s) : json_null(), "num_uses", 0,
		"renewable", false),
	    e);
}

enum code vault_lookup_self(struct exchange *x, struct err *e)
{
	return vault_identify(x, write_lookup, e);
}

/* Nothing is added: as Vault answers for a token that is at its longest. */
static enum code write_renewed(struct exchange *x, struct err *e)
{
	return write_auth(x, token_shown(x), token_left_s(x), e);
}

enum code vault_renew_self(struct exchange *x, struct err *e)
{
	return vault_identify(x, write_renewed, e);
}

static enum code write_no_content(struct exchange *x, struct err *e)
{
	(void)e;
	x->status = 204;
	return E_OK;
}

/* A token that is revoked already gets 204 too, so a client can retry. */
enum code vault_revoke_self(struct exchange *x, struct err *e)
{
	const struct guest *g = &x->knock->who;
	struct ca_entry en = {.kind = CA_LOGOUT};
	enum code rc = vault_token_read(x, e);

	if (rc != E_OK)
		return rc;
	en.u.logout = vault_call(x)->token;
	if (en.u.logout.expires_s == 0)
		return err_set(e, E_INVAL,
		    "this token is a client's secret, which stays valid until "
		    "an operator runs quorate profile dismiss %s %s",
		    g->profile, g->requester);
	rc = ca_level_check(
	    x->view->level, CA_LEVEL_1_1, "revoking a Vault token", e);
	if (rc != E_OK)
		return rc;
	en.u.logout.profile_name = span_str(g->profile);
	en.u.logout.requester = span_str(g->requester);
	return knock_propose(x, &en, write_no_content, e);
}

/* ---- Logins ---- */

/* SPIRE sends a file as it is, with its line feed. */
static struct span credential(const struct exchange *x, const char *name)
{
	struct span text = json_text(x->knock->json, name);

	text = text_trim(text);
	return text_trim(name_next_part(&text, '\n'));
}

static enum code logged_in(struct exchange *x, struct err *e)
{
	struct buf token = {0};
	enum code rc = check_clock(x, e);

	if (rc == E_OK)
		rc = token_make(&token, x, e);
	if (rc == E_OK)
		rc = write_auth(x, buf_span(&token), CA_LOGIN_LIFE_S, e);
	pki_wipe(&token);
	return rc;
}

enum code vault_login_approle(struct exchange *x, struct err *e)
{
	enum code rc = knock_json(x, e);

	if (rc == E_OK)
		rc = knock_by_secret(x, json_text(x->knock->json, "role_id"),
		    credential(x, "secret_id"), e);
	return rc == E_OK ? logged_in(x, e) : rc;
}

enum code vault_login_cert(struct exchange *x, struct err *e)
{
	enum code rc = knock_json(x, e);

	if (rc == E_OK)
		rc = knock_by_key(x, json_text(x->knock->json, "name"), e);
	return rc == E_OK ? logged_in(x, e) : rc;
}

/* On any thread. */
static void on_reviewed(void *arg, const struct front_found *f)
{
	struct exchange *x = arg;

	if (f->code != E_OK)
		x->rc = err_set(&x->err, f->code, "%s", f->why);
	exchange_return(x);
}

/* Where operators want its API server to be asked about each token. */
static enum code review(struct exchange *x, const struct auth_identity *id,
    struct span audience, struct err *e)
{
	const struct front_neighbour n = {
	    .cluster = ca_view_cluster(x->view, span_str(id->cluster)),
	    .agent_ns = id->ns,
	    .agent_sa = id->sa,
	    .agent_pod = id->pod_name,
	    .agent_uid = id->pod_uid,
	    .token = credential(x, "jwt"),
	    .audiences = &audience,
	    .audiences_n = 1};

	if (n.cluster == NULL || !n.cluster->token_review)
		return logged_in(x, e);
	exchange_then(x, logged_in);
	x->front->ops.neighbour(x->front->ops.ctx, &n, on_reviewed, x);
	return E_OK;
}

enum code vault_login_kubernetes(struct exchange *x, struct err *e)
{
	struct grpc_thread *keys = &x->front->token_keys;
	char audience[sizeof("spiffe://") + CA_TRUST_DOMAIN_MAX];
	const struct ca_cluster *cluster;
	struct auth_identity id;
	enum code rc;

	if ((rc = knock_json(x, e)) != E_OK || (rc = check_clock(x, e)) != E_OK)
		return rc;
	if (grpc_view(keys) == NULL)
		return err_nomem(e);
	snprintf(audience, sizeof(audience), "spiffe://%.*s",
	    SPAN_ARG(x->view->trust_domain));
	rc = auth_token_for(keys->keys, credential(x, "jwt"),
	    span_str(audience), clock_unix_ms() / 1000, &id, e);
	if (rc != E_OK)
		return rc;
	cluster = ca_view_cluster(x->view, span_str(id.cluster));
	if (cluster != NULL && cluster->keys_node != 0 &&
	    !ca_log_grants(x->view, cluster->keys_node, CA_IS_TRUSTED))
		return err_set(e, E_DENIED,
		    "the signing keys of cluster %s come from a suspended node",
		    id.cluster);
	knock_as(x, json_text(x->knock->json, "role"), CA_VIA_TOKEN,
	    span_str(id.uri));
	take_pod(&x->knock->who, span_str(id.cluster), span_str(id.pod_name),
	    span_str(id.pod_uid));
	return review(x, &id, span_str(audience), e);
}
