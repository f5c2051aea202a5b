/* log.c -- The report's counts, what the log lacks, and its checkpoint.
 */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cli/report/report.h"
#include "pki/pki.h"

/* ---- Issuance and revocations ---- */

struct tally_group report_totals(const struct report *r)
{
	const struct tally_counts *c = tally_counts(r->tally);
	struct tally_group all = {.name = "Total"};

	for (size_t i = 0; i < c->groups_n; i++) {
		all.issued += c->groups[i].issued;
		all.offline += c->groups[i].offline;
		all.refused += c->groups[i].refused;
		all.revoked += c->groups[i].revoked;
		if (c->groups[i].longest_s > all.longest_s)
			all.longest_s = c->groups[i].longest_s;
	}
	return all;
}

/* A record is logged a moment after its certificate's lifetime has begun. */
static json_t *group_row(const struct tally_group *g)
{
	char longest[32] = "";

	if (g->issued > 0)
		duration_text(longest, (g->longest_s + 30) / 60 * 60);
	return json_pack("{s:s, s:I, s:I, s:I, s:I, s:s}", "name", g->name,
	    "issued", (json_int_t)g->issued, "offline", (json_int_t)g->offline,
	    "refused", (json_int_t)g->refused, "revoked",
	    (json_int_t)g->revoked, "longest", longest);
}

/* Clusters by name, and then the groups in parentheses. */
static int by_name(const void *a, const void *b)
{
	const char *x = ((const struct tally_group *)a)->name;
	const char *y = ((const struct tally_group *)b)->name;

	return (x[0] == '(') != (y[0] == '(') ? (x[0] == '(' ? 1 : -1)
					      : strcmp(x, y);
}

static json_t *group_rows(struct report *r)
{
	const struct tally_group all = report_totals(r);
	struct tally_counts *c = malloc(sizeof(*c));
	json_t *rows;

	if (c == NULL)
		return NULL;
	*c = *tally_counts(r->tally);
	qsort(c->groups, c->groups_n, sizeof(*c->groups), by_name);
	rows = json_array();
	for (const struct tally_group *g = c->groups;
	     g < c->groups + c->groups_n; g++)
		if (g->issued + g->refused + g->revoked > 0)
			report_add(r, rows, group_row(g));
	report_add(r, rows, group_row(&all));
	free(c);
	return rows;
}

static void add_count(
    struct report *r, json_t *rows, const char *name, uint64_t n)
{
	if (n > 0)
		report_add(r, rows,
		    json_pack("{s:s, s:I}", "name", name, "n", (json_int_t)n));
}

static const struct column group_columns[] = {
    {"Cluster of the requester", "name", AS_IS},
    {"Issued", "issued", AS_IS},
    {"Of these, without a quorum", "offline", AS_IS},
    {"Refused", "refused", AS_IS},
    {"Revoked", "revoked", AS_IS},
    {"Longest lifetime", "longest", AS_IS},
    {NULL, NULL, 0},
};

static const struct column reason_columns[] = {
    {"Reason", "name", AS_IS},
    {"Certificates", "n", AS_IS},
    {NULL, NULL, 0},
};

void report_activity(struct report *r)
{
	const struct tally_counts *c = tally_counts(r->tally);
	json_t *rows = json_array();

	report_table(r, group_rows(r), group_columns, "");
	html_element(&r->html, "p class=\"note\"",
	    "Revoked counts the unexpired certificates that a revocation of "
	    "this "
	    "period covered, whenever they were issued. Imported certificates "
	    "are not counted.");
	html_element(&r->html, "h3", "Revocations by reason");
	for (int i = 0; i < TALLY_REASONS; i++)
		add_count(
		    r, rows, ca_reason_name((enum ca_reason)i), c->reasons[i]);
	add_count(r, rows, "The issuer was revoked", c->by_issuer);
	report_table(r, rows, reason_columns, "No certificate was revoked.");
	if (c->by_holder > 0)
		html_element(&r->html, "p",
		    "Revoked by their own holders, and so not among the "
		    "operators' actions: %llu.",
		    (unsigned long long)c->by_holder);
}

/* ---- What the log lacks ---- */

