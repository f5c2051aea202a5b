#include "cli/change/recovery.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/apply/custody.h"
#include "ca/apply/offline.h"
#include "cli/answers/log_answers.h"
#include "cli/change/survivor_note.h"
#include "cli/session/newest_head.h"
#include "cli/session/audit.h"
#include "cli/change/revoked_file.h"
#include "cli/term/look.h"
#include "json/join_request.h"

#define NONCE_CONTEXT "quorate recovery v1" /* with its NUL */

/* ---- The log's trust, and what the operator knows beyond it ---- */

static bool same_entry(const json_t *known, const json_t *logged, size_t i)
{
	const char *ours = entry_answer_at(known, i).base64;

	return ours[0] != '\0' &&
	       strcmp(ours, entry_answer_at(logged, i).base64) == 0;
}

/* The operator directory's entries were verified when they were saved. */
static enum code find_undone(struct recovery *r, const struct session *s,
    const json_t *logged, struct err *e)
{
	const struct entries_answer known = entries_answer_read(s->kept);
	const struct ca_view *v;
	size_t i = 0;
	enum code rc;

	while (i < known.n && same_entry(known.entries, logged, i))
		i++;
	if (i == known.n)
		return E_OK;
	for (rc = ca_replay_view(s->trust, &v, e); rc == E_OK && i < known.n;
	     i++) {
		struct ca_trust_entry t;
		CLEANUP(buf_free) struct buf raw = {0};

		rc = json_entry_read(
		    entry_answer_at(known.entries, i).json, &t, &raw, e);
		if (rc == E_OK)
			rc = acts_add(r->undone, v, &t, ACTS_UNCOUNTED, e);
		r->trust_lost = t.index;
	}
	return rc;
}

enum code recovery_read(struct recovery *r, const struct session *s,
    const struct log_facts *facts, bool restores, struct err *e)
{
	enum code rc;

	*r = (struct recovery){.restores = restores,
	    .node = facts->node,
	    .last_index = facts->last_index,
	    .last_time_ms = facts->last_time_ms,
	    .undone = json_array(),
	    .suspended = facts->suspended.yes,
	    .certified = json_incref(facts->certified)};
	if ((rc = ca_replay_open(&r->trust, pki_ca_crypto(), e)) != E_OK ||
	    (rc = json_trust_take(r->trust, facts->trust, e)) != E_OK ||
	    (rc = ca_replay_view(r->trust, &r->view, e)) != E_OK)
		return err_wrap(e, rc, "the log's trust entries do not verify");
	rc = trust_check_root(r->view, buf_span(&s->root_pem), e);
	if (rc == E_OK)
		rc = find_undone(r, s, facts->trust, e);
	return rc == E_OK ? revoked_file_recall(s->dir, r->view, r->undone, e)
			  : rc;
}

bool recovery_keep_revoked(const struct recovery *r, const struct session *s)
{
	struct err why = {0};

	if (revoked_file_keep(s->dir, r->undone, &why) == E_OK)
		return true;
	(void)err_wrap(&why, why.code,
	    "warning: only " SESSION_TRUST " records which issuers were "
	    "revoked, so revoke those again before you delete it");
	output_error(s->err, why.text);
	return false;
}

void recovery_free(struct recovery *r)
{
	ca_replay_close(r->trust);
	json_decref(r->undone);
	json_decref(r->certified);
	*r = (struct recovery){0};
}

/* ---- What the removed nodes may still do ---- */

bool recovery_loses(const struct recovery *r, const struct ca_issuer *is)
{
	const struct ca_node *n = ca_view_node(r->view, is->node);

	return n != NULL && n->id != r->node && !n->removed;
}

bool recovery_may_revoke(
    const struct recovery *r, const struct ca_issuer *is, uint64_t now_ms)
{
	return recovery_loses(r, is) && is->state != CA_ISSUER_REVOKED &&
	       is->not_after_s >= now_ms / 1000;
}

/* Time plays no part: both sides of a partition see the other's window close.
 */
enum code recovery_check_cluster(const struct recovery *r, struct err *e)
{
	struct span named = r->view->policy.recovery_cluster;

	for (size_t i = 0; named.len > 0 && i < r->view->nodes_n; i++) {
		const struct ca_node *n = &r->view->nodes[i];
		bool is_named = span_eq(n->cluster, named);

		if (n->id == r->node ? !is_named : is_named && !n->removed)
			return err_set(e, E_DENIED,
			    "the policy's recovery cluster is %.*s, and "
			    "another "
			    "node there may have recovered already, which "
			    "would "
			    "make two CAs",
			    SPAN_ARG(named));
	}
	return E_OK;
}

