#include "cli/approval/review.h"

#include <stdlib.h>
#include <string.h>

#include "ca/model/heirs.h"
#include "cli/approval/asked.h"
#include "cli/approval/values.h"
#include "cli/domain/thief_keys.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/revoke_answer.h"
#include "cli/certs/suspension.h"
#include "cli/change/change.h"
#include "cli/change/decline.h"
#include "cli/change/restoring.h"
#include "cli/change/signers.h"
#include "cli/policy/changes.h"
#include "cli/roots/rotation.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"

/* ---- The requester ---- */

static bool is_root_rotate(const struct cli_command *c)
{
	return c->verb != NULL && strcmp(c->family, "root") == 0 &&
	       strcmp(c->verb, "rotate") == 0;
}

/* A command that needs the root key has said whom it cuts off before it asked
 * for that. */
enum code review_own(struct session *s, const struct ca_admin *commands,
    size_t n, bool for_approval, struct err *e)
{
	struct checks k = {.commands = commands,
	    .n = n,
	    .rotates = is_root_rotate(s->args->command),
	    .wait_s = ROTATION_WAIT_S};
	enum code rc;

	s->change->values = values_of(s, &k);
	rc = checks_run(s, &k, e);
	if (rc == E_OK && for_approval && !s->change->only_requests &&
	    changes_are_shown(s->change->values)) {
		(void)fputs("After approval:\n", output_later(s->err));
		changes_print(output_later(s->err), s->change->values);
	}
	if (rc == E_OK && k.refusal.code == E_OK)
		cutoff_tell_order(s->err, s,
		    &(struct cutoff_order){.commands = commands, .n = n},
		    CUTOFF_OF_CLUSTERS);
	return rc;
}

/* ---- What it would do now ---- */

static void print_reason(FILE *f, const char *intro, const struct err *why)
{
	(void)fputs(intro, f);
	output_text(f, why->text);
	(void)fputs(".\n", f);
}

/* As request_check(), with the nodes' own refusal as an error.  Without a
 * quorum nothing that can be signed needs the other nodes. */
static enum code try_out(
    struct session *s, struct request *r, struct checks *k, struct err *why)
{
	enum code rc = request_check(r, s, k, why);

	if (rc != E_OK || k->refusal.code != E_DENIED)
		return rc;
	*why = k->refusal;
	return E_DENIED;
}

/* The same without its warnings, which the signer has seen. */
static enum code try_quietly(
    struct session *s, struct request *r, struct checks *k, struct err *why)
{
	FILE *loud = s->err;
	char *unused = NULL;
	size_t size;
	FILE *quiet = open_memstream(&unused, &size);
	enum code rc;

	if (quiet == NULL)
		return err_nomem(why);
	s->err = quiet;
	rc = try_out(s, r, k, why);
	s->err = loud;
	(void)fclose(quiet);
	free(unused);
	return rc;
}

/* Tries it with every check, to say what --force or `root withdraw` skips.  No
 * signature covers which command wrote the request. */
static void print_skipped(FILE *f, struct session *s, struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);
	bool forced[CA_LONG_BATCH_MAX] = {false}, any = false, ends = false;
	struct checks k = request_checks(r, 0);
	struct err why = {0};
	enum code rc = E_OK;

	for (size_t i = 0; i < env->commands_n; i++) {
		any |= forced[i] = env->commands[i].force;
		ends |= rotation_is_ended_by(r->v, &env->commands[i]);
		env->commands[i].force = false;
	}
	if (any || (ends && !k.rotates)) {
		k.rotates = k.was_waived = true;
		rc = try_quietly(s, r, &k, &why);
	}
	for (size_t i = 0; i < env->commands_n; i++)
		env->commands[i].force = forced[i];
	err_drop_tail(&why); /* its next step is meant for the requester */
	if (rc == E_DENIED || rc == E_CONFLICT || rc == E_UNAVAILABLE)
		print_reason(f,
		    any ? "Warning: it is forced, which overrides this: "
			: "Warning: it skips this check of quorate root "
			  "rotate: ",
		    &why);
	else if (any)
		(void)fputs("Warning: it is forced, which overrides the "
			    "command's own checks.\n",
		    f);
}

/* The signature may still be of use once the state has changed again. */
void review_warn(FILE *f, struct session *s, struct request *r)
{
	struct checks k = request_checks(r, 0);
	struct err why = {0};
	enum code rc;

	(void)fflush(f);
	rc = try_out(s, r, &k, &why);
	if (rc != E_OK && rc != E_STALE)
		print_reason(
		    f, "Warning: quorate submit would refuse this now: ", &why);
}

