/* Name constraints and extended key usages: our answer before signing is
 * OpenSSL's verdict on the signed certificate. */
#include "help.h"

#include <openssl/err.h>

#include "base/network.h"
#include "ca/model/subject.h"
#include "pki/fit.h"

static struct chain own;
static struct buf leaf_spki;

void before_all(void)
{
	chain_make(&own, false);
	spki_of(&leaf_spki, own.root_key);
}

void after_all(void)
{
	chain_free(&own);
	buf_free(&leaf_spki);
}

/* The root again, with one more extension in OpenSSL's notation. */
static void root_with(struct buf *der, int nid, const char *value)
{
	static const char sections[] = "[acme]\nC=DE\nO=ACME  corp\n"
				       "[germany]\nC=DE\n"
				       "[sales]\nC=DE\nO=Acme Corp\nOU=Sales\n"
				       "[ours]\nO=" TD "\n";
	const uint8_t *p = own.root.p;
	X509 *x = d2i_X509(NULL, &p, (long)own.root.len);
	BIO *text = BIO_new_mem_buf(sections, -1);
	CONF *conf = NCONF_new(NULL);
	X509_EXTENSION *ext;
	uint8_t *out = NULL;
	X509V3_CTX ctx;
	int len;

	assert_int_equal(NCONF_load_bio(conf, text, NULL), 1);
	X509V3_set_ctx(&ctx, x, x, NULL, NULL, 0);
	X509V3_set_nconf(&ctx, conf);
	assert_non_null(ext = X509V3_EXT_nconf_nid(conf, &ctx, nid, value));
	X509_add_ext(x, ext, -1);
	assert_true(X509_sign(x, own.root_key, EVP_sha256()) > 0);
	len = i2d_X509(x, &out);
	buf_add(der, out, (size_t)len);
	OPENSSL_free(out);
	X509_EXTENSION_free(ext);
	NCONF_free(conf);
	BIO_free(text);
	X509_free(x);
}

static X509 *read_cert(const struct buf *der)
{
	const uint8_t *p = der->p;

	return d2i_X509(NULL, &p, (long)der->len);
}

/* purpose 0: any. */
static bool openssl_takes(
    const struct buf *root, struct ca_issue *i, int purpose)
{
	STACK_OF(X509) *between = sk_X509_new_null();
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	X509_STORE *store = X509_STORE_new();
	FREED struct buf der = {0};
	X509 *anchor = read_cert(root), *leaf;
	bool ok;

	leaf_make(&der, i, &own);
	assert_non_null(leaf = read_cert(&der));
	sk_X509_push(between, read_cert(&own.issuer));
	X509_STORE_add_cert(store, anchor);
	X509_STORE_CTX_init(ctx, store, leaf, between);
	X509_STORE_CTX_set_time(ctx, 0, (time_t)NOW_S);
	if (purpose != 0)
		X509_STORE_CTX_set_purpose(ctx, purpose);
	ok = X509_verify_cert(ctx) == 1;
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	sk_X509_pop_free(between, X509_free);
	X509_free(anchor);
	X509_free(leaf);
	ERR_clear_error();
	return ok;
}

static enum code we_take(const struct buf *root, const struct ca_issue *i)
{
	const struct ca_issuer is = {.cert = buf_span(&own.issuer)};
	const struct ca_view v = {
	    .trust_domain = span_str(TD), .root_cert = buf_span(root)};

	return pki_leaf_allowed(&v, &is, i, &err);
}

static struct ca_issue nameless(void)
{
	struct ca_issue i = issue_plain(&own, buf_span(&leaf_spki));

	i.uri = SPAN_EMPTY;
	return i;
}

/* ---- Random chains and certificates ---- */

static uint64_t seed;

static unsigned draw(unsigned n)
{
	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)(seed >> 33) % n;
}

#define ONE(list) ((list)[draw(ROWS(list))])

static void draw_constraints(struct buf *text)
{
	static const char *const bases[] = {"DNS:corp.example",
	    "DNS:.corp.example", "DNS:Shop.Corp.Example", "DNS:example",
	    "DNS:p.example", "DNS:a.shop.corp.example", "DNS:7",
	    "IP:10.0.0.0/255.0.0.0", "IP:10.1.2.0/255.255.254.0",
	    "IP:0.0.0.0/0.0.0.0", "IP:fd00::/ffff::", "email:corp.example",
	    "email:.corp.example", "email:ann@CORP.example", "email:.example",
	    "URI:corp.example", "URI:.example", "URI:.corp.example",
	    "URI:example", "dirName:acme", "dirName:germany", "dirName:sales",
	    "dirName:ours", "dirName:ours", "RID:1.2.3"};

	buf_add_str(text, "critical");
	for (unsigned n = 1 + draw(5); n > 0; n--)
		buf_printf(text, ",%s;%s",
		    draw(3) == 0 ? "excluded" : "permitted", ONE(bases));
	buf_add_u8(text, 0);
}

