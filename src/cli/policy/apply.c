/* quorate apply: signs how a file differs from what is in force. */
#include "cli/policy/apply.h"

#include "cli/change/change.h"
#include "cli/policy/changes.h"
#include "cli/policy/dry_run.h"
#include "cli/policy/plan.h"
#include "cli/policy/profile_subject.h"
#include "cli/term/output.h"

/* Sends the first n commands. */
static enum code send(struct cli_args *a, const struct policy_plan *p, size_t n,
    uint64_t *index, struct err *e)
{
	struct policy_plan part = *p;
	enum code rc;

	part.n = n;
	a->session->change->repeats = n < p->n;
	rc = policy_plan_stage(&part, a->session, index, e);
	if (rc != E_OK && rc != E_STALE && *index != 0 &&
	    !a->session->change->ordered)
		return err_wrap(e, rc,
		    "only some parts were applied, and the same command "
		    "applies the rest");
	return rc == E_OK ? session_settle(a->session, e) : rc;
}

static enum code submit(
    struct cli_args *a, const struct policy_plan *p, struct err *e)
{
	size_t n = p->n < CA_BATCH_MAX || cli_flag(a, "--all-parts")
		       ? p->n
		       : CA_BATCH_MAX;
	json_t *changes = json_array();
	uint64_t index = 0;
	enum code rc = session_keep(a->session, changes, e);

	if (rc == E_OK && !policy_plan_lines(p, n, changes))
		rc = err_nomem(e);
	if (rc != E_OK || (rc = send(a, p, n, &index, e)) != E_OK)
		return rc;
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:O, s:I, s:I}", "changes", changes,
		    "index", (json_int_t)index, "left", (json_int_t)(p->n - n));
	changes_print(a->out, changes);
	if (n > 0)
		fprintf(a->out, "Applied%s.\n", LOGGED_AT(a, index));
	if (n < p->n)
		fprintf(a->out,
		    "Changes remaining: %zu. Run the command again.\n",
		    p->n - n);
	return E_OK;
}

/* Of all parts, before the first is applied. */
static enum code check_profiles(const struct cli_args *a,
    const struct policy_plan *p, const struct ca_view *v, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < p->n; i++)
		if (p->commands[i].kind == CA_ADMIN_SET_PROFILE &&
		    !p->commands[i].u.set_profile.removed)
			rc = profile_check_chain(
			    a->err, v, &p->commands[i].u.set_profile, e);
	return rc;
}

enum code apply_settings(
    struct cli_args *a, const char *path, struct span text, struct err *e)
{
	struct declared d = {.path = path, .prune = cli_flag(a, "--prune")};
	struct policy_plan p = {0};
	struct session *s;
	enum code rc;

	/* It may be the quorate.yaml of a trust domain that is yet to exist. */
	if (declared_is_empty(text))
		return err_set(e, E_INVAL, "%s:1: the file is empty", path);
	if ((rc = session_open(&s, a, SESSION_OPERATOR, e)) == E_OK)
		rc = session_trust(s, &d.view, e);
	if (rc == E_OK && (rc = declared_read(&d, text, e)) == E_OK)
		rc = policy_plan_make(&p, s->trust, d.items, d.n, path, e);
	if (rc == E_OK && p.n > CA_BATCH_MAX && !cli_flag(a, "--in-parts") &&
	    !cli_flag(a, "--all-parts"))
		rc = err_set(e, E_CONFLICT,
		    "the file changes %zu objects, but one run can change "
		    "at most %d; nothing was signed: add --in-parts to "
		    "apply the next %d in each run, or --all-parts to apply "
		    "them all, one part after the other",
		    p.n, CA_BATCH_MAX, CA_BATCH_MAX);
	if (rc == E_OK)
		rc = check_profiles(a, &p, d.view, e);
	if (rc == E_OK)
		rc = cli_flag(a, "--dry-run") ? dry_run(a, p.commands, p.n, e)
					      : submit(a, &p, e);
	policy_plan_free(&p);
	declared_free(&d);
	return rc;
}
