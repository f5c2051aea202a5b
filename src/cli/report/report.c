/* quorate report: one HTML file for a compliance review.  Everything in it
 * comes from a log that this command has verified, except where the nodes say
 * that they keep their keys. */
#include "cli/report/report.h"

#include <stdlib.h>
#include <unistd.h>

#include "audit/key_places.h"
#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "cli/certs/select.h"
#include "cli/recovery/snapshot_save.h"
#include "cli/term/terminal.h"

#define OUT_DEFAULT "report.html"
#define PROGRESS_EVERY 4096 /* records */

/* ---- Reading the log ---- */

struct reading {
	struct report *r;
	struct buf root; /* the root before this record, DER */
};

static enum code note_root(
    struct reading *g, const struct ca_view *trust, struct err *e)
{
	struct report *r = g->r;

	if (span_eq(buf_span(&g->root), trust->root_cert))
		return E_OK;
	if (g->root.len > 0 && r->first_index != 0 && r->then == NULL) {
		report_add(r, r->former_roots,
		    report_ca_row("Root, replaced in this period",
			buf_span(&g->root), "Operators"));
		report_add(r, r->former_keys,
		    key_places_root(trust, "replaced", buf_span(&g->root)));
	}
	buf_clear(&g->root);
	buf_add_span(&g->root, trust->root_cert);
	return buf_check(&g->root, e);
}

/* Operators' acts and long-lived certificates remain among pruned records, so
 * the last run of those decides. */
static void note_pruning(struct report *r)
{
	if (r->walk.pruned == r->pruned_seen)
		return;
	r->pruned_seen = r->walk.pruned;
	r->whole_since_ms = r->walk.log.last.record.time_ms;
}

static enum code end_period(struct report *r, struct err *e)
{
	return r->then != NULL
		   ? E_OK
		   : ca_view_load(ca_replay_state(r->walk.trust), &r->then, e);
}

static enum code visit(void *arg, struct err *e)
{
	struct reading *g = arg;
	struct report *r = g->r;
	const struct ca_record *record = &r->walk.log.last.record;
	bool is_later =
	    r->asked.until_ms != 0 && record->time_ms > r->asked.until_ms;
	const struct ca_view *trust = NULL;
	enum code rc = E_OK;

	if (r->walk.log.leaves % PROGRESS_EVERY == 0)
		terminal_waits("verifying the log");
	note_pruning(r);
	if (r->walk.log.leaves > 1 &&
	    (rc = ca_replay_view(r->walk.trust, &trust, e)) == E_OK &&
	    (rc = note_root(g, trust, e)) == E_OK && is_later)
		rc = end_period(r, e);
	if (period_has(&r->asked, record->time_ms)) {
		r->last_index = record->index;
		if (r->first_index == 0)
			r->first_index = record->index;
	}
	return rc == E_OK ? tally_take(r->tally, trust, &r->walk.log, e) : rc;
}

static enum code put_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	const struct ca_db db = mem_db(arg);

	return db.ops->put(db.ctx, t, key, val, e);
}

static enum code load_state(struct report *r, struct err *e)
{
	enum code rc =
	    ca_state_read(buf_span(&r->walk.state), put_row, &r->rows, e);

	if (rc == E_OK)
		rc = ca_open(&r->state, mem_db(&r->rows), pki_ca_crypto(), e);
	return rc == E_OK ? ca_view_load(r->state, &r->last, e) : rc;
}

/* A report of nothing would look like a quiet period. */
static enum code fit_period(struct report *r, struct err *e)
{
	uint64_t begin_ms = r->last->genesis_ms;
	uint64_t end_ms = r->walk.head.head.time_ms;
	char begin[40], end[40];

	r->period = r->asked;
	if (r->period.since_ms < begin_ms)
		r->period.since_ms = begin_ms;
	if (r->period.until_ms == 0 || r->period.until_ms > end_ms)
		r->period.until_ms = end_ms;
	if (r->period.since_ms <= r->period.until_ms)
		return E_OK;
	return err_set(e, E_NOTFOUND,
	    "the log has no part of that period: it goes from %s to %s; change "
	    "--since or --until",
	    report_time(begin, begin_ms), report_time(end, end_ms));
}

static enum code read_log(struct report *r, const char *path, struct err *e)
{
	struct reading g = {.r = r};
	enum code rc;

	r->walk.visit = visit;
	r->walk.arg = &g;
	rc = log_walk_run(&r->walk, path, e);
	terminal_waited();
	if (rc == E_OK && (rc = load_state(r, e)) == E_OK &&
	    (rc = note_root(&g, r->last, e)) == E_OK)
		rc = end_period(r, e);
	buf_free(&g.root);
	return rc;
}

/* ---- Where it comes from ---- */

static enum code read_saved(
    struct report *r, struct cli_args *a, const char *path, struct err *e)
{
	const char *root;
	enum code rc = cli_form(a, false, e);

	if (rc == E_OK && (rc = cli_need(a, "--root", &root, e)) == E_OK &&
	    (rc = read_log(r, path, e)) == E_OK)
		rc = trust_check_root_file(r->last, root, e);
	return rc;
}

