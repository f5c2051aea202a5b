/* quorate revoke: a certificate, an identity, a pod or a machine, for good; and
 * the lifting of what keeps them from asking again. */
#include <string.h>

#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"
#include "ca/model/holders.h"
#include "cli/domain/thief_keys.h"
#include "cli/change/change.h"
#include "cli/certs/certs.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/imported.h"
#include "cli/certs/lift.h"
#include "cli/certs/revocation.h"
#include "cli/certs/revoke_answer.h"
#include "cli/certs/revoke_block.h"
#include "cli/certs/revoke_deny.h"
#include "cli/certs/revoke_idle.h"
#include "cli/certs/revoke_limits.h"
#include "cli/change/deliver.h"
#include "cli/session/local.h"
#include "cli/change/order_optional.h"
#include "cli/term/output.h"
#include "cli/term/period.h"
#include "cli/term/reason.h"
#include "cli/term/wait.h"
#include "json/json.h"

/* ---- Arguments ---- */

enum code revoke_serial_parse(
    uint8_t out[CA_SERIAL_LEN], const char *text, struct err *e)
{
	if (!hex_spelled_bytes(out, CA_SERIAL_LEN, span_str(text)))
		return cli_usage(e,
		    "a serial has %d hexadecimal digits, of which the first 8 "
		    "are enough (quorate cert list shows them)",
		    2 * CA_SERIAL_LEN);
	return E_OK;
}

/* A workload's name has a slash; a serial has none. */
static bool names_serial(const struct cli_args *a)
{
	return a->operands_n > 0 && strchr(a->operands[0], '/') == NULL;
}

static enum code take_machine(const struct cli_args *a, struct session *s,
    struct ca_revoke *r, struct buf *keep, struct err *e)
{
	const char *machine = cli_value(a, "--machine");
	struct ca_select of;
	enum code rc = select_read(&of, a, s, e);

	if (rc != E_OK)
		return rc;
	if (of.ns.len + of.profile.len + of.issuers_n != 0 ||
	    cli_flag(a, "--since"))
		return cli_usage(
		    e, "--machine takes no selection but --cluster");
	buf_printf(keep, "%.*s/%s", SPAN_ARG(of.cluster), machine);
	if (!buf_add_u8(keep, 0))
		return err_nomem(e);
	r->by = CA_REVOKE_MACHINE;
	r->what = span_str((const char *)keep->p);
	return holders_is_machine(r->what)
		   ? E_OK
		   : cli_usage(e,
			 "--machine %s: expected a name as `kubectl get "
			 "nodes` shows it",
			 machine);
}

/* What the command is about: r, and in keep what it points to. */
static enum code take_target(const struct cli_args *a, struct session *s,
    struct ca_revoke *r, struct buf *keep, struct err *e)
{
	const char *pod = cli_value(a, "--pod");
	const char *who = a->operands_n > 0 ? a->operands[0] : NULL;

	if (cli_value(a, "--machine") != NULL)
		return take_machine(a, s, r, keep, e);
	if (select_given(a)) {
		enum code rc = select_read(&r->many, a, s, e);

		r->by = CA_REVOKE_MANY;
		return rc == E_OK ? period_since(a, &r->many.since_ms, e) : rc;
	}
	r->by = pod != NULL       ? CA_REVOKE_POD
		: names_serial(a) ? CA_REVOKE_SERIAL
				  : CA_REVOKE_IDENTITY;
	r->what = span_str(pod != NULL ? pod : "");
	if (r->by == CA_REVOKE_SERIAL)
		return select_serial(r->serial, s, who, e);
	if (r->by == CA_REVOKE_POD)
		return r->what.len == 0 || cli_flag(a, "--lift") ||
			       cli_flag(a, "--force")
			   ? E_OK
			   : revoke_check_pod(s, r->what, e);
	if (select_workload(keep, s, who, e) != E_OK)
		return err_wrap(e, E_INVAL, "nothing is revoked");
	r->what = span_str((const char *)keep->p);
	return E_OK;
}

static enum code check_usage(const struct cli_args *a, struct err *e)
{
	const char *wait = cli_value(a, "--wait");
	const char *comment = cli_value(a, "--comment");
	bool machine = cli_value(a, "--machine") != NULL;
	bool pod = cli_value(a, "--pod") != NULL;
	bool many = select_given(a) && !machine, lift = cli_flag(a, "--lift");
	int named = a->operands_n + pod + machine;

