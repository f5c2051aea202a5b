#include "cli/keys/pkcs11_object.h"

#include <openssl/core_names.h>

#include "base/clock.h"
#include "cli/cleanup.h"
#include "pki/root.h"
#include "pki/x509/decode.h"

#define ID_LEN 16
#define CERT_MAX 16384
#define ANY ((struct span){0})

static CK_ATTRIBUTE attribute_of(CK_ATTRIBUTE_TYPE type, struct span value)
{
	return (CK_ATTRIBUTE){type, (void *)value.p, value.len};
}

/* *out is empty after a failure. */
static CK_RV get(const struct pkcs11_session *s, CK_OBJECT_HANDLE object,
    CK_ATTRIBUTE a, struct span *out)
{
	CK_ULONG room = a.ulValueLen;
	CK_RV rv = s->module->C_GetAttributeValue(s->handle, object, &a, 1);

	if (rv == CKR_OK && a.ulValueLen > room)
		rv = CKR_BUFFER_TOO_SMALL;
	*out = span_of(a.pValue, rv == CKR_OK ? a.ulValueLen : 0);
	return rv;
}
#define INTO(type, place) ((CK_ATTRIBUTE){type, &(place), sizeof(place)})

bool pkcs11_key_has(const struct pkcs11_session *s, CK_OBJECT_HANDLE key,
    CK_ATTRIBUTE_TYPE flag)
{
	CK_BBOOL is = CK_FALSE;
	struct span value;

	return get(s, key, INTO(flag, is), &value) == CKR_OK && is != CK_FALSE;
}

/* ---- Finding ---- */

static bool rejects_template(CK_RV rv)
{
	return rv == CKR_ATTRIBUTE_TYPE_INVALID ||
	       rv == CKR_ATTRIBUTE_VALUE_INVALID ||
	       rv == CKR_ATTRIBUTE_READ_ONLY ||
	       rv == CKR_TEMPLATE_INCONSISTENT || rv == CKR_ARGUMENTS_BAD;
}

/* With E_CONFLICT, *out is one of them. */
static enum code find(const struct pkcs11_session *s, CK_OBJECT_CLASS class,
    struct span label, struct span id, CK_OBJECT_HANDLE *out, struct err *e)
{
	CK_ATTRIBUTE like[3] = {INTO(CKA_CLASS, class)};
	CK_OBJECT_HANDLE found[2] = {0};
	CK_ULONG like_n = 1, n = 0, more = 1;
	CK_RV rv;

	if (label.p != NULL)
		like[like_n++] = attribute_of(CKA_LABEL, label);
	if (id.p != NULL)
		like[like_n++] = attribute_of(CKA_ID, id);
	rv = s->module->C_FindObjectsInit(s->handle, like, like_n);
	if (rv == CKR_OK) {
		for (; rv == CKR_OK && more > 0 && n < 2; n += more)
			rv = s->module->C_FindObjects(
			    s->handle, found + n, 2 - n, &more);
		(void)s->module->C_FindObjectsFinal(s->handle);
	} else if (class == CKO_CERTIFICATE &&
		   (rejects_template(rv) || rv == CKR_FUNCTION_NOT_SUPPORTED)) {
		rv = CKR_OK; /* a module need not support certificates */
	}
	*out = found[0];
	if (rv != CKR_OK)
		return pkcs11_refused(s, rv, "cannot search for the key", e);
	if (n == 0)
		return err_set(
		    e, E_NOTFOUND, "HSM \"%s\" has no such key", s->name);
	return n == 1 ? E_OK
		      : err_set(e, E_CONFLICT,
			    "HSM \"%s\" has more than one matching key; select "
			    "one with id=",
			    s->name);
}

/* Java's key store, and so EJBCA, puts the alias on a certificate that has the
 * key's ID. */
enum code pkcs11_key_find(const struct pkcs11_session *s,
    const struct pkcs11_uri *uri, CK_OBJECT_HANDLE *out, struct err *e)
{
	enum code rc = find(s, CKO_PRIVATE_KEY, uri->object, uri->id, out, e);
	uint8_t room[FAR_URI_MAX];
	CK_OBJECT_HANDLE cert;
	struct span id;
	CK_RV rv;

	if (rc != E_NOTFOUND || uri->id.p != NULL)
		return rc;
	rc = find(s, CKO_CERTIFICATE, uri->object, ANY, &cert, e);
	if (rc == E_CONFLICT)
		return err_set(e, rc,
		    "HSM \"%s\" has several certificates with that label; "
		    "select the key with id= alone",
		    s->name);
	if (rc != E_OK)
		return rc;
	if ((rv = get(s, cert, INTO(CKA_ID, room), &id)) != CKR_OK)
		return pkcs11_refused(s, rv, "cannot read the key's ID", e);
	return id.len > 0 ? find(s, CKO_PRIVATE_KEY, ANY, id, out, e)
			  : E_NOTFOUND;
}

/* A pair has one ID.  The label decides where several pairs have that ID, or
 * the two halves differ in it. */
