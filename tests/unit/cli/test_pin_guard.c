/* How often one command presents a PIN. */
#include "../test.h"

#include "cli/keys/pin_guard.h"

static struct pin pin_for(const char *device)
{
	struct pin p = {0};

	pin_record_device(&p.route, span_str(device));
	return p;
}

static void present(struct pin *p, enum pin_result result)
{
	assert_int_equal(pin_guard_begin(p, &err), E_OK);
	pin_guard_end(p, result, "the cause");
}

TEST(each_device_keeps_its_own_refusal)
{
	struct pin a = pin_for("a"), b = pin_for("b"), c = pin_for("c");

	present(&a, PIN_REFUSED);
	present(&b, PIN_REFUSED);
	present(&c, PIN_ACCEPTED);
	REFUSED(pin_guard_begin(&a, &err), E_DENIED, "not tried again");
	REFUSED(pin_guard_begin(&b, &err), E_DENIED, "not tried again");
}

TEST(an_unclear_failure_ends_a_pin_that_was_never_accepted)
{
	struct pin p = pin_for("new");

	present(&p, PIN_UNTRIED);
	present(&p, PIN_UNCLEAR);
	REFUSED(pin_guard_begin(&p, &err), E_DENIED, "may be the cause");
}

TEST(an_accepted_pin_survives_one_unclear_failure_in_a_row)
{
	struct pin p = pin_for("proven");

	present(&p, PIN_ACCEPTED);
	present(&p, PIN_UNCLEAR);
	present(&p, PIN_ACCEPTED);
	present(&p, PIN_UNCLEAR);
	present(&p, PIN_UNCLEAR);
	REFUSED(pin_guard_begin(&p, &err), E_DENIED, "may be the cause");
}

TEST(a_node_does_not_pause_for_logins_that_hang_with_an_accepted_pin)
{
	static struct pin_guard shared;
	struct pin p = pin_for("far");

	pin_guard_use(&shared, true);
	present(&p, PIN_ACCEPTED);
	for (int i = 0; i < 3; i++)
		assert_int_equal(pin_guard_begin(&p, &err), E_OK);
}

TEST(a_failure_that_costs_no_try_does_not_prolong_a_pause)
{
	static struct pin_guard shared;
	struct pin p = pin_for("paused");
	uint64_t *last_ms = &shared.failures[0].last_ms;

	pin_guard_use(&shared, true);
	present(&p, PIN_UNCLEAR);
	*last_ms = 1;
	present(&p, PIN_UNTRIED);
	assert_int_equal(*last_ms, 1);
}
