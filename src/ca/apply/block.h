/* block.h -- The key of a block's row.  ca/internal.h has the checks. */
#ifndef QUORATE_CA_APPLY_BLOCK_H
#define QUORATE_CA_APPLY_BLOCK_H

#include "ca/internal.h"

struct span block_key(
    uint8_t key[CA_BLOCK_KEY_LEN], enum ca_revoke_by by, struct span what);

#endif
