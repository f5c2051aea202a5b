/* integrity.h -- Checks the whole state: at start-up, or in the background
 * (ADR 17).  For the node loop. */
#ifndef QUORATE_NODE_RECOVERY_INTEGRITY_H
#define QUORATE_NODE_RECOVERY_INTEGRITY_H

#include "base/buf.h"

struct node;

/* Do all rows of the state belong together?  E_CORRUPT.  If the store was
 * opened with a summary, integrity_run finds that out later. */
enum code integrity_check(struct node *n, struct err *e) MUST_CHECK;
/* In each turn.  E_CORRUPT: the process must end, and heals when it starts. */
enum code integrity_run(struct node *n, struct err *e) MUST_CHECK;
/* "running", "postponed" or "done". */
const char *integrity_state(const struct node *n);
/* After the last commit of a clean stop: end the check, and leave a summary
 * for the next start.  E_CORRUPT as above. */
enum code integrity_stop(struct node *n, struct err *e) MUST_CHECK;
/* The process exits with an error.  Damage can cause any error, so the next
 * start checks everything first, and repairs what it finds. */
void integrity_fail(struct node *n);

#endif
