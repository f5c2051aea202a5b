/* journal.c -- A frame is: magic, length u32, the synced size u64, key,
 * record, and the CRC-32C of all that.
 *
 * A crash can tear only what was not synced, of which nobody was told.  A good
 * frame that was written when a bad one was synced therefore proves damage.  An
 * empty frame follows each sync, so that this also holds for the last batch. */
#include "store/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/fs.h"
#include "base/list.h"
#include "base/platform.h"

#define MAGIC "QJR1"
#define MAGIC_LEN 4
#define HEAD_LEN (MAGIC_LEN + 4 + 8 + JOURNAL_KEY_LEN)
#define FRAME_LEN(record_len) (HEAD_LEN + (size_t)(record_len) + 4)
#define BUCKETS 65536
#define SPARE ".spare"

struct place {
	uint64_t offset;
	uint32_t len;  /* of the record */
	uint32_t next; /* 1 + the previous place in its bucket; 0: none */
	uint8_t key[JOURNAL_KEY_LEN];
};

struct journal {
	char path[PATH_MAX];
	bool damaged;
	bool named;            /* the file's name is durable */
	int spare, dir;        /* from journal_prepare; -1: there is none */
	uint64_t size, synced; /* bytes of the file */
	struct buf batch;
	size_t batch_n;       /* its places follow the synced ones */
	pthread_mutex_t lock; /* for what follows, when the writer changes it */
	int fd;               /* -1: there is no file */
	struct place *places;
	size_t n, cap;
	uint32_t buckets[BUCKETS];
};

struct frame {
	uint64_t synced;
	const uint8_t *key;
	struct span record;
};

static enum code failed(
    const struct journal *j, const char *what, struct err *e)
{
	return err_set(
	    e, E_IO, "cannot %s %s: %s", what, j->path, strerror(errno));
}

/* ---- Frames ---- */

static void frame_write(struct buf *out, const struct frame *f)
{
	size_t start = out->len;

	buf_add(out, MAGIC, MAGIC_LEN);
	buf_add_u32be(out, (uint32_t)f->record.len);
	buf_add_u64be(out, f->synced);
	buf_add(out, f->key, JOURNAL_KEY_LEN);
	buf_add_span(out, f->record);
	if (!out->failed)
		buf_add_u32be(out, crc32c(0, out->p + start, out->len - start));
}

/* Is there a whole frame at the beginning of in? */
static bool frame_read(struct span in, struct frame *out)
{
	size_t len;

	if (in.len < FRAME_LEN(0) || memcmp(in.p, MAGIC, MAGIC_LEN) != 0)
		return false;
	len = get_u32be(in.p + MAGIC_LEN);
	if (len > JOURNAL_RECORD_MAX || in.len < FRAME_LEN(len))
		return false;
	*out = (struct frame){.synced = get_u64be(in.p + MAGIC_LEN + 4),
	    .key = in.p + HEAD_LEN - JOURNAL_KEY_LEN,
	    .record = span_of(in.p + HEAD_LEN, len)};
	return get_u32be(in.p + HEAD_LEN + len) ==
	       crc32c(0, in.p, HEAD_LEN + len);
}

static bool write_at(int fd, struct span data, uint64_t offset)
{
	while (data.len > 0) {
		ssize_t n = pwrite(fd, data.p, data.len, (off_t)offset);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		data = span_of(data.p + n, data.len - (size_t)n);
		offset += (uint64_t)n;
	}
	return true;
}

/* It is not synced, and may be missing: it only helps to recognize damage. */
static void write_seal(struct journal *j)
{
	static const uint8_t no_key[JOURNAL_KEY_LEN];

	buf_free(&j->batch);
	frame_write(
	    &j->batch, &(struct frame){.synced = j->synced, .key = no_key});
	if (!j->batch.failed && write_at(j->fd, buf_span(&j->batch), j->size))
		j->size += j->batch.len;
	buf_free(&j->batch);
}

/* ---- The index ---- */

