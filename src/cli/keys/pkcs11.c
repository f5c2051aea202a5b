/* pkcs11.c -- Finds, generates and uses keys through a PKCS #11 module. */
#include "cli/keys/pkcs11.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ec.h>

#include "base/clock.h"
#include "cli/keys/passphrase.h"
#include "cli/keys/pin_guard.h"
#include "cli/keys/pkcs11_module.h"
#include "cli/keys/pkcs11_uri.h"
#include "pki/far_key.h"
#include "pki/root.h"

#define SLOTS_MAX 64
#define TOKENS_MAX 8
#define ID_LEN 16
#define POINT_MAX 97 /* P-384, uncompressed */

/* A key of a token. */
struct token {
	CK_FUNCTION_LIST *module;
	CK_SLOT_ID slot;
	CK_SESSION_HANDLE session;
	CK_OBJECT_HANDLE key;
	size_t coordinate_len; /* of its curve; 0: RSA */
	char name[33]; /* its label */
};

static enum code refused(
    const struct token *t, CK_RV rv, const char *what, struct err *e)
{
	return err_set(e, E_DENIED, "HSM \"%s\": %s: %s", t->name, what,
	    pkcs11_result_text(rv));
}

/* ---- The token ---- */

static void take_name(struct token *t, const CK_TOKEN_INFO *info)
{
	size_t n = sizeof(info->label);

	while (n > 0 && info->label[n - 1] == ' ')
		n--;
	memcpy(t->name, info->label, n);
	t->name[n] = '\0';
}

/* Adds to *n how many of that module's tokens match; t is the last of them. */
static void look_into(CK_FUNCTION_LIST *module, const struct pkcs11_uri *uri,
    struct token *t, size_t *n)
{
	CK_SLOT_ID slots[SLOTS_MAX];
	CK_ULONG slots_n = SLOTS_MAX;
	CK_TOKEN_INFO info;

	if (module->C_GetSlotList(CK_TRUE, slots, &slots_n) != CKR_OK)
		return;
	for (CK_ULONG i = 0; i < slots_n; i++) {
		if (module->C_GetTokenInfo(slots[i], &info) != CKR_OK ||
		    (info.flags & CKF_TOKEN_INITIALIZED) == 0 ||
		    !pkcs11_uri_matches(uri, &info))
			continue;
		t->module = module;
		t->slot = slots[i];
		take_name(t, &info);
		(*n)++;
	}
}

static enum code find_token(
    struct token *t, const struct pkcs11_uri *uri, struct err *e)
{
	CK_FUNCTION_LIST **modules = NULL;
	enum code rc =
	    pkcs11_modules((const char *)uri->module_path.p, &modules, e);
	size_t n = 0;

	if (rc != E_OK)
		return rc;
	for (; *modules != NULL; modules++)
		look_into(*modules, uri, t, &n);
	if (n == 1)
		return E_OK;
	if (n > 1) {
		err_set(e, E_CONFLICT,
		    "%zu HSMs match the URI; select one with token=LABEL", n);
		return E_CONFLICT;
	}
	err_set(e, E_NOTFOUND,
	    "no HSM matches the URI; check that it is connected and that %s",
	    uri->module_path.p == NULL ? "`p11-kit list-modules` shows it"
				       : "module-path names its module");
	return E_NOTFOUND;
}

static enum code log_in(
    const struct token *t, const struct pkcs11_uri *uri, struct err *e)
{
	const char *value = (const char *)uri->pin_value.p;
	struct buf pin = {0};
	enum code rc = E_OK;
	CK_RV rv;

	if (value != NULL)
		rc = buf_add_str(&pin, value) ? E_OK : err_nomem(e);
	else
		rc = pin_get((const char *)uri->pin_source.p, t->name, &pin, e);
	if (rc == E_OK)
		rc = pin_guard_check(t->module, t->slot, buf_span(&pin), e);
	if (rc == E_OK) {
		rv = t->module->C_Login(t->session, CKU_USER, pin.p, pin.len);
		pin_guard_note(buf_span(&pin), rv);
		/* Two keys' URIs may reach one HSM by different paths. */
		if (rv != CKR_OK && rv != CKR_USER_ALREADY_LOGGED_IN)
			rc = refused(t, rv, "cannot log in with the PIN", e);
	}
	pki_wipe(&pin);
	return rc;
}

