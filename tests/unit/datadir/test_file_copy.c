/* test_file_copy.c -- a node's files as one stream. */
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include "../test.h"
#include "base/fs.h"
#include "datadir/datadir.h"
#include "datadir/recovery/file_copy.h"

#define SEEDS 30
#define SIZE_MOST 400000

static char root[SCRATCH_MAX], from[PATH_MAX], to[PATH_MAX];
static const char *const log_files[] = {
    "raft/data.mdb", "state/data.mdb", "head.json"};

void before_each(void)
{
	char path[PATH_MAX];

	scratch_make(root);
	MUST(fs_join(from, sizeof(from), root, "from", &err));
	MUST(fs_join(to, sizeof(to), root, "to", &err));
	for (size_t i = 0; i < 2; i++) {
		MUST(fs_join(
		    path, sizeof(path), from, i == 0 ? "raft" : "state", &err));
		MUST(fs_mkdirs(path, 0700, &err));
	}
}

void after_each(void)
{
	scratch_remove(root);
}

/* A few bytes between holes and written zeroes. */
static void make_file(const char *name, size_t most, unsigned *seed)
{
	size_t size = 1 + (size_t)rand_r(seed) % most;
	char path[PATH_MAX];
	int fd;

	MUST(fs_join(path, sizeof(path), from, name, &err));
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	assert_int_equal(ftruncate(fd, (off_t)size), 0);
	for (int n = rand_r(seed) % 8; n > 0; n--) {
		uint8_t byte = (uint8_t)(rand_r(seed) % 3);

		assert_int_equal(
		    pwrite(fd, &byte, 1, (off_t)((size_t)rand_r(seed) % size)),
		    1);
	}
	close(fd);
}

static void pack(struct buf *out, enum file_copy_set set)
{
	char *text;
	size_t len;
	FILE *f = open_memstream(&text, &len);

	MUST(file_copy_write(f, from, set, &err));
	assert_int_equal(fclose(f), 0);
	assert_true(buf_add(out, text, len));
	free(text);
}

static enum code unpack(struct buf *in, size_t len, enum file_copy_set set)
{
	FILE *f = fmemopen(in->p, len, "rb");
	enum code rc;

	datadir_remove(to);
	rc = file_copy_read(f, to, set, &err);
	assert_int_equal(fclose(f), 0);
	return rc;
}

TEST(every_byte_of_the_log_arrives)
{
	for (unsigned i = 0; i < SEEDS; i++) {
		FREED struct buf stream = {0};
		unsigned seed = i;

		for (size_t k = 0; k < ROWS(log_files); k++)
			make_file(log_files[k], SIZE_MOST, &seed);
		pack(&stream, FILE_COPY_LOG);
		MUST(unpack(&stream, stream.len, FILE_COPY_LOG));
		for (size_t k = 0; k < ROWS(log_files); k++) {
			FREED struct buf was = {0}, is = {0};

			MUST(datadir_get(from, log_files[k], &was, &err));
			MUST(datadir_get(to, log_files[k], &is, &err));
			if (!span_eq(buf_span(&was), buf_span(&is)))
				fail_msg(
				    "seed %u: %s differs", i, log_files[k]);
		}
	}
}

TEST(a_key_beside_the_log_stays_behind)
{
	FREED struct buf stream = {0};

	MUST(datadir_put(from, "mesh.key", span_str("secret"), 0600, &err));
	MUST(datadir_put(from, "head.json", span_str("public"), 0600, &err));
	pack(&stream, FILE_COPY_LOG);
	assert_non_null(memmem(stream.p, stream.len, "public", 6));
	assert_null(memmem(stream.p, stream.len, "secret", 6));
}

TEST(a_stream_that_is_cut_anywhere_is_refused)
{
	FREED struct buf stream = {0};

	MUST(datadir_put(from, "journal.bin", span_str("records"), 0600, &err));
	pack(&stream, FILE_COPY_JOURNAL);
	for (size_t len = 1; len < stream.len; len++)
		REFUSED(unpack(&stream, len, FILE_COPY_JOURNAL), E_CORRUPT,
		    "truncated");
	MUST(unpack(&stream, stream.len, FILE_COPY_JOURNAL));
}

TEST(a_stream_writes_only_inside_the_files_that_were_asked_for)
{
	const size_t block_offset = 8 + 12; /* after the magic and one frame */
	FREED struct buf stream = {0};

	MUST(datadir_put(from, "journal.bin", span_str("records"), 0600, &err));
	pack(&stream, FILE_COPY_JOURNAL);
	REFUSED(
	    unpack(&stream, stream.len, FILE_COPY_LOG), E_CORRUPT, "damaged");
	put_u64be(stream.p + block_offset, 1);
	REFUSED(unpack(&stream, stream.len, FILE_COPY_JOURNAL), E_CORRUPT,
	    "damaged");
}
