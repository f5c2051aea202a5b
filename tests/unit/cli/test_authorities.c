/* quorate issuer retire and revoke, root and federate: what is printed, and
 * what is signed. */
#include "cli/term/leaf.h"
#include "revoking_node.h"

/* ---- issuer, root ---- */

static void add_text(struct buf *out, struct span bytes, bool hex)
{
	if (!hex) {
		assert_true(base64_encode(out, bytes, BASE64_STD));
	} else {
		buf_add_str(out, "hex:");
		for (size_t i = 0; i < bytes.len; i++)
			buf_printf(out, "%02x", bytes.p[i]);
	}
	assert_true(buf_add_u8(out, 0));
}

struct roots {
	EVP_PKEY *key;
	struct buf root, issuer, crl, issuer_text, crl_text;
};

/* A root, an issuer of it that the view shows as east, and a root CRL number 7
 * with one entry. */
static void roots_make(struct roots *r)
{
	static const struct ca_revoked row = {
	    .serial = {0x55, 1}, .revoked_s = 1795600000, .reason = 4};
	EVP_PKEY *key;
	FREED struct buf spki = {0}, tbs = {0}, sig = {0};
	uint64_t now_s = clock_unix_ms() / 1000;

	*r = (struct roots){0};
	r->key = desk_root(&r->root);
	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	MUST(pki_key_spki(&spki, key, &err));
	MUST(pki_issuer_make(&r->issuer, r->key, buf_span(&r->root),
	    buf_span(&spki), span_str("corp.example"), span_str("east"), now_s,
	    86400, false, &err));
	MUST(pki_crl_tbs(&tbs, buf_span(&r->root), 7, now_s - 600,
	    now_s + 86400, &row, 1, &err));
	MUST(pki_sign(&sig, r->key, buf_span(&tbs), &err));
	MUST(pki_crl_der(&r->crl, buf_span(&tbs), buf_span(&sig), &err));
	add_text(&r->issuer_text, buf_span(&r->issuer), false);
	add_text(&r->crl_text, buf_span(&r->crl), true);
	set_view((const char *)r->issuer_text.p, "");
	routes[ROOT_CRL].status = 200;
	routes[ROOT_CRL].body = (const char *)r->crl_text.p;
	EVP_PKEY_free(key);
}

static void roots_free(struct roots *r)
{
	EVP_PKEY_free(r->key);
	buf_free(&r->root);
	buf_free(&r->issuer);
	buf_free(&r->crl);
	buf_free(&r->issuer_text);
	buf_free(&r->crl_text);
}

TEST(retiring_needs_no_root_key)
{
	struct said s = desk_run("issuer retire east");
	struct ca_envelope *env = desk_posted();
	uint8_t key_id[CA_KEY_ID_LEN];

	assert_string_equal(s.err, "");
	assert_string_equal(s.out,
	    "Issuer east (" KEY_A ") is retired.\nIt issues nothing more, and "
	    "what it has issued stays valid.\n");
	assert_int_equal(env->commands[0].kind, CA_ADMIN_RETIRE_ISSUER);
	MUST(hex_decode(key_id, sizeof(key_id), KEY_A, &err));
	assert_memory_equal(
	    env->commands[0].u.retire_issuer, key_id, sizeof(key_id));
	s = desk_run("issuer retire " KEY_C " -o json"); /* by its key id */
	assert_non_null(strstr(s.out, "\"key_id\": \"" KEY_C "\""));
}

/* A cluster's node was replaced: both issuers have its name. */
TEST(who_signs_no_more_does_not_retire_again)
{
	desk_expect("issuer retire twin", EXIT_DONE, "Issuer twin (" KEY_B ")");
}

/* By its name or key id; a retired one issues nothing anyway. */
TEST(the_last_issuer_goes_only_by_force)
{
	static const struct {
		const char *line;
		int exit;
	} rows[] = {{"issuer retire east", EXIT_FAILED},
	    {"issuer revoke east --passphrase-file @/phrase", EXIT_FAILED},
	    {"issuer retire east --force", EXIT_DONE},
	    {"issuer retire " KEY_C, EXIT_DONE}};

	set_answers(0, 0, false);
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s = desk_run(rows[i].line);

		if (s.exit != rows[i].exit ||
		    (s.exit != EXIT_DONE &&
			strstr(s.err,
			    "issuer east is the last one that issues") == NULL))
			fail_msg(
			    "%s: exit %d: %s", rows[i].line, s.exit, s.err);
	}
}

static void expect_crl(const struct roots *r, struct span crl, uint64_t number,
    struct span lists, size_t entries)
{
	struct pki_crl_facts facts;

