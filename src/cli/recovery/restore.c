/* quorate snapshot restore: a trust domain from a backup.
 *
 * The new node's keys are made where it will run, and the root key signs for
 * them here.  With --approval, an earlier run has done both. */
#include "cli/recovery/restore.h"

#include <stdlib.h>
#include <string.h>

#include "cli/issuers/custody.h"
#include "cli/session/root_key.h"
#include "cli/recovery/snapshot_file.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "json/join_request.h"
#include "json/json.h"
#include "pki/fit.h"
#include "pki/issuer_keys.h"

#define REQUEST_MAX 65536

struct restoring {
	struct lost lost;
	const char *cluster;
	bool yes, resumes;
	bool staged; /* this run has made a stage */
	EVP_PKEY *root_key;
	struct snapshot_file file;
	struct join_request request; /* the new node, and its issuers' keys */
};

/* ---- The new node's configuration ---- */

static enum code configure_here(
    struct restoring *w, json_t *args, struct err *e)
{
	const char *set[CLI_SETS_MAX];
	char listen[64];
	size_t n = cli_sets(w->lost.a, set, listen);
	json_t *rows = json_array();
	enum code rc = cli_need(w->lost.a, "--cluster", &w->cluster, e);

	for (size_t i = 0; i < n; i++)
		json_array_append_new(rows, json_span(span_str(set[i])));
	json_set(args, "set", rows);
	json_set(args, "trust_domain",
	    json_span(buf_span(&w->lost.s->trust_domain)));
	if (rc == E_OK)
		json_set(args, "cluster", json_span(span_str(w->cluster)));
	return rc;
}

static enum code configure_in_cluster(
    struct restoring *w, json_t *args, struct err *e)
{
	const struct cli_args *a = w->lost.a;
	const struct kube_node *k = &w->lost.volume.node;
	const char *asked = cli_value(a, "--cluster");
	char host[256];
	bool ready;
	enum code rc;

	w->cluster = k->config.cluster;
	w->lost.volume.makes_keys = true;
	if (cli_value(a, "--listen") != NULL || cli_value(a, "--set") != NULL)
		return cli_usage(e, "with --kube-context, the chart's values "
				    "take the place of --listen and --set");
	if (asked != NULL && strcmp(asked, w->cluster) != 0)
		return err_set(e, E_CONFLICT,
		    "the node in context %s is for cluster %s, not %s",
		    k->kubectl.context, w->cluster, asked);
	if ((rc = kube_node_ready(k, &ready, e)) != E_OK)
		return rc;
	if (ready)
		return err_set(e, E_EXISTS,
		    "the node in context %s is ready, so its volume is not "
		    "empty; nothing was changed. A restore is for the loss of "
		    "all nodes: see quorate status",
		    k->kubectl.context);
	if ((rc = kube_node_host(k, host, e)) != E_OK)
		return rc;
	json_set(args, "config", json_string(VOLUME_CONFIG));
	json_set(args, "advertise", json_span(span_str(host)));
	return E_OK;
}

static enum code configure(struct restoring *w, json_t *args, struct err *e)
{
	uint8_t root[SHA256_LEN];
	CLEANUP(buf_free) struct buf der = {0};
	enum code rc = pki_pem_first(
	    buf_span(&w->lost.s->root_pem), "CERTIFICATE", &der, e);

	sha256_of(root, buf_span(&der));
	json_set(args, "root_sha256", json_hex(root, sizeof(root)));
	json_set(args, "name", json_span(span_str(w->lost.a->operands[0])));
	if (rc != E_OK)
		return rc;
	return w->lost.volume.in_cluster ? configure_in_cluster(w, args, e)
					 : configure_here(w, args, e);
}

/* ---- The stage ---- */

/* Is the file still the backup that waits for approval? */
static enum code check_same(struct restoring *w, struct err *e)
{
	struct ca_signed_head head;
	CLEANUP(buf_free) struct buf part = {0};
	uint64_t number = 1;
	enum code rc =
	    snapshot_file_begin(&w->file, w->file.f, w->file.path, e);

