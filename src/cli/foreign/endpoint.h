/* endpoint.h -- The bundle endpoint that `federate add` is given, and what
 * `federate list` shows of it. */
#ifndef QUORATE_CLI_FOREIGN_ENDPOINT_H
#define QUORATE_CLI_FOREIGN_ENDPOINT_H

#include "cli/session/session.h"
#include "pki/certfile.h"

/* Reads --url and the options that go with it.  *out starts as zeroes, and
 * borrows from a and from cas, which is the caller's to free. */
enum code endpoint_read(const struct cli_args *a, struct ca_endpoint *out,
    struct certfile *cas, struct err *e) MUST_CHECK;
/* Checks b's endpoint before anybody signs.  If it has none, warns that polling
 * stops. */
enum code endpoint_check(
    struct session *s, const struct ca_bundle *b, struct err *e) MUST_CHECK;
/* Adds to the bundles of session_view what only a node knows: the roots that
 * were fetched, and its last fetch.  Unless one is *polled, it adds nothing. */
enum code endpoint_add_status(
    struct session *s, json_t *bundles, bool *polled, struct err *e) MUST_CHECK;

#endif
