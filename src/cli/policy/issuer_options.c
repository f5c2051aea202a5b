#include "cli/policy/issuer_options.h"

#include <string.h>

#include "base/values.h"

bool issuer_options_given(const struct cli_args *a)
{
	return cli_value(a, "--issuer-crl-url") != NULL ||
	       cli_value(a, "--issuer-aia-url") != NULL ||
	       cli_value(a, "--issuer-policies") != NULL;
}

/* An empty value is refused, so that an unset variable removes nothing. */
static enum code take_url(
    const struct cli_args *a, const char *name, struct span *url, struct err *e)
{
	const char *v = cli_value(a, name);

	if (v != NULL && v[0] == '\0')
		return cli_usage(e, "%s is empty: give a URL, or none", name);
	if (v != NULL)
		*url = strcmp(v, "none") == 0 ? SPAN_EMPTY : span_str(v);
	return v != NULL ? url_spelling_check(name, *url, e) : E_OK;
}

static enum code take_policies(
    const struct cli_args *a, struct ca_issuer_exts *x, struct err *e)
{
	enum code rc;

	if (cli_value(a, "--issuer-policies") == NULL)
		return E_OK;
	rc = cli_list(a, "--issuer-policies", x->policies, CA_LIST_MAX,
	    &x->policies_n, e);
	if (rc == E_OK && x->policies_n == 0)
		return cli_usage(
		    e, "--issuer-policies is empty: give OIDs, or none");
	if (x->policies_n == 1 && span_eq_str(x->policies[0], "none"))
		x->policies_n = 0;
	return rc;
}

enum code issuer_options_take(
    const struct cli_args *a, struct ca_issuer_exts *x, struct err *e)
{
	enum code rc = take_url(a, "--issuer-crl-url", &x->crl_url, e);

	if (rc == E_OK)
		rc = take_url(a, "--issuer-aia-url", &x->aia_url, e);
	if (rc == E_OK)
		rc = take_policies(a, x, e);
	return rc == E_OK ? ca_issuer_exts_check(x, e) : rc;
}
