#include "cli/keys/pkcs11_module.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/platform.h"

#define PATHS_MAX 8

/* ---- Results (PKCS #11 2.40 §11.1) ---- */

#define RESULT(rv, text)                                                       \
	{                                                                      \
		rv, text " (" #rv ")"                                          \
	}
static const struct {
	CK_RV rv;
	const char *text;
} results[] = {
    RESULT(CKR_ACTION_PROHIBITED, "the HSM's policy forbids it"),
    RESULT(CKR_ARGUMENTS_BAD, "the module rejects the arguments"),
    RESULT(CKR_ATTRIBUTE_READ_ONLY, "the HSM does not let an attribute be set"),
    RESULT(CKR_ATTRIBUTE_SENSITIVE, "the HSM does not reveal the value"),
    RESULT(CKR_ATTRIBUTE_TYPE_INVALID, "the HSM lacks an attribute"),
    RESULT(CKR_ATTRIBUTE_VALUE_INVALID, "the HSM rejects an attribute"),
    RESULT(CKR_BUFFER_TOO_SMALL, "a value is too long"),
    RESULT(CKR_CANCEL, "it was canceled"),
    RESULT(CKR_CANT_LOCK, "the module cannot lock"),
    RESULT(CKR_CRYPTOKI_NOT_INITIALIZED, "the module was reset"),
    RESULT(CKR_CURVE_NOT_SUPPORTED, "the HSM lacks this curve"),
    RESULT(CKR_DATA_INVALID, "the HSM rejects the digest"),
    RESULT(CKR_DATA_LEN_RANGE, "the HSM rejects the digest's length"),
    RESULT(CKR_DEVICE_ERROR, "the device failed"),
    RESULT(CKR_DEVICE_MEMORY, "the device is full"),
    RESULT(CKR_DEVICE_REMOVED, "the device was removed"),
    RESULT(CKR_DOMAIN_PARAMS_INVALID, "the HSM rejects this curve"),
    RESULT(CKR_FIPS_SELF_TEST_FAILED, "the self-test failed"),
    RESULT(CKR_FUNCTION_CANCELED, "it was canceled"),
    RESULT(CKR_FUNCTION_FAILED, "the module failed"),
    RESULT(CKR_FUNCTION_NOT_SUPPORTED, "the module cannot do this"),
    RESULT(CKR_FUNCTION_REJECTED, "the signature was declined"),
    RESULT(CKR_GENERAL_ERROR, "the module failed; check its configuration"),
    RESULT(CKR_HOST_MEMORY, "the module is out of memory"),
    RESULT(CKR_KEY_FUNCTION_NOT_PERMITTED, "the key may not sign"),
    RESULT(CKR_KEY_HANDLE_INVALID, "the key is gone"),
    RESULT(CKR_KEY_SIZE_RANGE, "the HSM lacks this key size"),
    RESULT(CKR_KEY_TYPE_INCONSISTENT, "the key is of another type"),
    RESULT(CKR_LIBRARY_LOAD_FAILED, "the module lacks a library"),
    RESULT(CKR_MECHANISM_INVALID, "the HSM lacks this mechanism"),
    RESULT(CKR_MECHANISM_PARAM_INVALID, "the HSM rejects the mechanism"),
    RESULT(CKR_NEED_TO_CREATE_THREADS, "the module needs threads"),
    RESULT(CKR_OBJECT_HANDLE_INVALID, "the object is gone"),
    RESULT(CKR_OPERATION_ACTIVE, "the session is busy"),
    RESULT(CKR_OPERATION_NOT_INITIALIZED, "the operation was lost"),
    RESULT(CKR_PIN_EXPIRED, "the PIN has expired"),
    RESULT(CKR_PIN_INCORRECT, "the PIN is incorrect"),
    RESULT(CKR_PIN_INVALID, "the PIN has invalid characters"),
    RESULT(CKR_PIN_LEN_RANGE, "the PIN is too short or too long"),
    RESULT(CKR_PIN_LOCKED, "the PIN is locked"),
    RESULT(CKR_SESSION_CLOSED, "the session was closed"),
    RESULT(CKR_SESSION_COUNT, "the HSM has too many sessions"),
    RESULT(CKR_SESSION_HANDLE_INVALID, "the session was lost"),
    RESULT(CKR_SESSION_READ_ONLY, "the session is read-only"),
    RESULT(CKR_SESSION_READ_WRITE_SO_EXISTS, "a security officer is logged in"),
    RESULT(CKR_SIGNATURE_LEN_RANGE, "the signature has the wrong length"),
    RESULT(CKR_SLOT_ID_INVALID, "the slot is gone"),
    RESULT(CKR_TEMPLATE_INCOMPLETE, "the HSM needs more attributes"),
    RESULT(CKR_TEMPLATE_INCONSISTENT, "the HSM rejects the attributes"),
    RESULT(CKR_TOKEN_NOT_PRESENT, "the device is not connected"),
    RESULT(CKR_TOKEN_NOT_RECOGNIZED, "the module does not know the device"),
    RESULT(CKR_TOKEN_WRITE_PROTECTED, "the device is write-protected"),
    RESULT(CKR_USER_ANOTHER_ALREADY_LOGGED_IN, "another user is logged in"),
    RESULT(CKR_USER_NOT_LOGGED_IN, "the HSM wants another login"),
    RESULT(CKR_USER_PIN_NOT_INITIALIZED, "the user's PIN is not set"),
    RESULT(CKR_USER_TOO_MANY_TYPES, "too many users are logged in"),
    RESULT(CKR_USER_TYPE_INVALID, "the HSM has no such login"),
};

