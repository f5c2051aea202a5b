#include "world.h"

#include <sys/stat.h>
#include <unistd.h>

#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"

#define LIFE_S (365 * 86400ULL)

static void new_key(EVP_PKEY **key, struct buf *spki)
{
	buf_init(spki);
	MUST(pki_key_new(CA_KEY_P256, key, &err));
	MUST(pki_key_spki(spki, *key, &err));
}

static void make_root(struct world *w)
{
	struct buf ignored;

	new_key(&w->root_key, &ignored);
	buf_free(&ignored);
	buf_init(&w->root);
	MUST(
	    pki_root_make(&w->root, w->root_key, span_str(TD), w->now_s, &err));
	sha256_of(w->anchor.trust_domain, span_str(TD));
	sha256_of(w->anchor.root, buf_span(&w->root));
}

static void make_keys(struct world *w)
{
	uint8_t mesh_key[CA_MESH_KEY_LEN]; /* node 1's */
	EVP_PKEY *key;

	scratch_make(w->dir);
	snprintf(w->keys, sizeof(w->keys), "%s/" SIGNER_KEYS, w->dir);
	snprintf(w->seal, sizeof(w->seal), "%s/" SIGNER_SEAL_KEY, w->dir);
	MUST(signer_keys_create(w->dir, &w->anchor, w->own_log_key, &err));
	memset(mesh_key, 1, sizeof(mesh_key));
	MUST(signer_keys_first(w->dir, NULL, mesh_key, &w->issuers, &err));
	for (size_t i = 0; i < OPERATORS; i++)
		new_key(&w->op[i], &w->op_spki[i]);
	for (size_t i = 0; i < ROWS(w->api_spki); i++) {
		new_key(&key, &w->api_spki[i]);
		EVP_PKEY_free(key);
	}
	new_key(&w->other, &w->other_spki);
}

/* Node 1's is the signer's own. */
static void make_log_keys(struct world *w)
{
	memcpy(w->log_key[0], w->own_log_key, sizeof(w->log_key[0]));
	for (size_t i = 1; i < ROWS(w->log_key); i++)
		crypto_sign_keypair(w->log_key[i], w->log_secret[i]);
}

struct span world_issuer_spki(const struct world *w, size_t i)
{
	return ca_issuer_spki(&w->issuers, i);
}

EVP_PKEY *world_issuer_key(
    const struct world *w, struct signer_keys *k, size_t i)
{
	struct issuer_key *is;

	MUST(keys_find(k, world_issuer_spki(w, i), &is, &err));
	return is->key;
}

static void make_issuer(struct buf *out, const struct world *w, EVP_PKEY *key,
    struct span root, const char *td)
{
	buf_init(out);
	MUST(pki_issuer_make(out, key, root, world_issuer_spki(w, 0),
	    span_str(td), span_str("east"), w->now_s, LIFE_S, false, &err));
}

void world_trust(struct world *w)
{
	ca_replay_close(w->trust);
	w->index = 0;
	MUST(ca_replay_open(&w->trust, pki_ca_crypto(), &err));
}

void world_open(struct world *w)
{
	struct ca_genesis g;

	memset(w, 0, sizeof(*w));
	w->now_s = clock_unix_ms() / 1000;
	make_root(w);
	make_keys(w);
	make_log_keys(w);
	make_issuer(&w->issuer, w, w->root_key, buf_span(&w->root), TD);
	world_genesis(w, &g);
	world_sign_genesis(w, &g, w->root_key, &w->genesis);
	world_trust(w);
}

void world_close(struct world *w)
{
	ca_replay_close(w->trust);
	scratch_remove(w->dir);
	EVP_PKEY_free(w->root_key);
	EVP_PKEY_free(w->other);
	for (size_t i = 0; i < OPERATORS; i++) {
		EVP_PKEY_free(w->op[i]);
		buf_free(&w->op_spki[i]);
	}
	for (size_t i = 0; i < ROWS(w->api_spki); i++)
		buf_free(&w->api_spki[i]);
	buf_free(&w->other_spki);
	buf_free(&w->root);
	buf_free(&w->issuer);
	buf_free(&w->genesis);
}

/* ---- Commands ---- */

struct ca_admin world_set_node(const struct world *w, uint64_t id)
{
	static const char *const names[] = {
	    "n1.example", "n2.example", "n3.example"};
	struct ca_admin c = {.kind = CA_ADMIN_SET_NODE};
	struct ca_node *n = &c.u.set_node;

	n->id = id;
	n->cluster = span_str(id == 1 ? "east" : id == 2 ? "west" : "north");
	memset(n->mesh_key, (int)id, sizeof(n->mesh_key));
	memcpy(n->log_key, w->log_key[(id - 1) % 3], sizeof(n->log_key));
	n->mesh_address = span_str("10.0.0.1:7700");
	n->api_addresses[0] = span_str(names[(id - 1) % 3]);
	n->api_addresses[1] = span_str(id == 2 ? "10.0.0.2" : "127.0.0.1");
	n->api_addresses[2] = span_str(id == 2 ? "fd00::2" : "::1");
	n->api_addresses_n = 3;
	n->api_port = 8444;
	n->api_spki = buf_span(&w->api_spki[(id - 1) % 3]);
	return c;
}

