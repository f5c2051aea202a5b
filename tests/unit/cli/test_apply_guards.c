/* What keeps `quorate apply` from harming a trust domain.  A script plays
 * kubectl: the object KIND NAME of context C is the file C-KIND-NAME. */
#include "cli/domain/belongs.h"
#include "desk.h"

#define HEAD "trust-domain: corp.example\n"
#define EAST "nodes: {east: {istiod: yes}}\n"
#define ADDRESS "192.0.2.1"

static const char kubectl[] =
    "#!/bin/sh\ncd \"${0%/*}\" || exit\n"
    "[ ! -e $2-down ] || { cat $2-down >&2; exit 1; }\n"
    "cat $2-$6-$7 2>/dev/null || :\n";

static char path_was[PATH_MAX];
static struct domain_file *f;
static struct ca_node member;
static const struct ca_view staging = {
    .trust_domain = {(const uint8_t *)"corp.example", 12},
    .nodes = &member,
    .nodes_n = 1};
static const struct cli_args no_options = {.command = cli_apply};

static void put(const char *name, const char *text)
{
	desk_put(name, span_str(text), 0644);
}

static const char *path_of(const char *name)
{
	static char path[PATH_MAX];

	MUST(fs_join(path, sizeof(path), desk_top, name, &err));
	return path;
}

void before_each(void)
{
	char path[2 * PATH_MAX];

	if (path_was[0] == '\0')
		snprintf(path_was, sizeof(path_was), "%s", getenv("PATH"));
	desk_begin(NULL);
	desk_put("kubectl", span_str(kubectl), 0755);
	snprintf(path, sizeof(path), "%s:%s", desk_top, path_was);
	setenv("PATH", path, 1);
	member = (struct ca_node){.id = 1,
	    .cluster = span_str("east"),
	    .api_addresses = {span_str(ADDRESS)},
	    .api_addresses_n = 1};
}

void after_each(void)
{
	domain_file_free(f);
	f = NULL;
	desk_end();
}

/* more: keys of node.yaml's section kubernetes. */
static void east_has_chart(const char *address, const char *more)
{
	char text[400];

	snprintf(text, sizeof(text),
	    "{\"data\": {\"node.yaml\": \"{trust_domain: corp.example, "
	    "cluster: east, advertise: %s, kubernetes: {server: pod, "
	    "identity: quorate-identity, %s}}\"}}",
	    address, more);
	put("east-configmap-quorate", text);
}

static void east_has_run(const char *address)
{
	east_has_chart(address, "");
	put("east-endpointslice-" DOMAIN_SLICE, "{}");
}

/* ---- A file without a pin ---- */

static void reads(const char *text)
{
	domain_file_free(f);
	MUST(domain_file_parse(&f, "q.yaml", span_str(text), &err));
}

static enum code belongs(const char *text)
{
	reads(text);
	return domain_check_belongs(f, &staging, &no_options, &err);
}

TEST(one_member_is_enough_for_a_file_without_a_pin)
{
	east_has_run(ADDRESS);
	put("new-down", "connection refused");
	MUST(belongs(HEAD "nodes: {new: {istiod: yes}, east: {istiod: no}}"));
}

TEST(a_members_name_alone_does_not_attach_a_file)
{
	REFUSED(belongs(HEAD "nodes: {prod: {istiod: yes}}"), E_CONFLICT,
	    "none of its nodes is a member");
	REFUSED(belongs(HEAD "nodes: {prod: {istiod: yes}, east: {chart: no}}"),
	    E_CONFLICT, "none of its nodes is a member");
	REFUSED(belongs(HEAD EAST), E_CONFLICT, "no node is found in context");
	east_has_chart(ADDRESS, "");
	REFUSED(belongs(HEAD EAST), E_CONFLICT, "has never run");
	east_has_run("192.0.2.2");
	REFUSED(belongs(HEAD EAST), E_CONFLICT, "not the member at " ADDRESS);
}

TEST(a_removed_node_does_not_attach_a_file)
{
	east_has_run(ADDRESS);
	member.removed = true;
	REFUSED(belongs(HEAD EAST), E_CONFLICT, "none of its nodes");
}

TEST(a_cluster_that_cannot_be_read_does_not_attach_a_file)
{
	east_has_run(ADDRESS);
	put("east-down", "connection refused");
	REFUSED(belongs(HEAD EAST), E_CONFLICT, "connection refused");
}

TEST(an_unfinished_founding_is_only_for_its_own_first_node)
{
	reads(HEAD EAST);
	put("servers", ADDRESS ":8444\n");
	east_has_chart("192.0.2.2", "");
	REFUSED(domain_check_founds(f, desk_top, &no_options, &err), E_CONFLICT,
	    "not the member at " ADDRESS);
	east_has_chart(ADDRESS, "");
	MUST(domain_check_founds(f, desk_top, &no_options, &err));
}

