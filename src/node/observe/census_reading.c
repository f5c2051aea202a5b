/* The first pass finds the certificates that are refused.  Only if there are
 * some, the second finds what else their workloads have got.  So memory grows
 * with the pods of those workloads, and not with the log. */
#include "node/observe/census_reading.h"

#include <stdlib.h>

#include "base/clock.h"
#include "front/api/search_index.h"
#include "json/json.h"
#include "node/core/node.h"
#include "node/offline/offline.h"
#include "node/raft/reads.h"
#include "verdict/cut_off.h"
#include "verdict/renewals.h"

#define SLICE_MS 50 /* of one read transaction */

struct position {
	uint64_t index;   /* the log is read up to here */
	uint64_t journal; /* a cursor of offline_next() */
};

struct census_reading {
	struct node *n;
	const atomic_bool *stop;
	json_t *refusals;
	struct cut_off *cut_off;
	struct renewals *renewals;
	struct position read;
};

struct pass {
	struct census_reading *r;
	bool is_second;
	struct position from, to;
	struct search query;
	struct search_walk walk;
	uint64_t slice_end_ms;
};

/* ---- One certificate ---- */

/* One that was issued offline is older than its record. */
static enum code note(struct pass *p, const struct ca_issue *i,
    uint64_t logged_ms, bool revoked, struct err *e)
{
	struct census_reading *r = p->r;
	char issuer[2 * CA_KEY_ID_LEN + 1];
	const struct mesh_cert cert = {.cluster = i->cluster,
	    .uri = i->uri,
	    .pod = i->pod_name.len > 0 ? i->pod_name : i->machine,
	    .ztunnel = i->agent_name,
	    .issuer = issuer,
	    .issued_ms = i->offline_ms != 0 ? i->offline_ms : logged_ms,
	    .until_s = i->not_after_s,
	    .revoked = revoked,
	    .by_token = i->via != CA_VIA_CERT && i->offline_ms == 0};
	bool refused;
	enum code rc;

	if (i->uri.len == 0 || i->profile == CA_PROFILE_DOOR ||
	    i->profile == CA_PROFILE_NODE || i->not_after_s < p->query.now_s)
		return E_OK;
	hex_encode(issuer, i->issuer, CA_KEY_ID_LEN);
	refused = refused_until_renewed(r->refusals, &cert);
	rc = p->is_second ? renewals_note(r->renewals, &cert, e) : E_OK;
	if (rc == E_OK &&
	    (p->is_second ? cut_off_has_workload(r->cut_off, &cert) : refused))
		rc = cut_off_note(r->cut_off, &cert, cert.pod, refused, e);
	return rc;
}

/* ---- The log ---- */

static enum code note_logged(void *arg, const struct ca_record *record,
    const struct ca_issue *i, const struct issued_status *status, struct err *e)
{
	return note(arg, i, record->time_ms, status->listed, e);
}

static bool is_through(const struct pass *p)
{
	return p->walk.cursor <= search_position(p->from.index + 1);
}

static bool slice_is_over(void *arg)
{
	const struct pass *p = arg;

	return is_through(p) || clock_mono_ms() >= p->slice_end_ms;
}

static enum code read_log(struct pass *p, struct err *e)
{
	return search_index_run(p->r->n->search_index, &p->walk, e);
}

/* ---- The journal ---- */

static enum code note_journaled(struct pass *p, struct span raw, struct err *e)
{
	struct ca_entry *entry = malloc(sizeof(*entry));
	struct wire_memory *mem = NULL;
	struct issued_status status;
	enum code rc;

	if (entry == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(raw, entry, &mem, e);
	if (rc == E_OK && entry->kind == CA_ISSUE &&
	    (rc = search_status(p->walk.ca, p->walk.view, &entry->u.issue,
		 p->query.now_s, &status, e)) == E_OK)
		rc = note(p, &entry->u.issue, 0, status.listed, e);
	wire_free(mem);
	free(entry);
	return rc;
}

static enum code read_journal(struct pass *p, struct err *e)
{
	CLEANUP(buf_free) struct buf raw = {0};
	uint64_t cursor = p->to.journal;
	enum code rc;

