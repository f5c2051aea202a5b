/* A root certificate, then a CRL series.  The certificate is also read as a
 * shared issuer's. */
#include <stdlib.h>

#include "../fuzz.h"
#include "pki/crl_series.h"
#include "pki/internal.h"
#include "pki/shared_limits.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span rest = span_of(data, size), content, cert;
	struct signed_parts parts;
	struct buf crl = {0};

	if (!der_take(&rest, DER_SEQUENCE, &content, &cert))
		return 0;
	if (shared_restriction_of(cert).len > cert.len)
		abort();
	if (crl_series_at(&crl, rest, cert, 1795600000, NULL) == E_OK &&
	    !signed_split(buf_span(&crl), &parts))
		abort();
	shared_limits_text(&crl, cert);
	buf_free(&crl);
	return 0;
}
