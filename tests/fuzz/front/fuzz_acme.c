/* Requests at the door acme. */
#include "../door.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	door_play(CA_DOOR_ACME, span_of(data, size));
	return 0;
}

int fuzz_end(void)
{
	/* But for revocation: an input cannot say a certificate of this run. */
	return door_unreached(CA_DOOR_ACME) > 1;
}
