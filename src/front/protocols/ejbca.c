/* ejbca.c -- the certificate resource of EJBCA's REST API, as its issuer for
 * cert-manager calls it (docs/protocols/ejbca.md).  The client certificate
 * says who asks and by which profile; names of CAs and end entities say
 * nothing. */
#include <ctype.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "front/core/asked.h"
#include "front/core/door.h"
#include "front/protocols/ejbca_ca.h"
#include "pki/certfile.h"

#define API "/ejbca/ejbca-rest-api/v1/certificate"
#define CA_API "/ejbca/ejbca-rest-api/v1/ca"

static void write_error(struct exchange *x, const char *why)
{
	if (x->status == 0)
		x->status = x->rc == E_UNAUTH ? 403 : code_http(x->rc);
	if (json_finish(x,
		json_pack("{s:i, s:o}", "error_code", x->status,
		    "error_message", json_span(span_str(why))),
		NULL) != E_OK)
		buf_clear(&x->out);
}

/* Of whichever profile. */
static enum code need_client(struct exchange *x, struct err *e)
{
	enum code rc = knock_by_key(x, SPAN_EMPTY, e);

	return rc == E_CONFLICT ? E_OK : rc;
}

static json_t *serial_json(const uint8_t serial[CA_SERIAL_LEN])
{
	char hex[2 * CA_SERIAL_LEN + 1];

	hex_encode(hex, serial, CA_SERIAL_LEN);
	for (char *c = hex; *c != '\0'; c++)
		*c = (char)toupper(*c);
	return json_string(hex);
}

/* By this the issuer decides whether it is ready. */
static enum code status(struct exchange *x, struct err *e)
{
	enum code rc = need_client(x, e);

	if (rc != E_OK || (rc = knock_ready(x, e)) != E_OK)
		return rc;
	return json_finish(x,
	    json_pack("{s:s, s:s, s:s}", "status", "OK", "version", "1.0",
		"revision", "quorate " QUORATE_VERSION),
	    e);
}

/* What load balancers ask, without a client certificate. */
static enum code health(struct exchange *x, struct err *e)
{
	x->type = "text/plain";
	buf_add_str(&x->out, "ALLOK");
	return knock_ready(x, e);
}

/* ---- Enrolment ---- */

/* Only a client that several profiles have needs to name one. */
static enum code choose_profile(struct exchange *x, struct err *e)
{
	static const char *const fields[] = {
	    "end_entity_profile_name", "certificate_profile_name"};
	enum code rc = knock_by_key(x, SPAN_EMPTY, e);
	char name[CA_NAME_MAX + 1];

	for (size_t i = 0; rc == E_CONFLICT && i < 2; i++) {
		span_copy(
		    name, sizeof(name), json_text(x->knock->json, fields[i]));
		text_lower((uint8_t *)name, strlen(name));
		if (knock_by_key(x, span_str(name), NULL) == E_OK)
			return E_OK;
	}
	return rc;
}

static enum code read_csr(struct span text, struct pki_csr *out, struct err *e)
{
	struct buf der = {0};
	enum code rc = certfile_request_csr(&der, text, e);

	if (rc == E_OK)
		rc = pki_csr_read(buf_span(&der), out, e);
	buf_free(&der);
	return rc == E_OK ? rc : err_wrap(e, rc, "certificate_request");
}

/* *out_s is 0 if it is not given. */
static bool read_time(const json_t *o, const char *name, uint64_t *out_s)
{
	const json_t *v = json_object_get(o, name);
	uint64_t ms = 0;
	bool ok =
	    v == NULL || json_is_null(v) ||
	    (json_is_string(v) && (json_string_length(v) == 0 ||
				      time_read(json_text(o, name), &ms)));

	*out_s = ms / 1000;
	return ok;
}

static enum code read_validity(const json_t *o, uint64_t *ttl_s, struct err *e)
{
	uint64_t now_s = clock_unix_ms() / 1000, start_s, end_s;

	if (!read_time(o, "start_time", &start_s) ||
	    (start_s != 0 && (start_s > now_s + CA_BACKDATE_S ||
				 start_s + CA_BACKDATE_S < now_s)))
		return err_set(e, E_INVAL,
		    "start_time can only be the current time, because a "
		    "certificate is valid from its issuance; leave it out");
	if (!read_time(o, "end_time", &end_s) || (end_s != 0 && end_s <= now_s))
		return err_set(e, E_INVAL,
		    "end_time must be a future time, as YYYY-MM-DD HH:MM:SS in "
		    "UTC");
	*ttl_s = end_s != 0 ? end_s - now_s : 0;
	return E_OK;
}

