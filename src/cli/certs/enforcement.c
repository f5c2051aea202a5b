#include "cli/certs/enforcement.h"

#include <stdlib.h>

#include <string.h>

#include "base/clock.h"
#include "cli/change/change.h"
#include "cli/certs/inquiry.h"
#include "cli/change/deliver.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "json/json.h"

#define BRIEF_MS 2000

static struct inquiry_question question_of(const struct session *s,
    const struct ca_admin *commands, size_t n, uint64_t index)
{
	return (struct inquiry_question){.commands = commands,
	    .n = n,
	    .means = verdict_means_of(commands, n, buf_span(&s->trust_domain)),
	    .index = index};
}

/* ---- A row for each cluster ---- */

static bool has_suspended_answer(const struct inquiry *in, const char *cluster)
{
	const struct node_status *status = in->s->change->reach.asked;

	for (size_t i = 0; status != NULL && i < in->facts.members_n; i++) {
		const struct verdict_member *m = &in->facts.members[i];

		if (m->answer != NULL && strcmp(m->cluster, cluster) == 0 &&
		    node_status_suspension(status, m->id) != NULL)
			return true;
	}
	return false;
}

/* False: out of memory. */
static bool fill_row(struct enforcement_row *row, const struct inquiry *in,
    const struct deny_verdict *deny)
{
	struct crl_verdict crl;

	verdict_of_cluster(&in->facts, deny->cluster, &crl);
	*row = (struct enforcement_row){
	    .cluster = session_keep_text(in->s, span_str(deny->cluster)),
	    .refuses = verdict_refuses(&in->facts, &crl, deny),
	    .by_crl = in->q.means.by_crl,
	    .by_rule = in->q.means.rule[0] != '\0',
	    .crl = crl.state,
	    .crl_pending =
		in->q.means.by_crl && crl.state == CRL_PARTIAL && crl.pending,
	    .rule = deny->state,
	    .crl_why = session_keep_text(in->s, span_str(crl.why)),
	    .rule_why = session_keep_text(
		in->s, span_str(deny->why != NULL ? deny->why : ""))};
	if (has_suspended_answer(in, deny->cluster)) {
		row->refuses = row->crl_pending = false;
		row->crl = CRL_UNKNOWN;
		row->rule = DENY_UNKNOWN;
		row->crl_why = row->rule_why =
		    "its node is suspended, so its answer is no evidence";
	}
	return row->cluster != NULL && row->crl_why != NULL &&
	       row->rule_why != NULL;
}

static bool any_answers(const struct verdict_facts *f)
{
	for (size_t i = 0; i < f->members_n; i++)
		if (f->members[i].answer != NULL)
			return true;
	return false;
}

static enum code set_rows(
    struct session *s, const struct inquiry *in, struct err *e)
{
	struct change_reach *reach = &s->change->reach;
	struct deny_verdict clusters[VERDICT_CLUSTERS_MAX];
	size_t n = verdict_of_rule(&in->facts, clusters);

	if (reach->enforcement == NULL && !any_answers(&in->facts))
		return E_OK; /* nodes before 1.2 do not say */
	free(reach->enforcement);
	reach->enforcement_n = 0;
	if ((reach->enforcement = calloc(n + 1, sizeof(*reach->enforcement))) ==
	    NULL)
		return err_nomem(e);
	for (size_t i = 0; i < n; i++)
		if (!fill_row(&reach->enforcement[i], in, &clusters[i]))
			return err_nomem(e);
	reach->enforcement_n = n;
	return E_OK;
}

static void warn_unknown(struct session *s, enum code rc, struct err *e)
{
	if (rc == E_OK)
		return;
	(void)err_wrap(
	    e, rc, "warning: it is not known which clusters refuse it");
	output_error(s->err, e->text);
}

/* ---- One certificate ---- */

void enforcement_find_cert(struct session *s,
    const uint8_t serial[CA_SERIAL_LEN], const struct cert_row *cert)
{
	struct ca_admin c = {
	    .kind = CA_ADMIN_REVOKE, .u.revoke.by = CA_REVOKE_SERIAL};
	struct inquiry_question q = {.commands = &c,
	    .n = 1,
	    .means.by_crl = true,
	    .issuer = cert->issuer,
	    .shown_by = cert->shown_by};
	struct inquiry *in;
	struct err e = {0};
	enum code rc;

	if (q.shown_by == 0)
		return;
	(void)!session_status(s, &s->change->reach.asked, NULL);
	memcpy(c.u.revoke.serial, serial, CA_SERIAL_LEN);
	if (!cert->revoked.logged.no)
		q.index = cert->shown_at;
	(void)deny_rule_of(q.means.rule, buf_span(&s->trust_domain),
	    CA_REVOKE_IDENTITY, span_str(cert->uri));
	if ((rc = inquiry_open(&in, s, &q, &e)) == E_OK &&
	    (rc = inquiry_ask(in, false, &e)) == E_OK)
		rc = set_rows(s, in, &e);
	inquiry_close(in);
	warn_unknown(s, rc, &e);
}

/* ---- A revocation that was just sent ---- */

/* Is a write or a statement under way?  CRLs that follow through the log are
 * not waited for, unless the command has to carry them further, or they are
 * only the renewals with which nodes that have an offline window answer. */
