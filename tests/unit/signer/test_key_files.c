/* The files of a signer's folder, read without a signer process. */
#include "folder.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "base/fs.h"

static const uint8_t file_key[RSA_FILE_KEY_LEN] = {1};
static struct signer_keys keys;
static struct rsa_store *store;

static int syncs;

enum code __wrap_fs_sync_parent(const char *path, struct err *e);

enum code __wrap_fs_sync_parent(const char *path, struct err *e)
{
	(void)path;
	(void)e;
	syncs++;
	return E_OK;
}

static bool denied; /* the next open fails, also for root */
static bool cut;    /* the seal key is cut short right after the next fstat */

int __real_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...);
int __real_fstat(int fd, struct stat *st);
int __wrap_fstat(int fd, struct stat *st);

/* Every file that these tests create is the signer's. */
int __wrap_open(const char *path, int flags, ...)
{
	if (!denied)
		return __real_open(path, flags, 0600);
	denied = false;
	errno = EACCES;
	return -1;
}

int __wrap_fstat(int fd, struct stat *st)
{
	int rc = __real_fstat(fd, st);

	if (cut)
		assert_int_equal(truncate(w.seal, 1), 0);
	cut = false;
	return rc;
}

void before_each(void)
{
	world_open(&w);
}

void after_each(void)
{
	rsa_store_close(store);
	store = NULL;
	world_close(&w);
}

TEST(only_the_keys_of_a_release_before_1_0_are_refused_by_version)
{
	static const char *const others[] = {
	    "QSIGNER4", "QSIGNER0", "QSIGNEX3", "QSIGNER"};

	for (size_t i = 0; i < ROWS(others); i++) {
		put_file(SIGNER_KEYS, span_str(others[i]));
		MUST(signer_check_version(w.dir, &err));
	}
	put_file(SIGNER_KEYS, span_str("QSIGNER3"));
	REFUSED(
	    signer_check_version(w.dir, &err), E_UNSUPPORTED, "quorate 0.x");
}

TEST(sealed_keys_have_their_length_and_their_magic)
{
	FREED struct buf sealed = {0};

	MUST(fs_read(w.keys, 1000, &sealed, &err));
	put_file(SIGNER_KEYS, span_of(sealed.p, sealed.len - 1));
	REFUSED(
	    keys_open(&keys, w.dir, NULL, &err), E_CORRUPT, "does not hold");
	sealed.p[0] ^= 1;
	put_file(SIGNER_KEYS, buf_span(&sealed));
	REFUSED(
	    keys_open(&keys, w.dir, NULL, &err), E_CORRUPT, "does not hold");
}

TEST(a_seal_key_that_cannot_be_opened_is_not_said_to_be_missing)
{
	REFUSED(keys_open(&keys, w.keys, NULL, &err), E_IO, "Not a directory");
	denied = true;
	REFUSED(keys_open(&keys, w.dir, NULL, &err), E_DENIED, "cannot open");
	cut = true;
	REFUSED(keys_open(&keys, w.dir, NULL, &err), E_IO, "cannot read");
}

TEST(a_credential_counts_only_if_its_file_is_there)
{
	char path[PATH_MAX];

	assert_int_equal(setenv("CREDENTIALS_DIRECTORY", w.dir, 1), 0);
	assert_false(signer_seal_given(path));
	memset(path, '/', sizeof(path) - 1); /* no file's name fits behind it */
	path[sizeof(path) - 1] = '\0';
	assert_int_equal(setenv("CREDENTIALS_DIRECTORY", path, 1), 0);
	assert_false(signer_seal_given(path));
	assert_int_equal(unsetenv("CREDENTIALS_DIRECTORY"), 0);
	assert_false(signer_seal_given(path));
}

TEST(the_log_key_of_a_folder_signs_its_vote)
{
	uint8_t sig[CA_HEAD_SIG_LEN] = {0};

	MUST(signer_keys_vote(w.dir, span_str("head"), sig, &err));
	assert_int_equal(crypto_sign_verify_detached(
			     sig, (const uint8_t *)"head", 4, w.own_log_key),
	    0);
}

static void reopen(int keygen_fd)
{
	rsa_store_close(store);
	MUST(rsa_store_open(&store, w.dir, file_key, keygen_fd, &err));
}

TEST(a_key_counts_only_under_its_own_name)
{
	static const uint8_t too_long[RSA_FILE_MAX + 1];
	FREED struct buf spki = {0}, file = {0};
	char name[RSA_FILE_NAME_SIZE];

	new_key(&spki, &file, name, file_key);
	put_file(name, span_of(too_long, sizeof(too_long)));
	name[strlen(RSA_FILE_PREFIX)] = 'x';
	put_file(name, buf_span(&file));
	reopen(-1);
	assert_null(rsa_store_find(store, buf_span(&spki)));
	assert_null(rsa_store_find(store, SPAN_EMPTY));
	REFUSED(rsa_store_lacks(store, buf_span(&spki), &err), E_CONFLICT,
	    "damaged");
}

