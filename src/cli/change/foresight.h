/* foresight.h -- Trust as it would be after commands, by the log's own rules on
 * a copy of the session's state.  Previews compare the two views (ADR 113). */
#ifndef QUORATE_CLI_CHANGE_FORESIGHT_H
#define QUORATE_CLI_CHANGE_FORESIGHT_H

#include "cli/session/session.h"

/* The views last until foresight_free. */
struct foresight {
	const struct ca_view *was, *is;
	bool refused; /* by those rules; the error says why */
	struct ca_replay *before, *after;
};

/* The commands change trust or suspend, and may lack the root's signature.
 * decided_on: as for ca_replay_rebase, or empty.  Free *out also after an
 * error. */
enum code foresight_make(struct foresight *out, struct session *s,
    const struct ca_admin *commands, size_t n, struct span decided_on,
    struct err *e) MUST_CHECK;
/* The same from trust that is no session's. */
enum code foresight_from(struct foresight *out, const struct ca_replay *trust,
    const struct ca_admin *commands, size_t n, struct err *e) MUST_CHECK;
/* For a preview that has failed. */
void foresight_tell_unknown(FILE *f, const struct err *why);
void foresight_free(struct foresight *f);

#endif
