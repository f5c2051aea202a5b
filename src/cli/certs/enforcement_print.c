/* enforcement_print.c -- The rows of s->change->reach.enforcement, in words and
 * as JSON. */
#include "cli/certs/enforcement.h"

#include <string.h>

#include "cli/change/change.h"
#include "cli/term/output.h"
#include "json/json.h"

bool enforcement_is_partial(const struct session *s)
{
	for (size_t i = 0; i < s->change->reach.enforcement_n; i++)
		if (crl_is(&s->change->reach.enforcement[i], CRL_PARTIAL))
			return true;
	return false;
}

bool enforcement_rests_on_crl(const struct session *s)
{
	for (size_t i = 0; i < s->change->reach.enforcement_n; i++) {
		const struct enforcement_row *row =
		    &s->change->reach.enforcement[i];

		if (!rule_is(row, DENY_WRITTEN) &&
		    (crl_is(row, CRL_PUBLISHED) || crl_is(row, CRL_PARTIAL)))
			return true;
	}
	return false;
}

/* ---- JSON ---- */

static json_t *state_json(const char *state, const char *why)
{
	return json_pack(
	    "{s:s, s:s?}", "state", state, "why", why[0] != '\0' ? why : NULL);
}

static json_t *row_json(const struct enforcement_row *row)
{
	return json_pack("{s:s, s:o*, s:b, s:o, s:o}", "cluster", row->cluster,
	    "crl_pending", row->crl_pending ? json_true() : NULL, "refuses",
	    row->refuses, "crl",
	    row->by_crl ? state_json(verdict_crl_word(row->crl), row->crl_why)
			: json_null(),
	    "deny_rule",
	    row->by_rule
		? state_json(verdict_deny_word(row->rule), row->rule_why)
		: json_null());
}

void enforcement_add_json(json_t *o, const struct session *s)
{
	const struct change_reach *reach = &s->change->reach;
	json_auto_t *rows = json_array();
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < reach->enforcement_n; i++)
		rc = json_add_row(rows, row_json(&reach->enforcement[i]), NULL);
	if (reach->enforcement != NULL)
		json_set(
		    o, "enforcement", rc == E_OK ? json_incref(rows) : NULL);
}

/* ---- Words ---- */

static const char *summary(const struct enforcement_row *row)
{
	if (rule_is(row, DENY_WRITTEN))
		return crl_is(row, CRL_PUBLISHED) ? "by deny rule and by CRL"
						  : "by deny rule";
	if (crl_is(row, CRL_PUBLISHED))
		return "by CRL";
	if (rule_is(row, DENY_IN_PRIMARY))
		return "by deny rule, if it reaches the primary's istiod";
	if (crl_is(row, CRL_PARTIAL))
		return "by CRL, but only the known certificates";
	if (crl_is(row, CRL_PENDING))
		return "by CRL in a few seconds";
	return crl_is(row, CRL_UNKNOWN) ? "not known" : "not yet";
}

static void print_why(FILE *f, const char *means, const char *why)
{
	if (why[0] == '\0')
		return;
	(void)fprintf(f, "    %s: ", means);
	output_text(f, why);
	(void)fputs(".\n", f);
}

/* All rows have the same means. */
static bool is_alike(
    const struct enforcement_row *a, const struct enforcement_row *b)
{
	return (!a->by_crl ||
		   (a->crl == b->crl && strcmp(a->crl_why, b->crl_why) == 0)) &&
	       (!a->by_rule || (a->rule == b->rule &&
				   strcmp(a->rule_why, b->rule_why) == 0));
}

/* Names the clusters with the result of that row.  False: an earlier row has
 * done that. */
static bool print_clusters(FILE *f, const struct change_reach *reach, size_t at)
{
	for (size_t i = 0; i < reach->enforcement_n; i++) {
		if (!is_alike(&reach->enforcement[i], &reach->enforcement[at]))
			continue;
		if (i < at)
			return false;
		(void)fputs(i == at ? "  " : ", ", f);
		output_text(f, reach->enforcement[i].cluster);
	}
	return true;
}

void enforcement_print(FILE *f, const struct session *s)
{
	const struct change_reach *reach = &s->change->reach;

	for (size_t i = 0; i < reach->enforcement_n; i++) {
		const struct enforcement_row *row = &reach->enforcement[i];
		bool listed =
		    crl_is(row, CRL_PUBLISHED) || crl_is(row, CRL_PENDING);

		if (!row->by_crl && !row->by_rule)
			return;
		(void)fputs(i == 0 ? "Refused in each cluster:\n" : "", f);
		if (!print_clusters(f, reach, i))
			continue;
		(void)fprintf(f, ": %s.\n", summary(row));
		if (row->by_crl && !listed)
			print_why(f, "CRL", row->crl_why);
		if (row->by_rule && (!listed || row->rule == DENY_MISSING ||
					row->rule == DENY_IN_PRIMARY))
			print_why(f, "Deny rule", row->rule_why);
	}
}
