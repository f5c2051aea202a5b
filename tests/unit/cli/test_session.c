/* Whom an operator's commands trust: what was signed, replayed here, whatever a
 * node says (attack 8: "one node lies in GET /v1/view"). */
#include "cli/session/session.h"
#include "desk.h"
#include "json/json.h"

static char answer[200100], newest[200100]; /* all; after the first */
static char none[20100], mark[20100];       /* after the last; its head */
/* Of the last command: what is said of it, its entry, and the proof. */
static char applied[100], after_it[60], its_entry[20100], proof[20100];
/* What changes no trust, in two parts. */
static char others[200100], more_others[200100];
static struct fake_route routes[] = {
    {"GET /v1/trust?after=0&", 200, answer},
    {"GET /v1/trust?after=1&", 200, newest},
    {after_it, 200, its_entry},
    {"GET /v1/trust", 200, none},
    {"GET /v1/acts?after=0&", 200, others},
    {"GET /v1/acts?after=3&", 200, more_others},
    {"GET /v1/acts", 200, "{\"entries\":[]}"},
    {"POST /v1/mark", 200, mark},
    {"POST /v1/admin", 200, applied},
    {"GET /v1/proof", 200, proof},
    {NULL, 0, NULL},
};
#define MARK 7
#define PROOF 9

#define NUMBER 18446744073709551613ULL
uint64_t __wrap_random_u64(void);
uint64_t __wrap_random_u64(void)
{
	return NUMBER;
}

#define SIGN_ARGS                                                              \
	struct buf *out, EVP_PKEY *key, struct span trust_domain,              \
	    struct span chain, uint64_t expires_ms,                            \
	    const struct ca_admin *commands, size_t n, struct err *e
enum code __real_pki_envelope_sign(SIGN_ARGS);
enum code __wrap_pki_envelope_sign(SIGN_ARGS);

int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
	(void)time;
	(void)left;
	return 0;
}

static EVP_PKEY *root_key, *operator_key;
static struct buf root;

/* ---- Entries as a log has them ---- */

static struct ca_replay *log_of; /* what the entries so far give */
static uint64_t entries;
static json_t *served, *acts;

static void write_answer(char out[sizeof(answer)], const json_t *of)
{
	char *text = json_dumps(of, JSON_COMPACT);

	assert_in_range(strlen(text), 1, sizeof(answer) - 20);
	snprintf(out, sizeof(answer), "{\"entries\":%s}", text);
	free(text);
}

static void serve(void)
{
	json_t *later = json_copy(served), *first = json_array();
	json_t *rest = json_copy(acts);

	write_answer(answer, served);
	(void)json_array_remove(later, 0);
	write_answer(newest, later);
	if (json_array_size(acts) > 0)
		json_array_append(first, json_array_get(acts, 0));
	(void)json_array_remove(rest, 0);
	write_answer(others, first);
	write_answer(more_others, rest);
	json_decref(later);
	json_decref(first);
	json_decref(rest);
}

/* An hour ago. */
static uint64_t logged_ms(void)
{
	return clock_unix_ms() - 3600 * 1000;
}

/* The log key of a node, made of its id. */
static void log_key(uint64_t node, uint8_t pk[32], uint8_t sk[64])
{
	uint8_t seed[32] = {(uint8_t)node};

	crypto_sign_seed_keypair(pk, sk, seed);
}

static void sign_again(struct ca_signed_head *s)
{
	uint8_t pk[32], sk[64];

	log_key(s->by[0].node, pk, sk);
	assert_true(
	    pki_head_sign(&s->by[0], sk, span_str("corp.example"), &s->head));
}

/* What a majority signs: the head of the log as it is. */
static void make_head(
    uint64_t number, uint64_t signer, struct ca_signed_head *s)
{
	*s = (struct ca_signed_head){.by = {{.node = signer}}, .by_n = 1};
	MUST(ca_head(ca_replay_state(log_of), &s->head, &err));
	s->head.time_ms = 1900000000000;
	s->head.mark = number;
	sign_again(s);
}

/* Takes o. */
static void write_json(char out[sizeof(mark)], json_t *o)
{
	char *json = json_dumps(o, JSON_COMPACT);

	assert_in_range(strlen(json), 1, sizeof(mark) - 1);
	snprintf(out, sizeof(mark), "%s", json);
	json_decref(o);
	free(json);
}

