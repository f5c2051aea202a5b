/* dn.h -- Distinguished names (RFC 5280 §4.1.2.4) as people type them. */
#ifndef QUORATE_PKI_DN_H
#define QUORATE_PKI_DN_H

#include "base/buf.h"

#define PKI_DN_TEXT_MAX 1024
#define PKI_DN_ATTRIBUTES_MAX 16

/* Appends the DER Name for either form:
 *   CN=Mesh CA,O=Corp\, Inc.,C=US     RFC 4514: the last RDN comes first
 *   /C=US/O=Corp, Inc./CN=Mesh CA     openssl -subj: in the encoded order
 * The text is UTF-8.  Values have the string type and the upper bound that
 * RFC 5280 gives their attribute.  Errors: E_INVAL, with the cause. */
enum code pki_dn_parse(
    struct buf *der, struct span text, struct err *e) MUST_CHECK;
/* The same for a comparison that ignores the order, which may be ambiguous. */
enum code pki_dn_parse_unordered(
    struct buf *der, struct span text, struct err *e) MUST_CHECK;

/* Appends a DER Name in RFC 4514 form.  The output is printable ASCII: any
 * other byte is escaped.  Errors: E_INVAL. */
enum code pki_dn_text(
    struct buf *out, struct span name, struct err *e) MUST_CHECK;

#endif
