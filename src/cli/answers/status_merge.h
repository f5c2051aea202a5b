/* status_merge.h -- Adds to one node's status what only the other nodes know of
 * themselves: alarms, held deny rules, older CRLs and key copies.  The result
 * is JSON, because `quorate status -o json` prints it.  These take any JSON. */
#ifndef QUORATE_CLI_ANSWERS_STATUS_MERGE_H
#define QUORATE_CLI_ANSWERS_STATUS_MERGE_H

#include <stdint.h>

#include "cli/answers/yes_no.h"

/* The other members that the node reaches.  Returns how many, at most max. */
size_t status_others(const json_t *status, uint64_t *ids, size_t max);
uint64_t status_id(const json_t *status);
/* Any of the others may be NULL.  It also sets `not_asked` to the rows of the
 * members that the node reaches, and that are not among the others. */
void status_merge(json_t *status, json_t *const *others, size_t n);

/* A deny rule that outlasts its lifted block.  Texts borrow from the row. */
struct held_rule {
	const char *rule, *why, *until;
	const char *removed_issuer; /* the key ID of one that it waits for */
	struct yes_no released;     /* its removal is under way */
};
struct held_rule held_rule_of(const json_t *row);
/* An array of such rows; NULL if no node says. */
json_t *status_held_rules(const json_t *status);
/* The row of a rule among those, or NULL. */
json_t *held_rule_find(const json_t *rows, const char *rule);
/* The row that the rule in the question would have after a lift, or NULL. */
json_t *status_after_lift(const json_t *status);

#endif
