/* From the nodes' answers to the verdict for east, for each kind of revocation
 * and each state of west, which has the other issuer. */
#include "../test.h"

#include "cli/certs/verdict.h"

#define INDEX 50
#define COUNT(list) (sizeof(list) / sizeof(*(list)))

/* ---- The answers, as nodes send them ---- */

/* What a node has and says about west's issuer. */
struct says {
	const char *listing; /* NULL: the node does not answer */
	bool soon;
	int number;
	bool unlogged; /* that CRL was signed offline */
	bool cut_off;
	const char *sha256; /* NULL: it follows from the number */
};

static json_t *issuer_row(int node, const struct says *s)
{
	json_t *sum = s->sha256 != NULL ? json_string(s->sha256)
					: json_sprintf("sum-%d", s->number);

	return json_pack(
	    "{s:i, s:s, s:s, s:i, s:i, s:o, s:b, s:i, s:{s:s, s:b, s:s}}",
	    "logged_number", s->unlogged ? 7 : s->number, "issuer",
	    node == 1 ? "e1" : "e2", "name", "issuer", "node", node, "number",
	    s->number, "sha256", sum, "logged", !s->unlogged, "unlisted",
	    strcmp(s->listing, "unlisted") == 0, "statement", "listing",
	    s->listing, "soon", s->soon, "why", s->listing);
}

static json_t *answer_of(int id, const struct says *s, bool has_rule)
{
	const struct says easts = {.listing = "complete", .number = 3};
	const char *cluster = id == 1 ? "east" : "west";

	return json_pack("{s:i, s:i, s:s, s:b, s:b, s:b, s:b, s:b, s:n, "
			 "s:[o, o], s:{s:s, s:b, s:[{s:s, s:b, s:n}]}}",
	    "id", id, "applied", INDEX, "cluster", cluster, "quorum",
	    !s->cut_off, "linked", true, "stands_by", false, "busy", false,
	    "merging", false, "not_publishing", "issuers",
	    issuer_row(1, &easts), issuer_row(2, s), "deny_rules", "state",
	    "current", "istiod", true, "policies", "cluster", cluster,
	    "written", has_rule, "why");
}

static json_t *json[2];
static struct node_answer answers[2];
static struct verdict_member members[2];
static struct verdict_facts facts;
static struct crl_verdict crl;

void after_each(void)
{
	for (size_t i = 0; i < 2; i++) {
		node_answer_free(&answers[i]);
		json_decref(json[i]);
		json[i] = NULL;
	}
}

static void hear(
    const struct says *east, const struct says *west, bool has_rule)
{
	after_each();
	members[0] =
	    (struct verdict_member){.id = 1, .cluster = "east", .issues = true};
	members[1] =
	    (struct verdict_member){.id = 2, .cluster = "west", .issues = true};
	facts = (struct verdict_facts){.members = members, .members_n = 2};
	json[0] = answer_of(1, east, has_rule);
	json[1] = west->listing == NULL ? NULL : answer_of(2, west, has_rule);
}

/* An answer that is malformed counts as none. */
static void judge(void)
{
	for (size_t i = 0; i < 2; i++) {
		node_answer_free(&answers[i]);
		members[i].answer =
		    node_answer_read(&answers[i], json[i],
			(struct answer_hints){.index = INDEX}, &err) == E_OK
			? &answers[i]
			: NULL;
	}
	verdict_of_cluster(&facts, "east", &crl);
}

/* ---- The table ---- */