/* Only with key copies can another node go on alone without a recovery. */
static bool as_survivor(const struct recovery *r, struct survivor_note *out)
{
	*out = (struct survivor_note){r->view->settled_index, r->node,
	    clock_unix_ms() + CA_ENVELOPE_LIFE_MAX_MS};
	return !r->restores && r->view->policy.key_copies;
}

enum code recovery_check_survivor(
    const struct recovery *r, const struct session *s, struct err *e)
{
	struct survivor_note next;
	uint64_t other = 0;
	enum code rc = as_survivor(r, &next) ? survivor_note_other(s, &next,
						   r->last_time_ms, &other, e)
					     : E_OK;

	return rc != E_OK || other == 0
		   ? rc
		   : err_set(e, E_DENIED,
			 "you have signed for node %llu to go on alone, and if "
			 "it has, this would make two CAs",
			 (unsigned long long)other);
}

void recovery_note_signature(const struct recovery *r, const struct session *s)
{
	struct survivor_note next;
	struct err why = {0};

	if (!as_survivor(r, &next) ||
	    survivor_note_keep(s, &next, &why) == E_OK)
		return;
	(void)err_wrap(&why, why.code,
	    "warning: the operator directory cannot keep which node goes on "
	    "alone");
	output_error(s->err, why.text);
}

/* With two voters, this log has every commit, and so the CRL from which the
 * other's window counts.  0: the others may have a quorum of their own. */
static uint64_t issues_until_ms(const struct recovery *r)
{
	uint64_t window_s = ca_widest_window_s(&r->view->policy);
	size_t others = 0;

	for (size_t i = 0; i < r->view->nodes_n; i++)
		others += r->view->nodes[i].id != r->node &&
			  r->view->nodes[i].member == CA_MEMBER_VOTER;
	return others > 1 ? 0 : r->last_time_ms + window_s * 1000;
}

void recovery_risks_json(json_t *o, const struct recovery *r)
{
	uint64_t until_ms = issues_until_ms(r);

	json_set(o, "may_issue_until",
	    until_ms != 0 ? json_time_ms(until_ms) : json_null());
	json_set(o, "needs_force",
	    json_boolean(recovery_check_cluster(r, NULL) != E_OK));
}

static void print_window(FILE *f, const struct recovery *r)
{
	uint64_t until_ms = issues_until_ms(r);
	char until[32];

	(void)time_said(until, until_ms / 1000);
	if (until_ms == 0)
		(void)fputs(
		    "If the other nodes are only cut off, they may have a "
		    "quorum, and then issue without a time limit.\n",
		    f);
	else if (until_ms == r->last_time_ms)
		(void)fputs(
		    "There is no offline window, so the other node issues "
		    "nothing unless it is recovered too.\n",
		    f);
	else if (until_ms > clock_unix_ms())
		(void)fprintf(f,
		    "If the other node is only cut off, it may still issue "
		    "until %s, also to workloads that you revoke here.\n",
		    until);
	else
		(void)fprintf(f,
		    "The other node's offline window closed by %s, so it "
		    "issues nothing unless it is recovered too.\n",
		    until);
}

static void print_risks(FILE *f, const struct recovery *r)
{
	const struct ca_view *v = r->view;
	struct err why = {0};

	print_window(f, r);
	if (r->suspended)
		(void)fprintf(f,
		    "WARNING: node %llu is suspended as stolen, and would be "
		    "the only voter.\n",
		    (unsigned long long)r->node);
	if (v->policy.recovery_cluster.len == 0)
		(void)fputs(
		    "The policy names no --recovery-cluster: make sure that "
		    "nobody recovers another node.\n",
		    f);
	else if (recovery_check_cluster(r, &why) != E_OK)
		(void)fprintf(f, "WARNING: %s.\n", why.text);
	for (size_t i = 0; i < v->clusters_n; i++) {
		const struct ca_cluster *c = &v->clusters[i];

		if (!c->removed && c->keys_node != 0 &&
		    c->keys_node != r->node && ca_keys_hold(v, c))
			(void)fprintf(f,
			    "Cluster %.*s loses its service-account signing "
			    "keys with its node: its new pods get no "
			    "certificates until "
			    "it rejoins, or you run quorate cluster "
			    "set-jwks.\n",
			    SPAN_ARG(c->name));
	}
}

/* ---- Orders ---- */

