/* test_stale.c -- When a node that has a leader reports its state as stale, so
 * that SDS subscribers are sent to another node (front/test_sds.c). */
#include "../test.h"
#include "node/core/node.h"
#include "node/observe/readiness.h"
#include "node/observe/report.h"

static struct ca_node self = {.id = 1, .member = CA_MEMBER_VOTER};
static struct ca_view view = {.nodes = &self, .nodes_n = 1};
static struct node n = {
    .id = 1, .view = &view, .shared.lock = PTHREAD_MUTEX_INITIALIZER};
static uint64_t now_ms;

uint64_t __wrap_clock_mono_ms(void);
uint64_t __wrap_clock_mono_ms(void)
{
	return now_ms;
}

uint64_t __wrap_store_applied(const struct store *s);
uint64_t __wrap_store_applied(const struct store *s)
{
	(void)s;
	return 0;
}

static bool is_stale_after(uint64_t ms)
{
	now_ms += ms;
	report_publish(&n, &(struct raft_status){.leader = 2});
	return report_stale(&n);
}

void before_each(void)
{
	n.old_copy.in_step = true;
	n.diverged = (struct diverged){0};
	n.space.gone = false;
	assert_false(is_stale_after(NODE_IN_TOUCH_MS + 1));
}

TEST(a_halted_node_becomes_stale)
{
	node_diverged(&n, "its state differs from the others'");
	assert_false(is_stale_after(NODE_IN_TOUCH_MS));
	assert_true(is_stale_after(1));
}

TEST(a_node_without_room_for_the_log_is_stale_until_it_has_room)
{
	n.space.gone = true;
	assert_true(is_stale_after(NODE_IN_TOUCH_MS + 1));
	n.space.gone = false;
	assert_false(is_stale_after(1));
}
