#include "pki/batch_proof.h"

#include <assert.h>
#include <pthread.h>
#include <string.h>

#include "ca/tlog/tlog.h"

#define MESSAGE_LEN (sizeof(BATCH_CONTEXT) + 1 + SHA256_LEN)
#define VERIFIED_MAX 256

static struct span signed_message(
    uint8_t out[MESSAGE_LEN], size_t leaves, const uint8_t root[SHA256_LEN])
{
	memcpy(out, BATCH_CONTEXT, sizeof(BATCH_CONTEXT));
	out[sizeof(BATCH_CONTEXT)] = (uint8_t)leaves;
	memcpy(out + sizeof(BATCH_CONTEXT) + 1, root, SHA256_LEN);
	return span_of(out, MESSAGE_LEN);
}

/* ---- Signing ---- */

void batch_proof_add(struct cert_batch *b, struct span cert)
{
	assert(b->n < CA_PROOF_LEAVES);
	tlog_leaf(b->tree[0][b->n++], cert);
}

/* A last hash without a sibling moves up unchanged.  Returns the root. */
static const uint8_t *build_tree(struct cert_batch *b)
{
	size_t level = 0;

	for (size_t width = b->n; width > 1; width = (width + 1) / 2, level++) {
		uint8_t(*row)[SHA256_LEN] = b->tree[level];
		uint8_t(*above)[SHA256_LEN] = b->tree[level + 1];

		for (size_t k = 0; k + 1 < width; k += 2)
			tlog_node(above[k / 2], row[k], row[k + 1]);
		if (width % 2 == 1)
			memcpy(above[width / 2], row[width - 1], SHA256_LEN);
	}
	return b->tree[level][0];
}

enum code batch_proof_sign(
    struct cert_batch *b, EVP_PKEY_CTX *signing, struct err *e)
{
	uint8_t message[MESSAGE_LEN];
	struct buf sig = {0};
	enum code rc = pki_sign_with(
	    &sig, signing, signed_message(message, b->n, build_tree(b)), e);

	if (rc == E_OK) {
		assert(sig.len <= sizeof(b->signature));
		memcpy(b->signature, sig.p, sig.len);
		b->signature_len = sig.len;
	}
	buf_free(&sig);
	return rc;
}

size_t batch_proof_write(
    const struct cert_batch *b, size_t index, uint8_t out[CA_PROOF_MAX])
{
	size_t len = 3, level = 0;

	out[0] = (uint8_t)index;
	out[1] = (uint8_t)b->n;
	out[2] = 0;
	for (size_t width = b->n; width > 1; width = (width + 1) / 2, level++) {
		size_t sibling = (index >> level) ^ 1;

		if (sibling >= width)
			continue;
		memcpy(out + len, b->tree[level][sibling], SHA256_LEN);
		len += SHA256_LEN;
		out[2]++;
	}
	memcpy(out + len, b->signature, b->signature_len);
	return len + b->signature_len;
}

/* ---- Verifying ---- */

/* Hashes of the message, key and signature of recent batches that verified.
 * They cover every input, so no answer depends on what was asked before. */
static pthread_mutex_t verified_lock = PTHREAD_MUTEX_INITIALIZER;
static uint8_t verified[VERIFIED_MAX][SHA256_LEN];

static bool verify_cached(struct span spki, struct span msg, struct span sig)
{
	uint8_t sum[SHA256_LEN], spki_len[4], *slot;
	struct sha256 h;
	bool known;

	put_u32be(spki_len, (uint32_t)spki.len);
	sha256_init(&h);
	sha256_add(&h, msg.p, msg.len);
	sha256_add(&h, spki_len, sizeof(spki_len));
	sha256_add(&h, spki.p, spki.len);
	sha256_add(&h, sig.p, sig.len);
	sha256_end(&h, sum);
	slot = verified[sum[0] % VERIFIED_MAX];
	pthread_mutex_lock(&verified_lock);
	known = memcmp(slot, sum, SHA256_LEN) == 0;
	pthread_mutex_unlock(&verified_lock);
	if (known)
		return true;
	if (!pki_verify(spki, msg, sig))
		return false;
	pthread_mutex_lock(&verified_lock);
	memcpy(slot, sum, SHA256_LEN);
	pthread_mutex_unlock(&verified_lock);
	return true;
}

bool batch_proof_holds(struct span proof, struct span spki, struct span cert)
{
	uint8_t leaf[SHA256_LEN], root[SHA256_LEN], message[MESSAGE_LEN];
	struct tlog_proof path;
	struct reader r;
	size_t index, leaves;

	reader_init(&r, proof);
	index = read_u8(&r);
	leaves = read_u8(&r);
	path.n = read_u8(&r);
	if (r.bad || leaves > CA_PROOF_LEAVES || path.n > CA_PROOF_DEPTH ||
	    !read_bytes(&r, path.hash, path.n * SHA256_LEN))
		return false;
	tlog_leaf(leaf, cert);
	return tlog_path_root(leaf, index, leaves, &path, root) &&
	       verify_cached(spki, signed_message(message, leaves, root),
		   span_of(r.p, r.left));
}
