/* kms.h -- Keys with which an external program signs: in a cloud KMS, Transit,
 * a TPM or a YubiKey.  Every signature is verified against the pinned public
 * key.  OpenSSL has no way to return why one failed, so the cause is printed on
 * standard error. */
#ifndef QUORATE_CLI_KMS_H
#define QUORATE_CLI_KMS_H

#include "datadir/operator.h"

/* The key of a file (kms_file.h).  E_CONFLICT: the URI now names another. */
enum code kms_open(struct span file, EVP_PKEY **out, struct err *e) MUST_CHECK;
/* Pins the key that the URI names now, after a trial signature.  out->uri is
 * the text of its file, and lives as long as out->key. */
enum code kms_take(
    const char *uri, struct operator_token_key *out, struct err *e) MUST_CHECK;

#endif
