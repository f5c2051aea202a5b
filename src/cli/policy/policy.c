/* quorate policy: lifetimes, quotas, how many operators must sign. */
#include "cli/change/change.h"
#include "cli/policy/changes.h"
#include "cli/policy/dry_run.h"
#include "cli/policy/policy_options.h"
#include "cli/session/session.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"

#define LOOK "quorate policy get"

/* For the table only: a count of 0 means that admin_signatures applies. */
static void mark_inherited(json_t *policy, const struct ca_policy *p)
{
	unsigned long long admins = p->admin_signatures;

	for (size_t i = 0; i < POLICY_SETTINGS; i++) {
		const struct policy_setting *s = &policy_settings[i];

		if (s->kind == SETTING_SIGNATURES &&
		    policy_value_get(p, s).number == 0)
			json_object_set_new(policy, s->name,
			    json_sprintf(
				"%llu, inherited from --admin-signatures",
				admins));
	}
}

static struct column column_of(const struct policy_setting *s)
{
	return (struct column){s->title, s->name,
	    s->kind == SETTING_SECONDS        ? AS_SPAN
	    : s->kind == SETTING_MILLISECONDS ? AS_SPAN_MS
					      : AS_IS};
}

static enum code show(struct cli_args *a, struct session *s, struct err *e)
{
	struct column fields[POLICY_SETTINGS + 2] = {
	    {"version", "version", AS_IS}};
	const struct policy_setting *all[POLICY_SETTINGS];
	json_auto_t *policy = NULL;
	const struct ca_view *v;
	enum code rc = session_trust(s, &v, e);

	if (rc != E_OK)
		return rc;
	policy_settings_in(POLICY_IN_TABLE, all);
	for (size_t i = 0; i < POLICY_SETTINGS; i++)
		fields[1 + i] = column_of(all[i]);
	if (json_failed(policy = json_policy(&v->policy)))
		return err_nomem(e);
	if (a->form != FORM_JSON)
		mark_inherited(policy, &v->policy);
	return output_object(a, policy, fields, e);
}

static enum code run_get(struct cli_args *a, struct err *e)
{
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	return rc == E_OK ? show(a, s, e) : rc;
}

static enum code run_set(struct cli_args *a, struct err *e)
{
	struct ca_policy probe = {0}, *policy;
	const struct ca_view *v;
	struct session *s;
	enum code rc = policy_options(a, &probe, e);

	if (rc != E_OK)
		return rc;
	if (!policy_options_given(a))
		return cli_usage(
		    e, "policy set needs at least one option to change");
	if ((rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK ||
	    (rc = session_trust(s, &v, e)) != E_OK)
		return rc;
	policy = &s->change->commands[0].u.set_policy;
	s->change->commands[0].kind = CA_ADMIN_SET_POLICY;
	*policy = v->policy;
	if ((rc = policy_options(a, policy, e)) != E_OK)
		return rc;
	if (cli_flag(a, "--dry-run"))
		return dry_run(a, s->change->commands, 1, e);
	rc = session_submit(s, s->change->commands, 1, LOOK, NULL, e);
	if (rc != E_OK)
		return rc;
	/* A script keeps the table. */
	if (a->form != FORM_JSON && terminal_is(a->out)) {
		changes_print_made(a->out, "The policy", s->change->values);
		return E_OK;
	}
	if ((rc = show(a, s, e)) != E_OK)
		err_wrap(e, rc, "the policy is changed, but cannot be shown");
	return rc;
}

/* The rows of policy.def as options. */
#define GROUP(title) CLI_GROUP(title),
#define FIXED(...)
#define SETTING(name, member, kind, option, argument, help, ...)               \
	{option, argument, help,                                               \
	    SETTING_##kind == SETTING_LIST ? CLI_LIST : CLI_PLAIN},

const struct cli_command cli_policy[] = {
    {"policy", "get", NULL, 0, 0, "show the current policy", run_get, {{0}},
	.page = "docs/how-to/gitops.md",
	.examples =
	    {{"Show lifetimes, quotas and the number of required signatures",
		""}}},
    {"policy", "set", NULL, 0, 0,
	"change the given settings and keep the others", run_set,
	{
#include "ca/model/policy.def"
#include "json/json.h"
	    CLI_GROUP("Preview"), DRY_RUN_OPTION, {0}},
	.page = "docs/how-to/gitops.md",
	.examples =
	    {{"Keep issuing for three days if the two clusters lose each other",
		 "--offline-window 72h"},
		{"Require two administrators for each change, but only one for "
		 "a revocation",
		    "--admin-signatures 2 --revoke-signatures 1"}}},
    {0},
};
