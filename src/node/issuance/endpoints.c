/* endpoints.c -- For https_spiffe, the node issues itself an X.509-SVID with
 * its API key.  That is not stored, because the endpoint needs a quorum anyway.
 * For https_web, it follows the operator's files. */
#include "node/issuance/endpoints.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "base/text.h"
#include "ca/apply/upgrade.h"
#include "ca/model/endpoint.h"
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/issuance/root_cross.h"
#include "node/raft/proposals.h"
#include "pki/certfile.h"
#include "pki/x509/decode.h"

#define LOOK_MS 1000
#define FILE_MAX 65536
#define WARN_PART 6 /* of a lifetime; ACME clients renew with a third left */

struct svid {
	struct buf leaf; /* DER; empty: there is none yet */
	uint8_t issuer[CA_KEY_ID_LEN], serial[CA_SERIAL_LEN];
	struct root_cross cross;
	struct ca_issue ask; /* borrows from id and view */
	char id[CA_URI_MAX + 1];
	struct ca_view *view; /* NULL: nothing is being issued */
	uint64_t asked_ms;
	struct err refusal; /* of the last request; may be empty */
};

struct endpoint {
	struct front_endpoint shown;
	uint64_t not_before_s;
	uint8_t sum[SHA256_LEN]; /* of the chain and key in use */
};

struct endpoints {
	struct endpoint of[FRONT_PROFILES];
	struct svid svid;
	char host[256];
	uint64_t look_ms, trust_index;
};

/* ---- Using a certificate ---- */

static enum code check_leaf(
    X509 *leaf, const char *host, uint64_t now_s, struct err *e)
{
	if (leaf == NULL)
		return err_set(e, E_INVAL, "the certificate is malformed");
	if (pki_time_s(X509_get0_notAfter(leaf)) < now_s)
		return err_set(
		    e, E_INVAL, "the certificate has expired; renew it");
	if (pki_time_s(X509_get0_notBefore(leaf)) > now_s)
		return err_set(e, E_INVAL, "the certificate is not valid yet");
	if (host != NULL && X509_check_ip_asc(leaf, host, 0) != 1 &&
	    X509_check_host(
		leaf, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) != 1)
		return err_set(e, E_INVAL,
		    "the certificate is not for %s; replace it, or set "
		    "federation.host",
		    host);
	return E_OK;
}

/* After an error, the previous certificate stays in use. */
static enum code serve(struct node *n, enum front_profile profile,
    struct span chain, struct span key, struct err *e)
{
	struct endpoint *p = &n->endpoints->of[profile];
	uint8_t sum[SHA256_LEN];
	struct buf der = {0};
	X509 *leaf = NULL;
	struct sha256 hash;
	enum code rc;

	sha256_init(&hash);
	sha256_add(&hash, chain.p, chain.len);
	sha256_add(&hash, key.p, key.len);
	sha256_end(&hash, sum);
	OPENSSL_cleanse(&hash, sizeof(hash));
	if (pki_pem_first(chain, "CERTIFICATE", &der, NULL) == E_OK)
		leaf = pki_cert_decode(buf_span(&der));
	rc = check_leaf(leaf,
	    profile == FRONT_HTTPS_WEB ? n->endpoints->host : NULL,
	    clock_unix_ms() / 1000, e);
	if (rc == E_OK && memcmp(sum, p->sum, sizeof(sum)) != 0 &&
	    (rc = front_set_endpoint_tls(n->front, profile, chain, key, e)) ==
		E_OK) {
		memcpy(p->sum, sum, sizeof(sum));
		p->not_before_s = pki_time_s(X509_get0_notBefore(leaf));
		p->shown.not_after_s = pki_time_s(X509_get0_notAfter(leaf));
		log_event(EV_bundle_endpoint, "profile=%s until=%llu",
		    p->shown.profile, (unsigned long long)p->shown.not_after_s);
	}
	X509_free(leaf);
	buf_free(&der);
	return rc;
}

/* Is less than 1/part of the time since from_s left? */
static bool runs_out(const struct endpoint *p, uint64_t from_s, unsigned part)
{
	uint64_t end_s = p->shown.not_after_s;

	return end_s <= from_s ||
	       clock_unix_ms() / 1000 >= end_s - (end_s - from_s) / part;
}

/* ---- https_web ---- */

static enum code read_file(
    const char *dir, const char *name, struct certfile *out, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, name, e);

	if (rc == E_OK && (rc = certfile_read(out, path, FILE_MAX, e)) == E_IO)
		return err_wrap(e, rc,
		    "check permissions and links, and restart the node if the "
		    "directory is new");
	return rc;
}

