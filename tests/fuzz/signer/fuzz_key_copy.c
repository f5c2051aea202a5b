/* The copy of a node's keys.  Hardly any input passes the tag, so each is also
 * tried as the files behind a real head. */
#include <stdlib.h>

#include <sodium.h>

#include "../fuzz.h"
#include "signer/key_copy.h"

static const uint8_t zeros[SIGNER_SEAL_LEN];
static bool had_a_file;

static void try_open(struct span copy)
{
	uint8_t seed[KEY_COPY_SEED_LEN];
	struct span files, file;
	size_t n = 0;

	if (key_copy_open(seed, &files, copy, zeros, NULL) != E_OK)
		return;
	while (key_copy_next_file(&files, &file))
		HOLDS(
		    ++n <= KEY_COPY_FILES_MAX && file.len <= KEY_COPY_FILE_MAX);
	HOLDS(files.len == 0 && copy.len <= KEY_COPY_MAX);
	had_a_file = had_a_file || n > 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t head[KEY_COPY_HEAD_LEN];
	FREED struct buf copy = {0};

	HOLDS(sodium_init() >= 0);
	try_open(span_of(data, size));
	key_copy_begin(head, zeros, false, zeros, zeros);
	HOLDS(buf_add(&copy, head, sizeof(head)) && buf_add(&copy, data, size));
	try_open(buf_span(&copy));
	return 0;
}

int fuzz_end(void)
{
	return !had_a_file;
}
