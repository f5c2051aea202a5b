/* A data directory is made whole or not at all, and never holds the root key.
 */
#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <sodium.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <jansson.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>

#include "../test.h"
#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "datadir/datadir.h"
#include "json/json.h"
#include "pki/pki.h"
#include "store/store.h"

#define PASSPHRASE "correct horse"

/* ---- A fault at the n-th rename, or link ---- */

static int rename_left; /* 0: never */
static bool rename_dies;

static bool fails_now(void)
{
	if (rename_left == 0 || --rename_left > 0)
		return false;
	if (rename_dies)
		_exit(9);
	errno = EIO;
	return true;
}

int __real_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to)
{
	return fails_now() ? -1 : __real_rename(from, to);
}

int __real_link(const char *from, const char *to);
int __wrap_link(const char *from, const char *to);
int __wrap_link(const char *from, const char *to)
{
	return fails_now() ? -1 : __real_link(from, to);
}

/* ---- Folders ---- */

static char top[SCRATCH_MAX], data[PATH_MAX], admin[PATH_MAX];

void before_each(void)
{
	scratch_make(top);
	snprintf(data, sizeof(data), "%.200s/data", top);
	snprintf(admin, sizeof(admin), "%.200s/admin", top);
	rename_left = 0;
}

void after_each(void)
{
	scratch_remove(top);
}

static size_t entries_of(const char *dir)
{
	DIR *d = opendir(dir);
	size_t n = 0;
	struct dirent *row;

	while (d != NULL && (row = readdir(d)) != NULL)
		n += row->d_name[0] != '.';
	if (d != NULL)
		closedir(d);
	return n;
}

static bool exists(const char *dir, const char *name)
{
	char path[PATH_MAX];

	return fs_join(path, sizeof(path), dir, name, NULL) == E_OK &&
	       access(path, F_OK) == 0;
}

static enum code init(struct datadir_made *made, struct err *e)
{
	static const char *const set[] = {
	    "listen=127.0.7.1", "store.map_size=64MiB"};
	const struct datadir_init p = {
	    .trust_domain = "corp.example",
	    .cluster = "east",
	    .data_dir = data,
	    .admin_dir = admin,
	    .operator_name = "alice",
	    .set = set,
	    .set_n = ROWS(set),
	    .passphrase = span_str(PASSPHRASE),
	    .cheap = true,
	    .now_ms = clock_unix_ms(),
	};

	return datadir_init(&p, made, e);
}

/* ---- init ---- */

TEST(init_makes_a_node_that_opens)
{
	struct datadir_made made;
	struct datadir p;

	MUST(init(&made, &err));
	assert_string_equal(made.server, "127.0.7.1:8444");
	MUST(datadir_open(&p, data, &err));
	assert_int_equal(p.id, 1);
	assert_string_equal(p.config.trust_domain, "corp.example");
	assert_true(p.genesis.len > 0);
	assert_true(p.root_pem.len > 0);
	assert_int_equal(p.peers_n, 0);
	datadir_close(&p);
	assert_int_equal(entries_of(top), 2); /* nothing staged is left */
	assert_true(exists(admin, "tokens"));
	assert_true(exists(admin, "servers"));
}

TEST(the_log_is_genesis_and_node_1)
{
	char dir[PATH_MAX];
	struct store_config config = {.dir = dir, .map_size = 64 << 20};
	struct raft_conf_change change;
	struct raft_hard_state hard;
	struct raft_conf_state conf;
	struct raft_storage from;
	struct store_identity id;
	struct datadir_made made;
	struct raft_entry *entries;
	struct datadir p;
	struct store *s;
	size_t n;

	MUST(init(&made, &err));
	MUST(datadir_open(&p, data, &err));
	snprintf(dir, sizeof(dir), "%.200s/" DATADIR_NODE, data);
	MUST(store_open(&s, &config, &err));
	MUST(store_identity(s, &id, &err));
	assert_int_equal(id.node_id, 1);
	store_raft_storage(s, &from);
	assert_int_equal(from.initial_state(from.ctx, &hard, &conf), 0);
	assert_int_equal(hard.term, 1);
	assert_int_equal(hard.vote, 0);
	assert_int_equal(hard.commit, 2);
	assert_int_equal(
	    from.entries(from.ctx, 1, 3, SIZE_MAX, &entries, &n), 0);
	assert_int_equal(n, 2);
	assert_int_equal(entries[0].data.len, p.genesis.len);
	assert_memory_equal(entries[0].data.p, p.genesis.p, p.genesis.len);
	assert_int_equal(entries[1].type, RAFT_ENTRY_CONF_CHANGE);
	assert_int_equal(raft_conf_change_decode(entries[1].data, &change), 0);
	assert_int_equal(change.n, 1);
	assert_int_equal(change.changes[0].type, RAFT_ADD_VOTER);
	assert_int_equal(change.changes[0].id, 1);
	free(entries);
	store_close(s);
	datadir_close(&p);
}

