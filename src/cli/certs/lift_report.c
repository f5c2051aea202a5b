/* lift_report.c -- Asks every node what a lift has left of a block and of its
 * deny rule, and says that. */
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "ca/model/blocks.h"
#include "ca/model/names.h"
#include "ca/model/scopes.h"
#include "ca/model/words.h"
#include "cli/certs/inquiry.h"
#include "cli/certs/lift.h"
#include "cli/certs/revoke_block.h"
#include "cli/certs/revoke_deny.h"
#include "cli/session/deliver.h"
#include "cli/term/output.h"
#include "json/json.h"

#define REMOVAL_MS                                                             \
	3000 /* for which the nodes' removal of a rule is awaited              \
	      */
#define POLL_NS 50000000L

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
	bool may_remove;  /* one that has it will remove it by itself */
	uint64_t exposed; /* as in struct lift_answer, the highest */
	uint64_t until_s; /* when the last of those expires */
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

static void print_target(FILE *f, const struct ca_revoke *r)
{
	char text[CA_URI_MAX + 1];

	span_copy(text, sizeof(text), r->what);
	if (scope_is_kind(r->by))
		revoke_block_tell_scope(f, r);
	else if (r->by != CA_REVOKE_IDENTITY)
		(void)fprintf(f, "The %s ", revoke_word(r->by));
	if (!scope_is_kind(r->by))
		output_text(f, text);
}

/* Only for a block that has a rule, whose name therefore needs no quotes. */
static void print_command(FILE *f, const struct aftermath *m, bool force)
{
	const struct ca_revoke *r = &m->lift->u.revoke;
	const char *context;

	(void)fprintf(f, "quorate revoke %s%.*s --lift%s",
	    r->by == CA_REVOKE_NAMESPACE ? "--namespace " : "",
	    SPAN_ARG(r->what), force ? " --force" : "");
	for (size_t i = 0;
	     (context = cli_nth(m->s->args, "--kube-context", i)) != NULL; i++)
		(void)fprintf(f, " --kube-context %s", context);
}

static void print_exposed(FILE *f, const struct aftermath *m)
{
	char until[32];

	time_text_s(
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
		    "%.100s, but node %llu (%s) has a block; add --server %s",
		    was.text, (unsigned long long)m.blocks->id,
		    m.blocks->cluster, inquiry_server(m.in, m.blocks->id));
	inquiry_close(m.in);
	return was.code;
}

