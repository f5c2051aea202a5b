/* The input as a proxy's URL, as NO_PROXY, and as a response to CONNECT. */
#include <stdlib.h>
#include <string.h>

#include "../fuzz.h"
#include "http/client/egress.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span text = span_of(data, size);
	struct egress p;

	egress_parse(&p, "X", text);
	/* One goes into messages, and the other into a header. */
	if (strpbrk(p.host, "@\r\n") != NULL ||
	    strpbrk(p.authorization, "\r\n") != NULL)
		abort();
	if (egress_exempts(text, "a.example", 443) &&
	    !egress_exempts(text, "b.A.example.", 443))
		abort();
	if (egress_exempts(text, "[fd00::1]", 443) !=
	    egress_exempts(text, "fd00:0::1", 443))
		abort();
	if (egress_connect_response(&p, text, NULL) == E_STALE &&
	    size >= EGRESS_HEAD_MAX)
		abort();
	return 0;
}