static bool is_late_rotation_step(const struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);

	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_SET_ROOT ||
		    rotation_is_ended_by(r->v, &env->commands[i]))
			return true;
	return false;
}

void review_print_signers(FILE *f, const struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);
	size_t has = request_signatures(r);
	CLEANUP(buf_free) struct buf names = {0};

	(void)fprintf(f, "\n%zu of %u signatures.", has, request_wanted(r));
	if (signers_names(&names, r->v, env, true) > 0)
		(void)fprintf(f, " Signed by %.*s.", SPAN_ARG(names));
	buf_clear(&names);
	if (has < request_wanted(r) &&
	    signers_names(&names, r->v, env, false) > 0)
		(void)fprintf(f, " It needs %zu more, from: %.*s.",
		    request_wanted(r) - has, SPAN_ARG(names));
	(void)fputc('\n', f);
}

/* No sentence has the keys and addresses of a node that is admitted. */
static json_t *node_fields(const struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);
	json_t *rows = json_array(), *row;
	size_t i;

	json_array_foreach(r->fields, i, row)
	{
		uint64_t k = output_number(row, "command") - 1;

		if (k < env->commands_n &&
		    (env->commands[k].kind == CA_ADMIN_SET_ADDRESS ||
			ca_admitted_by(&env->commands[k]) != NULL))
			(void)json_array_append(rows, row);
	}
	return rows;
}

bool review_tables_lead(
    FILE *f, const struct session *s, const struct request *r)
{
	return !terminal_is(f) && !request_is_recovery(r) &&
	       !cli_flag(s->args, "-f");
}

void review_print_tables(
    FILE *f, const struct session *s, const struct request *r, bool all_said)
{
	static const struct column fields[] = {{"COMMAND", "command", AS_IS},
	    {"FIELD", "field", AS_IS}, {"VALUE", "value", AS_IS},
	    {NULL, NULL, 0}};
	bool all = !terminal_is(f) || cli_flag(s->args, "--verbose");
	json_auto_t *rows = all ? json_incref(r->fields) : node_fields(r);

	if (all || !all_said) {
		if (!review_tables_lead(f, s, r))
			(void)fputc('\n', f);
		output_table(f, r->acts, REQUEST_COLUMNS);
	}
	if (json_array_size(rows) > 0) {
		(void)fputs("\nYour signature covers these fields:\n", f);
		output_table(f, rows, fields);
	}
	if (!all)
		(void)fputs("\n--verbose lists every field that is signed.", f);
}

bool review_print_effect(FILE *f, struct session *s, struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);
	bool only_policy = false;

	if (request_is_in_effect(r, s))
		(void)fputs("This is already in effect, so approving it is "
			    "optional.\n",
		    f);
	if (request_is_recovery(r)) {
		recovery_print_request(f, r->requester, &r->recovery, s, env);
	} else {
		struct checks k = request_checks(r, 0);
		json_auto_t *asked = asked_of(r);
		json_t *values = values_of(s, &k);
		char before[CA_NAME_MAX + 16];

		(void)snprintf(
		    before, sizeof(before), "%s asks to ", r->requester);
		asked_print(f, before, asked);
		changes_print_values(f, values);
		only_policy = json_array_size(values) > 0 &&
			      r->file.parts_n == 1 && k.n == 1 &&
			      k.commands[0].kind == CA_ADMIN_SET_POLICY;
		if (only_policy)
			(void)fputs("Nothing else changes.\n", f);
		for (size_t i = 0; i < env->commands_n; i++)
			if (env->commands[i].kind == CA_ADMIN_RESTORE)
				restoring_tell_effect(
				    f, r->v, &env->commands[i].u.restore);
		cutoff_tell_order(f, s,
		    &(struct cutoff_order){k.commands, k.n, k.decided_on},
		    CUTOFF_ALWAYS);
		suspension_tell(f, s, env->commands);
		decline_tell(f, s, env->commands);
		if (!cli_flag(s->args, "-f"))
			thief_keys_tell(f, s,
			    r->file.parts[r->file.parts_n - 1].env.commands);
		revoke_answer_tell_unblocked(f, env->commands, env->commands_n);
		revoke_answer_tell_outlasting(f, s, env->commands);
		if (is_late_rotation_step(r))
			rotation_tell_effects(f, r->v);
		print_skipped(f, s, r);
		review_warn(f, s, r);
	}
	return only_policy;
}
