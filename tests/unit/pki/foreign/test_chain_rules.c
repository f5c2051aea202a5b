/* Each reason for which the command refuses a corporate chain, and which of
 * several usable paths it takes. */
#include "../../rsa.h"
#include "../tree.h"
#include "ca/model/upstream_crl.h"
#include "pki/foreign/chain_check.h"
#include "pki/foreign/upstream.h"

#define NO_CRL ((struct company_crl){0})

static struct chain_offer offer;
static struct chain_path path;
static struct buf warnings, spki;
static struct company_ca *root;

static void give(const struct company_ca *ca)
{
	offer.certs[offer.certs_n++] = DER(ca);
}

static void give_crl(const struct company_ca *ca, struct company_crl crl)
{
	offer.crls[offer.crls_n++] = tree_crl(ca, crl);
}

static struct company_ca *given(struct company_ca *ca)
{
	give(ca);
	give_crl(ca, NO_CRL);
	return ca;
}

void before_each(void)
{
	offer = (struct chain_offer){.now_s = NOW_S, .anchored = true};
	root = given(tree_ca("root", NULL, NULL));
}

void after_each(void)
{
	tree_clear();
	buf_free(&warnings);
	buf_free(&spki);
}

/* With our certificate first, for this call only. */
static enum code check(const struct company_ca *ours)
{
	struct chain_offer all = offer;

	memmove(all.certs + 1, all.certs, all.certs_n++ * sizeof(*all.certs));
	all.certs[0] = DER(ours);
	buf_free(&spki);
	buf_clear(&warnings);
	spki_of(&spki, ours->key);
	all.spki = buf_span(&spki);
	return chain_check(&all, &path, &warnings, &err);
}

static bool warns(const char *text)
{
	return warnings.len > 0 &&
	       memmem(warnings.p, warnings.len, text, strlen(text)) != NULL;
}

#define UNUSABLE(ours, why) REFUSED(check(ours), E_INVAL, why)

