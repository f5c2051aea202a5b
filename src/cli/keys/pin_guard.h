/* pin_guard.h -- Keeps a node's repeated logins from locking an HSM's PIN. */
#ifndef QUORATE_CLI_PIN_GUARD_H
#define QUORATE_CLI_PIN_GUARD_H

#include <p11-kit/pkcs11.h>

#include "base/buf.h"

struct pin_guard {
	CK_RV refusal;      /* CKR_OK: no PIN was refused */
	uint8_t pin[32];    /* SHA-256 of the last one that was */
	unsigned failures;  /* of that one, in a row */
	uint64_t failed_ms; /* the last of them; monotonic */
};

/* Borrows g for good.  Without it, the other two functions do nothing. */
void pin_guard_use(struct pin_guard *g);
/* Before C_Login.  E_DENIED: this PIN was refused before, or the HSM has only
 * one attempt left, perhaps because of other nodes. */
enum code pin_guard_check(CK_FUNCTION_LIST *module, CK_SLOT_ID slot,
    struct span pin, struct err *e) MUST_CHECK;
/* After C_Login. */
void pin_guard_note(struct span pin, CK_RV rv);

#endif
