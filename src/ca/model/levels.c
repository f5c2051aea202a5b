/* levels.c -- The table of feature levels.  It is alone in its file, so that
 * tests can link a build that supports one more. */
#include "ca/model/levels.h"

static const char *const releases[] = {
    [CA_LEVEL_1_0] = "1.0.0",
    [CA_LEVEL_1_1] = "1.1.0",
    [CA_LEVEL_1_2] = "1.2.0",
    [CA_LEVEL_1_3] = "1.3.0",
    [CA_LEVEL_1_4] = "1.4.0",
};

uint32_t ca_level_max(void)
{
	return sizeof(releases) / sizeof(releases[0]) - 1;
}

const char *ca_level_release(uint32_t level)
{
	return level >= CA_LEVEL_1_0 && level <= ca_level_max()
		   ? releases[level]
		   : "";
}