static uint32_t *bucket_of(struct journal *j, const uint8_t *key)
{
	return &j->buckets[crc32c(0, key, JOURNAL_KEY_LEN) % BUCKETS];
}

static enum code place_add(
    struct journal *j, uint64_t offset, const struct frame *f, struct err *e)
{
	size_t at = j->n + j->batch_n;
	struct place *grown;

	pthread_mutex_lock(&j->lock);
	grown = list_grow(j->places, at, &j->cap, sizeof(*grown));
	if (grown != NULL)
		j->places = grown;
	pthread_mutex_unlock(&j->lock);
	if (grown == NULL)
		return err_nomem(e);
	grown[at] =
	    (struct place){.offset = offset, .len = (uint32_t)f->record.len};
	memcpy(grown[at].key, f->key, JOURNAL_KEY_LEN);
	j->batch_n++;
	return E_OK;
}

static void places_publish(struct journal *j)
{
	pthread_mutex_lock(&j->lock);
	for (; j->batch_n > 0; j->batch_n--) {
		uint32_t *bucket = bucket_of(j, j->places[j->n].key);

		j->places[j->n].next = *bucket;
		*bucket = (uint32_t)++j->n;
	}
	pthread_mutex_unlock(&j->lock);
}

/* ---- Opening ---- */

/* Sets j->size to where the next batch begins. */
static enum code scan(struct journal *j, struct span file, struct err *e)
{
	size_t at = 0, first_bad = file.len, good_n = 0;
	enum code rc = E_OK;

	while (at < file.len && rc == E_OK) {
		struct frame f;

		if (!frame_read(span_of(file.p + at, file.len - at), &f)) {
			first_bad = at < first_bad ? at : first_bad;
			at++;
			continue;
		}
		/* Beyond the frame itself, it shows that bytes are missing. */
		j->damaged |= f.synced > first_bad || f.synced > at;
		if (f.record.len > 0)
			rc = place_add(j, at, &f, e);
		if (at < first_bad)
			good_n = j->batch_n;
		at += FRAME_LEN(f.record.len);
	}
	if (!j->damaged)
		j->batch_n = good_n;
	j->size = j->damaged ? file.len : first_bad;
	j->synced = j->size; /* load sees to it */
	places_publish(j);
	return rc;
}

/* A read error in a mapping is a SIGBUS, so such pages become zeros. */
static enum code blank_unreadable(
    struct journal *j, uint8_t *map, size_t len, struct err *e)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	uint8_t byte;

	for (size_t at = 0; at < len; at += page) {
		if (pread(j->fd, &byte, 1, (off_t)at) >= 0)
			continue;
		if (errno != EIO || mmap(map + at, page, PROT_READ,
					MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED,
					-1, 0) == MAP_FAILED)
			return failed(j, "read", e);
		j->damaged = true;
	}
	return E_OK;
}

static bool lacks_seal(const struct journal *j)
{
	const struct place *last = j->n > 0 ? &j->places[j->n - 1] : NULL;

	return last != NULL && last->offset + FRAME_LEN(last->len) == j->size;
}

static enum code load(struct journal *j, bool writes, struct err *e)
{
	struct stat st;
	size_t len;
	void *map;
	enum code rc;

	if (fstat(j->fd, &st) != 0)
		return failed(j, "read", e);
	if ((len = (size_t)st.st_size) == 0)
		return E_OK;
	map = mmap(NULL, len, PROT_READ, MAP_PRIVATE, j->fd, 0);
	if (map == MAP_FAILED)
		return failed(j, "read", e);
	if ((rc = blank_unreadable(j, map, len, e)) == E_OK)
		rc = scan(j, span_of(map, len), e);
	munmap(map, len);
	if (rc != E_OK || !writes)
		return rc;
	if (j->size < len && ftruncate(j->fd, (off_t)j->size) != 0)
		return failed(j, "truncate", e);
	/* The last process may have died before its sync. */
	if (platform_sync_data(j->fd) != 0)
		return failed(j, "sync", e);
	if (!j->damaged && lacks_seal(j))
		write_seal(j);
	return E_OK;
}

