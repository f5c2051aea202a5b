#include "cli/certs/cert_pages.h"

#include "base/url.h"
#include "cli/certs/certs.h"
#include "cli/session/unlogged.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
#include "cli/answers/cert_row.h"

#define PAGE 1000

static void add_filter(struct buf *path, const struct cert_pages *p)
{
	select_query(path, &p->select);
	cert_filter_query(path, &p->filter);
	if (p->identity.len > 0)
		url_query_add(
		    path, "identity", span_str((const char *)p->identity.p));
	if (p->machine.len > 0)
		url_query_add(path, "machine", p->machine);
	if (p->pod.len > 0)
		url_query_add(path, "pod", p->pod);
	if (p->pod_uid.len > 0)
		url_query_add(path, "pod_uid", p->pod_uid);
}

/* A node of 1.0 ignores what it does not know, and would list too much. */
static enum code check_understood(struct session *s, const struct cert_pages *p,
    const struct cert_page *page, struct err *e)
{
	const char *option =
	    p->with_imported ? "--include-imported" : p->filter.given;

	if (option == NULL || page->filters)
		return E_OK;
	return err_set(e, E_UNSUPPORTED,
	    "%s runs quorate 1.0, which does not support %s: ask an upgraded "
	    "node with --server",
	    client_answered(s->client), option);
}

/* One page onto all; *more: that was not the last. */
static enum code get_page(struct session *s, struct cert_pages *p, bool *more,
    json_t *all, struct err *e)
{
	json_auto_t *o = NULL;
	struct cert_page page;
	CLEANUP(buf_free) struct buf path = {0};
	enum code rc;

	buf_printf(&path, "/v1/certs?consistency=%s&limit=%llu&%s=%llu%s",
	    session_consistency(s),
	    (unsigned long long)(p->limit < PAGE ? p->limit : PAGE),
	    p->back ? "before" : "after", (unsigned long long)p->at,
	    p->revocable ? "&revocable=yes" : "");
	if (p->back && !p->revocable)
		url_query_add(&path, "cursor",
		    span_str(p->cursor[0] != '\0' ? p->cursor : "start"));
	buf_add_str(&path, p->with_imported ? "&origin=all" : "");
	buf_add_str(&path, p->identity.len > 0 ? "&converted=yes" : "");
	add_filter(&path, p);
	buf_add_u8(&path, 0);
	rc = buf_check(&path, e);
	if (rc == E_OK)
		rc = session_why(s,
		    client_get_json(s->client, (const char *)path.p, &o, e), e);
	page = cert_page_of(o);
	if (rc == E_OK && (rc = check_understood(s, p, &page, e)) == E_OK) {
		json_array_extend(all, page.certs);
		(void)snprintf(p->cursor, sizeof(p->cursor), "%s", page.cursor);
		p->pruned = page.pruned;
		p->at = page.next;
		*more = page.has_next;
	}
	return rc;
}

/* Adds the journal's certificates, newest first.  One more than the limit shows
 * that there are more. */
static enum code get_journaled(
    struct session *s, const struct cert_pages *p, json_t *all, struct err *e)
{
	uint64_t most = p->limit + (p->limit < UINT64_MAX);
	CLEANUP(buf_free) struct buf filter = {0};
	json_t *certs = NULL;
	enum code rc;

	add_filter(&filter, p);
	rc = buf_check(&filter, e);
	if (rc == E_OK)
		rc = unlogged_certs(s, buf_span(&filter), most, &certs, e);
	for (size_t i = json_array_size(certs);
	     rc == E_OK && i > 0 && json_array_size(all) < most; i--) {
		struct cert_row cert = cert_row_at(certs, i - 1);

		if ((!p->revocable || p->take != NULL ||
			cert_row_is_valid(&cert)) &&
		    json_array_append(all, json_array_get(certs, i - 1)) != 0)
			rc = err_nomem(e);
	}
	return rc;
}

enum code cert_pages_get(struct session *s, struct cert_pages *p, bool *more,
    json_t *all, struct err *e)
{
	uint64_t limit = p->limit;
	enum code rc = p->back ? get_journaled(s, p, all, e) : E_OK;

	*more = true;
	while (rc == E_OK && *more && json_array_size(all) <= limit) {
		/* one more than is wanted: so it is known whether there is */
		p->limit = limit - json_array_size(all);
		p->limit += p->limit < UINT64_MAX;
		rc = get_page(s, p, more, all, e);
		if (rc == E_OK && p->take != NULL && limit == UINT64_MAX) {
			rc = p->take(p->arg, all, e);
			(void)json_array_clear(all);
		}
		if (!p->prints)
			terminal_waits("reading the log");
	}
	terminal_waited();
	*more = json_array_size(all) > limit;
	if (*more)
		json_array_remove(all, limit);
	return rc;
}

static enum code get_revocable(struct session *s,
    const struct ca_select *select, uint64_t limit, json_t **out, struct err *e)
{
	struct cert_pages p = {.select = *select,
	    .revocable = true,
	    .back = true,
	    .at = UINT64_MAX,
	    .limit = limit};
	enum code rc = session_keep(s, *out = json_array(), e);
	bool more;

	return rc == E_OK ? cert_pages_get(s, &p, &more, *out, e) : rc;
}

enum code certs_get(struct session *s, const struct ca_select *select,
    json_t **out, struct err *e)
{
	return get_revocable(s, select, UINT64_MAX, out, e);
}

bool certs_none(struct session *s, const struct ca_select *select)
{
	struct err ignored = {0};
	json_t *certs;

	return get_revocable(s, select, 1, &certs, &ignored) == E_OK &&
	       json_array_size(certs) == 0;
}

enum code certs_of_pod(
    struct session *s, struct span uid, json_t **out, struct err *e)
{
	struct cert_pages p = {.pod_uid = uid, .limit = PAGE};
	enum code rc = session_keep(s, *out = json_array(), e);
	bool more = true;

	/* A node of 1.0 ignores pod_uid, and would list the whole log. */
	while (rc == E_OK && more) {
		struct yes_no shared;

		rc = get_page(s, &p, &more, *out, e);
		shared = cert_row_at(*out, 0).shared;
		if (json_array_size(*out) > 0 && !shared.yes && !shared.no)
			return json_array_clear(*out) == 0 ? rc : err_nomem(e);
	}
	p.limit = UINT64_MAX;
	return rc == E_OK ? get_journaled(s, &p, *out, e) : rc;
}
