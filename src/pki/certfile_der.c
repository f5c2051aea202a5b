/* certfile_der.c -- Tells DER values apart by their structure, and unpacks
 * PKCS #7.  OpenSSL's decoders would also import every public key, which takes
 * far longer than the rest. */
#include "pki/certfile_scan.h"

#include "base/text_file.h"
#include "pki/x509/der.h"

/* Nested values of indefinite length; SignedData needs six. */
#define BER_DEPTH_MAX 12
#define BER_INDEFINITE 0x80

/* ---- Kinds ---- */

static bool skip(struct span *in, unsigned tag)
{
	struct span content;

	return der_take(in, tag, &content, NULL);
}

static bool starts_with_time(struct span in)
{
	return skip(&in, DER_UTC_TIME) || skip(&in, DER_GENERALIZED_TIME);
}

/* RFC 5280 §4.1 and §5.1, RFC 2986 §4.1. */
static enum certfile_kind kind_of_signed(struct span tbs)
{
	struct span first, second, third;

	(void)skip(&tbs, DER_CONSTRUCTED_0); /* a certificate's version */
	(void)skip(&tbs, DER_INTEGER);       /* its serial, or a version */
	if (!der_take(&tbs, DER_SEQUENCE, &first, NULL) ||
	    !der_take(&tbs, DER_SEQUENCE, &second, NULL))
		return CERTFILE_OTHER;
	if (starts_with_time(tbs))
		return CERTFILE_CRL;
	if (der_take(&tbs, DER_SEQUENCE, &third, NULL))
		return starts_with_time(third) ? CERTFILE_CERT : CERTFILE_OTHER;
	return skip(&second, DER_SEQUENCE) && skip(&second, DER_BIT_STRING)
		   ? CERTFILE_CSR
		   : CERTFILE_OTHER;
}

/* After the version: RFC 5958 §2, RFC 5915 §3, RFC 8017 §A.1.2. */
static bool is_private_key(struct span rest)
{
	size_t numbers = 0;

	while (skip(&rest, DER_INTEGER))
		numbers++;
	if (numbers > 0)
		return numbers == 8;
	(void)skip(&rest, DER_SEQUENCE);
	return skip(&rest, DER_OCTET_STRING);
}

/* `in` is the content of the outermost SEQUENCE. */
static enum certfile_kind kind_of(struct span in)
{
	struct span first;

	if (skip(&in, DER_INTEGER))
		return is_private_key(in) ? CERTFILE_KEY : CERTFILE_OTHER;
	if (!der_take(&in, DER_SEQUENCE, &first, NULL))
		return CERTFILE_OTHER;
	if (skip(&in, DER_SEQUENCE))
		return skip(&in, DER_BIT_STRING) && in.len == 0
			   ? kind_of_signed(first)
			   : CERTFILE_OTHER;
	if (!skip(&first, DER_OID))
		return CERTFILE_OTHER;
	if (skip(&in, DER_BIT_STRING))
		return in.len == 0 ? CERTFILE_PUBLIC_KEY : CERTFILE_OTHER;
	return skip(&in, DER_OCTET_STRING) && in.len == 0
		   ? CERTFILE_ENCRYPTED_KEY
		   : CERTFILE_OTHER;
}

/* ---- BER, in which Java and NSS write PKCS #7 (X.690 §8.1.3) ---- */

/* Reads a tag and a length, which is SIZE_MAX if it is indefinite. */
static bool ber_header(struct reader *r, uint8_t *tag, size_t *len)
{
	uint8_t first;

	*tag = read_u8(r);
	first = read_u8(r);
	*len = first == BER_INDEFINITE ? SIZE_MAX : first;
	if (first > BER_INDEFINITE + 4)
		return false;
	if (first > BER_INDEFINITE) {
		*len = 0;
		for (unsigned i = BER_INDEFINITE; i < first; i++)
			*len = *len << 8 | read_u8(r);
	}
	return !r->bad;
}

/* Moves past the end-of-contents octets of a value of indefinite length. */
static bool ber_skip_contents(struct reader *r)
{
	for (unsigned depth = 1; depth > 0;) {
		uint8_t tag;
		size_t len;

		if (depth > BER_DEPTH_MAX || !ber_header(r, &tag, &len))
			return false;
		if (len == SIZE_MAX)
			depth++;
		else if (tag == 0 && len == 0)
			depth--;
		else
			(void)read_span(r, len);
	}
	return true;
}

static bool ber_take(struct span *in, unsigned want, struct span *content)
{
	struct reader r;
	uint8_t tag;
	size_t len;

	reader_init(&r, *in);
	if (!ber_header(&r, &tag, &len) || tag != want)
		return false;
	if (len == SIZE_MAX) {
		struct reader end = r;

		if (!ber_skip_contents(&end))
			return false;
		*content = read_span(&r, r.left - end.left - 2);
		r = end;
	} else {
		*content = read_span(&r, len);
	}
	if (!r.bad)
		*in = span_of(r.p, r.left);
	return !r.bad;
}

/* ---- PKCS #7 (RFC 5652 §5.1) ---- */

