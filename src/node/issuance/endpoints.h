/* endpoints.h -- Keeps the certificates of the SPIFFE bundle endpoints current
 * (ADR 101).  Owned by the node loop. */
#ifndef QUORATE_NODE_ISSUANCE_ENDPOINTS_H
#define QUORATE_NODE_ISSUANCE_ENDPOINTS_H

#include "front/front.h"

struct node;

enum code endpoints_start(struct node *n, struct err *e) MUST_CHECK;
void endpoints_check(struct node *n); /* by the clock */
void endpoints_report(
    const struct node *n, struct front_endpoint out[FRONT_PROFILES]);
void endpoints_close(struct node *n); /* after proposals_close */

#endif
