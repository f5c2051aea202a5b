/* The ConfigMaps of every namespace, before an API server that the test
 * plays. */
#include "objects_cluster.h"

#include <jansson.h>

TEST(every_namespace_gets_both)
{
	want("ROOT\n", "CRL\n");
	listed(LIST_OF(NAMESPACE("east") "," NAMESPACE("shop"), "10"));
	assert_int_equal(fake_asked_n("PATCH"), 4);
	assert_string_equal(fake_body("namespaces/shop/" CRLS),
	    "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"metadata\":"
	    "{\"name\":\"istio-ca-crl\",\"labels\":{\"istio.io/config\":"
	    "\"true\"}},\"data\":{\"ca-crl.pem\":\"CRL\\n\"}}");
	assert_non_null(
	    strstr(fake_body("namespaces/east/" ROOTS), "\"ROOT\\n\""));
	assert_false(objects_are_current(o));
	for (int i = 0; i < 4; i++)
		fake_answer("PATCH", 201, WRITTEN("11"));
	assert_true(objects_are_current(o));
	alarm_says(NULL);
}

TEST(nothing_is_written_before_there_is_something)
{
	const struct span empty[CONTENTS] = {span_str("ROOT\n"), SPAN_EMPTY};

	listed(LIST_OF(NAMESPACE("shop"), "10"));
	assert_int_equal(objects_want(o, empty, &err), E_INVAL);
	later(1000);
	assert_int_equal(fake_asked_n(CRLS), 0);
	assert_false(objects_are_current(o));
}

TEST(a_new_namespace_gets_them)
{
	one_at_11();
	assert_true(fake_tell(NAMESPACES,
	    "{\"type\":\"ADDED\",\"object\":" NAMESPACE("till") "}"));
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH /api/v1/namespaces/till/"), 2);
	assert_int_equal(fake_asked_n("PATCH"), 2);
}

TEST(one_that_is_deleted_is_left_alone)
{
	one_at_11();
	assert_true(fake_tell(NAMESPACES,
	    "{\"type\":\"MODIFIED\",\"object\":{\"metadata\":{\"name\":"
	    "\"shop\",\"deletionTimestamp\":\"2026-12-21T00:00:00Z\"}}}"));
	want("ROOT 2\n", "CRL 2\n");
	assert_int_equal(fake_asked_n("PATCH"), 0);
	assert_true(objects_are_current(o));
	assert_true(fake_tell(NAMESPACES,
	    "{\"type\":\"DELETED\",\"object\":" NAMESPACE("shop") "}"));
	assert_true(objects_are_current(o));
}

TEST(what_changes_is_written_and_nothing_else)
{
	one_at_11();
	want("ROOT\n", "CRL 2\n");
	assert_int_equal(fake_asked_n("PATCH"), 1);
	assert_int_equal(fake_asked_n(CRLS), 1);
	fake_answer(CRLS, 200, WRITTEN("12"));
	want("ROOT\n", "CRL 2\n");
	assert_int_equal(fake_asked_n("PATCH"), 0);
}

#define EVENT(type, version, fields)                                           \
	"{\"type\":\"" type "\",\"object\":{\"metadata\":{\"namespace\":"      \
	"\"shop\",\"resourceVersion\":\"" version "\"," fields "}}}"
#define BY(who)                                                                \
	"\"managedFields\":[{\"manager\":\"quorate\",\"fieldsV1\":{}},"        \
	"{\"manager\":\"" who "\",\"fieldsV1\":{\"f:data\":{\"f:ca-crl.pem\""  \
	":{}}}}]"

TEST(a_terminating_namespace_gets_crls_while_it_has_the_config_map)
{
	one_at_11();
	assert_true(fake_tell(WATCH_CRLS, EVENT("ADDED", "11", BY("quorate"))));
	assert_true(fake_tell(NAMESPACES,
	    CHANGED("{\"metadata\":{\"name\":\"shop\","
		    "\"deletionTimestamp\":\"2026-12-21T00:00:00Z\"}}")));
	want("ROOT\n", "CRL 2\n");
	fake_answer(CRLS, 200, WRITTEN("12"));
	assert_true(
	    fake_tell(WATCH_CRLS, EVENT("DELETED", "13", BY("quorate"))));
	later(1000);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	assert_true(objects_are_current(o));
}

