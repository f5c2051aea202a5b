/* log_coverage.c -- Follows each node's completeness statements through a log.
 *
 * The trust replay has no CRLs, so they are rebuilt here from the entries that
 * froze and signed them.  The nodes' own rules then apply to the result. */
#include "cli/log/log_coverage.h"

#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "ca/apply/offline.h"
#include "ca/model/heirs.h"
#include "cli/cleanup.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "wire/wire.h"

#define SKEW_MS 60000 /* between the clocks of a node and its leader */
#define LISTED_MAX 1000

/* A removed node's open interval.  until_ms 0: it had none; from_ms 0: its last
 * statement was pruned. */
struct removal {
	uint64_t node, from_ms, until_ms;
};

/* The log index since which a node has had no active issuer and no late
 * certificate; UINT64_MAX: it has an active issuer. */
struct idle {
	uint64_t node, since;
};

struct coverage {
	struct ca_entry entry;
	struct ca_crl *crls;
	size_t crls_n, crls_cap;
	struct removal *removals;
	size_t removals_n, removals_cap;
	struct idle *idle;
	size_t idle_n, idle_cap;
	bool pruned;
	uint64_t late, implausible_n;
	json_t *implausible; /* the first LISTED_MAX */
};

struct coverage *coverage_new(void)
{
	struct coverage *c = calloc(1, sizeof(*c));

	if (c != NULL && (c->implausible = json_array()) == NULL) {
		free(c);
		return NULL;
	}
	return c;
}

void coverage_free(struct coverage *c)
{
	if (c == NULL)
		return;
	json_decref(c->implausible);
	free(c->crls);
	free(c->removals);
	free(c->idle);
	free(c);
}

void coverage_skip(struct coverage *c)
{
	c->pruned = true;
}

/* ---- Statements ---- */

static struct ca_crl *find_crl(const struct coverage *c, const uint8_t *issuer)
{
	for (size_t i = 0; i < c->crls_n; i++)
		if (memcmp(c->crls[i].issuer, issuer, CA_KEY_ID_LEN) == 0)
			return &c->crls[i];
	return NULL;
}

static enum code take_freeze(struct coverage *c, const struct ca_freeze_crl *f,
    uint64_t index, struct err *e)
{
	struct ca_crl *crl = find_crl(c, f->issuer);

	if (crl == NULL) {
		crl = list_grow(c->crls, c->crls_n, &c->crls_cap, sizeof(*crl));
		if (crl == NULL)
			return err_nomem(e);
		c->crls = crl;
		crl += c->crls_n++;
		*crl = (struct ca_crl){0};
		memcpy(crl->issuer, f->issuer, CA_KEY_ID_LEN);
	}
	crl->frozen_index = index;
	crl->frozen_number = f->number;
	crl->frozen_this_s = f->this_s;
	return E_OK;
}

/* From level 8, a removed node may make a statement until it has left. */
static bool may_state(const struct ca_view *trust, const uint8_t *issuer)
{
	const struct ca_issuer *is = ca_view_issuer(trust, issuer);
	const struct ca_node *n =
	    is == NULL ? NULL : ca_view_node(trust, is->node);

	return n != NULL && (!n->removed || (trust->level >= CA_LEVEL_1_2 &&
						n->member != CA_MEMBER_NONE));
}

static void take_signature(struct coverage *c, const struct ca_sign_crl *s)
{
	struct ca_crl *crl = find_crl(c, s->issuer);

	if (crl == NULL || crl->frozen_number != s->number)
		return; /* its freeze was pruned */
	crl->number = s->number;
	crl->this_s = crl->frozen_this_s;
	crl->content_index = crl->frozen_index;
}

static struct ca_view with_crls(
    const struct coverage *c, const struct ca_view *trust)
{
	struct ca_view v = *trust;

	v.crls = c->crls;
	v.crls_n = c->crls_n;
	return v;
}

/* The node's open interval at now_ms. */
static struct removal interval(const struct coverage *c,
    const struct ca_view *trust, uint64_t node, uint64_t now_ms)
{
	uint64_t most_s = ca_widest_window_s(&trust->policy);
	struct ca_view v = with_crls(c, trust);
	struct removal out = {.node = node};

	out.from_ms = ca_complete_ms(&v, node);
	out.until_ms = ca_offline_until_ms(&v, node);
	if (out.from_ms == 0 && c->pruned && most_s != 0)
		out.until_ms = now_ms + most_s * 1000;
	return out;
}

