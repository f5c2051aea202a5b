/* Changes of the seal key, with a fault at each write; and the key's forms. */
#include "../test.h"

#include <errno.h>
#include <glob.h>
#include <sys/wait.h>
#include <unistd.h>

#include <sodium.h>

#include "base/fs.h"
#include "base/log_event.h"
#include "datadir/internal.h"
#include "datadir/sealed.h"
#include "signer/seal_key.h"

#define DIED 77

static char top[SCRATCH_MAX], dir[PATH_MAX], one[PATH_MAX], two[PATH_MAX];
static struct config config;
static struct node_keys keys;
static struct buf api_key;
static int calls_left; /* until the fault; 0: none */
static bool dies;      /* or else the disk is full */

static bool faults(void)
{
	if (calls_left == 0 || --calls_left > 0)
		return false;
	if (dies)
		_exit(DIED);
	errno = ENOSPC;
	return true;
}

int __wrap_fsync(int fd);
int __real_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to);
int __real_unlink(const char *path);
int __wrap_unlink(const char *path);

int __wrap_fsync(int fd)
{
	(void)fd;
	return faults() ? -1 : 0;
}

int __wrap_rename(const char *from, const char *to)
{
	return faults() ? -1 : __real_rename(from, to);
}

int __wrap_unlink(const char *path)
{
	return faults() ? -1 : __real_unlink(path);
}

static void make_key(char path[PATH_MAX], const char *name)
{
	uint8_t key[SIGNER_SEAL_LEN];

	randombytes_buf(key, sizeof(key));
	MUST(fs_join(path, PATH_MAX, top, name, &err));
	MUST(fs_write(path, span_of(key, sizeof(key)), 0440, &err));
}

void before_all(void)
{
	assert_true(sodium_init() >= 0);
	log_setup(LOG_WARN, "test");
	scratch_make(top);
	make_key(one, "one");
	make_key(two, "two");
	MUST(fs_join(dir, sizeof(dir), top, "data", &err));
	MUST(config_make(&config, "corp.example", "east",
	    (const char *[]){"listen=127.0.0.1"}, 1, &err));
}

void after_all(void)
{
	config_free(&config);
	buf_free(&api_key);
	datadir_keys_free(&keys);
	scratch_remove(top);
}

static void make_node(const char *file)
{
	static const uint8_t root[SHA256_LEN];
	char node[PATH_MAX];

	datadir_remove(dir);
	datadir_keys_free(&keys);
	buf_free(&api_key);
	MUST(fs_join(node, sizeof(node), dir, DATADIR_NODE, &err));
	MUST(fs_mkdirs(node, 0700, &err));
	MUST(config_set(&config, "seal_key.file", file, &err));
	MUST(datadir_keys_make(&keys, dir, &config, root, NULL, &err));
	MUST(pki_key_to_pem(&api_key, keys.api, &err));
}

static enum code update(const char *from, const char *to)
{
	struct datadir_seal seal;

	MUST(config_set(&config, "seal_key.file", to, &err));
	MUST(config_set(&config, "seal_key.previous_file", from, &err));
	return sealed_update(dir, &config, &seal, &err);
}

static void has_key(const char *name, struct span key, bool plain)
{
	struct datadir_seal seal = {0};
	FREED struct buf got = {0}, file = {0};

	MUST(sealed_get(&seal, dir, name, &got, &err));
	assert_true(span_eq(buf_span(&got), key));
	MUST(datadir_get(dir, name, &file, &err));
	assert_int_equal(
	    memmem(file.p, file.len, key.p, key.len) != NULL, plain);
}

static void is_whole_under(const char *file)
{
	bool plain = file[0] == '\0';
	uint8_t sig[CA_HEAD_SIG_LEN];

	MUST(signer_keys_vote(keys.signer_dir, span_str("x"), sig, &err));
	assert_int_equal(crypto_sign_verify_detached(
			     sig, (const uint8_t *)"x", 1, keys.log_key),
	    0);
	has_key(DATADIR_MESH_KEY, span_of(keys.mesh_secret, 32), plain);
	has_key(DATADIR_API_KEY, buf_span(&api_key), plain);
	assert_int_equal(seal_key_is_on_volume(keys.signer_dir), plain);
	MUST(update("", file));
}

