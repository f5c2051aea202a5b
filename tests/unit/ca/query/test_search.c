/* test_search.c -- A search finds what a look at every certificate would, in
 * order and once, wherever it is interrupted; and it tells who revoked. */
#include "ca/query/search_block.h"
#include "ca/apply/shared.h"
#include "../one.h"

#define HOUR_MS 3600000ULL
#define DAY_MS (24 * HOUR_MS)
#define SHARED 99
#define CERTS_MAX 3000
#define WEB "spiffe://td/ns/app/sa/web"

/* The test's own account of the log. */
static struct known {
	const struct ca_entry *entry; /* NULL: imported */
	uint64_t index, issued_ms, until_s;
	const char *ns, *account, *cluster;
	char name[100];
	uint8_t number; /* an imported one's serial */
	bool revoked, long_lived;
} known[CERTS_MAX];
static size_t known_n;
static const struct ca_entry *entries[CERTS_MAX];
static size_t entries_n;
static uint64_t seed;
/* Summaries outlast the pruning of their records. */
static struct search_block blocks[2 * CERTS_MAX / SEARCH_BLOCK_LEN];
static uint32_t blocks_made, blocks_used; /* a bit for each */

static uint64_t draw(uint64_t n)
{
	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return n == 0 ? 0 : (seed >> 33) % n;
}

/* ---- Entries whose bytes have their text, as protobuf's do ---- */

static enum code decode(struct span raw, struct ca_entry *out,
    struct wire_memory **mem, struct err *e)
{
	if (raw.p[0] != '#')
		return fake_crypto().decode(raw, out, mem, e);
	*out = *entries[strtoul((const char *)raw.p + 1, NULL, 10)];
	*mem = NULL;
	return E_OK;
}

static void log_entry(const struct ca_entry *en, struct span text)
{
	assert_true(entries_n < CERTS_MAX);
	entries[entries_n] = en;
	expect(world_apply_raw(&w, en,
		   world_text(&w, "#%zu %.*s", entries_n, SPAN_ARG(text))),
	    CA_OK, "");
	entries_n++;
}

static struct known *log_cert(struct ca_entry *en)
{
	struct ca_issue *i = &en->u.issue;
	struct span name = i->dns_n > 0 ? i->dns[0] : i->uri;
	struct known *k = &known[known_n++];

	en->format = CA_LEVEL_1_1;
	world_bind(en);
	log_entry(en, world_text(&w, "%.*s %.*s %.*s", SPAN_ARG(name),
			  SPAN_ARG(i->cluster), SPAN_ARG(i->pod_uid)));
	*k = (struct known){.entry = en,
	    .index = w.index,
	    .issued_ms = i->offline_ms != 0 ? i->offline_ms : w.now_ms,
	    .until_s = i->not_after_s,
	    .ns = "",
	    .account = "",
	    .cluster = i->cluster.len > 0 ? "east" : ""};
	assert_true(span_copy(k->name, sizeof(k->name), name));
	return k;
}

static struct known *workload(const char *ns, const char *account)
{
	char uri[100];
	struct known *k;

	snprintf(uri, sizeof(uri), "spiffe://td/ns/%s/sa/%s", ns, account);
	k = log_cert(world_issue(&w, uri));
	k->ns = ns;
	k->account = account;
	return k;
}

static struct known *long_lived(const char *host)
{
	struct ca_entry *en = world_issue(&w, WEB);
	struct ca_issue *i = &en->u.issue;
	struct known *k;

	issuer_id(&w, SHARED, i->issuer);
	i->profile = CA_PROFILE_DOOR;
	i->profile_name = span_str("web");
	i->door = CA_DOOR_VAULT;
	i->usages = CA_USAGE_SERVER;
	i->via = CA_VIA_KEY;
	i->requester = span_str("robot");
	i->uri = i->cluster = SPAN_EMPTY;
	i->dns[i->dns_n++] = span_str(host);
	i->not_after_s = w.now_ms / 1000 + 200 * 86400ULL;
	k = log_cert(en);
	k->long_lived = true;
	return k;
}

