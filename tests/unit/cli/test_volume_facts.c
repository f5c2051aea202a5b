/* What a stopped node's volume says, as typed values. */
#include "../test.h"

#include "cli/answers/volume_facts.h"
#include "spoil.h"

#define KEY "0200000000000000000000000000000000000000"
#define ROOT "ab00000000000000000000000000000000000000000000000000000000000001"

static const uint8_t key[CA_KEY_ID_LEN] = {2}, other[CA_KEY_ID_LEN] = {3};

TEST(a_certified_row_is_named_by_an_issuer_and_a_bounded_descent)
{
	json_auto_t *o = json_pack("{s:i}", "certificates", 4);
	struct certified_row row;
	char name[2 * sizeof(row.key_ids) + 3] = "";

	assert_true(certified_row_read(&row, KEY KEY, o));
	assert_int_equal(row.len, 2 * CA_KEY_ID_LEN);
	assert_int_equal(row.certificates, 4);
	assert_false(certified_row_read(&row, "02", o));
	assert_false(certified_row_read(&row, KEY "zz", o));
	memset(name, '0', sizeof(name) - 3);
	assert_true(certified_row_read(&row, name, o));
	memset(name, '0', sizeof(name) - 1);
	assert_false(certified_row_read(&row, name, o));
}

TEST(a_fork_names_the_nodes_that_signed_both_logs)
{
	json_auto_t *o = json_pack(
	    "{s:i, s:[i, s]}", "differ_at", 12, "signed_both", 3, "4");
	const struct fork_facts f = fork_facts_read(o);

	assert_int_equal(f.differ_at, 12);
	assert_int_equal(f.signed_both_n, 2);
	assert_int_equal(volume_node_at(f.signed_both, 0), 3);
	assert_int_equal(volume_node_at(f.signed_both, 1), 0);
	assert_string_equal(f.kept, "");
}

TEST(a_damaged_fact_of_a_log_is_not_said_and_spoils_no_other)
{
	for (unsigned round = 0; round < 500; round++) {
		unsigned seed = round;
		json_auto_t *o =
		    json_pack("{s:i, s:b, s:[i, s], s:{s:[{}]}, s:s}", "node",
			5, "suspended", false, "holds", 1, KEY, "copies", KEY,
			"kind", "restore");
		bool suspended = spoil(o, "suspended", &seed);
		bool holds = spoil(o, "holds", &seed);
		bool copies = spoil(o, "copies", &seed);
		bool kind = spoil(o, "kind", &seed);
		const struct log_facts f = log_facts_read(o);

		assert_true(f.suspended.no == suspended && !f.suspended.yes);
		assert_true(log_facts_holds(&f, key) == holds);
		assert_true((log_facts_copies(&f, key) != NULL) == copies);
		assert_false(log_facts_holds(&f, other));
		assert_null(log_facts_copies(&f, other));
		assert_true(f.asks_restore == kind);
		assert_int_equal(f.node, 5);
	}
}

TEST(a_damaged_fact_of_a_removed_node_is_not_said_and_spoils_no_other)
{
	for (unsigned round = 0; round < 500; round++) {
		unsigned seed = round;
		json_auto_t *o = json_pack("{s:i, s:b, s:s, s:[i]}", "node", 5,
		    "runs", false, "root", ROOT, "has_removed", 1);
		bool runs = spoil(o, "runs", &seed);
		bool root = spoil(o, "root", &seed);
		bool has_removed = spoil(o, "has_removed", &seed);
		const struct removed_facts f = removed_facts_read(o);

		assert_true(f.runs.no == runs && !f.runs.yes);
		assert_true(f.has_root == root);
		assert_int_equal(f.has_removed_n, has_removed);
		assert_int_equal(f.node, 5);
	}
}