static void has_no_leftovers(void)
{
	char pattern[PATH_MAX];
	glob_t found = {0};

	MUST(fs_join(pattern, sizeof(pattern), dir, "signer/*-*", &err));
	assert_int_equal(glob(pattern, 0, NULL, &found), GLOB_NOMATCH);
	globfree(&found);
}

/* False: the change has fewer calls than that. */
static bool interrupt(const char *from, const char *to, int call)
{
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		enum code rc;

		calls_left = call;
		rc = update(from, to);
		_exit(
		    (rc == E_OK) != (calls_left > 0) ? 1 : DIED * (rc != E_OK));
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) != 1);
	return WEXITSTATUS(status) == DIED;
}

TEST(an_interrupted_change_can_be_finished_or_undone)
{
	const char *const changes[][2] = {{"", one}, {one, two}, {one, ""}};

	for (size_t i = 0; i < 4 * ROWS(changes); i++) {
		const char *const *c = changes[i / 4];
		size_t end = i % 2;
		int call = 0;

		dies = i % 4 < 2;
		for (bool hit = true; hit;) {
			make_node(c[0]);
			hit = interrupt(c[0], c[1], ++call);
			MUST(update(c[!end], c[end]));
			if (c[end][0] != '\0')
				has_no_leftovers();
			is_whole_under(c[end]);
		}
		assert_true(call > 6);
	}
}

TEST(a_damaged_key_file_is_named)
{
	struct datadir_seal seal = {0};
	FREED struct buf file = {0}, key = {0};

	make_node(one);
	MUST(datadir_get(dir, DATADIR_API_KEY, &file, &err));
	file.p[file.len / 2] ^= 1;
	MUST(datadir_put(dir, DATADIR_API_KEY, buf_span(&file), 0600, &err));
	REFUSED(sealed_get(&seal, dir, DATADIR_API_KEY, &key, &err), E_CORRUPT,
	    "api.key is damaged");
}

/* form: raw, hex, or one of libsodium's four variants of base64. */
static void encode(struct buf *out, const uint8_t *key, size_t len, int form)
{
	char text[100];

	if (form == 0)
		buf_add_span(out, span_of(key, len));
	else if (form == 1)
		buf_add_str(out, sodium_bin2hex(text, sizeof(text), key, len));
	else
		buf_add_str(out, sodium_bin2base64(text, sizeof(text), key, len,
				     2 * form - 3));
}

TEST(every_form_gives_the_same_key_and_no_other_length_gives_any)
{
	static const char *const ends[] = {"", "\n", "\r\n"};
	static const size_t lengths[] = {32, 16, 24, 48};

	for (int i = 0; i < 72 * 200; i++) {
		uint8_t seed[randombytes_SEEDBYTES] = {0}, key[48], got[32];
		size_t len = lengths[i / 18 % 4];
		FREED struct buf file = {0};

		put_u64be(seed, (uint64_t)i);
		randombytes_buf_deterministic(key, sizeof(key), seed);
		encode(&file, key, len, i % 6);
		buf_add_str(&file, ends[i / 6 % 3]);
		assert_int_equal(seal_key_parse(got, buf_span(&file), &err),
		    len == 32 ? E_OK : E_CORRUPT);
		if (len == 32)
			assert_memory_equal(got, key, len);
	}
}

TEST(passwords_and_placeholders_are_no_keys)
{
	static const char *const rows[] = {"",
	    "a password of exactly 32 letters",
	    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="};
	uint8_t key[SIGNER_SEAL_LEN];

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(seal_key_parse(key, span_str(rows[i]), &err), E_CORRUPT,
		    "32 random bytes");
}
