/* A stand-in, as the only trust anchor, allows exactly what its chain does.
 * OpenSSL's verifier judges both. */
#include "../company.h"

#include "pki/foreign/other_ca.h"
#include "pki/x509/decode.h"

#define LEVELS 3

static const char *const subtrees[] = {"DNS:example", "DNS:a.example",
    "DNS:.a.example", "DNS:b.A.example", "DNS:ba.example", "DNS:svc",
    "URI:.example", "URI:a.example", "URI:.a.example", "URI:b.a.example",
    "email:.example", "email:a.example", "email:me@a.example",
    "IP:10.0.0.0/255.0.0.0", "IP:10.1.0.0/255.255.0.0",
    "IP:192.168.0.0/255.255.0.0", "IP:fd00::/ff00::"};
static const char *const names[] = {"DNS:example", "DNS:a.example",
    "DNS:b.a.example", "DNS:c.a.example", "DNS:ba.example", "DNS:cart.svc",
    "DNS:elsewhere", "URI:spiffe://a.example/x", "URI:spiffe://b.a.example/x",
    "URI:spiffe://c.example/x", "URI:spiffe://elsewhere/x",
    "email:me@a.example", "email:you@a.example", "email:me@b.example",
    "email:me@elsewhere", "IP:10.1.2.3", "IP:10.2.0.1", "IP:192.168.0.1",
    "IP:172.16.0.1", "IP:fd00::1", "IP:fe80::1"};
static const char *const usages[] = {"serverAuth", "clientAuth",
    "serverAuth,clientAuth", "clientAuth,serverAuth,emailProtection"};

static size_t draw(size_t below)
{
	static uint64_t seed = 0x9e3779b97f4a7c15;

	seed ^= seed << 13;
	seed ^= seed >> 7;
	seed ^= seed << 17;
	return (size_t)(seed % below);
}

static void draw_ca(
    struct company_ca *out, const char *name, const struct company_ca *by)
{
	const char *extensions[5] = {0};
	FREED struct buf text = {0};
	size_t n = 0;

	for (size_t k = draw(5); k > 0; k--)
		buf_printf(&text, "%s%s;%s", text.len > 0 ? "," : "",
		    draw(4) == 0 ? "excluded" : "permitted",
		    subtrees[draw(ROWS(subtrees))]);
	if (text.len > 0 && buf_add_u8(&text, 0)) {
		extensions[n++] = "nameConstraints";
		extensions[n++] = (const char *)text.p;
	}
	if (draw(4) == 0) {
		extensions[n++] = "extendedKeyUsage";
		extensions[n++] = usages[draw(ROWS(usages))];
	}
	company_ca_make(out, EVP_EC_gen("P-256"), name, 7, by, extensions);
}

/* The last certificate of the chain is the trust anchor. */
static bool verifies(X509 *leaf, const struct other_chain *c, int purpose)
{
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	STACK_OF(X509) *sent = sk_X509_new_null();
	bool does;

	X509_STORE_add_cert(store, c->certs[c->n - 1]);
	X509_STORE_set_flags(
	    store, X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_PARTIAL_CHAIN);
	X509_STORE_set_purpose(store, purpose);
	for (size_t i = 0; i + 1 < c->n; i++)
		sk_X509_push(sent, c->certs[i]);
	X509_STORE_CTX_init(ctx, store, leaf, sent);
	does = X509_verify_cert(ctx) == 1;
	sk_X509_free(sent);
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	return does;
}

static X509 *leaf_for(const char *name, const struct company_ca *by)
{
	X509 *x = X509_new();
	X509_EXTENSION *san =
	    X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, name);

	X509_set_version(x, X509_VERSION_3);
	X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "O", MBSTRING_ASC,
	    (const uint8_t *)"leaf", -1, -1, 0);
	X509_set_issuer_name(x, X509_get_subject_name(by->x509));
	X509_set1_notBefore(x, X509_get0_notBefore(by->x509));
	X509_set1_notAfter(x, X509_get0_notAfter(by->x509));
	X509_set_pubkey(x, by->key);
	X509_add_ext(x, san, -1);
	X509_EXTENSION_free(san);
	assert_true(X509_sign(x, by->key, EVP_sha256()) > 0);
	return x;
}

static size_t accepted, refused;

/* anchor NULL: nothing verifies. */
static void same_verdicts(const struct company_ca *ca,
    const struct other_chain *whole, X509 *anchor, int round)
{
	for (size_t i = 0; i < ROWS(names); i++) {
		X509 *leaf = leaf_for(names[i], ca);
		int purpose = draw(2) == 0 ? X509_PURPOSE_SSL_CLIENT
					   : X509_PURPOSE_SSL_SERVER;
		bool wanted = verifies(leaf, whole, purpose);

		if (wanted !=
		    (anchor != NULL &&
			verifies(
			    leaf, &(struct other_chain){{anchor}, 1}, purpose)))
			fail_msg("round %d: %s", round, names[i]);
		accepted += wanted;
		refused += !wanted;
		X509_free(leaf);
	}
}

TEST(an_anchor_for_a_random_chain_allows_what_the_chain_does)
{
	static const char *const levels[LEVELS] = {"mesh", "issuing", "root"};
	size_t as_it_is = 0;

	for (int round = 0; round < 150; round++) {
		struct other_chain whole = {.n = LEVELS};
		struct company_ca cas[LEVELS];
		FREED struct buf der = {0};
		X509 *stand_in = NULL;

		for (size_t i = LEVELS; i-- > 0;) {
			draw_ca(&cas[i], levels[i],
			    i + 1 < LEVELS ? &cas[i + 1] : NULL);
			whole.certs[i] = cas[i].x509;
		}
		if (other_stand_in_make(&der, cas[0].key, &whole, &err) == E_OK)
			stand_in = pki_cert_decode(buf_span(&der));
		same_verdicts(&cas[0], &whole, stand_in, round);
		if (other_chain_inherits(&whole) == NULL) {
			same_verdicts(&cas[0], &whole, cas[0].x509, round);
			as_it_is++;
		}
		X509_free(stand_in);
		for (size_t i = 0; i < LEVELS; i++)
			company_ca_free(&cas[i]);
	}
	assert_true(accepted > 500 && refused > 500 && as_it_is > 0);
}
