/* sizes.h -- The CA's lengths, lifetimes and other limits. */
#ifndef QUORATE_CA_SIZES_H
#define QUORATE_CA_SIZES_H

#include <stdint.h>

#define CA_FORMAT_VERSION 6 /* of leaves, and of entries that 1.0 reads */
#define CA_SERIAL_LEN 16    /* top bits 01: positive, never 17 octets */
#define CA_KEY_ID_LEN                                                          \
	20             /* leftmost 160 bits of SHA-256 of the key's            \
			  subjectPublicKey bits (RFC 7093 §2, method 1) */
#define CA_NAME_MAX 63 /* cluster, operator: a DNS label */
#define CA_ISSUER_NAME_MAX (CA_NAME_MAX + 7) /* CLUSTER.istiod */
#define CA_URI_MAX 640 /* a SPIFFE ID: td 255, ns 63, sa 253 */
#define CA_TRUST_DOMAIN_MAX 255
#define CA_DNS_MAX 253
#define CA_ACCOUNT_MAX 317 /* NAMESPACE/SERVICE-ACCOUNT */
#define CA_SPKI_MAX 800    /* SubjectPublicKeyInfo; RSA-4096 takes 550 */
#define CA_SIG_MAX 104     /* ECDSA, DER: of operators and nodes */
#define CA_LIST_MAX 64     /* keys, audiences, addresses ... of one object */
#define CA_FOUNDERS_MAX 15 /* administrators of Genesis besides the first */
#define CA_NONCE_LEN 16
#define CA_P256_SPKI_LEN 91 /* uncompressed point, named curve */
#define CA_P384_SPKI_LEN 120
/* The longest life of any leaf: a CRL lives for seven days, and a lost node's
 * last one must outlive its leaves (docs/concepts/replicated-state.md). */
#define CA_LEAF_LIFE_MAX_S (6 * 86400)
/* Whatever was renewed from an older record has ended long since. */
#define CA_RETENTION_MIN_S (30 * 86400)
#define CA_BACKDATE_S 120 /* of notBefore: clocks differ */
#define CA_VM_RENEW_MAX_S (3650 * 86400ULL)
/* An issuer signs for a year.  The next one takes over a month before its end,
 * and the root signs them for five years ahead (issuer_certs_make). */
#define CA_ISSUER_LIFE_S (365 * 86400ULL)
#define CA_ISSUER_OVERLAP_S (30 * 86400ULL)
#define CA_ISSUERS_AHEAD_S (5 * 365 * 86400ULL)
#define CA_ISSUERS_AHEAD 6 /* that many certificates, for one node */
#define CA_ENVELOPE_LIFE_MAX_MS (24 * 3600 * 1000ULL)
#define CA_TOKEN_LIFE_MAX_MS (7 * 24 * 3600 * 1000ULL)
#define CA_MESH_KEY_LEN 32 /* X25519 */
#define CA_LOG_KEY_LEN 32  /* Ed25519 */
#define CA_HEAD_SIG_LEN 64 /* by that */
/* The end of 9998: certificates and CRLs can date what lives a year from then
 * (RFC 5280 §4.1.2.5). */
#define CA_TIME_MAX_MS 253370764799999ULL

/* A batch of certificates with one signature (pki/batch_proof.h). */
#define CA_PROOF_DEPTH 4
#define CA_PROOF_LEAVES (1U << CA_PROOF_DEPTH)
#define CA_PROOF_MAX (3 + CA_PROOF_DEPTH * 32 + CA_SIG_MAX) /* bytes */

#endif