TEST(a_cluster_that_cannot_be_listed_is_behind)
{
	want("ROOT\n", "CRL\n");
	fake_answer(NAMESPACES, 403, "quorate cannot list namespaces");
	assert_int_equal(objects_behind(o), 1);
	objects_rest(o, true);
	assert_int_equal(objects_behind(o), 0);
}

TEST(a_name_that_is_too_long_is_skipped_at_any_size_of_the_list)
{
	char line[200];

	one_at_11();
	for (int i = 0; i < 200; i++) {
		snprintf(line, sizeof(line), CHANGED(NAMESPACE("%0*d")),
		    63 + i % 2, i);
		assert_true(fake_tell(NAMESPACES, line));
	}
	assert_int_equal(objects_behind(o), 2 * 100);
}

TEST(its_own_writes_are_not_taken_for_others)
{
	one_at_11();
	assert_true(fake_tell(WATCH_CRLS, EVENT("ADDED", "11", BY("quorate"))));
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	/* Also if the change is seen before the answer. */
	want("ROOT\n", "CRL 2\n");
	assert_true(
	    fake_tell(WATCH_CRLS, EVENT("MODIFIED", "12", BY("quorate"))));
	fake_answer(CRLS, 200, WRITTEN("12"));
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	assert_true(objects_are_current(o));
}

TEST(what_others_write_is_put_right_ever_more_slowly)
{
	one_at_11();
	assert_true(fake_tell(
	    WATCH_CRLS, EVENT("MODIFIED", "12", BY("pilot-discovery"))));
	assert_false(objects_are_current(o));
	objects_tick(o);
	fake_answer(CRLS, 200, WRITTEN("13"));
	alarm_says(NULL);
	assert_true(fake_tell(
	    WATCH_CRLS, EVENT("MODIFIED", "14", BY("pilot-discovery"))));
	later(500);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	later(2000);
	fake_answer(CRLS, 200, WRITTEN("15"));
	alarm_says("ENABLE_CA_SERVER=false");
	alarm_says("PILOT_ENABLE_CA_CRL=false");
	later(600001);
	alarm_says(NULL);
}

/* Its writes look like ours; but ours then change something. */
TEST(nor_do_two_nodes_fight)
{
	one_at_11();
	for (int i = 0; i < 2; i++) {
		char line[200];

		snprintf(line, sizeof(line), EVENT("MODIFIED", "%d", "\"a\":1"),
		    12 + 2 * i);
		assert_true(fake_tell(WATCH_CRLS, line));
		later(2000);
		fake_answer(CRLS, 200, i == 0 ? WRITTEN("13") : WRITTEN("15"));
	}
	alarm_says("another node");
	assert_true(fake_tell(WATCH_CRLS, EVENT("MODIFIED", "16", "\"a\":1")));
	later(500);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	later(2000);
	assert_int_equal(fake_asked_n("PATCH"), 1);
}

TEST(a_label_more_is_no_fight)
{
	one_at_11();
	for (int i = 0; i < 3; i++) {
		assert_true(
		    fake_tell(WATCH_CRLS, EVENT("MODIFIED", "12", "\"a\":1")));
		later(100);
		fake_answer(CRLS, 200, WRITTEN("12"));
		assert_true(
		    fake_tell(WATCH_CRLS, EVENT("MODIFIED", "13", "\"a\":1")));
		later(100);
		fake_answer(CRLS, 200, WRITTEN("13"));
	}
	alarm_says(NULL);
}

TEST(who_writes_meanwhile_does_not_win)
{
	one_at_11();
	want("ROOT\n", "CRL 2\n");
	assert_true(
	    fake_tell(WATCH_CRLS, EVENT("MODIFIED", "13", BY("kubectl-edit"))));
	fake_answer(CRLS, 200, WRITTEN("12"));
	objects_tick(o);
	assert_int_equal(fake_asked_n(CRLS), 1);
}

TEST(one_that_is_deleted_comes_back)
{
	one_at_11();
	assert_true(
	    fake_tell(WATCH_ROOTS, EVENT("DELETED", "12", BY("kubectl"))));
	objects_tick(o);
	assert_int_equal(fake_asked_n(ROOTS), 1);
}