static enum code find_beside(const struct pkcs11_session *s,
    CK_OBJECT_HANDLE key, CK_OBJECT_CLASS class, CK_OBJECT_HANDLE *out,
    struct err *e)
{
	uint8_t id_room[FAR_URI_MAX], label_room[FAR_URI_MAX];
	struct span id, label;
	CK_RV rv = get(s, key, INTO(CKA_ID, id_room), &id);
	enum code rc;

	if (rv != CKR_OK)
		return pkcs11_refused(s, rv, "cannot read the key's ID", e);
	rc = find(s, class, ANY, id, out, e);
	if (rc == E_CONFLICT && class == CKO_CERTIFICATE && id.len > 0)
		return E_OK; /* it was renewed */
	if (rc != E_CONFLICT && rc != E_NOTFOUND)
		return rc;
	if ((rv = get(s, key, INTO(CKA_LABEL, label_room), &label)) != CKR_OK)
		return pkcs11_refused(s, rv, "cannot read the key's label", e);
	if (rc == E_CONFLICT)
		return find(s, class, label, id, out, e);
	return label.len > 0 ? find(s, class, label, ANY, out, e) : rc;
}

/* ---- The public key ---- */

static bool is_point(size_t len)
{
	return len == FAR_POINT_LEN || len == PKCS11_POINT_MAX;
}

static bool is_complete(const struct far_signer *k)
{
	return is_point(k->point.len) ||
	       (k->modulus.len > 0 && k->exponent.len > 0);
}

/* A point should be in an OCTET STRING, but some modules give it bare. */
static CK_RV read_key(const struct pkcs11_session *s, CK_OBJECT_HANDLE object,
    CK_KEY_TYPE type, struct pkcs11_public *to, struct far_signer *k)
{
	CK_RV rv;

	if (type == CKK_RSA) {
		rv =
		    get(s, object, INTO(CKA_MODULUS, to->modulus), &k->modulus);
		return rv != CKR_OK
			   ? rv
			   : get(s, object,
				 INTO(CKA_PUBLIC_EXPONENT, to->exponent),
				 &k->exponent);
	}
	rv = get(s, object, INTO(CKA_EC_POINT, to->point), &k->point);
	if (k->point.len > 2 && is_point(k->point.len - 2))
		k->point = span_of(to->point + 2, k->point.len - 2);
	return rv;
}

static struct span number_of(
    const EVP_PKEY *key, const char *name, uint8_t *out, int room)
{
	BIGNUM *n = NULL;
	int len =
	    EVP_PKEY_get_bn_param(key, name, &n) == 1 && BN_num_bytes(n) <= room
		? BN_bn2bin(n, out)
		: 0;

	BN_free(n);
	return span_of(out, (size_t)len);
}

static CK_RV read_cert(const struct pkcs11_session *s, CK_OBJECT_HANDLE object,
    CK_KEY_TYPE type, struct pkcs11_public *to, struct far_signer *k)
{
	static uint8_t room[CERT_MAX];
	struct span der;
	CK_RV rv = get(s, object, INTO(CKA_VALUE, room), &der);
	CLEANUP(X509_freep) X509 *cert = pki_cert_decode(der);
	const EVP_PKEY *key = cert != NULL ? X509_get0_pubkey(cert) : NULL;
	size_t len;

	if (key != NULL && type == CKK_RSA) {
		k->modulus = number_of(key, OSSL_PKEY_PARAM_RSA_N, to->modulus,
		    sizeof(to->modulus));
		k->exponent = number_of(key, OSSL_PKEY_PARAM_RSA_E,
		    to->exponent, sizeof(to->exponent));
	} else if (key != NULL &&
		   EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_PUB_KEY,
		       to->point, sizeof(to->point), &len) == 1) {
		k->point = span_of(to->point, len);
	}
	return rv;
}

static enum code read_beside(const struct pkcs11_session *s,
    CK_OBJECT_HANDLE key, CK_KEY_TYPE type, struct pkcs11_public *to,
    struct far_signer *k, struct err *e)
{
	CK_OBJECT_HANDLE object = CK_INVALID_HANDLE;
	enum code rc = find_beside(s, key, CKO_PUBLIC_KEY, &object, e);
	CK_RV rv = CKR_OK;

	if (rc == E_OK)
		rv = read_key(s, object, type, to, k);
	else if (rc != E_DENIED && (rc = find_beside(s, key, CKO_CERTIFICATE,
					&object, e)) == E_OK)
		rv = read_cert(s, object, type, to, k);
	if (rc == E_NOTFOUND || rc == E_CONFLICT)
		return err_set(e, E_INVAL,
		    "HSM \"%s\" has the private key, but no single public key "
		    "or certificate for it; import one with the same ID",
		    s->name);
	return rv == CKR_OK || rv == CKR_BUFFER_TOO_SMALL
		   ? rc
		   : pkcs11_refused(s, rv, "cannot read the public key", e);
}

