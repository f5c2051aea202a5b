/* The CRLs of corporate CAs, as pki/foreign/upstream_crl.h judges them. */
#include "../../rsa.h"
#include "../company.h"
#include "pki/foreign/upstream_crl.h"

#define WEEK_S (7 * 86400ULL)
#define ROOT_SERIAL 7
#define OUR_SERIAL 0x80f1
#define IDP "issuingDistributionPoint"
#define WEEKLY .this_s = NOW_S, .next_s = NOW_S + WEEK_S, .number = 5

static const char *const at_point[] = {
    "crlDistributionPoints", "URI:ldap:///CN=a," COMPANY_POINT, NULL};
static struct company_ca root, issuing, ours;
static struct ca_crl_facts facts;
static struct buf der;

static EVP_PKEY *p256(void)
{
	return EVP_EC_gen("P-256");
}

void before_all(void)
{
	company_ca_make(&root, rsa_key(2048), "Root", ROOT_SERIAL, NULL, NULL);
	company_ca_make(&issuing, p256(), "Issuing", 2, &root, at_point);
	company_ca_make(&ours, p256(), "Mesh", OUR_SERIAL, &issuing, at_point);
}

void after_each(void)
{
	no_leftovers();
}

void after_all(void)
{
	company_ca_free(&root);
	company_ca_free(&issuing);
	company_ca_free(&ours);
	buf_free(&der);
}

static enum code judged(
    const struct company_ca *ca, const struct company_ca *below)
{
	return pki_upstream_crl_read(buf_span(&der), buf_span(&ca->cert),
	    buf_span(&below->cert), &facts, &err);
}

static enum code of_issuing(struct company_crl c)
{
	company_crl_make(&der, &issuing, &c);
	return judged(&issuing, &ours);
}

static enum code of_root(struct company_crl c)
{
	company_crl_make(&der, &root, &c);
	return judged(&root, &issuing);
}

#define ISSUING(...) of_issuing((struct company_crl){WEEKLY, __VA_ARGS__})
#define ROOT(...) of_root((struct company_crl){WEEKLY, __VA_ARGS__})

TEST(each_usual_key_and_digest_verifies)
{
	static const char *const digests[] = {"SHA256", "SHA384", "SHA512"};
	EVP_PKEY *keys[] = {rsa_key(3072), p256(), EVP_EC_gen("P-384"),
	    EVP_EC_gen("P-521"), EVP_PKEY_Q_keygen(NULL, NULL, "ED25519")};

	for (size_t k = 0; k < 5; k++) {
		struct company_ca ca;

		company_ca_make(&ca, keys[k], "Root", 1, NULL, NULL);
		for (int d = 0; d < (k == 0 ? 6 : 3); d++) {
			company_crl_make(&der, &ca,
			    &(struct company_crl){WEEKLY,
				.digest = digests[d % 3],
				.salt = d < 3 ? 0 : 32 + 16 * (d % 3)});
			MUST(judged(&ca, &ours));
			assert_null(facts.envoy_flaw);
			der.p[der.len - 1] ^= 1;
			REFUSED(judged(&ca, &ours), E_NOTFOUND, "signature");
		}
		company_ca_free(&ca);
	}
}

TEST(sha1_and_short_keys_are_refused)
{
	struct company_ca weak;

	REFUSED(ROOT(.digest = "SHA1"), E_UNSUPPORTED, "signature algorithm");
	company_ca_make(&weak, EVP_RSA_gen(1024), "Weak", 1, NULL, NULL);
	company_crl_make(&der, &weak, &(struct company_crl){WEEKLY});
	REFUSED(judged(&weak, &ours), E_UNSUPPORTED, "2048");
	company_ca_free(&weak);
}

TEST(a_crl_needs_no_number_and_no_extensions)
{
	struct company_crl c = {.this_s = NOW_S, .next_s = NOW_S + 1};

	MUST(of_issuing(c));
	assert_int_equal(facts.number.len, 0);
	c.v1 = true;
	MUST(of_issuing(c));
	assert_int_equal(facts.this_s, NOW_S);
	assert_int_equal(facts.next_s, NOW_S + 1);
	c.next_s = 0;
	REFUSED(of_issuing(c), E_INVAL, "nextUpdate");
}

