/* Name constraints at their edges: malformed ones allow nothing, and a profile
 * is told how much of it fits. */
#include "ca/model/istiod_names.h"
#include "pki/fit.h"
#include "tree.h"

#include <sodium.h>

#define S(text) span_str(text)
#define NAMES(text) WITH("nameConstraints", text)

static struct pki_path p;
static struct buf warnings;

void after_each(void)
{
	tree_clear();
	buf_free(&warnings);
}

static void under(const char *const *with)
{
	p = (struct pki_path){{DER(tree_ca("top", NULL, with))}, 1, false};
}

static enum code dns(const char *name)
{
	return pki_path_allows_name(&p, PKI_NAME_DNS, S(name), &err);
}

static void count(void *n, struct span base)
{
	(void)base;
	++*(int *)n;
}

TEST(a_ca_whose_constraints_cannot_be_read_allows_nothing)
{
	static const char *const rows[][2] = {
	    {"nameConstraints", "DER:0500"},
	    {"nameConstraints", "DER:30020500"},
	    {"extendedKeyUsage", "DER:30050601"},
	    {"nameConstraints", "DER:3004a0023000"},
	    {"nameConstraints", "DER:3007a0053003020161"},
	    {"nameConstraints", "DER:3007a0053003820561"},
	    {"nameConstraints", "DER:300ba0053003820161a1020500"},
	    {"extendedKeyUsage", "DER:0500"},
	    {"extendedKeyUsage", "DER:3000"},
	};
	int subtrees = 0;

	for (size_t i = 0; i < ROWS(rows); i++) {
		under(WITH(rows[i][0], rows[i][1]));
		REFUSED(dns("a"), E_DENIED, "not valid DER");
		pki_path_each_subtree(&p, PKI_NAME_DNS, count, &subtrees);
	}
	assert_int_equal(subtrees, 0);
}

/* A serial, and then so many empty fields; a certificate has five. */
#define TBS5 "02010130003000300030003000"

TEST(a_certificate_that_lacks_a_field_allows_nothing)
{
	static const char *const rows[] = {"0500", "30020500",
	    "300c300a30003000300030003000", "300d300b0201013000300030003000",
	    "3011300f" TBS5 "0500", "30133011" TBS5 "a3020500",
	    "30153013" TBS5 "a30430020500", "30173015" TBS5 "a306300430020400",
	    "30183016" TBS5 "a3073005300306012a"};

	p = (struct pki_path){.n = 1};
	for (size_t i = 0; i < ROWS(rows); i++) {
		p.certs[0] = tree_bytes(rows[i]);
		REFUSED(dns("a"), E_DENIED, "not valid DER");
	}
	/* Certificates that end after their serial, signature, issuer... */
	for (int n = 0; n < 5; n++) {
		char text[60];

		snprintf(text, sizeof(text), "30{30{%.*s}}", 6 + 4 * n, TBS5);
		p.certs[0] = tree_bytes(text);
		REFUSED(dns("a"), E_DENIED, "not valid DER");
	}
	p.certs[0] = tree_bytes("300f300d" TBS5);
	MUST(dns("a"));
}

#define PERMITS(subtree)                                                       \
	"30{30{" TBS5 "a3{30{30{06{551d1e}04{30{a0{30{" subtree "}}}}}}}}}"

/* sodium_malloc puts a page that cannot be read behind the certificate. */
TEST(nothing_is_read_behind_an_empty_subtree_or_name)
{
	static const char *const rows[][2] = {
	    {PERMITS(""), "not valid DER"}, {PERMITS("86{}"), "permitted"}};

	assert_true(sodium_init() >= 0);
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct span der = tree_bytes(rows[i][0]);
		uint8_t *copy = sodium_malloc(der.len);

		memcpy(copy, der.p, der.len);
		p = (struct pki_path){{span_of(copy, der.len)}, 1, false};
		REFUSED(pki_path_allows_name(
			    &p, PKI_NAME_URI, S("spiffe://td"), &err),
		    E_DENIED, rows[i][1]);
		sodium_free(copy);
	}
}

