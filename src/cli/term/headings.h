/* headings.h -- Plain words for the headings that scripts may know
 * from a release.  Only a terminal gets them. */
#ifndef QUORATE_CLI_TERM_HEADINGS_H
#define QUORATE_CLI_TERM_HEADINGS_H

#include <stdio.h>

/* What to print to f for that heading of a column or field.  The result is
 * static, or the argument. */
const char *headings_for(FILE *f, const char *released);

#endif
