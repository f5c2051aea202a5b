#include "cli/certs/revoke_deny.h"

#include <string.h>

#include "base/text.h"
#include "ca/model/blocks.h"
#include "cli/change/change.h"
#include "cli/certs/inquiry.h"
#include "cli/certs/revoke_idle.h"
#include "cli/cleanup.h"
#include "cli/kube/deny_context.h"
#include "cli/term/output.h"
#include "deny/deny_marks.h"
#include "wire/wire.h"

static bool rule_of(char rule[DENY_RULE_SIZE], const struct session *s,
    const struct ca_revoke *r)
{
	return r != NULL &&
	       deny_rule_of(rule, buf_span(&s->trust_domain), r->by, r->what);
}

const struct ca_revoke *revoke_deny_block(
    const struct session *s, const struct ca_admin *commands, size_t n)
{
	char rule[DENY_RULE_SIZE];

	for (size_t i = 0; i < n; i++)
		if (commands[i].kind == CA_ADMIN_REVOKE &&
		    rule_of(rule, s, &commands[i].u.revoke))
			return &commands[i].u.revoke;
	return NULL;
}

enum code revoke_deny_usage(const struct session *s,
    const struct ca_admin *commands, size_t n, struct err *e)
{
	char rule[DENY_RULE_SIZE];

	if (!cli_flag(s->args, "--kube-context") ||
	    revoke_deny_block(s, commands, n) != NULL ||
	    rule_of(rule, s, lift_by_ids(commands, n)))
		return E_OK;
	return cli_usage(e,
	    "--kube-context writes a deny rule, which needs the block of a "
	    "workload, or of a namespace without --cluster");
}

/* ---- Blocks that would stop the mesh ---- */

/* By the names that Istio's charts and its Gateway controller give. */
static bool may_carry_mesh(const char *rule)
{
	static const char *const words[] = {"istio", "ztunnel", "gateway",
	    "waypoint", "ingress", "egress", "/ns/kube-system/sa/*"};
	const char *path = rule + strcspn(rule, "/");

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (strstr(path, words[i]) != NULL)
			return true;
	return false;
}

/* The states of the rule in all clusters, as bits; 0 if nodes cannot be asked.
 */
static unsigned states_of(struct session *s, const char *rule)
{
	struct inquiry_question q = {.commands = s->change->commands, .n = 1};
	struct deny_verdict clusters[VERDICT_CLUSTERS_MAX];
	CLEANUP(inquiry_closep) struct inquiry *in = NULL;
	unsigned states = 0;
	size_t n = 0;

	(void)snprintf(q.means.rule, sizeof(q.means.rule), "%s", rule);
	if (inquiry_open(&in, s, &q, NULL) == E_OK &&
	    inquiry_ask(in, false, NULL) == E_OK)
		n = verdict_of_rule(&in->facts, clusters);
	for (size_t i = 0; i < n; i++)
		states |= 1U << clusters[i].state;
	return states;
}

/* A node that does not answer stops no revocation. */
enum code revoke_deny_guard(
    struct session *s, const struct ca_revoke *block, struct err *e)
{
	char rule[DENY_RULE_SIZE];
	unsigned states;

	if (cli_flag(s->args, "--force") || !rule_of(rule, s, block) ||
	    !may_carry_mesh(rule))
		return E_OK;
	states = cli_flag(s->args, "--kube-context") ? 1U << DENY_MISSING
						     : states_of(s, rule);
	if ((states & 1U << DENY_MISSING) != 0)
		return err_set(e, E_DENIED,
		    "nothing was changed: %s looks like a gateway or "
		    "another part of Istio, and its deny rule would stop all "
		    "traffic through it at once; to do that, add --force to "
		    "quorate revoke",
		    rule);
	if ((states & 1U << DENY_UNKNOWN) != 0)
		output_error(s->err,
		    "warning: this looks like a part of Istio. If a node that "
		    "did not answer writes deny rules, all traffic through "
		    "that part will stop.");
	return E_OK;
}

enum code revoke_deny_guard_request(
    struct session *s, const struct ca_admin *commands, size_t n, struct err *e)
{
	enum code rc =
	    !cli_flag(s->args, "--kube-context") || commands->force
		? E_OK
		: revoke_deny_guard(s, revoke_deny_block(s, commands, n), e);

	return rc == E_OK ? rc
			  : err_wrap(e, rc,
				"not submitted, because the request was "
				"written without --force");
}

/* ---- --kube-context ---- */

static bool write_in(
    struct session *s, const char *context, const struct deny_blocks *b)
{
	struct deny_context did;
	struct err e = {0};
	enum code rc = deny_context_write(s->args, context, b, &did, &e);

	if (rc == E_OK && did.some_lack)
		rc = err_set(&e, E_CONFLICT,
		    "the block has been lifted; run quorate revoke again");
	if (rc != E_OK) {
		err_wrap(&e, rc,
		    "the revocation is accepted, but context %s lacks its deny "
		    "rule",
		    context);
		output_error(s->err, e.text);
		return false;
	}
	json_object_set(s->change->reach.denied, did.cluster, json_true());
	(void)fprintf(s->args->form == FORM_JSON ? s->err : s->args->out,
	    "The deny rule is written in cluster %s.\n", did.cluster);
	return true;
}

