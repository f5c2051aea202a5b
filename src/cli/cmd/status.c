/* quorate status: members, leader, indexes, head, alarms. */
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/term/leaf.h"
#include "cli/term/output.h"
#include "cli/session/current.h"
#include "cli/term/terminal.h"
#include "json/json.h"

static const struct column summary[] = {
    {"trust domain", "trust_domain", AS_IS},
    {"asked", "id", AS_IS},
    {"cluster", "cluster", AS_IS},
    {"role", "role", AS_IS},
    {"leader", "leader", AS_IS},
    {"term", "term", AS_IS},
    {"quorum", "quorum", AS_IS},
    {"committed", "commit", AS_IS},
    {"applied", "applied", AS_IS},
    {"tree size", "head.tree_size", AS_IS},
    {"tree root", "head.root", AS_IS},
    {"issued here", "issued", AS_IS},
    {"up", "uptime_s", AS_AGE},
    {"data check", "data_check.state", AS_IS},
    {"last backup", "last_backup", AS_TIME},
    {"confined", "confined", AS_IS},
    {"seal key", "seal_key", AS_IS},
    {"version", "version", AS_IS},
    {"feature level", "level", AS_IS},
    {NULL, NULL, 0},
};

static const struct column offline[] = {
    {"offline since", "since", AS_TIME},
    {"window closes", "closes", AS_TIME},
    {"journaled certificates", "journaled", AS_IS},
    {"journaled revocations", "revocations", AS_IS},
    {"journal size", "journal_bytes", AS_BYTES},
    {NULL, NULL, 0},
};

static const struct column intervals[] = {
    {"ABSENT NODE", "node", AS_IS},
    {"CLUSTER", "cluster", AS_IS},
    {"LOG COMPLETE UNTIL (UTC)", "from", AS_TIME},
    {"MAY ISSUE OFFLINE UNTIL", "until", AS_TIME},
    {NULL, NULL, 0},
};

static const struct column members[] = {
    {"NODE", "id", AS_IS},
    {"CLUSTER", "cluster", AS_IS},
    {"STATE", "state", AS_STATE},
    {"LEADER", "leader", AS_IS},
    {"REACHABLE", "reachable", AS_IS},
    {"APPLIED", "applied", AS_IS},
    {"TREE", "tree_size", SPARE},
    {"ISSUING", "issuing", AS_IS},
    {"CLOCK", "clock_offset_ms", AS_AGE_MS},
    {"ADDRESS", "mesh_address", AS_IS},
    {NULL, NULL, 0},
};

static const struct column crls[] = {
    {"ISSUER", "issuer", AS_IS},
    {"STATE", "state", AS_STATE},
    {"CRL", "number", AS_IS},
    {"ENTRIES", "entries", AS_IS},
    {"AGE", "age_s", AS_AGE},
    {"DUE", "due", AS_IS},
    {NULL, NULL, 0},
};

static const struct column ends[] = {
    {"WHAT ENDS", "what", AS_IS},
    {"NAME", "name", AS_IS},
    {"NODE", "node", AS_IS},
    {"WHEN", "when", AS_IS},
    {"AT (UTC)", "ends", AS_TIME},
    {NULL, NULL, 0},
};

static const struct column hierarchy[] = {
    {"HIERARCHY", "role", AS_IS},
    {"OF ROOT", "of", AS_IS},
    {"ANCHOR", "anchor", AS_IS},
    {"EXPIRES (UTC)", "not_after", AS_TIME},
    {"SUBJECT", "subject", AS_IS},
    {NULL, NULL, 0},
};

static const struct column clients[] = {
    {"CLIENTS", "who", AS_IS},
    {"CONNECTIONS", "connections", AS_IS},
    {"ROOM", "room", AS_IS},
    {"HELD", "bytes", AS_BYTES},
    {NULL, NULL, 0},
};

static size_t count_voters(const json_t *list)
{
	size_t i, n = 0;
	json_t *one;

	json_array_foreach(list, i, one) n +=
	    strcmp(output_string(one, "state"), "voter") == 0;
	return n;
}

/* Only its owner has the operator's certificate.  Nodes look at its key, and
 * not at its time, so nothing stops with it. */
static void add_own_end(json_t *o, const struct session *s)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	struct leaf own;

	if (leaf_read(buf_span(&s->cert_pem), &own, NULL) == E_OK)
		json_array_append_new(json_object_get(o, "ends"),
		    json_pack("{s:s, s:s, s:n, s:s, s:I, s:b}", "what",
			"operator certificate", "name", "", "node", "ends",
			own.not_after, "ends_in_s",
			(json_int_t)own.not_after_s - (json_int_t)now_s, "soon",
			0));
}

static void print_ends(FILE *f, json_t *rows)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
	{
		char when[32];

		time_text_from(
		    when, now_s + output_number(row, "ends_in_s"), now_s);
		json_object_set_new(row, "when", json_string(when));
	}
	if (i == 0)
		return;
	fputc('\n', f);
	output_table(f, rows, ends);
}

static void print_offline(FILE *f, const json_t *o)
{
	const json_t *open = json_object_get(o, "open_intervals");

	if (output_string(o, "since")[0] != '\0' ||
	    output_number(o, "journal_bytes") > 0) {
		fputc('\n', f);
		output_fields(f, o, offline);
	}
	if (json_array_size(open) > 0) {
		fputc('\n', f);
		output_table(f, open, intervals);
	}
}

