/* summary.c -- Saves the summary, and decides whether a start may use it. */
#include "store/summary.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fs.h"
#include "base/log_event.h"
#include "store/deltas.h"
#include "store/pages.h"
#include "store/summary_file.h"

/* Beside state/, not in it: 1.0 removes that folder by the names of its files.
 */
#define SUMMARY "state.summary"
#define STATE "state"
#define DATA STATE "/data.mdb"
/* Damage may crash or hang a node before a check reports it.  After so many
 * starts in a row whose check did not finish, the next checks first. */
#define UNCHECKED_STARTS_MAX 3

/* ---- The file ---- */

static enum code write_file(const struct store *s,
    const uint8_t fingerprint[SHA256_LEN], const struct range_list *l,
    struct err *e)
{
	char path[PATH_MAX];
	struct buf file = {0};
	enum code rc;

	if ((rc = store_damaged(s, e)) != E_OK ||
	    (rc = fs_join(path, sizeof(path), s->dir, SUMMARY, e)) != E_OK)
		return rc;
	summary_encode(&file, fingerprint, l);
	if ((rc = buf_check(&file, e)) == E_OK)
		rc = fs_write(path, buf_span(&file), 0600, e);
	buf_free(&file);
	return rc;
}

static bool read_file(const struct store *s, uint8_t fingerprint[SHA256_LEN],
    struct range_list *out)
{
	char path[PATH_MAX];
	struct buf file = {0};
	bool ok = fs_join(path, sizeof(path), s->dir, SUMMARY, NULL) == E_OK &&
		  fs_read(path, SUMMARY_MAX, &file, NULL) == E_OK &&
		  summary_decode(buf_span(&file), fingerprint, out);

	buf_free(&file);
	return ok;
}

static enum code remove_file(struct store *s, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), s->dir, SUMMARY, e);

	s->deltas = (struct deltas){0};
	if (rc != E_OK)
		return rc;
	if (unlink(path) == 0)
		return env_sync_dir(s->dir, e);
	return errno == ENOENT
		   ? E_OK
		   : err_set(e, E_IO, "removing %s: %s", path, strerror(errno));
}

/* The form that makes the next start check the free list. */
static enum code write_stamped(
    struct store *s, const struct range_list *l, struct err *e)
{
	uint8_t stamp[SHA256_LEN];
	enum code rc = deltas_begin(s, l, stamp, e);

	put_u32be(stamp + STAMP_LEN, s->unchecked_starts);
	return rc == E_OK ? write_file(s, stamp, l, e) : rc;
}

/* An error means that the old file is still there. */
static enum code replace_file(struct store *s, struct err *e)
{
	const struct range_list *l = ranges_known(s->state);
	struct err why = {0};

	if (l == NULL || store_state_bytes(s) <= s->full_check_max)
		return remove_file(s, e);
	if (write_stamped(s, l, &why) == E_OK)
		return E_OK;
	log_event(EV_summary_not_kept, "why=\"%s\"", why.text);
	return remove_file(s, e);
}

void summary_save(struct store *s)
{
	struct err why = {0};

	if (s->use_summary && replace_file(s, &why) != E_OK)
		log_event(EV_summary_not_kept, "why=\"%s\"", why.text);
}

void store_summary_checked(struct store *s)
{
	s->unchecked_starts = 0;
	summary_save(s);
}

void store_summary_discard(struct store *s)
{
	struct err why = {0};

	if (remove_file(s, &why) != E_OK)
		log_event(EV_summary_not_kept, "why=\"%s\"", why.text);
}

/* ---- Start ---- */

static bool open_env(struct store *s)
{
	return env_open(&s->state, s, STATE, ENV_STATE, s->state_flags, NULL) ==
	       E_OK;
}

static bool open_after_crash(struct store *s, const char *data,
    const uint8_t stamp[SHA256_LEN], struct range_list *l)
{
	struct page_set taken = {0};

	s->unchecked_starts = get_u32be(stamp + STAMP_LEN);
	if (s->unchecked_starts >= UNCHECKED_STARTS_MAX ||
	    pages_check_outline(data, &taken, NULL) != E_OK || !open_env(s)) {
		free((void *)taken.bits);
		return false;
	}
	s->state->taken = taken;
	return deltas_replay(s->state, stamp, l);
}

/* Whatever is wrong here, the full check follows, and reports it. */
static bool open_with_sums(struct store *s, struct range_list *l)
{
	uint8_t then[SHA256_LEN], now[SHA256_LEN];
	char data[PATH_MAX];
	struct stat st;

	if (fs_join(data, sizeof(data), s->dir, DATA, NULL) != E_OK ||
	    stat(data, &st) != 0 || (uint64_t)st.st_size <= s->full_check_max ||
	    !read_file(s, then, l) ||
	    pages_fingerprint(data, now, NULL) != E_OK)
		return false;
	return memcmp(then, now, SHA256_LEN) == 0
		   ? open_env(s)
		   : open_after_crash(s, data, then, l);
}

enum code summary_open_state(struct store *s, struct err *e)
{
	struct range_list l = {0};

	if (!s->use_summary)
		return E_OK;
	s->summarized = open_with_sums(s, &l);
	if (s->summarized) {
		ranges_adopt(s->state, &l);
		s->unchecked_starts++;
		return replace_file(s, e);
	}
	free(l.v);
	env_close(s->state);
	s->state = NULL;
	s->unchecked_starts = 0;
	return remove_file(s, e);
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
	char data[PATH_MAX];
	uint8_t fingerprint[SHA256_LEN];
	enum code rc;

	if (l == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "%s: the sums of its rows are not known", s->state->path);
	/* A fingerprint vouches for the free list.  After a crash, that has not
	 * been compared with the large values of the unchecked ranges. */
	if (s->state->taken.bits != NULL && ranges_unchecked(s->state) > 0) {
		s->unchecked_starts = 0;
		return write_stamped(s, l, e);
	}
	if ((rc = fs_join(data, sizeof(data), s->dir, DATA, e)) != E_OK ||
	    (rc = pages_fingerprint(data, fingerprint, e)) != E_OK)
		return rc;
	return write_file(s, fingerprint, l, e);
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
