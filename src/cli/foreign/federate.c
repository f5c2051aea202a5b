/* quorate federate: trust bundles of other trust domains. */
#include <string.h>

#include "base/text.h"
#include "cli/change/change.h"
#include "cli/foreign/endpoint.h"
#include "cli/foreign/own_endpoint.h"
#include "cli/foreign/plan.h"
#include "cli/term/leaf.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "cli/session/local.h"
#include "cli/foreign/roots_file.h"
#include "cli/session/trusted.h"
#include "json/json.h"

/* ---- Submitting ---- */

/* until: "", or the end of a certificate (RFC 3339); that of this one, if it is
 * later. */
static void later(char until[32], struct span cert)
{
	struct leaf l;
	struct err e = {0};

	if (leaf_read_der(cert, &l, &e) == E_OK &&
	    strcmp(l.not_after, until) > 0)
		memcpy(until, l.not_after, sizeof(l.not_after));
}

static enum code print_set(struct cli_args *a, const struct ca_bundle *b,
    uint64_t index, struct err *e)
{
	char until[32] = "", minute[MINUTE_SIZE];

	for (size_t i = 0; i < b->certs_n; i++)
		later(until, b->certs[i]);
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s%, s:I, s:s, s:I}",
		    "trust_domain", (const char *)b->trust_domain.p,
		    b->trust_domain.len, "certificates", (json_int_t)b->certs_n,
		    "not_after", until, "index", (json_int_t)index);
	if (ca_bundle_is_polled(b)) {
		fprintf(a->out,
		    "%.*s: polling of %.*s begins%s.\nRun "
		    "`quorate federate list` to see whether it works.\n",
		    SPAN_ARG(b->trust_domain), SPAN_ARG(b->endpoint.url),
		    LOGGED_AT(a, index));
		return E_OK;
	}
	if (b->certs_n == 0) {
		fprintf(a->out,
		    span_eq(
			b->trust_domain, buf_span(&a->session->trust_domain))
			? "%.*s now trusts only its active root%s.\n"
			: "%.*s is no longer trusted%s.\n",
		    SPAN_ARG(b->trust_domain), LOGGED_AT(a, index));
		return E_OK;
	}
	fprintf(a->out, "%.*s: %zu %s%s%s%s.\n", (int)b->trust_domain.len,
	    (const char *)b->trust_domain.p, b->certs_n,
	    b->certs_n == 1 ? "certificate is trusted"
			    : "certificates are trusted",
	    until[0] != '\0' ? ", until " : "", minute_text(minute, until),
	    LOGGED_AT(a, index));
	return E_OK;
}

enum code trusted_submit(struct cli_args *a, struct session *s, struct err *e)
{
	uint64_t index = 0;
	enum code rc = session_submit(
	    s, s->change->commands, 1, "quorate federate list", &index, e);

	return rc == E_OK
		   ? print_set(a, &s->change->commands[0].u.set_trust_bundle,
			 index, e)
		   : rc;
}

/* ---- add, remove ---- */

/* Peers verify a federated chain only up to its first trust anchor. */
static enum code choose(struct import *i, struct import_ca *ca, struct err *e)
{
	struct other_chain c = import_chain(i, ca->x);
	const char *inherited = other_chain_inherits(&c);
	char name[OTHER_NAME_MAX];
	enum code rc = other_chain_check(&c, e);

	if (rc != E_OK)
		return err_wrap(e, rc, "%s", ca->who);
	if (import_is_revoked(i, &c)) {
		import_skip(i, ca->who, "is revoked by a CA above it");
		return E_OK;
	}
	if (inherited != NULL) {
		import_note_inherited(i, ca, inherited);
		return E_OK;
	}
	if (c.n == 1 && !other_is_root(ca->x))
		import_warn(i,
		    "%s is not a root. The constraints of %s above it do not "
		    "apply, and verifiers that need a self-signed anchor "
		    "reject "
		    "it",
		    ca->who, other_name(X509_get_issuer_name(ca->x), name));
	import_review_names(i, ca, &c);
	ca->in_bundle = true;
	i->accepted++;
	return E_OK;
}

/* A SPIFFE bundle has no place for CRLs, but they can keep a CA out of it. */
static enum code heed_crls(
    struct import *i, const struct certfile *f, struct err *e)
{
	const struct certfile_item *it = NULL;
	char text[CERTFILE_TEXT_MAX];

	if (certfile_unused(f, CERTFILE_CERT, text))
		import_warn(i, "not imported: %s%s", text,
		    certfile_count(f, CERTFILE_CRL) > 0
			? ". Peers do not check revocation in a federated "
			  "trust "
			  "domain"
			: "");
	while ((it = certfile_next(f, CERTFILE_CRL, it)) != NULL) {
		struct import_crl *crl;
		enum code rc = import_add_crl(
		    i, it->der, certfile_place(it, text), &crl, e);

		if (rc != E_OK)
			return rc;
		crl->only_revokes = true;
	}
	return E_OK;
}

