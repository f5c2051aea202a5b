/* When corporate CRLs become alarms. */
#include "../test.h"
#include "node/core/node.h"
#include "node/observe/corporate_report.h"
#include "node/observe/ends.h"
#include "node/observe/istio_alarms.h"

#define HOUR_S 3600ULL
#define DAY_S (24 * HOUR_S)
#define T0_S (20000 * DAY_S)

static struct ca_view view = {.links_n = 1, .links = {{.current = true}}};

static bool is_alarm_at(uint64_t age_s)
{
	static struct front_ends t;

	t = (struct front_ends){.now_s = T0_S + age_s};
	corporate_ends(&t, &view);
	assert_int_equal(t.rows[t.n - 1].kind, END_CORPORATE_CRL);
	return t.rows[t.n - 1].soon;
}

TEST(the_alarm_follows_the_life_of_the_crl)
{
	static const struct {
		uint64_t life_s, publish_s, alarm_s;
	} rows[] = {{DAY_S, 0, 18 * HOUR_S},
	    /* Weekly, daily and monthly, with an overlap */
	    {8 * DAY_S, 0, 174 * HOUR_S}, {28 * HOUR_S, 0, 25 * HOUR_S},
	    {35 * DAY_S, 0, 32 * DAY_S},
	    /* A week, backdated by an hour */
	    {169 * HOUR_S, 0, 169 * HOUR_S * 3 / 4},
	    {365 * DAY_S, 0, 335 * DAY_S},
	    /* AD CS: weekly, with 12 hours of overlap */
	    {180 * HOUR_S, 168 * HOUR_S, 171 * HOUR_S},
	    /* An offline root of AD CS needs people, whatever it announces. */
	    {365 * DAY_S, 364 * DAY_S, 335 * DAY_S},
	    {8 * DAY_S, 9 * DAY_S, 174 * HOUR_S}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		view.links[0].facts = (struct ca_crl_facts){.this_s = T0_S,
		    .next_s = T0_S + rows[i].life_s,
		    .publish_s = T0_S + rows[i].publish_s};
		assert_false(is_alarm_at(rows[i].alarm_s - 1));
		assert_true(is_alarm_at(rows[i].alarm_s));
	}
}

TEST(the_alarm_learns_a_schedule_but_not_from_one_late_crl)
{
	static const struct {
		struct ca_upstream_crl seen;
		uint64_t alarm_s;
	} rows[] = {{{.ages_s = {60 * HOUR_S}}, 63 * HOUR_S},
	    {{.ages_s = {71 * HOUR_S, 60 * HOUR_S, HOUR_S, 60 * HOUR_S}},
		63 * HOUR_S},
	    {{.ages_s = {DAY_S, 71 * HOUR_S, DAY_S}}, 54 * HOUR_S},
	    /* Its CRLs used to last longer. */
	    {{.ages_s = {7 * DAY_S, 7 * DAY_S}}, 54 * HOUR_S},
	    {{.ages_s = {3 * DAY_S - 600}}, 3 * DAY_S - 300}};

	view.links[0].facts =
	    (struct ca_crl_facts){.this_s = T0_S, .next_s = T0_S + 3 * DAY_S};
	for (size_t i = 0; i < ROWS(rows); i++) {
		view.links[0].row = &rows[i].seen;
		assert_false(is_alarm_at(rows[i].alarm_s - 1));
		assert_true(is_alarm_at(rows[i].alarm_s));
	}
	view.links[0].row = NULL;
}

static bool spares_the_mesh(void)
{
	static struct front_ends t;
	char text[400];

	t = (struct front_ends){.now_s = T0_S};
	corporate_ends(&t, &view);
	ends_alarm(&t, t.n - 1, text, sizeof(text));
	assert_non_null(strstr(text, "corporate-ca.md)"));
	return strstr(text, "the mesh is not affected") != NULL;
}

TEST(the_alarm_says_whether_the_mesh_needs_the_crl)
{
	view.links[0].facts =
	    (struct ca_crl_facts){.this_s = T0_S, .next_s = T0_S + DAY_S};
	assert_true(spares_the_mesh());
	view.links[0].anchors = true;
	assert_false(spares_the_mesh());
	view.links[0].anchors = false;
}

TEST(a_crl_that_envoy_cannot_use_is_an_alarm_under_the_corporate_anchor)
{
	struct ca_crl_link *l = &view.links[0];
	struct corporate_alarm a;

	l->facts = (struct ca_crl_facts){.next_s = T0_S, .envoy_flaw = "salt"};
	assert_false(corporate_alarm(&view, 0, T0_S, &a));
	l->anchors = true;
	assert_true(corporate_alarm(&view, 0, T0_S, &a));
	assert_non_null(strstr(a.text, ": salt"));
	l->facts = (struct ca_crl_facts){0};
	assert_true(corporate_alarm(&view, 0, T0_S, &a));
	assert_non_null(strstr(a.text, "does not cover"));
}

TEST(a_crl_that_ztunnel_cannot_read_is_an_alarm_where_ztunnel_runs)
{
	static struct node n;
	char text[320];

	view.links[0].crl = span_str("not for ztunnel");
	n.view = &view;
	assert_false(istio_alarm_crl(&n, text, sizeof(text)));
	n.datadir.config.kubernetes_node_agents.n = 1;
	assert_true(istio_alarm_crl(&n, text, sizeof(text)));
	assert_non_null(strstr(text, "ask the corporate CA"));
}
