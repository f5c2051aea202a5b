/* admit.c -- Brings the log up to the file: operators, settings and nodes, in
 * one approval request where the policy needs several signatures.
 *
 * That request has a fixed name beside the file.  A run submits it once it has
 * its signatures, and replaces it only if it no longer leads to the file. */
#include <string.h>
#include <unistd.h>

#include "base/fs.h"
#include "ca/model/istiod_names.h"
#include "cli/approval/against_file.h"
#include "cli/approval/submission.h"
#include "cli/change/change.h"
#include "cli/change/signers.h"
#include "cli/admission/approve.h"
#include "cli/admission/invite.h"
#include "cli/domain/directory.h"
#include "cli/install/install.h"
#include "cli/session/root_key.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "json/json.h"

#define REQUEST "approval.pem"

struct admission {
	struct install *in;
	enum wanted_reading reading;
	struct differences now;
	char path[PATH_MAX]; /* of the request */
	struct ca_admin lift;
	bool lifts;  /* that is due, and is among the differences */
	bool warned; /* of a signing key that the thief had */
};

static size_t pending(const struct differences *d)
{
	return json_array_size(d->absent) + json_array_size(d->changed);
}

static enum code compare_block(struct admission *m, struct err *e)
{
	const char *name = m->in->readmit;
	enum code rc = readmit_find_lift(m->in, &m->lift, &m->lifts, e);

	if (rc != E_OK || !m->lifts)
		return rc;
	return json_array_append_new(m->now.changed,
		   json_sprintf("Cluster %s: its block is lifted", name)) ==
			   0 &&
		       json_array_append_new(m->now.costs,
			   json_sprintf("Whoever can create service-account "
					"tokens of cluster %s gets "
					"certificates again",
			       name)) == 0
		   ? E_OK
		   : err_nomem(e);
}

static enum code compare(struct admission *m, struct err *e)
{
	struct session *s = m->in->s;
	const struct ca_view *v;
	enum code rc = session_trust(s, &v, e);

	differences_free(&m->now);
	if (rc == E_OK)
		rc = differences_find(
		    &m->now, m->in->f, s->trust, m->reading, e);
	return rc == E_OK ? compare_block(m, e) : rc;
}

static enum code drop_request(const struct admission *m, struct err *e)
{
	return m->in->dry || unlink(m->path) == 0
		   ? E_OK
		   : fs_error(e, "cannot delete", m->path);
}

/* ---- A request that waits ---- */

static bool has_text(const json_t *texts, const json_t *text)
{
	for (size_t i = 0; i < json_array_size(texts); i++)
		if (json_equal(json_array_get(texts, i), text))
			return true;
	return false;
}

static bool is_within(const json_t *some, const json_t *all)
{
	for (size_t i = 0; i < json_array_size(some); i++)
		if (!has_text(all, json_array_get(some, i)))
			return false;
	return true;
}

/* A full request may leave the rest to the next one. */
static bool leads_to_file(const struct admission *m, const struct request *r,
    const struct differences *after)
{
	return is_within(after->drift, m->now.drift) &&
	       (pending(after) == 0 ||
		   (against_file_is_full(r) &&
		       is_within(after->changed, m->now.changed)));
}

/* request_read() compares the time of a block, for which clocks must agree. */
static bool admits_held_back(struct install *in, const struct request *r)
{
	INSTALL_EACH_SITE(in, s)
		if (s->n->unread && against_file_admits(r, s->n))
			return true;
	return false;
}

static bool is_requested(struct admission *m, const struct site *s)
{
	CLEANUP(request_free) struct request r = {0};

	return !fs_is_absent(m->path) &&
	       request_read(&r, m->in->s, m->path, &(struct err){0}) == E_OK &&
	       !r.logged && against_file_admits(&r, s->n);
}

static bool lacks_option(const struct install *in, const struct request *r)
{
	const struct ca_revoke *lift = against_file_lift(in->f, r);

	return lift != NULL && !install_readmits(in, lift->what);
}

/* *why stays NULL if the request is still of use. */
static enum code judge(struct admission *m, struct request *r, const char **why,
    bool *prunes, struct err *e)
{
	struct install *in = m->in;
	struct differences after = {0};
	enum code rc = request_read(r, in->s, m->path, e);

	if (rc == E_CONFLICT || (rc == E_OK && r->logged)) {
		*why = r->logged ? "was applied" : "has expired or is void";
		return E_OK;
	}
	if (rc != E_OK || lacks_option(in, r))
		return rc;
	rc = against_file_compare(&after, in->f, r, in->s, m->reading, e);
	if (admits_held_back(in, r))
		*why = "admits a node that may not join now";
	else if (against_file_lift(in->f, r) != NULL && !m->lifts)
		*why = "lifts a block that may not be lifted now";
	else if (rc == E_DENIED || (rc == E_OK && !leads_to_file(m, r, &after)))
		*why = "no longer leads to the file";
	else if (rc == E_OK && (rc = against_file_check_nodes(
				    in->f, r, in->a, e)) == E_DENIED)
		*why = "admits keys that a node no longer has";
	*prunes = against_file_prunes(r, &m->now, &after);
	differences_free(&after);
	return *why != NULL ? E_OK : rc;
}

