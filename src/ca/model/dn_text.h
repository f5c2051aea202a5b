/* dn_text.h -- Compares distinguished names that are given as text.  Pure, and
 * linear in the text.  Not for apply rules: see base/unicode.h. */
#ifndef QUORATE_CA_DN_TEXT_H
#define QUORATE_CA_DN_TEXT_H

#include "base/buf.h"

/* unicode_fold(), after decoding RFC 4514's escapes and OpenSSL's \xC3. */
void dn_text_fold(struct buf *out, struct span text);
/* Appends a folded line "type=value" for each attribute.  Names that match by
 * RFC 5280 §7.1 have the same key. */
void dn_text_key(struct buf *out, struct span name);
/* Without the "subject=" or "Issuer:" that a tool printed before it. */
struct span dn_text_unlabeled(struct span text);
/* Without the double quotes around it. */
struct span dn_text_unquoted(struct span s);

#endif
