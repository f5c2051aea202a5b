/* imported.c -- Indexes imported items, and finds them.
 *
 * The items stay in their batches' records.  Reading a record checks all of its
 * bytes, so the index rows of revocations and CRLs hold a copy of the item. */
#include "ca/state/imported.h"

#include <string.h>

#include "ca/internal.h"
#include "ca/model/dn_text.h"
#include "ca/model/serial_sign.h"

#define HASH_LEN 20
#define KEY_LEN (1 + HASH_LEN + 8)
#define OFFSET_MASK ((1U << IMPORTED_OFFSET_BITS) - 1)

_Static_assert(INVENTORY_BATCH_MAX - 1 <= OFFSET_MASK, "an offset fits");

enum tag {
	BY_FINGERPRINT = 'f', /* certificates */
	BY_ID = 'i',          /* other items, and batches */
	BY_SERIAL = 's',      /* certificates; the value is issuer_hash */
	REVOCATIONS = 'r',    /* by issuer and serial */
	CRLS = 'c',           /* by issuer */
};

static void hash_pair(uint8_t out[SHA256_LEN], struct span a, struct span b)
{
	uint8_t len[4];
	struct sha256 h;

	put_u32be(len, (uint32_t)a.len);
	sha256_init(&h);
	sha256_add(&h, len, sizeof(len));
	sha256_add(&h, a.p, a.len);
	sha256_add(&h, b.p, b.len);
	sha256_end(&h, out);
}

static struct span issuer_hash(
    uint8_t out[SHA256_LEN], const struct inventory_item *it)
{
	hash_pair(out, it->issuer, it->key_id);
	return span_of(out, HASH_LEN);
}

static uint64_t position_of(uint64_t index, const struct inventory_batch *b,
    const struct inventory_item *it)
{
	return index << IMPORTED_OFFSET_BITS |
	       (uint64_t)(it->whole.p - b->whole.p);
}

static enum code damaged(uint64_t index, struct err *e)
{
	return err_set(e, E_CORRUPT, "record %llu is not an imported batch",
	    (unsigned long long)index);
}

static enum code batch_of(
    const struct record_row *row, struct inventory_batch *out, struct err *e)
{
	struct span raw = row->record.raw;

	*out = (struct inventory_batch){0};
	return row->listed == CA_T_IMPORT && row->batch_at < raw.len &&
		       inventory_batch_read(span_of(raw.p + row->batch_at,
						raw.len - row->batch_at),
			   out)
		   ? E_OK
		   : damaged(row->record.index, e);
}

/* ---- Writing the index ---- */

struct indexing {
	ca_row_fn *put;
	void *arg;
	uint64_t position;
};

static enum code put_key(const struct indexing *x, enum tag tag,
    const uint8_t *hash, struct span val, struct err *e)
{
	uint8_t key[KEY_LEN] = {(uint8_t)tag};

	memcpy(key + 1, hash, HASH_LEN);
	put_u64be(key + 1 + HASH_LEN, x->position);
	return x->put(x->arg, CA_T_IMPORTED, span_of(key, KEY_LEN), val, e);
}

static enum code index_item(
    const struct indexing *x, const struct inventory_item *it, struct err *e)
{
	bool cert = it->kind == INVENTORY_CERT;
	uint8_t hash[SHA256_LEN], issuer[SHA256_LEN];
	enum code rc;

	inventory_id(it, hash);
	rc = put_key(x, cert ? BY_FINGERPRINT : BY_ID, hash, SPAN_EMPTY, e);
	if (rc != E_OK)
		return rc;
	hash_pair(hash, cert ? SPAN_EMPTY : it->issuer, it->serial);
	if (cert)
		return put_key(x, BY_SERIAL, hash, issuer_hash(issuer, it), e);
	return put_key(x, it->kind == INVENTORY_CRL ? CRLS : REVOCATIONS, hash,
	    it->whole, e);
}

