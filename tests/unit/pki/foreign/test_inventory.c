/* test_inventory.c -- Items from real certificates and CRLs, and former issuers
 * with the real cryptography. */
#include "../../test.h"

#include "ca/state/mem.h"
#include "../domain.h"
#include "pki/foreign/inventory.h"

#define ROUNDS 3000

static struct domain d;
static struct mem rows;
static struct ca *ca;
static struct ca_result result;

static enum ca_outcome apply(const struct buf *raw)
{
	static struct ca_entry en;
	struct wire_memory *mem;

	MUST(wire_entry_decode(buf_span(raw), &en, &mem, &err));
	MUST(ca_apply(
	    ca, ca_applied(ca) + 1, &en, buf_span(raw), &result, &err));
	wire_free(mem);
	return result.outcome;
}

void before_each(void)
{
	FREED struct buf raw = {0};

	domain_make(&d);
	d.level = (struct ca_level){CA_LEVEL_1_1, span_str("1.1.0")};
	mem_init(&rows);
	MUST(ca_open(&ca, mem_db(&rows), pki_ca_crypto(), &err));
	domain_genesis(&d, &raw, SIGN_WELL);
	assert_int_equal(apply(&raw), CA_OK);
}

void after_each(void)
{
	ca_close(ca);
	mem_free(&rows);
	domain_free(&d);
}

/* ---- Items ---- */

/* Damaged input gives a reason, or items that read back. */
TEST(a_changed_byte_never_makes_a_malformed_item)
{
	FREED struct buf crl = {0}, root = {0};
	unsigned seed = 1, taken = 0;

	domain_root_crl(&d, &crl, 2, 2);
	MUST(pki_inventory_cert(&root, buf_span(&d.root), SPAN_EMPTY, &err));
	for (int i = 0; i < ROUNDS; i++) {
		FREED struct buf in = {0}, items = {0};
		struct crl_signers signers = {.items = buf_span(&root)};
		struct inventory_item it;
		struct span rest;
		enum code rc;

		buf_add_span(&in, buf_span(i % 2 ? &crl : &d.issuer[0]));
		in.p[(size_t)rand_r(&seed) % in.len] ^=
		    (uint8_t)(1 + rand_r(&seed) % 255);
		rc = i % 2 ? pki_inventory_crl(
				 &items, buf_span(&in), &signers, &err)
			   : pki_inventory_cert(
				 &items, buf_span(&in), SPAN_EMPTY, &err);
		crl_signers_free(&signers);
		assert_true(rc == E_INVAL || (rc == E_OK && i % 2 == 0));
		rest = buf_span(&items);
		if (rc != E_OK)
			continue;
		assert_true(inventory_take(&rest, &it) && rest.len == 0);
		assert_true(span_eq(it.der, buf_span(&in)));
		taken++;
	}
	assert_true(taken > 0 && taken < ROUNDS / 2);
}

/* ---- Former issuers ---- */

/* Of issuer `of`, signed with the key of issuer `by`. */
static void make_crl(struct buf *der, unsigned of, unsigned by, uint64_t number)
{
	const struct ca_revoked row = {.serial = {0x40, 1}, .revoked_s = 5};
	FREED struct buf tbs = {0}, sig = {0};

	MUST(pki_crl_tbs(&tbs, buf_span(&d.issuer[of]), number,
	    DOMAIN_T0 / 1000, DOMAIN_T0 / 1000 + 3600, &row, 1, &err));
	domain_sign(&d, &sig, KEY_ISSUER + by, buf_span(&tbs), SIGN_WELL);
	MUST(pki_crl_der(der, buf_span(&tbs), buf_span(&sig), &err));
}

static enum ca_outcome add_former(const struct buf *cert, const struct buf *crl)
{
	static struct ca_admin c = {.kind = CA_ADMIN_FORMER_ISSUER};
	struct domain_envelope env = {.commands = &c,
	    .n = 1,
	    .time_ms = DOMAIN_T0,
	    .proposer = 1,
	    .expires_ms = DOMAIN_T0 + 60000,
	    .nonce = {(uint8_t)ca_applied(ca)},
	    .operators = 1};
	FREED struct buf raw = {0};
	struct ca_head head;

	MUST(ca_head(ca, &head, &err));
	env.chain = span_of(head.chain, SHA256_LEN);
	c.u.former_issuer = (struct ca_former_issuer){
	    buf_span(cert), span_str("west"), buf_span(crl)};
	domain_admin(&d, &raw, &env);
	return apply(&raw);
}

TEST(a_former_issuer_has_its_crl_until_that_expires_and_signs_nothing)
{
	uint64_t now_s = DOMAIN_T0 / 1000;
	FREED struct buf crl = {0}, again = {0};
	const struct ca_issuer *is;
	const struct ca_crl *c;
	struct ca_view *v;
	struct span tbs;

	make_crl(&crl, 1, 1, 9);
	assert_int_equal(add_former(&d.issuer[1], &crl), CA_OK);
	MUST(ca_view_load(ca, &v, &err));
	is = ca_view_issuer_named(v, span_str("west.old"), now_s);
	assert_true(is != NULL && ca_is_former(is));
	assert_false(
	    ca_issuer_signs(v, is, now_s) || ca_crl_goes_on(is, now_s));
	c = ca_view_crl(v, is->key_id);
	MUST(ca_crl_tbs(ca, is->key_id, 9, &tbs, &err));
	MUST(pki_crl_der(&again, tbs, c->signature, &err));
	assert_true(span_eq(buf_span(&again), buf_span(&crl)));
	assert_true(ca_crl_counts(v, c, now_s + 3600));
	assert_false(ca_crl_counts(v, c, now_s + 3601));
	ca_view_unref(v);
	MUST(ca_check(mem_db(&rows), pki_ca_crypto(), &err));
}

TEST(a_former_issuer_must_be_new_under_the_root_and_have_signed_its_crl)
{
	FREED struct buf forged = {0}, other = {0}, zero = {0}, none = {0};

	make_crl(&forged, 1, 2, 9);
	make_crl(&other, 2, 2, 9);
	make_crl(&zero, 1, 1, 0);
	assert_int_equal(add_former(&d.issuer[1], &forged), CA_BAD_SIGNATURE);
	assert_non_null(strstr(result.why, "bad signature"));
	assert_int_equal(add_former(&d.issuer[1], &other), CA_BAD_SIGNATURE);
	assert_non_null(strstr(result.why, "another issuer"));
	assert_int_equal(add_former(&d.issuer[1], &zero), CA_BAD_SIGNATURE);
	assert_non_null(strstr(result.why, "number is 0"));
	assert_int_equal(add_former(&d.root, &none), CA_BAD_SIGNATURE);
	assert_int_equal(add_former(&d.issuer[0], &none), CA_CONFLICT);
	assert_int_equal(mem_count(&rows, CA_T_ISSUER), 1);
}
