/* asked.h -- What an approval request asks for, in words such as "remove node 2
 * (cluster remote)". */
#ifndef QUORATE_CLI_APPROVAL_ASKED_H
#define QUORATE_CLI_APPROVAL_ASKED_H

#include "cli/approval/request.h"

#define ASKED_UNNAMED "make the change in the table below"

/* {WORDS: true}, by the state before the request.  Each different wording comes
 * once, so that none can hide behind the first.  The caller drops it. */
json_t *asked_of(const struct request *r);
/* A sentence for each, which begins with `before`. */
void asked_print(FILE *f, const char *before, json_t *asked);

#endif
