#include "cli/foreign/endpoint.h"

#include <string.h>

#include "base/clock.h"
#include "base/url.h"
#include "ca/apply/federation.h"
#include "ca/apply/upgrade.h"
#include "cli/session/local.h"
#include "cli/term/output.h"
#include "pki/confine.h"

static void warn_text(FILE *f, const char *text)
{
	if (text[0] == '\0')
		return;
	fputs("Warning: ", f);
	output_text(f, text);
	fputs(".\n", f);
}

void endpoint_warn_envoy(
    FILE *f, const struct ca_view *v, const struct ca_bundle *b)
{
	CLEANUP(buf_free) struct buf anchors = {0};
	struct err left_out = {0};

	if (confine_is_federated(v, b))
		confine_bundle(
		    &anchors, v, b, clock_unix_ms() / 1000, &left_out);
	warn_text(f, left_out.text);
}

/* ---- add ---- */

static enum code check_unused(const struct cli_args *a, struct err *e)
{
	static const char *const options[] = {
	    "--profile", "--endpoint-id", "--ca-file", "--fetched-by"};

	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++)
		if (cli_value(a, options[i]) != NULL)
			return cli_usage(e, "%s needs --url", options[i]);
	return E_OK;
}

/* SPIFFE Federation §7.2: no parameter is inferred from another. */
static enum code read_profile(
    const struct cli_args *a, struct ca_endpoint *out, struct err *e)
{
	const char *profile = cli_value(a, "--profile");
	const char *id = cli_value(a, "--endpoint-id");

	out->id = id != NULL ? span_str(id) : SPAN_EMPTY;
	if (profile != NULL && strcmp(profile, ca_endpoint_profile(out)) == 0)
		return E_OK;
	return cli_usage(e, "--url needs either --profile https_web, or "
			    "--profile https_spiffe with --endpoint-id");
}

static enum code read_cas(struct ca_endpoint *out, struct certfile *cas,
    const char *file, struct err *e)
{
	const struct certfile_item *it = NULL;
	enum code rc = certfile_read(cas, file, CERTFILE_SMALL, e);

	if (rc != E_OK)
		return rc;
	while ((it = certfile_next(cas, CERTFILE_CERT, it)) != NULL) {
		if (out->cas_n == CA_LIST_MAX)
			return err_set(e, E_INVAL,
			    "%s has more than %d certificates; give only the "
			    "endpoint's CAs",
			    file, CA_LIST_MAX);
		out->cas[out->cas_n++] = it->der;
	}
	return certfile_need(cas, CERTFILE_CERT, e);
}

enum code endpoint_read(const struct cli_args *a, struct ca_endpoint *out,
    struct certfile *cas, struct err *e)
{
	const char *url = cli_value(a, "--url");
	const char *node = cli_value(a, "--fetched-by");
	const char *file = cli_value(a, "--ca-file");
	struct url parts;
	enum code rc;

	if (url == NULL)
		return check_unused(a, e);
	out->url = span_str(url);
	if (url_parse_target(out->url, &parts, NULL) != E_OK || !parts.tls)
		return cli_usage(e, "--url must be https://HOST[:PORT][/PATH], "
				    "without a user name or a fragment");
	if (node != NULL &&
	    (cli_number(node, &out->node, e) != E_OK || out->node == 0))
		return cli_usage(e, "--fetched-by needs a node's number from "
				    "`quorate member list`");
	rc = read_profile(a, out, e);
	return rc == E_OK && file != NULL ? read_cas(out, cas, file, e) : rc;
}

enum code endpoint_check(
    struct session *s, const struct ca_bundle *b, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	if (ca_bundle_is_polled(b)) {
		rc = ca_level_check(
		    v->level, CA_LEVEL_1_2, "polling a bundle endpoint", e);
		return rc == E_OK ? ca_endpoint_check(v, b, e) : rc;
	}
	if (ca_bundle_is_polled(ca_view_bundle(v, b->trust_domain)))
		fprintf(s->err,
		    "Warning: without --url, the nodes stop polling %.*s.\n",
		    SPAN_ARG(b->trust_domain));
	return E_OK;
}

