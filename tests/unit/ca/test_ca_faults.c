/* test_ca_faults.c -- when memory is short, at any allocation, apply says
 * E_NOMEM: it never turns into an outcome, which would differ between nodes. */
#include "../faults.h"
#include "ca/internal.h"
#include "world.h"

#define WEB "spiffe://td/ns/app/sa/web"

static struct ca_entry *quota_policy(struct world *w)
{
	struct ca_admin c = cmd_policy();

	c.u.set_policy.quota_identity_per_h = 1;
	c.u.set_policy.quota_cluster_per_h = 10;
	return world_admin(w, &c);
}

static struct ca_entry *batch(struct world *w, bool bad)
{
	struct ca_admin list[4] = {cmd_node(w, 2), cmd_issuer(w, 2),
	    cmd_operator(w, "bob"), cmd_cluster(w, bad ? "Bad" : "west")};
	struct ca_entry *en = world_envelope(w, list, 4);

	world_sign(w, en, "alice");
	return en;
}

static struct ca_entry *revoke(struct world *w, uint64_t salt)
{
	struct ca_admin list[4] = {{0}, cmd_revoke_all(CA_REVOKE_IDENTITY, WEB),
	    cmd_revoke_all(CA_REVOKE_POD, "pod"),
	    cmd_lift(CA_REVOKE_POD, "pod")};
	struct ca_entry *issued = world_issue(w, WEB), *en;

	issued->u.issue.salt = salt;
	world_bind(issued);
	list[0] = cmd_revoke(issued);
	en = world_envelope(w, list, 4);
	world_sign(w, en, "alice");
	return en;
}

static struct ca_entry *trust(struct world *w)
{
	struct ca_admin list[4] = {cmd_bundle(w, "td", "r1"),
	    cmd_bundle(w, "other", "r2"),
	    cmd_revoke_issuer(w, 2, fake_root_crl(w, 5, 2)),
	    cmd_root_crl(fake_root_crl(w, 6, 2))};
	struct ca_entry *en = world_envelope(w, list, 4);

	world_sign(w, en, "alice");
	return en;
}

#define ENTRIES 13

/* The nth entry of a short history. */
static struct ca_entry *make(struct world *w, int n)
{
	struct ca_admin token = cmd_token(w, "s");
	struct ca_admin north = cmd_cluster(w, "north");

	switch (n) {
	case 0: return world_genesis(w);
	case 1: return quota_policy(w);
	case 2: return world_issue(w, WEB);
	case 3: return world_issue(w, WEB); /* quota */
	case 4: return batch(w, true);
	case 5: return batch(w, false);
	case 6: return world_admin(w, &token);
	case 7: return world_admin(w, &north);
	case 9: return revoke(w, 4); /* what entry 2 got */
	case 10: return world_freeze(w, 1);
	case 11: return world_sign_crl(w, 1);
	case 12: return trust(w);
	default: return NULL;
	}
}

TEST(apply_notices)
{
	static const enum ca_outcome want[ENTRIES] = {CA_OK, CA_OK, CA_OK,
	    CA_QUOTA, CA_BAD_FORMAT, CA_OK, CA_OK, CA_OK, CA_BAD_FORMAT, CA_OK,
	    CA_OK, CA_OK, CA_OK};
	int tried = 0;

	for (int k = 0; k < ENTRIES; k++) {
		int at = 0, left;

		do {
			const struct ca_entry *en;
			struct world w;
			enum code rc;

			world_open(&w);
			for (int i = 0; i < k; i++)
				assert_int_equal(
				    world_apply(&w, make(&w, i)), want[i]);
			en = make(&w, k);
			fail_at = ++at;
			rc = ca_apply(w.ca, w.index + 1, en, span_str("raw"),
			    &w.result, &err);
			left = fail_at;
			fail_at = 0;
			if (rc != (left == 0 ? E_NOMEM : E_OK))
				fail_msg("entry %d, allocation %d: %s: %s", k,
				    at, code_name(rc), err.text);
			if (rc == E_OK)
				assert_int_equal(w.result.outcome, want[k]);
			world_close(&w);
			tried++;
			if (left > 0)
				break;
		} while (true);
	}
	print_message("%d allocations failed in turn\n", tried - ENTRIES);
	assert_true(tried > 100);
}

static enum code restore(
    struct ca *ca, struct ca_db db, const struct mem *from, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < from->n; i++) {
		const struct mem_row *r = &from->rows[i];

		if (table_class(r->table) == CA_TABLE_DERIVED)
			continue;
		rc = db.ops->put(db.ctx, r->table, r->key, r->val, e);
		if (rc == E_OK && table_class(r->table) == CA_TABLE_LOG)
			rc = ca_restore_row(ca, r->table, r->key, r->val, e);
	}
	return rc == E_OK ? ca_restore_check(ca, e) : rc;
}

/* Open, restore and view, with what is there to be freed at each point. */
static enum code open_restore_view(void *arg, struct err *e)
{
	const struct mem *from = arg;
	struct ca_view *v = NULL;
	struct ca *ca = NULL;
	struct mem m;
	enum code rc;

	mem_init(&m);
	if ((rc = ca_open(&ca, mem_db(&m), fake_crypto(), e)) == E_OK &&
	    (rc = restore(ca, mem_db(&m), from, e)) == E_OK)
		rc = ca_view_load(ca, &v, e);
	assert_true((v != NULL) == (rc == E_OK));
	ca_view_unref(v);
	ca_close(ca);
	mem_free(&m);
	return rc;
}

TEST(opening_and_restoring_notice)
{
	struct world w;

	world_open(&w);
	for (int i = 0; i < ENTRIES; i++)
		world_apply(&w, make(&w, i));
	assert_true(exhaust(open_restore_view, &w.mem) >= 50);
	world_close(&w);
}

static enum code signed_inputs(void *arg, struct err *e)
{
	const struct ca_bundle *b = arg;
	FREED struct buf bundle = {0}, chain = {0};

	return ca_bundle_input(&bundle, b) &&
		       ca_upstream_input(
			   &chain, &(struct ca_view){0}, &b->upstream)
		   ? E_OK
		   : err_nomem(e);
}

TEST(the_root_key_is_not_given_half_of_a_corporate_chain_to_sign)
{
	static const uint8_t text[9000];
	struct ca_bundle b = {.upstream = {.certs = {span_of(text, 1000)},
				  .urls = {span_of(text, sizeof(text))},
				  .certs_n = 1}};

	assert_true(exhaust(signed_inputs, &b) >= 4);
}
