/* quorate revoke, blocked and crl: what is printed, and what is signed. */
#include "cli/term/reason.h"
#include "cli/change/everywhere.h"
#include "revoking_node.h"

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
		SERIAL " is revoked, including its renewals: 1 certificate.\n",
		CA_ADMIN_REVOKE, CA_REVOKE_SERIAL, CA_REASON_KEY_COMPROMISE,
		NULL},
	    {"revoke " ID,
		ID ": 1 certificate is revoked, and it is blocked from new "
		   "certificates until you run revoke --lift.\n",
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
		"revoked.\n",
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
	    "12 certificates revoked, from 3 issuers.\n", "");
	r = &desk_posted()->commands[0].u.revoke;
	assert_int_equal(r->by, CA_REVOKE_MANY);
	assert_true(span_eq_str(r->many.ns, "shop"));
	assert_int_equal(r->many.cluster.len, 0);
	assert_int_equal(r->many.since_ms, 1769817600000);
	MUST(hex_decode(east, sizeof(east), KEY_A, &err));
	/* A revoked issuer of that name may have renewals by others. */
	assert_int_equal(r->many.issuers_n, 2);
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
		"No unexpired certificate matched shop/cart. Check the "
		"spelling with `quorate cert list`.\nshop/cart is blocked from "
		"new certificates all the same. To undo that: quorate revoke "
		"shop/cart --lift\n",
		""},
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

static bool is_out(const json_t *answer, enum everywhere_what what)
{
	struct node_view v = node_view_of(answer);

	return everywhere_is_out(&v, 12, what);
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
		if (is_out(o, EVERYWHERE_CRLS) != rows[i].out)
			fail_msg("%s", rows[i].why);
		json_decref(o);
	}
}

TEST(what_was_revoked_before_is_waited_for_too)
{
	json_t *o = json_loads("{\"applied\":15,\"crls\":[{\"issuer\":\"a\","
			       "\"dirty_index\":11,\"content_index\":10}]}",
	    0, NULL);

	assert_true(is_out(o, EVERYWHERE_CRLS));
	assert_false(is_out(o, EVERYWHERE_ALL_CRLS));
	json_object_set_new(json_array_get(json_object_get(o, "crls"), 0),
	    "content_index", json_integer(11));
	assert_true(is_out(o, EVERYWHERE_ALL_CRLS));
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
