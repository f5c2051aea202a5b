/* pki.h -- X.509 for quorate.  Certificates and CRLs are written by our own
 * small deterministic DER encoder; requests and CA certificates are stepped
 * through by a strict reader of our own, so that every node judges them alike;
 * keys and signatures are OpenSSL's, and so are the names in a request.
 * What takes a buf appends to it; on an error it may hold a part.  OpenSSL's
 * error queue is empty after every function.  Reentrant; any thread.
 * A program of ours begins with pki_start. */
#ifndef QUORATE_PKI_PKI_H
#define QUORATE_PKI_PKI_H

#include <openssl/evp.h>

#include "ca/ca.h"
#include "ca/model/note_key.h"
#include "wire/wire.h"

/* First of all, before anything uses OpenSSL: from then on memory that is out
 * ends the process, openssl.cnf is not read, and signatures are judged as they
 * are on every other machine.  Not for other people's programs. */
enum code pki_start(struct err *e) MUST_CHECK;

/* ---- Keys ---- */
enum code pki_key_new(
    enum ca_key_kind kind, EVP_PKEY **out, struct err *e) MUST_CHECK;
enum code pki_key_spki(struct buf *out, EVP_PKEY *key,
    struct err *e) MUST_CHECK; /* DER SubjectPublicKeyInfo */
enum code pki_key_from_spki(
    struct span spki, EVP_PKEY **out, struct err *e) MUST_CHECK;
/* PKCS#8 PEM, unencrypted (API keys, operator keys: files of mode 0600). */
enum code pki_key_to_pem(
    struct buf *out, EVP_PKEY *key, struct err *e) MUST_CHECK;
enum code pki_key_from_pem(
    struct span pem, EVP_PKEY **out, struct err *e) MUST_CHECK;
/* RFC 7093 §2 method 1 over the SPKI's subjectPublicKey bits. */
enum code pki_key_id(
    struct span spki, uint8_t out[CA_KEY_ID_LEN], struct err *e) MUST_CHECK;
/* ECDSA P-256 with SHA-256, signature in DER. */
enum code pki_sign(
    struct buf *sig, EVP_PKEY *key, struct span msg, struct err *e) MUST_CHECK;
/* The same with a context that is set up once for many signatures, on one
 * thread.  For EVP_PKEY_CTX_free; NULL: the key is not P-256. */
EVP_PKEY_CTX *pki_signing_new(EVP_PKEY *key);
enum code pki_sign_with(struct buf *sig, EVP_PKEY_CTX *signing, struct span msg,
    struct err *e) MUST_CHECK;
bool pki_verify(struct span spki, struct span msg, struct span sig);
/* By a key of any kind, as that signs certificates (docs/reference/formats.md).
 * One that pki_lacks has signed nothing. */
enum code pki_issuer_sign(
    struct buf *sig, EVP_PKEY *key, struct span msg, struct err *e) MUST_CHECK;
bool pki_issuer_verify(struct span spki, struct span msg, struct span sig);
/* The kinds that the OpenSSL of this process does not have. */
uint32_t pki_lacks(void);
/* E_INVAL, with what to do, if that kind is one of them, or none at all. */
enum code pki_kind_check(uint32_t kind, struct err *e) MUST_CHECK;
/* A kind of key that signs as this certificate is signed; 0: none does. */
uint32_t pki_signed_by(struct span cert);
/* The functions src/ca needs; stateless.  root and issuer allocate nothing but
 * for the signature. */
struct ca_crypto pki_ca_crypto(void);

/* ---- CSRs ---- */
struct pki_csr {
	struct buf spki;  /* DER */
	struct buf uri;   /* the URI SAN asked for; empty if none */
	bool many_uris;   /* more than one URI SAN */
	struct buf dns;   /* the DNS SANs asked for, with commas between them */
	struct buf ip;    /* the addresses: 4 or 16, and so many octets, each */
	struct buf emails;      /* as dns */
	bool other_names;       /* of a kind besides these four */
	struct buf common_name; /* the subject's last one, in UTF-8 */
	struct buf subject; /* lines of ca/model/subject.h, in its own order */
	uint32_t usages, key_usages; /* 0: it does not say */
	bool other_usages;
	char other_name[64], other_usage[64]; /* the first, for a refusal */
	/* The first subject field, and the first extension or key usage, that
	 * no certificate can have: a sentence that refuses it, or empty. */
	struct buf extra_field, extra;
	bool rsa; /* key type, for the profile */
};
/* PEM of exactly one request, <= 16 KiB; signature checked; a key of enum
 * ca_key_kind that OpenSSL has (others E_INVAL with the list). */
