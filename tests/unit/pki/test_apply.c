/* Rule 1: apply is total.  Each of these entries once ended every replica, and
 * ended it again at every start. */
#include "help.h"

#include "ca/state/mem.h"
#include "ca/tlog/tlog.h"
#include "domain.h"

static struct domain d;
static struct mem mem;
static struct ca *ca;
static struct ca_entry entry;

static enum ca_outcome apply(const struct buf *raw)
{
	struct wire_memory *m = NULL;
	struct ca_result r = {0};

	MUST(wire_entry_decode(buf_span(raw), &entry, &m, &err));
	MUST(ca_apply(ca, ca_applied(ca) + 1, &entry, buf_span(raw), &r, &err));
	wire_free(m);
	return r.outcome;
}

void before_each(void)
{
	FREED struct buf genesis = {0};

	domain_make(&d);
	mem_init(&mem);
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
	domain_genesis(&d, &genesis, SIGN_WELL);
	assert_int_equal(apply(&genesis), CA_OK);
}

void after_each(void)
{
	ca_close(ca);
	mem_free(&mem);
	domain_free(&d);
}

static enum ca_outcome order_this(
    const struct ca_admin *c, enum domain_sign way)
{
	struct domain_envelope env = {.commands = c,
	    .n = 1,
	    .time_ms = DOMAIN_T0,
	    .proposer = 1,
	    .expires_ms = DOMAIN_T0 + 60000,
	    .operators = 1,
	    .way = way};
	FREED struct buf raw = {0};
	struct ca_view *v;
	enum ca_outcome o;

	MUST(ca_view_load(ca, &v, &err));
	env.chain = span_of(v->chain, SHA256_LEN);
	put_u64be(env.nonce, v->applied);
	domain_admin(&d, &raw, &env);
	o = apply(&raw);
	ca_view_unref(v);
	return o;
}

static enum ca_outcome order(enum domain_sign way)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_POLICY};

	c.u.set_policy = domain_policy();
	return order_this(&c, way);
}

TEST(an_order_signed_nowhere_is_refused)
{
	assert_int_equal(order(SIGN_NOWHERE), CA_BAD_SIGNATURE);
	assert_int_equal(order(SIGN_WELL), CA_OK);
}

static enum ca_outcome freeze(uint64_t time_ms)
{
	struct ca_freeze_crl f;
	FREED struct buf raw = {0};
	enum ca_outcome o;

	domain_freeze(&d, &f, 0, NULL, &time_ms);
	MUST(wire_freeze_encode(&raw, time_ms, 1, &f, &err));
	o = apply(&raw);
	return o;
}

static enum ca_outcome sign_crl(enum domain_sign way)
{
	struct ca_sign_crl s = {.number = 1};
	FREED struct buf raw = {0}, sig = {0};
	struct span tbs;
	enum ca_outcome o;

	MUST(pki_key_id(buf_span(&d.spki[KEY_ISSUER]), s.issuer, &err));
	MUST(ca_crl_tbs(ca, s.issuer, 1, &tbs, &err));
	sha256_of(s.tbs_sha256, tbs);
	domain_sign(&d, &sig, KEY_ISSUER, tbs, way);
	s.signature = buf_span(&sig);
	MUST(wire_sign_crl_encode(&raw, DOMAIN_T0, 1, &s, &err));
	o = apply(&raw);
	return o;
}

TEST(a_crl_signed_nowhere_is_refused)
{
	assert_int_equal(freeze(DOMAIN_T0), CA_OK);
	assert_int_equal(sign_crl(SIGN_NOWHERE), CA_BAD_SIGNATURE);
	assert_int_equal(sign_crl(SIGN_WELL), CA_OK);
}

