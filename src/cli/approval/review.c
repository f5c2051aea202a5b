#include "cli/approval/review.h"

#include "base/clock.h"
#include "ca/apply/oversight.h"
#include "ca/apply/rebase.h"
#include "ca/apply/upgrade.h"
#include "ca/model/scopes.h"
#include "cli/approval/recheck.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/revoke_answer.h"
#include "cli/certs/target.h"
#include "cli/policy/changes.h"
#include "cli/roots/rotation.h"
#include "cli/change/replaced.h"
#include "cli/change/signers.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
#include "pki/foreign/upstream_crl.h"

/* ---- Who asks for what ---- */

static void name_issuer(
    struct buf *out, const struct ca_view *v, const uint8_t *key_id)
{
	const struct ca_issuer *is = ca_view_issuer(v, key_id);
	const struct ca_node *n = is != NULL ? ca_view_node(v, is->node) : NULL;

	if (n != NULL)
		buf_printf(out, "the issuer of node %llu (cluster %.*s%s)",
		    (unsigned long long)n->id, SPAN_ARG(n->cluster),
		    n->removed ? ", removed" : ", still a member");
	else if (is != NULL)
		buf_printf(out, "the issuer %.*s", SPAN_ARG(is->name));
	else
		buf_add_str(out, "an unknown issuer");
}

static void name_object(struct buf *out, const char *kind, struct span name,
    bool exists, bool removed)
{
	buf_printf(out, "%s %s %.*s",
	    removed  ? "remove"
	    : exists ? "change"
		     : "add",
	    kind, SPAN_ARG(name));
}

/* False: it has no words of its own, or only comes along with another. */
static bool name_trust_change(
    struct buf *out, const struct ca_view *v, const struct ca_admin *c)
{
	switch (c->kind) {
	case CA_ADMIN_SET_POLICY:
		buf_add_str(
		    out, ca_signatures_lowered(&v->policy, &c->u.set_policy)
			     ? "lower a signature count"
			     : "change the policy");
		return true;
	case CA_ADMIN_SET_CLUSTER:
		name_object(out, "cluster", c->u.set_cluster.name,
		    ca_view_cluster(v, c->u.set_cluster.name) != NULL,
		    c->u.set_cluster.removed);
		return true;
	case CA_ADMIN_SET_PROFILE:
		name_object(out, "profile", c->u.set_profile.name,
		    ca_view_profile(v, c->u.set_profile.name) != NULL,
		    c->u.set_profile.removed);
		return true;
	case CA_ADMIN_SET_OPERATOR:
		name_object(out, "operator", c->u.set_operator.name,
		    ca_view_operator(v, c->u.set_operator.spki) != NULL,
		    c->u.set_operator.removed);
		if (!c->u.set_operator.removed &&
		    (c->u.set_operator.roles & CA_ROLE_ADMIN) != 0)
			buf_add_str(out, ", as an administrator");
		return true;
	case CA_ADMIN_SET_NODE:
		buf_printf(out, "%s node %llu (cluster %.*s)",
		    c->u.set_node.removed ? "remove" : "admit",
		    (unsigned long long)c->u.set_node.id,
		    SPAN_ARG(c->u.set_node.cluster));
		return true;
	case CA_ADMIN_REVOKE_ISSUER:
		buf_add_str(out, "revoke ");
		name_issuer(out, v, c->u.revoke_issuer.issuer);
		buf_add_str(out, ", which cannot be undone");
		return true;
	case CA_ADMIN_ADD_ISSUER:
		if (c->u.add_issuer.node == CA_NODE_SHARED)
			buf_add_str(out, "certify a shared issuer");
		else
			buf_printf(out, "certify issuers for node %llu",
			    (unsigned long long)c->u.add_issuer.node);
		return true;
	case CA_ADMIN_RETIRE_ISSUER:
		buf_add_str(out, "retire ");
		name_issuer(out, v, c->u.retire_issuer);
		return true;
	default: return false;
	}
}

static void name_next_root(struct buf *out, const struct ca_bundle *b)
{
	struct pki_summary cert;

	pki_cert_summary(b->certs[0], &cert);
	buf_printf(out, "trust the new root \"%s\"", cert.name);
	if (b->upstream.certs_n > 0) {
		pki_cert_summary(
		    b->upstream.certs[b->upstream.certs_n - 1], &cert);
		buf_printf(out, ", under the corporate root \"%s\"", cert.name);
	}
}