TEST(each_certificate_is_a_ca_that_signs_certificates_and_crls_for_tls)
{
	static const char *const rows[][3] = {
	    {"basicConstraints", "critical,CA:FALSE", "is not a CA"},
	    {"subjectAltName", "DER:0500", "malformed or repeated"},
	    {"keyUsage", "cRLSign", "lacks the key usage keyCertSign"},
	    {"keyUsage", "keyCertSign", "lacks the key usage cRLSign"},
	    {"extendedKeyUsage", "serverAuth", "both serverAuth"},
	    {"1.2.3.4", "critical,DER:0500", "critical extension 1.2.3.4"},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		UNUSABLE(tree_ca("ours", root, WITH(rows[i][0], rows[i][1])),
		    rows[i][2]);
	MUST(check(tree_ca("ours", root, WITH("1.2.3.4", "DER:0500"))));
	UNUSABLE(tree_valid(tree_ca("ours", root, NULL), root, 1, 9),
	    "is not valid before");
}

TEST(a_ca_has_a_key_that_all_verifiers_take)
{
	const struct {
		EVP_PKEY *key;
		bool usable;
	} rows[] = {{rsa_key(1024), false}, {rsa_key(2048), true},
	    {EVP_EC_gen("secp256k1"), false}, {EVP_EC_gen("P-384"), true},
	    {EVP_EC_gen("P-521"), true},
	    {EVP_PKEY_Q_keygen(NULL, NULL, "ED25519"), true}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct company_ca *mid;

		offer.certs_n = offer.crls_n = 1;
		mid =
		    given(tree_ca_of(tree_key(rows[i].key), "mid", root, NULL));
		if (rows[i].usable)
			MUST(check(tree_ca("ours", mid, NULL)));
		else
			UNUSABLE(
			    tree_ca("ours", mid, NULL), "weak or unsupported");
	}
}

TEST(every_signature_but_the_roots_own_is_strong_and_in_a_form_for_tls)
{
	struct company_ca *top =
	    tree_ca_of(tree_key(rsa_key(2048)), "top", NULL, NULL);
	struct company_ca *ours;

	ours = tree_ca_of(tree_key(rsa_key(2048)), "ours", top, NULL);
	company_ca_sign(top, top, "SHA1", 0);
	given(top);
	company_ca_sign(ours, top, "SHA224", 0);
	UNUSABLE(ours, "weak digest SHA224");
	company_ca_sign(ours, top, NULL, 20);
	UNUSABLE(ours, "RSA-PSS parameters");
	company_ca_sign(ours, top, NULL, 32);
	MUST(check(ours));
	company_ca_sign(ours, top, "SHA3-256", 0);
	MUST(check(ours));
}

TEST(the_newest_crl_of_each_ca_counts_and_must_not_revoke_the_chain)
{
	struct company_ca *ours = tree_ca("ours", root, NULL);
	const long ours_serial = 2, root_serial = 1;

	give_crl(root,
	    (struct company_crl){
		.this_s = NOW_S - 90, .serials = &ours_serial, .serials_n = 1});
	MUST(check(ours));
	give_crl(root,
	    (struct company_crl){
		.this_s = NOW_S - 30, .serials = &ours_serial, .serials_n = 1});
	UNUSABLE(ours, "\"CN=ours\" is revoked by \"CN=root\"");
	give_crl(root,
	    (struct company_crl){
		.this_s = NOW_S - 20, .serials = &root_serial, .serials_n = 1});
	UNUSABLE(ours, "\"CN=root\" is revoked by \"CN=root\"");
}

TEST(a_missing_crl_is_told_from_an_unusable_one)
{
	struct company_ca *ours = tree_ca("ours", root, NULL);

	offer.crls_n = 0;
	give_crl(tree_ca("stranger", NULL, NULL), NO_CRL);
	UNUSABLE(ours, "is missing");
	give_crl(root, (struct company_crl){
			   .extension = {"2.5.29.27", "critical,DER:020101"}});
	UNUSABLE(ours, "delta");
}

/* One of the root's CRLs, and its entry for the first CA that a test makes. */
struct listing {
	unsigned age_s; /* 0: there is no such CRL */
	int reason;     /* 0: it has no entry */
};

static void give_listing(const struct listing *l, bool delta)
{
	static const long serial = 2;

	if (l->age_s > 0)
		give_crl(root, (struct company_crl){.this_s = NOW_S - l->age_s,
				   .base = delta,
				   .serials = &serial,
				   .serials_n = l->reason != 0,
				   .reason = l->reason});
}

TEST(a_delta_crl_revokes_until_a_later_crl_lifts_that)
{
	enum { NONE, HOLD = CA_CRL_REASON_HOLD, REMOVE = CA_CRL_REASON_REMOVE };
	static const char by_delta[] = "by \"CN=root\", in its delta CRL;";
	static const struct {
		struct listing base, deltas[2];
		const char *why;
	} rows[] = {
	    {{50, NONE}, {{40, NONE}}, NULL},
	    {{50, NONE}, {{40, HOLD}}, by_delta},
	    {{30, NONE}, {{40, HOLD}}, NULL},
	    {{50, NONE}, {{40, HOLD}, {30, NONE}}, by_delta},
	    {{50, NONE}, {{40, HOLD}, {30, REMOVE}}, NULL},
	    {{50, NONE}, {{30, REMOVE}, {40, HOLD}}, NULL},
	    {{50, NONE}, {{30, HOLD}, {40, REMOVE}}, by_delta},
	    /* Proxies get only the base CRL. */
	    {{50, HOLD}, {{40, REMOVE}}, "by \"CN=root\";"},
	};
	struct company_ca *ours = tree_ca("ours", root, NULL);

	for (size_t i = 0; i < ROWS(rows); i++) {
		offer.crls_n = 0;
		give_listing(&rows[i].base, false);
		give_listing(&rows[i].deltas[0], true);
		give_listing(&rows[i].deltas[1], true);
		if (rows[i].why != NULL) {
			UNUSABLE(ours, rows[i].why);
			continue;
		}
		MUST(check(ours));
		assert_true(span_eq(path.crls[1], offer.crls[0]));
	}
}

TEST(only_the_own_anchor_at_level_8_does_without_a_crl)
{
	struct company_ca *ours = tree_ca("ours", root, NULL);

	offer.crls_n = 0;
	offer.crls_optional = true;
	UNUSABLE(ours, "With --anchor own none is needed");
	offer.anchored = false;
	MUST(check(ours));
	assert_int_equal(warnings.len, 0);
	offer.crls_optional = false;
	UNUSABLE(ours, "optional only after quorate upgrade finalize");
}

TEST(an_unusable_crl_is_refused_with_its_cause_or_left_out_if_optional)
{
	static const struct {
		struct company_crl crl;
		const char *why;
	} rows[] = {
	    {{.this_s = NOW_S - 8ULL * DAY_S}, "the CRL expired"},
	    {{.this_s = NOW_S + 60}, "the CRL is not valid before"},
	    {{.base = 1}, "the CRL is a delta CRL"},
	    {{.extension = {"issuingDistributionPoint", "onlyuser:TRUE"}},
		"the CRL covers only end-entity"},
	};
	struct company_ca *ours = tree_ca("ours", root, NULL);

	offer.anchored = false;
	for (size_t i = 0; i < ROWS(rows); i++) {
		offer.crls_n = 0;
		give_crl(root, rows[i].crl);
		offer.crls_optional = false;
		UNUSABLE(ours, rows[i].why);
		offer.crls_optional = true;
		MUST(check(ours));
		assert_int_equal(path.crls[1].len, 0);
	}
}

TEST(a_crl_that_envoy_cannot_use_matters_only_under_the_corporate_anchor)
{
	struct company_ca *ours =
	    tree_ca("ours", root, WITH("crlDistributionPoints", COMPANY_POINT));

	offer.crls_n = 0;
	give_crl(root,
	    (struct company_crl){.extension = {"issuingDistributionPoint",
				     "critical,fullname:" COMPANY_POINT}});
	UNUSABLE(ours, "Envoy");
	offer.without_istio = true;
	UNUSABLE(ours, "Envoy would reject every peer");
	offer.without_istio = false;
	offer.anchored = false;
	MUST(check(ours));
	assert_int_equal(warnings.len, 0);
}

TEST(the_trial_needs_a_crl_that_openssl_takes_for_each_corporate_ca)
{
	/* Its distribution point is for only some reasons. */
	struct company_ca *ours = tree_ca("ours", root,
	    WITH(
		"crlDistributionPoints", "DER:300d300ba005a00386017881020560"));

	UNUSABLE(ours, "unable to get certificate CRL");
	offer.anchored = false;
	MUST(check(ours));
	assert_int_equal(warnings.len, 0);
}

TEST(the_trial_needs_no_crl_for_the_root_even_of_the_longest_chain)
{
	struct company_ca *ca;

	offer.certs_n = offer.crls_n = 0;
	/* Its distribution point is for only some reasons. */
	ca = given(tree_ca("top", NULL,
	    WITH("crlDistributionPoints",
		"DER:300d300ba005a00386017881020560")));
	for (char name[] = "2"; offer.certs_n + 1 < CHAIN_PATH_MAX; name[0]++)
		ca = given(tree_ca(name, ca, NULL));
	MUST(check(tree_ca("ours", ca, NULL)));
	assert_int_equal(path.n, CHAIN_PATH_MAX);
}

TEST(a_ca_that_signed_itself_under_another_name_is_no_root)
{
	struct company_ca *lost = tree_ca("lost", NULL, NULL);

	UNUSABLE(tree_ca_of(lost->key, "ours", lost, NULL), "is missing");
}

TEST(a_self_signed_ca_stands_alone_unless_it_has_name_constraints)
{
	const char *const *limited =
	    WITH("nameConstraints", "permitted;DNS:example");
	struct company_ca *alone = tree_ca("ours", NULL, NULL);

	MUST(check(alone));
	assert_int_equal(path.n, 1);
	UNUSABLE(tree_ca("ours", NULL, limited), "self-signed and has name");
	MUST(check(tree_ca("ours", root, limited)));
	give(alone);
	UNUSABLE(
	    tree_ca_of(alone->key, "ours", tree_ca("lost", NULL, NULL), NULL),
	    "\"CN=lost\", which issued \"CN=ours\", is missing");
}

TEST(the_offer_has_certificates_and_one_of_them_is_for_our_key)
{
	struct company_ca *ours = tree_ca("ours", root, NULL);
	struct company_ca another = {
	    tree_ca("x", NULL, NULL)->key, NULL, ours->cert};
	struct chain_identity id;

	UNUSABLE(&another, "none of the given certificates");
	UNUSABLE(tree_ca("ours", tree_ca("root", NULL, NULL), NULL),
	    "was not signed by the given certificate");
	UNUSABLE(
	    tree_ca("ours", tree_ca("ours", NULL, NULL), NULL), "is missing");
	offer.certs[offer.certs_n++] = span_str("junk");
	UNUSABLE(ours, "not valid X.509");
	assert_false(chain_identity_of(span_str("junk"), &id));
}

TEST(a_certificate_with_a_malformed_date_is_refused)
{
	for (int end = 0; end < 2; end++) {
		struct company_ca *ours = tree_ca("ours", root, NULL);

		ASN1_STRING_set(end ? X509_getm_notAfter(ours->x509)
				    : X509_getm_notBefore(ours->x509),
		    "269999999999Z", -1);
		company_ca_sign(ours, root, NULL, 0);
		UNUSABLE(ours, "not valid X.509");
	}
}

TEST(a_ca_with_a_key_of_an_unknown_algorithm_signs_nothing)
{
	struct company_ca *odd = tree_ca("odd", NULL, NULL);
	static const uint8_t ec[] = {0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01};
	uint8_t *oid = memmem(odd->cert.p, odd->cert.len, ec, sizeof(ec));

	oid[sizeof(ec) - 1] = 0x7f;
	give(odd);
	UNUSABLE(tree_ca("ours", odd, NULL), "was not signed by");
	odd = tree_ca("odd", root, NULL);
	oid = memmem(odd->cert.p, odd->cert.len, ec, sizeof(ec));
	oid[sizeof(ec) - 1] = 0x7f;
	UNUSABLE(odd, "none of the given certificates");
}

TEST(a_chain_that_demands_a_policy_or_forbids_its_own_names_fails_the_trial)
{
	struct company_ca *mid = given(tree_ca(
	    "mid", root, WITH("nameConstraints", "permitted;DNS:other")));

	/* OpenSSL 3.0 leaks that constraint if the CA has no policy. */
	UNUSABLE(tree_ca("ours", root,
		     WITH("policyConstraints", "requireExplicitPolicy:0",
			 "certificatePolicies", "DER:3006300406022a03")),
	    "requireExplicitPolicy");
	UNUSABLE(tree_ca("ours", mid, WITH("subjectAltName", "DNS:a.example")),
	    "permitted subtree violation, at \"CN=ours\"");
}

TEST(the_path_that_lasts_longest_is_taken_and_of_those_the_shortest)
{
	struct company_ca *mid = tree_ca("mid", root, NULL);
	struct company_ca *brief = tree_ca("brief", NULL, NULL);
	struct company_ca *ours = tree_ca("ours", mid, NULL);

	given(tree_valid(mid, root, -1, 500));
	given(tree_valid(brief, NULL, -1, 10));
	give(tree_valid(
	    tree_ca_of(ours->key, "ours", brief, NULL), brief, -1, 900));
	give(tree_valid(
	    tree_ca_of(ours->key, "ours", root, NULL), root, -1, 400));
	MUST(check(ours));
	assert_int_equal(path.n, 3);
	give(tree_valid(
	    tree_ca_of(ours->key, "ours", root, NULL), root, -1, 500));
	give(
	    tree_valid(tree_ca_of(ours->key, "ours", mid, NULL), mid, -1, 600));
	MUST(check(ours));
	assert_int_equal(path.n, 2);
}

/* Each copy of mid is a path, and only the last one that is tried is usable. */
TEST(at_most_32_paths_are_judged)
{
	struct company_ca *mid = tree_ca("mid", root, NULL);
	struct company_ca *ours = tree_ca("ours", mid, NULL);
	const char *const *mute = WITH("keyUsage", "keyCertSign");

	given(tree_valid(mid, root, -1, 10));
	for (int i = 0; i < 15; i++)
		give(tree_ca_of(mid->key, "mid", root, mute));
	MUST(check(ours));
	give(tree_ca_of(root->key, "root", NULL, NULL));
	give(tree_ca_of(root->key, "root", NULL, NULL));
	UNUSABLE(ours, "lacks the key usage cRLSign");
}

/* The same certificate is taken in either order. */
static struct span taken_of(struct company_ca *a, struct company_ca *b)
{
	struct span first;

	offer.certs_n = 1;
	give(b);
	MUST(check(a));
	first = path.certs[0];
	offer.certs_n = 1;
	give(a);
	MUST(check(b));
	assert_true(span_eq(path.certs[0], first));
	return first;
}

TEST(of_equal_paths_the_latest_certificate_is_taken_in_any_order)
{
	struct company_ca *a = tree_ca("ours", root, NULL);
	struct company_ca *b = tree_ca_of(a->key, "ours", root, NULL);
	struct company_ca *longer = tree_ca_of(
	    a->key, "ours", root, WITH("nsComment", "a longer certificate"));

	assert_true(span_eq(taken_of(a, longer), DER(a)));
	tree_valid(a, root, -1, 800);
	tree_valid(b, root, -2, 900);
	assert_true(span_eq(taken_of(a, b), DER(b)));
	tree_valid(longer, root, -1, 900);
	assert_true(span_eq(taken_of(longer, b), DER(longer)));
}

TEST(only_a_certificate_that_the_user_gave_in_vain_is_reported)
{
	struct company_ca *ours = tree_ca("ours", root, NULL);

	give(root);
	MUST(check(ours));
	assert_int_equal(warnings.len, 0);
	give(tree_ca("stranger", NULL, NULL));
	MUST(check(ours));
	assert_true(warns("\"CN=stranger\" is not part of the chain"));
	offer.known_n = 1;
	MUST(check(ours));
	assert_int_equal(warnings.len, 0);
}

TEST(what_only_ztunnel_rejects_is_a_warning)
{
	MUST(check(tree_ca("ours", root,
	    WITH("keyUsage", "critical,keyCertSign,cRLSign", "extendedKeyUsage",
		"critical,serverAuth,clientAuth", "nameConstraints",
		"critical,permitted;DNS:example", "subjectAltName",
		"critical,DNS:example"))));
	assert_int_equal(warnings.len, 0);
	MUST(check(
	    tree_ca("ours", root, WITH("inhibitAnyPolicy", "critical,0"))));
	assert_true(warns("inhibitAnyPolicy, which ztunnel rejects"));
	offer.crls_n = 0;
	give_crl(root, (struct company_crl){.v1 = true});
	MUST(check(tree_ca("ours", root, NULL)));
	assert_true(warns("cannot enforce revocations"));
}

TEST(without_istio_what_only_go_or_envoy_rejects_is_a_warning)
{
	static const char *const rows[][4] = {
	    {"1.2.2147483648", "DER:0500", "Istio's agent) rejects",
		"any client that is written in Go, could not use this chain"},
	    {"crlDistributionPoints", "critical,URI:a:b", "Envoy rejects",
		"an Istio mesh could not use this chain"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct company_ca *ours =
		    tree_ca("ours", root, WITH(rows[i][0], rows[i][1]));

		offer.without_istio = false;
		UNUSABLE(ours, rows[i][2]);
		offer.without_istio = true;
		MUST(check(ours));
		assert_true(warns(rows[i][2]) && warns(rows[i][3]));
	}
}

TEST(under_the_own_anchor_what_fails_only_under_the_corporate_one_is_a_warning)
{
	static const char *const rows[][3] = {
	    {"1.2.3.4", "critical,DER:0500", "critical extension 1.2.3.4"},
	    {"subjectAltName", "DNS:a.example", "permitted subtree violation"},
	};
	struct company_ca *mid = given(tree_ca(
	    "mid", root, WITH("nameConstraints", "permitted;DNS:other")));

	offer.anchored = false;
	for (size_t i = 0; i < ROWS(rows); i++) {
		MUST(check(tree_ca("ours", mid, WITH(rows[i][0], rows[i][1]))));
		assert_true(warns("trust only the corporate root may not"));
		assert_true(warns(rows[i][2]));
	}
}

TEST(what_go_rejects_in_a_root_does_not_matter_if_ours_replaces_that_root)
{
	const char *const *odd = WITH("1.2.2147483648", "DER:0500");
	struct company_ca *top = given(tree_ca("top", NULL, odd));

	UNUSABLE(tree_ca("ours", top, NULL), "over 31 bits");
	MUST(check(tree_ca("ours", NULL, odd)));
	assert_int_equal(path.n, 1);
}

/* ---- What a node checks ---- */

static bool links(
    struct span own, struct span ours, struct span top, struct ca_upstream *u)
{
	*u = (struct ca_upstream){.certs = {ours, top}, .certs_n = 2};
	err.text[0] = '\0';
	return pki_upstream_links(own, u, &err);
}

#define NO_LINK(own, ours, top, why)                                           \
	REFUSED(links(own, ours, top, &u) ? E_OK : E_INVAL, E_INVAL, why)

TEST(a_node_takes_only_a_chain_of_cas_from_its_root_key_upwards)
{
	struct company_ca *own = tree_ca("ours", NULL, NULL);
	struct company_ca *ours = tree_ca_of(own->key, "ours", root, NULL);
	struct company_ca *twin = tree_ca_of(own->key, "twin", NULL, NULL);
	const struct span junk = span_str("junk");
	struct ca_upstream u;

	NO_LINK(junk, DER(ours), DER(root), "not for the root's key");
	NO_LINK(DER(own), junk, DER(root), "no certificate in DER");
	NO_LINK(DER(own), DER(ours), junk, "certificate 1 of the chain: it or");
	NO_LINK(DER(own), DER(tree_ca_of(own->key, "ours", twin, NULL)),
	    DER(twin), "has the same key");
	ours =
	    tree_ca_of(own->key, "ours", root, WITH("keyUsage", "keyCertSign"));
	NO_LINK(DER(own), DER(ours), DER(root), "lacks keyCertSign or cRLSign");
}

TEST(a_node_checks_every_signature_of_a_chain_but_the_anchors_own)
{
	struct company_ca *own = tree_ca("ours", NULL, NULL);
	struct company_ca *ours = tree_ca_of(own->key, "ours", root, NULL);
	struct ca_upstream u;

	NO_LINK(DER(own), DER(ours), DER(tree_ca("root", NULL, NULL)),
	    "does not verify under the CA's key");
	company_ca_sign(root, root, "SHA1", 0);
	HOLDS(links(DER(own), DER(ours), DER(root), &u));
	company_ca_set(own, "keyUsage", "DER:0500");
	company_ca_sign(own, own, NULL, 0);
	NO_LINK(DER(own), DER(ours), DER(root), "not for the root's key");
	assert_int_equal(pki_not_after_s(DER(own)), 0);
	assert_int_equal(pki_not_after_s(DER(ours)), NOW_S + 730ULL * DAY_S);
}

TEST(a_certificate_names_its_issuer_by_name_and_by_key_identifier)
{
	struct company_ca *top =
	    tree_ca("top", NULL, WITH("subjectKeyIdentifier", "07"));
	struct company_ca *anonymous =
	    tree_ca("top", NULL, WITH("subjectKeyIdentifier", NULL));
	struct company_ca *ours = tree_ca(
	    "ours", top, WITH("authorityKeyIdentifier", "DER:3003800107"));
	const char *const *malformed =
	    WITH("subjectKeyIdentifier", NULL, "keyUsage", "DER:0500");

	assert_true(pki_names_issuer(DER(ours), DER(top)));
	assert_true(pki_names_issuer(DER(ours), DER(anonymous)));
	assert_false(
	    pki_names_issuer(DER(ours), DER(tree_ca("top", NULL, NULL))));
	assert_false(
	    pki_names_issuer(DER(ours), DER(tree_ca("top", NULL, malformed))));
	assert_false(pki_names_issuer(
	    DER(tree_ca("ours", top, malformed)), DER(anonymous)));
}

TEST(a_stored_crl_says_nothing_of_another_ca)
{
	const struct company_ca *ours = tree_ca("ours", root, NULL);
	struct ca_crl_facts f;

	assert_true(
	    pki_upstream_crl_says(offer.crls[0], DER(root), DER(ours), &f));
	assert_false(
	    pki_upstream_crl_says(offer.crls[0], DER(ours), DER(ours), &f));
}

TEST(the_shortest_path_length_decides_how_many_cas_may_follow)
{
	struct company_ca *own = tree_ca("ours", NULL, NULL);
	struct company_ca *top =
	    tree_ca("top", NULL, WITH("basicConstraints", "CA:TRUE,pathlen:5"));
	struct ca_upstream u;

	HOLDS(links(DER(own),
	    DER(tree_ca_of(
		own->key, "ours", top, WITH("subjectKeyIdentifier", NULL))),
	    DER(top), &u));
	assert_int_equal(u.cas_below, 4);
	HOLDS(links(DER(own),
	    DER(tree_ca_of(own->key, "ours", top,
		WITH("basicConstraints", "CA:TRUE,pathlen:2"))),
	    DER(top), &u));
	assert_int_equal(u.cas_below, 2);
}

/* They all sign each other, and paths through them would use up the search. */
TEST(a_path_ends_at_the_first_of_a_roots_renewed_certificates)
{
	struct company_ca *ours =
	    tree_valid(tree_ca("ours", root, NULL), root, -1, 400);

	for (int i = 0; i < 6; i++)
		give(tree_ca_of(root->key, "root", NULL, NULL));
	give(tree_valid(
	    tree_ca_of(ours->key, "ours", root, WITH("keyUsage", "cRLSign")),
	    root, -1, 500));
	MUST(check(ours));
}

TEST(a_lifted_hold_on_the_root_does_not_hide_our_revocation)
{
	static const long serials[] = {2, 1}; /* ours, the root's */
	struct company_ca *ours = tree_ca("ours", root, NULL);
	struct span der =
	    tree_crl(root, (struct company_crl){.this_s = NOW_S - 30,
			       .base = 1,
			       .serials = serials,
			       .serials_n = 2,
			       .reason = CA_CRL_REASON_REMOVE});
	X509_CRL *crl = d2i_X509_CRL(NULL, &der.p, (long)der.len);
	ASN1_ENUMERATED *reason = ASN1_ENUMERATED_new();
	uint8_t *out = NULL;
	int len;

	ASN1_ENUMERATED_set(reason, CRL_REASON_CA_COMPROMISE);
	X509_REVOKED_add1_ext_i2d(
	    sk_X509_REVOKED_value(X509_CRL_get_REVOKED(crl), 0), NID_crl_reason,
	    reason, 0, X509V3_ADD_REPLACE);
	X509_CRL_sign(crl, root->key, EVP_sha256());
	len = i2d_X509_CRL(crl, &out);
	offer.crls[offer.crls_n++] = span_of(out, (size_t)len);
	UNUSABLE(ours, "\"CN=ours\" is revoked");
	OPENSSL_free(out);
	ASN1_ENUMERATED_free(reason);
	X509_CRL_free(crl);
}
