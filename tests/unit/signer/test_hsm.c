/* Issuer keys in an HSM.  This program is also the helper that has them, and
 * the URI tells it how to behave. */
#include "one.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/fs.h"
#include "pki/far_key.h"
#include "pki/issuer_keys.h"
#include "signer/shared_keys.h"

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
	static uint8_t seeds[UINT8_MAX + 1][SEED_LEN]; /* zeroes, or an id */
	const struct derivation d = {seeds[q->number], CA_KEY_P256,
	    q->number < FAR_OWN_KEYS ? q->number : 0};
	struct far_answer a = {0};
	size_t len = sizeof(a.data);
	EVP_PKEY_CTX *ctx;
	EVP_PKEY *key;

	if (q->shared)
		memcpy(seeds[q->number], q->id, sizeof(q->id));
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

/* The rest of the answer stays, and must not be used. */
static void refuse(struct far_answer *a, enum code code, const char *why)
{
	a->code = code;
	snprintf(a->why, sizeof(a->why), "%s", why);
}

/* These helpers give what they were told as the reason for a failure. */
static void repeat(const char *uri, const struct far_start *start,
    const struct far_question *q, struct far_answer *a)
{
	char told[100];

	if (strcmp(uri, "tells its start") == 0)
		snprintf(told, sizeof(told), "owner %u, patience %u.",
		    start->owner[0], start->patience_ms);
	else if (strcmp(uri, "tells its watch") == 0 && q->watch)
		snprintf(told, sizeof(told), "key %u.", q->number);
	else
		return;
	refuse(a, E_UNAVAILABLE, told);
}