static const struct kind {
	const char *name;
	enum ca_revoke_by by, and; /* the second command; or 0 */
	const char *what;
	bool by_crl, by_rule;
} kinds[] = {
    {"a serial", CA_REVOKE_SERIAL, 0, "", true, false},
    {"a workload", CA_REVOKE_IDENTITY, 0, "spiffe://td/ns/a/sa/b", true, true},
    {"a pod", CA_REVOKE_POD, 0, "uid", true, false},
    {"a machine", CA_REVOKE_MACHINE, 0, "east/m1", true, false},
    {"a selection", CA_REVOKE_MANY, 0, "", true, false},
    {"a namespace with --block", CA_REVOKE_MANY, CA_REVOKE_NAMESPACE, "pay",
	true, true},
    {"a cluster with --block", CA_REVOKE_MANY, CA_REVOKE_CLUSTER, "west", true,
	false},
    {"a namespace with --block-only", CA_REVOKE_NAMESPACE, 0, "pay", false,
	true},
    {"a cluster with --block-only", CA_REVOKE_CLUSTER, 0, "west", false, false},
};

/* The listing, the CRL's number, and any other fields. */
#define SAYS(word, ...)                                                        \
	{                                                                      \
		.listing = (word), .number = __VA_ARGS__                       \
	}
#define OFFLINE .unlogged = true, .cut_off = true

static const struct state {
	const char *name;
	struct says east, west;
	bool removed; /* west is */
	enum crl_state is;
	bool settled;
} states[] = {
    {"has listed all", SAYS("partial", 7), SAYS("complete", 7), false,
	CRL_PUBLISHED, true},
    {"has a CRL that east lacks", SAYS("partial", 6), SAYS("complete", 7),
	false, CRL_PENDING, false},
    {"answered before east got its next CRL", SAYS("partial", 8),
	SAYS("complete", 7), false, CRL_PUBLISHED, true},
    {"is signing", SAYS("unlisted", 6), SAYS("unlisted", 6, .soon = true),
	false, CRL_PENDING, false},
    {"cannot sign", SAYS("unlisted", 6), SAYS("unlisted", 6), false,
	CRL_MISSING, false},
    {"is merging", SAYS("complete", 7), SAYS("partial", 7, .soon = true), false,
	CRL_PARTIAL, false},
    {"is offline, and its CRL was carried", SAYS("partial", 9),
	SAYS("complete", 9, OFFLINE), false, CRL_PUBLISHED, true},
    {"is offline, and its CRL was not carried", SAYS("partial", 7),
	SAYS("complete", 9, OFFLINE), false, CRL_MISSING, false},
    {"has used a number again", SAYS("partial", 9),
	SAYS("complete", 9, OFFLINE, .sha256 = "other"), false, CRL_MISSING,
	false},
    {"has a lower number after a rollback", SAYS("partial", 12),
	SAYS("complete", 9, OFFLINE), false, CRL_MISSING, false},
    {"has forgotten a certificate", SAYS("unlisted", 7), SAYS("complete", 7),
	false, CRL_MISSING, false},
    {"has a serial that east never saw", SAYS("unaware", 9),
	SAYS("complete", 9, OFFLINE), false, CRL_PUBLISHED, true},
    {"lacks the revocation", SAYS("partial", 7),
	SAYS("unaware", 7, .cut_off = true), false, CRL_PARTIAL, false},
    {"and east both lack it", SAYS("unaware", 7), SAYS("unaware", 7), false,
	CRL_MISSING, false},
    {"is of a later release", SAYS("partial", 7), SAYS("unheard-of", 7), false,
	CRL_PARTIAL, false},
    {"is down, and may have a journal", SAYS("partial", 7), {0}, false,
	CRL_PARTIAL, false},
    {"is down, and has a revoked certificate", SAYS("unlisted", 7), {0}, false,
	CRL_MISSING, false},
    {"is out of reach, and has answered in the log", SAYS("complete", 8), {0},
	false, CRL_PUBLISHED, true},
    {"was removed with a journal", SAYS("partial", 7), {0}, true, CRL_PARTIAL,
	true},
    {"was removed without one", SAYS("complete", 7), {0}, true, CRL_PUBLISHED,
	true},
};

