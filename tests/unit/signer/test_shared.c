/* A shared issuer's key in running signers, under their sandbox. */
#include "one.h"

#include <sodium.h>

#include "ca/apply/custody.h"
#include "ca/apply/shared.h"

#define DAY_S 86400ULL

static struct ca_share share; /* names the shared issuer */
static struct buf cert;

static void add_issuer(struct span spki, uint64_t node, struct buf *der)
{
	struct ca_admin c;

	MUST(pki_issuer_make(der, w.root_key, buf_span(&w.root), spki,
	    span_str(TD), span_str("west"), w.now_s, CA_SHARED_LIFE_S, 0,
	    &err));
	c = world_add_issuer(buf_span(der), node);
	feed(E_OK, &c, 1);
}

static void add_shared(struct span spki)
{
	buf_clear(&cert);
	add_issuer(spki, CA_NODE_SHARED, &cert);
	share = (struct ca_share){0};
	MUST(pki_key_id(spki, share.issuer, &err));
}

static void add_own_shared(uint32_t kind)
{
	uint8_t sig[CA_HEAD_SIG_LEN];
	struct ca_issuer_keys keys;

	MUST(signer_next_keys(s, kind | CA_KEY_SHARED, &keys, sig, &err));
	assert_int_equal(keys.n, 1);
	add_shared(ca_issuer_spki(&keys, 0));
	MUST(signer_open_share(s, &share, NULL, &err));
}

static void begin_at(uint32_t level)
{
	struct ca_genesis g;

	begin();
	world_genesis(&w, &g);
	g.level = (struct ca_level){level, span_str(ca_level_release(level))};
	buf_free(&w.genesis);
	world_sign_genesis(&w, &g, w.root_key, &w.genesis);
	feed_genesis();
}

void before_each(void)
{
	begin_at(CA_LEVEL_1_1);
}

void after_each(void)
{
	buf_free(&cert);
	end();
}

static enum code seal_for(uint64_t node)
{
	share.to = node;
	return signer_seal_share(s, &share, &err);
}

static enum code sign_crl(uint64_t number)
{
	const struct signer_crl c = {.issuer = share.issuer,
	    .number = number,
	    .this_s = w.now_s,
	    .next_s = w.now_s + DAY_S};
	uint8_t sig[CA_ANY_SIG_MAX], sum[SHA256_LEN];
	size_t len;

	return signer_sign_crl(s, &c, sig, &len, sum, &err);
}

/* As node 2's signer would. */
static bool node_2_opens(uint8_t secret[SEED_LEN])
{
	uint8_t pk[crypto_box_PUBLICKEYBYTES], sk[crypto_box_SECRETKEYBYTES];

	return crypto_sign_ed25519_pk_to_curve25519(pk, w.log_key[1]) == 0 &&
	       crypto_sign_ed25519_sk_to_curve25519(sk, w.log_secret[1]) == 0 &&
	       crypto_box_seal_open(
		   secret, share.sealed, CA_SEALED_LEN, pk, sk) == 0;
}

TEST(the_key_is_sealed_only_for_a_member_with_an_issuer_of_its_own)
{
	struct ca_admin c = world_set_node(&w, 2);
	FREED struct buf own = {0};
	uint8_t secret[SEED_LEN];

	add_own_shared(CA_KEY_P256);
	REFUSED(seal_for(2), E_DENIED, "node 2 is not a member");
	feed(E_OK, &c, 1);
	REFUSED(seal_for(2), E_DENIED, "node 2 is not a member");
	c.u.set_node.has_issuer = true;
	feed(E_OK, &c, 1);
	REFUSED(seal_for(2), E_DENIED, "active issuer of its own");
	add_issuer(buf_span(&w.other_spki), 2, &own);
	MUST(seal_for(1));
	assert_false(node_2_opens(secret));
	MUST(seal_for(2));
	assert_int_equal(share.from, 1);
	assert_true(node_2_opens(secret));
	c = world_remove_node(2);
	feed(E_OK, &c, 1);
	REFUSED(seal_for(2), E_DENIED, "node 2 is not a member");
}

static void set_custody(struct ca_custody is)
{
	FREED struct buf input = {0}, sig = {0};
	const struct ca_view *v;

	MUST(ca_replay_view(w.trust, &v, &err));
	memcpy(is.issuer, share.issuer, CA_KEY_ID_LEN);
	assert_true(
	    ca_custody_input(&input, span_of(v->chain, SHA256_LEN), &is));
	MUST(pki_issuer_sign(&sig, w.root_key, buf_span(&input), &err));
	is.root_sig = buf_span(&sig);
	feed(E_OK,
	    &(struct ca_admin){
		.kind = CA_ADMIN_SET_CUSTODY, .u.set_custody = is},
	    1);
}

