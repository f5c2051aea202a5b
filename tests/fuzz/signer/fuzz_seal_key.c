/* An external seal key's file.  What is accepted is also accepted in hex. */
#include <string.h>

#include "../fuzz.h"
#include "base/text.h"
#include "signer/seal_key.h"

static bool accepted_one;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t key[SIGNER_SEAL_LEN], again[SIGNER_SEAL_LEN];
	char hex[2 * SIGNER_SEAL_LEN + 1];

	if (seal_key_parse(key, span_of(data, size), NULL) != E_OK)
		return 0;
	accepted_one = true;
	HOLDS(size >= SIGNER_SEAL_LEN && size <= SIGNER_SEAL_FILE_MAX);
	hex_encode(hex, key, sizeof(key));
	HOLDS(seal_key_parse(again, span_str(hex), NULL) == E_OK);
	HOLDS(memcmp(key, again, sizeof(key)) == 0);
	return 0;
}

int fuzz_end(void)
{
	return !accepted_one;
}
