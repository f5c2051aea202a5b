/* test_policy.c -- Each row of policy.def reaches every place that must have
 * it.  The tests follow the table, so a new setting needs nothing here. */
#include "../test.h"
#include "audit/acts.h"
#include "audit/policy_text.h"
#include "ca/internal.h"
#include "ca/model/policy.h"

/* A policy in which only that setting is set. */
static struct ca_policy with_only(const struct policy_setting *s)
{
	struct ca_policy p = {0};
	void *member = (char *)&p + s->at, *count = (char *)&p + s->count_at;

	switch (s->kind) {
	case SETTING_SECONDS:
	case SETTING_MILLISECONDS:
	case SETTING_NUMBER: *(uint64_t *)member = 864000; break;
	case SETTING_SIGNATURES: *(uint32_t *)member = 3; break;
	case SETTING_FLAG: *(bool *)member = true; break;
	case SETTING_CLUSTER:
	case SETTING_URL:
	case SETTING_LIST: *(struct span *)member = span_str("text"); break;
	}
	if (s->kind == SETTING_LIST) {
		assert_int_equal(
		    s->count_at, s->at + CA_LIST_MAX * sizeof(struct span));
		*(size_t *)count = 1;
	}
	return p;
}

static void tell_in_trail(struct buf *out, struct ca_policy p)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_POLICY, .u.set_policy = p};

	acts_text(out, &(struct ca_envelope){.commands = &c, .commands_n = 1});
}

TEST(the_audit_trail_tells_every_setting)
{
	FREED struct buf unset = {0};

	tell_in_trail(&unset, (struct ca_policy){0});
	for (size_t i = 0; i < POLICY_SETTINGS; i++) {
		FREED struct buf set = {0};

		tell_in_trail(&set, with_only(&policy_settings[i]));
		if (span_eq(buf_span(&set), buf_span(&unset)))
			fail_msg("the trail omits %s", policy_settings[i].name);
	}
}

TEST(each_setting_changes_its_own_row_of_the_report_and_no_other)
{
	json_t *unset = policy_text_rows(&(struct ca_policy){0});

	for (size_t i = 0; i < POLICY_SETTINGS; i++) {
		struct ca_policy p = with_only(&policy_settings[i]);
		json_t *set = policy_text_rows(&p);

		assert_int_equal(json_array_size(set), POLICY_SETTINGS);
		for (size_t k = 0; k < POLICY_SETTINGS; k++) {
			bool inherits =
			    i == POLICY_admin_signatures &&
			    policy_settings[k].kind == SETTING_SIGNATURES;

			assert_int_equal(!json_equal(json_array_get(set, k),
					     json_array_get(unset, k)),
			    k == i || inherits);
		}
		json_decref(set);
	}
	json_decref(unset);
}

TEST(the_state_keeps_every_setting)
{
	for (size_t i = 0; i < POLICY_SETTINGS; i++) {
		const struct policy_setting *s = &policy_settings[i];
		struct ca_policy written = with_only(s), read = {0};
		FREED struct buf row = {0};

		row_write(&row, row_policy, &written);
		MUST(row_read(buf_span(&row), row_policy, &read, &err));
		if (!policy_value_is_set(policy_value_get(&read, s)))
			fail_msg("row_policy() omits %s", s->name);
	}
}