static void find_period_limits(struct report *r)
{
	char at[40];

	if (r->asked.since_ms != 0 && r->asked.since_ms < r->period.since_ms)
		report_add(r, r->limits,
		    json_sprintf(
			"The log begins at %s, so the period does too.",
			report_time(at, r->period.since_ms)));
	if (r->asked.until_ms > r->period.until_ms)
		report_add(r, r->limits,
		    json_sprintf("The log ends at %s, before the end of the "
				 "period that was asked for.",
			report_time(at, r->period.until_ms)));
	if (r->whole_since_ms >= r->period.since_ms)
		report_add(r, r->limits,
		    json_sprintf(
			"Retention has pruned certificate records from before "
			"%s, so the counts are too low. Operators' actions and "
			"long-lived certificates are never pruned.",
			report_time(at, r->whole_since_ms)));
}

static void find_journals(struct report *r)
{
	const struct coverage_result *o = &r->walk.offline;
	char at[40];

	for (size_t i = 0; i < o->nodes_n; i++) {
		const struct covered_node *n = &o->nodes[i];

		if (n->complete_ms >= r->period.until_ms ||
		    n->may_issue_ms < r->period.since_ms)
			continue;
		report_add(r, r->limits,
		    json_sprintf(
			"Node %llu (%s) may issue without a quorum, and has "
			"confirmed that the log has its certificates only up "
			"to "
			"%s. Later ones may still be in its journal.",
			(unsigned long long)n->node, n->cluster,
			n->complete_ms == 0 ? "an unknown time"
					    : report_time(at, n->complete_ms)));
	}
}

static void find_gaps(struct report *r)
{
	const struct coverage_result *o = &r->walk.offline;
	char from[40], until[40];

	for (size_t i = 0; i < o->gaps_n; i++) {
		const struct coverage_gap *g = &o->gaps[i];

		if (g->from_ms > r->period.until_ms ||
		    g->until_ms < r->period.since_ms)
			continue;
		report_add(r, r->limits,
		    json_sprintf(
			"Node %llu (%s) was removed. What it may have issued "
			"without a quorum from %s to %s is not in the log. Its "
			"issuers are %s.",
			(unsigned long long)g->node, g->cluster,
			g->from_ms == 0 ? "an unknown time"
					: report_time(from, g->from_ms),
			report_time(until, g->until_ms),
			g->issuers_revoked ? "revoked" : "not revoked"));
	}
	if (o->implausible_n > 0)
		report_add(r, r->limits,
		    json_sprintf("Records with an implausible time of offline "
				 "issuance: %llu. They may be counted in the "
				 "wrong period.",
			(unsigned long long)o->implausible_n));
}

static void find_unlogged_issuers(struct report *r)
{
	for (size_t i = 0; i < r->then->issuers_n; i++) {
		const struct ca_issuer *is = &r->then->issuers[i];
		char id[2 * CA_KEY_ID_LEN + 1];

		hex_encode(id, is->key_id, CA_KEY_ID_LEN);
		if (ca_is_delegated(is) &&
		    is->not_before_s <= r->period.until_ms / 1000 &&
		    is->not_after_s >= r->period.since_ms / 1000)
			report_add(r, r->limits,
			    json_sprintf(
				"No node has the key of the issuer %.*s "
				"(%.8s), and what it signs is not "
				"counted.",
				SPAN_ARG(is->name), id));
	}
}

void report_find_limits(struct report *r)
{
	find_period_limits(r);
	find_journals(r);
	find_gaps(r);
	find_unlogged_issuers(r);
}

/* ---- Completeness ---- */

static const struct column complete_columns[] = {
    {"Node", "node", AS_IS},
    {"Cluster", "cluster", AS_IS},
    {"The log has its certificates up to", "complete_until", AS_TIME},
    {"It may issue offline until", "may_issue_until", AS_TIME},
    {NULL, NULL, 0},
};

static const struct column gap_columns[] = {
    {"Removed node", "node", AS_IS},
    {"Cluster", "cluster", AS_IS},
    {"Gap from", "from", AS_TIME},
    {"Until", "until", AS_TIME},
    {"Issuers revoked", "issuers_revoked", AS_IS},
    {NULL, NULL, 0},
};

static const struct column implausible_columns[] = {
    {"Index", "index", AS_IS},
    {"Node", "node", AS_IS},
    {"Claimed time", "offline", AS_TIME},
    {"Logged", "logged", AS_TIME},
    {"Why it is implausible", "why", AS_IS},
    {NULL, NULL, 0},
};

