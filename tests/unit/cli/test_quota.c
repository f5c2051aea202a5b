/* Refusals by a ResourceQuota. */
#include "../test.h"

#include "cli/recovery/quota.h"

/* Adds "rN=QUANTITY,", and returns the quantity in thousandths. */
static uint64_t draw_quantity(unsigned *seed, int resource, struct buf *out)
{
	static const struct {
		const char *suffix;
		uint64_t thousandths;
	} units[] = {{"m", 1}, {"", 1000}, {"k", 1000000}, {"Ki", 1024000},
	    {"M", 1000000000}, {"Mi", 1000ULL << 20}, {"Gi", 1000ULL << 30}};
	size_t unit = (size_t)rand_r(seed) % (sizeof(units) / sizeof(*units));
	unsigned count = 990 + (unsigned)rand_r(seed) % 40;

	buf_printf(out, "r%d=%u%s,", resource, count, units[unit].suffix);
	return count * units[unit].thousandths;
}

TEST(the_nodes_share_helps_unless_a_resource_is_overdrawn)
{
	for (unsigned round = 0, seed = 1; round < 5000; round++) {
		struct buf used = {0}, limited = {0};
		bool fits = true;

		for (int r = rand_r(&seed) % 3; r >= 0; r--) {
			uint64_t taken = draw_quantity(&seed, r, &used);

			fits &= taken <= draw_quantity(&seed, r, &limited);
		}
		err_set(&err, E_DENIED,
		    "exceeded quota: q, requested: r0=1, used: %.*s limited: "
		    "%.*s",
		    SPAN_ARG(buf_span(&used)), SPAN_ARG(buf_span(&limited)));
		assert_int_equal(quota_needs_nodes_share(&err), fits);
		buf_free(&used);
		buf_free(&limited);
	}
}
