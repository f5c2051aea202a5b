/* policy_options.h -- Reads the options in ca/model/policy.def, for `policy
 * set`, `init` and the files of `apply`. */
#ifndef QUORATE_CLI_POLICY_POLICY_OPTIONS_H
#define QUORATE_CLI_POLICY_POLICY_OPTIONS_H

#include "ca/model/policy.h"
#include "cli/cli.h"

bool policy_options_given(const struct cli_args *a);
/* Replaces the settings that are given.  p then borrows from the arguments.
 * Errors: E_INVAL. */
enum code policy_options(
    const struct cli_args *a, struct ca_policy *p, struct err *e) MUST_CHECK;
/* The same for one setting. */
enum code policy_option(const struct cli_args *a, enum policy_row row,
    struct ca_policy *p, struct err *e) MUST_CHECK;

#endif