static void add_imported(struct buf *items, uint8_t *number)
{
	struct known *k = &known[known_n++];
	uint8_t *der = world_get(&w, 60000); /* four fill a batch */
	struct inventory_item it = {.kind = INVENTORY_CERT,
	    .issuer = span_str("CN=Other"),
	    .der = span_of(der, 60000)};

	*k = (struct known){.number = ++*number,
	    .issued_ms = T0 + draw(60) * DAY_MS,
	    .ns = draw(2) == 0 ? "pay" : "shop",
	    .account = "web",
	    .cluster = ""};
	k->until_s = k->issued_ms / 1000 + 30 * 86400ULL;
	snprintf(k->name, sizeof(k->name), "spiffe://td/ns/%s/sa/web", k->ns);
	der[0] = k->number;
	it.serial = span_of(&k->number, 1);
	it.names = world_text(&w, "%s\n", k->name);
	it.from_s = k->issued_ms / 1000;
	it.until_s = k->until_s;
	MUST(inventory_add(items, &it, &err));
}

static void import(size_t n, uint8_t *number)
{
	FREED struct buf items = {0}, batch = {0};
	struct ca_admin c = {.kind = CA_ADMIN_IMPORT};
	struct inventory_chain chain;
	struct ca_entry *en;

	for (size_t i = 0; i < n; i++)
		add_imported(&items, number);
	MUST(inventory_chain_make(
	    &chain, buf_span(&items), span_str("test"), &err));
	memcpy(c.u.import.first, chain.order.first, SHA256_LEN);
	en = world_admin(&w, &c);
	en->format = CA_LEVEL_1_1;
	expect(world_apply(&w, en), CA_OK, "");
	for (size_t i = 0; i < chain.n; i++) {
		MUST(inventory_chain_batch(&chain, i, &batch, &err));
		en = world_entry(&w, CA_IMPORT);
		en->format = CA_LEVEL_1_1;
		en->u.import = span_of(
		    memcpy(world_get(&w, batch.len), batch.p, batch.len),
		    batch.len);
		expect(world_apply_raw(&w, en, en->u.import), CA_OK, "");
	}
	inventory_chain_free(&chain);
}

static void sign_crl(uint64_t node)
{
	w.now_ms += 2000;
	expect(world_apply(&w, world_freeze(&w, node)), CA_OK, "");
	expect(world_apply(&w, world_sign_crl(&w, node)), CA_OK, "");
}

static void share_key(void)
{
	struct ca_entry *en = world_entry(&w, CA_SHARE);
	uint8_t text[CA_SHARE_TEXT_LEN], log_key[CA_LOG_KEY_LEN];
	struct sha256 h;

	en->format = CA_LEVEL_1_1;
	en->u.share = (struct ca_share){.from = 1, .to = 1};
	issuer_id(&w, SHARED, en->u.share.issuer);
	ca_share_text(text, &en->u.share);
	fake_log_key(1, log_key);
	sha256_init(&h);
	sha256_add(&h, log_key, sizeof(log_key));
	sha256_add(&h, text, sizeof(text));
	sha256_end(&h, en->u.share.sig);
	expect(world_apply(&w, en), CA_OK, "");
}

/* With a shared issuer, a retention period and an offline window. */
static void start(void)
{
	struct ca_admin shared, policy = cmd_policy();
	struct ca_admin profile = cmd_profile("web", "app/web", "*.example");
	struct ca_profile *p = &profile.u.set_profile;

	start_at_level_7();
	w.quick = true;
	known_n = entries_n = 0;
	blocks_made = blocks_used = 0;
	w.now_ms += 200000;
	shared = cmd_issuer(&w, SHARED);
	shared.u.add_issuer.node = CA_NODE_SHARED;
	must(shared);
	share_key();
	sign_crl(SHARED);
	p->doors = CA_DOOR_VAULT;
	p->ttl_max_s = 300 * 86400ULL;
	p->clients[p->clients_n++] =
	    (struct ca_client){.name = span_str("robot"),
		.via = CA_VIA_KEY,
		.check = span_of(world_get(&w, SHA256_LEN), SHA256_LEN)};
	must(profile);
	policy.u.set_policy.retention_s = 30 * 86400ULL;
	policy.u.set_policy.offline_window_s = 86400;
	must(policy);
	sign_crl(1);
	w.now_ms += 1000;
}

/* ---- Searching ---- */

static struct {
	size_t found[CERTS_MAX], n, page_left;
	unsigned runs;
} got;

static enum code found(size_t which)
{
	got.found[got.n++] = which;
	return --got.page_left == 0 ? E_EXHAUSTED : E_OK;
}

