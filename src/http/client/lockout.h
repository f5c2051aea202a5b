/* lockout.h -- Holds back a password that a proxy has refused, so that retries
 * do not lock the account.  One table for the process; any thread. */
#ifndef QUORATE_HTTP_LOCKOUT_H
#define QUORATE_HTTP_LOCKOUT_H

#include "http/client/egress.h"

/* Notes a 407 for a request to that host. */
void lockout_note(const struct egress *p, const char *host, uint64_t now_ms);
bool lockout_holds(const struct egress *p, const char *host, uint64_t now_ms);

#endif