static enum code read_roots(struct import *i, const char *file, struct err *e)
{
	struct certfile f = {0};
	size_t other_keys;
	enum code rc = roots_file_read(&f, file, &other_keys, e);

	if (rc == E_OK && other_keys > 0)
		import_note(i,
		    "%s has %zu %s for other uses than x509-svid, which "
		    "quorate "
		    "does not publish",
		    file, other_keys, other_keys == 1 ? "key" : "keys");
	if (rc == E_OK)
		rc = heed_crls(i, &f, e);
	if (rc == E_OK)
		rc = import_offer(i, &f, IMPORT_REQUIRED, e);
	certfile_free(&f);
	IMPORT_EACH_CA(i, ca)
	{
		if (rc == E_OK && ca->want != IMPORT_CONTEXT)
			rc = choose(i, ca, e);
	}
	return rc == E_OK ? import_check_accepted(i, file, e) : rc;
}

/* The file replaces the whole list, except a newer certificate of a CA in it.
 */
static enum code compare(
    struct import *i, const struct ca_bundle *had, struct err *e)
{
	for (size_t k = 0; had != NULL && k < had->certs_n; k++) {
		struct import_ca *old, *now;
		enum code rc = import_add_ca(i, had->certs[k], NULL, &old, e);

		if (rc == E_INVAL ||
		    (rc == E_OK && import_has_expired(i, old->x)))
			continue;
		if (rc != E_OK)
			return rc;
		if ((now = import_trusted(i, old->x)) == NULL) {
			import_note(i, "%s is no longer trusted", old->who);
		} else if (import_is_older(i, now->x, old->x)) {
			import_warn_older(i, now);
			now->in_bundle = false;
			old->in_bundle = true;
		}
	}
	return E_OK;
}

static enum code plan(struct import *i, struct session *s, const char *file,
    struct ca_bundle *b, struct err *e)
{
	const struct ca_view *v;
	enum code rc;

	if (span_eq(b->trust_domain, buf_span(&s->trust_domain)))
		return err_set(e, E_INVAL,
		    "%.*s is this trust domain; to trust another CA for it, "
		    "run "
		    "`quorate root import`",
		    SPAN_ARG(b->trust_domain));
	rc = file != NULL ? read_roots(i, file, e) : E_OK;
	if (rc == E_OK)
		rc = session_trust(s, &v, e);
	/* Of a polled bundle, v has only the first roots. */
	if (rc == E_OK && file != NULL &&
	    !ca_bundle_is_polled(ca_view_bundle(v, b->trust_domain)))
		rc = compare(i, ca_view_bundle(v, b->trust_domain), e);
	if (rc == E_OK)
		rc = import_fill(i, b, e);
	if (rc != E_OK || (rc = endpoint_keep_fetched(s, v, b, e)) != E_OK)
		return rc;
	endpoint_warn_envoy(s->err, v, b);
	return endpoint_check(s, b, e);
}

static enum code check_known(struct session *s, const char *name, struct err *e)
{
	char hint[NEAR_SIZE];
	const struct ca_view *v;
	struct near near = {.word = name};
	enum code rc = session_trust(s, &v, e);

	if (rc != E_OK || ca_view_bundle(v, span_str(name)) != NULL)
		return rc;
	for (size_t i = 0; i < v->bundles_n; i++)
		near_try_span(&near, v->bundles[i].trust_domain);
	return err_set(e, E_NOTFOUND,
	    "there is no bundle for trust domain %s%s `quorate federate "
	    "list` shows them",
	    name, near.best != NULL ? near_hint(&near, hint) : ":");
}

/* endpoint: NULL takes it away. */
static enum code set_bundle(struct cli_args *a, const char *file,
    const struct ca_endpoint *endpoint, struct err *e)
{
	struct import *i = NULL; /* what the bundle borrows from */
	struct ca_bundle *b;
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK)
		return rc;
	s->change->commands[0].kind = CA_ADMIN_SET_TRUST_BUNDLE;
	b = &s->change->commands[0].u.set_trust_bundle;
	b->trust_domain = span_str(a->operands[0]);
	if (endpoint != NULL) {
		b->endpoint = *endpoint;
		i = import_new(a->err, b->trust_domain);
		rc = i != NULL ? plan(i, s, file, b, e) : err_nomem(e);
	} else {
		rc = check_known(s, a->operands[0], e);
	}
	if (rc == E_OK)
		rc = trusted_submit(a, s, e);
	import_free(i);
	return rc;
}

static enum code run_add(struct cli_args *a, struct err *e)
{
	const char *file = cli_value(a, "--bundle");
	struct ca_endpoint endpoint = {0};
	CLEANUP(certfile_free) struct certfile cas = {0};
	enum code rc = endpoint_read(a, &endpoint, &cas, e);

	if (rc == E_OK &&
	    (endpoint.url.len == 0 || cli_flag(a, "--replace-roots")))
		rc = cli_need(a, "--bundle", &file, e);
	return rc == E_OK ? set_bundle(a, file, &endpoint, e) : rc;
}

