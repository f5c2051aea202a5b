/* cover.h -- The table LATE, which keeps revocations for certificates that are
 * logged after them, and the sweeps, which apply a late revocation to the
 * certificates that were logged before it (ADR 87).  Only for src/ca. */
#ifndef QUORATE_CA_APPLY_COVER_H
#define QUORATE_CA_APPLY_COVER_H

#include "ca/internal.h"

/* The first byte of a key; docs/reference/formats/state.md has the rest. */
enum late_kind {
	LATE_LIFTED = 1, /* level 7: all of a name's past blocks as one */
	LATE_SELECTED = 2,
	LATE_PERIOD = 3,  /* one period in which a name was blocked */
	LATE_EXPIRED = 4, /* a covered certificate that needs no CRL */
	LATE_SWEEP = 5,
	LATE_LIFT = 6, /* level 9: the end of a block that is not logged yet */
};

/* No certificate that was issued offline is valid for longer. */
#define LATE_KEPT_MS (CA_CRL_LIFE_S * 1000ULL)

/* Each borrows from its argument. */
struct late_row cover_to_row(const struct ca *ca, const struct cover *c);
struct cover cover_from_row(const struct late_row *row);
/* A key that sorts in the order of the log's commands. */
void cover_key(
    uint8_t key[LATE_KEY_LEN], const struct ca *ca, enum late_kind kind);
/* The first row after *key, which becomes its key.  E_NOTFOUND: none shares
 * the first `prefix` bytes. */
enum code cover_next(const struct ca *ca, uint8_t key[LATE_KEY_LEN],
    size_t prefix, struct span *val, struct err *e) MUST_CHECK;

/* May a journal still bring a valid certificate? */
bool cover_awaits_journal(const struct ca_view *v, uint64_t now_ms);
/* If so, keeps a selection, or a block that has ended. */
enum code cover_keep(
    struct ca *ca, const struct cover *c, struct err *e) MUST_CHECK;
/* Level 9 keeps a LATE_PERIOD or a LATE_LIFT under its block's ID.  The first
 * reads c->by and c->what, and sets the rest; or returns E_NOTFOUND. */
enum code cover_get_block(const struct ca *ca, enum late_kind kind,
    const uint8_t *id, struct cover *c, struct err *e) MUST_CHECK;
enum code cover_keep_block(struct ca *ca, enum late_kind kind,
    const uint8_t *id, const struct cover *c, struct err *e) MUST_CHECK;
/* Revokes a covered certificate.  From level 8 an expired one is only kept for
 * its renewals to find, so that a long outage does not fill the CRL. */
enum code cover_revoke(struct ca *ca, const struct record_row *row,
    enum ca_reason reason, struct ca_result *out, struct err *e) MUST_CHECK;
/* E_OK with the reason: it is revoked, or was kept as expired.  E_NOTFOUND. */
enum code cover_known(const struct ca *ca, const struct record_row *row,
    enum ca_reason *reason, struct err *e) MUST_CHECK;

/* sweep.c: revokes the logged certificates that c covers, and their renewals.
 * It does one portion, and leaves the rest to sweep_go_on. */
enum code sweep_begin(struct ca *ca, const struct cover *c,
    struct ca_result *out, struct err *e) MUST_CHECK;
/* Level 10: the same for what descends from the issuers that the envelope has
 * just revoked or suspended.  It is never refused for its size. */
enum code sweep_descendants(struct ca *ca, const struct ca_envelope *env,
    struct ca_result *out, struct err *e) MUST_CHECK;
/* For how long after a certificate's expiry a sweep for this selection takes
 * its renewals.  0: with a quorum the selection needs no sweep. */
uint64_t sweep_reach_s(
    const struct ca_view *v, const struct ca_select *s, uint64_t now_ms);
/* These two return E_NOTFOUND if no sweep is unfinished. */
enum code sweep_go_on(struct ca *ca, struct err *e) MUST_CHECK;
enum code sweep_pending(const struct ca *ca, struct err *e) MUST_CHECK;

#endif