/* As PEM, with the leaf first. */
static enum code read_chain(const char *dir, struct buf *out, struct err *e)
{
	const struct certfile_item *it = NULL;
	struct certfile f = {0};
	struct span leaf = SPAN_EMPTY;
	enum code rc = read_file(dir, "tls.crt", &f, e);

	if (rc == E_OK && (rc = certfile_leaf(&f, &leaf, e)) == E_OK)
		rc = pki_pem_add(out, "CERTIFICATE", leaf, e);
	while (
	    rc == E_OK && (it = certfile_next(&f, CERTFILE_CERT, it)) != NULL)
		if (!span_eq(it->der, leaf))
			rc = pki_pem_add(out, "CERTIFICATE", it->der, e);
	certfile_free(&f);
	return rc;
}

/* As PEM. */
static enum code read_key(const char *dir, struct buf *out, struct err *e)
{
	BIO *pem = BIO_new(BIO_s_secmem());
	struct certfile f = {0};
	EVP_PKEY *key = NULL;
	BUF_MEM *text = NULL;
	enum code rc = read_file(dir, "tls.key", &f, e);

	if (rc == E_OK && (rc = certfile_key(&f, &key, e)) == E_OK &&
	    (pem == NULL ||
		PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) !=
		    1 ||
		BIO_get_mem_ptr(pem, &text) != 1 ||
		!buf_add_span(out, span_of(text->data, text->length))))
		rc = err_nomem(e);
	BIO_free(pem);
	EVP_PKEY_free(key);
	certfile_free(&f);
	return rc;
}

static enum code follow_files(struct node *n, struct err *e)
{
	const struct endpoint *p = &n->endpoints->of[FRONT_HTTPS_WEB];
	const char *dir = n->datadir.config.federation_web_dir;
	struct buf chain = {0}, key = {0};
	char when[32];
	enum code rc;

	if ((rc = read_chain(dir, &chain, e)) == E_OK &&
	    (rc = read_key(dir, &key, e)) == E_OK)
		rc = serve(
		    n, FRONT_HTTPS_WEB, buf_span(&chain), buf_span(&key), e);
	if (rc == E_OK && runs_out(p, p->not_before_s, WARN_PART)) {
		(void)time_said(when, p->shown.not_after_s);
		rc = err_set(e, E_INVAL,
		    "the certificate expires at %s; renew it", when);
	}
	buf_free(&chain);
	pki_wipe(&key);
	return rc == E_OK ? rc : err_wrap(e, rc, "federation.web_dir");
}

/* ---- https_spiffe ---- */

/* The CAs come from the view, so the chain follows a rotation at once. */
static enum code serve_svid(struct node *n, struct err *e)
{
	struct svid *s = &n->endpoints->svid;
	const struct ca_issuer *is = ca_view_issuer(n->view, s->issuer);
	struct front_issued parts = {.cert = buf_span(&s->leaf)};
	struct buf chain = {0};
	bool changed;
	enum code rc = root_cross_update(&s->cross, n, &changed, e);

	if (rc != E_OK)
		return rc;
	if (is == NULL)
		return err_set(e, E_UNAVAILABLE, "it has no certificate yet");
	parts.issuer_cert = is->cert;
	parts.above = pki_chain_above_endpoint(
	    n->view, is->cert, buf_span(&s->cross.der));
	if ((rc = front_chain(&parts, &chain, e)) == E_OK)
		rc = serve(n, FRONT_HTTPS_SPIFFE, buf_span(&chain),
		    buf_span(&n->datadir.api_key), e);
	buf_free(&chain);
	return rc;
}

static void on_issued(void *arg, const struct front_issued *r)
{
	struct endpoints *all = arg;
	struct svid *s = &all->svid;

	ca_view_unref(s->view);
	s->view = NULL;
	s->refusal = (struct err){0};
	if (r->code != E_OK) {
		err_set(&s->refusal, r->code, "%s", r->why);
		return;
	}
	buf_clear(&s->leaf);
	buf_add_span(&s->leaf, r->cert);
	memcpy(s->issuer, s->ask.issuer, sizeof(s->issuer));
	memcpy(s->serial, s->ask.serial, sizeof(s->serial));
	all->trust_index = 0; /* look at once */
}

static void ask(struct node *n)
{
	const struct ca_node *self = node_self(n);
	struct svid *s = &n->endpoints->svid;

	s->view = ca_view_ref(n->view);
	s->ask = (struct ca_issue){.profile = CA_PROFILE_NODE,
	    .uri = span_str(s->id),
	    .spki = self->api_spki,
	    .via = CA_VIA_NODE,
	    .cluster = self->cluster};
	s->asked_ms = clock_mono_ms();
	proposals_issue(n, &s->ask, on_issued, n->endpoints);
}

