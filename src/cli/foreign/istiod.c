/* istiod.c -- Imports an istiod's CA from its Secret: cacerts, in
 * Istio's own layout or that of kubernetes.io/tls, or else istio-ca-secret. */
#include "base/scope.h"
#include "cli/foreign/plan.h"

#include "cli/kube/mesh.h"
#include "cli/kube/object.h"
#include "pki/pki.h"

/* The keys of the Secret.  istiod takes the first layout whose `cert` is there,
 * and reads ca-crl.pem only in its own. */
static const struct layout {
	const char *cert, *key, *roots, *chain, *crls;
} layouts[] = {
    {"tls.crt", "tls.key", "ca.crt", NULL, NULL},
    {"ca-cert.pem", "ca-key.pem", "root-cert.pem", "cert-chain.pem",
	"ca-crl.pem"},
};

struct secret {
	const char *name;
	json_t *object;
	struct certfile chain, roots, crls;
	EVP_PKEY *key;
};

static bool has(const struct secret *s, const char *key)
{
	return key != NULL && kube_secret_has(s->object, key);
}

/* A key that is missing or empty adds nothing. */
static enum code read_part(
    const struct secret *s, const char *key, struct certfile *f, struct err *e)
{
	CLEANUP(pki_wipe) struct buf bytes = {0};
	char name[64];
	enum code rc;

	if (!has(s, key))
		return E_OK;
	snprintf(name, sizeof(name), "%s/%s", s->name, key);
	rc = kube_secret_take(s->object, key, &bytes, e);
	return rc == E_OK ? certfile_parse(f, name, buf_span(&bytes), e)
			  : err_wrap(e, rc, "%s", name);
}

static enum code read_parts(struct secret *s, struct err *e)
{
	const struct layout *l = &layouts[has(s, layouts[0].cert) ? 0 : 1];
	struct certfile key = {0};
	enum code rc;

	if (!has(s, l->cert) || !has(s, l->key))
		return err_set(e, E_INVAL,
		    "the Secret %s needs ca-cert.pem and ca-key.pem, or "
		    "tls.crt "
		    "and tls.key",
		    s->name);
	rc = read_part(s, l->key, &key, e);
	if (rc == E_OK)
		rc = certfile_key(&key, &s->key, e);
	certfile_free(&key);
	if (rc == E_OK)
		rc = read_part(s, l->cert, &s->chain, e);
	if (rc == E_OK)
		rc = read_part(s, l->chain, &s->chain, e);
	/* A CA that istiod made has its root in ca-cert.pem alone. */
	if (rc == E_OK)
		rc = read_part(
		    s, has(s, l->roots) ? l->roots : l->cert, &s->roots, e);
	return rc == E_OK ? read_part(s, l->crls, &s->crls, e) : rc;
}

static enum code read_secret(
    struct secret *s, const struct kubectl *k, struct err *e)
{
	enum code rc;

	s->name = "cacerts";
	rc = kubectl_get(k, "secret", s->name, &s->object, e);
	if (rc == E_NOTFOUND) {
		s->name = "istio-ca-secret";
		rc = kubectl_get(k, "secret", s->name, &s->object, e);
	}
	return rc == E_OK ? read_parts(s, e) : rc;
}

/* A corporate root above quorate stays out.  Either it is the trust anchor, or
 * the operators have chosen not to trust all CAs below it. */
static void spare_upstream(struct import *i)
{
	IMPORT_EACH_CA(i, ca)
	{
		IMPORT_EACH_CA(i, above)
		{
			if (above->upstream && other_same_ca(above->x, ca->x))
				ca->want = IMPORT_CONTEXT;
		}
	}
}

static enum code offer(struct import *i, struct secret *s, struct err *e)
{
	struct import_ca *first = i->cas + i->cas_n, *signer;
	enum code rc = import_offer(i, &s->roots, IMPORT_OPTIONAL, e);

	for (struct import_ca *ca = first; ca < i->cas + i->cas_n; ca++)
		ca->mesh_trusts = true;
	if (rc == E_OK)
		rc = import_offer(i, &s->chain, IMPORT_CONTEXT, e);
	spare_upstream(i);
	if (rc == E_OK)
		rc = import_offer_crls(i, &s->crls, e);
	if (rc == E_OK)
		rc = import_use_key(i, s->key, &signer, e);
	if (rc != E_OK)
		return rc;
	signer->of_istiod = true;
	if (other_issued(i->root, signer->x))
		return err_set(e, E_CONFLICT,
		    "it is below quorate's own root already; there is nothing "
		    "to import");
	return E_OK;
}

static bool is_mesh_root(struct import *i, X509 *x)
{
	IMPORT_EACH_CA(i, ca)
	{
		if (ca->mesh_trusts && other_same_ca(ca->x, x))
			return true;
	}
	return false;
}

static enum code cross_sign(struct import *i, struct err *e)
{
	bool vouches = false;

	IMPORT_EACH_CA(i, ca)
	{
		enum code rc = ca->key != NULL && (!ca->of_istiod ||
						      is_mesh_root(i, ca->x))
				   ? import_cross_sign(i, ca, e)
				   : E_OK;

		if (rc != E_OK)
			return err_wrap(e, rc, "%s", ca->who);
	}
	IMPORT_EACH_CA(i, ca)
	{
		vouches =
		    vouches || (ca->mesh_trusts && import_vouches(i, ca->x));
	}
	if (vouches)
		return E_OK;
	return err_set(e, E_INVAL,
	    "its root must cross-sign quorate's root, so that workloads that "
	    "trust only the old root accept quorate's certificates; give that "
	    "root's key with --ca-key FILE");
}

enum code import_istiod(
    struct import *i, const struct kubectl *k, EVP_PKEY *ca_key, struct err *e)
{
	struct secret s = {0};
	struct import_ca *root;
	enum code rc = read_secret(&s, k, e);

	if (rc == E_OK)
		rc = offer(i, &s, e);
	if (rc == E_OK && ca_key != NULL &&
	    (rc = import_use_key(i, ca_key, &root, e)) != E_OK)
		rc = err_wrap(e, rc, "--ca-key");
	if (rc == E_OK)
		rc = import_settle(i, e);
	if (rc == E_OK)
		rc = cross_sign(i, e);
	IMPORT_EACH_CA(i, ca)
	{
		ca->key = NULL;
	}
	EVP_PKEY_free(s.key);
	certfile_free(&s.chain);
	certfile_free(&s.roots);
	certfile_free(&s.crls);
	json_decref(s.object);
	return rc == E_OK ? E_OK
			  : err_wrap(e, rc, "the CA of istiod in context %s",
				k->context);
}
