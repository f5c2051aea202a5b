/* init.c -- a new trust domain: two folders, its first node's and its first
 * operator's.
 *
 * Both are made beside their places and renamed when they are complete: a crash
 * leaves nothing that looks like a node, and no key that is half written.  The
 * first entries go straight into the log, as there is nobody yet who could
 * propose or vote.
 *
 * A first node that is elsewhere makes its own keys and its own folder
 * (join.c); the operator's then has what it is to be told.
 *
 * Under a corporate CA the operator's folder already has the key (pending.h).
 */
#include "datadir/datadir.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "ca/apply/offline.h"
#include "ca/model/names.h"
#include "datadir/founders.h"
#include "datadir/internal.h"
#include "datadir/pending.h"
#include "json/json.h"
#include "pki/fit.h"
#include "pki/issuer_keys.h"
#include "store/store.h"

struct first {
	const struct datadir_init *p;
	struct config config;
	char data[PATH_MAX], admin[PATH_MAX]; /* staged; empty: none */
	struct node_keys keys;                /* of a node that is made here */
	struct join_request request;          /* of one elsewhere */
	struct buf token;                     /* with which that asked */
	struct ca_node node; /* borrows from the one or the other */
	EVP_PKEY *root_key;
	uint8_t root_sha256[SHA256_LEN];
	struct buf root, root_pem, crl, operator_spki;
	struct issuer_certs issuers;
	struct buf signed_msg, entry;
	struct founders founders;
	struct buf pending_spki; /* of a root key that was pending */
};

static void first_free(struct first *f)
{
	datadir_remove(f->data);
	datadir_remove(f->admin);
	config_free(&f->config);
	datadir_keys_free(&f->keys);
	join_request_free(&f->request);
	pki_wipe(&f->token);
	EVP_PKEY_free(f->root_key);
	buf_free(&f->root);
	buf_free(&f->root_pem);
	buf_free(&f->crl);
	issuer_certs_free(&f->issuers);
	buf_free(&f->operator_spki);
	buf_free(&f->signed_msg);
	buf_free(&f->entry);
	buf_free(&f->pending_spki);
	free(f);
}

static enum code make_root(struct first *f, struct err *e)
{
	uint64_t now_s = f->p->now_ms / 1000;
	enum code rc = E_OK;

	if (f->p->root_key.key != NULL &&
	    EVP_PKEY_up_ref(f->p->root_key.key) == 1)
		f->root_key = f->p->root_key.key;
	else
		rc = pki_key_new(CA_KEY_P256, &f->root_key, e);
	if (rc == E_OK && f->p->root_cert.len > 0)
		rc = buf_add_span(&f->root, f->p->root_cert) ? E_OK
							     : err_nomem(e);
	else if (rc == E_OK)
		rc = pki_root_make(&f->root, f->root_key,
		    span_str(f->p->trust_domain), now_s, e);
	if (rc == E_OK)
		rc = pki_pem_add(
		    &f->root_pem, "CERTIFICATE", buf_span(&f->root), e);
	if (rc != E_OK)
		return rc;
	sha256_of(f->root_sha256, buf_span(&f->root));
	/* An adopted key has signed CRLs before, most likely counting from 1.
	 */
	return root_crl_make(&f->crl, f->root_key, buf_span(&f->root),
	    f->p->adopted ? now_s : 1, NULL, 0, now_s, e);
}

static enum code make_issuers(struct first *f, struct err *e)
{
	uint64_t now_s = f->p->now_ms / 1000;
	const struct issuer_plan plan = {.root_key = f->root_key,
	    .root_cert = buf_span(&f->root),
	    .trust_domain = span_str(f->p->trust_domain),
	    .cluster = span_str(f->p->cluster),
	    .flags = f->p->name_constraints ? PKI_NAME_CONSTRAINTS : 0,
	    .from_s = now_s,
	    .above = f->p->upstream.certs,
	    .above_n = f->p->upstream.certs_n,
	    .exts = f->p->issuer_exts,
	    .end_s = f->p->upstream.not_after_s,
	    .until_s = now_s + CA_ISSUERS_AHEAD_S};

	return issuer_certs_make(&f->issuers, &plan,
	    f->p->ask != NULL ? &f->request.issuers : &f->keys.issuers, e);
}

static uint32_t first_level(const struct datadir_init *p)
{
	return p->level == 0 ? ca_level_max() : p->level;
}

