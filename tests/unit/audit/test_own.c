/* test_own.c -- a node's own events: none goes missing without a word. */
#include <unistd.h>

#include "../test.h"
#include "audit/audit.h"

static struct audit_own_cursor at;
static json_t *events;

void before_each(void)
{
	at = audit_own_end();
	events = json_array();
}

void after_each(void)
{
	json_decref(events);
}

static size_t read_all(void)
{
	const struct ca_view v = {.trust_domain = span_str("td")};

	MUST(audit_own(events, SIZE_MAX, &v, 7, &at, &err));
	return json_array_size(events);
}

static const json_t *field(size_t i, const char *name)
{
	return json_object_get(
	    json_object_get(json_array_get(events, i), "data"), name);
}

static void note(enum audit_type type, size_t n)
{
	while (n-- > 0)
		audit_note(&(struct audit_own){
		    .type = type, .code = E_DENIED, .why = "a\n\033b\xff"});
}

TEST(a_strangers_bytes_become_plain_text)
{
	note(AUDIT_NOT_ORDERED, 1);
	assert_int_equal(read_all(), 1);
	assert_string_equal(json_string_value(field(0, "why")), "a??b?");
	assert_true(json_is_false(field(0, "logged")));
	assert_int_equal(read_all(), 1);
}

TEST(who_knew_the_process_before_gets_all_of_this_one)
{
	note(AUDIT_NOT_ORDERED, 2);
	at = (struct audit_own_cursor){at.boot + 1, 1000};
	assert_int_equal(read_all(), audit_own_end().seq);
}

TEST(a_flood_is_counted_and_hides_nobody_who_is_known)
{
	note(AUDIT_NO_ACCESS, AUDIT_OWN_RATION + 9000);
	audit_note(
	    &(struct audit_own){.type = AUDIT_NO_ACCESS, .who = "admin"});
	for (int i = 0; i < 500 && read_all() < AUDIT_OWN_RATION + 2; i++)
		usleep(10000);
	assert_int_equal(
	    json_integer_value(field(AUDIT_OWN_RATION + 1, "count")), 9000);
}

TEST(who_comes_too_late_is_told_how_much_is_missing)
{
	static const enum audit_type types[] = {AUDIT_ISSUED, AUDIT_NOT_ISSUED,
	    AUDIT_REVOKED, AUDIT_ORDERED, AUDIT_CRL};

	for (size_t i = 0; i < ROWS(types); i++)
		note(types[i], AUDIT_OWN_RATION);
	assert_int_equal(read_all(), 1 + AUDIT_OWN_KEPT);
	assert_int_equal(json_integer_value(field(0, "count")),
	    ROWS(types) * AUDIT_OWN_RATION - AUDIT_OWN_KEPT);
}