static int serve(void)
{
	char uri[FAR_URI_MAX] = "";
	struct far_question q;
	struct far_start start;
	int signatures = 0, questions = 0;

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
			refuse(&a, E_UNAVAILABLE, "the PIN is locked");
		if (strcmp(uri, "opens slowly") == 0 && questions++ == 0)
			refuse(&a, E_TIMEOUT, "it is being opened");
		repeat(uri, &start, &q, &a);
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
	keys_close(&keys);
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

static void open_hsm(const char *uri)
{
	keys_close(&keys);
	MUST(keys_open(&keys, w.dir, uri, &err));
	MUST(token_start(&keys, 500, &err));
}

TEST(without_an_hsm_nothing_is_sent_to_descriptor_0)
{
	int saved = dup(STDIN_FILENO), pair[2];
	enum code started, checked;
	char sent;

	MUST(keys_open(&keys, w.dir, NULL, &err));
	assert_int_equal(pipe2(pair, O_NONBLOCK), 0);
	assert_int_equal(dup2(pair[1], STDIN_FILENO), STDIN_FILENO);
	started = token_start(&keys, 500, &err);
	checked = token_check(&keys, NULL, &err);
	assert_int_equal(dup2(saved, STDIN_FILENO), STDIN_FILENO);
	assert_int_equal(started, E_OK);
	assert_int_equal(checked, E_OK);
	assert_int_equal(read(pair[0], &sent, 1), -1);
	close(saved);
	close(pair[0]);
	close(pair[1]);
}

TEST(a_key_in_an_hsm_that_has_failed_is_not_said_to_be_missing)
{
	struct issuer_key *found;

	open_hsm("locked");
	REFUSED(keys_find(&keys, world_issuer_spki(&w, 0), &found, &err),
	    E_UNAVAILABLE, "the PIN is locked");
}

TEST(a_helper_that_answered_wrongly_once_is_asked_no_more)
{
	open_hsm("cuts signatures");
	MUST(token_check(&keys, NULL, &err));
	assert_string_equal(err.text, "");
	assert_int_not_equal(
	    keys_next(&keys, CA_KEY_P256, NULL, mesh_key, &next, &err), E_OK);
	REFUSED(token_check(&keys, NULL, &err), E_UNAVAILABLE, "has exited");
}

TEST(a_signer_ends_once_it_has_said_that_its_helper_exited)
{
	struct signer_config c = config();
	struct signer_answer a;

	c.token = "exits";
	MUST(signer_start(&s, &c, &err));
	REFUSED(signer_check_hsm(s, NULL, &err), E_UNAVAILABLE,
	    "helper process has exited");
	assert_true(readable(5000));
	REFUSED(signer_receive(s, &a, &err), E_UNAVAILABLE,
	    "the signer process has exited");
}

TEST(the_hsm_is_watched_with_the_key_of_the_issuer_that_is_named)
{
	struct signer_config c = config();
	struct ca_issuer is = {0};

	open_hsm("tells its watch");
	MUST(keys_next(&keys, CA_KEY_P256, NULL, mesh_key, &next, &err));
	is.spki = ca_issuer_spki(&next, 1);
	REFUSED(token_check(&keys, &is, &err), E_UNAVAILABLE, "key 1.");
	keys_close(&keys);
	c.token = "tells its watch";
	MUST(signer_start(&s, &c, &err));
	feed_genesis(); /* whose issuer's key is not in the HSM */
	REFUSED(signer_check_hsm(s, NULL, &err), E_UNAVAILABLE, "key 63.");
	REFUSED(signer_check_hsm(s, first_issuer(), &err), E_UNAVAILABLE,
	    "it lacks the current issuer's key");
}

/* The helper generates keys only if its patience is 0. */
TEST(a_new_node_has_keys_generated_and_an_heir_asks_for_the_lost_nodes)
{
	const uint8_t lost[HSM_OWNER_LEN] = {(uint8_t)~w.own_log_key[0]};
	char want[200];

	snprintf(want, sizeof(want), "owner %u, patience 0.", w.own_log_key[0]);
	REFUSED(
	    signer_keys_first(w.dir, "tells its start", mesh_key, &next, &err),
	    E_UNAVAILABLE, want);
	snprintf(want, sizeof(want), "owner %u, patience %d.", lost[0],
	    FAR_PATIENCE_MAX_MS);
	REFUSED(signer_keys_former(
		    w.dir, "tells its start", lost, mesh_key, &next, &err),
	    E_UNAVAILABLE, want);
	assert_non_null(strstr(err.text, "set issuer_key as that node had it"));
	assert_int_equal(unlink(w.keys), 0);
	REFUSED(signer_keys_former(w.dir, NULL, lost, mesh_key, &next, &err),
	    E_NOTFOUND, SIGNER_KEYS);
	assert_null(strstr(err.text, "issuer_key"));
}

TEST(only_an_heir_asks_again_while_the_hsm_is_being_opened)
{
	MUST(signer_keys_former(
	    w.dir, "opens slowly", w.own_log_key, mesh_key, &next, &err));
	assert_int_equal(next.n, CA_ISSUERS_AHEAD);
	REFUSED(signer_keys_first(w.dir, "opens slowly", mesh_key, &next, &err),
	    E_UNAVAILABLE, "it is being opened");
}

TEST(a_shared_key_in_an_hsm_is_made_and_opened_only_there)
{
	const uint32_t kind = CA_KEY_P256 | CA_KEY_IN_HSM;
	struct ca_custody custody = {.hsm = true};
	struct ca_share share = {.from = 1};
	struct ca_issuer is = {.node = CA_NODE_SHARED,
	    .state = CA_ISSUER_ACTIVE,
	    .not_after_s = 100};
	const struct ca_view v = {.level = CA_LEVEL_1_2,
	    .issuers = &is,
	    .issuers_n = 1,
	    .custodies = &custody,
	    .custodies_n = 1};

	open_hsm("works");
	MUST(shared_keys_next(&keys, kind, &v, mesh_key, &next, &err));
	is.spki = ca_issuer_spki(&next, 0);
	memcpy(share.sealed, next.wrapping.sealed, CA_SEALED_LEN);
	MUST(shared_keys_open(&keys, &v, &share, next.wrapping.kept, 1, &err));
	assert_ptr_equal(
	    shared_keys_find(keys.shared, is.spki)->token, &keys.token);
	open_hsm(NULL);
	REFUSED(
	    shared_keys_open(&keys, &v, &share, next.wrapping.kept, 1, &err),
	    E_CONFLICT, "needs an HSM");
	REFUSED(shared_keys_next(&keys, kind, &v, mesh_key, &next, &err),
	    E_CONFLICT, "needs an HSM");
}
