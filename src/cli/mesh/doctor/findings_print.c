/* Prints the report of `quorate doctor` so that it fits a terminal, or as
 * JSON. */
#include <string.h>

#include "cli/mesh/doctor/findings.h"
#include "cli/term/look.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"

#define SHOWN 5          /* of equal rows, of components and of commands */
#define OTHER_COLUMNS 47 /* the width of those that are never left out */
#define NAME_LEAST 20
#define INDENT 3

static const struct column columns[] = {{"KIND", "kind", AS_IS},
    {"NAME", "name", AS_IS}, {"VERSION", "version", AS_IS | SPARE},
    {"CERTIFICATES", "certificates", AS_IS},
    {"REVOCATION", "revocation", AS_IS}, {"FINDINGS", "findings", AS_IS},
    {NULL, NULL, AS_IS}};

/* ---- The table ---- */

/* "NAMESPACE/NAME" without the kind of workload, in at most `room` bytes. */
static json_t *name_cell(const struct component *row, size_t room)
{
	const char *name = row->name;
	const char *slash = strchr(name, '/');
	CLEANUP(buf_free) struct buf b = {0};
	json_t *cell;

	look_add_text(&b, row->ns);
	if (name[0] != '\0') {
		buf_add_str(&b, "/");
		look_add_text(&b, slash != NULL ? slash + 1 : name);
	}
	if (b.len <= room)
		cell = json_sprintf("%.*s", SPAN_ARG(buf_span(&b)));
	else
		cell = json_sprintf("%.*s..%.*s", (int)(room / 2 - 1),
		    (const char *)b.p, (int)(room / 2 - 1),
		    (const char *)b.p + b.len - (room / 2 - 1));
	return cell;
}

/* "-" if there is no text. */
static json_t *cell_of(const struct buf *b)
{
	return b->len == 0 ? json_string("-")
			   : json_stringn((const char *)b->p, b->len);
}

static json_t *versions_cell(const struct component *row)
{
	CLEANUP(buf_free) struct buf b = {0};

	KUBE_EACH(version, row->versions)
		buf_printf(&b, "%s%s", b.len > 0 ? "," : "", *version);
	return cell_of(&b);
}

static json_t *findings_cell(const struct component *row)
{
	CLEANUP(buf_free) struct buf b = {0};

	KUBE_EACH(finding, row->findings)
		buf_printf(
		    &b, "%s%zu", b.len > 0 ? "," : "", (*finding)->number);
	return cell_of(&b);
}

/* Rows that differ only in their names: {KEY: [LINE]}, in the rows' order. */
static json_t *group_rows(const struct findings *r, size_t room)
{
	json_t *groups = json_object();

	KUBE_EACH(row, r->rows) {
		json_t *line = json_pack("{s:s, s:o, s:o, s:s, s:s, s:o}",
		    "kind", row->kind, "name", name_cell(row, room), "version",
		    versions_cell(row), "certificates", row->certificates,
		    "revocation", enforced_words[row->enforced], "findings",
		    findings_cell(row));
		char key[300];

		snprintf(key, sizeof(key), "%s %s %s %s %s",
		    output_string(line, "kind"),
		    output_string(line, "certificates"),
		    output_string(line, "revocation"),
		    output_string(line, "version"),
		    output_string(line, "findings"));
		if (json_object_get(groups, key) == NULL)
			json_object_set_new(groups, key, json_array());
		json_array_append_new(json_object_get(groups, key), line);
	}
	return groups;
}

/* How many of n entries are shown. */
static size_t shown_of(size_t n, bool all)
{
	return all || n <= SHOWN ? n : SHOWN - 2;
}

static void add_lines(json_t *lines, json_t *groups, const char *kind, bool all)
{
	const char *key;
	json_t *group;

	json_object_foreach(groups, key, group)
	{
		size_t n = json_array_size(group), shown = shown_of(n, all);
		json_t *rest = json_array_get(group, shown);

		if (strncmp(key, kind, strlen(kind)) != 0)
			continue;
		for (size_t i = 0; i < shown; i++)
			json_array_append(lines, json_array_get(group, i));
		if (rest == NULL)
			continue;
		json_object_set_new(
		    rest, "name", json_sprintf("(%zu more)", n - shown));
		json_array_append(lines, rest);
	}
}

static void print_table(FILE *f, const struct findings *r, bool all)
{
	static const char *const kinds[] = {
	    "istiod", "ztunnel", "gateway", "waypoint", "namespace"};
	size_t room = terminal_room(f);
	json_auto_t *lines = json_array(), *groups = NULL;

	room = room > OTHER_COLUMNS + NAME_LEAST ? room - OTHER_COLUMNS
						 : NAME_LEAST;
	groups = group_rows(r, all ? SIZE_MAX : room);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		add_lines(lines, groups, kinds[i], all);
	output_table(f, lines, columns);
}

/* ---- Findings ---- */

