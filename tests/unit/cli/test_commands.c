/* Commands against a node's answers: what is printed, and what is signed. */
#include "ca/ca.h"
#include "cli/admission/approve.h"
#include "cli/admission/tokens.h"
#include "desk.h"

#include <fcntl.h>

static const struct fake_route routes[] = {
    {"GET /v1/view", 200, VIEW},
    {"POST /v1/admin", 200, APPLIED},
    {"GET /v1/join", 200, "{\"pending\":[]}"},
    {"GET /v1/status", 200, "{}"},
    {NULL, 0, NULL},
};

void before_each(void)
{
	desk_begin(routes);
}

void after_each(void)
{
	desk_end();
}

/* ---- Printing ---- */

TEST(lists_are_tables)
{
	static const struct {
		const char *line, *out;
	} rows[] = {
	    {"cluster list",
		"CLUSTER  KEYS      AUDIENCES  ISSUER  NAMESPACES  ALIASES\n"
		"east     RS256:k1  istio-ca   -       a,b         e\n"},
	    {"issuer list", "ISSUER  CLASS  NODE  STATE   FROM (UTC)        "
			    "ENDS (UTC)        "
			    "KEY ID\n"
			    "east    node   1     active  1970-01-01 00:00  "
			    "2030-01-01 00:00  "
			    "020202020000\n"},
	    {"operator list", "OPERATOR  ROLES  KEY (SHA-256)\n"
			      "alice     admin  709e80c88487\n"},
	    {"profile list",
		"PROFILE  DOORS   WHO       NAMES                  CLUSTERS\n"
		"web      (mesh)  shop/web  a.example,*.b.example  east\n"},
	    {"policy get", "version             3\n"
			   "ttl default         24h\n"
			   "ttl max             24h\n"
			   "renew max           24h\n"
			   "issuer settle       2m\n"
			   "quota, identity/h   0\n"
			   "quota, cluster/h    0\n"
			   "admin signatures    1\n"
			   "node signatures     1, inherited from "
			   "--admin-signatures\n"
			   "cluster signatures  1, inherited from "
			   "--admin-signatures\n"
			   "revoke signatures   1, inherited from "
			   "--admin-signatures\n"
			   "name constraints    no\n"
			   "delegated ttl       0s\n"
			   "retention           30d\n"
			   "log witnesses       a,b\n"
			   "vm renew max        0s\n"
			   "istiod ttl          0s\n"
			   "offline window      0s\n"
			   "recovery cluster    -\n"
			   "issuer CRL URL      -\n"
			   "issuer AIA URL      -\n"
			   "issuer policies     -\n"
			   "key copies          no\n"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s = desk_run(rows[i].line);

		assert_string_equal(s.err, "");
		assert_string_equal(s.out, rows[i].out);
		assert_int_equal(s.exit, EXIT_DONE);
	}
}

TEST(json_is_what_the_node_said)
{
	static const char *const lines[] = {"cluster list -o json",
	    "-o json issuer list", "operator list -o=json",
	    "policy get -o json", "profile list -o json"};

	for (size_t i = 0; i < ROWS(lines); i++) {
		struct said s = desk_run(lines[i]);
		json_t *o = json_loads(s.out, 0, NULL);

		assert_int_equal(s.exit, EXIT_DONE);
		assert_non_null(o);
		json_decref(o);
	}
}

TEST(control_bytes_do_not_reach_the_terminal)
{
	static const struct fake_route evil[] = {
	    {"GET /v1/certs", 200,
		"{\"certs\":[{\"index\":1,\"serial\":\"00\",\"uri\":"
		"\"\\u001b[2J\\u00e9\"}],\"next\":null}"},
	    {NULL, 0, NULL},
	};
	struct said s;

	desk_serve(evil);
	s = desk_run("cert list");
	assert_int_equal(s.exit, EXIT_DONE);
	assert_null(strchr(s.out, '\033'));
	assert_non_null(strstr(s.out, "\\x1b[2J\xc3\xa9"));
}

TEST(a_dry_run_shows_them_and_signs_nothing)
{
	static const struct fake_route some[] = {
	    {"GET /v1/certs?consistency=linearizable&limit=1000&before="
	     "18446744073709551615&revocable=yes&namespace=shop ",
		200,
		"{\"certs\":[{\"serial\":\"42010203040506070809101112131415\","
		"\"uri\":\"spiffe://corp.example/ns/shop/sa/cart\",\"cluster\":"
		"\"east\",\"issuer\":\"0a0b\",\"via\":\"token\",\"time\":"
		"\"2026-01-31T08:00:00.000Z\",\"index\":9,\"not_after\":"
		"\"2026-02-01T08:00:00Z\",\"revoked\":null}],\"next\":null}"},
	    {NULL, 0, NULL},
	};

	desk_serve(some);
	desk_says("revoke --namespace shop --dry-run",
	    "ISSUED (UTC)      SERIAL        WORKLOAD   CLUSTER  VALID    "
	    "VIA    ISSUER\n"
	    "2026-01-31 08:00  420102030405  shop/cart  east     expired  "
	    "token  0a0b\n"
	    "1 certificate would be revoked, from 1 issuer.\n",
	    "");
	assert_false(desk_was_posted());
}

TEST(a_removed_cluster_still_has_certificates)
{
	static const struct fake_route none[] = {{"GET /v1/view", 200, VIEW},
	    {"GET /v1/certs?consistency=linearizable&limit=101&before="
	     "18446744073709551615&cursor=start&cluster=gone ",
		200, "{\"certs\":[],\"next\":null}"},
	    {NULL, 0, NULL}};

	desk_serve(none);
	desk_says("cert list --cluster gone",
	    "No certificate in the log matches.\n", "");
	desk_expect("cert list --cluster eats", EXIT_FAILED,
	    "there is no cluster eats: did you mean east?");
}

/* ---- Signing ---- */

TEST(policy_set_keeps_what_is_not_named)
{
	struct said s = desk_run("policy set --ttl-max 2d --issuer-settle 30s");
	struct ca_envelope *env = desk_posted();
	const struct ca_policy *p = &env->commands[0].u.set_policy;

	assert_int_equal(s.exit, EXIT_DONE);
	assert_int_equal(env->commands_n, 1);
	assert_int_equal(env->commands[0].kind, CA_ADMIN_SET_POLICY);
	assert_int_equal(p->ttl_max_s, 172800);
	assert_int_equal(p->ttl_default_s, 86400);
	assert_int_equal(p->issuer_settle_ms, 30000);
	assert_int_equal(p->admin_signatures, 1);
}

TEST(profile_set_keeps_what_is_not_named)
{
	const struct ca_profile *p;
	struct ca_envelope *env;

	desk_says("profile set web --account shop/web,shop/api --dns c.example",
	    "Profile web allows 1 DNS name to 2 accounts.\n", "");
	env = desk_posted();
	p = &env->commands[0].u.set_profile;
	assert_int_equal(env->commands[0].kind, CA_ADMIN_SET_PROFILE);
	assert_true(span_eq_str(p->name, "web"));
	assert_true(span_eq_str(p->accounts[1], "shop/api"));
	assert_true(span_eq_str(p->dns[0], "c.example"));
	assert_int_equal(p->clusters_n, 1);
	assert_true(span_eq_str(p->clusters[0], "east"));
	assert_false(p->removed);
}

TEST(a_profile_is_removed_by_its_name)
{
	const struct ca_profile *p;

	desk_says("profile remove web", "Profile web is removed.\n", "");
	p = &desk_posted()->commands[0].u.set_profile;
	assert_true(span_eq_str(p->name, "web"));
	assert_true(p->removed);
}

TEST(a_new_profile_says_whom_and_what)
{
	desk_expect_told("profile set new --dns a.example", EXIT_USAGE,
	    "--account and --dns");
	desk_expect_told("profile set new --account shop/web", EXIT_USAGE,
	    "--account and --dns");
	assert_false(desk_was_posted());
}

TEST(token_keys_that_ended_with_their_node_stay_ended)
{
	static const struct fake_route some[] = {
	    {"GET /v1/view", 200,
		"{\"nodes\":[{\"id\":4,\"removed\":true}],\"clusters\":[{"
		"\"name\":\"east\",\"keys_node\":4,\"keys\":[{\"alg\":"
		"\"ES256\",\"spki\":\"AQID\"}]}]}"},
	    {"POST /v1/admin", 200, APPLIED}, {NULL, 0, NULL}};

	desk_serve(some);
	assert_int_equal(desk_run("cluster set east --api e:1").exit, 0);
	assert_int_equal(desk_posted()->commands[0].u.set_cluster.keys_n, 0);
}

TEST(cluster_set_keeps_the_token_keys_too)
{
	const struct ca_cluster *c;

	desk_says("cluster set east --api east.example:6443",
	    "Cluster east is changed.\n", "");
	c = &desk_posted()->commands[0].u.set_cluster;
	assert_true(span_eq_str(c->api_address, "east.example:6443"));
	assert_int_equal(c->keys_n, 1);
	assert_true(span_eq_str(c->keys[0].kid, "k1"));
	assert_true(span_eq(c->keys[0].spki, span_of("\1\2\3", 3)));
	assert_int_equal(c->namespaces_n, 2);
	assert_false(c->keys_by_node);
	desk_expect_told(
	    "cluster set east", EXIT_USAGE, "needs at least one option");
}

TEST(set_jwks_keeps_the_rest_of_the_cluster)
{
	static const char jwks[] =
	    "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"kid\":\"new\","
	    "\"x\":\"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU\","
	    "\"y\":\"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0\"}]}";
	const struct ca_cluster *c;
	struct ca_envelope *env;

	desk_put("jwks.json", span_str(jwks), 0644);
	desk_says("cluster set-jwks east --jwks @/jwks.json --audience x,y",
	    "Cluster east has 1 service-account signing key.\n", "");
	env = desk_posted();
	c = &env->commands[0].u.set_cluster;
	assert_int_equal(env->commands[0].kind, CA_ADMIN_SET_CLUSTER);
	assert_int_equal(c->keys_n, 1);
	assert_true(span_eq_str(c->keys[0].kid, "new"));
	assert_true(span_eq_str(c->keys[0].alg, "ES256"));
	assert_int_equal(c->keys[0].spki.len, CA_P256_SPKI_LEN);
	assert_int_equal(c->audiences_n, 2);
	assert_int_equal(c->namespaces_n, 2);
	assert_int_equal(c->aliases_n, 1);
	assert_false(c->removed);
}

TEST(what_is_not_there_is_said_before_anything_is_sent)
{
	static const struct {
		const char *line, *err;
	} rows[] = {
	    {"cluster set-jwks nowhere --jwks /dev/null",
		"quorate: there is no cluster nowhere: `quorate cluster list` "
		"shows them\n"},
	    {"cluster add east",
		"quorate: cluster east is already registered; use `quorate "
		"cluster set east` to change it\n"},
	    {"token create --cluster aest",
		"quorate: there is no cluster aest: did you mean east? To "
		"register a new cluster with that name, first run: quorate "
		"cluster add aest\n"},
	    {"cluster remove gone",
		"quorate: there is no cluster gone: `quorate cluster list` "
		"shows them\n"},
	    {"member remove 4",
		"quorate: there is no node 4: `quorate member list` shows "
		"them\n"},
	    {"member remove eats",
		"quorate: there is no node eats: did you mean east? "
		"`quorate member list` shows them\n"},
	    {"operator remove bob",
		"quorate: there is no operator bob: `quorate operator list` "
		"shows them\n"},
	    {"profile remove new",
		"quorate: there is no profile new: `quorate profile list` "
		"shows them\n"},
	    {"issuer approve west",
		"quorate: no node of cluster west is waiting for approval: "
		"check that `quorate join` or quorated is running there and "
		"can reach these servers (`quorate issuer list` shows the "
		"waiting nodes)\n"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s = desk_run(rows[i].line);

		assert_string_equal(s.err, rows[i].err);
		assert_int_equal(s.exit, EXIT_FAILED);
	}
	assert_false(desk_was_posted());
}

TEST(lift_names_what_is_missing_or_does_not_apply)
{
	static const struct {
		const char *line, *err;
	} rows[] = {
	    {"revoke --lift", "--lift needs a workload, --pod, --machine, "
			      "--namespace or --cluster"},
	    {"revoke --lift --namespace shop --since 1h",
		"--since does not apply to --lift"},
	    {"revoke --lift --pod p --reason superseded",
		"--reason does not apply to --lift"},
	    {"revoke --lift shop/cart --wait all",
		"--wait does not apply to --lift"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s = desk_run(rows[i].line);

		assert_non_null(strstr(s.err, rows[i].err));
		assert_int_equal(s.exit, EXIT_USAGE);
	}
	assert_false(desk_was_posted());
}

TEST(an_unconfirmed_command_ends_with_status_3)
{
	static const struct fake_route busy[] = {
	    {"GET /v1/view", 200, VIEW},
	    {"POST /v1/admin", 503,
		"{\"error\":\"unavailable\",\"why\":\"no quorum\"}"},
	    {NULL, 0, NULL},
	};
	struct said s;

	desk_serve(busy);
	s = desk_run("cluster remove east --force");
	assert_int_equal(s.exit, EXIT_UNKNOWN);
	assert_non_null(strstr(s.err, "outcome unknown"));
	assert_non_null(strstr(s.err, "check with `quorate cluster list`"));
	assert_non_null(strstr(s.err, ": 127.0.0.1:"));
	assert_non_null(strstr(s.err, ": no quorum"));
}

TEST(a_refusal_is_told_as_the_node_told_it)
{
	static const struct fake_route no[] = {
	    {"GET /v1/view", 200, VIEW},
	    {"POST /v1/admin", 409,
		"{\"error\":\"conflict\",\"why\":\"node 1 is the last one\"}"},
	    {NULL, 0, NULL},
	};

	desk_serve(no);
	desk_expect("member remove 1 --force", EXIT_FAILED,
	    "quorate: node 1 is the last one\n");
}

/* Where another operator was faster, it is begun anew. */
TEST(an_operator_that_was_refused_can_be_added_again)
{
	static const struct fake_route faster[] = {
	    {"GET /v1/view", 200, VIEW},
	    {"POST /v1/admin", 409, "{\"error\":\"stale\",\"why\":\"faster\"}"},
	    {NULL, 0, NULL},
	};

	desk_serve(faster);
	desk_expect(
	    "operator add bob --new @/bob", EXIT_FAILED, "quorate: faster\n");
	desk_serve(routes);
	assert_string_equal(desk_run("operator add bob --new @/bob").err, "");
}

TEST(a_removal_ends_when_the_node_no_longer_votes)
{
	static const struct fake_route yes[] = {
	    {"GET /v1/view", 200, VIEW},
	    {"POST /v1/admin", 200, APPLIED},
	    {"GET /v1/status", 200,
		"{\"id\":2,\"quorum\":true,\"members\":"
		"[{\"id\":1,\"state\":\"removed\"}]}"},
	    {NULL, 0, NULL},
	};

	desk_serve(yes);
	desk_expect("member remove 1", EXIT_DONE, "no longer votes");
}

/* ---- What stops a trust domain ---- */

#define EAST "{\"id\":1,\"cluster\":\"east\",\"reachable\":"
#define WEST "{\"id\":2,\"cluster\":\"west\",\"reachable\":"
#define SOUTH "{\"id\":3,\"cluster\":\"south\",\"reachable\":"
#define UP "true,\"issuing\":true,\"doors_only\":false,\"state\":"
#define DOORS "true,\"issuing\":true,\"doors_only\":true,\"state\":"
#define WITNESS "true,\"issuing\":false,\"state\":"
#define DOWN "false,\"issuing\":false,\"state\":"

/* Node 1 is removed: is it refused, and with which advice? */
TEST(a_quorum_is_not_removed)
{
	static const struct {
		const char *why, *members, *err; /* NULL: it goes through */
	} rows[] = {
	    {"all are there",
		EAST UP "\"voter\"}," WEST UP "\"voter\"}," SOUTH UP
			"\"voter\"}",
		NULL},
	    {"another is dead",
		EAST UP "\"voter\"}," WEST UP "\"voter\"}," SOUTH DOWN
			"\"voter\"}",
		"of the 2 remaining voters, 1 is reachable. Start node 3 "
		"(south) first, or remove that one; --force"},
	    {"the dead one itself",
		EAST DOWN "\"voter\"}," WEST UP "\"voter\"}," SOUTH UP
			  "\"voter\"}",
		NULL},
	    {"a learner is no loss",
		EAST UP "\"learner\"}," WEST UP "\"voter\"}," SOUTH DOWN
			"\"voter\"}",
		NULL},
	    {"and no help", EAST UP "\"voter\"}," WEST UP "\"learner\"}",
		"node 1 is the only voter"},
	    {"one of two", EAST UP "\"voter\"}," WEST UP "\"voter\"}", NULL},
	    {"who leaves does not count",
		EAST UP "\"voter\"}," WEST UP "\"voter\"}," SOUTH DOWN
			"\"leaving\"}",
		NULL},
	    {"the others are witnesses",
		EAST UP "\"voter\"}," WEST WITNESS "\"voter\"}," SOUTH WITNESS
			"\"voter\"}",
		"node 1 is the last one that issues certificates"},
	    {"the others are for doors only",
		EAST UP "\"voter\"}," WEST DOORS "\"voter\"}",
		"node 1 is the last one that issues Istio workload "
		"certificates"},
	    {"all are", EAST DOORS "\"voter\"}," WEST DOORS "\"voter\"}", NULL},
	};
	char status[1000];
	const struct fake_route all[] = {
	    {"GET /v1/view", 200, VIEW},
	    {"POST /v1/admin", 409,
		"{\"error\":\"conflict\",\"why\":\"it was sent\"}"},
	    {"GET /v1/status", 200, status},
	    {NULL, 0, NULL},
	};

	desk_serve(all);
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s;

		snprintf(status, sizeof(status), "{\"members\":[%s]}",
		    rows[i].members);
		s = desk_run("member remove 1");
		if (strstr(s.err, rows[i].err != NULL ? rows[i].err
						      : "it was sent") == NULL)
			fail_msg("%s: %s", rows[i].why, s.err);
	}
}

/* Whether it takes the last of something away the nodes decide. */
TEST(force_is_signed)
{
	desk_expect("cluster remove east", EXIT_DONE, "is removed");
	assert_false(desk_posted()->commands[0].force);
	desk_expect("cluster remove east --force", EXIT_DONE, "is removed");
	assert_true(desk_posted()->commands[0].force);
}

/* ---- Shunning ---- */

TEST(only_who_is_named_is_shunned)
{
	static const struct {
		const char *line;
		size_t n; /* nodes that were signed for; the last one: */
		uint64_t last;
	} rows[] = {{"member shun 3", 1, 3}, {"member shun 2 3", 2, 3},
	    {"member unshun", 0, 0}};
	static const struct fake_route all[] = {
	    {"GET /v1/status", 200,
		"{\"id\":1,\"members\":[{\"id\":3,\"shunned\":true},"
		"{\"id\":2,\"shunned\":false}]}"},
	    {"POST /v1/shun", 200, "{}"},
	    {NULL, 0, NULL},
	};
	uint64_t before = clock_unix_ms();

	desk_serve(all);
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s = desk_run(rows[i].line);
		struct ca_envelope *env;
		const struct ca_admin *c;

		assert_string_equal(s.err, "");
		assert_int_equal(s.exit, EXIT_DONE);
		env = desk_posted();
		c = &env->commands[0];
		assert_int_equal(env->commands_n, 1);
		assert_int_equal(c->kind, CA_ADMIN_SHUN);
		assert_int_equal(c->u.shun.n, rows[i].n);
		if (rows[i].n > 0)
			assert_int_equal(
			    c->u.shun.nodes[rows[i].n - 1], rows[i].last);
		assert_in_range(env->expires_ms, before + CA_SHUN_LIFE_MS,
		    clock_unix_ms() + CA_SHUN_LIFE_MS);
	}
	/* A list replaces the one before. */
	desk_expect("member shun 2", EXIT_FAILED,
	    "node 3 is isolated, and this command would end its isolation");
}

/* The shunned one's word for it is none. */
TEST(somebody_else_must_take_it)
{
	static const struct fake_route itself[] = {
	    {"GET /v1/status", 200,
		"{\"id\":2,\"members\":[{\"id\":1,\"shunned\":true}]}"},
	    {"POST /v1/shun", 200, "{}"},
	    {NULL, 0, NULL},
	};
	static const struct fake_route refuses[] = {
	    {"GET /v1/status", 200, "{\"id\":1,\"members\":[]}"},
	    {"POST /v1/shun", 409,
		"{\"error\":\"conflict\",\"why\":\"no majority\"}"},
	    {NULL, 0, NULL},
	};

	desk_serve(itself);
	desk_expect("member shun 2", EXIT_FAILED,
	    "accepted only by a node that is to be isolated");
	desk_serve(refuses);
	desk_expect("member shun 2", EXIT_FAILED, "no majority");
}

/* ---- Tokens and joins ---- */

static size_t tokens_kept(void)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%.200s/tokens", desk_top);
	return stat(path, &st) == 0 ? (size_t)st.st_nlink : 0;
}

