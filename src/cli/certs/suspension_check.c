#include "cli/certs/suspension_check.h"

#include <stdlib.h>

#include "base/clock.h"
#include "ca/apply/standing.h"
#include "ca/model/heirs.h"
#include "cli/certs/suspension.h"
#include "cli/cleanup.h"
#include "cli/session/others.h"
#include "cli/session/standing.h"
#include "cli/term/wait.h"
#include "wire/wire.h"

#define CONFIRM_S 10 /* for a running node to sign its next CRL */

struct facts {
	const struct ca_admin *c;
	const struct ca_view *v; /* with the suspensions */
	const struct node_status *status;
};

static enum code ask(struct session *s, struct facts *f, struct err *e)
{
	enum code rc = session_status(s, &f->status, e);

	if (rc != E_OK || (rc = ca_replay_view(s->trust, &f->v, e)) != E_OK)
		return rc;
	standing_take(s, f->status);
	f->v = standing_view(s, f->v);
	return E_OK;
}

static bool is_reachable(const struct facts *f, uint64_t node)
{
	return node_status_member(f->status, node)->reachable.yes;
}

/* ---- A suspension ---- */

static enum code check_remaining(const struct facts *f, struct err *e)
{
	for (size_t i = 0; i < f->v->issuers_n; i++) {
		const struct ca_issuer *is = &f->v->issuers[i];

		if (ca_issuer_signs(f->v, is, clock_unix_ms() / 1000) &&
		    !ca_issuer_doors_only(is) &&
		    !suspension_names(f->v, f->c, is->node) &&
		    ca_has_right(ca_who(f->v, is->node), CA_IS_TRUSTED))
			return E_OK;
	}
	return err_set(e, E_CONFLICT,
	    "no other node would be left to issue certificates and to "
	    "enforce the suspension; see docs/runbooks/compromised-node.md");
}

static enum code check_silent(const struct facts *f, struct err *e)
{
	for (size_t i = 0; i < f->v->nodes_n; i++) {
		const struct ca_node *n = &f->v->nodes[i];

		if (suspension_names(f->v, f->c, n->id) &&
		    is_reachable(f, n->id) &&
		    ca_has_right(ca_who(f->v, n->id), CA_IS_TRUSTED))
			return err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
			    "node %llu (%.*s) is running, and keeps giving "
			    "pods certificates that other clusters would "
			    "refuse; if it is stolen, add --force",
			    (unsigned long long)n->id, SPAN_ARG(n->cluster));
	}
	return E_OK;
}

/* ---- A lift ---- */

/* The node that a trust entry removes, if the lift names it; otherwise 0. */
static enum code removed_by(const struct facts *f,
    const struct ca_trust_entry *t, uint64_t *node, struct err *e)
{
	struct ca_entry *en = malloc(sizeof(*en));
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(t->raw, en, &mem, e);
	for (size_t i = 0;
	     rc == E_OK && en->kind == CA_ADMIN && i < en->u.admin.commands_n;
	     i++) {
		uint64_t one = ca_removed_by(&en->u.admin.commands[i]);

		if (one != 0 && suspension_names(f->v, f->c, one))
			*node = one;
	}
	free(en);
	return rc;
}

