/* quorate policy: lifetimes, quotas, how many operators must sign. */
#include <string.h>

#include "cli/change/change.h"
#include "cli/policy/dry_run.h"
#include "cli/policy/issuer_options.h"
#include "cli/policy/key_copies.h"
#include "cli/policy/recovery_cluster.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/policy/settings.h"
#include "cli/policy/changes.h"
#include "cli/term/terminal.h"
#include "cli/session/view.h"

#define LOOK "quorate policy get"

static const struct column fields[] = {
    {"version", "version", AS_IS},
    {"ttl default", "ttl_default_s", AS_SPAN},
    {"ttl max", "ttl_max_s", AS_SPAN},
    {"renew max", "renew_max_s", AS_SPAN},
    {"issuer settle", "issuer_settle_ms", AS_SPAN_MS},
    {"quota, identity/h", "quota_identity_per_h", AS_IS},
    {"quota, cluster/h", "quota_cluster_per_h", AS_IS},
    {"admin signatures", "admin_signatures", AS_IS},
    {"node signatures", "node_signatures", AS_IS},
    {"cluster signatures", "cluster_signatures", AS_IS},
    {"revoke signatures", "revoke_signatures", AS_IS},
    {"name constraints", "name_constraints", AS_IS},
    {"delegated ttl", "delegated_ttl_s", AS_SPAN},
    {"retention", "retention_s", AS_SPAN},
    {"log witnesses", "witnesses", AS_IS},
    {"vm renew max", "vm_renew_max_s", AS_SPAN},
    {"istiod ttl", "istiod_ttl_s", AS_SPAN},
    {"offline window", "offline_window_s", AS_SPAN},
    {"recovery cluster", "recovery_cluster", AS_IS},
    {"issuer CRL URL", "issuer_crl_url", AS_IS},
    {"issuer AIA URL", "issuer_aia_url", AS_IS},
    {"issuer policies", "issuer_policies", AS_IS},
    {"key copies", "key_copies", AS_IS},
    {NULL, NULL, 0},
};

static void policy_from(struct ca_policy *p, const json_t *o)
{
	*p = (struct ca_policy){
	    .version = output_number(o, "version"),
	    .ttl_default_s = output_number(o, "ttl_default_s"),
	    .ttl_max_s = output_number(o, "ttl_max_s"),
	    .renew_max_s = output_number(o, "renew_max_s"),
	    .vm_renew_max_s = output_number(o, "vm_renew_max_s"),
	    .istiod_ttl_s = output_number(o, "istiod_ttl_s"),
	    .offline_window_s = output_number(o, "offline_window_s"),
	    .recovery_cluster = span_str(output_string(o, "recovery_cluster")),
	    .key_copies = json_is_true(json_object_get(o, "key_copies")),
	    .issuer_settle_ms = output_number(o, "issuer_settle_ms"),
	    .quota_identity_per_h = output_number(o, "quota_identity_per_h"),
	    .quota_cluster_per_h = output_number(o, "quota_cluster_per_h"),
	    .admin_signatures = (uint32_t)output_number(o, "admin_signatures"),
	    .node_signatures = (uint32_t)output_number(o, "node_signatures"),
	    .cluster_signatures =
		(uint32_t)output_number(o, "cluster_signatures"),
	    .revoke_signatures =
		(uint32_t)output_number(o, "revoke_signatures"),
	    .name_constraints =
		json_is_true(json_object_get(o, "name_constraints")),
	    .delegated_ttl_s = output_number(o, "delegated_ttl_s"),
	    .retention_s = output_number(o, "retention_s"),
	    .issuer_exts.crl_url = span_str(output_string(o, "issuer_crl_url")),
	    .issuer_exts.aia_url = span_str(output_string(o, "issuer_aia_url")),
	};
	p->issuer_exts.policies_n =
	    view_spans(json_object_get(o, "issuer_policies"),
		p->issuer_exts.policies, CA_LIST_MAX);
	p->witnesses_n = view_spans(
	    json_object_get(o, "witnesses"), p->witnesses, CA_LIST_MAX);
}

/* For the table only: a count of 0 means that admin_signatures applies. */
static void mark_inherited(json_t *policy)
{
	static const char *const counts[] = {
	    "node_signatures", "cluster_signatures", "revoke_signatures"};
	unsigned long long admins = output_number(policy, "admin_signatures");

	for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++)
		if (output_number(policy, counts[i]) == 0)
			json_object_set_new(policy, counts[i],
			    json_sprintf(
				"%llu, inherited from --admin-signatures",
				admins));
}

