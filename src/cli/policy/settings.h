/* settings.h -- the options of `cluster set` and `profile set`, for who has them
 * from a file.  What is given replaces what the struct has, and spans borrow
 * from the values.  E_INVAL; or a file is not read. */
#ifndef QUORATE_CLI_SETTINGS_H
#define QUORATE_CLI_SETTINGS_H

#include "auth/jwks.h"
#include "cli/session/session.h"

/* With --jwks the keys borrow from *j, which the caller frees. */
enum code cluster_options(const struct cli_args *a, struct ca_cluster *c,
    struct jwks **j, struct err *e) MUST_CHECK;
/* Warns of a list that is one word which looks like a keyword. */
void cluster_warn(FILE *f, const struct ca_cluster *c);
enum code profile_options(
    const struct cli_args *a, struct ca_profile *p, struct err *e) MUST_CHECK;
/* Warns if the profile is istiod's and lacks a name that istiod needs. */
void profile_warn(FILE *err, const struct ca_profile *p);
/* What the client with that certificate is known by. */
enum code profile_cert_check(
    const char *path, uint8_t check[SHA256_LEN], struct err *e) MUST_CHECK;

#endif
