#include "cli/change/foresight.h"

#include "base/clock.h"
#include "ca/apply/rebase.h"
#include "cli/term/output.h"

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

static enum code apply(struct foresight *out, const struct ca_admin *commands,
    size_t n, struct span decided_on, struct err *e)
{
	enum code rc = ca_replay_copy(&out->after, out->before, e);

	if (rc != E_OK)
		return rc;
	ca_replay_rebase(out->after, decided_on);
	rc = ca_replay_foresee(out->after, commands, n, e);
	out->refused = rc == E_DENIED;
	if (rc == E_OK)
		rc = ca_replay_view(out->before, &out->was, e);
	return rc == E_OK ? ca_replay_view(out->after, &out->is, e) : rc;
}

enum code foresight_from(struct foresight *out, const struct ca_replay *trust,
    const struct ca_admin *commands, size_t n, struct err *e)
{
	enum code rc;

	*out = (struct foresight){0};
	if ((rc = ca_replay_copy(&out->before, trust, e)) != E_OK)
		return rc;
	ca_replay_advance(out->before, clock_unix_ms());
	return apply(out, commands, n, SPAN_EMPTY, e);
}

enum code foresight_make(struct foresight *out, struct session *s,
    const struct ca_admin *commands, size_t n, struct span decided_on,
    struct err *e)
{
	enum code rc;

	*out = (struct foresight){0};
	rc = copy_state(&out->before, s, e);
	return rc == E_OK ? apply(out, commands, n, decided_on, e) : rc;
}

void foresight_tell_unknown(FILE *f, const struct err *why)
{
	(void)fputs(
	    "It is not known which certificates would stop working: ", f);
	output_text(f, why->text);
	(void)fputs(".\n", f);
}

void foresight_free(struct foresight *f)
{
	ca_replay_close(f->before);
	ca_replay_close(f->after);
	*f = (struct foresight){0};
}