/* ---- The root key ---- */

static struct buf *needles;
static size_t needles_n, files_seen;

/* Which form of the key text holds, also across the lines of a PEM file; -1:
 * none. */
static int form_in(const struct buf *text)
{
	FREED struct buf joined = {0};
	int form = -1;

	for (size_t i = 0; i < text->len; i++)
		if (text->p[i] != '\n')
			buf_add_u8(&joined, text->p[i]);
	for (size_t i = 0; i < needles_n; i++)
		if (memmem(text->p, text->len, needles[i].p, needles[i].len) !=
			NULL ||
		    memmem(joined.p, joined.len, needles[i].p,
			needles[i].len) != NULL)
			form = (int)i;
	return form;
}

static int search_one(
    const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	FREED struct buf text = {0};

	(void)st;
	(void)ftw;
	if (flag != FTW_F)
		return 0;
	MUST(fs_read(path, 256 << 20, &text, &err));
	files_seen++;
	if (form_in(&text) >= 0)
		fail_msg("%s holds the root key", path);
	return 0;
}

/* The scalar raw, in hex, and in base64 at each of its three alignments. */
static void make_needles(struct buf out[6], const uint8_t scalar[32])
{
	char hex[65];
	uint8_t padded[34] = {0};

	hex_encode(hex, scalar, 32);
	buf_add(&out[0], scalar, 32);
	buf_add(&out[1], hex, 64);
	for (size_t i = 0; i < 64; i++)
		if (hex[i] >= 'a')
			hex[i] = (char)(hex[i] - 32);
	buf_add(&out[2], hex, 64);
	for (size_t shift = 0; shift < 3; shift++) {
		FREED struct buf text = {0};

		memcpy(padded + shift, scalar, 32);
		base64_encode(&text, span_of(padded, 32 + shift), BASE64_STD);
		/* What its neighbours do not change. */
		buf_add(&out[3 + shift], text.p + 4, 32);
	}
}

static EVP_PKEY *root_key(const char *passphrase, enum code want)
{
	EVP_PKEY *key = NULL;
	struct buf sealed = {0}, pem = {0};
	char path[PATH_MAX];

	MUST(fs_join(path, sizeof(path), admin, "root.key", &err));
	MUST(fs_read(path, 1 << 20, &sealed, &err));
	assert_int_equal(pki_unseal(&pem, "root key", buf_span(&sealed),
			     span_str(passphrase), &err),
	    want);
	if (want == E_OK)
		MUST(pki_key_from_pem(buf_span(&pem), &key, &err));
	buf_free(&sealed);
	pki_wipe(&pem);
	return key;
}

TEST(no_byte_of_the_root_key_is_in_a_folder)
{
	struct buf forms[6] = {0};
	struct datadir_made made;
	uint8_t scalar[32];
	BIGNUM *n = NULL;
	EVP_PKEY *key;

	MUST(init(&made, &err));
	key = root_key(PASSPHRASE, E_OK);
	assert_int_equal(
	    EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_PRIV_KEY, &n), 1);
	assert_int_equal(BN_bn2binpad(n, scalar, 32), 32);
	make_needles(forms, scalar);
	needles = forms;
	needles_n = 6;
	files_seen = 0;
	assert_int_equal(nftw(data, search_one, 16, FTW_PHYS), 0);
	assert_true(files_seen >= 8);
	assert_int_equal(nftw(admin, search_one, 16, FTW_PHYS), 0);
	for (size_t i = 0; i < 6; i++)
		buf_free(&forms[i]);
	BN_free(n);
	EVP_PKEY_free(key);
}

