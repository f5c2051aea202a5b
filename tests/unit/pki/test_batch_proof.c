/* A batch proof admits exactly the certificates that the issuer put into the
 * batch. */
#include "help.h"

#include "base/text.h"
#include "ca/internal.h"
#include "ca/state/mem.h"
#include "domain.h"
#include "pki/batch_proof.h"

static struct domain d;
static struct mem mem;
static struct ca *ca;
static struct ca_entry entry;

static struct ca_issue records[CA_PROOF_LEAVES];
static struct buf sigs[CA_PROOF_LEAVES], certs[CA_PROOF_LEAVES];
static uint8_t proofs[CA_PROOF_LEAVES][CA_PROOF_MAX];

static enum ca_outcome apply_raw(const struct buf *raw)
{
	struct wire_memory *m = NULL;
	struct ca_result r = {0};

	MUST(wire_entry_decode(buf_span(raw), &entry, &m, &err));
	MUST(ca_apply(ca, ca_applied(ca) + 1, &entry, buf_span(raw), &r, &err));
	wire_free(m);
	return r.outcome;
}

static enum ca_outcome apply(const struct ca_issue *i)
{
	FREED struct buf raw = {0};

	MUST(wire_issue_encode(&raw, DOMAIN_T0, 1, i, &err));
	return apply_raw(&raw);
}

static void start_at(uint32_t level)
{
	FREED struct buf genesis = {0};

	d.level = (struct ca_level){level, span_str("1")};
	domain_genesis(&d, &genesis, SIGN_WELL);
	assert_int_equal(apply_raw(&genesis), CA_OK);
}

void before_each(void)
{
	domain_make(&d);
	mem_init(&mem);
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
}

void after_each(void)
{
	for (size_t k = 0; k < CA_PROOF_LEAVES; k++) {
		buf_free(&sigs[k]);
		buf_free(&certs[k]);
	}
	ca_close(ca);
	mem_free(&mem);
	domain_free(&d);
}

/* n new records of the first issuer, in a batch that key signs. */
static void make_batch(size_t n, enum domain_key key, enum domain_sign leaves)
{
	static uint64_t salt;
	EVP_PKEY_CTX *signing = pki_signing_new(d.key[key]);
	struct cert_batch b = {0};
	struct pki_issuer from;

	MUST(pki_issuer_from_cert(buf_span(&d.issuer[0]), &from, &err));
	for (size_t k = 0; k < n; k++) {
		buf_clear(&sigs[k]);
		buf_clear(&certs[k]);
		domain_issue(&d, &records[k], 0, DOMAIN_T0, ++salt);
		domain_leaf(&d, &records[k], 0, leaves, &sigs[k]);
		MUST(pki_leaf_der(&certs[k], &records[k], &from, &err));
		batch_proof_add(&b, buf_span(&certs[k]));
	}
	MUST(batch_proof_sign(&b, signing, &err));
	EVP_PKEY_CTX_free(signing);
	for (size_t k = 0; k < n; k++)
		records[k].batch_proof =
		    span_of(proofs[k], batch_proof_write(&b, k, proofs[k]));
}

static bool holds(struct span proof, size_t cert)
{
	return batch_proof_holds(
	    proof, buf_span(&d.spki[KEY_ISSUER]), buf_span(&certs[cert]));
}

/* Made with Python's hashlib and `openssl dgst`, for the third of the five
 * leaves "a" to "e".  Raft logs hold such proofs, so the format is fixed. */
TEST(a_proof_from_another_implementation_holds)
{
	FREED struct buf spki = {0}, proof = {0};

	MUST(base64_decode(&spki,
	    span_str(
		"MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEYsKfwXCTWC7sBIJ8ycosYJ0HxV"
		"7F/"
		"yKAWPB9yBT4h7ptRD149pdkpQ060tm7rgUD+BMC7LmKE3Ude+eC2vldFQ=="),
	    BASE64_STD, &err));
	MUST(base64_decode(&proof,
	    span_str(
		"AgUD0HDcW42prqfcD1rUwp2JllIABZyaDOyjq9XaJJLctx2xN5hf9IT7YA25MQ"
		"fHewNlyA149bQp3tD9lzYdB3mZ6ygkp8zaLKpyDIXJ+6Hotbc17s/"
		"bA4eOT43+"
		"bDYlAwvEMEQCIDDpeQYdGawhwPsUmCdrxsgSMM8SkG7yCMp2thgMDbAFAiBY1W"
		"1aLmszQF2OSiiH9vO0PSDLHfNPFXzArp2qQCuF3w=="),
	    BASE64_STD, &err));
	assert_true(batch_proof_holds(
	    buf_span(&proof), buf_span(&spki), span_str("c")));
}

TEST(in_a_batch_of_any_size_each_proof_fits_only_its_certificate)
{
	for (size_t n = 1; n <= CA_PROOF_LEAVES; n++) {
		make_batch(n, KEY_ISSUER, SIGN_WELL);
		for (size_t k = 0; k < n * n; k++)
			assert_int_equal(
			    holds(records[k / n].batch_proof, k % n),
			    k / n == k % n);
	}
}

