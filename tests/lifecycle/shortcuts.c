/* Preloaded into commands by `run --fast`, and never into nodes.  It spares
 * them library work that a history repeats hundreds of times.
 *
 * - Argon2id runs at its least cost.  A wrong passphrase still gives a wrong
 *   key.
 * - Each command verifies all trust entries again.  OpenSSL's verdict on an
 *   ECDSA signature is therefore kept in the file VERDICTS_FILE, by key,
 *   message and signature. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <sodium.h>

#define REAL(name) (__extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name))
#define SUM_LEN 32
#define SLOTS 8192

int crypto_pwhash_argon2id(unsigned char *const out, unsigned long long outlen,
    const char *const passwd, unsigned long long passwdlen,
    const unsigned char *const salt, unsigned long long opslimit,
    size_t memlimit, int alg)
{
	(void)opslimit;
	(void)memlimit;
	return REAL(crypto_pwhash_argon2id)(out, outlen, passwd, passwdlen,
	    salt, crypto_pwhash_argon2id_OPSLIMIT_MIN,
	    crypto_pwhash_argon2id_MEMLIMIT_MIN, alg);
}

/* A slot holds one of a question's two sums, so a torn write answers none. */
static unsigned char (*slots)[SUM_LEN];

struct question {
	unsigned char *slot;            /* NULL: the verdict is not kept */
	unsigned char sums[2][SUM_LEN]; /* by verdict */
};

__attribute__((constructor)) static void slots_open(void)
{
	const char *file = getenv("VERDICTS_FILE");
	const size_t len = SLOTS * sizeof(*slots);
	int fd =
	    file == NULL ? -1 : open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	void *p = MAP_FAILED;

	if (fd < 0)
		return;
	if (ftruncate(fd, (off_t)len) == 0)
		p = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	close(fd);
	if (p != MAP_FAILED)
		slots = p;
}

static void add(crypto_generichash_state *h, const void *p, size_t len)
{
	crypto_generichash_update(h, (const unsigned char *)&len, sizeof(len));
	crypto_generichash_update(h, p, len);
}

/* digest: the NID with which msg is still to be hashed, or NID_undef.
 * Returns the kept verdict, or -1. */
static int ask(struct question *q, EVP_PKEY_CTX *ctx, int digest,
    const unsigned char *sig, size_t sig_len, const unsigned char *msg,
    size_t msg_len)
{
	const EVP_PKEY *key = ctx == NULL ? NULL : EVP_PKEY_CTX_get0_pkey(ctx);
	crypto_generichash_state h;
	unsigned char point[133];
	size_t len = 0;

	q->slot = NULL;
	if (slots == NULL || key == NULL ||
	    EVP_PKEY_get_base_id(key) != EVP_PKEY_EC ||
	    EVP_PKEY_get_octet_string_param(
		key, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof(point), &len) != 1)
		return -1;
	crypto_generichash_init(&h, NULL, 0, sizeof(q->sums));
	add(&h, &digest, sizeof(digest));
	add(&h, point, len);
	add(&h, sig, sig_len);
	add(&h, msg, msg_len);
	crypto_generichash_final(&h, (unsigned char *)q->sums, sizeof(q->sums));
	q->slot = slots[(q->sums[0][0] << 8 | q->sums[0][1]) % SLOTS];
	for (int verdict = 0; verdict < 2; verdict++)
		if (memcmp(q->slot, q->sums[verdict], SUM_LEN) == 0)
			return verdict;
	return -1;
}

static int keep(const struct question *q, int verdict)
{
	if (q->slot != NULL && (verdict == 0 || verdict == 1))
		memcpy(q->slot, q->sums[verdict], SUM_LEN);
	return verdict;
}

int EVP_PKEY_verify(EVP_PKEY_CTX *ctx, const unsigned char *sig, size_t siglen,
    const unsigned char *tbs, size_t tbslen)
{
	struct question q;
	int verdict = ask(&q, ctx, NID_undef, sig, siglen, tbs, tbslen);

	if (verdict >= 0)
		return verdict;
	return keep(&q, REAL(EVP_PKEY_verify)(ctx, sig, siglen, tbs, tbslen));
}

int EVP_DigestVerify(EVP_MD_CTX *ctx, const unsigned char *sigret,
    size_t siglen, const unsigned char *tbs, size_t tbslen)
{
	const EVP_MD *md = EVP_MD_CTX_get0_md(ctx);
	struct question q = {0};
	int verdict = -1;

	if (md != NULL)
		verdict = ask(&q, EVP_MD_CTX_get_pkey_ctx(ctx),
		    EVP_MD_get_type(md), sigret, siglen, tbs, tbslen);
	if (verdict >= 0)
		return verdict;
	return keep(
	    &q, REAL(EVP_DigestVerify)(ctx, sigret, siglen, tbs, tbslen));
}
