/* proof.c -- that an entry is in the log, on its way to who ordered it. */
#include "base/text.h"
#include "json/json.h"

json_t *json_path(const struct tlog_proof *p)
{
	json_t *path = json_array();

	for (size_t i = 0; i < p->n; i++)
		json_array_append_new(path, json_hex(p->hash[i], SHA256_LEN));
	return path;
}

enum code json_path_take(
    const json_t *list, struct tlog_proof *out, struct err *e)
{
	enum code rc = E_OK;

	out->n = json_array_size(list);
	if (out->n > TLOG_PROOF_MAX)
		return err_set(e, E_INVAL, "a proof of %zu hashes", out->n);
	for (size_t i = 0; rc == E_OK && i < out->n; i++) {
		const char *hash = json_string_value(json_array_get(list, i));

		rc = hex_decode(
		    out->hash[i], SHA256_LEN, hash == NULL ? "" : hash, e);
	}
	return rc;
}

json_t *json_proof(const struct ca_proof *p)
{
	json_t *o = json_object();

	json_set(o, "row", json_base64(p->row));
	json_set(o, "path", json_path(&p->path));
	json_set(o, "signed", json_signed_head(&p->head));
	json_set(o, "cosignatures", json_span(p->cosignatures));
	return o;
}

enum code json_proof_take(
    const json_t *o, struct ca_proof *out, struct buf *row, struct err *e)
{
	const json_t *lines = json_object_get(o, "cosignatures");
	size_t more = json_string_length(lines);
	enum code rc = json_base64_take(o, "row", row, e);

	if (!buf_add(row, json_string_value(lines), more))
		return err_nomem(e);
	out->row = span_of(row->p, row->len - more);
	out->cosignatures =
	    more == 0 ? SPAN_EMPTY : span_of(row->p + out->row.len, more);
	if (rc == E_OK)
		rc = json_path_take(json_object_get(o, "path"), &out->path, e);
	return rc == E_OK ? json_signed_head_take(
				json_object_get(o, "signed"), &out->head, e)
			  : rc;
}