/* The log can be large, so it goes beside the report and not into /tmp. */
static enum code read_from_nodes(
    struct report *r, struct cli_args *a, const char *out, struct err *e)
{
	char path[PATH_MAX];
	struct ca_head saved;
	struct session *s;
	json_t *status;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK)
		return rc;
	snprintf(path, sizeof(path), "%.4000s.log-%ld", out, (long)getpid());
	rc = session_why(s, snapshot_save(a, s, path, &saved, e), e);
	if (rc != E_OK)
		return rc;
	if ((rc = session_get(s, STATUS_PATH, &status, e)) == E_OK) {
		r->members = json_incref(json_object_get(status, "members"));
		rc = read_log(r, path, e);
	}
	unlink(path);
	return rc == E_OK ? trust_check_root(r->last, buf_span(&s->root_pem), e)
			  : rc;
}

/* ---- The command ---- */

static enum code tell(const struct report *r, const struct cli_args *a,
    const char *out, struct err *e)
{
	const struct tally_group all = report_totals(r);
	char since[40], until[40];

	if (a->form == FORM_JSON)
		return output_pack(a, e,
		    "{s:s, s:o, s:o, s:I, s:I, s:I, s:O, s:O}", "file", out,
		    "since", json_time_ms(r->period.since_ms), "until",
		    json_time_ms(r->period.until_ms), "index",
		    (json_int_t)r->walk.head.head.index, "issued",
		    (json_int_t)all.issued, "revoked", (json_int_t)all.revoked,
		    "limits", r->limits, "keys", r->keys);
	fputs("Wrote ", a->out);
	output_text(a->out, out);
	fprintf(a->out,
	    ": %s to %s.\nCertificates issued: %llu; revoked: %llu. The log is "
	    "verified up to index %llu.\n",
	    report_time(since, r->period.since_ms),
	    report_time(until, r->period.until_ms),
	    (unsigned long long)all.issued, (unsigned long long)all.revoked,
	    (unsigned long long)r->walk.head.head.index);
	report_print_keys(r, a->out);
	for (size_t i = 0; i < json_array_size(r->limits); i++) {
		fputs("Note: ", a->out);
		output_text(
		    a->out, json_string_value(json_array_get(r->limits, i)));
		fputc('\n', a->out);
	}
	return E_OK;
}

static enum code make_report(
    struct report *r, struct cli_args *a, struct err *e)
{
	const char *snapshot = cli_value(a, "--snapshot");
	const char *out = cli_value(a, "--out");
	enum code rc = period_read(a, &r->asked, e);

	if (rc != E_OK)
		return rc;
	if (out != NULL && out[0] == '\0')
		return cli_usage(e, "--out is empty");
	if (snapshot == NULL && cli_value(a, "--root") != NULL)
		return cli_usage(e, "--root goes with --snapshot");
	if (fs_find(out = out != NULL ? out : OUT_DEFAULT, NULL) == E_OK)
		return err_set(e, E_EXISTS,
		    "%s already exists: give another file name with --out",
		    out);
	r->tally = tally_new(&r->asked);
	r->former_roots = json_array();
	r->former_keys = json_array();
	r->limits = json_array();
	if (r->tally == NULL || r->former_roots == NULL || r->limits == NULL)
		return err_nomem(e);
	rc = snapshot != NULL ? read_saved(r, a, snapshot, e)
			      : read_from_nodes(r, a, out, e);
	if (rc == E_OK && (rc = fit_period(r, e)) == E_OK &&
	    (rc = report_write(r, e)) == E_OK)
		rc = fs_create(out, buf_span(&r->html), 0644, e);
	return rc == E_OK ? tell(r, a, out, e) : rc;
}

static enum code run_report(struct cli_args *a, struct err *e)
{
	struct report *r = calloc(1, sizeof(*r));
	enum code rc;

	if (r == NULL)
		return err_nomem(e);
	mem_init(&r->rows);
	rc = make_report(r, a, e);
	buf_free(&r->html);
	json_decref(r->limits);
	json_decref(r->former_roots);
	json_decref(r->former_keys);
	json_decref(r->members);
	json_decref(r->keys);
	ca_view_unref(r->then);
	ca_view_unref(r->last);
	ca_close(r->state);
	mem_free(&r->rows);
	tally_free(r->tally);
	log_walk_end(&r->walk);
	free(r);
	return rc;
}

const struct cli_command cli_report[] = {
    {"report", NULL, NULL, 0, 0,
	"verify the whole log, and write a compliance report as one HTML file",
	run_report,
	{{"--since", "WHEN",
	     "the start of the period (default: that of the log): " SINCE_HELP,
	     CLI_PLAIN},
	    {"--until", "WHEN", "its end (default: now), " UNTIL_HELP,
		CLI_PLAIN},
	    {"--out", "FILE", "write to FILE (default: " OUT_DEFAULT ")",
		CLI_PLAIN},
	    {"--snapshot", "FILE",
		"read this log, from quorate snapshot save, and ask no node",
		CLI_PLAIN},
	    {"--root", "FILE",
		"with --snapshot: the trusted root certificate (PEM)",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/verify-log.md",
	.examples = {{"Report on the last 90 days",
			 "--since 90d --out quarter.html"},
	    {"Report from a backup, without any node; root.pem is the operator "
	     "directory's, not the corporate root",
		"--snapshot log.snapshot --root root.pem --out backup.html"}}},
    {0},
};
