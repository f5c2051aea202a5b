#include "cli/approval/recheck.h"

#include <stdlib.h>

#include "cli/issuers/successors.h"
#include "cli/policy/profile_subject.h"
#include "cli/policy/recovery_cluster.h"
#include "cli/policy/settings.h"
#include "cli/policy/signatures.h"
#include "cli/roots/rotation.h"
#include "cli/change/left.h"
#include "cli/change/precheck.h"

static enum code check_new_issuer(struct session *s, const struct ca_view *v,
    const struct ca_admin *c, struct err *e)
{
	const struct ca_node *n = ca_view_node(v, c->u.add_issuer.node);
	char cluster[CA_NAME_MAX + 1];
	struct buf spki = {0};
	enum code rc;

	if (n == NULL || (successors_kind(v, n) & CA_KEYS_NOT_FOR_ISTIO) != 0)
		return E_OK;
	snprintf(cluster, sizeof(cluster), "%.*s", SPAN_ARG(n->cluster));
	rc = pki_cert_spki(&spki, c->u.add_issuer.cert, e);
	if (rc == E_OK &&
	    (ca_key_kind(buf_span(&spki)) & CA_KEYS_NOT_FOR_ISTIO) != 0)
		rc = left_for_mesh(s->args, s, cluster, e);
	buf_free(&spki);
	return rc;
}

static enum code left_after(struct session *s, const struct ca_view *v,
    const struct ca_envelope *env, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < env->commands_n; i++) {
		const struct ca_admin *c = &env->commands[i];

		if (c->force)
			continue;
		if (c->kind == CA_ADMIN_SET_NODE && c->u.set_node.removed)
			rc = left_without_node(s->args, s, c->u.set_node.id, e);
		/* `issuer rotate --key` begins with it. */
		else if (c->kind == CA_ADMIN_ADD_ISSUER && i == 0)
			rc = check_new_issuer(s, v, c, e);
		else if (c->kind == CA_ADMIN_RETIRE_ISSUER)
			rc = left_without_key(s, v, c->u.retire_issuer, e);
		else if (c->kind == CA_ADMIN_REVOKE_ISSUER)
			rc = left_without_key(
			    s, v, c->u.revoke_issuer.issuer, e);
	}
	return rc == E_CONFLICT
		   ? err_wrap(e, rc, "the request was written without --force")
		   : rc;
}

/* `root withdraw` can sign the same command, and does not wait. */
static bool ends_rotation(const struct request *r, const struct ca_admin *c)
{
	return rotation_is_ended_by(r->v, c) &&
	       span_eq_str(order_file_repeats(&r->file), "root rotate");
}

/* Its warnings are dropped. */
static bool fits(const struct session *s, const struct ca_view *v,
    const struct ca_profile *p)
{
	struct cli_args quiet = *s->args;
	char *unused = NULL;
	struct err why;
	size_t size;
	bool ok;

	if ((quiet.err = open_memstream(&unused, &size)) == NULL)
		return true;
	ok = profile_check_chain(&quiet, v, p, &why) == E_OK;
	(void)fclose(quiet.err);
	free(unused);
	return ok;
}

/* A client must be removable from a profile that fits no longer. */
static enum code check_profile(const struct session *s, const struct ca_view *v,
    const struct ca_profile *p, struct err *e)
{
	const struct ca_profile *had = ca_view_profile(v, p->name);

	if (p->removed || (had != NULL && !had->removed && !fits(s, v, had)))
		return E_OK;
	profile_warn(s->args, p);
	return profile_check_chain(s->args, v, p, e);
}

static enum code check_command(struct session *s, const struct request *r,
    const struct ca_admin *c, unsigned wait_s, struct err *e)
{
	const struct rotation_gate gate = {s, c->force, wait_s};

	switch (c->kind) {
	case CA_ADMIN_SET_POLICY:
		signatures_warn(s->err, r->v, &c->u.set_policy);
		recovery_cluster_warn(s->err, r->v, &c->u.set_policy);
		return E_OK;
	case CA_ADMIN_SET_CLUSTER:
		cluster_warn(s->err, &c->u.set_cluster);
		return E_OK;
	case CA_ADMIN_SET_PROFILE:
		return check_profile(s, r->v, &c->u.set_profile, e);
	case CA_ADMIN_SET_ROOT:
		return rotation_other_root(r->v) != NULL
			   ? rotation_check_takeover(&gate, e)
			   : E_OK;
	default:
		return ends_rotation(r, c) ? rotation_check_end(&gate, e)
					   : E_OK;
	}
}

/* A check that waits for the nodes replaces the session's view. */
static enum code renew_view(
    struct session *s, struct request *r, enum code rc, struct err *e)
{
	const struct ca_view *v;
	enum code loaded = ca_replay_view(s->trust, &v, rc == E_OK ? e : NULL);

	if (loaded == E_OK)
		r->v = v;
	return rc != E_OK ? rc : loaded;
}

enum code recheck(
    struct session *s, struct request *r, unsigned wait_s, struct err *e)
{
	const struct ca_envelope *env = request_envelope(r);
	uint64_t read_at = r->v->trust_index;
	enum code rc = left_after(s, r->v, env, e);

	for (size_t i = 0; rc == E_OK && i < env->commands_n; i++)
		rc = renew_view(
		    s, r, check_command(s, r, &env->commands[i], wait_s, e), e);
	if (rc == E_OK && r->v->trust_index != read_at)
		return err_set(
		    e, E_STALE, "the trust configuration has just changed");
	return rc == E_OK
		   ? precheck(s, env->commands, env->commands_n, env->chain, e)
		   : rc;
}
