/* certs.h -- certificates as the log holds them, for who shows some. */
#ifndef QUORATE_CLI_CERTS_H
#define QUORATE_CLI_CERTS_H

#include <jansson.h>

#include "cli/certs/select.h"

/* What a revocation of these would take, the newest first; the session's. */
enum code certs_get(struct session *s, const struct ca_select *select,
    json_t **out, struct err *e) MUST_CHECK;
/* Is it certain that a revocation of these would take nothing? */
bool certs_none(struct session *s, const struct ca_select *select);
/* All in the name of the pod with that UID; the session's. */
enum code certs_of_pod(
    struct session *s, struct span uid, json_t **out, struct err *e) MUST_CHECK;
/* The table or the JSON of them. */
enum code certs_print(struct cli_args *a, json_t *certs, const char *none,
    struct err *e) MUST_CHECK;

#endif