/* One for all keys of a token, until the process ends: it asks for its PIN
 * once, and some tokens have room for a few only. */
static enum code open_session(
    struct token *t, const struct pkcs11_uri *uri, struct err *e)
{
	static struct token open[TOKENS_MAX];
	static size_t n;
	enum code rc;
	CK_RV rv;

	for (size_t i = 0; i < n; i++)
		if (open[i].module == t->module && open[i].slot == t->slot) {
			t->session = open[i].session;
			return E_OK;
		}
	if (n == TOKENS_MAX)
		return err_set(e, E_EXHAUSTED,
		    "cannot open more than %d HSMs at once", TOKENS_MAX);
	rv = t->module->C_OpenSession(t->slot,
	    CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &t->session);
	if (rv != CKR_OK)
		return refused(t, rv, "cannot open a session", e);
	rc = log_in(t, uri, e);
	if (rc == E_OK)
		open[n++] = *t;
	else
		(void)t->module->C_CloseSession(t->session);
	return rc;
}

/* ---- The key ---- */

static CK_ATTRIBUTE attribute_of(CK_ATTRIBUTE_TYPE type, struct span value)
{
	return (CK_ATTRIBUTE){type, (void *)(uintptr_t)value.p, value.len};
}

/* What the URI says of it, and of which class; how many attributes. */
static CK_ULONG describe(
    const struct pkcs11_uri *uri, CK_OBJECT_CLASS *class, CK_ATTRIBUTE out[3])
{
	CK_ULONG n = 0;

	out[n++] = (CK_ATTRIBUTE){CKA_CLASS, class, sizeof(*class)};
	if (uri->object.p != NULL)
		out[n++] = attribute_of(CKA_LABEL, uri->object);
	if (uri->id.p != NULL)
		out[n++] = attribute_of(CKA_ID, uri->id);
	return n;
}

static enum code find_object(const struct token *t, CK_ATTRIBUTE *like,
    CK_ULONG like_n, CK_OBJECT_HANDLE *out, struct err *e)
{
	CK_OBJECT_HANDLE found[2];
	CK_ULONG n = 0;
	CK_RV rv = t->module->C_FindObjectsInit(t->session, like, like_n);

	if (rv == CKR_OK) {
		rv = t->module->C_FindObjects(t->session, found, 2, &n);
		(void)t->module->C_FindObjectsFinal(t->session);
	}
	if (rv != CKR_OK)
		return refused(t, rv, "cannot search for the key", e);
	if (n != 1)
		return n == 0 ? err_set(e, E_NOTFOUND,
				    "HSM \"%s\" has no such key", t->name)
			      : err_set(e, E_CONFLICT,
				    "HSM \"%s\" has more than one matching "
				    "key; select one with id=",
				    t->name);
	*out = found[0];
	return E_OK;
}

/* Where the public half of a key is read into. */
struct public_half {
	uint8_t point[2 + POINT_MAX]; /* DER: an OCTET STRING */
	uint8_t modulus[CA_ROOT_SIG_MAX + 1], exponent[8];
};

static enum code unsupported(const struct token *t, struct err *e)
{
	return err_set(e, E_INVAL,
	    "the key in HSM \"%s\" is not P-256, P-384 or RSA of at most 4096 "
	    "bits",
	    t->name);
}

/* A pair has one ID.  The issuer keys of two nodes have the same IDs, so the
 * label decides between them. */
