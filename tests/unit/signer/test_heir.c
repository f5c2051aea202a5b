/* A signer gives out the copy of its issuer keys, and an heir takes them over.
 * The world's folder is the lost node's. */
#include "folder.h"

#include <unistd.h>

#include "base/fs.h"

#define SEAL_KEY                                                               \
	"000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"

static char heir[SCRATCH_MAX], heir_keys[PATH_MAX];
static uint8_t heir_log_key[CA_LOG_KEY_LEN];
static struct signer_keys keys;
static struct buf copy;

void before_each(void)
{
	world_open(&w);
	s = NULL;
	put_file("external", span_str(SEAL_KEY));
	scratch_make(heir);
	MUST(fs_join(heir_keys, sizeof(heir_keys), heir, SIGNER_KEYS, &err));
	MUST(seal_key_set_path(heir, path_of("external"), &err));
	MUST(signer_keys_create(heir, &w.anchor, heir_log_key, &err));
}

void after_each(void)
{
	keys_close(&keys);
	buf_free(&copy);
	scratch_remove(heir);
	end();
}

static void start(void)
{
	const struct signer_config c = config();

	MUST(signer_start(&s, &c, &err));
}

static void found(bool key_copies)
{
	struct ca_genesis g;

	world_genesis(&w, &g);
	g.level = (struct ca_level){CA_LEVEL_1_3, span_str("1.3.0")};
	g.policy.key_copies = key_copies;
	buf_free(&w.genesis);
	world_sign_genesis(&w, &g, w.root_key, &w.genesis);
	feed_genesis();
}

static void take_copy(void)
{
	start();
	found(true);
	MUST(signer_key_copy(s, &copy, &err));
}

static void take_copy_under_the_external_key(void)
{
	bool changed;

	MUST(seal_key_change(w.dir, path_of("external"), "", &changed, &err));
	take_copy();
}

static enum code inherit(void)
{
	return signer_keys_inherit(heir, buf_span(&copy), &err);
}

TEST(a_signer_whose_seal_key_is_on_the_volume_gives_no_copy)
{
	take_copy();
	assert_int_equal(copy.len, 0);
}

TEST(a_signer_gives_no_copy_unless_operators_have_turned_copies_on)
{
	bool changed;

	MUST(seal_key_change(w.dir, path_of("external"), "", &changed, &err));
	start();
	assert_int_equal(signer_key_copy(s, &copy, &err), E_DENIED);
	found(false);
	assert_int_equal(signer_key_copy(s, &copy, &err), E_DENIED);
	assert_int_equal(copy.len, 0);
}

TEST(a_new_node_with_an_external_seal_key_writes_none_and_owns_its_hsm_keys)
{
	assert_false(seal_key_is_on_volume(heir));
	MUST(keys_open(&keys, heir, NULL, &err));
	assert_memory_equal(keys.hsm_owner, heir_log_key, HSM_OWNER_LEN);
	assert_null(rsa_store_file(keys.stored, 0).p);
}

TEST(an_heir_gets_the_issuer_keys_and_keeps_its_other_keys)
{
	uint8_t before[SIGNER_SEAL_LEN], after[SIGNER_SEAL_LEN];
	uint8_t lost[SIGNER_SEAL_LEN];

	take_copy_under_the_external_key();
	MUST(signer_node_files_key(w.dir, lost, &err));
	MUST(signer_node_files_key(heir, before, &err));
	for (int attempt = 0; attempt < 2; attempt++)
		MUST(inherit());
	MUST(keys_open(&keys, heir, NULL, &err));
	assert_non_null(world_issuer_key(&w, &keys, 0));
	assert_memory_equal(keys.hsm_owner, w.own_log_key, HSM_OWNER_LEN);
	assert_memory_equal(keys.log_key, heir_log_key, CA_LOG_KEY_LEN);
	MUST(signer_node_files_key(heir, after, &err));
	assert_memory_equal(after, before, sizeof(after));
	assert_memory_not_equal(after, lost, sizeof(after));
}

TEST(an_heir_gets_each_rsa_key_whose_file_is_intact)
{
	FREED struct buf a = {0}, b = {0};
	struct buf *spkis[] = {&a, &b};
	char name[RSA_FILE_NAME_SIZE];
	struct issuer_key *found;

	MUST(keys_open(&keys, w.dir, NULL, &err));
	for (size_t i = 0; i < ROWS(spkis); i++) {
		FREED struct buf file = {0};

		new_key(spkis[i], &file, name, keys.file_key);
		put_file(name, buf_span(&file));
	}
	keys_close(&keys);
	name[strlen(RSA_FILE_PREFIX)] = 'x';
	put_file(name, span_str("damaged"));
	take_copy_under_the_external_key();
	MUST(inherit());
	MUST(keys_open(&keys, heir, NULL, &err));
	MUST(keys_open_stored(&keys, heir, -1, &err));
	for (size_t i = 0; i < ROWS(spkis); i++)
		MUST(keys_find(&keys, buf_span(spkis[i]), &found, &err));
}

TEST(a_copy_with_a_damaged_rsa_key_is_not_inherited)
{
	struct issuer_key *found;

	take_copy_under_the_external_key();
	HOLDS(key_copy_add_file(&copy, span_str("damaged")));
	REFUSED(inherit(), E_CORRUPT, "not an encrypted RSA key");
	MUST(keys_open(&keys, heir, NULL, &err));
	assert_int_equal(
	    keys_find(&keys, world_issuer_spki(&w, 0), &found, &err),
	    E_NOTFOUND);
}

TEST(an_heir_whose_own_keys_do_not_open_keeps_their_file)
{
	FREED struct buf after = {0};

	take_copy_under_the_external_key();
	MUST(fs_write(heir_keys, span_str("damaged"), 0600, &err));
	REFUSED(inherit(), E_CORRUPT, "does not hold a signer's keys");
	MUST(fs_read(heir_keys, 1000, &after, &err));
	assert_true(span_eq_str(buf_span(&after), "damaged"));
}

TEST(an_heirs_keys_have_a_version_of_their_own)
{
	FREED struct buf sealed = {0};

	take_copy_under_the_external_key();
	MUST(inherit());
	MUST(fs_read(heir_keys, 1000, &sealed, &err));
	assert_memory_equal(sealed.p, "QSIGNER5", 8);
	sealed.p[7] = '4';
	MUST(fs_write(heir_keys, buf_span(&sealed), 0600, &err));
	REFUSED(keys_open(&keys, heir, NULL, &err), E_CORRUPT, "does not hold");
}
