/* pkcs11.c -- Finds, generates and uses keys through a PKCS #11 module. */
#include "cli/keys/pkcs11.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ec.h>

#include "cli/keys/passphrase.h"
#include "cli/keys/pkcs11_login.h"
#include "cli/keys/pkcs11_object.h"
#include "pki/far_key.h"
#include "pki/root.h"

/* A key of a token. */
struct token {
	struct pkcs11_session *session;
	CK_OBJECT_HANDLE key;
	size_t coordinate_len; /* of its curve; 0: RSA */
	bool wants_pin;        /* for every signature */
	unsigned reopened;     /* the session's count when the key was found */
	struct pkcs11_public half;
	/* As it is stored.  Empty for a node's key: the node replaces a worker
	 * that lost its session. */
	char uri[FAR_URI_MAX];
};

/* Where a URI comes from. */
enum origin {
	STORED, /* an operator or data directory: see pkcs11_session_open */
	NEW_NODE,
	TYPED, /* its key is also tested */
};

static struct err sign_failure;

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

static void token_free(void *token)
{
	OPENSSL_cleanse(token, sizeof(struct token));
	free(token);
}

static bool find_again(struct token *t)
{
	struct pkcs11_public half = {0};
	struct far_signer k = {0};
	struct pkcs11_uri uri;
	bool same =
	    pkcs11_uri_read(t->uri, &uri, NULL) == E_OK &&
	    pkcs11_key_find(t->session, &uri, &t->key, NULL) == E_OK &&
	    pkcs11_key_public(t->session, t->key, &half, &k, NULL) == E_OK &&
	    memcmp(&half, &t->half, sizeof(half)) == 0;

	OPENSSL_cleanse(&uri, sizeof(uri));
	if (same)
		t->reopened = t->session->reopened;
	return same;
}

static bool is_lost(CK_RV rv)
{
	return rv == CKR_SESSION_HANDLE_INVALID || rv == CKR_SESSION_CLOSED ||
	       rv == CKR_USER_NOT_LOGGED_IN || rv == CKR_KEY_HANDLE_INVALID ||
	       rv == CKR_OBJECT_HANDLE_INVALID || rv == CKR_DEVICE_ERROR ||
	       rv == CKR_DEVICE_REMOVED || rv == CKR_TOKEN_NOT_PRESENT;
}

static CK_RV sign_once(
    struct token *t, struct span input, uint8_t *out, CK_ULONG *n)
{
	struct pkcs11_session *s = t->session;
	CK_MECHANISM how = {
	    t->coordinate_len == 0 ? CKM_RSA_PKCS : CKM_ECDSA, NULL, 0};
	CK_RV rv, login;

	if (s->bad_pin != CKR_OK)
		return s->bad_pin;
	if (t->reopened != s->reopened && !find_again(t))
		return CKR_KEY_HANDLE_INVALID;
	if ((rv = s->module->C_SignInit(s->handle, &how, t->key)) != CKR_OK)
		return rv;
	login =
	    t->wants_pin ? pkcs11_give_pin(s, CKU_CONTEXT_SPECIFIC) : CKR_OK;
	/* Also after a failed login, to end the operation. */
	rv = s->module->C_Sign(
	    s->handle, (void *)(uintptr_t)input.p, input.len, out, n);
	return rv != CKR_OK && login != CKR_OK ? login : rv;
}

static size_t sign(void *token, struct span input, uint8_t *out, size_t room)
{
	/* A session has one operation at a time, and several threads may each
	 * be in a TLS handshake. */
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	struct token *t = token;
	struct pkcs11_session *s = t->session;
	bool rsa = t->coordinate_len == 0;
	uint8_t rs[PKCS11_POINT_MAX];
	CK_ULONG most = rsa ? room : 2 * t->coordinate_len, n = most;
	CK_RV rv;

	pthread_mutex_lock(&lock);
	rv = sign_once(t, input, rsa ? out : rs, &n);
	if (is_lost(rv) && t->uri[0] != '\0' &&
	    (rv = pkcs11_session_reopen(s)) == CKR_OK) {
		n = most;
		rv = sign_once(t, input, rsa ? out : rs, &n);
	}
	if (rv == CKR_OK && !rsa && n != 2 * t->coordinate_len)
		rv = CKR_SIGNATURE_LEN_RANGE;
	sign_failure.text[0] = '\0';
	if (rv != CKR_OK)
		pkcs11_refused(s, rv, "cannot sign", &sign_failure);
	pthread_mutex_unlock(&lock);
	if (rv != CKR_OK)
		return 0;
	return rsa ? n : ecdsa_der(span_of(rs, n), out, room);
}

