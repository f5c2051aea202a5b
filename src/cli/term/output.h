/* output.h -- what commands print: tables for people, JSON for programs.
 * Whatever a node sent is escaped before it reaches a terminal. */
#ifndef QUORATE_CLI_OUTPUT_H
#define QUORATE_CLI_OUTPUT_H

#include <jansson.h>

#include "cli/cli.h"

/* How a table shows a value; JSON has it as it came. */
enum look {
	AS_IS,
	AS_TIME,    /* UTC, to the minute */
	AS_AGE,     /* of seconds, about: 3h */
	AS_AGE_MS,  /* of milliseconds; null: never */
	AS_SPAN,    /* of seconds, exactly, as options take it */
	AS_SPAN_MS, /* the same of milliseconds */
	AS_BYTES,   /* about: 12 MiB */
	AS_NAME,    /* short: NAMESPACE/ACCOUNT of a SPIFFE ID, the first digits
		       of a hash: by them commands take it */
	AS_STATE,   /* in the colour of what it means */
	SPARE =
	    0x100 /* not where the others fill the line; the last one first */
};

struct column {
	const char *title, *field;
	unsigned look; /* and SPARE, or not */
};

/* One line a row, and as wide as there is room: terminal_room.  columns ends
 * with a NULL title. */
void output_table(FILE *f, const json_t *rows, const struct column *columns);
/* One line a field: "title   value"; hashes and times are whole here. */
void output_fields(FILE *f, const json_t *o, const struct column *columns);
/* The same without the fields that have no text, number or item. */
void output_fields_set(FILE *f, const json_t *o, const struct column *columns);
/* Where a command's sentences go: a->out, or NULL if it prints JSON. */
FILE *output_words(const struct cli_args *a);
/* Text with control and non-UTF-8 bytes as \xNN. */
void output_text(FILE *f, const char *s);
void output_lines(FILE *f, const char *s); /* the same, but for line feeds */
/* For the end of a sentence: " (log index 12)" with --verbose, otherwise "".
 * The text lasts to the end of the enclosing block. */
#define LOGGED_AT(a, index) output_logged_at((char[40]){0}, a, index)
const char *output_logged_at(
    char out[40], const struct cli_args *a, uint64_t index);
/* Prints each line, unless this command has printed it there before.  A check
 * can run both before the root key is opened and before a change is sent. */
void output_warnings(FILE *f, struct span lines);
/* The same for lines that still lack "Warning: " and their period. */
void output_clauses(FILE *f, struct span lines);
/* A stream whose text goes to f when the command has ended, below its answer or
 * its error.  A command uses it for one f; for another it returns f itself. */
FILE *output_later(FILE *f);
/* Prints what it has so far, for an operator who is about to decide. */
void output_now(void);
/* For cli_main().  If the command runs again, what it kept for later goes. */
void output_restart(void);
void output_end(void);
/* A line that says what went wrong; a node may have written any of it. */
void output_error(FILE *f, const char *why);
enum code output_json(FILE *f, const json_t *o, struct err *e) MUST_CHECK;
/* An object of json_pack's format; what it takes over is dropped. */
enum code output_pack(
    const struct cli_args *a, struct err *e, const char *fmt, ...) MUST_CHECK;
/* The table or the JSON of a list, as a->form says; takes no reference. */
enum code output_list(const struct cli_args *a, const json_t *rows,
    const struct column *columns, const char *none, struct err *e) MUST_CHECK;
/* The same of one object. */
enum code output_object(const struct cli_args *a, const json_t *o,
    const struct column *columns, struct err *e) MUST_CHECK;
/* A document as a node sent it: into the file --out, or printed; in JSON, PEM
 * is a member "pem". */
enum code output_document(
    const struct cli_args *a, struct span text, struct err *e) MUST_CHECK;

/* The member of o with that name as text, or as a number; "" and 0 if it is
 * none. */
const char *output_string(const json_t *o, const char *name);
uint64_t output_number(const json_t *o, const char *name);
/* The first row whose field has that text; NULL. */
json_t *output_find(const json_t *rows, const char *field, const char *text);

#endif
