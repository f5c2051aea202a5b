/* pkcs11.h -- keys that stay in a token: a smart card, an HSM.  A URI (RFC
 * 7512) names each, and stands in the operator's folder in place of the key. */
#ifndef QUORATE_CLI_PKCS11_H
#define QUORATE_CLI_PKCS11_H

#include "cli/cli.h"
#include "datadir/operator.h"

/* Is that a URI, and not a key? */
bool pkcs11_is_uri(struct span file);

/* The P-256 key of that URI.  The PIN comes from where the URI says, from the
 * file that QUORATE_PIN_FILE names, or from the terminal.  E_NOTFOUND: no such
 * token or key; E_CONFLICT: more than one; E_DENIED: the token refuses. */
enum code pkcs11_open(
    struct span uri, EVP_PKEY **out, struct err *e) MUST_CHECK;

/* Why the last signature failed, which OpenSSL does not pass on; NULL: it did
 * not.  No other thread may be signing. */
const char *pkcs11_sign_failure(void);

/* A root key, from a URI on the command line.  make: the enum ca_key_kind that
 * the HSM generates if the key does not exist, or 0.  out->key owns out->uri.
 */
enum code pkcs11_take_root(const char *uri, uint32_t make,
    struct operator_token_key *out, struct err *e) MUST_CHECK;

/* As pkcs11_open, for a P-256, P-384 or RSA key. */
enum code pkcs11_open_root(
    struct span uri, EVP_PKEY **out, struct err *e) MUST_CHECK;

/* A node's issuer key: the one with the URI's label and this id. */
enum code pkcs11_issuer(const char *uri, struct span id, bool make,
    EVP_PKEY **out, struct err *e) MUST_CHECK;
/* E_NOTFOUND: no key in that token has this id, under any label.
 * is_new: the node is being created. */
enum code pkcs11_id_taken(
    const char *uri, struct span id, bool is_new, struct err *e) MUST_CHECK;

/* A shared issuer's key in the token of that URI.  Its label is the same for
 * all nodes. */
enum code pkcs11_shared(const char *uri, struct span id, bool make,
    EVP_PKEY **out, struct err *e) MUST_CHECK;

/* The key for a new folder, if that option was given; where there is none of
 * that name, the token makes it.  The caller frees key->key. */
enum code pkcs11_take(const struct cli_args *a, const char *option,
    struct operator_token_key *key, struct err *e) MUST_CHECK;
#define OPERATOR_KEY_OPTION                                                    \
	{                                                                      \
		"--operator-key", "URI",                                       \
		    "keep the operator's key in an HSM or smart card "         \
		    "(pkcs11:...), or in a KMS",                               \
		    CLI_PLAIN                                                  \
	}

#endif