const char *pkcs11_sign_failure(void)
{
	return sign_failure.text[0] != '\0' ? sign_failure.text : NULL;
}

/* ---- All of it ---- */

bool pkcs11_is_uri(struct span file)
{
	return file.len > 7 && memcmp(file.p, "pkcs11:", 7) == 0;
}

/* make: the kind of key to generate if there is none, or 0. */
static enum code find_key(
    struct token *t, const struct pkcs11_uri *uri, uint32_t make, struct err *e)
{
	struct pkcs11_session *s = t->session;
	enum code rc = pkcs11_key_find(s, uri, &t->key, e);

	if (rc == E_NOTFOUND && !s->logged_in) {
		if ((rc = pkcs11_log_in(s, uri, e)) != E_OK)
			return err_wrap(
			    e, rc, "no such key is visible without a login");
		rc = pkcs11_key_find(s, uri, &t->key, e);
	}
	if (rc == E_NOTFOUND && make != 0 &&
	    (rc = pkcs11_key_generate(s, uri, make, e)) == E_OK)
		rc = pkcs11_key_find(s, uri, &t->key, e);
	t->reopened = s->reopened;
	t->wants_pin =
	    rc == E_OK && pkcs11_key_has(s, t->key, CKA_ALWAYS_AUTHENTICATE);
	return t->wants_pin ? pkcs11_log_in(s, uri, e) : rc;
}

static void warn_of_powers(const struct token *t)
{
	const struct pkcs11_session *s = t->session;

	if (pkcs11_key_has(s, t->key, CKA_EXTRACTABLE))
		fprintf(stderr,
		    "Warning: HSM \"%s\" lets this key be exported "
		    "(CKA_EXTRACTABLE).\n",
		    s->name);
	if (t->coordinate_len == 0 &&
	    (pkcs11_key_has(s, t->key, CKA_DECRYPT) ||
		pkcs11_key_has(s, t->key, CKA_UNWRAP)))
		fprintf(stderr,
		    "Warning: HSM \"%s\" lets this key decrypt; clear "
		    "CKA_DECRYPT and CKA_UNWRAP with the vendor's tool.\n",
		    s->name);
}

static void warn_of_pin_source(const struct pkcs11_uri *uri)
{
	const char *source = (const char *)uri->pin_source.p;

	if (source != NULL && pin_file(source)[0] != '/')
		(void)fputs("Warning: pin-source is relative, so the key opens "
			    "only from this directory.\nWrite an absolute path "
			    "in the key file.\n",
		    stderr);
}

/* Only a convention ties the two halves together.  A key of no known kind is
 * the caller's to refuse. */
static enum code test_pair(EVP_PKEY *key, struct err *e)
{
	const struct span text = span_str("quorate key test v1");
	CLEANUP(buf_free) struct buf sig = {0}, spki = {0};
	enum code rc;

	if (pki_key_kind(key) == 0)
		return E_OK;
	rc = pki_issuer_sign(&sig, key, text, e);
	if (rc != E_OK && pkcs11_sign_failure() != NULL) {
		rc = err_copy(e, E_DENIED, &sign_failure);
		sign_failure.text[0] = '\0'; /* so that it is told once */
	}
	if (rc == E_OK && (rc = pki_key_spki(&spki, key, e)) == E_OK &&
	    !pki_issuer_verify(buf_span(&spki), text, buf_span(&sig)))
		rc = err_set(e, E_CONFLICT,
		    "the public key or certificate with this key's ID or label "
		    "belongs to another key; give the pair an ID of its own");
	return rc;
}

/* text: NULL for a node's key.  Otherwise the URI's text, which is replaced by
 * the one to store; the key owns that. */
static enum code open_key(const struct pkcs11_uri *uri, const char **text,
    enum origin from, uint32_t make, EVP_PKEY **out, struct err *e)
{
	struct token *t = calloc(1, sizeof(*t));
	struct far_signer k = {.sign = sign, .close = token_free, .ctx = t};
	enum code rc;

	if (t == NULL)
		return err_nomem(e);
	if (text != NULL)
		(void)snprintf(t->uri, sizeof(t->uri), "%s", *text);
	rc = pkcs11_session_open(uri, from == STORED, &t->session, e);
	if (rc == E_OK && from == TYPED) {
		warn_of_pin_source(uri);
		rc = pkcs11_uri_bind(t->uri, uri, &t->session->info, e);
	}
	if (rc == E_OK)
		rc = find_key(t, uri, make, e);
	if (rc == E_OK)
		rc = pkcs11_key_public(t->session, t->key, &t->half, &k, e);
	t->coordinate_len = k.point.len / 2;
	if (rc == E_OK && from == TYPED)
		warn_of_powers(t);
	if (rc == E_OK)
		rc = far_key_wrap(out, &k, e);
	if (rc != E_OK) {
		token_free(t);
	} else if (from == TYPED && (rc = test_pair(*out, e)) != E_OK) {
		EVP_PKEY_free(*out);
		*out = NULL;
	} else if (text != NULL) {
		*text = t->uri;
	}
	return rc;
}

