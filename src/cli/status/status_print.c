#include "cli/status/status_print.h"

#include <string.h>

#include "base/clock.h"
#include "cli/certs/stranded.h"
#include "cli/domain/contexts.h"
#include "cli/status/status_restore.h"
#include "cli/roots/rotation.h"
#include "cli/session/others.h"
#include "cli/term/look.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "cli/term/terminal.h"
#include "verdict/health.h"
#include "verdict/health_facts.h"
#include "json/json.h"

#define PODS_SHOWN 10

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

static const struct column brief_members[] = {
    {"NODE", "id", AS_IS},
    {"CLUSTER", "cluster", AS_IS},
    {"STATE", "state", AS_STATE},
    {"LEADER", "leader", AS_IS},
    {"REACHABLE", "reachable", AS_IS},
    {"ISSUING", "issuing", AS_IS},
    {"VERSION", "version", SPARE},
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

static size_t count_voters(const struct node_status *st)
{
	size_t n = 0;

	for (size_t i = 0; i < st->members_n; i++)
		n += st->members[i].state == MEMBER_VOTER;
	return n;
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
	(void)fputc('\n', f);
	output_table(f, rows, ends);
}

static void print_offline(FILE *f, const struct node_status *st)
{
	const json_t *o = json_object_get(st->json, "offline");
	const json_t *open = json_object_get(o, "open_intervals");

	if (st->offline.yes || st->journal_bytes > 0) {
		(void)fputc('\n', f);
		output_fields(f, o, offline);
	}
	if (json_array_size(open) > 0) {
		(void)fputc('\n', f);
		output_table(f, open, intervals);
	}
}

static void advise_two_voters(FILE *f, const struct node_status *st)
{
	if (count_voters(st) != 2 || st->window_s != 0)
		return;
	(void)fputs("\nThere are only two voters: the loss of either stops "
		    "issuance. Add a witness\n"
		    "node at a third site (quorate join --witness, or the "
		    "chart's witness=true),\n"
		    "or let nodes issue without a quorum: quorate policy set "
		    "--offline-window 72h\n",
	    f);
	if (st->level < CA_LEVEL_1_1)
		(void)fputs("That needs feature level 7; see quorate upgrade "
			    "status.\n",
		    f);
}

static void print_warnings(FILE *f, const json_t *warnings)
{
	for (size_t i = 0; i < json_array_size(warnings); i++) {
		const char *s = json_string_value(json_array_get(warnings, i));

		(void)fputs("\nWarning: ", f);
		output_text(f, s != NULL ? s : "");
		(void)fputs(".\n", f);
	}
}

/* ---- The verdict, and what hurts ---- */

static void print_sentence(FILE *f, const char *prefix, const char *text)
{
	CLEANUP(buf_free) struct buf line = {0};

	buf_add_str(&line, prefix);
	look_add_text(&line, text);
	if (buf_add_u8(&line, 0) && terminal_is(f))
		terminal_wrap(f, 0, 0, (const char *)line.p);
	else if (!line.failed)
		(void)fputs((const char *)line.p, f);
	(void)fputc('\n', f);
}

static void print_verdict(FILE *f, const json_t *health)
{
	const char *mood = output_string(health, "mood");
	const char *next = output_string(health, "next");

	(void)fputs(terminal_ink(f, strcmp(mood, "bad") == 0    ? INK_BAD
				    : strcmp(mood, "warn") == 0 ? INK_DOUBT
								: INK_TITLE),
	    f);
	print_sentence(f, "", output_string(health, "summary"));
	(void)fputs(terminal_ink(f, INK_NONE), f);
	if (next[0] == '\0')
		return;
	print_sentence(f, "", output_string(health, "text"));
	print_sentence(f, "Next: ", next);
}

/* Unless `all`, it leaves out the one that the verdict has just quoted. */
static void print_alarms(FILE *f, const json_t *o, bool all)
{
	const json_t *alarms = json_object_get(o, "alarms");
	const char *quote = health_told(o).quote;
	size_t shown = 0;

	for (size_t i = 0; i < json_array_size(alarms); i++) {
		const char *s = json_string_value(json_array_get(alarms, i));

		if (s == NULL || (!all && strcmp(s, quote) == 0))
			continue;
		(void)fprintf(f, "%s%sALARM%s  ", shown++ == 0 ? "\n" : "",
		    terminal_ink(f, INK_BAD), terminal_ink(f, INK_NONE));
		output_text(f, s);
		(void)fputc('\n', f);
	}
}

/* A new replica looks like the replacement of an old one. */
static void print_replaced(FILE *f, const json_t *rows)
{
	size_t n = json_array_size(rows);

	if (n == 0)
		return;
	(void)fprintf(f,
	    "\n%zu pod%s that needed a new certificate seem%s to be replaced. "
	    "To make sure, run quorate doctor --kube-context CONTEXT for each "
	    "cluster.\n",
	    n, n == 1 ? "" : "s", n == 1 ? "s" : "");
}

static void print_root_removed(FILE *f, const struct node_status *st)
{
	if (st->untrusted_before[0] != '\0')
		(void)fprintf(f,
		    "\nThe previous root was removed early, and proxies that "
		    "have not renewed since then still trust it. %sRun quorate "
		    "root rotate --dry-run to list them, and see "
		    "docs/how-to/rotate-root.md#if-the-root-key-is-"
		    "compromised.\n",
		    health_has_corporate_anchor(st->json) ? ROTATION_SAME_ANCHOR
			" "
							  : "");
}

static void print_pods(FILE *f, const json_t *cut_off, bool all)
{
	const json_t *rows = json_object_get(cut_off, "pods");
	json_int_t more =
	    json_integer_value(json_object_get(cut_off, "more_pods"));
	json_auto_t *shown = json_array();
	size_t n = json_array_size(rows);

	for (size_t i = 0; i < n && (all || i < PODS_SHOWN); i++)
		(void)json_array_append(shown, json_array_get(rows, i));
	if (n > 0) {
		(void)fputs("\nThese pods need a new certificate. quorate "
			    "doctor checks which of them still run.\n",
		    f);
		stranded_print(f, shown);
	}
	if (json_array_size(shown) < n)
		(void)fprintf(f, "--all lists %zu more.\n", n - PODS_SHOWN);
	if (more > 0)
		(void)fprintf(f,
		    "Another %lld are listed once you have restarted these.\n",
		    more);
}

/* The verdict may have named the only one. */
static void print_held(FILE *f, const json_t *o)
{
	const json_t *rows =
	    json_object_get(json_object_get(o, "deny_rules"), "held");

	if (json_array_size(rows) == 0 ||
	    (json_array_size(rows) == 1 && health_told(o).held_rule))
		return;
	(void)fputc('\n', f);
	others_print_held(f, rows);
}

static void print_unrenewed(FILE *f, const json_t *o)
{
	static const struct column columns[] = {{"CLUSTER", "cluster", AS_IS},
	    {"CAUSE", "cause", AS_IS}, {"LAST EXPIRY (UTC)", "until", AS_TIME},
	    {"WORKLOADS", "workloads", AS_IS}, {NULL, NULL, 0}};
	const json_t *rows = json_object_get(o, "unrenewed");

	if (json_array_size(rows) == 0)
		return;
	(void)fputs("\nThese workloads may get no new certificates:\n", f);
	output_table(f, rows, columns);
}

static void print_deliberate(FILE *f, const json_t *rows)
{
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		char since[MINUTE_SIZE];

		if (strcmp(output_string(row, "kind"), "blocked_cluster") != 0)
			continue;
		(void)fputs("Cluster ", f);
		output_text(f, output_string(row, "cluster"));
		(void)fputs(" has been blocked since ", f);
		output_text(f, minute_text(since, output_string(row, "since")));
		(void)fputs(", so its pods get no certificates.\n", f);
	}
}

