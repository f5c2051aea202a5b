/* test_import.c -- Batches enter the log only in the order that operators
 * signed, stay through retention, and are no certificates of ours. */
#include "ca/internal.h"
#include "ca/state/imported.h"
#include "one.h"

#define CERTS 20 /* of 50 KB: four batches */
#define DAY_MS 86400000ULL

static struct buf items;
static struct inventory_chain chain;

/* Its serial is the one byte n. */
static void add_cert(struct buf *to, uint8_t n, size_t size)
{
	uint8_t *der = world_get(&w, size);
	const struct inventory_item it = {.kind = INVENTORY_CERT,
	    .serial = span_of(&n, 1),
	    .issuer = span_str("CN=Other"),
	    .until_s = T0 / 1000 + 400 * 86400ULL,
	    .der = span_of(der, size)};

	der[0] = n;
	MUST(inventory_add(to, &it, &err));
}

static void begin(void)
{
	start_at_level_7();
	w.quick = true;
	buf_clear(&items);
	inventory_chain_free(&chain);
	for (uint8_t n = 1; n <= CERTS; n++)
		add_cert(&items, n, 50000);
	MUST(inventory_chain_make(
	    &chain, buf_span(&items), span_str("test"), &err));
	assert_int_equal(chain.n, 4);
}

void after_all(void)
{
	inventory_chain_free(&chain);
	buf_free(&items);
}

static enum ca_outcome authorize(const uint8_t first[SHA256_LEN])
{
	struct ca_admin c = {.kind = CA_ADMIN_IMPORT};
	struct ca_entry *en;

	memcpy(c.u.import.first, first, SHA256_LEN);
	en = world_admin(&w, &c);
	en->format = CA_LEVEL_1_1;
	return world_apply(&w, en);
}

/* The entry's bytes have three others before the batch. */
static enum ca_outcome send_bytes(struct span batch)
{
	struct ca_entry *en = world_entry(&w, CA_IMPORT);
	uint8_t *raw = world_get(&w, 3 + batch.len);

	memcpy(raw + 3, batch.p, batch.len);
	raw[0] = (uint8_t)(1 + w.leaves);
	en->format = CA_LEVEL_1_1;
	en->u.import = span_of(raw + 3, batch.len);
	return world_apply_raw(&w, en, span_of(raw, 3 + batch.len));
}

static enum ca_outcome send(size_t i)
{
	FREED struct buf batch = {0};

	MUST(inventory_chain_batch(&chain, i, &batch, &err));
	return send_bytes(buf_span(&batch));
}

static void import_all(void)
{
	expect(authorize(chain.order.first), CA_OK, "");
	for (size_t i = 0; i < chain.n; i++)
		expect(send(i), CA_OK, "");
}

struct counting {
	const struct ca *ca;
	size_t n;
};

static enum code count_first(
    void *arg, const struct imported *cert, struct err *e)
{
	struct counting *c = arg;
	bool first;

	MUST(imported_is_first(c->ca, cert, &first, e));
	c->n += first;
	return E_OK;
}

static size_t listed(const struct world *of)
{
	struct counting c = {.ca = of->ca};
	uint64_t at = 0;
	enum code rc;

	while ((rc = imported_next_batch(of->ca, &at, count_first, &c, &err)) ==
	       E_OK)
		;
	assert_int_equal(rc, E_NOTFOUND);
	return c.n;
}

static size_t with_serial(const struct world *of, uint8_t serial)
{
	struct counting c = {.ca = of->ca};

	MUST(imported_by_serial(
	    of->ca, span_of(&serial, 1), count_first, &c, &err));
	return c.n;
}

TEST(level_6_takes_no_import)
{
	static const uint8_t any[SHA256_LEN] = {1};

	assert_int_equal(authorize(any), CA_BAD_FORMAT);
	assert_int_equal(send_bytes(span_str("batch")), CA_BAD_FORMAT);
	assert_int_equal(mem_count(&w.mem, CA_T_IMPORT_DUE), 0);
}