enum code pki_csr_parse(
    struct span pem, struct pki_csr *out, struct err *e) MUST_CHECK;
/* The same of its DER. */
enum code pki_csr_read(
    struct span der, struct pki_csr *out, struct err *e) MUST_CHECK;
/* As if it asked for that too; memory that was short is noted in c->ip. */
void pki_csr_add_ip(struct pki_csr *c, struct span octets);
void pki_csr_add_email(struct pki_csr *c, struct span address);
void pki_csr_add_other(struct pki_csr *c, const char *what);
void pki_csr_clear_subject(struct pki_csr *c);
void pki_csr_free(struct pki_csr *c);
/* A CSR for key with these names (any may be empty): CLI, joiners and tests. */
enum code pki_csr_make(struct buf *pem, EVP_PKEY *key, struct span uri,
    const struct span *dns, size_t dns_n, struct err *e) MUST_CHECK;

/* ---- Certificates: our encoder ---- */
/* What a leaf takes from its issuer. */
struct pki_issuer {
	struct span
	    name; /* DER Name: the issuer certificate's subject, exactly */
	uint8_t key_id[CA_KEY_ID_LEN];
	uint64_t not_after_s;
	uint32_t kind;  /* of its key: enum ca_key_kind */
	bool delegates; /* a CA may be below it */
};
/* From a CA certificate; spans borrow from cert.  It is read, not judged. */
enum code pki_issuer_from_cert(
    struct span cert, struct pki_issuer *out, struct err *e) MUST_CHECK;
/* TBSCertificate of a record (ca_issue), RFC 5280 §4.1: deterministic. */
enum code pki_leaf_tbs(struct buf *out, const struct ca_issue *i,
    const struct pki_issuer *issuer, struct err *e) MUST_CHECK;
/* The whole certificate of a record: TBS, algorithm, i->signature. */
enum code pki_leaf_der(struct buf *out, const struct ca_issue *i,
    const struct pki_issuer *issuer, struct err *e) MUST_CHECK;

/* Did this issuer sign the certificate of a record, and is it the one whose
 * hash the record has?  work ends up with the certificate; memory that was
 * short is noted there (buf_check), and then the answer says nothing.  If the
 * record has a batch proof, only that is verified. */
bool pki_leaf_signed(
    const struct ca_issue *i, const struct ca_issuer *issuer, struct buf *work);

/* Root: self-signed, CN "TD root", pathlen 2, keyCertSign + cRLSign, 10 y. */
enum code pki_root_make(struct buf *der, EVP_PKEY *key, struct span td,
    uint64_t now_s, struct err *e) MUST_CHECK;
enum pki_issuer_flags {
	PKI_NAME_CONSTRAINTS = 1, /* URI and DNS permitted subtree of td */
	PKI_DELEGATES = 2,        /* pathlen 1, for CA_USAGE_CA; else 0 */
	PKI_SHARED = 4,           /* the key usages of a shared issuer */
	PKI_OWN_CRL = 8,          /* it names a crl_series.h of its own */
};
/* Issuer: DN unique per key, signed by the root key; spki is the node signer's.
 */
enum code pki_issuer_make(struct buf *der, EVP_PKEY *root_key,
    struct span root_cert, struct span spki, struct span td,
    struct span cluster, uint64_t now_s, uint64_t life_s, unsigned flags,
    struct err *e) MUST_CHECK;
/* A CRL (RFC 5280 §5) with the given entries, signed by key. */
enum code pki_crl_tbs(struct buf *out, struct span issuer_cert, uint64_t number,
    uint64_t this_s, uint64_t next_s, const struct ca_revoked *rows, size_t n,
    struct err *e) MUST_CHECK;
