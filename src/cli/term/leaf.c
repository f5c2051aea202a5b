#include "cli/term/leaf.h"

#include <stdio.h>
#include <string.h>

#include <openssl/x509v3.h>

#include "base/text.h"
#include "cli/cleanup.h"
#include "json/json.h"
#include "pki/pki.h"
#include "pki/x509/decode.h"

static void read_serial(struct leaf *out, const X509 *x)
{
	const ASN1_INTEGER *n = X509_get0_serialNumber(x);
	const ASN1_STRING *s = n;
	int len = ASN1_STRING_length(s);

	out->serial[0] = '\0';
	if (len > 0 && 2 * len < (int)sizeof(out->serial))
		hex_encode(out->serial, ASN1_STRING_get0_data(s), (size_t)len);
}

static uint64_t read_time(char out[32], const ASN1_TIME *t)
{
	uint64_t unix_s;

	if (!pki_time_read(t, &unix_s)) {
		snprintf(out, 32, "-");
		return 0;
	}
	time_text_s(out, unix_s);
	return unix_s;
}

static void read_identity(struct leaf *out, const X509 *x)
{
	GENERAL_NAMES *names =
	    X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL);

	out->identity[0] = '\0';
	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		const GENERAL_NAME *g = sk_GENERAL_NAME_value(names, i);

		if (g->type != GEN_URI)
			continue;
		snprintf(out->identity, sizeof(out->identity), "%.*s",
		    ASN1_STRING_length(g->d.uniformResourceIdentifier),
		    (const char *)ASN1_STRING_get0_data(
			g->d.uniformResourceIdentifier));
		break;
	}
	GENERAL_NAMES_free(names);
}

enum code leaf_read_der(struct span cert, struct leaf *out, struct err *e)
{
	CLEANUP(X509_freep) X509 *x = pki_cert_decode(cert);

	if (x == NULL)
		return err_set(e, E_INVAL, "not a certificate");
	read_serial(out, x);
	read_identity(out, x);
	(void)read_time(out->not_before, X509_get0_notBefore(x));
	out->not_after_s = read_time(out->not_after, X509_get0_notAfter(x));
	X509_NAME_oneline(
	    X509_get_issuer_name(x), out->issuer, (int)sizeof(out->issuer));
	return E_OK;
}

enum code leaf_read(struct span chain, struct leaf *out, struct err *e)
{
	CLEANUP(buf_free) struct buf der = {0};
	enum code rc;

	rc = pki_pem_first(chain, "CERTIFICATE", &der, e);
	return rc == E_OK ? leaf_read_der(buf_span(&der), out, e) : rc;
}
