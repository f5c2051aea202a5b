/* backup.c -- The auditor of the backup job.  Its key exists only in the job's
 * Secret, from which each run reads the public half. */
#include <string.h>

#include "base/clock.h"
#include "cli/domain/directory.h"
#include "cli/install/install.h"

static enum code put_secret(struct install *in, const struct kubectl *k,
    struct span key, struct span cert, struct err *e)
{
	struct span root = buf_span(&in->s->root_pem);
	json_t *files = json_pack("{s:s%, s:s%, s:s%, s:s}", "operator.key",
	    key.p, key.len, "operator.pem", cert.p, cert.len, "root.pem",
	    root.p, root.len, "trust-domain", in->f->trust_domain);
	enum code rc = files != NULL ? kubectl_put_secret(
					   k, DOMAIN_BACKUP_SECRET, files, e)
				     : err_nomem(e);

	json_decref(files);
	return rc;
}

static enum code create(struct install *in, const struct kubectl *k,
    struct buf *spki, struct err *e)
{
	struct buf pem = {0}, der = {0}, cert = {0};
	EVP_PKEY *key = NULL;
	enum code rc = pki_key_new(CA_KEY_P256, &key, e);

	if (rc == E_OK && (rc = pki_key_to_pem(&pem, key, e)) == E_OK &&
	    (rc = pki_key_spki(spki, key, e)) == E_OK &&
	    (rc = pki_operator_cert(&der, key, span_str(DOMAIN_BACKUP),
		 clock_unix_ms() / 1000, e)) == E_OK &&
	    (rc = pki_pem_add(&cert, "CERTIFICATE", buf_span(&der), e)) == E_OK)
		rc = put_secret(in, k, buf_span(&pem), buf_span(&cert), e);
	EVP_PKEY_free(key);
	pki_wipe(&pem);
	buf_free(&der);
	buf_free(&cert);
	return rc;
}

/* While another key has the name, the comparison reports that. */
enum code install_backup_key(struct install *in, struct err *e)
{
	struct domain_file *f = in->f;
	struct kubectl k = {.ns = DOMAIN_NAMESPACE};
	const struct ca_view *v;
	enum code rc = domain_read_backup_key(f, e);

	if (rc != E_OK || f->backup.node == NULL || f->backup.op.spki.len > 0 ||
	    (rc = session_seen(in->s, &v, e)) != E_OK ||
	    wanted_live_operator(v, DOMAIN_BACKUP) != NULL)
		return rc;
	k.context = domain_node(f, span_str(f->backup.node))->context;
	return install_do(in,
		   "%s: create the backup job's auditor, "
		   "Secret " DOMAIN_BACKUP_SECRET,
		   f->backup.node)
		   ? create(in, &k, &f->backup.op.spki, e)
		   : E_OK;
}