static void sign_head(uint64_t number, uint64_t signer, char out[sizeof(mark)])
{
	struct ca_signed_head s;

	make_head(number, signer, &s);
	write_json(out, json_signed_head(&s));
}

static void add_entry(const struct buf *raw, uint64_t time_ms)
{
	struct ca_trust_entry t = {++entries, time_ms, buf_span(raw)};

	MUST(ca_replay_take(log_of, &t, &err));
	json_decref(served);
	MUST(json_trust(ca_replay_state(log_of), 0, SIZE_MAX, &served, &err));
	serve();
	sign_head(NUMBER, 1, mark);
	snprintf(
	    none, sizeof(none), "{\"entries\":[],\"signed\":%.20000s}", mark);
}

static void add(struct span signed_msg, enum ca_kind kind)
{
	uint64_t now = logged_ms();
	FREED struct buf raw = {0};

	MUST(wire_signed_entry(&raw, kind, now, 1, signed_msg, &err));
	add_entry(&raw, now);
}

/* As the log makes it of a change of members. */
static void add_member(uint64_t node, enum ca_member to)
{
	struct ca_set_member s = {.node = node, .to = to};
	uint8_t pk[32], sk[64];
	struct buf raw = {0}, text = {0};

	s.head.time_ms = logged_ms();
	assert_true(ca_head_text(&text, span_str("corp.example"), &s.head));
	log_key(node, pk, sk);
	crypto_sign_detached(s.sig, NULL, text.p, text.len, sk);
	buf_free(&text);
	MUST(wire_set_member_encode(&raw, 0, 0, &s, &err));
	add_entry(&raw, logged_ms());
	buf_free(&raw);
}

static void spki_of(EVP_PKEY *key, struct buf *out)
{
	buf_init(out);
	MUST(pki_key_spki(out, key, &err));
}

static void add_genesis(void)
{
	FREED struct buf spki = {0}, issuer_spki = {0}, issuer = {0}, msg = {0};
	struct ca_genesis *g = calloc(1, sizeof(*g));
	EVP_PKEY *issuer_key;
	uint8_t unused[64];

	assert_non_null(g);
	spki_of(operator_key, &spki);
	MUST(pki_key_new(CA_KEY_P256, &issuer_key, &err));
	spki_of(issuer_key, &issuer_spki);
	MUST(pki_issuer_make(&issuer, root_key, buf_span(&root),
	    buf_span(&issuer_spki), span_str("corp.example"), span_str("east"),
	    clock_unix_ms() / 1000, 86400, false, &err));
	g->trust_domain = span_str("corp.example");
	g->root_cert = buf_span(&root);
	g->op = (struct ca_operator){
	    span_str("alice"), buf_span(&spki), CA_ROLE_ADMIN, false, 0};
	g->cluster.name = span_str("east");
	g->cluster.audiences[g->cluster.audiences_n++] = span_str("istio-ca");
	g->node = (struct ca_node){.id = 1,
	    .cluster = span_str("east"),
	    .mesh_key = {1},
	    .mesh_address = span_str("127.0.7.1:7700"),
	    .api_addresses = {span_str("127.0.7.1")},
	    .api_addresses_n = 1,
	    .api_port = 8444,
	    .api_spki = buf_span(&spki),
	    .has_issuer = true};
	log_key(1, g->node.log_key, unused);
	g->issuers[g->issuers_n++] = buf_span(&issuer);
	g->policy = (struct ca_policy){.ttl_default_s = 3600,
	    .ttl_max_s = 3600,
	    .renew_max_s = 3600,
	    .admin_signatures = 1};
	MUST(pki_genesis_sign(&msg, root_key, g, &err));
	add(buf_span(&msg), CA_GENESIS);
	EVP_PKEY_free(issuer_key);
	free(g);
}

static void add_command(const struct ca_admin *c)
{
	const struct ca_view *v;
	FREED struct buf msg = {0};

	MUST(ca_replay_view(log_of, &v, &err));
	MUST(__real_pki_envelope_sign(&msg, operator_key, v->trust_domain,
	    span_of(v->chain, SHA256_LEN), clock_unix_ms() + 60000, c, 1,
	    &err));
	add(buf_span(&msg), CA_ADMIN);
}

