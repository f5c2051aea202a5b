/* est.c -- Enrollment over Secure Transport: RFC 7030, as RFC 8951 mends it
 * (docs/protocols/est.md).  A label in the path (§3.2.2) names a profile. */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/text_file.h"
#include "ca/model/names.h"
#include "front/core/door.h"
#include "pki/certfile.h"

#define EST "/.well-known/est"
#define LINE_BYTES 48 /* 64 characters */

/* §4.2.3: plain text, for people. */
static void write_error(struct exchange *x, const char *why)
{
	if (x->rc == E_UNAUTH)
		buf_add_str(&x->headers,
		    "WWW-Authenticate: Basic realm=\"quorate\"\r\n");
	x->type = "text/plain; charset=utf-8";
	buf_printf(&x->out, "%s\n", why);
}

/* OpenSSL's base64 reader, and so libest, needs short lines.  strongSwan 5.9.8
 * takes no line break, and unlike them it sends no User-Agent. */
static void add_base64(struct exchange *x, struct span der)
{
	size_t line = x->knock->has_user_agent ? LINE_BYTES : der.len;

	for (size_t at = 0; at < der.len; at += line) {
		size_t left = der.len - at;

		base64_encode(&x->out,
		    span_of(der.p + at, left < line ? left : line), BASE64_STD);
		buf_add_str(&x->out, x->knock->has_user_agent ? "\n" : "");
	}
}

/* Clients from before RFC 8951 want the header. */
static enum code write_certs(
    struct exchange *x, struct span certs, struct err *e)
{
	struct buf der = {0};
	enum code rc = pki_certs_only(&der, certs, e);

	add_base64(x, buf_span(&der));
	buf_free(&der);
	x->type = "application/pkcs7-mime; smime-type=certs-only";
	buf_add_str(&x->headers, "Content-Transfer-Encoding: base64\r\n");
	return rc;
}

static void add_once(struct buf *certs, struct span cert)
{
	if (certs->len == 0 ||
	    memmem(certs->p, certs->len, cert.p, cert.len) == NULL)
		buf_add_span(certs, cert);
}

/* §4.1.3: the roots, each issuer by which some node may answer, and the CAs in
 * between. */
static enum code cacerts(struct exchange *x, struct err *e)
{
	const struct ca_view *v = x->view;
	struct span anchors[PKI_ANCHORS_MAX];
	size_t anchors_n = pki_anchors(v, anchors);
	uint64_t now_s = clock_unix_ms() / 1000;
	struct buf certs = {0};
	enum code rc;

	for (size_t i = 0; i < anchors_n; i++)
		buf_add_span(&certs, anchors[i]);
	for (size_t i = 0; i < v->issuers_n; i++) {
		struct pki_chain above;

		if (!ca_crl_goes_on(&v->issuers[i], now_s))
			continue;
		above = pki_chain_above(v, v->issuers[i].cert);
		for (size_t k = 0; k < above.n; k++)
			add_once(&certs, above.certs[k]);
		buf_add_span(&certs, v->issuers[i].cert);
	}
	if ((rc = buf_check(&certs, e)) == E_OK)
		rc = write_certs(x, buf_span(&certs), e);
	buf_free(&certs);
	return rc;
}

/* ---- Enrolment ---- */

/* §3.2.3 and RFC 7617: the password says who it is, whatever the user is. */
static enum code by_password(struct exchange *x, struct err *e)
{
	struct span s = buf_span(&x->knock->authorization);
	struct buf pair = {0};
	enum code rc;

	if (text_is(name_next_part(&s, ' '), "Basic") &&
	    base64_decode(&pair, s, BASE64_STD, NULL) == E_OK) {
		s = buf_span(&pair);
		(void)name_next_part(&s, ':');
		rc = knock_by_secret(x, span_str(x->rest), s, e);
	} else {
		rc = err_set(
		    e, E_UNAUTH, "only Basic authentication is supported");
	}
	pki_wipe(&pair);
	return rc;
}

static enum code write_certificate(struct exchange *x, struct err *e)
{
	return write_certs(x, buf_span(&x->knock->cert), e);
}

/* §4.2.1 */
static enum code issue(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	struct span type = buf_span(&k->content_type);
	struct buf der = {0};
	enum code rc;

	k->asks = true;
	if (!text_is(
		text_trim(name_next_part(&type, ';')), "application/pkcs10")) {
		x->status = 415;
		return err_set(
		    e, E_INVAL, "the body must be application/pkcs10");
	}
	rc = certfile_request_csr(&der, buf_span(&x->http.body), e);
	if (rc == E_OK)
		rc = pki_csr_read(buf_span(&der), &k->csr, e);
	buf_free(&der);
	if (rc != E_OK)
		return err_wrap(e, rc, "the body");
	if (k->found != NULL && k->csr.usages == 0)
		k->csr.usages = k->found->u.issue.usages;
	if (k->found != NULL && k->csr.key_usages == 0)
		k->csr.key_usages = k->found->u.issue.key_usages;
	rc = knock_ask(x, e);
	return rc == E_OK ? knock_issue(x, 0, write_certificate) : rc;
}

static enum code enroll(struct exchange *x, struct err *e)
{
	enum code rc = x->knock->authorization.len > 0
			   ? by_password(x, e)
			   : knock_by_key(x, span_str(x->rest), e);

	return rc == E_OK ? issue(x, e) : rc;
}

/* A captured node's issuer could have signed the serial for another key. */
static enum code renew(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	const struct ca_issue *had = &k->found->u.issue;

	if (had->door != CA_DOOR_EST ||
	    !span_eq(had->spki, buf_span(&x->asker)) ||
	    (x->rest[0] != '\0' && !span_eq_str(had->profile_name, x->rest)))
		return err_set(e, E_DENIED,
		    "the presented certificate was not issued by this EST "
		    "endpoint; use simpleenroll");
	knock_as(x, had->profile_name, CA_VIA_CERT, had->requester);
	memcpy(k->who.parent, had->serial, CA_SERIAL_LEN);
	return issue(x, e);
}

/* §4.2.2: by the certificate that is renewed; without one, as the first time.
 */
static enum code reenroll(struct exchange *x, struct err *e)
{
	struct ssl_st *tls = link_tls(x->http.link);
	struct err why = {0};
	enum code rc;

	if (auth_peer_serial(x->view, tls, x->knock->serial, &why) == E_OK) {
		rc = auth_peer_key(tls, &x->asker, e);
		return rc == E_OK ? knock_find(x, renew) : rc;
	}
	rc = enroll(x, e);
	return rc == E_UNAUTH && x->knock->authorization.len == 0
		   ? err_set(e, rc, "%s, and no password was sent", why.text)
		   : rc;
}

static const struct route routes[] = {
    {HTTP1_GET, EST "/cacerts", 0, 0, cacerts},
    {HTTP1_GET, EST "/*/cacerts", 0, 0, cacerts},
    {HTTP1_POST, EST "/simpleenroll", 0, 0, enroll},
    {HTTP1_POST, EST "/*/simpleenroll", 0, 0, enroll},
    {HTTP1_POST, EST "/simplereenroll", 0, 0, reenroll},
    {HTTP1_POST, EST "/*/simplereenroll", 0, 0, reenroll},
};

static bool owns(const struct http1_request *r)
{
	struct span path = r->path;

	return span_skip(&path, EST "/");
}

const struct door door_est = {.id = CA_DOOR_EST,
    .routes = routes,
    .routes_n = sizeof(routes) / sizeof(routes[0]),
    .owns = owns,
    .write_error = write_error};
