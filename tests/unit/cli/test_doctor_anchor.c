/* doctor's rule for the corporate anchor in ambient mode. */
#include "../test.h"

#include "cli/mesh/doctor/rules_parts.h"

static size_t notes_for(enum ca_anchor anchor, bool ambient)
{
	const struct ca_view v = {.upstream = {.certs_n = 2, .anchor = anchor}};
	struct facts f = {.view = &v,
	    .mesh.ztunnels = {&(struct ztunnel){0}, ambient ? 1 : 0}};
	struct findings r;
	size_t notes;

	findings_init(&r);
	corporate_anchor_check(&(struct exam){.f = &f, .m = &f.mesh, .r = &r});
	notes = findings_count(&r, SEVERITY_NOTE);
	findings_free(&r);
	facts_free(&f);
	return notes;
}

TEST(the_corporate_anchor_is_noted_only_beside_a_ztunnel)
{
	assert_int_equal(notes_for(CA_ANCHOR_CORPORATE, true), 1);
	assert_int_equal(notes_for(CA_ANCHOR_CORPORATE, false), 0);
	assert_int_equal(notes_for(CA_ANCHOR_OWN, true), 0);
}
