/* quorate root import, root withdraw: other CAs that our own trust domain
 * trusts, while a mesh moves from them to us
 * (docs/how-to/migrate-from-istiod.md). */
#include "cli/foreign/plan.h"
#include "cli/foreign/root_import.h"
#include "cli/keys/ca_key.h"
#include "cli/kube/mesh.h"
#include "cli/session/root_key.h"
#include "cli/session/trusted.h"
#include "cli/change/change.h"
#include "cli/cleanup.h"
#include "datadir/datadir.h"

/* ---- From a file ---- */

/* A root that cannot cross-sign is trusted all the same. */
static enum code cross_sign(
    struct import *i, const struct import_ca *ca, struct err *e)
{
	struct err why = {0};
	enum code rc = import_cross_sign(i, ca, &why);

	if (rc != E_OK && rc != E_DENIED)
		return err_copy(e, rc, &why);
	if (rc == E_DENIED)
		import_warn(i,
		    "%s did not cross-sign quorate's root: %s. Peers that "
		    "trust "
		    "only that PKI reject quorate's certificates",
		    ca->who, why.text);
	return E_OK;
}

static enum code take_file(
    struct import *i, const struct certfile *f, EVP_PKEY *key, struct err *e)
{
	struct import_ca *signer = NULL;
	enum code rc = import_offer(i, f, IMPORT_REQUIRED, e);

	if (rc == E_OK)
		rc = import_offer_crls(i, f, e);
	if (rc == E_OK && key != NULL &&
	    (rc = import_use_key(i, key, &signer, e)) != E_OK)
		return err_wrap(e, rc, "--ca-key");
	if (rc == E_OK)
		rc = import_settle(i, e);
	if (rc == E_OK)
		rc = import_take_cross(i, e);
	if (rc == E_OK && signer != NULL)
		rc = cross_sign(i, signer, e);
	return rc;
}

static enum code from_file(
    struct import *i, const char *path, EVP_PKEY *key, struct err *e)
{
	const unsigned used = CERTFILE_CERT | CERTFILE_CRL;
	struct certfile f = {0};
	char text[CERTFILE_TEXT_MAX];
	enum code rc = certfile_read(&f, path, CERTFILE_SMALL, e);

	if (rc == E_OK && certfile_count(&f, used) == 0)
		rc = certfile_need(&f, CERTFILE_CERT, e);
	if (rc == E_OK &&
	    certfile_unused(&f, used | (key != NULL ? CERTFILE_KEY : 0), text))
		import_warn(i, "not imported: %s%s", text,
		    key == NULL && certfile_count(&f, CERTFILE_KEY) > 0
			? ". A key is used only with --ca-key"
			: "");
	if (rc == E_OK)
		rc = take_file(i, &f, key, e);
	certfile_free(&f);
	return rc == E_OK ? import_check_accepted(i, path, e) : rc;
}

/* ---- From either ---- */

static enum code plan(const struct cli_args *a, struct import *i, struct err *e)
{
	const char *key_file = cli_value(a, "--ca-key");
	const char *ns = cli_value(a, "--istio-namespace");
	const struct kubectl k = {
	    cli_value(a, "--kube-context"), ns != NULL ? ns : ISTIO_NS};
	EVP_PKEY *key = NULL;
	CLEANUP(buf_free) struct buf beside = {0};
	enum code rc = key_file != NULL
			   ? ca_key_read_file(a, key_file, &key, &beside, e)
			   : E_OK;

	if (k.context == NULL && ns != NULL)
		import_warn(i, "--istio-namespace has no effect with FILE");
	if (rc == E_OK)
		rc = k.context != NULL ? import_istiod(i, &k, key, e)
				       : from_file(i, a->operands[0], key, e);
	EVP_PKEY_free(key);
	if (rc != E_OK)
		return rc;
	import_review_crls(i);
	return import_review_cross(i, e);
}

/* ---- With the root key ---- */

enum code trusted_sign(const struct cli_args *a, struct session *s,
    struct ca_bundle *b, struct buf *sig, struct err *e)
{
	const struct ca_bundle *had;
	const struct ca_view *v;
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL;
	char what[400];
	CLEANUP(buf_free) struct buf input = {0};
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	had = ca_view_bundle(v, b->trust_domain);
	b->sequence = had == NULL ? 1 : had->sequence + 1;
	snprintf(what, sizeof(what),
	    "the list of additional trusted roots: %zu for %.*s", b->certs_n,
	    (int)b->trust_domain.len, (const char *)b->trust_domain.p);
	if (!ca_bundle_input(&input, b))
		rc = err_nomem(e);
	if (rc == E_OK)
		rc = root_key_open(a, s, what, &key, e);
	if (rc == E_OK)
		rc = pki_issuer_sign(sig, key, buf_span(&input), e);
	b->root_sig = buf_span(sig);
	return rc;
}

/* adds: to what is trusted; otherwise nothing is, any more. */
static enum code set_own(struct cli_args *a, bool adds, struct err *e)
{
	struct import *i = NULL;
	const struct ca_view *v;
	struct ca_bundle *b;
	CLEANUP(buf_free) struct buf sig = {0};
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK)
		return rc;
	s->change->commands[0].kind = CA_ADMIN_SET_TRUST_BUNDLE;
	b = &s->change->commands[0].u.set_trust_bundle;
	b->trust_domain = buf_span(&s->trust_domain);
	rc = session_trust(s, &v, e);
	if (rc == E_OK && !adds && ca_view_bundle(v, b->trust_domain) == NULL)
		rc = err_set(e, E_NOTFOUND,
		    "there is nothing to withdraw: only the active root is "
		    "trusted");
	if (rc == E_OK && adds) {
		i = import_new(a->err, b->trust_domain);
		rc = i != NULL ? import_begin(i, v, e) : err_nomem(e);
		if (rc == E_OK)
			rc = plan(a, i, e);
		if (rc == E_OK)
			rc = import_fill(i, b, e);
	}
	if (rc == E_OK)
		rc = trusted_sign(a, s, b, &sig, e);
	if (rc == E_OK)
		rc = trusted_submit(a, s, e);
	import_free(i);
	return rc;
}

enum code root_import_run(struct cli_args *a, struct err *e)
{
	bool cluster = cli_value(a, "--kube-context") != NULL;

	if (cluster == (a->operands_n > 0))
		return cli_usage(e, "root import needs FILE or --kube-context");
	return set_own(a, true, e);
}

enum code root_withdraw_run(struct cli_args *a, struct err *e)
{
	enum code rc = set_own(a, false, e);

	/* Whoever begins anew wants another next root. */
	return rc == E_OK
		   ? datadir_drop(root_key_dir(a, a->session), NEXT_CERT, e)
		   : rc;
}