TEST(a_list_comes_in_parts)
{
	want("ROOT\n", "CRL\n");
	fake_answer(NAMESPACES, 200,
	    "{\"metadata\":{\"continue\":\"abc\"},\"items\":[" NAMESPACE(
		"east") "]}");
	assert_int_equal(fake_asked_n("limit=500&continue=abc"), 1);
	assert_false(objects_are_current(o));
	found(LIST_OF(NAMESPACE("shop"), "10"), NONE, NONE);
	assert_int_equal(fake_asked_n("/namespaces/east/"), 2);
	assert_int_equal(fake_asked_n("/namespaces/shop/"), 2);
}

TEST(changes_that_are_forgotten_are_listed_anew)
{
	one_at_11();
	assert_false(fake_tell(NAMESPACES,
	    "{\"type\":\"ERROR\",\"object\":{\"kind\":\"Status\","
	    "\"code\":410}}"));
	later(1000);
	fake_answer(NAMESPACES, 200, LIST_OF(NAMESPACE("till"), "90"));
	later(1000);
	assert_int_equal(fake_asked_n("/namespaces/till/"), 2);
	assert_int_equal(fake_asked_n("resourceVersion=90"), 1);
	/* shop went meanwhile */
	want("ROOT 2\n", "CRL 2\n");
	assert_int_equal(fake_asked_n("/namespaces/shop/"), 0);
}

TEST(changes_go_on_where_they_ended)
{
	one_at_11();
	assert_true(fake_tell(NAMESPACES,
	    "{\"type\":\"BOOKMARK\",\"object\":{\"metadata\":"
	    "{\"resourceVersion\":\"77\"}}}"));
	fake_answer(NAMESPACES, 200, "");
	objects_tick(o);
	assert_int_equal(fake_asked_n("resourceVersion=77"), 1);
}

TEST(told_to_wait_it_waits)
{
	want("ROOT\n", "CRL\n");
	listed(LIST_OF(NAMESPACE("shop"), "10"));
	fake_answer(CRLS, 429, "too many requests");
	fake_answer(ROOTS, 200, WRITTEN("11"));
	later(1900);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	later(200);
	assert_int_equal(fake_asked_n("PATCH"), 1);
	alarm_says(NULL);
}

TEST(a_retry_after_of_a_day_pauses_writes_for_32_seconds)
{
	want("ROOT\n", "CRL\n");
	listed(LIST_OF(NAMESPACE("shop"), "10"));
	fake_retry_after_s = 86400;
	fake_answer(CRLS, 429, "too many requests");
	fake_answer(ROOTS, 200, WRITTEN("11"));
	later(31900);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	later(200);
	assert_int_equal(fake_asked_n("PATCH"), 1);
}

TEST(a_refusal_is_told_and_tried_again)
{
	want("ROOT\n", "CRL\n");
	listed(LIST_OF(NAMESPACE("shop"), "10"));
	fake_answer(ROOTS, 200, WRITTEN("11"));
	fake_answer(CRLS, 403, "quorate cannot patch resource configmaps");
	alarm_says("namespace shop: quorate cannot patch");
	assert_false(objects_are_current(o));
	later(1000);
	fake_answer(CRLS, 200, WRITTEN("12"));
	alarm_says(NULL);
	assert_true(objects_are_current(o));
}

TEST(a_write_that_admission_has_changed_does_not_count)
{
	one_at_11();
	want("ROOT\n", "CRL 2\n");
	fake_answer(CRLS, 200, STORED("12", ""));
	alarm_says("namespace shop: an admission webhook or policy changes");
	assert_false(objects_are_current(o));
	later(1000);
	fake_answer(CRLS, 200, STORED("13", "CRL 2\\n"));
	alarm_says(NULL);
	assert_true(objects_are_current(o));
}

TEST(an_alarm_ends_with_its_namespace)
{
	one_at_11();
	assert_true(fake_tell(NAMESPACES,
	    "{\"type\":\"ADDED\",\"object\":" NAMESPACE("till") "}"));
	objects_tick(o);
	fake_answer(ROOTS, 403, "till is being terminated");
	fake_answer(CRLS, 403, "till is being terminated");
	alarm_says("being terminated");
	assert_true(fake_tell(NAMESPACES,
	    "{\"type\":\"DELETED\",\"object\":" NAMESPACE("till") "}"));
	objects_tick(o);
	alarm_says(NULL);
}

TEST(so_is_one_to_look)
{
	want("ROOT\n", "CRL\n");
	fake_answer(NAMESPACES, 403, "quorate cannot list namespaces");
	alarm_says("cannot list namespaces");
	assert_int_equal(fake_asked_n(NAMESPACES), 0);
	later(1000);
	assert_int_equal(fake_asked_n(NAMESPACES), 1);
}