TEST(token_create_logs_the_hash_and_keeps_the_secret)
{
	struct said s = desk_run("token create --cluster west --ttl 10m");
	struct ca_envelope *env = desk_posted();
	uint8_t auth[SHA256_LEN], hash[SHA256_LEN], secret[JOIN_SECRET_LEN];
	struct session own = {0};
	struct join_token t;
	char cluster[64];

	assert_int_equal(s.exit, EXIT_DONE);
	MUST(join_token_parse(span_str(s.out), &t, &err));
	assert_string_equal(t.cluster, "west");
	assert_string_equal(t.servers[0], desk_server());
	assert_string_equal(t.servers[1], "127.0.7.1:8444");
	/* The new cluster came before, in an envelope of its own. */
	assert_int_equal(env->commands_n, 1);
	assert_int_equal(env->commands[0].kind, CA_ADMIN_CREATE_JOIN_TOKEN);
	join_auth(auth, t.secret);
	sha256_of(hash, span_of(auth, sizeof(auth)));
	assert_memory_equal(
	    env->commands[0].u.create_join_token.secret_hash, hash, 32);
	snprintf(own.dir, sizeof(own.dir), "%.200s", desk_top);
	MUST(tokens_find(&own, hash, secret, cluster, &err));
	assert_memory_equal(secret, t.secret, sizeof(secret));
	assert_string_equal(cluster, "west");
	hash[0] ^= 1;
	assert_int_equal(
	    tokens_find(&own, hash, secret, cluster, NULL), E_NOTFOUND);
	assert_true(tokens_kept() > 0);
	join_token_free(&t);
}

