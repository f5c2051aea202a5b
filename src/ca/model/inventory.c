/* inventory.c -- The bytes of imported items and of their batches
 * (docs/reference/formats.md). */
#include "ca/model/inventory.h"

#include <stdlib.h>
#include <string.h>

#include "base/list.h"

#define BATCH_HEAD_LEN (4 + SHA256_LEN + 2)
#define ITEMS_MAX (INVENTORY_BATCH_MAX - BATCH_HEAD_LEN - INVENTORY_SOURCE_MAX)
#define TIME_MAX_S 253402300799ULL /* RFC 5280 §4.1.2.5 */

static const uint8_t no_batch[SHA256_LEN];

/* ---- Items ---- */

static void put_text(struct buf *out, struct span s)
{
	buf_add_u16be(out, (uint16_t)s.len);
	buf_add_span(out, s);
}

static struct span take_text(struct reader *r)
{
	return read_span(r, read_u16be(r));
}

/* Within these limits, any item fits a batch. */
static bool item_fits(const struct inventory_item *it)
{
	return it->serial.len <= INVENTORY_ID_MAX &&
	       it->issuer.len <= INVENTORY_ID_MAX &&
	       it->key_id.len <= INVENTORY_ID_MAX &&
	       it->scope.len <= SHA256_LEN &&
	       it->notes.len <= 2 * (size_t)INVENTORY_ID_MAX &&
	       it->subject.len <= INVENTORY_TEXT_MAX &&
	       it->names.len <= INVENTORY_TEXT_MAX &&
	       it->der.len <= INVENTORY_TEXT_MAX && it->from_s <= TIME_MAX_S &&
	       it->until_s <= TIME_MAX_S;
}

enum code inventory_add(
    struct buf *items, const struct inventory_item *it, struct err *e)
{
	if (!item_fits(it))
		return err_set(e, E_INVAL,
		    "it is too large: the limits are %d bytes for a "
		    "certificate, and %d for its serial or its issuer's name",
		    INVENTORY_TEXT_MAX, INVENTORY_ID_MAX);
	buf_add_u8(items, (uint8_t)it->kind);
	put_text(items, it->serial);
	put_text(items, it->issuer);
	put_text(items, it->key_id);
	buf_add_u64be(items, it->from_s);
	buf_add_u64be(items, it->until_s);
	buf_add_u8(items, it->reason);
	put_text(items, it->scope);
	put_text(items, it->subject);
	put_text(items, it->names);
	put_text(items, it->notes);
	put_text(items, it->der);
	return buf_check(items, e);
}

bool inventory_take(struct span *items, struct inventory_item *out)
{
	struct reader r;
	uint8_t kind;

	reader_init(&r, *items);
	kind = read_u8(&r);
	if (kind < INVENTORY_CERT || kind > INVENTORY_CRL)
		return false;
	out->kind = (enum inventory_kind)kind;
	out->serial = take_text(&r);
	out->issuer = take_text(&r);
	out->key_id = take_text(&r);
	out->from_s = read_u64be(&r);
	out->until_s = read_u64be(&r);
	out->reason = read_u8(&r);
	out->scope = take_text(&r);
	out->subject = take_text(&r);
	out->names = take_text(&r);
	out->notes = take_text(&r);
	out->der = take_text(&r);
	if (r.bad || !item_fits(out) ||
	    (out->kind == INVENTORY_CERT) != (out->der.len > 0))
		return false;
	out->whole = span_of(items->p, items->len - r.left);
	*items = span_of(r.p, r.left);
	return true;
}

void inventory_id(const struct inventory_item *it, uint8_t out[SHA256_LEN])
{
	sha256_of(out, it->kind == INVENTORY_CERT ? it->der : it->whole);
}

struct span inventory_serial(struct span integer)
{
	while (integer.len > 1 && integer.p[0] == 0)
		integer = span_of(integer.p + 1, integer.len - 1);
	return integer;
}

struct span inventory_note(const struct inventory_item *it, const char *name)
{
	struct span rest = it->notes, line;

	while (span_line(&rest, &line))
		if (span_skip(&line, name) && span_skip(&line, "="))
			return line;
	return SPAN_EMPTY;
}

const char *inventory_reason_name(unsigned reason)
{
	static const char *const names[] = {"unspecified", "keyCompromise",
	    "cACompromise", "affiliationChanged", "superseded",
	    "cessationOfOperation", "certificateHold", "unknown",
	    "removeFromCRL", "privilegeWithdrawn", "aACompromise"};

	return reason < sizeof(names) / sizeof(*names) ? names[reason]
						       : "unknown";
}

/* ---- Batches ---- */

bool inventory_batch_read(struct span in, struct inventory_batch *out)
{
	struct reader r;
	uint32_t len;

	reader_init(&r, in);
	len = read_u32be(&r);
	if (len > in.len || len > INVENTORY_BATCH_MAX)
		return false;
	out->whole = span_of(in.p, len);
	reader_init(&r, out->whole);
	(void)read_u32be(&r);
	out->next = read_span(&r, SHA256_LEN).p;
	out->source = take_text(&r);
	out->items = span_of(r.p, r.left);
	if (r.bad || out->source.len > INVENTORY_SOURCE_MAX)
		return false;
	if (span_eq(
		span_of(out->next, SHA256_LEN), span_of(no_batch, SHA256_LEN)))
		out->next = NULL;
	return true;
}

enum code inventory_chain_batch(
    const struct inventory_chain *c, size_t i, struct buf *out, struct err *e)
{
	const struct inventory_link *l = &c->links[i];

	buf_clear(out);
	buf_add_u32be(out,
	    (uint32_t)(BATCH_HEAD_LEN + c->order.source.len + l->items.len));
	buf_add(out, l->next, SHA256_LEN);
	put_text(out, c->order.source);
	buf_add_span(out, l->items);
	return buf_check(out, e);
}

static enum code divide(
    struct inventory_chain *c, struct span items, struct err *e)
{
	struct inventory_item it;
	size_t cap = 0;

	while (items.len > 0) {
		if (!inventory_take(&items, &it))
			return err_set(e, E_INTERNAL, "a malformed item");
		c->order.certs += it.kind == INVENTORY_CERT;
		c->order.revoked += it.kind == INVENTORY_REVOKED;
		if (c->n > 0 &&
		    c->links[c->n - 1].items.len + it.whole.len <= ITEMS_MAX) {
			c->links[c->n - 1].items.len += it.whole.len;
			continue;
		}
		void *more = list_grow(c->links, c->n, &cap, sizeof(*c->links));

		if (more == NULL)
			return err_nomem(e);
		c->links = more;
		c->links[c->n++] = (struct inventory_link){.items = it.whole};
	}
	return E_OK;
}

enum code inventory_chain_make(struct inventory_chain *c, struct span items,
    struct span source, struct err *e)
{
	struct buf batch = {0};
	enum code rc;

	*c = (struct inventory_chain){.order.source = source};
	if (source.len > INVENTORY_SOURCE_MAX)
		return err_set(e, E_INVAL,
		    "the source's name has %zu bytes, expected at most %d",
		    source.len, INVENTORY_SOURCE_MAX);
	rc = divide(c, items, e);
	for (size_t i = c->n; rc == E_OK && i-- > 0;) {
		memcpy(c->links[i].next, c->order.first, SHA256_LEN);
		rc = inventory_chain_batch(c, i, &batch, e);
		sha256_of(c->order.first, buf_span(&batch));
	}
	buf_free(&batch);
	return rc;
}

void inventory_chain_free(struct inventory_chain *c)
{
	free(c->links);
	*c = (struct inventory_chain){0};
}
