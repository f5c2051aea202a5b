/* A node's status as typed values. */
#include "../test.h"

#include "cli/answers/node_status.h"
#include "spoil.h"

#define WHOLE                                                                  \
	"{\"id\": 1, \"leader\": 2, \"quorum\": true, \"cluster\": \"east\","  \
	" \"issuing_why\": \"\", \"suspended_published\": true,"               \
	" \"lacks\": [], \"offline\": {\"since\": null, \"window_s\": 60},"    \
	" \"members\": [{\"id\": 2, \"cluster\": \"west\","                    \
	"  \"state\": \"voter\", \"reachable\": true, \"shunned\": false}],"   \
	" \"crls\": [{\"key_id\": \"ab\", \"number\": 7, \"due\": false}],"    \
	" \"suspended\": [{\"node\": 2, \"index\": null,"                      \
	"  \"issuers\": [\"ab\"]}]}"

static struct node_status *st;

static enum code take(json_t *o)
{
	enum code rc;

	assert_non_null(o);
	node_status_free(st);
	rc = node_status_read(&st, o, NULL);
	json_decref(o);
	return rc;
}

static bool is_unknown(struct yes_no v)
{
	return !v.yes && !v.no;
}

void after_each(void)
{
	node_status_free(st);
	st = NULL;
}

TEST(what_a_node_says_is_read)
{
	assert_int_equal(take(json_loads(WHOLE, 0, NULL)), E_OK);
	assert_true(st->quorum.yes && st->issuing.yes && st->offline.no);
	assert_true(st->lacks_key_types.no);
	assert_int_equal(st->leader, 2);
	assert_int_equal(st->window_s, 60);
	assert_int_equal(node_status_member(st, 2)->state, MEMBER_VOTER);
	assert_true(node_status_member(st, 2)->shunned.no);
	assert_int_equal(node_status_crl(st, "ab")->number, 7);
	assert_true(node_status_suspension_of(st, "ab")->logged.no);
	assert_null(node_status_suspension_of(st, "cd"));
}

TEST(an_empty_status_says_neither_yes_nor_no)
{
	assert_int_equal(take(json_object()), E_OK);
	assert_true(is_unknown(st->quorum) && is_unknown(st->issuing));
	assert_true(is_unknown(st->offline) && is_unknown(st->has_backup));
	assert_true(is_unknown(st->lacks_key_types));
	assert_string_equal(st->cluster, "");
}

TEST(a_node_without_state_knows_levels_and_one_of_1_0_does_not)
{
	assert_int_equal(take(json_pack("{s:i}", "level", 0)), E_OK);
	assert_true(st->knows_levels);
	assert_int_equal(take(json_object()), E_OK);
	assert_false(st->knows_levels);
}

TEST(a_member_without_a_word_on_restoring_is_told_from_one_that_is_off)
{
	assert_int_equal(
	    take(json_pack("{s:[{s:s}, {s:n}]}", "members", "restorable",
		restorable_word(RESTORABLE_OFF), "restorable")),
	    E_OK);
	assert_true(st->members[0].has_restorable);
	assert_false(st->members[1].has_restorable);
	assert_true(is_unknown(st->members[1].restored));
}

TEST(nothing_is_said_of_a_member_that_is_not_listed)
{
	assert_int_equal(take(json_loads(WHOLE, 0, NULL)), E_OK);
	assert_true(is_unknown(node_status_member(st, 3)->reachable));
	assert_true(is_unknown(node_status_member(NULL, 2)->reachable));
	assert_int_equal(node_status_member(st, 3)->state, MEMBER_NOT_SAID);
}

TEST(a_list_beyond_the_limit_is_refused)
{
	json_t *rows = json_array();

	for (int i = 0; i < STATUS_ROWS_MAX; i++)
		json_array_append_new(rows, json_object());
	assert_int_equal(take(json_pack("{s:O}", "crls", rows)), E_OK);
	assert_int_equal(st->crls_n, STATUS_ROWS_MAX);
	json_array_append_new(rows, json_object());
	assert_int_equal(take(json_pack("{s:o}", "crls", rows)), E_INVAL);
	assert_null(st);
}

TEST(a_missing_or_mistyped_member_is_unknown_and_spoils_no_other)
{
	for (unsigned round = 0; round < 500; round++) {
		unsigned seed = round;
		json_t *o = json_loads(WHOLE, 0, NULL);
		json_t *row = json_array_get(json_object_get(o, "members"), 0);
		bool quorum = spoil(o, "quorum", &seed);
		bool issuing = spoil(o, "issuing_why", &seed);
		bool lacks = spoil(o, "lacks", &seed);
		bool reachable = spoil(row, "reachable", &seed);
		bool shunned = spoil(row, "shunned", &seed);
		const struct member_status *m;

		assert_int_equal(take(o), E_OK);
		m = node_status_member(st, 2);
		assert_true(st->quorum.yes == quorum && !st->quorum.no);
		assert_true(st->issuing.yes == issuing && !st->issuing.no);
		assert_true(st->lacks_key_types.no == lacks &&
			    !st->lacks_key_types.yes);
		assert_true(m->reachable.yes == reachable && !m->reachable.no);
		assert_true(m->shunned.no == shunned && !m->shunned.yes);
	}
}
