/* quorate snapshot restore: a trust domain from a backup. */
#include "cli/cmd/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "ca/tlog/tlog.h"
#include "cli/cmd/issuer_share.h"
#include "cli/cmd/lost.h"
#include "cli/term/progress.h"
#include "cli/term/output.h"
#include "cli/session/root_key.h"
#include "cli/session/snapshot_file.h"
#include "datadir/datadir.h"
#include "datadir/recovery/restore.h"
#include "json/json.h"
#include "pki/issuer_keys.h"

struct restoring {
	struct cli_args *a;
	struct session *s;
	struct snapshot_file file;
	const char *data;
	struct config config;
	struct restore *r;
	struct ca_signed_head head;
	struct progress progress;
};

static enum code read_log(struct restoring *w, struct err *e)
{
	uint64_t number = 1, n = 0;
	struct buf part = {0};
	enum code rc = E_OK;

	while (rc == E_OK && number != 0) {
		rc = snapshot_file_part(&w->file, &number, &part, e);
		if (rc != E_OK)
			break;
		if (number == 0)
			rc = snapshot_file_head(&w->file, &part, &w->head, e);
		else if (number == SNAPSHOT_STATE)
			rc = restore_state(w->r, buf_span(&part), e);
		else
			rc = restore_record(w->r, number, buf_span(&part), e);
		progress_show(&w->progress, ++n);
	}
	progress_end(&w->progress);
	buf_free(&part);
	return rc;
}

static void tell(const struct restoring *w, const struct ca_view *v,
    const struct ca_node *self)
{
	FILE *f = w->a->out;

	fprintf(f,
	    "Node %llu of cluster %s becomes the only member. All other nodes "
	    "are removed, and must never be started again from their old data "
	    "directories.\n\n",
	    (unsigned long long)self->id, w->config.cluster);
	lost_tell(f, w->s, v, w->head.head.index, w->head.head.time_ms);
	issuer_share_tell_lost(f, v, 0);
}

/* The node and its issuers come in, the root's CRL goes on far ahead of any
 * that may have been signed since, and everybody else leaves. */
static enum code order(struct restoring *w, const struct ca_view *v,
    const struct ca_node *self, const struct issuer_certs *certs,
    struct span root_crl, struct err *e)
{
	struct ca_admin *c = calloc(CA_BATCH_MAX, sizeof(*c));
	size_t n = 0;
	enum code rc;

	if (c == NULL)
		return err_nomem(e);
	c[n].kind = CA_ADMIN_SET_NODE;
	c[n++].u.set_node = *self;
	for (size_t i = 0; i < certs->n; i++) {
		c[n].kind = CA_ADMIN_ADD_ISSUER;
		c[n].u.add_issuer.cert = buf_span(&certs->der[i]);
		c[n++].u.add_issuer.node = self->id;
	}
	c[n].kind = CA_ADMIN_SET_ROOT_CRL;
	c[n++].u.set_root_crl = root_crl;
	rc = lost_order(w->s, v, self->id, c, n, restore_log(w->r), e);
	free(c);
	return rc;
}

static enum code sign(struct restoring *w, const struct ca_view *v,
    const struct ca_node *self, const struct ca_issuer_keys *keys,
    struct err *e)
{
	struct issuer_plan plan =
	    issuer_plan_of(v, self->cluster, clock_unix_ms() / 1000);
	struct issuer_certs certs = {0};
	struct buf crl = {0};
	char what[200];
	enum code rc;

	snprintf(what, sizeof(what),
	    "five years of issuers for cluster %.63s, and a new root CRL",
	    w->config.cluster);
	rc = root_key_open_alone(w->a, w->s, what, &plan.root_key, e);
	if (rc == E_OK)
		rc = root_crl_after_loss(plan.root_key, v, &crl, e);
	if (rc == E_OK)
		rc = issuer_certs_make(&certs, &plan, keys, e);
	if (rc == E_OK)
		rc = order(w, v, self, &certs, buf_span(&crl), e);
	EVP_PKEY_free(plan.root_key);
	issuer_certs_free(&certs);
	buf_free(&crl);
	return rc;
}

static enum code finish(struct restoring *w, struct err *e)
{
	const struct ca_issuer_keys *keys;
	const struct ca_node *self;
	const struct ca_view *v;
	bool yes = cli_flag(w->a, "--yes");
	enum code rc = restore_check(w->r, &w->head, &v, &self, &keys, e);

	if (rc == E_OK)
		rc = trust_check_root(v, buf_span(&w->s->root_pem), e);
	if (rc == E_OK && w->a->form != FORM_JSON)
		tell(w, v, self);
	if (rc == E_OK && yes)
		rc = sign(w, v, self, keys, e);
	if (rc == E_OK && yes)
		rc = restore_take(w->r, e);
	if (rc == E_OK && yes)
		lost_servers(w->s, v, self);
	if (rc == E_OK && yes)
		rc = lost_forget(w->s, v, e);
	if (rc != E_OK)
		return rc;
	if (w->a->form == FORM_JSON)
		return output_pack(w->a, e, "{s:I, s:I, s:b}", "node",
		    (json_int_t)self->id, "index",
		    (json_int_t)w->head.head.index, "done", yes);
	fprintf(w->a->out,
	    yes ? "\nThe backup is restored. Start the node:\n"
		  "  quorated --data %s\n"
		  "Then add the other nodes (quorate token create).\n"
		: "\nDry run. Add --yes to create the directory %s.\n",
	    w->data);
	return E_OK;
}

static enum code restore(struct restoring *w, struct err *e)
{
	const char *cluster, *set[CLI_SETS_MAX];
	uint8_t root[SHA256_LEN];
	struct buf der = {0};
	char listen[64], domain[CA_TRUST_DOMAIN_MAX + 1];
	size_t n = cli_sets(w->a, set, listen);
	enum code rc = cli_need(w->a, "--cluster", &cluster, e);

	snprintf(domain, sizeof(domain), "%.*s", (int)w->s->trust_domain.len,
	    (const char *)w->s->trust_domain.p);
	if (rc == E_OK)
		rc = snapshot_file_open(&w->file, w->a->operands[0], e);
	if (rc == E_OK)
		rc = config_make(&w->config, domain, cluster, set, n, e);
	if (rc == E_OK)
		rc = pki_pem_first(
		    buf_span(&w->s->root_pem), "CERTIFICATE", &der, e);
	sha256_of(root, buf_span(&der));
	buf_free(&der);
	if (rc == E_OK)
		rc = restore_begin(&w->r, w->data, &w->config, root, e);
	progress_begin(&w->progress, w->a);
	if (rc == E_OK)
		rc = read_log(w, e);
	return rc == E_OK ? finish(w, e) : rc;
}

enum code restore_run(struct cli_args *a, struct err *e)
{
	struct restoring w = {.a = a};
	enum code rc = cli_need(a, "--data", &w.data, e);

	if (rc == E_OK)
		rc = session_open(&w.s, a, SESSION_OPERATOR, e);
	if (rc == E_OK)
		rc = restore(&w, e);
	restore_end(w.r);
	config_free(&w.config);
	snapshot_file_close(&w.file);
	return rc;
}
