/* sinks.c -- audit.file and audit.url (docs/internals/adr/0049).
 * A cursor moves once its sink has taken the events, and is written down later:
 * after a crash some come again, and none of the log is missing. */
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/raft/reads.h"

#include <stdlib.h>

#include "audit/audit.h"
#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "ca/tlog/tlog.h"

#define LOOK_MS 100
#define RETRY_MS 1000
#define KEEP_MS 1000
#define ANSWER_MS 10000
#define BACKLOG_MS 60000 /* a longer one counts as a failure */
#define FILE_BATCH 500

struct sink {
	const char *name, *cursor_file;
	enum code (*deliver)(struct sink *s, const json_t *events,
	    struct buf *text, struct err *e);
	enum metric failing;
	size_t batch;
	struct node *n;
	struct errand *errand;
	struct post *post;
	struct audit_cursor at;
	struct audit_own_cursor own;
	bool own_first;
	bool more; /* events may follow those that were gathered last */
	uint64_t drained_ms; /* when it last had every event; clock_boot_ms */
	char kept_in[PATH_MAX];
	uint64_t kept_index, kept_ms;
};

/* ---- Where to ---- */

static enum code to_file(
    struct sink *s, const json_t *events, struct buf *text, struct err *e)
{
	const struct config *c = &s->n->datadir.config;
	const struct audit_file f = {
	    c->audit_file, c->audit_file_size, (unsigned)c->audit_files_kept};
	enum code rc = E_OK;

	for (size_t i = 0; i < json_array_size(events) && rc == E_OK; i++)
		rc = audit_line(text, json_array_get(events, i), e);
	return rc == E_OK ? audit_file_add(&f, buf_span(text), e) : rc;
}

static enum code open_url(struct sink *s, struct err *e)
{
	struct post_options o = {.answer_ms = ANSWER_MS,
	    .give_up = &s->errand->late,
	    .authorization = (const char *)s->n->outside.authorization.p};
	enum code rc =
	    url_parse(span_str(s->n->datadir.config.audit_url), &o.url, e);

	return rc == E_OK ? outside_open(s->n, &s->post, &o, e) : rc;
}

static const char *advice(int status)
{
	switch (status) {
	case 401:
	case 403: return "; check audit.authorization_file";
	case 413: return "; lower audit.batch";
	case 400:
	case 415:
		return "; if the receiver does not accept batches, set "
		       "audit.batch to 1";
	default: return "";
	}
}

/* CloudEvents, HTTP protocol binding, §3.2 and §3.3. */
static enum code to_url(
    struct sink *s, const json_t *events, struct buf *text, struct err *e)
{
	bool one = s->batch == 1;
	struct post_answer a;
	enum code rc = s->post == NULL ? open_url(s, e) : E_OK;

	if (rc == E_OK)
		rc = audit_line(
		    text, one ? json_array_get(events, 0) : events, e);
	if (rc == E_OK)
		rc = post_send(s->post,
		    one ? "application/cloudevents+json"
			: "application/cloudevents-batch+json",
		    buf_span(text), &a, e);
	if (rc == E_OK && a.status / 100 != 2)
		rc =
		    err_set(e, E_UNAVAILABLE, "the receiver returned HTTP %d%s",
			a.status, advice(a.status));
	return rc;
}

/* ---- What is next ---- */

static void begin_anew(struct sink *s, const char *why)
{
	log_event(EV_audit_begins_anew, "sink=%s why=\"%s\"", s->name, why);
	s->at = (struct audit_cursor){0};
}

static enum code gather(struct sink *s, json_t *events, struct audit_cursor *at,
    struct audit_own_cursor *own, struct err *e)
{
	struct ca_logged next;
	struct ca_view *v;
	struct ca *ca;
	void *token;
	enum code rc = reads_begin(s->n, 0, &ca, &token, e);

	if (rc != E_OK)
		return rc;
	v = node_view(s->n);
	/* A flood of neither holds the other up; but the log outlives a stop.
	 */
	s->own_first = !s->own_first || atomic_load(&s->errand->stop);
	if (v != NULL && s->own_first)
		rc = audit_own(events, s->batch, v, s->n->id, own, e);
	if (v != NULL && rc == E_OK)
		rc = audit_logged(events, s->batch, ca, v, at, e);
	if (v != NULL && rc == E_OK)
		rc = audit_own(events, s->batch, v, s->n->id, own, e);
	s->more = v != NULL &&
		  (json_array_size(events) == s->batch ||
		      ca_logged_next(ca, at->index, &next, NULL) == E_OK);
	ca_view_unref(v);
	reads_end(s->n, token);
	if (rc == E_STALE || rc == E_CONFLICT)
		begin_anew(s, e->text);
	return rc;
}

