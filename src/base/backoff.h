/* backoff.h -- Exponential backoff: pauses that start at first_ms and double
 * up to max_ms.  first_ms must not be 0.  No result exceeds max_ms or
 * overflows.  The caller keeps the state.  Any thread. */
#ifndef QUORATE_BASE_BACKOFF_H
#define QUORATE_BASE_BACKOFF_H

#include <stdint.h>

/* The pause that follows one of last_ms; last_ms 0: the first pause. */
uint64_t backoff_next_ms(uint64_t last_ms, uint64_t first_ms, uint64_t max_ms);

/* The pause that follows `earlier` other pauses; 0: the first pause. */
uint64_t backoff_nth_ms(unsigned earlier, uint64_t first_ms, uint64_t max_ms);

/* A random pause from half of pause_ms to all of it, so that nodes that failed
 * together do not retry together. */
uint64_t backoff_jitter_ms(uint64_t pause_ms);

#endif
