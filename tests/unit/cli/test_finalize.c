/* test_finalize.c -- Commands in a trust domain that is at feature level 6. */
#include "cli/session/session.h"
#include "cli/change/change.h"
#include "desk.h"

#define MEMBER(id, cluster, state, rest)                                       \
	"{\"id\":" #id ",\"cluster\":\"" cluster "\",\"state\":\"" state       \
	"\"," rest "}"
#define UPGRADED "\"reachable\":true,\"version\":\"1.4.0\",\"level_max\":10"
#define OF_1_1 "\"reachable\":true,\"version\":\"1.1.0\",\"level_max\":7"
#define STATUS(members) "{\"id\":1,\"level\":6,\"members\":[" members "]}"
#define STATUS_1_0(members) "{\"id\":1,\"members\":[" members "]}"
#define SILENT(id, cluster) MEMBER(id, cluster, "voter", "\"reachable\":true")
#define EAST MEMBER(1, "east", "voter", UPGRADED)

static struct fake_route routes[] = {
    {"GET /v1/status", 200, NULL},
    {"POST /v1/admin", 200, APPLIED},
    {NULL, 0, NULL},
};

void before_each(void)
{
	routes[0].body = STATUS(
	    EAST "," MEMBER(2, "gone", "removed", "\"reachable\":false"));
	desk_begin(routes);
}

void after_each(void)
{
	desk_end();
}

TEST(finalize_signs_the_level_and_the_release_that_it_needs)
{
	struct said s = desk_run("upgrade finalize");
	const struct ca_envelope *env = desk_posted();

	assert_int_equal(s.exit, EXIT_DONE);
	assert_int_equal(env->commands_n, 1);
	assert_int_equal(env->commands[0].kind, CA_ADMIN_SET_LEVEL);
	assert_int_equal(env->commands[0].u.set_level.level, 10);
	assert_true(span_eq_str(env->commands[0].u.set_level.release, "1.4.0"));
}

TEST(a_member_of_1_1_blocks_level_10_but_not_level_7)
{
	const struct ca_level *to;

	routes[0].body = STATUS(EAST "," MEMBER(2, "west", "voter", OF_1_1));
	desk_serve(routes);
	desk_expect("upgrade finalize", EXIT_FAILED,
	    "node 2 (west) runs an older version");
	assert_false(desk_was_posted());
	desk_serve(routes);
	assert_int_equal(
	    desk_run("upgrade finalize --level 7").exit, EXIT_DONE);
	to = &desk_posted()->commands[0].u.set_level;
	assert_int_equal(to->level, 7);
	assert_true(span_eq_str(to->release, "1.1.0"));
}

TEST(finalize_posts_nothing_for_the_active_level_or_an_unknown_one)
{
	assert_int_equal(
	    desk_run("upgrade finalize --level 6").exit, EXIT_DONE);
	desk_expect("upgrade finalize --level 11", EXIT_USAGE, "from 6 to 10");
	assert_false(desk_was_posted());
}

TEST(finalize_posts_nothing_while_a_member_blocks)
{
	static const struct {
		const char *status, *why;
	} rows[] = {
	    {STATUS(EAST "," MEMBER(2, "west", "learner",
		 "\"reachable\":true,\"version\":\"1.0\",\"level_max\":6")),
		"node 2 (west) runs an older version"},
	    {STATUS(EAST "," MEMBER(2, "west", "joining",
		 "\"reachable\":false,\"version\":null,\"level_max\":null")),
		"node 2 (west) is not reachable"},
	    {STATUS(EAST "," MEMBER(2, "west", "voter", "\"reachable\":true")),
		"node 2 (west) has not reported its version"},
	    {STATUS_1_0(SILENT(1, "east") "," SILENT(2, "west")),
		"node 1 (east) runs an older version; upgrade it, and node 2 "
		"(west) has not reported its version"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		routes[0].body = rows[i].status;
		desk_serve(routes);
		desk_expect("upgrade finalize", EXIT_FAILED, rows[i].why);
		assert_false(desk_was_posted());
	}
}

/* No other command has a field of level 7 yet, so this one stands for them: it
 * is exempt from the gate only where it is alone. */
TEST(a_command_with_a_field_of_level_7_names_finalize_and_is_not_posted)
{
	struct cli_args a = {.form = FORM_TABLE, .out = stdout, .err = stderr};
	struct session *s;

	MUST(change_open(&a, &(struct change_steps){0}, &err));
	MUST(session_open(&s, &a, SESSION_OPERATOR, &err));
	s->change->commands[0].kind = CA_ADMIN_SET_POLICY;
	s->change->commands[1].kind = CA_ADMIN_SET_LEVEL;
	s->change->commands[1].u.set_level.level = 7;
	REFUSED(session_submit(s, s->change->commands, 2, "", NULL, &err),
	    E_CONFLICT,
	    "needs feature level 7, and the trust domain is at level 6; "
	    "upgrade "
	    "every node, then run `quorate upgrade finalize`");
	assert_false(desk_was_posted());
	session_close(s);
	change_close(&a);
}
