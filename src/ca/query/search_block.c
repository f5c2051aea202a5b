/* search_block.c -- Fills and tests the summary of a block.  It has each value
 * that a filter compares whole, and every piece of up to four bytes of the text
 * that the name filter looks into.  Colliding names only slow a search down, so
 * the hash needs no key. */
#include "ca/query/search_block.h"

#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "ca/internal.h"
#include "ca/model/names.h"
#include "ca/query/needle.h"

#define VALUE_BITS 4
#define PIECE_MAX 4
#define GOLDEN 0x9e3779b97f4a7c15ULL

enum field {
	NAMESPACE,
	ACCOUNT,
	CLUSTER,
	CLUSTER_NAMESPACE,
	PROFILE,
	ISSUER,
	POD,
	MACHINE,
	ADDRESS
};

/* ---- Bits ---- */

/* The next of the bits that belong to a hash, among so many bytes. */
static size_t next_bit(uint64_t *hash, size_t bytes)
{
	*hash = (*hash ^ *hash >> 29) * GOLDEN + GOLDEN;
	return (size_t)((*hash >> 32) * 8 * bytes >> 32);
}

static void set_bits(uint8_t *bits, size_t bytes, uint64_t hash, int n)
{
	while (n-- > 0) {
		size_t bit = next_bit(&hash, bytes);

		bits[bit / 8] |= (uint8_t)(1U << bit % 8);
	}
}

static bool has_bits(const uint8_t *bits, size_t bytes, uint64_t hash, int n)
{
	while (n-- > 0) {
		size_t bit = next_bit(&hash, bytes);

		if ((bits[bit / 8] & 1U << bit % 8) == 0)
			return false;
	}
	return true;
}

static uint64_t salted(const struct search_block *b, uint64_t hash)
{
	return hash + b->salt * GOLDEN;
}

/* ---- Whole values ---- */

static uint64_t value_hash(enum field field, struct span value)
{
	return (uint64_t)(field + 1) << 32 | crc32c(0, value.p, value.len);
}

static uint64_t pair_hash(struct span cluster, struct span ns)
{
	return value_hash(CLUSTER_NAMESPACE, cluster) * GOLDEN +
	       value_hash(NAMESPACE, ns);
}

static void add_hash(struct search_block *b, uint64_t hash)
{
	set_bits(b->values, sizeof(b->values), salted(b, hash), VALUE_BITS);
}

static bool has_hash(const struct search_block *b, uint64_t hash)
{
	return has_bits(
	    b->values, sizeof(b->values), salted(b, hash), VALUE_BITS);
}

static void add_value(
    struct search_block *b, enum field field, struct span value)
{
	if (value.len > 0)
		add_hash(b, value_hash(field, value));
}

/* An empty value matches any. */
static bool has_value(
    const struct search_block *b, enum field field, struct span value)
{
	return value.len == 0 || has_hash(b, value_hash(field, value));
}

/* ---- Pieces of text ---- */

/* By its length, less one.  A short name has few pieces, so those count more.
 */
static const int piece_bits[PIECE_MAX] = {4, 4, 2, 1};

static uint32_t piece(uint32_t last, int n)
{
	return last & UINT32_MAX >> 8 * (PIECE_MAX - 1 - n);
}

/* The last four bytes after one more.  The bit of a letter's case is set. */
static uint32_t shifted(uint32_t last, uint8_t c)
{
	return last << 8 | c | 0x20;
}

static void add_text(struct search_block *b, struct span text)
{
	uint32_t last = 0;

	for (size_t i = 0; i < text.len; i++) {
		last = shifted(last, text.p[i]);
		for (int n = 0; n < PIECE_MAX && (size_t)n <= i; n++)
			set_bits(b->pieces, sizeof(b->pieces),
			    salted(b, piece(last, n)), piece_bits[n]);
	}
}

static bool has_text(const struct search_block *b, struct span text)
{
	uint32_t last = 0;

	for (size_t i = 0; i < text.len; i++) {
		last = shifted(last, text.p[i]);
		for (int n = 0; n < PIECE_MAX && (size_t)n <= i; n++)
			if (!has_bits(b->pieces, sizeof(b->pieces),
				salted(b, piece(last, n)), piece_bits[n]))
				return false;
	}
	return true;
}

/* ---- Certificates and searches ---- */

static void add_folded(struct search_block *b, struct span text)
{
	struct buf folded = {0};

	needle_fold(&folded, text);
	add_text(b, buf_span(&folded));
	if (folded.failed)
		memset(b->pieces, 0xff, sizeof(b->pieces));
	buf_free(&folded);
}

static void add_ascii(struct search_block *b, struct span name)
{
	add_text(b, name);
	if (needle_has_idn(name))
		add_folded(b, name);
}

