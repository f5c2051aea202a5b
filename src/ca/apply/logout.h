/* logout.h -- Vault tokens that their clients revoked (ADR 77).  Pure. */
#ifndef QUORATE_CA_LOGOUT_H
#define QUORATE_CA_LOGOUT_H

#include "ca/ca.h"

#define CA_LOGIN_LIFE_S 600
#define CA_LOGOUTS_PER_H 50000 /* of one client */
#define CA_LOGOUT_KEY_LEN (8 + SHA256_LEN)

/* Reads token and expires_s.  E_UNAUTH: that token was revoked, or expired so
 * long ago that the state no longer says. */
enum code ca_logout_check(
    const struct ca *ca, const struct ca_logout *l, struct err *e) MUST_CHECK;

/* The entry CA_LOGOUT. */
enum code apply_logout(struct ca *ca, const struct ca_entry *en,
    struct ca_result *out, struct err *e) MUST_CHECK;

#endif
