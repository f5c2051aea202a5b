#include "cli/keys/ca_key.h"

#include "base/fs.h"
#include "ca/apply/upgrade.h"
#include "ca/model/words.h"
#include "cli/keys/passphrase.h"
#include "cli/keys/key_uri.h"
#include "datadir/datadir.h"
#include "pki/root.h"

/* *kind stays 0 without --key. */
static enum code take_kind(
    const struct root_spec *spec, uint32_t level, uint32_t *kind, struct err *e)
{
	const char *word = spec->key;
	char what[40];

	if (word == NULL)
		return E_OK;
	*kind = words_bit(key_words, span_str(word)) & CA_ROOT_KINDS_NEW;
	if (*kind == 0)
		return cli_usage(e,
		    "%s \"%s\" is not a type of root key; write p256, "
		    "p384, rsa3072 or rsa4096",
		    spec->terms->key, word);
	snprintf(what, sizeof(what), "%s %s", spec->terms->key, word);
	return ca_level_check(level, ca_root_level(*kind), what, e);
}

enum code ca_key_read_file(const struct cli_args *a, const char *path,
    EVP_PKEY **out, struct buf *certs, struct err *e)
{
	CLEANUP(pki_wipe) struct buf file = {0}, typed = {0};
	struct span password;
	enum code rc = fs_read(path, PKI_KEY_FILE_MAX, &file, e);

	if (rc == E_OK)
		rc = pki_key_file_read(
		    path, buf_span(&file), NULL, out, certs, e);
	if (rc == E_UNAUTH && (rc = key_password_get(a, &typed, e)) == E_OK) {
		password = buf_span(&typed);
		rc = pki_key_file_read(
		    path, buf_span(&file), &password, out, certs, e);
	}
	return rc;
}

static enum code adopt(const struct root_spec *spec, const char *from,
    struct operator_token_key *out, struct buf *certs_pem, struct err *e)
{
	CLEANUP(buf_free) struct buf unwanted = {0};

	if (spec->key_uri != NULL)
		return cli_usage(e,
		    "--ca-key and --root-key cannot be combined; for an "
		    "existing key in an HSM or KMS, give its URI to --ca-key");
	if (key_uri_is(span_str(from)))
		return key_uri_take_root("--ca-key", from, 0, out, e);
	return ca_key_read_file(spec->a, from, &out->key,
	    certs_pem != NULL ? certs_pem : &unwanted, e);
}

static enum code kind_check(
    const struct root_spec *spec, EVP_PKEY *key, uint32_t wanted, struct err *e)
{
	char is[WORDS_MAX], asked[WORDS_MAX];
	uint32_t kind = pki_key_kind(key);

	if (wanted == 0 || kind == wanted)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the existing key is of type %s, not %s; leave out %s, or name "
	    "another key",
	    words_text(key_words, kind, is),
	    words_text(key_words, wanted, asked), spec->terms->key);
}

enum code ca_key_take(const struct root_spec *spec, uint32_t level,
    uint32_t usual, struct operator_token_key *out, struct buf *certs_pem,
    struct err *e)
{
	const char *existing = cli_value(spec->a, "--ca-key");
	uint32_t wanted = 0, kind;
	enum code rc = take_kind(spec, level, &wanted, e);

	*out = (struct operator_token_key){.uri = spec->key_uri};
	if (rc != E_OK)
		return rc;
	kind = wanted != 0 ? wanted : usual;
	if (existing != NULL)
		rc = adopt(spec, existing, out, certs_pem, e);
	else if (out->uri != NULL)
		rc = key_uri_take_root(
		    spec->terms->key_uri, out->uri, kind, out, e);
	else
		rc = pki_key_new(kind, &out->key, e);
	if (rc == E_OK)
		rc = pki_root_key_check(out->key, level, e);
	if (rc == E_OK)
		rc = kind_check(spec, out->key, wanted, e);
	if (rc != E_OK) {
		EVP_PKEY_free(out->key);
		*out = (struct operator_token_key){0};
	}
	return rc;
}

enum key_place ca_key_place_in(
    const char *dir, const char *file, uint32_t level)
{
	enum key_place place = PLACE_UNKNOWN;
	CLEANUP(pki_wipe) struct buf stored = {0};

	if (level >= CA_LEVEL_1_2 &&
	    datadir_get_private(dir, file, &stored, NULL) == E_OK)
		place = key_uri_place(buf_span(&stored));
	return place;
}
