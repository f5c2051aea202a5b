/* What a profile may say, and what its clients get, renew and revoke. */
#include "../scene.h"

#define P (&c.u.set_profile)
#define PROFILE(change, want, why) COMMAND(cmd_door(), change, want, why)
#define MALFORMED(change, why) PROFILE(change, CA_BAD_FORMAT, why)
#define ALLOW(change) PROFILE(change, CA_OK, "")
#define DENIED(change, why) ENTRY(door_leaf(), change, CA_NOT_ALLOWED, why)
#define GIVEN(change) ENTRY(door_leaf(), change, CA_OK, "")
#define IP span_of("\xc0\x00\x02\x07", 4)

void before_each(void)
{
	world_started(&w);
	scene_start();
	ORDER(cmd_door());
}

static void add_client(const char *name, uint8_t credential)
{
	uint8_t *check = world_get(&w, SHA256_LEN);

	check[0] = credential;
	P->clients[P->clients_n++] =
	    (struct ca_client){S(name), CA_VIA_KEY, span_of(check, SHA256_LEN)};
}

static void for_a_ca(void)
{
	P->doors = CA_DOOR_VAULT;
	P->usages = CA_USAGE_CA;
	P->dns_n = P->networks_n = 0;
}

static void ask_for_a_ca(const char *uri)
{
	i->usages = CA_USAGE_CA;
	i->uri = S(uri);
	i->dns_n = 0;
}

/* ---- The command ---- */

TEST(a_profile_has_known_protocols_keys_and_usages)
{
	MALFORMED(P->doors |= 1U << 20, "unknown enrollment protocol");
	MALFORMED(P->keys = 1U << 20, "unknown enrollment protocol");
	MALFORMED(P->usages = 1U << 20, "unknown enrollment protocol");
	MALFORMED(P->doors |= CA_DOOR_OCSP, "ocsp is not an enrollment");
	MALFORMED(P->status.ocsp = S("https://ca.example"), "must be http://");
	MALFORMED(P->status.crl = S("http://ca.example/"), "must be http://");
	COMMAND(cmd_profile("mesh", "app/web", "web.app.svc"),
	    P->wildcards = true, CA_BAD_FORMAT, "--wildcards does not apply");
}

TEST(each_client_has_its_own_name_and_a_credential_that_a_protocol_takes)
{
	MALFORMED(P->doors = CA_DOOR_EST, "accepts service-account tokens");
	MALFORMED(P->clients[0].name = S("Robot"), "lower-case DNS label");
	MALFORMED(P->clients[0].via = CA_VIA_TOKEN, "authenticates with");
	MALFORMED(P->clients[0].via = CA_VIA_BINDING, "authenticates with");
	MALFORMED(P->clients[0].check.len--, "no valid credential hash");
	PROFILE(add_client("robot", 1), CA_CONFLICT, "same name or credential");
	PROFILE(add_client("other", 0), CA_CONFLICT, "same name or credential");
}

TEST(a_profile_allows_well_formed_names)
{
	MALFORMED(P->dns_n = P->networks_n = 0, "allows no name");
	MALFORMED(P->networks[0] = S("192.0.2.0/33"), "neither a CIDR range");
	MALFORMED(P->networks[0] = span_of("192.0.2.0\0x", 11),
	    "neither a CIDR range");
	MALFORMED(P->identities[P->identities_n++] = S("app"),
	    "not NAMESPACE/SERVICE-ACCOUNT");
	ALLOW((P->dns_n = P->networks_n = 0, P->strict = true,
	    P->emails[P->emails_n++] = S("*@example.org")));
}

TEST(a_profile_for_a_ca_has_only_vault_and_no_names)
{
	MALFORMED((for_a_ca(), P->usages |= CA_USAGE_SERVER), "--usage ca");
	MALFORMED((for_a_ca(), P->doors |= CA_DOOR_EST), "--usage ca");
	MALFORMED((for_a_ca(), P->dns_n = 1), "--usage ca");
	ALLOW(for_a_ca());
}

TEST(a_profiles_lifetimes_fit_the_policy_unless_they_stay_as_they_were)
{
	MALFORMED((P->ttl_max_s = 600, P->ttl_default_s = 601), "exceeds its");
	PROFILE(P->ttl_default_s = DAY_S + 1, CA_CONFLICT, "policy limits");
	PROFILE(P->ttl_max_s = DAY_S + 1, CA_CONFLICT, "policy limits");
	ALLOW(P->ttl_default_s = DAY_S);
	COMMAND(cmd_policy(), c.u.set_policy.ttl_max_s = HOUR_S, CA_OK, "");
	ALLOW((P->ttl_default_s = DAY_S, P->clients_n = 0));
}

