/* revoked_file.h -- The revocations of issuers that a recovery has undone.
 *
 * After a recovery the operator directory forgets the trust entries that the
 * log has lost.  It keeps these revocations in a file of their own, so that a
 * later recovery from old data does not bring a leaked key back unnoticed.  The
 * file is a JSON array of the rows that acts_add makes, up to CLIENT_BODY_MAX
 * bytes. */
#ifndef QUORATE_CLI_REVOKED_FILE_H
#define QUORATE_CLI_REVOKED_FILE_H

#include "cli/session/session.h"

#define SESSION_REVOKED "revoked-issuers.json"

/* Does one of these rows revoke that issuer? */
bool revoked_among(const json_t *acts, const struct ca_issuer *is);

/* Appends to acts the kept revocations of the issuers that v still trusts.
 * Errors: E_IO, E_CORRUPT, E_NOMEM. */
enum code revoked_file_recall(const char *dir, const struct ca_view *v,
    json_t *acts, struct err *e) MUST_CHECK;
/* Adds the revocations of issuers among acts to the file.  Errors: the same. */
enum code revoked_file_keep(
    const char *dir, const json_t *acts, struct err *e) MUST_CHECK;

#endif
