/* needle.h -- Looks for the text that a person typed in a certificate's names.
 * Pure.  Without memory, it finds only the text as it was typed. */
#ifndef QUORATE_CA_NEEDLE_H
#define QUORATE_CA_NEEDLE_H

#include "base/buf.h"

/* It points into itself, so it cannot be copied. */
struct needle {
	/* Unless it spans fields, one of these is part of every text that
	 * matches, or of that text's needle_fold(). */
	struct span typed, folded, bare; /* bare may be empty: there is none */
	/* It may have escapes, or span the fields of a subject. */
	bool spans_fields;
	struct span address; /* the octets, if it is an IP address */
	/* Private. */
	bool ends_host; /* bare matches only where a host name ends */
	struct buf owned;
	uint8_t octets[16];
	char address_text[48];
};

void needle_init(struct needle *n, struct span typed);
void needle_free(struct needle *n);
bool needle_in_name(const struct needle *n, struct span name);
/* dn: as RFC 4514 writes it. */
bool needle_in_dn(const struct needle *n, struct span dn);

/* Fills an empty buffer with the forms in which a name is compared. */
void needle_fold(struct buf *out, struct span name);
/* Whether it may have an internationalized label, which folding decodes. */
bool needle_has_idn(struct span text);

/* Ignores the case of ASCII letters.  A search runs it over every record. */
bool needle_contains(struct span text, struct span part);

#endif
