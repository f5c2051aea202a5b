/* Single rules of a running signer: whose it is, what it needs a recent tree
 * head for, and what it says of its folder. */
#include "../rsa.h"
#include "one.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fs.h"
#include "signer/rsa_store.h"
#include "signer/shared_keys.h"

#define HOUR_MS 3600000ULL

static uint64_t *ahead_ms; /* shared with the signer */
static struct ca_share share;

uint64_t __real_clock_unix_ms(void);
uint64_t __wrap_clock_unix_ms(void);

uint64_t __wrap_clock_unix_ms(void)
{
	return __real_clock_unix_ms() + (ahead_ms != NULL ? *ahead_ms : 0);
}

static bool no_filter; /* the next signer cannot load one */

enum code __real_sandbox_lock(int kept_fd, int helper_fd, struct err *e);
enum code __wrap_sandbox_lock(int kept_fd, int helper_fd, struct err *e);

enum code __wrap_sandbox_lock(int kept_fd, int helper_fd, struct err *e)
{
	return no_filter ? err_set(e, E_INTERNAL, "no filter")
			 : __real_sandbox_lock(kept_fd, helper_fd, e);
}

static const char *path_of(const char *name)
{
	static char path[PATH_MAX];

	MUST(fs_join(path, sizeof(path), w.dir, name, &err));
	return path;
}

/* The signer's stderr goes to a file. */
static void start(struct signer_config c)
{
	int log = open(path_of("log"), O_WRONLY | O_CREAT | O_TRUNC, 0600);
	int own = dup(STDERR_FILENO);
	enum code rc;

	signer_stop(s);
	dup2(log, STDERR_FILENO);
	rc = signer_start(&s, &c, &err);
	dup2(own, STDERR_FILENO);
	close(own);
	close(log);
	MUST(rc);
	world_trust(&w);
}

static int logged(const char *text)
{
	FREED struct buf log = {0};
	int n = 0;

	MUST(fs_read(path_of("log"), 65536, &log, &err));
	HOLDS(buf_add_u8(&log, 0));
	for (const char *at = (const char *)log.p; (at = strstr(at, text));
	     at++)
		n++;
	return n;
}

