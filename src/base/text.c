#include "base/text.h"

#include <openssl/crypto.h>
#include <sodium.h>
#include <string.h>
#include <time.h>

void hex_encode(char *out, const uint8_t *p, size_t len)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < len; i++) {
		out[2 * i] = digits[p[i] >> 4];
		out[2 * i + 1] = digits[p[i] & 15];
	}
	out[2 * len] = '\0';
}

static int hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

enum code hex_decode(uint8_t *out, size_t len, const char *s, struct err *e)
{
	if (strlen(s) != 2 * len)
		return err_set(e, E_INVAL,
		    "expected %zu hexadecimal digits, "
		    "got %zu",
		    2 * len, strlen(s));
	for (size_t i = 0; i < len; i++) {
		int hi = hex_digit(s[2 * i]), lo = hex_digit(s[2 * i + 1]);

		if (hi < 0 || lo < 0)
			return err_set(e, E_INVAL,
			    "not a hexadecimal digit "
			    "near position %zu",
			    2 * i + 1);
		out[i] = (uint8_t)(hi << 4 | lo);
	}
	return E_OK;
}

static int variant(enum base64_kind kind)
{
	return kind == BASE64_URL ? sodium_base64_VARIANT_URLSAFE_NO_PADDING
				  : sodium_base64_VARIANT_ORIGINAL;
}

bool base64_encode(struct buf *out, struct span in, enum base64_kind kind)
{
	size_t room = sodium_base64_encoded_len(in.len, variant(kind));

	if (out->failed || !buf_reserve(out, room))
		return false;
	sodium_bin2base64((char *)out->p + out->len, room,
	    in.len > 0 ? in.p : (const uint8_t *)"", in.len, variant(kind));
	out->len += strlen((char *)out->p + out->len);
	return true;
}

enum code base64_decode(
    struct buf *out, struct span in, enum base64_kind kind, struct err *e)
{
	size_t got, room = in.len / 4 * 3 + 3;

	if (out->failed || !buf_reserve(out, room))
		return err_nomem(e);
	if (in.len == 0)
		return E_OK;
	if (sodium_base642bin(out->p + out->len, room, (const char *)in.p,
		in.len, kind == BASE64_STD ? " \t\r\n" : NULL, &got, NULL,
		variant(kind)) != 0)
		return err_set(e, E_INVAL, "not valid %s",
		    kind == BASE64_URL ? "base64url" : "base64");
	out->len += got;
	return E_OK;
}

bool base64_exactly(uint8_t *out, size_t len, struct span in)
{
	size_t got;

	return text_is_word(in) &&
	       sodium_base642bin(out, len, (const char *)in.p, in.len, NULL,
		   &got, NULL, variant(BASE64_STD)) == 0 &&
	       got == len;
}

bool decimal_read(struct span s, uint64_t *out)
{
	*out = 0;
	for (size_t i = 0; i < s.len; i++) {
		if (i == 18 || s.p[i] < '0' || s.p[i] > '9')
			return false;
		*out = *out * 10 + (uint64_t)(s.p[i] - '0');
	}
	return s.len > 0;
}

bool text_is_word(struct span s)
{
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] <= ' ' || s.p[i] > '~')
			return false;
	return s.len > 0;
}

void text_lower(uint8_t *p, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (p[i] >= 'A' && p[i] <= 'Z')
			p[i] += 'a' - 'A';
}

bool text_is(struct span s, const char *word)
{
	return s.len == strlen(word) &&
	       strncasecmp((const char *)s.p, word, s.len) == 0;
}

/* By arithmetic, for apply and the signer: gmtime reads the time zone's file.
 */
void time_text_s(char out[32], uint64_t unix_s)
{
	const uint64_t last_s = 253402300799; /* of the year 9999 */
	uint64_t s = unix_s < last_s ? unix_s : last_s;
	struct tm tm = {.tm_year = 70, .tm_mday = 1};

	OPENSSL_gmtime_adj(&tm, (int)(s / 86400), (long)(s % 86400));
	if (strftime(out, 32, "%Y-%m-%dT%H:%M:%SZ", &tm) == 0)
		out[0] = '\0';
}

size_t utf8_read(struct span s, uint32_t *c)
{
	static const uint32_t least[] = {0, 0x80, 0x800, 0x10000};
	uint8_t first = s.len > 0 ? s.p[0] : 0;
	size_t more = (size_t)(first >= 0xc0) + (size_t)(first >= 0xe0) +
		      (size_t)(first >= 0xf0);
	uint32_t v = more == 0 ? first : first & (0x3fU >> more);

	if ((first & 0xc0) == 0x80 || first > 0xf4 || more >= s.len)
		return 0;
	for (size_t i = 1; i <= more; i++) {
		if ((s.p[i] & 0xc0) != 0x80)
			return 0;
		v = v << 6 | (s.p[i] & 0x3fU);
	}
	if (v < least[more] || v > 0x10ffff || (v >= 0xd800 && v <= 0xdfff))
		return 0;
	*c = v;
	return more + 1;
}

const char *time_said(char out[32], uint64_t unix_s)
{
	char whole[32];

	time_text_s(whole, unix_s);
	(void)snprintf(out, 32, "%.10s %.5s UTC", whole, whole + 11);
	return out;
}