/* How a node answers a command. */
static enum { HONEST, KEEPS_IT, SHOWS_ANOTHER, SIGNS_ALONE } node;

static void show_proof(uint64_t index, uint64_t signer)
{
	struct ca_proof p = {0};

	make_head(0, signer, &p.head);
	MUST(ca_proof_make(ca_replay_state(log_of), index, &p, &err));
	write_json(proof, json_proof(&p));
}

/* It is in the log before it is sent: the fake's answers are ready then. */
enum code __wrap_pki_envelope_sign(SIGN_ARGS)
{
	uint64_t last = ca_applied(ca_replay_state(log_of));
	enum code rc = __real_pki_envelope_sign(
	    out, key, trust_domain, chain, expires_ms, commands, n, e);
	json_t *new;

	MUST(rc);
	snprintf(applied, sizeof(applied), "{\"index\":%d,\"outcome\":\"ok\"}",
	    (int)entries + 1);
	routes[PROOF].status = node == KEEPS_IT ? 404 : 200;
	if (node == KEEPS_IT)
		write_json(proof, json_pack("{s:s}", "error", "not-found"));
	if (node == SHOWS_ANOTHER)
		show_proof(last, 1);
	if (node == KEEPS_IT || node == SHOWS_ANOTHER)
		return rc;
	add(buf_span(out), CA_ADMIN);
	show_proof(entries, node == SIGNS_ALONE ? 2 : 1);
	snprintf(
	    after_it, sizeof(after_it), "GET /v1/trust?after=%d&", (int)last);
	MUST(json_trust(ca_replay_state(log_of), last, SIZE_MAX, &new, &err));
	write_json(its_entry, json_pack("{s:o}", "entries", new));
	return rc;
}

static void add_cluster(const char *name)
{
	struct ca_admin *c = calloc(1, sizeof(*c));

	assert_non_null(c);
	c->kind = CA_ADMIN_SET_CLUSTER;
	c->u.set_cluster.name = span_str(name);
	c->u.set_cluster.audiences[0] = span_str("istio-ca");
	c->u.set_cluster.audiences_n = 1;
	add_command(c);
	free(c);
}

/* A witness that votes. */
static void add_voter(uint64_t id)
{
	struct ca_admin *c = calloc(1, sizeof(*c));
	uint8_t unused[64];
	FREED struct buf spki = {0};

	assert_non_null(c);
	spki_of(root_key, &spki);
	c->kind = CA_ADMIN_SET_NODE;
	c->u.set_node = (struct ca_node){.id = id,
	    .cluster = span_str("west"),
	    .mesh_key = {(uint8_t)id},
	    .mesh_address = span_str("127.0.7.2:7700"),
	    .api_addresses = {span_str("127.0.7.2")},
	    .api_addresses_n = 1,
	    .api_port = 8444,
	    .api_spki = buf_span(&spki)};
	log_key(id, c->u.set_node.log_key, unused);
	add_command(c);
	add_member(id, CA_MEMBER_LEARNER);
	add_member(id, CA_MEMBER_VOTER);
	free(c);
}

/* What changes no trust, and revoked two certificates. */
static void add_act(const struct ca_admin *c, EVP_PKEY *key)
{
	uint64_t now = logged_ms();
	FREED struct buf msg = {0}, raw = {0};
	json_t *o = json_object();

	MUST(__real_pki_envelope_sign(&msg, key, span_str("corp.example"),
	    SPAN_EMPTY, now + 60000, c, 1, &err));
	MUST(wire_signed_entry(&raw, CA_ADMIN, now, 1, buf_span(&msg), &err));
	json_set(o, "index", json_u64(++entries));
	json_set(o, "time_ms", json_u64(now));
	json_set(o, "entry", json_base64(buf_span(&raw)));
	json_set(o, "revoked", json_u64(2));
	json_array_append_new(acts, o);
	serve();
}

