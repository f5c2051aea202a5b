/* against_file.c -- The founder chose the first operators and the policy alone,
 * so the signer compares the whole state, and not only the request. */
#include "cli/approval/against_file.h"

#include <string.h>

#include "ca/apply/standing.h"
#include "cli/domain/thief_keys.h"
#include "cli/approval/vouch.h"
#include "cli/change/change.h"
#include "cli/cleanup.h"
#include "cli/domain/directory.h"
#include "cli/issuers/successors.h"
#include "cli/kube/kube_node.h"
#include "cli/session/standing.h"
#include "cli/term/output.h"

static bool may_follow_from_file(const struct ca_admin *c)
{
	return !c->force && (c->kind == CA_ADMIN_SET_POLICY ||
				c->kind == CA_ADMIN_ADD_ISSUER ||
				c->kind == CA_ADMIN_SET_OPERATOR ||
				c->kind == CA_ADMIN_SET_CLUSTER ||
				c->kind == CA_ADMIN_SET_PROFILE ||
				c->kind == CA_ADMIN_SET_NODE);
}

/* No file asks to remove a node that it lists, whatever is admitted next. */
static bool removes_listed(const struct domain_file *f, const struct ca_view *v,
    const struct ca_admin *c)
{
	const struct ca_node *n =
	    c->kind == CA_ADMIN_SET_NODE && c->u.set_node.removed
		? ca_view_node(v, c->u.set_node.id)
		: NULL;

	return n != NULL && !domain_lacks_member(f, v, n);
}

const struct ca_revoke *against_file_lift(
    const struct domain_file *f, const struct request *r)
{
	const struct ca_envelope *last =
	    &r->file.parts[r->file.parts_n - 1].env;
	const struct ca_admin *c = last->commands;

	return last->commands_n == 1 && c->kind == CA_ADMIN_LIFT_BLOCK &&
		       !c->force && c->u.revoke.by == CA_REVOKE_CLUSTER &&
		       domain_node(f, c->u.revoke.what) != NULL
		   ? &c->u.revoke
		   : NULL;
}

bool against_file_admits(const struct request *r, const struct domain_node *n)
{
	const struct ca_envelope *env = request_envelope(r);

	for (const struct ca_admin *c = env->commands;
	     c < env->commands + env->commands_n; c++)
		if (c->kind == CA_ADMIN_SET_NODE && !c->u.set_node.removed &&
		    span_eq_str(c->u.set_node.cluster, n->name))
			return true;
	return false;
}

bool against_file_prunes(const struct request *r, const struct differences *now,
    const struct differences *after)
{
	const struct ca_envelope *env = request_envelope(r);

	for (size_t i = 0; i < env->commands_n; i++)
		if ((env->commands[i].kind == CA_ADMIN_SET_OPERATOR &&
			env->commands[i].u.set_operator.removed) ||
		    (env->commands[i].kind == CA_ADMIN_SET_NODE &&
			env->commands[i].u.set_node.removed))
			return true;
	return json_array_size(after->prunable) <
	       json_array_size(now->prunable);
}

/* The comparison would let a later request add those again. */
static enum code check_removed_settings(const struct domain_file *f,
    const struct checks *k, struct session *s, bool *fits, struct err *e)
{
	struct wanted *w = NULL;
	enum code rc = E_OK;

	for (const struct ca_admin *c = k->commands;
	     rc == E_OK && c < k->commands + k->n; c++) {
		if ((c->kind != CA_ADMIN_SET_CLUSTER ||
			!c->u.set_cluster.removed) &&
		    (c->kind != CA_ADMIN_SET_PROFILE ||
			!c->u.set_profile.removed))
			continue;
		if (w == NULL)
			rc = wanted_make(&w, f, s->trust, WANTED_PRUNED, e);
		*fits &= rc == E_OK && !wanted_is_undone_by(w, c);
	}
	wanted_free(w);
	return rc;
}

