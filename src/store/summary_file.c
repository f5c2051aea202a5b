/* summary_file.c -- Encodes and decodes the summary and its deltas. */
#include "store/summary_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "store/pages.h"

#define MAGIC "quorate state summary 1\n"
#define CRC_LEN 4

void summary_encode_range(struct buf *out, const struct range *r)
{
	buf_add_u8(out, r->key_len);
	buf_add_span(out, range_key(r));
	buf_add_u64be(out, r->sum);
	buf_add_u64be(out, r->bytes);
}

void summary_encode(struct buf *out, const uint8_t fingerprint[SHA256_LEN],
    const struct range_list *l)
{
	buf_add_str(out, MAGIC);
	buf_add_span(out, span_of(fingerprint, SHA256_LEN));
	for (size_t i = 0; i < l->n;) {
		struct range r = range_list_join(l, &i);

		summary_encode_range(out, &r);
	}
	buf_add_u32be(out, crc32c(0, out->p, out->len));
}

static bool read_range(struct reader *in, struct range *r)
{
	*r = (struct range){.key_len = read_u8(in)};
	if (r->key_len > RANGE_KEY_MAX)
		return false;
	read_bytes(in, r->key, r->key_len);
	r->sum = read_u64be(in);
	r->bytes = read_u64be(in);
	return !in->bad;
}

static bool decode_range(struct reader *in, struct range_list *l)
{
	struct range r;

	if (!read_range(in, &r))
		return false;
	if (l->n == 0 ? r.key_len != 0
		      : pages_key_order(
			    range_key(&l->v[l->n - 1]), range_key(&r)) >= 0)
		return false;
	return range_list_add(l, &r);
}

bool summary_decode(
    struct span file, uint8_t fingerprint[SHA256_LEN], struct range_list *out)
{
	struct reader in;
	bool ok;

	*out = (struct range_list){0};
	if (file.len < CRC_LEN || get_u32be(file.p + file.len - CRC_LEN) !=
				      crc32c(0, file.p, file.len - CRC_LEN))
		return false;
	reader_init(&in, span_of(file.p, file.len - CRC_LEN));
	ok = span_eq_str(read_span(&in, strlen(MAGIC)), MAGIC);
	read_bytes(&in, fingerprint, SHA256_LEN);
	while (ok && (in.left > 0 || out->n == 0))
		ok = decode_range(&in, out);
	if (!ok) {
		free(out->v);
		*out = (struct range_list){0};
	}
	return ok;
}

bool summary_add_deltas(struct range_list *l, struct span row)
{
	struct range delta, *to;
	struct reader in;

	reader_init(&in, row);
	for (size_t n = 0; in.left > 0; n++) {
		if (n == DELTAS_PER_ROW || !read_range(&in, &delta))
			return false;
		to = &l->v[range_list_find(l, range_key(&delta))];
		to->sum += delta.sum;
		to->bytes += delta.bytes;
	}
	return true;
}
