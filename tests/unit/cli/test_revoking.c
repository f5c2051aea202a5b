/* quorate revoke, blocked, crl, issuer retire and revoke, root, federate: what
 * is printed, and what is signed. */
#include "cli/term/leaf.h"
#include "cli/term/reason.h"
#include "cli/session/everywhere.h"
#include "desk.h"

#define ID "spiffe://corp.example/ns/shop/sa/cart"
#define SERIAL "42010203040506070809101112131415"
#define KEY_A "0a0b0c0d0e0f000102030405060708090a0b0c0d"
#define KEY_B "ffffffffffffffffffffffffffffffffffffffff"

/* cert is base64 of a certificate made by the test. */
#define LIVES "\",\"not_after\":\"9000-01-01T00:00:00Z\",\"state\":\""
#define ISSUERS                                                                \
	"\"issuers\":[{\"key_id\":\"" KEY_A                                    \
	"\",\"node\":1,\"name\":\"east" LIVES                                  \
	"active\",\"cert\":\"%s\"},{\"key_id\":\"" KEY_B                       \
	"\",\"node\":1,\"name\":\"twin" LIVES "active\"},{\"key_id\":\"" KEY_C \
	"\",\"node\":2,\"name\":\"twin" LIVES                                  \
	"retired\"},{\"key_id\":\"" KEY_D                                      \
	"\",\"node\":3,\"name\":\"east" LIVES "revoked\"}]"
#define KEY_C "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee"
#define KEY_D "dddddddddddddddddddddddddddddddddddddddd"
#define BLOCKS                                                                 \
	"{\"blocks\":[{\"kind\":\"identity\",\"what\":\"" ID "\",\"since\":"   \
	"\"2026-11-25T21:00:00.000Z\",\"reason\":\"keyCompromise\"},"          \
	"{\"kind\":\"pod\",\"what\":\"p-1\",\"since\":"                        \
	"\"2026-11-25T21:00:01.000Z\",\"reason\":\"unspecified\"}]}"
#define PEM "-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n"

static char view[8000], applied[200], status[1000], certs[400];
static struct fake_route routes[] = {
    {"GET /v1/view", 200, view},
    {"POST /v1/admin", 200, applied},
    {"GET /v1/blocks", 200, BLOCKS},
    {"GET /v1/crl?format=pem", 200, PEM},
    {"GET /v1/crl?format=der", 200, "hex:3000"},
    {"GET /v1/crl?issuer=root", 404, "{}"},
    {"GET /v1/status", 200, status},
    {"GET /v1/certs", 200, certs},
    {NULL, 0, NULL},
};
#define ROOT_CRL 5

static void set_view(const char *cert, const char *bundles)
{
	snprintf(view, sizeof(view),
	    "{\"trust_domain\":\"corp.example\",\"applied\":9,\"nodes\":[],"
	    "\"bundles\":[%s]," ISSUERS "}",
	    bundles, cert);
}

/* What the nodes say: how many certificates a command revoked, and who else
 * issues. */
static void set_answers(unsigned revoked, unsigned before, bool another)
{
	snprintf(applied, sizeof(applied),
	    "{\"index\":12,\"outcome\":\"ok\",\"revoked\":%u,"
	    "\"revoked_before\":%u}",
	    revoked, before);
	snprintf(status, sizeof(status),
	    "{\"members\":[{\"id\":1,\"issuing\":true},{\"id\":2,"
	    "\"issuing\":%s}]}",
	    another ? "true" : "false");
}

/* The pod's one certificate: more of its fields. */
static void set_cert(const char *fields)
{
	snprintf(certs, sizeof(certs),
	    "{\"certs\":[{\"uri\":\"" ID "\",\"machine\":\"m1\",%s}]}", fields);
}

void before_each(void)
{
	set_cert("\"shared\":false");
	desk_begin(routes);
	set_view("", "");
	set_answers(1, 0, true);
	routes[ROOT_CRL].status = 404;
	routes[ROOT_CRL].body = "{}";
}

void after_each(void)
{
	desk_end();
}

/* ---- Mistakes ---- */

