/* doctor's rule for DestinationRules that CRLs break. */
#include "../test.h"

#include "cli/mesh/doctor/rules_parts.h"

/* Takes the list, which is NULL if it could not be read. */
static size_t notes_for(json_t *rules)
{
	struct facts f = {.mesh.istiods = {&(struct mesh_istiod){0}, 1}};
	struct findings r;
	size_t notes;

	f.destination_rules = destination_rules_read(
	    &f.mesh.pool, kube_pool_hold(&f.mesh.pool, rules));
	findings_init(&r);
	origination_check(&(struct exam){.f = &f, .m = &f.mesh, .r = &r});
	notes = findings_count(&r, SEVERITY_NOTE);
	findings_free(&r);
	facts_free(&f);
	return notes;
}

static json_t *rule_with(const char *mode, const char *field, json_t *value)
{
	return json_pack("[{s:{s:{s:{s:s, s:o}}}}]", "spec", "trafficPolicy",
	    "tls", "mode", mode, field, value);
}

TEST(only_a_rule_that_verifies_with_a_file_is_noted)
{
	assert_int_equal(
	    notes_for(rule_with("SIMPLE", "sni", json_string("a"))), 1);
	assert_int_equal(
	    notes_for(rule_with("ISTIO_MUTUAL", "sni", json_string("a"))), 0);
	assert_int_equal(
	    notes_for(rule_with("SIMPLE", "credentialName", json_string("ca"))),
	    0);
	assert_int_equal(
	    notes_for(rule_with("SIMPLE", "insecureSkipVerify", json_true())),
	    0);
}

TEST(a_port_of_a_subset_counts)
{
	json_t *rules =
	    json_pack("[{s:{s:[{s:{s:[{s:{s:s}}]}}]}}]", "spec", "subsets",
		"trafficPolicy", "portLevelSettings", "tls", "mode", "MUTUAL");

	assert_non_null(rules);
	assert_int_equal(notes_for(rules), 1);
}

TEST(rules_that_could_not_be_read_are_noted)
{
	assert_int_equal(notes_for(NULL), 1);
	assert_int_equal(notes_for(json_array()), 0);
}
