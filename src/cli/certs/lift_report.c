/* lift_report.c -- Asks every node what a lift has left of a block and of its
 * deny rule, and says that. */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "ca/model/blocks.h"
#include "ca/model/scopes.h"
#include "cli/certs/target.h"
#include "cli/change/change.h"
#include "cli/certs/inquiry.h"
#include "cli/certs/lift.h"
#include "cli/certs/revoke_deny.h"
#include "cli/change/deliver.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "json/json.h"

/* For so long, the nodes' removal of a rule is awaited. */
#define REMOVAL_MS 3000

struct aftermath {
	struct session *s;
	const struct ca_admin *lift;
	struct inquiry *in;
	/* By the nodes that answered: */
	const struct verdict_member *blocks; /* the first that still does */
	size_t issuing;                      /* how many do not */
	bool cut_off;                        /* one has no quorum */
	bool has_rules; /* some cluster does or may write deny rules */
	bool denied;    /* one has this rule */
	/* The first policy that its node cannot read or write; or NULL. */
	const struct policy_answer *failing;
	bool by_quorum;  /* a node with a quorum has it */
	bool has_istiod; /* some node that answered is beside one */
	bool may_remove; /* one that has it will remove it by itself */
	bool context_failed;
	uint64_t exposed; /* as in struct lift_answer, the highest */
	uint64_t until_s; /* when the last of those expires */
};

/* What has become of the deny rule. */
enum rule_state {
	RULE_GONE,
	RULE_KEPT,        /* for revoked certificates */
	RULE_FAILING,     /* a node cannot read or write a policy */
	RULE_UNWRITTEN,   /* nor can the command */
	RULE_UNKNOWN,     /* no node that writes it has answered */
	RULE_AWAITS_CRLS, /* as after any lift with a quorum */
	RULE_OF_ANOTHER
};

/* ---- Asking ---- */

static bool is_kept(const struct ca_admin *lift, uint64_t exposed)
{
	return !lift->force && (exposed > 0 || lift->u.revoke.keep_rule_s >=
						   clock_unix_ms() / 1000);
}

static void note_answer(struct aftermath *m, const struct verdict_member *node)
{
	const struct node_answer *a = node->answer;
	bool denies = false;
	uint64_t until_ms;

	if (a->lift.blocked && node->issues && m->blocks == NULL)
		m->blocks = node;
	m->issuing += !a->lift.blocked && node->issues;
	m->cut_off |= !a->quorum;
	m->has_rules |= a->remote || a->policies_n > 0;
	for (size_t i = 0; i < a->policies_n; i++) {
		const struct policy_answer *p = &a->policies[i];
		bool fails =
		    p->why[0] != '\0' && m->in->q.means.rule[0] != '\0';

		denies |= p->written || fails;
		if (fails && m->failing == NULL)
			m->failing = p;
	}
	m->denied |= denies;
	m->by_quorum |= denies && a->quorum;
	m->has_istiod |= !a->remote;
	m->may_remove |= denies && !a->quorum && !a->lift.blocked &&
			 !is_kept(m->lift, a->lift.exposed);
	if (a->lift.exposed > m->exposed)
		m->exposed = a->lift.exposed;
	if (time_read(span_str(a->lift.exposed_until), &until_ms) &&
	    until_ms / 1000 > m->until_s)
		m->until_s = until_ms / 1000;
}

static enum code ask(struct aftermath *m, struct err *e)
{
	const struct verdict_facts *f = &m->in->facts;
	enum code rc = inquiry_ask(m->in, false, e);

	*m = (struct aftermath){.s = m->s, .lift = m->lift, .in = m->in};
	for (size_t i = 0; i < f->members_n; i++)
		if (f->members[i].answer != NULL)
			note_answer(m, &f->members[i]);
	return rc;
}

/* Close m->in, also after an error. */
static enum code begin(struct aftermath *m, struct session *s,
    const struct ca_admin *lift, struct err *e)
{
	struct inquiry_question q = {.commands = lift, .n = 1};
	enum code rc;

	*m = (struct aftermath){.s = s, .lift = lift};
	(void)deny_rule_of(q.means.rule, buf_span(&s->trust_domain),
	    lift->u.revoke.by, lift->u.revoke.what);
	rc = inquiry_open(&m->in, s, &q, e);
	return rc == E_OK ? ask(m, e) : rc;
}

