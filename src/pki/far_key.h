/* far_key.h -- keys whose signatures are made elsewhere: in a token, or
 * by the process that alone speaks to one.  To OpenSSL they are keys like
 * others. */
#ifndef QUORATE_PKI_FAR_KEY_H
#define QUORATE_PKI_FAR_KEY_H

#include "pki/pki.h"

#define FAR_POINT_LEN 65 /* uncompressed (SEC 1 §2.3.3) */

struct far_key {
	uint8_t point[FAR_POINT_LEN];
	/* ECDSA over a SHA-256, in DER; how long it is, 0: there is none. */
	size_t (*sign)(void *ctx, const uint8_t digest[SHA256_LEN],
	    uint8_t out[CA_SIG_MAX]);
	void (*close)(void *ctx); /* with the key; may be NULL */
	void *ctx;
};
/* E_INVAL: that is no point of P-256, and ctx is still the caller's. */
enum code far_key_make(
    EVP_PKEY **out, const struct far_key *k, struct err *e) MUST_CHECK;

/* The same for P-256, P-384 and RSA.  The spans are read only by far_key_wrap.
 * An RSA key signs with PKCS #1 v1.5 padding only. */
struct far_signer {
	struct span point;             /* uncompressed; empty for RSA */
	struct span modulus, exponent; /* big-endian */
	/* Signs a digest no longer than a coordinate with ECDSA, giving DER, or
	 * a DigestInfo with RSA.  Returns the length, at most room; 0: failed.
	 */
	size_t (*sign)(void *ctx, struct span input, uint8_t *out, size_t room);
	void (*close)(void *ctx); /* with the key; may be NULL */
	void *ctx;
};
/* E_INVAL: it is no such key, and ctx is still the caller's. */
enum code far_key_wrap(
    EVP_PKEY **out, const struct far_signer *k, struct err *e) MUST_CHECK;
/* The same, with k's spans taken from a SubjectPublicKeyInfo. */
enum code far_key_of_spki(EVP_PKEY **out, struct span spki, struct far_signer k,
    struct err *e) MUST_CHECK;

/* What such keys have done on this thread since the last call.  They sign in
 * the middle of a TLS handshake, and the peer is not to blame for that. */
struct far_delay {
	uint64_t ms;
	bool failed;
};
struct far_delay far_key_take_delay(void);

/* ---- Between the signer and the process that speaks PKCS#11 ---- */

/* `quorate` with this argument serves on that descriptor, a SEQPACKET socket,
 * until it closes.  The first packet is the token's URI and the second a
 * far_start; then each question has one answer. */
#define FAR_KEYS_ARGUMENT "--token-keys"
#define FAR_KEYS_FD 3
#define FAR_URI_MAX 2048
#define FAR_SHARED_ID_LEN 16
#define FAR_PATIENCE_MAX_MS 2000 /* a request has failed by then */
#define FAR_OWNER_LEN 8
#define FAR_OWN_KEYS 64 /* higher numbers are for shared issuers */

struct far_start {
	uint8_t owner[FAR_OWNER_LEN]; /* tells the nodes of a partition apart */
	/* How long a signature may take.  0: the node is being created, so its
	 * keys are generated, and nothing has a time limit. */
	uint32_t patience_ms;
};
struct far_question {
	uint8_t number; /* of the key */
	bool watch;     /* from now on, test the HSM with this key */
	bool sign;      /* digest; or else say which key it is */
	uint8_t digest[SHA256_LEN];
	/* From now on, the number stands for the shared issuer's key with this
	 * id, which is made only with `make`. */
	bool shared, make;
	uint8_t id[FAR_SHARED_ID_LEN];
};
struct far_answer {
	/* E_NOTFOUND: no such key; E_TIMEOUT: the HSM is being opened for the
	 * first time; E_UNAVAILABLE: it has failed. */
	enum code code;
	uint32_t len;
	uint8_t data[CA_SIG_MAX];
	char why[200];
};

#endif
