/* test_head_ration.c -- Anyone may ask for a signed head, so the time that the
 * node loop waits for such signatures is rationed. */
#include "../test.h"
#include "base/clock.h"
#include "node/core/node.h"
#include "node/raft/tree_head.h"

static uint64_t now_us = 1000000000, takes_us;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the
 * linker's names */
uint64_t __wrap_clock_mono_us(void);
uint64_t __wrap_clock_mono_us(void)
{
	return now_us;
}

enum code __wrap_inbox_call(
    struct node *n, inbox_fn *fn, void *arg, struct err *e);
enum code __wrap_inbox_call(
    struct node *n, inbox_fn *fn, void *arg, struct err *e)
{
	return fn(n, arg, e);
}

enum code __wrap_signer_sign_tree_head(struct signer *s,
    const struct tree_head *head, uint8_t *sig, struct err *e);
enum code __wrap_signer_sign_tree_head(
    struct signer *s, const struct tree_head *head, uint8_t *sig, struct err *e)
{
	(void)s;
	(void)head;
	(void)e;
	memset(sig, 1, CA_HEAD_SIG_LEN);
	now_us += takes_us;
	return E_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* How many of 1,000 requests, 25 ms apart, are signed. */
static unsigned signed_of_1000(uint64_t each_takes_us)
{
	static struct node n;
	const struct ca_head head = {.index = 1};
	uint8_t sig[CA_HEAD_SIG_LEN];
	unsigned count = 0;

	takes_us = each_takes_us;
	now_us += 60000000;
	for (int i = 0; i < 1000; i++) {
		count += node_sign_tree_head(&n, &head,
			     "2026-01-01T00:00:00.000Z", sig, NULL) == E_OK;
		now_us += 25000;
	}
	return count;
}

TEST(a_signer_that_answers_at_once_signs_every_head)
{
	assert_int_equal(signed_of_1000(500), 1000);
}

TEST(a_busy_signer_holds_the_loop_up_for_a_small_part_of_its_time)
{
	unsigned count = signed_of_1000(40000);

	assert_in_range(count, 25, 100); /* 1 to 4 s of some 28 */
}
