#include "cli/certs/revocation.h"

#include "ca/model/scopes.h"
#include "cli/certs/beyond.h"
#include "cli/certs/enforcement.h"
#include "cli/certs/imported.h"
#include "cli/certs/revoke_answer.h"
#include "cli/certs/revoke_deny.h"
#include "cli/change/change.h"
#include "cli/change/deliver.h"
#include "cli/change/everywhere.h"
#include "cli/change/unlisted.h"
#include "cli/term/output.h"

#define DONE "revoked and logged"

bool revocation_is_repeat(const struct revocation *r)
{
	return r->again || r->s->change->outcome.replayed;
}

/* ---- Sending ---- */

/* The error is enough where every node gives its reason. */
static void tell_nodes(const struct session *s, enum code rc)
{
	if (rc != E_NOTFOUND || deliver_count(s, DELIVERY_UNREACHABLE) > 0)
		deliver_print(s->err, s);
}

enum code revocation_send(
    struct revocation *r, revocation_sender *send, void *arg, struct err *e)
{
	struct revoke_deny deny;
	enum code rc;

	revoke_deny_begin(
	    &deny, r->s, revoke_deny_block(r->s, r->commands, r->n));
	rc = send(r, arg, e);
	r->denied = revoke_deny_end(&deny, rc, r->index);
	if (r->commands->kind == CA_ADMIN_LIFT_BLOCK)
		return rc;
	if (rc != E_OK) {
		tell_nodes(r->s, rc);
		return rc;
	}
	enforcement_follow(r->s, r->commands, r->n, r->index);
	r->nobody = revoke_answer_is_nobody(r);
	return E_OK;
}

/* ---- Waiting ---- */

/* Must CRLs that earlier entries changed be published too? */
static bool has_earlier(const struct revocation *r)
{
	const struct change_outcome *o = &r->s->change->outcome;

	return r->again || o->revoking || o->revoked_before > 0;
}

static enum code still_revoking(const struct revocation *r, struct err *e)
{
	if (r->orders != NULL)
		return err_set(e, E_UNAVAILABLE,
		    "the approval request was applied, and certificates are "
		    "still being revoked: run quorate submit again with --wait "
		    "all");
	return err_set(e, E_UNAVAILABLE,
	    "%llu certificates are revoked, and the rest are still being "
	    "revoked: run the same command again",
	    (unsigned long long)r->s->change->outcome.revoked);
}

/* A large revocation goes on in later entries, whose CRLs count too. */
static enum code finished_at(
    const struct revocation *r, uint64_t *index, struct err *e)
{
	bool revoking = r->s->change->outcome.revoking;
	struct node_view node;
	enum code rc;

	*index = r->index;
	if (!revoking && !r->again)
		return E_OK;
	if ((rc = session_node_view(r->s, &node, e)) != E_OK)
		return err_wrap(e, rc, DONE);
	if (node.revoking.yes || (revoking && !node.revoking.no))
		return still_revoking(r, e);
	if (node.applied > *index)
		*index = node.applied;
	return E_OK;
}

/* The second wait is for nodes before 1.2, and names the places that a node
 * does not wait for. */
static enum code wait_published(struct revocation *r, struct err *e)
{
	struct revocation_published *p = &r->published;
	struct session *s = r->s;
	struct err why = {0};
	uint64_t index;
	bool too_old;
	enum code rc;

	if (r->index == 0)
		return err_set(e, E_UNAVAILABLE,
		    "--wait all: the revocation is journaled, but is not "
		    "logged until a node that has it reaches a quorum");
	if ((rc = finished_at(r, &index, e)) != E_OK ||
	    (rc = session_keep(s, p->lacking = json_array(), e)) != E_OK)
		return rc;
	rc = enforcement_wait(s, r->commands, r->n, index, &too_old, &why);
	/* A split brain would be the cause. */
	if (rc != E_OK && beyond_check(s, DONE, e) != E_OK)
		return E_UNAVAILABLE;
	if (rc != E_OK)
		return err_set(e, rc, DONE ", but %s", why.text);
	p->partial = !too_old && enforcement_is_partial(s);
	p->unasked = too_old && s->change->reach.delivers;
	rc = everywhere_wait_lacking(s, index,
	    has_earlier(r) ? EVERYWHERE_ALL_CRLS : EVERYWHERE_CRLS,
	    ENFORCEMENT_WAIT_S, DONE, p->lacking, e);
	return rc == E_OK ? beyond_wait(s, DONE, &p->idle, e) : rc;
}

static enum code wait_if_asked(struct revocation *r, struct err *e)
{
	enum code rc;

	if (!r->waits)
		return E_OK;
	rc = wait_published(r, e);
	r->waited = rc == E_OK;
	if (rc == E_OK || !r->lenient)
		return rc;
	(void)err_wrap(e, rc, "warning");
	output_error(output_later(r->s->err), e->text);
	return E_OK;
}

/* ---- The end ---- */

enum code revocation_finish(
    struct cli_args *a, struct revocation *r, struct err *e)
{
	const struct ca_revoke *first = &r->commands->u.revoke;
	bool logged = r->index != 0;
	enum code rc = E_OK;

	if (logged && ((rc = revoke_check_issuers(
			    r->s, r->index, has_earlier(r), e)) != E_OK ||
			  (rc = wait_if_asked(r, e)) != E_OK)) {
		revocation_report_failure(r);
		return rc;
	}
	/* Scripts get the report of a journaled one even if they wait. */
	if ((rc = revocation_report(a, r, e)) != E_OK ||
	    (!logged && (rc = wait_if_asked(r, e)) != E_OK))
		return rc;
	if (!scope_is_kind(first->by))
		imported_warn_unrevoked(r->s, first);
	if (!r->denied)
		a->exit = EXIT_FAILED;
	else if (r->nobody && logged && !r->lenient && !revocation_is_repeat(r))
		a->exit = EXIT_NOBODY;
	return E_OK;
}
