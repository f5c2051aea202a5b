/* An HSM that goes wrong: a PKCS#11 module that passes calls on to the module
 * HSM_MODULE.  Each fault lasts while a file of its name exists in the
 * directory HSM_FAULTS.  The file "logins" there gets a byte for each attempt,
 * and "closes" for each session that is closed.
 *
 *   gone    calls fail, and this process's sessions never work again
 *   hung    calls wait
 *   slow    signatures take 0.7 s
 *   wrong   signatures are damaged
 *   final   one attempt at the PIN is left
 *   vague   logins fail with a code that names no cause
 *   counts  after a login, it reports that a wrong PIN was presented
 *   fatal   logins end the process
 *   key0    the key with ID 00 may not sign
 *   blip    a process's eighth C_GetTokenInfo fails, and removes the file
 *   lost    the next signature finds its session closed, and removes the file
 *   crash   the next signature ends the process, likewise */
#include <dlfcn.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <p11-kit-1/p11-kit/pkcs11.h>

static CK_FUNCTION_LIST *real, own;
static bool tried;

static const char *file(const char *name)
{
	static char path[PATH_MAX];
	const char *dir = getenv("HSM_FAULTS");

	if (dir != NULL)
		(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	return path;
}

static bool is(const char *fault)
{
	return access(file(fault), F_OK) == 0;
}

static bool reached(void)
{
	static bool broken;

	while (is("hung"))
		usleep(50000);
	broken |= is("gone");
	return !broken;
}

static CK_RV initialize(void *arguments)
{
	return reached() ? real->C_Initialize(arguments) : CKR_DEVICE_ERROR;
}

static CK_RV token_info(CK_SLOT_ID slot, CK_TOKEN_INFO *info)
{
	static unsigned calls;
	CK_RV rv =
	    reached() ? real->C_GetTokenInfo(slot, info) : CKR_DEVICE_ERROR;

	if (++calls == 8 && unlink(file("blip")) == 0)
		return CKR_DEVICE_ERROR;
	if (rv == CKR_OK && is("final"))
		info->flags |= CKF_USER_PIN_FINAL_TRY;
	if (rv == CKR_OK && is("counts") && tried)
		info->flags |= CKF_USER_PIN_COUNT_LOW;
	return rv;
}

static void count(const char *name)
{
	FILE *f = fopen(file(name), "ae");

	if (f != NULL) {
		(void)fputc('.', f);
		(void)fclose(f);
	}
}

static CK_RV log_in(
    CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG len)
{
	count("logins");
	tried = true;
	if (is("fatal"))
		_exit(1);
	return is("vague") ? CKR_FUNCTION_FAILED
			   : real->C_Login(session, user, pin, len);
}

static CK_RV close_session(CK_SESSION_HANDLE session)
{
	count("closes");
	return real->C_CloseSession(session);
}

static CK_RV sign_init(
    CK_SESSION_HANDLE session, CK_MECHANISM *how, CK_OBJECT_HANDLE key)
{
	CK_BYTE id = 1;
	CK_ATTRIBUTE a = {CKA_ID, &id, sizeof(id)};

	if (is("key0") &&
	    real->C_GetAttributeValue(session, key, &a, 1) == CKR_OK && id == 0)
		return CKR_KEY_FUNCTION_NOT_PERMITTED;
	return real->C_SignInit(session, how, key);
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE *input, CK_ULONG input_len,
    CK_BYTE *out, CK_ULONG *out_len)
{
	CK_RV rv;

	if (!reached())
		return CKR_DEVICE_ERROR;
	if (unlink(file("crash")) == 0)
		_exit(1);
	if (unlink(file("lost")) == 0)
		(void)real->C_CloseSession(session);
	if (is("slow"))
		usleep(700000);
	rv = real->C_Sign(session, input, input_len, out, out_len);
	if (rv == CKR_OK && out != NULL && is("wrong"))
		out[1] ^= 1;
	return rv;
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **function_list)
{
	void *library = dlopen(getenv("HSM_MODULE"), RTLD_NOW | RTLD_LOCAL);
	void *at = library == NULL ? NULL : dlsym(library, "C_GetFunctionList");
	CK_C_GetFunctionList get;

	memcpy((void *)&get, (void *)&at, sizeof(get));
	if (at == NULL || get(&real) != CKR_OK)
		return CKR_GENERAL_ERROR;
	own = *real;
	own.C_Initialize = initialize;
	own.C_GetTokenInfo = token_info;
	own.C_Login = log_in;
	own.C_CloseSession = close_session;
	own.C_SignInit = sign_init;
	own.C_Sign = sign;
	*function_list = &own;
	return CKR_OK;
}