TEST(apply_and_operator_setup_refuse_another_trust_domains_directory)
{
	static const struct fake_route none[] = {{0}};

	desk_serve(none);
	put("q.yaml", HEAD EAST "operators: {alice: {role: admin}}");
	desk_expect("operator setup alice -f @/q.yaml", EXIT_FAILED,
	    "none of its nodes is a member");
	assert_true(fs_is_absent(path_of("keys/alice.pub")));
	desk_expect(
	    "apply -f @/q.yaml", EXIT_FAILED, "none of its nodes is a member");
}

/* ---- What the file omits ---- */

#define GITOPS "install: {by: gitops}\n"
#define VALUES "rendered/east/values/quorate.yaml"
#define DENY_ON "denyRules:\n  enabled: true"
#define POLICIES "deny_policies: [east/istio-system/quorate-deny]"

/* The run ends after the step files, because bob has no key. */
static void renders(const char *more, const char *options)
{
	char text[600], line[100];

	snprintf(text, sizeof(text),
	    HEAD EAST "root: {sha256: \"" KEY32 "\"}\n"
		      "operators: {bob: {role: admin}}\n%s",
	    more);
	put("q.yaml", text);
	snprintf(line, sizeof(line), "apply -f @/q.yaml %s", options);
	assert_int_equal(desk_run(line).exit, EXIT_WAITING);
}

static bool said(const char *text)
{
	return strstr(desk_last().out, text) != NULL;
}

static bool file_has(const char *name, const char *text)
{
	FREED struct buf all = {0};

	MUST(fs_read(path_of(name), SESSION_FILE_MAX, &all, &err));
	return memmem(all.p, all.len, text, strlen(text)) != NULL;
}

TEST(deny_rules_that_a_node_writes_go_off_only_with_no)
{
	east_has_chart(ADDRESS, POLICIES);
	renders("", "--drop-values");
	assert_true(file_has(VALUES, DENY_ON));
	assert_true(said("omits mesh.deny-rules, which is on for east"));
	renders("mesh: {deny-rules: no}", "");
	assert_false(file_has(VALUES, DENY_ON) || said("omits"));
}

TEST(rendered_deny_rules_stay_unless_helms_cluster_shows_them_off)
{
	renders("mesh: {deny-rules: yes}", "");
	put("east-down", "connection refused");
	renders("", "");
	assert_true(file_has(VALUES, DENY_ON));
	assert_int_equal(unlink(path_of("east-down")), 0);
	east_has_chart(ADDRESS, "");
	renders(GITOPS, "");
	assert_true(file_has(VALUES, DENY_ON));
	renders("", "");
	assert_false(file_has(VALUES, DENY_ON) || said("omits"));
}

TEST(the_files_of_enforce_are_deleted_only_with_no)
{
	static const char *const rows[][2] = {
	    {"strict-mtls", "rendered/east/enforce/strict-mtls.yaml"},
	    {"connection-limit", "rendered/east/enforce/client-limit.yaml"},
	    {"connection-limit",
		"rendered/east/enforce/connection-limit.yaml"}};
	char text[60];

	for (size_t i = 0; i < ROWS(rows); i++) {
		snprintf(text, sizeof(text), "mesh: {%s: yes}", rows[i][0]);
		renders(text, "");
		renders("", "");
		assert_false(fs_is_absent(path_of(rows[i][1])));
		snprintf(text, sizeof(text), "omits mesh.%s,", rows[i][0]);
		assert_true(said(text));
		snprintf(text, sizeof(text), "mesh: {%s: no}", rows[i][0]);
		renders(text, "");
		assert_true(fs_is_absent(path_of(rows[i][1])));
	}
}

TEST(under_gitops_a_lost_value_goes_only_with_drop_values)
{
	/* The newer file, the older one, what is named, what is rendered. */
	static const char *const rows[][4] = {
	    {GITOPS "backup: {node: east, size: 1Gi}", GITOPS,
		"states: backup.", "backup:"},
	    {GITOPS "monitoring: {}", GITOPS, "prometheusRule", "dashboard:"},
	    {"install: {by: gitops, values: {tokenReview: true}}", GITOPS,
		"states: tokenReview.", "tokenReview"},
	    {"install: {by: gitops, values: {tokenReview: true}}", "",
		"states: tokenReview.", "tokenReview"},
	    {"install: {by: gitops, values: {sealKey: {secretName: own}}}",
		GITOPS, "states: sealKey.secretName.", "\"own\""}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		renders(rows[i][0], "");
		assert_false(said("no longer states"));
		renders(rows[i][1], "");
		assert_true(said(rows[i][2]) && file_has(VALUES, rows[i][3]));
		renders(rows[i][1], "--drop-values");
		assert_false(file_has(VALUES, rows[i][3]));
	}
}

/* ---- What a controller syncs ---- */

TEST(the_base_declares_nothing_that_others_write_to)
{
	static const char base[] = "rendered/east/base/base.yaml";

	renders(GITOPS "backup: {node: east, size: 1Gi}", "");
	assert_true(file_has(base, "name: \"quorate-system\""));
	assert_false(file_has(base, "istio-system") || file_has(base, "Claim"));
}