static void ask_signers(struct admission *m, const struct request *r)
{
	const struct domain_file *f = m->in->f;
	const struct ca_envelope *env = request_envelope(r);
	size_t more = request_wanted(r) - request_signatures(r);
	CLEANUP(buf_free) struct buf names = {0};
	size_t could = signers_names(&names, r->v, env, false);
	/* With -f, the signer would refuse because of an older difference. */
	bool compares =
	    f->lists_operators && json_array_size(m->now.drift) == 0;
	char until[32], some[32] = "";

	if (could > more)
		(void)snprintf(some, sizeof(some), "%zu of ", more);
	install_say(m->in, STEP_ASK,
	    "%s%.*s must sign %s by %s; commit it with %s, or send both "
	    "files%s",
	    some, SPAN_ARG(names), m->path,
	    time_said(until, env->expires_ms / 1000), f->path,
	    compares ? ""
		     : ". The signer must first read it without --yes, because "
		       "sign -f cannot compare it with this file");
	/* A signer is to read the warning before signing. */
	install_next(m->in, "quorate sign %s%s%s%s", SHELL_WORD(m->path),
	    compares ? " -f " : "", compares ? SHELL_WORD(f->path) : "",
	    m->warned ? "" : " --yes");
	m->in->halted = true;
}

static enum code submit(struct admission *m, struct request *r, struct err *e)
{
	struct submission w = {.s = m->in->s, .r = r, .path = m->path};
	enum code rc;

	if (!install_do(
		m->in, "submit %s, which has its signatures", m->path)) {
		m->in->halted = true;
		return E_OK;
	}
	if ((rc = submission_prepare(&w, e)) != E_OK)
		return rc;
	w.in_effect = submission_changes_nothing(&w);
	rc = submission_send(&w, e);
	if (rc == E_OK)
		rc = drop_request(m, e);
	return rc == E_OK ? compare(m, e) : rc;
}

static void ask_to_readmit(struct admission *m, const struct request *r)
{
	struct install *in = m->in;
	const char *name =
	    domain_node(in->f, against_file_lift(in->f, r)->what)->name;

	install_say(in, STEP_ASK,
	    "%s lifts the block of cluster %s. Delete it, or go on with it",
	    m->path, name);
	readmit_offer(in, name);
	in->next_is_apply = in->halted = true;
}

static enum code take_request(struct admission *m, struct err *e)
{
	CLEANUP(request_free) struct request r = {0};
	const char *why = NULL;
	bool prunes = false;
	enum code rc = judge(m, &r, &why, &prunes, e);

	if (rc == E_OK && why != NULL) {
		(void)install_do(m->in, "delete %s, which %s", m->path, why);
		/* It no longer vouches for the keys that the clusters have. */
		if ((rc = drop_request(m, e)) == E_OK && !m->in->dry &&
		    (rc = install_backup_key(m->in, false, e)) == E_OK)
			rc = compare(m, e);
	} else if (rc == E_OK && lacks_option(m->in, &r)) {
		ask_to_readmit(m, &r);
	} else if (rc == E_OK && prunes && !m->in->prune) {
		install_say(m->in, STEP_ASK,
		    "%s removes or resets what the file omits. Delete it, or "
		    "go on with it",
		    m->path);
		install_next_apply(m->in, "--prune");
		m->in->halted = true;
	} else if (rc == E_OK && request_signatures(&r) < request_wanted(&r)) {
		ask_signers(m, &r);
	} else if (rc == E_OK) {
		rc = submit(m, &r, e);
	}
	return rc;
}

/* ---- A new change ---- */

static enum code stage_node(struct install *in, struct site *s, struct err *e)
{
	struct join_request r = {0};
	const struct ca_view *v;
	enum code rc = session_trust(in->s, &v, e);

	if (rc != E_OK || !install_admits(in, v, s->n))
		return rc;
	if ((rc = invite_through_secret(in->s, &s->node, &r, e)) == E_OK)
		rc = r.node.has_issuer == s->n->witness
			 ? err_set(e, E_CONFLICT,
			       "its chart has another value of witness than "
			       "the file")
			 : approve_stage(in->a, in->s, &r, e);
	join_request_free(&r);
	return rc == E_OK ? rc : err_wrap(e, rc, "node %s", s->n->name);
}

