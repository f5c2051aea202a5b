#include "domain.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "ca/apply/shared.h"
#include "nowhere.h"

/* ---- Keys ---- */

/* ECPrivateKey (RFC 5915 §3): the scalar is a hash, OpenSSL adds the point. */
static EVP_PKEY *fixed_key(unsigned n)
{
	static const uint8_t p256[] = {0xa0, 0x0a, 0x06, 0x08, 0x2a, 0x86, 0x48,
	    0xce, 0x3d, 0x03, 0x01, 0x07};
	uint8_t der[39 + sizeof(p256)] = {
	    0x30, sizeof(der) - 2, 0x02, 0x01, 0x01, 0x04, 0x20};
	const uint8_t *p = der;
	EVP_PKEY *key;
	char text[20];

	snprintf(text, sizeof(text), "key %u", n);
	sha256_of(der + 7, span_str(text));
	memcpy(der + 39, p256, sizeof(p256));
	key = d2i_PrivateKey(EVP_PKEY_EC, NULL, &p, sizeof(der));
	if (key == NULL)
		abort();
	return key;
}

void domain_make(struct domain *d)
{
	uint64_t now_s = DOMAIN_T0 / 1000;

	*d = (struct domain){0};
	for (unsigned i = 0; i < DOMAIN_KEYS; i++) {
		d->key[i] = fixed_key(i);
		MUST(pki_key_spki(&d->spki[i], d->key[i], &err));
	}
	MUST(pki_root_make(
	    &d->root, d->key[KEY_ROOT], span_str(DOMAIN), now_s, &err));
	for (unsigned i = 0; i < DOMAIN_NODES; i++)
		MUST(pki_issuer_make(&d->issuer[i], d->key[KEY_ROOT],
		    buf_span(&d->root), buf_span(&d->spki[KEY_ISSUER + i]),
		    span_str(DOMAIN), span_str("c"), now_s, 365 * 86400, false,
		    &err));
	domain_root_crl(d, &d->root_crl, 1, 0);
}

void domain_free(struct domain *d)
{
	for (unsigned i = 0; i < DOMAIN_KEYS; i++) {
		EVP_PKEY_free(d->key[i]);
		buf_free(&d->spki[i]);
	}
	buf_free(&d->root);
	buf_free(&d->root_crl);
	for (unsigned i = 0; i < DOMAIN_NODES; i++)
		buf_free(&d->issuer[i]);
}

void domain_sign(const struct domain *d, struct buf *sig, enum domain_key key,
    struct span msg, enum domain_sign way)
{
	if (way == SIGN_OTHER)
		key = (key + 1) % DOMAIN_KEYS;
	if (way == SIGN_NOWHERE)
		nowhere_sign(sig, d->key[key], msg);
	else if (way != SIGN_EMPTY)
		MUST(pki_issuer_sign(sig, d->key[key], msg, &err));
	if (way == SIGN_FLIPPED)
		sig->p[sig->len - 1] ^= 1;
}

void domain_root_crl(
    const struct domain *d, struct buf *der, uint64_t number, unsigned n)
{
	struct ca_revoked rows[DOMAIN_NODES] = {{{0}, 0, 0}};
	FREED struct buf tbs = {0}, sig = {0};
	uint64_t now_s = DOMAIN_T0 / 1000;

	for (unsigned i = 0; i < n && i < DOMAIN_NODES; i++) {
		MUST(pki_cert_serial(
		    buf_span(&d->issuer[i]), rows[i].serial, &err));
		rows[i].revoked_s = now_s;
	}
	MUST(pki_crl_tbs(&tbs, buf_span(&d->root), number, now_s, now_s + 86400,
	    rows, n, &err));
	domain_sign(d, &sig, KEY_ROOT, buf_span(&tbs), SIGN_WELL);
	MUST(pki_crl_der(der, buf_span(&tbs), buf_span(&sig), &err));
}

/* ---- Rows ---- */

static const char *const clusters[] = {"east", "west", "south"};

static void log_key(uint64_t node, uint8_t pk[CA_LOG_KEY_LEN],
    uint8_t sk[crypto_sign_SECRETKEYBYTES])
{
	const uint8_t seed[crypto_sign_SEEDBYTES] = {(uint8_t)node};

	crypto_sign_seed_keypair(pk, sk, seed);
}

