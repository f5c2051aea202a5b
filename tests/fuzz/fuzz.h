/* fuzz.h -- what every fuzz target offers: see rules.mk for how to add one. */
#ifndef TESTS_FUZZ_FUZZ_H
#define TESTS_FUZZ_FUZZ_H

#include "../unit/must.h"

/* Any bytes; 0.  A fault is a crash: abort(), or what a sanitizer sees. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Optional.  libFuzzer calls it first, so that a slow setup does not count
 * against the first input's time limit.  A replay does not. */
int LLVMFuzzerInitialize(int *argc, char ***argv);

/* After the last of a replay, where a target has it: how much of what it is to
 * reach was not.  0: all was. */
int fuzz_end(void);

#endif