static enum code open_file(
    struct journal **out, const char *path, bool writes, struct err *e)
{
	struct journal *j = calloc(1, sizeof(*j));
	enum code rc = E_OK;

	*out = NULL;
	if (j == NULL)
		return err_nomem(e);
	snprintf(j->path, sizeof(j->path), "%s", path);
	pthread_mutex_init(&j->lock, NULL);
	j->spare = j->dir = -1;
	j->fd = open(path, (writes ? O_RDWR : O_RDONLY) | O_CLOEXEC);
	if (j->fd >= 0)
		rc = load(j, writes, e);
	else if (errno != ENOENT)
		rc = failed(j, "open", e);
	else if ((rc = fs_find(path, e)) == E_NOTFOUND)
		rc = E_OK;
	if (rc == E_OK)
		*out = j;
	else
		journal_close(j);
	return rc;
}

enum code journal_open(struct journal **out, const char *path, struct err *e)
{
	return open_file(out, path, true, e);
}

enum code journal_open_copy(
    struct journal **out, const char *path, struct err *e)
{
	return open_file(out, path, false, e);
}

void journal_close(struct journal *j)
{
	if (j == NULL)
		return;
	if (j->fd >= 0)
		close(j->fd);
	if (j->spare >= 0)
		close(j->spare);
	if (j->dir >= 0)
		close(j->dir);
	pthread_mutex_destroy(&j->lock);
	buf_free(&j->batch);
	free(j->places);
	free(j);
}

bool journal_is_damaged(const struct journal *j)
{
	return j->damaged;
}

/* ---- Writing ---- */

enum code journal_append(struct journal *j, const uint8_t key[JOURNAL_KEY_LEN],
    struct span record, struct err *e)
{
	const struct frame f = {
	    .synced = j->synced, .key = key, .record = record};
	enum code rc;

	if (j->damaged)
		return err_set(e, E_CORRUPT, "%s is damaged", j->path);
	if (record.len == 0 || record.len > JOURNAL_RECORD_MAX)
		return err_set(e, E_INVAL,
		    "a journal record must have 1 to %u bytes",
		    JOURNAL_RECORD_MAX);
	rc = place_add(j, j->size + j->batch.len, &f, e);
	if (rc == E_OK)
		frame_write(&j->batch, &f); /* the sync reports a failure */
	return rc;
}

enum code journal_prepare(struct journal *j, struct err *e)
{
	char path[PATH_MAX + sizeof(SPARE)];

	snprintf(path, sizeof(path), "%s", j->path);
	if (j->dir < 0)
		j->dir =
		    open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	snprintf(path, sizeof(path), "%s" SPARE, j->path);
	if (j->dir >= 0 && j->fd < 0 && j->spare < 0)
		j->spare =
		    open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	return j->dir >= 0 && (j->fd >= 0 || j->spare >= 0)
		   ? E_OK
		   : failed(j, "prepare", e);
}

