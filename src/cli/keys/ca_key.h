/* ca_key.h -- The key of a new root, as the command line chooses it: generated
 * here or in an HSM, found in a KMS, or adopted from an existing CA. */
#ifndef QUORATE_CLI_CA_KEY_H
#define QUORATE_CLI_CA_KEY_H

#include "cli/keys/root_spec.h"
#include "datadir/operator.h"

#define CA_KEY_TYPE_OPTION(usual)                                              \
	{                                                                      \
		"--key", "TYPE",                                               \
		    "type of the root key: p256, p384, rsa3072 or rsa4096 "    \
		    "(default: " usual ")",                                    \
		    CLI_PLAIN                                                  \
	}
#define CA_KEY_ADOPT_OPTION                                                    \
	{                                                                      \
		"--ca-key", "FILE",                                            \
		    "adopt an existing CA key: PEM, DER, PKCS #12 or a "       \
		    "pkcs11: or KMS URI",                                      \
		    CLI_TARGET                                                 \
	}
#define CA_KEY_PASSWORD_OPTION                                                 \
	{                                                                      \
		"--ca-key-password-file", "FILE",                              \
		    "read the password of --ca-key from the first line of "    \
		    "FILE (default: prompt)",                                  \
		    CLI_PLAIN                                                  \
	}

/* Takes the key that the spec or --ca-key describes, for a trust
 * domain at that feature level.  out->key is always set, for EVP_PKEY_free;
 * out->uri is set if the key stays in an HSM or KMS, and otherwise the caller
 * seals the key.  The certificates that --ca-key's file holds are appended to
 * certs_pem, which may be NULL.  usual: the type of a new key without --key. */
enum code ca_key_take(const struct root_spec *spec, uint32_t level,
    uint32_t usual, struct operator_token_key *out, struct buf *certs_pem,
    struct err *e) MUST_CHECK;
/* What to declare for the key in dir/file at that feature level. */
enum key_place ca_key_place_in(
    const char *dir, const char *file, uint32_t level);
/* Reads a private key of any type from a file, with its password if it has one.
 * The file's certificates are appended to certs, as PEM. */
enum code ca_key_read_file(const struct cli_args *a, const char *path,
    EVP_PKEY **out, struct buf *certs, struct err *e) MUST_CHECK;

#endif
