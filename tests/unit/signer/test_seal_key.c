/* The seal key: its forms, where it is looked for, and how it is changed. */
#include "folder.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "base/fs.h"

/* One key in each form.  Its first byte tells the two base64 alphabets apart.
 */
#define RAW_31                                                                 \
	"\xfb"                                                                 \
	"0123456789abcdefghijklmnopqrst"
#define RAW RAW_31 "u"
#define HEX_31 "fb303132333435363738396162636465666768696a6b6c6d6e6f7071727374"
#define HEX HEX_31 "75"
#define BASE64_TAIL "zAxMjM0NTY3ODlhYmNkZWZnaGlqa2xtbm9wcXJzdHU"
#define HEX_OTHER HEX_31 "76"

static char first[PATH_MAX], second[PATH_MAX]; /* external keys */
static uint8_t key[SIGNER_SEAL_LEN];
static bool changed;

static enum { NO_CALL, FSTAT, READ, SYNC } failing; /* the next such call */

static bool fails(unsigned call)
{
	if (failing != call)
		return false;
	failing = NO_CALL;
	errno = EIO;
	return true;
}

int __real_fstat(int fd, struct stat *st);
int __wrap_fstat(int fd, struct stat *st);
ssize_t __real_read(int fd, void *p, size_t n);
ssize_t __wrap_read(int fd, void *p, size_t n);
enum code __wrap_fs_sync_parent(const char *path, struct err *e);

int __wrap_fstat(int fd, struct stat *st)
{
	int rc = __real_fstat(fd, st);

	return fails(FSTAT) ? -1 : rc;
}

ssize_t __wrap_read(int fd, void *p, size_t n)
{
	return fails(READ) ? -1 : __real_read(fd, p, n);
}

enum code __wrap_fs_sync_parent(const char *path, struct err *e)
{
	return fails(SYNC) ? fs_error(e, "cannot sync", path) : E_OK;
}

void before_each(void)
{
	world_open(&w);
	put_file("first", span_str(HEX));
	put_file("second", span_str(HEX_OTHER));
	MUST(fs_join(first, sizeof(first), w.dir, "first", &err));
	MUST(fs_join(second, sizeof(second), w.dir, "second", &err));
	assert_int_equal(unsetenv("KUBERNETES_SERVICE_HOST"), 0);
	assert_int_equal(unsetenv("CREDENTIALS_DIRECTORY"), 0);
}

void after_each(void)
{
	world_close(&w);
}

/* ---- Its forms ---- */

/* The text ends at a guard page, so nothing behind it can be read. */
static enum code parse(const char *text)
{
	const struct span given = span_str(text);
	uint8_t *guarded = sodium_malloc(given.len);
	enum code rc;

	assert_non_null(guarded);
	memcpy(guarded, given.p, given.len);
	for (size_t i = 0; i < sizeof(key); i++)
		key[i] = (uint8_t)i;
	rc = seal_key_parse(key, span_of(guarded, given.len), &err);
	sodium_free(guarded);
	return rc;
}

TEST(a_key_is_the_same_raw_in_hex_and_in_base64)
{
	static const char *const forms[] = {RAW, RAW "\n", RAW "\r\n", HEX,
	    HEX "\n", " \t" HEX "\r\n", "\xef\xbb\xbf" HEX,
	    "+" BASE64_TAIL "=\n", "-" BASE64_TAIL};

	for (size_t i = 0; i < ROWS(forms); i++) {
		MUST(parse(forms[i]));
		assert_memory_equal(key, RAW, sizeof(key));
	}
}

TEST(one_control_character_makes_32_bytes_a_raw_key)
{
	static const char raw[] = "0123456789abcdefghijklmnopqrstu\x01";

	MUST(parse(raw));
	assert_memory_equal(key, raw, sizeof(key));
}

