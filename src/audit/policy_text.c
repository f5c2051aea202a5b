#include "audit/policy_text.h"

#include <string.h>

#include "ca/model/policy.h"

#define DAYS "{days}"

/* gap: what separates the items of a list. */
static void add_value(struct buf *out, const struct ca_policy *p,
    const struct policy_setting *s, const char *gap)
{
	struct policy_value v = policy_value_get(p, s);
	char text[32];

	switch (s->kind) {
	case SETTING_SECONDS:
		buf_add_str(out, duration_text(text, v.number));
		break;
	case SETTING_MILLISECONDS:
		buf_add_str(out, duration_text(text, v.number / 1000));
		break;
	case SETTING_NUMBER:
		buf_printf(out, "%llu", (unsigned long long)v.number);
		break;
	case SETTING_SIGNATURES:
		buf_printf(out, "%u",
		    v.number != 0 ? (unsigned)v.number : p->admin_signatures);
		break;
	case SETTING_FLAG: buf_add_str(out, v.number ? "yes" : "no"); break;
	case SETTING_CLUSTER:
	case SETTING_URL:
	case SETTING_LIST:
		for (size_t i = 0; i < v.texts_n; i++)
			buf_printf(out, "%s%.*s", i > 0 ? gap : "",
			    SPAN_ARG(v.texts[i]));
		break;
	}
}

/* ---- One line ---- */

/* The settings whose rows have no clause of their own. */
static void add_opening(struct buf *out, const struct ca_policy *p)
{
	char ttl[32], max[32], renew[32], settle[32];

	buf_printf(out,
	    "default lifetime %s, maximum %s, renewal without a "
	    "service-account token %s; administrator signatures per command %u",
	    duration_text(ttl, p->ttl_default_s),
	    duration_text(max, p->ttl_max_s),
	    duration_text(renew, p->renew_max_s), p->admin_signatures);
	if (p->node_signatures + p->cluster_signatures + p->revoke_signatures >
	    0)
		buf_printf(out,
		    " (%u for nodes, %u for clusters, %u for revocations; 0 "
		    "means the same)",
		    p->node_signatures, p->cluster_signatures,
		    p->revoke_signatures);
	buf_printf(out, "; new issuers wait %s",
	    duration_text(settle, p->issuer_settle_ms / 1000));
}

static void add_clause(
    struct buf *out, const struct ca_policy *p, const struct policy_setting *s)
{
	struct policy_value v = policy_value_get(p, s);
	const char *mark;

	if (s->trail == NULL || !policy_value_is_set(v))
		return;
	mark = s->trail + strcspn(s->trail, "{");
	buf_printf(out, "; %.*s", (int)(mark - s->trail), s->trail);
	if (*mark == '\0')
		return;
	if (strncmp(mark, DAYS, strlen(DAYS)) == 0)
		buf_printf(out, "%llu", (unsigned long long)v.number / 86400);
	else
		add_value(out, p, s, ",");
	buf_add_str(out, strchr(mark, '}') + 1);
}

void policy_text_line(struct buf *out, const struct ca_policy *p)
{
	const struct policy_setting *all[POLICY_SETTINGS];

	add_opening(out, p);
	policy_settings_in(POLICY_IN_TRAIL, all);
	for (size_t i = 0; i < POLICY_SETTINGS; i++)
		add_clause(out, p, all[i]);
}

/* ---- Rows ---- */

static json_t *row_of(const struct ca_policy *p, const struct policy_setting *s)
{
	struct buf value = {0};
	json_t *row = NULL;

	if (s->unset != NULL && !policy_value_is_set(policy_value_get(p, s)))
		buf_add_str(&value, s->unset);
	else
		add_value(&value, p, s, ", ");
	if (!value.failed)
		row = json_pack("{s:s, s:o}", "name", s->label, "value",
		    json_span(buf_span(&value)));
	buf_free(&value);
	return row;
}

json_t *policy_text_rows(const struct ca_policy *p)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < POLICY_SETTINGS; i++) {
		json_t *row = row_of(p, &policy_settings[i]);

		if (json_array_append_new(rows, row) != 0) {
			json_decref(rows);
			return NULL;
		}
	}
	return rows;
}