static void add_names(struct search_block *b, const struct ca_issue *i)
{
	add_ascii(b, i->uri);
	add_ascii(b, i->common_name);
	add_ascii(b, i->emails);
	add_text(b, i->subject);
	add_folded(b, i->subject);
	for (size_t k = 0; k < i->dns_n; k++)
		add_ascii(b, i->dns[k]);
	for (size_t k = 0; k < i->ip_n; k++)
		add_value(b, ADDRESS, i->ip[k]);
}

void search_block_add(struct search_block *b, const struct ca_issue *i)
{
	struct span ns = spiffe_namespace_of(i->uri);

	if (b->expires_last_s == 0 || b->expires_first_s > i->not_after_s)
		b->expires_first_s = i->not_after_s;
	if (b->expires_last_s < i->not_after_s)
		b->expires_last_s = i->not_after_s;
	add_value(b, NAMESPACE, ns);
	add_value(b, ACCOUNT, search_account_of(i->uri));
	add_value(b, CLUSTER, i->cluster);
	add_hash(b, pair_hash(i->cluster, ns));
	add_value(b, PROFILE, i->profile_name);
	add_value(b, ISSUER, span_of(i->issuer, CA_KEY_ID_LEN));
	add_value(b, POD, i->pod_name);
	add_value(b, POD, i->pod_uid);
	add_value(b, POD, i->agent_name);
	add_value(b, POD, i->agent_uid);
	add_value(b, MACHINE, i->machine);
	add_names(b, i);
}

static bool has_issuer(const struct search_block *b, const struct ca_select *s)
{
	for (size_t i = 0; i < s->issuers_n; i++)
		if (has_value(b, ISSUER, span_of(s->issuers[i], CA_KEY_ID_LEN)))
			return true;
	return s->issuers_n == 0;
}

static bool has_name(const struct search_block *b, struct span name)
{
	struct needle n;
	bool has;

	needle_init(&n, name);
	has = n.spans_fields || has_text(b, name) || has_text(b, n.folded) ||
	      (n.bare.len > 0 && has_text(b, n.bare)) ||
	      (n.address.len > 0 && has_value(b, ADDRESS, n.address));
	needle_free(&n);
	return has;
}

bool search_block_may_match(
    const struct search_block *b, const struct search *q)
{
	const struct ca_select *s = &q->select;

	return b->expires_last_s >= q->expires_after_s &&
	       (q->expires_before_s == 0 ||
		   b->expires_first_s <= q->expires_before_s) &&
	       has_value(b, NAMESPACE, s->ns) &&
	       has_value(b, ACCOUNT, q->account) &&
	       has_value(b, CLUSTER, s->cluster) &&
	       (s->cluster.len == 0 || s->ns.len == 0 ||
		   has_hash(b, pair_hash(s->cluster, s->ns))) &&
	       has_value(b, PROFILE, s->profile) && has_issuer(b, s) &&
	       has_value(b, POD, q->pod) && has_value(b, MACHINE, q->machine) &&
	       has_name(b, q->name);
}

/* ---- The log ---- */

void search_blocks_range(const struct ca *ca, uint64_t *first, uint64_t *end)
{
	*first = ca->pruned == 0 ? 0 : ca->pruned / SEARCH_BLOCK_LEN + 1;
	*end = (ca->meta.applied + 1) / SEARCH_BLOCK_LEN;
}

struct reading {
	const struct ca *ca;
	struct search_block *block;
	uint64_t end;
	struct ca_entry entry;
};

static enum code add_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct reading *r = arg;
	struct wire_memory *mem = NULL;
	struct record_row row;
	enum code rc;

	(void)t;
	if (key.len != 8)
		return err_set(e, E_CORRUPT, "a record's key is not an index");
	if (get_u64be(key.p) >= r->end)
		return E_NOTFOUND;
	rc = row_record_read(val, get_u64be(key.p), &row, e);
	/* A pruned record must not pass for the end of the block. */
	if (rc != E_OK || row.serial.len == 0)
		return rc == E_NOTFOUND ? E_CONFLICT : rc;
	if ((rc = search_decode(r->ca, &row.record, &r->entry, &mem, e)) ==
	    E_OK)
		search_block_add(r->block, &r->entry.u.issue);
	r->ca->crypto.release(mem);
	return rc;
}

enum code search_block_read(struct search_block *out, const struct ca *ca,
    uint64_t number, struct err *e)
{
	struct reading *r = calloc(1, sizeof(*r));
	uint8_t key[8];
	enum code rc;

	if (r == NULL)
		return err_nomem(e);
	*out = (struct search_block){.salt = number};
	r->ca = ca;
	r->block = out;
	r->end = (number + 1) * SEARCH_BLOCK_LEN;
	rc = each_row(ca->db, CA_T_RECORD,
	    number_key(key, number * SEARCH_BLOCK_LEN), add_row, r, e);
	free(r);
	return rc;
}
