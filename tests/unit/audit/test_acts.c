/* test_acts.c -- how a command is described to the operator who signs it. */
#include "../test.h"
#include "audit/acts.h"

static struct buf text;

void before_each(void)
{
	buf_init(&text);
}

void after_each(void)
{
	buf_free(&text);
}

static const char *describe(struct ca_admin *command)
{
	const struct ca_envelope env = {
	    .trust_domain = span_str("corp.example"),
	    .commands = command,
	    .commands_n = 1};

	buf_clear(&text);
	acts_text(&text, &env);
	assert_true(buf_add_u8(&text, 0));
	return (const char *)text.p;
}

TEST(a_policy_shows_durations_in_the_units_that_operators_type)
{
	struct ca_admin command = {.kind = CA_ADMIN_SET_POLICY,
	    .u.set_policy = {.ttl_default_s = 86400,
		.ttl_max_s = 86400,
		.renew_max_s = 5400,
		.admin_signatures = 2,
		.issuer_settle_ms = 61000,
		.delegated_ttl_s = 30 * 86400}};

	assert_string_equal(describe(&command),
	    "policy: default lifetime 24h, maximum 24h, renewal without a "
	    "service-account token 90m; administrator signatures per command "
	    "2; new issuers wait 61s; delegated CA lifetime up to 30d");
}

TEST(a_bundle_does_not_pass_for_all_roots_of_the_trust_domain)
{
	static const struct {
		const char *trust_domain;
		size_t certs_n;
		const char *begins;
	} rows[] = {
	    {"corp.example", 0,
		"bundle corp.example: only the active root is trusted"},
	    {"corp.example", 1,
		"bundle corp.example: besides the active root, 1 roots are "
		"trusted (SHA-256 "},
	    {"far.example", 0,
		"bundle far.example: its roots are no longer trusted"},
	    {"far.example", 1,
		"bundle far.example: 1 roots are trusted (SHA-256 "},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct ca_admin command = {.kind = CA_ADMIN_SET_TRUST_BUNDLE,
		    .u.set_trust_bundle = {
			.trust_domain = span_str(rows[i].trust_domain),
			.certs = {span_str("certificate")},
			.certs_n = rows[i].certs_n}};
		const char *said = describe(&command);

		if (strncmp(said, rows[i].begins, strlen(rows[i].begins)) != 0)
			fail_msg("\"%s\" does not begin with \"%s\"", said,
			    rows[i].begins);
	}
}

TEST(a_profile_shows_durations_in_the_same_units)
{
	struct ca_admin command = {.kind = CA_ADMIN_SET_PROFILE,
	    .u.set_profile = {.name = span_str("web"),
		.doors = CA_DOOR_EST,
		.usages = CA_USAGE_SERVER,
		.ttl_default_s = 7200,
		.ttl_max_s = 6 * 86400}};

	assert_string_equal(describe(&command),
	    "profile web: protocols est; usages server; default lifetime 2h; "
	    "maximum lifetime 6d");
}
