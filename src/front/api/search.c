/* search.c -- GET /v1/certs?cursor=: the search among issued and imported
 * certificates, each answer within a time budget (ADR 82). */
#include "front/api/search.h"

#include "base/clock.h"
#include "base/values.h"
#include "base/when.h"
#include "front/api/converted.h"
#include "front/api/search_index.h"

/* With the time to write a full page, an answer stays under 200 ms. */
#define BUDGET_MS 130
#define NAME_MAX_LEN CA_URI_MAX

/* ---- The query ---- */

struct span query_span(const struct exchange *x, const char *name)
{
	const char *v = exchange_query(x, name);

	return v == NULL ? SPAN_EMPTY : span_str(v);
}

/* A form sends its empty fields too. */
static enum code query_time(
    const struct exchange *x, const char *name, uint64_t *out_ms, struct err *e)
{
	return query_span(x, name).len == 0
		   ? E_OK
		   : query_u64(x, name, UINT64_MAX, out_ms, e);
}

static enum code query_expiry(
    const struct exchange *x, struct search *q, struct err *e)
{
	uint64_t after_ms = 0, before_ms = UINT64_MAX;
	enum code rc = query_time(x, "expires_after_ms", &after_ms, e);

	if (rc == E_OK)
		rc = query_time(x, "expires_before_ms", &before_ms, e);
	q->expires_after_s = after_ms / 1000;
	q->expires_before_s = before_ms < 1000 ? 1 : before_ms / 1000;
	return rc;
}

/* The same filters as a person writes them. */
static enum code query_typed(
    const struct exchange *x, struct search *q, struct err *e)
{
	struct span since = query_span(x, "since"),
		    until = query_span(x, "until");
	struct span within = query_span(x, "expiring");
	uint64_t now_ms = clock_unix_ms(), within_ms;
	enum code rc = E_OK;

	if (since.len > 0)
		rc = when_since(since, now_ms, &q->select.since_ms, NULL, e);
	if (rc == E_OK && until.len > 0)
		rc = when_until(until, now_ms, &q->until_ms, NULL, e);
	if (rc != E_OK || within.len == 0)
		return rc;
	if (!duration_read(within, &within_ms))
		return err_set(e, E_INVAL,
		    "expiring must be a duration, such as 1h30m or 7d");
	q->expires_after_s = q->now_s;
	q->expires_before_s = q->now_s + within_ms / 1000;
	return E_OK;
}

enum code query_search(
    const struct exchange *x, struct search *out, struct err *e)
{
	struct span state = query_span(x, "state");
	enum code rc;

	*out = (struct search){.select = {.ns = query_span(x, "namespace"),
				   .cluster = query_span(x, "cluster"),
				   .profile = query_span(x, "profile")},
	    .identity = query_span(x, "identity"),
	    .account = query_span(x, "account"),
	    .pod = query_span(x, "pod"),
	    .machine = query_span(x, "machine"),
	    .name = query_span(x, "name"),
	    .source = query_span(x, "source"),
	    .now_s = clock_unix_ms() / 1000};
	if (state.len > 0 && !cert_state_read(state, &out->state))
		return err_set(
		    e, E_INVAL, "state must be valid, expired or revoked");
	if (out->name.len > NAME_MAX_LEN)
		return err_set(e, E_INVAL, "name must have at most %d bytes",
		    NAME_MAX_LEN);
	if ((rc = query_time(x, "since_ms", &out->select.since_ms, e)) !=
		E_OK ||
	    (rc = query_time(x, "until_ms", &out->until_ms, e)) != E_OK)
		return rc;
	rc = query_expiry(x, out, e);
	return rc == E_OK ? query_typed(x, out, e) : rc;
}

enum code query_page(
    const struct exchange *x, uint64_t *cursor, uint64_t *limit, struct err *e)
{
	struct span text = query_span(x, "cursor");
	enum code rc;

	*limit = LIST_LIMIT_DEFAULT;
	if (text.len > 0 && !span_eq_str(text, "start") &&
	    !decimal_read(text, cursor))
		return err_set(e, E_INVAL,
		    "cursor must be start, or the cursor of an earlier answer");
	rc = query_u64(x, "limit", LIST_LIMIT_MAX, limit, e);
	return rc == E_OK && *limit == 0
		   ? err_set(e, E_INVAL, "limit must be at least 1")
		   : rc;
}

/* ---- The answer ---- */

json_t *json_cursor(uint64_t cursor)
{
	return json_sprintf("%llu", (unsigned long long)cursor);
}

static json_t *text_taken(struct buf *text)
{
	json_t *out = text->failed ? NULL : json_span(buf_span(text));

	buf_free(text);
	return out;
}