TEST(a_password_a_placeholder_and_a_key_of_another_length_are_refused)
{
	static const char *const files[] = {"", RAW_31, RAW "v", RAW "\n\n",
	    HEX_31, HEX "76", "MDEyMzQ1Njc4OWFiY2RlZmdoaWprbG1u",
	    "a password of 32 characters, ok?",
	    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="};
	char padded[SIGNER_SEAL_FILE_MAX + 2];

	for (size_t i = 0; i < ROWS(files); i++)
		REFUSED(parse(files[i]), E_CORRUPT, "expected 32 random bytes");
	snprintf(padded, sizeof(padded), "%*s", SIGNER_SEAL_FILE_MAX + 1, HEX);
	REFUSED(parse(padded), E_CORRUPT, "expected 32 random bytes");
	MUST(parse(padded + 1));
}

/* ---- Where it is ---- */

static enum code read_key(void)
{
	return seal_key_read(key, w.dir, &err);
}

static enum code change(const char *file, const char *previous)
{
	return seal_key_change(w.dir, file, previous, &changed, &err);
}

static void name_first(void)
{
	assert_int_equal(unlink(w.seal), 0);
	MUST(seal_key_set_path(w.dir, first, &err));
}

TEST(the_key_on_the_volume_is_read_as_it_is_and_before_an_external_one)
{
	static const char own[] = "a password of 32 characters, ok?";

	put_file(SIGNER_SEAL_KEY, span_str(own));
	MUST(seal_key_set_path(w.dir, first, &err));
	MUST(read_key());
	assert_memory_equal(key, own, sizeof(key));
	assert_int_equal(unlink(w.seal), 0);
	MUST(read_key());
	assert_memory_equal(key, RAW, sizeof(key));
}

TEST(an_external_key_that_cannot_be_used_is_refused_with_the_reason)
{
	name_first();
	put_file("first", span_str("secret"));
	REFUSED(read_key(), E_CORRUPT, "first has 6 bytes: expected 32 random");
	assert_int_equal(unlink(first), 0);
	REFUSED(read_key(), E_NOTFOUND, "first is missing: provide that file");
	REFUSED(signer_node_files_key(w.dir, key, &err), E_NOTFOUND,
	    "first is missing");
	assert_int_equal(mkdir(first, 0700), 0);
	REFUSED(read_key(), E_IO, "first is not a regular file");
}

TEST(only_in_a_pod_may_everybody_read_an_external_key)
{
	name_first();
	assert_int_equal(chmod(first, 0640), 0);
	MUST(read_key());
	assert_int_equal(chmod(first, 0644), 0);
	REFUSED(read_key(), E_DENIED, "accessible to other users (mode 644)");
	assert_int_equal(
	    setenv("KUBERNETES_SERVICE_HOST", "pod.invalid", 1), 0);
	MUST(read_key());
}

TEST(a_key_file_that_the_system_cannot_read_is_not_called_damaged)
{
	failing = FSTAT;
	REFUSED(change(first, ""), E_IO, "first is not a regular file");
	failing = READ;
	REFUSED(change(first, ""), E_IO, "cannot read");
}

static ino_t inode_of(const char *name)
{
	struct stat st;

	assert_int_equal(stat(path_of(name), &st), 0);
	return st.st_ino;
}

static void expect_path(const char *want)
{
	char path[PATH_MAX];

	MUST(seal_key_get_path(w.dir, path, &err));
	assert_string_equal(path, want);
}

TEST(the_path_of_an_external_key_is_written_only_if_it_is_new)
{
	ino_t written;

	MUST(seal_key_set_path(w.dir, first, &err));
	written = inode_of(SIGNER_SEAL_PATH);
	MUST(seal_key_set_path(w.dir, first, &err));
	assert_int_equal(inode_of(SIGNER_SEAL_PATH), written);
	MUST(seal_key_set_path(w.dir, second, &err));
	expect_path(second);
}

TEST(a_damaged_path_is_refused_until_it_is_set_again)
{
	static const char *const paths[] = {"/a", ""};

	assert_int_equal(unlink(w.seal), 0);
	for (size_t i = 0; i < ROWS(paths); i++) {
		put_file(SIGNER_SEAL_PATH, span_of("/a\0b", 4));
		REFUSED(read_key(), E_CORRUPT, "seal.path is damaged");
		REFUSED(change("", ""), E_CORRUPT, "seal.path is damaged");
		MUST(seal_key_set_path(w.dir, paths[i], &err));
		expect_path(paths[i]);
	}
}

/* ---- Changing it ---- */

/* The folder has the keys that it was made with.  file: the external key that
 * opens them; NULL: seal.key does. */
static void expect_sealed_with(const char *file)
{
	static struct signer_keys keys;

	assert_int_equal(seal_key_is_on_volume(w.dir), file == NULL);
	if (file != NULL)
		expect_path(file);
	else
		assert_true(fs_is_absent(path_of(SIGNER_SEAL_PATH)));
	MUST(keys_open(&keys, w.dir, NULL, &err));
	assert_memory_equal(keys.log_key, w.own_log_key, CA_LOG_KEY_LEN);
	assert_non_null(world_issuer_key(&w, &keys, 0));
	keys_close(&keys);
}

TEST(the_keys_outlast_each_change_and_a_repeated_change_does_nothing)
{
	const struct {
		const char *file, *previous, *then;
	} steps[] = {
	    {first, "", first}, {second, first, second}, {"", second, NULL}};
	uint8_t files_key[SIGNER_SEAL_LEN];

	MUST(signer_node_files_key(w.dir, files_key, &err));
	for (size_t i = 0; i < ROWS(steps); i++) {
		ino_t sealed;

		MUST(change(steps[i].file, steps[i].previous));
		assert_true(changed);
		expect_sealed_with(steps[i].then);
		sealed = inode_of(SIGNER_KEYS);
		MUST(change(steps[i].file, steps[i].previous));
		assert_false(changed);
		assert_string_equal(err.text, "");
		assert_int_equal(inode_of(SIGNER_KEYS), sealed);
		MUST(signer_node_files_key(w.dir, key, &err));
		assert_memory_equal(key, files_key, sizeof(key));
	}
}

TEST(without_the_former_external_key_nothing_is_changed)
{
	const struct {
		const char *file, *previous;
		enum code code;
		const char *why;
	} rows[] = {
	    {second, "", E_CORRUPT, "second is not this node's"},
	    {second, second, E_CORRUPT, "nor does the former key"},
	    {second, w.seal, E_NOTFOUND, "seal.key is missing"},
	    {"", second, E_CORRUPT, "second is not this node's"},
	    {"", "", E_INVAL, "set seal_key.file"},
	};

	MUST(change(first, ""));
	for (size_t i = 0; i < ROWS(rows); i++) {
		REFUSED(change(rows[i].file, rows[i].previous), rows[i].code,
		    rows[i].why);
		assert_false(changed);
		expect_sealed_with(first);
	}
}

TEST(a_wrong_key_on_the_volume_is_not_blamed_on_the_new_one)
{
	put_file(SIGNER_SEAL_KEY, span_str(RAW_31 "w"));
	REFUSED(change(first, ""), E_CORRUPT, "with another seal key");
	assert_true(seal_key_is_on_volume(w.dir));
	assert_true(fs_is_absent(path_of(SIGNER_SEAL_PATH)));
}

TEST(missing_keys_are_not_blamed_on_the_seal_key)
{
	MUST(change(first, ""));
	assert_int_equal(unlink(w.keys), 0);
	REFUSED(change(first, ""), E_NOTFOUND, "cannot open");
}

TEST(the_key_on_the_volume_serves_as_the_former_one_whatever_is_named)
{
	MUST(change(first, second));
	expect_sealed_with(first);
}

TEST(a_change_that_was_given_up_before_it_resealed_is_undone)
{
	MUST(seal_key_set_path(w.dir, first, &err));
	MUST(change("", ""));
	assert_true(changed);
	expect_sealed_with(NULL);
}

TEST(the_former_key_stays_until_the_change_is_durable)
{
	failing = SYNC;
	REFUSED(change(first, ""), E_IO, "cannot sync");
	assert_false(changed);
	assert_true(seal_key_is_on_volume(w.dir));
	MUST(change(first, ""));
	assert_true(changed);
	expect_sealed_with(first);
}
