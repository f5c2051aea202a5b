/* backup.c -- The auditor of the backup job.  Its key exists only in the job's
 * Secret, from which each run reads the public half.  The job cannot write its
 * Secret, so a run also gives it the root that a rotation has activated. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/cleanup.h"
#include "cli/domain/directory.h"
#include "cli/domain/distrust.h"
#include "cli/install/install.h"
#include "cli/install/objects.h"
#include "json/json.h"

static enum code put_secret(struct install *in, const struct kubectl *k,
    struct span key, struct span cert, struct err *e)
{
	struct span root = buf_span(&in->s->root_pem);
	json_auto_t *files = json_pack("{s:s%, s:s%, s:s%, s:s}",
	    "operator.key", key.p, key.len, "operator.pem", cert.p, cert.len,
	    "root.pem", root.p, root.len, "trust-domain", in->f->trust_domain);

	return files != NULL
		   ? kubectl_put_secret(k, DOMAIN_BACKUP_SECRET, files, e)
		   : err_nomem(e);
}

static enum code create(struct install *in, const struct kubectl *k,
    struct buf *spki, struct err *e)
{
	CLEANUP(pki_wipe) struct buf pem = {0};
	CLEANUP(buf_free) struct buf der = {0}, cert = {0};
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL;
	enum code rc = pki_key_new(CA_KEY_P256, &key, e);

	if (rc == E_OK && (rc = pki_key_to_pem(&pem, key, e)) == E_OK &&
	    (rc = pki_key_spki(spki, key, e)) == E_OK &&
	    (rc = pki_operator_cert(&der, key, span_str(DOMAIN_BACKUP),
		 clock_unix_ms() / 1000, e)) == E_OK &&
	    (rc = pki_pem_add(&cert, "CERTIFICATE", buf_span(&der), e)) == E_OK)
		rc = put_secret(in, k, buf_span(&pem), buf_span(&cert), e);
	return rc;
}

static enum code has_root(
    const struct kubectl *k, struct span root, bool *has, struct err *e)
{
	CLEANUP(buf_free) struct buf pem = {0}, der = {0};
	json_auto_t *secret = NULL;
	enum code rc =
	    kubectl_get(k, "secret", DOMAIN_BACKUP_SECRET, &secret, e);

	*has =
	    rc == E_OK &&
	    kube_secret_take(secret, "root.pem", &pem, NULL) == E_OK &&
	    pki_pem_first(buf_span(&pem), "CERTIFICATE", &der, NULL) == E_OK &&
	    span_eq(buf_span(&der), root);
	return rc;
}

static enum code put_root(
    const struct kubectl *k, struct span root, struct err *e)
{
	CLEANUP(buf_free) struct buf pem = {0};
	json_t *patch;
	char *text;
	enum code rc = pki_pem_add(&pem, "CERTIFICATE", root, e);

	if (rc == E_OK) {
		patch = json_pack(
		    "{s:{s:s%}}", "stringData", "root.pem", pem.p, pem.len);
		text = patch == NULL ? NULL : json_dumps(patch, JSON_COMPACT);
		rc = text == NULL ? err_nomem(e)
				  : kubectl_patch(k, "secret",
					DOMAIN_BACKUP_SECRET, text, e);
		json_decref(patch);
		free(text);
	}
	return rc;
}

static enum code follow_root(struct install *in, const struct kubectl *k,
    struct span root, struct err *e)
{
	bool has;
	enum code rc = has_root(k, root, &has, e);

	if (rc != E_OK || has)
		return rc;
	return install_do(in,
		   "%s: give the backup job the current root, "
		   "Secret " DOMAIN_BACKUP_SECRET,
		   in->f->backup.node)
		   ? put_root(k, root, e)
		   : E_OK;
}

/* Sets *is if that cluster has a job's key which the log does not take. */
static enum code has_dead_key(struct install *in, const struct site *s,
    struct buf *spki, bool *is, struct err *e)
{
	const struct ca_operator *o;
	const struct ca_view *v;
	enum code rc = domain_read_job_key(s->n->context, spki, e);

	if (rc == E_OK && (rc = session_seen(in->s, &v, e)) == E_OK)
		*is = spki->len > 0 &&
		      ((o = ca_view_operator(v, buf_span(spki))) == NULL ||
			  o->removed);
	return rc;
}

/* Whoever can write that Secret could put any operator's public key into it. */
static bool is_jobs(const struct ca_operator *o)
{
	return o != NULL && !o->removed && o->roles == CA_ROLE_AUDITOR &&
	       span_eq_str(o->name, DOMAIN_BACKUP);
}

/* A file without the section operators says nothing else about this auditor. */
static enum code find_former_key(struct install *in, struct err *e)
{
	struct buf *former = &in->f->backup.former_key;
	const struct ca_view *v;
	enum code rc = session_seen(in->s, &v, e);

