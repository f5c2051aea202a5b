/* switch.h -- What generate.py puts around each condition of a copied file.
 *
 * MUTANT=ID in the environment turns one mutant on.  With MUTANT_TRACE=FILE,
 * the program records in FILE which mutants would have changed a value. */
#ifndef QUORATE_TESTS_MUTANTS_SWITCH_H
#define QUORATE_TESTS_MUTANTS_SWITCH_H

#include <stdbool.h>
#include <stdint.h>

extern uint64_t mutant_on;

/* `forced` if this mutant is on, else `value`. */
bool mutant_value(uint64_t id, bool forced, bool value);

/* The condition is still evaluated, for what it writes. */
#define MUTANT(id, forced, condition) mutant_value(id, forced, condition)
/* For a check that would record its refusal if it ran. */
#define MUTANT_SKIP(id, forced, condition)                                     \
	(mutant_on == (id) ? (forced) : mutant_value(id, forced, condition))

#endif