static enum code found_issued(void *arg, const struct ca_record *record,
    const struct ca_issue *i, const struct issued_status *status, struct err *e)
{
	size_t k = 0;

	(void)arg, (void)i, (void)status, (void)e;
	while (known[k].index != record->index)
		k++;
	return found(k);
}

static enum code found_imported(void *arg, const struct imported *cert,
    const struct imported_status *status, struct err *e)
{
	size_t k = 0;

	(void)arg, (void)status, (void)e;
	while (known[k].number != cert->item.serial.p[0])
		k++;
	return found(k);
}

static bool stop_at_random(void *arg)
{
	return draw(*(uint64_t *)arg) == 0;
}

static struct ca *reader(void)
{
	struct ca_crypto crypto = fake_crypto();
	struct ca *ca = NULL;

	crypto.decode = decode;
	MUST(ca_open(&ca, mem_db(&w.mem), crypto, &err));
	return ca;
}

static void summarize(void)
{
	struct ca *ca = reader();
	uint64_t n, end;

	for (search_blocks_range(ca, &n, &end); n < end; n++) {
		MUST(search_block_read(&blocks[n], ca, n, &err));
		blocks_made |= 1U << n;
	}
	blocks_used = blocks_made;
	ca_close(ca);
}

static const struct search_block *block_of(const void *all, uint64_t n)
{
	return (blocks_used >> n & 1) != 0
		   ? (const struct search_block *)all + n
		   : NULL;
}

/* Interrupted at one step in `odds`, and after each page. */
static void search(struct search *q, bool issued, bool imported, uint64_t odds)
{
	struct ca *ca = reader();
	struct ca_view *v = world_view(&w);
	struct search_walk walk = {.ca = ca,
	    .view = v,
	    .query = q,
	    .issued = issued ? found_issued : NULL,
	    .imported = imported ? found_imported : NULL,
	    .must_stop = stop_at_random,
	    .arg = &odds,
	    .block = block_of,
	    .blocks = blocks,
	    .cursor = UINT64_MAX};
	enum code rc;

	q->now_s = w.now_ms / 1000;
	got.n = got.runs = 0;
	do {
		uint64_t before = walk.cursor;

		got.page_left = 1 + draw(200);
		got.runs++;
		rc = search_run(&walk, &err);
		assert_true(rc == E_OK || walk.cursor < before);
	} while (rc == E_EXHAUSTED);
	MUST(rc);
	ca_view_unref(v);
	ca_close(ca);
}

static bool is_any_or(struct span wanted, const char *value)
{
	return wanted.len == 0 || span_eq_str(wanted, value);
}

static bool should_match(const struct search *q, const struct known *k)
{
	enum cert_state state = k->revoked              ? CERT_REVOKED
				: k->until_s < q->now_s ? CERT_EXPIRED
							: CERT_VALID;

	return (k->entry == NULL || k->long_lived ||
		   k->index > ca_pruned(w.ca)) &&
	       is_any_or(q->select.ns, k->ns) &&
	       is_any_or(q->account, k->account) &&
	       is_any_or(q->select.cluster, k->cluster) &&
	       (q->name.len == 0 ||
		   strcasestr(k->name, (const char *)q->name.p) != NULL) &&
	       k->issued_ms >= q->select.since_ms &&
	       (q->until_ms == 0 || k->issued_ms <= q->until_ms) &&
	       k->until_s >= q->expires_after_s &&
	       (q->expires_before_s == 0 ||
		   k->until_s <= q->expires_before_s) &&
	       (q->state == CERT_ANY || q->state == state);
}

static struct span maybe(const char *a, const char *b, const char *c)
{
	const char *const all[] = {a, b, c};

	return draw(3) == 0 ? span_str(all[draw(3)]) : SPAN_EMPTY;
}

/* A certificate's own time tries the boundaries. */
static struct search draw_query(void)
{
	struct search q = {.select.ns = maybe("pay", "shop", "pa")};

	q.account = maybe("web", "db", "eb");
	q.name = maybe("PAY", "b.Example", "/sa/db");
	if (draw(6) == 0)
		q.select.cluster = span_str(draw(2) == 0 ? "east" : "eas");
	if (draw(3) == 0)
		q.select.since_ms = known[draw(known_n)].issued_ms;
	if (draw(3) == 0)
		q.until_ms = known[draw(known_n)].issued_ms;
	if (draw(4) == 0)
		q.expires_after_s = known[draw(known_n)].until_s;
	if (draw(4) == 0)
		q.expires_before_s = known[draw(known_n)].until_s;
	if (draw(2) == 0)
		q.state = (enum cert_state)(1 + draw(3));
	return q;
}

