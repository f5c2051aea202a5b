/* summary.c -- Writes the summary at a clean stop, and takes it at a start. */
#include "store/summary.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/fs.h"
#include "store/pages.h"
#include "store/summary_file.h"

/* Beside state/, not in it: 1.0 removes that folder by the names of its files.
 */
#define SUMMARY "state.summary"
#define DATA "state/data.mdb"
#define MAGIC "quorate state summary 1\n"
#define CRC_LEN 4

/* ---- The format ---- */

void summary_encode(struct buf *out, const uint8_t fingerprint[SHA256_LEN],
    const struct range_list *l)
{
	buf_add_str(out, MAGIC);
	buf_add_span(out, span_of(fingerprint, SHA256_LEN));
	for (size_t i = 0; i < l->n;) {
		struct range r = l->v[i++];

		for (; i < l->n && r.bytes < RANGE_BYTES / 2; i++) {
			r.sum += l->v[i].sum;
			r.bytes += l->v[i].bytes;
		}
		buf_add_u8(out, r.key_len);
		buf_add_span(out, range_key(&r));
		buf_add_u64be(out, r.sum);
		buf_add_u64be(out, r.bytes);
	}
	buf_add_u32be(out, crc32c(0, out->p, out->len));
}

static bool decode_range(struct reader *in, struct range_list *l)
{
	struct range r = {.key_len = read_u8(in)};

	if (r.key_len > RANGE_KEY_MAX)
		return false;
	read_bytes(in, r.key, r.key_len);
	r.sum = read_u64be(in);
	r.bytes = read_u64be(in);
	if (l->n == 0 ? r.key_len != 0
		      : pages_key_order(
			    range_key(&l->v[l->n - 1]), range_key(&r)) >= 0)
		return false;
	return !in->bad && range_list_add(l, &r);
}

bool summary_decode(
    struct span file, uint8_t fingerprint[SHA256_LEN], struct range_list *out)
{
	struct reader in;
	bool ok;

	*out = (struct range_list){0};
	if (file.len < CRC_LEN || get_u32be(file.p + file.len - CRC_LEN) !=
				      crc32c(0, file.p, file.len - CRC_LEN))
		return false;
	reader_init(&in, span_of(file.p, file.len - CRC_LEN));
	ok = span_eq_str(read_span(&in, strlen(MAGIC)), MAGIC);
	read_bytes(&in, fingerprint, SHA256_LEN);
	while (ok && (in.left > 0 || out->n == 0))
		ok = decode_range(&in, out);
	if (!ok) {
		free(out->v);
		*out = (struct range_list){0};
	}
	return ok;
}

/* ---- Start ---- */

/* Whatever is wrong here, the full check follows, and reports it. */
static void read_summary(const struct store *s, const char *path,
    const char *data, struct range_list *out)
{
	uint8_t then[SHA256_LEN], now[SHA256_LEN];
	struct buf file = {0};
	struct stat st;

	if (stat(data, &st) == 0 && (uint64_t)st.st_size > s->full_check_max &&
	    fs_read(path, SUMMARY_MAX, &file, NULL) == E_OK &&
	    summary_decode(buf_span(&file), then, out) &&
	    (pages_fingerprint(data, now, NULL) != E_OK ||
		memcmp(then, now, SHA256_LEN) != 0))
		out->n = 0;
	buf_free(&file);
}

enum code summary_take(
    const struct store *s, struct range_list *out, struct err *e)
{
	char path[PATH_MAX], data[PATH_MAX];
	enum code rc;

	*out = (struct range_list){0};
	if (!s->use_summary)
		return E_OK;
	if ((rc = fs_join(path, sizeof(path), s->dir, SUMMARY, e)) != E_OK ||
	    (rc = fs_join(data, sizeof(data), s->dir, DATA, e)) != E_OK)
		return rc;
	read_summary(s, path, data, out);
	if (unlink(path) == 0)
		return env_sync_dir(s->dir, e);
	return errno == ENOENT
		   ? E_OK
		   : err_set(e, E_IO, "removing %s: %s", path, strerror(errno));
}

bool store_summary_used(const struct store *s)
{
	return s->summarized;
}

enum code store_summary_build(struct store *s, struct err *e)
{
	return ranges_build(s->state, e);
}

/* ---- Stop ---- */

enum code store_summary_write(struct store *s, struct err *e)
{
	const struct range_list *l = ranges_known(s->state);
	char path[PATH_MAX], data[PATH_MAX];
	uint8_t fingerprint[SHA256_LEN];
	struct buf file = {0};
	enum code rc;

	if (l == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "%s: the sums of its rows are not known", s->state->path);
	if ((rc = store_damaged(s, e)) != E_OK ||
	    (rc = fs_join(path, sizeof(path), s->dir, SUMMARY, e)) != E_OK ||
	    (rc = fs_join(data, sizeof(data), s->dir, DATA, e)) != E_OK ||
	    (rc = pages_fingerprint(data, fingerprint, e)) != E_OK)
		return rc;
	summary_encode(&file, fingerprint, l);
	if ((rc = buf_check(&file, e)) == E_OK)
		rc = fs_write(path, buf_span(&file), 0600, e);
	buf_free(&file);
	return rc;
}

/* ---- In between ---- */

uint64_t store_unchecked_bytes(const struct store *s)
{
	return ranges_unchecked(s->state);
}

uint64_t store_state_bytes(const struct store *s)
{
	struct stat st;
	int fd;

	return mdb_env_get_fd(s->state->mdb, &fd) == 0 && fstat(fd, &st) == 0
		   ? (uint64_t)st.st_size
		   : 0;
}

/* The node loop may install a snapshot meanwhile. */
static struct env *hold_state(struct store *s)
{
	struct env *v;

	pthread_mutex_lock(&s->lock);
	v = s->state;
	v->refs++;
	pthread_mutex_unlock(&s->lock);
	return v;
}

enum code store_check_ranges(
    struct store *s, const atomic_bool *cancel, struct err *e)
{
	struct env *v = hold_state(s);
	enum code rc;
	int fd;

	if (mdb_env_get_fd(v->mdb, &fd) == 0)
		pages_read_ahead(fd);
	rc = ranges_check_all(v, cancel, e);
	env_unref(s, v);
	return rc;
}

enum code store_check_pages(
    struct store *s, const atomic_bool *cancel, struct err *e)
{
	struct env *v = hold_state(s);
	enum code rc = pages_check_open(v, cancel, e);

	if (rc == E_CORRUPT)
		atomic_store(v->damaged, true);
	env_unref(s, v);
	return rc;
}
