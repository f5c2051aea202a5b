#include "datadir/internal.h"
#include "datadir/join.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>
#include <sodium.h>

#include "base/fs.h"
#include "base/text.h"
#include "datadir/heir.h"
#include "json/join_request.h"

/* ---- Joining ---- */

static json_t *json_strings(const char *const *v, size_t n)
{
	json_t *a = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(a, json_string(v[i]));
	return json_array_size(a) == n ? a : NULL;
}

/* Takes obj. */
static enum code dump(struct buf *out, json_t *obj, struct err *e)
{
	char *text = json_failed(obj) ? NULL : json_dumps(obj, JSON_INDENT(1));
	bool done = text != NULL && buf_add_str(out, text);

	free(text);
	json_decref(obj);
	return done ? E_OK : err_nomem(e);
}

static enum code api_csr(const struct config *c, const struct node_keys *k,
    struct buf *pem, struct err *e)
{
	struct span dns[CA_LIST_MAX];
	uint8_t ip[16];
	size_t n = 0;

	for (size_t i = 0; i < c->api_addresses.n; i++) {
		const char *a = c->api_addresses.v[i];

		if (inet_pton(AF_INET, a, ip) != 1 &&
		    inet_pton(AF_INET6, a, ip) != 1)
			dns[n++] = span_str(a);
	}
	return pki_csr_make(pem, k->api, SPAN_EMPTY, dns, n, e);
}

/* The text that the MAC covers (docs/reference/http-api.md, "Joining").  heir:
 * NULL unless it needs a lost node's keys. */
static enum code join_body(struct buf *out, const struct config *c,
    const struct node_keys *k, const struct key_source *heir, struct err *e)
{
	bool witness = c->role == ROLE_WITNESS;
	static const struct ca_issuer_keys none;
	json_t *o;
	struct buf csr;
	enum code rc;

	buf_init(&csr);
	rc = api_csr(c, k, &csr, e);
	if (rc == E_OK) {
		o = json_object();
		json_set(o, "cluster", json_string(c->cluster));
		json_set(o, "mesh_key", json_hex(k->mesh_public, 32));
		json_set(o, "mesh_address", json_string(c->mesh_address));
		json_set(o, "api_addresses",
		    json_strings((const char *const *)c->api_addresses.v,
			c->api_addresses.n));
		json_set(o, "api_port", json_u64(c->port_https));
		json_set(o, "api_csr", json_span(buf_span(&csr)));
		json_set(o, "api_spki", json_base64(buf_span(&k->api_spki)));
		json_set(
		    o, "log_key", json_hex(k->log_key, sizeof(k->log_key)));
		json_set(o, "issuers",
		    json_issuer_keys(witness ? &none : &k->issuers));
		if (heir != NULL)
			json_set(o, "restore", json_key_source(heir));
		rc = dump(out, o, e);
	}
	buf_free(&csr);
	return rc;
}

enum code datadir_member_request(
    struct datadir *p, const struct ca_node *self, struct err *e)
{
	static const uint8_t none[SHA256_LEN];
	struct node_keys k = {0};
	struct buf body = {0};
	enum code rc;

	if (p->join_request.len > 0)
		return E_OK;
	memcpy(k.mesh_public, self->mesh_key, sizeof(self->mesh_key));
	memcpy(k.log_key, self->log_key, sizeof(k.log_key));
	if ((rc = pki_key_from_pem(buf_span(&p->api_key), &k.api, e)) == E_OK &&
	    (rc = pki_key_spki(&k.api_spki, k.api, e)) == E_OK &&
	    (rc = join_body(&body, &p->config, &k, NULL, e)) == E_OK) {
		json_t *o = json_object();

		json_set(o, "auth", json_hex(none, sizeof(none)));
		json_set(o, "mac", json_hex(none, sizeof(none)));
		json_set(o, "body", json_base64(buf_span(&body)));
		json_set(o, "level", json_u64(ca_level_max()));
		rc = dump(&p->join_request, o, e);
	}
	buf_free(&body);
	datadir_keys_free(&k);
	return rc;
}

static void join_auth_of(
    uint8_t out[SHA256_LEN], const uint8_t secret[DATADIR_SECRET_LEN])
{
	static const char what[] = "quorate join auth";

	crypto_auth_hmacsha256(
	    out, (const uint8_t *)what, sizeof(what) - 1, secret);
}

/* join.json: the request, ready to be posted, and to whom. */
static enum code join_file(struct buf *out, const struct datadir_join *p,
    struct span body, struct err *e)
{
	uint8_t auth[SHA256_LEN], mac[crypto_auth_hmacsha256_BYTES];
	json_t *o = json_object();