/* The search finds what it looks for: the operator's key is in the clear. */
TEST(the_search_would_find_a_key)
{
	struct buf forms[6] = {0}, pem = {0};
	struct datadir_made made;
	uint8_t scalar[32];
	char path[PATH_MAX];
	BIGNUM *n = NULL;
	EVP_PKEY *key;

	MUST(init(&made, &err));
	snprintf(path, sizeof(path), "%.200s/operator.key", admin);
	MUST(fs_read(path, 65536, &pem, &err));
	MUST(pki_key_from_pem(buf_span(&pem), &key, &err));
	assert_int_equal(
	    EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_PRIV_KEY, &n), 1);
	assert_int_equal(BN_bn2binpad(n, scalar, 32), 32);
	make_needles(forms, scalar);
	needles = forms;
	needles_n = 6;
	assert_true(form_in(&pem) >= 3);
	for (size_t i = 0; i < 6; i++)
		buf_free(&forms[i]);
	BN_free(n);
	EVP_PKEY_free(key);
	buf_free(&pem);
}

TEST(a_wrong_passphrase_does_not_open_it)
{
	struct datadir_made made;

	MUST(init(&made, &err));
	assert_null(root_key("correct horsf", E_DENIED));
	assert_null(root_key("", E_DENIED));
}

/* ---- Modes ---- */

TEST(only_the_owner_may_read)
{
	static const struct {
		const char *dir, *name;
		unsigned mode;
	} rows[] = {
	    {data, "", 0700},
	    {data, "signer", 0700},
	    {data, "signer/seal.key", 0600},
	    {data, "signer/keys.sealed", 0600},
	    {data, "node", 0700},
	    {data, "node/mesh.key", 0600},
	    {data, "node/api.key", 0600},
	    {admin, "", 0700},
	    {admin, "tokens", 0700},
	    {admin, "root.key", 0600},
	    {admin, "operator.key", 0600},
	};
	struct datadir_made made;
	struct datadir p;
	char path[PATH_MAX];

	MUST(init(&made, &err));
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct stat st;

		snprintf(
		    path, sizeof(path), "%.200s/%s", rows[i].dir, rows[i].name);
		assert_int_equal(stat(path, &st), 0);
		assert_int_equal(st.st_mode & 07777, rows[i].mode);
	}
	snprintf(path, sizeof(path), "%.200s/node/mesh.key", data);
	assert_int_equal(chmod(path, 0640), 0);
	REFUSED(datadir_open(&p, data, &err), E_DENIED, "chmod 600");
}

/* ---- What is refused ---- */

TEST(a_folder_in_use_is_left_alone)
{
	struct datadir_made made;
	char path[PATH_MAX];

	assert_int_equal(mkdir(data, 0700), 0);
	snprintf(path, sizeof(path), "%.200s/precious", data);
	MUST(fs_write(path, span_str("x"), 0600, &err));
	REFUSED(init(&made, &err), E_EXISTS, "nothing was changed");
	assert_int_equal(entries_of(data), 1);
	assert_false(exists(top, "admin"));
	assert_int_equal(unlink(path), 0);
	/* An empty folder is as good as none. */
	MUST(init(&made, &err));
	/* A second time: both are in use. */
	assert_int_equal(init(&made, &err), E_EXISTS);
}

TEST(what_cannot_be_is_refused_before_anything_is_made)
{
	const struct datadir_init good = {
	    .trust_domain = "corp.example",
	    .cluster = "east",
	    .data_dir = data,
	    .admin_dir = admin,
	    .operator_name = "alice",
	    .passphrase = span_str(PASSPHRASE),
	    .cheap = true,
	    .now_ms = clock_unix_ms(),
	};
	static const char *const bad_key[] = {"lisen=::1"};
	static const char *const no_value[] = {"listen"};
	struct {
		struct datadir_init p;
		const char *want;
	} rows[6];
	struct datadir_made made;
	size_t n = 0;

	for (size_t i = 0; i < ROWS(rows); i++)
		rows[i].p = good;
	rows[n].p.passphrase = span_str("short");
	rows[n++].want = "the root passphrase has 5 characters";
	rows[n].p.trust_domain = "Corp Example";
	rows[n++].want = "trust_domain";
	rows[n].p.cluster = "East";
	rows[n++].want = "expected a DNS label";
	rows[n].p.operator_name = "";
	rows[n++].want = "the operator's name";
	rows[n].p.set = bad_key;
	rows[n].p.set_n = 1;
	rows[n++].want = "unknown key \"lisen\"";
	rows[n].p.set = no_value;
	rows[n].p.set_n = 1;
	rows[n++].want = "is not KEY=VALUE";
	for (size_t i = 0; i < n; i++) {
		REFUSED(datadir_init(&rows[i].p, &made, &err), E_INVAL,
		    rows[i].want);
		assert_int_equal(entries_of(top), 0);
	}
}

