/* own_address.h -- Compares this node's configuration and Service with its
 * addresses in the log.  Owned by the node loop. */
#ifndef QUORATE_NODE_OBSERVE_OWN_ADDRESS_H
#define QUORATE_NODE_OBSERVE_OWN_ADDRESS_H

#include "ca/ca.h"

struct node;

enum code own_address_start(struct node *n, struct err *e) MUST_CHECK;
void own_address_close(struct node *n);
void own_address_check(struct node *n); /* by the clock */

/* How they differ, with the command to run; "" if they agree. */
const char *own_address_alarm(const struct node *n);
/* Is that node dialed at an address that the log will not get?  Then out has
 * the alarm. */
bool own_address_stranded(
    const struct node *n, const struct ca_node *one, char *out, size_t size);

/* Appends the shortest `quorate member set-address` that leads from one to the
 * other, quoted for a shell. */
void own_address_command(struct buf *out, const struct ca_address *from,
    const struct ca_address *to);

#endif