	while (rc == E_OK && number != 0)
		rc = snapshot_file_part(&w->file, &number, &part, e);
	if (rc == E_OK)
		rc = snapshot_file_head(&w->file, &part, &head, e);
	if (rc != E_OK || head.head.index == w->lost.recovery.last_index)
		return rc;
	return err_set(e, E_CONFLICT,
	    "%s ends at entry %llu, but the pending restore is of a backup "
	    "that ends at entry %llu: give that file, or start again without "
	    "--approval",
	    w->file.path, (unsigned long long)head.head.index,
	    (unsigned long long)w->lost.recovery.last_index);
}

static enum code read_request(struct restoring *w, struct err *e)
{
	struct join_request *r = &w->request;
	struct pki_path path;
	CLEANUP(buf_free) struct buf body = {0};
	enum code rc = json_need_base64(
	    w->lost.facts.json, "request", REQUEST_MAX, &body, e);

	if (rc == E_OK)
		rc = join_request_parse(r, buf_span(&body), e);
	if (rc == E_OK)
		rc = issuer_keys_check(&r->issuers, r->node.mesh_key, e);
	if (rc == E_OK && !span_eq_str(r->node.cluster, w->cluster))
		rc = err_set(e, E_CONFLICT,
		    "the new node is not for cluster %s", w->cluster);
	r->node.id = w->lost.recovery.node;
	/* Outside the name constraints, it would never get its API certificate.
	 */
	pki_fit_path_of(&path, w->lost.recovery.view, false);
	return rc == E_OK ? pki_fit_node(&path, &r->node, e) : rc;
}

/* The key stays NULL in a dry run that has no way to ask for the passphrase,
 * which release 1.0 allows. */
static enum code open_root_key(struct restoring *w, struct err *e)
{
	const struct lost *l = &w->lost;
	char what[200];
	enum code rc;

	(void)snprintf(what, sizeof(what),
	    "five years of issuers for cluster %.63s, and a new root CRL%s",
	    w->cluster, w->yes ? "" : " (dry run: they are discarded)");
	rc = root_key_open_alone(l->a, l->s, what, &w->root_key, e);
	if (rc == E_NOTFOUND && !w->yes && err_is(e, ERR_NO_TERMINAL)) {
		output_error(l->a->err,
		    "warning: this dry run has no passphrase, so it did not "
		    "check the root key; the restore needs a terminal or "
		    "--passphrase-file");
		return E_OK;
	}
	return rc;
}

static enum code stage(struct restoring *w, struct err *e)
{
	struct lost *l = &w->lost;
	struct progress progress;
	struct disk_call c = {
	    .operation = w->resumes ? "restore-resume" : "restore-stage",
	    .progress = &progress};
	json_auto_t *args = json_object();
	enum code rc = configure(w, args, e);

	if (rc == E_OK)
		rc = snapshot_file_find(&w->file, l->a->operands[0], e);
	/* A mistyped passphrase must not cost the upload.  Whoever has no root
	 * key first learns whether they may restore at all. */
	if (rc == E_OK && w->yes && !w->resumes &&
	    (rc = open_root_key(w, e)) == E_NOTFOUND)
		rc = E_OK;
	c.in = w->resumes ? NULL : w->file.f;
	progress_begin(&progress, l->a);
	if (rc == E_OK)
		rc = volume_run(&l->volume, &c, json_incref(args), e);
	progress_end(&progress);
	l->facts = log_facts_read(c.reply);
	w->staged = rc == E_OK && !w->resumes;
	if (rc == E_OK)
		rc = recovery_read(&l->recovery, l->s, &l->facts, true, e);
	if (rc == E_OK && w->resumes)
		rc = check_same(w, e);
	return rc == E_OK ? read_request(w, e) : rc;
}

/* ---- What the root key signs ---- */

/* Appends a command for each shared issuer that the recovery key brings back.
 * The only member must be a holder, whichever cluster it is in. */
static enum code recover_shared(struct restoring *w, EVP_PKEY *root_key,
    struct custody room[LOST_SHARED_MAX], struct ca_admin *commands, size_t *n,
    struct err *e)
{
	const struct ca_view *v = w->lost.recovery.view;
	const struct ca_node *self = &w->request.node;
	struct recovery_key key = {0};
	struct custody *c = room;
	enum code rc = E_OK;