static enum code run_remove(struct cli_args *a, struct err *e)
{
	return set_bundle(a, NULL, NULL, e);
}

/* ---- list ---- */

static const struct column rows[] = {
    {"TRUST DOMAIN", "trust_domain", AS_IS},
    {"CERTIFICATES", "count", AS_IS},
    {"ENDS (UTC)", "not_after", AS_TIME},
    {"SEQUENCE", "sequence", AS_IS},
    {NULL, NULL, 0},
};

static const struct column polled_rows[] = {
    {"TRUST DOMAIN", "trust_domain", AS_IS},
    {"CERTIFICATES", "count", AS_IS},
    {"ENDS (UTC)", "not_after", AS_TIME},
    {"SEQUENCE", "sequence", AS_IS},
    {"LAST FETCH (UTC)", "last_fetch", AS_TIME},
    {"TRUSTED IN", "trusted_in", AS_IS},
    {NULL, NULL, 0},
};

/* The end of the last one of these, in base64. */
static json_t *end_of(const json_t *certs)
{
	char until[32] = "";
	const json_t *cert;
	size_t i;

	json_array_foreach(certs, i, cert)
	{
		struct err e = {0};
		CLEANUP(buf_free) struct buf der = {0};

		if (base64_decode(&der,
			span_of(
			    json_string_value(cert), json_string_length(cert)),
			BASE64_STD, &e) == E_OK)
			later(until, buf_span(&der));
	}
	return json_string(until);
}

static enum code run_list(struct cli_args *a, struct err *e)
{
	json_auto_t *all = json_array(), *live = json_array();
	json_t *row;
	bool polled;
	struct session *s;
	const struct ca_view *v;
	size_t i;
	enum code rc = endpoint_open_list(&s, a, e);

	if (rc != E_OK || (rc = session_trust(s, &v, e)) != E_OK)
		return rc;
	for (i = 0; rc == E_OK && i < v->bundles_n; i++)
		rc = json_add_row(all, json_trust_bundle(&v->bundles[i]), e);
	if (rc != E_OK ||
	    (rc = endpoint_add_status(s, all, &polled, e)) != E_OK)
		return rc;
	for (i = 0; i < v->bundles_n; i++)
		if (!ca_bundle_is_polled(&v->bundles[i]))
			endpoint_warn_envoy(a->err, v, &v->bundles[i]);
	json_array_foreach(all, i, row)
	{
		const json_t *certs = json_object_get(row, "certs");
		size_t n = json_array_size(certs);

		json_object_set_new(row, "count", json_integer((json_int_t)n));
		json_object_set_new(row, "not_after", end_of(certs));
		if (n > 0 || ca_bundle_is_polled(&v->bundles[i]))
			json_array_append(live, row);
	}
	return output_list(a, live, polled ? polled_rows : rows,
	    "No federated trust domains or additional roots.", e);
}

const struct cli_command cli_federate[] = {
    {"federate", "list", NULL, 0, 0,
	"list federated trust domains and additional roots of this trust "
	"domain",
	run_list, {LOCAL_OPTION, {0}}, .page = "docs/how-to/federation.md",
	.examples = {{"Show the foreign roots and when they expire", ""}}},
    {"federate", "add", "TRUST-DOMAIN", 1, 1,
	"trust another trust domain's roots for identities in that trust "
	"domain",
	run_add,
	{{"--bundle", "FILE",
	     "the root certificates, as PEM, DER, PKCS #7 or a SPIFFE bundle "
	     "(JSON); they replace the earlier ones",
	     CLI_TARGET},
	    {"--url", "URL",
		"its bundle endpoint, which the nodes then poll for new roots",
		CLI_TARGET},
	    {"--profile", "PROFILE",
		"how the endpoint is authenticated: https_web or https_spiffe",
		CLI_TARGET},
	    {"--endpoint-id", "ID", "for https_spiffe: the server's SPIFFE ID",
		CLI_TARGET},
	    {"--ca-file", "FILE",
		"for https_web: the server's CAs (default: each node's "
		"outside.roots)",
		CLI_TARGET},
	    {"--fetched-by", "NODE",
		"trust this one node to fetch the roots (default: a majority "
		"of the voters must agree)",
		CLI_TARGET},
	    {"--replace-roots", NULL,
		"let --bundle replace the roots that the nodes have fetched",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/federation.md",
	.examples = {{"Trust the workloads of a SPIRE trust domain",
	    "spire.example --bundle spire.json"}}},
    {"federate", "remove", "TRUST-DOMAIN", 1, 1,
	"stop trusting a federated trust domain", run_remove, {{0}},
	.page = "docs/how-to/federation.md",
	.examples = {{"Stop trusting the workloads of spire.example",
	    "spire.example"}}},
    {"federate", "endpoint", NULL, 0, 0,
	"show what another trust domain needs to poll this one's bundle",
	own_endpoint_run, {LOCAL_OPTION, {0}},
	.page = "docs/how-to/federation.md",
	.examples = {{"Show the URLs, profiles and endpoint ID", ""}}},
    {0},
};
