/* site.c -- What several steps read of a cluster. */
#include <stdlib.h>
#include <string.h>

#include "ca/apply/standing.h"
#include "cli/change/change.h"
#include "cli/domain/distrust.h"
#include "cli/install/install.h"
#include "cli/install/objects.h"
#include "cli/session/standing.h"
#include "cli/term/output.h"
#include "deny/deny_policy.h"

void sites_list(struct install *in)
{
	DOMAIN_EACH_NODE(in->f, n)
		if (n->in_chart)
			in->sites[in->sites_n++] = (struct site){
			    .n = n, .kubectl = {n->context, DOMAIN_NAMESPACE}};
}

static void site_free(struct site *s)
{
	kube_node_close(&s->node);
	if (s->has_mesh)
		mesh_free(&s->mesh);
}

void sites_free(struct install *in)
{
	INSTALL_EACH_SITE(in, s)
		site_free(s);
}

/* kubectl_get() would also take a missing kubectl for a missing object. */
enum code site_has(const struct kubectl *k, const char *kind, const char *name,
    bool *is, struct err *e)
{
	const char *const words[] = {kind, name, "--output=name", NULL};
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = kubectl_read(k, words, &text, e);

	*is = text.len > 0;
	return rc == E_OK
		   ? rc
		   : err_wrap(e, E_UNAVAILABLE, "context %s", k->context);
}

enum code site_has_prometheus(const struct site *s, bool *is, struct err *e)
{
	return site_has(&s->kubectl, "customresourcedefinition",
	    "servicemonitors.monitoring.coreos.com", is, e);
}

static enum code unreached(
    const struct install *in, const struct site *s, struct err *e)
{
	const struct err why = *e;

	return err_set(e, E_UNAVAILABLE,
	    "cannot read the cluster of node %s (%s). If its context has "
	    "another name, give --context %s=CONTEXT%s",
	    s->n->name, why.text, s->n->name,
	    in->founded
		? ". If it is down, quorate status says what still works"
		: "");
}

enum code site_open(struct install *in, struct site *s, struct err *e)
{
	const struct config *c = &s->node.config;
	enum code rc;

	kube_node_close(&s->node);
	s->node = (struct kube_node){0};
	rc = site_has(
	    &s->kubectl, "configmap", DOMAIN_RELEASE, &s->has_chart, e);
	if (rc != E_OK)
		return unreached(in, s, e);
	if (!s->has_chart ||
	    (rc = kube_node_open_in(&s->node, in->a, s->n->context, e)) != E_OK)
		return rc;
	if (strcmp(c->trust_domain, in->f->trust_domain) == 0 &&
	    strcmp(c->cluster, s->n->name) == 0)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "context %s has the node %s of %s, not the node %s of %s; name "
	    "the right context with --context %s=CONTEXT",
	    s->n->context, c->cluster, c->trust_domain, s->n->name,
	    in->f->trust_domain, s->n->name);
}

static void leave_out(struct install *in, struct site *s)
{
	struct domain_file *f = in->f;

	f->nodes[s->n - f->nodes].unread = true;
	f->backup.unread |=
	    f->backup.node != NULL && strcmp(f->backup.node, s->n->name) == 0;
	site_free(s);
	in->sites_n--;
	memmove(s, s + 1, (size_t)(in->sites + in->sites_n - s) * sizeof(*s));
}

enum code sites_open(struct install *in, struct err *e)
{
	for (size_t i = 0; i < in->sites_n;) {
		struct err why = {0};
		enum code rc = site_open(in, &in->sites[i], &why);

		if (rc == E_OK) {
			i++;
			continue;
		}
		if (rc != E_UNAVAILABLE || in->s == NULL)
			return err_copy(e, rc, &why);
		install_say(in, STEP_BLOCKED, "%s", why.text);
		leave_out(in, &in->sites[i]);
	}
	return E_OK;
}

void sites_leave_out_unsealed(struct install *in)
{
	for (size_t i = in->sites_n; i-- > 0;)
		if (in->sites[i].unsealed && in->s != NULL)
			leave_out(in, &in->sites[i]);
		else
			in->halted |= in->sites[i].unsealed;
}

