/* The text that an operator hands to whoever joins a node. */
#include <stdlib.h>

#include "client/join.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct join_token t = {0}, again = {0};
	FREED struct buf text = {0};
	enum code rc = join_token_parse(span_of(data, size), &t, &err);

	if (rc == E_OK &&
	    (join_token_format(&text, &t, &err) != E_OK ||
		join_token_parse(buf_span(&text), &again, &err) != E_OK ||
		again.servers_n != t.servers_n))
		abort();
	join_token_free(&t);
	join_token_free(&again);
	return 0;
}
