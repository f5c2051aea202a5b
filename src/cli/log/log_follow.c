/* quorate log follow.  A thread asks each node, for what is logged behind the
 * one cursor and for that node's own events.  Whoever has the next entries
 * first is printed: so a node that hangs, is cut off or keeps silent holds
 * nothing up. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "audit/audit.h"
#include "base/clock.h"
#include "base/thread.h"
#include "cli/answers/audit_page.h"
#include "cli/change/everywhere.h"
#include "cli/log/log_proof.h"
#include "cli/term/output.h"
#include "cli/session/session.h"

#define LOOK_MS 200
#define MEMBERS_MS 3000 /* then it looks who has come or gone */
#define BEHIND_MS 3000  /* so long a node may lack what was printed */

struct source {
	struct following *f;
	char server[300];
	struct client *client; /* NULL: this place is free */
	pthread_t thread;
	platform_semaphore wake;
	atomic_bool stop;
	bool wanted;
	bool begun; /* own says from where */
	struct audit_own_cursor own;
	uint64_t level_ms; /* when it last had all that was printed */
	bool behind; /* for too long: a quorum is to confirm how long its log is
		      */
	bool troubled; /* that was said */
	bool refuses;  /* this operator, or that cursor; under the lock */
};

struct following {
	struct cli_args *a;
	struct session *s;
	bool once;
	uint64_t met; /* the members as of this index */
	platform_semaphore wake;
	struct source sources[SESSION_SERVERS_MAX];
	pthread_mutex_t lock; /* of the output, and all below */
	bool begun;           /* at says from where */
	struct audit_cursor at;
	char told_by[300]; /* who moved that last */
	size_t running, refusing;
	bool reached;   /* the end of some node's log */
	struct err end; /* why it cannot go on; E_OK: it can */
};

/* ---- What is printed; under the lock ---- */

static void print_words(FILE *f, const struct page_event *event)
{
	bool logged = event->logged.yes;
	char begin[120];

	snprintf(begin, sizeof(begin), "%-24.24s  %s %-6llu %-19.40s  ",
	    event->time, logged ? "log " : "node",
	    (unsigned long long)(logged ? event->index : event->node),
	    event->type);
	output_text(f, begin);
	output_text(f, event->message);
	fputc('\n', f);
}

static void print(
    struct following *f, const struct page_event *events, size_t n)
{
	CLEANUP(buf_free) struct buf line = {0};

	for (size_t i = 0; i < n && f->end.code == E_OK; i++) {
		buf_clear(&line);
		if (f->a->form != FORM_JSON)
			print_words(f->a->out, &events[i]);
		else if (audit_line(&line, events[i].json, &f->end) == E_OK)
			fwrite(line.p, 1, line.len, f->a->out);
		/* Line by line: a signal is how it ends. */
		if (fflush(f->a->out) != 0 || ferror(f->a->out))
			err_set(&f->end, E_IO, "cannot write the output: %s",
			    strerror(errno));
	}
}

static void end(struct following *f, enum code rc, const struct err *why)
{
	if (rc == E_CONFLICT)
		err_set(&f->end, rc,
		    "%s: either the log was restored from a backup, or the "
		    "position from %s is wrong (check with quorate log "
		    "compare); --after 0 replays the log, and unchanged "
		    "events keep their IDs",
		    why->text, f->told_by);
	else
		err_copy(&f->end, rc, why);
}

static void judge(struct source *from, enum code rc, const struct err *why)
{
	struct following *f = from->f;
	bool refuses = rc == E_UNAUTH || rc == E_DENIED || rc == E_CONFLICT;

	f->refusing = f->refusing - from->refuses + refuses;
	from->refuses = refuses;
	if (refuses && f->refusing > f->running / 2 && !f->once)
		end(f, rc, why);
	else if (rc != E_OK && !from->troubled)
		output_error(f->a->err, why->text);
	else if (rc == E_OK && from->troubled)
		fprintf(f->a->err, "Following %s again.\n", from->server);
	from->troubled = rc != E_OK;
}

/* ---- One node, on its thread ---- */

/* Leaves are numbered without gaps. */
static bool leads_to(struct audit_cursor at, const struct audit_page *page)
{
	for (size_t i = 0; i < page->logged_n; i++) {
		const struct page_event *event = &page->logged[i];

		if (event->index <= at.index ||
		    (event->leaf != at.leaves &&
			(at.leaves != 0 || at.index == 0)))
			return false;
		at.index = event->index;
		at.leaves = event->leaf + event->leaves;
	}
	return at.index == page->after.index && at.leaves == page->after.leaves;
}

