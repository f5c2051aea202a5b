/* test_clock.c -- when a node may not stamp. */
#include "base/clock.h"
#include "ca/state/mem.h"
#include "../pki/domain.h"
#include "../test.h"
#include "node/core/node.h"
#include "node/core/own_clock.h"

static struct domain d;
static struct mem mem;
static struct node *n;
static size_t voters = 3;

/* The node is one of three voters, and none of the others answers. */
void __wrap_raft_status(const struct raft *r, struct raft_status *out);
void __wrap_mesh_clock_set(struct mesh *m);

void __wrap_raft_status(const struct raft *r, struct raft_status *out)
{
	(void)r;
	*out = (struct raft_status){.conf.voters_n = voters};
}

void __wrap_mesh_clock_set(struct mesh *m)
{
	(void)m;
}

/* A log whose last entry was stamped so far ahead of this clock. */
static void log_ahead(int64_t ms)
{
	struct ca_entry *entry = calloc(1, sizeof(*entry));
	struct wire_memory *m;
	struct ca_result result;
	FREED struct buf raw = {0};

	assert_non_null(entry);
	mem_init(&mem);
	domain_genesis(&d, &raw, SIGN_WELL);
	MUST(ca_open(&n->ca, mem_db(&mem), pki_ca_crypto(), &err));
	MUST(wire_entry_decode(buf_span(&raw), entry, &m, &err));
	entry->time_ms = clock_unix_ms() + (uint64_t)ms;
	MUST(ca_apply(n->ca, 1, entry, buf_span(&raw), &result, &err));
	assert_int_equal(result.outcome, CA_OK);
	wire_free(m);
	free(entry);
}

static bool may_stamp(int64_t log_ahead_ms)
{
	log_ahead(log_ahead_ms);
	own_clock_watch(n);
	ca_close(n->ca);
	mem_free(&mem);
	return n->clock.off[0] == '\0';
}

/* Any member may stamp an entry as far ahead as a leader takes it, and a leader
 * as far as followers do, again and again.  If that stopped the others from
 * stamping, one member would stop all certificates. */
TEST(no_member_stops_the_others_by_its_stamps)
{
	assert_true(may_stamp(0));
	assert_true(may_stamp(9000));
	assert_true(may_stamp(19000));
	assert_false(may_stamp(25000));
	assert_true(may_stamp(0));
}

/* The node starts again, and its clock then jumps by so much. */
static void start_and_jump(int64_t jump_ms)
{
	memset(&n->clock, 0, sizeof(n->clock));
	own_clock_start(n);
	assert_false(may_stamp(0));
	n->clock.lead_ms -= jump_ms;
	assert_false(may_stamp(0));
	n->clock.doubted = false; /* for the next test */
}

#define HOUR_MS 3600000LL

/* What an offline node says after its clock has moved by so much. */
static const char *after_step(int64_t ms)
{
	const char *fault;

	n->clock.lead_ms -= ms;
	n->clock.steady_lead_ms -= ms;
	n->offline.since_ms = 1;
	log_ahead(-24 * HOUR_MS);
	own_clock_watch(n);
	fault = own_clock_fault(n);
	ca_close(n->ca);
	n->ca = NULL;
	mem_free(&mem);
	n->offline.since_ms = 0;
	return fault;
}

TEST(an_offline_node_waits_for_a_step_to_be_undone)
{
	start_and_jump(0);
	assert_string_equal(after_step(0), "");
	assert_string_equal(after_step(60000), "");
	for (int64_t ms = -8 * HOUR_MS; ms <= 8 * HOUR_MS; ms += 16 * HOUR_MS) {
		assert_non_null(strstr(after_step(ms), "clock jumped"));
		assert_true(llabs((long long)(clock_unix_ms() -
					      own_clock_steady_ms(n)) -
				  ms) < 60000);
		assert_string_equal(after_step(-ms), "");
	}
	n->clock.doubted = false;
}

TEST(a_step_that_lasts_is_accepted_and_so_is_its_correction)
{
	start_and_jump(0);
	assert_string_equal(after_step(0), "");
	assert_non_null(strstr(after_step(8 * HOUR_MS), "clock jumped"));
	n->clock.jumped_ms -= 9 * 60000;
	assert_non_null(strstr(after_step(0), "clock jumped"));
	n->clock.jumped_ms -= 60000;
	assert_string_equal(after_step(0), "");
	assert_string_equal(after_step(-8 * HOUR_MS), "");
	n->clock.doubted = false;
}

TEST(a_step_from_before_the_logs_time_is_a_correction)
{
	start_and_jump(0);
	assert_string_equal(after_step(25 * HOUR_MS), "");
	n->clock.doubted = false;
}

/* A wrong peer address and a removed node both look like this. */
TEST(silent_peers_at_start_up_are_not_blamed_on_the_clock)
{
	start_and_jump(0);
	assert_non_null(strstr(n->clock.off, "has answered since start-up"));
	assert_non_null(strstr(n->clock.off, "peer addresses"));
	assert_non_null(strstr(n->clock.off, "quorate member list"));
	assert_null(strstr(n->clock.off, "clock"));
	assert_null(strstr(n->clock.off, "NTP"));
}

TEST(a_clock_that_jumped_is_named_as_the_cause)
{
	start_and_jump(60000);
	assert_non_null(strstr(n->clock.off, "clock jumped"));
	assert_non_null(strstr(n->clock.off, "NTP"));
}

/* After `recover --alone`, a start first replays entries from before it. */
TEST(the_only_voter_waits_for_no_peer)
{
	memset(&n->clock, 0, sizeof(n->clock));
	own_clock_start(n);
	assert_false(may_stamp(0));
	voters = 1;
	assert_true(may_stamp(0));
	voters = 3;
}

void before_all(void)
{
	n = calloc(1, sizeof(*n));
	assert_non_null(n);
	own_clock_start(n);
	n->clock.jumped_ms = 1; /* its start is long past */
	domain_make(&d);
}

void after_all(void)
{
	domain_free(&d);
	free(n);
}