static enum code stage_all(struct admission *m, struct err *e)
{
	struct install *in = m->in;
	struct session *s = in->s;
	struct wanted *w = NULL;
	enum code rc = wanted_make(&w, in->f, s->trust, m->reading, e);

	s->change->copy_to = m->path;
	s->change->only_requests = s->change->repeats = true;
	founding_lend_key(in);
	if (rc == E_OK)
		rc = policy_plan_stage(wanted_plan(w), s, NULL, e);
	INSTALL_EACH_SITE(in, site)
		if (rc == E_OK && !site->n->unread)
			rc = stage_node(in, site, e);
	if (rc == E_OK && m->lifts)
		rc = session_stage(s, &m->lift, 1, "quorate blocked", NULL, e);
	if (rc == E_OK)
		rc = session_settle(s, e);
	s->change->copy_to = NULL;
	/* It would sign successors again, for a second request. */
	EVP_PKEY_free(s->root_key);
	s->root_key = NULL;
	wanted_free(w);
	return rc;
}

static void list_changes(struct admission *m)
{
	const json_t *const lists[] = {m->now.absent, m->now.changed};

	for (size_t k = 0; k < 2; k++)
		for (size_t i = 0; i < json_array_size(lists[k]); i++)
			(void)install_do(m->in, "sign: %s",
			    json_string_value(json_array_get(lists[k], i)));
}

/* Someone may have added an operator while this run waited for a node. */
static bool was_announced(struct admission *m)
{
	struct install *in = m->in;

	if (in->dry || !in->prune || is_within(m->now.costs, in->announced))
		return true;
	install_say(in, STEP_ASK,
	    "the log now needs other removals than this run has announced, so "
	    "look at the plan again");
	install_next_apply(in, "--dry-run");
	in->next_is_apply = false;
	in->halted = true;
	return false;
}

static enum code change(struct admission *m, struct err *e)
{
	struct install *in = m->in;
	bool may = in->dry;
	enum code rc = install_check_request(in, m->reading, e);

	if (rc == E_OK && !may)
		rc = install_is_administrator(in, &may, e);
	if (rc == E_OK && !may)
		install_say(in, STEP_ASK,
		    "an administrator must run this command, because the log "
		    "lacks %zu of the file's changes",
		    pending(&m->now));
	else if (rc == E_OK)
		list_changes(m);
	if (rc != E_OK || !may || in->dry) {
		in->halted = true;
		return rc;
	}
	rc = stage_all(m, e);
	if (rc == E_DENIED && in->s->change->ordered)
		return take_request(m, e);
	return rc == E_OK ? compare(m, e) : rc;
}

/* ---- The step ---- */

/* A mesh that cannot be read may have another CA, unless the log has the
 * profile of istiod already. */
static enum code choose_reading(struct admission *m, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_seen(m->in->s, &v, e);
	bool beside = false;

	DOMAIN_EACH_NODE(m->in->f, n)
		beside |= rc == E_OK && n->unread && !n->witness &&
			  ca_view_profile(v, span_str(ISTIOD_PROFILE)) == NULL;
	INSTALL_EACH_SITE(m->in, s)
		if (rc == E_OK && !s->n->witness &&
		    (rc = site_read_mesh(s, e)) == E_OK)
			beside |= site_has_old_ca(s);
	m->reading = (m->in->prune ? WANTED_PRUNED : WANTED_ADDED) |
		     (beside ? WANTED_BESIDE_OLD_CA : WANTED_ADDED);
	return rc;
}

/* Only a suspended node's volume may go without a look at what it has. */
static enum code await_blank(struct admission *m, struct site *s,
    uint64_t former, bool *may, struct err *e)
{
	struct install *in = m->in;
	const struct node_status *st;
	const bool requested = is_requested(m, s);
	enum code rc = session_status(in->s, &st, e);
	const bool stolen =
	    rc == E_OK && node_status_member(st, former)->suspended.yes;

	if (stolen)
		rc = readmit_check_seal_key(in, s, requested, may, e);
	if (rc == E_OK && *may)
		rc = install_await_successor(in, s, former, may, e);
	return rc == E_OK && *may && !stolen
		   ? readmit_check_seal_key(in, s, requested, may, e)
		   : rc;
}