struct ca_policy datadir_first_policy(const struct datadir_init *p)
{
	return (struct ca_policy){
	    .version = 1,
	    .ttl_default_s = 86400,
	    .ttl_max_s = 86400,
	    .renew_max_s = 86400,
	    .istiod_ttl_s =
		first_level(p) >= CA_LEVEL_1_1 ? CA_LEAF_LIFE_MAX_S : 0,
	    .issuer_settle_ms = p->settle_ms != NULL ? *p->settle_ms : 120000,
	    .offline_window_s = p->offline_window_s,
	    .recovery_cluster = p->recovery_cluster,
	    .key_copies = p->key_copies,
	    .admin_signatures =
		p->admin_signatures != 0 ? p->admin_signatures : 1,
	    .name_constraints = p->name_constraints,
	    .issuer_exts = p->issuer_exts,
	};
}

struct ca_cluster datadir_new_cluster(const char *name, bool for_istio)
{
	return (struct ca_cluster){.name = span_str(name),
	    .audiences = {span_str("istio-ca")},
	    .audiences_n = 1,
	    .keys_by_node = true,
	    .namespaces = {span_str("*"), span_str("istio-system")},
	    .namespaces_n = for_istio ? 2 : 0};
}

static enum code make_node(struct first *f, struct err *e)
{
	enum code rc =
	    datadir_keys_make(&f->keys, f->data, &f->config, f->root_sha256, NULL, e);

	if (rc == E_OK)
		datadir_node_of(&f->keys, &f->config, &f->node);
	return rc;
}

static enum code ask_node(struct first *f, struct err *e)
{
	enum code rc =
	    f->p->ask(f->p->ctx, f->root_sha256, &f->request, &f->token, e);

	f->node = f->request.node;
	if (rc == E_OK && !f->node.has_issuer)
		rc = err_set(e, E_INVAL,
		    "the first node cannot be a witness node, which has no "
		    "issuer; start with another cluster's node");
	else if (rc == E_OK && f->request.level_max < first_level(f->p))
		rc = err_set(e, E_CONFLICT,
		    "the first node supports feature levels up to %u, not %u: "
		    "install the chart and image of quorate %s or later, or "
		    "add --level %u",
		    f->request.level_max, first_level(f->p),
		    ca_level_release(first_level(f->p)), f->request.level_max);
	return rc;
}

static enum code first_node(struct first *f, struct err *e)
{
	enum code rc = f->p->ask != NULL ? ask_node(f, e) : make_node(f, e);

	f->node.id = 1;
	f->node.has_issuer = true;
	return rc;
}

/* Otherwise the node could never get its API certificate. */
static enum code node_fits(const struct first *f, struct err *e)
{
	struct pki_path path = {0};

	pki_path_add(&path, buf_span(&f->issuers.der[0]));
	for (size_t i = 0; i < f->p->upstream.certs_n; i++)
		pki_path_add(&path, f->p->upstream.certs[i]);
	return pki_fit_node(&path, &f->node, e);
}

static enum code make_genesis(struct first *f, struct err *e)
{
	struct ca_genesis *g = calloc(1, sizeof(*g));
	uint32_t level = first_level(f->p);
	enum code rc;

	if (g == NULL)
		return err_nomem(e);
	g->trust_domain = span_str(f->p->trust_domain);
	g->root_cert = buf_span(&f->root);
	g->root_crl = buf_span(&f->crl);
	g->upstream = f->p->upstream;
	g->op = (struct ca_operator){
	    .name = span_str(f->p->operator_name),
	    .spki = buf_span(&f->operator_spki),
	    .roles = CA_ROLE_ADMIN | f->p->operator_roles,
	};
	if (level >= CA_LEVEL_1_2) {
		g->root_place = f->p->root_place;
		g->op.place = f->p->operator_place;
	}
	founders_enter(&f->founders, f->p, g);
	g->cluster = datadir_new_cluster(f->p->cluster, f->p->ask != NULL);
	for (size_t i = 0; i < f->issuers.n; i++)
		g->issuers[g->issuers_n++] = buf_span(&f->issuers.der[i]);
	g->policy =
	    f->p->policy != NULL ? *f->p->policy : datadir_first_policy(f->p);
	g->node = f->node;
	if (level > CA_LEVEL_1_0)
		g->level =
		    (struct ca_level){level, span_str(ca_level_release(level))};
	rc = pki_genesis_sign(&f->signed_msg, f->root_key, g, e);
	if (rc == E_OK)
		rc = wire_signed_entry(&f->entry, CA_GENESIS, f->p->now_ms, 1,
		    buf_span(&f->signed_msg), e);
	free(g);
	return rc;
}

