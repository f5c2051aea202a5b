/* snapshot_save.c -- Downloads the log and the state into a snapshot file. */
#include "cli/recovery/snapshot_save.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "ca/tlog/tlog.h"
#include "cli/recovery/snapshot_file.h"
#include "cli/term/progress.h"
#include "cli/term/wait.h"
#include "json/json.h"

#define PAGE_FULL (1U << 20) /* bytes: there is more */
#define BEHIND_MS 5000       /* for a server that lacks the end yet */

struct saving {
	struct session *s;
	const char *path;
	char fresh[PATH_MAX];
	FILE *f;
	/* A majority signed it for this command: a server that shows an older
	 * one would keep from the file what was revoked since.  Index 0: it is
	 * not asked for yet. */
	struct ca_signed_head head;
	struct client_answer state; /* the head as JSON, LF, and rows */
	struct tlog_reader log;
	struct progress progress;
};

static enum code write_all(struct saving *w, struct span b, struct err *e)
{
	return fwrite(b.p, 1, b.len, w->f) == b.len
		   ? E_OK
		   : err_set(e, E_IO, "%s: %s", w->fresh, strerror(errno));
}

static enum code write_part(
    struct saving *w, uint64_t number, struct span b, struct err *e)
{
	uint8_t frame[SNAPSHOT_FRAME_LEN];
	enum code rc;

	put_u64be(frame, number);
	put_u32be(frame + 8, (uint32_t)b.len);
	rc = write_all(w, span_of(frame, sizeof(frame)), e);
	return rc == E_OK ? write_all(w, b, e) : rc;
}

/* What a server sent, as far as the head covers it, if there is one. */
static enum code take_page(struct saving *w, struct span page, struct err *e)
{
	struct reader r;
	enum code rc = E_OK;

	reader_init(&r, page);
	while (rc == E_OK && r.left > 0 &&
	       (w->head.head.index == 0 || w->log.index < w->head.head.index)) {
		uint64_t index = read_u64be(&r);
		struct span row = read_span(&r, read_u32be(&r));

		if (r.bad)
			return err_set(e, E_CORRUPT,
			    "a server sent a malformed log record");
		rc = tlog_read(&w->log, index, row, e);
		if (rc == E_OK)
			rc = write_part(w, index, row, e);
	}
	return rc;
}

static enum code get(struct saving *w, const char *path,
    struct client_answer *answer, struct err *e)
{
	const struct client_request r = {.method = "GET", .path = path};

	return session_why(w->s, session_call(w->s, &r, answer, e), e);
}

/* The next records; *bytes: so many came. */
static enum code fetch_page(
    struct saving *w, size_t *bytes, char server[300], struct err *e)
{
	struct client_answer answer = {0};
	char path[60];
	enum code rc;

	snprintf(path, sizeof(path), "/v1/log?after=%llu",
	    (unsigned long long)w->log.index);
	rc = get(w, path, &answer, e);
	if (rc == E_OK)
		rc = take_page(w, buf_span(&answer.body), e);
	*bytes = answer.body.len;
	memcpy(server, answer.server, sizeof(answer.server));
	client_answer_free(&answer);
	progress_show(&w->progress, w->log.leaves);
	return rc;
}

static struct span head_text(const struct saving *w)
{
	struct span all = buf_span(&w->state.body);
	const uint8_t *end = memchr(all.p, '\n', all.len);

	return span_of(all.p, end == NULL ? all.len : (size_t)(end - all.p));
}

static struct span state_rows(const struct saving *w)
{
	size_t at = head_text(w).len + 1;

	return at > w->state.body.len
		   ? SPAN_EMPTY
		   : span_of(w->state.body.p + at, w->state.body.len - at);
}

/* A state says which records were pruned, and servers go on pruning: so all but
 * the newest come before it. */
static enum code fetch_state(struct saving *w, struct err *e)
{
	uint64_t number = random_u64() | 1; /* 0 is none */
	char path[60], server[300];
	json_auto_t *o = NULL;
	size_t bytes;
	enum code rc;

	do
		rc = fetch_page(w, &bytes, server, e);
	while (rc == E_OK && bytes > PAGE_FULL);
	snprintf(path, sizeof(path), "/v1/state?number=%llu",
	    (unsigned long long)number);
	if (rc == E_OK)
		rc = get(w, path, &w->state, e);
	if (rc == E_OK) {
		struct span text = head_text(w);

		o = json_loadb((const char *)text.p, text.len, 0, NULL);
		rc = session_check_mark(w->s, o, number, w->state.server, e);
	}
	return rc == E_OK ? json_signed_head_take(o, &w->head, e) : rc;
}