	if (revoke_block_usage(a, e) != E_OK)
		return E_INVAL;
	if (lift && named == 0 && !revoke_block_given(a))
		return cli_usage(e,
		    "--lift needs a workload, --pod, --machine, "
		    "--namespace or --cluster");
	if (comment != NULL && strlen(comment) > CA_COMMENT_MAX)
		return cli_usage(
		    e, "--comment is longer than %d bytes", CA_COMMENT_MAX);
	if (machine && cli_value(a, "--cluster") == NULL)
		return cli_usage(e,
		    "--machine needs --cluster, because two clusters can have "
		    "machines of the same name");
	if (cli_flag(a, "--force") && !pod && !revoke_block_given(a) &&
	    (a->operands_n == 0 || names_serial(a)))
		return cli_usage(
		    e, "--force applies only to --pod, a workload or a block");
	if (named + many != 1)
		return cli_usage(e,
		    "say what to revoke, one at a time: a SERIAL, a "
		    "workload (NAMESPACE/ACCOUNT), --pod UID, --machine NAME, "
		    "or every certificate of a --namespace, --cluster or "
		    "--issuer");
	if (names_serial(a) && !imported_is_serial(a->operands[0]) &&
	    select_check_serial(a->operands[0], e) != E_OK)
		return E_INVAL;
	if (wait_usage(a, e) != E_OK)
		return E_INVAL;
	if (cli_flag(a, "--timeout") && wait == NULL)
		return cli_usage(e, "--timeout needs --wait all");
	if (lift && (cli_value(a, "--reason") != NULL || wait != NULL))
		return cli_usage(e, "%s does not apply to --lift",
		    wait != NULL ? "--wait" : "--reason");
	if (cli_value(a, "--out") != NULL && cli_flag(a, "--dry-run"))
		return cli_usage(e, "--out does not apply to --dry-run");
	if (cli_flag(a, "--dry-run") && !many)
		return cli_usage(e,
		    "--dry-run needs --namespace, --cluster, --profile, "
		    "--issuer or --since; to list the certificates of a "
		    "workload, pod or machine, use `quorate cert find` or "
		    "`quorate cert list`");
	return E_OK;
}

/* ---- Sending ---- */

/* What the signers of an approval request should know. */
static void tell_ordered(struct session *s, size_t n)
{
	cutoff_tell(s->err, s, s->change->commands, n);
	revoke_answer_tell_unblocked(s->err, s->change->commands, n);
	if (s->change->commands->u.revoke.keep_rule_s == 0)
		revoke_answer_tell_outlasting(s->err, s, s->change->commands);
	if (cli_flag(s->args, "--kube-context"))
		fputs("quorate: no deny rule is changed yet; give "
		      "--kube-context to quorate submit.\n",
		    s->err);
}

/* Every node has it in force, so nothing is sent.  That is a success also if it
 * covers no certificate. */
static void count_repeat(const struct revocation *r)
{
	struct change_outcome *did = &r->s->change->outcome;
	CLEANUP(cutoff_free) struct cutoff known = {0};

	if (cutoff_count(&known, r->s, r->commands, r->n, NULL) == E_OK)
		did->revoked_before = known.revoked_before;
	did->replayed = did->revoked_before == 0;
}

static enum code sign_and_send(struct revocation *r, void *unused, struct err *e)
{
	struct session *s = r->s;
	enum code rc = revoke_check_idle(s, r->n, &r->index, e);

	(void)unused;
	if (rc == E_OK && r->index != 0) {
		count_repeat(r);
		order_optional_sign(s, r->commands, r->n);
	} else if (rc == E_OK) {
		rc = session_submit(s, r->commands, r->n,
		    r->commands->u.revoke.by == CA_REVOKE_SERIAL
			? "quorate cert show SERIAL"
			: "quorate audit",
		    &r->index, e);
	}
	if (s->change->ordered)
		tell_ordered(s, r->n);
	if (rc == E_CONFLICT && r->n > 1)
		fputs("quorate: nothing was blocked either; --block-only blocks "
		    "without revoking.\n",
		    s->err);
	return rc;
}

static enum code check_and_send(struct revocation *r, struct err *e)
{
	enum code rc;

	if ((rc = revoke_deny_usage(r->s, r->commands, r->n, e)) != E_OK ||
	    (rc = revoke_deny_guard(r->s, revoke_deny_block(r->s, r->commands, r->n), e)) != E_OK)
		return rc;
	return revocation_send(r, sign_and_send, NULL, e);
}

/* ---- A lift ---- */

static json_t *lift_json(void)
{
	return json_pack("{s:b, s:b, s:i, s:i, s:b, s:b, s:i}", "lifted", true,
	    "blocked", false, "revoked", 0, "revoked_before", 0, "revoking",
	    false, "published_everywhere", false, "issuers", 0);
}

