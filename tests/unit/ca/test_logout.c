/* Revoked Vault tokens in apply. */
#include <string.h>

#include "ca/apply/logout.h"
#include "ca/internal.h"
#include "one.h"

static void start(void)
{
	struct ca_admin c = cmd_profile("web", "app/web", "*.example");

	c.u.set_profile.doors = CA_DOOR_VAULT;
	must(c);
	must(cmd_profile("mesh", "app/web", "*.example"));
}

static struct ca_logout token(uint32_t number)
{
	struct ca_logout l = {.expires_s = w.now_ms / 1000 + CA_LOGIN_LIFE_S,
	    .profile_name = span_str("web"),
	    .requester = span_str("robot")};

	put_u32be(l.token, number);
	return l;
}

static enum ca_outcome logout_at(uint64_t node, struct ca_logout l)
{
	struct ca_entry *en = world_entry(&w, CA_LOGOUT);

	en->format = CA_LEVEL_1_1;
	en->proposer = node;
	en->u.logout = l;
	return world_apply(&w, en);
}

TEST(level_6_takes_no_logout)
{
	start();
	expect(logout_at(1, token(1)), CA_BAD_FORMAT, "feature level 7");
	assert_int_equal(mem_count(&w.mem, CA_T_LOGOUT), 0);
}

TEST(a_logout_revokes_that_token_alone_and_once)
{
	struct ca_logout one, two;

	start_at_level_7();
	start();
	one = token(1);
	two = token(2);
	MUST(ca_logout_check(w.ca, &one, &err));
	expect(logout_at(1, one), CA_OK, "");
	REFUSED(ca_logout_check(w.ca, &one, &err), E_UNAUTH, "was revoked");
	MUST(ca_logout_check(w.ca, &two, &err));
	expect(logout_at(1, one), CA_REPEATED, "");
}

TEST(a_logout_needs_an_issuing_node_a_vault_profile_and_a_near_expiry)
{
	struct ca_logout l;

	start_at_level_7();
	start();
	l = token(1);
	expect(logout_at(9, l), CA_ISSUER_NOT_ACTIVE, "node 9");
	l.profile_name = span_str("mesh");
	expect(logout_at(1, l), CA_NOT_ALLOWED, "no such Vault profile");
	l = token(1);
	l.expires_s += 3600;
	expect(logout_at(1, l), CA_BAD_FORMAT, "expires within");
	assert_int_equal(mem_count(&w.mem, CA_T_LOGOUT), 0);
}

TEST(a_token_stays_refused_after_its_row_is_pruned)
{
	struct ca_logout first;

	start_at_level_7();
	start();
	first = token(1);
	expect(logout_at(1, first), CA_OK, "");
	w.now_ms = (first.expires_s + CA_BACKDATE_S + 1) * 1000;
	expect(logout_at(1, token(2)), CA_OK, "");
	assert_int_equal(mem_count(&w.mem, CA_T_LOGOUT), 1);
	REFUSED(ca_logout_check(w.ca, &first, &err), E_UNAUTH, "has expired");
}

TEST(a_client_spends_only_its_own_quota_of_logouts)
{
	uint8_t scope[SHA256_LEN];
	struct ca_logout other;
	uint64_t used;

	start_at_level_7();
	start();
	sha256_of(scope, span_of("lweb\0robot", 10));
	MUST(quota_count(
	    w.ca, w.now_ms, scope, CA_LOGOUTS_PER_H - 1, &used, &err));
	expect(logout_at(1, token(1)), CA_OK, "");
	expect(logout_at(1, token(2)), CA_QUOTA, "stays valid");
	other = token(2);
	MUST(ca_logout_check(w.ca, &other, &err));
	other.requester = span_str("other");
	expect(logout_at(1, other), CA_OK, "");
}