static bool is_under_way(const struct inquiry *in)
{
	for (size_t i = 0; i < in->facts.members_n; i++) {
		const struct verdict_member *m = &in->facts.members[i];
		struct crl_verdict v;

		if (m->answer == NULL)
			continue;
		verdict_of_node(&in->facts, m, &v);
		if (m->answer->deny_pending ||
		    (v.awaits_statement && in->q.means.by_crl) ||
		    (in->carries && (m->answer->busy || v.awaits_crl)) ||
		    (in->s->change->reach.delivers && in->q.means.by_crl &&
			v.state == CRL_PENDING && !v.awaits_crl))
			return true;
	}
	return false;
}

static bool any_is_merging(const struct verdict_facts *f)
{
	for (size_t i = 0; i < f->members_n; i++)
		if (f->members[i].answer != NULL &&
		    f->members[i].answer->merging)
			return true;
	return false;
}

static enum code ask_briefly(struct inquiry *in, bool *merging, struct err *e)
{
	uint64_t until_ms = 0;
	bool extended = false;
	enum code rc = E_OK;

	/* The time counts from the first answers, and once more from the first
	 * CRL that was carried. */
	WAIT_LOOP(w, .limit_ms = WAIT_FOREVER, .brief = true) {
		bool late, carried;

		if ((rc = inquiry_ask(in, false, e)) != E_OK)
			break;
		late = until_ms != 0 && clock_mono_ms() >= until_ms;
		carried = !(late && extended) && inquiry_carry(in);
		*merging |= any_is_merging(&in->facts);
		if (until_ms == 0 || (carried && !extended))
			until_ms = clock_mono_ms() + BRIEF_MS;
		extended |= carried;
		if (!carried && (late || !is_under_way(in)))
			break;
	}
	return rc;
}

/* By the first node that has applied the revocation. */
static enum code set_unlisted(
    struct session *s, const struct inquiry *in, struct err *e)
{
	for (size_t i = 0; i < in->facts.members_n; i++) {
		const struct node_answer *a = in->facts.members[i].answer;

		if (a == NULL || a->applied < in->q.index)
			continue;
		s->change->reach.unlisted = json_object();
		for (size_t k = 0; k < a->issuers_n; k++)
			if (a->issuers[k].unlisted > 0)
				json_set(s->change->reach.unlisted,
				    a->issuers[k].key_id, json_true());
		return session_keep(s, s->change->reach.unlisted, e);
	}
	return E_OK;
}

void enforcement_follow(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t index)
{
	const struct inquiry_question q = question_of(s, commands, n, index);
	bool merging = false;
	struct inquiry *in;
	struct err e = {0};
	enum code rc;

	if (!deliver_revokes(commands, n))
		return;
	if ((rc = inquiry_open(&in, s, &q, &e)) == E_OK &&
	    (rc = ask_briefly(in, &merging, &e)) == E_OK &&
	    (rc = set_rows(s, in, &e)) == E_OK &&
	    (rc = set_unlisted(s, in, &e)) != E_OK)
		s->change->reach.unlisted = NULL;
	inquiry_close(in);
	warn_unknown(s, rc, &e);
	if (merging && q.means.by_crl)
		output_error(s->err,
		    "warning: a node was merging its journal. The merge "
		    "revokes what matches there, but the count omits it; see "
		    "`quorate cert list --revoked`");
}

/* ---- --wait all ---- */

/* Appends the names of the nodes that are not settled.  *first: the verdict
 * on the first of them. */
static struct backlog find_unsettled(
    const struct inquiry *in, struct buf *names, struct crl_verdict *first)
{
	struct backlog left = {0};

	buf_clear(names);
	for (size_t i = 0; i < in->facts.members_n; i++) {
		const struct verdict_member *m = &in->facts.members[i];
		const char *server = inquiry_server(in, m->id);
		struct crl_verdict v;

		verdict_of_node(&in->facts, m, &v);
		if (v.settled || server == NULL)
			continue;
		if (names->len == 0)
			*first = v;
		buf_printf(names, "%s%s (%s)", names->len > 0 ? ", " : "",
		    m->cluster, server);
		if (m->answer == NULL)
			continue;
		left.records += m->answer->records_behind;
		left.objects += m->answer->objects_behind;
	}
	return left;
}

static enum code wait_settled(struct inquiry *in, struct err *e)
{
	struct crl_verdict first = {0};
	CLEANUP(buf_free) struct buf names = {0};
	unsigned spent_s = 0;

	WAIT_LOOP(w, .what = "every node to publish the change",
	    .limit_ms = ENFORCEMENT_WAIT_S * 1000ULL, .log = in->s->err) {
		enum code rc;

		if (w.rounds > 1)
			(void)inquiry_carry(in);
		if ((rc = inquiry_ask(in, true, e)) != E_OK ||
		    inquiry_met_old_release(in))
			return rc;
		w.left = find_unsettled(in, &names, &first);
		if ((rc = buf_check(&names, e)) != E_OK || names.len == 0)
			return rc;
		spent_s = wait_spent_s(&w);
	}
	return err_set(e, E_UNAVAILABLE,
	    "after %u s these nodes have not published it or are unreachable: "
	    "%.*s. For the first, %s",
	    spent_s, SPAN_ARG(buf_span(&names)), first.why);
}

enum code enforcement_wait(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t index, bool *too_old, struct err *e)
{
	const struct inquiry_question q = question_of(s, commands, n, index);
	CLEANUP(inquiry_closep) struct inquiry *in = NULL;
	struct err why = {0};
	enum code rc;

	*too_old = false;
	if (!q.means.by_crl)
		return E_OK;
	if ((rc = inquiry_open(&in, s, &q, e)) == E_OK) {
		rc = wait_settled(in, e);
		*too_old = inquiry_met_old_release(in);
		warn_unknown(s, set_rows(s, in, &why), &why);
	}
	return rc;
}