	MUST(pki_crl_read(crl, buf_span(&r->root), lists, &facts, &err));
	assert_int_equal(facts.number, number);
	assert_int_equal(facts.entries, entries);
	assert_true(facts.next_s > clock_unix_ms() / 1000 + 365 * 86400);
}

TEST(revoking_puts_the_issuer_on_the_roots_crl)
{
	struct ca_envelope *env;
	struct ca_revoked *rows;
	struct roots r;
	size_t n;

	roots_make(&r);
	desk_expect("issuer revoke east --passphrase-file @/wrong", EXIT_FAILED,
	    "root.key");
	desk_says("issuer revoke east --passphrase-file @/phrase",
	    "Issuer east (" KEY_A ") is revoked.\nNext: quorate status says "
	    "which pods to restart, and when.\n",
	    "No valid certificate that is known would stop working.\n"
	    "The root key signs the revocation of issuer east (" KEY_A
	    "), which invalidates all its certificates.\n");
	env = desk_posted();
	assert_int_equal(env->commands[0].kind, CA_ADMIN_REVOKE_ISSUER);
	expect_crl(&r, env->commands[0].u.revoke_issuer.root_crl, 8,
	    buf_span(&r.issuer), 2); /* what it listed, it goes on listing */
	MUST(pki_crl_rows(
	    env->commands[0].u.revoke_issuer.root_crl, &rows, &n, &err));
	assert_int_equal(rows[0].serial[0], 0x55);
	assert_int_equal(rows[1].reason, CA_REASON_CA_COMPROMISE);
	free(rows);
	roots_free(&r);
}

TEST(the_roots_crl_is_signed_anew)
{
	struct ca_envelope *env;
	struct roots r;

	roots_make(&r);
	desk_says("root sign-crl --passphrase-file @/phrase",
	    "A new root CRL is signed.\n",
	    "The root key signs a new root CRL with the same entries and the "
	    "next CRL number.\n");
	env = desk_posted();
	assert_int_equal(env->commands[0].kind, CA_ADMIN_SET_ROOT_CRL);
	expect_crl(&r, env->commands[0].u.set_root_crl, 8, SPAN_EMPTY, 1);
	/* Not what somebody else signed, whoever serves it. */
	r.crl_text.p[r.crl_text.len - 4] ^= 1;
	desk_expect("root sign-crl --passphrase-file @/phrase", EXIT_FAILED,
	    "signing a new root CRL");
	roots_free(&r);
}

/* ---- Bundles ---- */

/* A root as a SPIRE server without an upstream authority makes it each day. */
#define SPIRE_ROOT                                                             \
	"MIICATCCAaegAwIBAgIRAKXtDxLmxo8v50xHvkeVdqgwCgYIKoZIzj0EAwIwUD"       \
	"ELMAkGA1UEBhMCVVMxDzANBgNVBAoTBlNQSUZGRTEwMC4GA1UEBRMnMjIwNTUz"       \
	"NDk5MzkzNjU2NDQ4OTYyMTY4MTg3ODc5MzEwMDYzMjcyMB4XDTI2MTIyMjA2Mz"       \
	"IzN1oXDTI2MTIyMzA2MzI0N1owUDELMAkGA1UEBhMCVVMxDzANBgNVBAoTBlNQ"       \
	"SUZGRTEwMC4GA1UEBRMnMjIwNTUzNDk5MzkzNjU2NDQ4OTYyMTY4MTg3ODc5Mz"       \
	"EwMDYzMjcyMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE166eEvi9eSTufUA5"       \
	"zCpI9C3ri0PVz3vpyvai8OEyS7BfQ8KhDUspBXiNJi+2Q0+wQ7cYx20zyvhzbe"       \
	"6ygeTuDaNiMGAwDgYDVR0PAQH/BAQDAgEGMA8GA1UdEwEB/wQFMAMBAf8wHQYD"       \
	"VR0OBBYEFBKPBtJA6Dr2XIb93KqQACrGyqqwMB4GA1UdEQQXMBWGE3NwaWZmZT"       \
	"ovL3NwaXJlLnRlc3QwCgYIKoZIzj0EAwIDSAAwRQIgLtssIyFibAcUOWAf5k5k"       \
	"a5sLcWdMYi/Jgs12YvwMAHgCIQC6Qalpa5dAXT28b5yJ0u/hiOrTGS9tZCVdgC"       \
	"xxcghcBg=="

