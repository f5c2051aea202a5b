#include "cli/term/output.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "base/unicode.h"
#include "cli/term/headings.h"
#include "cli/term/look.h"
#include "cli/term/terminal.h"

#define FIELDS_MAX 64
#define COLUMNS_MAX 16
#define GAP 2         /* between columns */
#define LAST_LEAST 16 /* room in which a cell goes on below itself */

/* "head.root": a member of a member. */
static const json_t *field_of(const json_t *o, const char *field)
{
	const char *dot = strchr(field, '.');
	char name[40];

	if (dot == NULL)
		return json_object_get(o, field);
	snprintf(name, sizeof(name), "%.*s", (int)(dot - field), field);
	return field_of(json_object_get(o, name), dot + 1);
}

/* ---- Tables ---- */

/* The columns that fit the line, and how wide each is. */
struct layout {
	const struct column *columns[COLUMNS_MAX];
	size_t widths[COLUMNS_MAX], n, room;
};

static size_t width_of(FILE *f, const json_t *rows, const struct column *c)
{
	size_t width = strlen(headings_for(f, c->title));
	CLEANUP(buf_free) struct buf cell = {0};

	for (size_t i = 0; i < json_array_size(rows); i++) {
		buf_clear(&cell);
		look_add(&cell, field_of(json_array_get(rows, i), c->field),
		    c->look);
		if (unicode_width(buf_span(&cell)) > width)
			width = unicode_width(buf_span(&cell));
	}
	return width;
}

/* The last one that can be spared goes; false: none can. */
static bool spare_one(struct layout *l)
{
	size_t i = l->n;

	while (i > 0 && (l->columns[i - 1]->look & SPARE) == 0)
		i--;
	if (i == 0)
		return false;
	for (l->n--; i <= l->n; i++) {
		l->columns[i - 1] = l->columns[i];
		l->widths[i - 1] = l->widths[i];
	}
	return true;
}

static void lay_out(
    struct layout *l, FILE *f, const json_t *rows, const struct column *columns)
{
	size_t total;

	l->room = terminal_room(f);
	for (l->n = 0; l->n < COLUMNS_MAX && columns[l->n].title != NULL;
	     l->n++) {
		l->columns[l->n] = &columns[l->n];
		l->widths[l->n] = width_of(f, rows, &columns[l->n]);
	}
	do {
		total = 0;
		for (size_t i = 0; i < l->n; i++)
			total += l->widths[i] + (i > 0 ? GAP : 0);
	} while (total > l->room && spare_one(l));
}

static enum ink ink_of(const struct buf *cell, unsigned look)
{
	static const struct {
		const char *word;
		enum ink ink;
	} words[] = {{"revoked", INK_BAD}, {"removed", INK_BAD},
	    {"never", INK_BAD}, {"suspended", INK_BAD},
	    {"expired", INK_DOUBT}, {"retired", INK_DOUBT},
	    {"leaving", INK_DOUBT}, {"joining", INK_DOUBT},
	    {"learner", INK_DOUBT}};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if ((look & ~(unsigned)SPARE) == AS_STATE &&
		    span_eq_str(buf_span(cell), words[i].word))
			return words[i].ink;
	return INK_NONE;
}

/* One cell; the last one of a line goes on below itself where somebody looks,
 * and nowhere else: programs take a line for a row. */
static void print_cell(FILE *f, const struct layout *l, size_t at, size_t c,
    struct buf *cell, enum ink ink)
{
	bool last = c + 1 == l->n;
	size_t width = unicode_width(buf_span(cell));

	buf_add_u8(cell, 0);
	if (cell->failed)
		return;
	if (ink != INK_NONE)
		fputs(terminal_ink(f, ink), f);
	if (last && terminal_is(f) && at + LAST_LEAST <= l->room)
		terminal_wrap(f, at, at, (const char *)cell->p);
	else
		fputs((const char *)cell->p, f);
	if (ink != INK_NONE)
		fputs(terminal_ink(f, INK_NONE), f);
	if (last)
		fputc('\n', f);
	else
		fprintf(f, "%*s", (int)(l->widths[c] - width + GAP), "");
}