/* How much of a URI an error may quote: a PIN can also be in the path. */
static int quotable(const char *text)
{
	const char *pin = strstr(text, "pin-value");
	size_t len = strcspn(text, "?");

	return (
	    int)(pin != NULL && pin < text + len ? (size_t)(pin - text) : len);
}

static enum code take(const char *text, enum origin from, uint32_t make,
    struct operator_token_key *out, struct err *e)
{
	struct pkcs11_uri uri;
	enum code rc = pkcs11_uri_read(text, &uri, e);

	*out = (struct operator_token_key){.uri = text};
	if (rc == E_OK && uri.object.p == NULL && uri.id.p == NULL)
		rc = err_set(
		    e, E_INVAL, "the URI names no key; add object=NAME");
	if (rc == E_OK)
		rc = open_key(&uri, &out->uri, from, make, &out->key, e);
	OPENSSL_cleanse(&uri, sizeof(uri));
	return rc == E_OK ? rc : err_wrap(e, rc, "%.*s", quotable(text), text);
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

enum code pkcs11_open_root(struct span uri, EVP_PKEY **out, struct err *e)
{
	char text[FAR_URI_MAX];
	struct operator_token_key key;
	enum code rc;

	if (uri.len >= sizeof(text))
		return err_set(e, E_INVAL, "the PKCS#11 URI is too long");
	memcpy(text, uri.p, uri.len);
	text[uri.len] = '\0';
	rc = take(text, STORED, 0, &key, e);
	*out = key.key;
	return rc;
}

enum code pkcs11_take_root(const char *uri, uint32_t make,
    struct operator_token_key *out, struct err *e)
{
	return take(uri, TYPED, make, out, e);
}

enum code pkcs11_open(struct span uri, EVP_PKEY **out, struct err *e)
{
	return only_p256(pkcs11_open_root(uri, out, e), out, e);
}

/* label: in place of the URI's, unless it is NULL. */
static enum code open_by_id(const char *text, const struct span *label,
    struct span id, enum origin from, bool make, EVP_PKEY **out, struct err *e)
{
	struct pkcs11_uri uri;
	enum code rc = pkcs11_uri_read(text, &uri, e);

	*out = NULL;
	if (rc == E_OK && uri.object.p == NULL && uri.id.p == NULL)
		rc = err_set(
		    e, E_INVAL, "the URI names no key; add object=NAME");
	if (pkcs11_uri_is_successor(&uri))
		uri.flaw = NULL; /* it was stored for the predecessor */
	else if (uri.id.p != NULL)
		uri.flaw =
		    "a node chooses its keys' IDs; give object= and no id=";
	if (label != NULL)
		uri.object = *label;
	uri.id = id;
	if (rc == E_OK)
		rc = open_key(&uri, NULL, from, make ? CA_KEY_P256 : 0, out, e);
	OPENSSL_cleanse(&uri, sizeof(uri));
	return only_p256(rc, out, e);
}

enum code pkcs11_issuer(
    const char *uri, struct span id, bool make, EVP_PKEY **out, struct err *e)
{
	return open_by_id(
	    uri, NULL, id, make ? NEW_NODE : STORED, make, out, e);
}

enum code pkcs11_id_taken(
    const char *uri, struct span id, bool is_new, struct err *e)
{
	EVP_PKEY *key;
	enum code rc = open_by_id(uri, &(struct span){0}, id,
	    is_new ? NEW_NODE : STORED, false, &key, e);

	EVP_PKEY_free(key);
	/* Several keys have it, or one of another type. */
	return rc == E_CONFLICT || rc == E_INVAL ? E_OK : rc;
}

enum code pkcs11_shared(
    const char *uri, struct span id, bool make, EVP_PKEY **out, struct err *e)
{
	const struct span label = span_str("quorate-shared");

	return open_by_id(uri, &label, id, STORED, make, out, e);
}

enum code pkcs11_take(const struct cli_args *a, const char *option,
    struct operator_token_key *key, struct err *e)
{
	*key = (struct operator_token_key){.uri = cli_value(a, option)};
	return key->uri == NULL
		   ? E_OK
		   : only_p256(take(key->uri, TYPED, CA_KEY_P256, key, e),
			 &key->key, e);
}
