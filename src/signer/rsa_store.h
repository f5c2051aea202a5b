/* rsa_store.h -- RSA issuer keys that OpenSSL generated, each sealed in a file
 * of the signer's folder (docs/internals/adr/0060).  For src/signer and its
 * tests.
 *
 * The signer can open no file once it runs, and the node loop waits for each of
 * its answers.  So it reads the files at its start, and leaves generating and
 * writing to a process of its own, the key generator. */
#ifndef QUORATE_SIGNER_RSA_STORE_H
#define QUORATE_SIGNER_RSA_STORE_H

#include "signer/internal.h"

/* ---- rsa_file.c: one key's file ---- */

#define RSA_FILE_MAX 4096 /* bytes; a key of 4096 bits takes 2,400 */
#define RSA_FILE_KEY_LEN 32
#define RSA_FILE_PREFIX "issuer-"
#define RSA_FILE_SUFFIX ".sealed"
#define RSA_FILE_NAME_SIZE                                                     \
	(sizeof(RSA_FILE_PREFIX RSA_FILE_SUFFIX) + 2 * (size_t)CA_KEY_ID_LEN)

/* The file is named after the key id. */
enum code rsa_file_name(
    char out[RSA_FILE_NAME_SIZE], struct span spki, struct err *e) MUST_CHECK;
/* Appends the file's content.  der: an RSAPrivateKey (RFC 8017 §A.1.2). */
enum code rsa_file_seal(struct buf *out, struct span der,
    const uint8_t file_key[RSA_FILE_KEY_LEN], struct err *e) MUST_CHECK;
/* E_CORRUPT: any bytes but what rsa_file_seal made of a key with file_key. */
enum code rsa_file_open(EVP_PKEY **out, struct span file,
    const uint8_t file_key[RSA_FILE_KEY_LEN], struct err *e) MUST_CHECK;

/* ---- keygen.c: the key generator ---- */

/* One packet each.  The signer has at most one request open. */
struct keygen_request {
	uint32_t kind;
	uint8_t file_key[RSA_FILE_KEY_LEN];
};
struct keygen_answer {
	enum code code; /* E_OK: the file is durable, and this is its content */
	char why[160];
	size_t len;
	uint8_t file[RSA_FILE_MAX];
};

/* Forks it; call before any secret is in memory.  It ends when the caller does
 * or *fd, which does not block, is closed. */
enum code keygen_start(
    int *fd, const struct signer_config *c, struct err *e) MUST_CHECK;

/* ---- rsa_store.c: all of them, in the signer ---- */

#define RSA_STORE_MAX 192 /* files */

/* Reads the key files of dir.  One that is damaged is no error until its key
 * is needed.  file_key and keygen_fd are borrowed for the store's life.
 * E_EXHAUSTED: there are more than RSA_STORE_MAX. */
enum code rsa_store_open(struct rsa_store **out, const char *dir,
    const uint8_t file_key[RSA_FILE_KEY_LEN], int keygen_fd,
    struct err *e) MUST_CHECK;
void rsa_store_close(struct rsa_store *s); /* NULL is fine */

/* The store's key with that public half, or NULL.  s may be NULL. */
struct issuer_key *rsa_store_find(struct rsa_store *s, struct span spki);
/* Unseals what rsa_store_find or rsa_store_unused gave; the caller frees it. */
enum code rsa_store_unseal(EVP_PKEY **out, const struct rsa_store *s,
    const struct issuer_key *key, struct err *e) MUST_CHECK;
/* Why rsa_store_find has no such key, and what to do.  Always E_CONFLICT. */
enum code rsa_store_lacks(
    const struct rsa_store *s, struct span spki, struct err *e);

/* The sealed file of the i-th key that is not damaged; empty after the last.  s
 * may be NULL. */
struct span rsa_store_file(const struct rsa_store *s, size_t i);
/* Writes such a file into a folder whose signer does not run. */
enum code rsa_store_put(const char *dir, struct span file,
    const uint8_t file_key[RSA_FILE_KEY_LEN], struct err *e) MUST_CHECK;

/* Durable keys of that kind that no issuer in v has.  Never waits.  E_TIMEOUT:
 * one more is being generated, so ask again.  Any other error is reported once,
 * and the next call tries anew. */
enum code rsa_store_unused(struct rsa_store *s, uint32_t kind,
    const struct ca_view *v, struct issuer_key *out[CA_ISSUERS_AHEAD],
    struct err *e) MUST_CHECK;

#endif
