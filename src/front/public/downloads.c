/* downloads.c -- what those who verify certificates fetch: roots, bundles, and
 * CRLs of the root, of each issuer, or all in one. */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "front/core/crl_state.h"
#include "front/core/door.h"
#include "front/public/downloads.h"
#include "front/public/published.h"
#include "pki/pki.h"
#include "pki/shared_limits.h"

/* ---- Roots and bundles ---- */

static void from_view(struct exchange *x, const char *type)
{
	x->keep = HTTP_KEEP_SHORTLY;
	x->applied = x->view->applied;
	x->type = type;
}

enum code bundle_root(struct exchange *x, struct err *e)
{
	from_view(x, "application/x-pem-file");
	return pki_pem_add(&x->out, "CERTIFICATE", x->view->root_cert, e);
}

enum code bundle_pem(struct exchange *x, struct err *e)
{
	from_view(x, "application/x-pem-file");
	return pki_pem_roots(&x->out, x->view, e);
}

enum code bundle_json(struct exchange *x, struct err *e)
{
	from_view(x, "application/json");
	return published_bundle(x->view, &x->out, e);
}

static enum code bundle_newest(struct exchange *x, struct err *e)
{
	ca_view_unref(x->view);
	x->view = x->front->ops.view(x->front->ops.ctx);
	return x->view != NULL ? published_bundle(x->view, &x->out, e)
			       : err_set(e, E_UNAVAILABLE, NO_STATE);
}

/* SPIRE stores whatever it fetched last, so a node that is behind would take a
 * root away from it.  Waiting requests share one round, which costs no sync. */
enum code bundle_confirmed(struct exchange *x, struct err *e)
{
	(void)e;
	exchange_then(x, bundle_newest);
	x->front->ops.glance_wait(x->front->ops.ctx, exchange_confirmed, x);
	return E_OK;
}

enum code bundle_federated(struct exchange *x, struct err *e)
{
	from_view(x, "application/json");
	return published_federated(x->view, &x->out, e);
}

static enum code bundle_own(struct exchange *x, struct err *e)
{
	struct pki_chain roots = pki_own_roots(x->view);

	from_view(x, "application/x-pem-file");
	return pki_chain_pem(&x->out, &roots, e);
}

enum code bundle_get(struct exchange *x, struct err *e)
{
	const char *format = exchange_query(x, "format");

	if (format == NULL || strcmp(format, "pem") == 0)
		return bundle_pem(x, e);
	if (strcmp(format, "spiffe") == 0)
		return bundle_json(x, e);
	if (strcmp(format, "federated") == 0)
		return bundle_federated(x, e);
	if (strcmp(format, "own") == 0)
		return bundle_own(x, e);
	return err_set(
	    e, E_INVAL, "format must be pem, spiffe, federated or own");
}

/* ---- CRLs ---- */

/* By key id or by name. */
static const struct ca_issuer *find(const struct ca_view *v, const char *name)
{
	uint8_t key_id[CA_KEY_ID_LEN];

	return hex_decode(key_id, sizeof(key_id), name, NULL) == E_OK
		   ? ca_view_issuer(v, key_id)
		   : ca_view_issuer_named(
			 v, span_str(name), clock_unix_ms() / 1000);
}

static enum code der_of(struct exchange *x, const struct ca *ca,
    const struct ca_view *v, const char *name, struct err *e)
{
	const struct ca_issuer *is;

	if (strcmp(name, "root") == 0)
		return buf_add_span(&x->out, v->root_crl) ? E_OK : err_nomem(e);
	is = find(v, name);
	/* Its chains name no other CRL, and this one would still say "good".
	 * Under a corporate root, they verify even after a root rotation. */
	if (is != NULL && x->route->handle == crl_file && ca_is_shared(is) &&
	    is->state == CA_ISSUER_REVOKED && shared_has_chain_without_crl(v, is))
		return err_set(e, E_NOTFOUND,
		    "this issuer is revoked, and so are all its certificates");
	return is == NULL ? err_set(e, E_NOTFOUND, "there is no such issuer")
			  : published_crl(ca, v, is->key_id, &x->out, e);
}

static enum code to_pem(struct exchange *x, struct err *e)
{
	struct buf der = x->out;
	enum code rc;

	buf_init(&x->out);
	rc = pki_pem_add(&x->out, "X509 CRL", buf_span(&der), e);
	buf_free(&der);
	return rc;
}

/* Those of the mesh, or all for a client of an enrollment protocol. */
static enum code all_crls(struct exchange *x, const struct ca *ca,
    const struct ca_view *v, struct err *e)
{
	return x->knock != NULL
		   ? published_every_crl(ca, v, knock_own_issuer(x), &x->out, e)
		   : published_crls(ca, v, 0, &x->out, e);
}

/* name: NULL for all. */
static enum code answer(
    struct exchange *x, const char *name, bool pem, struct err *e)
{
	struct crl_state s;
	enum code rc = crl_state_open(&s, x, e);

	if (rc != E_OK)
		return rc;
	rc = name == NULL ? all_crls(x, s.read.ca, &s.newest.view, e)
			  : der_of(x, s.read.ca, &s.newest.view, name, e);
	crl_state_close(&s);
	if (rc == E_OK && name != NULL && pem)
		rc = to_pem(x, e);
	x->keep = HTTP_KEEP_SHORTLY;
	x->type = pem || name == NULL ? "application/x-pem-file"
				      : "application/pkix-crl";
	return rc;
}

enum code crl_get(struct exchange *x, struct err *e)
{
	const char *format = exchange_query(x, "format");
	bool pem = format != NULL && strcmp(format, "pem") == 0;

	if (format != NULL && !pem && strcmp(format, "der") != 0)
		return err_set(e, E_INVAL, "format must be der or pem");
	return answer(x, exchange_query(x, "issuer"), pem, e);
}

enum code crl_root(struct exchange *x, struct err *e)
{
	return answer(x, "root", false, e);
}

enum code crl_all(struct exchange *x, struct err *e)
{
	return answer(x, NULL, true, e);
}

enum code crl_own(struct exchange *x, struct err *e)
{
	const struct ca_issuer *own = knock_own_issuer(x);
	char hex[2 * CA_KEY_ID_LEN + 1];

	if (own == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "this node has no issuer yet; try another node");
	hex_encode(hex, own->key_id, CA_KEY_ID_LEN);
	return answer(x, hex, false, e);
}

/* /crl/NAME.crl or /crl/NAME.pem */
enum code crl_file(struct exchange *x, struct err *e)
{
	char name[2 * CA_NAME_MAX + 1];
	const char *dot = strrchr(x->rest, '.');
	size_t len = dot == NULL ? 0 : (size_t)(dot - x->rest);
	bool pem = dot != NULL && strcmp(dot, ".pem") == 0;

	if (len == 0 || len >= sizeof(name) ||
	    (!pem && strcmp(dot, ".crl") != 0))
		return err_set(e, E_NOTFOUND,
		    "CRLs are served at /crl/ISSUER.crl (DER) and "
		    "/crl/ISSUER.pem");
	memcpy(name, x->rest, len);
	name[len] = '\0';
	return answer(x, name, pem, e);
}
