/* doctor.h -- The verdict of `quorate doctor`, for another command. */
#ifndef QUORATE_CLI_DOCTOR_H
#define QUORATE_CLI_DOCTOR_H

#include "cli/session/session.h"

/* Examines the cluster of that context, with the command's --assume-version.
 * *verdict: EXIT_DONE, EXIT_PROBLEMS or EXIT_UNKNOWN. */
enum code doctor_examine(struct cli_args *a, const char *context, int *verdict,
    struct err *e) MUST_CHECK;

#endif
