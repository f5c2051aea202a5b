/* levels.h -- The feature levels that this build supports
 * (docs/reference/feature-levels.md).
 *
 * A level fixes which entries exist and what applying them does.  Code decides
 * by the level in force, ca_view.level, and never by the build that it is in.
 * Any thread. */
#ifndef QUORATE_CA_LEVELS_H
#define QUORATE_CA_LEVELS_H

#include <stdint.h>

#define CA_LEVEL_1_0 6U
#define CA_LEVEL_1_1 7U
#define CA_LEVEL_1_2 8U
#define CA_LEVEL_1_3 9U
#define CA_LEVEL_1_4 10U
#define CA_LEVEL_LIMIT 255U /* the state keeps its level in one byte */
#define CA_VERSION_MAX 31   /* bytes of a version, such as 1.1.0 */

/* What a member that advertises no version runs. */
#define CA_VERSION_SILENT "1.0"

/* The highest level that this build supports. */
uint32_t ca_level_max(void);

/* The first release that supports a level; "" above ca_level_max(). */
const char *ca_level_release(uint32_t level);

#endif
