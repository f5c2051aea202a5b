/* imported.h -- Other CAs' certificates, for the commands that meet them. */
#ifndef QUORATE_CLI_IMPORTED_H
#define QUORATE_CLI_IMPORTED_H

#include "cli/certs/select.h"

cli_run cert_import_run; /* cert_import.c */

/* Does a list command ask for imported certificates? */
bool imported_are_asked(const struct cli_args *a);
cli_run imported_list_run;
/* Says on standard error if the same list has imported certificates too. */
void imported_mention(const struct cli_args *a, struct session *s);

/* Hexadecimal digits of any number, with or without colons or 0x. */
bool imported_is_serial(const char *text);
/* Those with that serial or fingerprint; the session's.  NULL: there is none,
 * or the request failed, and then why has its error. */
json_t *imported_find(struct session *s, const char *text, struct err *why);
/* For `cert show`.  E_CONFLICT, after a table of them: there are several. */
enum code imported_print(
    struct cli_args *a, json_t *certs, struct err *e) MUST_CHECK;

/* E_CONFLICT if the serial is an imported certificate's, and none of ours. */
enum code imported_refuse_revocation(
    struct session *s, const char *serial, struct err *e) MUST_CHECK;
/* Warns if valid imported certificates match, which the revocation leaves. */
void imported_warn_unrevoked(struct session *s, const struct ca_revoke *r);

#endif
