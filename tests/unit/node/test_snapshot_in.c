/* test_snapshot_in.c -- whose snapshot a node takes. */
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "../store/help.h"
#include "base/clock.h"
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/raft/snapshot_in.h"

#define SELF 4
#define LEADER 1
#define OTHER 3

static struct node *n;
static int refused, acknowledged; /* chunks */

bool __wrap_peers_tell(struct node *of, uint64_t to, enum mesh_channel channel,
    const struct wire_mesh *w);
bool __wrap_peers_tell(struct node *of, uint64_t to, enum mesh_channel channel,
    const struct wire_mesh *w)
{
	(void)of;
	(void)to;
	(void)channel;
	refused += w->kind == WIRE_ACK && w->u.ack.failed;
	acknowledged += w->kind == WIRE_ACK && !w->u.ack.failed;
	return true;
}

static uint64_t disk_free; /* bytes */

int __wrap_statvfs(const char *path, struct statvfs *out);
int __wrap_statvfs(const char *path, struct statvfs *out)
{
	(void)path;
	*out = (struct statvfs){.f_bavail = disk_free, .f_frsize = 1};
	return 0;
}

void before_each(void)
{
	disk_free = TEST_MAP;
	test_begin();
	n = calloc(1, sizeof(*n));
	assert_non_null(n);
	n->id = SELF;
	n->wake_fd = -1;
	n->store = test_open();
	refused = 0;
}

void after_each(void)
{
	snapshot_in_drop(n);
	store_close(n->store);
	free(n);
	test_end();
}

/* A chunk without rows of that member's stream. */
static void hear(uint64_t from, uint64_t seq)
{
	struct raft_snapshot s = {.index = 100, .term = 1};
	struct raft_message m = {.type = RAFT_MSG_SNAP,
	    .from = from,
	    .to = SELF,
	    .term = 1,
	    .snapshot = &s};
	const struct wire_chunk c = {
	    .stream = from, .seq = seq, .message = seq == 0 ? &m : NULL};

	MUST(snapshot_in_chunk(n, from, &c, &err));
}

/* Or any member could keep a new node from ever getting one. */
TEST(nobody_takes_the_place_of_the_leaders)
{
	n->leader = LEADER;
	hear(LEADER, 0);
	hear(OTHER, 0);
	hear(LEADER, 1);
	assert_int_equal(refused, 0);
}

TEST(the_next_leaders_does)
{
	n->leader = OTHER;
	hear(OTHER, 0);
	n->leader = LEADER;
	hear(LEADER, 0);
	hear(OTHER, 1);
	hear(LEADER, 1);
	assert_int_equal(refused, 0);
}

/* From index 1 on, in place of what was there. */
static void append(raft_term term, size_t count)
{
	struct raft_entry entries[8] = {{0}};

	for (size_t i = 0; i < count; i++)
		entries[i] = (struct raft_entry){.term = term, .index = 1 + i};
	MUST(store_append(n->store, NULL, entries, count, &err));
}

static bool still_comes(void)
{
	uint64_t have, of;

	while (acknowledged == 0 && refused == 0) {
		usleep(1000);
		MUST(snapshot_in_run(n, &err));
	}
	snapshot_in_settle(n);
	return snapshot_in_progress(n, &have, &of);
}

/* A liar may append much before he begins one. */
TEST(the_next_leaders_log_ends_it_however_short)
{
	for (size_t count = 3; count <= 5; count++) {
		append(2 * count, 4);
		acknowledged = 0;
		n->leader = OTHER;
		hear(OTHER, 0);
		n->leader = LEADER;
		assert_true(still_comes());
		append(2 * count + 1, count);
		assert_false(still_comes());
	}
}

/* ---- Too little space ---- */

static void run_out_of_space(uint64_t from)
{
	n->leader = from;
	acknowledged = 0;
	hear(from, 0);
	assert_true(still_comes());
	n->space.low = true;
	MUST(snapshot_in_run(n, &err));
	n->space.low = false;
	disk_free = 4096;
}

TEST(one_that_did_not_fit_begins_again_only_with_more_space)
{
	run_out_of_space(LEADER);
	hear(LEADER, 0);
	assert_int_equal(refused, 1);
	assert_non_null(strstr(snapshot_in_space_fault(n), "enlarge"));
	disk_free = TEST_MAP;
	hear(LEADER, 0);
	assert_int_equal(refused, 1);
	assert_null(snapshot_in_space_fault(n));
}

TEST(an_oversized_one_does_not_keep_out_the_next_leaders)
{
	run_out_of_space(OTHER);
	n->leader = LEADER;
	hear(LEADER, 0);
	assert_int_equal(refused, 0);
}

TEST(a_damaged_state_gives_way_only_if_two_peers_have_the_data)
{
	const uint64_t now = clock_mono_ms();
	const struct peer intact = {.status_ms = now, .applied = 100};
	const struct peer unfit[] = {{.status_ms = now, .applied = 99},
	    {.status_ms = now - NODE_SILENT_MS, .applied = 100},
	    {.status_ms = now, .applied = 100, .repair = 1}};

	assert_int_equal(mkdir(test_path("state.damaged"), 0700), 0);
	n->peers_n = 2;
	n->peers[0] = n->peers[1] = intact;
	run_out_of_space(LEADER);
	for (size_t i = 0; i < sizeof(unfit) / sizeof(unfit[0]); i++) {
		n->peers[1] = unfit[i];
		n->peers[0].status_ms = clock_mono_ms();
		hear(LEADER, 0);
		assert_true(test_exists("state.damaged"));
	}
	n->peers[1] = n->peers[0];
	hear(LEADER, 0);
	assert_false(test_exists("state.damaged"));
}
