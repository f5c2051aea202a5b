/* A peer that greets and hangs up at once, as a load balancer without a backend
 * can.  The connection then breaks while it is still being set up. */
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <nng/nng.h>

#include "base/clock.h"
#include "net.h"

void __real_nng_stream_recv(nng_stream *s, nng_aio *aio);
void __wrap_nng_stream_recv(nng_stream *s, nng_aio *aio);

/* The thread is preempted just before it reads. */
void __wrap_nng_stream_recv(nng_stream *s, nng_aio *aio)
{
	usleep(100000);
	__real_nng_stream_recv(s, aio);
}

TEST(a_connection_that_breaks_as_it_comes_up_is_dialed_again)
{
	struct net_node member, peer;
	struct pollfd listener = {.events = POLLIN};
	uint64_t until = clock_mono_ms() + NET_WAIT_MS;
	int dials = 0;

	net_node_init(&member, 1);
	net_node_init(&peer, 2);
	net_node_start(&member, NULL);
	listener.fd = net_listen(&peer, MESH_MESSAGES);
	net_meet(&member, &peer);
	while (dials < 4 && clock_mono_ms() < until) {
		int fd;

		/* It fails whenever there is no connection. */
		(void)!mesh_send(member.mesh, 2, MESH_MESSAGES, span_str("x"));
		if (poll(&listener, 1, 2) <= 0)
			continue;
		fd = accept(listener.fd, NULL, NULL);
		assert_true(fd >= 0);
		net_greet(fd, false);
		close(fd);
		dials++;
	}
	close(listener.fd);
	net_node_stop(&member);
	assert_int_equal(dials, 4);
}
