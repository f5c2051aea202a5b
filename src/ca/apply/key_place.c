/* key_place.c -- One row of the state lists each declared key once: the SHA-256
 * of its SubjectPublicKeyInfo, and a byte for its place. */
#include "ca/apply/key_place.h"

#include <string.h>

#include "ca/internal.h"

#define ITEM_LEN (SHA256_LEN + 1)

/* The offset of that key's place; 0: it has none. */
static size_t find(struct span row, const uint8_t sum[SHA256_LEN])
{
	for (size_t at = 0; at + ITEM_LEN <= row.len; at += ITEM_LEN)
		if (memcmp(row.p + at, sum, SHA256_LEN) == 0)
			return at + SHA256_LEN;
	return 0;
}

enum key_place ca_key_place_declared(const struct ca_view *v, struct span spki)
{
	uint8_t sum[SHA256_LEN];
	size_t at;

	sha256_of(sum, spki);
	at = find(v->key_places, sum);
	return at == 0 ? PLACE_UNKNOWN : (enum key_place)v->key_places.p[at];
}

enum code key_place_put(
    struct ca *ca, struct span spki, enum key_place place, struct err *e)
{
	uint8_t item[ITEM_LEN] = {[SHA256_LEN] = (uint8_t)place};
	struct buf row = {0};
	struct span had;
	enum code rc;
	size_t at;

	if (place == PLACE_UNKNOWN)
		return E_OK;
	rc = state_get(ca, CA_T_META, span_str(META_KEY_PLACES), &had, e);
	if (rc == E_OK)
		buf_add_span(&row, had);
	else if (rc != E_NOTFOUND)
		return rc;
	sha256_of(item, spki);
	at = find(buf_span(&row), item);
	if (at == 0)
		buf_add(&row, item, sizeof(item));
	else
		row.p[at] = (uint8_t)place;
	if ((rc = buf_check(&row, e)) == E_OK)
		rc = put_meta(ca, META_KEY_PLACES, buf_span(&row), e);
	view_changed(ca);
	buf_free(&row);
	return rc;
}

enum code key_place_put_next(
    struct ca *ca, const struct ca_bundle *b, struct err *e)
{
	struct ca_cert_facts f;
	struct err why = {0};

	if (b->of != CA_BUNDLE_NEXT || b->certs_n == 0 ||
	    !ca->crypto.root(ca->crypto.ctx, b->certs[0], &f, &why))
		return E_OK;
	return key_place_put(ca, f.spki, b->place, e);
}
