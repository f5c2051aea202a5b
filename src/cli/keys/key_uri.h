/* key_uri.h -- Root and operator keys that a URI names.  This is the one place
 * that chooses between an HSM (pkcs11.h) and a KMS (kms.h). */
#ifndef QUORATE_CLI_KEY_URI_H
#define QUORATE_CLI_KEY_URI_H

#include "ca/model/key_place.h"
#include "cli/cli.h"
#include "datadir/operator.h"

/* Does this option or key file name a key, instead of holding one? */
bool key_uri_is(struct span text);
enum key_place key_uri_place(struct span file);
/* Does that key file name this URI? */
bool key_uri_matches(struct span file, const char *uri);

/* The key that such a file names. */
enum code key_uri_open_root(
    struct span file, EVP_PKEY **out, struct err *e) MUST_CHECK;
enum code key_uri_open_operator(
    struct span file, EVP_PKEY **out, struct err *e) MUST_CHECK;

/* The key for a new file; the caller frees out->key, also after an error.
 * make: the enum ca_key_kind that an HSM generates if the key does not exist,
 * or 0.  A key in a KMS must exist.  term: the setting that gave the URI. */
enum code key_uri_take_root(const char *term, const char *uri, uint32_t make,
    struct operator_token_key *out, struct err *e) MUST_CHECK;
/* The same for --operator-key.  Without that option, out is empty. */
enum code key_uri_take_operator(const struct cli_args *a,
    struct operator_token_key *out, struct err *e) MUST_CHECK;

#endif