/* Two months, of which the first is pruned. */
static void fill_log(void)
{
	uint8_t number = 0;
	struct ca_entry *mark;

	for (int n = 0; n < 1500; n++) {
		struct known *k;

		w.now_ms += 1000 * draw(n < 1300 ? 8000 : 40);
		if (draw(50) == 0)
			k = long_lived(
			    draw(2) == 0 ? "a.example" : "b.example");
		else
			k = workload(draw(100) == 0 ? "pay" : "shop",
			    draw(2) == 0 ? "web" : "db");
		if ((k->revoked = draw(40) == 0))
			must(cmd_revoke(k->entry));
		if (n % 400 == 100)
			import(1 + draw(10), &number);
		if (n % 300 == 299)
			summarize();
	}
	mark = world_entry(&w, CA_MARK);
	mark->u.mark = 1;
	expect(world_apply(&w, mark), CA_OK, "");
	for (int n = 0; n < 60; n++) /* some are cleared away, and some not */
		workload("shop", "web");
	assert_true(ca_pruned(w.ca) > 500);
}

TEST(any_filters_find_each_match_once_and_newest_first)
{
	size_t matches = 0;

	seed = 82;
	start();
	fill_log();
	for (int round = 0; round < 600; round++) {
		struct search q = draw_query();
		uint64_t origins = 1 + draw(3);
		size_t n = 0;

		blocks_used = blocks_made & (uint32_t)draw(1U << 24);
		search(&q, origins & 1, origins & 2, 1 + draw(50));
		for (size_t k = known_n; k-- > 0;)
			if ((origins & (known[k].entry != NULL ? 1 : 2)) != 0 &&
			    should_match(&q, &known[k]) &&
			    (n == got.n || got.found[n++] != k))
				fail_msg("round %d: %zu is missing", round, k);
		assert_int_equal(n, got.n);
		matches += n;
	}
	assert_true(matches > 10000);
}

TEST(a_search_that_has_no_time_still_moves_on)
{
	struct search q = {.select.ns = span_str("pay")};

	start();
	workload("pay", "web");
	for (int n = 0; n < 400; n++)
		workload("shop", "web");
	search(&q, true, true, 1);
	assert_int_equal(got.n, 1);
	assert_in_range(got.runs, 3, 10);
}

/* Each run takes one step, so their number shows how much was read. */
static void expect_runs(struct search q, size_t matches, unsigned most)
{
	search(&q, true, false, 1);
	assert_int_equal(got.n, matches);
	assert_in_range(got.runs, 1, most);
}

TEST(a_search_skips_the_blocks_that_have_no_match)
{
	struct search pay = {.select.ns = span_str("pay")};

	start();
	must(cmd_revoke(workload("pay", "ledger")->entry));
	for (int n = 0; n < 2900; n++)
		workload("shop", "web");
	search(&pay, true, false, 1);
	assert_true(got.runs > 40);
	summarize();
	expect_runs(pay, 1, 5);
	expect_runs((struct search){.account = span_str("ledger")}, 1, 5);
	expect_runs((struct search){.name = span_str("LEDG")}, 1, 5);
	expect_runs((struct search){.state = CERT_REVOKED}, 1, 5);
	expect_runs((struct search){.state = CERT_EXPIRED}, 0, 3);
	expect_runs((struct search){.select.cluster = span_str("west")}, 0, 3);
}

TEST(a_match_at_either_edge_of_a_block_is_found)
{
	struct search q = {.select.ns = span_str("pay")};

	start();
	w.no_gaps = true;
	while (w.index < 8 * SEARCH_BLOCK_LEN - 1)
		workload(w.index + 1 == 2 * SEARCH_BLOCK_LEN - 1 ||
				 w.index + 1 == 4 * SEARCH_BLOCK_LEN ||
				 w.index + 1 == 8 * SEARCH_BLOCK_LEN - 1
			     ? "pay"
			     : "shop",
		    "web");
	summarize();
	assert_int_equal(blocks_made, 0xff);
	search(&q, true, false, 2);
	assert_int_equal(got.n, 3);
}

static struct known *late(uint64_t age_ms)
{
	struct ca_entry *en = world_issue(&w, WEB);

