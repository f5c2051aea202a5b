/* serial_sign.c -- See serial_sign.h. */
#include "ca/model/serial_sign.h"

#define NEGATIVE "sign=-\n"
#define VERSION_TAG 0xa0

void serial_sign_set(struct inventory_item *it, struct span integer)
{
	it->serial = inventory_serial(integer);
	if (integer.len > 0 && integer.p[0] >= 0x80)
		it->notes = span_str(NEGATIVE);
}

/* Steps into a DER value, and returns its tag. */
static uint8_t enter(struct reader *r)
{
	uint8_t tag = read_u8(r), len = read_u8(r);

	if (len > 0x80)
		(void)read_span(r, len - 0x80U);
	return tag;
}

/* From the DER, because what release 1.1 imported has no note. */
bool serial_sign_is_negative(const struct inventory_item *cert)
{
	struct reader r;

	reader_init(&r, cert->der);
	(void)enter(&r); /* Certificate */
	(void)enter(&r); /* TBSCertificate */
	if (enter(&r) == VERSION_TAG) {
		(void)read_span(&r, 3);
		(void)enter(&r);
	}
	return read_u8(&r) >= 0x80;
}

/* If neither has the note, both may be negative and from release 1.1. */
bool serial_sign_agrees(
    const struct inventory_item *entry, const struct inventory_item *cert)
{
	return span_eq_str(entry->notes, NEGATIVE)
		   ? serial_sign_is_negative(cert)
		   : !span_eq_str(cert->notes, NEGATIVE);
}