/* Also a logged block gets its mark, because a node that is cut off may lift
 * another of the same name.  NULL: out of memory. */
static json_t *delivered_blocks(const struct session *s)
{
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	struct ca_envelope env;
	json_t *blocks = json_object();

	if (wire_envelope_decode(buf_span(&s->change->reach.delivered), &env,
		&mem, NULL) != E_OK ||
	    !deny_blocks_set(blocks, env.nonce, true)) {
		json_decref(blocks);
		blocks = NULL;
	}
	return blocks;
}

static bool write_all(
    struct session *s, const struct ca_revoke *block, uint64_t index)
{
	struct deny_blocks b = {.trust_domain = buf_span(&s->trust_domain)};
	char rule[DENY_RULE_SIZE];
	const char *context;
	bool ok = true;

	if (!cli_flag(s->args, "--kube-context") || !rule_of(rule, s, block))
		return true;
	if (index != 0 && revoke_is_lifted(s, block)) {
		output_error(s->err,
		    "the block has been lifted, so no deny rule is written");
		return false;
	}
	if (index == 0) /* any node may have it, at any index */
		b.journaled_at = INT64_MAX;
	b.accepted = json_pack("{s:o}", rule,
	    s->change->reach.delivered.len > 0 ? delivered_blocks(s)
					       : json_true());
	if (session_keep(s, b.accepted, NULL) != E_OK ||
	    session_keep(s, s->change->reach.denied = json_object(), NULL) !=
		E_OK) {
		s->change->reach.denied = NULL;
		output_error(s->err, "no deny rule is written: out of memory");
		return false;
	}
	for (size_t i = 0;
	     (context = cli_nth(s->args, "--kube-context", i)) != NULL; i++)
		ok &= write_in(s, context, &b);
	return ok;
}

/* --force also ends the nodes' holds, as in deny_journal.c. */
static json_t *lifted_blocks(
    const struct ca_admin *lift, const struct verdict_facts *f)
{
	const struct span ids = lift->u.revoke.block_ids;
	json_t *blocks = json_object();
	bool ok = true;

	for (size_t at = 0; at < ids.len; at += BLOCK_ID_LEN) {
		char id[2 * BLOCK_ID_LEN + 1];

		hex_encode(id, ids.p + at, BLOCK_ID_LEN);
		ok &= deny_blocks_set(blocks, ids.p + at, false);
		for (size_t i = 0; lift->force && i < f->members_n; i++)
			ok &= deny_blocks_hold(
			    blocks, id, f->members[i].id, false);
	}
	if (ok)
		return blocks;
	json_decref(blocks);
	return NULL;
}

bool revoke_deny_lift(struct session *s, const struct ca_admin *lift,
    const struct verdict_facts *f, bool *stays)
{
	struct deny_blocks b = {.trust_domain = buf_span(&s->trust_domain),
	    .journaled_at = INT64_MAX,
	    .accepted =
		json_pack("{s:o}", f->means.rule, lifted_blocks(lift, f))};
	const char *context;
	bool ok = true;

	*stays = false;
	for (size_t i = 0;
	     (context = cli_nth(s->args, "--kube-context", i)) != NULL; i++) {
		struct deny_context did = {0};
		struct err e = {0};
		enum code rc = b.accepted == NULL ? err_nomem(&e)
						  : deny_context_write(s->args,
							context, &b, &did, &e);

		*stays |= rc != E_OK || did.some_keep;
		ok &= rc == E_OK;
		if (rc == E_OK)
			continue;
		err_wrap(&e, rc, "the deny rule was not removed in context %s",
		    context);
		output_error(s->err, e.text);
	}
	json_decref(b.accepted);
	return ok;
}

static void on_accepted(void *arg, uint64_t index)
{
	struct revoke_deny *d = arg;

	if (!d->tried)
		d->written = write_all(d->s, d->block, index);
	d->tried = true;
	d->early |= index == 0;
}

void revoke_deny_begin(
    struct revoke_deny *d, struct session *s, const struct ca_revoke *block)
{
	*d = (struct revoke_deny){.s = s, .block = block};
	s->change->reach.accepted = on_accepted;
	s->change->reach.accepted_arg = d;
}

bool revoke_deny_end(struct revoke_deny *d, enum code sent, uint64_t index)
{
	d->s->change->reach.accepted = NULL;
	d->s->change->reach.accepted_arg = NULL;
	if (sent == E_OK) /* there may have been no delivery */
		on_accepted(d, index);
	if (d->early && index != 0 && d->s->change->reach.denied != NULL &&
	    revoke_is_lifted(d->s, d->block)) {
		output_error(d->s->err,
		    "the block has been lifted, so the nodes will "
		    "remove its deny rule again");
		return false;
	}
	return d->written;
}