enum code imported_rows(
    const struct record_row *row, ca_row_fn *put, void *arg, struct err *e)
{
	uint64_t index = row->record.index;
	struct indexing x = {put, arg, index << IMPORTED_OFFSET_BITS};
	uint8_t hash[SHA256_LEN];
	struct inventory_batch b;
	struct inventory_item it;
	enum code rc = batch_of(row, &b, e);

	if (rc != E_OK)
		return rc;
	sha256_of(hash, b.whole);
	rc = put_key(&x, BY_ID, hash, SPAN_EMPTY, e);
	while (rc == E_OK && b.items.len > 0) {
		if (!inventory_take(&b.items, &it))
			return damaged(index, e);
		x.position = position_of(index, &b, &it);
		rc = index_item(&x, &it, e);
	}
	return rc;
}

/* ---- Reading the index ---- */

/* The rows of one tag whose hash begins with `hash`, in order. */
struct cursor {
	const struct ca *ca;
	uint8_t key[KEY_LEN];
	size_t prefix_len;
	bool begun;
	uint64_t position;
	struct span val;
};

static struct cursor cursor_at(
    const struct ca *ca, enum tag tag, const uint8_t *hash, size_t len)
{
	struct cursor c = {.ca = ca, .key = {(uint8_t)tag}};

	c.prefix_len = 1 + (len < HASH_LEN ? len : HASH_LEN);
	memcpy(c.key + 1, hash, c.prefix_len - 1);
	return c;
}

static struct cursor cursor_of_pair(
    const struct ca *ca, enum tag tag, struct span a, struct span b)
{
	uint8_t hash[SHA256_LEN];

	hash_pair(hash, a, b);
	return cursor_at(ca, tag, hash, HASH_LEN);
}

static enum code cursor_next(struct cursor *c, struct err *e)
{
	struct span key;
	enum code rc = c->ca->db.ops->seek(c->ca->db.ctx, CA_T_IMPORTED,
	    span_of(c->key, KEY_LEN), c->begun, &key, &c->val, e);

	if (rc != E_OK)
		return rc;
	if (key.len != KEY_LEN)
		return err_set(e, E_CORRUPT, "a key of the imported items");
	if (memcmp(key.p, c->key, c->prefix_len) != 0)
		return E_NOTFOUND;
	memcpy(c->key, key.p, KEY_LEN);
	c->position = get_u64be(key.p + 1 + HASH_LEN);
	c->begun = true;
	return E_OK;
}

static enum code cursor_item(
    struct cursor *c, struct inventory_item *out, struct err *e)
{
	enum code rc = cursor_next(c, e);

	return rc != E_OK || inventory_take(&c->val, out)
		   ? rc
		   : damaged(c->position >> IMPORTED_OFFSET_BITS, e);
}

enum code imported_has(
    const struct ca *ca, const uint8_t id[SHA256_LEN], struct err *e)
{
	struct cursor c = cursor_at(ca, BY_FINGERPRINT, id, HASH_LEN);
	enum code rc = cursor_next(&c, e);

	c = cursor_at(ca, BY_ID, id, HASH_LEN);
	return rc == E_NOTFOUND ? cursor_next(&c, e) : rc;
}

enum code imported_expects(
    const struct ca *ca, const uint8_t id[SHA256_LEN], struct err *e)
{
	struct span val;

	return state_get(ca, CA_T_IMPORT_DUE, span_of(id, SHA256_LEN), &val, e);
}

/* ---- Certificates ---- */

enum code imported_is_first(const struct ca *ca, const struct imported *cert,
    bool *first, struct err *e)
{
	uint8_t id[SHA256_LEN];
	struct cursor c;
	enum code rc;

	inventory_id(&cert->item, id);
	c = cursor_at(ca, BY_FINGERPRINT, id, HASH_LEN);
	rc = cursor_next(&c, e);
	*first = c.position == cert->position;
	return rc == E_NOTFOUND ? damaged(cert->index, e) : rc;
}

static enum code open_batch(const struct ca *ca, uint64_t index,
    struct inventory_batch *b, struct imported *out, struct err *e)
{
	struct record_row row;
	enum code rc = record_row_get(ca, index, &row, e);

