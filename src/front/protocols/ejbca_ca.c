/* ejbca_ca.c -- Lists the CAs for EJBCA's clients: each issuer whose
 * certificates can still be valid, and the CAs from there to the anchor. */
#include "front/protocols/ejbca_ca.h"

#include <string.h>

#include <openssl/x509.h>

#include "base/clock.h"
#include "base/shown.h"
#include "base/text.h"
#include "ca/model/names.h"
#include "front/core/crl_state.h"
#include "front/public/published.h"
#include "pki/dn.h"
#include "pki/root.h"
#include "pki/foreign/upstream_crl.h"
#include "pki/x509/decode.h"

/* ---- Names ---- */

static json_t *name_json(const X509_NAME *name)
{
	const unsigned char *der = NULL;
	struct buf text = {0};
	json_t *v = NULL;
	size_t len = 0;

	if (X509_NAME_get0_der(name, &der, &len) == 1 &&
	    pki_dn_text(&text, span_of(der, len), NULL) == E_OK)
		v = json_span(buf_span(&text));
	buf_free(&text);
	return v;
}

/* EJBCA's ID of a CA is Java's String.hashCode of its subject. */
static json_int_t ca_id(struct span subject)
{
	uint32_t hash = 0;

	for (size_t i = 0; i < subject.len; i++)
		hash = 31 * hash + subject.p[i];
	return (int32_t)hash;
}

static json_t *ca_json(struct span cert)
{
	X509 *x = pki_cert_decode(cert);
	struct pki_summary summary;
	json_t *o;

	if (x == NULL)
		return NULL;
	pki_cert_summary(cert, &summary);
	o = json_pack("{s:s, s:o, s:o, s:o, s:b}", "name", summary.name,
	    "subject_dn", name_json(X509_get_subject_name(x)), "issuer_dn",
	    name_json(X509_get_issuer_name(x)), "expiration_date",
	    json_time_s(summary.until_s), "external", false);
	X509_free(x);
	if (o != NULL)
		json_set(
		    o, "id", json_integer(ca_id(json_text(o, "subject_dn"))));
	return o;
}

static bool has_part(struct span name, const char *part)
{
	while (name.len > 0)
		if (text_is(name_next_part(&name, ','), part))
			return true;
	return false;
}

static bool has_parts_of(struct span name, struct span other)
{
	char part[PKI_DN_TEXT_MAX];

	while (other.len > 0)
		if (!span_copy(
			part, sizeof(part), name_next_part(&other, ',')) ||
		    !has_part(name, part))
			return false;
	return true;
}

/* As in EJBCA, neither the order of the attributes nor their case counts. */
static bool has_subject(struct span cert, struct span asked)
{
	json_t *o = ca_json(cert);
	struct span own = json_text(o, "subject_dn");
	bool has =
	    own.len > 0 && has_parts_of(own, asked) && has_parts_of(asked, own);

	json_decref(o);
	return has;
}

/* As pki_dn_text spells it, or as it came if it does not parse. */
static enum code read_subject(struct buf *out, struct span text, struct err *e)
{
	struct buf der = {0};

	if (pki_dn_parse_unordered(&der, text, NULL) != E_OK ||
	    pki_dn_text(out, buf_span(&der), NULL) != E_OK) {
		buf_clear(out);
		buf_add_span(out, text);
	}
	buf_free(&der);
	return buf_check(out, e);
}

/* ---- CAs ---- */

/* Empty unless its certificates can still be valid. */
static struct pki_chain chain_of(const struct ca_view *v, size_t issuer)
{
	const struct ca_issuer *is = &v->issuers[issuer];

	return ca_crl_goes_on(is, clock_unix_ms() / 1000)
		   ? pki_chain_to_anchor(v, is->cert)
		   : (struct pki_chain){0};
}