static bool are_own(const struct page_event *events, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!events[i].logged.no || !events[i].from_node)
			return false;
	return true;
}

/* Else one node could send the cursor beyond the log, and nothing would come.
 */
static enum code check_length(
    struct source *from, uint64_t asked, uint64_t applied, struct err *e)
{
	bool confirmed = from->behind;

	if (applied >= asked)
		from->level_ms = clock_mono_ms();
	from->behind = clock_mono_ms() - from->level_ms >= BEHIND_MS;
	return !from->behind
		   ? E_OK
		   : err_set(e, confirmed ? E_CONFLICT : E_STALE,
			 "%s: its log ends at index %llu, before %llu",
			 from->server, (unsigned long long)applied,
			 (unsigned long long)asked);
}

/* Under the lock.  asked: behind which index; *more: it has more already. */
static enum code take(struct source *from, uint64_t asked,
    const struct audit_page *page, bool *more, struct err *e)
{
	struct following *f = from->f;
	const struct audit_cursor next = page->after;
	uint64_t applied = page->applied;
	bool is_next = f->begun && asked == f->at.index && page->logged_n > 0;

	if (!page->has_after || (is_next && !leads_to(f->at, page)))
		return err_set(e, E_INVAL,
		    "%s omitted log entries from its answer", from->server);
	if (!are_own(page->own, page->own_n))
		return err_set(e, E_INVAL,
		    "%s presented its local events as logged events",
		    from->server);
	if (is_next)
		print(f, page->logged, page->logged_n);
	if (is_next || !f->begun ||
	    (next.index == f->at.index && f->at.leaves == 0 &&
		next.leaves != 0)) {
		f->at = next;
		memcpy(f->told_by, from->server, sizeof(f->told_by));
	}
	print(f, page->own, page->own_n);
	from->own = page->own_after;
	f->begun = true;
	*more = (page->logged_n > 0 && applied > f->at.index) ||
		from->own.seq < page->noted;
	f->reached |= applied >= asked && !*more;
	return check_length(from, asked, applied, e);
}

/* True: it has more. */
static bool ask(struct source *from)
{
	struct following *f = from->f;
	char path[300], after[AUDIT_CURSOR_MAX] = "", own[60] = "";
	struct err why = {0};
	bool more = false;
	uint64_t asked;
	json_auto_t *o = NULL;
	CLEANUP(audit_page_free) struct audit_page page = {0};
	enum code rc;

	pthread_mutex_lock(&f->lock);
	asked = f->at.index;
	if (f->begun)
		audit_cursor_text(&f->at, after);
	pthread_mutex_unlock(&f->lock);
	if (from->begun)
		snprintf(own, sizeof(own), "&boot=%llu&seq=%llu",
		    (unsigned long long)from->own.boot,
		    (unsigned long long)from->own.seq);
	snprintf(path, sizeof(path), "/v1/audit?%s%s%s%s",
	    after[0] != '\0' ? "after=" : "fresh=1", after, own,
	    from->behind ? "&consistency=linearizable"
	    : f->once    ? "&fresh=1"
			 : "");
	rc = client_get_json_at(from->client, 0, path, &o, &why);
	if (rc == E_OK)
		rc = audit_page_read(&page, o, &why);
	pthread_mutex_lock(&f->lock);
	if (rc == E_OK)
		rc = take(from, asked, &page, &more, &why);
	else /* without a quorum it has events of its own */
		from->behind = false;
	from->begun = true; /* if it was away: with all that it has */
	if (!atomic_load(&from->stop))
		judge(from, rc, &why);
	if (f->end.code != E_OK)
		platform_semaphore_post(&f->wake);
	pthread_mutex_unlock(&f->lock);
	return more;
}

static void *source_main(void *arg)
{
	struct source *from = arg;
	struct following *f = from->f;

	while (!atomic_load(&from->stop)) {
		if (ask(from))
			continue;
		if (f->once)
			break;
		thread_pause(&from->wake, LOOK_MS);
	}
	pthread_mutex_lock(&f->lock);
	f->running--;
	f->refusing -= from->refuses;
	pthread_mutex_unlock(&f->lock);
	platform_semaphore_post(&f->wake);
	return NULL;
}

/* ---- Which nodes ---- */

/* Under the lock. */
static enum code want(struct following *f, const char *server, struct err *e)
{
	struct source *from = NULL;
	enum code rc;

