/* key_copies.h -- The option --key-copies of `init`, `policy set` and `apply`.
 */
#ifndef QUORATE_CLI_POLICY_KEY_COPIES_H
#define QUORATE_CLI_POLICY_KEY_COPIES_H

#include "cli/cli.h"

#define KEY_COPIES "--key-copies"
#define KEY_COPIES_OPTION                                                      \
	{                                                                      \
		KEY_COPIES, "yes|no",                                          \
		    "nodes keep a sealed copy of each other's issuer keys, "   \
		    "which member restore needs",                              \
		    CLI_PLAIN                                                  \
	}

/* Leaves *on as it is if the option is not given.  Errors: E_INVAL. */
enum code key_copies_take(
    const struct cli_args *a, bool *on, struct err *e) MUST_CHECK;

#endif