/* Every node has applied it from the log. */
static enum code report_lifted(struct cli_args *a, const struct revocation *r, struct err *e)
{
	const struct ca_revoke *lift = &r->commands->u.revoke;

	if (a->form == FORM_JSON) {
		json_t *o = lift_json();

		json_set(o, "index", json_u64(r->index));
		return output_pack(a, e, "o", o);
	}
	if (revoke_answer_held(a->out, r->s, lift))
		return E_OK;
	if (scope_is_kind(lift->by))
		revoke_block_tell(a->out, r->commands);
	else
		fprintf(a->out,
		    "%s may request certificates again; revoked certificates "
		    "stay revoked",
		    r->name);
	fprintf(a->out, "%s.\n", LOGGED_AT(a, r->index));
	return E_OK;
}

static enum code lift_block(struct cli_args *a, struct revocation *r, struct err *e)
{
	CLEANUP(buf_free) struct buf ids = {0};
	enum code rc = lift_prepare(r->s, &ids, e);

	if (rc != E_OK)
		return rc;
	thief_keys_tell(a->err, r->s, r->commands);
	if ((rc = check_and_send(r, e)) != E_OK)
		return rc == E_NOTFOUND ? lift_point_elsewhere(r->s, r->commands, e) : rc;
	return lift_is_everywhere(r->s)
		   ? report_lifted(a, r, e)
		   : lift_finish(a, r->s, r->commands, r->index, lift_json(), e);
}

/* ---- A revocation ---- */

static enum code carry_out(struct cli_args *a, struct session *s, struct err *e)
{
	const char *what = (const char *)s->change->commands->u.revoke.what.p;
	char scope[SCOPE_LEN + 1];
	struct revocation r = {.s = s,
	    .commands = s->change->commands,
	    .n = revoke_block_given(a) ? revoke_block_add(a, s, scope) : 1,
	    .name = a->operands_n > 0 ? a->operands[0] : what,
	    .file = s->change->copy_to,
	    .waits = cli_flag(a, "--wait")};
	enum code rc;

	if (cli_flag(a, "--lift"))
		return lift_block(a, &r, e);
	rc = check_and_send(&r, e);
	return rc == E_OK ? revocation_finish(a, &r, e) : rc;
}

/* ---- All of a selection ---- */

static size_t count_issuers(const json_t *certs)
{
	json_auto_t *seen = json_object();

	for (size_t i = 0; i < json_array_size(certs); i++)
		json_object_set_new(
		    seen, cert_row_at(certs, i).issuer, json_true());
	return json_object_size(seen);
}

static size_t count_revoked(const json_t *certs)
{
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(certs); i++)
		n += cert_row_at(certs, i).is_revoked;
	return n;
}

static void tell_would_revoke(FILE *f, const json_t *certs)
{
	size_t before = count_revoked(certs), issuers = count_issuers(certs);
	size_t n = json_array_size(certs) - before;

	fprintf(f, "%zu certificate%s would be revoked, from %zu issuer%s", n,
	    n == 1 ? "" : "s", issuers, issuers == 1 ? "" : "s");
	if (before > 0)
		fprintf(f, " (%zu already revoked)", before);
	fputs(".\n", f);
}

static enum code try_many(struct cli_args *a, struct session *s,
    const struct ca_select *many, struct err *e)
{
	size_t n, issuers;
	json_t *certs;
	enum code rc = certs_get(s, many, &certs, e);

	if (rc != E_OK)
		return rc;
	/* The node chooses by the log's time, which stands still offline. */
	for (size_t i = json_array_size(certs); i-- > 0;)
		if (strcmp(cert_row_at(certs, i).state, "expired") == 0)
			(void)json_array_remove(certs, i);
	n = json_array_size(certs);
	issuers = count_issuers(certs);
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:b, s:b, s:I, s:I, s:O}", "dry_run",
		    1, "blocked", revoke_block_given(a), "certificates",
		    (json_int_t)n, "issuers", (json_int_t)issuers, "certs",
		    certs);
	rc = certs_print(a, certs, "No unexpired certificate matches.", e);
	if (rc == E_OK && n > 0)
		tell_would_revoke(a->out, certs);
	if (rc == E_OK && revoke_block_given(a))
		revoke_block_tell_dry_run(a->out, many);
	return rc;
}

/* ---- Both ---- */

static enum code run(struct cli_args *a, struct err *e)
{
	const char *reason = cli_value(a, "--reason");
	CLEANUP(buf_free) struct buf keep = {0};
	struct ca_revoke r = {0};
	struct session *s;
	enum code rc = check_usage(a, e);

