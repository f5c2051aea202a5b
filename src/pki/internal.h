/* internal.h -- what the files of src/pki share, and nobody else includes. */
#ifndef QUORATE_PKI_INTERNAL_H
#define QUORATE_PKI_INTERNAL_H

#include <openssl/x509v3.h>

#include "pki/x509/der.h"
#include "pki/pki.h"

/* ---- key.c ---- */

/* After OpenSSL was at work: empties its error queue, so that nothing of it
 * reaches the caller; rc as it came. */
enum code openssl_done(enum code rc);
/* E_INTERNAL with that text, and an empty queue. */
enum code openssl_fault(struct err *e, const char *what);
/* An uncompressed point on a named curve, by the exact bytes of its SPKI. */
bool spki_is_p256(struct span spki);
bool spki_is_p384(struct span spki);
/* The two parts of a SubjectPublicKeyInfo (RFC 5280 §4.1), borrowed. */
struct spki_parts {
	struct span algorithm; /* OID content octets */
	struct span bits;      /* subjectPublicKey */
};
enum code spki_split(
    struct span spki, struct spki_parts *out, struct err *e) MUST_CHECK;
/* Whatever kind of key, unchecked.  md NULL: one of CA_FAMILY_PURE. */
enum code sign_any(struct buf *sig, EVP_PKEY *key, const EVP_MD *md,
    struct span msg, struct err *e) MUST_CHECK;

/* ---- dn.c ---- */

/* A dotted OID, for ASN1_OBJECT_free; NULL if the text is none. */
ASN1_OBJECT *oid_from_text(const char *text);

/* ---- verify.c ---- */

/* As pki_verify, for a key that will not come again, such as a request's: it
 * displaces none of the keys that are kept decoded.  Any thread. */
bool verify_once(struct span spki, struct span msg, struct span sig);
/* With any digest, by OpenSSL's name of it.  The caller has checked that spki
 * is a key of that family, of at most CA_ANY_SPKI_MAX bytes.  salt: the length
 * for RSASSA-PSS, or -1 for PKCS #1 v1.5. */
bool verify_ecdsa(
    const char *digest, struct span spki, struct span msg, struct span sig);
bool verify_rsa(const char *digest, int salt, struct span spki, struct span msg,
    struct span sig);

/* ---- head.c ---- */

/* struct ca_crypto's verify_log. */
bool log_key_signed(void *ctx, const uint8_t log_key[CA_LOG_KEY_LEN],
    struct span msg, const uint8_t sig[CA_HEAD_SIG_LEN]);
/* What a cosigner signs of a checkpoint's text: C2SP's tlog-cosignature. */
bool cosigned_text(struct buf *out, uint64_t time_s, struct span text);

/* ---- import.c ---- */

/* The key of an SPKI that is P-256, P-384 or RSA of at most 4096 bits; NULL if
 * it is none of these, or not on its curve.  OpenSSL's queue may hold why. */
EVP_PKEY *spki_import(struct span spki);
/* The algorithm and the parts of a key of CA_FAMILY_PURE; else NULL. */
const struct ca_algorithm *spki_pure(struct span spki, struct spki_parts *out);
/* The same for one that spki_is_p256, with curve's group and context. */
EVP_PKEY *import_p256(const EVP_PKEY *curve, struct span spki);
/* Replaces the point of a P-256 public key that no other thread uses.  After
 * false the key may only be freed. */
bool import_p256_into(EVP_PKEY *key, struct span spki);

/* ---- cert.c: parts of certificates and CRLs, written ---- */

/* The content of the AlgorithmIdentifier of a signature by that kind of key; 0
 * is P-256. */
struct span algorithm_of(uint32_t by);
void put_algorithm(struct buf *b, uint32_t by);
/* SIGNED{}: the signed part, its algorithm, the signature. */
void put_signed(struct buf *b, struct span part, struct span sig);
/* The same behind a part that was written since `at`. */
void put_signature(struct buf *b, size_t at, uint32_t by, struct span sig);
/* One RelativeDistinguishedName with one attribute. */
void put_rdn(struct buf *b, enum der_oid oid, unsigned tag, struct span text);
/* O = trust domain, CN = first, second; serialNumber = key id: one name for
 * one key.  Texts are cut to what X.520 allows (64). */
void put_ca_name(struct buf *b, struct span td, struct span first,
    const char *second, const uint8_t key_id[CA_KEY_ID_LEN]);

/* version to subjectPublicKeyInfo of a TBSCertificate (RFC 5280 §4.1.2). */
struct cert_head {
	uint32_t by; /* as for put_algorithm */
	struct span serial;
	struct span issuer, subject; /* DER Names */
	uint64_t not_before_s, not_after_s;
	struct span spki;
};
void put_cert_head(struct buf *b, const struct cert_head *h);
enum code cert_times_check(
    uint64_t not_before_s, uint64_t not_after_s, struct err *e) MUST_CHECK;
/* Text for a Name: 1 to 64 printable ASCII characters. */
enum code cert_text_check(
    struct span text, const char *what, struct err *e) MUST_CHECK;
/* Random, 16 octets, top bits 01. */
void serial_make(uint8_t out[CA_SERIAL_LEN]);
/* Sign tbs with key, of that kind, and append the certificate to der. */
enum code cert_sign(struct buf *der, const struct buf *tbs, EVP_PKEY *key,
    uint32_t by, struct err *e) MUST_CHECK;