static enum code write_root_key(
    const struct datadir_init *p, const char *dir, EVP_PKEY *key, struct err *e)
{
	const char *uri = p->root_key.uri;

	if (p->pending)
		return E_OK;
	return uri != NULL
		   ? datadir_put(dir, "root.key", span_str(uri), 0600, e)
		   : root_key_put(
			 dir, "root.key", key, p->passphrase, p->cheap, e);
}

/* What the first operator's directory holds from the first step on. */
static enum code write_first(
    const struct datadir_init *p, const char *dir, EVP_PKEY *key, struct err *e)
{
	enum code rc =
	    p->root_key_dir == NULL ? write_root_key(p, dir, key, e) : E_OK;

	return rc == E_OK && p->options.len > 0
		   ? datadir_put(dir, DATADIR_INIT_OPTIONS, p->options, 0600, e)
		   : rc;
}

static enum code key_apart_check(const struct datadir_init *p, struct err *e)
{
	static const char *const keys[] = {
	    "root.key", "next-root.key", "last-root.key"};

	if (p->root_key_dir == NULL || p->pending)
		return E_OK;
	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		enum code rc = datadir_find(p->root_key_dir, keys[i], e);

		if (rc == E_OK)
			return err_set(e, E_EXISTS,
			    "%s/%s already exists; nothing was changed: choose "
			    "another --root-key-dir, or remove that key if it "
			    "is no longer needed",
			    p->root_key_dir, keys[i]);
		if (rc != E_NOTFOUND)
			return rc;
	}
	return E_OK;
}

/* That directory may be a mount point, so it is not staged and renamed. */
static enum code key_apart_write(
    const struct datadir_init *p, EVP_PKEY *key, struct err *e)
{
	enum code rc;

	if (p->root_key_dir == NULL || p->pending)
		return E_OK;
	rc = key_apart_check(p, e);
	if (rc == E_OK)
		rc = fs_mkdirs(p->root_key_dir, 0700, e);
	return rc == E_OK ? write_root_key(p, p->root_key_dir, key, e) : rc;
}

static void key_apart_undo(const struct datadir_init *p)
{
	if (p->root_key_dir != NULL && !p->pending)
		(void)!datadir_drop(p->root_key_dir, "root.key", NULL);
}

static void server_name(const struct first *f, char out[300])
{
	struct span host = f->node.api_addresses[0];

	snprintf(out, 300,
	    memchr(host.p, ':', host.len) != NULL ? "[%.*s]:%u" : "%.*s:%u",
	    (int)host.len, (const char *)host.p, f->node.api_port);
}

static enum code write_admin(struct first *f, struct err *e)
{
	char servers[302];
	struct operator_folder o = {.name = f->p->operator_name,
	    .key = f->p->operator_key,
	    .trust_domain = span_str(f->p->trust_domain),
	    .root_pem = buf_span(&f->root_pem),
	    .root_key_dir = f->p->root_key_dir,
	    .now_s = f->p->now_ms / 1000};
	enum code rc = write_first(f->p, f->admin, f->root_key, e);

	server_name(f, servers);
	servers[strlen(servers) + 1] = '\0';
	servers[strlen(servers)] = '\n';
	o.servers = span_str(servers);
	if (rc == E_OK)
		rc = operator_folder_make(f->admin, &o, &f->operator_spki, e);
	return rc == E_OK ? founders_stage(&f->founders, f->p, &o,
				buf_span(&f->pending_spki), e)
			  : rc;
}

/* What its first node takes as the answer to its request (join.c), and what it
 * was told before: so it can be told again. */
static enum code write_founding(struct first *f, struct err *e)
{
	const struct ca_trust_entry t = {1, f->p->now_ms, buf_span(&f->entry)};
	json_t *o =
	    json_pack("{s:s%, s:o, s:[o]}", "token", f->token.p, f->token.len,
		"mesh_key", json_hex(f->node.mesh_key, CA_MESH_KEY_LEN),
		"trust", json_entry(&t));
	char *text = json_failed(o) ? NULL : json_dumps(o, JSON_COMPACT);
	enum code rc = text == NULL ? err_nomem(e)
				    : datadir_put(f->admin, DATADIR_FOUNDING,
					  span_str(text), 0600, e);