static enum code show(struct cli_args *a, struct session *s, struct err *e)
{
	json_t *view, *policy;
	enum code rc = session_view(s, &view, e);

	if (rc != E_OK)
		return rc;
	policy = json_object_get(view, "policy");
	if (a->form != FORM_JSON)
		mark_inherited(policy);
	return output_object(a, policy, fields, e);
}

static enum code run_get(struct cli_args *a, struct err *e)
{
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	return rc == E_OK ? show(a, s, e) : rc;
}

/* ---- set ---- */

/* The same of the numbers of signatures. */
static int take_signatures(
    const struct cli_args *a, struct ca_policy *p, struct err *e)
{
	const struct {
		const char *name;
		uint32_t *field;
	} rows[] = {
	    {"--admin-signatures", &p->admin_signatures},
	    {"--node-signatures", &p->node_signatures},
	    {"--cluster-signatures", &p->cluster_signatures},
	    {"--revoke-signatures", &p->revoke_signatures},
	};
	int given = 0;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const char *v = cli_value(a, rows[i].name);
		uint64_t n;

		if (v == NULL)
			continue;
		if (cli_number(v, &n, e) != E_OK)
			return -1;
		/* 1000 are refused: more than there are operators. */
		*rows[i].field = n > 1000 ? 1000 : (uint32_t)n;
		given++;
	}
	return given;
}

/* The same of the log's witnesses. */
static int take_witnesses(
    const struct cli_args *a, struct ca_policy *p, struct err *e)
{
	if (cli_value(a, "--witness") == NULL)
		return 0;
	if (cli_list(a, "--witness", p->witnesses, CA_WITNESSES_MAX,
		&p->witnesses_n, e) != E_OK)
		return -1;
	if (p->witnesses_n == 0) { /* an unset variable would take all away */
		cli_usage(e, "--witness is empty: give KEY@URL, or none");
		return -1;
	}
	if (p->witnesses_n == 1 && span_eq_str(p->witnesses[0], "none"))
		p->witnesses_n = 0;
	return 1;
}

/* One row an option; returns how many were given, or -1. */
static int take_options(
    const struct cli_args *a, struct ca_policy *p, struct err *e)
{
	const struct {
		const char *name;
		uint64_t *field, unit; /* unit 0: a count */
	} rows[] = {
	    {"--ttl-default", &p->ttl_default_s, 1},
	    {"--ttl-max", &p->ttl_max_s, 1},
	    {"--renew-max", &p->renew_max_s, 1},
	    {"--vm-renew-max", &p->vm_renew_max_s, 1},
	    {"--istiod-ttl", &p->istiod_ttl_s, 1},
	    {"--offline-window", &p->offline_window_s, 1},
	    {"--issuer-settle", &p->issuer_settle_ms, 1000},
	    {"--quota-identity", &p->quota_identity_per_h, 0},
	    {"--quota-cluster", &p->quota_cluster_per_h, 0},
	    {"--delegated-ttl", &p->delegated_ttl_s, 1},
	    {"--retention", &p->retention_s, 1},
	};
	int witnesses = take_witnesses(a, p, e);
	int given = witnesses < 0 ? -1 : take_signatures(a, p, e);

	for (size_t i = 0; given >= 0 && i < sizeof(rows) / sizeof(rows[0]);
	     i++) {
		const char *v = cli_value(a, rows[i].name);
		enum code rc;

		if (v == NULL)
			continue;
		given++;
		rc = rows[i].unit == 0 ? cli_number(v, rows[i].field, e)
				       : cli_duration(v, rows[i].field, e);
		if (rc != E_OK)
			return -1;
		if (rows[i].unit > 1)
			*rows[i].field *= rows[i].unit;
	}
	if (given < 0 || issuer_options_take(a, &p->issuer_exts, e) != E_OK ||
	    key_copies_take(a, &p->key_copies, e) != E_OK ||
	    recovery_cluster_take(a, &p->recovery_cluster, e) != E_OK)
		return -1;
	return given + witnesses + (cli_value(a, KEY_COPIES) != NULL) + issuer_options_given(a) +
	       (cli_value(a, RECOVERY_CLUSTER) != NULL);
}

