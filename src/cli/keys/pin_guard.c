#include "cli/keys/pin_guard.h"

#include <string.h>

#include "cli/keys/pkcs11_module.h"
#include "pki/pki.h"

static struct pin_guard *guard;

void pin_guard_use(struct pin_guard *g)
{
	guard = g;
}

enum code pin_guard_check(
    CK_FUNCTION_LIST *module, CK_SLOT_ID slot, struct span pin, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	CK_TOKEN_INFO info;

	if (guard == NULL)
		return E_OK;
	sha256_of(sum, pin);
	if (guard->refusal != CKR_OK &&
	    memcmp(sum, guard->pin, sizeof(sum)) == 0)
		return err_set(e, E_DENIED,
		    "%s, and is not tried again: correct the PIN file",
		    pkcs11_result_text(guard->refusal));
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
	if (guard == NULL ||
	    (rv != CKR_PIN_INCORRECT && rv != CKR_PIN_INVALID &&
		rv != CKR_PIN_LEN_RANGE))
		return;
	sha256_of(guard->pin, pin);
	guard->refusal = rv;
}
