/* trail.c -- GET /v1/trail: what operators did, in words, newest first.  It is
 * this node's word; `quorate audit` verifies the same entries itself. */
#include "audit/acts.h"
#include "front/api/search.h"

#define ENTRIES_MAX 2000 /* read for one page */

struct trail {
	const struct ca *ca;
	const struct ca_view *view;
	struct search period;
	uint64_t before, limit;
	json_t *rows;
};

/* E_NOTFOUND: there is none. */
static enum code entry_before(const struct trail *t, struct ca_trust_entry *out,
    uint64_t *revoked, struct err *e)
{
	uint64_t trust, act;
	enum code rc =
	    search_listed_before(t->ca, CA_T_TRUST, t->before, &trust, e);

	if (rc != E_OK || (rc = search_listed_before(
			       t->ca, CA_T_ACT, t->before, &act, e)) != E_OK)
		return rc;
	*revoked = 0;
	if (act > trust)
		return ca_act_next(t->ca, act - 1, out, revoked, e);
	return trust == 0 ? E_NOTFOUND
			  : ca_trust_next(t->ca, trust - 1, out, e);
}

/* The rows of one entry stay on one page. */
static enum code add_entry(struct trail *t, struct err *e)
{
	struct ca_trust_entry entry;
	uint64_t revoked;
	json_t *rows;
	enum code rc = entry_before(t, &entry, &revoked, e);

	if (rc != E_OK)
		return rc;
	if (entry.time_ms < t->period.select.since_ms)
		return E_NOTFOUND;
	t->before = entry.index;
	if (t->period.until_ms != 0 && entry.time_ms > t->period.until_ms)
		return E_OK;
	rows = json_array();
	rc = acts_add(rows, t->view, &entry, revoked, e);
	for (size_t i = json_array_size(rows); rc == E_OK && i > 0; i--)
		if (json_array_append(t->rows, json_array_get(rows, i - 1)) !=
		    0)
			rc = err_nomem(e);
	json_decref(rows);
	return rc;
}

enum code trail_get(struct exchange *x, struct err *e)
{
	struct trail t = {.before = UINT64_MAX};
	struct ca_view *v = NULL;
	struct read r;
	json_t *o;
	enum code rc = query_search(x, &t.period, e);

	if (rc != E_OK ||
	    (rc = query_page(x, &t.before, &t.limit, e)) != E_OK ||
	    (rc = read_open(&r, x, e)) != E_OK)
		return rc;
	rc = ca_view_load(r.ca, &v, e);
	t.ca = r.ca;
	t.view = v;
	t.rows = json_array();
	for (int n = 0;
	     rc == E_OK && n < ENTRIES_MAX && json_array_size(t.rows) < t.limit;
	     n++)
		rc = add_entry(&t, e);
	read_close(&r);
	ca_view_unref(v);
	if (rc != E_OK && rc != E_NOTFOUND) {
		json_decref(t.rows);
		return rc;
	}
	o = json_object();
	json_set(o, "cursor", rc == E_OK ? json_cursor(t.before) : json_null());
	return list_finish(x, o, "acts", t.rows, csv_acts, e);
}
