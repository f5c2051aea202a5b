/* What a node answers about certificates, blocks and its own state, as typed
 * values. */
#include "../test.h"

#include "cli/answers/block_row.h"
#include "cli/answers/cert_row.h"
#include "cli/answers/node_view.h"
#include "cli/answers/pending_join.h"
#include "cli/answers/receipts.h"
#include "cli/answers/status_merge.h"
#include "spoil.h"

#define KEY_ID "0100000000000000000000000000000000000000"
#define ROUNDS 500

static json_t *parsed(const char *text)
{
	json_t *o = json_loads(text, 0, NULL);

	assert_non_null(o);
	return o;
}

TEST(a_certificate_is_valid_only_with_an_expiry_in_the_future)
{
	for (unsigned round = 0; round < ROUNDS; round++) {
		unsigned seed = round;
		json_auto_t *o = json_pack("{s:s, s:i, s:b, s:s}", "not_after",
		    "2999-01-01T00:00:00Z", "index", 4, "shared", false, "uri",
		    "spiffe://example.org/ns/a/sa/b");
		bool ends = spoil(o, "not_after", &seed);
		bool logged = spoil(o, "index", &seed);
		bool shared = spoil(o, "shared", &seed);
		const struct cert_row c = cert_row_of(o);

		assert_true(cert_row_is_valid(&c) == ends);
		assert_true(c.logged == logged);
		assert_true(c.shared.no == shared && !c.shared.yes);
		assert_ptr_equal(c.names, json_object_get(o, "uri"));
	}
}

TEST(a_revoked_certificate_is_not_valid)
{
	json_auto_t *o = parsed("{\"not_after\":\"2999-01-01T00:00:00Z\","
				"\"revoked\":{\"logged\":false}}");
	const struct cert_row c = cert_row_of(o);

	assert_false(cert_row_is_valid(&c));
	assert_true(c.revoked.logged.no);
}

TEST(a_search_is_complete_only_if_the_node_says_so)
{
	json_auto_t *done = parsed("{\"cursor\":null,\"incomplete\":false}");
	json_auto_t *of_1_0 = parsed("{\"certs\":[],\"next\":7}");

	assert_true(cert_page_of(done).has_cursor.no);
	assert_true(cert_page_of(done).filters);
	assert_false(cert_page_of(of_1_0).has_cursor.no);
	assert_false(cert_page_of(of_1_0).filters);
	assert_true(cert_page_of(of_1_0).has_next);
}

TEST(a_block_is_found_by_its_kind_and_its_name)
{
	json_auto_t *o =
	    parsed("{\"blocks\":[{\"kind\":\"namespace\",\"what\":\"pay\","
		   "\"index\":3},"
		   "{\"kind\":\"cluster\",\"what\":\"pay\",\"index\":5}]}");
	struct ca_revoke r = {.by = CA_REVOKE_CLUSTER, .what = span_str("pay")};
	struct block_row row;

	assert_true(block_row_find(o, &r, &row));
	assert_int_equal(row.index, 5);
	r.what = span_str("pa");
	assert_false(block_row_find(o, &r, NULL));
	assert_false(block_row_find(NULL, &r, NULL));
}

TEST(a_shared_issuer_is_ready_or_lost_only_if_the_node_says_so)
{
	static const uint8_t key_id[CA_KEY_ID_LEN] = {1};

	for (unsigned round = 0; round < ROUNDS; round++) {
		unsigned seed = round;
		json_t *row = json_pack("{s:s, s:b, s:[]}", "key_id", KEY_ID,
		    "ready", true, "holders");
		json_auto_t *o = json_pack(
		    "{s:[o], s:b}", "issuers", row, "revoking", false);
		bool ready = spoil(row, "ready", &seed);
		bool holders = spoil(row, "holders", &seed);
		bool revoking = spoil(o, "revoking", &seed);
		const struct node_view v = node_view_of(o);
		const struct issuer_view is = node_view_issuer(&v, key_id);

		assert_true(is.ready.yes == ready);
		assert_true(is.held.no == holders && !is.held.yes);
		assert_true(v.revoking.no == revoking && !v.revoking.yes);
	}
}

TEST(a_crl_knows_whether_its_node_was_removed)
{
	json_auto_t *o =
	    parsed("{\"crls\":[{\"issuer\":\"a\"},{\"issuer\":\"root\"}],"
		   "\"issuers\":[{\"key_id\":\"a\",\"node\":2}],"
		   "\"nodes\":[{\"id\":1},{\"id\":2,\"removed\":true}]}");
	const struct node_view v = node_view_of(o);

	assert_true(node_view_crl(&v, 0).issuer.node_removed);
	assert_false(node_view_crl(&v, 1).issuer.node_removed);
	assert_string_equal(node_view_crl(&v, 1).issuer.key_id, "root");
}

TEST(a_node_that_waits_at_two_servers_is_listed_once)
{
	json_auto_t *rows = json_array();
	json_auto_t *o = parsed("{\"pending\":[{\"mesh_key\":\"ab\"}]}");

	pending_join_merge(rows, o);
	pending_join_merge(rows, o);
	assert_int_equal(json_array_size(rows), 1);
	assert_string_equal(
	    pending_join_of(json_array_get(rows, 0)).mesh_key, "ab");
}

TEST(a_revocation_is_journaled_or_counted_only_if_the_node_says_so)
{
	for (unsigned round = 0; round < ROUNDS; round++) {
		unsigned seed = round;
		json_auto_t *o =
		    json_pack("{s:b, s:i}", "journaled", true, "revoked", 0);
		bool journaled = spoil(o, "journaled", &seed);
		bool counts = spoil(o, "revoked", &seed);

		assert_true(journaled_answer_of(o).journaled.yes == journaled);
		assert_true(journaled_answer_of(o).counts == counts);
	}
}

TEST(a_merged_status_names_the_members_that_gave_no_answer)
{
	json_auto_t *status = parsed(
	    "{\"id\":1,\"alarms\":[],\"advice\":[],\"members\":["
	    "{\"id\":1,\"self\":true,\"reachable\":true},"
	    "{\"id\":2,\"reachable\":true},{\"id\":3,\"reachable\":true},"
	    "{\"id\":4,\"reachable\":false}]}");
	json_auto_t *two = parsed("{\"id\":2,\"cluster\":\"west\","
				  "\"alarms\":[\"the disk is full\"]}");
	json_t *others[] = {NULL, two};
	const json_t *silent;

	status_merge(status, others, ROWS(others));
	silent = json_object_get(status, "not_asked");
	assert_int_equal(json_array_size(silent), 1);
	assert_int_equal(status_id(json_array_get(silent, 0)), 3);
	assert_string_equal(json_string_value(json_array_get(
				json_object_get(status, "alarms"), 0)),
	    "at node 2 (west), the disk is full");
}
