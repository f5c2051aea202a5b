/* output_csv.c -- Prints lists as CSV. */
#include "cli/term/output_csv.h"

#include <errno.h>
#include <string.h>

enum code output_csv_form(struct cli_args *a, bool pem, struct err *e)
{
	const char *form = cli_value(a, "-o");

	if (form != NULL && strcmp(form, "csv") == 0) {
		a->form = FORM_CSV;
		return E_OK;
	}
	return cli_form(a, pem, &(struct err){0}) == E_OK
		   ? E_OK
		   : cli_usage(e, "-o %s: expected table, %scsv or json", form,
			 pem ? "pem, " : "");
}

enum code output_csv_rows(
    struct output_csv *csv, const json_t *rows, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc;

	if (!csv->begun)
		csv_add_header(&text, csv->columns);
	csv->begun = true;
	for (size_t i = 0; i < json_array_size(rows); i++)
		csv_add_row(&text, json_array_get(rows, i), csv->columns);
	if ((rc = buf_check(&text, e)) == E_OK && text.len > 0 &&
	    fwrite(text.p, 1, text.len, csv->f) != text.len)
		rc = err_set(
		    e, E_IO, "cannot write the CSV: %s", strerror(errno));
	return rc;
}