TEST(no_bit_or_length_of_a_proof_can_change_even_after_it_verified)
{
	struct span proof;

	make_batch(11, KEY_ISSUER, SIGN_WELL);
	proof = records[5].batch_proof;
	assert_true(holds(proof, 5));
	for (size_t bit = 0; bit < 8 * proof.len; bit++) {
		proofs[5][bit / 8] ^= (uint8_t)(1U << bit % 8);
		assert_false(holds(proof, 5));
		proofs[5][bit / 8] ^= (uint8_t)(1U << bit % 8);
	}
	for (size_t len = 0; len <= CA_PROOF_MAX; len++)
		assert_int_equal(
		    holds(span_of(proof.p, len), 5), len == proof.len);
}

TEST(a_batch_that_another_issuer_signed_is_refused)
{
	start_at(CA_LEVEL_1_2);
	make_batch(4, KEY_ISSUER + 1, SIGN_WELL);
	assert_true(batch_proof_holds(records[0].batch_proof,
	    buf_span(&d.spki[KEY_ISSUER + 1]), buf_span(&certs[0])));
	assert_int_equal(apply(&records[0]), CA_BAD_SIGNATURE);
	assert_int_equal(apply(&records[1]), CA_BAD_SIGNATURE);
}

TEST(a_node_cannot_change_a_record_that_its_signer_put_into_a_batch)
{
	static struct ca_issue lies[6];

	start_at(CA_LEVEL_1_2);
	make_batch(4, KEY_ISSUER, SIGN_WELL);
	assert_int_equal(apply(&records[0]), CA_OK);
	for (size_t k = 0; k < ROWS(lies); k++)
		lies[k] = records[1];
	lies[0].uri = span_str("spiffe://" DOMAIN "/ns/prod/sa/other");
	lies[1].spki = buf_span(&d.spki[KEY_API]);
	lies[2].not_after_s--;
	lies[3].signature = records[2].signature;
	lies[4].batch_proof = records[0].batch_proof;
	lies[5].pod_uid = span_str("another");
	ca_serial(&lies[5], lies[5].serial);
	for (size_t k = 0; k < ROWS(lies); k++)
		assert_int_equal(apply(&lies[k]), CA_BAD_SIGNATURE);
	assert_int_equal(apply(&records[1]), CA_OK);
}

TEST(the_log_keeps_the_same_bytes_as_without_a_proof)
{
	FREED struct buf plain = {0};
	struct ca_record kept;

	start_at(CA_LEVEL_1_2);
	make_batch(4, KEY_ISSUER, SIGN_WELL);
	assert_int_equal(apply(&records[0]), CA_OK);
	assert_int_equal(apply(&records[0]), CA_REPEATED);
	records[0].batch_proof = SPAN_EMPTY;
	MUST(wire_issue_encode(&plain, DOMAIN_T0, 1, &records[0], &err));
	MUST(ca_record_by_serial(ca, records[0].serial, &kept, &err));
	assert_true(span_eq(kept.raw, buf_span(&plain)));
	MUST(ca_record_get(ca, ca_applied(ca), &kept, &err));
	assert_true(span_eq(kept.raw, buf_span(&plain)));
}

TEST(offline_and_long_lived_certificates_take_no_proof)
{
	struct ca_issuer is = {.node = 1,
	    .cert = buf_span(&d.issuer[0]),
	    .spki = buf_span(&d.spki[KEY_ISSUER])};
	struct ca_result offline = {0}, shared = {0};

	make_batch(4, KEY_ISSUER, SIGN_WELL);
	records[0].offline_ms = DOMAIN_T0;
	MUST(issue_check_signature(
	    ca, &records[0], &is, SPAN_EMPTY, &offline, &err));
	assert_int_equal(offline.outcome, CA_BAD_FORMAT);
	is.node = CA_NODE_SHARED;
	MUST(issue_check_signature(
	    ca, &records[1], &is, SPAN_EMPTY, &shared, &err));
	assert_int_equal(shared.outcome, CA_BAD_FORMAT);
}

TEST(a_proof_anywhere_but_at_the_end_of_a_record_does_not_decode)
{
	static const uint8_t field[] = {0xf2, 0x01, 1, 0};
	FREED struct buf first = {0}, mark = {0};
	struct wire_memory *m;

	make_batch(1, KEY_ISSUER, SIGN_WELL);
	records[0].batch_proof = SPAN_EMPTY;
	buf_add(&first, field, sizeof(field));
	MUST(wire_issue_encode(&first, DOMAIN_T0, 1, &records[0], &err));
	MUST(wire_mark_encode(&mark, DOMAIN_T0, 1, 1, &err));
	buf_add(&mark, field, sizeof(field));
	REFUSED(wire_entry_decode(buf_span(&first), &entry, &m, &err), E_INVAL,
	    "must end");
	REFUSED(wire_entry_decode(buf_span(&mark), &entry, &m, &err), E_INVAL,
	    "must end");
}

/* The limit that the threat model states for a compromised signer. */
TEST(only_the_issuer_key_can_vouch_for_an_invalid_signature)
{
	start_at(CA_LEVEL_1_2);
	make_batch(4, KEY_ISSUER, SIGN_FLIPPED);
	assert_int_equal(apply(&records[0]), CA_OK);
	records[1].batch_proof = SPAN_EMPTY;
	assert_int_equal(apply(&records[1]), CA_BAD_SIGNATURE);
}

TEST(level_7_takes_the_record_only_without_its_proof)
{
	start_at(CA_LEVEL_1_1);
	make_batch(4, KEY_ISSUER, SIGN_WELL);
	assert_int_equal(apply(&records[0]), CA_BAD_FORMAT);
	records[0].batch_proof = SPAN_EMPTY;
	assert_int_equal(apply(&records[0]), CA_OK);
}