static void check_row(
    const struct kind *k, const struct state *s, bool has_rule)
{
	static struct ca_admin commands[2];
	struct deny_verdict clusters[VERDICT_CLUSTERS_MAX];

	commands[0].kind = commands[1].kind = CA_ADMIN_REVOKE;
	commands[0].u.revoke = (struct ca_revoke){
	    .by = k->by, .what = span_str(k->and != 0 ? "" : k->what)};
	commands[1].u.revoke =
	    (struct ca_revoke){.by = k->and, .what = span_str(k->what)};
	hear(&s->east, &s->west, has_rule);
	facts.members_n -= s->removed;
	facts.means =
	    verdict_means_of(commands, k->and != 0 ? 2 : 1, span_str("td"));
	judge();
	assert_int_equal(verdict_of_rule(&facts, clusters), facts.members_n);
	if (crl.state != s->is || crl.settled != s->settled ||
	    (crl.why[0] == '\0') != (s->is == CRL_PUBLISHED) ||
	    verdict_refuses(&facts, &crl, &clusters[0]) !=
		((k->by_crl && s->is == CRL_PUBLISHED) ||
		    (k->by_rule && has_rule)))
		fail_msg("%s while west %s: %s (%s)", k->name, s->name,
		    verdict_crl_word(crl.state), crl.why);
}

TEST(each_kind_of_revocation_with_each_state_of_the_issuers_node)
{
	for (size_t k = 0; k < COUNT(kinds); k++)
		for (size_t s = 0; s < COUNT(states); s++) {
			check_row(&kinds[k], &states[s], false);
			check_row(&kinds[k], &states[s], true);
		}
}

TEST(a_remote_gets_no_rule_from_a_primary_that_has_them_off)
{
	const struct node_answer east = {.cluster = "east"},
				 west = {.cluster = "west", .remote = true};
	const struct verdict_member both[] = {
	    {.id = 1, .cluster = "east", .issues = true, .answer = &east},
	    {.id = 2, .cluster = "west", .issues = true, .answer = &west}};
	struct deny_verdict rows[VERDICT_CLUSTERS_MAX];

	assert_int_equal(
	    verdict_of_rule(
		&(struct verdict_facts){.members = both, .members_n = 2}, rows),
	    2);
	assert_int_equal(rows[1].state, DENY_PRIMARY);
	assert_non_null(strstr(rows[1].why, "deny rules are off"));
}

TEST(a_command_that_revokes_nothing_has_no_means)
{
	static const struct ca_admin lift = {
	    .kind = CA_ADMIN_LIFT_BLOCK, .u.revoke.by = CA_REVOKE_POD};

	assert_false(verdict_means_of(&lift, 1, span_str("td")).by_crl);
}

/* ---- The cluster's own node ---- */

static const struct says listed = SAYS("complete", 7), nothing = {0};

TEST(a_node_that_has_not_written_its_crls_refuses_nothing_yet)
{
	hear(&listed, &listed, false);
	json_object_set_new(json[0], "busy", json_true());
	judge();
	assert_true(crl.state == CRL_PENDING && !crl.settled);
	json_object_set_new(json[0], "quorum", json_false());
	judge();
	assert_true(crl.state == CRL_MISSING && !crl.settled);
}

TEST(a_namespace_that_refuses_the_crls_is_named_and_not_waited_for)
{
	hear(&listed, &listed, false);
	json_object_set_new(json[0], "not_publishing", json_string("shop"));
	judge();
	assert_true(crl.state == CRL_MISSING && crl.settled);
	assert_string_equal(crl.why, "shop");
}

TEST(a_node_that_stands_by_does_not_speak_for_its_cluster)
{
	hear(&listed, &listed, false);
	json_object_set_new(json[0], "stands_by", json_true());
	judge();
	assert_int_equal(crl.state, CRL_UNKNOWN);
}