	for (size_t i = 0; i < SESSION_SERVERS_MAX; i++) {
		if (f->sources[i].client == NULL) {
			from = &f->sources[i];
		} else if (strcmp(f->sources[i].server, server) == 0) {
			f->sources[i].wanted = true;
			return E_OK;
		}
	}
	if (from == NULL)
		return err_set(e, E_EXHAUSTED, "there are too many nodes");
	*from = (struct source){.f = f,
	    .wanted = true,
	    .begun = f->begun,
	    .level_ms = clock_mono_ms()};
	snprintf(from->server, sizeof(from->server), "%s", server);
	if ((rc = session_client(f->s, &server, 1, 0, &from->client, e)) !=
	    E_OK)
		return rc;
	client_in_background(from->client, &from->stop);
	platform_semaphore_init(&from->wake);
	if ((rc = thread_start(&from->thread, source_main, from, e)) == E_OK) {
		f->running++;
	} else {
		client_close(from->client);
		from->client = NULL;
	}
	return rc;
}

/* Those that were not wanted since the last time. */
static void drop_others(struct following *f)
{
	for (size_t i = 0; i < SESSION_SERVERS_MAX; i++) {
		struct source *from = &f->sources[i];

		if (from->client != NULL && !from->wanted) {
			atomic_store(&from->stop, true);
			platform_semaphore_post(&from->wake);
			pthread_join(from->thread, NULL);
			platform_semaphore_destroy(&from->wake);
			client_close(from->client);
			from->client = NULL;
		}
		from->wanted = false;
	}
}

/* There may be another node at that address, whose key its client does not
 * know. */
static void drop_troubled(struct following *f)
{
	pthread_mutex_lock(&f->lock);
	for (size_t i = 0; i < SESSION_SERVERS_MAX; i++)
		f->sources[i].wanted = !f->sources[i].troubled;
	pthread_mutex_unlock(&f->lock);
	drop_others(f);
}

/* In time all nodes that the folder names are replaced, and its root too. */
static enum code meet_members(struct following *f, struct err *e)
{
	struct session *s = f->s;
	const struct ca_view *v;
	struct client *all;
	enum code rc = session_known(s, &v, e);

	if (rc != E_OK || v->trust_index == f->met)
		return rc;
	session_know_keys(s, v);
	rc = cli_value(f->a, "--server") == NULL
		 ? everywhere_client(s, v, &all, e)
		 : session_client(s, (const char *const *)s->servers,
		       s->servers_n, 0, &all, e);
	if (rc != E_OK)
		return rc;
	client_close(s->client);
	s->client = all;
	f->met = v->trust_index;
	drop_troubled(f);
	return E_OK;
}

/* Those that were named, or all that there are. */
static enum code want_all(struct following *f, struct err *e)
{
	enum code rc = meet_members(f, e);

	if (rc != E_OK)
		return rc;
	pthread_mutex_lock(&f->lock);
	for (size_t i = 0; rc == E_OK && i < client_servers(f->s->client); i++)
		rc = want(f, client_server_name(f->s->client, i), e);
	pthread_mutex_unlock(&f->lock);
	drop_others(f);
	return rc;
}

static bool goes_on(struct following *f)
{
	bool on;

	thread_pause(&f->wake, MEMBERS_MS);
	pthread_mutex_lock(&f->lock);
	on = f->end.code == E_OK && f->running > 0;
	pthread_mutex_unlock(&f->lock);
	return on;
}

static enum code follow(struct following *f, struct err *e)
{
	struct err ignored; /* then it stays with those that it has */
	enum code rc = want_all(f, e);

	while (rc == E_OK && goes_on(f))
		if (!f->once)
			(void)want_all(f, &ignored);
	drop_others(f);
	if (rc != E_OK)
		return rc;
	if (f->end.code != E_OK)
		return err_copy(e, f->end.code, &f->end);
	return f->reached
		   ? E_OK
		   : err_set(e, E_NOTFOUND,
			 "no node returned the log from index %llu to its "
			 "end",
			 (unsigned long long)f->at.index);
}

enum code run_log_follow(struct cli_args *a, struct err *e)
{
	const char *after = cli_value(a, "--after");
	struct following f = {.a = a,
	    .once = cli_flag(a, "--once"),
	    .begun = after != NULL,
	    .told_by = "--after",
	    .lock = PTHREAD_MUTEX_INITIALIZER};
	enum code rc;

	if (f.once && after == NULL)
		return cli_usage(e,
		    "--once needs --after; use --after 0 for the start "
		    "of the log");
	if (after != NULL && !audit_cursor_read(span_str(after), &f.at))
		return cli_usage(
		    e, "--after takes a logged event's id, or a log index");
	if ((rc = session_open(&f.s, a, SESSION_OPERATOR, e)) != E_OK)
		return rc;
	platform_semaphore_init(&f.wake);
	rc = follow(&f, e);
	platform_semaphore_destroy(&f.wake);
	return rc;
}
