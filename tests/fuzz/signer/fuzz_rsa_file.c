/* The file of a generated RSA key.  Hardly any input passes the tag, so each is
 * also sealed first: that reaches the decoder behind it. */
#include <stdlib.h>

#include <sodium.h>

#include "../fuzz.h"
#include "signer/rsa_store.h"

static const uint8_t file_key[RSA_FILE_KEY_LEN];
static bool opened_one;

static void try_open(struct span file)
{
	EVP_PKEY *key;
	enum code rc = rsa_file_open(&key, file, file_key, NULL);

	if (rc != (key == NULL ? E_CORRUPT : E_OK))
		abort();
	opened_one = opened_one || key != NULL;
	EVP_PKEY_free(key);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FREED struct buf sealed = {0};

	HOLDS(sodium_init() >= 0);
	try_open(span_of(data, size));
	if (rsa_file_seal(&sealed, span_of(data, size), file_key, NULL) == E_OK)
		try_open(buf_span(&sealed));
	return 0;
}

int fuzz_end(void)
{
	return !opened_one;
}
