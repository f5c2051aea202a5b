/* The protocols that the ports serve. */
#include "../test.h"
#include "front/core/door.h"

/* With another protocol's bit it would get that one's profiles and metrics. */
TEST(each_protocol_has_the_bit_of_its_row)
{
#define X(symbol, name, ...) assert_int_equal(door_##name.id, CA_DOOR_##symbol);
	PROTOCOLS(X, X)
#undef X
}
