/* decode.h -- Turns DER into OpenSSL's X509, and reads its times and strings.
 *
 * The decoder is OpenSSL's.  It accepts any CA's certificate, including some
 * that are not strict DER, and verifies nothing.  OpenSSL's error queue is
 * empty after a certificate is decoded.  Reentrant; any thread. */
#ifndef QUORATE_PKI_X509_DECODE_H
#define QUORATE_PKI_X509_DECODE_H

#include <openssl/x509.h>

#include "base/buf.h"

/* The certificate at the start of der, for X509_free; bytes after it are
 * ignored.  NULL if der is empty or malformed. */
X509 *pki_cert_decode(struct span der);
/* The same, but NULL if any byte follows the certificate. */
X509 *pki_cert_decode_exact(struct span der);

/* A time before 1970 becomes 0.  False if t is NULL or malformed; *unix_s is
 * then unchanged. */
bool pki_time_read(const ASN1_TIME *t, uint64_t *unix_s);
/* The same, with 0 if t is NULL or malformed. */
uint64_t pki_time_s(const ASN1_TIME *t);

/* The content octets, borrowed from s; empty if s is NULL. */
struct span pki_string_span(const ASN1_STRING *s);

#endif
