/* Single rules for service-account tokens, and for the keys that verify them.
 */
#include "../rsa.h"
#include "../test.h"
#include "auth/internal.h"
#include "auth/jwks.h"
#include "base/text.h"
#include "world.h"

#define ES256 "{\"alg\":\"ES256\"}"
#define POD "\"pod\":{\"name\":\"pod-1\",\"uid\":\"p-1\"}"

static struct world w;
static struct auth_identity id;
/* A view with the clusters east and west, which a test may change. */
static struct ca_view *v;
static struct ca_cluster *east, *west;

void before_all(void)
{
	world_make(&w);
}

void before_each(void)
{
	MUST(ca_view_load(w.ca, &v, &err));
	east = &v->clusters[0];
	west = &v->clusters[1];
}

void after_each(void)
{
	ca_view_unref(v);
}

void after_all(void)
{
	world_free(&w);
}

static char *token_with(
    EVP_PKEY *key, const char *header, const char *from, const char *to)
{
	char *claims =
	    world_claims(WORLD_NOW_S + 600, "shop", "cart", from, to);
	char *token = world_token(
	    key, strstr(header, "RS256") ? "RS256" : "ES256", header, claims);

	free(claims);
	return token;
}

/* Frees token.  audience NULL: for the mesh.  unlogged may be NULL. */
static enum code show(
    char *token, const char *audience, const struct auth_unlogged *unlogged)
{
	struct auth_keys *keys;
	enum code rc;

	MUST(auth_keys_make(v, &keys, &err));
	if (unlogged != NULL)
		MUST(auth_keys_add(keys, unlogged, &err));
	rc = audience == NULL ? auth_token(keys, span_str(token), SPAN_EMPTY,
				    WORLD_NOW_S, &id, &err)
			      : auth_token_for(keys, span_str(token),
				    span_str(audience), WORLD_NOW_S, &id, &err);
	auth_keys_unref(keys);
	free(token);
	return rc;
}

static enum code with_claims(const char *from, const char *to)
{
	return show(token_with(w.p256, ES256, from, to), NULL, NULL);
}

static enum code signed_by(EVP_PKEY *key, const char *header)
{
	return show(token_with(key, header, NULL, NULL), NULL, NULL);
}

#define UNVERIFIED(call) REFUSED(call, E_UNAUTH, "no registered signing key")