static enum code find_public(
    const struct token *t, CK_OBJECT_HANDLE *out, struct err *e)
{
	CK_OBJECT_CLASS class = CKO_PUBLIC_KEY;
	uint8_t id[256], label[FAR_URI_MAX];
	CK_ATTRIBUTE like[] = {{CKA_CLASS, &class, sizeof(class)},
	    {CKA_ID, id, sizeof(id)}, {CKA_LABEL, label, sizeof(label)}};
	enum code rc = E_CONFLICT;

	for (CK_ULONG n = 2; n <= 3 && rc == E_CONFLICT; n++) {
		CK_RV rv = t->module->C_GetAttributeValue(
		    t->session, t->key, &like[n - 1], 1);

		if (rv != CKR_OK)
			return refused(
			    t, rv, "cannot read the key's ID or label", e);
		rc = find_object(t, like, n, out, e);
	}
	return rc;
}

static enum code read_point(struct token *t, struct public_half *to,
    struct far_signer *k, struct err *e)
{
	CK_ATTRIBUTE value = {CKA_EC_POINT, to->point, sizeof(to->point)};
	CK_OBJECT_HANDLE half = CK_INVALID_HANDLE;
	enum code rc = find_public(t, &half, e);
	CK_RV rv;

	if (rc != E_OK)
		return err_wrap(e, rc, "reading the public key");
	rv = t->module->C_GetAttributeValue(t->session, half, &value, 1);
	if (rv != CKR_OK || (value.ulValueLen != 2 + FAR_POINT_LEN &&
				value.ulValueLen != 2 + POINT_MAX))
		return unsupported(t, e);
	k->point = span_of(to->point + 2, value.ulValueLen - 2);
	t->coordinate_len = k->point.len / 2;
	return E_OK;
}

static enum code read_public(struct token *t, struct public_half *to,
    struct far_signer *k, struct err *e)
{
	CK_KEY_TYPE type = CKK_EC;
	CK_ATTRIBUTE kind = {CKA_KEY_TYPE, &type, sizeof(type)};
	CK_ATTRIBUTE rsa[] = {{CKA_MODULUS, to->modulus, sizeof(to->modulus)},
	    {CKA_PUBLIC_EXPONENT, to->exponent, sizeof(to->exponent)}};
	CK_RV rv = t->module->C_GetAttributeValue(t->session, t->key, &kind, 1);

	if (rv != CKR_OK)
		return refused(t, rv, "cannot read the key's type", e);
	if (type == CKK_EC)
		return read_point(t, to, k, e);
	if (type != CKK_RSA || t->module->C_GetAttributeValue(
				   t->session, t->key, rsa, 2) != CKR_OK)
		return unsupported(t, e);
	k->modulus = span_of(to->modulus, rsa[0].ulValueLen);
	k->exponent = span_of(to->exponent, rsa[1].ulValueLen);
	return E_OK;
}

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

static enum code make_pair(const struct token *t, const struct pkcs11_uri *uri,
    uint32_t kind, struct err *e)
{
	CK_MECHANISM how = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
	CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
	uint8_t drawn[ID_LEN];
	CK_ATTRIBUTE name = attribute_of(CKA_LABEL, uri->object);
	CK_ATTRIBUTE id = attribute_of(
	    CKA_ID, uri->id.p != NULL ? uri->id : span_of(drawn, ID_LEN));
	CK_ATTRIBUTE public[6] = {name, id, {CKA_TOKEN, &yes, sizeof(yes)},
	    {CKA_VERIFY, &yes, sizeof(yes)}};
	CK_ATTRIBUTE private[] = {name, id, {CKA_TOKEN, &yes, sizeof(yes)},
	    {CKA_SIGN, &yes, sizeof(yes)}, {CKA_PRIVATE, &yes, sizeof(yes)},
	    {CKA_SENSITIVE, &yes, sizeof(yes)},
	    {CKA_EXTRACTABLE, &no, sizeof(no)}};
	CK_ULONG bits, n = 4 + parameters(kind, &bits, public + 4);
	CK_OBJECT_HANDLE half;
	CK_RV rv;

	if (bits != 0)
		how.mechanism = CKM_RSA_PKCS_KEY_PAIR_GEN;
	random_bytes(drawn, sizeof(drawn));
	rv = t->module->C_GenerateKeyPair(
	    t->session, &how, public, n, private, 7, &half, &half);
	return rv == CKR_OK ? E_OK : refused(t, rv, "cannot generate a key", e);
}