TEST(the_extensions_of_ad_cs_are_taken)
{
	MUST(ISSUING(.extension = {"1.3.6.1.4.1.311.21.1", "DER:020100"}));
	MUST(ISSUING(.extension = {"freshestCRL", "URI:http://a/a+.crl"}));
	MUST(ISSUING(.extension = {
			 "1.3.6.1.4.1.311.21.4", "ASN1:UTC:261201000000Z"}));
	assert_int_equal(facts.publish_s, 1796083200);
}

TEST(a_crl_that_does_not_cover_us_is_refused_with_the_cause)
{
	static const char *const rows[][3] = {
	    {"2.5.29.27", "critical,DER:020104", "delta CRL"},
	    {"2.5.29.27", "DER:020104", "delta CRL"},
	    {IDP, "critical,onlyuser:TRUE", "only end-entity"},
	    {IDP, "critical,onlyAA:TRUE", "only attribute"},
	    {IDP, "critical,indirectCRL:TRUE", "indirect"},
	    {IDP, "critical,onlysomereasons:keyCompromise", "some revocation"},
	    {IDP, "critical,fullname:URI:http://pki.example/b.crl",
		"partition"},
	    {"1.2.3.4", "critical,DER:0500", "critical extension"}};
	static const long serial = 1;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		REFUSED(ISSUING(.extension = {rows[i][0], rows[i][1]}),
		    E_UNSUPPORTED, rows[i][2]);
	REFUSED(ISSUING(.serials = &serial, .serials_n = 1,
		    .entry_extension = {"2.5.29.29", "critical,DER:3000"}),
	    E_UNSUPPORTED, "indirect");
	REFUSED(ISSUING(.serials = &serial, .serials_n = 1,
		    .entry_extension = {"1.2.3.4", "critical,DER:0500"}),
	    E_UNSUPPORTED, "critical extension");
}

TEST(our_partition_and_an_arl_are_taken)
{
	MUST(ISSUING(.extension = {IDP, "critical,fullname:" COMPANY_POINT}));
	MUST(ca_crl_suits_envoy(&facts, &err));
	MUST(ROOT(.extension = {IDP, "critical,onlyCA:TRUE"}));
	MUST(ca_crl_suits_envoy(&facts, &err));
}

TEST(a_valid_crl_that_would_stop_envoy_is_marked)
{
	static const long serial = 2;

	MUST(ROOT(.extension = {IDP, "critical,fullname:" COMPANY_POINT}));
	REFUSED(ca_crl_suits_envoy(&facts, &err), E_UNSUPPORTED, "root itself");
	MUST(ROOT(.extension = {"authorityKeyIdentifier", "DER:3003820108"}));
	REFUSED(ca_crl_suits_envoy(&facts, &err), E_UNSUPPORTED,
	    "another certificate");
	MUST(ROOT(.extension = {"authorityKeyIdentifier", "issuer:always"}));
	MUST(ca_crl_suits_envoy(&facts, &err));
	MUST(ROOT(.salt = 20));
	REFUSED(ca_crl_suits_envoy(&facts, &err), E_UNSUPPORTED, "salt");
	MUST(ROOT(.salt = 20, .serials = &serial, .serials_n = 1));
	MUST(ca_crl_suits_envoy(&facts, &err));
}

TEST(the_crl_of_another_ca_is_not_found)
{
	struct company_ca twin;

	company_ca_make(&twin, p256(), "Issuing", 3, &root, NULL);
	company_crl_make(&der, &root, &(struct company_crl){WEEKLY});
	REFUSED(judged(&issuing, &ours), E_NOTFOUND, "another CA");
	company_crl_make(&der, &twin, &(struct company_crl){WEEKLY});
	REFUSED(judged(&issuing, &ours), E_NOTFOUND, "another key");
	company_crl_make(
	    &der, &twin, &(struct company_crl){WEEKLY, .v1 = true});
	REFUSED(judged(&issuing, &ours), E_NOTFOUND, "signature");
	company_ca_free(&twin);
}