TEST(mistakes_are_told_before_anything_is_sent)
{
	static const struct {
		const char *line, *err;
		int exit;
	} rows[] = {
	    {"revoke", "say what to revoke", EXIT_USAGE},
	    {"revoke " SERIAL " --pod p", "say what to revoke", EXIT_USAGE},
	    {"revoke --pod p " ID, "say what to revoke", EXIT_USAGE},
	    {"revoke " ID " " ID "2", "unexpected argument", EXIT_USAGE},
	    {"revoke --pod p --identity " ID, "say what to revoke", EXIT_USAGE},
	    {"revoke " ID " --namespace shop", "one at a time", EXIT_USAGE},
	    {"revoke " ID " --dry-run", "--dry-run needs", EXIT_USAGE},
	    {"revoke --lift --issuer east", "--lift needs a workload",
		EXIT_USAGE},
	    {"revoke --cluster eats", "no cluster eats", EXIT_FAILED},
	    {"revoke " ID "*",
		"nothing is revoked: " ID "*: the service account",
		EXIT_FAILED},
	    {"revoke spiffe://corp.example/ns/shop",
		"is not spiffe://TRUST-DOMAIN/ns/", EXIT_FAILED},
	    {"revoke spiffe://corp.exampel/ns/shop/sa/cart",
		"is not in trust domain corp.example", EXIT_FAILED},
	    {"revoke --lift spiffe://corp.exampel/ns/shop/sa/cart",
		"is not in trust domain corp.example", EXIT_FAILED},
	    {"revoke 12:34", "a serial has 32 hexadecimal digits", EXIT_USAGE},
	    {"revoke " SERIAL "00", "32 hexadecimal digits", EXIT_USAGE},
	    {"revoke " SERIAL " --reason bored",
		"--reason bored: expected one of keyCompromise", EXIT_USAGE},
	    {"revoke " SERIAL " --wait some", "expected all", EXIT_USAGE},
	    {"revoke --lift --pod p --reason superseded",
		"--reason does not apply to --lift", EXIT_USAGE},
	    {"revoke --lift --pod p --wait all",
		"--wait does not apply to --lift", EXIT_USAGE},
	    {"crl --format der", "der also needs --issuer", EXIT_USAGE},
	    {"crl --format text --issuer east", "--format must be pem",
		EXIT_USAGE},
	    {"crl --issuer a/b", "--issuer must be an issuer name", EXIT_USAGE},
	    {"crl --issuer a&b=c", "--issuer must be an issuer name",
		EXIT_USAGE},
	    {"issuer retire nobody",
		"there is no issuer nobody: `quorate issuer list`",
		EXIT_FAILED},
	    {"issuer revoke twin --passphrase-file @/phrase",
		"issuers of several nodes are named twin", EXIT_FAILED},
	    {"federate add other.example", "--bundle is missing", EXIT_USAGE},
	    {"federate add other.example --bundle @/nothing", "cannot open",
		EXIT_FAILED},
	    {"federate add other.example --bundle @/phrase",
		"holds no certificate", EXIT_FAILED},
	    {"root import", "root import needs FILE", EXIT_USAGE},
	    {"root sign-crl", "root.key does not exist", EXIT_FAILED},
	};

	routes[ROOT_CRL].status = 200;
	routes[ROOT_CRL].body = "hex:3000";
	desk_put("phrase", span_str("open sesame\n"), 0600);
	for (size_t i = 0; i < ROWS(rows); i++) {
		desk_expect(rows[i].line, rows[i].exit, rows[i].err);
		assert_string_equal(desk_last().out, "");
	}
	assert_false(desk_was_posted());
}

TEST(reasons_have_several_spellings)
{
	static const struct {
		const char *text;
		int reason; /* -1: none */
	} rows[] = {{"keyCompromise", 1}, {"key-compromise", 1},
	    {"KEY_COMPROMISE", 1}, {"keycompromise", 1}, {"unspecified", 0},
	    {"cACompromise", 2}, {"affiliation-changed", 3}, {"superseded", 4},
	    {"cessation-of-operation", 5}, {"privilegeWithdrawn", 9}, {"", -1},
	    {"-", -1}, {"key", -1}, {"keyCompromised", -1}, {"supersede", -1},
	    {"1", -1}, {"superseded-", 4}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		enum ca_reason r = CA_REASON_UNSPECIFIED;
		enum code rc = reason_parse(rows[i].text, &r, NULL);

		if ((rc == E_OK) != (rows[i].reason >= 0) ||
		    (rc == E_OK && (int)r != rows[i].reason))
			fail_msg("%s: %d %d", rows[i].text, rc, r);
	}
}

