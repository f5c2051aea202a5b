#include "cli/keys/key_uri.h"

#include "base/text_file.h"
#include "cli/keys/kms.h"
#include "cli/keys/kms_file.h"
#include "cli/keys/pkcs11.h"
#include "cli/keys/pkcs11_uri.h"
#include "pki/root.h"

/* An editor may have saved the file.  Empty for a sealed key; wipe `room`. */
static struct span text_of(struct span file, struct buf *room)
{
	return text_decode(room, "", file, NULL) == E_OK
		   ? text_trim(buf_span(room))
		   : SPAN_EMPTY;
}

enum key_place key_uri_place(struct span file)
{
	CLEANUP(pki_wipe) struct buf room = {0};
	struct span text = text_of(file, &room);
	enum key_place place = PLACE_FILE;

	if (kms_is_uri(text))
		place = PLACE_KMS;
	else if (pkcs11_is_uri(text))
		place = PLACE_HSM;
	return place;
}

bool key_uri_is(struct span text)
{
	return key_uri_place(text) != PLACE_FILE;
}

bool key_uri_matches(struct span file, const char *uri)
{
	CLEANUP(pki_wipe) struct buf room = {0};
	struct span text = text_of(file, &room), line;

	return pkcs11_uri_is_bound(text, uri) ||
	       span_eq(
		   kms_is_uri(text) && span_line(&text, &line) ? line : text,
		   text_trim(span_str(uri)));
}

enum code key_uri_open_root(struct span file, EVP_PKEY **out, struct err *e)
{
	CLEANUP(pki_wipe) struct buf room = {0};
	struct span text = text_of(file, &room);

	return kms_is_uri(text) ? kms_open(text, out, e)
				: pkcs11_open_root(text, out, e);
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
	    "awskms:key-id=ID; docs/how-to/hsm-and-kms.md lists the schemes",
	    option);
}

enum code key_uri_take_root(const char *term, const char *uri, uint32_t make,
    struct operator_token_key *out, struct err *e)
{
	*out = (struct operator_token_key){.uri = uri};
	if (pkcs11_is_uri(span_str(uri)))
		return pkcs11_take_root(uri, make, out, e);
	return kms_is_uri(span_str(uri)) ? kms_take(uri, out, e)
					 : unknown(term, e);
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
		    "%s is not P-256, as an operator's key must be; create "
		    "another",
		    uri);
	return rc;
}
