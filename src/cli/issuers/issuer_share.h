/* issuer_share.h -- quorate issuer share, and what other commands say about
 * shared issuers. */
#ifndef QUORATE_CLI_ISSUER_SHARE_H
#define QUORATE_CLI_ISSUER_SHARE_H

#include "cli/session/session.h"

cli_run issuer_share_run;

/* Waits until the newest shared issuer issues.  *row borrows from the
 * session.  E_UNAVAILABLE: too few nodes have its key. */
enum code issuer_share_wait(
    struct session *s, struct issuer_view *row, struct err *e) MUST_CHECK;

/* After `member remove`: that node may still have the key. */
void issuer_share_tell_removed(FILE *f, struct session *s, uint64_t node);

#endif
