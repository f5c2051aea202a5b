/* test_restart.c -- What a node renews if it starts with a quorum, and with a
 * revocation in its journal that the merge has not reached. */
#include <sys/stat.h>

#include "../pki/domain.h"
#include "../store/help.h"
#include "base/clock.h"
#include "base/fs.h"
#include "node/core/node.h"
#include "node/recovery/skip.h"

static struct domain d;
static struct node *n;
static struct ca_issue first, renewal, other;
static uint64_t now_ms;

uint64_t __wrap_clock_unix_ms(void);
uint64_t __wrap_clock_unix_ms(void)
{
	return now_ms;
}

static void apply(const struct buf *raw)
{
	static struct ca_entry entry;
	uint64_t index = ca_applied(n->ca) + 1;
	struct wire_memory *mem;
	struct ca_result r;

	test_append(n->store, index, index, 1);
	MUST(wire_entry_decode(buf_span(raw), &entry, &mem, &err));
	MUST(ca_apply(n->ca, index, &entry, buf_span(raw), &r, &err));
	assert_string_equal(r.why, "");
	MUST(store_state_set_applied(n->store, index, 1, NULL, &err));
	MUST(store_state_commit(n->store, &err));
	ca_view_unref(n->view);
	MUST(ca_view_load(n->ca, &n->view, &err));
	wire_free(mem);
	now_ms += 1000;
}

static void open_window(void)
{
	struct ca_admin c = {
	    .kind = CA_ADMIN_SET_POLICY, .u.set_policy = domain_policy()};
	FREED struct buf raw = {0};

	c.u.set_policy.offline_window_s = 3600;
	domain_admin(&d, &raw,
	    &(struct domain_envelope){.commands = &c,
		.n = 1,
		.time_ms = now_ms,
		.proposer = 1,
		.expires_ms = now_ms + 60000,
		.chain = span_of(n->view->chain, SHA256_LEN),
		.operators = 1});
	apply(&raw);
}

static void sign_crl(void)
{
	struct ca_sign_crl s = {0};
	struct ca_freeze_crl f;
	struct span tbs;
	FREED struct buf freeze = {0}, sig = {0}, raw = {0};

	domain_freeze(&d, &f, 0, NULL, &now_ms);
	MUST(wire_freeze_encode(&freeze, now_ms, 1, &f, &err));
	apply(&freeze);
	memcpy(s.issuer, f.issuer, CA_KEY_ID_LEN);
	s.number = f.number;
	MUST(ca_crl_tbs(n->ca, s.issuer, s.number, &tbs, &err));
	sha256_of(s.tbs_sha256, tbs);
	domain_sign(&d, &sig, KEY_ISSUER, tbs, SIGN_WELL);
	s.signature = buf_span(&sig);
	MUST(wire_sign_crl_encode(&raw, now_ms, 1, &s, &err));
	apply(&raw);
}

/* parent may be NULL. */
static void request(
    struct ca_issue *i, const char *uri, const struct ca_issue *parent)
{
	domain_issue(&d, i, 0, now_ms, now_ms);
	i->policy_version = n->view->policy.version;
	i->uri = span_str(uri);
	if (parent == NULL)
		return;
	i->via = CA_VIA_CERT;
	i->has_parent = true;
	memcpy(i->parent, parent->serial, CA_SERIAL_LEN);
}

static void issue(
    struct ca_issue *i, const char *uri, const struct ca_issue *parent)
{
	FREED struct buf sig = {0}, raw = {0};

	request(i, uri, parent);
	domain_leaf(&d, i, 0, SIGN_WELL, &sig);
	MUST(wire_issue_encode(&raw, now_ms, 1, i, &err));
	apply(&raw);
}

#define WEB "spiffe://" DOMAIN "/ns/app/sa/web"

