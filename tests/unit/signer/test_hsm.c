/* Issuer keys in an HSM.  This program is also the helper that has them, and
 * the URI tells it how to behave. */
#include "one.h"

#include <limits.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/fs.h"
#include "pki/far_key.h"
#include "pki/issuer_keys.h"

static char own[PATH_MAX]; /* the path that this program is said to have */
static struct signer_keys keys;
static const uint8_t mesh_key[CA_MESH_KEY_LEN];
static struct ca_issuer_keys next;

int __wrap_platform_own_program(char *path, size_t size);

int __wrap_platform_own_program(char *path, size_t size)
{
	return snprintf(path, size, "%s", own) < 0;
}

/* ---- The helper ---- */

static struct far_answer answer_to(const struct far_question *q)
{
	static const uint8_t seed[SEED_LEN];
	const struct derivation d = {seed, CA_KEY_P256, q->number};
	struct far_answer a = {0};
	size_t len = sizeof(a.data);
	EVP_PKEY_CTX *ctx;
	EVP_PKEY *key;

	MUST(derive_key(&key, &d, &err));
	ctx = EVP_PKEY_CTX_new(key, NULL);
	HOLDS(q->sign ? EVP_PKEY_sign_init(ctx) == 1 &&
			    EVP_PKEY_sign(
				ctx, a.data, &len, q->digest, SHA256_LEN) == 1
		      : EVP_PKEY_get_octet_string_param(
			    key, "pub", a.data, len, &len) == 1);
	a.len = (uint32_t)len;
	EVP_PKEY_CTX_free(ctx);
	EVP_PKEY_free(key);
	return a;
}

static int serve(void)
{
	char uri[FAR_URI_MAX] = "";
	struct far_question q;
	struct far_start start;
	int signatures = 0;

	if (read(FAR_KEYS_FD, uri, sizeof(uri) - 1) <= 0 ||
	    read(FAR_KEYS_FD, &start, sizeof(start)) != sizeof(start))
		return 1;
	while (read(FAR_KEYS_FD, &q, sizeof(q)) == sizeof(q)) {
		struct far_answer a = answer_to(&q);
		size_t len = sizeof(a) - (strcmp(uri, "short") == 0);

		signatures += q.sign;
		if (q.sign && strcmp(uri, "cuts signatures") == 0)
			len--;
		if (q.number == 0 && strcmp(uri, "lacks one") == 0)
			a = (struct far_answer){.code = E_NOTFOUND};
		if (strcmp(uri, "exits") == 0)
			break;
		if (strcmp(uri, "oversized") == 0)
			a.len = sizeof(a.data) + 1;
		if (strcmp(uri, "locked") == 0 ||
		    (strcmp(uri, "tires") == 0 &&
			signatures == CA_ISSUERS_AHEAD + 1))
			a = (struct far_answer){
			    .code = E_UNAVAILABLE, .why = "the PIN is locked"};
		if (write(FAR_KEYS_FD, &a, len) < 0)
			break;
	}
	return 0;
}

int main(int argc, char **argv)
{
	if (argc > 1 && strcmp(argv[1], FAR_KEYS_ARGUMENT) == 0)
		return serve();
	if (argc > 1)
		cmocka_set_test_filter(argv[1]);
	return test_main();
}

/* ---- The signer ---- */

void before_each(void)
{
	char self[PATH_MAX];

	world_open(&w);
	s = NULL;
	MUST(fs_join(own, sizeof(own), w.dir, "quorate", &err));
	assert_non_null(realpath("/proc/self/exe", self));
	assert_int_equal(symlink(self, own), 0);
}

void after_each(void)
{
	end();
}

TEST(a_helper_that_gives_no_key_is_reported_with_its_reason)
{
	static const char *const rows[][2] = {{"locked", "the PIN is locked"},
	    {"exits", "has exited"}, {"short", "has exited"},
	    {"oversized", "has exited"}, {"cuts signatures", "has exited"}};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(
		    signer_keys_first(w.dir, rows[i][0], mesh_key, &next, &err),
		    E_UNAVAILABLE, rows[i][1]);
	assert_int_equal(unlink(own), 0);
	REFUSED(keys_open(&keys, w.dir, "works", &err), E_IO, "cannot start");
}