/* row NULL: the titles. */
static void print_row(FILE *f, const struct layout *l, const json_t *row)
{
	CLEANUP(buf_free) struct buf cell = {0};
	size_t at = 0;

	for (size_t c = 0; c < l->n; c++) {
		const struct column *k = l->columns[c];

		buf_clear(&cell);
		if (row == NULL)
			buf_add_str(&cell, headings_for(f, k->title));
		else
			look_add(&cell, field_of(row, k->field), k->look);
		print_cell(f, l, at, c, &cell,
		    row == NULL ? INK_TITLE : ink_of(&cell, k->look));
		at += l->widths[c] + GAP;
	}
}

void output_table(FILE *f, const json_t *rows, const struct column *columns)
{
	struct layout l;

	lay_out(&l, f, rows, columns);
	print_row(f, &l, NULL);
	for (size_t i = 0; i < json_array_size(rows); i++)
		print_row(f, &l, json_array_get(rows, i));
}

void output_fields(FILE *f, const json_t *o, const struct column *columns)
{
	struct layout l = {.n = 1, .room = terminal_room(f)};
	size_t width = 0;
	CLEANUP(buf_free) struct buf cell = {0};

	for (const struct column *c = columns; c->title != NULL; c++)
		if (strlen(headings_for(f, c->title)) > width)
			width = strlen(headings_for(f, c->title));
	for (const struct column *c = columns; c->title != NULL; c++) {
		buf_clear(&cell);
		look_add(&cell, field_of(o, c->field), c->look);
		fprintf(f, "%-*s  ", (int)width, headings_for(f, c->title));
		print_cell(
		    f, &l, width + GAP, 0, &cell, ink_of(&cell, c->look));
	}
}

void output_fields_set(FILE *f, const json_t *o, const struct column *columns)
{
	struct column used[FIELDS_MAX + 1] = {{0}};
	size_t n = 0;

	for (const struct column *c = columns;
	     c->title != NULL && n < FIELDS_MAX; c++) {
		const json_t *v = json_object_get(o, c->field);

		if (json_is_integer(v) ||
		    json_string_length(v) + json_array_size(v) > 0)
			used[n++] = *c;
	}
	output_fields(f, o, used);
}

void output_text(FILE *f, const char *s)
{
	CLEANUP(buf_free) struct buf text = {0};

	look_add_text(&text, s);
	fprintf(
	    f, "%.*s", (int)text.len, text.len > 0 ? (const char *)text.p : "");
}

void output_lines(FILE *f, const char *s)
{
	const char *end;

	for (; (end = strchr(s, '\n')) != NULL; s = end + 1) {
		char *line = strndup(s, (size_t)(end - s));

		output_text(f, line == NULL ? "" : line);
		fputs("\n", f);
		free(line);
	}
	output_text(f, s);
}

static json_t *warned; /* {"STREAM LINE": true} */

static void warn_once(FILE *f, struct span line)
{
	json_auto_t *key = json_sprintf("%p %.*s", (void *)f, SPAN_ARG(line));
	const char *name = json_string_value(key);

	if (warned == NULL)
		warned = json_object();
	if (json_object_get(warned, name) == NULL)
		(void)fprintf(f, "%.*s\n", SPAN_ARG(line));
	(void)json_object_set_new(warned, name, json_true());
}

void output_warnings(FILE *f, struct span lines)
{
	struct span line;

	while (span_line(&lines, &line))
		warn_once(f, line);
	if (lines.len > 0)
		warn_once(f, lines);
}

void output_clauses(FILE *f, struct span lines)
{
	CLEANUP(buf_free) struct buf all = {0};
	struct span line;

	while (span_line(&lines, &line))
		buf_printf(&all, "Warning: %.*s.\n", SPAN_ARG(line));
	output_warnings(f, buf_span(&all));
}

