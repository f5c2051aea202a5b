/* failing.h -- Calls into other libraries that fail, one at a time.  A program
 * defines them with FAILS at the start of a line, and its rules.mk links it
 * with $(call failing,MODULE/test_NAME). */
#ifndef QUORATE_TESTS_FAILING_H
#define QUORATE_TESTS_FAILING_H

#include "test.h"

bool call_fails(void);

/* parameters and arguments are lists in parentheses. */
// NOLINTBEGIN(bugprone-macro-parentheses): types and lists cannot have more
#define FAILS(name, type, failure, parameters, arguments)                      \
	type __real_##name parameters;                                         \
	type __wrap_##name parameters;                                         \
	type __wrap_##name parameters                                          \
	{                                                                      \
		return call_fails() ? (failure) : __real_##name arguments;     \
	}
/* The call does its work, and then reports a failure: whoever ignores that goes
 * on with a plausible result.  Not for a call that returns new memory. */
#define FAILS_LATE(name, type, failure, parameters, arguments)                 \
	FAILS(name, type, ((void)__real_##name arguments, failure),            \
	    parameters, arguments)
// NOLINTEND(bugprone-macro-parentheses)

/* Runs it with the first of those calls failing, then the second, and so on.
 * It must return false each time, and true once none has failed. */
void fails_closed(bool (*run)(void));

#endif
