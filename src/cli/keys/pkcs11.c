/* pkcs11.c -- p11-kit reads the URIs and loads what speaks to the tokens. */
#include "cli/keys/pkcs11.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ec.h>
#include <p11-kit/p11-kit.h>
#include <p11-kit/uri.h>

#include "base/clock.h"
#include "cli/keys/passphrase.h"
#include "pki/far_key.h"

#define SLOTS_MAX 64
#define TOKENS_MAX 8
#define ID_LEN 16
#define COORDINATE_LEN 32

/* A key of a token. */
struct token {
	CK_FUNCTION_LIST *module;
	CK_SLOT_ID slot;
	CK_SESSION_HANDLE session;
	CK_OBJECT_HANDLE key;
	char name[33]; /* its label */
};

static enum code refused(
    const struct token *t, CK_RV rv, const char *what, struct err *e)
{
	return err_set(e, E_DENIED, "HSM \"%s\": %s: %s", t->name, what,
	    p11_kit_strerror(rv));
}

/* ---- The token ---- */

/* Loaded once, and there until the process ends. */
static CK_FUNCTION_LIST **modules_for(const P11KitUri *uri)
{
	static CK_FUNCTION_LIST **all, *one[2];
	const char *path = p11_kit_uri_get_module_path(uri);

	if (path == NULL) {
		if (all == NULL)
			all = p11_kit_modules_load_and_initialize(0);
		return all;
	}
	one[0] = p11_kit_module_load(path, 0);
	return one[0] != NULL && p11_kit_module_initialize(one[0]) == CKR_OK
		   ? one
		   : NULL;
}

static void take_name(struct token *t, const CK_TOKEN_INFO *info)
{
	size_t n = sizeof(info->label);

	while (n > 0 && info->label[n - 1] == ' ')
		n--;
	memcpy(t->name, info->label, n);
	t->name[n] = '\0';
}

/* Adds to *n how many of that module's tokens match; t is the last of them. */
static void look_into(
    CK_FUNCTION_LIST *module, P11KitUri *uri, struct token *t, size_t *n)
{
	CK_SLOT_ID slots[SLOTS_MAX];
	CK_ULONG slots_n = SLOTS_MAX;
	CK_TOKEN_INFO info;

	if (module->C_GetSlotList(CK_TRUE, slots, &slots_n) != CKR_OK)
		return;
	for (CK_ULONG i = 0; i < slots_n; i++) {
		if (module->C_GetTokenInfo(slots[i], &info) != CKR_OK ||
		    (info.flags & CKF_TOKEN_INITIALIZED) == 0 ||
		    p11_kit_uri_match_token_info(uri, &info) != 1)
			continue;
		t->module = module;
		t->slot = slots[i];
		take_name(t, &info);
		(*n)++;
	}
}

static enum code find_token(struct token *t, P11KitUri *uri, struct err *e)
{
	CK_FUNCTION_LIST **modules = modules_for(uri);
	size_t n = 0;

	if (modules == NULL) {
		err_set(e, E_NOTFOUND, "%s", p11_kit_message());
		return E_NOTFOUND;
	}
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
	    "no HSM matches the URI; check that it is connected and that "
	    "`p11-kit list-modules` shows it");
	return E_NOTFOUND;
}

static enum code log_in(
    const struct token *t, const P11KitUri *uri, struct err *e)
{
	const char *value = p11_kit_uri_get_pin_value(uri);
	struct buf pin = {0};
	enum code rc = E_OK;
	CK_RV rv;

	if (value != NULL)
		rc = buf_add_str(&pin, value) ? E_OK : err_nomem(e);
	else
		rc = pin_get(p11_kit_uri_get_pin_source(uri), t->name, &pin, e);
	if (rc == E_OK) {
		rv = t->module->C_Login(t->session, CKU_USER, pin.p, pin.len);
		if (rv != CKR_OK)
			rc = refused(t, rv, "cannot log in with the PIN", e);
	}
	pki_wipe(&pin);
	return rc;
}

/* One for all keys of a token, until the process ends: it asks for its PIN
 * once, and some tokens have room for a few only. */
static enum code open_session(
    struct token *t, const P11KitUri *uri, struct err *e)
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

