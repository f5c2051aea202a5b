/* backups.h -- The time of the trust domain's newest completed backup.
 *
 * The client that saved it tells one node.  Nodes pass the time on with each
 * status and keep it in a file, so all of them know it, at any feature level.
 * It is not signed, and decides nothing but a metric and a line of the status.
 */
#ifndef QUORATE_NODE_RECOVERY_BACKUPS_H
#define QUORATE_NODE_RECOVERY_BACKUPS_H

#include "base/buf.h"

struct node;

struct backups {
	uint64_t last_s;  /* Unix time of its tree head; 0: none is known */
	uint64_t next_ms; /* monotonic: peers cause no write before */
};

void backups_load(struct node *n);
void backups_hear(struct node *n, uint64_t last_s); /* from a peer */
/* For front_ops: from a client, on any thread but the loop's. */
enum code backups_saved(void *ctx, uint64_t time_s, struct err *e) MUST_CHECK;

#endif
