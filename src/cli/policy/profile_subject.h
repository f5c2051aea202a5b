/* profile_subject.h -- The subject options of `profile set`, and the check of a
 * profile against the constraints of the CA chain. */
#ifndef QUORATE_CLI_PROFILE_SUBJECT_H
#define QUORATE_CLI_PROFILE_SUBJECT_H

#include "cli/session/session.h"

/* The fields of every use of the option replace the list; "none" empties it.
 * They borrow from the arguments.  E_INVAL. */
enum code profile_take_subject(const struct cli_args *a, const char *option,
    struct span out[CA_LIST_MAX], size_t *n, struct err *e) MUST_CHECK;

/* E_DENIED if the chain could never verify one of the profile's names or
 * usages.  Prints a warning for what it verifies only in part. */
enum code profile_check_chain(FILE *err, const struct ca_view *v,
    const struct ca_profile *p, struct err *e) MUST_CHECK;

#endif