TEST(after_a_lost_connection_all_goes_on)
{
	want("ROOT\n", "CRL\n");
	listed(LIST_OF(NAMESPACE("shop"), "10"));
	fake_answer(ROOTS, 200, WRITTEN("11"));
	fake_down();
	alarm_says("gone");
	later(1000);
	assert_string_equal(fake_asked(), "");
	fake_up();
	later(1000);
	assert_int_equal(fake_asked_n("watch=1"), 3);
	assert_int_equal(fake_asked_n("PATCH"), 1);
	assert_int_equal(fake_asked_n(CRLS), 1);
}

TEST(an_api_server_has_more_to_do)
{
	char list[9000] = "{\"metadata\":{\"resourceVersion\":\"10\"},"
			  "\"items\":[";
	size_t len = strlen(list);

	for (int i = 0; i < 50; i++)
		len += (size_t)snprintf(list + len, sizeof(list) - len,
		    "%s" NAMESPACE("n%d"), i > 0 ? "," : "", i);
	snprintf(list + len, sizeof(list) - len, "]}");
	want("ROOT\n", "CRL\n");
	found(list, NONE, NONE);
	assert_int_equal(fake_asked_n("PATCH"), 32);
	for (int i = 0; i < 100; i++) {
		fake_answer("PATCH", 200, WRITTEN("11"));
		assert_true(fake_asked_n("PATCH") <= 32);
	}
	assert_true(objects_are_current(o));
}

/* ---- A mesh that had a CA before us ---- */

#define THEIR_CRLS                                                             \
	"{\"metadata\":{\"name\":\"istio-ca-crl\",\"namespace\":\"shop\","     \
	"\"resourceVersion\":\"9\",\"managedFields\":[{\"manager\":"           \
	"\"pilot-discovery\",\"fieldsV1\":{\"f:data\":{\"f:ca-crl.pem\":{}}}}" \
	"]}}"

TEST(a_mesh_is_left_to_the_ca_that_it_has)
{
	struct span roots;

	want("ROOT\n", "CRL\n");
	found(TWO, LIST_OF(THEIRS("shop", "pilot-discovery") WITH_ROOTS, "10"),
	    LIST_OF(THEIR_CRLS, "10"));
	later(60000);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	assert_true(objects_are_current(o)); /* nobody there waits for us */
	alarm_says("quorate migrate plan");
	assert_true(objects_incumbent(o, &roots));
	assert_true(span_eq_str(roots, "THEIR ROOT\n"));
	objects_moving(o, true);
	objects_take(o);
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH"), 2);
	assert_int_equal(fake_asked_n(ROOTS), 2);
	assert_false(objects_incumbent(o, &roots));
	alarm_says("revocation is not enforced");
	objects_moving(o, false);
	objects_tick(o);
	assert_int_equal(fake_asked_n(CRLS), 2);
	alarm_says(NULL);
}

TEST(what_was_ours_once_stays_ours)
{
	struct span roots;

	want("ROOT\n", "CRL\n");
	found(TWO,
	    LIST_OF(THEIRS("east", "pilot-discovery") WITH_ROOTS
		"," THEIRS("shop", "pilot-discovery") AND_WE WITH_ROOTS,
		"10"),
	    NONE);
	assert_int_equal(fake_asked_n("PATCH"), 4);
	assert_false(objects_incumbent(o, &roots));
}

TEST(a_ca_whose_roots_are_deleted_is_gone)
{
	struct span roots;

	want("ROOT\n", "CRL\n");
	found(TWO, LIST_OF(THEIRS("shop", "pilot-discovery") WITH_ROOTS, "10"),
	    NONE);
	assert_true(fake_tell(
	    WATCH_ROOTS, "{\"type\":\"DELETED\",\"object\":" THEIRS(
			     "shop", "pilot-discovery") WITH_ROOTS "}"));
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH"), 4);
	assert_false(objects_incumbent(o, &roots));
}

/* ---- A namespace that refuses ---- */

#define SHOP_CRLS "namespaces/shop/" CRLS

static void refuse(const char *part, int status, int times)
{
	for (int i = 0; i < times; i++) {
		later(32000);
		fake_answer(part, status, "exceeded quota");
	}
}

