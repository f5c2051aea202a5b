/* acknowledge.h -- An administrator confirms having reviewed an action that is
 * flagged (ca/apply/oversight.h). */
#ifndef QUORATE_CLI_ACKNOWLEDGE_H
#define QUORATE_CLI_ACKNOWLEDGE_H

#include "cli/cli.h"

/* quorate audit acknowledge INDEX */
enum code acknowledge_run(struct cli_args *a, struct err *e) MUST_CHECK;

/* After the root key alone made that entry in a->session, which this replaces.
 * If it is flagged, the directory's operator acknowledges it, so that one other
 * administrator is enough.  A failure is only reported. */
void acknowledge_own(struct cli_args *a, uint64_t index);

#endif
