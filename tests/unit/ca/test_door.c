/* What a node that lies gets of a door's profile, in apply. */
#include <string.h>

#include "one.h"

static struct ca_admin profile(void)
{
	struct ca_admin c = cmd_profile("web", "app/web", "*.example");
	struct ca_profile *p = &c.u.set_profile;

	p->doors = CA_DOOR_VAULT | CA_DOOR_EST;
	p->usages = CA_USAGE_SERVER;
	p->networks[p->networks_n++] = span_str("192.0.2.0/24");
	p->clients[p->clients_n++] =
	    (struct ca_client){.name = span_str("robot"),
		.via = CA_VIA_KEY,
		.check = span_of(world_get(&w, SHA256_LEN), SHA256_LEN)};
	return c;
}

static struct ca_entry *honest(void)
{
	struct ca_entry *en = world_issue(&w, "spiffe://td/ns/app/sa/web");
	struct ca_issue *i = &en->u.issue;

	i->profile = CA_PROFILE_DOOR;
	i->profile_name = span_str("web");
	i->door = CA_DOOR_VAULT;
	i->usages = CA_USAGE_SERVER;
	i->via = CA_VIA_KEY;
	i->requester = span_str("robot");
	i->uri = i->cluster = SPAN_EMPTY;
	i->dns[i->dns_n++] = span_str("a.example");
	world_bind(en);
	return en;
}

#define LIE(change, why)                                                       \
	do {                                                                   \
		struct ca_entry *en = honest();                                \
		struct ca_issue *i = &en->u.issue;                             \
		change;                                                        \
		world_bind(en);                                                \
		expect(world_apply(&w, en), CA_NOT_ALLOWED, why);              \
	} while (0)

TEST(only_who_is_in_the_profile_asks)
{
	must(profile());
	expect(world_apply(&w, honest()), CA_OK, "");
	LIE(i->profile_name = span_str("other"), "no such profile");
	LIE(i->door = CA_DOOR_EJBCA, "no such profile");
	LIE(i->door |= CA_DOOR_EST, "no such profile");
	LIE(i->requester = span_str("other"), "who asks");
	LIE(i->cluster = span_str("east"), "who asks");
	LIE(i->via = CA_VIA_SECRET, "who asks");
	LIE(i->via = CA_VIA_TOKEN, "who asks");
	LIE(i->via = CA_VIA_CERT, "who asks");
}

TEST(only_what_is_in_the_profile_is_given)
{
	struct ca_admin c = profile();

	must(c);
	LIE(i->usages = 0, "usages");
	LIE(i->usages = CA_USAGE_CA, "usages");
	LIE(i->dns[0] = span_str("A.example"), "no host's");
	LIE(i->dns[0] = span_str("a.b.example"), "--dns");
	LIE(i->dns[0] = span_str("*.example"), "--wildcards");
	LIE(i->ip[i->ip_n++] = span_of("\1\2\3\4", 4), "--ip");
	LIE(i->common_name = span_str("b.example"), "common name");
	LIE(i->uri = span_str("spiffe://td/ns/a/sa/b"), "--workload");
	c.u.set_profile.ttl_max_s = 60;
	must(c);
	LIE(i->not_after_s = w.now_ms / 1000 + 600, "longer than 60");
	c.u.set_profile.keys = CA_KEY_P384;
	must(c);
	expect(world_apply(&w, honest()), CA_NOT_ALLOWED, "these keys");
}

static enum ca_outcome withdraw(
    const struct ca_entry *of, uint64_t node, uint32_t door, const char *who)
{
	struct ca_entry *en = world_entry(&w, CA_WITHDRAW);

	en->proposer = node;
	en->u.withdraw = (struct ca_withdraw){.door = door,
	    .profile_name = span_str("web"),
	    .requester = span_str(who)};
	memcpy(en->u.withdraw.serial, of->u.issue.serial, CA_SERIAL_LEN);
	return world_apply(&w, en);
}

TEST(who_got_it_withdraws_it_once)
{
	const uint32_t at = CA_DOOR_VAULT;
	struct ca_entry *en;

	must(profile());
	en = honest();
	expect(withdraw(en, 1, at, "robot"), CA_NOT_FOUND, "serial");
	expect(world_apply(&w, en), CA_OK, "");
	expect(withdraw(en, 9, at, "robot"), CA_ISSUER_NOT_ACTIVE, "node 9");
	expect(withdraw(en, 1, CA_DOOR_EST, "robot"), CA_NOT_ALLOWED, "EST");
	expect(withdraw(en, 1, at, "other"), CA_NOT_ALLOWED, "who got");
	expect(withdraw(en, 1, at, "robot"), CA_OK, "");
	expect(withdraw(en, 1, at, "robot"), CA_CONFLICT, "already");
	w.now_ms = (en->u.issue.not_after_s + 2) * 1000;
	expect(withdraw(en, 1, at, "robot"), CA_EXPIRED, "expired");
}