	INSTALL_EACH_SITE(in, s)
		if (objects_run_backups(in->f, s->n))
			return rc;
	INSTALL_EACH_SITE(in, s)
		if (rc == E_OK && former->len == 0 &&
		    (rc = domain_read_job_key(s->n->context, former, e)) ==
			E_OK &&
		    !is_jobs(ca_view_operator(v, buf_span(former))))
			buf_clear(former);
	return rc;
}

enum code install_backup_prune(struct install *in, struct err *e)
{
	CLEANUP(buf_free) struct buf spki = {0};
	enum code rc = E_OK;

	INSTALL_EACH_SITE(in, s) {
		bool dead = false;

		if (rc == E_OK && !objects_run_backups(in->f, s->n) &&
		    (rc = has_dead_key(in, s, &spki, &dead, e)) == E_OK &&
		    dead &&
		    install_do(in,
			"%s: delete the Secret " DOMAIN_BACKUP_SECRET
			"; the backups stay on their volume",
			s->n->name))
			rc = kubectl_drop_secret(
			    &s->kubectl, DOMAIN_BACKUP_SECRET, e);
	}
	return rc;
}

/* Not while a thief's node is a member, or this run cannot ask for approval:
 * the job has no working key from its replacement until then. */
static enum code is_to_be_replaced(
    struct install *in, bool *is, bool *waits, struct err *e)
{
	const struct owed_status *step;
	const struct node_status *st;
	enum code rc;

	*is = false;
	if (!in->prune || in->halted)
		return E_OK;
	if ((rc = session_status(in->s, &st, e)) != E_OK)
		return rc;
	step = node_status_owed(st, (struct owed){.kind = OWED_BACKUP_KEY});
	*is = step != NULL && step->next[0] != '\0';
	*waits = step != NULL && !*is;
	return E_OK;
}

static void wait_for_final(struct install *in)
{
	install_say(in, STEP_ASK,
	    "the backup job gets no key until the suspension is final");
	install_next(in, "quorate status");
	in->f->backup.unread = true;
	buf_clear(&in->f->backup.op.spki);
}

/* Creates a key unless f->backup.op has the one to register.  To register a key
 * that is there gives away as much as to write one. */
static enum code give_key(
    struct install *in, const struct domain_node *n, bool stolen, struct err *e)
{
	const struct kubectl k = {n->context, DOMAIN_NAMESPACE};
	struct buf *spki = &in->f->backup.op.spki;
	const struct ca_view *v;
	bool may = false;
	enum code rc =
	    site_may_get_secret(in, n, "the backup job's key", &may, e);

	if (rc == E_OK && stolen && !may) {
		install_say(in, STEP_ASK,
		    "the thief may have the backup job's key. If that cluster "
		    "does not come back soon, remove the key without a "
		    "successor");
		install_next(in, "quorate operator remove " DOMAIN_BACKUP);
	}
	if (!may) {
		in->f->backup.unread = true;
		buf_clear(spki);
	}
	if (!may || (rc = session_seen(in->s, &v, e)) != E_OK)
		return rc;
	if (spki->len > 0)
		return follow_root(in, &k, v->root_cert, e);
	return install_do(in,
		   "%s: create the backup job's auditor, "
		   "Secret " DOMAIN_BACKUP_SECRET,
		   n->name)
		   ? create(in, &k, spki, e)
		   : E_OK;
}

/* Without --prune, the comparison reports a key that was removed, and another
 * that has the name. */
enum code install_backup_key(struct install *in, bool requested, struct err *e)
{
	struct domain_file *f = in->f;
	struct buf *spki = &f->backup.op.spki;
	const struct domain_node *n;
	const struct ca_operator *had;
	const struct ca_view *v;
	bool stolen = false, waits = false, planted = false;
	enum code rc = domain_read_backup_key(f, e);

	if (rc == E_OK && in->prune && f->backup.node == NULL)
		return find_former_key(in, e);
	if (rc != E_OK || f->backup.node == NULL || f->backup.unread ||
	    (rc = session_seen(in->s, &v, e)) != E_OK)
		return rc;
	n = domain_node(f, span_str(f->backup.node));
	const struct kubectl k = {n->context, DOMAIN_NAMESPACE};

	had = ca_view_operator(v, buf_span(spki));
	if ((is_jobs(had) || !requested) &&
	    (rc = is_to_be_replaced(in, &stolen, &waits, e)) != E_OK)
		return rc;
	if (waits && !is_jobs(had)) {
		wait_for_final(in);
		return E_OK;
	}
	if (had != NULL && !stolen && (is_jobs(had) || !in->prune))
		return follow_root(in, &k, v->root_cert, e);
	/* A key that no request of ours has may be the thief's own. */
	if (!requested && !in->halted &&
	    (rc = distrust_ever(in->s, n->name, &planted, &(size_t){0}, e)) !=
		E_OK)
		return rc;
	if (had != NULL || stolen || planted ||
	    (!requested && install_readmits(in, span_str(n->name))))
		buf_clear(spki);
	if (!in->prune && wanted_live_operator(v, DOMAIN_BACKUP) != NULL)
		return E_OK;
	return give_key(in, n, stolen, e);
}