/* A join token is a secret, and the node would get an issuer. */
static enum code may_admit(
    struct admission *m, struct site *s, bool *may, struct err *e)
{
	struct install *in = m->in;
	struct err why = {0};
	const struct ca_node *former;
	const struct ca_view *v;
	bool acts = false;
	uint64_t id;
	enum code rc = site_may_get_secret(in, s->n, "a join token", may, e);

	if (rc != E_OK || !*may || in->dry ||
	    (rc = install_is_administrator(in, &acts, e)) != E_OK)
		return rc;
	/* Any operator can submit a request that has its signatures. */
	if (!acts)
		return fs_is_absent(m->path)
			   ? E_OK
			   : readmit_check_seal_key(in, s, true, may, e);
	if ((rc = session_seen(in->s, &v, e)) != E_OK ||
	    (former = domain_member(v, s->n->name)) == NULL)
		return rc;
	id = former->id;
	*may = s->n->witness || !fs_is_absent(m->path) ||
	       root_key_need(in->a, in->s, &why) == E_OK;
	if (!*may) {
		install_say(in, STEP_ASK, "%s gets no new node, because %s",
		    s->n->name, why.text);
		return E_OK;
	}
	return await_blank(m, s, id, may, e);
}

static enum code hold_back_nodes(struct admission *m, struct err *e)
{
	struct install *in = m->in;
	const struct ca_view *v;
	enum code rc = E_OK;

	INSTALL_EACH_SITE(in, s) {
		bool may = true;

		if (rc == E_OK && (rc = session_seen(in->s, &v, e)) == E_OK &&
		    install_admits(in, v, s->n))
			rc = may_admit(m, s, &may, e);
		in->f->nodes[s->n - in->f->nodes].unread = !may && !in->halted;
	}
	return rc;
}

static void tell_drift(struct admission *m)
{
	struct install *in = m->in;
	const json_t *drift = m->now.drift;

	for (size_t i = 0; i < json_array_size(drift); i++)
		install_say(in, STEP_ASK,
		    "%s the file and the trust domain agree. %s",
		    in->prune
			? "apply cannot change this, so make"
			: "apply removes and resets nothing by itself, so make",
		    json_string_value(json_array_get(drift, i)));
	if (json_array_size(drift) == 0)
		install_say_prunable(in, STEP_KEPT,
		    "in the log, the file alone would give", m->now.prunable);
	else if (json_array_size(m->now.prunable) > 0) {
		install_say(in, STEP_ASK,
		    "if the file is right, see what --prune would remove and "
		    "reset");
		install_next_apply(in, "--prune --dry-run");
		in->next_is_apply = false;
	}
}

static enum code begin(struct admission *m, struct err *e)
{
	struct install *in = m->in;
	enum code rc = domain_path(in->f, REQUEST, m->path, e);

	if (rc == E_OK && (rc = choose_reading(m, e)) == E_OK &&
	    (rc = readmit_review(in, &m->warned, e)) == E_OK &&
	    (rc = hold_back_nodes(m, e)) == E_OK &&
	    (rc = install_backup_key(in, !fs_is_absent(m->path), e)) == E_OK)
		rc = compare(m, e);
	if (rc != E_OK || !in->prune)
		return rc;
	for (size_t i = 0; i < json_array_size(m->now.costs); i++)
		install_cost(in, "%s",
		    json_string_value(json_array_get(m->now.costs, i)));
	return E_OK;
}

enum code step_admit(struct install *in, struct err *e)
{
	struct admission m = {.in = in};
	enum code rc = begin(&m, e);

	if (rc == E_OK && !in->halted && !fs_is_absent(m.path))
		rc = take_request(&m, e);
	if (rc == E_OK && !in->halted && pending(&m.now) > 0 &&
	    was_announced(&m))
		rc = change(&m, e);
	if (rc == E_OK && !in->halted && pending(&m.now) > 0)
		rc = err_set(e, E_CONFLICT,
		    "the log still differs from the file after the change: %s",
		    json_string_value(json_array_get(
			json_array_size(m.now.absent) > 0 ? m.now.absent
							  : m.now.changed,
			0)));
	if (rc == E_OK && !in->halted)
		install_say(in, STEP_DONE,
		    json_array_size(m.now.drift) > 0
			? "the log has all that this run can give it"
		    : in->f->lists_operators
			? "the log has the file's operators, nodes and settings"
			: "the log has the file's nodes and settings. The file "
			  "lists no operators, so they are not compared");
	if (rc == E_OK && in->returns && !in->dry)
		rc = readmit_tell_back(in, e);
	if (rc == E_OK && !in->halted && in->prune)
		rc = install_backup_prune(in, e);
	if (rc == E_OK)
		tell_drift(&m);
	differences_free(&m.now);
	return rc;
}