/* What the URI says of it, and of which class; how many attributes. */
static CK_ULONG describe(
    P11KitUri *uri, CK_OBJECT_CLASS *class, CK_ATTRIBUTE out[3])
{
	static const CK_ATTRIBUTE_TYPE known[] = {CKA_LABEL, CKA_ID};
	CK_ULONG n = 0;

	out[n++] = (CK_ATTRIBUTE){CKA_CLASS, class, sizeof(*class)};
	for (size_t i = 0; i < 2; i++) {
		const CK_ATTRIBUTE *a =
		    p11_kit_uri_get_attribute(uri, known[i]);

		if (a != NULL)
			out[n++] = *a;
	}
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

/* A pair has one id. */
static enum code read_point(
    const struct token *t, uint8_t out[FAR_POINT_LEN], struct err *e)
{
	CK_OBJECT_CLASS class = CKO_PUBLIC_KEY;
	uint8_t id[256], point[2 + FAR_POINT_LEN]; /* DER: an OCTET STRING */
	CK_ATTRIBUTE like[] = {
	    {CKA_CLASS, &class, sizeof(class)}, {CKA_ID, id, sizeof(id)}};
	CK_ATTRIBUTE value = {CKA_EC_POINT, point, sizeof(point)};
	CK_OBJECT_HANDLE half = CK_INVALID_HANDLE;
	CK_RV rv =
	    t->module->C_GetAttributeValue(t->session, t->key, &like[1], 1);
	enum code rc = rv == CKR_OK
			   ? find_object(t, like, 2, &half, e)
			   : refused(t, rv, "cannot read the key's ID", e);

	if (rc != E_OK)
		return err_wrap(e, rc, "reading the public key");
	rv = t->module->C_GetAttributeValue(t->session, half, &value, 1);
	if (rv != CKR_OK || value.ulValueLen != sizeof(point))
		return err_set(
		    e, E_INVAL, "the key in HSM \"%s\" is not P-256", t->name);
	memcpy(out, point + 2, FAR_POINT_LEN);
	return E_OK;
}

static enum code make_pair(const struct token *t, P11KitUri *uri, struct err *e)
{
	static uint8_t p256[] = {
	    0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
	const CK_ATTRIBUTE *label = p11_kit_uri_get_attribute(uri, CKA_LABEL);
	const CK_ATTRIBUTE *given = p11_kit_uri_get_attribute(uri, CKA_ID);
	CK_MECHANISM how = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
	CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
	uint8_t drawn[ID_LEN];
	CK_ATTRIBUTE none = {CKA_LABEL, NULL, 0};
	CK_ATTRIBUTE name = label != NULL ? *label : none;
	CK_ATTRIBUTE fresh = {CKA_ID, drawn, ID_LEN};
	CK_ATTRIBUTE id = given != NULL ? *given : fresh;
	CK_ATTRIBUTE public[] = {name, id, {CKA_TOKEN, &yes, sizeof(yes)},
	    {CKA_VERIFY, &yes, sizeof(yes)},
	    {CKA_EC_PARAMS, p256, sizeof(p256)}};
	CK_ATTRIBUTE private[] = {name, id, {CKA_TOKEN, &yes, sizeof(yes)},
	    {CKA_SIGN, &yes, sizeof(yes)}, {CKA_PRIVATE, &yes, sizeof(yes)},
	    {CKA_SENSITIVE, &yes, sizeof(yes)},
	    {CKA_EXTRACTABLE, &no, sizeof(no)}};
	CK_OBJECT_HANDLE half;
	CK_RV rv;

	random_bytes(drawn, sizeof(drawn));
	rv = t->module->C_GenerateKeyPair(
	    t->session, &how, public, 5, private, 7, &half, &half);
	return rv == CKR_OK ? E_OK : refused(t, rv, "cannot generate a key", e);
}

static enum code find_key(
    struct token *t, P11KitUri *uri, bool make, struct err *e)
{
	CK_OBJECT_CLASS class = CKO_PRIVATE_KEY;
	CK_ATTRIBUTE like[3];
	CK_ULONG n = describe(uri, &class, like);
	enum code rc = find_object(t, like, n, &t->key, e);

	if (rc != E_NOTFOUND || !make)
		return rc;
	rc = make_pair(t, uri, e);
	return rc == E_OK ? find_object(t, like, n, &t->key, e) : rc;
}

/* ---- For OpenSSL ---- */

static size_t sign(
    void *token, const uint8_t digest[SHA256_LEN], uint8_t out[CA_SIG_MAX])
{
	/* A session has one operation at a time, and several threads may each
	 * be in a TLS handshake. */
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	const struct token *t = token;
	CK_MECHANISM how = {CKM_ECDSA, NULL, 0};
	uint8_t rs[2 * COORDINATE_LEN];
	CK_ULONG n = sizeof(rs);
	ECDSA_SIG *sig;
	int len = 0;
	CK_RV rv;

	pthread_mutex_lock(&lock);
	rv = t->module->C_SignInit(t->session, &how, t->key);
	if (rv == CKR_OK)
		rv = t->module->C_Sign(
		    t->session, (void *)(uintptr_t)digest, SHA256_LEN, rs, &n);
	pthread_mutex_unlock(&lock);
	if (rv != CKR_OK || n != sizeof(rs))
		return 0;
	sig = ECDSA_SIG_new();
	if (ECDSA_SIG_set0(sig, BN_bin2bn(rs, COORDINATE_LEN, NULL),
		BN_bin2bn(rs + COORDINATE_LEN, COORDINATE_LEN, NULL)) == 1)
		len = i2d_ECDSA_SIG(sig, &out);
	ECDSA_SIG_free(sig);
	return len > 0 ? (size_t)len : 0;
}

/* ---- All of it ---- */

bool pkcs11_is_uri(struct span file)
{
	return file.len > 7 && memcmp(file.p, "pkcs11:", 7) == 0;
}

static enum code open_key(
    P11KitUri *uri, bool make, EVP_PKEY **out, struct err *e)
{
	struct token *t = calloc(1, sizeof(*t));
	struct far_key k = {.sign = sign, .close = free, .ctx = t};
	enum code rc;

	if (t == NULL)
		return err_nomem(e);
	rc = find_token(t, uri, e);
	if (rc == E_OK)
		rc = open_session(t, uri, e);
	if (rc == E_OK)
		rc = find_key(t, uri, make, e);
	if (rc == E_OK)
		rc = read_point(t, k.point, e);
	if (rc == E_OK)
		rc = far_key_make(out, &k, e);
	if (rc != E_OK)
		free(t);
	return rc;
}

/* number: of several that the URI names together, by their ids; NULL: it names
 * one. */
static enum code take(const char *text, const uint8_t *number, bool make,
    EVP_PKEY **out, struct err *e)
{
	P11KitUri *uri = p11_kit_uri_new();
	CK_ATTRIBUTE id = {
	    CKA_ID, (void *)(uintptr_t)number, number != NULL ? 1 : 0};
	enum code rc = E_OK;

	*out = NULL;
	if (p11_kit_uri_parse(text, P11_KIT_URI_FOR_ANY, uri) !=
		P11_KIT_URI_OK ||
	    p11_kit_uri_any_unrecognized(uri))
		rc = err_set(e, E_INVAL, "not a valid PKCS#11 URI (RFC 7512)");
	else if (p11_kit_uri_get_attribute(uri, CKA_LABEL) == NULL &&
		 p11_kit_uri_get_attribute(uri, CKA_ID) == NULL)
		rc = err_set(
		    e, E_INVAL, "the URI names no key; add object=NAME");
	if (rc == E_OK && number != NULL)
		(void)p11_kit_uri_set_attribute(uri, &id);
	if (rc == E_OK)
		rc = open_key(uri, make, out, e);
	p11_kit_uri_free(uri);
	/* What follows the ? may be a PIN. */
	return rc == E_OK
		   ? rc
		   : err_wrap(e, rc, "%.*s", (int)strcspn(text, "?"), text);
}

enum code pkcs11_open(struct span uri, EVP_PKEY **out, struct err *e)
{
	char text[FAR_URI_MAX];

	if (uri.len >= sizeof(text))
		return err_set(e, E_INVAL, "the PKCS#11 URI is too long");
	memcpy(text, uri.p, uri.len);
	text[uri.len] = '\0';
	return take(text, NULL, false, out, e);
}

enum code pkcs11_numbered(
    const char *uri, uint8_t number, EVP_PKEY **out, struct err *e)
{
	return take(uri, &number, true, out, e);
}

enum code pkcs11_take(const struct cli_args *a, const char *option,
    struct operator_token_key *key, struct err *e)
{
	*key = (struct operator_token_key){.uri = cli_value(a, option)};
	return key->uri == NULL ? E_OK
				: take(key->uri, NULL, true, &key->key, e);
}