/* A node knows its cluster's name, but not the reader's context for it. */
static void print_command(FILE *f, const char *command, const char *dir)
{
	static const char option[] = " --kube-context ";
	CLEANUP(buf_free) struct buf context = {0};
	const char *at = strstr(command, option);
	const char *name = at != NULL ? at + strlen(option) : "";
	size_t len = strcspn(name, " ");
	char cluster[CA_NAME_MAX + 1];

	if (at != NULL &&
	    span_copy(cluster, sizeof(cluster), span_of(name, len)) &&
	    contexts_find(dir, cluster, &context, &(struct err){0}) == E_OK)
		(void)fprintf(f, "    %.*s%s%s\n", (int)(name - command),
		    command, SHELL_WORD((const char *)context.p), name + len);
	else
		(void)fprintf(f, "    %s\n", command);
}

static void print_owed(FILE *f, const struct node_status *st, const char *dir)
{
	char label[OWED_ID_SIZE + 8];

	if (st->owed_n > 0)
		(void)fputs("\nThese steps are still owed after a theft "
			    "(docs/runbooks/compromised-node.md):\n",
		    f);
	for (const struct owed_status *o = st->owed; o < st->owed + st->owed_n;
	     o++) {
		(void)snprintf(label, sizeof(label), "%s: ", o->id);
		print_sentence(f, label, o->text);
		if (o->next[0] != '\0')
			print_command(f, o->next, dir);
	}
}

