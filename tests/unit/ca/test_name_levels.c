/* Names that Kubernetes accepts and 1.0 does not: level 7 takes them, and level
 * 6 refuses them with the outcome that 1.0 gives. */
#include "ca/model/names.h"
#include "one.h"

#define A63 "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define LONG A63 "a"
#define LONGEST A63 A63 A63 A63 "a"
#define URI(account) "spiffe://td/ns/app/sa/" account
#define FINALIZE "run `quorate upgrade finalize`"

/* Its one client may have the SPIFFE IDs of that pattern. */
static struct ca_admin door_profile(const char *workload)
{
	struct ca_admin c = cmd_profile("web", "app/web", "*.example");
	struct ca_profile *p = &c.u.set_profile;

	p->doors = CA_DOOR_VAULT;
	p->identities[p->identities_n++] = span_str(workload);
	p->clients[p->clients_n++] =
	    (struct ca_client){.name = span_str("robot"),
		.via = CA_VIA_KEY,
		.check = span_of(world_get(&w, SHA256_LEN), SHA256_LEN)};
	return c;
}

static struct ca_entry *door_issue(const char *uri)
{
	struct ca_entry *en = world_issue(&w, uri);
	struct ca_issue *i = &en->u.issue;

	i->profile = CA_PROFILE_DOOR;
	i->profile_name = span_str("web");
	i->door = CA_DOOR_VAULT;
	i->usages = CA_USAGE_SERVER;
	i->via = CA_VIA_KEY;
	i->requester = span_str("robot");
	i->cluster = SPAN_EMPTY;
	world_bind(en);
	return en;
}

static struct ca_entry *named_issue(const char *uri, const char *names)
{
	struct ca_entry *en = world_issue(&w, uri);

	MUST(ca_ask_names(&en->u.issue, span_str(names), &err));
	world_bind(en);
	return en;
}

TEST(service_accounts_follow_the_rule_of_kubernetes)
{
	static const struct {
		const char *text;
		bool ok;
	} rows[] = {{"app/a", true}, {"app/0", true}, {"3scale/1.2", true},
	    {"app/a--b.c", true}, {"app/" LONG, true},
	    {"app/a." LONG ".b", true}, {A63 "/" LONGEST, true},
	    {"app/" LONGEST "a", false}, {LONG "/a", false}, {"app/", false},
	    {"app/" LONG "-", false}, {"app/" LONG "-.a", false},
	    {"app/a.-" LONG, false}, {"app/" LONG "..a", false},
	    {"app/." LONG, false}, {"app/" LONG ".", false},
	    {"app/" LONG "A", false}, {"app/" LONG "_a", false}};
	struct spiffe_id id;

	for (size_t i = 0; i < ROWS(rows); i++)
		if (account_parse(span_str(rows[i].text), &id) != rows[i].ok ||
		    account_is_pattern(span_str(rows[i].text)) != rows[i].ok)
			fail_msg("%s", rows[i].text);
}

TEST(a_host_may_end_in_a_namespace_but_not_in_a_number)
{
	static const struct {
		const char *name;
		bool ok;
	} rows[] = {{"cart.3scale", true}, {"cart.42-team", true},
	    {"3scale", true}, {"cart.0xg", true}, {"cart.1a", true},
	    {"cart.42.svc", true}, {"cart.42", false}, {"10.0.0.017", false},
	    {"10.0.0.0xff", false}, {"0x7f000001", false}, {"10.0x", false},
	    {"2130706433", false}, {LONG ".example", false}};

	for (size_t i = 0; i < ROWS(rows); i++)
		if (name_is_host(span_str(rows[i].name)) != rows[i].ok)
			fail_msg("%s", rows[i].name);
}

TEST(level_6_refuses_a_long_service_account_as_1_0_does)
{
	expect(world_apply(&w, world_issue(&w, URI(A63 "." A63))), CA_OK, "");
	expect(world_apply(&w, world_issue(&w, URI(LONG))), CA_NOT_ALLOWED,
	    FINALIZE);
	expect(world_apply(&w, world_issue(&w, URI("a." LONG))), CA_NOT_ALLOWED,
	    FINALIZE);
	expect(world_do(&w, cmd_revoke_all(CA_REVOKE_IDENTITY, URI(LONG))),
	    CA_BAD_FORMAT, FINALIZE);
	expect(world_do(&w, cmd_profile("web", "app/" LONG, "a.example")),
	    CA_BAD_FORMAT, FINALIZE);
	expect(
	    world_do(&w, door_profile("app/" LONG)), CA_BAD_FORMAT, FINALIZE);
	must(door_profile("app/*"));
	expect(world_apply(&w, door_issue(URI(A63))), CA_OK, "");
	expect(
	    world_apply(&w, door_issue(URI(LONG))), CA_NOT_ALLOWED, FINALIZE);
}

TEST(level_7_issues_to_a_long_service_account_and_revokes_it)
{
	start_at_level_7();
	expect(world_apply(&w, world_issue(&w, URI(LONGEST))), CA_OK, "");
	must(cmd_profile("names", "app/" LONGEST, "a.example"));
	expect(
	    world_apply(&w, named_issue(URI(LONGEST), "a.example")), CA_OK, "");
	must(door_profile("app/" LONGEST));
	expect(world_apply(&w, door_issue(URI(LONGEST))), CA_OK, "");
	must(cmd_revoke_all(CA_REVOKE_IDENTITY, URI(LONGEST)));
	assert_int_equal(w.result.revoked, 3);
	expect(world_apply(&w, world_issue(&w, URI(LONGEST))), CA_BLOCKED, "");
}

TEST(a_last_label_that_begins_with_a_digit_needs_level_7)
{
	static const char *const patterns[] = {
	    "cart.3scale", "*.3scale", "**.3scale"};

	for (size_t i = 0; i < ROWS(patterns); i++)
		expect(world_do(&w, cmd_profile("web", "app/web", patterns[i])),
		    CA_BAD_FORMAT, FINALIZE);
	expect(world_apply(&w, named_issue(URI("web"), "cart.3scale")),
	    CA_NOT_ALLOWED, "no profile allows");
	start_at_level_7();
	for (size_t i = 0; i < ROWS(patterns); i++) {
		must(cmd_profile("web", "app/web", patterns[i]));
		expect(world_apply(&w, named_issue(URI("web"), "cart.3scale")),
		    CA_OK, "");
	}
}
