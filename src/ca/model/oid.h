/* oid.h -- Object identifiers as text.  Pure. */
#ifndef QUORATE_CA_OID_H
#define QUORATE_CA_OID_H

#include "base/buf.h"

#define CA_OID_TEXT_MAX 255

/* Is that an OID in its one dotted form, such as 1.3.6.1.4.1.32473.1? */
bool ca_is_oid(struct span text);

#endif