/* *out: from the CA that the path names to its anchor. */
static enum code find_chain(const struct ca_view *v, const char *subject,
    struct pki_chain *out, struct err *e)
{
	char shown[TEXT_SHOWN_MAX];
	struct buf asked = {0};
	enum code rc = read_subject(&asked, span_str(subject), e);

	*out = (struct pki_chain){0};
	for (size_t i = 0; rc == E_OK && out->n == 0 && i < v->issuers_n; i++) {
		struct pki_chain c = chain_of(v, i);

		for (size_t k = 0; k < c.n; k++)
			if (out->n > 0 ||
			    has_subject(c.certs[k], buf_span(&asked)))
				out->certs[out->n++] = c.certs[k];
	}
	buf_free(&asked);
	if (rc != E_OK || out->n > 0)
		return rc;
	return err_set(e, E_NOTFOUND,
	    "no CA has the subject \"%s\"; /v1/ca lists them",
	    text_shown(shown, span_str(subject)));
}

static bool is_listed(const json_t *list, const json_t *ca)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (json_equal(json_array_get(list, i), ca))
			return true;
	return false;
}

enum code ejbca_ca_list(struct exchange *x, struct err *e)
{
	json_t *list = json_array();

	for (size_t i = 0; i < x->view->issuers_n; i++) {
		struct pki_chain c = chain_of(x->view, i);

		for (size_t k = 0; k < c.n; k++) {
			json_t *ca = ca_json(c.certs[k]);

			if (!is_listed(list, ca))
				x->out.failed |=
				    json_array_append(list, ca) != 0;
			json_decref(ca);
		}
	}
	return json_finish(
	    x, json_pack("{s:o}", "certificate_authorities", list), e);
}

enum code ejbca_ca_download(struct exchange *x, struct err *e)
{
	struct pki_chain chain;
	enum code rc = find_chain(x->view, x->rest, &chain, e);

	if (rc != E_OK)
		return rc;
	x->type = "application/octet-stream";
	buf_add_str(&x->headers,
	    "Content-Disposition: attachment; filename=\"cacert.pem\"\r\n");
	return pki_chain_pem(&x->out, &chain, e);
}

/* ---- CRLs ---- */

static enum code add_crl(struct buf *der, const struct ca *ca,
    const struct ca_view *v, const char *subject, struct err *e)
{
	struct pki_chain chain;
	enum code rc = find_chain(v, subject, &chain, e);

	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < v->issuers_n; i++)
		if (span_eq(v->issuers[i].cert, chain.certs[0]))
			return published_crl(
			    ca, v, v->issuers[i].key_id, der, e);
	if (!pki_root_has_key(chain.certs[0], v->root.key_id))
		return err_set(e, E_NOTFOUND,
		    "that CA is neither an issuer nor the current root; look "
		    "for its CRL in /v1/crl");
	return buf_add_span(der, v->root_crl) ? E_OK : err_nomem(e);
}

static bool is_absent_or(
    const struct exchange *x, const char *name, const char *value)
{
	const char *given = exchange_query(x, name);

	return given == NULL || text_is(span_str(given), value);
}

enum code ejbca_ca_crl(struct exchange *x, struct err *e)
{
	struct buf der = {0};
	struct crl_state s;
	enum code rc;

	if (!is_absent_or(x, "deltaCrl", "false") ||
	    !is_absent_or(x, "crlPartitionIndex", "0"))
		return err_set(e, E_INVAL,
		    "there are only complete CRLs; leave out deltaCrl and "
		    "crlPartitionIndex");
	if ((rc = crl_state_open(&s, x, e)) != E_OK)
		return rc;
	rc = add_crl(&der, s.read.ca, &s.newest.view, x->rest, e);
	crl_state_close(&s);
	if (rc == E_OK)
		rc = json_finish(x,
		    json_pack("{s:o, s:s}", "crl", json_base64(buf_span(&der)),
			"response_format", "DER"),
		    e);
	buf_free(&der);
	return rc;
}
