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
/* Every act of the period; others: as GET /v1/acts lists them, or NULL. */
enum code list_acts(const struct ca_replay *trust, const json_t *others,
    const struct period *period, json_t **out, struct err *e);

#endif