TEST(each_claim_is_of_its_form)
{
	static const char *const rows[][3] = {
	    {"\"nbf\":", "\"nbf\":-1,\"x\":", "not valid yet"},
	    {"\"nbf\":", "\"nbf\":\"1\",\"x\":", "not valid yet"},
	    {"\"iat\":", "\"iat\":-1,\"x\":", "in the future"},
	    {"system:serviceaccount:", "system:serviceaccounx:", "subject is"},
	    {"shop:cart", "shop", "subject is"},
	    {"shop:cart", "Shop:cart", "subject is"},
	    {"\"p-1\"", "\"p 1\"", "pod UID"},
	    {"\"p-1\"", "\"p\\u007f\"", "pod UID"},
	    {"\"pod-1\"", "\"\"", "not bound to a pod"},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(
		    with_claims(rows[i][0], rows[i][1]), E_UNAUTH, rows[i][2]);
	MUST(with_claims("\"nbf\"", "\"x\""));
	MUST(with_claims("\"iat\"", "\"x\""));
	MUST(with_claims("[\"istio-ca\"]", "[\"istio-ca\",\"other\"]"));
}

TEST(a_protocols_token_has_its_own_audience_and_may_lack_a_pod)
{
	REFUSED(show(token_with(w.p256, ES256, NULL, NULL), "vault", NULL),
	    E_UNAUTH, "audience is not vault");
	MUST(show(
	    token_with(w.p256, ES256, "istio-ca", "vault"), "vault", NULL));
	MUST(show(token_with(w.p256, ES256, POD, "\"node\":{\"name\":\"m\"}"),
	    "istio-ca", NULL));
	assert_string_equal(id.machine, "");
	REFUSED(
	    show(token_with(w.p256, ES256, "pod-1", "POD"), "istio-ca", NULL),
	    E_UNAUTH, "pod name");
}

TEST(a_pods_machine_is_taken_if_it_is_a_kubernetes_name)
{
	MUST(with_claims(POD, POD ",\"node\":{\"name\":\"m-1\"}"));
	assert_string_equal(id.machine, "m-1");
	MUST(with_claims(POD, POD ",\"node\":{\"name\":\"M/1\"}"));
	assert_string_equal(id.machine, "");
}

TEST(an_identity_that_is_too_long_is_not_cut_short)
{
	static char domain[CA_URI_MAX];

	memset(domain, 'a', sizeof(domain) - 1);
	v->trust_domain = span_str(domain);
	assert_int_not_equal(with_claims(NULL, NULL), E_OK);
}

TEST(only_a_string_is_an_audience)
{
	east->audiences[0] = SPAN_EMPTY;
	REFUSED(with_claims("[\"istio-ca\"]", "[7]"), E_UNAUTH, "audience");
}

TEST(a_token_is_three_parts_of_base64url)
{
	static const char *const rows[][2] = {{"", "is empty"},
	    {"nodots", "three parts"}, {"e30.e30.e30.e30", "three parts"},
	    {"e30.e30.", "has no alg"},
	    {"eyJhbGciOiJFUzI1NiJ9.e30.!", "malformed: its signature"}};
	char *long_one = calloc(1, JWT_MAX + 2);

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(
		    show(strdup(rows[i][0]), NULL, NULL), E_UNAUTH, rows[i][1]);
	memset(long_one, 'a', JWT_MAX + 1);
	REFUSED(show(long_one, NULL, NULL), E_UNAUTH, "longer than");
}

TEST(an_ecdsa_signature_has_nothing_after_its_two_numbers)
{
	char *token = token_with(w.p256, ES256, NULL, NULL), *longer;

	assert_true(asprintf(&longer, "%sAA", token) > 0);
	free(token);
	UNVERIFIED(show(longer, NULL, NULL));
}

static struct auth_claimed claimed(char *token)
{
	struct auth_claimed out;

	auth_token_claimed(span_str(token), &out);
	free(token);
	return out;
}

TEST(a_log_line_gets_only_the_kubernetes_names_that_a_token_claims)
{
	struct auth_claimed c = claimed(token_with(NULL, ES256, NULL, NULL));

	assert_string_equal(c.sa, "cart");
	assert_string_equal(c.pod_name, "pod-1");
	c = claimed(token_with(NULL, ES256, "pod-1", "a b"));
	assert_string_equal(c.pod_name, "");
	c = claimed(token_with(NULL, ES256, "shop:cart", "shop:a b"));
	assert_string_equal(c.sa, "");
	c = claimed(strdup("junk"));
	assert_string_equal(c.sa, "");
}

/* ---- Keys ---- */

TEST(a_key_verifies_only_under_its_algorithm_and_its_key_id_if_it_has_one)
{
	char *claims =
	    world_claims(WORLD_NOW_S + 600, "shop", "cart", NULL, NULL);

	UNVERIFIED(show(world_token(w.rsa, "RS256",
			    "{\"alg\":\"RS384\",\"kid\":\"one\"}", claims),
	    NULL, NULL));
	UNVERIFIED(show(world_token(w.rsa, "RS256",
			    "{\"alg\":\"PS256\",\"kid\":\"four\"}", claims),
	    NULL, NULL));
	UNVERIFIED(
	    show(world_token(w.rsa, "RS256", "{\"alg\":\"RS512\"}", claims),
		NULL, NULL));
	free(claims);
	west->keys[0].kid = SPAN_EMPTY;
	MUST(signed_by(w.west, "{\"alg\":\"ES256\",\"kid\":\"any\"}"));
}

TEST(a_key_of_two_clusters_verifies_nothing_until_one_is_removed)
{
	east->keys[east->keys_n++] = west->keys[0];
	UNVERIFIED(signed_by(w.west, ES256));
	east->removed = true;
	MUST(signed_by(w.west, ES256));
}

TEST(keys_end_with_the_node_that_registered_them)
{
	west->keys_node = 9;
	UNVERIFIED(signed_by(w.west, ES256));
}

TEST(an_unusable_key_verifies_nothing_and_costs_no_other_key)
{
	EVP_PKEY *weak = rsa_key(1024);
	FREED struct buf spki = {0};

	world_spki(&spki, weak);
	west->keys[1] = (struct ca_token_key){
	    .alg = span_str("RS256"), .spki = buf_span(&spki)};
	west->keys[2] = (struct ca_token_key){
	    .alg = span_str("ES256"), .spki = span_str("junk")};
	west->keys[3] = (struct ca_token_key){
	    .alg = span_str("HS256"), .spki = buf_span(&spki)};
	west->keys_n = 4;
	UNVERIFIED(signed_by(weak, "{\"alg\":\"RS256\"}"));
	MUST(signed_by(w.west, ES256));
	EVP_PKEY_free(weak);
	auth_keys_unref(NULL);
}

static bool rsa_fits(size_t bits)
{
	uint8_t n[1100], e[] = {1, 0, 1};
	OSSL_PARAM params[] = {OSSL_PARAM_BN("n", n, bits / 8),
	    OSSL_PARAM_BN("e", e, sizeof(e)), OSSL_PARAM_END};
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
	EVP_PKEY *key = NULL;
	bool fits;

	memset(n, 0xff, sizeof(n));
	HOLDS(EVP_PKEY_fromdata_init(ctx) == 1 &&
	      EVP_PKEY_fromdata(ctx, &key, EVP_PKEY_PUBLIC_KEY, params) == 1);
	fits = jwt_alg_fits(jwt_alg_find(span_str("RS256")), key);
	EVP_PKEY_free(key);
	EVP_PKEY_CTX_free(ctx);
	return fits;
}

TEST(an_algorithm_takes_only_keys_of_its_type)
{
	EVP_PKEY *group = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "DH", NULL);
	EVP_PKEY *dh = NULL;

	assert_int_equal(EVP_PKEY_paramgen_init(ctx), 1);
	assert_int_equal(EVP_PKEY_CTX_set_group_name(ctx, "ffdhe2048"), 1);
	assert_int_equal(EVP_PKEY_paramgen(ctx, &dh), 1);
	assert_false(jwt_alg_fits(jwt_alg_find(span_str("RS256")), dh));
	assert_true(rsa_fits(8192));
	assert_false(rsa_fits(8200));
	assert_false(jwt_alg_fits(jwt_alg_find(span_str("ES256")), group));
	EVP_PKEY_free(dh);
	EVP_PKEY_free(group);
	EVP_PKEY_CTX_free(ctx);
}