static void draw_names(struct ca_issue *i, uint8_t octets[16])
{
	static const char *const hosts[] = {"corp.example", "a.corp.example",
	    "shop.corp.example", "b.a.shop.corp.example", "xcorp.example",
	    "*.corp.example", "*.shop.corp.example", "*.example", "other.test"};
	static const char *const addresses[] = {
	    "10.1.3.255", "10.1.4.0", "11.0.0.1", "fd00::1", "fd01::1"};
	static const char *const emails[] = {"ann@corp.example",
	    "Ann@corp.example", "bob@mail.corp.example", "bob@xcorp.example",
	    "ann@corp.example,bob@other.test"};
	static const char *const uris[] = {"spiffe://corp.example/ns/a/sa/b",
	    "spiffe://mesh.corp.example/ns/a/sa/b", "spiffe://other.test"};
	static const char *const subjects[] = {"CN=Ann Lee\n", "CN=john.doe\n",
	    "CN=a_b.corp.example\n", "CN=10.0.0.7\n", "CN=a-.corp.test\n",
	    "CN=a..test\n", "CN=*.other.test\n", "CN=intranet\n",
	    "C=DE\nO=Acme Corp\nCN=x\n", "C=DE\nO=acme corp\nOU=Sales\nCN=x\n",
	    "C=DE\nL=Ulm\nO=Acme Corp\nCN=x\n", "C=DE\nO=Acme\nCN=x\n",
	    "O=corp.example\nCN=x\n", "O=corp.example\nCN=x.other.test\n"};

	for (unsigned n = draw(4); n > 1; n--)
		i->dns[i->dns_n++] = span_str(ONE(hosts));
	if (draw(3) == 0)
		i->ip[i->ip_n++] =
		    address_octets(span_str(ONE(addresses)), octets);
	if (draw(3) == 0)
		i->emails = span_str(ONE(emails));
	if (draw(3) == 0)
		i->uri = span_str(ONE(uris));
	if (draw(2) == 0 || i->uri.len + subject_first_name(i).len == 0)
		i->subject = span_str(ONE(subjects));
}

/* The one case in which we are stricter. */
static bool is_about_a_wildcard(void)
{
	return strstr(err.text, "DNS name *.") != NULL &&
	       strstr(err.text, "(excluded: ") != NULL;
}

TEST(random_names_get_the_verdict_of_openssl)
{
	size_t taken = 0, refused = 0;

	for (uint64_t round = 1; round <= 250; round++) {
		FREED struct buf text = {0}, root = {0};

		seed = round;
		draw_constraints(&text);
		root_with(&root, NID_name_constraints, (const char *)text.p);
		for (int k = 0; k < 6; k++) {
			struct ca_issue i = nameless();
			uint8_t octets[16];
			bool ours, stricter;

			draw_names(&i, octets);
			err.text[0] = '\0';
			ours = we_take(&root, &i) == E_OK;
			stricter = is_about_a_wildcard();
			no_leftovers();
			if (!stricter && ours != openssl_takes(&root, &i, 0))
				fail_msg("seed %llu, leaf %d, %s: we %s it",
				    (unsigned long long)round, k, text.p,
				    ours ? "take" : "refuse");
			++*(ours ? &taken : &refused);
		}
	}
	assert_true(taken > 300 && refused > 300);
}

/* ---- Refusals ---- */

