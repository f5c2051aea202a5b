#include "cli/term/look.h"

#include <string.h>

#include "base/control_chars.h"
#include "base/text.h"
#include "cli/term/output.h"
#include "json/json.h"

/* ---- Text ---- */

static void add_escaped(struct buf *out, const char *s, size_t len)
{
	for (size_t n; len > 0; s += n, len -= n) {
		uint32_t c;

		if ((n = utf8_read(span_of(s, len), &c)) == 0)
			buf_printf(out, "\\x%02x", (unsigned char)s[n++]);
		else if (control_escape(out, span_of(s, n)) == 0)
			buf_add(out, s, n);
	}
}

void look_add_text(struct buf *out, const char *s)
{
	add_escaped(out, s, strlen(s));
}

static bool is_hash(const char *s, size_t len)
{
	return len >= 32 && strspn(s, "0123456789abcdef") == len;
}

/* Every SPIFFE ID that is logged is of our own trust domain. */
static void add_name(struct buf *out, const char *s, size_t len)
{
	const char *ns =
	    strncmp(s, "spiffe://", 9) == 0 ? strstr(s, "/ns/") : NULL;
	const char *sa = ns != NULL ? strstr(ns, "/sa/") : NULL;

	if (sa != NULL) {
		add_escaped(out, ns + 4, (size_t)(sa - ns - 4));
		buf_add_str(out, "/");
		look_add_text(out, sa + 4);
	} else {
		add_escaped(out, s, is_hash(s, len) ? LOOK_HASH_LEN : len);
	}
}

/* RFC 3339, as nodes say it, to the minute. */
static void add_time(struct buf *out, const char *s, size_t len)
{
	if (len < strlen("2026-01-31T12:00Z") || s[10] != 'T') {
		look_add_text(out, s);
		return;
	}
	add_escaped(out, s, 10);
	buf_add_str(out, " ");
	add_escaped(out, s + 11, 5);
}

static void add_string(struct buf *out, const json_t *v, unsigned look)
{
	const char *s = json_string_value(v);
	size_t len = strlen(s);

	if (len == 0)
		buf_add_str(out, "-");
	else if (look == AS_NAME)
		add_name(out, s, len);
	else if (look == AS_TIME)
		add_time(out, s, len);
	else
		look_add_text(out, s);
}

/* ---- Numbers ---- */

static const struct {
	char name;
	uint64_t s;
} units[] = {{'d', 86400}, {'h', 3600}, {'m', 60}, {'s', 1}};
#define UNITS (sizeof(units) / sizeof(units[0]))

const char *look_age(char out[LOOK_SIZE], uint64_t s)
{
	size_t i = 0;

	while (i + 1 < UNITS && s < 2 * units[i].s)
		i++;
	snprintf(out, LOOK_SIZE, "%llu%c", (unsigned long long)(s / units[i].s),
	    units[i].name);
	return out;
}

static void add_bytes(struct buf *out, uint64_t n)
{
	static const char *const names[] = {"B", "KiB", "MiB", "GiB", "TiB"};
	size_t i = 0;

	for (; n >= 10000 && i < 4; i++)
		n /= 1024;
	buf_printf(out, "%llu %s", (unsigned long long)n, names[i]);
}

static void add_number(struct buf *out, json_int_t n, unsigned look)
{
	uint64_t size = n < 0 ? 0 - (uint64_t)n : (uint64_t)n;
	char text[LOOK_SIZE];

	if (n < 0)
		buf_add_str(out, "-");
	if (look == AS_AGE_MS && size < 2000)
		buf_printf(out, "%llums", (unsigned long long)size);
	else if (look == AS_AGE || look == AS_AGE_MS)
		buf_add_str(
		    out, look_age(text, look == AS_AGE ? size : size / 1000));
	else if (look == AS_SPAN || (look == AS_SPAN_MS && size % 1000 == 0))
		buf_add_str(out,
		    duration_text(text, look == AS_SPAN ? size : size / 1000));
	else if (look == AS_SPAN_MS)
		buf_printf(out, "%llums", (unsigned long long)size);
	else if (look == AS_BYTES)
		add_bytes(out, size);
	else
		buf_printf(out, "%llu", (unsigned long long)size);
}

/* ---- Any ---- */

static void add_list(struct buf *out, const json_t *v, unsigned look)
{
	for (size_t i = 0; i < json_array_size(v); i++) {
		const json_t *row = json_array_get(v, i);

		buf_add_str(out, i > 0 ? "," : "");
		if (json_is_string(row))
			add_string(out, row, look);
	}
	if (json_array_size(v) == 0)
		buf_add_str(out, "-");
}

void look_add(struct buf *out, const json_t *v, unsigned look)
{
	look &= ~(unsigned)SPARE;
	switch (v == NULL ? JSON_NULL : json_typeof(v)) {
	case JSON_STRING: add_string(out, v, look); break;
	case JSON_INTEGER: add_number(out, json_integer_value(v), look); break;
	case JSON_TRUE: buf_add_str(out, "yes"); break;
	case JSON_FALSE: buf_add_str(out, "no"); break;
	case JSON_ARRAY: add_list(out, v, look); break;
	default: buf_add_str(out, look == AS_AGE_MS ? "never" : "-"); break;
	}
}
