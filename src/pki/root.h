/* root.h -- A root with a subject and a key type of the operators' choice: its
 * request to a corporate CA, its self-signed certificate, and the key of an
 * existing CA.  Whatever a root key signs is signed with pki_issuer_sign. */
#ifndef QUORATE_PKI_ROOT_H
#define QUORATE_PKI_ROOT_H

#include "ca/model/root_keys.h"
#include "pki/pki.h"

/* The enum ca_key_kind of a key; 0 if it is of no supported type. */
uint32_t pki_key_kind(EVP_PKEY *key);
/* May a trust domain at that feature level have this root key?
 * Errors: E_INVAL for its type, or ca_level_check's. */
enum code pki_root_key_check(
    EVP_PKEY *key, uint32_t level, struct err *e) MUST_CHECK;

/* Appends a PKCS #10 request in PEM that asks for a CA certificate with that
 * path length.  subject: a DER Name.  key_id: as in pki_root_plan. */
enum code pki_ca_csr_make(struct buf *pem, EVP_PKEY *key, struct span subject,
    struct span key_id, unsigned pathlen, struct err *e) MUST_CHECK;

struct pki_root_plan {
	struct span subject; /* DER Name, used byte for byte */
	struct span key_id;  /* subject key identifier; empty: pki_key_id */
	uint64_t now_s;
	uint64_t not_after_s; /* 0: ten years from now_s */
};
/* Sets subject and key_id to those of a CA certificate of that key, whoever
 * signed it; both borrow from cert.  Errors: E_INVAL; E_NOTFOUND if the
 * certificate is for another key. */
enum code pki_root_plan_like(struct pki_root_plan *p, EVP_PKEY *key,
    struct span cert, struct err *e) MUST_CHECK;
/* Appends the self-signed certificate, as pki_root_make does. */
enum code pki_root_make_as(struct buf *der, EVP_PKEY *key,
    const struct pki_root_plan *p, struct err *e) MUST_CHECK;

/* Is that a CA certificate for the key with this pki_key_id? */
bool pki_root_has_key(struct span cert, const uint8_t key_id[CA_KEY_ID_LEN]);

#define PKI_KEY_FILE_MAX (256 * 1024)
/* Reads the one private key in a file: PKCS #8, PKCS #1 or SEC 1, in PEM or
 * DER, or PKCS #12.  password: NULL if none is known yet.  The certificates of
 * a PKCS #12 or PEM file are appended to certs_pem.  Messages call it name.
 * Errors: E_UNAUTH if it needs a password, E_DENIED if that is wrong, E_INVAL.
 */
enum code pki_key_file_read(const char *name, struct span file,
    const struct span *password, EVP_PKEY **out, struct buf *certs_pem,
    struct err *e) MUST_CHECK;

#endif
