/* beyond.h -- Asks the members about running nodes that their log does not
 * reach: removed nodes, and the other side of a split brain. */
#ifndef QUORATE_CLI_BEYOND_H
#define QUORATE_CLI_BEYOND_H

#include "cli/session/session.h"

/* Waits until no member knows of such a node that may issue.  E_UNAVAILABLE
 * names one that remains; done: what has been done all the same.  *idle: a
 * removed node runs, but says that it does not issue; a warning names it. */
enum code beyond_wait(
    struct session *s, const char *done, bool *idle, struct err *e) MUST_CHECK;
/* The same error without waiting, from the members that answer. */
enum code beyond_check(
    struct session *s, const char *done, struct err *e) MUST_CHECK;

#endif
