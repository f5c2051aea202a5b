#include "datadir/recovery_key.h"

#include <stdio.h>
#include <string.h>

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <sodium.h>

#include "base/text.h"
#include "ca/apply/custody.h"
#include "datadir/datadir.h"
#include "signer/signer.h"

#define LABEL "recovery key"
#define CONTEXT "quorate recovery key v1"
#define NUMBER_LEN 512 /* of the longest root key, RSA-4096 */

bool recovery_key_derive(struct recovery_key *out, const EVP_PKEY *root)
{
	const char *name = EVP_PKEY_is_a(root, "RSA")
			       ? OSSL_PKEY_PARAM_RSA_D
			       : OSSL_PKEY_PARAM_PRIV_KEY;
	uint8_t bytes[NUMBER_LEN];
	BIGNUM *number = NULL;
	/* A key in an HSM has no provider (pki/far_key.h). */
	bool ok =
	    EVP_PKEY_get0_provider(root) != NULL &&
	    EVP_PKEY_get_bn_param(root, name, &number) == 1 &&
	    !BN_is_zero(number) &&
	    BN_bn2binpad(number, bytes, NUMBER_LEN) == NUMBER_LEN &&
	    crypto_generichash(out->secret, CA_BOX_KEY_LEN, bytes, NUMBER_LEN,
		(const uint8_t *)CONTEXT, strlen(CONTEXT)) == 0 &&
	    crypto_scalarmult_base(out->public, out->secret) == 0;

	sodium_memzero(bytes, sizeof(bytes));
	BN_clear_free(number);
	ERR_clear_error();
	return ok;
}

void recovery_key_name(char out[RECOVERY_NAME_SIZE], const uint8_t *id)
{
	char hex[2 * CA_RECOVERY_ID_LEN + 1];

	hex_encode(hex, id, CA_RECOVERY_ID_LEN);
	(void)snprintf(out, RECOVERY_NAME_SIZE, "recovery-%s.key", hex);
}

enum code recovery_key_create(struct recovery_key *out, const char *dir,
    struct span passphrase, struct err *e)
{
	char name[RECOVERY_NAME_SIZE];
	struct buf file = {0};
	enum code rc;

	if (passphrase.len < DATADIR_PASSPHRASE_MIN)
		return err_set(e, E_INVAL,
		    "the passphrase must have at least %d characters",
		    DATADIR_PASSPHRASE_MIN);
	crypto_box_keypair(out->public, out->secret);
	recovery_key_name(name, out->public);
	rc = pki_seal(
	    &file, LABEL, span_of(out, sizeof(*out)), passphrase, false, e);
	if (rc == E_OK)
		rc = datadir_put(dir, name, buf_span(&file), 0600, e);
	buf_free(&file);
	return rc;
}

enum code recovery_key_unseal(struct recovery_key *out, struct span file,
    struct span passphrase, struct err *e)
{
	struct buf key = {0};
	enum code rc = pki_unseal(&key, LABEL, file, passphrase, e);

	if (rc == E_OK && key.len != sizeof(*out))
		rc = err_set(e, E_DENIED, "it is not a recovery key");
	else if (rc == E_OK)
		memcpy(out, key.p, key.len);
	pki_wipe(&key);
	return rc;
}

/* Every holder logs a copy, and a compromised one may have logged anything. */
enum code recovery_key_rewrap(uint8_t sealed[CA_SEALED_LEN],
    const struct recovery_key *k, const json_t *copies,
    const struct ca_issuer *is, const struct ca_custody *c,
    const struct ca_node *n, struct err *e)
{
	uint8_t copy[CA_SEALED_LEN],
	    secret[CA_SEALED_LEN - crypto_box_SEALBYTES];
	enum code rc =
	    err_set(e, E_DENIED, "the recovery key opens none of its copies");

	for (size_t i = 0; rc != E_OK && i < json_array_size(copies); i++)
		if (json_need_hex(json_array_get(copies, i), "sealed", copy,
			sizeof(copy), NULL) == E_OK &&
		    crypto_box_seal_open(
			secret, copy, sizeof(copy), k->public, k->secret) == 0)
			rc = signer_seal_secret(sealed, secret, is, c, n, e);
	sodium_memzero(secret, sizeof(secret));
	return rc;
}
