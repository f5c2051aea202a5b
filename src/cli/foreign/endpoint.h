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
/* Roots in a command always replace the fetched ones, so b keeps its roots only
 * with --replace-roots, or if polling begins or ends.  Otherwise it loses those
 * that operators have signed before, and others are an error. */
enum code endpoint_keep_fetched(const struct session *s,
    const struct ca_view *v, struct ca_bundle *b, struct err *e) MUST_CHECK;
/* As local_open, but only if a trust domain is polled.  For others, scripts may
 * rely on `federate list` to fail without a quorum. */
enum code endpoint_open_list(
    struct session **out, struct cli_args *a, struct err *e) MUST_CHECK;
/* Warns if Envoy cannot use one of b's roots. */
void endpoint_warn_envoy(
    FILE *f, const struct ca_view *v, const struct ca_bundle *b);
/* Adds to the rows of json_trust_bundle() what only a node knows: the roots
 * that were fetched, and its last fetch.  Unless one is *polled, it adds
 * nothing. */
enum code endpoint_add_status(
    struct session *s, json_t *bundles, bool *polled, struct err *e) MUST_CHECK;

#endif
