/* The ConfigMaps that a node writes while it has no quorum. */
#include <jansson.h>

#include "objects_cluster.h"

#define SIGNED_AT(ns, index, version)                                          \
	"{\"metadata\":{\"namespace\":\"" ns                                   \
	"\",\"resourceVersion\":\"" version                                    \
	"\",\"annotations\":{\"quorate.io/crl-index\":\"" index                \
	"\"},\"managedFields\":[{\"manager\":\"quorate\"}]}}"

static void want_at(const char *crls, uint64_t crl_index, bool unconfirmed)
{
	objects_age(o, &(struct kube_age){
			   .crl_index = crl_index, .unconfirmed = unconfirmed});
	want("ROOT\n", crls);
}

TEST(an_offline_node_replaces_only_what_is_older)
{
	want_at("CRL\n", 20, true);
	found(LIST_OF(NAMESPACE("newer") "," NAMESPACE("older") "," NAMESPACE(
			  "unknown") "," NAMESPACE("empty"),
		  "10"),
	    LIST_OF(OURS("newer") "," OURS("older") "," OURS("unknown"), "10"),
	    LIST_OF(SIGNED_AT("newer", "21", "5") "," SIGNED_AT(
			"older", "19", "5") "," OURS("unknown"),
		"10"));
	assert_int_equal(fake_asked_n("/empty/"), 2);
	assert_non_null(strstr(
	    fake_body("/older/" CRLS), "\"quorate.io/crl-index\":\"20\""));
	assert_int_equal(fake_asked_n("PATCH"), 3);
	assert_false(objects_have_crls(o));
	for (int i = 0; i < 3; i++)
		fake_answer("PATCH", 200, WRITTEN("11"));
	assert_true(objects_have_crls(o));
	lacking_are(CONTENT_CRLS, "newer other_node\nunknown other_node\n");
	assert_int_equal(objects_behind(o), 0);
	assert_false(objects_are_current(o));
	want_at("CRL\n", 20, false);
	assert_int_equal(fake_asked_n("PATCH"), 5);
}

TEST(an_offline_node_yields_to_another_node_but_restores_what_is_deleted)
{
	one_at_11();
	want_at("CRL\n", 20, true);
	assert_true(
	    fake_tell(WATCH_CRLS, CHANGED(SIGNED_AT("shop", "21", "12"))));
	later(60000);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	alarm_says(NULL);
	assert_true(
	    fake_tell(WATCH_CRLS, "{\"type\":\"DELETED\",\"object\":" SIGNED_AT(
				      "shop", "21", "13") "}"));
	objects_tick(o);
	assert_int_equal(fake_asked_n("/shop/" CRLS), 1);
}

TEST(an_offline_node_repeats_a_write_that_admission_has_changed)
{
	one_at_11();
	want_at("CRL 2\n", 20, true);
	fake_answer(CRLS, 200, STORED("12", ""));
	assert_true(
	    fake_tell(WATCH_CRLS, CHANGED(SIGNED_AT("shop", "20", "12"))));
	later(1000);
	assert_false(objects_have_crls(o));
	assert_int_equal(fake_asked_n("/shop/" CRLS), 1);
}

/* The previous process has written those CRLs at the same log index. */
static void restart_offline_after(const char *crls)
{
	json_t *map, *list;
	char *text;

	want_at(crls, 20, false);
	found(LIST_OF(NAMESPACE("shop"), "10"), LIST_OF(OURS("shop"), "10"),
	    LIST_OF("", "10"));
	map = json_loads(fake_body("/shop/" CRLS), 0, NULL);
	json_object_update_new(json_object_get(map, "metadata"),
	    json_pack("{s:s, s:s, s:[{s:s}]}", "namespace", "shop",
		"resourceVersion", "5", "managedFields", "manager", "quorate"));
	list = json_pack("{s:{s:s}, s:[o]}", "metadata", "resourceVersion",
	    "10", "items", map);
	text = json_dumps(list, 0);
	after_each();
	before_each();
	want_at("CRL\n", 20, true);
	found(LIST_OF(NAMESPACE("shop"), "10"), LIST_OF(OURS("shop"), "10"),
	    text);
	free(text);
	json_decref(list);
}

/* Admission may have emptied them when the previous process wrote them. */
TEST(a_node_that_starts_offline_writes_its_own_crls_again)
{
	restart_offline_after("CRL\n");
	assert_int_equal(fake_asked_n("/shop/" CRLS), 1);
	assert_false(objects_have_crls(o));
	fake_answer(CRLS, 200, STORED("11", ""));
	assert_false(objects_have_crls(o));
}

/* A step of a root rotation changes the CRLs, but not their log index. */
TEST(a_node_that_starts_offline_leaves_other_crls_of_its_own_age)
{
	restart_offline_after("CRL\nCRL OF THE NEXT ROOT\n");
	assert_int_equal(fake_asked_n("/shop/" CRLS), 0);
}
