/* audit.h -- what operators did, as a table. */
#ifndef QUORATE_CLI_AUDIT_H
#define QUORATE_CLI_AUDIT_H

#include "audit/acts.h"
#include "cli/session/session.h"
#include "cli/term/output.h"
#include "cli/term/period.h"

extern const struct column audit_columns[]; /* of acts_add */

/* Appends all entries of GET /v1/acts to out.  They are not verified. */
enum code fetch_acts(struct session *s, json_t *out, struct err *e) MUST_CHECK;
/* The index of the first applied envelope that matches, among the entries of
 * GET /v1/acts or the trust entries.  A majority has signed that it is there.
 * Errors: E_NOTFOUND; as session_proof(). */
typedef bool envelope_match(const struct ca_envelope *env, const void *arg);
enum code find_act(struct session *s, envelope_match *match, const void *arg,
    uint64_t *index, struct err *e) MUST_CHECK;
enum code find_trust_entry(struct session *s, envelope_match *match,
    const void *arg, uint64_t *index, struct err *e) MUST_CHECK;
/* The same for this envelope, with whichever signatures it was applied. */
enum code find_envelope(struct session *s, const struct ca_envelope *env,
    uint64_t *index, struct err *e) MUST_CHECK;
/* Every act of the period; others: as GET /v1/acts lists them, or NULL. */
enum code list_acts(const struct ca_replay *trust, const json_t *others,
    const struct period *period, json_t **out, struct err *e);

#endif