/* make: the kind of key to generate if there is none, or 0. */
static enum code find_key(
    struct token *t, const struct pkcs11_uri *uri, uint32_t make, struct err *e)
{
	CK_OBJECT_CLASS class = CKO_PRIVATE_KEY;
	CK_ATTRIBUTE like[3];
	CK_ULONG n = describe(uri, &class, like);
	enum code rc = find_object(t, like, n, &t->key, e);

	if (rc != E_NOTFOUND || make == 0)
		return rc;
	rc = make_pair(t, uri, make, e);
	return rc == E_OK ? find_object(t, like, n, &t->key, e) : rc;
}

/* ---- For OpenSSL ---- */

/* PKCS#11 gives r and s side by side. */
static size_t ecdsa_der(struct span rs, uint8_t *out, size_t room)
{
	ECDSA_SIG *sig = ECDSA_SIG_new();
	int half = (int)rs.len / 2, len = 0;

	if (ECDSA_SIG_set0(sig, BN_bin2bn(rs.p, half, NULL),
		BN_bin2bn(rs.p + half, half, NULL)) == 1 &&
	    i2d_ECDSA_SIG(sig, NULL) <= (int)room)
		len = i2d_ECDSA_SIG(sig, &out);
	ECDSA_SIG_free(sig);
	return len > 0 ? (size_t)len : 0;
}

static _Thread_local CK_RV sign_result;

const char *pkcs11_sign_failure(void)
{
	return sign_result == CKR_OK ? "the signature is malformed"
				     : pkcs11_result_text(sign_result);
}

static size_t sign(void *token, struct span input, uint8_t *out, size_t room)
{
	/* A session has one operation at a time, and several threads may each
	 * be in a TLS handshake. */
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	const struct token *t = token;
	bool rsa = t->coordinate_len == 0;
	CK_MECHANISM how = {rsa ? CKM_RSA_PKCS : CKM_ECDSA, NULL, 0};
	uint8_t rs[POINT_MAX];
	CK_ULONG n = rsa ? room : 2 * t->coordinate_len;
	CK_RV rv;

	pthread_mutex_lock(&lock);
	rv = t->module->C_SignInit(t->session, &how, t->key);
	if (rv == CKR_OK)
		rv = t->module->C_Sign(t->session, (void *)(uintptr_t)input.p,
		    input.len, rsa ? out : rs, &n);
	pthread_mutex_unlock(&lock);
	sign_result = rv;
	if (rv != CKR_OK)
		return 0;
	if (rsa)
		return n;
	return n == 2 * t->coordinate_len ? ecdsa_der(span_of(rs, n), out, room)
					  : 0;
}

/* ---- All of it ---- */

bool pkcs11_is_uri(struct span file)
{
	return file.len > 7 && memcmp(file.p, "pkcs11:", 7) == 0;
}

static enum code open_key(
    const struct pkcs11_uri *uri, uint32_t make, EVP_PKEY **out, struct err *e)
{
	struct token *t = calloc(1, sizeof(*t));
	struct far_signer k = {.sign = sign, .close = free, .ctx = t};
	struct public_half half;
	enum code rc;

	if (t == NULL)
		return err_nomem(e);
	rc = find_token(t, uri, e);
	if (rc == E_OK)
		rc = open_session(t, uri, e);
	if (rc == E_OK)
		rc = find_key(t, uri, make, e);
	if (rc == E_OK)
		rc = read_public(t, &half, &k, e);
	if (rc == E_OK)
		rc = far_key_wrap(out, &k, e);
	if (rc != E_OK)
		free(t);
	return rc;
}