void before_each(void)
{
	FREED struct buf raw = {0};

	test_begin();
	now_ms = DOMAIN_T0;
	domain_make(&d);
	d.level = (struct ca_level){CA_LEVEL_1_2, span_str("1.2.0")};
	n = calloc(1, sizeof(*n));
	assert_non_null(n);
	n->id = n->leader = 1;
	snprintf(n->dir, sizeof(n->dir), "%s", test_dir);
	assert_int_equal(mkdir(test_path("node"), 0700), 0);
	own_clock_start(n);
	n->crypto = pki_ca_crypto();
	pthread_mutex_init(&n->shared.lock, NULL);
	n->store = test_open();
	store_state_db(n->store, &n->db);
	MUST(ca_open(&n->ca, n->db, n->crypto, &err));
	domain_genesis(&d, &raw, SIGN_WELL);
	apply(&raw);
	open_window();
	sign_crl();
	issue(&first, WEB, NULL);
	issue(&renewal, WEB, &first);
}

void after_each(void)
{
	offline_stop(n);
	skip_close(n);
	ca_view_unref(n->view);
	ca_close(n->ca);
	store_close(n->store);
	pthread_mutex_destroy(&n->shared.lock);
	free(n);
	domain_free(&d);
	test_end();
}

/* Up to where the first turn of the loop reads requests. */
static void start_with_journaled(struct ca_revoke r)
{
	const struct ca_admin c = {.kind = CA_ADMIN_REVOKE, .u.revoke = r};
	const uint8_t key[CA_SERIAL_LEN] = {1};
	FREED struct buf envelope = {0}, entry = {0}, record = {0};
	struct journal *j;

	MUST(pki_envelope_sign(&envelope, d.key[KEY_OPERATOR], span_str(DOMAIN),
	    SPAN_EMPTY, now_ms + 60000, &c, 1, &err));
	MUST(wire_late_entry(
	    &entry, now_ms, 1, buf_span(&envelope), now_ms, &err));
	journaled_write_revocation(
	    &record, buf_span(&envelope), buf_span(&entry));
	MUST(journal_open(&j, test_path(DATADIR_JOURNAL), &err));
	MUST(journal_append(j, key, buf_span(&record), &err));
	MUST(journal_sync(j, &err));
	journal_close(j);
	now_ms += 1000;
	issue(&other, WEB, NULL);
	MUST(offline_start(n, &err));
	MUST(skip_open(n, &err));
	enforce_if_due(n);
}

/* parent NULL: a request with a token. */
static enum code renew(const struct ca_issue *parent)
{
	static struct ca_issue i;
	FREED struct buf record = {0};

	request(&i, WEB, parent);
	return offline_may_issue(n, &i, &record, &err);
}

TEST(it_renews_only_what_a_journaled_selection_does_not_cover)
{
	start_with_journaled((struct ca_revoke){
	    .by = CA_REVOKE_MANY, .many.ns = span_str("app")});
	REFUSED(
	    renew(&first), E_DENIED, "the presented certificate is revoked");
	MUST(renew(NULL));
	MUST(renew(&other));
}

TEST(it_renews_no_renewal_of_a_journaled_serial)
{
	struct ca_revoke r = {.by = CA_REVOKE_SERIAL};

	memcpy(r.serial, first.serial, CA_SERIAL_LEN);
	start_with_journaled(r);
	REFUSED(
	    renew(&renewal), E_DENIED, "the presented certificate is revoked");
}

TEST(after_three_crashes_in_the_journal_it_applies_nothing_from_there)
{
	const uint64_t page[4] = {SKIP_JOURNAL, SKIP_JOURNAL, 2, now_ms};

	MUST(fs_write(test_path(DATADIR_APPLYING), span_of(page, sizeof(page)),
	    0600, &err));
	start_with_journaled((struct ca_revoke){
	    .by = CA_REVOKE_MANY, .many.ns = span_str("app")});
	assert_null(n->offline.preview.issuers);
	REFUSED(renew(&other), E_UNAVAILABLE,
	    "crashed 3 times at a record of its offline journal");
}

TEST(crashes_in_a_journal_that_is_merged_since_hold_nothing)
{
	const uint64_t page[4] = {0, SKIP_JOURNAL, 3, 0};

	MUST(fs_write(test_path(DATADIR_APPLYING), span_of(page, sizeof(page)),
	    0600, &err));
	MUST(offline_start(n, &err));
	MUST(skip_open(n, &err));
	enforce_if_due(n);
	skip_close(n);
	MUST(skip_open(n, &err));
	assert_false(skip_held(n));
}