static enum code check_format(const json_t *o, struct err *e)
{
	struct span format = json_text(o, "response_format");

	return format.len == 0 || text_is(format, "DER")
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "response_format can only be DER; include_chain adds "
			 "the CA certificates");
}

/* subject_dn replaces the subject of the CSR. */
static enum code read_overrides(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	const struct ca_profile *p =
	    ca_view_profile(x->view, span_str(k->who.profile));
	const json_t *v = json_object_get(k->json, "subject_dn");
	struct span name = json_text(k->json, "subject_dn");
	enum code rc = E_OK;

	if (p != NULL && p->strict &&
	    json_array_size(json_object_get(k->json, "extension_data")) > 0)
		return err_set(e, E_INVAL,
		    "extension_data is not supported: no profile allows custom "
		    "extensions");
	if (v != NULL && !json_is_null(v) && !json_is_string(v))
		rc = err_set(e, E_INVAL, "expected a string");
	else if (name.len > 0)
		rc = asked_set_subject(&k->csr, p, name, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "subject_dn");
}

static enum code write_certificate(struct exchange *x, struct err *e)
{
	const struct knock *k = x->knock;
	json_t *chain = json_array();
	struct pki_chain above = {0};
	bool with_chain;
	enum code rc;

	if (knock_flag(x, "include_chain", &with_chain, NULL) == E_OK &&
	    with_chain)
		above = pki_chain_to_anchor(x->view, buf_span(&k->issuer_cert));
	for (size_t i = 0; i < above.n; i++)
		x->out.failed |= json_array_append_new(
				     chain, json_base64(above.certs[i])) != 0;
	rc = json_finish(x,
	    json_pack("{s:o, s:o, s:s, s:o, s:s, s:s}", "certificate",
		json_base64(buf_span(&k->cert)), "serial_number",
		serial_json(k->issue.serial), "response_format", "DER",
		"certificate_chain", chain, "certificate_profile",
		k->who.profile, "end_entity_profile", k->who.profile),
	    e);
	if (rc == E_OK && !x->out.failed)
		x->status = 201;
	return rc;
}

static enum code enroll(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	uint64_t ttl_s = 0;
	bool with_chain;
	enum code rc = need_client(x, e);

	k->asks = true;
	if (rc != E_OK || (rc = knock_json(x, e)) != E_OK ||
	    (rc = choose_profile(x, e)) != E_OK ||
	    (rc = read_validity(k->json, &ttl_s, e)) != E_OK ||
	    (rc = check_format(k->json, e)) != E_OK ||
	    (rc = knock_flag(x, "include_chain", &with_chain, e)) != E_OK ||
	    (rc = read_csr(json_text(k->json, "certificate_request"), &k->csr,
		 e)) != E_OK ||
	    (rc = read_overrides(x, e)) != E_OK ||
	    (rc = knock_ask(x, e)) != E_OK)
		return rc;
	return knock_issue(x, ttl_s, write_certificate);
}

/* ---- Revocation ---- */

static const char *const reasons[] = {
    [CA_REASON_UNSPECIFIED] = "UNSPECIFIED",
    [CA_REASON_KEY_COMPROMISE] = "KEY_COMPROMISE",
    [CA_REASON_CA_COMPROMISE] = "CA_COMPROMISE",
    [CA_REASON_AFFILIATION_CHANGED] = "AFFILIATION_CHANGED",
    [CA_REASON_SUPERSEDED] = "SUPERSEDED",
    [CA_REASON_CESSATION] = "CESSATION_OF_OPERATION",
    [CA_REASON_PRIVILEGE_WITHDRAWN] = "PRIVILEGES_WITHDRAWN",
};

/* Refusing a date would leave the certificate valid. */
static const char *revoked_message(const struct exchange *x)
{
	return exchange_query(x, "date") == NULL &&
		       exchange_query(x, "invalidity_date") == NULL
		   ? "Successfully revoked"
		   : "Revoked as of now; date and invalidity_date are ignored";
}

