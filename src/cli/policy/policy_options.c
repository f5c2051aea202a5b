/* The word none clears a text or a list.  An empty value is refused, so that an
 * unset shell variable removes nothing. */
#include "cli/policy/policy_options.h"

#include <string.h>

#include "base/values.h"
#include "ca/model/issuer_exts.h"
#include "ca/model/names.h"

/* The log refuses this count too: it is more than there are operators. */
#define TOO_MANY_SIGNATURES 1000

static enum code take_milliseconds(
    const char *text, uint64_t *ms, struct err *e)
{
	enum code rc = cli_duration(text, ms, e);

	*ms *= 1000;
	return rc;
}

static enum code take_signatures(
    const char *text, uint32_t *count, struct err *e)
{
	uint64_t n;
	enum code rc = cli_number(text, &n, e);

	if (rc == E_OK)
		*count =
		    n > TOO_MANY_SIGNATURES ? TOO_MANY_SIGNATURES : (uint32_t)n;
	return rc;
}

static enum code take_flag(
    const char *option, const char *text, bool *on, struct err *e)
{
	*on = strcmp(text, "yes") == 0;
	if (!*on && strcmp(text, "no") != 0)
		return cli_usage(e, "%s: give yes or no", option);
	return E_OK;
}

static struct span unless_none(const char *text)
{
	return strcmp(text, "none") == 0 ? SPAN_EMPTY : span_str(text);
}

static enum code take_cluster(
    const char *option, const char *text, struct span *name, struct err *e)
{
	if (!name_is_label(span_str(text)))
		return cli_usage(
		    e, "%s: give one cluster's name, or none", option);
	*name = unless_none(text);
	return E_OK;
}

static enum code take_url(
    const char *option, const char *text, struct span *url, struct err *e)
{
	if (text[0] == '\0')
		return cli_usage(e, "%s is empty: give a URL, or none", option);
	*url = unless_none(text);
	return url_spelling_check(option, *url, e);
}

static enum code take_list(const struct cli_args *a,
    const struct policy_setting *s, struct span *list, size_t *n, struct err *e)
{
	enum code rc = cli_list(a, s->option, list, s->items_max, n, e);

	if (rc == E_OK && *n == 0)
		return cli_usage(
		    e, "%s is empty: give %s, or none", s->option, s->items);
	if (*n == 1 && span_eq_str(list[0], "none"))
		*n = 0;
	return rc;
}

static enum code take(const struct cli_args *a, const struct policy_setting *s,
    struct ca_policy *p, struct err *e)
{
	const char *text = cli_value(a, s->option);
	void *member = (char *)p + s->at, *count = (char *)p + s->count_at;

	switch (s->kind) {
	case SETTING_SECONDS: return cli_duration(text, member, e);
	case SETTING_MILLISECONDS: return take_milliseconds(text, member, e);
	case SETTING_NUMBER: return cli_number(text, member, e);
	case SETTING_SIGNATURES: return take_signatures(text, member, e);
	case SETTING_FLAG: return take_flag(s->option, text, member, e);
	case SETTING_CLUSTER: return take_cluster(s->option, text, member, e);
	case SETTING_URL: return take_url(s->option, text, member, e);
	case SETTING_LIST: return take_list(a, s, member, count, e);
	}
	return err_set(e, E_INTERNAL, "%s is of an unknown kind", s->option);
}

static bool is_given(const struct cli_args *a, const struct policy_setting *s)
{
	return s->option != NULL && cli_value(a, s->option) != NULL;
}

bool policy_options_given(const struct cli_args *a)
{
	for (size_t i = 0; i < POLICY_SETTINGS; i++)
		if (is_given(a, &policy_settings[i]))
			return true;
	return false;
}

enum code policy_option(const struct cli_args *a, enum policy_row row,
    struct ca_policy *p, struct err *e)
{
	enum code rc;

	if (!is_given(a, &policy_settings[row]))
		return E_OK;
	rc = take(a, &policy_settings[row], p, e);
	return rc == E_OK ? ca_issuer_exts_check(&p->issuer_exts, e) : rc;
}

enum code policy_options(
    const struct cli_args *a, struct ca_policy *p, struct err *e)
{
	enum code rc = E_OK;

	for (enum policy_row row = 0; rc == E_OK && row < POLICY_SETTINGS;
	     row++)
		rc = policy_option(a, row, p, e);
	return rc;
}
