/* The file of a key in a KMS: a valid one has a URI that is one word and no
 * option, and is read the same after it was written again. */
#include <string.h>

#include "base/text.h"
#include "cli/keys/kms_file.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf spki = {0}, file = {0}, again = {0};
	char uri[KMS_URI_MAX], same[KMS_URI_MAX];
	struct err e = {0};

	if (kms_file_read(span_of(data, size), uri, &spki, &e) == E_OK) {
		HOLDS(text_is_word(span_str(uri)) && uri[0] != '-');
		HOLDS(kms_file_write(&file, uri, buf_span(&spki), &e) == E_OK);
		HOLDS(kms_file_read(span_str((const char *)file.p), same,
			  &again, &e) == E_OK);
		HOLDS(strcmp(uri, same) == 0);
		HOLDS(span_eq(buf_span(&spki), buf_span(&again)));
	} else {
		HOLDS(strstr(e.text, "KMS URI") != NULL);
	}
	buf_free(&spki);
	buf_free(&file);
	buf_free(&again);
	return 0;
}
