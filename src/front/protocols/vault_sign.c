/* vault_sign.c -- Issues and revokes certificates for Vault's clients. */
#include <string.h>

#include "base/clock.h"
#include "base/network.h"
#include "base/shown.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"
#include "ca/model/names.h"
#include "front/core/asked.h"
#include "front/protocols/vault.h"
#include "pki/certfile.h"

#define COUNT(table) (sizeof(table) / sizeof((table)[0]))
#define IGNORED_SHOWN_MAX 16

/* ---- Parameters ---- */

static struct span string_of(const json_t *v)
{
	return span_of(json_string_value(v), json_string_length(v));
}

/* Clients send all the parameters that they know, most of them empty. */
static bool is_given(const json_t *v)
{
	if (json_is_string(v))
		return json_string_length(v) > 0;
	if (json_is_array(v))
		return json_array_size(v) > 0;
	return v != NULL && !json_is_null(v);
}

typedef enum code item_fn(
    struct pki_csr *csr, struct span item, int type, struct err *e);

/* A list is a string with commas between its items, or an array of strings.
 * whole: the items of an array may contain commas. */
static enum code each_item(struct pki_csr *csr, const json_t *list, bool whole,
    item_fn *take, int type, struct err *e)
{
	bool array = json_is_array(list);
	size_t n = array ? json_array_size(list) : is_given(list);
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < n; i++) {
		const json_t *v = array ? json_array_get(list, i) : list;
		struct span rest = string_of(v);

		if (!json_is_string(v))
			return err_set(e, E_INVAL,
			    "expected a string or an array of strings");
		while (rc == E_OK && rest.len > 0) {
			struct span item = text_trim(
			    name_next_part(&rest, array && whole ? '\0' : ','));

			if (item.len > 0)
				rc = take(csr, item, type, e);
		}
	}
	return rc;
}

static enum code take_field(
    struct pki_csr *csr, struct span item, int type, struct err *e)
{
	return asked_add_field(csr, (enum subject_type)type, item, e);
}

/* A host name or an email address. */
static enum code take_alt_name(
    struct pki_csr *csr, struct span item, int type, struct err *e)
{
	(void)type;
	if (memchr(item.p, '@', item.len) != NULL) {
		pki_csr_add_email(csr, item);
		return buf_check(&csr->emails, e);
	}
	buf_add_str(&csr->dns, csr->dns.len > 0 ? "," : "");
	buf_add_span(&csr->dns, item);
	return buf_check(&csr->dns, e);
}

static enum code take_address(
    struct pki_csr *csr, struct span item, int type, struct err *e)
{
	char shown[TEXT_SHOWN_MAX];
	uint8_t octets[16];
	struct span ip = address_octets(item, octets);

	(void)type;
	if (ip.len == 0)
		return err_set(e, E_INVAL, "\"%s\" is not an IP address",
		    text_shown(shown, item));
	pki_csr_add_ip(csr, ip);
	return buf_check(&csr->ip, e);
}

static enum code take_uri(
    struct pki_csr *csr, struct span item, int type, struct err *e)
{
	(void)type;
	if (csr->uri.len == 0)
		buf_add_span(&csr->uri, item);
	csr->many_uris |= !span_eq(item, buf_span(&csr->uri));
	return buf_check(&csr->uri, e);
}

static enum code take_other_name(
    struct pki_csr *csr, struct span item, int type, struct err *e)
{
	(void)item;
	(void)type;
	(void)e;
	pki_csr_add_other(csr, "other_sans");
	return E_OK;
}

static const struct list {
	const char *name;
	item_fn *take; /* NULL: it is refused */
	int type;
	bool strict; /* only a strict profile looks at it */
} lists[] = {
    {"alt_names", take_alt_name, 0, false},
    {"ip_sans", take_address, 0, false},
    {"uri_sans", take_uri, 0, false},
    {"other_sans", take_other_name, 0, false},
    {"country", take_field, SUBJECT_C, true},
    {"province", take_field, SUBJECT_ST, true},
    {"locality", take_field, SUBJECT_L, true},
    {"organization", take_field, SUBJECT_O, true},
    {"ou", take_field, SUBJECT_OU, true},
    {"street_address", NULL, 0, true},
    {"postal_code", NULL, 0, true},
    {"serial_number", NULL, 0, true},
    {"user_ids", NULL, 0, true},
    {"key_usage", NULL, 0, true},
    {"ext_key_usage", NULL, 0, true},
    {"ext_key_usage_oids", NULL, 0, true},
};