TEST(a_uri_that_does_not_fit_a_packet_is_not_sent)
{
	const size_t len = 8 << 20;
	char *uri = calloc(1, len + 1);
	enum code rc;

	memset(uri, 'a', len);
	rc = keys_open(&keys, w.dir, uri, &err);
	free(uri);
	assert_int_equal(rc, E_IO);
	assert_non_null(strstr(err.text, "cannot send the PKCS#11 URI"));
}

TEST(a_signer_starts_without_its_hsm)
{
	struct signer_config c = config();

	c.token = "locked";
	MUST(signer_start(&s, &c, &err));
	REFUSED(signer_check_hsm(s, NULL, &err), E_UNAVAILABLE, "is locked");
	feed_genesis();
}

TEST(a_destroyed_key_is_not_offered_and_matters_only_to_its_issuer)
{
	struct ca_issuer_keys all;
	struct ca_issuer is = {0};

	MUST(signer_keys_first(w.dir, "works", mesh_key, &all, &err));
	MUST(keys_open(&keys, w.dir, "lacks one", &err));
	MUST(token_start(&keys, 500, &err));
	MUST(keys_next(&keys, CA_KEY_P256, NULL, mesh_key, &next, &err));
	is.spki = ca_issuer_spki(&all, 1);
	HOLDS(span_eq(ca_issuer_spki(&next, 0), is.spki));
	MUST(token_check(&keys, &is, &err));
	is.spki = ca_issuer_spki(&all, 0);
	REFUSED(token_check(&keys, &is, &err), E_UNAVAILABLE, "it lacks");
	keys_close(&keys);
}

TEST(a_signer_with_an_hsm_reads_no_rsa_key_file)
{
	const char sealed[100] = "QSRSAK01";
	struct signer_config c = config();
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/issuer-%040d.sealed", w.dir, 0);
	MUST(fs_create(path, span_of(sealed, sizeof(sealed)), 0600, &err));
	c.token = "works";
	MUST(signer_start(&s, &c, &err));
}

TEST(a_helper_that_was_reaped_is_not_waited_for)
{
	MUST(keys_open(&keys, w.dir, "works", &err));
	assert_int_equal(shutdown(keys.token.fd, SHUT_WR), 0);
	assert_int_equal(waitpid(keys.token.pid, NULL, 0), keys.token.pid);
	keys_close(&keys);
	assert_int_equal(keys.token.pid, 0);
}

TEST(an_hsm_has_p256_keys_only_and_its_helper_ends_with_them)
{
	struct issuer_key *found;
	pid_t helper;

	MUST(keys_open(&keys, w.dir, "works", &err));
	MUST(token_start(&keys, 0, &err));
	helper = keys.token.pid;
	MUST(keys_next(&keys, CA_KEY_P256, NULL, mesh_key, &next, &err));
	MUST(issuer_keys_check(&next, mesh_key, &err));
	MUST(keys_find(&keys, ca_issuer_spki(&next, 1), &found, &err));
	assert_int_equal(found->number, 1);
	REFUSED(keys_next(&keys, CA_KEY_P384, NULL, mesh_key, &next, &err),
	    E_INVAL, "only p256");
	keys_close(&keys);
	assert_int_equal(waitpid(helper, NULL, WNOHANG), -1);
}

TEST(a_signer_whose_hsm_stops_signing_says_why_and_goes_on)
{
	struct signer_config c = config();
	uint8_t sig[CA_HEAD_SIG_LEN];

	c.token = "tires";
	MUST(signer_start(&s, &c, &err));
	feed_genesis();
	MUST(signer_next_keys(s, CA_KEY_P256, &next, sig, &err));
	REFUSED(signer_next_keys(s, CA_KEY_P256, &next, sig, &err),
	    E_UNAVAILABLE, "the PIN is locked");
	REFUSED(signer_next_keys(s, CA_KEY_P384, &next, sig, &err), E_INVAL,
	    "only p256");
	MUST(signer_next_keys(s, CA_KEY_P256, &next, sig, &err));
	MUST(signer_check_hsm(s, NULL, &err));
}
