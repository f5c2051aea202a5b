/* What an issuer certificate may carry, and its subject under directoryName
 * constraints. */
#include "help.h"

#include "base/text.h"
#include "pki/dn.h"
#include "pki/issuer_name.h"
#include "pki/ocsp.h"
#include "pki/root.h"

static struct issuer_plan plan;
static struct buf spki;

void before_all(void)
{
	chain_make(&chain, false);
	spki_of(&spki, chain.issuer_key);
}

void after_all(void)
{
	chain_free(&chain);
	buf_free(&spki);
}

void before_each(void)
{
	plan = (struct issuer_plan){.root_key = chain.root_key,
	    .root_cert = buf_span(&chain.root),
	    .trust_domain = span_str(TD),
	    .cluster = span_str("east")};
}

void after_each(void)
{
	no_leftovers();
}

static enum code make(struct buf *der)
{
	return issuer_cert_make(
	    der, &plan, buf_span(&spki), NOW_S, 86400, &err);
}

/* As `openssl x509 -text` prints it. */
static bool shows(const struct buf *der, const char *text)
{
	BIO *out = BIO_new(BIO_s_mem());
	char *all;
	bool does;

	X509_print_ex(out, x509_of(der), XN_FLAG_SEP_COMMA_PLUS, 0);
	BIO_write(out, "", 1);
	BIO_get_mem_data(out, &all);
	does = strstr(all, text) != NULL;
	BIO_free(out);
	return does;
}

static bool points_to(const struct buf *der, const char *before,
    struct span root, const char *ending)
{
	char hex[2 * CA_KEY_ID_LEN + 1], text[200];
	struct pki_issuer of;

	MUST(pki_issuer_from_cert(root, &of, &err));
	hex_encode(hex, of.key_id, CA_KEY_ID_LEN);
	snprintf(text, sizeof(text), "%s/ca/%s.%s\n", before, hex, ending);
	return shows(der, text);
}

static void ask_for_all(void)
{
	plan.exts = (struct ca_issuer_exts){.crl_url = span_str("http://crl"),
	    .aia_url = span_str("http://aia:8080/x"),
	    .policies = {span_str("2.999.1"),
		span_str("2.25.329800735698586629295641978511506172918")},
	    .policies_n = 2};
}

TEST(an_issuer_has_the_urls_and_policies_of_its_plan_and_no_others)
{
	FREED struct buf plain = {0}, der = {0};

	MUST(make(&plain));
	assert_int_equal(X509_get_ext_count(x509_of(&plain)), 4);
	ask_for_all();
	MUST(make(&der));
	assert_true(points_to(&der, "URI:http://crl", plan.root_cert, "crl"));
	assert_true(points_to(
	    &der, "CA Issuers - URI:http://aia:8080/x", plan.root_cert, "cer"));
	assert_true(shows(&der, "Policy: 2.999.1\n"));
	assert_true(
	    shows(&der, "2.25.329800735698586629295641978511506172918"));
}

TEST(a_bad_url_or_oid_is_refused)
{
	static const char *const oids[] = {"", "1", "3.1", "1.40", "1.02",
	    "1.2.", "1..2", "1.2 ", "anyPolicy"};
	FREED struct buf der = {0};

	ask_for_all();
	for (size_t i = 0; i < ROWS(oids); i++) {
		plan.exts.policies[1] = span_str(oids[i]);
		REFUSED(make(&der), E_INVAL, "is not an OID");
	}
	plan.exts.policies[1] = plan.exts.policies[0];
	REFUSED(make(&der), E_INVAL, "2.999.1 twice");
	plan.exts.policies_n = CA_POLICY_OIDS_MAX + 1;
	REFUSED(make(&der), E_INVAL, "the limit is 8");
	plan.exts.aia_url = span_str("https://aia");
	REFUSED(make(&der), E_INVAL, "--issuer-aia-url \"https://aia\"");
}

TEST(the_next_root_keeps_the_constraints_and_points_to_its_own_files)
{
	FREED struct buf was = {0}, is = {0}, next = {0};
	const struct ca_crypto c = pki_ca_crypto();
	struct ca_cert_facts f;

	ask_for_all();
	plan.flags = PKI_NAME_CONSTRAINTS | PKI_DELEGATES;
	MUST(make(&was));
	MUST(pki_key_new(CA_KEY_P384, &plan.root_key, &err));
	MUST(pki_root_make(&next, plan.root_key, span_str(TD), NOW_S, &err));
	plan.root_cert = buf_span(&next);
	plan.flags = 0;
	MUST(issuer_cert_again(&is, &plan, buf_span(&was), &err));
	assert_true(c.issuer(NULL, buf_span(&is), plan.root_cert, &f, &err));
	assert_true(points_to(&is, "http://crl", plan.root_cert, "crl"));
	assert_true(shows(&is, "pathlen:1"));
	assert_true(shows(&is, "Permitted:\n                  DNS:" TD "\n"));
	assert_false(shows(&is, "Excluded"));
	assert_int_equal(ASN1_INTEGER_cmp(X509_get0_serialNumber(x509_of(&was)),
			     X509_get0_serialNumber(x509_of(&is))),
	    0);
	assert_int_equal(X509_subject_name_cmp(x509_of(&was), x509_of(&is)), 0);
	assert_int_equal(f.not_after_s, NOW_S + 86400);
	EVP_PKEY_free(plan.root_key);
}

