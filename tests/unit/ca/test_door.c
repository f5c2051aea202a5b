/* What a node that lies gets of a door's profile, in apply. */
#include <string.h>

#include "ca/apply/acme.h"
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
	LIE(i->requester = span_str("other"), "requester is neither");
	LIE(i->cluster = span_str("east"), "requester is neither");
	LIE(i->via = CA_VIA_SECRET, "requester is neither");
	LIE(i->via = CA_VIA_TOKEN, "requester is neither");
	LIE(i->via = CA_VIA_CERT, "requester is neither");
}

TEST(only_what_is_in_the_profile_is_given)
{
	struct ca_admin c = profile();

	must(c);
	LIE(i->usages = 0, "usages");
	LIE(i->usages = CA_USAGE_CA, "usages");
	LIE(i->dns[0] = span_str("A.example"), "not a valid host name");
	LIE(i->dns[0] = span_str("a.b.example"), "--dns");
	LIE(i->dns[0] = span_str("*.example"), "--wildcards");
	LIE(i->ip[i->ip_n++] = span_of("\1\2\3\4", 4), "--ip");
	LIE(i->common_name = span_str("b.example"), "common name");
	LIE(i->uri = span_str("spiffe://td/ns/a/sa/b"), "--workload");
	c.u.set_profile.ttl_max_s = 60;
	must(c);
	LIE(i->not_after_s = w.now_ms / 1000 + 600, "would exceed 60");
	c.u.set_profile.keys = CA_KEY_P384;
	must(c);
	expect(world_apply(&w, honest()), CA_NOT_ALLOWED, "these key types");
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
	expect(withdraw(en, 1, at, "other"), CA_NOT_ALLOWED,
	    "client that obtained");
	expect(withdraw(en, 1, at, "robot"), CA_OK, "");
	expect(withdraw(en, 1, at, "robot"), CA_CONFLICT, "already");
	w.now_ms = (en->u.issue.not_after_s + 2) * 1000;
	expect(withdraw(en, 1, at, "robot"), CA_EXPIRED, "expired");
}

TEST(clients_leave_room_on_the_crls)
{
	uint8_t key[CA_KEY_ID_LEN + CA_SERIAL_LEN] = {0}, row[17] = {0};
	struct ca_db db = mem_db(&w.mem);

	must(profile());
	w.quick = true;
	issuer_id(&w, 1, key);
	for (uint64_t n = 1; n < CA_CRL_ENTRIES_MAX / 2; n++) {
		put_u64be(key + CA_KEY_ID_LEN, n);
		MUST(
		    db.ops->put(db.ctx, CA_T_REVOKED, span_of(key, sizeof(key)),
			span_of(row, sizeof(row)), &err));
	}
	for (int n = 0; n < 2; n++) {
		struct ca_entry *got = honest();

		expect(world_apply(&w, got), CA_OK, "");
		assert_int_equal(withdraw(got, 1, CA_DOOR_VAULT, "robot"),
		    n == 0 ? CA_OK : CA_QUOTA);
	}
}

TEST(a_cluster_that_has_gone_keeps_no_client_in)
{
	struct ca_admin c = profile(), west = cmd_cluster(&w, "west");

	must(west);
	c.u.set_profile.clusters[c.u.set_profile.clusters_n++] =
	    span_str("west");
	must(c);
	west.u.set_cluster.removed = true;
	must(west);
	c.u.set_profile.clients_n = 0;
	must(c);
}

/* ---- ACME ---- */

static uint8_t ids[2][CA_ACME_ID_LEN];

static enum ca_outcome step(struct ca_acme a)
{
	struct ca_entry *en = world_entry(&w, CA_ACME);

	memcpy(a.account, ids[0], CA_ACME_ID_LEN);
	memcpy(a.order, ids[1], CA_ACME_ID_LEN);
	if (a.step != CA_ACME_ACCOUNT)
		a.signer = span_str("key");
	en->u.acme = a;
	return world_apply(&w, en);
}

static enum ca_outcome order(const char *name)
{
	put_u64be(ids[1], w.now_ms / 1000 + 60);
	return step((struct ca_acme){
	    .step = CA_ACME_ORDER, .names = {span_str(name)}, .names_n = 1});
}

static enum ca_outcome ordered(const char *name, size_t ids_len)
{
	struct ca_entry *en = honest();

	en->u.issue.door = CA_DOOR_ACME;
	en->u.issue.via = CA_VIA_BINDING;
	en->u.issue.dns[0] = span_str(name);
	en->u.issue.order = span_of(ids, ids_len);
	world_bind(en);
	return world_apply(&w, en);
}

