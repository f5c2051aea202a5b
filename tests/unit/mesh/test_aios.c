/* nng may cancel a dial that has just succeeded: whatever its aio does by then
 * is ended twice, and the process with it.  That race cannot be brought about
 * at will; what it needs can be seen. */
#include <stdatomic.h>
#include <unistd.h>

#include <nng/nng.h>

#include "net.h"

static nng_aio *_Atomic dialled[256];
static atomic_size_t dials, sends, shared;
static nng_stream_dialer *_Atomic dialers[ROWS(dialled)];
static atomic_size_t to_interrupt, interrupted, reused;

void __real_nng_stream_dialer_dial(nng_stream_dialer *d, nng_aio *aio);
void __wrap_nng_stream_dialer_dial(nng_stream_dialer *d, nng_aio *aio);
void __real_nng_stream_send(nng_stream *s, nng_aio *aio);
void __wrap_nng_stream_send(nng_stream *s, nng_aio *aio);

static nng_stream_dialer *dialer_before(size_t dial, const nng_aio *aio)
{
	while (dial-- > 0)
		if (dialled[dial % ROWS(dialled)] == aio)
			return dialers[dial % ROWS(dialled)];
	return NULL;
}

void __wrap_nng_stream_dialer_dial(nng_stream_dialer *d, nng_aio *aio)
{
	size_t dial = dials++;

	if (nng_aio_result(aio) == NNG_ECANCELED) {
		reused += dialer_before(dial, aio) == d;
		interrupted++;
	}
	dialled[dial % ROWS(dialled)] = aio;
	dialers[dial % ROWS(dialled)] = d;
	__real_nng_stream_dialer_dial(d, aio);
	if (interrupted < to_interrupt)
		nng_aio_cancel(aio);
}

void __wrap_nng_stream_send(nng_stream *s, nng_aio *aio)
{
	sends++;
	for (size_t i = 0; i < ROWS(dialled); i++)
		if (dialled[i] == aio)
			shared++;
	__real_nng_stream_send(s, aio);
}

TEST(what_dials_does_not_greet)
{
	struct net_node nodes[2];

	for (size_t i = 0; i < ROWS(nodes); i++) {
		net_node_init(&nodes[i], i + 1);
		net_node_start(&nodes[i], NULL);
	}
	net_meet_all(nodes, ROWS(nodes));
	for (size_t i = 0; i < ROWS(nodes); i++)
		net_node_stop(&nodes[i]);
	assert_true(dials > 0 && sends > 0);
	assert_int_equal(shared, 0);
}

TEST(a_dialer_is_not_used_again_after_an_interrupted_dial)
{
	struct net_node nodes[2];

	for (size_t i = 0; i < ROWS(nodes); i++)
		net_node_init(&nodes[i], i + 1);
	to_interrupt = 4;
	net_node_start(&nodes[0], NULL);
	net_meet(&nodes[0], &nodes[1]);
	for (int ms = 0; interrupted < 4 && ms < NET_WAIT_MS; ms += 10)
		usleep(10000);
	to_interrupt = 0;
	net_node_start(&nodes[1], NULL);
	net_connected(&nodes[0], 2);
	for (size_t i = 0; i < ROWS(nodes); i++)
		net_node_stop(&nodes[i]);
	assert_true(interrupted > 0);
	assert_int_equal(reused, 0);
}
