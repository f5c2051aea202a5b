/* test_former.c -- A removed node is recognized, and gets nothing else. */
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "net.h"

static struct net_node member, removed;

void after_each(void)
{
	net_node_stop(&member);
	net_node_stop(&removed);
}

static void remove_it(bool dial)
{
	char address[ADDRESS_MAX + 8] = "";

	if (dial)
		snprintf(address, sizeof(address), "%s:%u", removed.ip,
		    removed.port);
	MUST(mesh_former_set(
	    member.mesh, removed.id, removed.public, span_str(address), &err));
}

static void start_member(void)
{
	net_node_init(&member, 1);
	net_node_init(&removed, 2);
	net_node_start(&member, NULL);
}

/* The removed node still takes the member for a peer. */
static void start_both(void)
{
	start_member();
	net_node_start(&removed, NULL);
	net_meet(&member, &removed);
	net_meet(&removed, &member);
	net_connected(&removed, member.id);
	net_send(&removed, member.id, MESH_MESSAGES, "vote");
	net_expect(&member, removed.id, MESH_MESSAGES, "vote");
}

static struct mesh_peer_status seen(void)
{
	struct mesh_peer_status st;

	assert_true(mesh_peer_status(member.mesh, removed.id, &st));
	return st;
}

static void send_until_noted(const char *text)
{
	uint64_t until = clock_mono_ms() + NET_WAIT_MS;
	struct mesh_peer_status st;

	do {
		assert_true(clock_mono_ms() < until);
		if (mesh_send(removed.mesh, member.id, MESH_MESSAGES,
			span_str(text)) != E_OK)
			(void)net_drain(&removed, 10);
		assert_int_equal(net_drain(&member, 10), 0);
		st = seen();
	} while (!span_eq_str(span_of(st.note.bytes, st.note.len), text));
}

TEST(a_former_peer_leaves_its_last_short_message_and_no_event)
{
	uint8_t longer[MESH_NOTE_MAX + 1] = {0};
	uint64_t received;

	start_both();
	remove_it(false);
	received = net_stats(&member).received;
	assert_int_equal(seen().heard_ms, 0);
	send_until_noted("first");
	send_until_noted("second");
	assert_true(seen().heard_ms != 0);
	MUST(mesh_send(removed.mesh, member.id, MESH_MESSAGES,
	    span_of(longer, sizeof(longer))));
	assert_int_equal(net_drain(&member, 300), 0);
	assert_int_equal(seen().note.len, strlen("second"));
	assert_int_equal(net_stats(&member).received, received);
}

TEST(a_former_peer_has_the_frame_limit_of_an_unauthenticated_client)
{
	static uint8_t frame[LIMIT_MESH_STRANGER_FRAME];
	struct mesh_event ev;

	start_both();
	remove_it(false);
	send_until_noted("authentic");
	assert_int_equal(net_stats(&member).rejected, 0);
	MUST(mesh_send(removed.mesh, member.id, MESH_MESSAGES,
	    span_of(frame, sizeof(frame))));
	net_event_of(&removed, MESH_UNREACHABLE, &ev);
	assert_int_equal(net_stats(&member).rejected, 1);
}

TEST(events_of_peers_still_arrive_beside_a_former_peer)
{
	struct net_node other;
	struct mesh_event ev;

	start_member();
	net_node_init(&other, 3);
	net_node_start(&other, NULL);
	net_meet(&member, &other);
	remove_it(true);
	net_event_of(&member, MESH_REACHABLE, &ev);
	assert_int_equal(ev.peer, other.id);
	net_node_stop(&other);
}

TEST(another_key_is_not_taken_for_the_former_peer)
{
	struct net_node other;

	start_member();
	remove_it(false);
	net_node_init(&other, 3);
	memcpy(removed.secret, other.secret, sizeof(other.secret));
	memcpy(removed.public, other.public, sizeof(other.public));
	net_node_start(&removed, NULL);
	net_meet(&removed, &member);
	net_connected(&removed, member.id);
	net_send(&removed, member.id, MESH_MESSAGES, "forged");
	for (int i = 0; i < NET_WAIT_MS / 10; i++)
		if (net_stats(&member).rejected < 2)
			(void)net_drain(&member, 10);
	assert_true(net_stats(&member).rejected >= 2);
	assert_int_equal(seen().heard_ms, 0);
	assert_int_equal(seen().note.len, 0);
}

TEST(a_former_peer_that_hangs_up_is_dialed_slowly_and_causes_no_event)
{
	struct pollfd p[MESH_CHANNELS];
	struct mesh_event ev;
	uint64_t until;
	int dials = 0;

	start_member();
	for (int c = 0; c < MESH_CHANNELS; c++)
		p[c] = (struct pollfd){
		    .fd = net_listen(&removed, (enum mesh_channel)c),
		    .events = POLLIN};
	remove_it(true);
	for (until = clock_mono_ms() + 2000; clock_mono_ms() < until;) {
		int fd;

		if (poll(p, MESH_CHANNELS, 100) <= 0)
			continue;
		assert_int_equal(p[MESH_SNAPSHOTS].revents, 0);
		fd = accept(p[MESH_MESSAGES].fd, NULL, NULL);
		assert_true(fd >= 0);
		net_greet(fd, false);
		close(fd);
		dials++;
	}
	assert_in_range(dials, 1, 2);
	mesh_clock_set(member.mesh); /* there is no snapshot lane to hurry */
	assert_false(mesh_receive(member.mesh, &ev));
	for (int c = 0; c < MESH_CHANNELS; c++)
		close(p[c].fd);
}
