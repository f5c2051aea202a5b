/* ACME accounts, orders and challenges in apply (RFC 8555). */
#include "../scene.h"
#include "ca/apply/acme.h"

#define ACCOUNT(n) account_id(0, n)

static struct span check_of(const char *kid)
{
	uint8_t *check = world_get(&w, (size_t)CA_CHECK_MAX);

	sha256_of(check, S(kid));
	return span_of(check, (size_t)CA_CHECK_MAX);
}

/* The bindings "robot" and "other" have the key IDs "kid0" and "kid1". */
static struct ca_admin cmd_acme(void)
{
	struct ca_admin set = cmd_door();
	struct ca_profile *p = &set.u.set_profile;

	p->doors |= CA_DOOR_ACME;
	p->wildcards = true;
	p->dns[p->dns_n++] = S("*.apps.example");
	p->identities[p->identities_n++] = S("app/*");
	p->clients[0] =
	    (struct ca_client){S("robot"), CA_VIA_BINDING, check_of("kid0")};
	p->clients[1] =
	    (struct ca_client){S("other"), CA_VIA_BINDING, check_of("kid1")};
	p->clients[2] = (struct ca_client){
	    S("keyed"), CA_VIA_KEY, span_of(check_of("kid2").p, SHA256_LEN)};
	p->clients_n = 3;
	return set;
}

static const uint8_t *account_id(int binding, unsigned n)
{
	uint8_t *id = world_get(&w, SHA256_LEN);

	sha256_of(id, check_of(binding == 0 ? "kid0" : "kid1"));
	put_u64be(id + ACME_BINDING_ID_LEN, n);
	return id;
}

static struct ca_entry *step(
    enum ca_acme_step what, const uint8_t *account, const char *signer)
{
	struct ca_entry *entry = world_entry(&w, CA_ACME);

	entry->u.acme = (struct ca_acme){.step = what, .signer = S(signer)};
	memcpy(entry->u.acme.account, account, CA_ACME_ID_LEN);
	return entry;
}

static struct ca_entry *set_key(const uint8_t *account, const char *signer,
    const char *key, uint64_t changed_s)
{
	struct ca_entry *entry = step(CA_ACME_ACCOUNT, account, signer);

	entry->u.acme.becomes =
	    (struct ca_acme_account){.spki = S(key), .changed_s = changed_s};
	return entry;
}

/* By account 1, as the next. */
static struct ca_entry *order(const char *name)
{
	struct ca_entry *entry = step(CA_ACME_ORDER, ACCOUNT(1), "key1");

	put_u64be(entry->u.acme.order, now_s() + HOUR_S);
	put_u64be(entry->u.acme.order + 8, ++w.made);
	entry->u.acme.names[entry->u.acme.names_n++] = S(name);
	return entry;
}

static struct ca_entry *proof(const struct ca_entry *of, uint32_t verdict)
{
	struct ca_entry *entry = step(CA_ACME_PROOF, ACCOUNT(1), "key1");

	memcpy(entry->u.acme.order, of->u.acme.order, CA_ACME_ID_LEN);
	entry->u.acme.proof = verdict;
	return entry;
}

static struct ca_entry *leaf_of(const struct ca_entry *of)
{
	struct ca_entry *entry = door_leaf();
	uint8_t *ids = world_get(&w, 2UL * CA_ACME_ID_LEN);

	memcpy(ids, of->u.acme.account, CA_ACME_ID_LEN);
	memcpy(ids + CA_ACME_ID_LEN, of->u.acme.order, CA_ACME_ID_LEN);
	entry->u.issue.door = CA_DOOR_ACME;
	entry->u.issue.via = CA_VIA_BINDING;
	entry->u.issue.order = span_of(ids, 2UL * CA_ACME_ID_LEN);
	return entry;
}

static struct buf held;

static struct ca_acme_order stored(const struct ca_entry *of)
{
	struct ca_acme_order o;

	MUST(acme_order_get(w.ca, of->u.acme.order, &held, &o, &err));
	return o;
}

void before_each(void)
{
	world_started(&w);
	scene_start();
	ORDER(cmd_acme());
	APPLY(set_key(ACCOUNT(1), "", "key1", 0));
	APPLY(set_key(ACCOUNT(2), "", "key2", 0));
}

void after_all(void)
{
	buf_free(&held);
}

TEST(a_key_id_finds_only_an_external_account_binding)
{
	struct acme_binding b;

	assert_true(acme_binding_named(view(), S("kid1"), &b));
	assert_true(span_eq_str(b.client->name, "other"));
	assert_false(acme_binding_named(view(), S("kid2"), &b));
}