TEST(a_profile_names_only_registered_clusters)
{
	PROFILE(P->clusters[P->clusters_n++] = S("west"), CA_NOT_FOUND,
	    "not registered");
	PROFILE((P->name = S("new"), P->clusters[P->clusters_n++] = S("west")),
	    CA_NOT_FOUND, "not registered");
}

/* ---- Certificates ---- */

static void ask_by_token(const char *account, const char *cluster)
{
	i->via = CA_VIA_TOKEN;
	i->requester = S(account);
	i->cluster = S(cluster);
}

TEST(a_token_counts_for_the_profiles_account_in_a_cluster_that_may_have_it)
{
	GIVEN(ask_by_token(WEB, "east"));
	DENIED(ask_by_token(DB, "east"), "requester is neither");
	DENIED(ask_by_token(WEB, "west"), "requester is neither");
	DENIED(ask_by_token("spiffe://other/ns/app/sa/web", "east"),
	    "requester is neither");
	COMMAND(cmd_cluster(&w, "east"),
	    c.u.set_cluster.namespaces[c.u.set_cluster.namespaces_n++] = S("x"),
	    CA_OK, "");
	DENIED(ask_by_token(WEB, "east"), "requester is neither");
}

static void ask_in_the_mesh(const char *name)
{
	i->profile = CA_PROFILE_NAMED;
	i->dns[i->dns_n++] = S(name);
}

TEST(a_workload_gets_no_name_from_a_protocols_profile_and_none_of_a_node)
{
	ENTRY(world_issue(&w, WEB), ask_in_the_mesh("a.example"),
	    CA_NOT_ALLOWED, "no profile allows");
	ORDER(cmd_profile("mesh", "app/web", "*.example"));
	ENTRY(world_issue(&w, WEB), ask_in_the_mesh("node1.example"),
	    CA_NOT_ALLOWED, "impersonate node 1");
}

TEST(no_client_gets_the_name_or_address_of_a_member)
{
	char long_name[CA_DNS_MAX + 2] = "";

	memset(long_name, 'a', sizeof(long_name) - 1);
	COMMAND(cmd_node(&w, 2),
	    (c.u.set_node.api_addresses[0] = S("192.0.2.7"),
		c.u.set_node.api_addresses[2] = S(long_name)),
	    CA_OK, "");
	DENIED(i->dns[0] = S("node2.example"), "impersonate node 2");
	DENIED(i->ip[i->ip_n++] = IP, "impersonate node 2");
	GIVEN(0);
	ORDER(cmd_remove_node(2));
	GIVEN((i->dns[0] = S("node2.example"), i->ip[i->ip_n++] = IP));
}

TEST(an_ipv4_mapped_address_is_refused)
{
	static const uint8_t mapped[16] = {[10] = 0xff, 0xff, 192, 0, 2, 7};
	static const uint8_t plain[16] = {0x20, 0x01, 0x0d, 0xb8, [15] = 7};

	ALLOW(P->networks[P->networks_n++] = S("::/0"));
	DENIED(i->ip[i->ip_n++] = span_of(mapped, 16), "IPv4-mapped");
	GIVEN(i->ip[i->ip_n++] = span_of(plain, 16));
}

TEST(name_constraints_keep_names_below_the_trust_domain)
{
	ALLOW((P->dns[P->dns_n++] = S("*.td"), P->wildcards = true));
	COMMAND(
	    cmd_policy(), c.u.set_policy.name_constraints = true, CA_OK, "");
	DENIED(0, "name constraints");
	GIVEN(i->dns[0] = S("*.td"));
}

TEST(a_wildcard_name_is_no_longer_than_any_other)
{
	char name[CA_DNS_MAX + 3] = "*.";

	for (size_t k = 2; k < sizeof(name) - 1; k++)
		name[k] = k % 50 == 0 ? '.' : 'a';
	DENIED(i->dns[0] = S(name), "not a valid host name");
}

TEST(the_common_name_repeats_an_alternative_name)
{
	GIVEN(i->common_name = S("a.example"));
	GIVEN((i->common_name = S("a.example"), i->ip[i->ip_n++] = IP));
	GIVEN((i->common_name = S("192.0.2.7"), i->ip[i->ip_n++] = IP));
	DENIED((i->common_name = S("192.0.2.8"), i->ip[i->ip_n++] = IP),
	    "common name");
}

TEST(a_certificate_has_the_profiles_trust_domain_key_type_and_urls)
{
	ALLOW(P->identities[P->identities_n++] = S("*/*"));
	DENIED(i->uri = S("spiffe://other/ns/app/sa/web"), "trust domain");
	DENIED(i->spki = key_of_kind(CA_KEY_ED25519), "--not-for-istio");
	ENTRY(door_leaf(), i->status.crl = S("http://ca.example"),
	    CA_POLICY_CHANGED, "URL of profile");
	ALLOW(P->keys = CA_KEY_ED25519);
	GIVEN(i->spki = key_of_kind(CA_KEY_ED25519));
	assert_int_equal(ca_doors(view()) & CA_DOOR_OCSP, 0);
}