TEST(a_folder_with_key_files_is_synced_before_one_is_used)
{
	FREED struct buf spki = {0}, file = {0};
	char name[RSA_FILE_NAME_SIZE];

	syncs = 0;
	reopen(-1);
	assert_int_equal(syncs, 0);
	new_key(&spki, &file, name, file_key);
	put_file(name, buf_span(&file));
	syncs = 0;
	reopen(-1);
	assert_int_equal(syncs, 1);
}

TEST(a_file_that_is_too_long_is_not_decrypted)
{
	static const uint8_t file[RSA_FILE_MAX + 1] = "QSRSAK01";
	EVP_PKEY *key;

	REFUSED(
	    rsa_file_open(&key, span_of(file, sizeof(file)), file_key, &err),
	    E_CORRUPT, "not an encrypted RSA key");
}

TEST(what_is_no_key_has_no_file_to_restore)
{
	reopen(-1);
	assert_int_equal(
	    rsa_store_lacks(store, span_str("junk"), &err), E_CONFLICT);
	assert_null(strstr(err.text, "restore it"));
}

TEST(only_an_rsa_key_that_is_not_derived_needs_a_file)
{
	static const uint8_t mesh_key[CA_MESH_KEY_LEN];
	struct rsa_search search = {0};
	struct ca_issuer_keys next;
	FREED struct buf spki = {0};
	EVP_PKEY *key;

	MUST(keys_open(&keys, w.dir, NULL, &err));
	MUST(keys_open_stored(&keys, w.dir, -1, &err));
	MUST(keys_check_file(&keys, buf_span(&w.other_spki), &err));
	MUST(derive_rsa(&key,
	    &(struct derivation){
		keys.seeds[ffs(CA_KEY_RSA2048) - 1], CA_KEY_RSA2048, 0},
	    &search, UINT64_MAX, &err));
	MUST(pki_key_spki(&spki, key, &err));
	EVP_PKEY_free(key);
	MUST(keys_check_file(&keys, buf_span(&spki), &err));
	/* Without a log there is no feature level, and no key generator. */
	MUST(keys_next(&keys, CA_KEY_RSA2048, NULL, mesh_key, &next, &err));
	keys_close(&keys);
}

TEST(a_key_that_any_issuer_has_is_not_offered_again_and_is_ready_to_sign)
{
	static const uint8_t mesh_key[CA_MESH_KEY_LEN];
	struct ca_issuer issuers[] = {{.spki = world_issuer_spki(&w, 0)},
	    {.spki = buf_span(&w.other_spki)}};
	const struct ca_view v = {
	    .level = CA_LEVEL_1_1, .issuers = issuers, .issuers_n = 2};
	const EVP_PKEY_CTX *signing;
	struct ca_issuer_keys next;
	struct issuer_key *found;

	MUST(keys_open(&keys, w.dir, NULL, &err));
	MUST(keys_next(&keys, CA_KEY_P256, &v, mesh_key, &next, &err));
	assert_true(
	    span_eq(ca_issuer_spki(&next, 0), world_issuer_spki(&w, 1)));
	MUST(keys_find(&keys, issuers[0].spki, &found, &err));
	signing = found->signing;
	assert_non_null(signing);
	MUST(keys_find(&keys, issuers[0].spki, &found, &err));
	assert_ptr_equal(found->signing, signing);
	keys_close(&keys);
}

TEST(an_issuer_key_that_does_not_match_its_public_half_fails_the_warm_up)
{
	struct buf *spki = &keys.issuers[0][0].spki;

	MUST(keys_open(&keys, w.dir, NULL, &err));
	HOLDS(buf_add_span(spki, buf_span(&w.other_spki)));
	REFUSED(
	    keys_warm_up(&keys, &err), E_CORRUPT, "does not match its point");
	keys_close(&keys);
}

TEST(other_files_take_no_room_from_keys)
{
	static const char *const forms[] = {"issuer-%040d.sealed.old",
	    "issuer-%040d.backup", "copied-%040d.sealed",
	    "issuer-%040d.sealed"};
	char name[100];

	for (int n = 0; n < RSA_STORE_MAX + 3; n++) {
		const char *form = forms[n < 3 ? n : 3];

		snprintf(name, sizeof(name), "%.7s%040d%s", form, n, form + 12);
		assert_int_equal(link(w.keys, path_of(name)), 0);
	}
	reopen(-1);
}

TEST(a_stored_key_is_not_missing_and_a_key_of_no_kind_is_not_found)
{
	FREED struct buf spki = {0}, file = {0};
	char name[RSA_FILE_NAME_SIZE];
	struct issuer_key *found;

	MUST(keys_open(&keys, w.dir, NULL, &err));
	new_key(&spki, &file, name, keys.file_key);
	put_file(name, buf_span(&file));
	MUST(keys_check_file(&keys, buf_span(&spki), &err));
	MUST(keys_open_stored(&keys, w.dir, -1, &err));
	MUST(keys_check_file(&keys, buf_span(&spki), &err));
	MUST(keys_check_file(&keys, span_str("junk"), &err));
	assert_int_equal(
	    keys_find(&keys, span_str("junk"), &found, &err), E_NOTFOUND);
	keys_close(&keys);
}