TEST(a_folder_that_is_none_says_what_to_do)
{
	struct datadir p;

	REFUSED(datadir_open(&p, data, &err), E_NOTFOUND,
	    "quorate init or quorate join");
}

/* ---- Faults ---- */

TEST(an_error_leaves_nothing_behind)
{
	int n = 1;

	for (;; n++) {
		struct datadir_made made;
		enum code rc;

		rename_left = n;
		rename_dies = false;
		rc = init(&made, &err);
		if (rename_left > 0) {
			MUST(rc);
			break;
		}
		assert_int_not_equal(rc, E_OK);
		assert_int_equal(entries_of(top), 0);
	}
	assert_true(n > 10); /* every file, and both folders */
}

TEST(a_crash_leaves_no_half_folder)
{
	int n = 1, status = 0;

	for (;; n++) {
		struct datadir_made made;
		struct datadir p;
		pid_t child = fork();

		if (child == 0) {
			rename_left = n;
			rename_dies = true;
			_exit(init(&made, NULL) == E_OK ? 0 : 1);
		}
		assert_int_equal(waitpid(child, &status, 0), child);
		if (WEXITSTATUS(status) == 0)
			break;
		assert_int_equal(WEXITSTATUS(status), 9);
		/* A node's folder never comes before its operator's. */
		assert_false(exists(top, "data"));
		assert_int_equal(datadir_open(&p, data, NULL), E_NOTFOUND);
		if (exists(top, "admin")) {
			assert_true(exists(admin, "root.key"));
			assert_true(exists(admin, "servers"));
		}
		after_each();
		before_each();
	}
	assert_true(n > 10);
	assert_true(exists(top, "data"));
}

/* ---- join ---- */

static enum code join(bool witness, struct err *e)
{
	static const char *const servers[] = {"127.0.7.1:8444"};
	static const uint8_t secret[DATADIR_SECRET_LEN] = {7};
	static const uint8_t root[SHA256_LEN] = {9};
	static const char *const set[] = {"listen=127.0.7.2", "role=witness"};
	struct config c;
	const struct datadir_join p = {
	    .servers = servers,
	    .servers_n = 1,
	    .root_sha256 = root,
	    .data_dir = data,
	    .secret = secret,
	    .config = &c,
	};
	enum code rc =
	    config_make(&c, "corp.example", "west", set, witness ? 2 : 1, e);

	if (rc == E_OK)
		rc = datadir_join(&p, e);
	config_free(&c);
	return rc;
}

TEST(join_makes_a_node_that_waits)
{
	uint8_t mac[crypto_auth_hmacsha256_BYTES], want[sizeof(mac)];
	static const uint8_t secret[DATADIR_SECRET_LEN] = {7};
	struct datadir p;
	struct buf body = {0};
	json_t *o, *in;

	MUST(join(false, &err));
	MUST(datadir_open(&p, data, &err));
	assert_int_equal(p.id, 0);
	assert_int_equal(p.servers.n, 1);
	o = json_loadb(
	    (const char *)p.join_request.p, p.join_request.len, 0, NULL);
	MUST(base64_decode(&body,
	    span_str(json_string_value(json_object_get(o, "body"))), BASE64_STD,
	    &err));
	MUST(hex_decode(mac, sizeof(mac),
	    json_string_value(json_object_get(o, "mac")), &err));
	crypto_auth_hmacsha256(want, body.p, body.len, secret);
	assert_memory_equal(mac, want, sizeof(mac));
	in = json_loadb((const char *)body.p, body.len, 0, NULL);
	assert_string_equal(
	    json_string_value(json_object_get(in, "cluster")), "west");
	assert_string_equal(
	    json_string_value(json_object_get(in, "mesh_address")),
	    "127.0.7.2:7700");
	assert_int_equal(
	    json_array_size(json_object_get(in, "issuers")), CA_ISSUERS_AHEAD);
	json_decref(in);
	json_decref(o);
	buf_free(&body);
	datadir_close(&p);
	assert_int_equal(join(false, &err), E_EXISTS);
}

