/* record.c -- Indexes records, and finds them by index, serial or identity. */
#include <string.h>

#include "ca/internal.h"
#include "ca/model/holders.h"
#include "ca/state/imported.h"
#include "ca/state/long_lived.h"

struct span index_key(
    uint8_t key[INDEX_KEY_LEN], const uint8_t *of, uint64_t index)
{
	memcpy(key, of, INDEX_OF_LEN);
	put_u64be(key + INDEX_OF_LEN, index);
	return span_of(key, INDEX_KEY_LEN);
}

static enum code index_seek(const struct ca *ca, enum ca_table t,
    const uint8_t *of, uint64_t from, struct record_row *row, struct err *e)
{
	uint8_t at[INDEX_KEY_LEN];
	struct span key, val;
	enum code rc;

	rc = ca->db.ops->seek(
	    ca->db.ctx, t, index_key(at, of, from), false, &key, &val, e);
	if (rc == E_OK && key.len != INDEX_KEY_LEN)
		return err_set(e, E_CORRUPT, "a key of table %d", (int)t);
	if (rc == E_OK && memcmp(key.p, of, INDEX_OF_LEN) != 0)
		return E_NOTFOUND;
	return rc == E_OK
		   ? record_row_get(ca, get_u64be(key.p + INDEX_OF_LEN), row, e)
		   : rc;
}

/* What is pruned may still be on this disk, and must not be found. */
enum code index_next(const struct ca *ca, enum ca_table t, const uint8_t *of,
    uint64_t from, struct record_row *row, struct err *e)
{
	uint64_t kept;
	enum code rc;

	while ((rc = index_seek(ca, t, of, from, row, e)) == E_OK &&
	       row->record.index <= ca->pruned && !row->long_lived) {
		if ((rc = meta_number(ca, META_LONG_LIVED, &kept, e)) != E_OK)
			return rc;
		from = (kept == 0 ? ca->pruned : row->record.index) + 1;
	}
	return rc;
}

static enum code index_long_lived(const struct record_row *row, struct span pod,
    ca_row_fn *put, void *arg, struct err *e)
{
	uint8_t key[INDEX_KEY_LEN], name[SHA256_LEN];

	long_lived_name(name, pod);
	return put(arg, CA_T_POD, index_key(key, name, row->record.index),
	    SPAN_EMPTY, e);
}

static enum code index_put(ca_row_fn *put, void *arg, enum ca_table t,
    struct span name, uint64_t index, struct err *e)
{
	uint8_t key[INDEX_KEY_LEN], hash[SHA256_LEN];

	sha256_of(hash, name);
	return put(arg, t, index_key(key, hash, index), SPAN_EMPTY, e);
}

/* Holders whose hashes begin alike share one row, which must be made once. */
static enum code index_holders(
    const struct record_row *row, ca_row_fn *put, void *arg, struct err *e)
{
	const struct holders h = holders_read(row->pod);
	const struct span names[] = {h.pod, h.agent, h.machine};
	uint8_t key[INDEX_KEY_LEN], made[3][SHA256_LEN];
	enum code rc = E_OK;
	size_t n = 0;

	for (size_t i = 0; i < 3 && rc == E_OK; i++) {
		size_t same = 0;

		if (names[i].len == 0)
			continue;
		sha256_of(made[n], names[i]);
		while (memcmp(made[same], made[n], INDEX_OF_LEN) != 0)
			same++;
		if (same == n)
			rc = put(arg, CA_T_POD,
			    index_key(key, made[n++], row->record.index),
			    SPAN_EMPTY, e);
	}
	return rc;
}

void receipt_name(uint8_t out[SHA256_LEN], uint64_t tag)
{
	uint8_t name[9] = {2}; /* no token can name such a pod */

	put_u64be(name + 1, tag);
	sha256_of(out, span_of(name, sizeof(name)));
}

static enum code index_receipt(
    const struct record_row *row, ca_row_fn *put, void *arg, struct err *e)
{
	uint8_t key[INDEX_KEY_LEN], name[SHA256_LEN];

	receipt_name(name, row->receipt);
	return put(arg, CA_T_POD, index_key(key, name, row->record.index),
	    SPAN_EMPTY, e);
}

enum code derived_rows(
    const struct record_row *row, ca_row_fn *put, void *arg, struct err *e)
{
	uint64_t index = row->record.index;
	uint8_t key[INDEX_KEY_LEN];
	enum code rc;

	if (row->listed == CA_T_IMPORT &&
	    (rc = imported_rows(row, put, arg, e)) != E_OK)
		return rc;
	if (row->listed != 0)
		return put(
		    arg, row->listed, number_key(key, index), SPAN_EMPTY, e);
	if (row->serial.len == 0)
		return row->receipt == 0 ? E_OK
					 : index_receipt(row, put, arg, e);
	rc = put(arg, CA_T_SERIAL, index_key(key, row->serial.p, index),
	    SPAN_EMPTY, e);
	if (rc == E_OK)
		rc =
		    index_put(put, arg, CA_T_IDENTITY, row->identity, index, e);
	if (rc == E_OK && row->long_lived)
		rc = index_long_lived(row, SPAN_EMPTY, put, arg, e);
	if (rc == E_OK && row->long_lived && row->pod.len != 0)
		rc = index_long_lived(
		    row, holders_read(row->pod).pod, put, arg, e);
	return rc == E_OK ? index_holders(row, put, arg, e) : rc;
}

