/* input.c -- Reads the files that options name. */
#include "cli/term/input.h"

#include <string.h>

#include <openssl/core_names.h>

#include "base/text.h"
#include "base/text_file.h"
#include "cli/term/output.h"
#include "pki/pki.h"

enum code input_items(const struct cli_args *a, const char *path,
    enum certfile_kind kind, unsigned also, struct certfile *f, struct err *e)
{
	char text[CERTFILE_TEXT_MAX];
	enum code rc = certfile_read(f, path, CERTFILE_SMALL, e);

	if (rc == E_OK)
		rc = certfile_need(f, kind, e);
	if (rc == E_OK && certfile_unused(f, kind | also, text)) {
		fputs("Warning: not used: ", a->err);
		output_text(a->err, text);
		fputs(".\n", a->err);
	}
	return rc;
}

enum code input_roots(
    const struct cli_args *a, const char *path, struct buf *pem, struct err *e)
{
	CLEANUP(certfile_free) struct certfile f = {0};
	enum code rc = input_items(a, path, CERTFILE_CERT, 0, &f, e);

	return rc == E_OK ? certfile_pem(pem, &f, CERTFILE_CERT, e) : rc;
}

/* OpenSSL writes a key in the form in which it was read, unless told. */
static enum code encode_p256(struct buf *spki, EVP_PKEY *key, struct err *e)
{
	buf_clear(spki);
	if (EVP_PKEY_set_utf8_string_param(key, OSSL_PKEY_PARAM_EC_ENCODING,
		OSSL_PKEY_EC_ENCODING_GROUP) == 1 &&
	    EVP_PKEY_set_utf8_string_param(key,
		OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT,
		OSSL_PKEY_EC_POINT_CONVERSION_FORMAT_UNCOMPRESSED) == 1 &&
	    pki_key_spki(spki, key, NULL) == E_OK &&
	    ca_key_kind(buf_span(spki)) == CA_KEY_P256)
		return E_OK;
	return err_set(
	    e, E_INVAL, "it is not a P-256 key, which an operator needs");
}

enum code input_public_key(const struct cli_args *a, const char *option,
    const char *file, struct buf *spki, struct err *e)
{
	struct certfile f = {0};
	EVP_PKEY *key = NULL;
	struct span der = {0};
	enum code rc = input_items(a, file, CERTFILE_PUBLIC_KEY, 0, &f, e);

	if (rc == E_OK)
		rc = certfile_one(&f, CERTFILE_PUBLIC_KEY, &der, e);
	if (rc == E_OK)
		rc = pki_key_from_spki(der, &key, e);
	if (rc == E_OK)
		rc = encode_p256(spki, key, e);
	if (rc == E_OK && !span_eq(der, buf_span(spki)))
		(void)fprintf(a->err,
		    "Warning: the key in %s was re-encoded. Before making "
		    "operator.pem, its owner must convert operator.key too: "
		    "openssl ec -conv_form uncompressed -param_enc "
		    "named_curve\n",
		    file);
	EVP_PKEY_free(key);
	certfile_free(&f);
	return rc == E_OK ? rc
			  : err_wrap(e, rc,
				"%s %s (create it with openssl pkey -pubout)",
				option, file);
}

enum code input_leaf(const char *path, struct buf *der, struct err *e)
{
	CLEANUP(certfile_free) struct certfile f = {0};
	struct span leaf = SPAN_EMPTY;
	enum code rc = certfile_read(&f, path, CERTFILE_SMALL, e);

	if (rc == E_OK)
		rc = certfile_leaf(&f, &leaf, e);
	if (rc == E_OK && !buf_add_span(der, leaf))
		rc = err_nomem(e);
	return rc;
}

static void trim(struct buf *b)
{
	struct span s = text_trim(buf_span(b));

	if (s.len > 0)
		memmove(b->p, s.p, s.len);
	b->len = s.len;
}

static bool has_dot(const struct buf *b)
{
	return b->len > 0 && memchr(b->p, '.', b->len) != NULL;
}

enum code input_token(
    const char *path, size_t max, struct buf *out, struct err *e)
{
	struct buf inner = {0};
	enum code rc = text_file_read(path, max, out, e);

	trim(out);
	if (rc == E_OK && !has_dot(out) &&
	    base64_decode(&inner, buf_span(out), BASE64_STD, NULL) == E_OK) {
		trim(&inner);
		if (has_dot(&inner) && text_is_word(buf_span(&inner))) {
			pki_wipe(out);
			*out = inner;
			return E_OK;
		}
	}
	pki_wipe(&inner);
	return rc;
}

enum code input_lines(
    const char *path, size_t max, struct buf *out, struct err *e)
{
	enum code rc = text_file_read(path, max, out, e);

	trim(out);
	if (rc == E_OK && out->len > 0 && !buf_add_u8(out, '\n'))
		rc = err_nomem(e);
	return rc;
}