/* ---- directoryName constraints ---- */

/* A CA certificate with those subtrees; "!" in front excludes one. */
static void constrained(struct buf *der, const char *const *names)
{
	NAME_CONSTRAINTS *nc = NAME_CONSTRAINTS_new();
	X509 *x = X509_dup(x509_of(&chain.root));
	uint8_t *bytes = NULL;
	int len;

	for (; *names != NULL; names++) {
		bool no = **names == '!';
		STACK_OF(GENERAL_SUBTREE) **list =
		    no ? &nc->excludedSubtrees : &nc->permittedSubtrees;
		GENERAL_SUBTREE *tree = GENERAL_SUBTREE_new();
		FREED struct buf name = {0};
		const uint8_t *at;

		MUST(pki_dn_parse(&name, span_str(*names + no), &err));
		at = name.p;
		GENERAL_NAME_set0_value(tree->base, GEN_DIRNAME,
		    d2i_X509_NAME(NULL, &at, (long)name.len));
		if (*list == NULL)
			*list = sk_GENERAL_SUBTREE_new_null();
		sk_GENERAL_SUBTREE_push(*list, tree);
	}
	X509_add1_ext_i2d(x, NID_name_constraints, nc, 1, 0);
	X509_sign(x, chain.root_key, EVP_sha256());
	len = i2d_X509(x, &bytes);
	buf_add(der, bytes, (size_t)len);
	OPENSSL_free(bytes);
	X509_free(x);
	NAME_CONSTRAINTS_free(nc);
}

TEST(an_issuer_is_named_within_what_every_ca_above_permits)
{
	static const struct {
		const char *ours[3], *theirs[3], *subject;
	} rows[] = {
	    {{"/O=" TD}, {"!/O=Other"}, "Subject: O=" TD ",CN=east issuer"},
	    {{"/C=US/O=Corp"}, {"/C=US"},
		"Subject: C=US,O=Corp,OU=" TD ",CN=east issuer,serialNumber="},
	    {{"/C=US"}, {"/C=US/O=Corp"}, "Subject: C=US,O=Corp,OU=" TD},
	    {{"/O=A", "/O=B"}, {"!/O=a"}, "Subject: O=B,OU=" TD},
	    {{"/O=A"}, {"/O=B"}, NULL},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf ours = {0}, theirs = {0}, der = {0};
		struct span above[2];

		constrained(&ours, rows[i].ours);
		constrained(&theirs, rows[i].theirs);
		above[0] = buf_span(&ours);
		above[1] = buf_span(&theirs);
		plan.above = above;
		plan.above_n = 2;
		if (rows[i].subject == NULL) {
			REFUSED(make(&der), E_DENIED, "permit no subject");
			REFUSED(issuer_cert_again(
				    &der, &plan, buf_span(&chain.issuer), &err),
			    E_DENIED, "the subject of issuer east");
			continue;
		}
		MUST(make(&der));
		assert_true(shows(&der, rows[i].subject));
	}
}

static bool responder_has(struct span issuer, const char *subject)
{
	struct ca_responder r = {.node = 1, .not_after_s = NOW_S};
	FREED struct buf tbs = {0}, name = {0};

	assert_true(ocsp_responder_tbs(&tbs, &r, issuer));
	MUST(pki_dn_parse(&name, span_str(subject), &err));
	return memmem(tbs.p, tbs.len, name.p, name.len) != NULL;
}

TEST(a_responder_is_named_below_the_same_directory_name_as_its_issuer)
{
	FREED struct buf ca = {0}, der = {0};
	struct span above;

	assert_true(responder_has(
	    buf_span(&chain.issuer), "/CN=OCSP responder of node 1"));
	constrained(&ca, (const char *[]){"/C=US/O=Corp", NULL});
	above = buf_span(&ca);
	plan.above = &above;
	plan.above_n = 1;
	MUST(make(&der));
	assert_true(responder_has(
	    buf_span(&der), "/C=US/O=Corp/CN=OCSP responder of node 1"));
}