static enum code write_status(struct exchange *x, struct err *e)
{
	const struct knock *k = x->knock;
	const struct ca_issue *i = &k->found->u.issue;
	const struct ca_issuer *is = ca_view_issuer(x->view, i->issuer);
	struct buf name = {0};
	json_t *o;

	if (!k->is_revoked && i->not_after_s < clock_unix_ms() / 1000)
		return err_set(e, E_NOTFOUND,
		    "the certificate has expired, and its status is no longer "
		    "kept");
	o = json_object();
	if (is != NULL && pki_subject_text(&name, is->cert, NULL) == E_OK)
		json_set(o, "issuer_dn", json_span(buf_span(&name)));
	buf_free(&name);
	json_set(o, "serial_number", serial_json(i->serial));
	json_set(o, "revoked", json_boolean(k->is_revoked));
	json_set(o, "revocation_reason",
	    json_string(
		k->is_revoked ? reasons[k->revoked.reason] : "NOT_REVOKED"));
	if (k->revoked.revoked_s != 0)
		json_set(
		    o, "revocation_date", json_time_s(k->revoked.revoked_s));
	if (x->route->method == HTTP1_PUT)
		json_set(o, "message", json_string(revoked_message(x)));
	return json_finish(x, o, e);
}

/* No two issuers have one serial: the issuer in the path is not needed. */
static enum code find(struct exchange *x, http_handler *next, struct err *e)
{
	enum code rc = need_client(x, e);

	if (rc == E_OK)
		rc = knock_serial(x, span_str(x->rest), e);
	return rc == E_OK ? knock_find(x, next) : rc;
}

static enum code revocation_status(struct exchange *x, struct err *e)
{
	return find(x, write_status, e);
}

static enum code withdrawn(struct exchange *x, struct err *e)
{
	(void)e;
	return knock_find(x, write_status);
}

static enum code withdraw(struct exchange *x, struct err *e)
{
	const char *reason = exchange_query(x, "reason");
	struct span profile = x->knock->found->u.issue.profile_name;

	if (profile.len == 0 || knock_by_key(x, profile, NULL) != E_OK)
		return err_set(e, E_DENIED,
		    "the certificate was not issued under a profile of this "
		    "client");
	for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++)
		if (reason != NULL && reasons[i] != NULL &&
		    strcmp(reason, reasons[i]) == 0)
			return knock_withdraw(
			    x, (enum ca_reason)i, withdrawn, e);
	return err_set(e, E_INVAL,
	    "reason must be a permanent one, such as KEY_COMPROMISE or "
	    "SUPERSEDED; certificate hold is not supported");
}

static enum code revocation(struct exchange *x, struct err *e)
{
	return find(x, withdraw, e);
}

/* ---- CAs ---- */

static enum code list_cas(struct exchange *x, struct err *e)
{
	enum code rc = need_client(x, e);

	return rc == E_OK ? ejbca_ca_list(x, e) : rc;
}

static enum code download(struct exchange *x, struct err *e)
{
	enum code rc = need_client(x, e);

	return rc == E_OK ? ejbca_ca_download(x, e) : rc;
}

static enum code latest_crl(struct exchange *x, struct err *e)
{
	enum code rc = need_client(x, e);

	return rc == E_OK ? exchange_work(x, ejbca_ca_crl, NULL, e) : rc;
}

static const struct route routes[] = {
    {HTTP1_GET, "/ejbca/publicweb/healthcheck/ejbcahealth", 0, 0, health},
    {HTTP1_GET, API "/status", 0, 0, status},
    {HTTP1_POST, API "/pkcs10enroll", 0, 0, enroll},
    {HTTP1_GET, API "/*/*/revocationstatus", 0, 0, revocation_status},
    {HTTP1_PUT, API "/*/*/revoke", 0, 0, revocation},
    {HTTP1_GET, CA_API, 0, 0, list_cas},
    {HTTP1_GET, CA_API "/status", 0, 0, status},
    {HTTP1_GET, CA_API "/*/certificate/download", 0, 0, download},
    {HTTP1_GET, CA_API "/*/getLatestCrl", 0, 0, latest_crl},
};

static bool owns(const struct http1_request *r)
{
	struct span path = r->path;

	return span_skip(&path, "/ejbca/");
}

const struct door door_ejbca = {.id = CA_DOOR_EJBCA,
    .routes = routes,
    .routes_n = sizeof(routes) / sizeof(routes[0]),
    .owns = owns,
    .write_error = write_error};