TEST(a_subordinate_ca_needs_the_policy_and_names_only_the_trust_domain)
{
	ALLOW(for_a_ca());
	DENIED(ask_for_a_ca("spiffe://td"), "does not allow subordinate CAs");
	COMMAND(cmd_policy(),
	    (c.u.set_policy.delegated_ttl_s = DAY_S,
		c.u.set_policy.ttl_max_s = 2 * DAY_S),
	    CA_OK, "");
	DENIED(ask_for_a_ca("td"), "exactly one name");
	DENIED(ask_for_a_ca("spiffe://other"), "exactly one name");
	DENIED((ask_for_a_ca("spiffe://td"), i->dns_n = 1), "exactly one name");
	GIVEN(ask_for_a_ca("spiffe://td"));
	assert_int_equal(ca_life_s(view(), i, 2 * DAY_S), DAY_S);
}

TEST(a_profile_has_its_own_default_lifetime_and_quota)
{
	ALLOW(P->ttl_default_s = 600);
	assert_int_equal(ca_life_s(view(), &door_leaf()->u.issue, 0), 600);
	ALLOW((P->name = S("second"),
	    P->identities[P->identities_n++] = S("*/*")));
	COMMAND(
	    cmd_policy(), c.u.set_policy.quota_cluster_per_h = 1, CA_OK, "");
	GIVEN(0);
	ENTRY(door_leaf(), 0, CA_QUOTA, "the profile has reached");
	GIVEN((i->profile_name = S("second"), i->uri = S(WEB)));
	COMMAND(
	    cmd_policy(), c.u.set_policy.quota_identity_per_h = 1, CA_OK, "");
	GIVEN((i->profile_name = S("second"), i->uri = S(WEB)));
	APPLY(world_issue(&w, WEB));
}

TEST(the_serial_binds_the_protocol_and_the_profile)
{
	struct ca_entry *leaf = door_leaf();

	world_bind(leaf);
	leaf->u.issue.door = CA_DOOR_EST;
	EXPECT(
	    world_apply(&w, leaf), CA_BAD_SIGNATURE, "serial does not match");
}

/* ---- Renewal and revocation by the client ---- */

static void allow_much(void)
{
	P->identities[P->identities_n++] = S("*/*");
	P->strict = true;
	P->emails[P->emails_n++] = S("*@example.org");
	add_client("other", 1);
}

#define NOT_RENEWED(change)                                                    \
	ENTRY(door_renewal(parent), change, CA_NOT_ALLOWED, "same names")

TEST(a_renewal_repeats_its_parent)
{
	struct ca_entry *parent;

	ALLOW(allow_much());
	ALLOW((allow_much(), P->name = S("second")));
	GIVEN((i->door = CA_DOOR_EST, i->key_usages = CA_KU_SIGNATURE));
	parent = en;
	NOT_RENEWED(i->requester = S("other"));
	NOT_RENEWED(i->dns[0] = S("b.example"));
	NOT_RENEWED(i->dns[i->dns_n++] = S("b.example"));
	NOT_RENEWED(i->ip[i->ip_n++] = IP);
	NOT_RENEWED(i->uri = S(WEB));
	NOT_RENEWED(i->emails = S("a@example.org"));
	NOT_RENEWED(i->usages |= CA_USAGE_CLIENT);
	ENTRY(door_renewal(parent), i->profile_name = S("second"),
	    CA_NOT_ALLOWED, "under the profile that issued it");
	APPLY(door_renewal(parent));
	GIVEN(i->key_usages = CA_KU_SIGNATURE);
	parent = en;
	NOT_RENEWED(0);
}

TEST(a_client_revokes_only_through_the_protocol_and_profile_that_issued)
{
	struct ca_entry *leaf;

	ALLOW(P->doors |= CA_DOOR_EJBCA);
	ALLOW(P->name = S("second"));
	leaf = APPLIED(door_leaf());
	ENTRY(withdrawal(leaf), en->u.withdraw.door = CA_DOOR_EJBCA,
	    CA_NOT_ALLOWED, "only an operator, or the client");
	ENTRY(withdrawal(leaf), en->u.withdraw.profile_name = S("second"),
	    CA_NOT_ALLOWED, "only an operator, or the client");
	apply_with_read_errors(withdrawal(APPLIED(door_leaf())));
	ALLOW(P->removed = true);
	ENTRY(withdrawal(leaf), 0, CA_NOT_ALLOWED, "no such profile");
	ENTRY(world_entry(&w, CA_LOGOUT), en->u.logout.profile_name = S("web"),
	    CA_NOT_ALLOWED, "no such Vault profile");
}