/* signs: the node's issuer, or NULL. */
static bool is_due(struct node *n, const struct ca_issuer *signs)
{
	const struct endpoint *p = &n->endpoints->of[FRONT_HTTPS_SPIFFE];
	const struct svid *s = &n->endpoints->svid;
	struct ca_revoked revoked;
	struct err e = {0};

	return runs_out(p, p->not_before_s + CA_BACKDATE_S, 2) ||
	       (signs != NULL &&
		   memcmp(signs->key_id, s->issuer, CA_KEY_ID_LEN) != 0) ||
	       ca_revoked_get(n->ca, s->issuer, s->serial, &revoked, &e) ==
		   E_OK;
}

static enum code follow_issuer(struct node *n, struct err *e)
{
	struct svid *s = &n->endpoints->svid;
	char why[200];
	const struct ca_issuer *signs = node_issuer(n, why, sizeof(why));
	enum code rc =
	    ca_level_check(n->view->level, CA_LEVEL_1_2, "its certificate", e);

	if (rc != E_OK)
		return rc;
	if ((rc = serve_svid(n, e)) == E_OK && !is_due(n, signs))
		return E_OK;
	if (signs != NULL && s->view == NULL &&
	    clock_mono_ms() >= s->asked_ms + LOOK_MS)
		ask(n);
	*e = (struct err){0};
	if (signs != NULL && s->refusal.text[0] == '\0')
		return rc == E_OK
			   ? rc
			   : err_set(e, rc, "its certificate is being issued");
	return err_set(e, E_UNAVAILABLE, "its certificate cannot be issued: %s",
	    signs == NULL ? why : s->refusal.text);
}

/* ---- Both ---- */

static void look(struct node *n, enum front_profile profile, uint64_t port)
{
	struct front_endpoint *p = &n->endpoints->of[profile].shown;
	bool web = profile == FRONT_HTTPS_WEB;
	struct buf at = {0};
	struct err e = {0};

	if (port == 0)
		return;
	p->profile = web ? "https_web" : "https_spiffe";
	address_join(&at, span_str(n->endpoints->host), (uint32_t)port);
	(void)snprintf(p->url, sizeof(p->url), "https://%.*s/bundle.json",
	    SPAN_ARG(buf_span(&at)));
	buf_free(&at);
	if ((web ? follow_files(n, &e) : follow_issuer(n, &e)) == E_OK) {
		p->problem[0] = '\0';
		return;
	}
	if (p->problem[0] == '\0')
		log_event(EV_bundle_endpoint_failed, "profile=%s why=\"%s\"",
		    p->profile, e.text);
	text_fit(p->problem, sizeof(p->problem), "%s", e.text);
}

void endpoints_check(struct node *n)
{
	const struct config *c = &n->datadir.config;
	const struct ca_node *self = node_self(n);
	struct endpoints *all = n->endpoints;
	struct span host = span_str(c->federation_host);
	unsigned alarms = 0;

	if (self == NULL || self->removed || n->ca == NULL ||
	    (clock_mono_ms() < all->look_ms &&
		all->trust_index == n->view->trust_index))
		return;
	all->look_ms = clock_mono_ms() + LOOK_MS;
	all->trust_index = n->view->trust_index;
	if (host.len == 0)
		host = self->api_addresses[0];
	(void)snprintf(all->host, sizeof(all->host), "%.*s", SPAN_ARG(host));
	look(n, FRONT_HTTPS_SPIFFE, c->federation_spiffe_port);
	look(n, FRONT_HTTPS_WEB, c->federation_web_port);
	for (int i = 0; i < FRONT_PROFILES; i++)
		alarms += all->of[i].shown.problem[0] != '\0';
	metric_set(M_bundle_endpoint_alarms, alarms);
}

void endpoints_report(
    const struct node *n, struct front_endpoint out[FRONT_PROFILES])
{
	for (int i = 0; n->endpoints != NULL && i < FRONT_PROFILES; i++)
		out[i] = n->endpoints->of[i].shown;
}

enum code endpoints_start(struct node *n, struct err *e)
{
	n->endpoints = calloc(1, sizeof(*n->endpoints));
	if (n->endpoints == NULL)
		return err_nomem(e);
	(void)snprintf(n->endpoints->svid.id, sizeof(n->endpoints->svid.id),
	    "spiffe://%s" ENDPOINT_ID_PATH, n->datadir.config.trust_domain);
	return E_OK;
}

void endpoints_close(struct node *n)
{
	if (n->endpoints == NULL)
		return;
	buf_free(&n->endpoints->svid.leaf);
	buf_free(&n->endpoints->svid.cross.der);
	free(n->endpoints);
	n->endpoints = NULL;
}
