/* The sealed blob: made once, opened with its seal key and no other. */
#include "world.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"
#include "pki/issuer_keys.h"

static struct world w;

void before_all(void)
{
	assert_int_equal(CRYPTO_secure_malloc_init(32768, 16), 1);
	world_open(&w);
}

void after_all(void)
{
	world_close(&w);
}

/* ---- Where the secrets lie: first, before others leave any behind ---- */

/* Half of each secret as it may lie in memory, masked so that what is looked
 * for is not found in itself. */
#define PART 16
static struct {
	uint8_t mask[PART];
	/* issuer seed, first scalar as OpenSSL's words, log seed */
	uint8_t part[3][PART];
	size_t found[3];
} hunt;

static void first_scalar(uint8_t *out)
{
	struct signer_keys k;
	BIGNUM *n = BN_secure_new();

	MUST(keys_open(&k, w.dir, NULL, &err));
	assert_int_equal(EVP_PKEY_get_bn_param(world_issuer_key(&w, &k, 0),
			     OSSL_PKEY_PARAM_PRIV_KEY, &n),
	    1);
	assert_int_equal(BN_bn2binpad(n, out, 32), 32);
	BN_clear_free(n);
	keys_close(&k);
}

static void hunt_begin(void)
{
	uint8_t *plain = sodium_malloc(128), *scalar = sodium_malloc(32);
	uint8_t key[32];
	FREED struct buf file = {0};
	FILE *f = fopen(w.seal, "rb");

	memset(&hunt, 0, sizeof(hunt));
	random_bytes(hunt.mask, PART);
	setvbuf(f, NULL, _IONBF, 0);
	assert_int_equal(fread(key, 1, sizeof(key), f), sizeof(key));
	fclose(f);
	MUST(fs_read(w.keys, 4096, &file, &err));
	assert_int_equal(
	    crypto_aead_xchacha20poly1305_ietf_decrypt(plain, NULL, NULL,
		file.p + 32, file.len - 32, file.p, 8, file.p + 8, key),
	    0);
	first_scalar(scalar);
	for (size_t k = 0; k < PART; k++) {
		hunt.part[0][k] = plain[k] ^ hunt.mask[k];
		hunt.part[1][k] = scalar[31 - k] ^ hunt.mask[k];
		hunt.part[2][k] = plain[32 + k] ^ hunt.mask[k];
	}
	sodium_free(scalar);
	sodium_free(plain);
}

static void hunt_in(const uint8_t *p, size_t n)
{
	for (size_t i = 0; i + PART <= n; i++)
		for (size_t which = 0; which < 3; which++) {
			size_t k = 0;

			while (k < PART &&
			       (p[i + k] ^ hunt.mask[k]) == hunt.part[which][k])
				k++;
			hunt.found[which] += k == PART;
		}
}

/* All memory of this process that can be read, through /proc/self/mem. */
static void hunt_everywhere(void)
{
	FILE *maps = fopen("/proc/self/maps", "r");
	int mem = open("/proc/self/mem", O_RDONLY);
	unsigned long from, to;
	char line[512], perm[8];

	memset(hunt.found, 0, sizeof(hunt.found));
	while (fgets(line, sizeof(line), maps) != NULL) {
		size_t n;
		uint8_t *copy;

		if (sscanf(line, "%lx-%lx %7s", &from, &to, perm) != 3 ||
		    perm[0] != 'r')
			continue;
		n = to - from;
		copy = calloc(1, n);
		if (pread(mem, copy, n, (off_t)from) == (ssize_t)n)
			hunt_in(copy, n);
		sodium_memzero(copy, n);
		free(copy);
	}
	fclose(maps);
	close(mem);
}

/* As the signer process does it: one copy of each, in OpenSSL's secure heap
 * and in guarded memory, also after signing. */
TEST(an_open_secret_is_in_memory_once)
{
	struct signer_keys k;
	FREED struct buf sig = {0};

	if (SANITIZED)
		skip(); /* their shadow is terabytes */
	hunt_begin();
	hunt_everywhere();
	for (size_t which = 0; which < 3; which++)
		assert_int_equal(hunt.found[which], 0);
	MUST(keys_open(&k, w.dir, NULL, &err));
	MUST(pki_sign(
	    &sig, world_issuer_key(&w, &k, 0), span_str("text"), &err));
	hunt_everywhere();
	assert_int_equal(hunt.found[0], 0);
	assert_int_equal(hunt.found[1], 1);
	assert_int_equal(hunt.found[2], 1);
	keys_close(&k);
	hunt_everywhere();
	for (size_t which = 0; which < 3; which++)
		assert_int_equal(hunt.found[which], 0);
}

/* ---- The files ---- */

TEST(both_files_are_the_owners_alone)
{
	const char *const paths[] = {w.keys, w.seal};
	struct stat st;

	for (size_t i = 0; i < ROWS(paths); i++) {
		assert_int_equal(stat(paths[i], &st), 0);
		assert_int_equal(st.st_mode & 0777, 0600);
	}
}

TEST(opening_gives_the_public_keys_of_the_making)
{
	struct signer_keys k;

	MUST(keys_open(&k, w.dir, NULL, &err));
	for (size_t i = 0; i < w.issuers.n; i++)
		assert_non_null(world_issuer_key(&w, &k, i));
	assert_memory_equal(k.log_key, w.own_log_key, sizeof(k.log_key));
	assert_memory_equal(&k.anchor, &w.anchor, sizeof(k.anchor));
	keys_close(&k);
}

TEST(keys_are_never_overwritten)
{
	uint8_t other[CA_LOG_KEY_LEN];
	FREED struct buf before = {0}, after = {0};

	MUST(fs_read(w.keys, 4096, &before, &err));
	assert_int_equal(
	    signer_keys_create(w.dir, &w.anchor, other, &err), E_EXISTS);
	MUST(fs_read(w.keys, 4096, &after, &err));
	assert_true(span_eq(buf_span(&before), buf_span(&after)));
}

