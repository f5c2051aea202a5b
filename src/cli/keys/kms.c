#include "cli/keys/kms.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/keys/kms_file.h"
#include "cli/keys/kms_program.h"
#include "cli/keys/pin_guard.h"
#include "cli/keys/yubikey.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "pki/far_key.h"

#define P384_DIGEST_LEN 48
#define DIGEST_INFO_LEN 51 /* with a SHA-256 (RFC 8017 §9.2) */
/* After a failure the program is left alone for so long.  Otherwise a command
 * would hang once for each node. */
#define REST_MS 10000
#define MANY_SIGNATURES 100

/* far_key.c lets one thread sign at a time. */
struct kms_key {
	char uri[KMS_URI_MAX];
	struct buf spki, file;
	EVP_PKEY *public;
	struct yubikey *card; /* or NULL */
	uint64_t rest_until_ms, signatures;
};

static void key_free(void *ctx)
{
	struct kms_key *k = ctx;

	buf_free(&k->spki);
	buf_free(&k->file);
	EVP_PKEY_free(k->public);
	free(k);
}

static enum code name_call(
    const struct kms_key *k, const char *verb, enum code rc, struct err *e)
{
	return rc == E_OK ? rc
			  : err_wrap(e, rc, "%s %s %s", kms_program(k->uri),
				verb, k->uri);
}

/* ---- Signing ---- */

static bool is_rsa(const struct kms_key *k)
{
	return EVP_PKEY_get_base_id(k->public) == EVP_PKEY_RSA;
}

/* The program chooses the hash by the key alone. */
static size_t digest_len(const struct kms_key *k)
{
	return EVP_PKEY_get_bits(k->public) == 384 ? P384_DIGEST_LEN
						   : SHA256_LEN;
}

static bool verifies(
    const struct kms_key *k, struct span digest, struct span sig)
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(k->public, NULL);
	bool good =
	    ctx != NULL && EVP_PKEY_verify_init(ctx) == 1 &&
	    (!is_rsa(k) ||
		EVP_PKEY_CTX_set_signature_md(ctx, EVP_sha256()) == 1) &&
	    EVP_PKEY_verify(ctx, sig.p, sig.len, digest.p, digest.len) == 1;

	EVP_PKEY_CTX_free(ctx);
	return good;
}

/* Only the program knows what an external: URI means, and where its PIN is. */
static enum code run_with_own_pin(const struct kms_key *k,
    const struct kms_call *c, struct buf *out, struct err *e)
{
	struct pin pin = {.proven = k->signatures > 0};
	enum code rc;

	pin_record_device(&pin.route, span_str(k->uri));
	if ((rc = pin_guard_begin(&pin, e)) != E_OK)
		return rc;
	rc = kms_program_run(c, out, e);
	pin_guard_end(&pin, rc == E_OK ? PIN_ACCEPTED : PIN_UNCLEAR,
	    "the program did not sign");
	return rc;
}

static enum code sign_once(const struct kms_key *k, const struct kms_call *c,
    struct buf *out, struct err *e)
{
	return k->card != NULL
		   ? yubikey_sign(k->card, k->uri, c->operand, out, e)
		   : kms_program_run(c, out, e);
}

/* A KMS may throttle one of many signatures, and a card may miss a touch.  A
 * signature is not repeated if a wrong PIN could be the unnoticed cause: a
 * first one, or one whose PIN only the program knows. */
static enum code run_sign(
    const struct kms_key *k, const char *hex, struct buf *out, struct err *e)
{
	const struct kms_call c = {
	    .verb = "sign", .uri = k->uri, .operand = hex};
	enum code rc;

	if (k->card == NULL && kms_uri_names_pin(k->uri))
		return run_with_own_pin(k, &c, out, e);
	rc = sign_once(k, &c, out, e);
	if (rc != E_UNAVAILABLE || k->signatures == 0)
		return rc;
	(void)fputs("The KMS did not sign; trying once more.\n", stderr);
	wait_pause(1000);
	buf_clear(out);
	return sign_once(k, &c, out, e);
}

static enum code ask_signature(const struct kms_key *k, const uint8_t *digest,
    struct buf *sig, struct err *e)
{
	char hex[2 * P384_DIGEST_LEN + 1];
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc;

