/* nng may cancel a dial that has just succeeded: whatever its aio does by then
 * is ended twice, and the process with it.  That race cannot be brought about
 * at will; what it needs can be seen. */
#include <stdatomic.h>

#include <nng/nng.h>

#include "net.h"

static nng_aio *_Atomic dialled[256];
static atomic_size_t dials, sends, shared;

void __real_nng_stream_dialer_dial(nng_stream_dialer *d, nng_aio *aio);
void __wrap_nng_stream_dialer_dial(nng_stream_dialer *d, nng_aio *aio);
void __real_nng_stream_send(nng_stream *s, nng_aio *aio);
void __wrap_nng_stream_send(nng_stream *s, nng_aio *aio);

void __wrap_nng_stream_dialer_dial(nng_stream_dialer *d, nng_aio *aio)
{
	dialled[dials++ % ROWS(dialled)] = aio;
	__real_nng_stream_dialer_dial(d, aio);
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