TEST(batches_are_taken_only_in_the_signed_order)
{
	begin();
	expect(send(0), CA_NOT_FOUND, "no operator has authorized");
	expect(authorize(chain.order.first), CA_OK, "");
	expect(send(1), CA_NOT_FOUND, "no operator has authorized");
	expect(send(0), CA_OK, "");
	assert_false(w.result.head);
	assert_int_equal(send(0), CA_REPEATED);
	for (size_t i = 1; i < chain.n; i++)
		expect(send(i), CA_OK, "");
	assert_true(w.result.head);
	assert_int_equal(listed(&w), CERTS);
	assert_int_equal(mem_count(&w.mem, CA_T_IMPORT_DUE), 0);
}

TEST(a_signed_batch_that_is_malformed_is_refused)
{
	FREED struct buf batch = {0};
	uint8_t id[SHA256_LEN];

	begin();
	MUST(inventory_chain_batch(&chain, 0, &batch, &err));
	put_u32be(batch.p, (uint32_t)--batch.len);
	sha256_of(id, buf_span(&batch));
	expect(authorize(id), CA_OK, "");
	expect(send_bytes(buf_span(&batch)), CA_BAD_FORMAT, "malformed");
	assert_int_equal(listed(&w), 0);
}

TEST(the_remaining_items_make_the_remaining_batches)
{
	for (unsigned seed = 0; seed < 20; seed++) {
		FREED struct buf some = {0};
		struct inventory_chain all, rest;
		unsigned draws = seed;

		for (uint8_t n = 0; n < 40; n++)
			add_cert(&some, n, 1 + (size_t)rand_r(&draws) % 65535);
		MUST(inventory_chain_make(
		    &all, buf_span(&some), span_str("s"), &err));
		assert_true(all.n > 1);
		for (size_t i = 1; i < all.n; i++) {
			const uint8_t *from = all.links[i].items.p;

			MUST(inventory_chain_make(&rest,
			    span_of(from, some.len - (size_t)(from - some.p)),
			    span_str("s"), &err));
			assert_memory_equal(rest.order.first,
			    all.links[i - 1].next, SHA256_LEN);
			inventory_chain_free(&rest);
		}
		inventory_chain_free(&all);
	}
}

TEST(what_two_imports_log_is_listed_once)
{
	begin();
	import_all();
	import_all();
	assert_int_equal(listed(&w), CERTS);
	assert_int_equal(with_serial(&w, 7), 1);
}

TEST(an_import_changes_no_trust_and_issues_nothing)
{
	struct ca_head before, after;
	struct ca_record record;

	begin();
	MUST(ca_head(w.ca, &before, &err));
	import_all();
	MUST(ca_head(w.ca, &after, &err));
	assert_memory_equal(before.chain, after.chain, SHA256_LEN);
	assert_int_equal(mem_count(&w.mem, CA_T_TRUST), 1);
	assert_int_equal(
	    ca_record_next(w.ca, SPAN_EMPTY, 0, &record, &err), E_NOTFOUND);
}

TEST(retention_and_a_snapshot_keep_them)
{
	struct ca_admin policy = cmd_policy();
	struct ca_entry *mark;
	struct world copy;
	uint64_t imported_at;

	begin();
	policy.u.set_policy.retention_s = 30 * 86400ULL;
	must(policy);
	import_all();
	imported_at = w.index;
	w.now_ms += 200000;
	for (int i = 0; i < 400; i++) {
		if (i == 200) {
			w.now_ms += 31 * DAY_MS;
			mark = world_entry(&w, CA_MARK);
			mark->u.mark = 1;
			expect(world_apply(&w, mark), CA_OK, "");
		}
		expect(world_apply(
			   &w, world_issue(&w, "spiffe://td/ns/app/sa/web")),
		    CA_OK, "");
	}
	assert_true(ca_pruned(w.ca) > imported_at);
	assert_true(mem_count(&w.mem, CA_T_RECORD) < 350);
	assert_int_equal(listed(&w), CERTS);
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
	MUST(world_restore(&copy, &w.mem, &err));
	assert_int_equal(listed(&copy), CERTS);
	assert_int_equal(with_serial(&copy, CERTS), 1);
	world_close(&copy);
}
