#include "kube/watch.h"

#include <stdio.h>
#include <string.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/url.h"

#define PAGE 500
#define LINE_MAX_BYTES (2U << 20) /* an object is smaller, by etcd's limit */
#define WATCH_S 300 /* then the API server ends the answer, and all is well */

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
	struct buf query = {0};
	bool fits;

	out[0] = '\0';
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

static void on_watch_end(void *arg, const struct api_answer *a)
{
	struct watch *w = arg;

	buf_free(&w->line);
	if (a->status == 200) { /* its time was over */
		w->state = WATCH_IDLE;
		w->retry_ms = 0;
		return;
	}
	if (a->status == 410)
		w->version[0] = '\0';
	failed(w, a->why);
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

void watch_tick(struct watch *w, uint64_t now_ms)
{
	if (w->path == NULL)
		w->why[0] = '\0';
	if (w->state != WATCH_IDLE || w->path == NULL || now_ms < w->retry_ms ||
	    !api_is_up(w->api))
		return;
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

void watch_free(struct watch *w)
{
	buf_free(&w->line);
}