	join_auth_of(auth, p->secret);
	crypto_auth_hmacsha256(mac, body.p, body.len, p->secret);
	json_set(o, "servers", json_strings(p->servers, p->servers_n));
	json_set(o, "root", json_hex(p->root_sha256, SHA256_LEN));
	json_set(o, "trust_domain", json_string(p->config->trust_domain));
	json_set(o, "cluster", json_string(p->config->cluster));
	json_set(o, "auth", json_hex(auth, sizeof(auth)));
	json_set(o, "body", json_base64(body));
	json_set(o, "mac", json_hex(mac, sizeof(mac)));
	return dump(out, o, e);
}

static enum code join_stage(
    const struct datadir_join *p, const char *dir, struct err *e)
{
	const struct config *c = p->config;
	struct node_keys *k = calloc(1, sizeof(*k));
	bool inherits = p->restores != NULL && c->role != ROLE_WITNESS;
	struct key_source source = {0};
	struct buf body, file;
	enum code rc;

	if (k == NULL)
		return err_nomem(e);
	buf_init(&body);
	buf_init(&file);
	rc = datadir_keys_make(k, dir, c, p->root_sha256, p->restores, e);
	if (rc == E_OK && inherits)
		rc = heir_mark(dir, c, &source, e);
	if (rc == E_OK)
		rc = join_body(&body, c, k, inherits ? &source : NULL, e);
	if (rc == E_OK)
		rc = join_file(&file, p, buf_span(&body), e);
	if (rc == E_OK)
		rc = datadir_put(dir, DATADIR_JOIN, buf_span(&file), 0600, e);
	if (rc == E_OK)
		rc = datadir_config_put(c, dir, e);
	buf_free(&body);
	buf_free(&file);
	datadir_keys_free(k);
	free(k);
	return rc;
}

enum code datadir_join(const struct datadir_join *p, struct err *e)
{
	char dir[PATH_MAX] = "";
	enum code rc = datadir_must_be_free(p->data_dir, e);

	if (rc == E_OK)
		rc = datadir_stage_begin(dir, p->data_dir, DATADIR_NODE, e);
	if (rc == E_OK)
		rc = join_stage(p, dir, e);
	if (rc == E_OK)
		rc = datadir_stage_end(dir, p->data_dir, e);
	datadir_remove(dir);
	return rc;
}

static void put_text(char *out, size_t size, const json_t *o)
{
	const char *s = json_string_value(o);

	snprintf(out, size, "%s", s != NULL ? s : "");
}

enum code datadir_joined(
    const char *dir, struct datadir_joined *out, struct err *e)
{
	struct buf text = {0}, inner = {0};
	json_t *o = NULL, *body = NULL;
	enum code rc = datadir_get(dir, DATADIR_JOIN, &text, e);

	*out = (struct datadir_joined){0};
	if (rc == E_OK)
		rc = json_need_object(buf_span(&text), &o, e);
	if (rc == E_OK)
		rc = json_base64_take(o, "body", &inner, e);
	if (rc == E_OK)
		rc = json_need_object(buf_span(&inner), &body, e);
	put_text(out->trust_domain, sizeof(out->trust_domain),
	    json_object_get(o, "trust_domain"));
	put_text(
	    out->cluster, sizeof(out->cluster), json_object_get(o, "cluster"));
	put_text(out->mesh_address, sizeof(out->mesh_address),
	    json_object_get(body, "mesh_address"));
	put_text(out->host, sizeof(out->host),
	    json_array_get(json_object_get(body, "api_addresses"), 0));
	out->port_https =
	    (uint16_t)json_integer_value(json_object_get(body, "api_port"));
	json_decref(body);
	json_decref(o);
	buf_free(&inner);
	buf_free(&text);
	return rc;
}

bool datadir_is_approved(const char *dir)
{
	return datadir_has(dir, DATADIR_ID);
}

enum code datadir_asks_with(
    const char *dir, const uint8_t secret[DATADIR_SECRET_LEN], struct err *e)
{
	uint8_t auth[SHA256_LEN], had[SHA256_LEN] = {0};
	struct buf text = {0};
	json_t *o = NULL;
	enum code rc = datadir_get(dir, DATADIR_JOIN, &text, e);

	join_auth_of(auth, secret);
	if (rc == E_OK &&
	    ((rc = json_need_object(buf_span(&text), &o, e)) != E_OK ||
		(rc = json_need_hex(o, "auth", had, sizeof(had), e)) != E_OK))
		err_wrap(e, rc, "%s/" DATADIR_JOIN " is damaged", dir);
	if (rc == E_NOTFOUND ||
	    (rc == E_OK && memcmp(auth, had, sizeof(had)) != 0))
		rc = err_set(
		    e, E_STALE, "the operator has replaced the join token");
	json_decref(o);
	buf_free(&text);
	return rc;
}