	for (size_t i = 0;
	     rc == E_OK && i < v->issuers_n && c < room + LOST_SHARED_MAX;
	     i++) {
		const struct ca_issuer *is = &v->issuers[i];
		const json_t *copies = lost_copies(&w->lost, is);

		custody_read(c, v, is);
		if (copies == NULL || !custody_recover(w->lost.s, root_key,
					  &key, copies, is, c, self))
			continue;
		if (!ca_custody_names(&c->is, self) &&
		    c->is.clusters_n < CA_LIST_MAX) {
			c->is.clusters[c->is.clusters_n++] = self->cluster;
			(void)fprintf(w->lost.a->err,
			    "Cluster %s joins the holders of a shared issuer's "
			    "key.\n",
			    w->cluster);
		}
		rc = custody_sign(c++, v, root_key, &commands[(*n)++], e);
	}
	OPENSSL_cleanse(&key, sizeof(key));
	return rc;
}

/* The node and its issuers come in, the root's CRL goes on far ahead of any
 * that may have been signed since, and everybody else leaves. */
static enum code order(struct restoring *w, EVP_PKEY *root_key,
    const struct issuer_certs *certs, struct span root_crl, struct err *e)
{
	const struct ca_node *self = &w->request.node;
	struct ca_admin *c = calloc(CA_LONG_BATCH_MAX, sizeof(*c));
	struct custody *room = calloc(LOST_SHARED_MAX, sizeof(*room));
	size_t n = 0;
	enum code rc = E_OK;

	if (c == NULL || room == NULL) {
		free(c);
		free(room);
		return err_nomem(e);
	}
	c[n].kind = CA_ADMIN_SET_NODE;
	c[n++].u.set_node = *self;
	for (size_t i = 0; i < certs->n; i++) {
		c[n].kind = CA_ADMIN_ADD_ISSUER;
		c[n].u.add_issuer.cert = buf_span(&certs->der[i]);
		c[n++].u.add_issuer.node = self->id;
	}
	if (root_key != NULL) {
		c[n].kind = CA_ADMIN_SET_ROOT_CRL;
		c[n++].u.set_root_crl = root_crl;
		rc = recover_shared(w, root_key, room, c, &n, e);
	}
	if (rc == E_OK)
		rc = lost_order(&w->lost, self, c, n, e);
	free(room);
	free(c);
	return rc;
}

/* A node that never issues gets no API certificate, so no operator could reach
 * it to renew the chain.  The node judges that by its own clock. */
static enum code check_chain_lasts(
    const struct lost *l, const struct issuer_plan *plan, struct err *e)
{
	const struct ca_policy *p = &l->recovery.view->policy;
	uint64_t node_s = volume_now_ms(&l->volume) / 1000;
	uint64_t now_s = node_s > plan->from_s ? node_s : plan->from_s;
	uint64_t needed_s = now_s + p->issuer_settle_ms / 1000 + p->ttl_max_s;

	if (plan->end_s == 0 || plan->end_s > needed_s)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the backup's corporate chain %s; restore a backup from after its "
	    "renewal, or see "
	    "docs/runbooks/disaster-recovery.md#if-the-chain-has-expired",
	    plan->end_s <= now_s ? "has expired, so no issuer can be signed"
				 : "expires too soon for a node to issue");
}

static enum code sign(struct restoring *w, struct err *e)
{
	const struct ca_view *v = w->lost.recovery.view;
	struct issuer_plan plan = issuer_plan_of(
	    v, w->request.node.cluster, lost_now_ms(&w->lost) / 1000);
	struct issuer_certs certs = {0};
	CLEANUP(buf_free) struct buf crl = {0};
	enum code rc = check_chain_lasts(&w->lost, &plan, e);

	if (rc == E_OK && w->root_key == NULL)
		rc = open_root_key(w, e);
	plan.root_key = w->root_key;
	if (rc == E_OK && plan.root_key != NULL &&
	    (rc = root_key_check(w->lost.s, v, plan.root_key, e)) == E_OK &&
	    (rc = root_crl_after_loss(
		 plan.root_key, v, NULL, 0, plan.from_s, &crl, e)) == E_OK)
		rc = issuer_certs_make(&certs, &plan, &w->request.issuers, e);
	if (rc == E_OK)
		rc = order(w, plan.root_key, &certs, buf_span(&crl), e);
	issuer_certs_free(&certs);
	return rc;
}

/* ---- The command ---- */

