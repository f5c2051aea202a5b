/* test_log_coverage.c -- Implausible late records, and pruned statements.
 */
#include "cli/log/log_coverage.h"
#include "desk.h"

#define HOUR_MS 3600000ULL
#define STATED_MS (500000 * HOUR_MS)

static const char *doubt(uint64_t claimed_ms, uint64_t until_ms)
{
	const struct late_times t = {.claimed_ms = claimed_ms,
	    .logged_ms = STATED_MS + 10 * HOUR_MS,
	    .from_ms = STATED_MS,
	    .until_ms = until_ms};
	const char *why = coverage_doubt(&t);

	return why != NULL ? why : "plausible";
}

TEST(a_time_in_the_open_interval_is_plausible)
{
	uint64_t until_ms = STATED_MS + HOUR_MS;

	assert_string_equal(doubt(STATED_MS - 60000, until_ms), "plausible");
	assert_string_equal(doubt(until_ms + 60000, until_ms), "plausible");
	assert_string_equal(doubt(until_ms + HOUR_MS, 0), "plausible");
}

TEST(a_time_outside_it_is_flagged)
{
	uint64_t until_ms = STATED_MS + HOUR_MS;

	assert_string_equal(
	    doubt(STATED_MS - 60001, until_ms), "before_statement");
	assert_string_equal(doubt(until_ms + 60001, until_ms), "after_window");
	assert_string_equal(
	    doubt(STATED_MS + 11 * HOUR_MS, STATED_MS + 72 * HOUR_MS),
	    "future");
}

TEST(a_pruned_statement_claims_no_completeness)
{
	struct ca_node node = {.id = 1, .cluster = span_str("east")};
	struct ca_issuer issuer = {.node = 1};
	struct ca_view v = {.policy.offline_window_s = 3600,
	    .nodes = &node,
	    .nodes_n = 1,
	    .issuers = &issuer,
	    .issuers_n = 1};
	struct coverage *c = coverage_new();
	struct coverage_result result;
	json_t *o, *row;

	coverage_skip(c);
	assert_int_equal(
	    coverage_conclude(&result, c, &v, STATED_MS, NULL), E_OK);
	o = coverage_json(&result);
	row = json_array_get(json_object_get(o, "nodes"), 0);
	assert_true(json_is_null(json_object_get(row, "complete_until")));
	assert_true(json_is_string(json_object_get(row, "may_issue_until")));
	json_decref(o);
	coverage_result_free(&result);
	coverage_free(c);
}