TEST(serials_are_taken_as_others_show_them)
{
	static const struct {
		const char *text;
		bool good;
	} rows[] = {{SERIAL, true}, {"0x" SERIAL, true},
	    {"4A:01:02:03:04:05:06:07:08:09:10:11:12:13:14:1f", true},
	    {"4A010203040506070809101112131415", true},
	    {"4201020304050607080910111213141", false}, {SERIAL "1", false},
	    {SERIAL ":", false}, {"", false}, {"0x", false},
	    {"4201020304050607080910111213141g", false},
	    {" 2010203040506070809101112131415", false}};
	uint8_t serial[CA_SERIAL_LEN];

	for (size_t i = 0; i < ROWS(rows); i++)
		if ((revoke_serial_parse(serial, rows[i].text, NULL) == E_OK) !=
		    rows[i].good)
			fail_msg("%s", rows[i].text);
}

/* ---- revoke ---- */

TEST(what_is_signed_is_what_was_said)
{
	static const struct {
		const char *line, *out;
		enum ca_admin_kind kind;
		enum ca_revoke_by by;
		enum ca_reason reason;
		const char *what;
	} rows[] = {
	    {"revoke " SERIAL " --reason keyCompromise",
		SERIAL " is revoked, including its renewals: 1 certificate "
		       "(log index 12).\n",
		CA_ADMIN_REVOKE, CA_REVOKE_SERIAL, CA_REASON_KEY_COMPROMISE,
		NULL},
	    {"revoke " ID,
		ID ": 1 certificate is revoked, and it is blocked from new "
		   "certificates until you run revoke --lift (log index 12).\n",
		CA_ADMIN_REVOKE, CA_REVOKE_IDENTITY, CA_REASON_UNSPECIFIED, ID},
	    {"revoke --pod p-1 --reason superseded -o json",
		"{\n  \"index\": 12,\n  \"lifted\": false,\n  "
		"\"blocked\": true,\n  "
		"\"revoked\": 1,\n  \"revoked_before\": 0,\n  "
		"\"revoking\": false,\n  \"published_everywhere\": false,\n"
		"  \"issuers\": 0\n}\n",
		CA_ADMIN_REVOKE, CA_REVOKE_POD, CA_REASON_SUPERSEDED, "p-1"},
	    {"revoke --lift --pod p-1",
		"p-1 may request certificates again; revoked certificates stay "
		"revoked (log index 12).\n",
		CA_ADMIN_LIFT_BLOCK, CA_REVOKE_POD, CA_REASON_UNSPECIFIED,
		"p-1"},
	};
	uint8_t serial[CA_SERIAL_LEN];

	MUST(revoke_serial_parse(serial, SERIAL, &err));
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s = desk_run(rows[i].line);
		struct ca_envelope *env = desk_posted();
		const struct ca_revoke *r = &env->commands[0].u.revoke;

		assert_string_equal(s.err, "");
		assert_string_equal(s.out, rows[i].out);
		assert_int_equal(env->commands_n, 1);
		assert_int_equal(env->commands[0].kind, rows[i].kind);
		assert_int_equal(r->by, rows[i].by);
		assert_int_equal(r->reason, rows[i].reason);
		if (rows[i].what == NULL)
			assert_memory_equal(r->serial, serial, sizeof(serial));
		else
			assert_true(span_eq_str(r->what, rows[i].what));
	}
}

/* ---- All of a selection ---- */

TEST(a_selection_is_signed_as_it_was_said)
{
	const struct ca_revoke *r;
	uint8_t east[CA_KEY_ID_LEN];

	snprintf(applied, sizeof(applied),
	    "{\"index\":12,\"outcome\":\"ok\",\"revoked\":12,\"issuers\":3}");
	desk_says("revoke --namespace shop --issuer east --since 2026-01-31",
	    "12 certificates revoked, from 3 issuers (log index 12).\n", "");
	r = &desk_posted()->commands[0].u.revoke;
	assert_int_equal(r->by, CA_REVOKE_MANY);
	assert_true(span_eq_str(r->many.ns, "shop"));
	assert_int_equal(r->many.cluster.len, 0);
	assert_int_equal(r->many.since_ms, 1769817600000);
	MUST(hex_decode(east, sizeof(east), KEY_A, &err));
	assert_int_equal(r->many.issuers_n, 1);
	assert_memory_equal(r->many.issuers[0], east, sizeof(east));
}