enum code policy_options(
    const struct cli_args *a, struct ca_policy *p, struct err *e)
{
	return take_options(a, p, e) < 0 ? E_INVAL : E_OK;
}

static enum code run_set(struct cli_args *a, struct err *e)
{
	struct ca_policy probe = {0}, *policy;
	struct session *s;
	json_t *view;
	enum code rc;
	int given = take_options(a, &probe, e);

	if (given < 0)
		return E_INVAL;
	if (given == 0)
		return cli_usage(
		    e, "policy set needs at least one option to change");
	if ((rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK ||
	    (rc = session_view(s, &view, e)) != E_OK)
		return rc;
	policy = &s->change->commands[0].u.set_policy;
	s->change->commands[0].kind = CA_ADMIN_SET_POLICY;
	policy_from(policy, json_object_get(view, "policy"));
	if (take_options(a, policy, e) < 0)
		return E_INVAL;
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

const struct cli_command cli_policy[] = {
    {"policy", "get", NULL, 0, 0, "show the current policy", run_get, {{0}},
	.page = "docs/how-to/gitops.md",
	.examples =
	    {{"Show lifetimes, quotas and the number of required signatures",
		""}}},
    {"policy", "set", NULL, 0, 0,
	"change the given settings and keep the others", run_set,
	{CLI_GROUP("Lifetimes"),
	    {"--ttl-default", "DURATION", "default certificate lifetime",
		CLI_PLAIN},
	    {"--ttl-max", "DURATION",
		"maximum certificate lifetime; longer requests are shortened "
		"to it (<= 6d)",
		CLI_PLAIN},
	    {"--renew-max", "DURATION",
		"how long a workload may renew by certificate, without a "
		"service-account token (<= 1d)",
		CLI_PLAIN},
	    {"--vm-renew-max", "DURATION",
		"the same for VMs in a cluster's --vm-namespaces (<= 3650d); "
		"0: as --renew-max",
		CLI_PLAIN},
	    {"--istiod-ttl", "DURATION",
		"lifetime of istiod's certificate in the Secret istiod-tls (<= "
		"6d); 0: as --ttl-max",
		CLI_PLAIN},
	    CLI_GROUP("Issuance"),
	    {"--offline-window", "DURATION",
		"how long a node without a quorum keeps issuing to the mesh "
		"(<= "
		"6d minus --ttl-max); 0: not at all",
		CLI_PLAIN},
	    {"--issuer-settle", "DURATION",
		"delay before a new issuer signs its first certificate (<= "
		"1h)",
		CLI_PLAIN},
	    {"--quota-identity", "N",
		"certificates per identity, per hour and issuer; 0: no limit",
		CLI_PLAIN},
	    {"--quota-cluster", "N",
		"certificates per cluster, per hour and issuer; 0: no limit",
		CLI_PLAIN},
	    CLI_GROUP("Required signatures"),
	    {"--admin-signatures", "N",
		"number of administrators who must sign each command (see "
		"quorate sign)",
		CLI_PLAIN},
	    {"--node-signatures", "N",
		"signatures for changes to nodes, issuers and roots; 0: "
		"inherit --admin-signatures",
		CLI_PLAIN},
	    {"--cluster-signatures", "N",
		"signatures for clusters, profiles, join tokens and revoke "
		"--lift; 0: inherit",
		CLI_PLAIN},
	    {"--revoke-signatures", "N",
		"signatures for revocations and member isolate; 0: inherit",
		CLI_PLAIN},
	    CLI_GROUP("Recovery"), 
	    KEY_COPIES_OPTION, RECOVERY_CLUSTER_OPTION,
	    CLI_GROUP("Delegation"),
	    {"--delegated-ttl", "DURATION",
		"maximum lifetime of a CA delegated to istiod (<= 365d); 0: no "
		"delegation",
		CLI_PLAIN},
	    CLI_GROUP("Log"),
	    {"--retention", "DURATION",
		"prune certificate records older than this (>= 30d); 0: never "
		"prune",
		CLI_PLAIN},
	    {"--witness", "KEY@URL[,...]",
		"log witnesses that cosign checkpoints (C2SP tlog-witness); "
		"repeat for each, or give none",
		CLI_LIST},
	    CLI_GROUP("Issuer certificates"), ISSUER_EXTS_OPTIONS,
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