void before_each(void)
{
	struct buf pem = {0};
	char path[PATH_MAX];

	desk_begin(routes);
	root_key = desk_root(&root);
	MUST(fs_join(path, sizeof(path), desk_top, "operator.key", &err));
	MUST(fs_read(path, 10000, &pem, &err));
	MUST(pki_key_from_pem(buf_span(&pem), &operator_key, &err));
	pki_wipe(&pem);
	entries = 0;
	node = HONEST;
	snprintf(after_it, sizeof(after_it), "no command yet");
	served = json_array();
	acts = json_array();
	MUST(ca_replay_open(&log_of, pki_ca_crypto(), &err));
	add_genesis();
	add_cluster("west");
}

void after_each(void)
{
	ca_replay_close(log_of);
	json_decref(served);
	json_decref(acts);
	EVP_PKEY_free(root_key);
	EVP_PKEY_free(operator_key);
	buf_free(&root);
	desk_end();
}

/* ---- What is shown and signed ---- */

TEST(what_was_signed_is_shown)
{
	desk_expect("cluster list", 0, "west");
	/* the second time nothing is fetched but the newest, and news */
	routes[0].status = 500;
	desk_expect("cluster list", 0, "west");
	routes[0].status = 200;
}

static void chain_now(uint8_t out[SHA256_LEN])
{
	const struct ca_view *v;

	MUST(ca_replay_view(log_of, &v, &err));
	memcpy(out, v->chain, SHA256_LEN);
}

TEST(commands_are_signed_against_it)
{
	uint8_t chain[SHA256_LEN];
	struct ca_envelope *env;

	chain_now(chain);
	desk_expect("cluster remove west", 0, "is removed");
	env = desk_posted();
	assert_true(span_eq(env->chain, span_of(chain, SHA256_LEN)));
}

/* ---- Who did what ---- */

#define CART "spiffe://corp.example/ns/shop/sa/cart"

static struct ca_admin revocation(void)
{
	return (struct ca_admin){.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {.by = CA_REVOKE_IDENTITY,
		.what = span_str(CART),
		.reason = CA_REASON_KEY_COMPROMISE}};
}

TEST(an_audit_lists_everything_in_order)
{
	static const char *const rows[] = {"the root key  operator    alice",
	    "alice         cluster     west",
	    "alice         identity    shop/cart     revoked (keyCompromise): "
	    "2 certificates revoked immediately",
	    "alice         cluster     north",
	    "alice         identity    shop/cart     may request certificates",
	    "alice         join token  south",
	    "created, valid until 2030-03-17T17:46:40Z"};
	struct ca_admin c = revocation();
	const char *at;
	struct said s;

	add_act(&c, operator_key);
	add_cluster("north");
	c.kind = CA_ADMIN_LIFT_BLOCK;
	add_act(&c, operator_key);
	c = (struct ca_admin){.kind = CA_ADMIN_CREATE_JOIN_TOKEN,
	    .u.create_join_token = {
		.cluster = span_str("south"), .expires_ms = 1900000000000}};
	add_act(&c, operator_key);
	s = desk_run("audit");
	at = s.out;
	for (size_t i = 0; i < ROWS(rows); i++)
		if ((at = strstr(at, rows[i])) == NULL)
			fail_msg("not after the others: %s\n%s%s", rows[i],
			    s.out, s.err);
}

TEST(or_only_what_is_new)
{
	desk_expect("audit --since 2h", 0, "west");
	desk_expect("audit --since 30m", 0, "No operator actions in");
}

TEST(of_those_who_were_operators)
{
	struct ca_admin c = revocation();

	add_act(&c, root_key);
	desk_expect("audit", EXIT_FAILED, "not from a registered operator");
}

TEST(members_follow_and_nobody_signed_that)
{
	add_voter(2);
	desk_expect("audit", 0, "-             member    2");
}

/* ---- Offline ---- */

#define VERIFY "trust verify @/trust.json --root @/root.pem"

TEST(a_majority_vouches_for_what_is_kept)
{
	desk_expect("cluster list", 0, "west");
	desk_expect_told(VERIFY, 0,
	    "Signed by 1 of 1 voters at log index 2, "
	    "2030-03-17T17:46:40Z.");
	/* one signature is no majority of two: the last good head stays */
	add_voter(2);
	desk_expect("cluster list", 0, "west");
	desk_expect_told(VERIFY, 0,
	    "at log index 2, 2030-03-17T17:46:40Z; the last trust change is at "
	    "log index 5.");
}