TEST(only_an_issuing_node_speaks_for_an_account_that_exists)
{
	add_witness(2);
	ENTRY(order("a.example"), en->proposer = 2, CA_ISSUER_NOT_ACTIVE,
	    "does not issue");
	ENTRY(step(CA_ACME_ORDER, ACCOUNT(3), ""), 0, CA_NOT_ALLOWED,
	    "not signed with the account's key");
}

TEST(a_key_belongs_to_one_account_whose_binding_is_in_force)
{
	ENTRY(set_key(ACCOUNT(3), "", "", 0), 0, CA_CONFLICT, "has that key");
	ENTRY(
	    set_key(ACCOUNT(3), "", "key1", 0), 0, CA_CONFLICT, "has that key");
	APPLY(set_key(account_id(1, 1), "", "key3", 0));
	COMMAND(cmd_acme(), c.u.set_profile.clients_n = 1, CA_OK, "");
	APPLY(set_key(ACCOUNT(3), "", "key3", 0));
}

TEST(a_key_change_needs_a_new_key_and_a_later_nonce_and_frees_the_old_key)
{
	ENTRY(set_key(ACCOUNT(1), "key1", "key1", 5), 0, CA_CONFLICT,
	    "needs a new key");
	APPLY(set_key(ACCOUNT(1), "key1", "new", 5));
	ENTRY(set_key(ACCOUNT(1), "new", "key1", 5), 0, CA_CONFLICT,
	    "later nonce");
	APPLY(set_key(ACCOUNT(3), "", "key1", 0));
}

TEST(a_deactivated_account_can_do_nothing)
{
	ENTRY(set_key(ACCOUNT(1), "key1", "key1", 0),
	    en->u.acme.becomes.deactivated = true, CA_OK, "");
	ENTRY(order("a.example"), 0, CA_NOT_ALLOWED, "deactivated");
}

TEST(each_binding_has_a_limit_of_accounts)
{
	const struct ca_acme_account any = {.spki = S("any")};
	int first =
	    memcmp(ACCOUNT(0), account_id(1, 0), CA_ACME_ID_LEN) < 0 ? 0 : 1;
	FREED struct buf row = {0};

	w.quick = true;
	row_write(&row, row_acme_account, &any);
	for (unsigned n = 1; n <= ACME_ACCOUNTS_MAX; n++)
		put_raw(CA_T_ACME_ACCOUNT,
		    span_of(account_id(1 - first, 10 + n), CA_ACME_ID_LEN),
		    buf_span(&row));
	ENTRY(set_key(account_id(1 - first, 3), "", "key3", 0), 0, CA_QUOTA,
	    "limit of 10000 accounts");
	APPLY(set_key(account_id(first, 3), "", "key3", 0));
}

TEST(an_order_has_names_and_expires_within_hours)
{
	struct ca_entry *first = APPLIED(order("192.0.2.7"));

	ENTRY(first, 0, CA_REPEATED, "");
	ENTRY(order("a.example"), en->u.acme.names_n = 0, CA_BAD_FORMAT,
	    "at least one name");
	ENTRY(order("a.example"), put_u64be(en->u.acme.order, now_s()),
	    CA_BAD_FORMAT, "expiry");
	ENTRY(order("a.example"),
	    put_u64be(en->u.acme.order, now_s() + 3 * HOUR_S), CA_BAD_FORMAT,
	    "expiry");
}

TEST(an_order_is_its_accounts_until_it_expires)
{
	struct ca_entry *o = APPLIED(order("a.example"));
	const uint8_t start[CA_ACME_ID_LEN] = {0};
	FREED struct buf ids = {0};

	ENTRY(proof(o, CA_PROOF_DNS),
	    (memcpy(en->u.acme.account, ACCOUNT(2), CA_ACME_ID_LEN),
		en->u.acme.signer = S("key2")),
	    CA_NOT_FOUND, "no such order");
	APPLY(proof(APPLIED(order("b.example")), CA_PROOF_FAILED));
	MUST(acme_orders_of(w.ca, ACCOUNT(2), start, 9, &ids, &err));
	assert_int_equal(ids.len, 0);
	MUST(acme_orders_of(w.ca, ACCOUNT(1), start, 9, &ids, &err));
	assert_int_equal(ids.len, CA_ACME_ID_LEN);
	pass_s(HOUR_S + 1);
	ENTRY(proof(o, CA_PROOF_DNS), 0, CA_NOT_FOUND, "has expired");
	buf_clear(&ids);
	MUST(acme_orders_of(w.ca, ACCOUNT(1), start, 9, &ids, &err));
	assert_int_equal(ids.len, 0);
}