static enum code take_lists(
    struct pki_csr *csr, const json_t *o, bool strict, struct err *e)
{
	for (const struct list *l = lists; l < lists + COUNT(lists); l++) {
		const json_t *v = json_object_get(o, l->name);
		enum code rc;

		if (!is_given(v) || (l->strict && !strict))
			continue;
		if (l->take == NULL)
			return err_set(e, E_INVAL, "%s is not supported%s",
			    l->name,
			    strstr(l->name, "usage") != NULL
				? "; put the usages into the CSR"
				: "");
		rc = each_item(
		    csr, v, l->take == take_field, l->take, l->type, e);
		if (rc != E_OK)
			return err_wrap(e, rc, "%s", l->name);
	}
	return E_OK;
}

static enum code take_common_name(
    struct exchange *x, bool strict, struct err *e)
{
	struct pki_csr *csr = &x->knock->csr;
	struct span name = json_text(x->knock->json, "common_name");

	if (name.len == 0 || span_eq(name, buf_span(&csr->common_name)))
		return E_OK;
	if (csr->common_name.len == 0 && strict)
		return asked_add_field(csr, SUBJECT_CN, name, e);
	if (csr->common_name.len == 0)
		return buf_add_span(&csr->common_name, name) ? E_OK
							     : err_nomem(e);
	if (strict)
		return err_set(e, E_INVAL,
		    "common_name differs from the common name of the CSR");
	vault_warn(x, json_string("common_name was ignored, because the CSR "
				  "has another common name"));
	return E_OK;
}

static bool is_set(const struct exchange *x, const char *name)
{
	bool set;

	return knock_flag(x, name, &set, NULL) == E_OK && set;
}

static const char *const texts[] = {
    "csr", "common_name", "format", "not_after"};
static const char *const flags[] = {
    "exclude_cn_from_sans", "remove_roots_from_chain"};

static enum code check_scalars(const struct exchange *x, struct err *e)
{
	const json_t *o = x->knock->json;
	struct span format = json_text(o, "format");
	bool set;

	for (size_t i = 0; i < COUNT(texts); i++) {
		const json_t *v = json_object_get(o, texts[i]);

		if (is_given(v) && !json_is_string(v))
			return err_set(
			    e, E_INVAL, "%s must be a string", texts[i]);
	}
	for (size_t i = 0; i < COUNT(flags); i++)
		if (knock_flag(x, flags[i], &set, e) != E_OK)
			return E_INVAL;
	if (format.len > 0 && !span_eq_str(format, "pem") &&
	    !span_eq_str(format, "der") && !span_eq_str(format, "pem_bundle"))
		return err_set(
		    e, E_INVAL, "format must be pem, der or pem_bundle");
	return E_OK;
}

static bool is_used(const char *name, bool strict)
{
	bool used = strcmp(name, "ttl") == 0;

	for (size_t i = 0; i < COUNT(texts); i++)
		used |= strcmp(name, texts[i]) == 0;
	for (size_t i = 0; i < COUNT(flags); i++)
		used |= strcmp(name, flags[i]) == 0;
	for (size_t i = 0; i < COUNT(lists); i++)
		used |= strcmp(name, lists[i].name) == 0 &&
			(strict || !lists[i].strict);
	return used;
}

/* As Vault does for the parameters that it does not know. */
static void warn_of_ignored(struct exchange *x, bool strict)
{
	char shown[TEXT_SHOWN_MAX];
	struct buf names = {0};
	const char *name;
	size_t n = 0;
	json_t *v;

	json_object_foreach(x->knock->json, name, v)
	{
		if (is_given(v) && !is_used(name, strict) &&
		    ++n <= IGNORED_SHOWN_MAX)
			buf_printf(&names, "%s%s", n > 1 ? ", " : "",
			    text_shown(shown, span_str(name)));
	}
	x->out.failed |= names.failed;
	if (names.len > 0)
		vault_warn(
		    x, json_sprintf("these parameters were ignored: %.*s%s",
			   SPAN_ARG(buf_span(&names)),
			   n > IGNORED_SHOWN_MAX ? ", ..." : ""));
	buf_free(&names);
}

/* ---- Lifetimes ---- */

/* Seconds, or as Go writes it: 2160h0m0s. */
static enum code read_ttl(const json_t *v, uint64_t *out_s, struct err *e)
{
	double seconds = json_number_value(v);
	uint64_t ms = 0;

