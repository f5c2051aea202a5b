/* import.c -- What other CAs issued enters the log, and changes no trust.
 *
 * A batch is taken only if operators signed its hash or an accepted batch named
 * it.  Its record has no serial, so no rule for our own certificates finds what
 * it holds. */
#include "ca/apply/import.h"

#include <stdio.h>
#include <string.h>

#include "ca/state/imported.h"

static enum code expect(struct ca *ca, const uint8_t *batch, struct err *e)
{
	return state_put(
	    ca, CA_T_IMPORT_DUE, span_of(batch, SHA256_LEN), SPAN_EMPTY, e);
}

enum code import_authorize(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	(void)v;
	(void)out;
	return expect(ca, c->u.import.first, e);
}

static bool is_well_formed(struct span batch, struct inventory_batch *b)
{
	struct inventory_item it;

	if (!inventory_batch_read(batch, b) || b->whole.len != batch.len)
		return false;
	while (b->items.len > 0)
		if (!inventory_take(&b->items, &it))
			return false;
	return true;
}

static enum code refuse_unexpected(const struct ca *ca,
    const uint8_t id[SHA256_LEN], struct ca_result *out, struct err *e)
{
	enum code rc = imported_has(ca, id, e);

	if (rc == E_OK)
		return refuse(out, CA_REPEATED, "%s", "");
	return rc != E_NOTFOUND
		   ? rc
		   : refuse(out, CA_NOT_FOUND,
			 "no operator has authorized this batch of imported "
			 "certificates; run quorate cert import");
}

enum code apply_import(struct ca *ca, struct span batch, struct span raw,
    struct record_row *row, struct ca_result *out, struct err *e)
{
	uint8_t id[SHA256_LEN];
	struct inventory_batch b;
	const uint8_t *at;
	enum code rc;

	sha256_of(id, batch);
	if ((rc = imported_expects(ca, id, e)) != E_OK)
		return rc == E_NOTFOUND ? refuse_unexpected(ca, id, out, e)
					: rc;
	if (!is_well_formed(batch, &b) ||
	    (at = memmem(raw.p, raw.len, batch.p, batch.len)) == NULL)
		return refuse(out, CA_BAD_FORMAT,
		    "the batch of imported certificates is malformed");
	rc = state_del(ca, CA_T_IMPORT_DUE, span_of(id, SHA256_LEN), e);
	if (rc == E_OK && b.next != NULL)
		rc = expect(ca, b.next, e);
	row->listed = CA_T_IMPORT;
	row->batch_at = (uint64_t)(at - raw.p);
	out->head = b.next == NULL;
	return rc == E_OK ? count_act(ca, e) : rc;
}

/* ---- Issuers of an earlier log ---- */

/* The rows are those of a CRL that was frozen and signed by this entry. */
static enum code put_crl(
    struct ca *ca, struct ca_crl *c, struct span tbs, struct err *e)
{
	uint8_t key[CA_KEY_ID_LEN + 8];
	enum code rc;

	c->dirty_index = c->frozen_index = ca->at;
	c->signed_index = c->content_index = ca->at;
	c->frozen_ms = ca->meta.time_ms;
	c->frozen_number = c->number;
	c->frozen_this_s = c->this_s;
	c->frozen_next_s = c->next_s;
	c->frozen_entries = c->entries;
	sha256_of(c->sha256, tbs);
	memcpy(c->frozen_sha256, c->sha256, SHA256_LEN);
	memcpy(key, c->issuer, CA_KEY_ID_LEN);
	put_u64be(key + CA_KEY_ID_LEN, c->number);
	rc = state_put(ca, CA_T_CRL_BYTES, span_of(key, sizeof(key)), tbs, e);
	return rc == E_OK
		   ? view_put(ca, CA_T_CRL, span_of(c->issuer, CA_KEY_ID_LEN),
			 row_crl, c, e)
		   : rc;
}

static enum code take_last_crl(struct ca *ca, const struct ca_issuer *is,
    struct span der, struct ca_result *out, struct err *e)
{
	struct ca_crl c = {0};
	struct err why = {0};
	struct span tbs;

	if (!ca->crypto.issuer_crl(der, is->cert, &c, &tbs, &why))
		return refuse(out, CA_BAD_SIGNATURE, "its CRL: %s", why.text);
	memcpy(c.issuer, is->key_id, CA_KEY_ID_LEN);
	return put_crl(ca, &c, tbs, e);
}

/* No node has its key, so its certificates authenticate nobody here.  Peers
 * need its last CRL until they have expired, and the root can revoke it. */
enum code import_former_issuer(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_former_issuer *was = &c->u.former_issuer;
	struct ca_issuer is = {.cert = was->cert,
	    .added_ms = ca->meta.time_ms,
	    .state = CA_ISSUER_RETIRED};
	char name[CA_ISSUER_NAME_MAX + 1];
	struct ca_cert_facts f = {0};
	struct err why = {0};
	enum code rc;

	if (!name_is_label(was->cluster))
		return refuse(out, CA_BAD_FORMAT,
		    "a cluster name must be a lower-case DNS label");
	if (!ca->crypto.issuer(ca->crypto.ctx, is.cert, v->root_cert, &f, &why))
		return refuse(out, CA_BAD_SIGNATURE, "%s", why.text);
	if (ca_key_kind(f.spki) != CA_KEY_P256)
		return refuse(out, CA_BAD_FORMAT,
		    "a former issuer must have a P-256 key");
	if (ca_view_issuer(v, f.key_id) != NULL)
		return refuse(
		    out, CA_CONFLICT, "this issuer is already registered");
	memcpy(is.key_id, f.key_id, CA_KEY_ID_LEN);
	is.spki = f.spki;
	is.not_before_s = f.not_before_s;
	is.not_after_s = f.not_after_s;
	snprintf(name, sizeof(name), "%.*s" CA_FORMER_SUFFIX,
	    SPAN_ARG(was->cluster));
	is.name = span_str(name);
	rc = put_issuer(ca, &is, e);
	return rc == E_OK && was->crl.len > 0
		   ? take_last_crl(ca, &is, was->crl, out, e)
		   : rc;
}

bool ca_is_former(const struct ca_issuer *is)
{
	size_t len = strlen(CA_FORMER_SUFFIX);

	return is->name.len > len &&
	       span_eq_str(span_of(is->name.p + is->name.len - len, len),
		   CA_FORMER_SUFFIX);
}
