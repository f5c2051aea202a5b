/* deny_marks.h -- What writers without a quorum tell each other about the
 * blocks under a deny rule, in an annotation of the policy (ADR 105).  Pure.
 *
 * Marks are a JSON object with a key for each rule and block: true while the
 * block stands, and false once it is lifted.  False is final, so writers do not
 * fight. */
#ifndef QUORATE_DENY_DENY_MARKS_H
#define QUORATE_DENY_DENY_MARKS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* So many stay well within the 256 KiB for an object's annotations. */
#define DENY_MARKS_MAX 2000

/* text may be NULL.  What is no mark is dropped.  NULL: out of memory. */
json_t *deny_marks_read(const char *text);
/* The annotation's value, the same for equal marks.  NULL: out of memory. */
json_t *deny_marks_text(const json_t *marks);

/* In the rest, blocks is {ID: does it stand?}, as one writer knows them.  The
 * first two return false for lack of memory. */

/* id: as in ca/model/blocks.h.  A lifted block stays lifted. */
bool deny_blocks_set(json_t *blocks, const uint8_t *id, bool stands);
/* A node keeps the rule of a lifted block with a block of its own, so that a
 * writer who knows fewer certificates does not remove it.  id: a key of blocks.
 */
bool deny_blocks_hold(
    json_t *blocks, const char *id, uint64_t node, bool stands);

/* Adds them.  True: that has lifted the last block of the rule.  A block that
 * finds no room keeps every rule from that. */
bool deny_marks_join(json_t *marks, const char *rule, json_t *blocks);
/* Are there some, and has a writer lifted each? */
bool deny_marks_end(const json_t *marks, const char *rule, json_t *blocks);

#endif