void recovery_nonce(const struct recovery *r, uint8_t out[CA_NONCE_LEN])
{
	uint8_t text[sizeof(NONCE_CONTEXT) + 25], sum[SHA256_LEN];
	uint8_t *at = text + sizeof(NONCE_CONTEXT);

	memcpy(text, NONCE_CONTEXT, sizeof(NONCE_CONTEXT));
	at[0] = r->restores;
	put_u64be(at + 1, r->node);
	put_u64be(at + 9, r->last_index);
	put_u64be(at + 17, r->last_time_ms);
	sha256_of(sum, span_of(text, sizeof(text)));
	memcpy(out, sum, CA_NONCE_LEN);
}

static bool is_admin(const struct ca_view *v, struct span spki)
{
	const struct ca_operator *o = ca_view_operator(v, spki);

	return o != NULL && !o->removed && (o->roles & CA_ROLE_ADMIN) != 0;
}

enum code recovery_check_signer(
    const struct recovery *r, const struct session *s, struct err *e)
{
	CLEANUP(buf_free) struct buf spki = {0};
	enum code rc = pki_key_spki(&spki, s->key, e);

	if (rc == E_OK && !is_admin(r->view, buf_span(&spki)))
		rc = err_set(e, E_DENIED,
		    "the operator of %s does not have the role admin in "
		    "this log; use the directory of an operator who had it at "
		    "the log's end (--identity)",
		    s->dir);
	return rc;
}

static bool belongs(const struct recovery *r, const struct ca_admin *c)
{
	if (c->kind == CA_ADMIN_SET_NODE)
		return c->u.set_node.id == r->node
			   ? r->restores && !c->u.set_node.removed
			   : c->u.set_node.removed;
	if (c->kind == CA_ADMIN_REVOKE_ISSUER) {
		const struct ca_issuer *is =
		    ca_view_issuer(r->view, c->u.revoke_issuer.issuer);

		return is != NULL && recovery_loses(r, is);
	}
	if (c->kind == CA_ADMIN_ADD_ISSUER)
		return r->restores && c->u.add_issuer.node == r->node;
	if (c->kind == CA_ADMIN_SET_CUSTODY)
		return r->restores && c->u.set_custody.first == r->node;
	return r->restores && c->kind == CA_ADMIN_SET_ROOT_CRL;
}

/* Its requester's directory may never have seen the revocation. */
static enum code check_not_revived(
    const struct recovery *r, const struct ca_admin *c, struct err *e)
{
	const struct ca_issuer *is =
	    c->kind == CA_ADMIN_SET_CUSTODY
		? ca_view_issuer(r->view, c->u.set_custody.issuer)
		: NULL;

	if (is == NULL || !revoked_among(r->undone, is))
		return E_OK;
	return err_set(e, E_DENIED,
	    "the approval request gives the new node the key of a shared "
	    "issuer that was revoked after this backup. Copy " SESSION_REVOKED
	    " from your operator directory to the requester's, and start the "
	    "restore again");
}

enum code recovery_check_order(const struct recovery *r,
    const struct ca_view *v, const struct ca_envelope *env, struct err *e)
{
	uint8_t nonce[CA_NONCE_LEN];

	recovery_nonce(r, nonce);
	if (memcmp(nonce, env->nonce, sizeof(nonce)) != 0 ||
	    !span_eq(env->chain, span_of(v->chain, SHA256_LEN)))
		return err_set(e, E_CONFLICT,
		    "the approval request is not for %s node %llu with this "
		    "log, which ends at entry %llu; run the recovery again "
		    "without --approval",
		    r->restores ? "a restore to" : "the recovery of",
		    (unsigned long long)r->node,
		    (unsigned long long)r->last_index);
	for (size_t i = 0; i < env->commands_n; i++)
		if (!belongs(r, &env->commands[i]))
			return err_set(e, E_DENIED,
			    "command %zu of the approval request is not part "
			    "of a recovery; do not sign it",
			    i + 1);
	for (size_t i = 0; i < env->commands_n; i++)
		if (check_not_revived(r, &env->commands[i], e) != E_OK)
			return E_DENIED;
	for (size_t i = 0; i < env->signatures_n; i++)
		if (!is_admin(v, env->signatures[i].spki) ||
		    !pki_issuer_verify(env->signatures[i].spki,
			env->signed_bytes, env->signatures[i].sig))
			return err_set(e, E_DENIED,
			    "signature %zu of the approval request is not an "
			    "administrator's, or the request was altered",
			    i + 1);
	return E_OK;
}

/* ---- In words ---- */

static void print_span(FILE *f, struct span s)
{
	char text[300];

	(void)snprintf(text, sizeof(text), "%.*s", (int)s.len,
	    s.len > 0 ? (const char *)s.p : "");
	output_text(f, text);
}