struct ca_admin world_remove_node(uint64_t id)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_NODE, .force = true};

	c.u.set_node.id = id;
	c.u.set_node.removed = true;
	return c;
}

struct ca_admin world_set_policy(uint64_t ttl_max_s, uint32_t signatures)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_POLICY};

	c.u.set_policy = (struct ca_policy){
	    .ttl_default_s = 3600,
	    .ttl_max_s = ttl_max_s,
	    .renew_max_s = 86400,
	    .admin_signatures = signatures,
	};
	return c;
}

struct ca_admin world_set_operator(
    const struct world *w, size_t op, uint32_t roles, bool removed)
{
	static const char *const names[] = {"alice", "bob", "carol"};
	struct ca_admin c = {.kind = CA_ADMIN_SET_OPERATOR};

	c.u.set_operator = (struct ca_operator){
	    .name = span_str(names[op]),
	    .spki = buf_span(&w->op_spki[op]),
	    .roles = roles,
	    .removed = removed,
	};
	return c;
}

struct ca_admin world_add_issuer(struct span cert, uint64_t node)
{
	struct ca_admin c = {.kind = CA_ADMIN_ADD_ISSUER};

	c.u.add_issuer.cert = cert;
	c.u.add_issuer.node = node;
	return c;
}

/* ---- Entries ---- */

void world_genesis(const struct world *w, struct ca_genesis *g)
{
	memset(g, 0, sizeof(*g));
	g->trust_domain = span_str(TD);
	g->root_cert = buf_span(&w->root);
	g->root_crl = span_str("a CRL");
	g->op = world_set_operator(w, 0, CA_ROLE_ADMIN, false).u.set_operator;
	g->cluster.name = span_str("east");
	g->cluster.audiences[0] = span_str("istio-ca");
	g->cluster.audiences_n = 1;
	g->node = world_set_node(w, 1).u.set_node;
	g->node.has_issuer = true;
	g->issuers[g->issuers_n++] = buf_span(&w->issuer);
	g->policy = world_set_policy(86400, 1).u.set_policy;
}

void world_sign_genesis(const struct world *w, const struct ca_genesis *g,
    EVP_PKEY *key, struct buf *entry)
{
	FREED struct buf signed_msg = {0};

	buf_init(entry);
	MUST(pki_genesis_sign(&signed_msg, key, g, &err));
	MUST(wire_signed_entry(entry, CA_GENESIS, w->now_s * 1000, 1,
	    buf_span(&signed_msg), &err));
}

void world_forge_genesis(
    const struct world *w, const char *td, bool own_root, struct buf *entry)
{
	EVP_PKEY *key = own_root ? w->other : w->root_key;
	FREED struct buf root = {0}, issuer = {0};
	struct ca_genesis g;

	if (own_root)
		MUST(pki_root_make(&root, key, span_str(td), w->now_s, &err));
	else
		buf_add_span(&root, buf_span(&w->root));
	make_issuer(&issuer, w, key, buf_span(&root), td);
	world_genesis(w, &g);
	g.trust_domain = span_str(td);
	g.root_cert = buf_span(&root);
	g.issuers[0] = buf_span(&issuer);
	world_sign_genesis(w, &g, key, entry);
}

/* Signed bytes with as many signatures as the envelope asks for. */
static void sign_all(
    const struct envelope *env, struct span payload, struct buf *out)
{
	struct ca_signature sigs[ROWS(env->signers)];
	struct buf spki[ROWS(env->signers)], sig[ROWS(env->signers)], input;
	size_t n = 0;

	buf_init(&input);
	MUST(wire_signature_input(&input, WIRE_CONTEXT_ADMIN, payload, &err));
	for (; n < ROWS(sigs) && env->signers[n] != NULL; n++) {
		buf_init(&spki[n]);
		buf_init(&sig[n]);
		MUST(pki_key_spki(&spki[n], env->signers[n], &err));
		MUST(
		    pki_sign(&sig[n], env->signers[n], buf_span(&input), &err));
		sigs[n] = (struct ca_signature){
		    buf_span(&spki[n]), buf_span(&sig[n])};
	}
	if (env->broken_signature)
		sig[n - 1].p[sig[n - 1].len - 1] ^= 1;
	MUST(wire_signed_encode(out, payload, sigs, n, &err));
	while (n-- > 0) {
		buf_free(&spki[n]);
		buf_free(&sig[n]);
	}
	buf_free(&input);
}

struct ca_trust_entry world_next(const struct world *w, struct span raw)
{
	return (struct ca_trust_entry){w->index + 1, w->now_s * 1000, raw};
}