enum code pki_crl_der(struct buf *out, struct span tbs, struct span sig,
    struct err *e) MUST_CHECK;
/* The signature of an issuer that is to be delegated over its only CRL (struct
 * ca_admin), with its own key. */
enum code pki_crl_for_life(
    struct buf *sig, EVP_PKEY *key, struct span cert, struct err *e) MUST_CHECK;
/* What a CRL says, checked against its issuer's certificate: signature, name,
 * number.  lists: a certificate that must stand on it, or empty.  E_INVAL. */
struct pki_crl_facts {
	uint64_t number, this_s, next_s; /* next_s 0: none */
	size_t entries;
};
enum code pki_crl_read(struct span crl, struct span issuer_cert,
    struct span lists, struct pki_crl_facts *out, struct err *e) MUST_CHECK;
/* The entries of a CRL, to be signed again with more; *rows is for free(). */
enum code pki_crl_rows(struct span crl, struct ca_revoked **rows, size_t *n,
    struct err *e) MUST_CHECK;
enum code pki_crl_tbs_rows(struct span tbs, struct ca_revoked **rows, size_t *n,
    struct err *e) MUST_CHECK;
/* The serial of a certificate of ours: 16 octets. */
enum code pki_cert_serial(
    struct span cert, uint8_t out[CA_SERIAL_LEN], struct err *e) MUST_CHECK;
/* Self-signed client certificate of an operator's key (10 y). */
enum code pki_operator_cert(struct buf *der, EVP_PKEY *key, struct span name,
    uint64_t now_s, struct err *e) MUST_CHECK;

/* ---- Another CA, whatever its key, from which a mesh moves to us ---- */
/* Our root as that CA certifies it: who trusts only that one then takes our
 * chains.  E_NOTFOUND: it is another CA's key; E_DENIED: the certificate allows
 * no such thing. */
enum code pki_cross_make(struct buf *der, EVP_PKEY *ca_key, struct span ca_cert,
    struct span root_cert, struct err *e) MUST_CHECK;
/* Name and key are the same. */
bool pki_same_ca(struct span a_cert, struct span b_cert);
/* By one of them. */
bool pki_is_signed_by(struct span cert, struct span roots_pem);
/* Will peers that look at revocation take its leaves with this CRL?
 * E_NOTFOUND: it is another CA's; E_UNSUPPORTED: the certificate lacks the key
 * usage, and no CRL counts. */
enum code pki_other_crl_check(struct span crl, struct span ca_cert,
    uint64_t now_s, struct err *e) MUST_CHECK;
/* That CA's CRL again, with the same entries and dates, as version 2 and with
 * a CRL number.  E_NOTFOUND: the key or the CRL is another CA's. */
enum code pki_other_crl_upgrade(struct buf *der, EVP_PKEY *ca_key,
    struct span ca_cert, struct span crl, struct err *e) MUST_CHECK;

/* ---- wrap.c: certificates as other protocols have them ---- */
/* CMS SignedData of no content and no signer (RFC 5272 §4.1, "certs-only");
 * certs: DER, one after the other. */
enum code pki_certs_only(
    struct buf *der, struct span certs, struct err *e) MUST_CHECK;
/* The subject of a CA's certificate as RFC 4514 writes it. */
enum code pki_subject_text(
    struct buf *out, struct span cert, struct err *e) MUST_CHECK;
/* The SubjectPublicKeyInfo of anybody's certificate.  E_INVAL. */
enum code pki_cert_spki(
    struct buf *out, struct span cert, struct err *e) MUST_CHECK;

/* ---- PEM ---- */
enum code pki_pem_add(struct buf *out, const char *label, struct span der,
    struct err *e) MUST_CHECK;
/* All roots of our own trust domain: the root, then those that a trust bundle
 * adds. */
enum code pki_pem_roots(
    struct buf *out, const struct ca_view *v, struct err *e) MUST_CHECK;
/* The first block with that label; E_NOTFOUND. */
enum code pki_pem_first(struct span pem, const char *label, struct buf *der,
    struct err *e) MUST_CHECK;