	while ((rc = offline_next(p->r->n, &cursor, &raw, e)) == E_OK &&
	       (rc = note_journaled(p, buf_span(&raw), e)) == E_OK) {
		p->to.journal = cursor;
		if (clock_mono_ms() >= p->slice_end_ms)
			return E_EXHAUSTED;
		buf_clear(&raw);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* ---- A pass ---- */

/* It gives E_EXHAUSTED if its time is over before its work. */
typedef enum code slice_fn(struct pass *p, struct err *e);

static enum code run_slice(struct pass *p, slice_fn *read, struct err *e)
{
	struct ca_view *view = NULL;
	struct ca *ca;
	void *token;
	enum code rc;

	if (atomic_load(p->r->stop))
		return err_set(e, E_UNAVAILABLE, "it is stopping");
	if ((rc = reads_begin(p->r->n, 0, &ca, &token, e)) != E_OK)
		return rc;
	preview_lend(p->r->n, ca);
	if ((rc = ca_view_load(ca, &view, e)) == E_OK) {
		p->walk.ca = ca;
		p->walk.view = view;
		p->slice_end_ms = clock_mono_ms() + SLICE_MS;
		rc = read(p, e);
	}
	ca_view_unref(view);
	reads_end(p->r->n, token);
	return rc;
}

/* A merge empties the journal, and its cursors then begin anew.  That takes log
 * entries. */
static enum code plan(struct pass *p, struct err *e)
{
	(void)e;
	if (p->to.index == 0)
		p->to.index = ca_applied(p->walk.ca);
	p->to.journal = p->to.index == p->from.index ? p->from.journal : 0;
	p->walk.cursor = search_position(p->to.index + 1);
	return E_OK;
}

static enum code run_pass(struct pass *p, struct err *e)
{
	enum code rc;

	p->query.now_s = p->query.expires_after_s = clock_unix_ms() / 1000;
	p->walk = (struct search_walk){.query = &p->query,
	    .issued = note_logged,
	    .must_stop = slice_is_over,
	    .arg = p};
	if ((rc = run_slice(p, plan, e)) != E_OK)
		return rc;
	do
		rc = run_slice(p, read_journal, e);
	while (rc == E_EXHAUSTED);
	if (rc != E_OK)
		return rc;
	do
		rc = run_slice(p, read_log, e);
	while (rc == E_EXHAUSTED && !is_through(p));
	return rc == E_EXHAUSTED ? E_OK : rc;
}

/* The search can tell the issuer of a record without decoding it. */
static void select_issuers(const json_t *refusals, struct ca_select *out)
{
	json_t *issuers = refusals_issuers(refusals), *value;
	const char *id;

	if (refusals_are_of_any_issuer(refusals) ||
	    json_object_size(issuers) > CA_LIST_MAX)
		return;
	json_object_foreach(issuers, id, value)
	{
		out->issuers_n += hex_decode(out->issuers[out->issuers_n],
				      CA_KEY_ID_LEN, id, NULL) == E_OK;
	}
}

enum code census_reading_go_on(struct census_reading *r, struct err *e)
{
	size_t known = cut_off_workloads(r->cut_off);
	struct pass first = {.r = r, .from = r->read};
	struct pass second = {.r = r, .is_second = true};
	bool refuses_some = refusals_are_of_any_issuer(r->refusals) ||
			    json_object_size(refusals_issuers(r->refusals)) > 0;
	enum code rc;

	if (refusals_are_none(r->refusals)) {
		r->read.index = UINT64_MAX;
		return E_OK;
	}
	select_issuers(r->refusals, &first.query.select);
	if (refuses_some && (rc = run_pass(&first, e)) != E_OK)
		return rc;
	if (cut_off_workloads(r->cut_off) == known)
		second.from = r->read;
	second.to.index = first.to.index;
	r->read = first.to;
	if (cut_off_workloads(r->cut_off) == 0 &&
	    json_object_size(refusals_clusters(r->refusals)) == 0)
		return E_OK;
	rc = run_pass(&second, e);
	if (!refuses_some)
		r->read = second.to;
	return rc;
}

uint64_t census_reading_upto(const struct census_reading *r)
{
	return r->read.index;
}

bool census_reading_has_any(const struct census_reading *r)
{
	json_auto_t *rows = json_array();

	return cut_off_workloads(r->cut_off) > 0 ||
	       renewals_add_rows(r->renewals, rows, NULL) != E_OK ||
	       json_array_size(rows) > 0;
}

json_t *census_reading_json(const struct census_reading *r)
{
	json_auto_t *unrenewed = json_array();

	if (unrenewed == NULL ||
	    renewals_add_rows(r->renewals, unrenewed, NULL) != E_OK)
		return NULL;
	return json_pack("{s:o, s:O}", "cut_off",
	    cut_off_json(r->cut_off, CENSUS_PODS_LISTED), "unrenewed",
	    unrenewed);
}

/* ---- Life ---- */

struct census_reading *census_reading_new(
    struct node *n, json_t *refusals, const atomic_bool *stop)
{
	struct census_reading *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return NULL;
	*r = (struct census_reading){.n = n,
	    .stop = stop,
	    .refusals = json_incref(refusals),
	    .cut_off = cut_off_new(refusals),
	    .renewals = renewals_new(refusals)};
	if (r->cut_off != NULL && r->renewals != NULL)
		return r;
	census_reading_free(r);
	return NULL;
}

void census_reading_free(struct census_reading *r)
{
	if (r == NULL)
		return;
	cut_off_free(r->cut_off);
	renewals_free(r->renewals);
	json_decref(r->refusals);
	free(r);
}
