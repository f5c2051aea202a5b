/* pkcs11_module.h -- Loads the vendors' PKCS #11 modules.  p11-kit knows which
 * are installed; it is loaded only when a URI needs it, so that the command
 * also starts on a machine without it.  Main thread only. */
#ifndef QUORATE_CLI_PKCS11_MODULE_H
#define QUORATE_CLI_PKCS11_MODULE_H

#include <stdbool.h>

#include <p11-kit/pkcs11.h>

#include "base/err.h"

/* Initialized modules, in a list that ends with NULL and lasts as long as the
 * process.  An absolute path is loaded directly, a relative one from p11-kit's
 * directory, and NULL means all that p11-kit knows.  The same path gives the
 * same module.  E_NOTFOUND: it, or p11-kit, cannot be loaded. */
enum code pkcs11_modules(
    const char *path, CK_FUNCTION_LIST ***out, struct err *e) MUST_CHECK;

/* Does a module of pkcs11_modules(path) have that module-name?  That is
 * p11-kit's name for it, or with a path, the file's without "lib" and ".so". */
bool pkcs11_module_is(
    CK_FUNCTION_LIST *module, const char *path, const char *name);

/* Says what a module's result means; valid until the next call. */
const char *pkcs11_result_text(CK_RV rv);

#endif
