/* yubikey.h -- Runs the KMS program for a key on a YubiKey, with its PIN.
 *
 * Left to itself, step-kms-plugin prompts on every run, and presents the
 * factory PIN whenever it has read none.  So quorate gets the PIN, once for
 * each card, and passes it as pin-source=/dev/fd/N.  The PIN is wiped when the
 * process exits.  Not thread-safe. */
#ifndef QUORATE_CLI_YUBIKEY_H
#define QUORATE_CLI_YUBIKEY_H

#include "base/buf.h"

struct yubikey;

/* Fills pem with what the verb `key` prints.  This is where a person types, so
 * that no node is waiting.  Without a terminal, only yubikey_sign fails. */
enum code yubikey_open(const char *uri, struct yubikey **out, struct buf *pem,
    struct err *e) MUST_CHECK;
/* Fills out with what the verb `sign` prints.  E_DENIED: see pin_guard.h. */
enum code yubikey_sign(struct yubikey *y, const char *uri, const char *digest,
    struct buf *out, struct err *e) MUST_CHECK;

#endif
