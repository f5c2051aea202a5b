/* next_levels.c -- Replaces src/ca/model/levels.c in quorated-next and
 * quorate-next. They stand for a later release that supports one more level,
 * and show what this build does when it meets that level. */
#include "ca/model/levels.h"

uint32_t ca_level_max(void)
{
	return CA_LEVEL_1_4 + 1;
}

const char *ca_level_release(uint32_t level)
{
	static const char *const releases[] = {
	    "1.0.0", "1.1.0", "1.2.0", "1.3.0", "1.4.0", "9.0.0"};

	return level >= CA_LEVEL_1_0 && level <= ca_level_max()
		   ? releases[level - CA_LEVEL_1_0]
		   : "";
}