enum code put_derived(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	return state_put(arg, t, key, val, e);
}

enum code record_row_get(
    const struct ca *ca, uint64_t index, struct record_row *out, struct err *e)
{
	uint8_t key[8];
	struct span val;
	enum code rc;

	*out = (struct record_row){0};
	rc = state_get(ca, CA_T_RECORD, number_key(key, index), &val, e);
	if (rc == E_NOTFOUND)
		return err_set(e, E_NOTFOUND, "there is no record %llu",
		    (unsigned long long)index);
	return rc == E_OK ? row_record_read(val, index, out, e) : rc;
}

enum code ca_record_get(
    const struct ca *ca, uint64_t index, struct ca_record *out, struct err *e)
{
	struct record_row row;
	enum code rc = record_row_get(ca, index, &row, e);

	*out = row.record;
	return rc;
}

enum code record_row_by_serial(const struct ca *ca, struct span serial,
    struct record_row *out, struct err *e)
{
	uint64_t from = 0;
	enum code rc;

	while ((rc = index_next(ca, CA_T_SERIAL, serial.p, from, out, e)) ==
		   E_OK &&
	       !span_eq(out->serial, serial))
		from = out->record.index + 1;
	return rc == E_NOTFOUND
		   ? err_set(
			 e, rc, "no certificate with that serial was issued")
		   : rc;
}

enum code ca_record_by_serial(const struct ca *ca,
    const uint8_t serial[CA_SERIAL_LEN], struct ca_record *out, struct err *e)
{
	struct record_row row = {0};
	enum code rc =
	    record_row_by_serial(ca, span_of(serial, CA_SERIAL_LEN), &row, e);

	*out = row.record;
	return rc;
}

enum code record_row_seek(const struct ca *ca, uint64_t index, bool after,
    struct record_row *out, struct err *e)
{
	uint8_t at[8];
	struct span key, val;
	enum code rc = ca->db.ops->seek(ca->db.ctx, CA_T_RECORD,
	    number_key(at, index), after, &key, &val, e);

	if (rc != E_OK)
		return rc;
	if (key.len != 8)
		return err_set(e, E_CORRUPT, "a record's key is not an index");
	return row_record_read(val, get_u64be(key.p), out, e);
}

/* The next record of anybody that issued a certificate. */
static enum code next_issued(
    const struct ca *ca, uint64_t after, struct ca_record *out, struct err *e)
{
	struct record_row row = {0};
	enum code rc;

	if (after < ca->pruned) {
		rc = long_lived_next(ca, SPAN_EMPTY, after + 1, &row, e);
		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		if (rc == E_OK && row.record.index <= ca->pruned) {
			*out = row.record;
			return E_OK;
		}
		after = ca->pruned;
	}
	while ((rc = record_row_seek(ca, after, true, &row, e)) == E_OK &&
	       row.serial.len == 0)
		after = row.record.index;
	if (rc == E_OK)
		*out = row.record;
	return rc;
}

enum code ca_record_next(const struct ca *ca, struct span identity,
    uint64_t after, struct ca_record *out, struct err *e)
{
	uint8_t hash[SHA256_LEN];
	struct record_row row = {0};
	enum code rc;

	if (identity.len == 0)
		return next_issued(ca, after, out, e);
	sha256_of(hash, identity);
	while (after != UINT64_MAX) {
		rc = index_next(ca, CA_T_IDENTITY, hash, after + 1, &row, e);
		if (rc != E_OK)
			return rc;
		after = row.record.index;
		if (span_eq(row.identity, identity)) {
			*out = row.record;
			return E_OK;
		}
	}
	return E_NOTFOUND;
}

enum code ca_record_holders(
    const struct ca *ca, uint64_t index, struct span *out, struct err *e)
{
	struct record_row row = {0};
	enum code rc = record_row_get(ca, index, &row, e);

	*out = row.pod;
	return rc;
}

enum code ca_record_next_of_pod(const struct ca *ca, struct span uid,
    uint64_t after, struct ca_record *out, struct err *e)
{
	uint8_t hash[SHA256_LEN];
	struct record_row row = {0};

	sha256_of(hash, uid);
	while (after != UINT64_MAX) {
		enum code rc =
		    index_next(ca, CA_T_POD, hash, after + 1, &row, e);

		if (rc != E_OK)
			return rc;
		after = row.record.index;
		if (span_eq(holders_read(row.pod).pod, uid)) {
			*out = row.record;
			return E_OK;
		}
	}
	return E_NOTFOUND;
}