/* What somebody types at the terminal that is standard input. */
static void typed(const char *answer, const char *line, int status)
{
	int pty = posix_openpt(O_RDWR | O_NOCTTY), was = dup(STDIN_FILENO);
	int tty;

	assert_true(pty >= 0 && grantpt(pty) == 0 && unlockpt(pty) == 0);
	tty = open(ptsname(pty), O_RDWR | O_NOCTTY);
	assert_true(tty >= 0 && dup2(tty, STDIN_FILENO) == STDIN_FILENO);
	assert_int_equal(write(pty, answer, strlen(answer)), strlen(answer));
	assert_int_equal(desk_run(line).exit, status);
	assert_int_equal(dup2(was, STDIN_FILENO), STDIN_FILENO);
	close(was);
	close(tty);
	close(pty);
}

TEST(a_cluster_that_is_not_there_is_asked_about)
{
	const char *asked = "There is no cluster wset yet. Registered "
			    "clusters: east. Register the new cluster? [y/N] ";

	typed("\n", "token create --cluster wset", EXIT_FAILED);
	assert_non_null(strstr(desk_last().err, asked));
	assert_false(desk_was_posted());
	typed("y\n", "token create --cluster wset", EXIT_DONE);
	assert_non_null(strstr(desk_last().err, asked));
	typed("", "token create --cluster east", EXIT_DONE);
	assert_null(strstr(desk_last().err, "There is no"));
}

