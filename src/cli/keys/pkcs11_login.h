/* pkcs11_login.h -- Gets an HSM's PIN, and presents it if that is safe.  This
 * is the only caller of C_Login. */
#ifndef QUORATE_CLI_PKCS11_LOGIN_H
#define QUORATE_CLI_PKCS11_LOGIN_H

#include "cli/keys/pkcs11_session.h"

/* For a new session: logs in if the HSM requires it, or there is a PIN. */
enum code pkcs11_log_in_if_needed(struct pkcs11_session *s,
    const struct pkcs11_uri *uri, struct err *e) MUST_CHECK;
/* Logs in, if pkcs11_session_open did not have to. */
enum code pkcs11_log_in(struct pkcs11_session *s, const struct pkcs11_uri *uri,
    struct err *e) MUST_CHECK;
/* Gives the PIN of that login.  CKR_USER_NOT_LOGGED_IN: it was withheld. */
CK_RV pkcs11_give_pin(struct pkcs11_session *s, CK_USER_TYPE user);

#endif