	en->u.issue.offline_ms = w.now_ms;
	en->time_ms = w.now_ms += age_ms;
	return log_cert(en);
}

TEST(a_late_certificate_counts_from_when_it_was_issued)
{
	struct search q = {0};

	start();
	q.until_ms = late(600000)->issued_ms;
	workload("shop", "web");
	search(&q, true, false, 1000);
	assert_int_equal(got.n, 1);
	assert_int_equal(got.found[0], 0);
}

TEST(a_revoked_issuer_takes_its_unexpired_certificates_along)
{
	struct search q = {.state = CERT_REVOKED};

	start();
	workload("shop", "web");
	w.now_ms += 2 * HOUR_MS;
	workload("shop", "web");
	must_by_force(cmd_revoke_issuer(&w, 1, fake_root_crl(&w, 2, 1)));
	while (w.index < SEARCH_BLOCK_LEN)
		long_lived("a.example");
	summarize();
	search(&q, true, false, 1000);
	assert_int_equal(got.n, 1);
	assert_int_equal(got.found[0], 1);
	q.state = CERT_VALID;
	q.select.ns = span_str("shop");
	search(&q, true, false, 1000);
	assert_int_equal(got.n, 0);
}

TEST(a_name_is_found_at_every_offset_and_in_any_case)
{
	for (int round = 0; round < 20000; round++) {
		char text[40] = "", part[6] = "";
		struct search q = {0};

		for (uint64_t n = draw(sizeof(text)); n > 0; n--)
			text[n - 1] = "aAbB@`"[draw(6)];
		for (uint64_t n = 1 + draw(sizeof(part) - 1); n > 0; n--)
			part[n - 1] = "aAbB@`"[draw(6)];
		q.name = span_str(part);
		assert_int_equal(search_may_match(&q, span_str(text)),
		    strcasestr(text, part) != NULL);
	}
}

/* ---- Who revoked it ---- */

static struct revoker revoker_of(const struct known *k)
{
	const struct ca_issue *i = &k->entry->u.issue;
	struct ca *ca = reader();
	struct ca_revoked revoked;
	struct revoker who;

	MUST(ca_revoked_get(ca, i->issuer, i->serial, &revoked, &err));
	MUST(revoker_find(ca, k->index, i, &revoked, &who, &err));
	ca_close(ca);
	return who;
}

static uint64_t ordered(struct ca_admin command)
{
	must(command);
	return w.index;
}

TEST(of_the_orders_of_one_second_the_first_that_covers_it_revoked_it)
{
	struct ca_admin many = cmd_revoke_all(CA_REVOKE_MANY, "");
	struct known *one, *renewal, *sibling, *other;
	uint64_t by_serial, by_identity, by_namespace;

	start();
	many.u.revoke.many.ns = span_str("app");
	must(many); /* too early */
	one = workload("app", "web");
	renewal = log_cert(world_renew(&w, one->entry));
	sibling = workload("app", "web");
	other = workload("app", "db");
	by_serial = ordered(cmd_revoke(one->entry));
	by_identity = ordered(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	by_namespace = ordered(many);
	assert_int_equal(revoker_of(one).entry.index, by_serial);
	assert_int_equal(revoker_of(renewal).entry.index, by_serial);
	assert_int_equal(revoker_of(sibling).entry.index, by_identity);
	assert_int_equal(revoker_of(other).entry.index, by_namespace);
}

TEST(a_late_certificate_was_revoked_by_the_earlier_order)
{
	uint64_t order;

	start();
	order = ordered(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	must(cmd_token(&w, "s"));
	assert_int_equal(revoker_of(late(600000)).entry.index, order);
}

TEST(a_holder_that_withdraws_is_told_from_an_operator)
{
	struct ca_entry *en;
	struct known *k;

	start();
	k = long_lived("a.example");
	must(cmd_revoke(long_lived("b.example")->entry));
	en = world_entry(&w, CA_WITHDRAW);
	en->u.withdraw = (struct ca_withdraw){.door = CA_DOOR_VAULT,
	    .profile_name = span_str("web"),
	    .requester = span_str("robot")};
	memcpy(en->u.withdraw.serial, k->entry->u.issue.serial, CA_SERIAL_LEN);
	log_entry(en, SPAN_EMPTY);
	assert_true(revoker_of(k).by_holder);
	assert_int_equal(revoker_of(k).entry.index, w.index);
	assert_false(revoker_of(k + 1).by_holder);
}
