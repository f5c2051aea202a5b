#include "signer/key_copy.h"

#include <string.h>

#include <sodium.h>

#include "base/clock.h"

#define MAGIC "QKEYCPY1"
#define MAGIC_LEN (sizeof(MAGIC) - 1)
#define OWNER_AT (MAGIC_LEN + 1)
#define ID_AT (OWNER_AT + HSM_OWNER_LEN)
#define NONCE_AT (ID_AT + SEAL_KEY_ID_LEN)
#define BOX_AT (NONCE_AT + crypto_aead_xchacha20poly1305_ietf_NPUBBYTES)

_Static_assert(
    KEY_COPY_HEAD_LEN ==
	BOX_AT + KEY_COPY_SEED_LEN + crypto_aead_xchacha20poly1305_ietf_ABYTES,
    "the head ends with the tag");

void seal_key_id(
    uint8_t out[SEAL_KEY_ID_LEN], const uint8_t key[SIGNER_SEAL_LEN])
{
	static const char what[] = "quorate seal key id";
	uint8_t mac[crypto_auth_hmacsha256_BYTES];

	crypto_auth_hmacsha256(
	    mac, (const uint8_t *)what, sizeof(what) - 1, key);
	memcpy(out, mac, SEAL_KEY_ID_LEN);
}

void key_copy_begin(uint8_t out[KEY_COPY_HEAD_LEN],
    const uint8_t seed[KEY_COPY_SEED_LEN], bool in_hsm,
    const uint8_t hsm_owner[HSM_OWNER_LEN],
    const uint8_t seal_key[SIGNER_SEAL_LEN])
{
	memcpy(out, MAGIC, MAGIC_LEN);
	out[MAGIC_LEN] = in_hsm;
	memcpy(out + OWNER_AT, hsm_owner, HSM_OWNER_LEN);
	seal_key_id(out + ID_AT, seal_key);
	random_bytes(out + NONCE_AT, BOX_AT - NONCE_AT);
	crypto_aead_xchacha20poly1305_ietf_encrypt(out + BOX_AT, NULL, seed,
	    KEY_COPY_SEED_LEN, out, NONCE_AT, NULL, out + NONCE_AT, seal_key);
}

bool key_copy_add_file(struct buf *copy, struct span file)
{
	return buf_add_u16be(copy, (uint16_t)file.len) &&
	       buf_add_span(copy, file);
}

bool key_copy_next_file(struct span *files, struct span *file)
{
	struct reader r;

	reader_init(&r, *files);
	*file = read_span(&r, read_u16be(&r));
	if (r.bad || file->len == 0 || file->len > KEY_COPY_FILE_MAX)
		return false;
	*files = span_of(r.p, r.left);
	return true;
}

static struct span files_of(struct span copy)
{
	return span_of(
	    copy.p + KEY_COPY_HEAD_LEN, copy.len - KEY_COPY_HEAD_LEN);
}

enum code key_copy_read(struct key_source *out, struct span copy, struct err *e)
{
	struct span rest, file;

	if (copy.len < KEY_COPY_HEAD_LEN ||
	    memcmp(copy.p, MAGIC, MAGIC_LEN) != 0 || copy.p[MAGIC_LEN] > 1)
		return err_set(
		    e, E_CORRUPT, "it is not a copy of a node's keys");
	rest = files_of(copy);
	for (size_t n = 0; n < KEY_COPY_FILES_MAX; n++)
		if (!key_copy_next_file(&rest, &file))
			break;
	if (rest.len > 0)
		return err_set(e, E_CORRUPT,
		    "the list of RSA keys in the key copy is damaged");
	*out = (struct key_source){.in_hsm = copy.p[MAGIC_LEN] == 1};
	memcpy(out->hsm_owner, copy.p + OWNER_AT, HSM_OWNER_LEN);
	memcpy(out->seal_key_id, copy.p + ID_AT, SEAL_KEY_ID_LEN);
	return E_OK;
}

/* The files never change, and are encrypted under the issuer seed. */
void key_copy_keep_files(struct buf *copy, struct span earlier)
{
	struct span rest = files_of(earlier), file;

	while (key_copy_next_file(&rest, &file)) {
		struct span own = files_of(buf_span(copy)), one;
		bool has = false;
		size_t n = 0;

		for (; key_copy_next_file(&own, &one); n++)
			has |= span_eq(one, file);
		if (!has && n < KEY_COPY_FILES_MAX)
			(void)key_copy_add_file(copy, file);
	}
}

enum code key_copy_open(uint8_t seed[KEY_COPY_SEED_LEN], struct span *files,
    struct span copy, const uint8_t seal_key[SIGNER_SEAL_LEN], struct err *e)
{
	struct key_source source;
	enum code rc = key_copy_read(&source, copy, e);

	if (rc != E_OK)
		return rc;
	if (crypto_aead_xchacha20poly1305_ietf_decrypt(seed, NULL, NULL,
		copy.p + BOX_AT, KEY_COPY_HEAD_LEN - BOX_AT, copy.p, NONCE_AT,
		copy.p + NONCE_AT, seal_key) != 0)
		return err_set(e, E_DENIED,
		    "this node's seal key does not open the copy of the lost "
		    "node's keys");
	*files = files_of(copy);
	return E_OK;
}