static void print_still_blocked(FILE *f, const struct aftermath *m)
{
	const char *server = inquiry_server(m->in, m->blocks->id);
	bool took = deliver_outcome_is(m->s, m->blocks->id, "journaled") ||
		    deliver_outcome_is(m->s, m->blocks->id, "logged");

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

static void print_still_denied(
    FILE *f, const struct aftermath *m, uint64_t index)
{
	if (m->failing != NULL && !is_kept(m->lift, m->exposed)) {
		(void)fputs(" gets certificates again, but cluster ", f);
		output_text(f, m->failing->cluster);
		(void)fputs(" may still have its deny rule: ", f);
		output_text(f, m->failing->why);
		(void)fputs(". Its node keeps trying.\n", f);
		return;
	}
	(void)fputs(" gets certificates again, but proxies still refuse it by "
		    "its deny rule",
	    f);
	if (!is_kept(m->lift, m->exposed)) {
		(void)fputs(index != 0 ? " until every node has confirmed the "
					 "CRLs.\n"
				       : ". Another block may need that rule; "
					 "see quorate blocked at each node.\n",
		    f);
		return;
	}
	(void)fputs(", because ", f);
	print_exposed(f, m);
	(void)fputs(".\n", f);
	if (index != 0)
		return;
	(void)fputs("To remove the rule now, and let those pass until a CRL "
		    "lists them: ",
	    f);
	print_command(f, m, true);
	(void)fputc('\n', f);
}

static void print_missed(FILE *f, const json_t *row)
{
	const char *outcome = output_string(row, "outcome");

	if (strcmp(outcome, "logged") == 0 || strcmp(outcome, "journaled") == 0)
		return;
	(void)fprintf(
	    f, "Node %llu (", (unsigned long long)output_number(row, "id"));
	output_text(f, output_string(row, "cluster"));
	(void)fputs(strcmp(outcome, "refused") == 0
			? ") did not accept the lift: "
			: ") may lack the lift until it has a quorum: ",
	    f);
	output_text(f, output_string(row, "why"));
	(void)fputs(".\n", f);
}

/* Only an istiod's own cluster has rules, and only its node can say which. */
static void print_unknown_rule(FILE *f, const struct aftermath *m)
{
	struct deny_verdict all[VERDICT_CLUSTERS_MAX];
	size_t n = verdict_of_rule(&m->in->facts, all);

	for (size_t i = 0; i < n; i++) {
		if (all[i].state != DENY_UNKNOWN)
			continue;
		(void)fprintf(f,
		    "If cluster %s runs an istiod, it may still have the deny "
		    "rule. To remove it: ",
		    all[i].cluster);
		print_command(f, m, m->lift->force);
		(void)fputs(" --kube-context CONTEXT\n", f);
		return;
	}
}

static void print(FILE *f, const struct aftermath *m, uint64_t index)
{
	const struct ca_revoke *r = &m->lift->u.revoke;

	print_target(f, r);
	if (m->blocks != NULL)
		print_still_blocked(f, m);
	else if (m->denied)
		print_still_denied(f, m, index);
	else
		(void)fprintf(f, " %s; revoked certificates stay revoked.\n",
		    scope_is_kind(r->by) ? "is no longer blocked"
					 : "may request certificates again");
	if (m->blocks == NULL && !m->denied && m->exposed > 0) {
		(void)fputs("Proxies may accept some of them: ", f);
		print_exposed(f, m);
		(void)fputs(".\n", f);
	}
	if (index != 0)
		(void)fprintf(f, "The lift is logged (log index %llu).\n",
		    (unsigned long long)index);
	else
		(void)fputs("The lift is journaled. A node logs it when it has "
			    "a quorum again.\n",
		    f);
	for (size_t i = 0; i < json_array_size(m->s->delivery); i++)
		print_missed(f, json_array_get(m->s->delivery, i));
	if (index == 0 && m->blocks == NULL && !m->denied && m->has_rules &&
	    m->in->q.means.rule[0] != '\0' &&
	    !cli_flag(m->s->args, "--kube-context"))
		print_unknown_rule(f, m);
}

/* ---- After the lift ---- */

bool lift_is_everywhere(struct session *s)
{
	for (size_t i = 0; i < json_array_size(s->delivery); i++)
		if (strcmp(output_string(
			       json_array_get(s->delivery, i), "outcome"),
			"logged") != 0)
			return false;
	s->delivery = NULL;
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
	uint64_t until_ms = clock_mono_ms() + REMOVAL_MS;
	enum code rc = E_OK;

	while (rc == E_OK && m->may_remove && clock_mono_ms() < until_ms) {
		(void)nanosleep(&(struct timespec){0, POLL_NS}, NULL);
		rc = ask(m, e);
	}
	return rc;
}

static enum code check_answered(const struct aftermath *m, struct err *e)
{
	return m->issuing > 0 || m->blocks != NULL
		   ? E_OK
		   : err_set(e, E_TIMEOUT,
			 "no issuing node answers; check with quorate blocked");
}

static enum code pack(struct cli_args *a, const struct aftermath *m,
    uint64_t index, json_t *o, struct err *e)
{
	json_set(o, "index", index != 0 ? json_u64(index) : json_null());
	json_set(o, "logged", json_boolean(index != 0));
	json_set(o, "nodes", json_incref(m->s->delivery));
	json_set(o, "still_blocked", json_boolean(m->blocks != NULL));
	json_set(o, "still_denied", json_boolean(m->denied));
	return json_failed(o) ? err_nomem(e) : output_pack(a, e, "O", o);
}

enum code lift_finish(struct cli_args *a, struct session *s,
    const struct ca_admin *lift, uint64_t index, json_t *json, struct err *e)
{
	struct aftermath m;
	bool written = true, stays = false;
	enum code rc = begin(&m, s, lift, e);

	if (rc == E_OK && (rc = check_answered(&m, e)) == E_OK) {
		written = remove_rule(&m, &stays);
		if ((rc = await_removal(&m, e)) == E_OK)
			rc = check_answered(&m, e);
	}
	m.denied |= stays;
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