/* As GET /v1/trust answers: the entries of before, and the head of now. */
static void put_answer(const char *before)
{
	FREED struct buf text = {0};

	buf_add(&text, before, strlen(before) - 1);
	buf_printf(&text, ",\"signed\":%s}", mark);
	desk_put("trust.json", buf_span(&text), 0644);
}

TEST(a_head_of_something_else_is_told)
{
	char *before = strdup(answer);

	put_answer(before);
	desk_expect_told(VERIFY, 0, "Signed by 1 of 1 voters");
	add_cluster("north");
	put_answer(before);
	desk_expect_told(
	    VERIFY, EXIT_FAILED, "has a different trust configuration");
	free(before);
}

/* ---- The file `servers` ---- */

static void move_first_node(const char *host)
{
	struct ca_admin *c = calloc(1, sizeof(*c));
	const struct ca_view *v;
	FREED struct buf msg = {0};

	assert_non_null(c);
	MUST(ca_replay_view(log_of, &v, &err));
	c->kind = CA_ADMIN_SET_NODE;
	c->u.set_node = *ca_view_node(v, 1);
	c->u.set_node.api_addresses[0] = span_str(host);
	/* The wrapper logs it, and has the fake serve it as the last entry. */
	MUST(__wrap_pki_envelope_sign(&msg, operator_key, v->trust_domain,
	    span_of(v->chain, SHA256_LEN), clock_unix_ms() + 60000, c, 1,
	    &err));
	free(c);
}

/* After a command that is shown a head with that node's signature alone. */
static void servers_are(uint64_t signer, const char *lines)
{
	FREED struct buf text = {0};
	char path[PATH_MAX];

	sign_head(NUMBER, signer, mark);
	snprintf(
	    none, sizeof(none), "{\"entries\":[],\"signed\":%.20000s}", mark);
	desk_expect("cluster list", 0, "west");
	MUST(fs_join(path, sizeof(path), desk_top, "servers", &err));
	MUST(fs_read(path, 1000, &text, &err));
	assert_true(buf_add_u8(&text, 0));
	assert_string_equal((char *)text.p, lines);
}

TEST(a_new_address_is_added_at_once_and_only_a_majority_removes_the_old)
{
	const uint64_t voter = 1, no_voter = 2;

	desk_put("servers", span_str("127.0.7.1:8444\n"), 0644);
	servers_are(voter, "127.0.7.1:8444\n");
	move_first_node("127.0.7.9");
	servers_are(no_voter, "127.0.7.1:8444\n127.0.7.9:8444\n");
	servers_are(voter, "127.0.7.9:8444\n");
}

/* ---- Before the root key signs ---- */

#define IMPORT                                                                 \
	"root import @/other.pem --ca-key @/other.key --passphrase-file "      \
	"@/phrase"

TEST(a_majority_confirms_what_the_root_key_signs_on)
{
	desk_expect(IMPORT, 0, "1 certificate is trusted");
}

TEST(an_old_head_confirms_nothing)
{
	sign_head(NUMBER - 2, 1, mark);
	desk_expect(IMPORT, EXIT_FAILED, "not freshly signed by a majority");
	sign_head(NUMBER, 2, mark); /* who does not vote */
	desk_expect(IMPORT, EXIT_FAILED, "not freshly signed by a majority");
}

/* It passes the number on, and shows what was before the last change. */
TEST(a_node_that_hides_what_is_new_gets_no_signature)
{
	add_cluster("north");
	(void)json_array_remove(served, 2);
	serve();
	desk_expect(IMPORT, EXIT_FAILED, "hiding recent changes");
}

TEST(without_a_majority_the_root_key_stays_sealed)
{
	struct said s;

	routes[MARK].status = 503;
	s = desk_run(IMPORT);
	assert_int_equal(s.exit, EXIT_FAILED);
	assert_non_null(strstr(s.err, "a majority of the nodes must confirm"));
	assert_null(strstr(s.err, "The root key signs"));
	routes[MARK].status = 403; /* no node is missing */
	s = desk_run(IMPORT);
	routes[MARK].status = 200;
	assert_int_equal(s.exit, EXIT_FAILED);
	assert_null(strstr(s.err, "start them"));
}