TEST(an_order_is_proven_spent_once_and_forgotten)
{
	struct ca_acme proof = {
	    .step = CA_ACME_PROOF, .name = 1, .proof = CA_PROOF_DNS};
	struct ca_admin c = profile();
	struct ca_client *robot = c.u.set_profile.clients;
	uint8_t sum[SHA256_LEN];
	struct world copy;

	c.u.set_profile.doors |= CA_DOOR_ACME;
	robot->via = CA_VIA_BINDING;
	robot->check = span_of(world_get(&w, CA_CHECK_MAX), CA_CHECK_MAX);
	must(c);
	expect(order("a.example"), CA_NOT_ALLOWED, "binding was removed");
	sha256_of(sum, robot->check);
	memcpy(ids[0], sum, CA_ACME_ID_LEN);
	expect(order("a.example"), CA_NOT_ALLOWED, "account's key");
	expect(step((struct ca_acme){
		   .step = CA_ACME_ACCOUNT, .becomes.spki = span_str("key")}),
	    CA_OK, "");
	expect(order("a.bank"), CA_NOT_ALLOWED, "--dns");
	expect(order("a.example"), CA_OK, "");
	expect(ordered("a.example", sizeof(ids)), CA_CONFLICT, "not ready");
	expect(step(proof), CA_BAD_FORMAT, "no such challenge");
	proof.name = 0;
	expect(step(proof), CA_OK, "");
	expect(ordered("a.example", 0), CA_BAD_FORMAT, "must name its order");
	expect(ordered("b.example", sizeof(ids)), CA_BAD_FORMAT,
	    "do not match the order");
	expect(ordered("a.example", sizeof(ids)), CA_OK, "");
	expect(ordered("a.example", sizeof(ids)), CA_CONFLICT, "not ready");
	MUST(world_restore(&copy, &w.mem, &err));
	world_close(&copy);
	w.now_ms += 120000;
	expect(order("b.example"), CA_OK, "");
	assert_int_equal(mem_count(&w.mem, CA_T_ACME_ORDER), 1);
}

static void open_account(void)
{
	struct ca_admin c = profile();
	struct ca_client *robot = c.u.set_profile.clients;
	uint8_t sum[SHA256_LEN];

	c.u.set_profile.doors |= CA_DOOR_ACME;
	robot->via = CA_VIA_BINDING;
	robot->check = span_of(world_get(&w, CA_CHECK_MAX), CA_CHECK_MAX);
	must(c);
	sha256_of(sum, robot->check);
	memcpy(ids[0], sum, CA_ACME_ID_LEN);
	expect(step((struct ca_acme){
		   .step = CA_ACME_ACCOUNT, .becomes.spki = span_str("key")}),
	    CA_OK, "");
}

static uint64_t proven_s(void)
{
	FREED struct buf held = {0};
	struct ca_acme_order o;

	open_account();
	expect(order("a.example"), CA_OK, "");
	expect(step((struct ca_acme){
		   .step = CA_ACME_PROOF, .proof = CA_PROOF_DNS}),
	    CA_OK, "");
	MUST(acme_order_get(w.ca, ids[1], &held, &o, &err));
	return o.proven_s[0];
}

TEST(only_level_7_keeps_the_time_of_a_proof)
{
	uint64_t at_s;

	assert_int_equal(proven_s(), 0);
	start_at_level_7();
	at_s = proven_s();
	assert_int_equal(at_s, ca_time_ms(w.ca) / 1000);
}

static size_t listed(const uint8_t *from, size_t max)
{
	FREED struct buf found = {0};

	MUST(acme_orders_of(w.ca, ids[0], from, max, &found, &err));
	return found.len / CA_ACME_ID_LEN;
}

TEST(an_account_lists_its_own_orders_that_have_not_failed)
{
	static const uint8_t start[CA_ACME_ID_LEN];

	open_account();
	for (uint8_t i = 1; i <= 3; i++) {
		ids[1][CA_ACME_ID_LEN - 1] = i;
		expect(order("a.example"), CA_OK, "");
	}
	assert_int_equal(listed(start, 9), 3);
	assert_int_equal(listed(start, 2), 2);
	assert_int_equal(listed(ids[1], 9), 1);
	expect(step((struct ca_acme){
		   .step = CA_ACME_PROOF, .proof = CA_PROOF_FAILED}),
	    CA_OK, "");
	assert_int_equal(listed(start, 9), 2);
	ids[0][CA_ACME_ID_LEN - 1] ^= 1;
	assert_int_equal(listed(start, 9), 0);
}

TEST(a_node_names_no_responder_of_its_own_choice)
{
	struct ca_entry *en;

	must(profile());
	en = honest();
	en->u.issue.status.ocsp = span_str("http://elsewhere");
	expect(world_apply(&w, en), CA_POLICY_CHANGED, "OCSP or CRL URL");
	en = world_issue(&w, "spiffe://td/ns/app/sa/web");
	en->u.issue.status.crl = span_str("http://elsewhere");
	expect(world_apply(&w, en), CA_BAD_FORMAT, "enrollment protocol");
}