void recovery_print_node(FILE *f, const struct ca_node *n)
{
	(void)fprintf(f, "node %llu of cluster ", (unsigned long long)n->id);
	print_span(f, n->cluster);
	(void)fputs(" at ", f);
	print_span(f, n->mesh_address);
}

/* A profile for long-lived certificates may exceed the policy's maximum. */
static uint64_t longest_life_s(const struct ca_view *v)
{
	uint64_t most_s = v->policy.ttl_max_s;

	for (size_t i = 0; i < v->profiles_n; i++)
		if (v->profiles[i].ttl_max_s > most_s)
			most_s = v->profiles[i].ttl_max_s;
	return most_s;
}

void recovery_print_lost(
    FILE *f, const struct recovery *r, const struct session *s)
{
	const struct ca_head seen = newest_head_recall(s);
	char last[32], life[32];

	(void)time_said(last, r->last_time_ms / 1000);
	(void)fprintf(f,
	    "This log ends at entry %llu (%s). Anything that other nodes "
	    "committed later is lost:\n"
	    "  certificates: they stay valid until they expire, at most "
	    "%s after issuance, but peers reject those of an issuer that this "
	    "log lacks\n"
	    "  revocations and other operator commands: you must repeat "
	    "them\n",
	    (unsigned long long)r->last_index, last,
	    duration_text(life, longest_life_s(r->view)));
	if (seen.index > r->last_index && seen.time_ms > r->last_time_ms)
		(void)fprintf(f,
		    "You have seen entries up to %s, so what was revoked or "
		    "suspended until then may be trusted again.\n",
		    time_said(last, seen.time_ms / 1000));
	if (!r->restores)
		print_risks(f, r);
	if (json_array_size(r->undone) == 0)
		return;
	if (r->trust_lost == 0)
		(void)fprintf(f,
		    "This log lacks revocations that %s remembers from before "
		    "an earlier recovery. The recovery undoes these:\n",
		    s->dir);
	else
		(void)fprintf(f,
		    "Entries are definitely lost: %s has trust changes up to "
		    "entry %llu, but this log has them only up to entry %llu. "
		    "The recovery undoes these:\n",
		    s->dir, (unsigned long long)r->trust_lost,
		    (unsigned long long)r->view->trust_index);
	output_table(f, r->undone, audit_columns);
}

bool recovery_is_shared(const struct ca_issuer *is)
{
	return ca_is_shared(is) && ca_crl_goes_on(is, clock_unix_ms() / 1000);
}

/* ---- Approval requests ---- */

static const char *kind_name(const struct recovery *r)
{
	return r->restores ? "restore" : "alone";
}

static json_t *statement(const struct recovery *r)
{
	json_t *o = json_object();

	json_set(o, "kind", json_string(kind_name(r)));
	json_set(o, "node", json_u64(r->node));
	json_set(o, "last_index", json_u64(r->last_index));
	return o;
}

enum code recovery_block(struct buf *out, const struct recovery *r,
    const struct ca_replay *trust, struct err *e)
{
	json_t *list;
	json_auto_t *o = NULL;
	char *text;
	enum code rc =
	    json_trust(ca_replay_state(trust), 0, SIZE_MAX, &list, e);

	if (rc != E_OK)
		return rc;
	o = statement(r);
	json_set(o, "last_time_ms", json_u64(r->last_time_ms));
	json_set(o, "trust", list);
	json_set(o, "suspended", json_boolean(r->suspended));
	(void)json_object_set(o, "certified", r->certified);
	text = json_failed(o) ? NULL : json_dumps(o, JSON_COMPACT);
	rc = text != NULL && buf_add_str(out, text) ? E_OK : err_nomem(e);
	free(text);
	return rc;
}

/* The node that stays: the one that env registers, or else the log's. */
static const struct ca_node *staying(
    const struct recovery *r, const struct ca_envelope *env)
{
	for (size_t i = env->commands_n; i-- > 0;)
		if (env->commands[i].kind == CA_ADMIN_SET_NODE &&
		    env->commands[i].u.set_node.id == r->node)
			return &env->commands[i].u.set_node;
	return ca_view_node(r->view, r->node);
}

enum code recovery_read_request(struct recovery *r, const struct session *s,
    struct span block, const struct ca_envelope *env, struct err *e)
{
	json_auto_t *o = NULL;
	enum code rc = json_need_object(block, &o, e);
	const struct log_facts facts = log_facts_read(o);