TEST(two_signers_have_nothing_in_common)
{
	static struct world other;

	world_open(&other);
	for (size_t i = 0; i < w.issuers.n; i++)
		for (size_t k = 0; k < w.issuers.n; k++)
			assert_memory_not_equal(other.issuers.keys[i].spki,
			    w.issuers.keys[k].spki, CA_P256_SPKI_LEN);
	assert_memory_not_equal(other.own_log_key, w.own_log_key, 32);
	world_close(&other);
}

TEST(a_changed_byte_anywhere_is_found)
{
	struct signer_keys k;
	FREED struct buf blob = {0};

	MUST(fs_read(w.keys, 4096, &blob, &err));
	for (size_t i = 0; i < blob.len; i++) {
		blob.p[i] ^= 0x20;
		MUST(fs_write(w.keys, buf_span(&blob), 0600, &err));
		REFUSED(keys_open(&k, w.dir, NULL, &err), E_CORRUPT, w.keys);
		blob.p[i] ^= 0x20;
	}
	for (size_t len = 0; len < blob.len; len += 25) {
		MUST(fs_write(w.keys, span_of(blob.p, len), 0600, &err));
		assert_int_equal(keys_open(&k, w.dir, NULL, &err), E_CORRUPT);
	}
	MUST(fs_write(w.keys, buf_span(&blob), 0600, &err));
}

TEST(a_seal_key_must_be_right_and_private)
{
	static const struct {
		const char *why;
		size_t len; /* 0: no file */
		mode_t mode;
		enum code code;
	} rows[] = {
	    {"another key", 32, 0600, E_CORRUPT},
	    {"the group may read it", 32, 0640, E_DENIED},
	    {"all may read it", 32, 0604, E_DENIED},
	    {"too short", 31, 0600, E_CORRUPT},
	    {"too long", 33, 0600, E_CORRUPT},
	    {"not there", 0, 0, E_NOTFOUND},
	};
	uint8_t bytes[33];
	struct signer_keys k;
	FREED struct buf right = {0};
	struct err ignored;

	random_bytes(bytes, sizeof(bytes));
	MUST(fs_read(w.seal, 32, &right, &ignored));
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct err e = {0};

		unlink(w.seal);
		if (rows[i].len > 0)
			MUST(fs_write(w.seal, span_of(bytes, rows[i].len),
			    rows[i].mode, &err));
		if (keys_open(&k, w.dir, NULL, &e) != rows[i].code)
			fail_msg("%s: %s", rows[i].why, e.text);
		assert_true(e.text[0] != '\0');
	}
	MUST(fs_write(w.seal, buf_span(&right), 0600, &ignored));
}

/* systemd shows who may read it by an access list, or by its owner. */
TEST(systemd_may_keep_the_seal_key)
{
	static const struct {
		const char *why;
		mode_t mode; /* 0: no credential */
		bool right, here;
		enum code code;
	} rows[] = {
	    {"by its owner", 0400, true, false, E_OK},
	    {"by an access list", 0440, true, false, E_OK},
	    {"all may read it", 0444, true, false, E_DENIED},
	    {"of another node", 0400, false, false, E_CORRUPT},
	    {"seal.key comes first", 0400, false, true, E_OK},
	    {"neither is there", 0, false, false, E_NOTFOUND},
	};
	char dir[] = "test-credentials-XXXXXX", path[64];
	FREED struct buf right = {0};
	uint8_t other[32];

	assert_non_null(mkdtemp(dir));
	assert_int_equal(setenv("CREDENTIALS_DIRECTORY", dir, 1), 0);
	snprintf(path, sizeof(path), "%s/quorate.seal", dir);
	random_bytes(other, sizeof(other));
	MUST(fs_read(w.seal, 32, &right, &err));
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct signer_keys k;
		struct err e = {0};

		unlink(w.seal);
		unlink(path);
		if (rows[i].here)
			MUST(fs_write(w.seal, buf_span(&right), 0600, &err));
		if (rows[i].mode != 0)
			MUST(fs_write(path,
			    rows[i].right ? buf_span(&right)
					  : span_of(other, sizeof(other)),
			    rows[i].mode, &err));
		if (keys_open(&k, w.dir, NULL, &e) != rows[i].code)
			fail_msg("%s: %s", rows[i].why, e.text);
		keys_close(&k);
	}
	unsetenv("CREDENTIALS_DIRECTORY");
	scratch_remove(dir);
	MUST(fs_write(w.seal, buf_span(&right), 0600, &err));
}

TEST(each_key_is_another_and_its_possession_is_proved)
{
	uint8_t mesh_key[CA_MESH_KEY_LEN];
	struct ca_issuer_keys k = w.issuers;

	memset(mesh_key, 1, sizeof(mesh_key));
	assert_int_equal(k.n, CA_ISSUERS_AHEAD);
	for (size_t i = 0; i < k.n; i++)
		for (size_t j = 0; j < i; j++)
			assert_memory_not_equal(
			    k.keys[i].spki, k.keys[j].spki, CA_P256_SPKI_LEN);
	MUST(issuer_keys_check(&k, mesh_key, &err));
	mesh_key[0] ^= 1;
	REFUSED(issuer_keys_check(&k, mesh_key, &err), E_INVAL, "key 1");
	mesh_key[0] ^= 1;
	memcpy(k.keys[2].spki, k.keys[3].spki, CA_P256_SPKI_LEN);
	REFUSED(issuer_keys_check(&k, mesh_key, &err), E_INVAL, "key 3");
}