TEST(for_one_certificate_only_its_issuers_known_revocations_count)
{
	hear(&(struct says)SAYS("partial", 7), &nothing, false);
	facts.only_issuer = "e2";
	judge();
	assert_int_equal(crl.state, CRL_PUBLISHED);
	hear(&(struct says)SAYS("unlisted", 7), &nothing, false);
	facts.only_issuer = "e2";
	judge();
	assert_int_equal(crl.state, CRL_MISSING);
	facts.only_issuer = "e1";
	judge();
	assert_int_equal(crl.state, CRL_PUBLISHED);
}

/* ---- A shared issuer ---- */

static json_t *wests_row(size_t node)
{
	return json_array_get(json_object_get(json[node], "issuers"), 1);
}

static void judge_shared(const struct says *east, const struct says *west)
{
	hear(east, west, false);
	for (size_t i = 0; i < 2; i++)
		json_object_set_new(wests_row(i), "node", json_null());
	judge();
}

TEST(for_a_shared_issuer_the_quorum_knows_more_than_a_holder_that_is_cut_off)
{
	const struct says own = SAYS("complete", 12, OFFLINE);

	judge_shared(&own, &(struct says)SAYS("complete", 10));
	assert_int_equal(crl.state, CRL_MISSING);
	judge_shared(&own, &listed); /* which its own CRL continues */
	assert_int_equal(crl.state, CRL_PUBLISHED);
	judge_shared(&own, &(struct says)SAYS("complete", 13, OFFLINE));
	assert_int_equal(crl.state, CRL_PUBLISHED);
}

/* ---- Nodes of release 1.2 ---- */

static void make_1_2(size_t node, bool open)
{
	json_object_del(wests_row(node), "statement");
	json_object_set_new(wests_row(node), "pending", json_false());
	json_object_set_new(wests_row(node), "open", json_boolean(open));
}

TEST(the_statement_of_an_older_node_is_inferred)
{
	hear(&(struct says)SAYS("partial", 7), &listed, false);
	make_1_2(1, false);
	judge();
	assert_int_equal(crl.state, CRL_PUBLISHED);
	json_object_set_new(json[1], "merging", json_true());
	judge();
	assert_true(crl.state == CRL_PARTIAL && crl.awaits_statement);
	json_object_set_new(wests_row(1), "unlisted", json_integer(1));
	judge();
	assert_int_equal(crl.state, CRL_MISSING);
	json_object_set_new(json[1], "applied", json_integer(INDEX - 1));
	judge();
	assert_true(crl.state == CRL_PARTIAL && !crl.awaits_statement);
	hear(&listed, &nothing, false);
	make_1_2(0, true);
	judge();
	assert_int_equal(crl.state, CRL_PARTIAL);
}

/* ---- Malformed answers ---- */

/* Removes a field of some object in o, or gives it another type. */
static void spoil(json_t *o, unsigned *seed)
{
	size_t n = json_is_array(o) ? json_array_size(o) : json_object_size(o);
	size_t at = (size_t)rand_r(seed) % n;
	void *field = json_object_iter(o);
	json_t *value;

	if (json_is_array(o)) {
		spoil(json_array_get(o, at), seed);
		return;
	}
	while (at-- > 0)
		field = json_object_iter_next(o, field);
	value = json_object_iter_value(field);
	if ((json_is_array(value) || json_is_object(value)) &&
	    rand_r(seed) % 8 != 0)
		spoil(value, seed);
	else if (rand_r(seed) % 2 == 0)
		json_object_del(o, json_object_iter_key(field));
	else
		json_object_iter_set_new(o, field, json_real(0));
}

TEST(a_missing_or_mistyped_field_of_its_own_answer_never_clears_a_cluster)
{
	for (unsigned seed = 0; seed < 5000; seed++) {
		const struct state *s = &states[seed % COUNT(states)];
		unsigned state_of_rand = seed;

		hear(&s->east, &s->west, false);
		facts.members_n -= s->removed;
		spoil(json[0], &state_of_rand);
		judge();
		if (crl.state != s->is && crl.state != CRL_UNKNOWN)
			fail_msg(
			    "seed %u: %s", seed, verdict_crl_word(crl.state));
	}
}
