/* batch_proof.h -- One signature of an issuer for several certificates, so that
 * other nodes verify one signature in place of many (ADR 103).  Any thread.
 *
 * The certificates' DER are the leaves of a Merkle tree (RFC 9162 §2.1).  The
 * issuer's P-256 key signs BATCH_CONTEXT, the number of leaves (one byte) and
 * the root.  The proof in each entry is one byte each for its leaf's index,
 * the number of leaves and the number of hashes, then the hashes of the
 * inclusion proof, then that signature in DER. */
#ifndef QUORATE_PKI_BATCH_PROOF_H
#define QUORATE_PKI_BATCH_PROOF_H

#include "pki/pki.h"

#define BATCH_CONTEXT "quorate certificate batch v1" /* with its NUL */

/* Zeroes: an empty batch. */
struct cert_batch {
	size_t n;
	uint8_t tree[CA_PROOF_DEPTH + 1][CA_PROOF_LEAVES][SHA256_LEN];
	uint8_t signature[CA_SIG_MAX];
	size_t signature_len;
};

/* At most CA_PROOF_LEAVES times. */
void batch_proof_add(struct cert_batch *b, struct span cert);
/* signing: pki_signing_new of the issuer's key. */
enum code batch_proof_sign(
    struct cert_batch *b, EVP_PKEY_CTX *signing, struct err *e) MUST_CHECK;
/* Writes the proof for one certificate of a signed batch; returns its length.
 */
size_t batch_proof_write(
    const struct cert_batch *b, size_t index, uint8_t out[CA_PROOF_MAX]);

/* Did that key sign a batch with exactly this certificate? */
bool batch_proof_holds(struct span proof, struct span spki, struct span cert);

#endif