TEST(a_ca_needs_crl_sign)
{
	static const char *const usage[] = {"keyUsage", "keyCertSign", NULL};
	struct company_ca ca;

	company_ca_make(&ca, p256(), "Mute", 3, &root, usage);
	company_crl_make(&der, &ca, &(struct company_crl){WEEKLY});
	REFUSED(judged(&ca, &ours), E_UNSUPPORTED, "cRLSign");
	company_ca_free(&ca);
}

TEST(a_hold_and_a_root_that_lists_itself_count_as_revoked)
{
	static const long serials[] = {OUR_SERIAL, ROOT_SERIAL};

	MUST(ISSUING(.serials = serials, .serials_n = 2, .reason = 6));
	assert_true(facts.revoked && !facts.root_revoked);
	assert_string_equal(
	    ca_crl_reason_name(facts.reason), "certificateHold");
	assert_int_equal(facts.revoked_s, NOW_S - 1);
	MUST(ISSUING(.serials = serials + 1, .serials_n = 1));
	assert_false(facts.revoked);
	MUST(ROOT(.serials = serials + 1, .serials_n = 1));
	assert_true(facts.revoked && facts.root_revoked);
}

static enum code inspected(struct company_crl c)
{
	company_crl_make(&der, &issuing, &c);
	return pki_upstream_crl_inspect(buf_span(&der), buf_span(&issuing.cert),
	    buf_span(&ours.cert), &facts, &err);
}

#define INSPECTED(...) inspected((struct company_crl){WEEKLY, __VA_ARGS__})

TEST(remove_from_crl_lifts_a_revocation_only_in_a_delta_crl)
{
	static const long serial = OUR_SERIAL;
	static const struct {
		long base;
		int reason;
		bool revoked;
	} rows[] = {{4, CA_CRL_REASON_HOLD, true},
	    {4, CA_CRL_REASON_REMOVE, false}, {0, CA_CRL_REASON_REMOVE, true}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		MUST(INSPECTED(.base = rows[i].base, .serials = &serial,
		    .serials_n = 1, .reason = rows[i].reason));
		assert_int_equal(facts.delta, rows[i].base != 0);
		assert_int_equal(facts.revoked, rows[i].revoked);
	}
}

TEST(only_a_delta_crl_may_name_a_distribution_point_of_its_own)
{
	static const char point[] = "critical,fullname:URI:http://a/a+.crl";

	REFUSED(
	    INSPECTED(.extension = {IDP, point}), E_UNSUPPORTED, "partition");
	MUST(INSPECTED(.base = 4, .extension = {IDP, point}));
	assert_int_equal(facts.partition.len, 0);
}

TEST(a_crl_over_the_limit_can_still_be_inspected)
{
	static const long serial = OUR_SERIAL;
	FREED struct buf filler = {0};

	buf_printf(&filler, "ASN1:IA5:%0*d%c", CA_UPSTREAM_CRL_MAX, 0, '\0');
	MUST(INSPECTED(.serials = &serial, .serials_n = 1,
	    .extension = {"1.2.3.4", (const char *)filler.p}));
	assert_true(facts.revoked && facts.size > CA_UPSTREAM_CRL_MAX);
}

TEST(a_crl_over_the_limit_is_refused_with_its_size)
{
	static long serials[13000];

	for (long i = 0; i < 13000; i++)
		serials[i] = 0x1000000 + i;
	MUST(ISSUING(.serials = serials, .serials_n = 11000));
	assert_int_equal(facts.entries, 11000);
	REFUSED(ISSUING(.serials = serials, .serials_n = 13000), E_UNSUPPORTED,
	    "the limit is 262144");
}

/* ---- Properties ---- */

static uint64_t draw(uint64_t *seed, uint64_t below)
{
	*seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (*seed >> 33) % below;
}

TEST(we_are_revoked_exactly_when_our_serial_is_listed)
{
	static const long near[] = {OUR_SERIAL, -OUR_SERIAL,
	    OUR_SERIAL - 0x10000, OUR_SERIAL << 8, OUR_SERIAL >> 8, 0xf1, 0, 2};
	uint64_t seed = 72;

	for (int round = 0; round < 200; round++) {
		size_t n = draw(&seed, 7);
		bool listed = false;
		long serials[6];

		for (size_t i = 0; i < n; i++) {
			serials[i] = near[draw(&seed, 8)];
			listed = listed || serials[i] == OUR_SERIAL;
		}
		MUST(ISSUING(.serials = serials, .serials_n = n,
		    .reason = (int)draw(&seed, 11)));
		assert_int_equal(facts.revoked, listed);
		assert_int_equal(facts.entries, n);
	}
}

