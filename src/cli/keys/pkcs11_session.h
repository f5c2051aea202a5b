/* pkcs11_session.h -- Finds the HSM that a URI names, and logs in to it.  All
 * keys of an HSM share one session until the process ends, because some HSMs
 * allow few.  Not thread-safe. */
#ifndef QUORATE_CLI_PKCS11_SESSION_H
#define QUORATE_CLI_PKCS11_SESSION_H

#include "cli/keys/pin_guard.h"
#include "cli/keys/pkcs11_uri.h"

struct pkcs11_session {
	CK_FUNCTION_LIST *module;
	CK_SLOT_ID slot;
	CK_TOKEN_INFO info;
	CK_SESSION_HANDLE handle;
	unsigned reopened; /* each time, the handles of objects expire */
	bool writable, logged_in;
	struct pin pin; /* empty: the HSM has a PIN pad */
	bool typed;     /* by a person, on the terminal or the pad */
	CK_RV bad_pin;  /* a refused PIN is not tried again: it would lock */
	char name[33];  /* its label */
};

/* Release 1.1 stored URIs whose slot, library or module-name never matched.
 * With `stored`, those attributes only choose among several HSMs.
 * E_NOTFOUND: no HSM matches; E_CONFLICT: several do; E_DENIED: it refuses.
 * E_IO in place of E_NOTFOUND once the process has a session. */
enum code pkcs11_session_open(const struct pkcs11_uri *uri, bool stored,
    struct pkcs11_session **out, struct err *e) MUST_CHECK;
/* Replaces a lost session and its login, if the same HSM is in the slot. */
CK_RV pkcs11_session_reopen(struct pkcs11_session *s);

/* Returns E_DENIED, with a text that names the HSM and rv. */
enum code pkcs11_refused(
    const struct pkcs11_session *s, CK_RV rv, const char *what, struct err *e);

#endif
