/* history.c -- Rebuilds every certificate of the old log, and imports it with
 * its request and its revocation.  Each import names the old log's last head.
 */
#include <string.h>

#include "base/text.h"
#include "ca/model/words.h"
#include "convert/conversion.h"
#include "json/json.h"
#include "pki/foreign/inventory.h"

#define IMPORT_BYTES (64U << 20) /* of items in memory */

struct history {
	struct conversion *c;
	char source[INVENTORY_SOURCE_MAX], head[INVENTORY_NOTE_MAX];
	struct buf items, der, notes;
	uint64_t certs, revoked, others;
};

static enum code log_items(struct history *h, struct err *e)
{
	enum code rc = buf_check(&h->items, e);

	if (rc == E_OK && h->items.len > 0)
		rc = new_log_import(h->c, buf_span(&h->items),
		    span_str(h->source), span_str(h->head), e);
	buf_clear(&h->items);
	return rc;
}

static struct inventory_item item_of(
    const struct old_issuer *o, enum inventory_kind kind)
{
	return (struct inventory_item){.kind = kind,
	    .issuer = o->name,
	    .key_id = span_of(o->is.key_id, CA_KEY_ID_LEN)};
}

/* The root and the issuers, with the root's CRL and the dates of theirs. */
static enum code add_cas(struct history *h, struct err *e)
{
	const struct conversion *c = h->c;
	struct buf root = {0};
	enum code rc =
	    pki_inventory_cert(&root, c->old.root_cert, SPAN_EMPTY, e);
	struct crl_signers signers = {.items = buf_span(&root)};

	buf_add_span(&h->items, buf_span(&root));
	if (rc == E_OK)
		rc = pki_inventory_crl(
		    &h->items, buf_span(&c->root_crl), &signers, e);
	crl_signers_free(&signers);
	for (size_t i = 0; rc == E_OK && i < c->issuers_n; i++) {
		const struct old_issuer *o = &c->issuers[i];
		struct inventory_item crl = item_of(o, INVENTORY_CRL);

		buf_add_span(&h->items, buf_span(&o->item));
		crl.from_s = o->of.this_s;
		crl.until_s = o->of.next_s;
		if (o->crl.len > 0)
			rc = inventory_add(&h->items, &crl, e);
	}
	buf_free(&root);
	return rc;
}

/* ---- One certificate ---- */

static void add_note(struct buf *notes, const char *name, struct span value)
{
	if (value.len == 0)
		return;
	buf_printf(notes, "%s=", name);
	for (size_t i = 0; i < value.len; i++)
		buf_add_u8(notes, value.p[i] == '\n' ? '?' : value.p[i]);
	buf_add_u8(notes, '\n');
}

static enum code write_notes(struct buf *notes, uint64_t index,
    const struct old_record *r, const struct ca_issue *i, struct err *e)
{
	char time[32], parent[2 * CA_SERIAL_LEN + 1] = "";

	time_text_s(time, r->time_ms / 1000);
	if (i->has_parent)
		hex_encode(parent, i->parent, CA_SERIAL_LEN);
	buf_clear(notes);
	buf_printf(notes, "index=%llu\ntime=%s\nvia=%s\n",
	    (unsigned long long)index, time, via_word(i->via));
	add_note(notes, "cluster", i->cluster);
	add_note(notes, "requester", i->requester);
	add_note(notes, "pod_name", i->pod_name);
	add_note(notes, "pod_uid", i->pod_uid);
	add_note(notes, "parent", span_str(parent));
	return buf_check(notes, e);
}

/* A certificate that outlived its issuer's revocation is revoked with it. */
static enum code add_revocation(struct history *h, const struct old_issuer *o,
    const struct ca_issue *i, struct err *e)
{
	struct inventory_item it = item_of(o, INVENTORY_REVOKED);
	uint8_t key[CA_KEY_ID_LEN + CA_SERIAL_LEN];
	struct ca_revoked r = o->entry;
	uint64_t not_after_s;
	struct span row;
	enum code rc;

	memcpy(key, i->issuer, CA_KEY_ID_LEN);
	memcpy(key + CA_KEY_ID_LEN, i->serial, CA_SERIAL_LEN);
	rc = old_dir_get(
	    &h->c->old, OLD_REVOKED, span_of(key, sizeof(key)), &row, e);
	if (rc != E_OK ||
	    (row.len == 0 && (!o->revoked || i->not_after_s < r.revoked_s)))
		return rc;
	if (row.len > 0 && !old_revoked_read(row, &r, &not_after_s))
		return old_dir_damaged(
		    &h->c->old, e, "a revocation's row is malformed");
	it.serial = span_of(i->serial, CA_SERIAL_LEN);
	it.from_s = r.revoked_s;
	it.reason = (uint8_t)r.reason;
	h->revoked++;
	return inventory_add(&h->items, &it, e);
}

