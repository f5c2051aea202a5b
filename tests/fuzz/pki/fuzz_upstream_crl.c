/* A corporate CRL, its CA's certificate, and the certificate below, one after
 * another.  Where OpenSSL reads them too, both agree on who is revoked and on
 * the signature.  Each distribution point is tried as a URL and a redirect. */
#include <stdlib.h>

#include <openssl/err.h>

#include "base/url.h"
#include "../fuzz.h"
#include "pki/foreign/foreign.h"
#include "pki/foreign/upstream_crl.h"

static bool lists(X509_CRL *crl, const X509 *cert)
{
	STACK_OF(X509_REVOKED) *all = X509_CRL_get_REVOKED(crl);

	for (int i = 0; i < sk_X509_REVOKED_num(all); i++)
		if (ASN1_INTEGER_cmp(X509_get0_serialNumber(cert),
			X509_REVOKED_get0_serialNumber(
			    sk_X509_REVOKED_value(all, i))) == 0)
			return true;
	return false;
}

static void compare(struct span der, struct span ca_der, struct span below_der,
    const struct ca_crl_facts *f, bool verified)
{
	X509_CRL *crl = d2i_X509_CRL(NULL, &der.p, (long)der.len);
	X509 *ca = d2i_X509(NULL, &ca_der.p, (long)ca_der.len);
	X509 *below = d2i_X509(NULL, &below_der.p, (long)below_der.len);

	if (crl != NULL && ca != NULL && below != NULL &&
	    ((!f->root_revoked && f->revoked != lists(crl, below)) ||
		ASN1_TIME_cmp_time_t(
		    X509_CRL_get0_nextUpdate(crl), (time_t)f->next_s) != 0 ||
		(verified && X509_CRL_verify(crl, X509_get0_pubkey(ca)) != 1)))
		abort();
	X509_CRL_free(crl);
	X509_free(ca);
	X509_free(below);
	ERR_clear_error();
}

static void resolve(struct span reference, const struct url *base)
{
	FREED struct buf out = {0};
	struct url parts;

	url_resolve(&out, base, reference);
	for (size_t i = 0; i < out.len; i++)
		if (out.p[i] <= ' ' || out.p[i] > '~')
			abort();
	if (url_parse(buf_span(&out), &parts, NULL) == E_OK &&
	    parts.host.len == 0)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span rest = span_of(data, size), crl, ca, urls[4];
	struct pki_summary summary;
	struct ca_crl_facts f, again;
	struct url base;

	if (!foreign_take_any(&rest, &crl) || !foreign_take_any(&rest, &ca))
		return 0;
	pki_crl_summary(crl, &summary);
	pki_cert_summary(rest, &summary);
	MUST(url_parse(span_str("http://a/b?c"), &base, &err));
	for (size_t n = pki_crl_urls(rest, urls, ROWS(urls)); n > 0; n--) {
		resolve(urls[n - 1], NULL);
		resolve(urls[n - 1], &base);
	}
	(void)pki_crl_claims(crl, ca, rest);
	if (pki_upstream_crl_inspect(crl, ca, rest, &f, NULL) != E_OK)
		f.delta_points = crl;
	for (size_t n =
		 pki_delta_crl_urls(rest, f.delta_points, urls, ROWS(urls));
	     n > 0; n--)
		resolve(urls[n - 1], NULL);
	if (pki_upstream_crl_facts(crl, ca, rest, &f, NULL) == E_OK)
		compare(crl, ca, rest, &f,
		    pki_upstream_crl_read(crl, ca, rest, &again, NULL) == E_OK);
	return 0;
}