/* ---- Sealing: root key and signer blob ---- */
/* Argon2id (libsodium MODERATE, or INTERACTIVE if cheap) and
 * XChaCha20-Poly1305; parameters and salt are in the header, which is the
 * associated data; label names what it is ("root key", "signer keys"). */
enum code pki_seal(struct buf *out, const char *label, struct span secret,
    struct span passphrase, bool cheap, struct err *e) MUST_CHECK;
/* E_DENIED: wrong passphrase or altered file.  out is wiped by the caller. */
enum code pki_unseal(struct buf *out, const char *label, struct span sealed,
    struct span passphrase, struct err *e) MUST_CHECK;
void pki_wipe(struct buf *b); /* zero, then free */

/* ---- Heads ---- */
/* With libsodium's secret key of 64 bytes; out->node stays.  False: memory is
 * short. */
bool pki_head_sign(struct ca_head_signature *out, const uint8_t *log_secret,
    struct span trust_domain, const struct ca_head *h) MUST_CHECK;
/* Is this a voter's signature?  v: the trust that the head names. */
bool pki_head_signature(const struct ca_view *v, const struct ca_head *h,
    const struct ca_head_signature *s);
/* So many voters signed it, of *voters. */
size_t pki_head_signers(
    const struct ca_view *v, const struct ca_signed_head *s, size_t *voters);
/* Did a majority of the voters sign it?  E_DENIED; E_STALE: v is of another
 * trust than the head, so that nobody can say. */
enum code pki_head_check(const struct ca_view *v,
    const struct ca_signed_head *s, struct err *e) MUST_CHECK;

/* ---- note.c: heads as other people's tools read them ---- */
/* C2SP's signed-note: the head's text, and a line for each signature and
 * cosignature. */
enum code pki_head_note(struct buf *out, const struct ca_view *v,
    const struct ca_signed_head *s, struct err *e) MUST_CHECK;
/* The voters' log keys, a line each, as its verifiers take them. */
enum code pki_note_keys(struct buf *out, const struct ca_view *v,
    enum note_kind kind, struct err *e) MUST_CHECK;
struct pki_note {
	struct span trust_domain; /* borrows */
	struct span signatures;   /* all its lines of them; borrows */
	struct ca_head head;
	size_t signers, keys; /* so many of the keys signed it */
};
/* keys: lines of pki_note_keys.  E_INVAL: it is no such note, or they are no
 * such keys; E_DENIED: no majority of them signed it. */
enum code pki_note_check(struct span note, struct span keys,
    struct pki_note *out, struct err *e) MUST_CHECK;
/* For evidence one signature is enough, of any node that ever was; else
 * E_DENIED.  v NULL: it is only read. */
enum code pki_note_said(struct span note, const struct ca_view *v,
    struct pki_note *out, struct err *e) MUST_CHECK;
/* Of these lines the one, with its LF, by which that key signs the head; empty:
 * none does. */
struct span pki_note_line(struct span lines, const struct note_key *k,
    struct span trust_domain, const struct ca_head *h);

/* ---- Envelopes ---- */
/* Sign commands as an operator: the Signed bytes a front takes.  chain: see
 * struct ca_envelope. */
enum code pki_envelope_sign(struct buf *out, EVP_PKEY *operator_key,
    struct span trust_domain, struct span chain, uint64_t expires_ms,
    const struct ca_admin *cmds, size_t n, struct err *e) MUST_CHECK;
/* The same envelope with one signature more. */
enum code pki_envelope_add(struct buf *out, EVP_PKEY *operator_key,
    const struct ca_envelope *env, struct err *e) MUST_CHECK;
/* The same envelope, placed after that chain value (ca/apply/rebase.h). */
enum code pki_envelope_rebase(struct buf *out, EVP_PKEY *operator_key,
    const struct ca_envelope *env, struct span chain, struct err *e) MUST_CHECK;
/* The Signed bytes from which it was decoded. */
enum code pki_envelope_encode(
    struct buf *out, const struct ca_envelope *env, struct err *e) MUST_CHECK;
/* Genesis signed with the root key: Signed bytes. */
enum code pki_genesis_sign(struct buf *out, EVP_PKEY *root_key,
    const struct ca_genesis *g, struct err *e) MUST_CHECK;

#endif
