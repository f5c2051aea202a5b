/* Durations, times, sizes and serials: what is read, written plainly, is read
 * as the same value. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/values.h"
#include "base/when.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span text = span_of(data, size);
	char plain[80], digits[80], doubt[WHEN_DATE_SIZE];
	uint64_t n, again;
	struct tm tm;

	if (duration_read(text, &n)) {
		snprintf(plain, sizeof(plain), "%llums", (unsigned long long)n);
		HOLDS(duration_read(span_str(plain), &again) && again == n);
	}
	if (size_read(text, &n)) {
		snprintf(plain, sizeof(plain), "%llu", (unsigned long long)n);
		HOLDS(size_read(span_str(plain), &again) && again == n);
	}
	if (time_read(text, &n) &&
	    gmtime_r(&(time_t){(time_t)(n / 1000)}, &tm)->tm_year < 8100) {
		HOLDS(strftime(plain, sizeof(plain), "%FT%TZ", &tm) > 0);
		HOLDS(time_read(span_str(plain), &again) &&
		      again == n - n % 1000);
	}
	if (when_since(text, 1ULL << 41, &n, doubt, NULL) == E_OK)
		HOLDS(
		    when_until(text, 1ULL << 41, &again, doubt, NULL) == E_OK &&
		    again - n < 86400000);
	if (hex_spelled(plain, sizeof(plain), text) > 0)
		HOLDS(hex_spelled(digits, sizeof(digits), span_str(plain)) ==
			  strlen(plain) &&
		      strcmp(digits, plain) == 0);
	for (struct span item, rest = value_list(text);
	     value_list_next(&rest, &item);)
		HOLDS(memchr(item.p, ',', item.len) == NULL);
	return 0;
}