enum code site_may_get_secret(struct install *in, const struct domain_node *n,
    const char *what, bool *may, struct err *e)
{
	enum distrust is = DISTRUST_NONE;
	enum code rc =
	    in->s != NULL ? distrust_find(in->s, n->name, &is, e) : E_OK;
	bool is_unknown = in->s == NULL && in->founded;
	bool can_return = is == DISTRUST_BLOCKED || is == DISTRUST_STOLEN;

	*may = rc == E_OK && !is_unknown &&
	       (is == DISTRUST_NONE ||
		   (can_return && !in->keeps_block &&
		       install_readmits(in, span_str(n->name))));
	if (rc != E_OK || *may)
		return rc;
	install_say(in, STEP_ASK, "%s does not get %s, because %s%s", n->name,
	    what,
	    is_unknown ? "the log cannot say whether that cluster is blocked"
		       : distrust_reason(is),
	    can_return ? ". Once it is yours again, bring it back" : "");
	if (can_return && in->readmit == NULL)
		readmit_offer(in, n->name);
	else
		install_next(in, "quorate status");
	return E_OK;
}

enum code site_asks_to_join(
    struct install *in, struct site *s, bool *asks, struct err *e)
{
	CLEANUP(join_request_free) struct join_request r = {0};
	const struct ca_view *v = NULL;
	enum code rc = kube_node_asked(&s->node, &r, e);

	*asks = rc == E_OK;
	if (*asks && in->s != NULL)
		rc = session_seen(in->s, &v, e);
	for (size_t i = 0; rc == E_OK && v != NULL && i < v->nodes_n; i++)
		*asks &= memcmp(v->nodes[i].mesh_key, r.node.mesh_key,
			     CA_MESH_KEY_LEN) != 0;
	return rc == E_NOTFOUND ? E_OK : rc;
}

static bool is_of_newest_revision(struct pod_state pod, struct stateful_set set)
{
	return !pod.deleting && pod.revision != NULL && set.revision != NULL &&
	       strcmp(pod.revision, set.revision) == 0;
}

enum code site_is_settled(const struct site *s, bool *is, struct err *e)
{
	json_auto_t *set = NULL, *pod = NULL;
	enum code rc = E_OK;

	*is = false;
	if (s->has_chart &&
	    (rc = kubectl_get(&s->kubectl, "statefulset", DOMAIN_RELEASE, &set,
		 e)) == E_OK &&
	    (rc = kubectl_get(
		 &s->kubectl, "pod", DOMAIN_RELEASE "-0", &pod, e)) == E_OK &&
	    is_of_newest_revision(pod_state_read(pod), stateful_set_read(set)))
		rc = kube_node_ready(&s->node, is, e);
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code site_read_mesh(struct site *s, struct err *e)
{
	enum code rc;

	if (s->has_mesh)
		return E_OK;
	s->has_mesh = true;
	rc = mesh_read(&s->mesh, s->n->context, ISTIO_NS, e);
	if (rc == E_OK && !s->mesh.has_pods)
		rc = err_set(e, E_UNAVAILABLE, "%s",
		    s->mesh.unseen.n > 0 ? s->mesh.unseen.v[0]
					 : "cannot read the pods");
	return rc == E_OK ? rc
			  : err_wrap(e, rc, "looking for a mesh in context %s",
				s->n->context);
}

bool site_writes_deny_rules(const struct site *s, const struct domain_node *of)
{
	const struct config_list *rows =
	    &s->node.config.kubernetes_deny_policies;

	for (size_t i = 0; i < rows->n; i++) {
		struct deny_place at;

		deny_place_read(&at, rows->v[i]);
		if (strcmp(at.cluster, of->name) == 0)
			return true;
	}
	return false;
}

bool site_serves_standby(const struct site *s)
{
	return s->n->istiod == ISTIOD_STANDBY && s->has_chart &&
	       s->node.config.kubernetes_istiod;
}

bool site_has_old_ca(const struct site *s)
{
	if (!s->has_mesh)
		return false;
	KUBE_EACH(one, s->mesh.istiods)
		if (one->ca || strcmp(one->ca_address, OBJECTS_CA_ADDRESS) != 0)
			return true;
	KUBE_EACH(one, s->mesh.workloads)
		if (strcmp(one->ca_address, OBJECTS_CA_ADDRESS) != 0 &&
		    one->pod_signer[0] == '\0')
			return true;
	return false;
}