/* ---- Words ---- */

static void print_command(FILE *f, const struct aftermath *m, bool force)
{
	const struct cli_args *a = m->s->args;
	const char *context;

	if (force == m->lift->force && !cli_flag(a, "--lift")) {
		(void)fprintf(f, "quorate submit %s", a->operands[0]);
	} else {
		CLEANUP(buf_free) struct buf options = {0};

		target_options(&options, &m->lift->u.revoke);
		(void)fprintf(f, "quorate revoke %.*s", SPAN_ARG(options));
		(void)fputs(force ? " --lift --force" : " --lift", f);
	}
	for (size_t i = 0; (context = cli_nth(a, "--kube-context", i)) != NULL;
	     i++)
		(void)fprintf(f, " --kube-context %s", context);
}

static void print_exposed(FILE *f, const struct aftermath *m)
{
	char until[32];

	(void)time_said(
	    until, m->exposed > 0 ? m->until_s : m->lift->u.revoke.keep_rule_s);
	if (m->exposed > 0)
		(void)fprintf(f, "%llu revoked certificate%s",
		    (unsigned long long)m->exposed,
		    m->exposed == 1 ? " is" : "s are");
	else
		(void)fputs("revoked certificates are", f);
	(void)fprintf(
	    f, " on no CRL that every cluster has, and valid until %s", until);
}

void lift_protect(struct session *s, struct ca_admin *lift)
{
	struct aftermath m;
	bool needed =
	    begin(&m, s, lift, NULL) == E_OK && m.cut_off && m.exposed > 0;

	if (needed && !lift->force)
		lift->u.revoke.keep_rule_s = m.until_s;
	if (needed && m.has_rules && session_needs_approval(s, lift->kind)) {
		(void)fputs("quorate: warning: ", s->err);
		print_exposed(s->err, &m);
		(void)fputs(lift->force
				? ". This lift removes the deny rule all the "
				  "same.\n"
				: ". The deny rule stays until then, unless "
				  "you request the lift with --force.\n",
		    s->err);
	}
	inquiry_close(m.in);
}

enum code lift_point_elsewhere(
    struct session *s, const struct ca_admin *lift, struct err *e)
{
	const struct err was = *e;
	struct aftermath m;

	if (begin(&m, s, lift, NULL) == E_OK && m.blocks != NULL &&
	    inquiry_server(m.in, m.blocks->id) != NULL)
		(void)err_set(e, was.code,
		    "%s, but node %llu (%s) has a block; add --server %s",
		    was.text, (unsigned long long)m.blocks->id,
		    m.blocks->cluster, inquiry_server(m.in, m.blocks->id));
	inquiry_close(m.in);
	return was.code;
}

static void print_still_blocked(FILE *f, const struct aftermath *m)
{
	const char *server = inquiry_server(m->in, m->blocks->id);
	bool took =
	    deliver_outcome_is(m->s, m->blocks->id, DELIVERY_JOURNALED) ||
	    deliver_outcome_is(m->s, m->blocks->id, DELIVERY_LOGGED);

	(void)fprintf(f, " is still blocked at node %llu (%s), which %s.\n",
	    (unsigned long long)m->blocks->id, m->blocks->cluster,
	    took ? "has a block that this lift does not name"
		 : "did not take the lift");
	if (server != NULL)
		(void)fprintf(f,
		    "Next: review that block with quorate blocked --server "
		    "%s\n",
		    server);
}

/* A cluster whose node did not answer, and so may have the rule; or NULL. */
static const char *unknown_cluster(const struct aftermath *m)
{
	struct deny_verdict all[VERDICT_CLUSTERS_MAX];
	size_t n = verdict_of_rule(&m->in->facts, all);

	if (!m->has_rules || m->in->q.means.rule[0] == '\0' ||
	    cli_flag(m->s->args, "--kube-context"))
		return NULL;
	for (size_t i = 0; i < n; i++)
		if (all[i].state == DENY_UNKNOWN)
			return all[i].cluster;
	return NULL;
}