/* ---- ext.c: extensions, RFC 5280 §4.2 ---- */

/* extensions [3] (certificates) or [0] (CRLs) around a SEQUENCE. */
struct exts {
	size_t outer, list;
};
struct exts exts_begin(const struct buf *b);
void exts_end(struct buf *b, struct exts x, unsigned number);
struct ext {
	size_t whole, value;
};
struct ext ext_begin(struct buf *b, enum der_oid oid, bool critical);
void ext_end(struct buf *b, struct ext x);

void ext_leaf_constraints(struct buf *b); /* CA:FALSE */
void ext_ca_constraints(struct buf *b, unsigned pathlen);
void ext_key_usage(struct buf *b, unsigned bits);      /* OpenSSL's KU_ */
void ext_key_purposes(struct buf *b, uint32_t usages); /* enum ca_usage */
void ext_subject_key_id(struct buf *b, const uint8_t id[CA_KEY_ID_LEN]);
void ext_any_subject_key_id(struct buf *b, struct span id);
void ext_authority_key_id(struct buf *b, struct span id);
/* Below it names are: URIs with that host (empty: all), DNS names that are dns
 * or end in it, and IP addresses if they may be. */
void ext_name_constraints(
    struct buf *b, struct span host, struct span dns, bool addresses);

/* The same in general.  What is empty is left out; not all may be. */
struct ext_subtrees {
	struct span dns, uri_host; /* permitted */
	bool no_addresses;
};
void ext_subtrees(struct buf *b, const struct ext_subtrees *s);
/* One GeneralSubtree.  kind: the tag of its GeneralName. */
void ext_subtree(struct buf *b, unsigned kind, struct span base);

/* Those that are not empty. */
void ext_status_urls(struct buf *b, const struct ca_status_urls *at,
    const uint8_t issuer[CA_KEY_ID_LEN]);

/* SubjectAltName; nothing is written if there is no name. */
struct ext_names {
	struct span uri;
	const struct span *dns, *ip;
	size_t dns_n, ip_n;
	struct span emails; /* with commas between them */
};
void ext_alt_names(struct buf *b, const struct ext_names *n, bool critical);
enum code ext_names_check(const struct ext_names *n, struct err *e) MUST_CHECK;

/* ---- leaf.c, csr_content.c ---- */

/* Appends the subject of a record as a Name, for comparing.  prefix: its
 * issuer's, from issuer_name_prefix. */
enum code leaf_subject(struct buf *der, const struct ca_issue *i,
    struct span prefix, struct err *e) MUST_CHECK;
/* A request's Name, and the content of its attributes.  E_INVAL. */
enum code csr_take_subject(
    struct span der, struct pki_csr *out, struct err *e) MUST_CHECK;
enum code csr_take_attributes(
    struct span attributes, struct pki_csr *out, struct err *e) MUST_CHECK;

/* ---- read.c: certificates and CRLs, read ---- */

/* SIGNED{} (RFC 5280 §4.1, RFC 2986 §4.2), its parts borrowed. */
struct signed_parts {
	struct span whole;     /* what is signed, */
	struct span content;   /* and the same without its header */
	struct span algorithm; /* of the signature: the identifier's content */
	struct span signature;
};
bool signed_split(struct span der, struct signed_parts *out);
/* The reverse of algorithm_of: the first kind that has it, or 0. */
uint32_t algorithm_kind(struct span algorithm);
/* One Extension off the front of a list. */
struct ext_read {
	struct span oid, value;
	bool critical;
};
bool ext_take(struct span *list, struct ext_read *out);

/* Spans borrow from the bytes read. */
struct ca_cert {
	struct span tbs, signature; /* what is signed, and with what */
	struct span algorithm;      /* as algorithm_of gives it */
	struct span issuer, subject, spki;
	uint64_t not_before_s, not_after_s;
	uint8_t key_id[CA_KEY_ID_LEN]; /* pki_key_id of spki */
	struct span extensions; /* all, for ext_take; and what they say: */
	bool ca, has_pathlen, critical_unknown;
	unsigned pathlen;
	unsigned usage; /* KU_ bits; 0 without the extension */
	struct span subject_key_id, authority_key_id; /* may be empty */
	struct span name_constraints; /* the extension's value, or empty */
};
/* Strictly DER, X.509 v3, any signature algorithm; no memory is taken. E_INVAL.
 */
enum code ca_cert_read(
    struct span cert, struct ca_cert *out, struct err *e) MUST_CHECK;
/* What those that it signs name as their authority's key: its subject key
 * identifier or, where a foreign root has none, its key id. */
struct span ca_cert_authority(const struct ca_cert *c);

/* ---- crl_write.c, crl_read.c ---- */

/* RFC 5280 §5.3.1: what may stand on a complete CRL. */
bool crl_reason_valid(unsigned reason);
/* version to nextUpdate of a TBSCertList, and the extensions that all have. */
void put_crl_head(
    struct buf *b, const struct ca_cert *by, uint64_t this_s, uint64_t next_s);
void put_crl_exts(struct buf *b, const struct ca_cert *by, uint64_t number);
/* The kind of key that signs this TBSCertList; 0: it is none. */
uint32_t crl_signed_by(struct span tbs);

/* A CA certificate with any kind of key, as a trust anchor.  E_INVAL. */
enum code anchor_check(struct span cert, struct err *e) MUST_CHECK;

#endif
