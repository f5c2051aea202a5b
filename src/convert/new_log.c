/* new_log.c -- Signs the entries of the new log, tries each on a state in
 * memory, and appends it. */
#include <stdlib.h>

#include "convert/conversion.h"
#include "pki/issuer_keys.h"

#define SIGNER_NAME "quorate-convert"
#define ENVELOPE_LIFE_MS 60000

static enum code try_entry(struct conversion *c, struct span raw, struct err *e)
{
	struct ca_entry *en = calloc(1, sizeof(*en));
	struct wire_memory *mem = NULL;
	struct ca_result r = {0};
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(raw, en, &mem, e);
	if (rc == E_OK)
		rc = ca_apply(c->ca, prefilled_next(c->made), en, raw, &r, e);
	if (rc == E_OK && r.outcome != CA_OK)
		rc = err_set(e, E_CONFLICT,
		    "this release refuses a setting of the old trust domain: "
		    "%s; change it with the old release first",
		    r.why);
	wire_free(mem);
	free(en);
	return rc;
}

static enum code log_signed(struct conversion *c, enum ca_kind kind,
    struct span signed_msg, struct err *e)
{
	struct buf raw = {0};
	enum code rc =
	    wire_signed_entry(&raw, kind, c->now_ms, 1, signed_msg, e);

	if (rc == E_OK)
		rc = try_entry(c, buf_span(&raw), e);
	if (rc == E_OK)
		rc = prefilled_append(c->made, buf_span(&raw), e);
	buf_free(&raw);
	return rc;
}

static struct ca_operator signer_of(const struct conversion *c)
{
	return (struct ca_operator){.name = span_str(SIGNER_NAME),
	    .spki = buf_span(&c->signer_spki),
	    .roles = CA_ROLE_ADMIN};
}

/* g has its policy and its cluster. */
static enum code log_genesis(
    struct conversion *c, struct ca_genesis *g, struct err *e)
{
	const struct issuer_plan plan = {.root_key = c->root_key,
	    .root_cert = c->old.root_cert,
	    .trust_domain = c->old.trust_domain,
	    .cluster = span_str(c->config.cluster),
	    .flags = g->policy.name_constraints ? PKI_NAME_CONSTRAINTS : 0,
	    .from_s = c->now_ms / 1000,
	    .until_s = c->now_ms / 1000 + CA_ISSUERS_AHEAD_S};
	struct issuer_certs certs = {0};
	struct buf msg = {0};
	enum code rc = issuer_certs_make(
	    &certs, &plan, prefilled_node(c->made, &g->node), e);

	g->trust_domain = c->old.trust_domain;
	g->root_cert = c->old.root_cert;
	g->root_crl = buf_span(&c->root_crl);
	g->op = signer_of(c);
	g->level = (struct ca_level){
	    ca_level_max(), span_str(ca_level_release(ca_level_max()))};
	for (size_t i = 0; i < certs.n; i++)
		g->issuers[g->issuers_n++] = buf_span(&certs.der[i]);
	if (rc == E_OK)
		rc = pki_genesis_sign(&msg, c->root_key, g, e);
	if (rc == E_OK)
		rc = log_signed(c, CA_GENESIS, buf_span(&msg), e);
	issuer_certs_free(&certs);
	buf_free(&msg);
	return rc;
}

enum code new_log_begin(struct conversion *c, const struct ca_policy *policy,
    const struct ca_cluster *cluster, struct err *e)
{
	struct ca_genesis *g;
	enum code rc;

	mem_init(&c->rows);
	if ((rc = ca_open(&c->ca, mem_db(&c->rows), pki_ca_crypto(), e)) !=
		E_OK ||
	    (rc = pki_key_new(CA_KEY_P256, &c->signer, e)) != E_OK ||
	    (rc = pki_key_spki(&c->signer_spki, c->signer, e)) != E_OK)
		return rc;
	if ((g = calloc(1, sizeof(*g))) == NULL)
		return err_nomem(e);
	g->cluster = *cluster;
	g->policy = *policy;
	g->policy.admin_signatures = 1;
	rc = log_genesis(c, g, e);
	free(g);
	return rc;
}