	if (json_is_number(v) && seconds >= 0)
		ms = seconds < 1e15 ? (uint64_t)(seconds * 1000)
				    : (uint64_t)1e18;
	else if (is_given(v) &&
		 (!json_is_string(v) || !duration_read(string_of(v), &ms)))
		return err_set(e, E_INVAL,
		    "ttl must be a number of seconds or a duration such as 24h "
		    "or 1h30m");
	*out_s = ms / 1000 + (ms % 1000 != 0);
	return E_OK;
}

/* *ttl_s is 0 for the profile's default. */
static enum code read_lifetime(
    const json_t *o, uint64_t now_s, uint64_t *ttl_s, struct err *e)
{
	struct span end = json_text(o, "not_after");
	uint64_t end_ms;
	enum code rc = read_ttl(json_object_get(o, "ttl"), ttl_s, e);

	if (rc != E_OK || end.len == 0)
		return rc;
	if (*ttl_s != 0)
		return err_set(
		    e, E_INVAL, "give either ttl or not_after, not both");
	if (!time_read(end, &end_ms) || end_ms / 1000 <= now_s)
		return err_set(e, E_INVAL,
		    "not_after must be a future time, as YYYY-MM-DDTHH:MM:SSZ");
	*ttl_s = end_ms / 1000 - now_s;
	return E_OK;
}

static void warn_if_shortened(struct exchange *x)
{
	const struct vault_call *c = vault_call(x);
	const struct ca_issue *i = &x->knock->issue;
	uint64_t max_s = ca_life_s(x->view, i, c->wanted_ttl_s);
	char wanted[32], max[32], end[32];

	if (i->not_after_s >= c->wanted_end_s)
		return;
	duration_text(wanted, c->wanted_ttl_s);
	time_text_s(end, i->not_after_s);
	vault_warn(
	    x, max_s < c->wanted_ttl_s
		   ? json_sprintf("TTL %s is longer than the maximum of %s for "
				  "role %s, so the certificate expires at %s",
			 wanted, duration_text(max, max_s),
			 x->knock->who.profile, end)
		   : json_sprintf("TTL %s is longer than the issuer remains "
				  "valid, so the certificate expires at %s",
			 wanted, end));
}

/* ---- Issuance ---- */

static json_t *in_format(const json_t *o, struct span der)
{
	return span_eq_str(json_text(o, "format"), "der") ? json_base64(der)
							  : vault_cert_pem(der);
}

/* The certificate, and the CAs above it without the root. */
static json_t *pem_bundle(struct span cert, struct pki_chain above)
{
	struct buf pem = {0};
	json_t *text = NULL;

	above.n--;
	if (pki_pem_add(&pem, "CERTIFICATE", cert, NULL) == E_OK &&
	    pki_chain_pem(&pem, &above, NULL) == E_OK)
		text = vault_pem(buf_span(&pem));
	buf_free(&pem);
	return text;
}

static enum code write_certificate(struct exchange *x, struct err *e)
{
	const struct knock *k = x->knock;
	struct span cert = buf_span(&k->cert);
	struct pki_chain above =
	    pki_chain_to_anchor(x->view, buf_span(&k->issuer_cert));
	size_t chain_n = above.n - is_set(x, "remove_roots_from_chain");
	char serial[3 * CA_SERIAL_LEN];
	json_t *chain = json_array();

	for (size_t i = 0; i < CA_SERIAL_LEN; i++) {
		hex_encode(serial + 3 * i, &k->issue.serial[i], 1);
		serial[3 * i + 2] = i + 1 < CA_SERIAL_LEN ? ':' : '\0';
	}
	for (size_t i = 0; i < chain_n; i++)
		x->out.failed |= json_array_append_new(chain,
				     in_format(k->json, above.certs[i])) != 0;
	warn_if_shortened(x);
	return vault_answer(x, "data",
	    json_pack("{s:o, s:o, s:o, s:s, s:o}", "certificate",
		span_eq_str(json_text(k->json, "format"), "pem_bundle")
		    ? pem_bundle(cert, above)
		    : in_format(k->json, cert),
		"issuing_ca", in_format(k->json, above.certs[0]), "ca_chain",
		chain, "serial_number", serial, "expiration",
		json_u64(k->issue.not_after_s)),
	    e);
}

static bool lists_name(const struct buf *list, const char *name)
{
	for (struct span rest = buf_span(list); rest.len > 0;)
		if (text_is(name_next_part(&rest, ','), name))
			return true;
	return false;
}