enum code against_file_compare(struct differences *d,
    const struct domain_file *f, const struct request *r, struct session *s,
    enum wanted_reading reading, struct err *e)
{
	const struct checks k = request_checks(r, 0);
	size_t others = r->file.parts_n - (against_file_lift(f, r) != NULL);
	bool fits = others == 1 && !request_is_recovery(r) && k.n > 0;
	CLEANUP(ca_replay_closep) struct ca_replay *after = NULL;
	enum code rc;

	if (others == 0)
		return differences_find(d, f, s->trust, reading, e);
	for (size_t i = 0; fits && i < k.n; i++)
		fits = may_follow_from_file(&k.commands[i]) &&
		       !removes_listed(f, r->v, &k.commands[i]);
	if (fits && (rc = check_removed_settings(f, &k, s, &fits, e)) != E_OK)
		return rc;
	if (!fits)
		return err_set(e, E_DENIED,
		    "it asks for something that quorate apply does not do, so "
		    "%s cannot vouch for it",
		    f->path);
	rc = checks_copy_trust(&after, s, &k, e);
	if (rc == E_OK)
		rc = ca_replay_suppose_all(after, k.commands, k.n, e);
	return rc == E_OK ? differences_find(d, f, after, reading, e) : rc;
}

/* ---- Nodes ---- */

static bool is_same_node(const struct ca_node *a, const struct ca_node *b)
{
	bool same = memcmp(a->mesh_key, b->mesh_key, CA_MESH_KEY_LEN) == 0 &&
		    memcmp(a->log_key, b->log_key, CA_LOG_KEY_LEN) == 0 &&
		    span_eq(a->api_spki, b->api_spki) &&
		    span_eq(a->mesh_address, b->mesh_address) &&
		    a->api_port == b->api_port &&
		    a->api_addresses_n == b->api_addresses_n;

	for (size_t i = 0; same && i < a->api_addresses_n; i++)
		same = span_eq(a->api_addresses[i], b->api_addresses[i]);
	return same;
}

static bool has_own_issuers(const struct ca_envelope *env, uint64_t node,
    const struct ca_issuer_keys *keys)
{
	for (const struct ca_admin *c = env->commands;
	     c < env->commands + env->commands_n; c++)
		if (c->kind == CA_ADMIN_ADD_ISSUER &&
		    c->u.add_issuer.node == node &&
		    !successors_among(keys, c->u.add_issuer.cert))
			return false;
	return true;
}

static enum code check_node(const struct domain_file *f,
    const struct ca_envelope *env, const struct ca_node *admitted,
    const struct cli_args *a, struct err *e)
{
	const struct domain_node *n = domain_node(f, admitted->cluster);
	struct join_request asked = {0};
	struct kube_node k = {0};
	enum code rc = E_OK;
	bool waits = false;

	if (n != NULL && n->in_chart &&
	    (rc = kube_node_open_in(&k, a, n->context, e)) == E_OK) {
		rc = kube_node_asked(&k, &asked, e);
		waits = rc == E_OK && is_same_node(admitted, &asked.node) &&
			has_own_issuers(env, admitted->id, &asked.issuers);
	}
	if (rc == E_NOTFOUND && !err_is(e, ERR_NO_PROGRAM))
		rc = E_OK;
	join_request_free(&asked);
	kube_node_close(&k);
	if (rc != E_OK)
		return err_wrap(e, rc,
		    "cannot check that the request admits the node of cluster "
		    "%s",
		    n->name);
	return waits ? E_OK
		     : err_set(e, E_DENIED,
			   "it admits a node for cluster %.*s, but no node "
			   "with those keys and addresses waits there",
			   SPAN_ARG(admitted->cluster));
}

enum code against_file_check_nodes(const struct domain_file *f,
    const struct request *r, const struct cli_args *a, struct err *e)
{
	const struct ca_envelope *env = request_envelope(r);
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_SET_NODE &&
		    !env->commands[i].u.set_node.removed)
			rc = check_node(
			    f, env, &env->commands[i].u.set_node, a, e);
	return rc;
}

