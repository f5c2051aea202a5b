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