TEST(a_witness_offers_no_issuer)
{
	struct datadir p;
	FREED struct buf body = {0};
	json_t *o, *in;

	MUST(join(true, &err));
	MUST(datadir_open(&p, data, &err));
	o = json_loadb(
	    (const char *)p.join_request.p, p.join_request.len, 0, NULL);
	MUST(base64_decode(&body,
	    span_str(json_string_value(json_object_get(o, "body"))), BASE64_STD,
	    &err));
	in = json_loadb((const char *)body.p, body.len, 0, NULL);
	assert_int_equal(json_array_size(json_object_get(in, "issuers")), 0);
	json_decref(in);
	json_decref(o);
	datadir_close(&p);
}

/* ---- What an approval says ---- */

static void operator_key(EVP_PKEY **out)
{
	char path[PATH_MAX];
	struct buf pem = {0};

	snprintf(path, sizeof(path), "%.200s/operator.key", admin);
	MUST(fs_read(path, 10000, &pem, &err));
	MUST(pki_key_from_pem(buf_span(&pem), out, &err));
	pki_wipe(&pem);
}

/* The entry in which an operator takes the node with that key in. */
static void take_in(struct ca_replay *r, const struct datadir *p)
{
	struct ca_admin *c = calloc(1, sizeof(*c));
	struct ca_node *n = &c->u.set_node;
	struct ca_trust_entry t = {9, clock_unix_ms(), SPAN_EMPTY};
	const struct ca_view *v;
	FREED struct buf msg = {0}, raw = {0};
	EVP_PKEY *key;

	operator_key(&key);
	MUST(ca_replay_view(r, &v, &err));
	c->kind = CA_ADMIN_SET_NODE;
	*n = v->nodes[0];
	n->id = 2;
	n->cluster = span_str("west");
	n->has_issuer = false;
	memcpy(n->mesh_key, p->mesh_public, CA_MESH_KEY_LEN);
	MUST(pki_envelope_sign(&msg, key, v->trust_domain,
	    span_of(v->chain, SHA256_LEN), t.time_ms + 60000, c, 1, &err));
	MUST(wire_signed_entry(
	    &raw, CA_ADMIN, t.time_ms, 1, buf_span(&msg), &err));
	t.raw = buf_span(&raw);
	MUST(ca_replay_take(r, &t, &err));
	EVP_PKEY_free(key);
	free(c);
}

/* What a server sends: Genesis, and perhaps more. */
static char *trust_of(struct span genesis, const struct datadir *joiner)
{
	struct ca_trust_entry first = {1, clock_unix_ms(), genesis};
	struct ca_replay *r;
	json_t *list;
	char *text;

	MUST(ca_replay_open(&r, pki_ca_crypto(), &err));
	MUST(ca_replay_take(r, &first, &err));
	if (joiner != NULL)
		take_in(r, joiner);
	MUST(json_trust(ca_replay_state(r), 0, SIZE_MAX, &list, &err));
	text = json_dumps(list, 0);
	json_decref(list);
	ca_replay_close(r);
	return text;
}

TEST(a_joiner_takes_only_what_was_signed)
{
	static const uint8_t secret[DATADIR_SECRET_LEN] = {7};
	static const uint8_t other[SHA256_LEN] = {9};
	static const struct {
		bool root, approved;
		enum code code;
	} rows[] = {{false, true, E_DENIED}, /* another root than pinned */
	    {true, false, E_DENIED},         /* nobody took it in */
	    {true, true, E_OK}};
	struct datadir_made made;
	struct datadir first, p;
	char joiner[PATH_MAX];
	struct config c;

	MUST(config_make(&c, "corp.example", "west", NULL, 0, &err));
	MUST(init(&made, &err));
	MUST(datadir_open(&first, data, &err));
	snprintf(joiner, sizeof(joiner), "%.200s/joiner", top);
	for (size_t i = 0; i < ROWS(rows); i++) {
		const char *const servers[] = {made.server};
		const struct datadir_join j = {.servers = servers,
		    .servers_n = 1,
		    .root_sha256 = rows[i].root ? made.root_sha256 : other,
		    .data_dir = joiner,
		    .secret = secret,
		    .config = &c};
		struct datadir_approved a = {0};
		char *trust;

		MUST(datadir_join(&j, &err));
		MUST(datadir_open(&p, joiner, &err));
		trust = trust_of(
		    buf_span(&first.genesis), rows[i].approved ? &p : NULL);
		a.trust = span_str(trust);
		assert_int_equal(
		    datadir_approve(&p, joiner, &a, &err), rows[i].code);
		assert_int_equal(p.id, rows[i].code == E_OK ? 2 : 0);
		if (rows[i].code == E_OK) { /* again: nothing changes */
			assert_int_equal(p.peers_n, 2);
			MUST(datadir_approve(&p, joiner, &a, &err));
		}
		datadir_close(&p);
		free(trust);
		scratch_remove(joiner);
	}
	datadir_close(&first);
	config_free(&c);
}