TEST(a_subtree_with_bounds_or_a_wrong_length_allows_nothing)
{
	under(NAMES("DER:300aa0083006820161800100"));
	MUST(dns("a"));
	under(NAMES("DER:300aa0083006820161800101"));
	REFUSED(dns("a"), E_DENIED, "malformed:");
	under(NAMES("DER:300aa0083006820161810101"));
	REFUSED(dns("a"), E_DENIED, "malformed:");
	under(NAMES("DER:3009a10730058703c00002"));
	REFUSED(
	    pki_path_allows_name(&p, PKI_NAME_IP, tree_bytes("c0000207"), &err),
	    E_DENIED, "malformed: (3 octets)");
	under(NAMES("DER:3008a0063004a4020500"));
	REFUSED(pki_path_allows_name(
		    &p, PKI_NAME_DIRECTORY, tree_bytes("3000"), &err),
	    E_DENIED, "directoryName constraint of the chain is malformed");
}

TEST(names_are_matched_by_their_form)
{
	static const struct {
		const char *constraint, *name;
		enum pki_name_type type;
		const char *why; /* NULL: it is allowed */
	} rows[] = {
	    {"DER:3006a10430028200", "a", PKI_NAME_DNS, "excluded: \"\""},
	    {"excluded;DNS:a.example", "*.elpmaxe", PKI_NAME_DNS, NULL},
	    {"DER:3006a00430028600", "spiffe://td", PKI_NAME_URI, "permitted"},
	    {"DER:3006a00430028100", "a@example", PKI_NAME_EMAIL, "permitted"},
	    {"DER:3006a00430028600", "spiffe:///a", PKI_NAME_URI, NULL},
	    {"excluded;DNS:.example", "*.example", PKI_NAME_DNS, "excluded"},
	    {"excluded;DNS:a.example,excluded;DNS:example", "a.example",
		PKI_NAME_DNS, "(excluded: a.example)"},
	    {"permitted;URI:td", "spiffe:td", PKI_NAME_URI, "permitted"},
	    {"permitted;email:@example", "a@example", PKI_NAME_EMAIL, NULL},
	    {"permitted;email:a@example", "a@x.example", PKI_NAME_EMAIL,
		"permitted"},
	    {"permitted;email:a@example", "a@elpmaxe", PKI_NAME_EMAIL,
		"permitted"},
	    {"permitted;IP:2001:db8::/ffff:ffff::", "\1\1\1\1", PKI_NAME_IP,
		"2001:db8::/32"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		under(NAMES(rows[i].constraint));
		REFUSED(pki_path_allows_name(
			    &p, rows[i].type, S(rows[i].name), &err),
		    rows[i].why != NULL ? E_DENIED : E_OK, rows[i].why);
	}
}

TEST(a_directory_name_that_cannot_be_read_is_in_no_subtree)
{
	/* It permits O=a. */
	under(NAMES("DER:3014a0123010a40e300c310a3008060355040a0c0161"));
	REFUSED(pki_path_allows_name(
		    &p, PKI_NAME_DIRECTORY, tree_bytes("30{31{05{}}}"), &err),
	    E_DENIED, "is malformed");
	REFUSED(pki_path_allows_name(&p, PKI_NAME_DIRECTORY,
		    tree_bytes("30{31{30{06{55040a}0c{'b'}}}05{}}"), &err),
	    E_DENIED, "(malformed)\" violates");
}

#define O_A "31{30{06{55040a}0c{'a'}}}"

TEST(a_subject_that_is_shorter_than_a_directory_is_not_in_it)
{
	/* It permits O=a,O=a. */
	under(NAMES("DER:3020a01e301ca41a3018310a3008060355040a0c0161"
		    "310a3008060355040a0c0161"));
	MUST(pki_path_allows_name(
	    &p, PKI_NAME_DIRECTORY, tree_bytes("30{" O_A O_A "}"), &err));
	REFUSED(pki_path_allows_name(
		    &p, PKI_NAME_DIRECTORY, tree_bytes("30{" O_A "}"), &err),
	    E_DENIED, "permitted");
}

TEST(a_ca_that_cannot_be_read_allows_no_leaf_and_no_usage)
{
	const struct ca_issue i = {0};

	under(NAMES("DER:0500"));
	REFUSED(pki_path_allows_leaf(&p, &i, &err), E_DENIED, "not valid DER");
	REFUSED(pki_path_allows_usages(&p, 0, &err), E_DENIED, "not valid DER");
}

TEST(a_common_name_is_constrained_if_openssl_takes_it_for_a_host)
{
	static const char *const hosts[] = {"a.b", "a-1.b"};
	static const char *const others[] = {"a.b.", "-a.b", "a~.b", "a:.b"};
	struct ca_issue i = {0};

	under(NAMES("permitted;DNS:example"));
	for (size_t k = 0; k < ROWS(hosts); k++) {
		i.common_name = S(hosts[k]);
		REFUSED(pki_path_allows_leaf(&p, &i, &err), E_DENIED,
		    "common name, read as DNS name");
	}
	for (size_t k = 0; k < ROWS(others); k++) {
		i.common_name = S(others[k]);
		MUST(pki_path_allows_leaf(&p, &i, &err));
	}
}

TEST(a_path_has_each_ca_once_and_allows_nothing_if_one_did_not_fit)
{
	under(NULL);
	pki_path_add(&p, p.certs[0]);
	assert_int_equal(p.n, 1);
	while (p.n < PKI_PATH_MAX)
		pki_path_add(&p, DER(tree_ca("more", NULL, NULL)));
	pki_path_add(&p, SPAN_EMPTY);
	MUST(dns("a"));
	pki_path_add(&p, DER(tree_ca("more", NULL, NULL)));
	REFUSED(dns("a"), E_DENIED, "more than 24 CAs");
}

/* ---- Profiles ---- */

static struct ca_profile profile;

static struct ca_profile *fresh(uint32_t doors)
{
	profile = (struct ca_profile){.name = S("web"), .doors = doors};
	return &profile;
}

static enum code fit(void)
{
	buf_clear(&warnings);
	return pki_fit_profile(&p, S(TD), &profile, &warnings, &err);
}

static void fits(bool wholly)
{
	MUST(fit());
	assert_int_equal(warnings.len == 0, wholly);
}

TEST(a_profile_fits_in_part_if_a_request_may_leave_the_forbidden_usage_out)
{
	under(WITH("extendedKeyUsage", "serverAuth"));
	fresh(CA_DOOR_VAULT);
	fits(false);
	profile.usages = CA_USAGE_CLIENT;
	REFUSED(fit(), E_DENIED, "clientAuth");
	fresh(0);
	REFUSED(fit(), E_DENIED, "clientAuth");
}

TEST(only_a_profile_with_spiffe_ids_needs_the_trust_domains_uri)
{
	under(NAMES("permitted;URI:other.example"));
	fresh(CA_DOOR_VAULT);
	fits(true);
	profile.identities_n = 1;
	REFUSED(fit(), E_DENIED, "spiffe://" TD);
	fresh(CA_DOOR_VAULT)->usages = CA_USAGE_CA;
	REFUSED(fit(), E_DENIED, "spiffe://" TD);
}

TEST(a_pattern_is_tried_inside_and_outside_of_each_subtree)
{
	under(NAMES("excluded;DNS:example,excluded;email:example"));
	fresh(CA_DOOR_VAULT)->dns_n = 1;
	profile.dns[0] = S("*.a.example");
	REFUSED(fit(), E_DENIED, "excluded: example");
	profile.dns[0] = S("**.a.example");
	REFUSED(fit(), E_DENIED, "excluded: example");
	fresh(CA_DOOR_VAULT)->emails_n = 1;
	profile.emails[0] = S("*@example");
	REFUSED(fit(), E_DENIED, "any-name@example");
	under(NAMES("excluded;DNS:.a.example"));
	fresh(CA_DOOR_VAULT)->dns_n = 1;
	profile.dns[0] = S("**.example");
	fits(false);
}

TEST(a_wildcard_is_tried_with_a_name_that_it_covers)
{
	static const char *const patterns[] = {"*.example", "**.example"};

	fresh(CA_DOOR_VAULT)->dns_n = 1;
	under(NAMES("permitted;DNS:other"));
	for (size_t i = 0; i < ROWS(patterns); i++) {
		profile.dns[0] = S(patterns[i]);
		REFUSED(fit(), E_DENIED, "name any-name.example violates");
	}
	under(NAMES("permitted;DNS:.a.example"));
	fits(false);
	under(NAMES("DER:3006a10430028100")); /* an empty email constraint */
	fresh(CA_DOOR_VAULT)->emails_n = 1;
	profile.emails[0] = S("*@example");
	fits(true);
}

TEST(a_subtree_with_a_leading_dot_is_tried_with_a_name_below_it)
{
	under(NAMES("excluded;DNS:.a.example"));
	fresh(CA_DOOR_VAULT)->dns_n = 1;
	profile.dns[0] = S("**.example");
	fits(false);
	assert_true(buf_add_u8(&warnings, 0));
	assert_non_null(strstr((char *)warnings.p, "name any-name.a.example"));
}

TEST(a_subtree_that_is_longer_than_any_name_is_not_tried)
{
	char text[4100];

	snprintf(text, sizeof(text), "excluded;DNS:%04000d.example", 0);
	memset(text + strlen("excluded;DNS:"), 'A', 4000);
	under(NAMES(text));
	fresh(CA_DOOR_VAULT)->dns_n = 1;
	profile.dns[0] = S("**.example");
	fits(true);
}

TEST(a_network_is_tried_at_the_edges_of_each_range)
{
	under(NAMES("permitted;IP:192.0.2.128/255.255.255.128"));
	fresh(CA_DOOR_VAULT)->networks_n = 1;
	profile.networks[0] = S("192.0.2.0/24");
	fits(false);
	profile.networks[0] = S("0.0.0.0/0");
	fits(false);
	profile.networks[0] = S("no network");
	fits(true);
	under(NAMES("DER:3028a12630248722"
		    "0000000000000000000000000000000000"
		    "0000000000000000000000000000000000"));
	profile.networks[0] = S("192.0.2.0/24");
	REFUSED(fit(), E_DENIED, "malformed:");
}

TEST(only_fixed_fields_that_place_a_subject_are_compared_with_a_directory)
{
	/* It permits O=a. */
	under(NAMES("DER:3014a0123010a40e300c310a3008060355040a0c0161"));
	fresh(CA_DOOR_VAULT);
	fits(true);
	profile.subject[profile.subject_n++] = S("OU=b");
	fits(true);
	profile.subject[0] = S("O=a");
	fits(true);
	profile.subject[0] = S("O=b");
	REFUSED(fit(), E_DENIED, "CN=any-name,O=b");
	profile.doors = 0; /* a workload's certificate has no such subject */
	fits(true);
	profile.doors = CA_DOOR_VAULT;
	profile.allowed_subject[profile.allowed_subject_n++] = S("O=*");
	fits(false);
	profile.subject[0] = S("O=a");
	fits(true);
}

TEST(only_the_meshs_profile_istiod_needs_all_of_its_names)
{
	under(NAMES("excluded;DNS:istiod.istio-system.svc"));
	fresh(0)->dns_n = 1;
	profile.accounts_n = 1;
	profile.accounts[0] = S("istio-system/istiod");
	profile.dns[0] = S("*.istio-system.svc");
	fits(false);
	profile.name = S(ISTIOD_PROFILE);
	REFUSED(fit(), E_DENIED, "istiod.istio-system.svc");
	profile.doors = CA_DOOR_VAULT;
	fits(false);
}

TEST(istiods_usual_name_is_not_asked_for_once_it_has_a_profile)
{
	const struct ca_view v = {
	    .trust_domain = S(TD), .profiles = fresh(0), .profiles_n = 1};

	under(NAMES("permitted;DNS:example"));
	profile.name = S(ISTIOD_PROFILE);
	profile.accounts[profile.accounts_n++] = S("istio-system/istiod");
	MUST(pki_fit_view(&p, &v, false, &warnings, &err));
	assert_int_equal(warnings.len, 0);
}

TEST(the_mesh_needs_both_tls_usages)
{
	const struct ca_view v = {.trust_domain = S(TD)};

	under(WITH("extendedKeyUsage", "serverAuth"));
	REFUSED(pki_fit_view(&p, &v, false, &warnings, &err), E_DENIED,
	    "workload certificates: clientAuth");
}
