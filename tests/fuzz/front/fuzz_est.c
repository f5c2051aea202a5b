/* Requests at the door est. */
#include "../door.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	door_play(CA_DOOR_EST, span_of(data, size));
	return 0;
}

int fuzz_end(void)
{
	return door_unreached(CA_DOOR_EST);
}