enum code list_finish(struct exchange *x, json_t *o, const char *name,
    json_t *rows, const struct csv_column *columns, struct err *e)
{
	struct buf text = {0};

	if (exchange_query(x, "csv") == NULL) {
		json_set(o, name, rows);
		return json_finish(x, o, e);
	}
	csv_add_header(&text, columns);
	json_set(o, "csv_header", text_taken(&text));
	for (size_t i = 0; i < json_array_size(rows); i++)
		csv_add_row(&text, json_array_get(rows, i), columns);
	json_set(o, "csv", text_taken(&text));
	json_set(o, "count", json_u64(json_array_size(rows)));
	json_decref(rows);
	return json_finish(x, o, e);
}

/* ---- The search ---- */

struct searching {
	struct search_walk walk;
	uint64_t limit, stop_ms;
	json_t *certs;
};

static enum code add_found(struct searching *s, json_t *cert, struct err *e)
{
	if (json_failed(cert)) {
		json_decref(cert);
		return err_nomem(e);
	}
	if (json_array_append_new(s->certs, cert) != 0)
		return err_nomem(e);
	return json_array_size(s->certs) < s->limit ? E_OK : E_EXHAUSTED;
}

static enum code found_issued(void *arg, const struct ca_record *record,
    const struct ca_issue *i, const struct issued_status *status, struct err *e)
{
	struct searching *s = arg;

	return add_found(
	    s, cert_json(s->walk.ca, s->walk.view, record, i, status), e);
}

static enum code found_imported(void *arg, const struct imported *cert,
    const struct imported_status *status, struct err *e)
{
	struct searching *s = arg;

	return add_found(
	    s, imported_json(cert, status, s->walk.query->now_s), e);
}

static enum code found_converted(void *arg, const struct imported *cert,
    const struct imported_status *status, struct err *e)
{
	const struct searching *s = arg;

	return converted_is_current(&cert->item, s->walk.query->now_s)
		   ? found_imported(arg, cert, status, e)
		   : E_OK;
}

static bool time_is_up(void *arg)
{
	return clock_mono_ms() >= ((struct searching *)arg)->stop_ms;
}

static enum code read_origin(
    struct search_walk *w, const struct exchange *x, struct err *e)
{
	struct span origin = query_span(x, "origin");
	bool all = span_eq_str(origin, "all");

	if (all || origin.len == 0 || span_eq_str(origin, "issued"))
		w->issued = found_issued;
	if (all || span_eq_str(origin, "imported"))
		w->imported = found_imported;
	else if (origin.len == 0 && exchange_query(x, "converted") != NULL &&
		 converted_may_exist(x->view))
		w->imported = found_converted;
	return w->issued != NULL || w->imported != NULL
		   ? E_OK
		   : err_set(
			 e, E_INVAL, "origin must be issued, imported or all");
}

/* more: the walk has stopped before the start of the log. */
static json_t *progress_json(const struct searching *s, bool more)
{
	uint64_t index = s->walk.cursor >> IMPORTED_OFFSET_BITS;
	json_t *o = json_object();
	struct ca_record at;

	json_set(o, "cursor", more ? json_cursor(s->walk.cursor) : json_null());
	json_set(o, "next", more ? json_u64(index) : json_null());
	json_set(o, "incomplete",
	    json_boolean(more && json_array_size(s->certs) < s->limit));
	json_set(o, "searched_to",
	    more && ca_record_get(s->walk.ca, index, &at, NULL) == E_OK
		? json_time_ms(at.time_ms)
		: json_null());
	json_set(o, "pruned", json_u64(ca_pruned(s->walk.ca)));
	return o;
}

enum code certs_search(
    struct exchange *x, const struct search *q, uint64_t before, struct err *e)
{
	struct searching s = {.stop_ms = clock_mono_ms() + BUDGET_MS,
	    .walk = {.query = q,
		.must_stop = time_is_up,
		.arg = &s,
		.cursor = search_position(before)}};
	struct ca_view *v = NULL;
	json_t *o = NULL;
	struct read r;
	enum code rc = query_page(x, &s.walk.cursor, &s.limit, e);

	if (rc != E_OK || (rc = read_origin(&s.walk, x, e)) != E_OK ||
	    (rc = read_open(&r, x, e)) != E_OK)
		return rc;
	s.certs = json_array();
	s.walk.ca = r.ca;
	if ((rc = ca_view_load(r.ca, &v, e)) == E_OK) {
		s.walk.view = v;
		rc = search_index_run(x->front->ops.search_index, &s.walk, e);
	}
	if (rc == E_OK || rc == E_EXHAUSTED)
		o = progress_json(&s, rc == E_EXHAUSTED);
	read_close(&r);
	ca_view_unref(v);
	if (rc == E_OK || rc == E_EXHAUSTED)
		return list_finish(x, o, "certs", s.certs, csv_certs, e);
	json_decref(s.certs);
	return rc;
}
