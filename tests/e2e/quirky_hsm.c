/* A PKCS #11 module that passes calls on to the one in QUIRKY_MODULE, with the
 * habits of other HSMs that QUIRKS lists.  Its PIN pad types QUIRKY_PIN. */
#include <dlfcn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <p11-kit-1/p11-kit/pkcs11.h>

static CK_FUNCTION_LIST *real, ours;

static bool has(const char *quirk)
{
	const char *all = getenv("QUIRKS");

	return all != NULL && strstr(all, quirk) != NULL;
}

static CK_RV type_pin(CK_SESSION_HANDLE s, CK_USER_TYPE user)
{
	char *pin = getenv("QUIRKY_PIN");

	return pin == NULL
		   ? CKR_FUNCTION_CANCELED
		   : real->C_Login(s, user, (CK_BYTE *)pin, strlen(pin));
}

static CK_RV token_info(CK_SLOT_ID slot, CK_TOKEN_INFO *info)
{
	CK_RV rv = real->C_GetTokenInfo(slot, info);

	if (has("pad"))
		info->flags |= CKF_PROTECTED_AUTHENTICATION_PATH;
	if (has("no-login"))
		info->flags &= ~CKF_LOGIN_REQUIRED;
	for (size_t i = sizeof(info->label);
	     has("nul") && i > 0 && info->label[i - 1] == ' '; i--)
		info->label[i - 1] = 0;
	return has("broken") ? CKR_DEVICE_ERROR : rv;
}

static CK_RV open_session(CK_SLOT_ID slot, CK_FLAGS flags, void *arg,
    CK_NOTIFY notify, CK_SESSION_HANDLE *s)
{
	bool writes = (flags & CKF_RW_SESSION) != 0;
	CK_RV rv;

	if (has("trace"))
		(void)fputs(writes ? "[read-write]" : "[read-only]", stderr);
	if (has(writes ? "protected" : "only-rw"))
		return writes ? CKR_TOKEN_WRITE_PROTECTED : CKR_FUNCTION_FAILED;
	rv = real->C_OpenSession(slot, flags, arg, notify, s);
	return rv == CKR_OK && has("no-login") ? type_pin(*s, CKU_USER) : rv;
}

static CK_RV close_session(CK_SESSION_HANDLE s)
{
	if (has("trace"))
		(void)fputs("[closed]", stderr);
	return real->C_CloseSession(s);
}

static CK_RV login(
    CK_SESSION_HANDLE s, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG len)
{
	if (has("no-login"))
		return CKR_USER_PIN_NOT_INITIALIZED;
	return has("pad") && pin == NULL ? type_pin(s, user)
					 : real->C_Login(s, user, pin, len);
}

static CK_RV get(
    CK_SESSION_HANDLE s, CK_OBJECT_HANDLE o, CK_ATTRIBUTE *a, CK_ULONG n)
{
	CK_RV rv = real->C_GetAttributeValue(s, o, a, n);

	if (rv == CKR_OK && a->type == CKA_EC_POINT && has("bare-point")) {
		a->ulValueLen -= 2;
		memmove(a->pValue, (char *)a->pValue + 2, a->ulValueLen);
	}
	return a->type == CKA_MODULUS && has("no-modulus")
		   ? CKR_ATTRIBUTE_TYPE_INVALID
		   : rv;
}

static CK_RV generate(CK_SESSION_HANDLE s, CK_MECHANISM *how,
    CK_ATTRIBUTE *public, CK_ULONG public_n, CK_ATTRIBUTE *private,
    CK_ULONG private_n, CK_OBJECT_HANDLE *a, CK_OBJECT_HANDLE *b)
{
	for (CK_ULONG i = 0; i < private_n; i++)
		if (private[i].type == CKA_SIGN_RECOVER && has("picky"))
			return CKR_ATTRIBUTE_TYPE_INVALID;
	return real->C_GenerateKeyPair(
	    s, how, public, public_n, private, private_n, a, b);
}

static CK_RV sign_init(
    CK_SESSION_HANDLE s, CK_MECHANISM *how, CK_OBJECT_HANDLE key)
{
	static unsigned calls;

	if (has("forgets") && calls++ % 2 == 0)
		(void)real->C_CloseSession(s);
	return has("no-sign") ? CKR_KEY_FUNCTION_NOT_PERMITTED
			      : real->C_SignInit(s, how, key);
}

static CK_RV find_init(CK_SESSION_HANDLE s, CK_ATTRIBUTE *a, CK_ULONG n)
{
	bool certs = *(CK_OBJECT_CLASS *)a->pValue == CKO_CERTIFICATE;

	if (certs && has("picky"))
		return CKR_ATTRIBUTE_VALUE_INVALID;
	return certs && has("bad-search") ? CKR_DEVICE_ERROR
					  : real->C_FindObjectsInit(s, a, n);
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **function_list)
{
	void *library = dlopen(getenv("QUIRKY_MODULE"), RTLD_NOW);
	CK_C_GetFunctionList list = NULL;

	if (library != NULL)
		*(void **)&list = dlsym(library, "C_GetFunctionList");
	if (list == NULL || list(&real) != CKR_OK)
		return CKR_GENERAL_ERROR;
	ours = *real;
	ours.C_GetTokenInfo = token_info;
	ours.C_OpenSession = open_session;
	ours.C_CloseSession = close_session;
	ours.C_Login = login;
	ours.C_GetAttributeValue = get;
	ours.C_GenerateKeyPair = generate;
	ours.C_FindObjectsInit = find_init;
	ours.C_SignInit = sign_init;
	*function_list = &ours;
	return CKR_OK;
}