enum code new_log_flush(struct conversion *c, struct err *e)
{
	struct ca_view *v = NULL;
	struct buf msg = {0};
	enum code rc;

	if (c->pending_n == 0)
		return E_OK;
	rc = ca_view_load(c->ca, &v, e);
	if (rc == E_OK)
		rc = pki_envelope_sign(&msg, c->signer, v->trust_domain,
		    ca_changes_trust(c->pending[0].kind)
			? span_of(v->chain, SHA256_LEN)
			: SPAN_EMPTY,
		    c->now_ms + ENVELOPE_LIFE_MS, c->pending, c->pending_n, e);
	if (rc == E_OK)
		rc = log_signed(c, CA_ADMIN, buf_span(&msg), e);
	c->pending_n = 0;
	ca_view_unref(v);
	buf_free(&msg);
	return rc;
}

enum code new_log_command(
    struct conversion *c, const struct ca_admin *cmd, struct err *e)
{
	c->pending[c->pending_n++] = *cmd;
	return c->pending_n == CA_BATCH_MAX ? new_log_flush(c, e) : E_OK;
}

/* Batches are not tried: they would fill the memory, and depend on nothing. */
static enum code log_batches(
    struct conversion *c, const struct inventory_chain *chain, struct err *e)
{
	struct ca_entry *en = calloc(1, sizeof(*en));
	struct buf batch = {0}, raw = {0};
	enum code rc = E_OK;

	if (en == NULL)
		return err_nomem(e);
	en->kind = CA_IMPORT;
	for (size_t i = 0; rc == E_OK && i < chain->n; i++) {
		buf_clear(&raw);
		rc = inventory_chain_batch(chain, i, &batch, e);
		en->u.import = buf_span(&batch);
		if (rc == E_OK)
			rc = wire_entry_encode(&raw, c->now_ms, 1, en, e);
		if (rc == E_OK)
			rc = prefilled_append(c->made, buf_span(&raw), e);
	}
	buf_free(&batch);
	buf_free(&raw);
	free(en);
	return rc;
}

enum code new_log_import(struct conversion *c, struct span items,
    struct span source, struct span note, struct err *e)
{
	struct ca_admin cmd = {.kind = CA_ADMIN_IMPORT};
	struct inventory_chain chain;
	enum code rc = inventory_chain_make(&chain, items, source, e);

	cmd.u.import = chain.order;
	cmd.u.import.note = note;
	if (rc == E_OK && (rc = new_log_command(c, &cmd, e)) == E_OK &&
	    (rc = new_log_flush(c, e)) == E_OK)
		rc = log_batches(c, &chain, e);
	inventory_chain_free(&chain);
	return rc;
}

enum code new_log_end(
    struct conversion *c, const struct ca_policy *policy, struct err *e)
{
	struct ca_admin cmd = {
	    .kind = CA_ADMIN_SET_OPERATOR, .u.set_operator = signer_of(c)};
	enum code rc;

	/* One entry, because the first command takes the signer's right away.
	 */
	cmd.u.set_operator.removed = true;
	rc = new_log_command(c, &cmd, e);
	cmd.kind = CA_ADMIN_SET_POLICY;
	cmd.u.set_policy = *policy;
	if (rc == E_OK && policy->admin_signatures > 1)
		rc = new_log_command(c, &cmd, e);
	return rc == E_OK ? new_log_flush(c, e) : rc;
}

void new_log_free(struct conversion *c)
{
	ca_close(c->ca);
	mem_free(&c->rows);
	EVP_PKEY_free(c->signer);
	buf_free(&c->signer_spki);
	prefilled_free(c->made);
}