static void name_revocation(struct buf *out, const struct ca_admin *c)
{
	const struct ca_revoke *r = &c->u.revoke;

	buf_add_str(out, c->kind == CA_ADMIN_LIFT_BLOCK ? "lift the block of "
			 : scope_is_kind(r->by)         ? "block "
			 : r->by == CA_REVOKE_MANY
			     ? "revoke the certificates of "
			 : r->by == CA_REVOKE_SERIAL ? "revoke "
						     : "revoke and block ");
	target_name(out, r);
}

static bool name_change(
    struct buf *out, const struct ca_view *v, const struct ca_admin *c)
{
	const struct ca_bundle *b = &c->u.set_trust_bundle;

	if (c->kind == CA_ADMIN_SET_ROOT)
		buf_add_str(out, "make the new root the active one");
	else if (rotation_is_ended_by(v, c))
		buf_add_str(out, "stop trusting the previous root");
	else if (c->kind == CA_ADMIN_SET_TRUST_BUNDLE &&
		 b->of == CA_BUNDLE_NEXT && b->certs_n > 0)
		name_next_root(out, b);
	else if (c->kind == CA_ADMIN_REVOKE || c->kind == CA_ADMIN_LIFT_BLOCK)
		name_revocation(out, c);
	else
		return name_trust_change(out, v, c);
	return true;
}

/* Each different sentence once, so that none can hide behind the first. */
static void print_asked(FILE *f, const struct request *r)
{
	json_t *said = json_object();
	size_t unnamed = 0;

	for (size_t k = 0; k < r->file.parts_n; k++) {
		const struct ca_envelope *env = &r->file.parts[k].env;

		for (size_t i = 0; i < env->commands_n; i++) {
			struct buf what = {0};

			if (!name_change(&what, r->v, &env->commands[i]) ||
			    !buf_add_u8(&what, 0)) {
				unnamed++;
			} else if (json_object_get(said, (char *)what.p) ==
				   NULL) {
				(void)fprintf(f, "%s asks to ", r->requester);
				output_text(f, (const char *)what.p);
				(void)fputs(".\n", f);
				json_set(said, (char *)what.p, json_true());
			}
			buf_free(&what);
		}
	}
	if (unnamed > 0)
		(void)fprintf(f,
		    "%s asks for %zu %schange%s, in the table below.\n",
		    r->requester, unnamed,
		    json_object_size(said) > 0 ? "more " : "",
		    unnamed == 1 ? "" : "s");
	json_decref(said);
}

/* ---- Former and new values ---- */

/* The caller closes *copy.  Errors: the nodes' refusal; E_NOTFOUND for commands
 * that do not change trust. */
static enum code suppose(struct ca_replay **copy, const struct session *s,
    const struct ca_envelope *env, struct err *e)
{
	enum code rc =
	    ca_changes_trust(env->commands[0].kind) && !ca_is_finalize(env)
		? ca_replay_copy(copy, s->trust, e)
		: E_NOTFOUND;

	if (rc == E_OK) {
		ca_replay_advance(*copy, clock_unix_ms());
		ca_replay_rebase(*copy, env->chain);
	}
	for (size_t i = 0; rc == E_OK && i < env->commands_n; i++)
		rc = ca_replay_suppose(*copy, &env->commands[i], e);
	return rc;
}

/* False: they are not known, or there are none. */
static bool print_values(FILE *f, struct session *s, const struct request *r)
{
	struct ca_replay *copy = NULL;
	json_t *lines = json_array();
	const struct ca_view *after;
	struct err why;
	size_t n = 0;

	if (suppose(&copy, s, request_envelope(r), &why) == E_OK &&
	    ca_replay_view(copy, &after, &why) == E_OK &&
	    changes_add(lines, r->v, after, &why) == E_OK)
		n = json_array_size(lines);
	if (n > 0)
		changes_print(f, lines);
	ca_replay_close(copy);
	json_decref(lines);
	return n > 0;
}

/* ---- What it would do now ---- */

static void print_reason(FILE *f, const char *intro, const struct err *why)
{
	(void)fputs(intro, f);
	output_text(f, why->text);
	(void)fputs(".\n", f);
}