/* ---- The signer ---- */

static void print_list(FILE *f, const char *title, const json_t *lines)
{
	if (json_array_size(lines) > 0)
		(void)fprintf(f, "%s\n", title);
	for (size_t i = 0; i < json_array_size(lines); i++) {
		(void)fputs("  ", f);
		output_text(f, json_string_value(json_array_get(lines, i)));
		(void)fputs(".\n", f);
	}
}

static enum code check_keys_known(const struct domain_file *f, struct err *e)
{
	for (size_t i = 0; i < f->operators_n; i++)
		if (f->operators[i].spki.len == 0)
			return err_set(e, E_NOTFOUND,
			    "the public key of %s is not beside your copy of "
			    "%s, so it cannot be compared",
			    f->operators[i].name, f->path);
	return f->lists_operators
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "%s lists no operators, so they cannot be compared",
			 f->path);
}

bool against_file_is_full(const struct request *r)
{
	return request_envelope(r)->commands_n + SESSION_COMMANDS >
	       (r->v->level >= CA_LEVEL_1_2 ? CA_LONG_BATCH_MAX : CA_BATCH_MAX);
}

/* The next request may add the rest, or a migration the profile istiod. */
static enum code may_lack(const struct domain_file *f, const struct request *r,
    struct session *s, bool *may, struct err *e)
{
	struct differences d = {0};
	enum code rc = E_OK;

	if (!against_file_is_full(r))
		rc = against_file_compare(&d, f, r, s, WANTED_BESIDE_OLD_CA, e);
	*may = json_array_size(d.absent) == 0;
	differences_free(&d);
	return rc;
}

static enum code check_differences(const struct domain_file *f,
    const struct request *r, struct session *s, const struct differences *d,
    struct err *e)
{
	bool fine = true;
	enum code rc =
	    json_array_size(d->absent) > 0 ? may_lack(f, r, s, &fine, e) : E_OK;
	FILE *below;

	if (rc != E_OK ||
	    (fine &&
		json_array_size(d->changed) + json_array_size(d->drift) == 0))
		return rc;
	below = output_later(s->err);
	print_list(below,
	    "To match the file, this would have to be added:", d->absent);
	print_list(
	    below, "To match the file, this would have to change:", d->changed);
	print_list(below, "These differences would remain:", d->drift);
	return err_set(e, E_DENIED,
	    "after it, %s would not match your %s; check that you and %s have "
	    "the same version of that file",
	    f->trust_domain, f->path, r->requester);
}

static enum code check_unlisted(const struct domain_file *f, struct session *s,
    const struct differences *d, struct err *e)
{
	if (json_array_size(d->unlisted) == 0 ||
	    cli_flag(s->args, "--accept-unlisted"))
		return E_OK;
	print_list(
	    output_later(s->err), "No such file can list these:", d->unlisted);
	return err_set(e, E_DENIED,
	    "%s has credentials or CAs that %s cannot vouch for; if you know "
	    "them all, add --accept-unlisted",
	    f->trust_domain, f->path);
}

static void add_verdict(
    struct buf *out, const struct domain_file *f, const struct differences *d)
{
	if (json_array_size(d->absent) == 0)
		buf_printf(out,
		    json_array_size(d->prunable) == 0
			? "After this request, %s matches %s, and has"
			: "After this request, %s differs from %s only as "
			  "listed below, and otherwise has",
		    f->trust_domain, f->path);
	else
		buf_printf(out,
		    "After this request, %s lacks %zu of the objects in %s, "
		    "which a later one adds, and has",
		    f->trust_domain, json_array_size(d->absent), f->path);
	buf_add_str(out, " no other operator, node, cluster or profile.\n"
			 "Your signature does not cover the sections install, "
			 "mesh and monitoring.\n");
}