static struct {
	FILE *f, *to;
	char *text;
	size_t len, shown;
} later;

FILE *output_later(FILE *f)
{
	if (later.f == NULL &&
	    (later.f = open_memstream(&later.text, &later.len)) != NULL)
		later.to = f;
	return later.to == f ? later.f : f;
}

void output_restart(void)
{
	if (later.f != NULL)
		(void)fclose(later.f);
	free(later.text);
	memset(&later, 0, sizeof(later));
}

void output_now(void)
{
	if (later.f == NULL || fflush(later.f) != 0)
		return;
	(void)fwrite(
	    later.text + later.shown, 1, later.len - later.shown, later.to);
	(void)fflush(later.to);
	later.shown = later.len;
}

void output_end(void)
{
	output_now();
	output_restart();
	json_decref(warned);
	warned = NULL;
}

void output_error(FILE *f, const char *why)
{
	fprintf(f, "%squorate:%s ", terminal_ink(f, INK_BAD),
	    terminal_ink(f, INK_NONE));
	output_text(f, why);
	fputs("\n", f);
}

enum code output_json(FILE *f, const json_t *o, struct err *e)
{
	char *text = json_dumps(o, JSON_INDENT(2) | JSON_ENCODE_ANY);

	if (text == NULL)
		return err_nomem(e);
	fprintf(f, "%s\n", text);
	free(text);
	return E_OK;
}

enum code output_pack(
    const struct cli_args *a, struct err *e, const char *fmt, ...)
{
	va_list ap;
	json_auto_t *o = NULL;

	va_start(ap, fmt);
	o = json_vpack_ex(NULL, 0, fmt, ap);
	va_end(ap);
	return output_json(a->out, o, e);
}

enum code output_list(const struct cli_args *a, const json_t *rows,
    const struct column *columns, const char *none, struct err *e)
{
	if (a->form == FORM_JSON)
		return output_json(a->out, rows, e);
	if (json_array_size(rows) > 0)
		output_table(a->out, rows, columns);
	else
		fprintf(a->out, "%s\n", none);
	return E_OK;
}

enum code output_object(const struct cli_args *a, const json_t *o,
    const struct column *columns, struct err *e)
{
	if (a->form == FORM_JSON)
		return output_json(a->out, o, e);
	output_fields(a->out, o, columns);
	return E_OK;
}

enum code output_document(
    const struct cli_args *a, struct span text, struct err *e)
{
	const char *file = cli_value(a, "--out");
	json_auto_t *o = NULL;

	if (file != NULL)
		return fs_write(file, text, 0644, e);
	if (a->form != FORM_JSON)
		return fwrite(text.p, 1, text.len, a->out) == text.len
			   ? E_OK
			   : err_set(e, E_IO, "cannot write the output");
	o = json_loadb((const char *)text.p, text.len, 0, NULL);
	if (o == NULL)
		return output_pack(a, e, "{s:s%}", "pem", text.p, text.len);
	return output_json(a->out, o, e);
}

const char *output_string(const json_t *o, const char *name)
{
	const char *s = json_string_value(json_object_get(o, name));

	return s != NULL ? s : "";
}

uint64_t output_number(const json_t *o, const char *name)
{
	return (uint64_t)json_integer_value(json_object_get(o, name));
}

json_t *output_find(const json_t *rows, const char *field, const char *text)
{
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (strcmp(output_string(json_array_get(rows, i), field),
			text) == 0)
			return json_array_get(rows, i);
	return NULL;
}

const char *output_logged_at(
    char out[40], const struct cli_args *a, uint64_t index)
{
	out[0] = '\0';
	if (cli_flag(a, "--verbose"))
		(void)snprintf(
		    out, 40, " (log index %llu)", (unsigned long long)index);
	return out;
}

FILE *output_words(const struct cli_args *a)
{
	return a->form == FORM_JSON ? NULL : a->out;
}