	free(text);
	json_decref(o);
	return rc;
}

enum code datadir_log_begin(const char *data_dir, const struct config *c,
    struct span genesis, uint32_t level, struct err *e)
{
	char dir[PATH_MAX];
	const struct store_config config = {
	    .dir = dir, .map_size = c->store_map_size, .level = level};
	const struct raft_conf_change change = {
	    .n = 1, .changes = {{RAFT_ADD_VOTER, 1}}};
	const struct raft_hard_state hard = {.term = 1, .commit = 2};
	struct store_identity id = {.node_id = 1};
	uint8_t data[RAFT_CONF_CHANGE_MAX];
	struct raft_entry entries[2] = {
	    {.term = 1, .index = 1, .data = {genesis.p, genesis.len}},
	    {.term = 1, .index = 2, .type = RAFT_ENTRY_CONF_CHANGE},
	};
	enum code rc;

	entries[1].data.p = data;
	entries[1].data.len = raft_conf_change_encode(&change, data);
	sha256_of(id.trust_domain, span_str(c->trust_domain));
	rc = fs_join(dir, sizeof(dir), data_dir, DATADIR_NODE, e);
	return rc == E_OK ? store_bootstrap(&config, &id, &hard, entries, 2, e)
			  : rc;
}

static enum code write_data(struct first *f, struct err *e)
{
	enum code rc = datadir_config_put(&f->config, f->data, e);

	if (rc == E_OK)
		rc = datadir_id_put(1, f->data, e);
	if (rc == E_OK)
		rc = datadir_put(
		    f->data, DATADIR_ROOT, buf_span(&f->root_pem), 0644, e);
	if (rc == E_OK)
		rc = datadir_put(
		    f->data, DATADIR_GENESIS, buf_span(&f->entry), 0644, e);
	return rc == E_OK ? datadir_log_begin(f->data, &f->config,
				buf_span(&f->entry), first_level(f->p), e)
			  : rc;
}

/* No node could apply a Genesis with another one. */
static enum code window_check(const struct datadir_init *p, struct err *e)
{
	uint64_t most_s =
	    CA_LEAF_LIFE_MAX_S - datadir_first_policy(p).ttl_max_s;

	if (p->offline_window_s == 0)
		return E_OK;
	if (first_level(p) < CA_LEVEL_1_1)
		return err_set(e, E_INVAL,
		    "an offline window needs feature level %d; leave out "
		    "--level, or give --offline-window 0",
		    CA_LEVEL_1_1);
	if (p->offline_window_s < CA_OFFLINE_WINDOW_MIN_S ||
	    p->offline_window_s > most_s)
		return err_set(e, E_INVAL,
		    "the offline window is %llu s; give --offline-window 0, or "
		    "from 1m to %llud",
		    (unsigned long long)p->offline_window_s,
		    (unsigned long long)most_s / 86400);
	return E_OK;
}

enum code datadir_check_passphrase(struct span passphrase, struct err *e)
{
	if (passphrase.len >= DATADIR_PASSPHRASE_MIN)
		return E_OK;
	return err_set(e, E_INVAL,
	    "the root passphrase has %zu characters, expected at least %d",
	    passphrase.len, DATADIR_PASSPHRASE_MIN);
}

/* Appends the public key of a pending root key to pending_spki. */
static enum code init_check(
    const struct datadir_init *p, struct buf *pending_spki, struct err *e)
{
	enum code rc = window_check(p, e);

	if (rc == E_OK && p->pending && p->root_key.key != NULL)
		rc = pki_key_spki(pending_spki, p->root_key.key, e);
	if (rc != E_OK)
		return rc;
	if (p->root_key.uri == NULL && !p->pending &&
	    (rc = datadir_check_passphrase(p->passphrase, e)) != E_OK)
		return rc;
	if (p->operator_name[0] == '\0' ||
	    strlen(p->operator_name) > CA_NAME_MAX)
		return err_set(e, E_INVAL,
		    "the operator's name must have 1 to %d characters",
		    CA_NAME_MAX);
	if (!name_is_label(span_str(p->operator_name)))
		return err_set(e, E_INVAL,
		    "the operator's name \"%s\" is not a lower-case DNS label",
		    p->operator_name);
	if (p->data_dir != NULL)
		rc = datadir_must_be_free(p->data_dir, e);
	if (rc == E_OK && !p->pending)
		rc = datadir_must_be_free(p->admin_dir, e);
	if (rc == E_OK)
		rc = founders_check(p, buf_span(pending_spki), e);
	return rc == E_OK ? key_apart_check(p, e) : rc;
}