TEST(a_wildcard_is_proven_only_in_the_dns)
{
	struct ca_entry *o = APPLIED(order("*.apps.example"));

	ENTRY(proof(o, 0), 0, CA_BAD_FORMAT, "no such challenge");
	ENTRY(proof(o, 8), 0, CA_BAD_FORMAT, "no such challenge");
	ENTRY(proof(o, CA_PROOF_HTTP), 0, CA_BAD_FORMAT, "no such challenge");
	ENTRY(proof(o, CA_PROOF_ALPN), 0, CA_BAD_FORMAT, "no such challenge");
	APPLY(proof(o, CA_PROOF_DNS));
	APPLY(proof(APPLIED(order("a.example")), CA_PROOF_HTTP));
}

TEST(the_first_verdict_stands_but_the_owner_may_deactivate_it)
{
	struct ca_entry *o = APPLIED(order("a.example"));
	struct ca_entry *failed = APPLIED(order("b.example"));

	APPLY(proof(o, CA_PROOF_DNS));
	ENTRY(proof(o, CA_PROOF_FAILED | CA_PROOF_HTTP), 0, CA_REPEATED, "");
	APPLY(proof(o, CA_PROOF_FAILED));
	ENTRY(proof(failed, CA_PROOF_FAILED | CA_PROOF_DNS),
	    en->u.acme.why = S("dns no record"), CA_OK, "");
	ENTRY(proof(failed, CA_PROOF_FAILED), 0, CA_REPEATED, "");
	assert_true(span_eq_str(stored(failed).why, "dns no record"));
	assert_int_equal(stored(failed).proven_s[0], 0);
}

TEST(an_order_keeps_the_problem_of_its_last_failed_challenge)
{
	struct ca_entry *o = order("a.example");

	ENTRY(o, o->u.acme.names[o->u.acme.names_n++] = S("b.example"), CA_OK,
	    "");
	ENTRY(proof(o, CA_PROOF_FAILED | CA_PROOF_DNS),
	    en->u.acme.why = S("dns no record"), CA_OK, "");
	ENTRY(proof(o, CA_PROOF_DNS), en->u.acme.name = 1, CA_OK, "");
	assert_true(span_eq_str(stored(o).why, "dns no record"));
}

TEST(a_certificate_has_exactly_the_names_of_its_clients_order)
{
	struct ca_entry *o = APPLIED(order("a.example"));

	APPLY(proof(o, CA_PROOF_DNS));
	COMMAND(cmd_acme(),
	    (c.u.set_profile.name = S("second"), c.u.set_profile.clients_n = 1,
		c.u.set_profile.clients[0].check = check_of("kid3")),
	    CA_OK, "");
	ENTRY(leaf_of(o), i->requester = S("other"), CA_NOT_ALLOWED,
	    "another client");
	ENTRY(leaf_of(o), i->profile_name = S("second"), CA_NOT_ALLOWED,
	    "another client");
	ENTRY(leaf_of(o), i->uri = S(WEB), CA_BAD_FORMAT, "do not match");
	ENTRY(leaf_of(o), i->dns[i->dns_n++] = S("b.example"), CA_BAD_FORMAT,
	    "do not match");
	APPLY(leaf_of(o));
}

TEST(a_read_error_is_not_taken_for_a_missing_account)
{
	apply_with_read_errors(set_key(ACCOUNT(3), "", "key3", 0));
	apply_with_read_errors(order("a.example"));
}

TEST(rows_of_the_wrong_length_name_no_account_and_no_order)
{
	const struct ca_entry *o = APPLIED(order("a.example"));
	uint8_t key[SHA256_LEN] = {0}, id[CA_ACME_ID_LEN] = {0};
	FREED struct buf ids = {0}, row = {0};
	struct span val;

	MUST(state_get(w.ca, CA_T_ACME_ORDER,
	    span_of(o->u.acme.order, CA_ACME_ID_LEN), &val, &err));
	buf_add_span(&row, val);
	memcpy(key, o->u.acme.order, CA_ACME_ID_LEN);
	put_raw(CA_T_ACME_ORDER, span_of(key, sizeof(key)), buf_span(&row));
	MUST(acme_orders_of(w.ca, ACCOUNT(1), id, 9, &ids, &err));
	assert_int_equal(ids.len, CA_ACME_ID_LEN);
	sha256_of(key, S("key1"));
	MUST(acme_account_of(w.ca, view(), S("key1"), id, &err));
	put_raw(CA_T_ACME_KEY, span_of(key, sizeof(key)),
	    span_of(ACCOUNT(1), SHA256_LEN));
	assert_int_equal(
	    acme_account_of(w.ca, view(), S("key1"), id, &err), E_NOTFOUND);
}