	if (rc == E_OK)
		rc = recovery_read(r, s, &facts, facts.asks_restore, e);
	if (rc == E_OK) /* the signer is then told to delete SESSION_TRUST */
		(void)recovery_keep_revoked(r, s);
	if (rc == E_OK)
		rc = recovery_check_order(r, r->view, env, e);
	if (rc == E_OK && staying(r, env) == NULL)
		rc = err_set(e, E_INVAL,
		    "the approval request keeps node %llu, which is not in the "
		    "log; do not sign it",
		    (unsigned long long)r->node);
	return rc == E_OK ? recovery_check_signer(r, s, e) : rc;
}

static bool removes(const struct ca_envelope *env, uint64_t node)
{
	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_SET_NODE &&
		    env->commands[i].u.set_node.id == node &&
		    env->commands[i].u.set_node.removed)
			return true;
	return false;
}

static void print_removed(
    FILE *f, const struct recovery *r, const struct ca_envelope *env)
{
	(void)fputs(env->commands[0].kind == CA_ADMIN_REVOKE_ISSUER
			? "These nodes are removed. Sign only if they are "
			  "stolen, lost or stopped for good:\n"
			: "These nodes are removed. Sign only if they are lost "
			  "or stopped for good, or there will be two CAs:\n",
	    f);
	for (size_t i = 0; i < r->view->nodes_n; i++) {
		const struct ca_node *n = &r->view->nodes[i];

		if (n->id == r->node || n->removed)
			continue;
		(void)fputs("  ", f);
		recovery_print_node(f, n);
		(void)fputs(
		    removes(env, n->id) ? "\n" : " (in a later request)\n", f);
	}
}

static void print_admins(FILE *f, const struct ca_view *v)
{
	const char *gap = "";

	(void)fputs("The administrators afterwards are ", f);
	for (size_t i = 0; i < v->operators_n; i++) {
		if (!is_admin(v, v->operators[i].spki))
			continue;
		(void)fputs(gap, f);
		print_span(f, v->operators[i].name);
		gap = ", ";
	}
	(void)fputs(".\n", f);
}

static void print_shared(FILE *f, const struct recovery *r,
    const struct ca_envelope *env, const struct ca_issuer *is)
{
	const struct ca_custody *c = ca_custody_of(r->view, is);
	const char *fate =
	    c->recovery.len > 0
		? "is not part of this request"
		: "is lost: every long-lived certificate must be renewed";
	char key_id[2 * CA_KEY_ID_LEN + 1];

	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_SET_CUSTODY &&
		    memcmp(env->commands[i].u.set_custody.issuer, is->key_id,
			CA_KEY_ID_LEN) == 0)
			fate = "goes to the new node";
	hex_encode(key_id, is->key_id, CA_KEY_ID_LEN);
	(void)fprintf(f, "The key of shared issuer %.12s %s.\n", key_id, fate);
}

void recovery_print_request(FILE *f, const char *requester,
    const struct recovery *r, const struct session *s,
    const struct ca_envelope *env)
{
	struct err why = {0};

	(void)fprintf(f,
	    "%s asks for a disaster recovery (quorate %s) of trust domain ",
	    requester, r->restores ? "snapshot restore" : "recover --alone");
	print_span(f, r->view->trust_domain);
	(void)fputs(r->restores ? ".\nA backup is restored to the new "
				: ".\nThe log goes on from ",
	    f);
	recovery_print_node(f, staying(r, env));
	(void)fputs(", which becomes the only member.\n", f);
	recovery_foresee_revoked(f, r, env->commands, env->commands_n);
	print_removed(f, r, env);
	if (recovery_check_survivor(r, s, &why) != E_OK)
		(void)fprintf(f, "WARNING: %s.\n", why.text);
	(void)fputc('\n', f);
	recovery_print_lost(f, r, s);
	for (size_t i = 0; r->restores && i < r->view->issuers_n; i++)
		if (recovery_is_shared(&r->view->issuers[i]))
			print_shared(f, r, env, &r->view->issuers[i]);
	print_admins(f, r->view);
	(void)fputc('\n', f);
}

json_t *recovery_json(const struct recovery *r, const struct ca_envelope *env)
{
	json_t *o = statement(r), *removed = json_array();

	for (size_t i = 0; i < r->view->nodes_n; i++)
		if (removes(env, r->view->nodes[i].id))
			json_array_append_new(
			    removed, json_u64(r->view->nodes[i].id));
	json_set(o, "last_time", json_time_ms(r->last_time_ms));
	json_set(o, "removed", removed);
	json_set(o, "undone", json_incref(r->undone));
	if (!r->restores)
		recovery_risks_json(o, r);
	return o;
}
