/* spoil.h -- Damages a member of an answer, for the tests of its parser. */
#ifndef QUORATE_TESTS_UNIT_CLI_SPOIL_H
#define QUORATE_TESTS_UNIT_CLI_SPOIL_H

#include <jansson.h>
#include <stdbool.h>
#include <stdlib.h>

/* Deletes the member, gives it a type that no yes or no, number, text or list
 * has, or leaves it.  True: it was left. */
static inline bool spoil(json_t *o, const char *name, unsigned *seed)
{
	switch (rand_r(seed) % 4) {
	case 0: json_object_del(o, name); return false;
	case 1: json_object_set_new(o, name, json_real(1)); return false;
	case 2:
		json_object_set_new(o, name, json_pack("{s:b}", name, true));
		return false;
	default: return true;
	}
}

#endif
