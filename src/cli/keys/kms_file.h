/* kms_file.h -- Reads the URI of a key in a KMS, and the file that stands in
 * for that key: the URI on one line, then the pinned public key as PEM.  Pure.
 *
 * Operator directories are handed from person to person, so neither names a
 * program (ADR 95). */
#ifndef QUORATE_CLI_KMS_FILE_H
#define QUORATE_CLI_KMS_FILE_H

#include "base/buf.h"

#define KMS_URI_MAX 1024
#define KMS_TEXT_MAX 8192 /* of such a file, and of a program's answer */
#define KMS_YUBIKEY "yubikey:"
#define KMS_TRANSIT "transit:"

/* Does this option or key file begin with the scheme of a KMS? */
bool kms_is_uri(struct span text);
/* Copies a valid URI.  It has no secret, so messages may quote it.  E_INVAL. */
enum code kms_uri_read(
    struct span text, char uri[KMS_URI_MAX], struct err *e) MUST_CHECK;
/* Fills spki with a P-256, P-384 or RSA key of a size for roots.  E_INVAL. */
enum code kms_public_key_read(
    struct span pem, struct buf *spki, struct err *e) MUST_CHECK;
enum code kms_file_read(struct span file, char uri[KMS_URI_MAX],
    struct buf *spki, struct err *e) MUST_CHECK;
/* Appends the file's text and a NUL. */
enum code kms_file_write(struct buf *file, const char *uri, struct span spki,
    struct err *e) MUST_CHECK;

/* The value of the first attribute that begins with `start`, such as "name=".
 */
bool kms_uri_value(const char *uri, const char *start, char out[KMS_URI_MAX]);
/* Does it have an attribute such as pin-source? */
bool kms_uri_names_pin(const char *uri);
/* Appends a YubiKey's URI without a "?", and without what names its PIN. */
void kms_uri_without_pin(struct buf *out, const char *uri);

#endif