/* ---- What came of it ---- */

/* Whoever revokes nobody is told, and a script can see it. */
#define UNEXPIRED "\"not_after\":\"2200-01-01T00:00:00Z\""

TEST(a_pod_whose_certificate_is_shared_is_revoked_only_by_force)
{
	set_cert("\"shared\":true," UNEXPIRED);
	desk_expect("revoke --pod p-1", EXIT_FAILED,
	    "all pods of " ID " on m1 share one certificate");
	assert_false(desk_was_posted());
	assert_int_equal(desk_run("revoke --pod p-1 --force").exit, EXIT_DONE);

	set_cert("\"shared\":true,\"not_after\":\"2020-01-01T00:00:00Z\"");
	assert_int_equal(desk_run("revoke --pod p-1").exit, EXIT_DONE);
	set_cert("\"shared\":true,\"revoked\":{}," UNEXPIRED);
	assert_int_equal(desk_run("revoke --pod p-1").exit, EXIT_DONE);
	set_cert(UNEXPIRED); /* a node of 1.0 */
	assert_int_equal(desk_run("revoke --pod p-1").exit, EXIT_DONE);
}

TEST(how_many_it_was_is_said)
{
	static const struct {
		const char *line;
		unsigned revoked, before;
		int exit;
		const char *out, *err;
	} rows[] = {
	    {"revoke " SERIAL, 3, 0, EXIT_DONE, "its renewals: 3 certificates",
		""},
	    {"revoke " SERIAL, 0, 1, EXIT_DONE, "was already revoked", ""},
	    {"revoke " SERIAL, 0, 0, EXIT_NOBODY,
		"has expired, so nothing was revoked", ""},
	    {"revoke --pod p-1", 3, 2, EXIT_DONE,
		"3 certificates are revoked (2 already revoked), and it is "
		"blocked",
		""},
	    {"revoke --pod p-1", 0, 2, EXIT_DONE,
		"p-1 was already revoked, and it is blocked", ""},
	    {"revoke " ID, 0, 0, EXIT_NOBODY,
		"no certificate was revoked, and it is blocked from new "
		"certificates",
		"no unexpired certificate matched that name"},
	    {"revoke --pod p-1 -o json", 0, 0, EXIT_NOBODY, "\"revoked\": 0",
		""},
	    {"revoke --lift --pod p-1", 0, 0, EXIT_DONE, "may request", ""},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s;

		set_answers(rows[i].revoked, rows[i].before, true);
		s = desk_run(rows[i].line);
		if (s.exit != rows[i].exit ||
		    strstr(s.out, rows[i].out) == NULL ||
		    strstr(s.err, rows[i].err) == NULL)
			fail_msg("%s: exit %d: %s%s", rows[i].line, s.exit,
			    s.out, s.err);
	}
}

/* A large one takes more than its entry. */
TEST(what_goes_on_is_said)
{
	snprintf(applied, sizeof(applied),
	    "{\"index\":12,\"outcome\":\"ok\",\"revoked\":0,"
	    "\"revoking\":true}");
	desk_expect("revoke " ID, EXIT_DONE,
	    "The remaining certificates are being revoked");
	desk_expect("revoke " ID " --wait all", EXIT_FAILED,
	    "run the same command again");
}

