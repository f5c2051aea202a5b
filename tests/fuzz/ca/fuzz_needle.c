/* Search text: decoding and folding never lose a literal match. */
#include "../fuzz.h"
#include "ca/model/names.h"
#include "ca/model/serial_sign.h"
#include "ca/query/needle.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span other = span_of(data, size);
	struct span typed = name_next_part(&other, '\n');
	struct needle n;
	char digits[48];

	HOLDS(serial_sign_spelled(digits, sizeof(digits), typed) <
	      sizeof(digits));
	needle_init(&n, typed);
	HOLDS(needle_in_name(&n, typed) && needle_in_dn(&n, typed));
	HOLDS(needle_in_dn(&n, other) || n.address.len > 0 ||
	      !needle_contains(other, typed));
	needle_free(&n);
	return 0;
}