static enum code take_set(
    struct certfile_scan *s, struct span set, enum certfile_kind kind)
{
	enum code rc = E_OK;

	for (size_t n = 1; rc == E_OK && set.len > 0; n++) {
		struct span content, whole;

		if (!der_take(&set, DER_SEQUENCE, &content, &whole) ||
		    kind_of(content) != kind)
			return certfile_fail(s,
			    "%s %zu of the PKCS #7 data is damaged or is not "
			    "X.509",
			    kind == CERTFILE_CRL ? "CRL" : "certificate", n);
		rc = certfile_add(s, kind, whole);
	}
	return rc;
}

/* `in` follows the content type. */
static enum code take_pkcs7(struct certfile_scan *s, struct span in)
{
	struct span wrapped, data, unused;
	struct span certs = SPAN_EMPTY, crls = SPAN_EMPTY;
	enum code rc;

	if (!ber_take(&in, DER_CONSTRUCTED_0, &wrapped) ||
	    !ber_take(&wrapped, DER_SEQUENCE, &data) ||
	    !ber_take(&data, DER_INTEGER, &unused) ||
	    !ber_take(&data, DER_SET, &unused) ||
	    !ber_take(&data, DER_SEQUENCE, &unused))
		return certfile_fail(s, "the PKCS #7 data is damaged");
	(void)ber_take(&data, DER_CONSTRUCTED_0, &certs);
	(void)ber_take(&data, DER_CONSTRUCTED_0 + 1, &crls);
	if (!ber_take(&data, DER_SET, &unused) || data.len > 0)
		return certfile_fail(s, "the PKCS #7 data is damaged");
	if (certs.len == 0 && crls.len == 0)
		return certfile_fail(
		    s, "the PKCS #7 data holds no certificate and no CRL");
	rc = take_set(s, certs, CERTFILE_CERT);
	return rc == E_OK ? take_set(s, crls, CERTFILE_CRL) : rc;
}

/* ---- Values ---- */

/* RFC 7292 §4. */
static bool is_pkcs12(struct span in)
{
	struct span version, info;

	return der_take(&in, DER_INTEGER, &version, NULL) &&
	       span_eq_str(version, "\x03") &&
	       ber_take(&in, DER_SEQUENCE, &info) && skip(&info, DER_OID);
}

static enum code take_value(
    struct certfile_scan *s, struct span *in, size_t offset)
{
	struct span start = *in, content, rest, oid, whole;

	if (!ber_take(in, DER_SEQUENCE, &content))
		return certfile_fail(s,
		    "the DER data at byte %zu is truncated or damaged; copy "
		    "or export it again",
		    offset);
	rest = content;
	if (der_take(&rest, DER_OID, &oid, NULL) &&
	    span_eq(oid, der_oid_bytes(OID_CMS_SIGNED)))
		return take_pkcs7(s, rest);
	if (is_pkcs12(content))
		return certfile_fail(s,
		    "PKCS #12 is not supported; convert it with `openssl "
		    "pkcs12 -nodes -in FILE`");
	if (!der_take(&start, DER_SEQUENCE, &content, &whole) ||
	    kind_of(content) == CERTFILE_OTHER)
		return certfile_fail(s,
		    "the DER data at byte %zu is not a certificate, CRL, CSR, "
		    "key or PKCS #7 bundle",
		    offset);
	return certfile_add(s, kind_of(content), whole);
}

bool certfile_is_der(struct span in)
{
	struct span content;

	/* 0x30 is also the digit 0, so a short value must be a known one. */
	if (in.len < 2 || in.p[0] != DER_SEQUENCE)
		return false;
	if (in.p[1] >= BER_INDEFINITE)
		return in.p[1] <= BER_INDEFINITE + 4;
	return der_take(&in, DER_SEQUENCE, &content, NULL) &&
	       kind_of(content) != CERTFILE_OTHER;
}

enum code certfile_scan_der(struct certfile_scan *s, struct span in)
{
	size_t size = in.len;
	enum code rc;

	/* A shell or an editor may have added a line end. */
	do
		rc = take_value(s, &in, size - in.len);
	while (rc == E_OK && in.len > 0 &&
	       (in.p[0] == DER_SEQUENCE || text_trim(in).len > 0));
	return rc;
}

/* The certificate is followed by a SEQUENCE of trusted uses, [0] rejected uses,
 * and a name and key identifier that restrict nothing. */
enum code certfile_scan_trusted(struct certfile_scan *s, struct span in)
{
	struct span content, whole, settings = SPAN_EMPTY;

	if (!der_take(&in, DER_SEQUENCE, &content, &whole) ||
	    (in.len > 0 && !der_take(&in, DER_SEQUENCE, &settings, NULL)) ||
	    in.len > 0)
		return certfile_fail(
		    s, "the TRUSTED CERTIFICATE is truncated or damaged");
	if (skip(&settings, DER_SEQUENCE) || skip(&settings, DER_CONSTRUCTED_0))
		return certfile_fail(s,
		    "the TRUSTED CERTIFICATE has OpenSSL trust settings, which "
		    "quorate cannot keep; to use it without them, convert it "
		    "with `openssl x509 -in FILE`");
	return certfile_scan_der(s, whole);
}
