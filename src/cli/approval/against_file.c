/* against_file.c -- The founder chose the first operators and the policy alone,
 * so the signer compares the whole state, and not only the request. */
#include "cli/approval/against_file.h"

#include <string.h>

#include "cli/change/change.h"
#include "cli/cleanup.h"
#include "cli/domain/directory.h"
#include "cli/kube/kube_node.h"
#include "cli/term/output.h"

static bool only_adds(const struct ca_admin *c)
{
	if (c->force)
		return false;
	switch (c->kind) {
	case CA_ADMIN_SET_POLICY:
	case CA_ADMIN_ADD_ISSUER: return true;
	case CA_ADMIN_SET_OPERATOR: return !c->u.set_operator.removed;
	case CA_ADMIN_SET_CLUSTER: return !c->u.set_cluster.removed;
	case CA_ADMIN_SET_PROFILE: return !c->u.set_profile.removed;
	case CA_ADMIN_SET_NODE: return !c->u.set_node.removed;
	default: return false;
	}
}

enum code against_file_compare(struct differences *d,
    const struct domain_file *f, const struct request *r, struct session *s,
    enum wanted_reading reading, struct err *e)
{
	const struct checks k = request_checks(r, 0);
	bool fits = r->file.parts_n == 1 && !request_is_recovery(r) && k.n > 0;
	CLEANUP(ca_replay_closep) struct ca_replay *after = NULL;
	enum code rc;

	for (size_t i = 0; fits && i < k.n; i++)
		fits = only_adds(&k.commands[i]);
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

static enum code check_node(const struct domain_file *f,
    const struct ca_node *admitted, const struct cli_args *a, struct err *e)
{
	const struct domain_node *n = domain_node(f, admitted->cluster);
	struct join_request asked = {0};
	struct kube_node k = {0};
	enum code rc = E_OK;
	bool waits = false;

	if (n != NULL && n->in_chart &&
	    (rc = kube_node_open_in(&k, a, n->context, e)) == E_OK) {
		rc = kube_node_asked(&k, &asked, e);
		waits = rc == E_OK && is_same_node(admitted, &asked.node);
		if (rc == E_NOTFOUND)
			rc = E_OK;
	}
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
		if (env->commands[i].kind == CA_ADMIN_SET_NODE)
			rc = check_node(f, &env->commands[i].u.set_node, a, e);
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
		buf_printf(out, "After this request, %s matches %s, and has",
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

enum code against_file_judge(struct domain_file *f, const struct request *r,
    struct session *s, struct buf *verdict, struct err *e)
{
	struct differences d = {0};
	enum code rc = check_keys_known(f, e);

	if (rc == E_OK)
		rc = domain_check_belongs(f, r->v, s->args, e);
	if (rc == E_OK && (rc = domain_read_backup_key(f, e)) == E_OK &&
	    (rc = against_file_compare(&d, f, r, s, WANTED_ADDED, e)) == E_OK &&
	    (rc = check_differences(f, r, s, &d, e)) == E_OK &&
	    (rc = against_file_check_nodes(f, r, s->args, e)) == E_OK &&
	    (rc = check_unlisted(f, s, &d, e)) == E_OK)
		add_verdict(verdict, f, &d);
	differences_free(&d);
	return rc == E_OK ? rc : err_wrap(e, rc, "the request was not signed");
}