void world_took(struct world *w, struct span raw)
{
	struct ca_trust_entry t = world_next(w, raw);

	MUST(ca_replay_take(w->trust, &t, &err));
	w->index++;
}

static struct span chain_for(
    const struct world *w, const struct ca_admin *command)
{
	const struct ca_view *v;

	if (w->index == 0 || !ca_changes_trust(command->kind) ||
	    ca_replay_view(w->trust, &v, NULL) != E_OK)
		return SPAN_EMPTY;
	return span_of(v->chain, SHA256_LEN);
}

void world_envelope(
    const struct world *w, const struct envelope *env, struct buf *entry)
{
	uint64_t now_ms = w->now_s * 1000;
	uint8_t nonce[CA_NONCE_LEN];
	FREED struct buf payload = {0}, signed_msg = {0};

	buf_init(entry);
	random_bytes(nonce, sizeof(nonce));
	MUST(wire_admin_payload(&payload,
	    span_str(env->td != NULL ? env->td : TD),
	    chain_for(w, env->commands), nonce,
	    env->expires_ms != 0 ? env->expires_ms : now_ms + 3600000,
	    env->commands, env->n, &err));
	sign_all(env, buf_span(&payload), &signed_msg);
	MUST(wire_signed_entry(entry, CA_ADMIN,
	    env->time_ms != 0 ? env->time_ms : now_ms, 1, buf_span(&signed_msg),
	    &err));
}

/* ---- Heads ---- */

static void sign_as(const struct world *w, uint64_t node,
    const struct ca_head *head, struct ca_head_signature *out)
{
	struct signer_keys own;

	MUST(keys_open(&own, w->dir, NULL, &err));
	out->node = node;
	assert_true(pki_head_sign(out,
	    node == 1 ? own.log_secret : w->log_secret[node - 1], span_str(TD),
	    head));
	keys_close(&own);
}

struct ca_signed_head world_head(
    const struct world *w, uint64_t index, uint64_t time_ms, unsigned nodes)
{
	struct ca_signed_head s = {
	    .head = {.index = index, .tree_size = index, .time_ms = time_ms}};
	const struct ca_view *v;

	MUST(ca_replay_view(w->trust, &v, &err));
	memcpy(s.head.chain, v->chain, sizeof(s.head.chain));
	for (uint64_t node = 1; node <= ROWS(w->log_key); node++)
		if ((nodes >> (node - 1) & 1) != 0)
			sign_as(w, node, &s.head, &s.by[s.by_n++]);
	return s;
}

void world_show_head(const struct world *w, struct signer *s)
{
	const struct ca_signed_head head =
	    world_head(w, w->index, w->now_s * 1000, 1);

	MUST(signer_show_head(s, &head, &err));
}

/* ---- Leaves ---- */

struct ca_issue world_leaf(const struct world *w, const char *uri)
{
	struct ca_issue i = {
	    .profile = CA_PROFILE_WORKLOAD,
	    .uri = span_str(uri),
	    .spki = buf_span(&w->api_spki[3]),
	    .via = CA_VIA_TOKEN,
	    .cluster = span_str("east"),
	};

	random_bytes(i.serial, sizeof(i.serial));
	i.serial[0] = (uint8_t)((i.serial[0] & 0x3f) | 0x40);
	MUST(pki_key_id(world_issuer_spki(w, 0), i.issuer, &err));
	return i;
}

static X509 *parse(struct span der)
{
	const uint8_t *p = der.p;
	X509 *x = d2i_X509(NULL, &p, (long)der.len);

	assert_non_null(x);
	assert_ptr_equal(p, der.p + der.len);
	return x;
}

/* The whole chain, as a TLS peer checks it. */
static void check_chain(const struct world *w, X509 *leaf)
{
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	STACK_OF(X509) *chain = sk_X509_new_null();
	X509 *root = parse(buf_span(&w->root));
	X509 *issuer = parse(buf_span(&w->issuer));

	sk_X509_push(chain, issuer);
	X509_STORE_add_cert(store, root);
	X509_STORE_CTX_init(ctx, store, leaf, chain);
	X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_X509_STRICT);
	if (X509_verify_cert(ctx) != 1)
		fail_msg("%s", X509_verify_cert_error_string(
				   X509_STORE_CTX_get_error(ctx)));
	sk_X509_free(chain);
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	X509_free(issuer);
	X509_free(root);
}

void world_check_leaf(const struct world *w, const struct ca_issue *i)
{
	struct pki_issuer from;
	FREED struct buf der = {0};
	X509 *leaf;

	MUST(pki_issuer_from_cert(buf_span(&w->issuer), &from, &err));
	MUST(pki_leaf_der(&der, i, &from, &err));
	leaf = parse(buf_span(&der));
	check_chain(w, leaf);
	assert_int_equal(X509_check_ca(leaf), 0);
	X509_free(leaf);
}