/* A removal confirms the theft, and the lift's signers did not know of it. */
static enum code check_not_removed(
    const struct session *s, const struct facts *f, struct err *e)
{
	struct ca_trust_entry t = {.index = f->c->u.suspend.index};
	uint64_t node = 0;
	enum code rc = E_OK;

	while (rc == E_OK && node == 0)
		if ((rc = ca_trust_next(
			 ca_replay_state(s->trust), t.index, &t, e)) == E_OK)
			rc = removed_by(f, &t, &node, e);
	if (node != 0)
		return err_set(e, E_CONFLICT,
		    "node %llu was removed after this lift was requested. If "
		    "its suspension was a mistake even so, request the lift "
		    "again with --node %llu",
		    (unsigned long long)node, (unsigned long long)node);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Release 1.3 does not say, so there the node must run or have no window. */
static bool is_confirmed(
    const struct facts *f, const struct crl_status *crl, uint64_t node)
{
	if (crl->confirmed.yes || crl->confirmed.no)
		return crl->confirmed.yes;
	return is_reachable(f, node) ||
	       node_status_member(f->status, node)->may_issue_offline.no;
}

/* Only the void CRL refuses what was revoked while its node was away, whether
 * or not the log has that certificate.  *runs: that node is heard. */
static enum code check_listed(const struct facts *f, bool *runs, struct err *e)
{
	for (size_t i = 0; i < f->status->crls_n; i++) {
		const struct crl_status *crl = &f->status->crls[i];
		const struct suspension_status *row =
		    node_status_suspension_of(f->status, crl->key_id);
		uint64_t node = row != NULL ? row->node : 0;
		bool due = !crl->due.no;
		bool member = ca_has_right(ca_who(f->v, node), CA_IS_MEMBER);

		if (row == NULL || crl->number == 0 ||
		    !suspension_names(f->v, f->c, node) ||
		    (!due && is_confirmed(f, crl, node)))
			continue;
		*runs = member && is_reachable(f, node);
		return err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
		    "the CRL of node %llu (%s) %s, which proxies would "
		    "accept again: %s, or add --force",
		    (unsigned long long)node, row->cluster,
		    due ? "lacks revoked certificates"
			: "may lack revoked certificates that it issued "
			  "offline",
		    *runs && !due ? "wait until those have expired"
		    : member      ? "let that node run and sign it first"
			     : "that node is removed, so revoke its issuers "
			       "instead");
	}
	return E_OK;
}

/* A member whose proxies matter, and that has not said what it publishes. */
static uint64_t first_silent(const struct facts *f)
{
	for (size_t i = 0; i < f->status->members_n; i++) {
		const struct member_status *m = &f->status->members[i];
		bool silent = !m->reachable.yes;

		for (size_t k = 0; k < f->status->not_asked_n; k++)
			silent |= f->status->not_asked[k].id == m->id;
		if (silent && m->state != MEMBER_REMOVED && !m->witness.yes &&
		    !m->suspended.yes)
			return m->id;
	}
	return 0;
}

static bool lifts_an_heir(const struct facts *f)
{
	for (size_t i = 0; i < f->v->nodes_n; i++)
		if (f->v->nodes[i].heir_of != 0 &&
		    suspension_names(f->v, f->c, f->v->nodes[i].id))
			return true;
	return false;
}

/* A node may publish a lost node's CRL in place of the log's. */
static enum code check_published(
    struct session *s, struct facts *f, struct err *e)
{
	enum code rc = others_merge(s, &f->status, e);

	for (size_t i = 0; rc == E_OK && i < f->status->crls_n; i++) {
		const struct crl_status *crl = &f->status->crls[i];
		const struct suspension_status *row =
		    node_status_suspension_of(f->status, crl->key_id);

		if (crl->older_at != 0 && row != NULL &&
		    suspension_names(f->v, f->c, row->node))
			rc = err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
			    "node %llu publishes an older CRL of issuer %s, "
			    "so its proxies would accept revoked certificates "
			    "again: see quorate status, or add --force",
			    (unsigned long long)crl->older_at, crl->issuer);
	}
	if (rc == E_OK && lifts_an_heir(f) && first_silent(f) != 0)
		return err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
		    "node %llu does not answer, and may publish a CRL from "
		    "before the restore, so its proxies may accept revoked "
		    "certificates again: reach that node, or add --force",
		    (unsigned long long)first_silent(f));
	return rc;
}

static enum code await_listed(struct session *s, struct facts *f, struct err *e)
{
	bool runs = false;
	enum code rc = E_OK;

	WAIT_LOOP(w, .what = "the suspended node's next CRL",
	    .limit_ms = CONFIRM_S * 1000ULL) {
		if (w.rounds > 1 && (rc = ask(s, f, e)) != E_OK)
			break;
		if ((rc = check_listed(f, &runs, e)) != E_CONFLICT || !runs)
			break;
	}
	return rc == E_OK ? check_published(s, f, e) : rc;
}

enum code suspension_check(
    struct session *s, const struct ca_admin *c, struct err *e)
{
	struct facts f = {.c = c};
	enum code rc;

	if (!suspension_is(c))
		return E_OK;
	if ((rc = ask(s, &f, e)) != E_OK)
		return rc;
	if (c->kind == CA_ADMIN_SUSPEND) {
		rc = check_remaining(&f, e);
		return rc != E_OK || c->force ? rc : check_silent(&f, e);
	}
	rc = check_not_removed(s, &f, e);
	return rc != E_OK || c->force ? rc : await_listed(s, &f, e);
}
