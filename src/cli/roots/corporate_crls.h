/* corporate_crls.h -- Warnings about the CRLs of a corporate chain that was
 * accepted: those that are left out, large, or fetched from an old address. */
#ifndef QUORATE_CLI_ROOTS_CORPORATE_CRLS_H
#define QUORATE_CLI_ROOTS_CORPORATE_CRLS_H

#include "cli/roots/corporate.h"

/* Appends a line for each.  before: the chain whose settings it inherits.
 * url_term: the setting that gives a CRL's address. */
void corporate_crls_warn(const struct corporate *c,
    const struct ca_upstream *before, const char *url_term, struct buf *lines);

#endif