void before_all(void)
{
	ahead_ms = mmap(NULL, sizeof(*ahead_ms), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

void before_each(void)
{
	struct ca_genesis g;

	*ahead_ms = 0;
	no_filter = false;
	s = NULL;
	world_open(&w);
	world_genesis(&w, &g);
	g.level = (struct ca_level){CA_LEVEL_1_1, span_str("1.1.0")};
	buf_free(&w.genesis);
	world_sign_genesis(&w, &g, w.root_key, &w.genesis);
	start(config());
}

void after_each(void)
{
	end();
}

static void order(struct ca_admin c)
{
	c.force = true;
	feed(E_OK, &c, 1);
}

static void add_node_2(void)
{
	struct ca_admin c = world_set_node(&w, 2);

	c.u.set_node.has_issuer = true;
	order(c);
}

/* Its key ID is then in `share`. */
static void certify(
    struct span spki, uint64_t node, uint64_t from_s, uint64_t life_s)
{
	FREED struct buf cert = {0};

	MUST(pki_issuer_make(&cert, w.root_key, buf_span(&w.root), spki,
	    span_str(TD), span_str("east"), from_s, life_s, 0, &err));
	order(world_add_issuer(buf_span(&cert), node));
	share = (struct ca_share){0};
	MUST(pki_key_id(spki, share.issuer, &err));
}

static enum code sign_leaf(struct ca_issue i, struct signer_answer *a)
{
	ask(1, &i);
	wait_answer(a);
	return a->code == E_OK ? E_OK : err_set(&err, a->code, "%s", a->why);
}

static enum code sign_by(const uint8_t *issuer)
{
	struct ca_issue i = world_leaf(&w, URI);
	struct signer_answer a;

	memcpy(i.issuer, issuer, CA_KEY_ID_LEN);
	return sign_leaf(i, &a);
}

static enum code sign_crl(void)
{
	const struct signer_crl c = {.issuer = share.issuer,
	    .number = 1,
	    .this_s = w.now_s,
	    .next_s = w.now_s + 60};
	uint8_t sig[CA_ANY_SIG_MAX], sum[SHA256_LEN];
	size_t len;

	return signer_sign_crl(s, &c, sig, &len, sum, &err);
}

static void add_shared(uint64_t life_s)
{
	uint8_t sig[CA_HEAD_SIG_LEN];
	struct ca_issuer_keys keys;

	MUST(
	    signer_next_keys(s, CA_KEY_P256 | CA_KEY_SHARED, &keys, sig, &err));
	certify(ca_issuer_spki(&keys, 0), CA_NODE_SHARED, w.now_s, life_s);
}

/* ---- Whose it is ---- */

TEST(the_signer_of_a_removed_node_answers_for_no_member)
{
	struct ocsp_answer ocsp = {0};
	const struct ca_signed_head head = {0};

	REFUSED(
	    signer_show_head(s, &head, &err), E_STALE, "not all trust entries");
	feed_genesis();
	add_shared(CA_SHARED_LIFE_S);
	MUST(signer_open_share(s, &share, NULL, &err));
	add_node_2();
	order(world_remove_node(1));
	REFUSED(
	    signer_open_share(s, &share, NULL, &err), E_CONFLICT, "any member");
	REFUSED(signer_sign_ocsp(s, &ocsp, &err), E_UNAVAILABLE, "any member");
	REFUSED(sign_by(share.issuer), E_CONFLICT, "node was removed");
	certify(buf_span(&w.other_spki), 2, w.now_s, CA_ISSUER_LIFE_S);
	REFUSED(sign_by(share.issuer), E_CONFLICT, "no root-signed issuer");
}

TEST(an_active_issuer_of_a_removed_node_signs_no_leaf)
{
	struct ca_node node = {.id = 1, .removed = true};
	const struct ca_issuer is = {.node = 1, .state = CA_ISSUER_ACTIVE};
	const struct ca_view v = {.nodes = &node, .nodes_n = 1};
	struct ca_issue i = world_leaf(&w, URI);
	FREED struct buf sig = {0};

	REFUSED(leaf_sign(&(struct leaf_issuer){.trust = &v, .issuer = &is},
		    w.now_s, &i, &sig, &err),
	    E_CONFLICT, "node was removed");
}

TEST(an_issuer_that_has_not_begun_signs_no_crl)
{
	feed_genesis();
	certify(world_issuer_spki(&w, 1), 1, w.now_s + 3600, CA_ISSUER_LIFE_S);
	REFUSED(sign_crl(), E_DENIED, "too high");
}

TEST(only_a_shared_issuer_in_force_is_opened_and_each_keeps_its_own_key)
{
	struct ca_share first, unknown = {.issuer = {1}};

	feed_genesis();
	REFUSED(
	    signer_open_share(s, &unknown, NULL, &err), E_DENIED, "in force");
	add_shared(2 * HOUR_MS / 1000);
	first = share;
	MUST(signer_open_share(s, &first, NULL, &err));
	add_shared(CA_SHARED_LIFE_S);
	REFUSED(sign_crl(), E_CONFLICT, "no root-signed issuer");
	MUST(signer_open_share(s, &share, NULL, &err));
	share = first;
	MUST(sign_crl());
	first.from = 9; /* a key that is open is not opened again */
	MUST(signer_open_share(s, &first, NULL, &err));
	*ahead_ms = 3 * HOUR_MS;
	REFUSED(signer_open_share(s, &first, NULL, &err), E_DENIED, "in force");
}

TEST(a_key_is_not_sealed_for_a_log_key_that_is_no_point)
{
	struct ca_admin c = world_set_node(&w, 2);

	feed_genesis();
	c.u.set_node.has_issuer = true;
	memset(c.u.set_node.log_key, 0, CA_LOG_KEY_LEN);
	c.u.set_node.log_key[0] = 2;
	order(c);
	certify(buf_span(&w.other_spki), 2, w.now_s, CA_ISSUER_LIFE_S);
	add_shared(CA_SHARED_LIFE_S);
	MUST(signer_open_share(s, &share, NULL, &err));
	share.to = 2;
	REFUSED(signer_seal_share(s, &share, &err), E_DENIED,
	    "not a valid Ed25519");
}

/* ---- A recent tree head ---- */

static struct ca_issue ca_request(void)
{
	struct ca_issue i = world_leaf(&w, "spiffe://" TD);

	i.profile = CA_PROFILE_DOOR;
	i.profile_name = span_str("ca");
	i.door = CA_DOOR_VAULT;
	i.usages = CA_USAGE_CA;
	i.requester = span_str(URI);
	return i;
}

static void allow_a_ca(uint64_t window_s)
{
	struct ca_admin policy = world_set_policy(86400, 1);
	FREED struct buf cert = {0};

	policy.u.set_policy.offline_window_s = window_s;
	policy.u.set_policy.delegated_ttl_s = 86400;
	order(policy);
	order((struct ca_admin){.kind = CA_ADMIN_SET_PROFILE,
	    .u.set_profile = {.name = span_str("ca"),
		.doors = CA_DOOR_VAULT,
		.usages = CA_USAGE_CA,
		.accounts = {span_str("prod/web")},
		.accounts_n = 1}});
	MUST(pki_issuer_make(&cert, w.root_key, buf_span(&w.root),
	    world_issuer_spki(&w, 1), span_str(TD), span_str("east"), w.now_s,
	    CA_ISSUER_LIFE_S, PKI_DELEGATES, &err));
	order(world_add_issuer(buf_span(&cert), 1));
}

static enum code sign_ca(struct signer_answer *a)
{
	struct ca_issue i = ca_request();

	MUST(pki_key_id(world_issuer_spki(&w, 1), i.issuer, &err));
	return sign_leaf(i, a);
}

TEST(the_offline_window_covers_neither_a_protocol_nor_the_sharing_of_a_key)
{
	struct signer_answer a;

	feed_genesis();
	allow_a_ca(86400);
	add_shared(CA_SHARED_LIFE_S);
	MUST(signer_open_share(s, &share, NULL, &err));
	MUST(sign_ca(&a));
	assert_int_equal(a.encoder, 2);
	*ahead_ms = 2 * HOUR_MS;
	MUST(sign_by(first_issuer()));
	REFUSED(sign_ca(&a), E_UNAVAILABLE, "within the last hour");
	share.to = 1;
	REFUSED(signer_seal_share(s, &share, &err), E_UNAVAILABLE, "last hour");
}

TEST(ocsp_needs_a_recent_head_whatever_the_offline_window)
{
	struct ca_responder responder = {.not_after_s = 1};
	struct ocsp_answer ocsp = {0};
	uint8_t sig[CA_ANY_SIG_MAX];

	feed_genesis();
	allow_a_ca(86400);
	REFUSED(signer_sign_responder(s, &responder, sig, &err), E_CONFLICT,
	    "no root-signed issuer");
	*ahead_ms = 2 * HOUR_MS;
	memcpy(responder.issuer, first_issuer(), CA_KEY_ID_LEN);
	REFUSED(signer_sign_responder(s, &responder, sig, &err), E_UNAVAILABLE,
	    "within the last hour");
	REFUSED(signer_sign_ocsp(s, &ocsp, &err), E_UNAVAILABLE,
	    "within the last hour");
}

TEST(at_level_6_a_ca_has_the_first_encoding_and_a_level_is_no_denial)
{
	struct ca_issue i = world_leaf(&w, URI);
	struct signer_answer a;
	struct ca_genesis g;

	world_genesis(&w, &g);
	buf_free(&w.genesis);
	world_sign_genesis(&w, &g, w.root_key, &w.genesis);
	feed_genesis();
	allow_a_ca(0);
	MUST(sign_ca(&a));
	assert_int_equal(a.encoder, 1);
	i.via = CA_VIA_POD;
	i.cluster = span_str("west");
	i.agent_uid = span_str("agent");
	REFUSED(sign_leaf(i, &a), E_UNAVAILABLE, "feature level");
	i.profile = CA_PROFILE_NODE;
	i.via = CA_VIA_NODE;
	REFUSED(sign_leaf(i, &a), E_DENIED, "only a request for a pod");
	i.serial[0] = 0x80;
	REFUSED(sign_leaf(i, &a), E_INVAL, "top bits");
}

TEST(a_head_from_the_future_counts_from_now)
{
	struct ca_signed_head head;

	feed_genesis();
	head = world_head(&w, 1000, __real_clock_unix_ms() + 9 * HOUR_MS, 1);
	MUST(signer_show_head(s, &head, &err));
	assert_true(signer_until_ms(s) <= __real_clock_unix_ms() + HOUR_MS);
}

/* ---- Its folder ---- */

static void put_file(const char *name, struct span content)
{
	unlink(path_of(name));
	MUST(fs_create(path_of(name), content, 0600, &err));
}

TEST(a_head_file_that_does_not_add_up_is_reported_and_counts_as_none)
{
	FREED struct buf file = {0};
	uint64_t index;

	start(config()); /* the file is empty */
	assert_int_equal(logged("damaged"), 0);
	feed_genesis();
	start(config());
	assert_int_equal(logged("damaged"), 0);
	MUST(fs_read(path_of(SIGNER_HEAD), 200, &file, &err));
	put_file(SIGNER_HEAD, span_of(file.p, file.len - 1));
	start(config());
	assert_int_equal(logged("damaged"), 1);
	file.p[7] = '2';
	sha256_of(file.p + file.len - SHA256_LEN,
	    span_of(file.p, file.len - SHA256_LEN));
	put_file(SIGNER_HEAD, buf_span(&file));
	MUST(signer_head_index(w.dir, &index, &err));
	assert_int_equal(index, 0);
	HOLDS(buf_add_u8(&file, 0));
	put_file(SIGNER_HEAD, buf_span(&file));
	MUST(signer_head_index(w.dir, &index, &err));
	assert_int_equal(unlink(path_of(SIGNER_HEAD)), 0);
	assert_int_equal(mkdir(path_of(SIGNER_HEAD), 0700), 0);
	assert_int_not_equal(signer_head_index(w.dir, &index, &err), E_OK);
}

TEST(a_head_is_written_only_once_there_is_one)
{
	struct stat st;

	MUST(feed_raw(buf_span(&w.genesis)));
	REFUSED(sign_by(first_issuer()), E_UNAVAILABLE, "last hour");
	assert_int_equal(stat(path_of(SIGNER_HEAD), &st), 0);
	assert_int_equal(st.st_size, 0);
}

static void lost_key(uint64_t node, uint64_t life_s)
{
	EVP_PKEY *key = rsa_key(2048);
	FREED struct buf spki = {0};

	MUST(pki_key_spki(&spki, key, &err));
	EVP_PKEY_free(key);
	certify(buf_span(&spki), node, w.now_s, life_s);
}

TEST(the_lost_key_of_each_own_issuer_that_may_still_sign_is_reported_once)
{
	struct ca_admin retire = {.kind = CA_ADMIN_RETIRE_ISSUER};

	MUST(feed_raw(buf_span(&w.genesis)));
	add_node_2();
	lost_key(2, CA_ISSUER_LIFE_S);
	REFUSED(sign_by(share.issuer), E_CONFLICT, "no root-signed issuer");
	certify(buf_span(&w.other_spki), 1, w.now_s, CA_ISSUER_LIFE_S);
	REFUSED(sign_by(share.issuer), E_CONFLICT, "no root-signed issuer");
	lost_key(1, 600);
	lost_key(1, CA_ISSUER_LIFE_S);
	memcpy(retire.u.retire_issuer, share.issuer, CA_KEY_ID_LEN);
	order(retire);
	lost_key(1, CA_ISSUER_LIFE_S);
	*ahead_ms = HOUR_MS;
	world_show_head(&w, s);
	world_show_head(&w, s);
	assert_int_equal(logged("signer_key_missing"), 1);
}

TEST(the_signer_is_under_seccomp_unless_it_is_told_otherwise)
{
	struct signer_config c = config();

	c.no_seccomp = true;
	no_filter = true;
	start(c);
	signer_stop(s);
	c.no_seccomp = false;
	REFUSED(signer_start(&s, &c, &err), E_INTERNAL, "no filter");
}
