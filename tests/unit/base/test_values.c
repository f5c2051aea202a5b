/* test_values.c -- Durations, times, sizes and serials in their spellings. */
#include <time.h>

#include "../test.h"
#include "base/text.h"
#include "base/values.h"

#define NO UINT64_MAX
#define AT 1769846400000ULL /* 2026-01-31T08:00:00Z */
#define DRAWS 20000

struct row {
	const char *text;
	uint64_t value;
};

static void all_read(
    bool (*read)(struct span, uint64_t *), const struct row *rows, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		uint64_t got;

		if (!read(span_str(rows[i].text), &got))
			got = NO;
		if (got != rows[i].value)
			fail_msg("\"%s\" is read as %llu", rows[i].text,
			    (unsigned long long)got);
	}
}

TEST(durations_are_read_as_go_writes_them)
{
	static const struct row rows[] = {{"0", 0}, {"90", 90000},
	    {"1h30m", 5400000}, {"24h0m0s", 86400000}, {"1.5h", 5400000},
	    {".5s", 500}, {"7d", 604800000}, {"1d 12h", 129600000},
	    {" 15m\n", 900000}, {"250ms", 250}, {"", NO}, {"h", NO}, {".", NO},
	    {"-1h", NO}, {"1h30", NO}, {"1 h", NO}, {"1M", NO}, {"1y", NO},
	    {"0.0001s", NO}, {"1,5h", NO}, {"18446744073709551615d", NO}};

	all_read(duration_read, rows, ROWS(rows));
}

TEST(times_are_read_with_their_zone)
{
	static const struct row rows[] = {{"2026-01-31", AT - 28800000},
	    {"2026-1-31T8:00", AT}, {"2026-01-31 08:00:00", AT},
	    {"2026-01-31t08:00:00z", AT}, {"2026-01-31T08:00:00.25Z", AT + 250},
	    {"2026-01-31T08:00:00.123456789Z", AT + 123},
	    {"2026-01-31T09:00:00+01:00", AT}, {"2026-01-31T02:30-0530", AT},
	    {"2026-01-31 09:00:00+01", AT}, {"2026-01-31 08:00:00 UTC", AT},
	    {"2026-01-31 09:00:00 +0100 CET", AT},
	    {"Jan 31 08:00:00 2026 GMT", AT},
	    {"Feb  1 08:00:00 2026 GMT", AT + 86400000},
	    {"2028-02-29", 1835395200000}, {"1970-01-01", 0},
	    {"2026-02-29", NO}, {"2026-02-31", NO}, {"2026-13-01", NO},
	    {"2026-00-10", NO}, {"2026-01-00", NO}, {"2026-01-31T24:00", NO},
	    {"2026-01-31T08:60", NO}, {"2026-01-31T08", NO},
	    {"2026-01-31 08:00 CST", NO}, {"2026-01-31T08:00+1", NO},
	    {"1969-12-31", NO}, {"31 08:00:00 2026", NO}, {"01/02/2026", NO},
	    {"20260131", NO}};

	all_read(time_read, rows, ROWS(rows));
}

TEST(sizes_are_kubernetes_quantities)
{
	static const struct row rows[] = {{"677", 677}, {"677 B", 677},
	    {"256Mi", 256 << 20}, {"256 MiB", 256 << 20}, {"1.5Gi", 3ULL << 29},
	    {"100M", 100000000}, {"2kB", 2000}, {"1e9", 1000000000},
	    {"2.68435456e+08", 256 << 20}, {"100m", NO}, {"1gb", NO},
	    {"0.1Ki", NO}, {"-1", NO}, {"1e", NO}, {"Mi", NO},
	    {"16777216Ti", NO}};

	all_read(size_read, rows, ROWS(rows));
}

TEST(booleans_are_those_of_yaml)
{
	bool b;

	assert_true(boolean_read(span_str("Yes"), &b) && b);
	assert_true(boolean_read(span_str("TRUE"), &b) && b);
	assert_true(boolean_read(span_str("off"), &b) && !b);
	assert_false(boolean_read(span_str("1"), &b));
	assert_false(boolean_read(span_str(""), &b));
}

TEST(a_serial_is_its_digits)
{
	static const char *const same[] = {"4a0bff", "4A:0B:FF", "4a-0b-ff",
	    "4a 0b ff", "4852735 (0x4a0bff)", "0x4A0BFF", "serial=4A0BFF\n",
	    "sha256:4a0bff", "SHA256 Fingerprint=4A:0B:FF",
	    "Serial Number:\n  4a:0b:ff"};
	static const char *const none[] = {
	    "", "0x", "-4a0bff", "4a0bfg", "md5:4a0bff", "4a0bff00"};
	char out[7];

	for (size_t i = 0; i < ROWS(same); i++) {
		assert_int_equal(
		    hex_spelled(out, sizeof(out), span_str(same[i])), 6);
		assert_string_equal(out, "4a0bff");
	}
	for (size_t i = 0; i < ROWS(none); i++)
		assert_int_equal(
		    hex_spelled(out, sizeof(out), span_str(none[i])), 0);
}

TEST(what_the_c_library_writes_is_read_back)
{
	unsigned short seed[3] = {29, 12, 1};

	for (int i = 0; i < DRAWS; i++) {
		time_t at = 86400 + (time_t)nrand48(seed) * 100, local;
		long east = nrand48(seed) % 1681 - 840, s = nrand48(seed);
		char text[80];
		struct tm tm;
		uint64_t got;

		local = at + east * 60;
		gmtime_r(&local, &tm);
		tm.tm_gmtoff = east * 60;
		assert_true(strftime(text, sizeof(text), "%FT%T%z", &tm) > 0);
		assert_true(time_read(span_str(text), &got));
		assert_int_equal(got, at * 1000);
		snprintf(text, sizeof(text), "%ldh%ldm%lds", s / 3600,
		    s / 60 % 60, s % 60);
		assert_true(duration_read(span_str(text), &got));
		assert_int_equal(got, s * 1000);
	}
}
