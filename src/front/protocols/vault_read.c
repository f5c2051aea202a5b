/* vault_read.c -- What Vault's clients read without a token: CAs, CRLs, and a
 * certificate by its serial (ADR 77). */
#include <string.h>

#include "base/clock.h"
#include "front/protocols/vault.h"

/* Vault's JSON for a certificate, chain or CRL.  The PEM is in x->out. */
static json_t *take_pem(struct exchange *x)
{
	json_t *o = json_object();

	json_set(o, "certificate", vault_pem(buf_span(&x->out)));
	vault_set_revocation(o, x->knock);
	buf_clear(&x->out);
	return o;
}

/* ---- CAs ---- */

/* "The CA" is the trust bundle, because the next certificate may come from
 * another node's issuer. */
enum code vault_ca_der(struct exchange *x, struct err *e)
{
	struct span anchors[PKI_ANCHORS_MAX];

	(void)pki_anchors(x->view, anchors);
	x->type = "application/pkix-cert";
	return buf_add_span(&x->out, anchors[0]) ? E_OK : err_nomem(e);
}

enum code vault_ca_pem(struct exchange *x, struct err *e)
{
	x->type = "application/pem-certificate-chain";
	return pki_pem_roots(&x->out, x->view, e);
}

enum code vault_ca_json(struct exchange *x, struct err *e)
{
	enum code rc = vault_ca_pem(x, e);

	return rc == E_OK ? vault_answer(x, "data", take_pem(x), e) : rc;
}

static void add_once(struct buf *out, struct span cert)
{
	struct buf pem = {0};

	if (pki_pem_add(&pem, "CERTIFICATE", cert, NULL) != E_OK)
		out->failed = true;
	else if (out->len == 0 ||
		 memmem(out->p, out->len, pem.p, pem.len) == NULL)
		buf_add_span(out, buf_span(&pem));
	buf_free(&pem);
}

/* This node's issuer, the others whose certificates can still be valid, the CAs
 * above them, and the anchors. */
enum code vault_chain_pem(struct exchange *x, struct err *e)
{
	const struct ca_view *v = x->view;
	const struct ca_issuer *own = knock_own_issuer(x);
	uint64_t now_s = clock_unix_ms() / 1000;

	if (own != NULL && ca_crl_goes_on(own, now_s))
		add_once(&x->out, own->cert);
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_crl_goes_on(&v->issuers[i], now_s))
			add_once(&x->out, v->issuers[i].cert);
	for (size_t i = 0; i < v->issuers_n; i++) {
		struct pki_chain above = {0};

		if (ca_crl_goes_on(&v->issuers[i], now_s))
			above = pki_chain_above(v, v->issuers[i].cert);
		for (size_t k = 0; k < above.n; k++)
			add_once(&x->out, above.certs[k]);
	}
	return vault_ca_pem(x, e);
}

enum code vault_chain_json(struct exchange *x, struct err *e)
{
	enum code rc = vault_chain_pem(x, e);
	json_t *o;

	if (rc != E_OK)
		return rc;
	o = take_pem(x);
	json_set(o, "ca_chain", json_incref(json_object_get(o, "certificate")));
	return vault_answer(x, "data", o, e);
}

/* ---- CRLs ---- */

enum code vault_crl_json(struct exchange *x, struct err *e)
{
	enum code rc = crl_all(x, e);

	return rc == E_OK ? vault_answer(x, "data", take_pem(x), e) : rc;
}

/* ---- A certificate ---- */

/* On the node loop's thread.  Whether another protocol issued the serial is not
 * for an unauthenticated client to learn. */
static void on_glance(void *arg, const struct ca *ca)
{
	struct exchange *x = arg;

	ca_view_unref(x->view);
	x->view = x->front->ops.view(x->front->ops.ctx);
	x->rc = ca != NULL && x->view != NULL
		    ? knock_find_in(x, ca, &x->err)
		    : err_set(&x->err, E_UNAVAILABLE, NO_STATE);
	if (x->rc == E_NOTFOUND ||
	    (x->rc == E_OK && x->knock->found->u.issue.door != CA_DOOR_VAULT))
		x->rc = err_set(&x->err, E_NOTFOUND,
		    "this node knows no certificate with that serial that was "
		    "issued through Vault's API");
	exchange_return(x);
}

static enum code look(struct exchange *x, struct err *e)
{
	(void)e;
	exchange_then(x, x->knock->next);
	x->front->ops.glance(x->front->ops.ctx, on_glance, x);
	return E_OK;
}

/* A client with a token reads what it has written at another node.  Nobody else
 * may make a quorum work. */
static enum code find(struct exchange *x, http_handler *next, struct err *e)
{
	enum code rc = vault_open(x, e);

	if (rc != E_OK || (rc = knock_serial(x, span_str(x->rest), e)) != E_OK)
		return rc;
	x->knock->next = next;
	if (vault_token_read(x, NULL) != E_OK)
		return look(x, e);
	exchange_then(x, look);
	x->front->ops.glance_wait(x->front->ops.ctx, exchange_confirmed, x);
	return E_OK;
}

static enum code write_der(struct exchange *x, struct err *e)
{
	x->type = "application/pkix-cert";
	return cert_der(&x->out, x->view, &x->knock->found->u.issue, e);
}

static enum code write_pem(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	enum code rc = cert_der(&k->cert, x->view, &k->found->u.issue, e);

	x->type = "application/pem-certificate-chain";
	return rc == E_OK
		   ? pki_pem_add(&x->out, "CERTIFICATE", buf_span(&k->cert), e)
		   : rc;
}

static enum code write_json(struct exchange *x, struct err *e)
{
	const struct knock *k = x->knock;
	enum code rc = write_pem(x, e);

	if (!k->is_revoked &&
	    k->found->u.issue.not_after_s < clock_unix_ms() / 1000)
		vault_warn(x, json_string("the certificate has expired, and "
					  "whether it was revoked is no longer "
					  "kept"));
	return rc == E_OK ? vault_answer(x, "data", take_pem(x), e) : rc;
}

enum code vault_cert_json(struct exchange *x, struct err *e)
{
	return find(x, write_json, e);
}

enum code vault_cert_der(struct exchange *x, struct err *e)
{
	return find(x, write_der, e);
}

enum code vault_cert_pem_raw(struct exchange *x, struct err *e)
{
	return find(x, write_pem, e);
}
