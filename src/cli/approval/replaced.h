/* replaced.h -- Says whom a registration replaces.  The log knows an operator
 * by their key, so registering it again changes their name and roles. */
#ifndef QUORATE_CLI_REPLACED_H
#define QUORATE_CLI_REPLACED_H

#include <stdio.h>

#include "ca/ca.h"

/* Prints a warning for each command that replaces an operator of v. */
void replaced_warn(FILE *f, const struct ca_view *v,
    const struct ca_admin *commands, size_t n);

#endif