/* DER can date nothing after the year 9999 (RFC 5280 §4.1.2.5). */
TEST(a_crl_after_the_last_year_is_refused)
{
	uint64_t before = ca_time_ms(ca);

	assert_int_equal(freeze(253402300800000ULL), CA_BAD_FORMAT);
	assert_int_equal(freeze(UINT64_MAX), CA_BAD_FORMAT);
	assert_int_equal(freeze(CA_TIME_MAX_MS + 1), CA_BAD_FORMAT);
	assert_int_equal(ca_time_ms(ca), before);
	assert_int_equal(freeze(CA_TIME_MAX_MS), CA_OK);
}

/* ---- Records ---- */

static struct ca_issue record(void)
{
	struct ca_issue i = {.profile = CA_PROFILE_WORKLOAD,
	    .encoder = 1,
	    .uri = span_str("spiffe://" DOMAIN "/ns/a/sa/b"),
	    .spki = buf_span(&d.spki[KEY_LEAF]),
	    .not_before_s = DOMAIN_T0 / 1000,
	    .not_after_s = DOMAIN_T0 / 1000 + 3600,
	    .via = CA_VIA_TOKEN,
	    .cluster = span_str("east"),
	    .policy_version = 1};

	ca_serial(&i, i.serial);
	MUST(pki_key_id(buf_span(&d.spki[KEY_ISSUER]), i.issuer, &err));
	return i;
}

/* other: the record is of another certificate than the one signed. */
static enum ca_outcome issue(enum domain_sign way, bool other)
{
	FREED struct buf raw = {0}, sig = {0}, cert = {0};
	struct ca_issue i = record();
	struct pki_issuer from;
	enum ca_outcome o;

	MUST(pki_issuer_from_cert(buf_span(&d.issuer[0]), &from, &err));
	MUST(pki_leaf_tbs(&cert, &i, &from, &err));
	domain_sign(&d, &sig, KEY_ISSUER, buf_span(&cert), way);
	i.signature = buf_span(&sig);
	i.not_after_s -= other;
	MUST(wire_issue_encode(&raw, DOMAIN_T0, 1, &i, &err));
	o = apply(&raw);
	return o;
}

TEST(a_record_counts_if_its_issuer_signed_it)
{
	for (enum domain_sign way = SIGN_WELL + 1; way < SIGN_WAYS; way++)
		assert_int_equal(issue(way, false), CA_BAD_SIGNATURE);
	assert_int_equal(issue(SIGN_WELL, true), CA_BAD_SIGNATURE);
	assert_int_equal(issue(SIGN_WELL, false), CA_OK);
}

/* What the command line signs is what apply derives. */
TEST(a_delegated_issuer_signed_its_crl_beforehand)
{
	struct ca_admin c = {.kind = CA_ADMIN_DELEGATE};
	struct pki_crl_facts f;
	FREED struct buf sig = {0}, other = {0}, der = {0};
	uint8_t key_id[CA_KEY_ID_LEN];
	struct span tbs;

	c.u.delegate.cert = buf_span(&d.issuer[1]);
	c.u.delegate.cluster = span_str("east");
	MUST(pki_crl_for_life(
	    &other, d.key[KEY_ISSUER], buf_span(&d.issuer[1]), &err));
	c.u.delegate.crl_signature = buf_span(&other);
	assert_int_equal(order_this(&c, SIGN_WELL), CA_BAD_SIGNATURE);
	MUST(pki_crl_for_life(
	    &sig, d.key[KEY_ISSUER + 1], buf_span(&d.issuer[1]), &err));
	c.u.delegate.crl_signature = buf_span(&sig);
	assert_int_equal(order_this(&c, SIGN_WELL), CA_OK);
	MUST(pki_key_id(buf_span(&d.spki[KEY_ISSUER + 1]), key_id, &err));
	MUST(ca_crl_tbs(ca, key_id, 1, &tbs, &err));
	MUST(pki_crl_der(&der, tbs, buf_span(&sig), &err));
	MUST(pki_crl_read(
	    buf_span(&der), buf_span(&d.issuer[1]), SPAN_EMPTY, &f, &err));
	assert_int_equal(f.number, 1);
	assert_int_equal(f.entries, 0);
	assert_int_equal(f.next_s, DOMAIN_T0 / 1000 + 365 * 86400);
}

