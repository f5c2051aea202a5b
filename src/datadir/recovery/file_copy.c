#include "datadir/recovery/file_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fs.h"

#define MAGIC "QCOPY001"
#define FRAME_LEN 12
#define BLOCK_LEN 65536
#define FILE_SIZE_MAX (1ULL << 42)

/* A frame is a number and a kind, which for a block is its length. */
#define KIND_FILE                                                              \
	0x80000000U /* plus its place in files[]; number: its size             \
		     */
#define KIND_END 0xffffffffU

static const struct {
	const char *folder, *name;
	enum file_copy_set set;
} files[] = {
    {"raft", "data.mdb", FILE_COPY_LOG},
    {"state", "data.mdb", FILE_COPY_LOG},
    {".", "head.json", FILE_COPY_LOG},
    {".", "journal.bin", FILE_COPY_JOURNAL},
    {".", "offline-crls.der", FILE_COPY_CRLS},
};
#define FILES (sizeof(files) / sizeof(*files))

struct file {
	char folder[PATH_MAX], path[PATH_MAX];
	int fd;
	uint64_t size;
};

static enum code name_file(
    struct file *f, const char *folder, size_t i, struct err *e)
{
	enum code rc =
	    fs_join(f->folder, sizeof(f->folder), folder, files[i].folder, e);

	return rc == E_OK ? fs_join(f->path, sizeof(f->path), f->folder,
				files[i].name, e)
			  : rc;
}

static enum code file_failed(const struct file *f, struct err *e)
{
	return err_set(e, E_IO, "%s: %s", f->path, strerror(errno));
}

static void file_close(struct file *f)
{
	if (f->fd >= 0)
		(void)close(f->fd);
	f->fd = -1;
}

/* ---- Writing ---- */

static void put_frame(FILE *out, uint64_t number, uint32_t kind)
{
	uint8_t frame[FRAME_LEN];

	put_u64be(frame, number);
	put_u32be(frame + 8, kind);
	(void)fwrite(frame, 1, sizeof(frame), out);
}

/* The databases are sparse, and may be far larger than their contents. */
static uint64_t next_data(const struct file *f, uint64_t at)
{
	off_t found = lseek(f->fd, (off_t)at, SEEK_DATA);

	if (found >= 0)
		return (uint64_t)found;
	return errno == ENXIO ? f->size : at;
}

static enum code put_blocks(FILE *out, const struct file *f, struct err *e)
{
	uint8_t block[BLOCK_LEN];
	uint64_t at = 0;

	while (!ferror(out) && (at = next_data(f, at)) < f->size) {
		ssize_t n = pread(f->fd, block, sizeof(block), (off_t)at);

		if (n < 0)
			return file_failed(f, e);
		if (n == 0)
			return err_set(
			    e, E_IO, "%s changed while it was copied", f->path);
		if (block[0] != 0 ||
		    memcmp(block, block + 1, (size_t)n - 1) != 0) {
			put_frame(out, at, (uint32_t)n);
			(void)fwrite(block, 1, (size_t)n, out);
		}
		at += (uint64_t)n;
	}
	return E_OK;
}

static enum code put_file(
    FILE *out, const char *folder, size_t i, struct err *e)
{
	struct file f = {.fd = -1};
	struct stat st;
	enum code rc = name_file(&f, folder, i, e);

	if (rc != E_OK)
		return rc;
	if ((f.fd = open(f.path, O_RDONLY | O_CLOEXEC)) < 0)
		return fs_is_absent(f.path)
			   ? E_OK
			   : fs_error(e, "cannot open", f.path);
	if (fstat(f.fd, &st) != 0) {
		rc = file_failed(&f, e);
	} else {
		f.size = (uint64_t)st.st_size;
		put_frame(out, f.size, KIND_FILE + (uint32_t)i);
		rc = put_blocks(out, &f, e);
	}
	file_close(&f);
	return rc;
}

enum code file_copy_write(
    FILE *out, const char *folder, enum file_copy_set set, struct err *e)
{
	enum code rc = E_OK;

	(void)fputs(MAGIC, out);
	for (size_t i = 0; rc == E_OK && i < FILES; i++)
		if ((files[i].set & set) != 0)
			rc = put_file(out, folder, i, e);
	if (rc != E_OK)
		return rc;
	put_frame(out, 0, KIND_END);
	if (fflush(out) != 0 || ferror(out))
		return err_set(e, E_IO,
		    "cannot write the copy of the node's files: %s",
		    strerror(errno));
	return E_OK;
}

/* ---- Reading ---- */

static enum code damaged(struct err *e)
{
	return err_set(e, E_CORRUPT,
	    "the copy of the node's files is truncated or damaged; run the "
	    "command again");
}

static enum code take_file(struct file *f, const char *folder,
    enum file_copy_set set, size_t i, uint64_t size, struct err *e)
{
	enum code rc;

	file_close(f);
	if (i >= FILES || (files[i].set & set) == 0 || size > FILE_SIZE_MAX)
		return damaged(e);
	if ((rc = name_file(f, folder, i, e)) != E_OK ||
	    (rc = fs_mkdirs(f->folder, 0700, e)) != E_OK)
		return rc;
	f->size = size;
	f->fd = open(f->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (f->fd < 0 && errno == EEXIST)
		return damaged(e);
	return f->fd >= 0 && ftruncate(f->fd, (off_t)size) == 0
		   ? E_OK
		   : file_failed(f, e);
}

static enum code take_block(
    FILE *in, const struct file *f, uint64_t at, size_t len, struct err *e)
{
	uint8_t block[BLOCK_LEN];

	if (f->fd < 0 || len == 0 || len > sizeof(block) || at > f->size ||
	    len > f->size - at || fread(block, 1, len, in) != len)
		return damaged(e);
	errno = ENOSPC; /* a short write sets none */
	return pwrite(f->fd, block, len, (off_t)at) == (ssize_t)len
		   ? E_OK
		   : file_failed(f, e);
}

enum code file_copy_read(
    FILE *in, const char *folder, enum file_copy_set set, struct err *e)
{
	uint8_t frame[FRAME_LEN];
	struct file f = {.fd = -1};
	enum code rc = E_OK;

	if (fread(frame, 1, sizeof(MAGIC) - 1, in) != sizeof(MAGIC) - 1 ||
	    memcmp(frame, MAGIC, sizeof(MAGIC) - 1) != 0)
		return damaged(e);
	while (rc == E_OK) {
		uint32_t kind;

		if (fread(frame, 1, sizeof(frame), in) != sizeof(frame))
			rc = damaged(e);
		else if ((kind = get_u32be(frame + 8)) == KIND_END)
			break;
		else if (kind >= KIND_FILE)
			rc = take_file(&f, folder, set, kind - KIND_FILE,
			    get_u64be(frame), e);
		else
			rc = take_block(in, &f, get_u64be(frame), kind, e);
	}
	file_close(&f);
	return rc;
}
