/* replaced.h -- The log knows an operator by the key, so a change under one
 * name can replace another operator, or bring a removed one back. */
#ifndef QUORATE_CLI_APPROVAL_REPLACED_H
#define QUORATE_CLI_APPROVAL_REPLACED_H

#include <stdio.h>

#include "ca/ca.h"

/* Warns if setting that operator would do so. */
void replaced_warn(
    FILE *f, const struct ca_view *v, const struct ca_operator *o);

#endif