/* Prints the text, which is escaped already, and empties it. */
static void print_paragraph(FILE *f, size_t at, struct buf *text)
{
	if (buf_add_u8(text, 0)) {
		fprintf(f, "%*s", (int)at, "");
		terminal_wrap(f, at, INDENT, (const char *)text->p);
		fputc('\n', f);
	}
	buf_clear(text);
}

static void add_affects(struct buf *b, struct kube_texts affects, bool all)
{
	size_t n = affects.n, shown = shown_of(n, all);

	buf_add_str(b, "Affects: ");
	for (size_t i = 0; i < shown; i++) {
		buf_add_str(b, i > 0 ? ", " : "");
		look_add_text(b, affects.v[i]);
	}
	if (shown < n)
		buf_printf(b, " and %zu more", n - shown);
}

/* A command is never wrapped, so that it can be copied. */
static void print_commands(FILE *f, struct kube_texts commands, bool all)
{
	size_t n = commands.n, shown = shown_of(n, all);

	for (size_t i = 0; i < shown; i++) {
		fputs("     ", f);
		output_text(f, commands.v[i]);
		fputc('\n', f);
	}
	if (shown < n)
		fprintf(f, "     # and %zu more: add --all\n", n - shown);
}

static void print_finding(FILE *f, const struct finding *finding, bool all)
{
	CLEANUP(buf_free) struct buf b = {0};

	fputc('\n', f);
	buf_printf(&b, "%zu. %s (%s): ", finding->number,
	    severity_words[finding->severity], finding->check);
	look_add_text(&b, finding->message);
	print_paragraph(f, 0, &b);
	if (finding->affects.n > 0) {
		add_affects(&b, finding->affects, all);
		print_paragraph(f, INDENT, &b);
	}
	buf_printf(&b, "Fix: %s", finding->fix);
	print_paragraph(f, INDENT, &b);
	print_commands(f, finding->commands, all);
}

static const struct column domains[] = {
    {"FEDERATED DOMAIN", "trust_domain", AS_IS},
    {"LAST FETCH (UTC)", "last_fetch", AS_TIME},
    {"EXPIRES (UTC)", "not_after", AS_TIME},
    {"TRUSTED BY PROXIES IN", "namespaces", AS_IS},
    {NULL, NULL, 0},
};

static void print_summary(FILE *f, const struct findings *r)
{
	size_t problems = findings_count(r, SEVERITY_PROBLEM);
	size_t unknown = findings_count(r, SEVERITY_UNKNOWN);

	fputc('\n', f);
	if (problems > 0)
		fprintf(f, "%zu problem%s found%s", problems,
		    problems == 1 ? "" : "s", unknown > 0 ? ", and " : ".\n");
	if (unknown > 0)
		fprintf(f, "%zu check%s could not be completed.%s\n", unknown,
		    unknown == 1 ? "" : "s",
		    problems == 0 ? " The other checks passed." : "");
	if (problems + unknown == 0)
		fputs("No problems found.\n", f);
}

void findings_print(FILE *f, const struct findings *r, bool all)
{
	if (r->rows.n > 0)
		print_table(f, r, all);
	if (json_array_size(r->federation) > 0) {
		fputc('\n', f);
		output_table(f, r->federation, domains);
	}
	KUBE_EACH(finding, r->findings) {
		print_finding(f, *finding, all);
	}
	print_summary(f, r);
}

/* ---- JSON ---- */

/* Takes over both.  NULL: either was, or memory ran out. */
static json_t *append(json_t *list, json_t *value)
{
	if (json_array_append_new(list, value) == 0)
		return list;
	json_decref(list);
	return NULL;
}

static json_t *texts_json(struct kube_texts texts)
{
	json_t *list = json_array();

	KUBE_EACH(text, texts)
		list = append(list, json_string(*text));
	return list;
}

static json_t *row_json(const struct component *row)
{
	json_t *numbers = json_array();

	KUBE_EACH(finding, row->findings)
		numbers = append(
		    numbers, json_integer((json_int_t)(*finding)->number));
	return json_pack("{s:s, s:s, s:s, s:o, s:s, s:o, s:s, s:o}", "kind",
	    row->kind, "namespace", row->ns, "name", row->name, "versions",
	    texts_json(row->versions), "certificates", row->certificates,
	    "ca_addresses", texts_json(row->ca_addresses), "revocation",
	    enforced_words[row->enforced], "findings", numbers);
}

static json_t *finding_json(const struct finding *finding)
{
	return json_pack("{s:I, s:s, s:s, s:s, s:o, s:s, s:o}", "number",
	    (json_int_t)finding->number, "check", finding->check, "severity",
	    severity_words[finding->severity], "message", finding->message,
	    "affects", texts_json(finding->affects), "fix", finding->fix,
	    "commands", texts_json(finding->commands));
}

json_t *findings_rows_json(const struct findings *r)
{
	json_t *list = json_array();

	KUBE_EACH(row, r->rows)
		list = append(list, row_json(row));
	return list;
}

json_t *findings_json(const struct findings *r)
{
	json_t *list = json_array();

	KUBE_EACH(finding, r->findings)
		list = append(list, finding_json(*finding));
	return list;
}