struct joiner {
	uint8_t secret[JOIN_SECRET_LEN];
	EVP_PKEY *issuer;
	struct buf body;
};

static void add_base64(struct buf *out, struct span s)
{
	assert_true(base64_encode(out, s, BASE64_STD));
}

/* A join request as datadir_join writes it; witness: without an issuer;
 * wrong: the proof is over another mesh key. */
static void make_joiner(struct joiner *j, bool witness, bool wrong)
{
	uint8_t mesh[32];
	FREED struct buf msg = {0}, sig = {0}, spki = {0};

	memset(mesh, 5, sizeof(mesh));
	memset(j->secret, 6, sizeof(j->secret));
	buf_init(&j->body);
	MUST(pki_key_new(CA_KEY_P256, &j->issuer, &err));
	MUST(pki_key_spki(&spki, j->issuer, &err));
	buf_add(&msg, "quorate issuer proof v1", 24);
	mesh[0] ^= wrong;
	buf_add(&msg, mesh, sizeof(mesh));
	MUST(pki_sign(&sig, j->issuer, buf_span(&msg), &err));
	buf_add_str(&j->body,
	    "{\"cluster\":\"west\",\"mesh_address\":\"127.0.7.2:7700\","
	    "\"mesh_key\":\"0505050505050505050505050505050505050505"
	    "050505050505050505050505\",\"log_key\":\"" KEY32 "\","
	    "\"api_addresses\":[\"127.0.7.2\"],\"api_spki\":\"");
	add_base64(&j->body, buf_span(&spki));
	buf_add_str(&j->body, "\",\"issuers\":[");
	if (!witness) {
		buf_add_str(&j->body, "{\"spki\":\"");
		add_base64(&j->body, buf_span(&spki));
		buf_add_str(&j->body, "\",\"proof\":\"");
		add_base64(&j->body, buf_span(&sig));
		buf_add_str(&j->body, "\"}");
	}
	buf_add_str(&j->body, "]}");
}

