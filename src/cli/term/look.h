/* look.h -- values as people read them: 3h, 12 MiB, shop/cart. */
#ifndef QUORATE_CLI_LOOK_H
#define QUORATE_CLI_LOOK_H

#include <jansson.h>

#include "base/buf.h"

#define LOOK_SIZE 32
#define LOOK_HASH_LEN 12 /* digits: where one is asked for, they are enough */

/* About so long, in the largest unit of which there are two: 90s, 5m, 3h. */
const char *look_age(char out[LOOK_SIZE], uint64_t s);

/* A value as its column wants it (enum look).  Control and non-UTF-8 bytes
 * become \xNN. */
void look_add(struct buf *out, const json_t *v, unsigned look);
void look_add_text(struct buf *out, const char *s);

#endif