/* ---- The log as a file has it ---- */

/* Entries good and bad, and one that is none. */
static void some_log(void)
{
	FREED struct buf garbage = {0};
	struct ca_result r;

	assert_int_equal(issue(SIGN_EMPTY, false), CA_BAD_SIGNATURE);
	assert_int_equal(issue(SIGN_WELL, false), CA_OK);
	assert_int_equal(order(SIGN_WELL), CA_OK);
	assert_int_equal(order(SIGN_NOWHERE), CA_BAD_SIGNATURE);
	assert_int_equal(freeze(DOMAIN_T0), CA_OK);
	assert_int_equal(sign_crl(SIGN_WELL), CA_OK);
	buf_add_str(&garbage, "no entry");
	MUST(ca_apply(
	    ca, ca_applied(ca) + 3, NULL, buf_span(&garbage), &r, &err));
	assert_int_equal(r.outcome, CA_BAD_FORMAT);
}

TEST(a_log_that_is_read_has_the_same_root)
{
	struct tlog_reader log = {0};
	uint8_t root[SHA256_LEN];
	struct ca_head head;
	uint64_t at = 0;
	struct span row;

	some_log();
	while (ca_row_next(ca, at, &at, &row, &err) == E_OK)
		MUST(tlog_read(&log, at, row, &err));
	tlog_read_root(&log, root);
	MUST(ca_head(ca, &head, &err));
	assert_int_equal(log.leaves, head.tree_size);
	assert_memory_equal(root, head.root, sizeof(root));
}

static enum code is_of(struct span rows, const struct ca_head *h)
{
	struct tlog_reader log = {0};
	uint64_t at = 0;
	struct span row;

	while (ca_row_next(ca, at, &at, &row, &err) == E_OK)
		MUST(tlog_read(&log, at, row, &err));
	return ca_state_check(rows, &log, h, DOMAIN_T0, pki_ca_crypto(), &err);
}

TEST(a_state_is_that_of_its_head)
{
	FREED struct buf rows = {0};
	struct ca_head head, other;

	some_log();
	MUST(ca_head(ca, &head, &err));
	MUST(ca_state_write(ca, &rows, &err));
	MUST(is_of(buf_span(&rows), &head));
	other = head;
	other.state_digest[0] ^= 1;
	REFUSED(is_of(buf_span(&rows), &other), E_CORRUPT,
	    "does not match the tree head");
	other = head;
	other.time_ms++;
	REFUSED(is_of(buf_span(&rows), &other), E_CORRUPT, "scalars");
	REFUSED(is_of(span_of(rows.p, rows.len - 1), &head), E_CORRUPT, "rows");
	for (size_t i = 0; i < rows.len; i += 7) {
		rows.p[i] ^= 1;
		if (is_of(buf_span(&rows), &head) == E_OK)
			fail_msg("byte %zu says something else", i);
		rows.p[i] ^= 1;
	}
}

TEST(a_record_that_is_missing_is_noticed)
{
	struct tlog_reader log = {0};
	uint64_t at = 0;
	struct span row;

	some_log();
	MUST(ca_row_next(ca, 0, &at, &row, &err));
	MUST(tlog_read(&log, at, row, &err));
	MUST(ca_row_next(ca, at, &at, &row, &err));
	MUST(ca_row_next(ca, at, &at, &row, &err));
	REFUSED(tlog_read(&log, at, row, &err), E_CORRUPT, "expected leaf 1");
}

