/* A real signer answers a request for several leaves. */
#include "one.h"

static struct ca_issue leaves[CA_PROOF_LEAVES];
static struct signer_request requests[CA_PROOF_LEAVES];

void before_each(void)
{
	begin();
	feed_genesis();
	for (size_t k = 0; k < CA_PROOF_LEAVES; k++) {
		leaves[k] = world_leaf(&w, URI);
		leaves[k].serial[1] = (uint8_t)k;
		requests[k] = (struct signer_request){k, &leaves[k]};
	}
}

void after_each(void)
{
	end();
}

static size_t ask_batch(size_t n)
{
	MUST(signer_ask_batch(s, requests, &n, &err));
	return n;
}

/* The next answer is leaf k, and both OpenSSL and a node accept it. */
static void expect_leaf(size_t k, bool with_proof)
{
	const struct ca_issuer is = {
	    .cert = buf_span(&w.issuer), .spki = world_issuer_spki(&w, 0)};
	struct ca_issue i = leaves[k];
	FREED struct buf work = {0};
	struct signer_answer a;

	wait_answer(&a);
	MUST(a.code);
	assert_int_equal(a.id, k);
	assert_int_equal(a.batch_proof_len > 0, with_proof);
	signer_complete(&i, &a);
	world_check_leaf(&w, &i);
	assert_true(pki_leaf_signed(&i, &is, &work));
}

TEST(batches_of_every_size_are_answered_in_order)
{
	for (size_t n = 1; n <= CA_PROOF_LEAVES; n++)
		assert_int_equal(ask_batch(n), n);
	for (size_t n = 1; n <= CA_PROOF_LEAVES; n++)
		for (size_t k = 0; k < n; k++)
			expect_leaf(k, n >= SIGNER_BATCH_MIN);
	assert_int_equal(signer_asked(s), 0);
}

TEST(a_refused_leaf_stays_out_of_the_batch)
{
	struct signer_answer a;

	leaves[0].uri = span_str("spiffe://other.example/ns/prod/sa/web");
	ask_batch(6);
	wait_answer(&a);
	assert_int_equal(a.code, E_DENIED);
	assert_int_equal(a.batch_proof_len, 0);
	wait_answer(&a);
	assert_int_equal(a.batch_proof[1], 5); /* leaves in the tree */
	for (size_t k = 2; k < 6; k++)
		expect_leaf(k, true);
}

TEST(a_request_ends_before_a_leaf_that_is_invalid_or_does_not_fit)
{
	static const uint8_t name[MSG_DNS_MAX + 1];

	leaves[5].dns[leaves[5].dns_n++] = span_of(name, sizeof(name));
	assert_int_equal(ask_batch(CA_PROOF_LEAVES), 5);
	for (size_t k = 0; k < 3; k++)
		while (leaves[k].dns_n < 50)
			leaves[k].dns[leaves[k].dns_n++] =
			    span_of(name, MSG_DNS_MAX);
	assert_int_equal(ask_batch(CA_PROOF_LEAVES), 2);
	assert_int_equal(signer_asked(s), 7);
}

TEST(leaves_go_without_a_proof_if_the_batch_cannot_be_signed)
{
	EVP_PKEY_CTX *not_ready = EVP_PKEY_CTX_new(w.other, NULL);
	EVP_PKEY_CTX *const signing[] = {NULL, not_ready};
	static struct signer_answer a;

	for (size_t i = 0; i < ROWS(signing); i++) {
		struct leaf_batch b = {0};

		while (b.certs.n < SIGNER_BATCH_MIN) {
			b.answers[b.certs.n] = &a;
			batch_proof_add(&b.certs, span_str("a certificate"));
		}
		leaf_batch_prove(
		    &b, &(struct leaf_issuer){.signing = signing[i]});
		assert_int_equal(a.batch_proof_len, 0);
	}
	EVP_PKEY_CTX_free(not_ready);
}
