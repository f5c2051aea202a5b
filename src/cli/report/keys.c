/* keys.c -- The report's list of where each private key is kept. */
#include "audit/key_places.h"
#include "cli/report/report.h"

static const struct column columns[] = {
    {"Key", "kind", AS_IS},
    {"Name", "name", AS_IS},
    {"Kept in", "place", AS_IS},
    {"Evidence", "evidence", AS_IS},
    {"Key ID", "key_id", AS_NAME},
    {NULL, NULL, 0},
};

static json_t *logged_rows(struct report *r)
{
	json_t *rows = key_places_logged(r->then, r->period.since_ms / 1000);

	for (size_t i = 0; i < json_array_size(r->former_keys); i++) {
		json_t *row = json_array_get(r->former_keys, i);

		if (output_find(rows, "key_id", output_string(row, "key_id")) ==
		    NULL)
			report_add(r, rows, json_incref(row));
	}
	return rows;
}

void report_keys(struct report *r)
{
	struct buf *out = &r->html;

	r->keys = json_pack("{s:o, s:o}", "log", logged_rows(r), "nodes",
	    key_places_of_nodes(r->then, r->members));
	out->failed |= r->keys == NULL;
	html_element(out, "h3", "Where keys are kept, as the log declares");
	html_table(out, json_object_get(r->keys, "log"), columns, "");
	html_element(out, "p class=\"note\"",
	    "No place is attested. The command that registered a key declared "
	    "its place; if it did not, the place is unknown.");
	html_element(out, "h3", "Where keys are kept, as the nodes declare");
	html_table(out, json_object_get(r->keys, "nodes"), columns, "");
	html_element(out, "p class=\"note\"",
	    "This table is not from the log. It is what one node had last "
	    "heard when the report was written, so it is unknown in a report "
	    "from a saved log. A seal key encrypts a node's key files, and is "
	    "on the same volume or external.");
}

static void print_rows(const json_t *rows, FILE *out)
{
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		(void)fprintf(out, "  %-8s  %s: ", output_string(row, "place"),
		    output_string(row, "kind"));
		output_text(out, output_string(row, "name"));
		(void)fputc('\n', out);
	}
}

void report_print_keys(const struct report *r, FILE *out)
{
	(void)fputs("Where keys are kept (declared, not attested):\n", out);
	print_rows(json_object_get(r->keys, "log"), out);
	print_rows(json_object_get(r->keys, "nodes"), out);
}