/* ---- Nodes that lie ---- */

/* The head of an empty log, signed long ago when the same nodes were trusted:
 * what was revoked since would be in no file. */
TEST(a_snapshot_goes_up_to_where_the_log_goes_now)
{
	static char old[20100];
	static const struct fake_route more[] = {{"GET /v1/log", 200, ""},
	    {"GET /v1/state", 200, mark}, {"GET /v1/head", 200, old}};
	struct fake_route all[ROWS(routes) + ROWS(more)];
	struct ca_signed_head s;

	make_head(0, 1, &s);
	s.head.index = s.head.tree_size = 0;
	sha256_of(s.head.root, SPAN_EMPTY);
	sign_again(&s);
	write_json(old, json_pack("{s:o}", "signed", json_signed_head(&s)));
	memcpy(all, more, sizeof(more));
	memcpy(all + ROWS(more), routes, sizeof(routes));
	desk_serve(all);
	desk_expect("snapshot save @/saved", EXIT_FAILED,
	    "has the log only up to entry 0");
}

/* A text in place of another of the same length. */
static void forge(const char *had, const char *now)
{
	char *at = strstr(answer, had);

	assert_non_null(at);
	memcpy(at, now, strlen(now));
}

TEST(nobody_can_add_or_change)
{
	json_t *last = json_array_get(served, 1);
	const char *entry = json_string_value(json_object_get(last, "entry"));
	char had[41], now[41];

	memcpy(had, entry + strlen(entry) / 2, 40);
	memcpy(now, had, 41);
	had[40] = now[40] = '\0';
	now[20] = now[20] == 'A' ? 'B' : 'A';
	forge(had, now);
	desk_expect(
	    "cluster list", EXIT_FAILED, "without an authorized signature");
}

TEST(another_root_is_not_taken)
{
	struct buf other;

	EVP_PKEY_free(desk_root(&other));
	buf_free(&other);
	desk_expect("cluster list", EXIT_FAILED, "belong to a different root");
}

/* Nor does one node make us believe what the log never had: that a command was
 * applied which it kept to itself. */
TEST(nobody_brings_back_an_older_state)
{
	desk_expect("cluster list", 0, "west");
	assert_int_equal(json_array_remove(served, 1), 0);
	serve();
	desk_expect(
	    "cluster list", EXIT_FAILED, "one of them may be compromised");
}

/* No signature covers the place of the newest entry. */
TEST(a_lie_about_its_place_does_not_last)
{
	uint8_t chain[SHA256_LEN];
	struct ca_envelope *env;

	chain_now(chain);
	forge("\"index\":2", "\"index\":7");
	desk_expect("cluster list", 0, "west");
	desk_expect("cluster remove west", 0, "is removed");
	env = desk_posted();
	assert_true(span_eq(env->chain, span_of(chain, SHA256_LEN)));
}

/* It says that the command was applied. */
TEST(a_node_that_logs_nothing_is_not_believed)
{
	for (node = KEEPS_IT; node <= SIGNS_ALONE; node++)
		desk_expect("cluster remove west", EXIT_UNKNOWN,
		    "but that could not be verified");
	node = HONEST;
	desk_expect("cluster add south", 0, "south");
}

/* A node that removes itself may leave before the voters have signed. */
TEST(another_node_may_have_the_proof)
{
	struct fake_route lacking[ROWS(routes)];
	struct fake *other = fake_start_routes(routes);
	char both[100];

	memcpy(lacking, routes, sizeof(routes));
	lacking[PROOF] = (struct fake_route){
	    "GET /v1/proof", 404, "{\"error\":\"not-found\"}"};
	desk_serve(lacking);
	snprintf(both, sizeof(both), "%s,%s", desk_server(), fake_name(other));
	setenv("QUORATE_SERVER", both, 1);
	desk_expect("cluster remove west", 0, "is removed");
	assert_true(desk_was_posted());
	fake_stop(other);
}

TEST(a_damaged_file_is_said)
{
	desk_expect("cluster list", 0, "west");
	desk_put("trust.json", span_str("[{\"index\":1}]"), 0644);
	desk_expect(
	    "cluster list", EXIT_FAILED, "trust.json is corrupt (delete it");
}