/* What is said of so many of a certificate for that trust domain. */
static const char *trusted(const char *domain, int n, struct span der)
{
	static char text[200];
	struct leaf l;

	MUST(leaf_read_der(der, &l, &err));
	(void)snprintf(text, sizeof(text), "%s: %d %s trusted, until %s.\n",
	    domain, n, n == 1 ? "certificate is" : "certificates are",
	    time_said((char[32]){0}, l.not_after_s));
	return text;
}

static void put_pem(const char *name, struct span der, int n)
{
	FREED struct buf pem = {0};

	for (int i = 0; i < n; i++)
		MUST(pki_pem_add(&pem, "CERTIFICATE", der, &err));
	desk_put(name, buf_span(&pem), 0644);
}

/* What is said of other.pem. */
static const char *imported(void)
{
	char path[PATH_MAX];
	FREED struct buf pem = {0}, der = {0};

	MUST(fs_join(path, sizeof(path), desk_top, "other.pem", &err));
	MUST(fs_read(path, 10000, &pem, &err));
	MUST(pki_pem_first(buf_span(&pem), "CERTIFICATE", &der, &err));
	return trusted("corp.example", 1, buf_span(&der));
}

#define IMPORT "root import @/other.pem --passphrase-file @/phrase"

/* The root key signs for the sequence that comes next. */
TEST(importing_a_root_is_signed_with_the_root_key)
{
	static const struct {
		const char *bundles;
		uint64_t sequence;
	} rows[] = {
	    {"", 1}, {"{\"trust_domain\":\"corp.example\",\"certs\":[],"
		      "\"sequence\":4},{\"trust_domain\":\"other.example\","
		      "\"sequence\":9}",
			 5}};
	struct buf input, spki = {0};
	struct roots r;

	roots_make(&r);
	MUST(pki_key_spki(&spki, r.key, &err));
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct ca_envelope *env;
		struct ca_bundle *b;
		struct said s;

		set_view("", rows[i].bundles);
		s = desk_run(IMPORT " --ca-key @/other.key");
		assert_string_equal(s.out, imported());
		assert_non_null(strstr(s.err,
		    "its key signs an empty one. If it has revoked "
		    "certificates, import its own CRL.\n"
		    "The root key signs the list of additional trusted roots: "
		    "1 for corp.example.\n"));
		env = desk_posted();
		b = &env->commands[0].u.set_trust_bundle;
		assert_int_equal(
		    env->commands[0].kind, CA_ADMIN_SET_TRUST_BUNDLE);
		assert_true(span_eq_str(b->trust_domain, "corp.example"));
		assert_int_equal(b->certs_n, 1);
		MUST(pki_other_crl_check(
		    b->crls[0], b->certs[0], clock_unix_ms() / 1000, &err));
		assert_true(b->cross.len > 0); /* it vouches for our root */
		b->sequence = rows[i].sequence;
		buf_init(&input);
		assert_true(ca_bundle_input(&input, b));
		assert_true(
		    pki_verify(buf_span(&spki), buf_span(&input), b->root_sig));
		buf_free(&input);
	}
	buf_free(&spki);
	roots_free(&r);
}

#define FEDERATE_SPIRE "federate add spire.test --bundle @/spire.json"

/* As SPIRE gives it: keys for tokens stand beside the roots. */
static void put_spire(struct span root)
{
	FREED struct buf text = {0};

	buf_printf(&text,
	    "{\n    \"keys\": [{\"use\": \"x509-svid\", \"kty\": \"EC\", "
	    "\"x5c\": [\"%.*s\"]},\n"
	    "{\"use\": \"jwt-svid\", \"kty\": \"EC\", \"kid\": "
	    "\"EVeDnrcQUEtzKbfMhZnNlZM31LKTUiab\"}],\n"
	    "    \"spiffe_sequence\": 1\n}\n",
	    SPAN_ARG(root));
	desk_put("spire.json", buf_span(&text), 0644);
}