/* ---- Removals ---- */

static const struct removal *find_removal(const struct coverage *c, uint64_t id)
{
	for (size_t i = 0; i < c->removals_n; i++)
		if (c->removals[i].node == id)
			return &c->removals[i];
	return NULL;
}

static bool has_active_issuer(const struct ca_view *v, uint64_t node)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == node &&
		    v->issuers[i].state == CA_ISSUER_ACTIVE)
			return true;
	return false;
}

static struct idle *find_idle(const struct coverage *c, uint64_t node)
{
	for (size_t i = 0; i < c->idle_n; i++)
		if (c->idle[i].node == node)
			return &c->idle[i];
	return NULL;
}

/* False: out of memory. */
static bool note_idle(struct coverage *c, const struct ca_view *trust,
    uint64_t node, uint64_t index)
{
	struct idle *idle = find_idle(c, node);

	if (idle == NULL) {
		idle =
		    list_grow(c->idle, c->idle_n, &c->idle_cap, sizeof(*idle));
		if (idle == NULL)
			return false;
		c->idle = idle;
		idle += c->idle_n++;
		*idle = (struct idle){node, UINT64_MAX};
	}
	if (has_active_issuer(trust, node))
		idle->since = UINT64_MAX;
	else if (idle->since == UINT64_MAX)
		idle->since = index;
	return true;
}

/* Did the node know, at its last statement, that it may issue no more? */
static bool is_closed(
    const struct coverage *c, const struct ca_view *trust, uint64_t node)
{
	const struct idle *idle = find_idle(c, node);
	struct ca_view v = with_crls(c, trust);

	return idle != NULL && ca_complete_after(&v, node, idle->since);
}

/* A later change of the window does not reach a removed node. */
static enum code take_removals(struct coverage *c, const struct ca_view *trust,
    const struct ca_record *record, struct err *e)
{
	for (size_t i = 0; i < trust->nodes_n; i++) {
		const struct ca_node *n = &trust->nodes[i];
		struct removal *all;

		if (!note_idle(c, trust, n->id, record->index))
			return err_nomem(e);
		if (!n->removed || find_removal(c, n->id) != NULL)
			continue;
		all = list_grow(
		    c->removals, c->removals_n, &c->removals_cap, sizeof(*all));
		if (all == NULL)
			return err_nomem(e);
		c->removals = all;
		/* An heir has just taken over its issuers' CRLs. */
		all[c->removals_n] = interval(
		    c, trust, ca_last_heir(trust, n->id), record->time_ms);
		all[c->removals_n++].node = n->id;
	}
	return E_OK;
}

/* ---- Late records ---- */

const char *coverage_doubt(const struct late_times *t)
{
	if (t->claimed_ms > t->logged_ms + SKEW_MS)
		return "future";
	if (t->claimed_ms + SKEW_MS < t->from_ms)
		return "before_statement";
	if (t->until_ms != 0 && t->claimed_ms > t->until_ms + SKEW_MS)
		return "after_window";
	return NULL;
}

static json_t *time_or_null(uint64_t ms)
{
	return ms == 0 ? json_null() : json_time_ms(ms);
}

/* The journal of an old volume may be submitted after the restore. */
static struct removal interval_of(const struct coverage *c,
    const struct ca_view *trust, const struct ca_record *record, uint64_t node)
{
	struct removal open = interval(c, trust, node, record->time_ms);
	const struct ca_node *n = ca_view_node(trust, node);

	while (c->entry.kind == CA_ISSUE && n != NULL &&
	       find_removal(c, n->heir_of) != NULL &&
	       c->entry.u.issue.offline_ms < open.from_ms) {
		open = *find_removal(c, n->heir_of);
		n = ca_view_node(trust, n->heir_of);
	}
	return open;
}