/* ---- After the approval ---- */

/* The node with our mesh key, as an operator signed it for our root; NULL. */
static const struct ca_node *find_self(
    const struct datadir *p, const struct ca_view *v, struct err *e)
{
	if (!ca_view_had_root(v, p->root_sha256)) {
		err_set(e, E_DENIED,
		    "the server's root is not the one in the join token");
		return NULL;
	}
	if (!span_eq_str(v->trust_domain, p->config.trust_domain)) {
		err_set(
		    e, E_DENIED, "the server belongs to another trust domain");
		return NULL;
	}
	for (size_t i = 0; i < v->nodes_n; i++)
		if (memcmp(v->nodes[i].mesh_key, p->mesh_public,
			CA_MESH_KEY_LEN) == 0)
			return &v->nodes[i];
	err_set(e, E_DENIED, "no operator has approved this node");
	return NULL;
}

enum code datadir_api_cert(const char *dir, struct span pem, struct err *e)
{
	return datadir_put(dir, DATADIR_API_CERT, pem, 0644, e);
}

/* Of a trust domain whose first node this is. */
static enum code begin_log(const struct datadir *p, const char *dir,
    const struct ca_view *v, struct err *e)
{
	static const char *const left[] = {"node/raft", "node/state"};
	char path[PATH_MAX];
	enum code rc = E_OK;

	for (size_t i = 0; i < 2 && rc == E_OK; i++) { /* by a crash */
		rc = fs_join(path, sizeof(path), dir, left[i], e);
		if (rc == E_OK)
			datadir_remove(path);
	}
	return rc == E_OK ? datadir_log_begin(
				dir, &p->config, v->genesis_raw, v->level, e)
			  : rc;
}

static enum code keep_approved(struct datadir *p, const char *dir,
    const struct ca_view *v, struct span api_cert, struct err *e)
{
	const struct ca_node *self = find_self(p, v, e);
	struct buf root;
	enum code rc;

	if (self == NULL)
		return E_DENIED;
	buf_init(&root);
	rc = pki_pem_add(&root, "CERTIFICATE", v->root_cert, e);
	if (rc == E_OK)
		rc = datadir_put(dir, DATADIR_ROOT, buf_span(&root), 0644, e);
	if (rc == E_OK)
		rc = datadir_put(dir, DATADIR_GENESIS, v->genesis_raw, 0644, e);
	if (rc == E_OK)
		rc = datadir_peers(dir, v, e);
	if (rc == E_OK && api_cert.len > 0)
		rc = datadir_api_cert(dir, api_cert, e);
	if (rc == E_OK && p->servers.n == 0)
		rc = begin_log(p, dir, v, e);
	/* Last: a crash before it leaves a node that still joins, and asks
	 * again. */
	if (rc == E_OK)
		rc = datadir_id_put(self->id, dir, e);
	buf_free(&root);
	return rc == E_OK ? datadir_read(p, dir, e) : rc;
}

static enum code replay(struct datadir *p, const char *dir,
    const struct datadir_approved *a, struct err *e)
{
	json_t *list =
	    json_loadb((const char *)a->trust.p, a->trust.len, 0, NULL);
	struct ca_replay *r;
	const struct ca_view *v;
	enum code rc = ca_replay_open(&r, pki_ca_crypto(), e);

	if (rc == E_OK)
		rc = json_trust_take(r, list, e);
	if (rc == E_OK && (rc = ca_replay_view(r, &v, e)) == E_NOTFOUND)
		rc = err_set(e, E_DENIED, "the server sent no Genesis");
	if (rc == E_OK)
		rc = keep_approved(p, dir, v, a->api_cert, e);
	ca_replay_close(r);
	json_decref(list);
	return rc;
}

enum code datadir_approve(struct datadir *p, const char *dir,
    const struct datadir_approved *a, struct err *e)
{
	/* The command and the node may both have asked. */
	enum code rc = datadir_read(p, dir, e);

	if (rc == E_OK && p->id == 0)
		rc = replay(p, dir, a, e);
	return rc == E_OK ? E_OK : err_wrap(e, rc, "saving the join response");
}