static void joiner_free(struct joiner *j)
{
	EVP_PKEY_free(j->issuer);
	buf_free(&j->body);
}

TEST(a_join_is_taken_only_with_mac_and_proof)
{
	static const struct {
		const char *why;
		bool witness, wrong_proof, changed, wrong_mac;
		enum code want;
	} rows[] = {
	    {"as it was made", false, false, false, false, E_OK},
	    {"a witness", true, false, false, false, E_OK},
	    {"proof over another key", false, true, false, false, E_INVAL},
	    {"changed on the way", false, false, true, false, E_DENIED},
	    {"another secret", false, false, false, true, E_DENIED},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct join_request r = {0};
		struct joiner j;
		uint8_t mac[SHA256_LEN];

		make_joiner(&j, rows[i].witness, rows[i].wrong_proof);
		join_mac(mac, j.secret, buf_span(&j.body));
		if (rows[i].changed)
			j.body.p[j.body.len - 3] ^= 1;
		if (rows[i].wrong_mac)
			j.secret[0] ^= 1;
		assert_int_equal(join_request_read(&r, buf_span(&j.body), mac,
				     j.secret, &err),
		    rows[i].want);
		if (rows[i].want == E_OK) {
			assert_int_equal(r.node.has_issuer, !rows[i].witness);
			assert_int_equal(r.node.mesh_key[31], 5);
			join_request_free(&r);
		}
		joiner_free(&j);
	}
}