static enum code take_late(struct coverage *c, const struct ca_view *trust,
    const struct ca_record *record, uint64_t node, struct err *e)
{
	bool is_issue = c->entry.kind == CA_ISSUE;
	struct removal open = interval_of(c, trust, record, node);
	/* A node accepts revocations after its window has closed, too. */
	const struct late_times t = {
	    .claimed_ms =
		is_issue ? c->entry.u.issue.offline_ms : c->entry.offline_ms,
	    .logged_ms = record->time_ms,
	    .from_ms = open.from_ms,
	    .until_ms = is_issue ? open.until_ms : 0};
	const char *doubt = coverage_doubt(&t);
	struct idle *idle = find_idle(c, node);
	json_t *row;

	if (is_issue && idle != NULL && idle->since < record->index)
		idle->since = record->index;
	c->late++;
	if (doubt == NULL || c->implausible_n++ >= LISTED_MAX)
		return E_OK;
	row = json_pack("{s:I, s:I, s:o, s:o, s:s}", "index",
	    (json_int_t)record->index, "node", (json_int_t)node, "offline",
	    json_time_ms(t.claimed_ms), "logged", json_time_ms(t.logged_ms),
	    "why", doubt);
	return json_array_append_new(c->implausible, row) == 0 ? E_OK
							       : err_nomem(e);
}

static enum code take_entry(struct coverage *c, const struct ca_view *trust,
    const struct ca_record *record, struct err *e)
{
	const struct ca_entry *en = &c->entry;
	const struct ca_issuer *is;

	if (en->kind == CA_FREEZE_CRL)
		return take_freeze(c, &en->u.freeze_crl, record->index, e);
	if (en->kind == CA_SIGN_CRL && may_state(trust, en->u.sign_crl.issuer))
		take_signature(c, &en->u.sign_crl);
	if (en->kind == CA_ADMIN)
		return en->offline_ms != 0
			   ? take_late(c, trust, record, en->proposer, e)
			   : take_removals(c, trust, record, e);
	if (en->kind != CA_ISSUE || en->u.issue.offline_ms == 0)
		return E_OK;
	is = ca_view_issuer(trust, en->u.issue.issuer);
	return take_late(
	    c, trust, record, is != NULL ? is->node : en->proposer, e);
}

enum code coverage_take(struct coverage *c, const struct ca_view *trust,
    const struct ca_record *record, struct err *e)
{
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	enum code rc = wire_entry_decode(record->raw, &c->entry, &mem, e);

	if (rc == E_OK)
		rc = take_entry(c, trust, record, e);
	return rc == E_OK ? rc
			  : err_wrap(e, rc, "record %llu",
				(unsigned long long)record->index);
}

/* ---- The result ---- */

/* False if a certificate that the log lacks could still be accepted. */
static bool issuers_revoked(const struct ca_view *v, const struct removal *gap)
{
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (is->node == ca_last_heir(v, gap->node) &&
		    is->state != CA_ISSUER_REVOKED &&
		    is->not_before_s * 1000 <= gap->until_ms &&
		    is->not_after_s * 1000 >= gap->from_ms)
			return false;
	}
	return true;
}

static bool had_issuer(const struct ca_view *v, uint64_t node)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == node)
			return true;
	return false;
}

static void add_node(struct coverage_result *r, const struct ca_node *n,
    struct removal open, uint64_t end_ms)
{
	struct covered_node *out = &r->nodes[r->nodes_n++];

	/* Without a window, the log has a certificate before its owner does. */
	*out = (struct covered_node){.node = n->id,
	    .complete_ms = open.until_ms == 0 ? end_ms : open.from_ms,
	    .may_issue_ms = open.until_ms};
	(void)snprintf(
	    out->cluster, sizeof(out->cluster), "%.*s", SPAN_ARG(n->cluster));
}

static void add_gap(struct coverage_result *r, const struct ca_view *trust,
    const struct ca_node *n, const struct removal *gap)
{
	struct coverage_gap *out = &r->gaps[r->gaps_n++];

	*out = (struct coverage_gap){.node = n->id,
	    .from_ms = gap->from_ms,
	    .until_ms = gap->until_ms,
	    .issuers_revoked = issuers_revoked(trust, gap)};
	(void)snprintf(
	    out->cluster, sizeof(out->cluster), "%.*s", SPAN_ARG(n->cluster));
}

enum code coverage_conclude(struct coverage_result *out,
    const struct coverage *c, const struct ca_view *trust, uint64_t end_ms,
    struct err *e)
{
	*out = (struct coverage_result){
	    .allowed = offline_was_allowed(&trust->policy),
	    .nodes = calloc(trust->nodes_n + 1, sizeof(*out->nodes)),
	    .gaps = calloc(trust->nodes_n + 1, sizeof(*out->gaps)),
	    .late = c->late,
	    .implausible_n = c->implausible_n,
	    .implausible = json_incref(c->implausible),
	};
	if (out->nodes == NULL || out->gaps == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < trust->nodes_n; i++) {
		const struct ca_node *n = &trust->nodes[i];
		const struct removal *gap = find_removal(c, n->id);

		if (!had_issuer(trust, ca_last_heir(trust, n->id)))
			continue;
		if (gap == NULL)
			add_node(
			    out, n, interval(c, trust, n->id, end_ms), end_ms);
		else if (gap->until_ms != 0 && !is_closed(c, trust, n->id))
			add_gap(out, trust, n, gap);
	}
	return E_OK;
}