void domain_node(const struct domain *d, struct ca_node *n, uint64_t id)
{
	unsigned i = (unsigned)(id - 1) % DOMAIN_NODES;
	uint8_t unused[crypto_sign_SECRETKEYBYTES];

	memset(n, 0, sizeof(*n));
	n->id = id;
	n->cluster = span_str(clusters[i]);
	memset(n->mesh_key, (int)i + 1, sizeof(n->mesh_key));
	log_key(id, n->log_key, unused);
	n->mesh_address = span_str("10.0.0.1:7700");
	n->api_addresses[n->api_addresses_n++] = span_str("node.example");
	n->api_addresses[n->api_addresses_n++] = span_str("10.0.0.1");
	n->api_port = 8444;
	n->api_spki = buf_span(&d->spki[KEY_API + i]);
	n->has_issuer = true;
}

void domain_cluster(const struct domain *d, struct ca_cluster *c, unsigned i)
{
	i %= DOMAIN_NODES;
	memset(c, 0, sizeof(*c));
	c->name = span_str(clusters[i]);
	c->keys[c->keys_n++] = (struct ca_token_key){
	    .alg = span_str("ES256"), .spki = buf_span(&d->spki[KEY_API + i])};
	c->audiences[c->audiences_n++] = span_str("istio-ca");
}

void domain_operator(const struct domain *d, struct ca_operator *o, unsigned i)
{
	static const char *const names[DOMAIN_OPERATORS] = {
	    "alice", "bob", "carol"};

	i %= DOMAIN_OPERATORS;
	*o = (struct ca_operator){.name = span_str(names[i]),
	    .spki = buf_span(&d->spki[KEY_OPERATOR + i]),
	    .roles = CA_ROLE_ADMIN};
}

struct ca_policy domain_policy(void)
{
	return (struct ca_policy){.ttl_default_s = 3600,
	    .ttl_max_s = 86400,
	    .renew_max_s = 86400,
	    .admin_signatures = 1,
	    .delegated_ttl_s = CA_ISSUER_LIFE_S};
}

/* ---- Leaves ---- */

void domain_issue(const struct domain *d, struct ca_issue *i, unsigned node,
    uint64_t now_ms, uint64_t salt)
{
	memset(i, 0, sizeof(*i));
	i->salt = salt;
	MUST(
	    pki_key_id(buf_span(&d->spki[KEY_ISSUER + node]), i->issuer, &err));
	i->profile = CA_PROFILE_WORKLOAD;
	i->encoder = 1;
	i->uri = span_str("spiffe://" DOMAIN "/ns/app/sa/web");
	i->spki = buf_span(&d->spki[KEY_LEAF]);
	i->not_before_s = now_ms / 1000 - CA_BACKDATE_S;
	i->not_after_s = now_ms / 1000 + 3600;
	i->via = CA_VIA_TOKEN;
	i->cluster = span_str(clusters[0]);
	i->requester = span_str("system:serviceaccount:app:web");
	i->policy_version = 1;
}

void domain_leaf(const struct domain *d, struct ca_issue *i, unsigned node,
    enum domain_sign way, struct buf *sig)
{
	struct pki_issuer from;
	FREED struct buf tbs = {0};

	ca_serial(i, i->serial);
	MUST(pki_issuer_from_cert(buf_span(&d->issuer[node]), &from, &err));
	/* What no certificate can say is logged all the same, by a liar. */
	if (pki_leaf_tbs(&tbs, i, &from, &err) == E_OK)
		domain_sign(d, sig, KEY_ISSUER + node, buf_span(&tbs), way);
	i->signature = buf_span(sig);
}

/* ---- CRLs ---- */

void domain_freeze(const struct domain *d, struct ca_freeze_crl *f,
    unsigned node, const struct ca_crl *c, uint64_t *now_ms)
{
	if (c != NULL && *now_ms < ca_crl_next_ms(c))
		*now_ms = ca_crl_next_ms(c);
	*f = (struct ca_freeze_crl){
	    .number = c == NULL ? 1 : c->frozen_number + 1,
	    .this_s = *now_ms / 1000 - CA_CRL_BACKDATE_S,
	    .next_s = *now_ms / 1000 + CA_CRL_LIFE_S};
	MUST(
	    pki_key_id(buf_span(&d->spki[KEY_ISSUER + node]), f->issuer, &err));
}

/* ---- Entries ---- */

/* Signed bytes around a payload, as an entry. */
static void put_signed_entry(struct buf *out, enum ca_kind kind,
    uint64_t time_ms, uint64_t proposer, const struct buf *payload,
    const struct ca_signature *sigs, size_t n)
{
	FREED struct buf msg = {0};

	MUST(wire_signed_encode(&msg, buf_span(payload), sigs, n, &err));
	MUST(wire_signed_entry(
	    out, kind, time_ms, proposer, buf_span(&msg), &err));
}