static enum rule_state rule_state_of(const struct aftermath *m)
{
	/* Then the only istiod is where no node has answered. */
	bool elsewhere = !m->has_istiod && unknown_cluster(m) != NULL;

	if ((m->denied || elsewhere) && is_kept(m->lift, m->exposed))
		return RULE_KEPT;
	if (m->failing != NULL)
		return RULE_FAILING;
	if (m->context_failed)
		return RULE_UNWRITTEN;
	if (m->denied)
		return m->by_quorum ? RULE_AWAITS_CRLS : RULE_OF_ANOTHER;
	return elsewhere ? RULE_UNKNOWN : RULE_GONE;
}

static void print_kept(FILE *f, const struct aftermath *m, uint64_t index)
{
	(void)fputs("proxies still refuse it by its deny rule, because ", f);
	print_exposed(f, m);
	(void)fputs(".\n", f);
	if (index != 0)
		return;
	(void)fputs("To remove the rule now, and let those pass until a CRL "
		    "lists them: ",
	    f);
	print_command(f, m, true);
	(void)fputs(!m->has_istiod && unknown_cluster(m) != NULL
			? " --kube-context CONTEXT\n"
			: "\n",
	    f);
}

static void print_removal(FILE *f, const struct aftermath *m)
{
	(void)fputs("To remove it: ", f);
	print_command(f, m, m->lift->force);
	(void)fputs(" --kube-context CONTEXT\n", f);
}

static void print_failing(FILE *f, const struct policy_answer *policy)
{
	(void)fputs("cluster ", f);
	output_text(f, policy->cluster);
	(void)fputs(" may still have its deny rule: ", f);
	output_text(f, policy->why);
	(void)fputs(". Its node keeps trying.\n", f);
}

static void print_still_denied(
    FILE *f, const struct aftermath *m, uint64_t index)
{
	(void)fputs(" gets certificates again, but ", f);
	switch (rule_state_of(m)) {
	case RULE_KEPT: print_kept(f, m, index); break;
	case RULE_FAILING:
		if (m->failing != NULL)
			print_failing(f, m->failing);
		break;
	case RULE_UNWRITTEN:
		(void)fputs(
		    "kubectl failed, so its deny rule may remain.\n", f);
		break;
	case RULE_UNKNOWN:
		(void)fprintf(f,
		    "cluster %s may still have its deny rule, because its node "
		    "did not answer.\n",
		    unknown_cluster(m));
		print_removal(f, m);
		break;
	case RULE_AWAITS_CRLS:
		(void)fputs("proxies still refuse it by its deny rule until "
			    "every node is back and has confirmed the CRLs.\n",
		    f);
		break;
	default:
		(void)fputs("proxies still refuse it by its deny rule. Another "
			    "block may need that; see quorate blocked at each "
			    "node.\n",
		    f);
	}
}

static void print_lifted(FILE *f, const struct aftermath *m)
{
	bool everywhere = true;

	for (size_t i = 0; i < m->in->facts.members_n; i++)
		everywhere &= m->in->facts.members[i].answer != NULL ||
			      !m->in->facts.members[i].issues;
	(void)fprintf(f, " %s%s.\n",
	    scope_is_kind(m->lift->u.revoke.by)
		? "is no longer blocked"
		: "may request certificates again",
	    everywhere ? "" : ", except at a node that lacks the lift");
	if (m->exposed == 0)
		return;
	(void)fputs("Restart the pods that hold a revoked certificate. Some "
		    "proxies still accept those: ",
	    f);
	print_exposed(f, m);
	(void)fputs(".\n", f);
}

static void print_missed(FILE *f, const struct delivery_row *row)
{
	if (row->outcome >= DELIVERY_JOURNALED)
		return;
	(void)fprintf(f, "Node %llu (", (unsigned long long)row->id);
	output_text(f, row->cluster);
	(void)fputs(row->outcome == DELIVERY_REFUSED
			? ") did not accept the lift: "
			: ") may lack the lift until it has a quorum: ",
	    f);
	output_text(f, row->why);
	(void)fputs(".\n", f);
}