/* Tries it without --force, to say what that overrides. */
static void print_forced(FILE *f, struct session *s, struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);
	bool forced[CA_LONG_BATCH_MAX], any = false;
	struct ca_replay *copy = NULL;
	struct err why = {0};
	enum code rc = E_OK;

	for (size_t i = 0; i < env->commands_n; i++) {
		any |= forced[i] = env->commands[i].force;
		env->commands[i].force = false;
	}
	if (any && (rc = suppose(&copy, s, env, &why)) != E_DENIED)
		rc = s->local == NULL ? recheck(s, r, 0, &why) : E_OK;
	ca_replay_close(copy);
	for (size_t i = 0; i < env->commands_n; i++)
		env->commands[i].force = forced[i];
	if (rc == E_DENIED || rc == E_CONFLICT || rc == E_UNAVAILABLE)
		print_reason(
		    f, "Warning: it has --force, which overrides this: ", &why);
	else if (any)
		(void)fputs("Warning: it has --force, which overrides the "
			    "command's own checks.\n",
		    f);
}

/* The signature may still be of use once the state has changed again. */
static void print_checks(FILE *f, struct session *s, struct request *r)
{
	struct err why = {0};
	enum code rc;

	(void)fflush(f);
	rc = s->local == NULL ? recheck(s, r, 0, &why) : E_OK;
	if (rc != E_OK && rc != E_STALE)
		print_reason(
		    f, "Warning: quorate submit would refuse this now: ", &why);
}

static bool outdates_backups(const struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);

	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_SET_ROOT ||
		    rotation_is_ended_by(r->v, &env->commands[i]))
			return true;
	return false;
}

static void print_signers(FILE *f, const struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);
	size_t has = request_signatures(r);
	struct buf names = {0};

	(void)fprintf(f, "\n%zu of %u signatures.", has, request_wanted(r));
	if (signers_names(&names, r->v, env, true) > 0)
		(void)fprintf(f, " Signed by %.*s.", SPAN_ARG(names));
	buf_clear(&names);
	if (has < request_wanted(r) &&
	    signers_names(&names, r->v, env, false) > 0)
		(void)fprintf(f, " It needs %zu more, from: %.*s.",
		    request_wanted(r) - has, SPAN_ARG(names));
	(void)fputc('\n', f);
	buf_free(&names);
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
			(env->commands[k].kind == CA_ADMIN_SET_NODE &&
			    !env->commands[k].u.set_node.removed)))
			(void)json_array_append(rows, row);
	}
	return rows;
}

static void print_tables(
    FILE *f, const struct session *s, const struct request *r, bool only_policy)
{
	static const struct column fields[] = {{"COMMAND", "command", AS_IS},
	    {"FIELD", "field", AS_IS}, {"VALUE", "value", AS_IS},
	    {NULL, NULL, 0}};
	bool all = !terminal_is(f) || cli_flag(s->args, "--verbose");
	json_t *rows = all ? json_incref(r->fields) : node_fields(r);

	if (all || !only_policy) {
		(void)fputc('\n', f);
		output_table(f, r->acts, REQUEST_COLUMNS);
	}
	if (json_array_size(rows) > 0) {
		(void)fputs("\nYour signature covers these fields:\n", f);
		output_table(f, rows, fields);
	}
	if (!all)
		(void)fputs("\n--verbose lists every field that is signed.", f);
	json_decref(rows);
}

void review_print(FILE *f, struct session *s, struct request *r)
{
	const struct ca_envelope *env = request_envelope(r);
	bool only_policy = false;

	if (request_is_in_effect(r, s))
		(void)fputs("This is already in effect, so approving it is "
			    "optional.\n",
		    f);
	if (request_is_recovery(r)) {
		recovery_print_request(f, &r->recovery, s, env);
	} else {
		print_asked(f, r);
		only_policy = print_values(f, s, r) && r->file.parts_n == 1 &&
			      env->commands_n == 1 &&
			      env->commands[0].kind == CA_ADMIN_SET_POLICY;
		if (only_policy)
			(void)fputs("Nothing else changes.\n", f);
		cutoff_tell(f, s, env->commands, env->commands_n);
		revoke_answer_tell_unblocked(f, env->commands, env->commands_n);
		if (outdates_backups(r))
			rotation_warn_backups(f, r->v);
		print_forced(f, s, r);
		print_checks(f, s, r);
	}
	replaced_warn(f, r->v, env->commands, env->commands_n);
	print_tables(f, s, r, only_policy);
	print_signers(f, r);
}
