#include "cli/keys/pin_guard.h"

#include <string.h>

#include "base/clock.h"
#include "cli/keys/pkcs11_module.h"
#include "pki/pki.h"

/* For a failure whose code does not say whether the PIN is the cause. */
#define UNCLEAR_TRIES 2
#define UNCLEAR_PAUSE_MINUTES 5

static struct pin_guard *guard;

static bool is_wrong_pin(CK_RV rv)
{
	return rv == CKR_PIN_INCORRECT || rv == CKR_PIN_INVALID ||
	       rv == CKR_PIN_LEN_RANGE;
}

static bool costs_no_attempt(CK_RV rv)
{
	return rv == CKR_DEVICE_ERROR || rv == CKR_DEVICE_REMOVED ||
	       rv == CKR_TOKEN_NOT_PRESENT || rv == CKR_SESSION_CLOSED ||
	       rv == CKR_SESSION_HANDLE_INVALID || rv == CKR_SESSION_COUNT ||
	       rv == CKR_PIN_LOCKED;
}

static bool has_failed(struct span pin)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, pin);
	return guard->refusal != CKR_OK &&
	       memcmp(sum, guard->pin, sizeof(sum)) == 0;
}

void pin_guard_use(struct pin_guard *g)
{
	guard = g;
}

enum code pin_guard_check(
    CK_FUNCTION_LIST *module, CK_SLOT_ID slot, struct span pin, struct err *e)
{
	CK_TOKEN_INFO info;

	if (guard == NULL)
		return E_OK;
	if (has_failed(pin) && is_wrong_pin(guard->refusal))
		return err_set(e, E_DENIED,
		    "%s, and is not tried again: correct the PIN file, or "
		    "restart the node if it is right",
		    pkcs11_result_text(guard->refusal));
	if (has_failed(pin) && guard->failures >= UNCLEAR_TRIES &&
	    clock_mono_ms() - guard->failed_ms <
		UNCLEAR_PAUSE_MINUTES * 60000ULL)
		return err_set(e, E_DENIED,
		    "cannot log in: %s; retrying every %d minutes: check the "
		    "PIN file, or restart the node",
		    pkcs11_result_text(guard->refusal), UNCLEAR_PAUSE_MINUTES);
	if (module->C_GetTokenInfo(slot, &info) == CKR_OK &&
	    (info.flags & CKF_USER_PIN_FINAL_TRY) != 0)
		return err_set(e, E_DENIED,
		    "one more wrong PIN would lock it "
		    "(CKF_USER_PIN_FINAL_TRY): check the PIN file, and log in "
		    "once with the vendor's tool");
	return E_OK;
}

void pin_guard_note(struct span pin, CK_RV rv)
{
	if (guard == NULL || costs_no_attempt(rv))
		return;
	if (rv == CKR_OK || rv == CKR_USER_ALREADY_LOGGED_IN) {
		guard->failures = 0;
		return;
	}
	guard->failures = has_failed(pin) ? guard->failures + 1 : 1;
	guard->failed_ms = clock_mono_ms();
	sha256_of(guard->pin, pin);
	guard->refusal = rv;
}
