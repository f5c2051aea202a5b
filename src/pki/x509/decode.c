#include "pki/x509/decode.h"

#include <limits.h>
#include <time.h>

#include <openssl/err.h>

static X509 *decode(struct span der, bool exact)
{
	const uint8_t *end = der.p;
	X509 *x = der.len == 0 || der.len > INT_MAX
		      ? NULL
		      : d2i_X509(NULL, &end, (long)der.len);

	ERR_clear_error();
	if (x != NULL && exact && end != der.p + der.len) {
		X509_free(x);
		return NULL;
	}
	return x;
}

X509 *pki_cert_decode(struct span der)
{
	return decode(der, false);
}

X509 *pki_cert_decode_exact(struct span der)
{
	return decode(der, true);
}

bool pki_time_read(const ASN1_TIME *t, uint64_t *unix_s)
{
	struct tm tm;
	time_t s;

	/* For NULL, ASN1_TIME_to_tm would return the current time. */
	if (t == NULL || ASN1_TIME_to_tm(t, &tm) != 1)
		return false;
	s = timegm(&tm);
	*unix_s = s < 0 ? 0 : (uint64_t)s;
	return true;
}

uint64_t pki_time_s(const ASN1_TIME *t)
{
	uint64_t unix_s;

	return pki_time_read(t, &unix_s) ? unix_s : 0;
}

struct span pki_string_span(const ASN1_STRING *s)
{
	if (s == NULL)
		return SPAN_EMPTY;
	return span_of(ASN1_STRING_get0_data(s), (size_t)ASN1_STRING_length(s));
}
