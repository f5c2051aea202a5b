/* values.c -- See values.h. */
#include "base/values.h"

#include <string.h>
#include <time.h>

#include "base/network.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/url.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* ---- Taking from the front of a text ---- */

static bool is_blank(uint8_t c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static bool is_digit(struct span s)
{
	return s.len > 0 && s.p[0] >= '0' && s.p[0] <= '9';
}

static void drop(struct span *s, size_t n)
{
	*s = span_of(s->p + n, s->len - n);
}

static void drop_blanks(struct span *s)
{
	while (s->len > 0 && is_blank(s->p[0]))
		drop(s, 1);
}

static bool take(struct span *s, const char *word)
{
	size_t len = strlen(word);

	if (s->len < len || memcmp(s->p, word, len) != 0)
		return false;
	drop(s, len);
	return true;
}

static bool take_any_case(struct span *s, const char *word)
{
	size_t len = strlen(word);

	if (s->len < len || !text_is(span_of(s->p, len), word))
		return false;
	drop(s, len);
	return true;
}

static bool take_digits(struct span *s, size_t least, size_t most, int *out)
{
	size_t n = 0;

	for (*out = 0; n < most && is_digit(*s); n++, drop(s, 1))
		*out = *out * 10 + (s->p[0] - '0');
	return n >= least;
}

bool value_has_control(struct span text)
{
	while (text.len > 0) {
		uint8_t c = text.p[0];

		if (take(&text, "\r\n") || take(&text, "\n") ||
		    take(&text, "\t"))
			continue;
		drop(&text, 1);
		if (c < ' ' || c == 0x7f ||
		    (c == 0xc2 && text.len > 0 && text.p[0] < 0xa0)) /* C1 */
			return true;
	}
	return false;
}

static bool begin(struct span *s)
{
	if (s->len > VALUE_TEXT_MAX)
		return false;
	*s = text_trim(*s);
	return s->len > 0;
}

/* ---- Numbers with a unit ---- */

struct decimal {
	uint64_t whole, fraction, scale; /* whole + fraction / scale */
};

static bool add_digit(uint64_t *n, struct span *s)
{
	uint8_t digit = s->p[0] - '0';

	drop(s, 1);
	return !__builtin_mul_overflow(*n, 10, n) &&
	       !__builtin_add_overflow(*n, digit, n);
}

static bool take_decimal(struct span *s, struct decimal *d)
{
	bool has_digits = is_digit(*s);

	*d = (struct decimal){.scale = 1};
	while (is_digit(*s))
		if (!add_digit(&d->whole, s))
			return false;
	if (take(s, "."))
		for (; is_digit(*s); has_digits = true)
			if (!add_digit(&d->fraction, s) ||
			    __builtin_mul_overflow(d->scale, 10, &d->scale))
				return false;
	return has_digits;
}

/* False unless the product is a whole number, and the sum fits. */
static bool add_product(uint64_t *sum, const struct decimal *d, uint64_t unit)
{
	uint64_t whole, part;

	return !__builtin_mul_overflow(d->whole, unit, &whole) &&
	       !__builtin_mul_overflow(d->fraction, unit, &part) &&
	       part % d->scale == 0 &&
	       !__builtin_add_overflow(*sum, whole, sum) &&
	       !__builtin_add_overflow(*sum, part / d->scale, sum);
}

struct unit {
	const char *name; /* before any that it begins with */
	uint64_t size;
};

/* 0: none of them. */
static uint64_t take_unit(struct span *s, const struct unit *units, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (take(s, units[i].name))
			return units[i].size;
	return 0;
}

bool duration_read(struct span text, uint64_t *out_ms)
{
	static const struct unit units[] = {{"ms", 1}, {"s", 1000},
	    {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
	bool first = true;

	*out_ms = 0;
	if (!begin(&text))
		return false;
	for (; text.len > 0; first = false) {
		struct decimal d;
		uint64_t unit;

		if (!take_decimal(&text, &d))
			return false;
		unit = first && text.len == 0
			   ? 1000
			   : take_unit(&text, units, COUNT(units));
		if (unit == 0 || !add_product(out_ms, &d, unit))
			return false;
		drop_blanks(&text);
	}
	return true;
}

bool size_read(struct span text, uint64_t *out)
{
	static const struct unit units[] = {{"Ki", 1ULL << 10},
	    {"Mi", 1ULL << 20}, {"Gi", 1ULL << 30}, {"Ti", 1ULL << 40},
	    {"k", 1000}, {"K", 1000}, {"M", 1000000}, {"G", 1000000000},
	    {"T", 1000000000000}};
	struct decimal d;
	uint64_t unit = 1;
	int exponent;

	*out = 0;
	if (!begin(&text) || !take_decimal(&text, &d))
		return false;
	if (take_any_case(&text, "e+") || take_any_case(&text, "e")) {
		if (!take_digits(&text, 1, 2, &exponent) || exponent > 18)
			return false;
		while (exponent-- > 0)
			unit *= 10;
	} else {
		drop_blanks(&text);
		unit = take_unit(&text, units, COUNT(units));
		take(&text, "B");
	}
	return text.len == 0 && add_product(out, &d, unit > 0 ? unit : 1);
}

bool boolean_read(struct span text, bool *out)
{
	static const char *const words[] = {
	    "false", "true", "no", "yes", "off", "on", "n", "y"};

	*out = false;
	if (!begin(&text))
		return false;
	for (size_t i = 0; i < COUNT(words); i++)
		if (text_is(text, words[i])) {
			*out = i % 2 == 1;
			return true;
		}
	return false;
}

/* ---- Times ---- */

struct moment {
	int year, month, day, hour, minute, second, ms;
	int east_minutes;
};

static bool take_clock(struct span *s, struct moment *m)
{
	if (!take_digits(s, 1, 2, &m->hour) || !take(s, ":") ||
	    !take_digits(s, 1, 2, &m->minute))
		return false;
	if (!take(s, ":"))
		return true;
	if (!take_digits(s, 1, 2, &m->second))
		return false;
	if (!take(s, ".") && !take(s, ","))
		return true;
	if (!is_digit(*s))
		return false;
	for (int place = 100; is_digit(*s); place /= 10, drop(s, 1))
		m->ms += (s->p[0] - '0') * place;
	return true;
}

/* A zone's name counts only beside its offset: CST is several. */
static bool is_zone(struct span s, struct moment *m)
{
	int hours, minutes = 0, sign;

	drop_blanks(&s);
	if (s.len == 0 || text_is(s, "Z") || text_is(s, "UTC") ||
	    text_is(s, "GMT"))
		return true;
	sign = take(&s, "+") ? 1 : take(&s, "-") ? -1 : 0;
	if (sign == 0 || !take_digits(&s, 2, 2, &hours) || hours > 23)
		return false;
	if ((take(&s, ":") || is_digit(s)) &&
	    (!take_digits(&s, 2, 2, &minutes) || minutes > 59))
		return false;
	m->east_minutes = sign * (hours * 60 + minutes);
	if (take(&s, " "))
		while (s.len > 0 && s.p[0] >= 'A' && s.p[0] <= 'Z')
			drop(&s, 1);
	return s.len == 0;
}

static bool is_rfc3339(struct span s, struct moment *m)
{
	*m = (struct moment){0};
	if (!take_digits(&s, 4, 4, &m->year) || !take(&s, "-") ||
	    !take_digits(&s, 1, 2, &m->month) || !take(&s, "-") ||
	    !take_digits(&s, 1, 2, &m->day))
		return false;
	if (s.len == 0)
		return true;
	if (!take_any_case(&s, "T") && !take(&s, " "))
		return false;
	drop_blanks(&s);
	return take_clock(&s, m) && is_zone(s, m);
}

static bool is_openssl_time(struct span s, struct moment *m)
{
	static const char *const months[] = {"Jan", "Feb", "Mar", "Apr", "May",
	    "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};

	*m = (struct moment){.month = 1};
	if (!take(&s, "notBefore="))
		take(&s, "notAfter=");
	while (m->month <= 12 && !take(&s, months[m->month - 1]))
		m->month++;
	drop_blanks(&s);
	return take_digits(&s, 1, 2, &m->day) && take(&s, " ") &&
	       take_clock(&s, m) && take(&s, " ") &&
	       take_digits(&s, 4, 4, &m->year) && is_zone(s, m);
}

bool time_read(struct span text, uint64_t *out_ms)
{
	struct moment m;
	struct tm tm;
	int64_t s;

	*out_ms = 0;
	if (!begin(&text) ||
	    (!is_rfc3339(text, &m) && !is_openssl_time(text, &m)))
		return false;
	tm = (struct tm){
	    .tm_year = m.year - 1900, .tm_mon = m.month - 1, .tm_mday = m.day};
	s = timegm(&tm); /* it turns February 31 into March 3 */
	if (tm.tm_mon != m.month - 1 || tm.tm_mday != m.day || m.hour > 23 ||
	    m.minute > 59 || m.second > 60)
		return false;
	s += (m.hour * 60 + m.minute - m.east_minutes) * 60 + m.second;
	*out_ms = s < 0 ? 0 : (uint64_t)s * 1000 + (uint64_t)m.ms;
	return s >= 0;
}

/* ---- Serials and fingerprints ---- */

/* OpenSSL prints a short serial as "4096 (0x1000)". */
static void drop_decimal(struct span *text)
{
	struct span s = *text;

	while (is_digit(s))
		drop(&s, 1);
	drop_blanks(&s);
	if (take(&s, "(0x") && s.len > 0 && s.p[s.len - 1] == ')')
		*text = span_of(s.p, s.len - 1);
}

size_t hex_spelled(char *out, size_t size, struct span text)
{
	static const char *const labels[] = {"sha256 fingerprint=", "sha256:",
	    "serial=", "serial number:", "keyid:"};
	size_t n = 0, i = 0;

	if (!begin(&text))
		return 0;
	take(&text, "\xe2\x80\x8e"); /* from Windows' certificate dialog */
	while (i < COUNT(labels) && !take_any_case(&text, labels[i]))
		i++;
	drop_blanks(&text);
	drop_decimal(&text);
	take_any_case(&text, "0x");
	for (i = 0; i < text.len; i++) {
		uint8_t c = text.p[i];

		text_lower(&c, 1);
		if ((c == ':' || c == '-' || is_blank(c)) && n > 0 &&
		    i + 1 < text.len)
			continue;
		if (c == 0 || strchr("0123456789abcdef", c) == NULL ||
		    n + 1 >= size)
			return 0;
		out[n++] = (char)c;
	}
	if (n > 0)
		out[n] = '\0';
	return n;
}

bool hex_spelled_bytes(uint8_t *out, size_t len, struct span text)
{
	char digits[2 * 64 + 1];

	return hex_spelled(digits, sizeof(digits), text) > 0 &&
	       hex_decode(out, len, digits, NULL) == E_OK;
}

/* ---- Lists and URLs ---- */

static struct span inside(struct span s, uint8_t open, uint8_t close)
{
	return s.len >= 2 && s.p[0] == open && s.p[s.len - 1] == close &&
		       memchr(s.p + 1, close, s.len - 2) == NULL
		   ? span_of(s.p + 1, s.len - 2)
		   : s;
}

struct span value_list(struct span text)
{
	uint8_t octets[16];
	struct span all = text_trim(text), items = inside(all, '[', ']');

	if (items.len == 0 || address_octets(items, octets).len == 16)
		return all;
	return items;
}

bool value_list_next(struct span *list, struct span *item)
{
	for (*item = SPAN_EMPTY; item->len == 0 && list->len > 0;) {
		const uint8_t *comma = memchr(list->p, ',', list->len);
		size_t len =
		    comma != NULL ? (size_t)(comma - list->p) : list->len;
		struct span text = text_trim(span_of(list->p, len));

		*item = text.len > 2
			    ? inside(inside(text, '"', '"'), '\'', '\'')
			    : text;
		drop(list, len + (comma != NULL));
	}
	return item->len > 0;
}

enum code url_spelling_check(const char *name, struct span text, struct err *e)
{
	struct buf clean = {0};
	enum code rc;

	url_resolve(&clean, NULL, text_trim(text));
	rc = buf_check(&clean, e);
	if (rc == E_OK && clean.len > 0 &&
	    (!text_is_word(text) || memcmp(clean.p, text.p, clean.len) != 0))
		rc = err_set(e, E_INVAL, "%s has %s; write %.*s", name,
		    text_is_word(text) ? "capital letters in its scheme"
				       : "a space or a character beyond ASCII",
		    SPAN_ARG(buf_span(&clean)));
	buf_free(&clean);
	return rc;
}
