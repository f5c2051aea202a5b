/* --ca-key: a file gives a key or a reason, and never both.  No password is
 * given, because a file chooses how long its key derivation takes. */
#include "../fuzz.h"
#include "pki/root.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf certs = {0};
	struct err e = {0};
	EVP_PKEY *key;
	enum code rc = pki_key_file_read(
	    "ca.key", span_of(data, size), NULL, &key, &certs, &e);

	HOLDS((rc == E_OK) == (key != NULL));
	HOLDS(rc == E_OK ||
	      ((rc == E_INVAL || rc == E_UNAUTH) && e.text[0] != 0));
	if (rc == E_OK && pki_root_key_check(key, CA_LEVEL_1_1, &e) == E_OK)
		HOLDS((pki_key_kind(key) & CA_ROOT_KINDS) != 0);
	EVP_PKEY_free(key);
	buf_free(&certs);
	return 0;
}
