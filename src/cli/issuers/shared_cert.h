/* shared_cert.h -- The certificate of a shared issuer: its limits, the option
 * --permit, and the CRLs that come with it (ADR 92). */
#ifndef QUORATE_CLI_SHARED_CERT_H
#define QUORATE_CLI_SHARED_CERT_H

#include "cli/session/session.h"

/* Signs one with s->root_key.  Without --permit, it is restricted as the last
 * one was.  series stays empty below level 8, and without a URL.  It sets
 * *force if --rotate goes on although a profile does not fit. */
enum code shared_cert_make(struct session *s, const struct ca_view *v,
    struct span spki, struct buf *der, struct buf *series, bool *force,
    struct err *e) MUST_CHECK;
/* The same for an issuer of the previous root. */
enum code shared_cert_again(struct session *s, const struct ca_view *v,
    const struct ca_issuer *is, struct buf *der, struct buf *series,
    struct err *e) MUST_CHECK;

/* Checks --permit, and clears *same if the active issuer differs from it. */
enum code shared_cert_compare(
    struct session *s, bool *same, struct err *e) MUST_CHECK;
/* Can the issuer with that certificate sign for a long-lived profile?  Warns if
 * it can only in part.  Errors: E_DENIED. */
enum code shared_cert_fits(FILE *f, const struct ca_view *v, struct span cert,
    const struct ca_profile *p, struct err *e) MUST_CHECK;
/* Prints shared_warnings. */
void shared_cert_warn(
    FILE *f, const struct ca_view *v, const struct ca_node *only);

/* shared_cert_fits() for every long-lived profile.  force: it only warns. */
enum code shared_cert_serves(FILE *f, const struct ca_view *v, struct span cert,
    bool force, struct err *e) MUST_CHECK;
/* Is that what would be signed now?  fresh: it is no issuer of v yet. */
enum code shared_cert_check(struct session *s, const struct ca_view *v,
    struct span cert, bool fresh, struct err *e) MUST_CHECK;

#endif