/* The journal's name exists only while it has records. */
static int create(struct journal *j)
{
	char spare[PATH_MAX + sizeof(SPARE)];
	int fd = j->spare;

	snprintf(spare, sizeof(spare), "%s" SPARE, j->path);
	j->spare = -1;
	if (fd >= 0 && rename(spare, j->path) == 0)
		return fd;
	if (fd >= 0)
		close(fd);
	return open(j->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
}

static enum code sync_name(struct journal *j, struct err *e)
{
	return j->dir >= 0 && fsync(j->dir) == 0 ? E_OK
						 : fs_sync_parent(j->path, e);
}

static enum code write_batch(struct journal *j, struct err *e)
{
	enum code rc = buf_check(&j->batch, e);

	if (rc == E_OK && j->fd < 0) {
		int fd = create(j);

		if (fd < 0)
			return failed(j, "create", e);
		pthread_mutex_lock(&j->lock);
		j->fd = fd;
		pthread_mutex_unlock(&j->lock);
	}
	if (rc == E_OK && !j->named)
		j->named = (rc = sync_name(j, e)) == E_OK;
	if (rc != E_OK)
		return rc;
	if (!write_at(j->fd, buf_span(&j->batch), j->size))
		return failed(j, "write", e);
	return platform_sync_data(j->fd) == 0 ? E_OK : failed(j, "sync", e);
}

enum code journal_sync(struct journal *j, struct err *e)
{
	enum code rc;

	if (j->batch_n == 0)
		return E_OK;
	if ((rc = write_batch(j, e)) == E_OK) {
		j->size += j->batch.len;
		j->synced = j->size;
		places_publish(j);
	} else if (j->fd >= 0) {
		/* The kernel may have given up on the seal's pages too. */
		j->size = j->synced;
		/* If this fails too, the next batch overwrites the remains. */
		(void)!ftruncate(j->fd, (off_t)j->size);
	}
	if (lacks_seal(j))
		write_seal(j);
	j->batch_n = 0;
	buf_free(&j->batch);
	return rc;
}

uint64_t journal_bytes(const struct journal *j)
{
	return j->size + j->batch.len;
}

enum code journal_clear(struct journal *j, struct err *e)
{
	if (j->fd < 0)
		return E_OK;
	if (unlink(j->path) != 0 && errno != ENOENT)
		return failed(j, "delete", e);
	pthread_mutex_lock(&j->lock);
	close(j->fd);
	j->fd = -1;
	free(j->places);
	j->places = NULL;
	j->n = j->cap = 0;
	memset(j->buckets, 0, sizeof(j->buckets));
	pthread_mutex_unlock(&j->lock);
	buf_free(&j->batch);
	j->size = j->synced = j->batch_n = 0;
	j->named = j->damaged = false;
	return E_OK;
}

/* ---- Reading ---- */

size_t journal_count(struct journal *j)
{
	size_t n;

	pthread_mutex_lock(&j->lock);
	n = j->n;
	pthread_mutex_unlock(&j->lock);
	return n;
}

static enum code read_place(
    struct journal *j, const struct place *p, struct buf *out, struct err *e)
{
	size_t len = FRAME_LEN(p->len);
	uint8_t *bytes = malloc(len);
	enum code rc = E_OK;
	struct frame f;
	ssize_t got;

	if (bytes == NULL)
		return err_nomem(e);
	got = pread(j->fd, bytes, len, (off_t)p->offset);
	if (got < 0)
		rc = failed(j, "read", e);
	else if (!frame_read(span_of(bytes, (size_t)got), &f))
		rc = err_set(e, E_CORRUPT, "%s is damaged at byte %llu",
		    j->path, (unsigned long long)p->offset);
	else if (!buf_add_span(out, f.record))
		rc = err_nomem(e);
	free(bytes);
	return rc;
}

enum code journal_get(struct journal *j, size_t at,
    uint8_t key[JOURNAL_KEY_LEN], struct buf *out, struct err *e)
{
	enum code rc = E_NOTFOUND;

	pthread_mutex_lock(&j->lock);
	if (at < j->n)
		rc = read_place(j, &j->places[at], out, e);
	if (at < j->n && key != NULL)
		memcpy(key, j->places[at].key, JOURNAL_KEY_LEN);
	pthread_mutex_unlock(&j->lock);
	return rc;
}

bool journal_find(
    struct journal *j, const uint8_t key[JOURNAL_KEY_LEN], size_t *at)
{
	bool found = false;

	pthread_mutex_lock(&j->lock);
	for (uint32_t k = *bucket_of(j, key); k != 0;
	     k = j->places[k - 1].next) {
		if (memcmp(j->places[k - 1].key, key, JOURNAL_KEY_LEN) != 0)
			continue;
		*at = k - 1;
		found = true;
	}
	pthread_mutex_unlock(&j->lock);
	return found;
}
