/* shun.h -- quorate member shun; unshun is the same, naming nobody. */
#ifndef QUORATE_CLI_SHUN_H
#define QUORATE_CLI_SHUN_H

#include "ca/ca.h"
#include "cli/cli.h"
#include "cli/session/session.h"

cli_run shun_run;
/* Tell the nodes what several administrators signed: Signed bytes, and the
 * envelope in them. */
enum code shun_submit(struct cli_args *a, struct session *s,
    const struct ca_envelope *env, struct span signed_msg,
    struct err *e) MUST_CHECK;

#endif