/* Only the CRLs of shop are still unanswered. */
static void all_but_one(void)
{
	want("ROOT\n", "CRL\n");
	listed(TWO);
	fake_answer(ROOTS, 200, WRITTEN("11"));
	fake_answer(ROOTS, 200, WRITTEN("11"));
	fake_answer("namespaces/east/" CRLS, 200, WRITTEN("11"));
}

TEST(a_lasting_refusal_holds_up_nothing_and_stays_an_alarm)
{
	all_but_one();
	refuse(SHOP_CRLS, 403, 2);
	assert_false(objects_are_current(o));
	refuse(SHOP_CRLS, 403, 1);
	assert_true(objects_are_current(o));
	assert_int_equal(objects_behind(o), 1);
	want("ROOT\n", "CRL 2\n");
	assert_false(objects_are_current(o));
	fake_answer("namespaces/east/" CRLS, 200, WRITTEN("12"));
	assert_true(objects_are_current(o));
	alarm_says("namespace shop refuses");
	alarm_says("exceeded quota");
	lacking_are(CONTENT_CRLS, "shop refused\n");
	lacking_are(CONTENT_ROOTS, "");
	later(32000);
	fake_answer(SHOP_CRLS, 200, WRITTEN("13"));
	alarm_says(NULL);
	assert_int_equal(objects_behind(o), 0);
	lacking_are(CONTENT_CRLS, "");
}

TEST(a_webhook_that_is_down_is_given_longer)
{
	all_but_one();
	refuse(SHOP_CRLS, 500, 4);
	assert_false(objects_are_current(o));
	refuse(SHOP_CRLS, 500, 1);
	assert_true(objects_are_current(o));
	lacking_are(CONTENT_CRLS, "shop refused\n");
}

TEST(throttling_and_a_bad_token_are_no_namespaces_refusal)
{
	all_but_one();
	refuse(SHOP_CRLS, 429, 6);
	alarm_says("namespace shop: ");
	refuse(SHOP_CRLS, 401, 6);
	assert_false(objects_are_current(o));
	lacking_are(CONTENT_CRLS, "");
}

TEST(if_every_namespace_refuses_the_cluster_is_not_current)
{
	all_but_one();
	refuse(SHOP_CRLS, 403, 3);
	want("ROOT\n", "CRL 2\n");
	refuse("namespaces/east/" CRLS, 403, 3);
	assert_false(objects_are_current(o));
	alarm_says("every namespace refuses");
}

TEST(one_that_accepts_older_crls_still_lacks_the_new_ones)
{
	all_but_one();
	refuse(SHOP_CRLS, 403, 3);
	later(32000);
	want("ROOT\n", "CRL 2\n");
	fake_answer(SHOP_CRLS, 200, WRITTEN("12"));
	lacking_are(CONTENT_CRLS, "shop refused\n");
	fake_answer(SHOP_CRLS, 200, WRITTEN("13"));
	lacking_are(CONTENT_CRLS, "");
}

TEST(slow_refusals_leave_room_for_other_namespaces)
{
	FREED struct buf list = {0};

	buf_add_str(&list, "{\"metadata\":{\"resourceVersion\":\"10\"},"
			   "\"items\":[" NAMESPACE("shop"));
	for (int i = 0; i < 20; i++)
		buf_printf(&list, "," NAMESPACE("tenant%d"), i);
	assert_true(buf_add(&list, "]}", 3));
	want("ROOT\n", "CRL\n");
	found((char *)list.p, NONE, NONE);
	fake_answer("/shop/", 200, WRITTEN("11"));
	fake_answer("/shop/", 200, WRITTEN("11"));
	for (int round = 0; round < 3; round++) {
		for (int i = 0; i < 40; i++)
			fake_answer("/tenant", 403, "denied");
		later(32000);
		assert_in_range(fake_asked_n("/tenant"), 8, 24);
	}
	assert_int_equal(fake_asked_n("/tenant"), 8);
	alarm_says("namespace tenant0 (and 19 more) refuses");
	want("ROOT\n", "CRL 2\n");
	fake_answer(SHOP_CRLS, 200, WRITTEN("12"));
	assert_true(objects_are_current(o));
}