static enum code keep(struct sink *s, struct err *e)
{
	char text[AUDIT_CURSOR_MAX];
	enum code rc;

	if (s->at.index == s->kept_index ||
	    (clock_mono_ms() - s->kept_ms < KEEP_MS &&
		!atomic_load(&s->errand->stop)))
		return E_OK;
	rc = fs_write(
	    s->kept_in, span_str(audit_cursor_text(&s->at, text)), 0600, e);
	if (rc == E_OK) {
		s->kept_index = s->at.index;
		s->kept_ms = clock_mono_ms();
	}
	return rc;
}

/* A sink that throttles may take events too often for its failures to raise the
 * alarm, and still fall behind. */
static enum code check_pace(struct sink *s, struct err *e)
{
	uint64_t now_ms = clock_boot_ms();

	if (!s->more)
		s->drained_ms = now_ms;
	if (now_ms - s->drained_ms < BACKLOG_MS ||
	    atomic_load(&s->errand->stop))
		return E_OK;
	return err_set(e, E_EXHAUSTED,
	    "it accepts them too slowly, and has been behind for %llu s",
	    (unsigned long long)((now_ms - s->drained_ms) / 1000));
}

static enum code pass_on(void *arg, unsigned *pause_ms, struct err *e)
{
	struct sink *s = arg;
	struct audit_cursor at = s->at;
	struct audit_own_cursor own = s->own;
	json_t *events = json_array();
	struct buf text = {0};
	enum code rc = gather(s, events, &at, &own, e);

	if (rc == E_OK && json_array_size(events) > 0)
		rc = s->deliver(s, events, &text, e);
	json_decref(events);
	buf_free(&text);
	*pause_ms = rc != E_OK ? RETRY_MS : s->more ? 0 : LOOK_MS;
	if (rc == E_OK) {
		s->at = at;
		s->own = own;
		rc = check_pace(s, e);
	}
	if (rc != E_OK) {
		(void)keep(s, NULL);
		return err_wrap(e, rc,
		    "%s has the log up to index %llu, and later events are "
		    "pending",
		    s->name, (unsigned long long)s->at.index);
	}
	return keep(s, e);
}

/* ---- Life ---- */

static enum code start(
    struct node *n, size_t which, size_t batch, struct err *e)
{
	struct sink *s = &n->outside.sinks[which];
	struct buf text = {0};
	enum code rc =
	    fs_join(s->kept_in, sizeof(s->kept_in), n->dir, s->cursor_file, e);

	if (rc != E_OK)
		return rc;
	rc = fs_read(s->kept_in, AUDIT_CURSOR_MAX, &text, NULL);
	if (text.len > 0 && text.p[text.len - 1] == '\n')
		text.len--; /* an operator wrote it */
	if (rc != E_NOTFOUND &&
	    (rc != E_OK || !audit_cursor_read(buf_span(&text), &s->at)))
		begin_anew(s, "its cursor cannot be read");
	buf_free(&text);
	s->kept_index = s->at.index;
	s->drained_ms = clock_boot_ms();
	s->n = n;
	s->batch = batch;
	s->errand = &n->outside.errands[which];
	*s->errand =
	    (struct errand){.run = pass_on, .arg = s, .failing = s->failing};
	return errand_start(s->errand, e);
}

enum code sinks_start(struct node *n, struct err *e)
{
	const struct config *c = &n->datadir.config;
	struct sink *both = n->outside.sinks = calloc(2, sizeof(*both));
	enum code rc = E_OK;

	if (both == NULL)
		return err_nomem(e);
	both[OUTSIDE_FILE] = (struct sink){.name = "audit.file",
	    .cursor_file = DATADIR_AUDIT_FILE,
	    .deliver = to_file,
	    .failing = M_audit_file_failing};
	both[OUTSIDE_URL] = (struct sink){.name = "audit.url",
	    .cursor_file = DATADIR_AUDIT_URL,
	    .deliver = to_url,
	    .failing = M_audit_url_failing};
	if (c->audit_file[0] != '\0')
		rc = start(n, OUTSIDE_FILE, FILE_BATCH, e);
	if (rc == E_OK && c->audit_url[0] != '\0')
		rc = start(n, OUTSIDE_URL, c->audit_batch, e);
	return rc;
}

void sinks_free(struct sink *both)
{
	for (size_t i = 0; both != NULL && i < 2; i++) {
		uint64_t left = audit_own_end().seq - both[i].own.seq;

		if (both[i].n != NULL && left > 0)
			log_event(EV_audit_events_lost, "sink=%s count=%llu",
			    both[i].name, (unsigned long long)left);
		post_close(both[i].post);
	}
	free(both);
}
