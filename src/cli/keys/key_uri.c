#include "cli/keys/key_uri.h"

#include "cli/keys/kms.h"
#include "cli/keys/kms_file.h"
#include "cli/keys/pkcs11.h"
#include "pki/root.h"

bool key_uri_is(struct span text)
{
	return pkcs11_is_uri(text) || kms_is_uri(text);
}

bool key_uri_matches(struct span file, const char *uri)
{
	struct span line;

	return span_eq_str(
	    kms_is_uri(file) && span_line(&file, &line) ? line : file, uri);
}

enum code key_uri_open_root(struct span file, EVP_PKEY **out, struct err *e)
{
	return kms_is_uri(file) ? kms_open(file, out, e)
				: pkcs11_open_root(file, 0, out, e);
}

enum code key_uri_open_operator(struct span file, EVP_PKEY **out, struct err *e)
{
	return kms_is_uri(file) ? kms_open(file, out, e)
				: pkcs11_open(file, out, e);
}

static enum code unknown(const char *option, struct err *e)
{
	return err_set(e, E_INVAL,
	    "%s is not a PKCS#11 URI (pkcs11:...) or a KMS URI, such as "
	    "awskms:key-id=ID; docs/how-to/kms.md lists the schemes",
	    option);
}

enum code key_uri_take_root(const char *uri, uint32_t make,
    struct operator_token_key *out, struct err *e)
{
	*out = (struct operator_token_key){.uri = uri};
	if (pkcs11_is_uri(span_str(uri)))
		return make == 0 ? pkcs11_adopt(uri, &out->key, e)
				 : pkcs11_open_root(
				       span_str(uri), make, &out->key, e);
	return kms_is_uri(span_str(uri)) ? kms_take(uri, out, e)
					 : unknown("--root-key", e);
}

enum code key_uri_take_operator(
    const struct cli_args *a, struct operator_token_key *out, struct err *e)
{
	static const char option[] = "--operator-key";
	const char *uri = cli_value(a, option);
	enum code rc;

	*out = (struct operator_token_key){0};
	if (uri == NULL || pkcs11_is_uri(span_str(uri)))
		return pkcs11_take(a, option, out, e);
	rc = kms_is_uri(span_str(uri)) ? kms_take(uri, out, e)
				       : unknown(option, e);
	if (rc == E_OK && pki_key_kind(out->key) != CA_KEY_P256)
		return err_set(e, E_INVAL,
		    "%.110s is not P-256, as an operator's key must be; create "
		    "another",
		    uri);
	return rc;
}
