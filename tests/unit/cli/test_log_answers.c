/* What a node answers about its log, as typed values. */
#include "../test.h"

#include "cli/answers/audit_page.h"
#include "cli/answers/log_answers.h"
#include "spoil.h"

#define ROOT "ab00000000000000000000000000000000000000000000000000000000000001"

static json_t *head(void)
{
	return json_pack("{s:i, s:i, s:s, s:{s:i}}", "index", 9, "tree_size", 7,
	    "root", ROOT, "signed", "index", 8);
}

static json_t *event(const char *type, bool logged)
{
	return json_pack("{s:s, s:s, s:{s:b, s:i, s:i}}", "type", type,
	    "source", "spiffe://example.org/node/1", "data", "logged", logged,
	    "leaf", 3, "count", 5);
}

TEST(a_past_needs_a_root_and_a_path_of_hashes)
{
	json_auto_t *o = json_pack(
	    "{s:s, s:s, s:[]}", "checkpoint", "note", "root", ROOT, "path");
	struct past_answer past;

	assert_int_equal(past_answer_read(&past, o, NULL), E_OK);
	assert_string_equal(past.checkpoint, "note");
	assert_int_equal(past.root[0], 0xab);
	json_array_append_new(json_object_get(o, "path"), json_true());
	assert_int_equal(past_answer_read(&past, o, NULL), E_INVAL);
	assert_int_equal(past_answer_read(&past, NULL, NULL), E_INVAL);
}

TEST(a_page_of_entries_ends_at_its_last_one)
{
	json_auto_t *o = json_pack("{s:[{s:i, s:i}, {s:i}], s:n}", "entries",
	    "index", 4, "revoked", 2, "index", 6, "signed");
	const struct entries_answer page = entries_answer_read(o);

	assert_int_equal(page.n, 2);
	assert_int_equal(page.last_index, 6);
	assert_null(page.signed_head);
	assert_int_equal(entry_answer_at(page.entries, 0).revoked, 2);
	assert_null(entry_answer_at(page.entries, 2).json);
	assert_int_equal(entries_answer_read(NULL).last_index, 0);
}

TEST(a_merged_record_is_repeated_or_revoked_only_if_the_node_says_so)
{
	json_auto_t *o =
	    json_pack("{s:s, s:b}", "outcome", "repeated", "revoked", true);
	const struct merge_answer said = merge_answer_read(o);
	const struct merge_answer silent = merge_answer_read(NULL);

	assert_true(said.repeated && said.revoked.yes);
	assert_false(
	    silent.repeated || silent.revoked.yes || silent.revoked.no);
}

TEST(only_an_event_of_pruned_records_has_several_leaves)
{
	json_auto_t *o = json_pack("{s:[o, o]}", "logged",
	    event(AUDIT_TYPE_OF "pruned", true), event("pruned", true));
	struct audit_page page;

	assert_int_equal(audit_page_read(&page, o, NULL), E_OK);
	assert_int_equal(page.logged_n, 2);
	assert_string_equal(page.logged[0].type, "pruned");
	assert_int_equal(page.logged[0].leaves, 5);
	assert_int_equal(page.logged[1].leaves, 1);
	audit_page_free(&page);
}

TEST(a_page_beyond_the_limit_is_refused)
{
	json_auto_t *o = json_pack("{s:[]}", "own");
	struct audit_page page;

	for (int i = 0; i < AUDIT_PAGE_EVENTS_MAX; i++)
		json_array_append_new(json_object_get(o, "own"), json_null());
	assert_int_equal(audit_page_read(&page, o, NULL), E_OK);
	audit_page_free(&page);
	json_array_append_new(json_object_get(o, "own"), json_null());
	assert_int_equal(audit_page_read(&page, o, NULL), E_INVAL);
	audit_page_free(&page);
}

TEST(a_damaged_member_of_a_head_is_not_said_and_spoils_no_other)
{
	for (unsigned round = 0; round < 500; round++) {
		unsigned seed = round;
		json_auto_t *o = head();
		bool size = spoil(o, "tree_size", &seed);
		bool root = spoil(o, "root", &seed);
		bool is_signed = spoil(o, "signed", &seed);
		const struct head_answer a = head_answer_read(o);

		assert_true(a.has_size == size && a.has_root == root);
		assert_int_equal(a.head.tree_size, size ? 7 : 0);
		assert_int_equal(a.signed_index, is_signed ? 8 : 0);
		assert_int_equal(a.head.index, 9);
	}
}

TEST(a_damaged_event_does_not_pass_for_a_local_one)
{
	for (unsigned round = 0; round < 500; round++) {
		unsigned seed = round;
		json_t *own = event("started", false);
		json_auto_t *o =
		    json_pack("{s:[o], s:s}", "own", own, "after", "12");
		bool logged =
		    spoil(json_object_get(own, "data"), "logged", &seed);
		bool source = spoil(own, "source", &seed);
		bool after = spoil(o, "after", &seed);
		struct audit_page page;

		assert_int_equal(audit_page_read(&page, o, NULL), E_OK);
		assert_true(
		    page.own[0].logged.no == logged && !page.own[0].logged.yes);
		assert_true(page.own[0].from_node == source);
		assert_true(page.has_after == after);
		audit_page_free(&page);
	}
}
