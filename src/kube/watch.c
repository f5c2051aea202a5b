#include "kube/watch.h"

#include <stdio.h>
#include <string.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/url.h"

#define PAGE 500
#define LINE_MAX_BYTES (2U << 20) /* an object is smaller, by etcd's limit */
/* The API server ends a stream after this time.  Bookmarks are optional, so
 * only that end shows that a quiet stream was alive. */
#define WATCH_S 45
#define STREAM_MS (WATCH_S * 1000 + 10000)
#define BRIEF_MS 5000  /* a stream that ends sooner and empty did not work */
#define DEAD_MS 30000  /* of such streams, before the alarm */
#define QUIET_MAX 4    /* then a list shows whether nothing has changed */
#define LIST_MS 300000 /* for all pages; their tokens last no longer */
#define OUTAGE_MS 10000 /* shorter than any restore of etcd */

#define JSON "application/json"
#define META JSON ";g=meta.k8s.io;v=v1;as=PartialObjectMetadata"

const char *watch_name(const json_t *object, const char *field)
{
	const char *name = json_string_value(
	    json_object_get(json_object_get(object, "metadata"), field));

	if (name == NULL || name[0] == '\0' ||
	    strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.") !=
		strlen(name))
		return NULL;
	return name;
}

bool watch_next_page(const json_t *list, char out[WATCH_PAGE_MAX])
{
	const json_t *metadata = json_object_get(list, "metadata");
	const char *token =
	    json_string_value(json_object_get(metadata, "continue"));
	const json_t *items = json_object_get(list, "items");
	struct buf query = {0};
	bool fits;

	out[0] = '\0';
	if (!json_is_array(items) && !json_is_null(items))
		return false;
	for (size_t i = 0; i < json_array_size(items); i++)
		if (!json_is_object(
			json_object_get(json_array_get(items, i), "metadata")))
			return false;
	if (token == NULL || token[0] == '\0')
		return json_is_object(metadata);
	url_query_add(&query, "continue", span_str(token));
	fits = !query.failed && query.len < WATCH_PAGE_MAX;
	if (fits)
		snprintf(
		    out, WATCH_PAGE_MAX, "%.*s", SPAN_ARG(buf_span(&query)));
	buf_free(&query);
	return fits;
}

uint64_t watch_retry_at(uint64_t now_ms, unsigned failures)
{
	return now_ms + backoff_nth_ms(failures, 500, 32000);
}

static void failed(struct watch *w, const char *why)
{
	w->state = WATCH_IDLE;
	w->retry_ms = watch_retry_at(clock_mono_ms(), w->failures++);
	snprintf(w->why, sizeof(w->why), "%s", why);
}

static void keep_version(struct watch *w, const json_t *metadata)
{
	const char *v =
	    json_string_value(json_object_get(metadata, "resourceVersion"));

	if (v != NULL && strlen(v) < sizeof(w->version))
		snprintf(w->version, sizeof(w->version), "%s", v);
}

static bool ask(struct watch *w, const char *accept, const char *query,
    bool (*some)(void *, struct span),
    void (*done)(void *, const struct api_answer *))
{
	char path[2048];
	const struct api_request r = {.method = "GET",
	    .path = path,
	    .accept = accept,
	    .until_ms = some != NULL ? w->began_ms + STREAM_MS : 0,
	    .some = some,
	    .done = done,
	    .arg = w};

	int n = snprintf(path, sizeof(path), "%s?%s", w->path, query);

	if (w->select != NULL)
		snprintf(path + n, sizeof(path) - (size_t)n,
		    "&fieldSelector=%s%%3D%s", w->select, w->value);
	return api_ask(w->api, &r);
}

/* ---- Changes ---- */

static void forget_losses(struct watch *w)
{
	w->lost = 0;
	w->dead = false;
}

/* One line: {"type": ..., "object": ...}.  False: the answer is of no use any
 * more, and `version` says where to go on. */
static bool take_event(struct watch *w, struct span line)
{
	json_t *o = json_loadb((const char *)line.p, line.len, 0, NULL);
	const char *type = json_string_value(json_object_get(o, "type"));
	const json_t *object = json_object_get(o, "object");
	const json_t *metadata = json_object_get(object, "metadata");
	bool usable = type != NULL && strcmp(type, "ERROR") != 0 &&
		      json_is_object(metadata);

	if (usable) {
		w->heard = true;
		forget_losses(w);
		keep_version(w, metadata);
		if (strcmp(type, "BOOKMARK") != 0)
			w->seen(w->arg, object, strcmp(type, "DELETED") == 0);
	} else {
		/* Mostly 410: the changes from there on are forgotten. */
		w->version[0] = '\0';
	}
	json_decref(o);
	return usable;
}