/* A cluster that is down blocks only a request that depends on it. */
static enum code read_backup_key(
    struct domain_file *f, const struct request *r, struct err *e)
{
	const struct ca_envelope *env = request_envelope(r);
	enum code rc = domain_read_backup_key(f, e);

	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_SET_OPERATOR &&
		    span_eq_str(
			env->commands[i].u.set_operator.name, DOMAIN_BACKUP))
			return rc;
	f->backup.unread = rc == E_UNAVAILABLE;
	return f->backup.unread ? E_OK : rc;
}

static enum code judge_returns(const struct domain_file *f,
    const struct request *r, struct session *s, struct err *e)
{
	enum code rc = E_OK;

	DOMAIN_EACH_NODE(f, n) {
		CLEANUP(buf_free) struct buf warning = {0};

		if (rc == E_OK && n->in_chart && against_file_admits(r, n) &&
		    (rc = thief_keys_warn_unblocked(
			 &warning, s, n->name, n->context, e)) == E_OK)
			thief_keys_print(s->err, &warning);
	}
	return rc;
}

static enum code judge_lift(const struct domain_file *f,
    const struct request *r, struct session *s, json_t *uncompared,
    struct err *e)
{
	const struct ca_revoke *lift = against_file_lift(f, r);
	const struct domain_node *n;
	const struct ca_node *member;
	CLEANUP(buf_free) struct buf warning = {0};
	enum code rc;

	if (lift == NULL)
		return E_OK;
	n = domain_node(f, lift->what);
	if ((member = domain_member(r->v, n->name)) != NULL &&
	    ca_who(standing_view(s, r->v), member->id).standing == CA_SUSPENDED)
		return err_set(e, E_DENIED,
		    "it lifts the block of cluster %s, whose node is suspended",
		    n->name);
	if ((rc = thief_keys_warn(&warning, s, lift, n->context, e)) != E_OK)
		return rc;
	thief_keys_print(s->err, &warning);
	return !warning.failed &&
		       json_array_append_new(uncompared,
			   json_sprintf("whether cluster %s, whose block it "
					"lifts, is yours again",
			       n->name)) == 0
		   ? E_OK
		   : err_nomem(e);
}

enum code against_file_judge(struct domain_file *f, const struct request *r,
    struct session *s, struct buf *verdict, json_t *uncompared, bool *prunes,
    struct err *e)
{
	CLEANUP(differences_free) struct differences d = {0}, now = {0};
	enum code rc = check_keys_known(f, e);

	if (rc == E_OK)
		rc = domain_check_belongs(f, r->v, s->args, e);
	if (rc == E_OK && (rc = read_backup_key(f, r, e)) == E_OK &&
	    (rc = against_file_compare(&d, f, r, s, WANTED_ADDED, e)) == E_OK &&
	    (rc = check_differences(f, r, s, &d, e)) == E_OK &&
	    (rc = against_file_check_nodes(f, r, s->args, e)) == E_OK &&
	    (rc = vouch_for_rest(f, r, s, &d, uncompared, e)) == E_OK &&
	    (rc = judge_returns(f, r, s, e)) == E_OK &&
	    (rc = judge_lift(f, r, s, uncompared, e)) == E_OK &&
	    (rc = check_unlisted(f, s, &d, e)) == E_OK)
		add_verdict(verdict, f, &d);
	for (size_t i = 0; rc == E_OK && i < json_array_size(uncompared); i++)
		buf_printf(verdict, "Not compared: %s.\n",
		    json_string_value(json_array_get(uncompared, i)));
	/* If the present state cannot be compared, apply will say so. */
	*prunes = rc == E_OK &&
		  differences_find(&now, f, s->trust, WANTED_ADDED,
		      &(struct err){0}) == E_OK &&
		  against_file_prunes(r, &now, &d);
	return rc == E_OK ? rc : err_wrap(e, rc, "the request was not signed");
}