/* cert-manager always sets exclude_cn_from_sans, so that cannot be refused. */
static enum code ask(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	char name[CA_DNS_MAX + 1];
	bool excluded =
	    is_set(x, "exclude_cn_from_sans") &&
	    span_copy(name, sizeof(name), buf_span(&k->csr.common_name)) &&
	    !lists_name(&k->csr.dns, name);
	enum code rc = knock_ask(x, e);

	for (size_t i = 0; rc == E_OK && excluded && i < k->issue.dns_n; i++)
		if (text_is(k->issue.dns[i], name))
			vault_warn(x,
			    json_string("exclude_cn_from_sans was ignored: a "
					"common name that is a host name is "
					"always an alternative name too"));
	return rc;
}

static enum code read_request(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	const struct ca_profile *p =
	    ca_view_profile(x->view, span_str(k->who.profile));
	bool strict = p != NULL && p->strict;
	enum code rc = pki_csr_parse(json_text(k->json, "csr"), &k->csr, e);

	if (rc != E_OK)
		return err_wrap(e, rc, "csr");
	if (x->rest[0] == '\0')
		k->csr.usages = CA_USAGE_CA;
	warn_of_ignored(x, strict);
	rc = take_common_name(x, strict, e);
	return rc == E_OK ? take_lists(&k->csr, k->json, strict, e) : rc;
}

/* The path names a role, or a CA is asked for. */
static enum code sign(struct exchange *x, struct err *e)
{
	struct vault_call *c = vault_call(x);
	struct knock *k = x->knock;
	uint64_t now_s = clock_unix_ms() / 1000, ttl_s = 0;
	enum code rc;

	if (x->rest[0] != '\0' && strcmp(x->rest, k->who.profile) != 0)
		return err_set(e, E_DENIED,
		    "the Vault token is valid only for pki/sign/%s",
		    k->who.profile);
	if ((rc = knock_json(x, e)) != E_OK ||
	    (rc = check_scalars(x, e)) != E_OK ||
	    (rc = read_lifetime(k->json, now_s, &ttl_s, e)) != E_OK ||
	    (rc = read_request(x, e)) != E_OK || (rc = ask(x, e)) != E_OK)
		return rc;
	c->wanted_ttl_s = ttl_s != 0 ? ttl_s : ca_life_s(x->view, &k->issue, 0);
	c->wanted_end_s = now_s + c->wanted_ttl_s;
	return knock_issue(x, ttl_s, write_certificate);
}

enum code vault_sign(struct exchange *x, struct err *e)
{
	x->knock->asks = true;
	return vault_identify(x, sign, e);
}

/* ---- Revocation ---- */

static enum code write_revoked(struct exchange *x, struct err *e)
{
	json_t *o = json_pack("{s:s}", "state", "revoked");

	vault_set_revocation(o, x->knock);
	return vault_answer(x, "data", o, e);
}

static enum code withdrawn(struct exchange *x, struct err *e)
{
	(void)e;
	return knock_find(x, write_revoked);
}

/* As in Vault, a client may repeat its request. */
static enum code withdraw(struct exchange *x, struct err *e)
{
	const struct knock *k = x->knock;
	const struct ca_issue *i = &k->found->u.issue;

	if (k->is_revoked && i->door == CA_DOOR_VAULT &&
	    span_eq_str(i->profile_name, k->who.profile) &&
	    span_eq_str(i->requester, k->who.requester))
		return write_revoked(x, e);
	return knock_withdraw(x, CA_REASON_UNSPECIFIED, withdrawn, e);
}

static enum code read_serial(struct exchange *x, struct err *e)
{
	struct span serial = json_text(x->knock->json, "serial_number");
	struct span cert = json_text(x->knock->json, "certificate"), der;
	struct certfile f = {0};
	enum code rc;

	if ((serial.len > 0) == (cert.len > 0))
		return err_set(
		    e, E_INVAL, "give either serial_number or certificate");
	if (serial.len > 0)
		return knock_serial(x, serial, e);
	if ((rc = certfile_parse(&f, "certificate", cert, e)) == E_OK &&
	    (rc = certfile_leaf(&f, &der, e)) == E_OK)
		rc = pki_cert_serial(der, x->knock->serial, e);
	certfile_free(&f);
	return rc;
}

static enum code revoke_serial(struct exchange *x, struct err *e)
{
	enum code rc = knock_json(x, e);

	if (rc == E_OK)
		rc = read_serial(x, e);
	return rc == E_OK ? knock_find(x, withdraw) : rc;
}

enum code vault_revoke(struct exchange *x, struct err *e)
{
	return vault_identify(x, revoke_serial, e);
}