TEST(at_level_8_a_key_is_random_and_is_sealed_only_within_its_custody)
{
	uint8_t sig[CA_HEAD_SIG_LEN];
	struct ca_issuer_keys a, b;

	end();
	begin_at(CA_LEVEL_1_2);
	MUST(signer_next_keys(s, CA_KEY_P256 | CA_KEY_SHARED, &a, sig, &err));
	MUST(signer_next_keys(s, CA_KEY_P256 | CA_KEY_SHARED, &b, sig, &err));
	assert_false(span_eq(ca_issuer_spki(&a, 0), ca_issuer_spki(&b, 0)));
	add_shared(ca_issuer_spki(&a, 0));
	REFUSED(signer_open_share(s, &share, NULL, &err), E_NOTFOUND,
	    "another signer");
	share.from = 1;
	memcpy(share.sealed, a.wrapping.sealed, CA_SEALED_LEN);
	REFUSED(signer_open_share(s, &share, b.wrapping.kept, &err), E_DENIED,
	    "does not contain");
	MUST(signer_open_share(s, &share, a.wrapping.kept, &err));
	set_custody((struct ca_custody){.last_node = 1});
	REFUSED(seal_for(1), E_DENIED, "holders");
	REFUSED(seal_for(1ULL << 48), E_DENIED, "holders");
	set_custody((struct ca_custody){
	    .clusters = {span_str("far")}, .clusters_n = 1});
	REFUSED(seal_for(1), E_DENIED, "holders");
}

TEST(a_nodes_own_issuer_key_never_leaves)
{
	memcpy(share.issuer, first_issuer(), CA_KEY_ID_LEN);
	REFUSED(seal_for(1), E_DENIED, "not a shared issuer");
	add_shared(world_issuer_spki(&w, 1));
	REFUSED(signer_open_share(s, &share, NULL, &err), E_NOTFOUND,
	    "another signer");
	REFUSED(seal_for(1), E_NOTFOUND, "does not have");
}

TEST(another_signers_key_signs_only_from_an_intact_share)
{
	uint8_t secret[SEED_LEN], pk[crypto_box_PUBLICKEYBYTES];
	const struct derivation d = {secret, CA_KEY_P256, 0};
	FREED struct buf spki = {0};
	EVP_PKEY *key;

	randombytes_buf(secret, sizeof(secret));
	MUST(derive_key(&key, &d, &err));
	MUST(pki_key_spki(&spki, key, &err));
	EVP_PKEY_free(key);
	add_shared(buf_span(&spki));
	share.from = 2;
	assert_int_equal(
	    crypto_sign_ed25519_pk_to_curve25519(pk, w.log_key[0]), 0);
	secret[0] ^= 1;
	assert_int_equal(
	    crypto_box_seal(share.sealed, secret, SEED_LEN, pk), 0);
	REFUSED(
	    signer_open_share(s, &share, NULL, &err), E_DENIED, "from node 2");
	secret[0] ^= 1;
	assert_int_equal(
	    crypto_box_seal(share.sealed, secret, SEED_LEN, pk), 0);
	share.sealed[40] ^= 1;
	REFUSED(
	    signer_open_share(s, &share, NULL, &err), E_DENIED, "from node 2");
	REFUSED(sign_crl(1), E_CONFLICT, "no root-signed issuer");
	share.sealed[40] ^= 1;
	MUST(signer_open_share(s, &share, NULL, &err));
	MUST(sign_crl(1));
}

TEST(each_shared_issuer_has_a_new_key_of_an_allowed_kind)
{
	uint8_t sig[CA_HEAD_SIG_LEN];
	struct ca_issuer_keys keys;

	add_own_shared(CA_KEY_P256);
	add_own_shared(CA_KEY_P256);
	add_own_shared(CA_KEY_P384);
	MUST(sign_crl(1));
	REFUSED(signer_next_keys(
		    s, CA_KEY_RSA2048 | CA_KEY_SHARED, &keys, sig, &err),
	    E_INVAL, "p256 or p384");
}

static struct signer_answer *answer_to(struct ca_issue *i, const uint8_t *by)
{
	static struct signer_answer a;

	memcpy(i->issuer, by, CA_KEY_ID_LEN);
	ask(1, i);
	wait_answer(&a);
	return &a;
}

TEST(only_the_shared_issuer_signs_for_long_and_never_for_the_mesh)
{
	static const uint8_t check[SHA256_LEN];
	const struct ca_admin c = {.kind = CA_ADMIN_SET_PROFILE,
	    .u.set_profile = {.name = span_str("web"),
		.doors = CA_DOOR_EST,
		.dns = {span_str("a.example")},
		.dns_n = 1,
		.clients = {{span_str("robot"), CA_VIA_KEY,
		    {check, SHA256_LEN}}},
		.clients_n = 1,
		.ttl_max_s = 398 * DAY_S}};
	struct ca_issue i = world_leaf(&w, URI);
	const struct signer_answer *a;

	add_own_shared(CA_KEY_P256);
	feed(E_OK, &c, 1);
	assert_non_null(
	    strstr(answer_to(&i, share.issuer)->why, "no SPIFFE ID"));
	i.uri = i.cluster = SPAN_EMPTY;
	i.profile = CA_PROFILE_DOOR;
	i.profile_name = span_str("web");
	i.door = CA_DOOR_EST;
	i.usages = CA_USAGE_SERVER;
	i.via = CA_VIA_KEY;
	i.requester = span_str("robot");
	i.dns[i.dns_n++] = span_str("a.example");
	i.ttl_s = 1000 * DAY_S;
	assert_non_null(
	    strstr(answer_to(&i, first_issuer())->why, "only the shared"));
	a = answer_to(&i, share.issuer);
	assert_int_equal(a->code, E_OK);
	assert_int_equal(a->not_after_s - a->not_before_s, 398 * DAY_S);
}