const char *pkcs11_result_text(CK_RV rv)
{
	static _Thread_local char other[80];

	for (size_t i = 0; i < sizeof(results) / sizeof(*results); i++)
		if (results[i].rv == rv)
			return results[i].text;
	snprintf(other, sizeof(other),
	    "see the module's documentation (CKR%s 0x%lx)",
	    rv >= CKR_VENDOR_DEFINED ? "_VENDOR_DEFINED" : "", rv);
	return other;
}

/* ---- Shared libraries ---- */

/* function: the address of a function pointer.  ISO C has no cast to one. */
static bool find_function(void *library, const char *name, void *function)
{
	void *address = dlsym(library, name);

	memcpy(function, &address, sizeof(address));
	return address != NULL;
}

/* ---- p11-kit ---- */

static struct {
	CK_FUNCTION_LIST **(*load_all)(int flags);
	CK_FUNCTION_LIST *(*load)(const char *path, int flags);
	const char *(*message)(void);
	char *(*name)(CK_FUNCTION_LIST *module);
} kit;

static enum code kit_open(struct err *e)
{
	void *library = dlopen(PLATFORM_P11_KIT, RTLD_NOW | RTLD_LOCAL);

	if (library != NULL &&
	    find_function(library, "p11_kit_modules_load_and_initialize",
		(void *)&kit.load_all) &&
	    find_function(library, "p11_kit_module_load", (void *)&kit.load) &&
	    find_function(
		library, "p11_kit_module_get_name", (void *)&kit.name) &&
	    find_function(library, "p11_kit_message", (void *)&kit.message))
		return E_OK;
	return err_set(e, E_NOTFOUND,
	    "p11-kit is needed to find the HSM's module (%s); install it, "
	    "or add ?module-path=/PATH/TO/MODULE.so to the URI",
	    dlerror());
}

static enum code kit_failed(struct err *e)
{
	const char *why = kit.message();

	return err_set(e, E_NOTFOUND, "p11-kit: %s",
	    why != NULL ? why : "cannot load the HSM's module");
}

static enum code load_all(CK_FUNCTION_LIST ***out, struct err *e)
{
	static CK_FUNCTION_LIST **all;
	enum code rc = kit_open(e);

	if (rc != E_OK)
		return rc;
	if (all == NULL)
		all = kit.load_all(0);
	*out = all;
	return all != NULL ? E_OK : kit_failed(e);
}

static enum code load_relative(
    const char *path, CK_FUNCTION_LIST **out, struct err *e)
{
	enum code rc = kit_open(e);

	if (rc != E_OK)
		return rc;
	*out = kit.load(path, 0);
	return *out != NULL ? E_OK : kit_failed(e);
}

/* ---- One module ---- */

static enum code load_absolute(
    const char *path, CK_FUNCTION_LIST **out, struct err *e)
{
	void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
	CK_C_GetFunctionList get = NULL;

	if (library == NULL)
		return err_set(e, E_NOTFOUND,
		    "cannot load the HSM's module: %s; check module-path",
		    dlerror());
	if (find_function(library, "C_GetFunctionList", (void *)&get) &&
	    get(out) == CKR_OK && *out != NULL)
		return E_OK;
	return err_set(e, E_NOTFOUND,
	    "%s is not a PKCS#11 module; check module-path", path);
}

static enum code load(const char *path, CK_FUNCTION_LIST **out, struct err *e)
{
	CK_C_INITIALIZE_ARGS threads = {.flags = CKF_OS_LOCKING_OK};
	enum code rc = path[0] == '/' ? load_absolute(path, out, e)
				      : load_relative(path, out, e);
	CK_RV rv;

	if (rc != E_OK || *out == NULL)
		return rc;
	rv = (*out)->C_Initialize(&threads);
	if (rv == CKR_CANT_LOCK) /* our calls never overlap */
		rv = (*out)->C_Initialize(NULL);
	/* Another key's URI may have reached it through p11-kit. */
	if (rv == CKR_OK || rv == CKR_CRYPTOKI_ALREADY_INITIALIZED)
		return E_OK;
	return err_set(e, E_NOTFOUND, "cannot initialize %s: %s", path,
	    pkcs11_result_text(rv));
}

enum code pkcs11_modules(
    const char *path, CK_FUNCTION_LIST ***out, struct err *e)
{
	static struct {
		char *path;
		CK_FUNCTION_LIST *list[2];
	} loaded[PATHS_MAX];
	size_t i = 0;
	enum code rc;

	if (path == NULL)
		return load_all(out, e);
	while (i < PATHS_MAX && loaded[i].path != NULL &&
	       strcmp(loaded[i].path, path) != 0)
		i++;
	if (i == PATHS_MAX)
		return err_set(e, E_EXHAUSTED,
		    "cannot load more than %d HSM modules at once", PATHS_MAX);
	*out = loaded[i].list;
	if (loaded[i].path != NULL)
		return E_OK;
	rc = load(path, &loaded[i].list[0], e);
	if (rc == E_OK && (loaded[i].path = strdup(path)) == NULL)
		rc = err_nomem(e);
	return rc;
}

bool pkcs11_module_is(
    CK_FUNCTION_LIST *module, const char *path, const char *name)
{
	char *known = path == NULL ? kit.name(module) : NULL;
	bool is = known != NULL && strcasecmp(known, name) == 0;
	const char *file;

	free(known);
	if (path == NULL)
		return is;
	file = strrchr(path, '/');
	file = file != NULL ? file + 1 : path;
	if (strncmp(file, "lib", 3) == 0)
		file += 3;
	return strcspn(file, ".") == strlen(name) &&
	       strncasecmp(file, name, strlen(name)) == 0;
}