TEST(a_refusal_names_the_name_the_constraint_and_the_ca)
{
	static const struct {
		const char *constraints, *dns, *emails, *subject, *reason;
	} rows[] = {
	    {"permitted;DNS:a.test,permitted;IP:10.0.0.0/255.0.0.0,"
	     "permitted;DNS:.b.test",
		"c.test", "", "",
		"the DNS name c.test violates a name constraint (permitted: "
		"a.test, .b.test) of the CA \"serialNumber="},
	    {"excluded;DNS:x.test,excluded;DNS:pay.a.test", "*.a.test", "", "",
		"*.a.test violates a name constraint (excluded: pay.a.test)"},
	    {"excluded;IP:10.0.0.0/255.255.0.0", "a.test", "", "",
		"IP address 10.0.0.7 violates a name constraint (excluded: "
		"10.0.0.0/16)"},
	    {"permitted;email:a.test", "a.test", "x@b.test", "",
		"email address x@b.test"},
	    {"excluded;dirName:germany", "a.test", "", "C=DE\nCN=x\n",
		"subject \"CN=x,C=DE\" violates a name constraint (excluded: "
		"\"C=DE\")"},
	    {"permitted;dirName:germany", "a.test", "", "", "issuer's subject"},
	    {"permitted;DNS:\x1b[2J", "a.test", "", "", "permitted: \\x1b[2J"},
	};

	for (size_t k = 0; k < ROWS(rows); k++) {
		FREED struct buf root = {0};
		struct ca_issue i = nameless();

		root_with(&root, NID_name_constraints, rows[k].constraints);
		i.dns[i.dns_n++] = span_str(rows[k].dns);
		i.ip[i.ip_n++] = span_of("\x0a\0\0\x07", 4);
		i.emails = span_str(rows[k].emails);
		i.subject = span_str(rows[k].subject);
		REFUSED(we_take(&root, &i), E_DENIED, rows[k].reason);
		assert_non_null(strstr(err.text, "CN=" TD " root"));
	}
}

TEST(a_certificate_that_cannot_be_read_allows_nothing)
{
	FREED struct buf root = {0};
	struct ca_issue i = issue_plain(&own, buf_span(&leaf_spki));

	root_with(&root, NID_name_constraints, "DER:30:04:a0:02:30:00");
	REFUSED(we_take(&root, &i), E_DENIED, "not valid DER");
}

TEST(extended_key_usages_of_a_ca_limit_its_leaves_as_in_openssl)
{
	static const char *const of_ca[] = {"serverAuth", "clientAuth",
	    "serverAuth,clientAuth", "emailProtection,codeSigning",
	    "anyExtendedKeyUsage"};
	static const struct {
		uint32_t usage;
		int purpose;
	} of_leaf[] = {{CA_USAGE_SERVER, X509_PURPOSE_SSL_SERVER},
	    {CA_USAGE_CLIENT, X509_PURPOSE_SSL_CLIENT},
	    {CA_USAGE_EMAIL, X509_PURPOSE_SMIME_SIGN},
	    {CA_USAGE_OCSP, X509_PURPOSE_OCSP_HELPER}};

	for (size_t k = 0; k < ROWS(of_ca); k++) {
		FREED struct buf root = {0};
		struct ca_issue i = issue_plain(&own, buf_span(&leaf_spki));

		root_with(&root, NID_ext_key_usage, of_ca[k]);
		if (k != 2)
			REFUSED(we_take(&root, &i), E_DENIED,
			    "Auth is not among the extended key usages");
		for (size_t u = 0; u < ROWS(of_leaf); u++) {
			i.usages = of_leaf[u].usage;
			assert_int_equal(we_take(&root, &i) == E_OK,
			    openssl_takes(&root, &i, of_leaf[u].purpose));
		}
	}
}

/* ---- Profiles, nodes and the trust domain ---- */

static struct pki_path path_of(const struct buf *root)
{
	struct pki_path p = {0};

	pki_path_add(&p, buf_span(root));
	return p;
}

enum fit { ALL, SOME, NONE };

static enum fit fit_of(const char *constraints, const struct ca_profile *p)
{
	FREED struct buf root = {0}, warnings = {0};
	struct pki_path path;
	enum code rc;

	root_with(&root, NID_name_constraints, constraints);
	path = path_of(&root);
	rc = pki_fit_profile(&path, span_str(TD), p, &warnings, &err);
	assert_true(rc == E_OK ||
		    (rc == E_DENIED && strstr(err.text, "violates") != NULL));
	return rc != E_OK ? NONE : warnings.len > 0 ? SOME : ALL;
}

