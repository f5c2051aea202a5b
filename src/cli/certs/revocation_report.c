/* revocation_report.c -- Says what a revocation did, in words or as JSON. */
#include <string.h>

#include "ca/model/blocks.h"
#include "cli/certs/enforcement.h"
#include "cli/certs/revocation.h"
#include "cli/certs/revoke_answer.h"
#include "cli/certs/revoke_block.h"
#include "cli/certs/target.h"
#include "cli/change/change.h"
#include "cli/change/deliver.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
#include "json/json.h"

/* ---- What the log says ---- */

static void print_name(FILE *f, const struct revocation *r)
{
	if (r->name != NULL)
		output_text(f, r->name);
	else
		target_print(f, &r->commands->u.revoke);
}

static void print_count(FILE *f, const struct change_outcome *o)
{
	if (o->revoked > 0)
		(void)fprintf(f,
		    "%llu certificate%s revoked, from %llu issuer%s",
		    (unsigned long long)o->revoked, o->revoked == 1 ? "" : "s",
		    (unsigned long long)o->issuers, o->issuers == 1 ? "" : "s");
	else
		(void)fputs("No certificate was revoked", f);
	if (o->revoked_before > 0)
		(void)fprintf(f, " (%llu already revoked)",
		    (unsigned long long)o->revoked_before);
}

static void print_of_serial(FILE *f, const struct change_outcome *o)
{
	if (o->revoked > 0)
		(void)fprintf(f,
		    " is revoked, including its renewals: %llu certificate%s",
		    (unsigned long long)o->revoked, o->revoked == 1 ? "" : "s");
	else if (o->revoked_before > 0)
		(void)fputs(" was already revoked", f);
	else
		(void)fputs(" has expired, so nothing was revoked", f);
}

static void print_of_holder(FILE *f, const struct change_outcome *o)
{
	if (o->revoked > 0)
		(void)fprintf(f, ": %llu certificate%s revoked",
		    (unsigned long long)o->revoked,
		    o->revoked == 1 ? " is" : "s are");
	else if (o->revoked_before > 0)
		(void)fputs(" was already revoked", f);
	else
		(void)fputs(": no certificate was revoked", f);
	if (o->revoked > 0 && o->revoked_before > 0)
		(void)fprintf(f, " (%llu already revoked)",
		    (unsigned long long)o->revoked_before);
	(void)fputs(", and it is blocked from new certificates until you run "
		    "revoke --lift",
	    f);
}

static void print_logged(FILE *f, const struct revocation *r)
{
	const struct change_outcome *o = &r->s->change->outcome;
	enum ca_revoke_by by = r->commands->u.revoke.by;

	if (scope_is_kind(by)) {
		revoke_block_tell(f, r->commands);
	} else if (by == CA_REVOKE_MANY) {
		print_count(f, o);
	} else {
		print_name(f, r);
		(by == CA_REVOKE_SERIAL ? print_of_serial : print_of_holder)(
		    f, o);
	}
	(void)fprintf(f, "%s.\n", LOGGED_AT(r->s->args, r->index));
	if (r->n > 1 && scope_is_kind(r->commands[1].u.revoke.by)) {
		revoke_block_tell(f, &r->commands[1]);
		(void)fputs(".\n", f);
	}
	if (o->revoking)
		(void)fputs("The remaining certificates are being revoked. Run "
			    "the same command again to see whether that has "
			    "finished.\n",
		    f);
}

static void print_request(FILE *f, const struct revocation *r)
{
	if (r->orders != NULL && r->index != 0)
		(void)fprintf(f, "The approval request was %sapplied.\n",
		    revocation_is_repeat(r) ? "already " : "");
}

static void print_ambient_hint(FILE *f, const struct ca_revoke *r)
{
	static const char ztunnel[] = "ztunnel";

	if (r->by == CA_REVOKE_POD)
		(void)fputs(
		    "In ambient mode, a pod has no certificate of its own, so "
		    "this does not cut it off: lift the block, and revoke its "
		    "workload or its --machine.\n",
		    f);
	if (r->by == CA_REVOKE_IDENTITY &&
	    memmem(r->what.p, r->what.len, ztunnel, strlen(ztunnel)) != NULL)
		(void)fputs("The certificates that ztunnel holds for pods "
			    "stay valid: revoke its --pod or its --machine.\n",
		    f);
}

/* ---- What the nodes publish ---- */