/* Another server than the one that gave the head may be behind. */
static enum code fetch_more(struct saving *w, struct err *e)
{
	uint64_t had = w->log.index;
	char server[300];
	size_t bytes;

	WAIT_LOOP(behind, .what = "a node to catch up", .limit_ms = BEHIND_MS) {
		enum code rc = fetch_page(w, &bytes, server, e);

		if (rc != E_OK || w->log.index != had)
			return rc;
	}
	return err_set_kind(e, E_UNAVAILABLE, ERR_OFFERS_SERVER,
	    "%s has the log only up to entry %llu: try another node (--server)",
	    server, (unsigned long long)had);
}

static enum code fetch_rest(struct saving *w, struct err *e)
{
	enum code rc = E_OK;

	while (rc == E_OK && w->log.index < w->head.head.index)
		rc = fetch_more(w, e);
	return rc;
}

/* All that is written is what the majority signed. */
static enum code check(struct saving *w, struct err *e)
{
	const struct ca_view *v;
	struct err why = {0};
	enum code rc = session_seen(w->s, &v, e);

	if (rc != E_OK)
		return rc;
	rc = ca_state_check(state_rows(w), &w->log, &w->head.head,
	    v->genesis_ms, pki_ca_crypto(), &why);
	return rc == E_OK || rc == E_NOMEM
		   ? rc
		   : err_set(e, E_DENIED,
			 "the downloaded log does not match the tree head that "
			 "a majority signed (%s): a node is compromised or "
			 "its disk is corrupt; run `quorate head --all`",
			 why.text);
}

static enum code write_end(struct saving *w, struct err *e)
{
	enum code rc = write_part(w, SNAPSHOT_STATE, state_rows(w), e);

	if (rc == E_OK)
		rc = write_part(w, 0, head_text(w), e);
	if (rc == E_OK && (fflush(w->f) != 0 || fsync(fileno(w->f)) != 0))
		rc = err_set(e, E_IO, "%s: %s", w->fresh, strerror(errno));
	return rc;
}

static enum code open_fresh(struct saving *w, struct err *e)
{
	enum code rc = fs_find(w->path, e);
	int fd;

	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	if (rc == E_OK)
		return err_set(e, E_EXISTS,
		    "%s already exists: give another file name", w->path);
	snprintf(w->fresh, sizeof(w->fresh),
	    "%.4000s" SNAPSHOT_PARTIAL "XXXXXX", w->path);
	fd = mkstemp(w->fresh);
	w->f = fd < 0 ? NULL : fdopen(fd, "wb");
	if (w->f != NULL)
		return write_all(w, span_str(SNAPSHOT_MAGIC), e);
	if (fd >= 0)
		close(fd);
	return err_set(e, E_IO, "%s: %s", w->fresh, strerror(errno));
}

static enum code save(const struct cli_args *a, struct saving *w, struct err *e)
{
	enum code rc = open_fresh(w, e);

	progress_begin(&w->progress, a);
	if (rc == E_OK)
		rc = fetch_state(w, e);
	if (rc == E_OK)
		rc = fetch_rest(w, e);
	progress_end(&w->progress);
	if (rc == E_OK)
		rc = check(w, e);
	if (rc == E_OK)
		rc = write_end(w, e);
	client_answer_free(&w->state);
	if (w->f != NULL && fclose(w->f) != 0 && rc == E_OK)
		rc = err_set(e, E_IO, "%s: %s", w->fresh, strerror(errno));
	if (rc == E_OK && rename(w->fresh, w->path) != 0)
		rc = err_set(e, E_IO, "%s: %s", w->path, strerror(errno));
	if (rc == E_OK)
		rc = fs_sync_parent(w->path, e);
	else if (w->f != NULL)
		unlink(w->fresh);
	return rc;
}

enum code snapshot_save(const struct cli_args *a, struct session *s,
    const char *path, struct ca_head *saved, struct err *e)
{
	struct saving w = {.s = s, .path = path};
	enum code rc = save(a, &w, e);

	*saved = w.head.head;
	return rc;
}