	if (rc != E_OK ||
	    (reason != NULL &&
		(rc = reason_parse(reason, &r.reason, e)) != E_OK) ||
	    (rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK)
		return rc;
	s->change->copy_to = cli_value(a, "--out");
	rc = deliver_begin(s, e);
	if (rc == E_OK && s->local != NULL)
		(cli_flag(a, "--dry-run") ? local_warn : local_check)(s);
	if (rc == E_OK && names_serial(a))
		rc = imported_refuse_revocation(s, a->operands[0], e);
	if (rc == E_OK)
		rc = take_target(a, s, &r, &keep, e);
	if (cli_flag(a, "--comment"))
		r.comment = text_trim(span_str(cli_value(a, "--comment")));
	s->change->commands[0].kind =
	    cli_flag(a, "--lift") ? CA_ADMIN_LIFT_BLOCK : CA_ADMIN_REVOKE;
	s->change->commands[0].u.revoke = r;
	if (rc == E_OK)
		revoke_warn_of_vms(s, &r.many);
	if (rc == E_OK && revoke_block_given(a) && !cli_flag(a, "--lift"))
		revoke_block_warn(s, &r.many);
	if (rc == E_OK)
		rc = cli_flag(a, "--dry-run") ? try_many(a, s, &r.many, e)
					      : carry_out(a, s, e);
	if (rc == E_OK && cli_flag(a, "--dry-run") && !cli_flag(a, "--lift") &&
	    !cli_flag(a, "--block-only"))
		imported_warn_unrevoked(s, &r);
	return rc;
}

const struct cli_command cli_revoke[] = {
    {"revoke", NULL, "[SERIAL|ID]", 0, 1,
	"permanently revoke a certificate, or all certificates of a workload "
	"(NAMESPACE/ACCOUNT or its SPIFFE ID), of a pod or a machine, or that "
	"the options select",
	run,
	{CLI_GROUP("What to revoke"),
	    {"--pod", "UID",
		"revoke all certificates of a pod, and block new ones",
		CLI_TARGET},
	    {"--force", NULL,
		"with --pod: revoke a certificate that other pods share "
		"(ambient mode); with deny rules: block a part of Istio; with "
		"--lift and no quorum: remove the deny rule although no CRL lists "
		"the revoked certificates",
		CLI_PLAIN},
	    {"--machine", "NAME",
		"with --cluster: revoke all certificates of a Kubernetes "
		"node's "
		"pods, and block new ones",
		CLI_TARGET},
	    SELECT_OPTIONS, CLI_GROUP("Blocking"),
	    {"--block", NULL,
		"with --namespace, --cluster or both: also block new "
		"certificates",
		CLI_PLAIN},
	    {"--block-only", NULL, "the same, but revoke nothing", CLI_PLAIN},
	    {"--lift", NULL,
		"unblock a workload, pod, machine, namespace or cluster; "
		"revoked certificates stay revoked",
		CLI_PLAIN},
	    REVOKE_DENY_OPTIONS,
	    CLI_GROUP("Other options"),
	    {"--comment", "TEXT",
		"a note for the audit trail, such as a ticket number",
		CLI_PLAIN},
	    {"--dry-run", NULL,
		"list the selected certificates without revoking them",
		CLI_PLAIN},
	    {"--reason", "R", REASON_HELP, CLI_PLAIN},
	    {"--wait", "all", "wait until every node publishes the revocation",
		CLI_PLAIN},
	    WAIT_OPTION,
	    {"--out", "FILE",
		"also save the signed revocation or lift, for `quorate submit` "
		"at a node that cannot be reached from here",
		CLI_PLAIN},
	    {0}},
	.takes_workload = true, .page = "docs/how-to/revoke.md",
	.examples = {{"Revoke and block a workload, and wait until every node "
		      "publishes the CRLs",
			 "shop/cart --reason keyCompromise --comment INC-4711 "
			 "--wait all"},
	    {"Preview the revocation of a namespace's recent certificates in "
	     "one cluster",
		"--namespace shop --cluster remote --since 2h --dry-run"}},
	.exits = {[EXIT_DONE] = "revoked; during an outage it may only be "
				"journaled, and the output says so",
	    [EXIT_FAILED] =
		"refused, failed or waiting for more signatures; with --wait "
		"all, also if a node does not publish it yet",
	    [EXIT_UNKNOWN] = "outcome unknown; repeat the command",
	    [EXIT_NOBODY] = "no unexpired certificate matched, so check the "
			    "spelling; a block applies anyway"}},
    {0},
};
