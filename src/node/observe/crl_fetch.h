/* crl_fetch.h -- Fetches the CRLs of corporate CAs, on a thread of its own
 * (docs/internals/adr/0072).  Called by the node loop. */
#ifndef QUORATE_NODE_OBSERVE_CRL_FETCH_H
#define QUORATE_NODE_OBSERVE_CRL_FETCH_H

#include "base/buf.h"

struct node;
struct crl_fetcher;

enum code crl_fetch_start(struct node *n, struct err *e) MUST_CHECK;
/* Tells the fetcher whether another member succeeds.  While this node does
 * not, it obeys the revocations that members tell of. */
void crl_fetch_note_peers(struct node *n);
/* Writes a warning if a CA names a delta CRL that is not read, or else "". */
void crl_fetch_warning(struct node *n, char *out, size_t size);
/* After its errand has stopped.  NULL is fine. */
void crl_fetch_free(struct crl_fetcher *f);

#endif