TEST(a_pattern_fits_wholly_in_part_or_not_at_all)
{
	static const struct {
		const char *constraints, *pattern;
		enum fit fit;
	} rows[] = {
	    {"permitted;DNS:a.test", "**.a.test", ALL},
	    {"permitted;DNS:a.test", "b.test", NONE},
	    {"permitted;DNS:.a.test", "a.test", NONE},
	    {"permitted;DNS:X.a.test", "*.a.test", SOME},
	    {"permitted;DNS:.x.a.test", "*.a.test", NONE},
	    {"permitted;DNS:.x.a.test", "**.a.test", SOME},
	    {"excluded;DNS:y.x.a.test", "*.a.test", ALL},
	    {"excluded;DNS:y.x.a.test", "**.a.test", SOME},
	    {"permitted;IP:10.0.0.0/255.0.0.0", "10.1.0.0/16", ALL},
	    {"permitted;IP:10.0.0.0/255.128.0.0", "10.0.0.0/8", SOME},
	    {"permitted;IP:10.0.0.0/255.128.0.0,"
	     "permitted;IP:10.128.0.0/255.128.0.0",
		"10.0.0.0/8", ALL},
	    {"excluded;IP:10.9.9.9/255.255.255.255", "10.0.0.0/8", SOME},
	    {"permitted;IP:10.0.0.0/255.0.0.0", "fd00::/8", NONE},
	    {"permitted;email:a.test", "*@a.test", ALL},
	    {"permitted;email:a.test", "*@*.a.test", NONE},
	    {"permitted;email:ann@a.test", "*@a.test", SOME},
	    {"permitted;email:ann@a.test", "bob@a.test", NONE},
	    {"excluded;email:.x.a.test", "bob@**.a.test", SOME},
	};

	for (size_t k = 0; k < ROWS(rows); k++) {
		struct ca_profile p = {
		    .name = span_str("p"), .doors = CA_DOOR_EST};
		struct span pattern = span_str(rows[k].pattern);

		if (strchr(rows[k].pattern, '@') != NULL)
			p.emails[p.emails_n++] = pattern;
		else if (strchr(rows[k].pattern, '/') != NULL)
			p.networks[p.networks_n++] = pattern;
		else
			p.dns[p.dns_n++] = pattern;
		if (fit_of(rows[k].constraints, &p) != rows[k].fit)
			fail_msg("%s under %s", rows[k].pattern,
			    rows[k].constraints);
	}
}

TEST(a_fixed_subject_must_fit_the_permitted_directory_names)
{
	struct ca_profile p = {.name = span_str("p"),
	    .doors = CA_DOOR_EST,
	    .subject = {span_str("O=Acme Corp"), span_str("C=DE")},
	    .subject_n = 2};

	assert_int_equal(fit_of("permitted;dirName:acme", &p), ALL);
	assert_int_equal(fit_of("permitted;dirName:sales", &p), NONE);
	p.allowed_subject[p.allowed_subject_n++] = span_str("OU=*");
	assert_int_equal(fit_of("permitted;dirName:sales", &p), SOME);
}

TEST(all_of_istiods_names_must_fit)
{
	struct ca_profile p = {.name = span_str("istiod"),
	    .accounts = {span_str("istio-system/istiod")},
	    .accounts_n = 1,
	    .dns = {span_str("*.istio-system.svc")},
	    .dns_n = 1};

	assert_int_equal(fit_of("permitted;DNS:svc", &p), ALL);
	assert_int_equal(
	    fit_of("permitted;DNS:istiod.istio-system.svc", &p), NONE);
	assert_non_null(strstr(err.text, "istiod-remote.istio-system.svc"));
}

TEST(a_chain_is_checked_against_the_trust_domain_and_its_nodes)
{
	static const struct {
		const char *constraints, *refusal, *warning;
	} rows[] = {
	    {"permitted;DNS:svc,permitted;DNS:" TD, NULL, NULL},
	    {"permitted;DNS:" TD, NULL, "istiod cannot get a certificate"},
	    {"permitted;URI:" TD, NULL, "URI name constraints, which ztunnel"},
	    {"excluded;dirName:acme", NULL, "directoryName name constraints"},
	    {"permitted;URI:." TD, "workload certificates: the URI", NULL},
	    {"permitted;DNS:svc", "cluster east: the DNS name ca." TD, NULL},
	    {"permitted;IP:10.0.0.0/255.0.0.0", "IP address 127.0.0.1", NULL},
	};
	struct ca_node n = {.cluster = span_str("east"),
	    .api_addresses = {span_str("ca." TD), span_str("127.0.0.1")},
	    .api_addresses_n = 2};
	const struct ca_view v = {
	    .trust_domain = span_str(TD), .nodes = &n, .nodes_n = 1};

	for (size_t k = 0; k < ROWS(rows); k++) {
		FREED struct buf root = {0}, said = {0};
		struct pki_path p;

		root_with(&root, NID_name_constraints, rows[k].constraints);
		p = path_of(&root);
		if (rows[k].refusal != NULL) {
			REFUSED(pki_fit_view(&p, &v, true, &said, &err),
			    E_DENIED, rows[k].refusal);
			continue;
		}
		MUST(pki_fit_view(&p, &v, true, &said, &err));
		assert_int_equal(said.len > 0, rows[k].warning != NULL);
		buf_add_u8(&said, 0);
		if (rows[k].warning != NULL)
			assert_non_null(
			    strstr((char *)said.p, rows[k].warning));
	}
}
