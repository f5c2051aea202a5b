/* serial_sign.h -- Tells -2 (FE) from 254 (00 FE) among imported items, whose
 * `serial` has no leading zero octets (RFC 5280 §4.1.2.2).  Pure. */
#ifndef QUORATE_CA_SERIAL_SIGN_H
#define QUORATE_CA_SERIAL_SIGN_H

#include "ca/model/inventory.h"

/* Sets the serial from the content of a DER INTEGER.  A negative one also sets
 * the notes, which only items from quorate's own earlier log have otherwise. */
void serial_sign_set(struct inventory_item *it, struct span integer);
bool serial_sign_is_negative(const struct inventory_item *cert);
/* Whether a CRL's entry with the certificate's `serial` also has its sign. */
bool serial_sign_agrees(
    const struct inventory_item *entry, const struct inventory_item *cert);
/* hex_spelled() for a negative serial: "serial=-02", "-2 (-0x2)",
 * "(Negative)02" and "fe(negative)" all give "fe", as DER has it.  0: it is not
 * one. */
size_t serial_sign_spelled(char *out, size_t size, struct span text);

#endif
