/* vault.c -- as much of Vault's HTTP API as cert-manager and SPIRE use
 * (docs/protocols/vault.md).  A role is a profile.
 *
 * A login leaves nothing behind, so that the next request may go to any node:
 * its token says who came in, and is signed with the API key of the node that
 * saw it, which all nodes know. */
#include <string.h>

#include "base/clock.h"
#include "base/network.h"
#include "base/text.h"
#include "base/values.h"
#include "ca/model/names.h"
#include "front/core/asked.h"
#include "front/core/door.h"

#define TOKEN_LIFE_S 600
#define TOKEN_PREFIX "qv."
/* Longer than the 32 bytes that a client of TLS 1.2 may have that key sign. */
#define TOKEN_CONTEXT "quorate: a token of the door vault, version 1\n"

/* Vault has no 401. */
static void write_error(struct exchange *x, const char *why)
{
	if (x->rc == E_UNAUTH)
		x->status = 403;
	if (json_finish(x,
		json_pack("{s:[o]}", "errors", json_span(span_str(why))),
		NULL) != E_OK)
		buf_clear(&x->out);
}

static enum code health(struct exchange *x, struct err *e)
{
	enum code rc = knock_ready(x, e);

	if (rc != E_OK)
		return rc;
	return json_finish(x,
	    json_pack("{s:b, s:b, s:b}", "initialized", true, "sealed", false,
		"standby", false),
	    e);
}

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
	json_t *claims = json_pack("{s:o, s:o, s:s, s:i, s:s, s:s, s:s, s:s}",
	    "node", json_u64(x->front->ops.id(x->front->ops.ctx)), "exp",
	    json_u64(clock_unix_ms() / 1000 + TOKEN_LIFE_S), "profile",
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

/* The caller's; NULL unless a node signed them. */
static json_t *token_claims(const struct ca_view *v, struct span token)
{
	struct buf text = {0}, sig = {0}, input = {0};
	const struct ca_node *n;
	json_t *claims = NULL;

	if (base64_decode(
		&text, name_next_part(&token, '.'), BASE64_URL, NULL) == E_OK &&
	    base64_decode(&sig, token, BASE64_URL, NULL) == E_OK)
		claims = json_loadb((const char *)text.p, text.len,
		    JSON_REJECT_DUPLICATES, NULL);
	n = ca_view_node(v, number_of(claims, "node"));
	if (!ca_node_has_doors(n) ||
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

	return x->knock->vault_token.len == 0 && span_skip(&bearer, "Bearer ")
		   ? bearer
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

/* A client's secret is a token too, without an end: *left_s is 0. */
static enum code identify(struct exchange *x, uint64_t *left_s, struct err *e)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	struct span token = token_shown(x);
	json_t *claims;
	enum code rc;

	*left_s = 0;
	if (token.len == 0)
		return err_set(
		    e, E_UNAUTH, "the X-Vault-Token header is missing");
	if (!span_skip(&token, TOKEN_PREFIX))
		return knock_by_secret(x, SPAN_EMPTY, token, e);
	if ((rc = check_clock(x, e)) != E_OK)
		return rc;
	claims = token_claims(x->view, token);
	if (number_of(claims, "exp") > now_s) {
		*left_s = number_of(claims, "exp") - now_s;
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

static enum code write_auth(
    struct exchange *x, struct span token, uint64_t left_s, struct err *e)
{
	return json_finish(x,
	    json_pack("{s:{s:o, s:[s], s:o, s:b}}", "auth", "client_token",
		json_span(token), "policies", x->knock->who.profile,
		"lease_duration", json_u64(left_s), "renewable", false),
	    e);
}

static enum code token_lookup(struct exchange *x, struct err *e)
{
	const struct guest *g = &x->knock->who;
	uint64_t left_s;
	enum code rc = identify(x, &left_s, e);

	if (rc != E_OK)
		return rc;
	return json_finish(x,
	    json_pack("{s:{s:o, s:s, s:[s], s:o, s:b}}", "data", "id",
		json_span(token_shown(x)), "display_name", g->requester,
		"policies", g->profile, "ttl", json_u64(left_s), "renewable",
		false),
	    e);
}

/* Nothing is added: as Vault answers for a token that is at its longest. */
static enum code token_renew(struct exchange *x, struct err *e)
{
	uint64_t left_s;
	enum code rc = identify(x, &left_s, e);

	return rc == E_OK ? write_auth(x, token_shown(x), left_s, e) : rc;
}

/* ---- Logins ---- */

/* SPIRE sends a file as it is, with its line feed. */
static struct span credential(const struct exchange *x, const char *name)
{
	struct span text = json_text(x->knock->json, name);

	return name_next_part(&text, '\n');
}

static enum code logged_in(struct exchange *x, struct err *e)
{
	struct buf token = {0};
	enum code rc = check_clock(x, e);

	if (rc == E_OK)
		rc = token_make(&token, x, e);
	if (rc == E_OK)
		rc = write_auth(x, buf_span(&token), TOKEN_LIFE_S, e);
	pki_wipe(&token);
	return rc;
}

static enum code login_approle(struct exchange *x, struct err *e)
{
	enum code rc = knock_json(x, e);

	if (rc == E_OK)
		rc = knock_by_secret(x, json_text(x->knock->json, "role_id"),
		    credential(x, "secret_id"), e);
	return rc == E_OK ? logged_in(x, e) : rc;
}

static enum code login_cert(struct exchange *x, struct err *e)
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

static enum code login_kubernetes(struct exchange *x, struct err *e)
{
	struct grpc_thread *keys = &x->front->token_keys;
	char audience[sizeof("spiffe://") + CA_TRUST_DOMAIN_MAX];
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
	knock_as(x, json_text(x->knock->json, "role"), CA_VIA_TOKEN,
	    span_str(id.uri));
	take_pod(&x->knock->who, span_str(id.cluster), span_str(id.pod_name),
	    span_str(id.pod_uid));
	return review(x, &id, span_str(audience), e);
}

/* ---- Certificates ---- */

/* Seconds, or as Go writes it: 2160h0m0s. */
static enum code read_ttl(const json_t *v, uint64_t *out_s, struct err *e)
{
	struct span text = span_of(json_string_value(v), json_string_length(v));
	uint64_t ms = 0;
	bool ok =
	    v == NULL || json_is_null(v) ||
	    (json_is_integer(v) && json_integer_value(v) >= 0) ||
	    (json_is_string(v) && (text.len == 0 || duration_read(text, &ms)));

	*out_s = (uint64_t)json_integer_value(v) + (ms + 999) / 1000;
	return ok ? E_OK
		  : err_set(e, E_INVAL,
			"ttl must be a number of seconds or a duration such as "
			"24h "
			"or 1h30m");
}

/* Vault's parameters for subject fields take a list, or commas. */
static enum code add_fields(struct pki_csr *csr, const json_t *o,
    const char *name, enum subject_type t, struct err *e)
{
	const json_t *v = json_object_get(o, name);
	struct span text = json_text(o, name);
	enum code rc = E_OK;

	if (v != NULL && !json_is_null(v) && !json_is_string(v) &&
	    !json_is_array(v))
		rc = err_set(e, E_INVAL, "expected a string or a list");
	while (rc == E_OK && text.len > 0) {
		(void)span_skip(&text, " ");
		rc = asked_add_field(csr, t, name_next_part(&text, ','), e);
	}
	for (size_t i = 0; rc == E_OK && i < json_array_size(v); i++)
		rc = asked_add_field(csr, t,
		    span_of(json_string_value(json_array_get(v, i)),
			json_string_length(json_array_get(v, i))),
		    e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", name);
}

/* For a strict profile: no parameter that shapes a certificate is ignored. */
static enum code add_subject(
    struct pki_csr *csr, const json_t *o, struct err *e)
{
	static const char *const fields[] = {[SUBJECT_C] = "country",
	    [SUBJECT_ST] = "province",
	    [SUBJECT_L] = "locality",
	    [SUBJECT_O] = "organization",
	    [SUBJECT_OU] = "ou"};
	static const char *const refused[] = {"street_address", "postal_code",
	    "serial_number", "user_ids", "key_usage", "ext_key_usage",
	    "ext_key_usage_oids"};
	struct span name = json_text(o, "common_name");
	enum code rc = E_OK;

	for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
		if (json_text(o, refused[i]).len > 0 ||
		    json_array_size(json_object_get(o, refused[i])) > 0)
			return err_set(e, E_INVAL, "%s is not supported%s",
			    refused[i],
			    strstr(refused[i], "usage") != NULL
				? "; put the usages into the CSR"
				: "");
	if (name.len > 0 && csr->common_name.len == 0)
		rc = asked_add_field(csr, SUBJECT_CN, name, e);
	else if (name.len > 0 && !span_eq(name, buf_span(&csr->common_name)))
		rc = err_set(e, E_INVAL,
		    "common_name differs from the common name of the CSR");
	for (enum subject_type t = 0; rc == E_OK && t <= SUBJECT_OU; t++)
		rc = add_fields(csr, o, fields[t], t, e);
	return rc;
}

/* Host names and email addresses. */
static void add_alt_names(struct pki_csr *csr, struct span list)
{
	while (list.len > 0) {
		struct span name = name_next_part(&list, ',');

		(void)span_skip(&name, " ");
		if (name.len > 0 && memchr(name.p, '@', name.len) != NULL) {
			pki_csr_add_email(csr, name);
		} else if (name.len > 0) {
			buf_add_str(&csr->dns, csr->dns.len > 0 ? "," : "");
			buf_add_span(&csr->dns, name);
		}
	}
}

/* Names may stand beside the CSR, with commas between them. */
static enum code add_names(struct pki_csr *csr, const json_t *o, struct err *e)
{
	struct span uri = json_text(o, "uri_sans");
	struct span ips = json_text(o, "ip_sans"), ip;
	uint8_t octets[16];

	if (csr->common_name.len == 0)
		buf_add_span(&csr->common_name, json_text(o, "common_name"));
	add_alt_names(csr, json_text(o, "alt_names"));
	if (csr->uri.len == 0)
		buf_add_span(&csr->uri, uri);
	csr->many_uris |= uri.len > 0 && !span_eq(uri, buf_span(&csr->uri));
	if (json_text(o, "other_sans").len > 0)
		pki_csr_add_other(csr, "other_sans");
	while (ips.len > 0) {
		if ((ip = address_octets(name_next_part(&ips, ','), octets))
			.len == 0)
			return err_set(e, E_INVAL,
			    "ip_sans contains an invalid IP address");
		pki_csr_add_ip(csr, ip);
	}
	return csr->common_name.failed || csr->dns.failed || csr->uri.failed ||
		       csr->ip.failed || csr->emails.failed
		   ? err_nomem(e)
		   : E_OK;
}

/* What is not understood would be left out in silence. */
static enum code check_fields(const json_t *o, struct err *e)
{
	static const char *const texts[] = {"common_name", "alt_names",
	    "ip_sans", "uri_sans", "other_sans", "format", "not_after"};
	struct span format = json_text(o, "format");

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		const json_t *v = json_object_get(o, texts[i]);

		if (v != NULL && !json_is_null(v) && !json_is_string(v))
			return err_set(e, E_INVAL,
			    "%s must be a string; separate several values with "
			    "commas",
			    texts[i]);
	}
	if (json_text(o, "not_after").len > 0)
		return err_set(
		    e, E_INVAL, "not_after is not supported; use ttl");
	if (format.len > 0 && !span_eq_str(format, "pem"))
		return err_set(e, E_INVAL, "only the format pem is supported");
	return E_OK;
}

/* Without its last line feed. */
static json_t *pem_json(struct span der)
{
	struct buf pem = {0};
	json_t *text = NULL;

	if (pki_pem_add(&pem, "CERTIFICATE", der, NULL) == E_OK)
		text = json_span(span_of(pem.p, pem.len - 1));
	buf_free(&pem);
	return text;
}

static enum code write_certificate(struct exchange *x, struct err *e)
{
	const struct knock *k = x->knock;
	char serial[3 * CA_SERIAL_LEN];
	json_t *chain = json_array();
	struct pki_chain above =
	    pki_chain_to_anchor(x->view, buf_span(&k->issuer_cert));

	for (size_t i = 0; i < CA_SERIAL_LEN; i++) {
		hex_encode(serial + 3 * i, &k->issue.serial[i], 1);
		serial[3 * i + 2] = i + 1 < CA_SERIAL_LEN ? ':' : '\0';
	}
	for (size_t i = 0; i < above.n; i++)
		x->out.failed |=
		    json_array_append_new(chain, pem_json(above.certs[i])) != 0;
	return json_finish(x,
	    json_pack("{s:{s:o, s:o, s:o, s:s, s:o}}", "data", "certificate",
		pem_json(buf_span(&k->cert)), "issuing_ca", pem_json(above.certs[0]),
		"ca_chain", chain, "serial_number", serial, "expiration",
		json_u64(k->issue.not_after_s)),
	    e);
}

/* The path names a role, or a CA is asked for. */
static enum code sign(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	const struct ca_profile *p;
	uint64_t left_s, ttl_s;
	enum code rc = identify(x, &left_s, e);

	k->asks = true;
	if (rc == E_OK && x->rest[0] != '\0' &&
	    strcmp(x->rest, k->who.profile) != 0)
		return err_set(e, E_DENIED,
		    "the Vault token is valid only for pki/sign/%s",
		    k->who.profile);
	if (rc != E_OK || (rc = knock_json(x, e)) != E_OK ||
	    (rc = check_fields(k->json, e)) != E_OK ||
	    (rc = read_ttl(json_object_get(k->json, "ttl"), &ttl_s, e)) != E_OK)
		return rc;
	if ((rc = pki_csr_parse(json_text(k->json, "csr"), &k->csr, e)) != E_OK)
		return err_wrap(e, rc, "csr");
	if (x->rest[0] == '\0')
		k->csr.usages = CA_USAGE_CA;
	p = ca_view_profile(x->view, span_str(k->who.profile));
	if (p != NULL && p->strict &&
	    (rc = add_subject(&k->csr, k->json, e)) != E_OK)
		return rc;
	if ((rc = add_names(&k->csr, k->json, e)) != E_OK ||
	    (rc = knock_ask(x, e)) != E_OK)
		return rc;
	return knock_issue(x, ttl_s, write_certificate);
}

static enum code write_revoked(struct exchange *x, struct err *e)
{
	return json_finish(x,
	    json_pack("{s:{s:s, s:o}}", "data", "state", "revoked",
		"revocation_time", json_u64(clock_unix_ms() / 1000)),
	    e);
}

static enum code revoke_serial(struct exchange *x, struct err *e)
{
	uint64_t left_s;
	enum code rc = identify(x, &left_s, e);

	if (rc != E_OK || (rc = knock_json(x, e)) != E_OK ||
	    (rc = knock_serial(
		 x, json_text(x->knock->json, "serial_number"), e)) != E_OK)
		return rc;
	return knock_withdraw(x, CA_REASON_UNSPECIFIED, write_revoked, e);
}

static enum code no_keys(struct exchange *x, struct err *e)
{
	(void)x;
	return err_set(e, E_INVAL,
	    "quorate generates no private keys: make a key and a CSR, and send "
	    "that to pki/sign/ROLE");
}

static const struct route routes[] = {
    {HTTP1_GET, "/v1/sys/health", 0, 0, health},
    {HTTP1_POST, "/v1/auth/kubernetes/login", ROUTE_PUT, 0, login_kubernetes},
    {HTTP1_POST, "/v1/auth/approle/login", ROUTE_PUT, 0, login_approle},
    {HTTP1_POST, "/v1/auth/cert/login", ROUTE_PUT, 0, login_cert},
    {HTTP1_GET, "/v1/auth/token/lookup-self", 0, 0, token_lookup},
    {HTTP1_POST, "/v1/auth/token/renew-self", ROUTE_PUT, 0, token_renew},
    {HTTP1_POST, "/v1/pki/sign/*", ROUTE_PUT, 0, sign},
    {HTTP1_POST, "/v1/pki/issue/*", ROUTE_PUT, 0, no_keys},
    {HTTP1_POST, "/v1/pki/root/sign-intermediate", ROUTE_PUT, 0, sign},
    {HTTP1_POST, "/v1/pki/revoke", ROUTE_PUT, 0, revoke_serial},
};

/* Vault's Go client takes a 404 for a secret, unless it has `errors`. */
static bool owns(const struct http1_request *r)
{
	struct span path = r->path;

	return r->vault_token.len > 0 || span_skip(&path, "/v1/pki") ||
	       span_skip(&path, "/v1/auth/") || span_skip(&path, "/v1/sys/");
}

const struct door door_vault = {.id = CA_DOOR_VAULT,
    .routes = routes,
    .routes_n = sizeof(routes) / sizeof(routes[0]),
    .owns = owns,
    .write_error = write_error};
