/* last_issued.h -- Finds when an issuer last signed a certificate. */
#ifndef QUORATE_CLI_LAST_ISSUED_H
#define QUORATE_CLI_LAST_ISSUED_H

#include "cli/session/session.h"

/* *out_ms: when its newest certificate was logged; 0 if before since_ms. */
enum code last_issued(struct session *s, const uint8_t issuer[CA_KEY_ID_LEN],
    uint64_t since_ms, uint64_t *out_ms, struct err *e) MUST_CHECK;

#endif