/* Nodes know what they publish, and not what proxies do with it. */
static void print_published(FILE *f, const struct revocation_published *p)
{
	if (json_array_size(p->lacking) > 0)
		(void)fputs(
		    "The revocation did not reach every namespace; see the "
		    "warning.\n",
		    f);
	else if (p->idle)
		(void)fputs(
		    "The members publish the revocation, but a removed node "
		    "does not; see the warning.\n",
		    f);
	else if (p->unasked)
		(void)fputs(
		    "The CRLs list the logged certificates, but a node "
		    "before 1.2 does not say whether it has issued more "
		    "offline.\n",
		    f);
	else if (p->partial)
		(void)fputs("The CRLs list the known certificates, but a "
			    "removed node may have issued more.\n",
		    f);
	else
		(void)fputs("Every node publishes the revocation.\n", f);
	(void)fputs(
	    "Proxies that mount the CRLs receive it at their kubelet's next "
	    "sync, in about a\nminute. No proxy was asked: `quorate doctor` "
	    "shows which ones enforce it.\n",
	    f);
}

/* ---- Words ---- */

/* In an outage, an answer with a next step has said what the rows of the nodes
 * and clusters repeat, unless a node that was reached did not take it. */
static bool omits_rows(FILE *f, const struct revocation *r, bool has_next)
{
	return r->index == 0 && has_next && terminal_is(f) &&
	       !cli_flag(r->s->args, "--verbose") &&
	       !deliver_was_declined(r->s);
}

static void print_words(FILE *f, const struct revocation *r)
{
	const struct ca_revoke *first = &r->commands->u.revoke;
	/* Of a serial it is known that it has expired. */
	bool unknown = r->nobody && first->by != CA_REVOKE_SERIAL;
	bool counted = r->index != 0 && !unknown && !revocation_is_repeat(r);
	bool has_next = false;

	if (!counted || (!r->nobody && revoke_answer_is_bad(r->s)))
		has_next = revoke_answer_print(f, r);
	if (counted)
		print_logged(f, r);
	print_request(f, r);
	if (unknown)
		print_ambient_hint(f, first);
	else
		revoke_answer_tell_unblocked(f, r->commands, r->n);
	if (omits_rows(f, r, has_next))
		return;
	deliver_print(f, r->s);
	if (r->nobody)
		return;
	enforcement_print(f, r->s);
	if (r->waited)
		print_published(f, &r->published);
}

/* Scripts for `submit` find its report on standard output. */
void revocation_report_failure(const struct revocation *r)
{
	const struct cli_args *a = r->s->args;
	FILE *f =
	    r->orders != NULL && a->form != FORM_JSON ? a->out : r->s->err;

	if (r->nobody || revoke_answer_is_bad(r->s))
		(void)revoke_answer_print(f, r);
	if (r->orders != NULL && !r->nobody && !revocation_is_repeat(r))
		print_logged(f, r);
	print_request(f, r);
	deliver_print(f, r->s);
	enforcement_print(f, r->s);
}

/* ---- JSON ---- */

/* For a journaled revocation, `revoke` has the members that only the log knows
 * as false and 0, and `submit` omits them. */
static json_t *report_json(const struct revocation *r)
{
	static const struct change_outcome unlogged;
	const struct change_reach *reach = &r->s->change->reach;
	const struct revocation_published *p = &r->published;
	bool logged = r->index != 0;
	const struct change_outcome *did =
	    logged ? &r->s->change->outcome : &unlogged;
	bool says = logged || r->orders == NULL, counts = says && !r->again;
	json_t *o = json_object();

	(void)json_object_set(o, "orders", r->orders);
	json_set(o, "index", logged ? json_u64(r->index) : json_null());
	json_set(o, "lifted", json_false());
	if (says)
		json_set(o, "blocked",
		    json_boolean(
			logged &&
			revocation_blocks(&r->commands[r->n - 1].u.revoke)));
	if (counts) {
		json_set(o, "revoked", json_u64(did->revoked));
		json_set(o, "revoked_before", json_u64(did->revoked_before));
		json_set(o, "revoking", json_boolean(did->revoking));
	}
	json_set(o, "published_everywhere",
	    json_boolean(
		r->waited && !p->idle && json_array_size(p->lacking) == 0));
	if (counts)
		json_set(o, "issuers", json_u64(did->issuers));
	if (r->waited)
		json_set(o, "lacking", json_incref(p->lacking));
	if (reach->delivers) {
		json_set(o, "logged", json_boolean(logged));
		json_set(o, "nodes", deliver_json(r->s));
	}
	enforcement_add_json(o, r->s);
	return o;
}

enum code revocation_report(
    struct cli_args *a, const struct revocation *r, struct err *e)
{
	json_auto_t *o = NULL;

	if (a->form != FORM_JSON) {
		print_words(a->out, r);
		return E_OK;
	}
	/* Unless exit status 4 of `revoke` says so, a person must still learn
	 * of a typo. */
	if (r->nobody &&
	    (r->index == 0 || r->orders != NULL || revocation_is_repeat(r)))
		(void)revoke_answer_print(a->err, r);
	o = report_json(r);
	return json_failed(o) ? err_nomem(e) : output_pack(a, e, "O", o);
}
