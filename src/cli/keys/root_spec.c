#include "cli/keys/root_spec.h"

static const struct root_terms option_terms = {.subject = "--subject",
    .key = "--key",
    .key_uri = "--root-key",
    .anchor = "--anchor",
    .chain = "--chain",
    .crl = "--crl",
    .crl_url = "--crl-url",
    .without_mesh = "--set kubernetes.protocols_only=true",
    .advice = &chain_advice_options};

static void take_all(
    struct root_values *v, const struct cli_args *a, const char *option)
{
	while (v->n < CLI_VALUES_MAX &&
	       (v->at[v->n] = cli_nth(a, option, v->n)) != NULL)
		v->n++;
}

struct root_spec *root_spec_of(struct root_spec *spec, const struct cli_args *a)
{
	const struct root_terms *t = &option_terms;

	*spec = (struct root_spec){.a = a,
	    .err = a->err,
	    .terms = t,
	    .subject = cli_value(a, t->subject),
	    .key = cli_value(a, t->key),
	    .key_uri = cli_value(a, t->key_uri),
	    .anchor = cli_value(a, t->anchor)};
	take_all(&spec->chains, a, t->chain);
	take_all(&spec->crls, a, t->crl);
	take_all(&spec->crl_urls, a, t->crl_url);
	return spec;
}
