/* words.h -- the bit sets of ca/model/types.h as people write them.  Pure. */
#ifndef QUORATE_CA_WORDS_H
#define QUORATE_CA_WORDS_H

#include "ca/model/types.h"

/* The name of bit 0, of bit 1, ..., NULL. */
extern const char *const door_words[], *const usage_words[], *const key_words[];
extern const char *const key_usage_words[], *const role_words[];

uint32_t words_all(const char *const *words);
/* 0: it is none of them. */
uint32_t words_bit(const char *const *words, struct span word);
/* The names of these bits, with commas between them; out is returned. */
#define WORDS_MAX 120
const char *words_text(
    const char *const *words, uint32_t bits, char out[WORDS_MAX]);

/* What a revocation names: "identity", "pod" ... */
const char *revoke_word(enum ca_revoke_by by);
const char *via_word(enum ca_via via);

#endif
