/* Which namespaces get the ConfigMaps. */
#include "objects_cluster.h"

#define LABELED(name, labels)                                                  \
	"{\"metadata\":{\"name\":\"" name "\",\"labels\":{" labels "}}}"
#define ON "\"mesh\":\"on\""

static void with_rules(void)
{
	static char on[] = "mesh=on", team[] = "team", old[] = "old",
		    gke[] = "gke-*";
	static char *selectors[] = {on, team}, *excluded[] = {old, gke};

	objects_select(o, &(struct kube_namespaces){selectors, 2, excluded, 2});
	want("ROOT\n", "CRL\n");
}

TEST(those_that_istio_skips_get_none)
{
	want("ROOT\n", "CRL\n");
	listed(LIST_OF(
	    NAMESPACE("kube-public") "," NAMESPACE("kube-node-lease") "," NAMESPACE(
		"local-path-storage") "," NAMESPACE("kube-system"),
	    "10"));
	assert_int_equal(fake_asked_n("PATCH"), 2);
	assert_int_equal(fake_asked_n("/kube-system/"), 2);
}

TEST(what_an_earlier_release_wrote_there_is_still_updated)
{
	want("ROOT\n", "CRL\n");
	found(LIST_OF(NAMESPACE("kube-public"), "10"),
	    LIST_OF(
		THEIRS("kube-public", "kubectl-edit") AND_WE WITH_ROOTS, "10"),
	    NONE);
	assert_int_equal(fake_asked_n("/kube-public/" ROOTS), 1);
}

TEST(any_selector_selects_and_an_exclusion_wins)
{
	with_rules();
	listed(
	    LIST_OF(LABELED("shop", ON) "," LABELED(
			"older", "\"team\":\"a\"") "," LABELED("old",
			ON) "," LABELED("gke-system", ON) "," NAMESPACE("till"),
		"10"));
	assert_int_equal(fake_asked_n("PATCH"), 4);
	assert_int_equal(fake_asked_n("/shop/"), 2);
	assert_int_equal(fake_asked_n("/older/"), 2);
	assert_true(fake_tell(NAMESPACES, CHANGED(LABELED("till", ON))));
	objects_tick(o);
	assert_int_equal(fake_asked_n("/till/"), 2);
}

TEST(selecting_none_is_an_alarm)
{
	with_rules();
	listed(TWO);
	alarm_says("no namespace is selected");
	lacking_are(CONTENT_CRLS, "* none_selected\n");
}

TEST(ours_in_an_unselected_one_are_updated_until_they_are_deleted)
{
	with_rules();
	found(TWO, LIST_OF(OURS("shop"), "10"), NONE);
	assert_int_equal(fake_asked_n("PATCH"), 1);
	fake_answer("/shop/" ROOTS, 200, WRITTEN("11"));
	assert_true(fake_tell(
	    WATCH_ROOTS, "{\"type\":\"DELETED\",\"object\":" OURS("shop") "}"));
	want("ROOT 2\n", "CRL 2\n");
	assert_int_equal(fake_asked_n("PATCH"), 0);
	assert_true(objects_are_current(o));
}

TEST(another_mesh_may_take_over_an_unselected_one)
{
	with_rules();
	found(TWO, LIST_OF(OURS("shop"), "10"), NONE);
	fake_answer("/shop/" ROOTS, 200, WRITTEN("11"));
	assert_true(fake_tell(WATCH_ROOTS,
	    CHANGED(THEIRS("shop", "pilot-discovery") AND_WE WITH_ROOTS)));
	later(60000);
	assert_int_equal(fake_asked_n("PATCH"), 0);
}

TEST(ours_in_an_excluded_one_are_named_as_lacking)
{
	with_rules();
	found(LIST_OF(NAMESPACE("old") "," NAMESPACE("gke-system") "," LABELED(
			  "shop", ON),
		  "10"),
	    LIST_OF(OURS("old"), "10"), NONE);
	assert_int_equal(fake_asked_n("PATCH"), fake_asked_n("/shop/"));
	lacking_are(CONTENT_ROOTS, "old excluded\n");
}

TEST(another_ca_counts_only_while_its_namespace_is_selected)
{
	struct span roots;

	with_rules();
	found(TWO, LIST_OF(THEIRS("shop", "pilot-discovery") WITH_ROOTS, "10"),
	    NONE);
	assert_false(objects_incumbent(o, &roots));
	assert_true(fake_tell(NAMESPACES, CHANGED(LABELED("shop", ON))));
	assert_true(fake_tell(NAMESPACES, CHANGED(LABELED("east", ON))));
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH"), 0);
	assert_true(objects_incumbent(o, &roots));
	assert_true(span_eq_str(roots, "THEIR ROOT\n"));
	assert_true(fake_tell(NAMESPACES, CHANGED(NAMESPACE("shop"))));
	objects_tick(o);
	assert_int_equal(fake_asked_n("PATCH"), 2);
	assert_int_equal(fake_asked_n("/east/"), 2);
}