static bool has_root(const struct ca_bundle *b, struct span root)
{
	for (size_t i = 0; i < b->certs_n; i++)
		if (span_eq(b->certs[i], root))
			return true;
	return false;
}

enum code endpoint_keep_fetched(const struct session *s,
    const struct ca_view *v, struct ca_bundle *b, struct err *e)
{
	const struct ca_bundle *had = ca_view_bundle(v, b->trust_domain);
	bool same;

	if (b->certs_n == 0 || !ca_bundle_is_polled(b) ||
	    !ca_bundle_is_polled(had) || cli_flag(s->args, "--replace-roots"))
		return E_OK;
	same = b->certs_n == had->certs_n;
	for (size_t i = 0; same && i < b->certs_n; i++)
		same = has_root(had, b->certs[i]);
	if (!same)
		return err_set(e, E_INVAL,
		    "%.*s is polled, so the nodes may have newer roots than "
		    "the file; leave out --bundle to keep them, or add "
		    "--replace-roots",
		    SPAN_ARG(b->trust_domain));
	warn_text(s->err, "--bundle is the same as before, so the fetched "
			  "roots stay; to discard them, add --replace-roots");
	b->certs_n = 0;
	return E_OK;
}

/* ---- list ---- */

static void copy_field(json_t *to, const json_t *from, const char *name)
{
	if (json_object_get(from, name) != NULL)
		json_object_set(to, name, json_object_get(from, name));
}

static const json_t *same_domain(
    const json_t *row, const json_t *answer, const char *list)
{
	return output_find(json_object_get(answer, list), "trust_domain",
	    output_string(row, "trust_domain"));
}

static void warn(FILE *f, const json_t *row)
{
	if (output_string(row, "error")[0] == '\0')
		return;
	fprintf(f, "Warning: %s%s: ", output_string(row, "trust_domain"),
	    json_is_true(json_object_get(row, "stale")) ? " is stale" : "");
	output_text(f, output_string(row, "error"));
	fputs(".\n", f);
}

static bool is_polled(const json_t *row)
{
	return json_is_object(json_object_get(row, "endpoint"));
}

static bool any_polled(const json_t *rows)
{
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (is_polled(json_array_get(rows, i)))
			return true;
	return false;
}

enum code endpoint_open_list(
    struct session **out, struct cli_args *a, struct err *e)
{
	struct local_choice c;
	enum code rc = session_open(out, a, SESSION_OPERATOR, e);

	if (rc != E_OK || cli_flag(a, "--require-quorum") ||
	    (rc = local_choose(*out, &c, e)) != E_OK || c.quorum ||
	    c.status == NULL || !c.status->polls_endpoints)
		return rc;
	if ((rc = local_enter(*out, &c, e)) == E_OK)
		local_warn(*out);
	return rc;
}

enum code endpoint_add_status(
    struct session *s, json_t *bundles, bool *polled, struct err *e)
{
	static const char *const fields[] = {
	    "changed", "trusted_in", "last_fetch", "stale", "error"};
	json_t *status, *view;
	enum code rc;

	*polled = any_polled(bundles);
	if (!*polled)
		return E_OK;
	if ((rc = session_get(s, STATUS_PATH, &status, e)) == E_OK)
		rc = session_get(s, VIEW_PATH, &view, e);
	for (size_t i = 0; rc == E_OK && i < json_array_size(bundles); i++) {
		json_t *row = json_array_get(bundles, i);

		for (size_t k = 0; k < sizeof(fields) / sizeof(*fields); k++)
			copy_field(row, same_domain(row, status, "federation"),
			    fields[k]);
		if (!is_polled(row))
			continue;
		copy_field(row, same_domain(row, view, "bundles"), "certs");
		copy_field(row, same_domain(row, view, "bundles"), "sequence");
		warn(s->err, row);
		warn_text(s->err,
		    output_string(
			same_domain(row, status, "federation"), "sds_error"));
	}
	return rc;
}
