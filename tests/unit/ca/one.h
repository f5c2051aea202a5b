/* one.h -- one world, which each test of a program finds started. */
#ifndef QUORATE_TESTS_CA_ONE_H
#define QUORATE_TESTS_CA_ONE_H

#include "world.h"

extern struct world w;

/* What came of the last entry, and a word of the reason. */
void expect(enum ca_outcome got, enum ca_outcome want, const char *why);
void must(struct ca_admin command); /* alice orders it, and it is done */
/* Though it takes the last of something away. */
void must_by_force(struct ca_admin command);
/* In place of the world at level 6. */
void start_at_level_7(void);

#endif
