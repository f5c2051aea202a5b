/* rules.c -- The report's policy, and its operators with their actions.
 */
#include <string.h>

#include "audit/acts.h"
#include "audit/policy_text.h"
#include "ca/model/words.h"
#include "cli/report/report.h"

/* ---- Policy ---- */

static json_t *list_or(const struct span *v, size_t n, const char *if_none)
{
	return n == 0 ? json_string(if_none) : json_spans(v, n);
}

static json_t *cluster_rows(struct report *r)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < r->then->clusters_n; i++) {
		const struct ca_cluster *c = &r->then->clusters[i];

		if (!c->removed)
			report_add(r, rows,
			    json_pack("{s:o, s:b, s:o, s:o}", "name",
				json_span(c->name), "review", c->token_review,
				"vms",
				list_or(c->vm_namespaces, c->vm_namespaces_n,
				    "none"),
				"namespaces",
				list_or(c->namespaces, c->namespaces_n,
				    "all but kube-system and istio-system")));
	}
	return rows;
}

/* The newest action of the period, or before it, on that object. */
static const json_t *last_act(
    const struct report *r, const char *kind, struct span name)
{
	uint64_t last = r->then->trust_index;

	for (size_t i = json_array_size(r->walk.acts); i-- > 0;) {
		const json_t *act = json_array_get(r->walk.acts, i);

		if (output_number(act, "index") <= last &&
		    strcmp(output_string(act, "kind"), kind) == 0 &&
		    span_eq_str(name, output_string(act, "name")))
			return act;
	}
	return NULL;
}

static json_t *profile_rows(struct report *r)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < r->then->profiles_n; i++)
		report_add(r, rows,
		    json_deep_copy(
			last_act(r, "profile", r->then->profiles[i].name)));
	return rows;
}

static json_t *block_rows(struct report *r)
{
	uint8_t key[CA_BLOCK_KEY_LEN] = {0};
	json_t *rows = json_array();
	struct ca_block b;
	enum code rc;

	while ((rc = ca_block_next(r->state, key, &b, NULL)) == E_OK)
		report_add(r, rows,
		    json_pack("{s:s, s:o, s:s, s:o}", "kind", revoke_word(b.by),
			"since", json_time_ms(b.since_ms), "reason",
			ca_reason_name(b.reason), "name", json_span(b.what)));
	r->html.failed = r->html.failed || rc != E_NOTFOUND;
	return rows;
}

static const struct column setting_columns[] = {
    {"Setting", "name", AS_IS},
    {"Value", "value", AS_IS},
    {NULL, NULL, 0},
};

static const struct column cluster_columns[] = {
    {"Cluster", "name", AS_IS},
    {"TokenReview", "review", AS_IS},
    {"Namespaces of VMs", "vms", AS_IS},
    {"May request certificates for the namespaces", "namespaces", AS_IS},
    {NULL, NULL, 0},
};

static const struct column profile_columns[] = {
    {"Profile", "name", AS_IS},
    {"Set at", "time", AS_TIME},
    {"Allows", "what", AS_IS},
    {NULL, NULL, 0},
};

static const struct column block_columns[] = {
    {"Kind", "kind", AS_IS},
    {"Since", "since", AS_TIME},
    {"Reason", "reason", AS_IS},
    {"Gets no certificates", "name", AS_IS},
    {NULL, NULL, 0},
};

void report_policy(struct report *r)
{
	struct buf *out = &r->html;

	html_element(out, "p",
	    "Version %llu, as at the end of the period. Changes during the "
	    "period are among the actions in the next section.",
	    (unsigned long long)r->then->policy.version);
	report_table(
	    r, policy_text_rows(&r->then->policy), setting_columns, "");
	html_element(out, "h3", "Clusters");
	report_table(r, cluster_rows(r), cluster_columns, "There are none.");
	html_element(out, "h3", "Profiles");
	report_table(r, profile_rows(r), profile_columns,
	    "There are none, so workloads get only their SPIFFE IDs.");
	html_element(out, "h3", "Blocks in force at the checkpoint");
	report_table(r, block_rows(r), block_columns, "There are none.");
}

/* ---- Operators ---- */

bool report_has_act(const struct report *r, const json_t *act)
{
	uint64_t index = output_number(act, "index");

	return index >= r->first_index && index <= r->last_index;
}

static json_int_t acts_by(const struct report *r, struct span name)
{
	json_int_t n = 0;

	for (size_t i = 0; i < json_array_size(r->walk.acts); i++) {
		const json_t *act = json_array_get(r->walk.acts, i);
		const json_t *by = json_object_get(act, "by");

		for (size_t k = 0; k < json_array_size(by); k++)
			n += report_has_act(r, act) &&
			     span_eq_str(name,
				 json_string_value(json_array_get(by, k)));
	}
	return n;
}

static json_t *operator_row(const struct report *r, const struct ca_operator *o)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, o->spki);
	return json_pack("{s:o, s:o, s:s, s:I, s:o}", "name",
	    json_span(o->name), "roles",
	    o->removed ? json_string("removed")
		       : json_words(role_words, o->roles),
	    "changed", output_string(last_act(r, "operator", o->name), "time"),
	    "acts", acts_by(r, o->name), "key", json_hex(sum, sizeof(sum)));
}

static const struct column operator_columns[] = {
    {"Operator", "name", AS_IS},
    {"Roles", "roles", AS_IS},
    {"Last changed", "changed", AS_TIME},
    {"Actions", "acts", AS_IS},
    {"Key SHA-256", "key", AS_NAME},
    {NULL, NULL, 0},
};

static const struct column act_columns[] = {
    {"Index", "index", AS_IS},
    {"Time", "time", AS_TIME},
    {"Signed by", "by", AS_IS},
    {"Kind", "kind", AS_IS},
    {"Which", "name", AS_NAME},
    {"What", "what", AS_IS},
    {NULL, NULL, 0},
};

void report_operators(struct report *r)
{
	json_t *rows = json_array(), *act;
	size_t i;

	html_element(&r->html, "p",
	    "Operators as at the end of the period. The log knows them by "
	    "their "
	    "keys; who has a key is for the organization to show.");
	for (i = 0; i < r->then->operators_n; i++)
		report_add(r, rows, operator_row(r, &r->then->operators[i]));
	report_table(r, rows, operator_columns, "");
	html_element(&r->html, "h3", "Actions in the period");
	html_element(&r->html, "p class=\"note\"",
	    "Each signature was checked against the operators and the policy "
	    "of "
	    "its time. A row without a signer records a change of members that "
	    "follows from signed actions.");
	rows = json_array();
	json_array_foreach(r->walk.acts, i, act)
	{
		if (report_has_act(r, act))
			report_add(r, rows, json_incref(act));
	}
	report_table(r, rows, act_columns, "There were none.");
}