/* life_h 0: the node shows its key. */
static enum ca_outcome responder_as(
    uint64_t key_id, uint64_t hour, uint64_t life_h, enum domain_sign way)
{
	struct ca_entry en = {.kind = CA_RESPONDER, .u.responder.node = 1};
	struct ca_responder *r = &en.u.responder;
	uint64_t now_s = DOMAIN_T0 / 1000 + hour * 3600;
	FREED struct buf sig = {0}, raw = {0};

	if (life_h != 0) {
		MUST(
		    pki_key_id(buf_span(&d.spki[KEY_ISSUER]), r->issuer, &err));
		r->not_before_s = now_s;
		r->not_after_s = now_s + life_h * 3600;
	}
	r->key_id = key_id;
	domain_responder(&d, r, way, &sig);
	MUST(wire_entry_encode(&raw, now_s * 1000, 1, &en, &err));
	return apply(&raw);
}

static enum ca_outcome responder(
    uint64_t hour, uint64_t life_h, enum domain_sign way)
{
	return responder_as(0, hour, life_h, way);
}

static struct ca_admin ocsp_profile(void)
{
	return (struct ca_admin){.kind = CA_ADMIN_SET_PROFILE,
	    .u.set_profile = {.name = span_str("web"),
		.doors = CA_DOOR_EST,
		.dns = {span_str("a.example")},
		.dns_n = 1,
		.status.ocsp = span_str("http://ca")}};
}

TEST(at_level_7_a_responder_with_a_key_identifier_replaces_one_without)
{
	const struct ca_admin c = ocsp_profile();
	FREED struct buf genesis = {0};

	ca_close(ca);
	mem_free(&mem);
	mem_init(&mem);
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
	d.level = (struct ca_level){CA_LEVEL_1_1, span_str("1.1.0")};
	domain_genesis(&d, &genesis, SIGN_WELL);
	assert_int_equal(apply(&genesis), CA_OK);
	assert_int_equal(order_this(&c, SIGN_WELL), CA_OK);
	assert_int_equal(responder_as(1, 0, 0, SIGN_WELL), CA_BAD_FORMAT);
	assert_int_equal(responder_as(0, 0, 0, SIGN_WELL), CA_OK);
	assert_int_equal(responder_as(0, 0, 48, SIGN_WELL), CA_OK);
	assert_int_equal(responder_as(0, 0, 48, SIGN_WELL), CA_CONFLICT);
	assert_int_equal(responder_as(2, 0, 48, SIGN_WELL), CA_BAD_FORMAT);
	assert_int_equal(responder_as(1, 0, 48, SIGN_WELL), CA_OK);
	assert_int_equal(responder_as(1, 0, 48, SIGN_WELL), CA_CONFLICT);
	assert_int_equal(responder_as(0, 0, 48, SIGN_WELL), CA_CONFLICT);
}

TEST(a_responder_counts_when_it_is_due_and_signed)
{
	const struct ca_admin c = ocsp_profile();

	assert_int_equal(responder(0, 0, SIGN_WELL), CA_NOT_ALLOWED);
	assert_int_equal(order_this(&c, SIGN_WELL), CA_OK);
	assert_int_equal(responder(0, 48, SIGN_WELL), CA_CONFLICT);
	assert_int_equal(responder(0, 0, SIGN_WELL), CA_OK);
	assert_int_equal(responder(0, 0, SIGN_WELL), CA_CONFLICT);
	for (enum domain_sign way = SIGN_NOWHERE; way < SIGN_WAYS; way++)
		assert_int_equal(responder(0, 48, way), CA_BAD_SIGNATURE);
	assert_int_equal(responder_as(1, 0, 48, SIGN_WELL), CA_BAD_FORMAT);
	assert_int_equal(responder(0, 49, SIGN_WELL), CA_NOT_ALLOWED);
	assert_int_equal(responder(0, 47, SIGN_WELL), CA_EXPIRED);
	assert_int_equal(responder(0, 48, SIGN_WELL), CA_OK);
	assert_int_equal(responder(11, 48, SIGN_WELL), CA_CONFLICT);
	assert_int_equal(responder(13, 48, SIGN_WELL), CA_OK);
}