static void advise_two_voters(FILE *f, const json_t *o)
{
	if (count_voters(json_object_get(o, "members")) != 2 ||
	    output_number(json_object_get(o, "offline"), "window_s") != 0)
		return;
	fputs("\nThere are only two voters: the loss of either stops "
	      "issuance. Add a witness\n"
	      "node at a third site (quorate join --witness, or the "
	      "chart's witness=true),\n"
	      "or let nodes issue without a quorum: quorate policy set "
	      "--offline-window 72h\n",
	    f);
	if (output_number(o, "level") < CA_LEVEL_1_1)
		fputs("That needs feature level 7; see quorate upgrade "
		      "status.\n",
		    f);
}

static void print_warnings(FILE *f, const json_t *warnings)
{
	for (size_t i = 0; i < json_array_size(warnings); i++) {
		const char *s = json_string_value(json_array_get(warnings, i));

		fputs("\nWarning: ", f);
		output_text(f, s != NULL ? s : "");
		fputs(".\n", f);
	}
}

static void print_status(FILE *f, const json_t *o)
{
	const json_t *alarms = json_object_get(o, "alarms");
	const char *why = output_string(o, "issuing_why");

	output_fields(f, o, summary);
	if (why[0] != '\0') {
		fprintf(f, "not issuing here: ");
		output_text(f, why);
		fputc('\n', f);
	}
	fputc('\n', f);
	output_table(f, json_object_get(o, "members"), members);
	print_offline(f, json_object_get(o, "offline"));
	if (json_array_size(json_object_get(o, "crls")) > 0) {
		fputc('\n', f);
		output_table(f, json_object_get(o, "crls"), crls);
	}
	if (json_array_size(json_object_get(o, "hierarchy")) > 0) {
		fputc('\n', f);
		output_table(f, json_object_get(o, "hierarchy"), hierarchy);
	}
	print_ends(f, json_object_get(o, "ends"));
	fputc('\n', f);
	output_table(f, json_object_get(o, "clients"), clients);
	for (size_t i = 0; i < json_array_size(alarms); i++) {
		const char *s = json_string_value(json_array_get(alarms, i));

		fprintf(f, "%s%sALARM%s  ", i == 0 ? "\n" : "",
		    terminal_ink(f, INK_BAD), terminal_ink(f, INK_NONE));
		output_text(f, s != NULL ? s : "");
		fputc('\n', f);
	}
	print_warnings(f, json_object_get(o, "warnings"));
	advise_two_voters(f, o);
}

/* The last look, for what has come since. */
struct seen {
	uint64_t at_ms, commit, leaves;
};

static void print_rates(FILE *f, const json_t *o, struct seen *last)
{
	const json_t *head = json_object_get(o, "head");
	struct seen now = {.at_ms = clock_mono_ms(),
	    .commit = output_number(o, "commit"),
	    .leaves = output_number(head, "tree_size")};
	double s = (double)(now.at_ms - last->at_ms) / 1000;

	if (last->at_ms != 0 && s > 0 && now.commit >= last->commit &&
	    now.leaves >= last->leaves)
		fprintf(f, "committed/s   %.1f\nlogged/s      %.1f\n",
		    (double)(now.commit - last->commit) / s,
		    (double)(now.leaves - last->leaves) / s);
	*last = now;
}

static enum code once(struct cli_args *a, struct session *s, bool clear,
    struct seen *last, struct err *e)
{
	struct client_answer answer;
	json_t *o = NULL;
	enum code rc = current_get(s, "/v1/status", &answer, e);

	if (rc == E_OK)
		rc = client_answer_json(&answer, &o, e);
	client_answer_free(&answer);
	if (clear)
		fprintf(a->out, "\033[H\033[2J");
	if (rc == E_OK)
		add_own_end(o, s);
	if (rc == E_OK && a->form == FORM_JSON)
		rc = output_json(a->out, o, e);
	else if (rc == E_OK && last != NULL)
		print_rates(a->out, o, last);
	if (rc == E_OK && a->form != FORM_JSON)
		print_status(a->out, o);
	json_decref(o);
	return rc;
}

static enum code watch(struct cli_args *a, struct session *s, struct err *e)
{
	const struct timespec second = {1, 0};
	bool clear = a->form == FORM_TABLE && isatty(fileno(a->out));
	struct seen last = {0};
	enum code rc;

	for (;;) {
		rc = once(a, s, clear, &last, e);
		if (rc == E_UNAVAILABLE || rc == E_TIMEOUT)
			output_error(a->err, e->text);
		else if (rc != E_OK)
			return rc;
		if (fflush(a->out) != 0)
			return err_set(e, E_IO, "cannot write the output");
		nanosleep(&second, NULL);
	}
}

static enum code run(struct cli_args *a, struct err *e)
{
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK)
		return rc;
	return cli_flag(a, "--watch") ? watch(a, s, e)
				      : once(a, s, false, NULL, e);
}

const struct cli_command cli_status[] = {
    {"status", NULL, NULL, 0, 0,
	"show the members, leader, log indexes, tree head and alarms", run,
	{{"--watch", NULL, "refresh every second until interrupted", CLI_PLAIN},
	    {0}},
	.page = "docs/runbooks/health-checks.md",
	.examples = {{"Check the members, the quorum and the alarms", ""},
	    {"Watch the members during a restart or an upgrade", "--watch"}}},
    {0},
};