	*b = (struct inventory_batch){0};
	if (rc == E_OK)
		rc = batch_of(&row, b, e);
	*out = (struct imported){
	    .source = b->source, .index = index, .time_ms = row.record.time_ms};
	return rc == E_NOTFOUND ? damaged(index, e) : rc;
}

enum code imported_next_batch(const struct ca *ca, uint64_t *position,
    imported_fn *fn, void *arg, struct err *e)
{
	struct inventory_batch b;
	struct imported cert;
	struct span key, val;
	uint8_t at[8];
	enum code rc = ca->db.ops->seek(ca->db.ctx, CA_T_IMPORT,
	    number_key(at, *position >> IMPORTED_OFFSET_BITS),
	    (*position & OFFSET_MASK) == OFFSET_MASK, &key, &val, e);

	if (rc == E_OK && key.len != sizeof(at))
		return err_set(e, E_CORRUPT, "a key of the imported batches");
	if (rc != E_OK ||
	    (rc = open_batch(ca, get_u64be(key.p), &b, &cert, e)) != E_OK)
		return rc;
	while (rc == E_OK && inventory_take(&b.items, &cert.item)) {
		cert.position = position_of(cert.index, &b, &cert.item);
		if (cert.item.kind != INVENTORY_CERT ||
		    cert.position <= *position)
			continue;
		*position = cert.position;
		rc = fn(arg, &cert, e);
	}
	if (rc == E_OK)
		*position = cert.index << IMPORTED_OFFSET_BITS | OFFSET_MASK;
	return rc;
}

static enum code cert_at(
    const struct ca *ca, uint64_t position, struct imported *out, struct err *e)
{
	size_t at = position & OFFSET_MASK;
	struct inventory_batch b;
	struct span rest;
	enum code rc =
	    open_batch(ca, position >> IMPORTED_OFFSET_BITS, &b, out, e);

	if (rc != E_OK)
		return rc;
	if (at >= b.whole.len)
		return damaged(out->index, e);
	out->position = position;
	rest = span_of(b.whole.p + at, b.whole.len - at);
	return inventory_take(&rest, &out->item) ? E_OK
						 : damaged(out->index, e);
}