static struct old_issuer *issuer_of(
    const struct conversion *c, const struct ca_issue *i)
{
	for (size_t k = 0; k < c->issuers_n; k++)
		if (memcmp(c->issuers[k].is.key_id, i->issuer, CA_KEY_ID_LEN) ==
		    0)
			return &c->issuers[k];
	return NULL;
}

/* Into h->der.  False unless that is the certificate that was handed out. */
static bool rebuild(struct history *h, const struct old_issuer *o,
    const struct ca_issue *i, struct span sha256)
{
	uint8_t sum[SHA256_LEN];
	struct pki_issuer from;

	buf_clear(&h->der);
	if (pki_issuer_from_cert(o->is.cert, &from, NULL) != E_OK ||
	    pki_leaf_der(&h->der, i, &from, NULL) != E_OK)
		return false;
	sha256_of(sum, buf_span(&h->der));
	return span_eq(sha256, span_of(sum, sizeof(sum)));
}

static enum code carry_record(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct history *h = arg;
	uint64_t index = get_u64be(key.p); /* old_check has seen its length */
	struct old_issuer *o;
	struct old_record r;
	struct span sha256;
	struct ca_issue i;
	enum code rc;

	if (old_record_read(row, h->c->old.scalars.format, &r) && !r.issued) {
		h->others++;
		return E_OK;
	}
	if (!old_issue_read(r.raw, &i, &sha256) ||
	    (o = issuer_of(h->c, &i)) == NULL || !rebuild(h, o, &i, sha256))
		return old_dir_damaged(&h->c->old, e,
		    "the certificate of record %llu cannot be rebuilt",
		    (unsigned long long)index);
	if (o->used_until_s < i.not_after_s && i.profile != CA_PROFILE_NODE)
		o->used_until_s = i.not_after_s;
	h->certs++;
	if ((rc = add_revocation(h, o, &i, e)) != E_OK ||
	    (rc = write_notes(&h->notes, index, &r, &i, e)) != E_OK ||
	    (rc = pki_inventory_cert(&h->items, buf_span(&h->der),
		 buf_span(&h->notes), e)) != E_OK ||
	    h->items.len < IMPORT_BYTES)
		return rc;
	fprintf(h->c->a->err, "Converting the log: %llu%%\n",
	    (unsigned long long)(r.leaf * 100 / h->c->old.scalars.tree_size));
	return log_items(h, e);
}

/* ---- All of them ---- */

static void name_old_log(struct history *h)
{
	const struct old_scalars *s = &h->c->old.scalars;
	char root[2 * SHA256_LEN + 1], time[32];

	hex_encode(root, h->c->old.tree_root, SHA256_LEN);
	time_text_s(time, s->time_ms / 1000);
	snprintf(h->source, sizeof(h->source), "quorate-format-%u", s->format);
	snprintf(h->head, sizeof(h->head),
	    "last head of the old log: index %llu, tree size %llu, root %s, "
	    "time %s",
	    (unsigned long long)s->applied, (unsigned long long)s->tree_size,
	    root, time);
}

enum code history_carry(struct conversion *c, struct err *e)
{
	struct history h = {.c = c};
	enum code rc;

	name_old_log(&h);
	if ((rc = add_cas(&h, e)) == E_OK &&
	    (rc = old_dir_each(
		 &c->old, OLD_RECORD, SPAN_EMPTY, carry_record, &h, e)) == E_OK)
		rc = log_items(&h, e);
	buf_printf(&c->kept,
	    "certificate records: %llu, of which %llu revoked (quorate cert "
	    "list --imported)\nthe %s\n",
	    (unsigned long long)h.certs, (unsigned long long)h.revoked, h.head);
	buf_printf(&c->left,
	    "the old log's other entries (%llu), such as the audit trail, and "
	    "its inclusion proofs: keep the old directory\n"
	    "this hour's quota counts, and the dates of blocks, which only "
	    "this report has\n"
	    "renewal with an old certificate: each workload's next request "
	    "needs its service-account token\n",
	    (unsigned long long)h.others);
	buf_free(&h.items);
	buf_free(&h.der);
	buf_free(&h.notes);
	return rc;
}
