/* issuer_keys.c -- keys of a node's signer for the issuers to come: what a
 * joiner hands in, and a member says when it is asked. */
#include "json/json.h"

#include <string.h>

#include "ca/apply/custody.h"

json_t *json_issuer_keys(const struct ca_issuer_keys *k)
{
	json_t *list = json_array();

	for (size_t i = 0; i < k->n; i++) {
		json_t *o = json_object();

		json_set(o, "spki", json_base64(ca_issuer_spki(k, i)));
		json_set(o, "proof",
		    json_base64(
			span_of(k->keys[i].proof, k->keys[i].proof_len)));
		json_array_append_new(list, o);
	}
	return list;
}

json_t *json_recovery_copies(
    const struct ca_view *v, const struct ca_issuer *is)
{
	const struct ca_custody *c = ca_custody_of(v, is);
	json_t *list = json_array();

	for (size_t i = 0; i < v->shares_n; i++) {
		const struct ca_share *s = &v->shares[i];
		bool named = s->to == ca_custody_recovery(c);
		uint8_t to[8];

		if (!ca_share_is_recovery(s->to) ||
		    memcmp(s->issuer, is->key_id, CA_KEY_ID_LEN) != 0)
			continue;
		put_u64be(to, s->to);
		json_array_insert_new(list, named ? 0 : json_array_size(list),
		    json_pack("{s:o, s:b, s:o}", "key",
			json_hex(
			    to + 8 - CA_RECOVERY_ID_LEN, CA_RECOVERY_ID_LEN),
			"current", named && ca_custody_is_current(v, c),
			"sealed", json_hex(s->sealed, CA_SEALED_LEN)));
	}
	return list;
}

static enum code take_one(const json_t *o, struct ca_issuer_keys *out,
    struct buf *spki, struct buf *proof, struct err *e)
{
	enum code rc = json_base64_take(o, "spki", spki, e);

	if (rc == E_OK)
		rc = json_base64_take(o, "proof", proof, e);
	if (rc != E_OK)
		return rc;
	if (ca_key_kind(buf_span(spki)) == 0 ||
	    proof->len > sizeof(out->keys[0].proof))
		return err_set(
		    e, E_INVAL, "it is not a key of a supported type");
	memcpy(out->keys[out->n].spki, spki->p, spki->len);
	out->keys[out->n].spki_len = spki->len;
	if (proof->len > 0)
		memcpy(out->keys[out->n].proof, proof->p, proof->len);
	out->keys[out->n++].proof_len = proof->len;
	return E_OK;
}

enum code json_issuer_keys_take(
    const json_t *list, struct ca_issuer_keys *out, struct err *e)
{
	enum code rc = E_OK;

	*out = (struct ca_issuer_keys){0};
	if (!json_is_array(list) || json_array_size(list) > CA_ISSUERS_AHEAD)
		return err_set(e, E_INVAL,
		    "issuers is not a list of at most %d", CA_ISSUERS_AHEAD);
	for (size_t i = 0; rc == E_OK && i < json_array_size(list); i++) {
		struct buf spki = {0}, proof = {0};

		rc = take_one(json_array_get(list, i), out, &spki, &proof, e);
		buf_free(&spki);
		buf_free(&proof);
	}
	return rc == E_OK ? rc : err_wrap(e, rc, "issuers");
}
