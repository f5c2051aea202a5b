/* Whom the table of verifiers blames, under each anchor.  tests/interop/chains
 * compares all of its rows with the real verifiers. */
#include "../tree.h"
#include "pki/foreign/verifiers.h"

void after_each(void)
{
	tree_clear();
}

/* G, E and Z for those that reject; in lower case for a limit. */
static const char *blamed(
    struct span ours, struct span root, struct span crl, bool anchored)
{
	static char letters[2 * VERIFIERS + 1];
	const struct span certs[] = {ours, root};
	struct verifiers_verdict v;
	size_t n = 0;

	verifiers_judge(&(struct verifiers_chain){certs, 2, &crl, anchored,
			    span_str("mesh.example")},
	    &v);
	for (size_t i = 0; i < VERIFIERS; i++) {
		if (v.rejects[i].code != E_OK)
			letters[n++] = "GEZ"[i];
		if (v.limits[i].code != E_OK)
			letters[n++] = "gez"[i];
	}
	letters[n] = '\0';
	return letters;
}

TEST(a_flaw_counts_only_where_a_verifier_reads_it)
{
	static const struct {
		const char *name, *value, *in_ours, *in_root, *under_own;
	} rows[] = {
	    {"1.2.3", "DER:0500", "", "", ""},
	    {"1.2.3", "critical,DER:0500", "GEZ", "G", ""},
	    {"1.2.2147483648", "DER:0500", "G", "G", "G"},
	    {"crlDistributionPoints", "critical,URI:a:b", "E", "", ""},
	    {"inhibitAnyPolicy", "critical,0", "Z", "", ""},
	    {"nameConstraints", "critical,permitted;RID:1.2", "G", "G", ""},
	    {"nameConstraints", "excluded;URI:example", "GZ", "GZ", ""},
	    {"nameConstraints", "excluded;URI:ample", "Z", "Z", ""},
	    {"nameConstraints", "excluded;email:@example", "G", "G", "G"},
	    {"nameConstraints", "excluded;IP:10.0.0.0/255.0.0.0", "e", "e", ""},
	};
	const struct company_ca *root = tree_ca("root", NULL, NULL);

	for (size_t i = 0; i < ROWS(rows); i++) {
		const char *const *with = WITH(rows[i].name, rows[i].value);
		const struct company_ca *top = tree_ca("top", NULL, with);
		struct span odd = DER(tree_ca("ours", root, with));
		struct span plain = DER(tree_ca("ours", top, NULL));

		assert_string_equal(
		    blamed(odd, DER(root), SPAN_EMPTY, true), rows[i].in_ours);
		assert_string_equal(blamed(odd, DER(root), SPAN_EMPTY, false),
		    rows[i].under_own);
		assert_string_equal(
		    blamed(plain, DER(top), SPAN_EMPTY, true), rows[i].in_root);
		assert_string_equal(
		    blamed(plain, DER(top), SPAN_EMPTY, false), "");
	}
}

TEST(a_crl_counts_only_under_the_corporate_anchor)
{
	const struct company_ca *root = tree_ca("root", NULL, NULL);
	struct span ours = DER(tree_ca("ours", root, NULL));
	struct span old = tree_crl(root, (struct company_crl){.v1 = true});

	assert_string_equal(blamed(ours, DER(root), old, true), "gz");
	assert_string_equal(blamed(ours, DER(root), ours, true), "GEZ");
	assert_string_equal(blamed(ours, DER(root), ours, false), "");
}

TEST(whatever_the_damage_the_own_anchor_adds_no_rejection)
{
	const char *const *with = WITH("nameConstraints",
	    "permitted;DNS:example,excluded;email:a@b", "subjectAltName",
	    "URI:http://a@b:1/%20,IP:10.0.0.1,DNS:example", "policyMappings",
	    "1.2:1.3", "crlDistributionPoints", "URI:a:b");
	const struct company_ca *root = tree_ca("root", NULL, with);
	const struct span sound[] = {DER(tree_ca("ours", root, with)),
	    DER(root), tree_crl(root, (struct company_crl){0})};
	unsigned seed = 1, rejected = 0;

	for (size_t i = 0; i < 3000; i++) {
		struct span in[] = {sound[0], sound[1], sound[2]};
		FREED struct buf copy = {0};
		size_t at = (size_t)rand_r(&seed) % in[i % 3].len;
		char own[2 * VERIFIERS + 1];

		assert_true(buf_add_span(&copy, in[i % 3]));
		copy.p[at] = (uint8_t)rand_r(&seed);
		in[i % 3] = buf_span(&copy);
		(void)snprintf(
		    own, sizeof(own), "%s", blamed(in[0], in[1], in[2], false));
		assert_int_equal(strspn(own, blamed(in[0], in[1], in[2], true)),
		    strlen(own));
		rejected += own[0] != '\0' ? 1 : 0;
	}
	assert_in_range(rejected, 100, 1900);
}