void coverage_result_free(struct coverage_result *r)
{
	free(r->nodes);
	free(r->gaps);
	json_decref(r->implausible);
	*r = (struct coverage_result){0};
}

/* ---- The output ---- */

/* Takes both.  NULL if either is. */
static json_t *with_row(json_t *rows, json_t *row)
{
	if (json_array_append_new(rows, row) == 0)
		return rows;
	json_decref(rows);
	return NULL;
}

json_t *coverage_node_rows(const struct coverage_result *r)
{
	json_t *rows = json_array();

	for (const struct covered_node *n = r->nodes; n < r->nodes + r->nodes_n;
	     n++)
		rows = with_row(rows,
		    json_pack("{s:I, s:s, s:o, s:o}", "node",
			(json_int_t)n->node, "cluster", n->cluster,
			"complete_until", time_or_null(n->complete_ms),
			"may_issue_until", time_or_null(n->may_issue_ms)));
	return rows;
}

json_t *coverage_gap_rows(const struct coverage_result *r)
{
	json_t *rows = json_array();

	for (const struct coverage_gap *g = r->gaps; g < r->gaps + r->gaps_n;
	     g++)
		rows = with_row(
		    rows, json_pack("{s:I, s:s, s:o, s:o, s:b}", "node",
			      (json_int_t)g->node, "cluster", g->cluster,
			      "from", time_or_null(g->from_ms), "until",
			      json_time_ms(g->until_ms), "issuers_revoked",
			      g->issuers_revoked));
	return rows;
}

json_t *coverage_json(const struct coverage_result *r)
{
	return json_pack("{s:b, s:o, s:o, s:I, s:O, s:I}", "allowed",
	    r->allowed, "nodes", coverage_node_rows(r), "gaps",
	    coverage_gap_rows(r), "late", (json_int_t)r->late, "implausible",
	    r->implausible, "implausible_count", (json_int_t)r->implausible_n);
}

static const struct column node_columns[] = {
    {"NODE", "node", AS_IS},
    {"CLUSTER", "cluster", AS_IS},
    {"COMPLETE UNTIL (UTC)", "complete_until", AS_TIME},
    {"MAY ISSUE OFFLINE UNTIL", "may_issue_until", AS_TIME},
    {NULL, NULL, 0},
};

static const struct column gap_columns[] = {
    {"NODE", "node", AS_IS},
    {"CLUSTER", "cluster", AS_IS},
    {"FROM (UTC)", "from", AS_TIME},
    {"UNTIL", "until", AS_TIME},
    {"ISSUERS REVOKED", "issuers_revoked", AS_IS},
    {NULL, NULL, 0},
};

static const struct column implausible_columns[] = {
    {"INDEX", "index", AS_IS},
    {"NODE", "node", AS_IS},
    {"CLAIMED (UTC)", "offline", AS_TIME},
    {"LOGGED", "logged", AS_TIME},
    {"WHY", "why", AS_IS},
    {NULL, NULL, 0},
};

void coverage_print(FILE *f, const struct coverage_result *r)
{
	json_auto_t *nodes = coverage_node_rows(r),
		    *gaps = coverage_gap_rows(r);

	if (!r->allowed)
		return;
	fprintf(f,
	    "Offline issuance was allowed. Records logged late: %llu. The log "
	    "has each node's\ncertificates up to this time:\n\n",
	    (unsigned long long)r->late);
	output_table(f, nodes, node_columns);
	if (r->gaps_n > 0) {
		fputs("\nGaps: these removed nodes may have issued "
		      "certificates that the log lacks.\n\n",
		    f);
		output_table(f, gaps, gap_columns);
	}
	if (r->implausible_n > 0) {
		fprintf(f,
		    "\nLate records with an implausible time: %llu. The node's "
		    "clock was wrong, or the\nnode is faulty or "
		    "compromised.\n\n",
		    (unsigned long long)r->implausible_n);
		output_table(f, r->implausible, implausible_columns);
	}
	fputc('\n', f);
}