static void print(FILE *f, const struct aftermath *m, uint64_t index)
{
	bool lifted = m->blocks == NULL && rule_state_of(m) == RULE_GONE;

	target_print(f, &m->lift->u.revoke);
	if (lifted)
		print_lifted(f, m);
	else if (m->blocks != NULL)
		print_still_blocked(f, m);
	else
		print_still_denied(f, m, index);
	if (index != 0)
		(void)fprintf(
		    f, "The lift is logged%s.\n", LOGGED_AT(m->s->args, index));
	else
		(void)fputs("The lift is journaled. A node logs it when it has "
			    "a quorum again.\n",
		    f);
	for (size_t i = 0; i < m->s->change->reach.nodes_n; i++)
		print_missed(f, &m->s->change->reach.nodes[i]);
	if (!lifted || unknown_cluster(m) == NULL)
		return;
	(void)fprintf(f,
	    "If cluster %s runs an istiod, it may still have the deny rule. ",
	    unknown_cluster(m));
	print_removal(f, m);
}

/* ---- After the lift ---- */

bool lift_is_everywhere(struct session *s)
{
	if (deliver_count(s, DELIVERY_LOGGED) < s->change->reach.nodes_n)
		return false;
	deliver_end(s);
	return true;
}

/* False: a context could not be written.  A rule that the command may not
 * remove is taken to be there. */
static bool remove_rule(struct aftermath *m, bool *stays)
{
	*stays = cli_flag(m->s->args, "--kube-context");
	return !*stays || m->blocks != NULL || is_kept(m->lift, m->exposed) ||
	       revoke_deny_lift(m->s, m->lift, &m->in->facts, stays);
}

static enum code await_removal(struct aftermath *m, struct err *e)
{
	enum code rc = E_OK;

	if (m->may_remove)
		WAIT_LOOP(w, .limit_ms = REMOVAL_MS, .brief = true)
			if ((rc = ask(m, e)) != E_OK || !m->may_remove)
				break;
	return rc;
}

/* The log vouches for a logged lift, but only the issuing nodes know whether
 * the command may remove a deny rule. */
static enum code check_answered(
    const struct aftermath *m, uint64_t index, struct err *e)
{
	bool vouched = index != 0 && !cli_flag(m->s->args, "--kube-context");

	return m->issuing > 0 || m->blocks != NULL || vouched
		   ? E_OK
		   : err_set(e, E_TIMEOUT,
			 "no issuing node answers; check with quorate blocked");
}

static enum code pack(struct cli_args *a, const struct aftermath *m,
    uint64_t index, json_t *o, struct err *e)
{
	json_set(o, "index", index != 0 ? json_u64(index) : json_null());
	json_set(o, "logged", json_boolean(index != 0));
	json_set(o, "nodes", deliver_json(m->s));
	json_set(o, "still_blocked", json_boolean(m->blocks != NULL));
	json_set(
	    o, "still_denied", json_boolean(rule_state_of(m) != RULE_GONE));
	return json_failed(o) ? err_nomem(e) : output_pack(a, e, "O", o);
}

enum code lift_finish(struct cli_args *a, struct session *s,
    const struct ca_admin *lift, uint64_t index, json_t *json, struct err *e)
{
	struct aftermath m;
	bool written = true, stays = false;
	enum code rc = begin(&m, s, lift, e);

	if (rc == E_OK && (rc = check_answered(&m, index, e)) == E_OK) {
		written = remove_rule(&m, &stays);
		if ((rc = await_removal(&m, e)) == E_OK)
			rc = check_answered(&m, index, e);
	}
	m.denied |= stays;
	m.context_failed = !written;
	if (rc != E_OK)
		(void)err_wrap(e, rc,
		    "the lift is %s, but its result is unknown",
		    index != 0 ? "logged" : "journaled");
	else if (a->form == FORM_JSON)
		rc = pack(a, &m, index, json, e);
	else
		print(a->out, &m, index);
	if (!written || (index == 0 && m.blocks != NULL && m.issuing == 0))
		a->exit = EXIT_FAILED;
	inquiry_close(m.in);
	json_decref(json);
	return rc;
}