/* A set with the stranger's key. */
static void add_set(struct buf *out)
{
	FREED struct buf spki = {0};

	world_spki(&spki, w.stranger_key);
	buf_add_str(
	    out, "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"");
	base64_encode(out, span_of(spki.p + spki.len - 64, 32), BASE64_URL);
	buf_add_str(out, "\",\"y\":\"");
	base64_encode(out, span_of(spki.p + spki.len - 32, 32), BASE64_URL);
	buf_add_str(out, "\"}]}");
}

static enum code with_unlogged(const char *cluster, uint64_t edition)
{
	struct auth_unlogged u = {.edition = edition, .cluster = cluster};
	enum code rc;

	add_set(&u.jwks);
	rc = show(token_with(w.stranger_key, ES256, NULL, NULL), NULL, &u);
	buf_free(&u.jwks);
	return rc;
}

TEST(keys_that_are_not_logged_count_only_where_operators_leave_them_to_nodes)
{
	UNVERIFIED(with_unlogged("west", 1));
	UNVERIFIED(with_unlogged("north", 1));
	west->keys_by_node = true;
	MUST(with_unlogged("west", 1));
	UNVERIFIED(with_unlogged("west", 0));
	west->removed = true;
	UNVERIFIED(with_unlogged("west", 1));
}

TEST(keys_that_are_not_logged_must_be_a_whole_set)
{
	struct auth_unlogged u = {.edition = 1, .cluster = "west"};
	struct auth_keys *keys;

	west->keys_by_node = true;
	MUST(auth_keys_make(v, &keys, &err));
	assert_int_equal(auth_keys_add(keys, &u, &err), E_INVAL);
	add_set(&u.jwks);
	u.jwks.failed = true;
	assert_int_equal(auth_keys_add(keys, &u, &err), E_NOMEM);
	buf_free(&u.jwks);
	auth_keys_unref(keys);
}

/* ---- Key sets ---- */

/* Of `count` keys with these members; %s is a number of n_len bytes. */
static enum code parse_set(const char *members, size_t n_len, int count)
{
	FREED struct buf text = {0}, number = {0};
	struct jwks *set;
	enum code rc;

	while (number.len < n_len)
		buf_add_u8(&number, 0xff);
	buf_add_str(&text, "{\"keys\":[");
	for (int i = 0; i < count; i++) {
		buf_printf(&text, "%s{%s,\"n\":\"", i > 0 ? "," : "", members);
		base64_encode(&text, buf_span(&number), BASE64_URL);
		buf_add_str(&text, "\"}");
	}
	buf_add_str(&text, "]}");
	rc = jwks_parse(buf_span(&text), &set, &err);
	jwks_free(set);
	return rc;
}

#define RSA "\"kty\":\"RSA\",\"e\":\"AQAB\""

TEST(a_set_has_a_bounded_number_of_keys_of_bounded_size)
{
	static const struct {
		const char *members;
		size_t n_len;
		const char *why;
	} rows[] = {
	    {RSA, 4000, "\"n\" is missing or damaged"},
	    {RSA, 0, "\"n\" is missing or damaged"},
	    {RSA, 514, "2048 to 4096 bits"},
	    {"\"kty\":\"RSA\",\"e\":\"AQAB!\"", 256,
		"\"e\" is missing or damaged"},
	    {"\"kty\":\"RSA\",\"e\":\"AQABAQABAQAB\"", 256,
		"2048 to 4096 bits"},
	    {RSA ",\"alg\":5", 256, "unsupported key type or algorithm"},
	    {"\"kty\":\"EC\"", 0, "unsupported key type or algorithm"},
	};
	char members[400];

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(parse_set(rows[i].members, rows[i].n_len, 1), E_INVAL,
		    rows[i].why);
	snprintf(members, sizeof(members), RSA ",\"kid\":\"%0256d\"", 0);
	REFUSED(parse_set(members, 256, 1), E_INVAL, "\"kid\" is too long");
	MUST(parse_set(RSA ",\"alg\":\"PS256\"", 256, CA_LIST_MAX));
	REFUSED(parse_set(RSA, 256, CA_LIST_MAX + 1), E_INVAL, "more than 64");
}

TEST(a_point_that_is_not_on_its_curve_is_no_key)
{
	char members[200];

	snprintf(members, sizeof(members),
	    "\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"%.43s\",\"y\":\"%.43s\"",
	    "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE",
	    "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE");
	REFUSED(parse_set(members, 0, 1), E_INVAL, "not a public key");
}
