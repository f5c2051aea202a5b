/* wrap.c -- certificates, and parts of them, as other protocols have them. */
#include "pki/internal.h"
#include "pki/x509/decode.h"

/* RFC 5652 §5.1 */
enum code pki_certs_only(struct buf *der, struct span certs, struct err *e)
{
	size_t whole = der_begin(der), data, content;

	der_oid(der, OID_CMS_SIGNED);
	data = der_begin(der);
	der_u64(der, DER_INTEGER, 1);
	der_put(der, DER_SET, SPAN_EMPTY); /* digestAlgorithms */
	content = der_begin(der);
	der_oid(der, OID_CMS_DATA);
	der_end(der, content, DER_SEQUENCE);
	der_put(der, DER_CONSTRUCTED_0, certs);
	der_put(der, DER_SET, SPAN_EMPTY); /* signerInfos */
	der_end(der, data, DER_SEQUENCE);
	der_end(der, data, DER_CONSTRUCTED_0);
	der_end(der, whole, DER_SEQUENCE);
	return buf_check(der, e);
}

enum code pki_subject_text(struct buf *out, struct span cert, struct err *e)
{
	X509 *x = pki_cert_decode(cert);
	BIO *text = BIO_new(BIO_s_mem());
	char *p = NULL;
	long len = 0;

	if (x != NULL && text != NULL &&
	    X509_NAME_print_ex(
		text, X509_get_subject_name(x), 0, XN_FLAG_RFC2253) > 0)
		len = BIO_get_mem_data(text, &p);
	buf_add(out, p, (size_t)len);
	BIO_free(text);
	X509_free(x);
	return len > 0 ? openssl_done(buf_check(out, e))
		       : openssl_fault(e, "could not write a name");
}

enum code pki_cert_spki(struct buf *out, struct span cert, struct err *e)
{
	X509 *x = pki_cert_decode(cert);
	uint8_t *der = NULL;
	int len =
	    x == NULL ? 0 : i2d_X509_PUBKEY(X509_get_X509_PUBKEY(x), &der);

	if (len > 0)
		buf_add(out, der, (size_t)len);
	OPENSSL_free(der);
	X509_free(x);
	return openssl_done(
	    len > 0 ? buf_check(out, e)
		    : err_set(e, E_INVAL, "it is not a certificate"));
}