enum code pkcs11_key_public(const struct pkcs11_session *s,
    CK_OBJECT_HANDLE key, struct pkcs11_public *to, struct far_signer *k,
    struct err *e)
{
	CK_KEY_TYPE type = CKK_EC;
	struct span value;
	CK_RV rv = get(s, key, INTO(CKA_KEY_TYPE, type), &value);
	enum code rc = E_OK;

	if (rv != CKR_OK)
		return pkcs11_refused(s, rv, "cannot read the key's type", e);
	if (type == CKK_EC ||
	    (type == CKK_RSA &&
		read_key(s, key, type, to, k) != CKR_BUFFER_TOO_SMALL &&
		!is_complete(k)))
		rc = read_beside(s, key, type, to, k, e);
	if (rc != E_OK || is_complete(k))
		return rc;
	return err_set(e, E_INVAL,
	    "the key in HSM \"%s\" is not P-256, P-384 or RSA of at most 4096 "
	    "bits",
	    s->name);
}

/* ---- Generating ---- */

/* The attributes that choose that kind of key, in out; returns how many. */
static CK_ULONG parameters(uint32_t kind, CK_ULONG *bits, CK_ATTRIBUTE out[2])
{
	static uint8_t p256[] = {
	    0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
	static uint8_t p384[] = {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22};
	static uint8_t f4[] = {0x01, 0x00, 0x01};

	*bits = ca_key_algorithm(kind)->rsa_bits;
	if (*bits == 0) {
		out[0] =
		    kind == CA_KEY_P384
			? (CK_ATTRIBUTE){CKA_EC_PARAMS, p384, sizeof(p384)}
			: (CK_ATTRIBUTE){CKA_EC_PARAMS, p256, sizeof(p256)};
		return 1;
	}
	out[0] = (CK_ATTRIBUTE){CKA_MODULUS_BITS, bits, sizeof(*bits)};
	out[1] = (CK_ATTRIBUTE){CKA_PUBLIC_EXPONENT, f4, sizeof(f4)};
	return 2;
}

/* The default of every use is the HSM's choice, so each is switched off.
 * Without `all`, only those are that give such a key a power besides signing.
 */
static CK_RV generate(const struct pkcs11_session *s, CK_SESSION_HANDLE session,
    const CK_ATTRIBUTE name[2], uint32_t kind, bool all)
{
	CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
	CK_ATTRIBUTE public[8] = {
	    name[0], name[1], INTO(CKA_TOKEN, yes), INTO(CKA_VERIFY, yes)};
	CK_ATTRIBUTE private[11] = {name[0], name[1], INTO(CKA_TOKEN, yes),
	    INTO(CKA_SIGN, yes), INTO(CKA_PRIVATE, yes),
	    INTO(CKA_SENSITIVE, yes), INTO(CKA_EXTRACTABLE, no)};
	CK_ULONG bits, public_n = 4 + parameters(kind, &bits, public + 4);
	CK_ULONG private_n = 7;
	CK_MECHANISM how = {
	    bits != 0 ? CKM_RSA_PKCS_KEY_PAIR_GEN : CKM_EC_KEY_PAIR_GEN, NULL,
	    0};
	CK_OBJECT_HANDLE halves[2];

	if (all || bits != 0) {
		public[public_n++] = INTO(CKA_ENCRYPT, no);
		public[public_n++] = INTO(CKA_WRAP, no);
		private[private_n++] = INTO(CKA_DECRYPT, no);
		private[private_n++] = INTO(CKA_UNWRAP, no);
	}
	if (all || bits == 0)
	private[private_n++] = INTO(CKA_DERIVE, no);
	if (all)
	private[private_n++] = INTO(CKA_SIGN_RECOVER, no);
	return s->module->C_GenerateKeyPair(session, &how, public, public_n,
	    private, private_n, &halves[0], &halves[1]);
}

enum code pkcs11_key_generate(const struct pkcs11_session *s,
    const struct pkcs11_uri *uri, uint32_t kind, struct err *e)
{
	uint8_t drawn[ID_LEN];
	CK_ATTRIBUTE name[2] = {
	    attribute_of(CKA_LABEL, uri->object), INTO(CKA_ID, drawn)};
	CK_SESSION_HANDLE session = s->handle;
	CK_RV rv = CKR_OK;

	random_bytes(drawn, sizeof(drawn));
	if (uri->id.p != NULL)
		name[1] = attribute_of(CKA_ID, uri->id);
	if (!s->writable) /* a login holds for all of a process's sessions */
		rv = s->module->C_OpenSession(s->slot,
		    CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &session);
	if (rv == CKR_OK) {
		rv = generate(s, session, name, kind, true);
		if (rejects_template(rv))
			rv = generate(s, session, name, kind, false);
		if (!s->writable)
			(void)s->module->C_CloseSession(session);
	}
	return rv == CKR_OK ? E_OK
			    : pkcs11_refused(s, rv,
				  "cannot generate a key (you can create it "
				  "with the vendor's tool)",
				  e);
}
