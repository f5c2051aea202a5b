#include "cli/keys/token_keys.h"

#include <string.h>
#include <unistd.h>

#include "base/platform.h"
#include "cli/cli.h"
#include "cli/keys/pkcs11.h"
#include "pki/far_key.h"

struct keys {
	char uri[FAR_URI_MAX];
	EVP_PKEY *of[UINT8_MAX + 1]; /* by number; NULL: not opened yet */
};

static enum code tell_point(EVP_PKEY *key, struct far_answer *a, struct err *e)
{
	struct buf spki = {0};
	enum code rc = pki_key_spki(&spki, key, e);

	if (rc == E_OK) { /* an SPKI ends in its point */
		a->len = FAR_POINT_LEN;
		memcpy(a->data, spki.p + spki.len - a->len, a->len);
	}
	buf_free(&spki);
	return rc;
}

static enum code sign(EVP_PKEY *key, const struct far_question *q,
    struct far_answer *a, struct err *e)
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(key, NULL);
	size_t len = sizeof(a->data);
	bool good = EVP_PKEY_sign_init(ctx) == 1 &&
		    EVP_PKEY_sign(
			ctx, a->data, &len, q->digest, sizeof(q->digest)) == 1;

	EVP_PKEY_CTX_free(ctx);
	if (!good)
		return err_set(e, E_UNAVAILABLE, "the HSM failed to sign");
	a->len = (uint32_t)len;
	return E_OK;
}

static void answer(
    struct keys *k, const struct far_question *q, struct far_answer *a)
{
	EVP_PKEY **key = &k->of[q->number];
	struct err e = {0};
	enum code rc = E_OK;

	*a = (struct far_answer){0};
	if (q->shared) {
		EVP_PKEY_free(*key);
		rc = pkcs11_shared(
		    k->uri, span_of(q->id, sizeof(q->id)), q->make, key, &e);
	} else if (*key == NULL) {
		rc = pkcs11_numbered(k->uri, q->number, key, &e);
	}
	if (rc == E_OK)
		rc = q->sign ? sign(*key, q, a, &e) : tell_point(*key, a, &e);
	if (rc != E_OK)
		snprintf(a->why, sizeof(a->why), "%.199s", e.text);
}

int token_keys_serve(void)
{
	static struct keys k;
	struct far_question q;
	struct far_answer a;

	/* The node process runs as the same user. */
	if (platform_hide_memory() != 0 ||
	    read(FAR_KEYS_FD, k.uri, sizeof(k.uri) - 1) <= 0)
		return EXIT_USAGE;
	while (read(FAR_KEYS_FD, &q, sizeof(q)) == sizeof(q)) {
		answer(&k, &q, &a);
		if (write(FAR_KEYS_FD, &a, sizeof(a)) != sizeof(a))
			break;
	}
	return EXIT_DONE;
}
