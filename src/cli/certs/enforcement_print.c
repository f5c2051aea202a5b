/* enforcement_print.c -- The rows of s->change->reach.enforcement, in words. */
#include "cli/certs/enforcement.h"

#include <string.h>

#include "cli/change/change.h"
#include "cli/term/output.h"

static bool has_state(const json_t *o, const char *state)
{
	return strcmp(output_string(o, "state"), state) == 0;
}

bool enforcement_is_partial(const struct session *s)
{
	for (size_t i = 0; i < json_array_size(s->change->reach.enforcement);
	     i++)
		if (has_state(
			json_object_get(
			    json_array_get(s->change->reach.enforcement, i),
			    "crl"),
			"partial"))
			return true;
	return false;
}

static const char *summary(const json_t *crl, const json_t *deny)
{
	if (has_state(deny, "written"))
		return has_state(crl, "published") ? "by deny rule and by CRL"
						   : "by deny rule";
	if (has_state(crl, "published"))
		return "by CRL";
	if (has_state(deny, "in-primary"))
		return "by deny rule, if it reaches the primary's istiod";
	if (has_state(crl, "partial"))
		return "by CRL, but only the known certificates";
	if (has_state(crl, "pending"))
		return "by CRL in a few seconds";
	return has_state(crl, "unknown") ? "not known" : "not yet";
}

static void print_why(FILE *f, const char *means, const json_t *row)
{
	if (!json_is_string(json_object_get(row, "why")))
		return;
	(void)fprintf(f, "    %s: ", means);
	output_text(f, output_string(row, "why"));
	(void)fputs(".\n", f);
}

static bool is_alike(const json_t *a, const json_t *b)
{
	return json_equal(
		   json_object_get(a, "crl"), json_object_get(b, "crl")) &&
	       json_equal(json_object_get(a, "deny_rule"),
		   json_object_get(b, "deny_rule"));
}

/* Names the clusters with the result of that row.  False: an earlier row has
 * done that. */
static bool print_clusters(FILE *f, const json_t *rows, size_t at)
{
	const json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
	{
		if (!is_alike(row, json_array_get(rows, at)))
			continue;
		if (i < at)
			return false;
		(void)fputs(i == at ? "  " : ", ", f);
		output_text(f, output_string(row, "cluster"));
	}
	return true;
}

void enforcement_print(FILE *f, const struct session *s)
{
	const json_t *row;
	size_t i;

	json_array_foreach(s->change->reach.enforcement, i, row)
	{
		const json_t *crl = json_object_get(row, "crl");
		const json_t *deny = json_object_get(row, "deny_rule");
		bool listed =
		    has_state(crl, "published") || has_state(crl, "pending");

		if (json_is_null(crl) && json_is_null(deny))
			return;
		(void)fputs(i == 0 ? "Refused in each cluster:\n" : "", f);
		if (!print_clusters(f, s->change->reach.enforcement, i))
			continue;
		(void)fprintf(f, ": %s.\n", summary(crl, deny));
		if (!listed)
			print_why(f, "CRL", crl);
		if (!listed || has_state(deny, "missing") ||
		    has_state(deny, "in-primary"))
			print_why(f, "Deny rule", deny);
	}
}
