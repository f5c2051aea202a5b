/* pkcs11_object.h -- Finds and generates the objects of a key pair, also as
 * other software leaves them in an HSM.  Not thread-safe. */
#ifndef QUORATE_CLI_PKCS11_OBJECT_H
#define QUORATE_CLI_PKCS11_OBJECT_H

#include "ca/model/root_keys.h"
#include "cli/keys/pkcs11_session.h"

#define PKCS11_POINT_MAX 97 /* P-384, uncompressed */

/* Finds the private key by the URI's object and id.
 * E_NOTFOUND: there is none; E_CONFLICT: several; E_DENIED: the HSM refuses. */
enum code pkcs11_key_find(const struct pkcs11_session *s,
    const struct pkcs11_uri *uri, CK_OBJECT_HANDLE *out,
    struct err *e) MUST_CHECK;
/* Generates a pair of that enum ca_key_kind, which can only sign. */
enum code pkcs11_key_generate(const struct pkcs11_session *s,
    const struct pkcs11_uri *uri, uint32_t kind, struct err *e) MUST_CHECK;
/* False also if the HSM does not know the attribute. */
bool pkcs11_key_has(const struct pkcs11_session *s, CK_OBJECT_HANDLE key,
    CK_ATTRIBUTE_TYPE flag);

struct pkcs11_public {
	uint8_t point[2 + PKCS11_POINT_MAX];
	uint8_t modulus[CA_ROOT_SIG_MAX + 1], exponent[8];
};
/* Sets the public key in k, whose spans then point into `to`. */
enum code pkcs11_key_public(const struct pkcs11_session *s,
    CK_OBJECT_HANDLE key, struct pkcs11_public *to, struct far_signer *k,
    struct err *e) MUST_CHECK;

#endif