TEST(the_key_generator_is_asked_once_and_a_wrong_answer_means_that_it_is_gone)
{
	const struct keygen_answer wrong = {.len = RSA_FILE_MAX + 1};
	struct issuer_key *unused[CA_ISSUERS_AHEAD];
	const struct ca_view v = {0};
	struct keygen_request r;
	int pair[2];

	assert_int_equal(
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, pair), 0);
	reopen(pair[0]);
	for (int i = 0; i < 2; i++)
		REFUSED(
		    rsa_store_unused(store, CA_KEY_RSA2048, &v, unused, &err),
		    E_TIMEOUT, "not been generated");
	assert_int_equal(read(pair[1], &r, sizeof(r)), sizeof(r));
	assert_int_equal(read(pair[1], &r, sizeof(r)), -1);
	assert_int_equal(write(pair[1], &wrong, sizeof(wrong)), sizeof(wrong));
	REFUSED(rsa_store_unused(store, CA_KEY_RSA2048, &v, unused, &err),
	    E_CONFLICT, "has exited");
	REFUSED(rsa_store_unused(store, CA_KEY_RSA2048, &v, unused, &err),
	    E_TIMEOUT, "not been generated");
	assert_true(
	    write(pair[1], &(struct keygen_answer){0}, sizeof(wrong) - 1) > 0);
	REFUSED(rsa_store_unused(store, CA_KEY_RSA2048, &v, unused, &err),
	    E_CONFLICT, "has exited");
	REFUSED(rsa_store_unused(store, CA_KEY_RSA2048, &v, unused, &err),
	    E_TIMEOUT, "not been generated");
	close(pair[1]); /* with a request unread, so the next read fails */
	REFUSED(rsa_store_unused(store, CA_KEY_RSA2048, &v, unused, &err),
	    E_CONFLICT, "has exited");
	close(pair[0]);
}

TEST(a_stored_key_that_no_longer_opens_is_not_offered)
{
	static const uint8_t mesh_key[CA_MESH_KEY_LEN];
	const struct ca_view v = {.level = CA_LEVEL_1_1};
	struct ca_issuer_keys next;

	MUST(keys_open(&keys, w.dir, NULL, &err));
	for (int i = 0; i < CA_ISSUERS_AHEAD; i++) {
		FREED struct buf spki = {0}, file = {0};
		char name[RSA_FILE_NAME_SIZE];

		new_key(&spki, &file, name, keys.file_key);
		put_file(name, buf_span(&file));
	}
	MUST(keys_open_stored(&keys, w.dir, -1, &err));
	MUST(keys_next(&keys, CA_KEY_RSA2048, &v, mesh_key, &next, &err));
	assert_int_equal(next.n, CA_ISSUERS_AHEAD);
	keys.file_key[0] ^= 1;
	REFUSED(keys_next(&keys, CA_KEY_RSA2048, &v, mesh_key, &next, &err),
	    E_CORRUPT, "was altered");
	keys_close(&keys);
}

TEST(no_more_keys_are_offered_than_are_signed_ahead)
{
	struct issuer_key *unused[CA_ISSUERS_AHEAD + 1] = {0};
	const struct ca_view v = {0};

	for (int i = 0; i <= CA_ISSUERS_AHEAD; i++) {
		FREED struct buf spki = {0}, file = {0};
		char name[RSA_FILE_NAME_SIZE];

		new_key(&spki, &file, name, file_key);
		put_file(name, buf_span(&file));
	}
	reopen(-1);
	MUST(rsa_store_unused(store, CA_KEY_RSA2048, &v, unused, &err));
	assert_null(unused[CA_ISSUERS_AHEAD]);
}

/* The same absolute path, so long that nothing fits behind it. */
static const char *longest(const char *path)
{
	static char out[PATH_MAX];
	size_t size = strlen(path) + 1;

	memset(out, '/', sizeof(out));
	memcpy(out + sizeof(out) - size, path, size);
	return out;
}

TEST(a_path_that_is_too_long_is_not_cut_to_another)
{
	FREED struct buf spki = {0}, file = {0};
	char name[RSA_FILE_NAME_SIZE];
	struct rsa_store *none;

	put_file(SIGNER_KEYS, span_str("QSIGNER3"));
	MUST(signer_check_version(longest(w.keys), &err));
	new_key(&spki, &file, name, file_key);
	put_file(name, buf_span(&file));
	REFUSED(rsa_store_open(&none, longest(w.dir), file_key, -1, &err),
	    E_INVAL, "too long");
}

/* glibc prints a null pointer as "(null)". */
TEST(without_credentials_the_working_directory_gives_no_seal_key)
{
	char before[PATH_MAX], path[PATH_MAX];
	bool given;

	assert_int_equal(unsetenv("CREDENTIALS_DIRECTORY"), 0);
	assert_non_null(getcwd(before, sizeof(before)));
	put_file("quorate.seal", span_str("key"));
	assert_int_equal(chdir(w.dir), 0);
	assert_int_equal(symlink(".", "(null)"), 0);
	given = signer_seal_given(path);
	assert_int_equal(unlink("(null)"), 0);
	assert_int_equal(chdir(before), 0);
	assert_false(given);
}