static void tell(const struct restoring *w)
{
	FILE *f = output_later(w->lost.a->out);

	(void)fputs("\nThe new ", f);
	recovery_print_node(f, &w->request.node);
	(void)fputs(" becomes the only member. These nodes are removed, and "
		    "must never be started again from their old data "
		    "directories:\n",
	    f);
	lost_tell(&w->lost);
}

/* A restore may be meant for a new cluster. */
static void warn_of_cluster(const struct restoring *w)
{
	struct err why;

	if (view_check_name(
		w->lost.recovery.view, "clusters", w->cluster, &why) != E_OK) {
		(void)err_wrap(&why, why.code, "warning: in the backup");
		output_error(w->lost.a->err, why.text);
	}
}

static enum code take(struct restoring *w, struct err *e)
{
	struct lost *l = &w->lost;
	enum code rc = volume_do(&l->volume, "restore-finish",
	    json_pack(
		"{s:b, s:O}", "pending", w->resumes, "entries", l->entries),
	    e);

	if (rc != E_OK)
		return rc;
	w->staged = false;
	lost_follow(l->s, &l->recovery, &w->request.node);
	return E_OK;
}

/* The chart's values are the configuration of a node in a cluster. */
static void tell_defaults(const struct lost *l)
{
	if (!l->volume.in_cluster && !cli_flag(l->a, "--set"))
		(void)fputs(
		    "A backup has no node.yaml, so the new node has the "
		    "default settings: it writes no deny rules and "
		    "publishes nothing to Kubernetes. Give the lost "
		    "node's settings with --set, or in node.yaml.\n",
		    l->a->out);
}

static enum code report(const struct restoring *w, struct err *e)
{
	const struct lost *l = &w->lost;
	json_t *steps = lost_steps(l, &w->request.node);

	if (l->a->form == FORM_JSON)
		return output_pack(l->a, e, "{s:I, s:I, s:b, s:o, s:O*}",
		    "node", (json_int_t)l->recovery.node, "index",
		    (json_int_t)l->recovery.last_index, "done", w->yes, "next",
		    steps, "undone", l->recovery.undone);
	if (w->yes) {
		(void)fputs("The backup is restored. The earlier nodes must "
			    "never start again with their data.\n",
		    l->a->out);
		tell_defaults(l);
		lost_tell_steps(l, steps);
	} else {
		(void)fputs(
		    "A new node would replace all members.\n", l->a->out);
		lost_tell_cost(l, "would be");
		tell_defaults(l);
		(void)fprintf(l->a->out,
		    "Dry run. Add --yes to create the directory %s%s.\n",
		    l->volume.dir,
		    l->volume.in_cluster ? " in the node's volume" : "");
	}
	json_decref(steps);
	return E_OK;
}

static enum code restore(struct restoring *w, struct err *e)
{
	struct lost *l = &w->lost;
	enum code rc = stage(w, e);

	if (rc == E_OK)
		warn_of_cluster(w);
	if (rc == E_OK && l->a->form != FORM_JSON)
		tell(w);
	if (rc == E_OK)
		rc = recovery_check_signer(&l->recovery, l->s, e);
	if (rc == E_OK)
		rc = w->resumes ? lost_order(l, &w->request.node, NULL, 0, e)
				: sign(w, e);
	if (rc == E_OK && w->yes)
		rc = take(w, e);
	return rc == E_OK ? report(w, e) : rc;
}

/* The keys stay only if an approval request names them. */
static enum code settle(struct restoring *w, enum code rc, struct err *e)
{
	struct lost *l = &w->lost;
	struct err why = {0};
	enum code own = volume_do(&l->volume,
	    l->requested ? "restore-keep" : "restore-discard", json_object(),
	    &why);

	if (own == E_OK || (rc != E_OK && !l->requested))
		return rc;
	*e = why;
	return own;
}

enum code restore_run(struct cli_args *a, struct err *e)
{
	struct restoring w = {.yes = cli_flag(a, "--yes"),
	    .resumes = cli_value(a, "--approval") != NULL};
	enum code rc = lost_open(&w.lost, a, e);

	if (rc == E_OK)
		rc = restore(&w, e);
	if (w.staged)
		rc = settle(&w, rc, e);
	EVP_PKEY_free(w.root_key);
	join_request_free(&w.request);
	snapshot_file_close(&w.file);
	return lost_close(&w.lost, rc, e);
}