static enum code take(
    const char *text, uint32_t make, EVP_PKEY **out, struct err *e)
{
	struct pkcs11_uri uri;
	enum code rc = pkcs11_uri_read(text, &uri, e);

	*out = NULL;
	if (rc == E_OK && uri.object.p == NULL && uri.id.p == NULL)
		rc = err_set(
		    e, E_INVAL, "the URI names no key; add object=NAME");
	if (rc == E_OK)
		rc = open_key(&uri, make, out, e);
	OPENSSL_cleanse(&uri, sizeof(uri));
	/* What follows the ? may be a PIN. */
	return rc == E_OK
		   ? rc
		   : err_wrap(e, rc, "%.*s", (int)strcspn(text, "?"), text);
}

/* Only a root may have a key of another type. */
static enum code only_p256(enum code rc, EVP_PKEY **key, struct err *e)
{
	if (rc != E_OK || pki_key_kind(*key) == CA_KEY_P256)
		return rc;
	EVP_PKEY_free(*key);
	*key = NULL;
	return err_set(e, E_INVAL,
	    "the key in the HSM is not P-256, as an operator's or an issuer's "
	    "must be; name another with object=");
}

enum code pkcs11_open_root(
    struct span uri, uint32_t make, EVP_PKEY **out, struct err *e)
{
	char text[FAR_URI_MAX];

	if (uri.len >= sizeof(text))
		return err_set(e, E_INVAL, "the PKCS#11 URI is too long");
	memcpy(text, uri.p, uri.len);
	text[uri.len] = '\0';
	return take(text, make, out, e);
}

enum code pkcs11_open(struct span uri, EVP_PKEY **out, struct err *e)
{
	return only_p256(pkcs11_open_root(uri, 0, out, e), out, e);
}

/* label: in place of the URI's, unless it is NULL. */
static enum code open_by_id(const char *text, const struct span *label,
    struct span id, bool make, EVP_PKEY **out, struct err *e)
{
	struct pkcs11_uri uri;
	enum code rc = pkcs11_uri_read(text, &uri, e);

	*out = NULL;
	if (rc == E_OK && uri.object.p == NULL && uri.id.p == NULL)
		rc = err_set(
		    e, E_INVAL, "the URI names no key; add object=NAME");
	if (label != NULL)
		uri.object = *label;
	uri.id = id;
	if (rc == E_OK)
		rc = open_key(&uri, make ? CA_KEY_P256 : 0, out, e);
	OPENSSL_cleanse(&uri, sizeof(uri));
	return only_p256(rc, out, e);
}

enum code pkcs11_issuer(
    const char *uri, struct span id, bool make, EVP_PKEY **out, struct err *e)
{
	return open_by_id(uri, NULL, id, make, out, e);
}

enum code pkcs11_id_taken(const char *uri, struct span id, struct err *e)
{
	EVP_PKEY *key;
	enum code rc = open_by_id(uri, &(struct span){0}, id, false, &key, e);

	EVP_PKEY_free(key);
	/* Several keys have it, or one of another type. */
	return rc == E_CONFLICT || rc == E_INVAL ? E_OK : rc;
}

enum code pkcs11_shared(
    const char *uri, struct span id, bool make, EVP_PKEY **out, struct err *e)
{
	const struct span label = span_str("quorate-shared");

	return open_by_id(uri, &label, id, make, out, e);
}

enum code pkcs11_take(const struct cli_args *a, const char *option,
    struct operator_token_key *key, struct err *e)
{
	*key = (struct operator_token_key){.uri = cli_value(a, option)};
	return key->uri == NULL
		   ? E_OK
		   : only_p256(take(key->uri, CA_KEY_P256, &key->key, e),
			 &key->key, e);
}
