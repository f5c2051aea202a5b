/* The response of another trust domain's bundle endpoint. */
#include <stdlib.h>

#include "../fuzz.h"
#include "auth/spiffe_bundle.h"
#include "pki/pki.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct ca_crypto crypto = pki_ca_crypto();
	struct spiffe_bundle b;
	const struct span *roots = b.served.certs;
	struct err e = {0};

	if (spiffe_bundle_read(&b, span_of(data, size), &e) != E_OK &&
	    (e.text[0] == '\0' || b.served.certs_n != 0))
		abort();
	/* The log takes each root. */
	for (size_t i = 0; i < b.served.certs_n; i++)
		if (roots[i].len > CA_POLLED_ROOT_MAX ||
		    !crypto.anchor(crypto.ctx, roots[i], &e) ||
		    (i > 0 && span_eq(roots[i - 1], roots[i])))
			abort();
	spiffe_bundle_free(&b);
	return 0;
}
