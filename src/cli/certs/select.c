#include "cli/certs/select.h"

#include <string.h>

#include "base/text.h"
#include "base/text_file.h"
#include "base/url.h"
#include "base/values.h"
#include "ca/model/names.h"
#include "cli/term/output.h"
#include "cli/term/reason.h"
#include "cli/session/view.h"
#include "cli/answers/cert_row.h"

#define DIGITS_MIN 8 /* of a serial that is not whole */

/* ---- The options ---- */

static const char *const options[] = {
    "--namespace", "--cluster", "--profile", "--issuer", "--since"};

bool select_given(const struct cli_args *a)
{
	bool given = false;

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
		given = given || cli_value(a, options[i]) != NULL;
	return given;
}

static enum code take_issuers(struct ca_select *out, const struct ca_view *v,
    const char *name, struct err *e)
{
	struct named_issuers named;
	enum code rc = view_issuers(v, name, CA_ISSUER_ACTIVE, 0, &named, e);

	if (named.n > CA_LIST_MAX)
		rc = err_set(e, E_INVAL,
		    "more than %d issuers are named %s: give a key ID",
		    CA_LIST_MAX, name);
	for (size_t i = 0; rc == E_OK && i < named.n; i++)
		memcpy(out->issuers[out->issuers_n++], named.at[i]->key_id,
		    CA_KEY_ID_LEN);
	return rc;
}

/* It would select nothing, and look like a success. */
static enum code not_a_name(const char *option, const char *text, struct err *e)
{
	return cli_usage(e,
	    "%s takes one name of lower-case letters, digits and dashes, "
	    "not \"%s\"",
	    option, text);
}

enum code select_read(struct ca_select *out, const struct cli_args *a,
    struct session *s, struct err *e)
{
	const char *ns = cli_value(a, "--namespace");
	const char *cluster = cli_value(a, "--cluster");
	const char *profile = cli_value(a, "--profile");
	const char *issuer = cli_value(a, "--issuer");
	const struct ca_view *v = NULL;
	enum code rc = E_OK;

	*out = (struct ca_select){0};
	/* Empty takes any: an unset variable would revoke far more. */
	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
		const char *value = cli_value(a, options[i]);

		if (value != NULL && value[0] == '\0')
			return cli_usage(e, "%s is empty", options[i]);
	}
	if (ns != NULL && !name_is_label(span_str(ns)))
		return not_a_name("--namespace", ns, e);
	if (profile != NULL && !name_is_label(span_str(profile)))
		return not_a_name("--profile", profile, e);
	if (cluster != NULL || issuer != NULL)
		rc = session_trust(s, &v, e);
	/* One that was removed may be the very one. */
	if (rc == E_OK && cluster != NULL &&
	    ca_view_cluster(v, span_str(cluster)) == NULL)
		rc = view_check_name(v, "clusters", cluster, e);
	if (rc == E_OK && issuer != NULL)
		rc = take_issuers(out, v, issuer, e);
	if (ns != NULL)
		out->ns = span_str(ns);
	if (cluster != NULL)
		out->cluster = span_str(cluster);
	if (profile != NULL)
		out->profile = span_str(profile);
	return rc;
}

/* ---- A query ---- */

void select_query(struct buf *path, const struct ca_select *s)
{
	char hex[2 * CA_KEY_ID_LEN + 1];

	if (s->ns.len > 0)
		url_query_add(path, "namespace", s->ns);
	if (s->cluster.len > 0)
		url_query_add(path, "cluster", s->cluster);
	if (s->profile.len > 0)
		url_query_add(path, "profile", s->profile);
	for (size_t i = 0; i < s->issuers_n; i++) {
		hex_encode(hex, s->issuers[i], CA_KEY_ID_LEN);
		buf_printf(path, "%s%s", i == 0 ? "&issuer=" : ",", hex);
	}
	if (s->since_ms > 0)
		buf_printf(
		    path, "&since_ms=%llu", (unsigned long long)s->since_ms);
}

/* ---- One of them ---- */

enum code select_workload(
    struct buf *out, const struct session *s, const char *text, struct err *e)
{
	struct span td = buf_span(&s->trust_domain);
	struct span name = text_trim(span_str(text));
	struct spiffe_id id;
	enum code rc = E_OK;

	if (account_parse(name, &id))
		rc = spiffe_format(out, td, id.ns, id.sa, e);
	else if (strchr(text, ':') == NULL)
		rc = err_set(e, E_INVAL,
		    "\"%s\" is not a workload; write NAMESPACE/ACCOUNT in "
		    "lower case, or a SPIFFE ID (spiffe://...)",
		    text);
	else if ((rc = spiffe_parse(name, td, &id, e)) == E_OK)
		buf_add_span(out, name);
	else
		err_wrap(e, rc, "%s", text);
	buf_add_u8(out, 0);
	return rc == E_OK ? buf_check(out, e) : rc;
}

static bool is_begun(const char *text, char digits[2 * CA_SERIAL_LEN])
{
	return hex_spelled(digits, 2 * CA_SERIAL_LEN, span_str(text)) >=
	       DIGITS_MIN;
}

enum code select_check_serial(const char *text, struct err *e)
{
	uint8_t serial[CA_SERIAL_LEN];
	char digits[2 * CA_SERIAL_LEN];

	return is_begun(text, digits) ? E_OK
				      : revoke_serial_parse(serial, text, e);
}

enum code select_serial(uint8_t out[CA_SERIAL_LEN], struct session *s,
    const char *text, struct err *e)
{
	char path[80], digits[2 * CA_SERIAL_LEN];
	json_t *o;
	enum code rc;

	if (!is_begun(text, digits))
		return revoke_serial_parse(out, text, e);
	snprintf(path, sizeof(path), "/v1/certs/%s", digits);
	if ((rc = session_get(s, path, &o, e)) != E_OK ||
	    (rc = revoke_serial_parse(out, cert_row_of(o).serial, e)) != E_OK)
		return rc;
	if (strncmp(cert_row_of(o).serial, digits, strlen(digits)) != 0)
		return err_set(e, E_DENIED,
		    "%s returned a certificate whose serial does not start "
		    "with %s: try another node (--server)",
		    client_answered(s->client), text);
	return E_OK;
}