/* prefix: what each fingerprint must begin with. */
static enum code each_cert(struct cursor *c, struct span prefix,
    imported_fn *fn, void *arg, struct err *e)
{
	enum code rc;

	while ((rc = cursor_next(c, e)) == E_OK) {
		uint8_t id[SHA256_LEN];
		struct imported cert;
		bool first;

		if ((rc = cert_at(c->ca, c->position, &cert, e)) != E_OK ||
		    (rc = imported_is_first(c->ca, &cert, &first, e)) != E_OK)
			return rc;
		inventory_id(&cert.item, id);
		if (first && span_eq(prefix, span_of(id, prefix.len)) &&
		    (rc = fn(arg, &cert, e)) != E_OK)
			return rc;
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code imported_by_serial(const struct ca *ca, struct span serial,
    imported_fn *fn, void *arg, struct err *e)
{
	struct cursor c =
	    cursor_of_pair(ca, BY_SERIAL, SPAN_EMPTY, inventory_serial(serial));

	return each_cert(&c, SPAN_EMPTY, fn, arg, e);
}

enum code imported_by_fingerprint(const struct ca *ca, struct span prefix,
    imported_fn *fn, void *arg, struct err *e)
{
	struct cursor c = cursor_at(ca, BY_FINGERPRINT, prefix.p, prefix.len);

	return prefix.len > SHA256_LEN ? E_OK
				       : each_cert(&c, prefix, fn, arg, e);
}

/* ---- Revocation ---- */

/* A CA keeps its name when it gets a new key, and its CRLs go on listing what
 * the old key signed.  But two CAs can also share a name.  So an entry under
 * another key counts unless that key has a certificate with this serial. */
static enum code is_about(const struct ca *ca,
    const struct inventory_item *entry, const struct inventory_item *cert,
    bool *is, struct err *e)
{
	struct cursor c =
	    cursor_of_pair(ca, BY_SERIAL, SPAN_EMPTY, cert->serial);
	uint8_t issuer[SHA256_LEN];
	enum code rc = E_OK;

	*is = serial_sign_agrees(entry, cert);
	if (span_eq(entry->key_id, cert->key_id))
		return E_OK;
	while (*is && (rc = cursor_next(&c, e)) == E_OK)
		*is = !span_eq(c.val, issuer_hash(issuer, entry));
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* The thisUpdate of the newest CRL of it's issuer.  With exact, only CRLs of
 * the same key and scope count. */
static enum code newest_crl(const struct ca *ca,
    const struct inventory_item *it, bool exact, uint64_t *out_s, struct err *e)
{
	struct cursor c = cursor_of_pair(ca, CRLS, it->issuer, SPAN_EMPTY);
	struct inventory_item crl;
	enum code rc;

	*out_s = 0;
	while ((rc = cursor_item(&c, &crl, e)) == E_OK)
		if (crl.from_s > *out_s &&
		    (!exact || (span_eq(crl.key_id, it->key_id) &&
				   span_eq(crl.scope, it->scope))))
			*out_s = crl.from_s;
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* A hold ends with the first CRL that lacks it.  Other entries are permanent,
 * although CRLs drop them when the certificate expires. */
static enum code counts(const struct ca *ca, const struct inventory_item *entry,
    const struct inventory_item *cert, bool *does, struct err *e)
{
	uint64_t newest_s;
	enum code rc = is_about(ca, entry, cert, does, e);

	if (rc != E_OK || !*does || entry->reason != INVENTORY_HOLD)
		return rc;
	rc = newest_crl(ca, entry, true, &newest_s, e);
	*does = entry->until_s >= newest_s;
	return rc;
}

/* Adds what the CRLs say that spell the issuer as cert does. */
static enum code add_status(const struct ca *ca,
    const struct inventory_item *cert, struct imported_status *out,
    struct err *e)
{
	struct cursor c =
	    cursor_of_pair(ca, REVOCATIONS, cert->issuer, cert->serial);
	struct inventory_item entry;
	enum code rc;
	uint64_t crl_s = 0;
	bool does;

	while ((rc = cursor_item(&c, &entry, e)) == E_OK) {
		if ((rc = counts(ca, &entry, cert, &does, e)) != E_OK)
			return rc;
		if (!does || (out->revoked && entry.reason == INVENTORY_HOLD))
			continue;
		out->revoked = true;
		out->revoked_s = entry.from_s;
		out->reason = entry.reason;
	}
	if (rc == E_NOTFOUND)
		rc = newest_crl(ca, cert, false, &crl_s, e);
	if (out->crl_s < crl_s)
		out->crl_s = crl_s;
	return rc;
}

/* The index has each issuer's name byte for byte, since nodes must agree on it.
 * So this visits one CRL of each name, to find the other spellings. */
enum code imported_status(const struct ca *ca,
    const struct inventory_item *cert, struct imported_status *out,
    struct err *e)
{
	struct cursor c = {.ca = ca, .key = {CRLS}, .prefix_len = 1};
	struct inventory_item crl, respelled = *cert;
	struct buf own = {0}, other = {0};
	enum code rc;

	*out = (struct imported_status){0};
	rc = add_status(ca, cert, out, e);
	while (rc == E_OK && (rc = cursor_item(&c, &crl, e)) == E_OK) {
		put_u64be(c.key + 1 + HASH_LEN, UINT64_MAX);
		if (span_eq(crl.issuer, cert->issuer))
			continue;
		if (own.len == 0)
			dn_text_key(&own, cert->issuer);
		buf_clear(&other);
		dn_text_key(&other, crl.issuer);
		respelled.issuer = crl.issuer;
		if (own.failed || other.failed)
			rc = err_nomem(e);
		else if (span_eq(buf_span(&own), buf_span(&other)))
			rc = add_status(ca, &respelled, out, e);
	}
	buf_free(&own);
	buf_free(&other);
	return rc == E_NOTFOUND ? E_OK : rc;
}