static enum code init_stage(struct first *f, struct err *e)
{
	enum code rc =
	    datadir_stage_begin(f->admin, f->p->admin_dir, "tokens", e);

	if (rc == E_OK && f->p->data_dir != NULL)
		rc = datadir_stage_begin(
		    f->data, f->p->data_dir, DATADIR_NODE, e);
	if (rc == E_OK)
		rc = make_root(f, e);
	if (rc == E_OK)
		rc = first_node(f, e);
	if (rc == E_OK)
		rc = make_issuers(f, e);
	if (rc == E_OK)
		rc = node_fits(f, e);
	if (rc == E_OK)
		rc = write_admin(f, e);
	if (rc == E_OK)
		rc = make_genesis(f, e);
	if (rc != E_OK)
		return rc;
	return f->p->ask != NULL ? write_founding(f, e) : write_data(f, e);
}

/* Until the last step, the same command starts again from the key. */
static enum code pending_end(struct first *f, struct err *e)
{
	const struct datadir_init *p = f->p;
	enum code rc = founders_place(&f->founders, p, e);

	if (rc == E_OK)
		rc = pending_fill(f->admin, p->admin_dir, e);
	if (rc == E_OK && p->data_dir != NULL)
		rc = datadir_stage_end(f->data, p->data_dir, e);
	return rc == E_OK ? datadir_drop(p->admin_dir, DATADIR_PENDING, e) : rc;
}

/* The keys first: a node without them is of no use. */
static enum code init_end(struct first *f, struct err *e)
{
	const struct datadir_init *p = f->p;
	enum code rc = key_apart_write(p, f->root_key, e);

	if (rc != E_OK)
		return rc;
	rc = founders_place(&f->founders, p, e);
	if (rc == E_OK)
		rc = datadir_stage_end(f->admin, p->admin_dir, e);
	if (rc == E_OK && p->data_dir != NULL) {
		rc = datadir_stage_end(f->data, p->data_dir, e);
		if (rc != E_OK)
			stage_undo(p->admin_dir);
	}
	if (rc != E_OK)
		key_apart_undo(p);
	return rc;
}

enum code datadir_init(
    const struct datadir_init *p, struct datadir_made *out, struct err *e)
{
	struct first *f = calloc(1, sizeof(*f));
	enum code rc;

	if (f == NULL)
		return err_nomem(e);
	f->p = p;
	rc = init_check(p, &f->pending_spki, e);
	if (rc == E_OK)
		rc = config_make(&f->config, p->trust_domain, p->cluster,
		    p->set, p->set_n, e);
	if (rc == E_OK)
		rc = init_stage(f, e);
	if (rc == E_OK)
		rc = p->pending ? pending_end(f, e) : init_end(f, e);
	if (rc == E_OK) {
		memcpy(out->root_sha256, f->root_sha256, SHA256_LEN);
		server_name(f, out->server);
		snprintf(out->mesh_address, sizeof(out->mesh_address), "%.*s",
		    (int)f->node.mesh_address.len,
		    (const char *)f->node.mesh_address.p);
	}
	founders_free(&f->founders, p, rc != E_OK && !p->pending);
	first_free(f);
	return rc;
}

enum code datadir_init_key(const struct datadir_init *p, struct err *e)
{
	char staged[PATH_MAX] = "";
	struct config config = {0};
	struct buf spki = {0};
	enum code rc = init_check(p, &spki, e);

	buf_free(&spki);
	if (rc == E_OK)
		rc = config_make(&config, p->trust_domain,
		    p->cluster != NULL ? p->cluster : "first", p->set, p->set_n,
		    e);
	config_free(&config);
	if (rc != E_OK)
		return rc;
	if (p->pending)
		return write_first(p, p->admin_dir, NULL, e);
	rc = datadir_stage_begin(staged, p->admin_dir, "tokens", e);
	if (rc == E_OK)
		rc = write_first(p, staged, p->root_key.key, e);
	if (rc == E_OK)
		rc = pending_mark(staged, e);
	if (rc == E_OK)
		rc = key_apart_write(p, p->root_key.key, e);
	if (rc == E_OK &&
	    (rc = datadir_stage_end(staged, p->admin_dir, e)) != E_OK)
		key_apart_undo(p);
	datadir_remove(staged);
	return rc;
}