void domain_genesis(
    const struct domain *d, struct buf *out, enum domain_sign way)
{
	struct ca_genesis *g = calloc(1, sizeof(*g));
	FREED struct buf payload = {0}, input = {0}, sig = {0};
	struct ca_signature s = {.spki = buf_span(&d->spki[KEY_ROOT])};

	if (g == NULL)
		abort();
	g->trust_domain = span_str(DOMAIN);
	g->root_cert = buf_span(&d->root);
	g->root_crl = buf_span(&d->root_crl);
	domain_operator(d, &g->op, 0);
	domain_cluster(d, &g->cluster, 0);
	domain_node(d, &g->node, 1);
	g->issuers[g->issuers_n++] = buf_span(&d->issuer[0]);
	g->policy = domain_policy();
	for (unsigned i = 1; i <= d->founders; i++)
		domain_operator(d, &g->founders[g->founders_n++], i);
	g->level = d->level;
	g->upstream = d->upstream;
	MUST(wire_genesis_payload(&payload, g, &err));
	MUST(wire_signature_input(
	    &input, WIRE_CONTEXT_GENESIS, buf_span(&payload), &err));
	domain_sign(d, &sig, KEY_ROOT, buf_span(&input), way);
	s.sig = buf_span(&sig);
	put_signed_entry(out, CA_GENESIS, DOMAIN_T0, 1, &payload, &s, 1);
	free(g);
}

void domain_admin(
    const struct domain *d, struct buf *out, const struct domain_envelope *env)
{
	struct ca_signature s[DOMAIN_OPERATORS];
	struct buf payload = {0}, input = {0}, sig[DOMAIN_OPERATORS] = {{0}};
	size_t n = 0;

	MUST(wire_admin_payload(&payload, span_str(DOMAIN), env->chain,
	    env->nonce, env->expires_ms, env->commands, env->n, &err));
	MUST(wire_signature_input(
	    &input, WIRE_CONTEXT_ADMIN, buf_span(&payload), &err));
	for (unsigned i = 0; i < DOMAIN_OPERATORS; i++) {
		if ((env->operators >> i & 1) == 0)
			continue;
		domain_sign(
		    d, &sig[i], KEY_OPERATOR + i, buf_span(&input), env->way);
		s[n++] = (struct ca_signature){
		    .spki = buf_span(&d->spki[KEY_OPERATOR + i]),
		    .sig = buf_span(&sig[i])};
	}
	put_signed_entry(
	    out, CA_ADMIN, env->time_ms, env->proposer, &payload, s, n);
	buf_free(&payload);
	buf_free(&input);
	for (unsigned i = 0; i < DOMAIN_OPERATORS; i++)
		buf_free(&sig[i]);
}

void domain_member(
    struct buf *out, uint64_t node, enum ca_member to, uint64_t time_ms)
{
	struct ca_set_member s = {
	    .node = node, .to = to, .head = {.time_ms = time_ms}};
	uint8_t pk[CA_LOG_KEY_LEN], sk[crypto_sign_SECRETKEYBYTES];
	FREED struct buf text = {0};

	log_key(node, pk, sk);
	if (!ca_head_text(&text, span_str(DOMAIN), &s.head))
		abort();
	crypto_sign_detached(s.sig, NULL, text.p, text.len, sk);
	MUST(wire_set_member_encode(out, 0, 0, &s, &err));
}

void domain_share(struct ca_share *s)
{
	uint8_t pk[CA_LOG_KEY_LEN], sk[crypto_sign_SECRETKEYBYTES],
	    text[CA_SHARE_TEXT_LEN];

	log_key(s->from, pk, sk);
	ca_share_text(text, s);
	crypto_sign_detached(s->sig, NULL, text, sizeof(text), sk);
}

void domain_responder(const struct domain *d, struct ca_responder *r,
    enum domain_sign way, struct buf *sig)
{
	uint8_t pk[CA_LOG_KEY_LEN], sk[crypto_sign_SECRETKEYBYTES],
	    text[CA_VOUCH_LEN];
	FREED struct buf tbs = {0};

	memcpy(r->spki, d->spki[KEY_LEAF].p, sizeof(r->spki));
	log_key(r->node, pk, sk);
	ca_vouch_text(text, r->spki);
	crypto_sign_detached(r->vouched, NULL, text, sizeof(text), sk);
	if (r->not_after_s != 0 &&
	    ocsp_responder_tbs(&tbs, r, buf_span(&d->issuer[0])))
		domain_sign(d, sig, KEY_ISSUER, buf_span(&tbs), way);
	r->signature = buf_span(sig);
}