static void add_offline(struct report *r)
{
	const struct coverage_result *o = &r->walk.offline;
	struct buf *out = &r->html;

	html_element(out, "h3", "Issuance without a quorum");
	if (!o->allowed) {
		html_element(out, "p",
		    "The policy never allowed it, so a node logs each "
		    "certificate before it hands it out.");
		return;
	}
	html_element(out, "p",
	    "The policy allows or allowed it. Such a certificate waits in its "
	    "node's journal until there is a quorum, and the log cannot show "
	    "what "
	    "is still waiting. Records of the whole log that came from "
	    "journals: "
	    "%llu.",
	    (unsigned long long)o->late);
	report_table(
	    r, coverage_node_rows(o), complete_columns, "No member issues.");
	report_table(r, coverage_gap_rows(o), gap_columns,
	    "No removed node has left a gap.");
	html_table(out, o->implausible, implausible_columns,
	    "No record from a journal has an implausible time.");
}

void report_completeness(struct report *r)
{
	const struct log_walk *w = &r->walk;
	struct buf *out = &r->html;
	char begin[40], end[40];

	html_element(out, "p",
	    "The log has %llu entries, from %s to %s. None is missing or "
	    "changed: together they hash to the checkpoint, which %zu of the "
	    "%zu "
	    "voting nodes signed.",
	    (unsigned long long)w->log.leaves,
	    report_time(begin, r->last->genesis_ms),
	    report_time(end, w->head.head.time_ms), w->signers, w->voters);
	html_element(out, "p class=\"note\"",
	    "A majority of the nodes could together sign a different history. "
	    "Only a checkpoint that was kept elsewhere, such as the one in an "
	    "earlier report, shows that they did not.");
	html_element(out, "h3", "Pruned records");
	if (w->pruned == 0)
		html_element(out, "p", "No record has been pruned.");
	else
		html_element(out, "p",
		    "Of %llu entries only the hashes remain, the last at index "
		    "%llu. All records after %s are whole.",
		    (unsigned long long)w->pruned,
		    (unsigned long long)w->log.last_run,
		    report_time(end, r->whole_since_ms));
	add_offline(r);
}

/* ---- The checkpoint ---- */

static void add_time_option(struct buf *text, const char *name, uint64_t ms)
{
	char time[32];

	time_text_s(time, ms / 1000);
	buf_printf(text, " %s %.19s.%03uZ", name, time, (unsigned)(ms % 1000));
}

static void add_commands(struct report *r)
{
	CLEANUP(buf_free) struct buf text = {0};

	buf_add_str(&text, "cat >checkpoint.txt <<'END'\n");
	if (pki_head_note(&text, r->last, &r->walk.head, NULL) != E_OK)
		r->html.failed = true;
	buf_add_str(&text,
	    "END\nquorate snapshot save log.snapshot\n"
	    "quorate log verify --all log.snapshot --root root.pem "
	    "checkpoint.txt\n");
	html_pre(&r->html, "verify", buf_span(&text));
	r->html.failed = r->html.failed || text.failed;
	html_element(&r->html, "p",
	    "The last command succeeds only if the log is complete, belongs to "
	    "that root and extends this checkpoint. To check the figures too, "
	    "write the report again from that log and compare. They differ "
	    "only "
	    "if records were pruned or merged from a journal in between, and "
	    "in what the nodes declare.");
	buf_clear(&text);
	buf_add_str(&text, "quorate report --snapshot log.snapshot --root "
			   "root.pem --out again.html \\\n ");
	add_time_option(&text, "--since", r->period.since_ms);
	add_time_option(&text, "--until", r->period.until_ms);
	buf_add_u8(&text, '\n');
	html_pre(&r->html, "repeat", buf_span(&text));
	r->html.failed = r->html.failed || text.failed;
}

void report_checkpoint(struct report *r)
{
	static const struct column columns[] = {
	    {"Log index", "index", AS_IS},
	    {"Entries", "size", AS_IS},
	    {"Time", "time", AS_TIME},
	    {"Merkle tree hash", "root", AS_NAME},
	    {"Root certificate SHA-256", "anchor", AS_NAME},
	    {NULL, NULL, 0},
	};
	const struct ca_head *h = &r->walk.head.head;
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, r->last->root_cert);
	report_table(r,
	    json_pack("[{s:I, s:I, s:o, s:o, s:o}]", "index",
		(json_int_t)h->index, "size", (json_int_t)h->tree_size, "time",
		json_time_ms(h->time_ms), "root", json_hex(h->root, SHA256_LEN),
		"anchor", json_hex(sum, sizeof(sum))),
	    columns, "");
	html_element(&r->html, "p",
	    "These commands contain the signed checkpoint. Copy them from the "
	    "HTML file, because a printout breaks long lines, and run them in "
	    "a "
	    "directory that has only your own trusted copy of root.pem. Saving "
	    "the log needs an operator key of any role; verifying it needs "
	    "none.");
	add_commands(r);
}
