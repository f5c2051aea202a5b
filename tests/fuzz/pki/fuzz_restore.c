/* Rows of a snapshot that a peer sends: u8 table, u8 and u16 lengths, key and
 * value; the first byte says whether they come after those of a real state.
 * Their digest always adds up: whoever makes rows up makes that, too.  Whatever
 * comes is refused, or is a state that adds up and in which entries have
 * outcomes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../unit/pki/domain.h"
#include "ca/internal.h"
#include "ca/state/mem.h"
#include "../fuzz.h"

static struct domain domain;
static struct mem real;
static unsigned long taken; /* states that were not refused */

static enum code add_up(struct ca_db db, struct err *e)
{
	struct digest digest;
	uint8_t row[DIGEST_LEN];
	enum code rc = digest_rows(db, &digest, e);

	digest_write(&digest, row);
	return rc == E_OK
		   ? db.ops->put(db.ctx, CA_T_META, span_str(META_DIGEST),
			 span_of(row, sizeof(row)), e)
		   : rc;
}

static enum code take_row(struct ca *ca, enum ca_table t, struct span key,
    struct span val, struct err *e)
{
	enum code rc = ca->db.ops->put(ca->db.ctx, t, key, val, e);

	return rc == E_OK ? ca_restore_row(ca, t, key, val, e) : rc;
}

static enum code restore(struct ca *ca, struct reader *r, struct err *e)
{
	enum code rc = E_OK;

	if (read_u8(r) != 0)
		for (size_t i = 0; i < real.n && rc == E_OK; i++)
			if (table_class(real.rows[i].table) != CA_TABLE_DERIVED)
				rc = take_row(ca, real.rows[i].table,
				    real.rows[i].key, real.rows[i].val, e);
	while (rc == E_OK && r->left > 0 && !r->bad) {
		enum ca_table t = (enum ca_table)read_u8(r);
		uint8_t key_len = read_u8(r);
		uint16_t val_len = read_u16be(r);
		struct span key = read_span(r, key_len);
		struct span val = read_span(r, val_len);

		if (r->bad || key.len == 0)
			break;
		rc = take_row(ca, t, key, val, e);
	}
	if (rc == E_OK)
		rc = add_up(ca->db, e);
	return rc == E_OK ? ca_restore_check(ca, e) : rc;
}

/* ---- What comes after ---- */

static void apply(struct ca *ca, struct buf *raw)
{
	static struct ca_entry en;
	struct wire_memory *mem;
	struct ca_result r;

	MUST(wire_entry_decode(buf_span(raw), &en, &mem, &err));
	MUST(ca_apply(ca, ca_applied(ca) + 1, &en, buf_span(raw), &r, &err));
	wire_free(mem);
	buf_clear(raw);
}

static void order(struct ca *ca, struct buf *raw, const struct ca_admin *c)
{
	struct domain_envelope env = {.commands = c,
	    .n = 1,
	    .time_ms = ca_time_ms(ca),
	    .proposer = 1,
	    .expires_ms = ca_time_ms(ca) + 60000,
	    .operators = 1};

	put_u64be(env.nonce, ca_applied(ca));
	domain_admin(&domain, raw, &env);
	apply(ca, raw);
}

static void issue(struct ca *ca, struct buf *raw, uint8_t serial[CA_SERIAL_LEN])
{
	static struct ca_issue i;
	FREED struct buf sig = {0};

	domain_issue(&domain, &i, 0, ca_time_ms(ca), ca_applied(ca));
	domain_leaf(&domain, &i, 0, SIGN_WELL, &sig);
	MUST(wire_issue_encode(raw, ca_time_ms(ca), 1, &i, &err));
	apply(ca, raw);
	memcpy(serial, i.serial, CA_SERIAL_LEN);
}

/* Frozen and signed, by the numbers that the state has. */
static void crl(struct ca *ca, struct buf *raw)
{
	uint64_t now_ms = ca_time_ms(ca);
	struct ca_freeze_crl f;
	struct ca_sign_crl s = {0};
	struct ca_view *v;
	FREED struct buf sig = {0};
	struct span tbs = SPAN_EMPTY;

	MUST(pki_key_id(buf_span(&domain.spki[KEY_ISSUER]), s.issuer, &err));
	MUST(ca_view_load(ca, &v, &err));
	domain_freeze(&domain, &f, 0, ca_view_crl(v, s.issuer), &now_ms);
	MUST(wire_freeze_encode(raw, now_ms, 1, &f, &err));
	apply(ca, raw);
	s.number = f.number;
	if (ca_crl_tbs(ca, s.issuer, s.number, &tbs, &err) == E_OK)
		sha256_of(s.tbs_sha256, tbs);
	domain_sign(&domain, &sig, KEY_ISSUER, tbs, SIGN_WELL);
	s.signature = buf_span(&sig);
	MUST(wire_sign_crl_encode(raw, now_ms, 1, &s, &err));
	apply(ca, raw);
	ca_view_unref(v);
}

/* Each kind of entry that reads rows which no signature vouches for. */
static void go_on(struct ca *ca)
{
	struct ca_admin one = {.kind = CA_ADMIN_REVOKE},
			all = {.kind = CA_ADMIN_REVOKE},
			lift = {.kind = CA_ADMIN_LIFT_BLOCK},
			token = {.kind = CA_ADMIN_CREATE_JOIN_TOKEN};
	FREED struct buf raw = {0};

	one.u.revoke.by = CA_REVOKE_SERIAL;
	all.u.revoke.by = CA_REVOKE_IDENTITY;
	all.u.revoke.what = span_str("spiffe://" DOMAIN "/ns/app/sa/web");
	lift.u.revoke = all.u.revoke;
	token.u.create_join_token.cluster = span_str("west");
	token.u.create_join_token.expires_ms = ca_time_ms(ca) + 3600000;
	crl(ca, &raw);
	issue(ca, &raw, one.u.revoke.serial);
	order(ca, &raw, &one);
	order(ca, &raw, &all);
	order(ca, &raw, &lift);
	issue(ca, &raw, one.u.revoke.serial);
	order(ca, &raw, &token);
	crl(ca, &raw);
}

static void begin(void)
{
	FREED struct buf genesis = {0};
	struct ca *ca;

	MUST(pki_start(&err));
	domain_make(&domain);
	MUST(ca_open(&ca, mem_db(&real), pki_ca_crypto(), &err));
	domain_genesis(&domain, &genesis, SIGN_WELL);
	apply(ca, &genesis);
	go_on(ca);
	ca_close(ca);
}

int fuzz_end(void)
{
	return taken == 0;
}

static enum code any_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct ca_db db = mem_db(arg);

	return db.ops->put(db.ctx, t, key, val, e);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t digest[SHA256_LEN];
	struct ca_head head;
	struct ca *ca = NULL;
	struct reader r;
	struct mem m;

	if (real.n == 0)
		begin();
	mem_init(&m);
	/* The same as a file of `snapshot save` has them. */
	err.text[0] = '\0';
	if (ca_state_read(span_of(data, size), any_row, &m, &err) != E_OK &&
	    err.text[0] == '\0')
		abort();
	mem_free(&m);
	reader_init(&r, span_of(data, size));
	MUST(ca_open(&ca, mem_db(&m), pki_ca_crypto(), &err));
	if (restore(ca, &r, &err) == E_OK) {
		MUST(ca_head(ca, &head, &err));
		MUST(ca_digest_rows(ca, digest, &err));
		if (memcmp(digest, head.state_digest, sizeof(digest)) != 0)
			abort();
		go_on(ca);
		taken++;
	}
	ca_close(ca);
	mem_free(&m);
	return 0;
}
