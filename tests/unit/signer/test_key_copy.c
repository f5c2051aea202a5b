/* The copy of a node's issuer keys: only its seal key opens it. */
#include "../test.h"

#include <sodium.h>

#include "signer/key_copy.h"

enum { ROUNDS = 2000, FILES = 4 };

static const uint8_t seal_key[SIGNER_SEAL_LEN] = {1};
static const uint8_t other_key[SIGNER_SEAL_LEN] = {2};
static const uint8_t owner[HSM_OWNER_LEN] = {3};
static const uint8_t filler[KEY_COPY_FILE_MAX + 1];
static uint8_t seed[KEY_COPY_SEED_LEN];
static unsigned draws = 108;

static size_t below(size_t n)
{
	return (size_t)rand_r(&draws) % n;
}

void before_all(void)
{
	assert_true(sodium_init() >= 0);
}

static void begin(struct buf *copy, bool in_hsm)
{
	uint8_t head[KEY_COPY_HEAD_LEN];

	for (size_t i = 0; i < sizeof(seed); i++)
		seed[i] = (uint8_t)below(256);
	key_copy_begin(head, seed, in_hsm, owner, seal_key);
	HOLDS(buf_add(copy, head, sizeof(head)));
}

static enum code opens(struct span copy, const uint8_t *key, struct span *files)
{
	uint8_t got[KEY_COPY_SEED_LEN];
	enum code rc = key_copy_open(got, files, copy, key, &err);

	if (rc == E_OK)
		assert_memory_equal(got, seed, sizeof(got));
	return rc;
}

TEST(a_random_copy_comes_back_with_its_seal_key_and_with_no_other)
{
	for (int round = 0; round < ROUNDS; round++) {
		size_t lengths[FILES], n = below(FILES + 1);
		uint8_t id[SEAL_KEY_ID_LEN];
		FREED struct buf copy = {0};
		struct key_source source;
		struct span files, file;

		begin(&copy, round % 2 == 1);
		for (size_t i = 0; i < n; i++) {
			lengths[i] = 1 + below(KEY_COPY_FILE_MAX);
			HOLDS(key_copy_add_file(
			    &copy, span_of(filler, lengths[i])));
		}
		MUST(key_copy_read(&source, buf_span(&copy), &err));
		seal_key_id(id, seal_key);
		assert_memory_equal(source.seal_key_id, id, sizeof(id));
		assert_memory_equal(source.hsm_owner, owner, sizeof(owner));
		assert_int_equal(source.in_hsm, round % 2);
		assert_null(memmem(copy.p, copy.len, seed, sizeof(seed)));
		REFUSED(opens(buf_span(&copy), other_key, &files), E_DENIED,
		    "does not open");
		MUST(opens(buf_span(&copy), seal_key, &files));
		for (size_t i = 0; i < n; i++) {
			assert_true(key_copy_next_file(&files, &file));
			assert_int_equal(file.len, lengths[i]);
		}
		assert_false(key_copy_next_file(&files, &file));
	}
}

TEST(no_change_to_its_head_and_no_cut_goes_unnoticed)
{
	for (int round = 0; round < ROUNDS; round++) {
		FREED struct buf copy = {0};
		struct span files;
		size_t cut;

		begin(&copy, false);
		HOLDS(key_copy_add_file(&copy, span_of(filler, 100)));
		cut = below(copy.len);
		if (cut != KEY_COPY_HEAD_LEN)
			assert_int_equal(
			    opens(span_of(copy.p, cut), seal_key, &files),
			    E_CORRUPT);
		copy.p[below(KEY_COPY_HEAD_LEN)] ^= (uint8_t)(1 << below(8));
		assert_int_not_equal(
		    opens(buf_span(&copy), seal_key, &files), E_OK);
	}
}

TEST(what_has_no_whole_head_or_an_empty_file_is_no_copy)
{
	static const size_t places[] = {0, 7, 8}; /* magic, version, HSM */
	FREED struct buf copy = {0};
	struct key_source source;

	begin(&copy, false);
	REFUSED(key_copy_read(&source, span_of(copy.p, copy.len - 1), &err),
	    E_CORRUPT, "not a copy");
	for (size_t i = 0; i < ROWS(places); i++) {
		copy.p[places[i]] ^= 2;
		REFUSED(key_copy_read(&source, buf_span(&copy), &err),
		    E_CORRUPT, "not a copy");
		copy.p[places[i]] ^= 2;
	}
	HOLDS(key_copy_add_file(&copy, span_of(filler, 0)));
	REFUSED(key_copy_read(&source, buf_span(&copy), &err), E_CORRUPT,
	    "damaged");
}

TEST(the_number_and_size_of_its_files_are_limited)
{
	FREED struct buf many = {0}, large = {0};
	struct key_source source;

	begin(&many, false);
	for (size_t i = 0; i < KEY_COPY_FILES_MAX; i++)
		HOLDS(key_copy_add_file(
		    &many, span_of(filler, KEY_COPY_FILE_MAX)));
	assert_int_equal(many.len, KEY_COPY_MAX);
	MUST(key_copy_read(&source, buf_span(&many), &err));
	HOLDS(key_copy_add_file(&many, span_of(filler, 1)));
	REFUSED(key_copy_read(&source, buf_span(&many), &err), E_CORRUPT,
	    "damaged");
	begin(&large, false);
	HOLDS(key_copy_add_file(&large, span_of(filler, sizeof(filler))));
	REFUSED(key_copy_read(&source, buf_span(&large), &err), E_CORRUPT,
	    "damaged");
}

TEST(a_holder_keeps_each_earlier_file_once_while_there_is_room)
{
	FREED struct buf earlier = {0}, next = {0}, full = {0};
	struct key_source source;

	begin(&earlier, false);
	begin(&next, false);
	begin(&full, false);
	for (size_t len = 1; len <= 3; len++)
		HOLDS(key_copy_add_file(&earlier, span_of(filler, len)));
	HOLDS(key_copy_add_file(&next, span_of(filler, 2)));
	key_copy_keep_files(&next, buf_span(&earlier));
	assert_int_equal(next.len, earlier.len);
	for (size_t i = 1; i < KEY_COPY_FILES_MAX; i++)
		HOLDS(key_copy_add_file(&full, span_of(filler, 10 + i)));
	key_copy_keep_files(&full, buf_span(&earlier));
	assert_int_equal(full.p[full.len - 2], 1); /* the last one's length */
	MUST(key_copy_read(&source, buf_span(&full), &err));
}