TEST(approve_signs_node_and_issuer_in_one_envelope)
{
	struct joiner j;
	struct join_token t = {.cluster = "west",
	    .trust_domain = "corp.example",
	    .servers = {(char *)desk_server()},
	    .servers_n = 1};
	uint8_t mac[SHA256_LEN], auth[SHA256_LEN], id[SHA256_LEN];
	char mac_hex[65], id_hex[65];
	FREED struct buf pending = {0}, root = {0}, token = {0};
	struct fake_route r[ROWS(routes)];
	EVP_PKEY *root_key = NULL;
	struct ca_envelope *env;
	struct said s;

	root_key = desk_root(&root);
	make_joiner(&j, false, false);
	join_mac(mac, j.secret, buf_span(&j.body));
	join_auth(auth, j.secret);
	sha256_of(id, span_of(auth, sizeof(auth)));
	hex_encode(mac_hex, mac, 32);
	hex_encode(id_hex, id, 32);
	memcpy(t.secret, j.secret, sizeof(t.secret));
	MUST(join_token_format(&token, &t, &err));
	desk_put("token", buf_span(&token), 0600);
	buf_printf(&pending,
	    "{\"pending\":[{\"cluster\":\"west\",\"mesh_key\":\"05\","
	    "\"token\":\"%s\",\"mac\":\"%s\",\"body\":\"",
	    id_hex, mac_hex);
	add_base64(&pending, buf_span(&j.body));
	buf_add(&pending, "\"}]}", 5); /* with its NUL */
	memcpy(r, routes, sizeof(r));
	r[2].body = (const char *)pending.p;
	desk_serve(r);

	/* Another administrator made the token. */
	desk_expect("issuer approve west --passphrase-file @/phrase",
	    EXIT_FAILED,
	    "the operator who created the join token must approve the node");
	desk_expect("issuer approve west --passphrase-file @/wrong "
		    "--token-file @/token",
	    EXIT_FAILED, "root.key");
	s = desk_run("issuer approve west --passphrase-file @/phrase");
	assert_string_equal(s.err,
	    "The root key signs up to five years of issuer certificates for "
	    "cluster west, node 5 at 127.0.7.2:7700.\n");
	assert_int_equal(s.exit, EXIT_DONE);
	assert_non_null(strstr(s.out, "Node 5 of cluster west"));
	env = desk_posted();
	assert_int_equal(env->commands_n, 2);
	assert_int_equal(env->commands[0].kind, CA_ADMIN_SET_NODE);
	/* Node 4 was removed: its id is not used again. */
	assert_int_equal(env->commands[0].u.set_node.id, 5);
	assert_int_equal(env->commands[1].kind, CA_ADMIN_ADD_ISSUER);
	assert_int_equal(env->commands[1].u.add_issuer.node, 5);
	assert_true(env->commands[1].u.add_issuer.cert.len > 0);
	joiner_free(&j);
	EVP_PKEY_free(root_key);
}

TEST(a_key_that_others_may_read_is_refused)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%.200s/operator.key", desk_top);
	assert_int_equal(chmod(path, 0644), 0);
	desk_expect("status --server 127.0.0.1:1", EXIT_FAILED, "chmod 600");
}