static bool on_change(void *arg, struct span bytes)
{
	struct watch *w = arg;
	const uint8_t *end;

	w->failures = 0;
	w->why[0] = '\0';
	while (
	    bytes.len > 0 && (end = memchr(bytes.p, '\n', bytes.len)) != NULL) {
		size_t n = (size_t)(end - bytes.p);

		if (!buf_add(&w->line, bytes.p, n) ||
		    !take_event(w, buf_span(&w->line)))
			return false;
		buf_clear(&w->line);
		bytes = span_of(end + 1, bytes.len - n - 1);
	}
	return w->line.len + bytes.len <= LINE_MAX_BYTES &&
	       buf_add_span(&w->line, bytes);
}

/* A proxy may hold back a stream, drop its events or end it at once.  Lists
 * still pass, so they take its place. */
static void judge_stream(struct watch *w, int status, uint64_t now_ms)
{
	uint64_t lasted_ms = now_ms - w->began_ms;
	bool overdue = status == 0 && lasted_ms > STREAM_MS;

	w->quiet = w->heard ? 0 : w->quiet + 1;
	if (overdue || w->quiet == QUIET_MAX) {
		w->version[0] = '\0';
		w->quiet = 0;
	}
	if (!overdue && status < 500 && (w->heard || lasted_ms >= BRIEF_MS)) {
		forget_losses(w);
		return;
	}
	if (w->lost++ == 0)
		w->lost_ms = now_ms;
	w->dead = now_ms - w->lost_ms >= DEAD_MS;
}

static void on_watch_end(void *arg, const struct api_answer *a)
{
	struct watch *w = arg;

	buf_free(&w->line);
	if (a->status / 100 != 4) /* a refusal gives its own reason */
		judge_stream(w, a->status, clock_mono_ms());
	if (a->status == 200) { /* its time was over */
		w->state = WATCH_IDLE;
		w->retry_ms = 0;
	} else {
		failed(w, a->why);
	}
	if (a->status == 410)
		w->version[0] = '\0';
	if (w->lost > 2 && w->retry_ms < w->began_ms + BRIEF_MS)
		w->retry_ms = w->began_ms + BRIEF_MS;
}

static bool go_on(struct watch *w)
{
	char query[200];

	snprintf(query, sizeof(query),
	    "watch=1&allowWatchBookmarks=true&timeoutSeconds=%d&"
	    "resourceVersion=%s",
	    WATCH_S, w->version);
	return ask(w, w->whole ? JSON : META, query, on_change, on_watch_end);
}

/* ---- What there is ---- */

static bool list(struct watch *w);

static void on_part(void *arg, const struct api_answer *a)
{
	struct watch *w = arg;
	json_t *o = json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	const json_t *metadata = json_object_get(o, "metadata");
	const json_t *items = json_object_get(o, "items");

	w->unserved = a->status == 404;
	if (a->status != 200 || !watch_next_page(o, w->more)) {
		failed(w, a->status == 200
			      ? "the API server's response is not a list"
			      : a->why);
		json_decref(o);
		return;
	}
	for (size_t i = 0; i < json_array_size(items); i++)
		w->seen(w->arg, json_array_get(items, i), false);
	if (w->more[0] == '\0') {
		keep_version(w, metadata);
		w->state = WATCH_IDLE; /* and the changes from there on */
		w->retry_ms = 0;
		w->failures = 0;
		w->why[0] = '\0';
		w->complete = true;
		w->listed(w->arg);
	} else if (clock_mono_ms() > w->began_ms + LIST_MS) {
		failed(w, "the API server's list did not end in 5 minutes");
	} else if (!list(w)) {
		failed(w, api_why(w->api));
	}
	json_decref(o);
}

static bool list(struct watch *w)
{
	char query[sizeof(w->more) + 40];

	snprintf(query, sizeof(query), "limit=%d%s", PAGE, w->more);
	return ask(w, w->whole ? JSON : META "List", query, NULL, on_part);
}

/* After a restore of etcd, a watch would report none of what was undone. */
static void follow_outage(struct watch *w, uint64_t now_ms)
{
	if (api_is_up(w->api))
		w->up_ms = now_ms;
	else if (now_ms - w->up_ms >= OUTAGE_MS)
		w->version[0] = '\0';
}

void watch_tick(struct watch *w, uint64_t now_ms)
{
	follow_outage(w, now_ms);
	if (w->path == NULL)
		w->why[0] = '\0';
	if (w->path == NULL || !api_is_up(w->api))
		forget_losses(w);
	if (w->state != WATCH_IDLE || w->path == NULL || now_ms < w->retry_ms ||
	    !api_is_up(w->api))
		return;
	w->began_ms = now_ms;
	w->heard = false;
	if (w->version[0] != '\0') {
		if (go_on(w))
			w->state = WATCH_ON;
		return;
	}
	w->more[0] = '\0';
	w->begun(w->arg);
	if (list(w))
		w->state = WATCH_LISTING;
}

const char *watch_alarm(const struct watch *w)
{
	return w->why[0] == '\0' && w->dead ? WATCH_DEAD : w->why;
}

void watch_free(struct watch *w)
{
	buf_free(&w->line);
}
