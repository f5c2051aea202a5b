/* The batch proof in a peer's record.  The input chooses a batch size, a leaf
 * and a change of length, and the rest is XORed onto that leaf's real proof,
 * which then holds only if nothing changed. */
#include <stdlib.h>
#include <string.h>

#include "../fuzz.h"
#include "pki/batch_proof.h"

static EVP_PKEY_CTX *signing;
static struct buf spki;
static size_t accepted, refused;

int fuzz_end(void)
{
	return accepted == 0 || refused == 0;
}

static size_t real_proof(size_t n, size_t index, uint8_t out[CA_PROOF_MAX])
{
	struct cert_batch b = {0};
	EVP_PKEY *key;

	if (signing == NULL) {
		MUST(pki_key_new(CA_KEY_P256, &key, &err));
		MUST(pki_key_spki(&spki, key, &err));
		signing = pki_signing_new(key);
		EVP_PKEY_free(key);
	}
	for (size_t k = 0; k < n; k++)
		batch_proof_add(&b, span_of(&k, sizeof(k)));
	MUST(batch_proof_sign(&b, signing, &err));
	return batch_proof_write(&b, index, out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t real[UINT8_MAX + 1] = {0}, *changed;
	size_t n, index, real_len, len;
	bool holds;

	if (size < 3)
		return 0;
	n = 1 + data[0] % CA_PROOF_LEAVES;
	index = data[1] % n;
	real_len = real_proof(n, index, real);
	len = (real_len + data[2]) % sizeof(real);
	if (len == 0 || (changed = malloc(len)) == NULL)
		return 0;
	memcpy(changed, real, len);
	for (size_t k = 0; k < len && k < size - 3; k++)
		changed[k] ^= data[3 + k];
	holds = batch_proof_holds(span_of(changed, len), buf_span(&spki),
	    span_of(&index, sizeof(index)));
	HOLDS(holds == span_eq(span_of(changed, len), span_of(real, real_len)));
	accepted += holds;
	refused += !holds;
	free(changed);
	return 0;
}
