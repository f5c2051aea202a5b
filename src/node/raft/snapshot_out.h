/* snapshot_out.h -- Sends a snapshot to a peer. */
#ifndef QUORATE_NODE_RAFT_SNAPSHOT_OUT_H
#define QUORATE_NODE_RAFT_SNAPSHOT_OUT_H

#include "wire/wire.h"

struct node;
struct peer;

void snapshot_out_start(struct node *n, const struct raft_message *m);
/* Those that wait begin with the state as it is: its head will be signed. */
void snapshot_out_open(struct node *n);
/* A majority has signed this one. */
void snapshot_out_signed(struct node *n, const struct ca_signed_head *s);
void snapshot_out_ack(struct node *n, struct peer *p, const struct wire_ack *a);
void snapshot_out_tick(struct node *n);
/* Is one being sent? */
bool snapshot_out_any(const struct node *n);
/* Has p's waited for its signed head for longer than a quorum would take? */
bool snapshot_out_lacks_majority(const struct peer *p);
/* While one is sent: raft goes on after this entry when it is there. */
uint64_t snapshot_out_index(const struct peer *p);
void snapshot_out_stop(struct node *n, struct peer *p, bool ok);

#endif