TEST(one_whose_crls_are_overwritten_again_and_again_lacks_them)
{
	one_at_11();
	assert_true(fake_tell(
	    WATCH_CRLS, EVENT("MODIFIED", "12", BY("pilot-discovery"))));
	objects_tick(o);
	fake_answer(CRLS, 200, WRITTEN("13"));
	lacking_are(CONTENT_CRLS, "");
	assert_true(fake_tell(
	    WATCH_CRLS, EVENT("MODIFIED", "14", BY("pilot-discovery"))));
	lacking_are(CONTENT_CRLS, "shop overwritten\n");
}

/* ---- Beside a program that distributes the roots ---- */

#define BUNDLES "istio.io:istiod-ca:root-cert"
#define WITH_OUR_ROOT "]},\"data\":{\"root-cert.pem\":\"ROOT\\n\"}}"

static unsigned judge(void *ctx, struct span roots)
{
	(void)ctx;
	return span_eq_str(roots, "ROOT\n") ? 0 : KUBE_NOT_OURS | KUBE_NO_CRL;
}

TEST(crls_wait_until_no_namespace_has_another_root)
{
	objects_judge(o, judge, NULL);
	want("ROOT\n", "CRL\n");
	found(TWO,
	    LIST_OF(THEIRS("east", "cmd") WITH_ROOTS "," THEIRS("shop", "cmd")
			WITH_OUR_ROOT,
		"10"),
	    NONE);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	lacking_are(CONTENT_CRLS, "* other_ca\n");
	lacking_are(CONTENT_ROOTS, "* other_ca\n");
	assert_true(fake_tell(WATCH_ROOTS,
	    "{\"type\":\"MODIFIED\",\"object\":" THEIRS("east", "cmd")
		WITH_OUR_ROOT "}"));
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH"), 2);
	assert_int_equal(fake_asked_n(CRLS), 2);
	assert_false(objects_are_current(o));
	lacking_are(CONTENT_CRLS, "");
	alarm_says(NULL);
}

#define CRL_FIELD "\"fieldsV1\":{\"f:data\":{\"f:ca-crl.pem\":{}}}"
#define RESTORED(version, managers)                                            \
	"{\"metadata\":{\"namespace\":\"shop\",\"resourceVersion\":\"" version \
	"\",\"annotations\":{\"quorate.io/crl-index\":\"7\"},"                 \
	"\"managedFields\":[{\"manager\":\"kubectl\"," CRL_FIELD "}" managers  \
	"]}}"

TEST(our_crls_that_a_backup_brought_back_do_not_expire)
{
	want("ROOT\n", "CRL\n");
	found(TWO, LIST_OF(THEIRS("shop", "kubectl") WITH_ROOTS, "10"),
	    LIST_OF(RESTORED("9", ""), "10"));
	assert_int_equal(fake_asked_n("PATCH"), 1);
	fake_answer(SHOP_CRLS, 200, WRITTEN("11"));
	/* The content was the same, so both manage it now. */
	assert_true(fake_tell(WATCH_CRLS,
	    CHANGED(
		RESTORED("11", ",{\"manager\":\"quorate\"," CRL_FIELD "}"))));
	want("ROOT\n", "CRL 2\n");
	assert_int_equal(fake_asked_n(SHOP_CRLS), 1);
}

/* Another process finds these roots, and CRLs with the last write's metadata.
 */
static void restart_after_writing_crls(const char *roots)
{
	json_t *map = json_loads(fake_body(SHOP_CRLS), 0, NULL);
	json_t *list = json_pack("{s:{s:s}, s:[o]}", "metadata",
	    "resourceVersion", "11", "items", map);
	json_t *added = json_loads(
	    "{\"namespace\":\"shop\",\"resourceVersion\":\"11\","
	    "\"managedFields\":[{\"manager\":\"quorate\"," CRL_FIELD "}]}",
	    0, NULL);
	char *crls;

	json_object_update_new(json_object_get(map, "metadata"), added);
	crls = json_dumps(list, 0);
	after_each();
	before_each();
	objects_age(o, &(struct kube_age){.crl_index = 8});
	want("ROOT\n", "CRL\n");
	found(TWO, roots, crls);
	free(crls);
	json_decref(list);
}