TEST(no_changed_or_shortened_crl_is_taken)
{
	static const long serial = OUR_SERIAL;
	uint64_t seed = 72;
	size_t len;

	MUST(ROOT(.serials = &serial, .serials_n = 1, .salt = 32));
	len = der.len;
	for (size_t i = 0; i < len; i++) {
		uint8_t bit = (uint8_t)(1U << draw(&seed, 8));

		der.p[i] ^= bit;
		assert_int_not_equal(judged(&root, &issuing), E_OK);
		der.p[i] ^= bit;
		der.len = i;
		REFUSED(judged(&root, &issuing), E_INVAL, "not a CRL");
		der.len = len;
	}
}

/* Every CRL with two dates, three numbers or none, and either status. */
static struct ca_crl_facts kind_of_crl(unsigned n)
{
	const struct span numbers[] = {SPAN_EMPTY, span_of("\x7f", 1),
	    span_of("\x00\x80", 2), span_of("\x01\x00", 2)};

	return (struct ca_crl_facts){.this_s = NOW_S + (n & 1),
	    .revoked = (n & 2) != 0,
	    .number = numbers[n >> 2]};
}

TEST(no_two_crls_replace_each_other_and_time_never_goes_back)
{
	for (unsigned n = 0; n < 16 * 16; n++) {
		struct ca_crl_facts a = kind_of_crl(n / 16);
		struct ca_crl_facts b = kind_of_crl(n % 16);

		if (ca_crl_replaces(&a, &b, NULL) != E_OK)
			continue;
		assert_true(a.this_s >= b.this_s);
		REFUSED(ca_crl_replaces(&b, &a, &err), E_CONFLICT, "not newer");
	}
}

TEST(a_lower_number_is_taken_but_lifts_no_revocation)
{
	struct ca_crl_facts old = kind_of_crl(12), later = kind_of_crl(4 + 1);

	MUST(ca_crl_replaces(&later, &old, &err));
	old.revoked = true;
	REFUSED(ca_crl_replaces(&later, &old, &err), E_CONFLICT, "lower CRL");
	later.number = span_of("\x01\x01", 2);
	MUST(ca_crl_replaces(&later, &old, &err));
	later.this_s = old.this_s;
	MUST(ca_crl_replaces(&later, &old, &err));
}

TEST(a_crl_is_in_force_from_this_update_until_next_update)
{
	MUST(ISSUING());
	REFUSED(ca_crl_in_force(&facts, NOW_S - 1, &err), E_UNAVAILABLE,
	    "not valid before 2026-11-25");
	MUST(ca_crl_in_force(&facts, NOW_S, &err));
	MUST(ca_crl_in_force(&facts, NOW_S + WEEK_S - 1, &err));
	REFUSED(ca_crl_in_force(&facts, NOW_S + WEEK_S, &err), E_STALE,
	    "expired at 2026-12-02");
}

TEST(distribution_points_are_listed_in_order)
{
	struct span urls[3];

	assert_int_equal(pki_crl_urls(buf_span(&ours.cert), urls, 3), 2);
	assert_true(span_eq_str(urls[0], "ldap:///CN=a"));
	assert_true(span_eq_str(urls[1], "http://pki.example/a.crl"));
	assert_int_equal(pki_crl_urls(buf_span(&ours.cert), urls, 1), 1);
	assert_int_equal(pki_crl_urls(buf_span(&root.cert), urls, 3), 0);
}

TEST(a_summary_has_no_control_characters)
{
	struct company_ca ca;
	struct pki_summary s;

	company_ca_make(&ca, p256(), "M\xc3\xbc\x1b[2J CA", 1, NULL, NULL);
	pki_cert_summary(buf_span(&ca.cert), &s);
	assert_string_equal(s.name, "M?[2J CA");
	assert_int_equal(s.until_s, NOW_S + 730 * 86400ULL);
	company_ca_free(&ca);
}