/* ---- A first node that is elsewhere ---- */

static const uint8_t founders[DATADIR_SECRET_LEN] = {3};

/* It makes its keys, and asks. */
static bool first_runs_1_0;

static enum code ask(void *ctx, const uint8_t root_sha256[SHA256_LEN],
    struct join_request *out, struct buf *token, struct err *e)
{
	const struct datadir_join j = {.root_sha256 = root_sha256,
	    .data_dir = data,
	    .secret = founders,
	    .config = ctx};
	struct datadir p;
	FREED struct buf body = {0};
	json_t *o;

	MUST(datadir_join(&j, e));
	MUST(datadir_open(&p, data, e));
	o = json_loadb(
	    (const char *)p.join_request.p, p.join_request.len, 0, NULL);
	MUST(json_base64_take(o, "body", &body, e));
	MUST(join_request_parse(out, buf_span(&body), e));
	if (first_runs_1_0)
		json_object_del(o, "level");
	out->level_max = join_post_level(o);
	json_decref(o);
	datadir_close(&p);
	return buf_add_str(token, "told") ? E_OK : err_nomem(e);
}

TEST(a_first_node_that_runs_1_0_is_not_given_a_genesis_that_it_cannot_read)
{
	struct config c;
	const struct datadir_init i = {.trust_domain = "corp.example",
	    .cluster = "east",
	    .admin_dir = admin,
	    .operator_name = "alice",
	    .passphrase = span_str(PASSPHRASE),
	    .cheap = true,
	    .now_ms = clock_unix_ms(),
	    .ask = ask,
	    .ctx = &c};
	struct datadir_made made;

	MUST(config_make(&c, "corp.example", "east", NULL, 0, &err));
	first_runs_1_0 = true;
	REFUSED(datadir_init(&i, &made, &err), E_CONFLICT, "or add --level 6");
	first_runs_1_0 = false;
	assert_int_equal(access(admin, F_OK), -1);
	config_free(&c);
}

TEST(a_first_node_elsewhere_takes_what_its_operator_has_for_it)
{
	static const char *const set[] = {"ports.https=9444"};
	struct config c;
	const struct datadir_init i = {.trust_domain = "corp.example",
	    .cluster = "east",
	    .admin_dir = admin,
	    .operator_name = "alice",
	    .passphrase = span_str(PASSPHRASE),
	    .cheap = true,
	    .now_ms = clock_unix_ms(),
	    .ask = ask,
	    .ctx = &c};
	struct datadir_made made;
	struct datadir_approved a = {0};
	struct datadir p;
	FREED struct buf answer = {0};
	json_t *o;
	char *trust;

	MUST(config_make(&c, "corp.example", "east", set, 1, &err));
	MUST(datadir_init(&i, &made, &err));
	assert_string_equal(made.server, "127.0.0.1:9444");
	MUST(datadir_asks_with(data, founders, &err));
	REFUSED(datadir_asks_with(data, (uint8_t[32]){4}, &err), E_STALE,
	    "replaced");
	assert_false(datadir_is_approved(data));
	MUST(datadir_get(admin, DATADIR_FOUNDING, &answer, &err));
	o = json_loadb((const char *)answer.p, answer.len, 0, NULL);
	trust = json_dumps(json_object_get(o, "trust"), 0);
	a.trust = span_str(trust);
	MUST(datadir_open(&p, data, &err));
	/* A crash had left half a log. */
	MUST(datadir_put(data, "node/raft", span_str("half"), 0600, &err));
	MUST(datadir_approve(&p, data, &a, &err));
	assert_int_equal(p.id, 1);
	assert_true(datadir_is_approved(data));
	assert_true(exists(data, "node/raft/data.mdb"));
	datadir_close(&p);
	free(trust);
	json_decref(o);
	config_free(&c);
}

void before_all(void)
{
	assert_true(sodium_init() >= 0);
}
