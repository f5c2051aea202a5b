#include "cli/policy/profile_subject.h"

#include <string.h>

#include "base/clock.h"
#include "ca/apply/shared.h"
#include "ca/model/subject.h"
#include "cli/issuers/shared_cert.h"
#include "cli/term/output.h"
#include "pki/fit.h"

enum code profile_take_subject(const struct cli_args *a, const char *option,
    struct span out[CA_LIST_MAX], size_t *n, struct err *e)
{
	bool pattern = strcmp(option, "--allow-subject") == 0;
	const char *value = cli_value(a, option);
	struct subject_field f;
	struct err why = {0};
	struct span text;

	if (value == NULL)
		return E_OK;
	*n = 0;
	if (strcmp(value, "none") == 0 && cli_nth(a, option, 1) == NULL)
		return E_OK;
	for (size_t i = 0; (value = cli_nth(a, option, i)) != NULL; i++) {
		struct subject_reader r = subject_reader_of(span_str(value));

		if (r.rest.len == 0) /* an unset variable would lift a limit */
			return cli_usage(
			    e, "%s is empty: give values, or none", option);
		while (subject_reader_next(&r, &text)) {
			if (subject_field_read(text, pattern, &f, &why) != E_OK)
				return cli_usage(e, "%s: %s", option, why.text);
			if (*n == CA_LIST_MAX)
				return cli_usage(e, "%s: more than %d values",
				    option, CA_LIST_MAX);
			out[(*n)++] = text;
		}
	}
	return E_OK;
}

enum code profile_check_chain(FILE *err, const struct ca_view *v,
    const struct ca_profile *p, struct err *e)
{
	const struct ca_issuer *shared =
	    ca_shared_newest(v, clock_unix_ms() / 1000);
	CLEANUP(buf_free) struct buf warnings = {0};
	struct pki_path path;
	enum code rc;

	pki_fit_path_of(&path, v, true);
	rc = pki_fit_profile(&path, v->trust_domain, p, &warnings, e);
	if (rc == E_OK)
		output_warnings(err, buf_span(&warnings));
	/* What the log refuses anyway, it refuses with a better reason. */
	if (rc != E_OK || shared == NULL || !ca_profile_is_long(p) ||
	    p->identities_n > 0 || p->usages == CA_USAGE_CA)
		return rc;
	shared_cert_warn(err, v, NULL);
	return shared_cert_fits(err, v, shared->cert, p, e);
}