	hex_encode(hex, digest, digest_len(k));
	rc = run_sign(k, hex, &text, e);
	if (rc == E_OK &&
	    (base64_decode(sig, buf_span(&text), BASE64_STD, NULL) != E_OK ||
		sig->len == 0))
		rc = err_set(e, E_INVAL,
		    "expected a signature in base64; see "
		    "docs/how-to/hsm-and-kms.md");
	if (rc == E_OK &&
	    !verifies(k, span_of(digest, digest_len(k)), buf_span(sig)))
		rc = err_set(e, E_CONFLICT,
		    "the signature does not match the pinned public key; check "
		    "that the URI names one key version, which signs with %s",
		    is_rsa(k) ? "PKCS #1 v1.5 and SHA-256" : "ECDSA, in DER");
	return name_call(k, "sign", rc, e);
}

static size_t sign(void *ctx, struct span input, uint8_t *out, size_t room)
{
	struct kms_key *k = ctx;
	CLEANUP(buf_free) struct buf sig = {0};
	struct err e = {0};
	size_t n = 0;

	if (input.len != (is_rsa(k) ? DIGEST_INFO_LEN : digest_len(k)) ||
	    clock_mono_ms() < k->rest_until_ms)
		return 0;
	if (ask_signature(k, input.p + input.len - digest_len(k), &sig, &e) !=
	    E_OK) {
		output_error(stderr, e.text);
		k->rest_until_ms = clock_mono_ms() + REST_MS;
	} else if (sig.p != NULL && sig.len <= room) {
		n = sig.len;
		memcpy(out, sig.p, n);
		if (++k->signatures % MANY_SIGNATURES == 0)
			(void)fprintf(stderr,
			    "The KMS has made %llu signatures so far.\n",
			    (unsigned long long)k->signatures);
	}
	return n;
}

/* ---- Opening ---- */

static enum code ask_key(struct kms_key *k, struct buf *spki, struct err *e)
{
	const struct kms_call c = {.verb = "key", .uri = k->uri};
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = strncmp(k->uri, KMS_YUBIKEY, strlen(KMS_YUBIKEY)) == 0
			   ? yubikey_open(k->uri, &k->card, &text, e)
			   : kms_program_run(&c, &text, e);

	if (rc == E_OK)
		rc = kms_public_key_read(buf_span(&text), spki, e);
	return name_call(k, "key", rc, e);
}

/* After E_OK, *out owns k. */
static enum code wrap(struct kms_key *k, EVP_PKEY **out, struct err *e)
{
	return far_key_of_spki(out, buf_span(&k->spki),
	    (struct far_signer){.sign = sign, .close = key_free, .ctx = k}, e);
}

/* Asking for the key also lets the user log in before a node is waiting. */
enum code kms_open(struct span file, EVP_PKEY **out, struct err *e)
{
	struct kms_key *k = calloc(1, sizeof(*k));
	CLEANUP(buf_free) struct buf now = {0};
	enum code rc;

	if (k == NULL)
		return err_nomem(e);
	rc = kms_file_read(file, k->uri, &k->spki, e);
	if (rc == E_OK)
		rc = ask_key(k, &now, e);
	if (rc == E_OK && !span_eq(buf_span(&now), buf_span(&k->spki)))
		rc = err_set(e, E_CONFLICT,
		    "%s is no longer the pinned key; check the account, or "
		    "name the original key and version in the key file's "
		    "first line",
		    k->uri);
	if (rc == E_OK)
		rc = pki_key_from_spki(buf_span(&k->spki), &k->public, e);
	if (rc != E_OK || (rc = wrap(k, out, e)) != E_OK)
		key_free(k);
	return rc;
}

enum code kms_take(
    const char *uri, struct operator_token_key *out, struct err *e)
{
	/* No message is known to have this digest. */
	static const uint8_t trial[P384_DIGEST_LEN] = "quorate trial signature";
	struct kms_key *k = calloc(1, sizeof(*k));
	CLEANUP(buf_free) struct buf sig = {0};
	enum code rc;

	if (k == NULL)
		return err_nomem(e);
	rc = kms_uri_read(span_str(uri), k->uri, e);
	if (rc == E_OK)
		rc = ask_key(k, &k->spki, e);
	if (rc == E_OK)
		rc = pki_key_from_spki(buf_span(&k->spki), &k->public, e);
	if (rc == E_OK)
		rc = ask_signature(k, trial, &sig, e);
	ERR_clear_error();
	if (rc == E_OK)
		rc = kms_file_write(&k->file, k->uri, buf_span(&k->spki), e);
	if (rc == E_OK && (rc = wrap(k, &out->key, e)) == E_OK)
		out->uri = (const char *)k->file.p;
	else
		key_free(k);
	return rc;
}