TEST(a_root_comes_as_a_spiffe_bundle_too)
{
	static const struct {
		const char *why, *text;
	} rows[] = {
	    {"federated.json: not a JSON object", "{"},
	    {"holds no certificate", "{\"keys\":7}"},
	    {"holds no certificate",
		"{\"keys\":[{\"use\":\"jwt-svid\",\"x5c\":[\"AAAA\"]}]}"},
	    {"keys[0]: x5c is not one certificate",
		"{\"keys\":[{\"use\":\"x509-svid\"}]}"},
	    {"keys[1]: x5c is not one certificate",
		"{\"keys\":[{},{\"use\":\"x509-svid\",\"x5c\":[\"AAAA\","
		"\"AAAA\"]}]}"},
	    {"keys[0]: not valid base64",
		"{\"keys\":[{\"use\":\"x509-svid\",\"x5c\":[\"?\"]}]}"},
	};
	const struct ca_bundle *b;
	FREED struct buf root = {0};
	struct said s;

	for (size_t i = 0; i < ROWS(rows); i++) {
		desk_put("federated.json", span_str(rows[i].text), 0644);
		desk_expect("federate add other.example --bundle "
			    "@/federated.json",
		    EXIT_FAILED, rows[i].why);
	}
	put_spire(span_str(SPIRE_ROOT));
	desk_expect(FEDERATE_SPIRE, EXIT_FAILED,
	    "O=SPIFFE,C=US expired at 2026-12-23 06:32 UTC");
	assert_true(base64_encode(&root, fake_root_der(), BASE64_STD));
	put_spire(buf_span(&root));
	s = desk_run(FEDERATE_SPIRE);
	assert_string_equal(s.out, trusted("spire.test", 1, fake_root_der()));
	assert_non_null(
	    strstr(s.err, "has 1 key for other uses than x509-svid"));
	b = &desk_posted()->commands[0].u.set_trust_bundle;
	assert_int_equal(b->certs_n, 1);
	assert_true(span_eq(b->certs[0], fake_root_der()));
}

TEST(a_root_without_a_crl_is_not_imported)
{
	struct roots r;

	roots_make(&r);
	desk_expect(IMPORT, EXIT_FAILED, "it has no CRL");
	desk_expect(IMPORT " --ca-key @/operator.key", EXIT_FAILED,
	    "the key does not match the CA's");
	desk_expect("root import --passphrase-file @/phrase", EXIT_USAGE,
	    "FILE or --kube-context");
	assert_false(desk_was_posted());
	roots_free(&r);
}

TEST(a_withdrawal_leaves_nothing)
{
	const struct ca_bundle *b;
	struct roots r;

	roots_make(&r);
	set_view("", "{\"trust_domain\":\"corp.example\",\"sequence\":4}");
	desk_says("root withdraw --passphrase-file @/phrase",
	    "corp.example now trusts only its active root.\n",
	    "The root key signs the list of additional trusted roots: 0 for "
	    "corp.example.\n");
	b = &desk_posted()->commands[0].u.set_trust_bundle;
	assert_int_equal(b->certs_n + b->crls_n + b->cross.len, 0);
	assert_int_not_equal(b->root_sig.len, 0);
	roots_free(&r);
}

static void put_roots(const char *name, int n)
{
	FREED struct buf pem = {0};

	for (int i = 0; i < n; i++) {
		FREED struct buf der = {0};
		EVP_PKEY *key;

		MUST(pki_key_new(CA_KEY_P256, &key, &err));
		MUST(pki_root_make(&der, key, span_str("other.example"),
		    clock_unix_ms() / 1000, &err));
		MUST(pki_pem_add(&pem, "CERTIFICATE", buf_span(&der), &err));
		EVP_PKEY_free(key);
	}
	desk_put(name, buf_span(&pem), 0644);
}

TEST(federating_takes_an_operator_alone)
{
	struct ca_envelope *env;
	const struct ca_bundle *b;
	struct said s;

	put_pem("other.pem", fake_root_der(), 2);
	desk_says("federate add other.example --bundle @/other.pem",
	    trusted("other.example", 1, fake_root_der()), "");
	env = desk_posted();
	b = &env->commands[0].u.set_trust_bundle;
	assert_true(span_eq_str(b->trust_domain, "other.example"));
	assert_int_equal(b->certs_n, 1); /* the copy counts once */
	assert_int_equal(b->root_sig.len, 0);
	set_view("", "{\"trust_domain\":\"other.example\",\"sequence\":1}");
	desk_expect("federate remove othr.example", EXIT_FAILED,
	    "did you mean other.example?");
	s = desk_run("federate remove other.example");
	assert_string_equal(s.err, "");
	env = desk_posted();
	assert_int_equal(env->commands[0].u.set_trust_bundle.certs_n, 0);
	set_view("",
	    "{\"trust_domain\":\"other.example\",\"certs\":[\"AA==\","
	    "\"" SPIRE_ROOT "\"],\"sequence\":3},{\"trust_domain\":\"gone\","
	    "\"certs\":[],\"sequence\":2}");
	s = desk_run("federate list");
	assert_string_equal(s.out,
	    "TRUST DOMAIN   CERTIFICATES  ENDS (UTC)        SEQUENCE\n"
	    "other.example  2             2026-12-23 06:32  3\n");
	put_roots("many.pem", CA_LIST_MAX + 1);
	desk_expect("federate add other.example --bundle @/many.pem",
	    EXIT_FAILED, "more than 64");
}