TEST(a_restore_is_remembered_across_restarts_until_its_roots_are_deleted)
{
	const char *roots = LIST_OF(THEIRS("shop", "kubectl") WITH_ROOTS, "10");

	objects_age(o, &(struct kube_age){.crl_index = 8});
	want("ROOT\n", "CRL\n");
	found(TWO, roots, LIST_OF(RESTORED("9", ""), "10"));
	assert_true(objects_were_restored(o));
	for (int i = 0; i < 2; i++) {
		restart_after_writing_crls(roots);
		assert_true(objects_were_restored(o));
	}
	fake_answer(SHOP_CRLS, 200, WRITTEN("11"));
	assert_true(fake_tell(WATCH_ROOTS,
	    "{\"type\":\"DELETED\",\"object\":" THEIRS("shop", "kubectl")
		WITH_ROOTS "}"));
	objects_tick(o);
	/* Roots that istio-csr writes later are not from a backup. */
	restart_after_writing_crls(
	    LIST_OF(THEIRS("shop", "istio-csr") WITH_ROOTS, "10"));
	assert_false(objects_were_restored(o));
}

static unsigned has_no_flaw(void *ctx, struct span roots)
{
	(void)ctx;
	(void)roots;
	return 0;
}

/* kubectl has made our ConfigMap again, and another process finds these roots
 * in it.  written: the roots that it had before. */
static void restart_with_restored_roots(
    const char *written, const char *roots, bool offline)
{
	json_t *map, *list;
	char *text;

	want(written, "CRL\n");
	listed(TWO);
	map = json_loads(fake_body("shop/" ROOTS), 0, NULL);
	list = json_pack("{s:{s:s}, s:[o]}", "metadata", "resourceVersion",
	    "11", "items", map);
	json_object_update_new(json_object_get(map, "metadata"),
	    json_loads("{\"namespace\":\"shop\",\"resourceVersion\":\"11\","
		       "\"managedFields\":[{\"manager\":\"kubectl\",\"fieldsV1\":"
		       "{\"f:data\":{\"f:root-cert.pem\":{}}}}]}",
		0, NULL));
	json_object_set_new(
	    map, "data", json_pack("{s:s}", "root-cert.pem", roots));
	text = json_dumps(list, 0);
	after_each();
	before_each();
	objects_judge(o, has_no_flaw, NULL);
	objects_age(o, &(struct kube_age){.unconfirmed = offline});
	want("ROOT\n", "CRL\n");
	found(TWO, text, NONE);
	later(1);
	free(text);
	json_decref(list);
}

TEST(our_roots_that_a_backup_brought_back_are_adopted)
{
	restart_with_restored_roots("ROOT\n", "ROOT\n", false);
	assert_int_equal(fake_asked_n("east/" ROOTS), 1);
	alarm_says(NULL);
}

TEST(roots_that_a_backup_brought_back_are_replaced_only_with_a_quorum)
{
	restart_with_restored_roots("NEWER ROOT\n", "NEWER ROOT\n", true);
	assert_int_equal(fake_asked_n("shop/" ROOTS), 0);
	objects_age(o, &(struct kube_age){.unconfirmed = false});
	want("ROOT\n", "CRL\n");
	assert_int_equal(fake_asked_n("shop/" ROOTS), 1);
}

TEST(roots_that_another_ca_wrote_below_our_annotation_are_left_alone)
{
	restart_with_restored_roots("ROOT\n", "THEIR ROOT\n", false);
	assert_int_equal(fake_asked_n(ROOTS), 0);
}

TEST(nothing_is_written_before_istios_bundle_is_listed)
{
	objects_bundles(o, "v1");
	want("ROOT\n", "CRL\n");
	found(TWO, NONE, NONE);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	assert_false(objects_are_current(o));
	fake_answer(BUNDLES, 200, NONE);
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH"), 6);
}

TEST(with_protocols_only_nothing_of_istios_is_read_or_written)
{
	objects_protocols_only(o);
	objects_bundles(o, "v1");
	want("ROOT\n", "CRL\n");
	fake_answer("PATCH", 200, WRITTEN("11"));
	later(60000);
	assert_int_equal(fake_asked_n("istio"), 0);
	assert_int_equal(fake_asked_n(NAMESPACES), 0);
	assert_true(objects_are_current(o));
	alarm_says(NULL);
	lacking_are(CONTENT_CRLS, "* protocols_only\n");
}

TEST(a_write_that_is_lost_is_an_alarm)
{
	listed(LIST_OF(NAMESPACE("shop"), "10"));
	want("ROOT\n", "CRL\n");
	fake_answer(CRLS, 0, "no response in time");
	alarm_says("namespace shop: no response in time");
}