TEST(a_node_publishes_it_or_not)
{
	static const struct {
		const char *why, *view;
		bool out;
	} rows[] = {
	    {"nothing known", "{}", false},
	    {"behind", "{\"applied\":11,\"crls\":[]}", false},
	    {"no CRL changed", "{\"applied\":12,\"crls\":[]}", true},
	    {"changed, not out",
		"{\"applied\":15,\"crls\":[{\"issuer\":\"a\",\"dirty_index\":"
		"12,\"content_index\":11}]}",
		false},
	    {"changed later, and this is not out either",
		"{\"applied\":15,\"crls\":[{\"issuer\":\"a\",\"dirty_index\":"
		"14,\"content_index\":11}]}",
		false},
	    {"out",
		"{\"applied\":15,\"crls\":[{\"issuer\":\"a\",\"dirty_index\":"
		"14,\"content_index\":13}]}",
		true},
	    {"not in publish.dir yet",
		"{\"applied\":15,\"published\":14,\"crls\":[{\"issuer\":"
		"\"a\",\"dirty_index\":12,\"content_index\":13,"
		"\"signed_index\":15}]}",
		false},
	    {"in publish.dir",
		"{\"applied\":15,\"published\":15,\"crls\":[{\"issuer\":"
		"\"a\",\"dirty_index\":12,\"content_index\":13,"
		"\"signed_index\":15}]}",
		true},
	    {"one of two",
		"{\"applied\":15,\"crls\":[{\"issuer\":\"a\",\"dirty_index\":"
		"12,\"content_index\":13},{\"issuer\":\"b\",\"dirty_index\":"
		"12,\"content_index\":3}]}",
		false},
	    {"a full one may lack it",
		"{\"applied\":15,\"crls\":[{\"issuer\":\"a\",\"dirty_index\":"
		"12,\"content_index\":13,\"entries\":300000}]}",
		false},
	    {"a revoked issuer's is made no more",
		"{\"applied\":15,\"issuers\":[{\"key_id\":\"b\",\"state\":"
		"\"revoked\"}],\"crls\":[{\"issuer\":\"b\",\"dirty_index\":"
		"12,\"content_index\":3}]}",
		true},
	    {"a retired issuer's is",
		"{\"applied\":15,\"issuers\":[{\"key_id\":\"b\",\"state\":"
		"\"retired\"}],\"crls\":[{\"issuer\":\"b\",\"dirty_index\":"
		"12,\"content_index\":3}]}",
		false},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		json_t *o = json_loads(rows[i].view, 0, NULL);

		assert_non_null(o);
		if (everywhere_is_out(o, 12, EVERYWHERE_CRLS) != rows[i].out)
			fail_msg("%s", rows[i].why);
		json_decref(o);
	}
}

TEST(what_was_revoked_before_is_waited_for_too)
{
	json_t *o = json_loads("{\"applied\":15,\"crls\":[{\"issuer\":\"a\","
			       "\"dirty_index\":11,\"content_index\":10}]}",
	    0, NULL);

	assert_true(everywhere_is_out(o, 12, EVERYWHERE_CRLS));
	assert_false(everywhere_is_out(o, 12, EVERYWHERE_ALL_CRLS));
	json_object_set_new(json_array_get(json_object_get(o, "crls"), 0),
	    "content_index", json_integer(11));
	assert_true(everywhere_is_out(o, 12, EVERYWHERE_ALL_CRLS));
	json_decref(o);
}

TEST(what_is_blocked_is_a_table)
{
	struct said s = desk_run("blocked");

	assert_string_equal(s.err, "");
	assert_string_equal(s.out,
	    "KIND      WHO        SINCE (UTC)       REASON         COMMENT\n"
	    "identity  shop/cart  2026-11-25 21:00  keyCompromise  -\n"
	    "pod       p-1        2026-11-25 21:00  unspecified    -\n");
}

/* ---- crl ---- */

TEST(a_crl_is_printed_or_kept)
{
	char path[PATH_MAX];
	struct buf kept = {0};
	struct said s = desk_run("crl");

	assert_string_equal(s.err, "");
	assert_string_equal(s.out, PEM);
	s = desk_run("crl -o json");
	assert_string_equal(s.out,
	    "{\n  \"pem\": \"-----BEGIN X509 CRL-----"
	    "\\nAAAA\\n-----END X509 CRL-----\\n\"\n}\n");
	desk_says("crl --issuer east --format der --out @/east.crl", "", "");
	snprintf(path, sizeof(path), "%.200s/east.crl", desk_top);
	MUST(fs_read(path, 100, &kept, &err));
	assert_true(span_eq(buf_span(&kept), span_of("\x30\x00", 2)));
	buf_free(&kept);
	s = desk_run("crl --issuer east --format der -o json");
	assert_int_equal(s.exit, EXIT_USAGE);
}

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
	assert_string_equal(
	    s.out, "Issuer east (" KEY_A ") is retired (log index 12).\n");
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
	    "Issuer east (" KEY_A ") is revoked (log index 12).\n",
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
	    "A new root CRL is signed (log index 12).\n",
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
	snprintf(text, sizeof(text),
	    "%s: %d %s trusted, until %s (log index 12).\n", domain, n,
	    n == 1 ? "certificate is" : "certificates are", l.not_after);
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
	    "O=SPIFFE,C=US expired at 2026-12-23T06:32:47Z");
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
	    "corp.example: 0 certificates are trusted (log index 12).\n",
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
