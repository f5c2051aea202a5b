#include "cli/change/foresight.h"

#include "base/clock.h"
#include "ca/apply/rebase.h"

/* Commands that wait for an approval request come before these. */
static enum code copy_state(
    struct ca_replay **out, struct session *s, struct err *e)
{
	const struct ca_view *seen;
	enum code rc = session_seen(s, &seen, e);

	if (rc == E_OK)
		rc = ca_replay_copy(
		    out, s->supposed != NULL ? s->supposed : s->trust, e);
	if (rc != E_OK)
		return rc;
	ca_replay_advance(*out, clock_unix_ms());
	return ca_replay_suspend(*out, &s->suspended, e);
}

enum code foresight_make(struct foresight *out, struct session *s,
    const struct ca_admin *commands, size_t n, struct span decided_on,
    struct err *e)
{
	enum code rc;

	*out = (struct foresight){0};
	if ((rc = copy_state(&out->before, s, e)) != E_OK ||
	    (rc = ca_replay_copy(&out->after, out->before, e)) != E_OK)
		return rc;
	ca_replay_rebase(out->after, decided_on);
	rc = ca_replay_foresee(out->after, commands, n, e);
	out->refused = rc == E_DENIED;
	if (rc == E_OK)
		rc = ca_replay_view(out->before, &out->was, e);
	return rc == E_OK ? ca_replay_view(out->after, &out->is, e) : rc;
}

void foresight_free(struct foresight *f)
{
	ca_replay_close(f->before);
	ca_replay_close(f->after);
	*f = (struct foresight){0};
}
