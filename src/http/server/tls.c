/* tls.c -- what our TLS servers offer: TLS 1.3, and 1.2 with forward secrecy
 * and AEAD; a client certificate is asked for, and judged by src/auth. */
#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "http/server/internal.h"

/* Possession of the key is proven by the handshake; whose key it is, and
 * whether a chain is needed at all, is not a question of this layer. */
static int any_certificate(X509_STORE_CTX *ctx, void *arg)
{
	(void)ctx;
	(void)arg;
	return 1;
}

/* An encrypted key is refused rather than asked for on a terminal. */
static int no_passphrase(char *buf, int size, int writing, void *arg)
{
	(void)buf;
	(void)size;
	(void)writing;
	(void)arg;
	return 0;
}

/* ALPN (RFC 7301): names, each after its length.  gRPC needs its own (RFC 9113
 * §3.2); HTTP/1.1 is spoken with those who do not name it, too. */
static const unsigned char h2[] = "\x02h2", http1[] = "\x08http/1.1";

static int choose(SSL *ssl, const unsigned char **out, unsigned char *outlen,
    const unsigned char *in, unsigned int inlen, void *arg)
{
	const unsigned char *want = arg;

	(void)ssl;
	for (unsigned i = 0; i < inlen; i += 1U + in[i])
		if (inlen - i > want[0] &&
		    memcmp(in + i, want, 1U + want[0]) == 0) {
			*out = in + i + 1;
			*outlen = want[0];
			return SSL_TLSEXT_ERR_OK;
		}
	return want == h2 ? SSL_TLSEXT_ERR_ALERT_FATAL : SSL_TLSEXT_ERR_NOACK;
}

static enum code read_chain(
    struct span pem, X509 **leaf, STACK_OF(X509) * rest, struct err *e)
{
	BIO *in = BIO_new_mem_buf(pem.p, (int)pem.len);
	X509 *x;

	*leaf = NULL;
	while (in != NULL &&
	       (x = PEM_read_bio_X509(in, NULL, no_passphrase, NULL)) != NULL) {
		if (*leaf == NULL) {
			*leaf = x;
		} else if (sk_X509_push(rest, x) == 0) {
			X509_free(x);
			break;
		}
	}
	BIO_free(in);
	ERR_clear_error(); /* the end of the text is one */
	return *leaf != NULL
		   ? E_OK
		   : err_set(e, E_INVAL, "the API's chain has no certificate");
}

/* An RSA key in an HSM has no provider, and signs with PKCS #1 v1.5 only, which
 * TLS 1.3 does not allow (RFC 8446 §4.4.3). */
static bool limit_to_key(SSL_CTX *ctx, const EVP_PKEY *key)
{
	return EVP_PKEY_get_base_id(key) != EVP_PKEY_RSA ||
	       EVP_PKEY_get0_provider(key) != NULL ||
	       (SSL_CTX_set_max_proto_version(ctx, TLS1_2_VERSION) == 1 &&
		   SSL_CTX_set1_client_sigalgs_list(ctx, "RSA+SHA256") == 1);
}

enum code tls_identity(
    SSL_CTX *ctx, struct span chain_pem, EVP_PKEY *key, struct err *e)
{
	STACK_OF(X509) *rest = sk_X509_new_null();
	X509 *leaf = NULL;
	enum code rc =
	    rest == NULL ? err_nomem(e) : read_chain(chain_pem, &leaf, rest, e);

	if (rc == E_OK &&
	    (SSL_CTX_use_cert_and_key(ctx, leaf, key, rest, 1) != 1 ||
		SSL_CTX_check_private_key(ctx) != 1 || !limit_to_key(ctx, key)))
		rc = err_set(
		    e, E_INVAL, "the certificate and the key do not match");
	X509_free(leaf);
	sk_X509_pop_free(rest, X509_free);
	ERR_clear_error();
	return rc;
}

static enum code read_key(struct span pem, EVP_PKEY **out, struct err *e)
{
	BIO *in = BIO_new_mem_buf(pem.p, (int)pem.len);

	*out = in == NULL
		   ? NULL
		   : PEM_read_bio_PrivateKey(in, NULL, no_passphrase, NULL);
	BIO_free(in);
	ERR_clear_error();
	return *out != NULL
		   ? E_OK
		   : err_set(e, E_INVAL, "the key is not a PEM key, or is encrypted");
}

static bool configure(SSL_CTX *ctx, enum tls_kind kind)
{
	if (SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION) != 1 ||
	    SSL_CTX_set_cipher_list(ctx, "ECDHE+AESGCM:ECDHE+CHACHA20") != 1 ||
	    SSL_CTX_set_num_tickets(ctx, 0) != 1)
		return false;
	/* No resumption: a session would come back without its chain. */
	SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION |
				     SSL_OP_NO_COMPRESSION |
				     SSL_OP_CIPHER_SERVER_PREFERENCE);
	SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_max_cert_list(ctx, 32 * 1024);
	SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
	SSL_CTX_set_cert_verify_callback(ctx, any_certificate, NULL);
	SSL_CTX_set_alpn_select_cb(
	    ctx, choose, (void *)(uintptr_t)(kind == TLS_H2 ? h2 : http1));
	return true;
}

enum code tls_context(SSL_CTX **out, enum tls_kind kind, struct span chain_pem,
    struct span key_pem, struct err *e)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());
	EVP_PKEY *key = NULL;
	enum code rc;

	*out = NULL;
	if (ctx == NULL || !configure(ctx, kind))
		rc = err_set(e, E_INTERNAL, "making a TLS context");
	else
		rc = read_key(key_pem, &key, e);
	if (rc == E_OK)
		rc = tls_identity(ctx, chain_pem, key, e);
	EVP_PKEY_free(key);
	if (rc == E_OK)
		*out = ctx;
	else
		SSL_CTX_free(ctx);
	return rc;
}
