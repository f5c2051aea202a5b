/* output_csv.h -- `-o csv`, for the commands that have it. */
#ifndef QUORATE_CLI_OUTPUT_CSV_H
#define QUORATE_CLI_OUTPUT_CSV_H

#include "cli/cli.h"
#include "json/csv.h"

/* As cli_form, and also takes csv. */
enum code output_csv_form(
    struct cli_args *a, bool pem, struct err *e) MUST_CHECK;

/* A list that is printed in parts. */
struct output_csv {
	FILE *f;
	const struct csv_column *columns;
	bool begun;
};
/* The first call prints the header too.  E_NOMEM, E_IO. */
enum code output_csv_rows(
    struct output_csv *csv, const json_t *rows, struct err *e) MUST_CHECK;

#endif
