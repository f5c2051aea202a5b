/* serial_sign.c -- See serial_sign.h. */
#include "ca/model/serial_sign.h"

#include <string.h>

#include "base/values.h"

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

/* Removes the first occurrence of the mark, but for its first `keep` bytes. */
static bool cut(char *text, const char *mark, size_t keep)
{
	char *at = strstr(text, mark);
	size_t len = strlen(mark);

	if (at != NULL)
		memmove(at + keep, at + len, strlen(at + len) + 1);
	return at != NULL;
}

/* The shortest two's complement of n digits, in whole bytes; 0 for zero. */
static size_t negate(char *digits, size_t n)
{
	static const char hex[] = "0123456789abcdef";
	size_t carry = 1, from = n % 2;

	for (size_t i = n; i-- > 0; carry /= 16) {
		carry += 15 - (size_t)(strchr(hex, digits[i]) - hex);
		digits[i] = hex[carry % 16];
	}
	while (strncmp(digits + from, "ff", 2) == 0 && digits[from + 2] >= '8')
		from += 2;
	memmove(digits, digits + from, n - from + 1);
	return carry == 0 ? n - from : 0;
}

size_t serial_sign_spelled(char *out, size_t size, struct span text)
{
	enum { PADDING = 3 }; /* for a byte of sign, and an odd digit */
	char s[VALUE_TEXT_MAX + 2] = " ";
	size_t n;

	if (size <= PADDING || !span_copy(s + 1, sizeof(s) - 1, text))
		return 0;
	if (cut(s, "(negative)", 0))
		return hex_spelled(out, size, span_str(s));
	if (!cut(s, "(Negative)", 0) && !cut(s, "=-", 1) && !cut(s, " -", 1))
		return 0;
	(void)cut(s, "(-", 1);
	memset(out, '0', PADDING);
	n = hex_spelled(out + PADDING, size - PADDING, span_str(s));
	return n > 0 ? negate(out, PADDING + n) : 0;
}