static void print_not_asked(FILE *f, const struct node_status *st)
{
	for (size_t i = 0; i < st->not_asked_n; i++) {
		const struct member_status *m = &st->not_asked[i];

		(void)fprintf(f, "Node %llu (", (unsigned long long)m->id);
		output_text(f, m->cluster);
		(void)fputs(") did not answer this command, so its own alarms "
			    "are not known.\n",
		    f);
	}
}

/* ---- The tables ---- */

static void print_table(
    FILE *f, const json_t *rows, const struct column *columns)
{
	if (json_array_size(rows) == 0)
		return;
	(void)fputc('\n', f);
	output_table(f, rows, columns);
}

static void print_clients(FILE *f, const json_t *rows)
{
	if (terminal_is(f))
		(void)json_object_set_new(output_find(rows, "who", "strangers"),
		    "who", json_string("unauthenticated"));
	print_table(f, rows, clients);
}

/* A node counts as reachable for some seconds after its last message. */
static void print_members(
    FILE *f, const json_t *rows, const struct column *columns)
{
	json_auto_t *shown = json_deep_copy(rows);
	json_t *m;
	size_t i;

	json_array_foreach(shown, i, m)
	{
		if (!json_is_true(json_object_get(m, "doubted")))
			continue;
		(void)json_object_set_new(
		    m, "reachable", json_string("unknown"));
		(void)json_object_set_new(m, "issuing", json_string("unknown"));
	}
	print_table(f, shown, columns);
}

static void print_all(FILE *f, const struct node_status *st)
{
	const json_t *o = st->json;

	(void)fputc('\n', f);
	output_fields(f, o, summary);
	if (st->issuing.no)
		print_sentence(f, "not issuing here: ", st->issuing_why);
	print_members(f, json_object_get(o, "members"), members);
	print_offline(f, st);
	print_table(f, json_object_get(o, "crls"), crls);
	print_table(f, json_object_get(o, "hierarchy"), hierarchy);
	print_ends(f, json_object_get(o, "ends"));
	print_clients(f, json_object_get(o, "clients"));
}

static void print_brief(FILE *f, const struct node_status *st)
{
	const json_t *rows = json_object_get(st->json, "members");
	json_auto_t *current = json_array();
	char backup[MINUTE_SIZE];

	for (size_t i = 0; i < st->members_n; i++)
		if (st->members[i].state != MEMBER_REMOVED)
			(void)json_array_append(
			    current, json_array_get(rows, i));
	print_members(f, current, brief_members);
	(void)minute_text(backup, st->last_backup);
	(void)fprintf(f, "\nLast backup: %s. For more, add --all.\n",
	    backup[0] != '\0' ? backup
	    : st->quorum.yes  ? "none"
			      : "none that this node knows of");
}

void status_print(
    FILE *f, const struct node_status *st, bool all, const char *dir)
{
	const json_t *o = st->json, *cut_off = json_object_get(o, "cut_off");

	print_verdict(f, json_object_get(o, "health"));
	print_deliberate(f, json_object_get(o, "deliberate"));
	print_not_asked(f, st);
	print_pods(f, cut_off, all);
	print_replaced(f, json_object_get(cut_off, "probably_replaced"));
	print_owed(f, st, dir);
	print_root_removed(f, st);
	print_unrenewed(f, o);
	print_alarms(f, o, all);
	print_held(f, o);
	(all ? print_all : print_brief)(f, st);
	status_restore_print(f, st, all);
	print_warnings(f, json_object_get(o, "warnings"));
	advise_two_voters(f, st);
}
