/* Reads the clusters of a mesh and the trust domain for a migration, and
 * refuses a mesh for which no plan can be safe. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "cli/change/everywhere.h"
#include "cli/mesh/migrate/migrate_plan.h"
#include "cli/session/view.h"

/* ---- One cluster ---- */

/* Namespaces that are in the mesh by a label may have no proxy to show for it:
 * ambient pods have none, and a CronJob's pods come and go. */
static void read_namespaces(struct site *s)
{
	struct kube_texts labeled = mesh_list_labeled(&s->mesh);

	KUBE_EACH(one, s->mesh.workloads)
		texts_add(s->namespaces, one->ns);
	KUBE_EACH(one, s->mesh.ztunnels)
		texts_add(s->namespaces, one->ns);
	KUBE_EACH(name, labeled)
		texts_add(s->namespaces, *name);
}

/* The first is the name by which other clusters know it. */
static void read_ids(struct site *s)
{
	KUBE_EACH(one, s->mesh.istiods)
		texts_add(s->ids, one->cluster);
	if (s->mesh.is_remote)
		texts_add(s->ids, s->mesh.remote.cluster);
	KUBE_EACH(one, s->mesh.workloads)
		texts_add(s->ids, one->cluster);
	KUBE_EACH(one, s->mesh.ztunnels)
		texts_add(s->ids, one->cluster);
}

static const char *id_of(const struct site *s)
{
	const char *id = json_string_value(json_array_get(s->ids, 0));

	return id != NULL ? id : "";
}

/* A DNS label of what Istio calls the cluster, or else kubectl. */
static void make_name(struct site *s)
{
	const char *from = id_of(s);
	size_t n = 0;

	if (s->has_chart)
		from = s->node.config.cluster;
	else if (from[0] == '\0' || strcmp(from, "Kubernetes") == 0)
		from = s->context;
	for (; *from != '\0' && n < sizeof(s->name) - 1; from++)
		if (isalnum((unsigned char)*from))
			s->name[n++] = (char)tolower((unsigned char)*from);
		else if (n > 0 && (s->has_chart || s->name[n - 1] != '-'))
			s->name[n++] = '-';
	while (n > 0 && s->name[n - 1] == '-')
		n--;
	s->name[n] = '\0';
}

static void site_free(struct site *s)
{
	mesh_free(&s->mesh);
	kube_node_close(&s->node);
	json_decref(s->ids);
	json_decref(s->namespaces);
	json_decref(s->without_crls);
	memset(s, 0, sizeof(*s));
}

static enum code add_site(struct plan *p, const struct cli_args *a,
    struct span context, struct err *e)
{
	struct site *s = &p->sites[p->sites_n++];
	struct err why = {0};
	enum code rc;

	if (!span_copy(s->context, sizeof(s->context), context))
		return cli_usage(e, "a context's name is limited to %zu bytes",
		    sizeof(s->context) - 1);
	s->ids = json_array();
	s->namespaces = json_array();
	s->without_crls = json_array();
	if (s->ids == NULL || s->namespaces == NULL || s->without_crls == NULL)
		return err_nomem(e);
	rc = mesh_read(&s->mesh, s->context, p->istio_ns, e);
	if (rc != E_OK)
		return rc;
	mesh_read_controllers(&s->mesh);
	read_namespaces(s);
	read_ids(s);
	rc = kube_node_open_in(&s->node, a, s->context, &why);
	s->has_chart = rc == E_OK;
	if (s->has_chart)
		rc = kube_node_ready(&s->node, &s->is_ready, &why);
	if (rc != E_OK && rc != E_NOTFOUND)
		mesh_unseen(&s->mesh, "quorate's chart", &why);
	make_name(s);
	return E_OK;
}

/* ---- The cluster with istiod ---- */

/* An error that ends with a command, which this frees. */
static enum code refuse(
    struct err *e, enum code code, const char *text, struct buf *command)
{
	enum code rc =
	    err_set(e, code, "%s%.*s", text, SPAN_ARG(buf_span(command)));

	buf_free(command);
	return rc;
}

static enum code refuse_remote(const struct site *s, struct err *e)
{
	const char *primaries = s->mesh.remote.primaries;
	struct buf command = {0};
	char text[200];

	snprintf(text, sizeof(text),
	    "this is a remote cluster, served by the istiod of another cluster "
	    "(%.60s), and migrates together with it. Run: ",
	    primaries[0] != '\0' && primaries[0] != '*' ? primaries
							: "its primary");
	mesh_command(&command,
	    "quorate migrate plan --kube-context PRIMARY --remote-context %q",
	    s->context);
	return refuse(e, E_CONFLICT, text, &command);
}

/* Its roots may go only if nothing is left that could read them. */
static enum code refuse_no_istiod(const struct site *s, struct err *e)
{
	const struct mesh *m = &s->mesh;
	struct buf command = {0};
	char text[250];

	if (m->workloads.n + m->ztunnels.n > 0)
		return err_set(e, E_NOTFOUND,
		    "no istiod runs in namespace %s of context %s, but Istio's "
		    "proxies run there. Name istiod's namespace with "
		    "--istio-namespace",
		    m->kubectl.ns, s->context);
	if (m->unseen.n > 0)
		return err_set(e, E_NOTFOUND,
		    "no istiod runs in namespace %s of context %s, and whether "
		    "it has a mesh is unknown: %s",
		    m->kubectl.ns, s->context, m->unseen.v[0]);
	snprintf(text, sizeof(text),
	    "no istiod runs in namespace %.63s, and no proxy in the cluster: "
	    "nothing to migrate (docs/tutorials/istio.md installs a mesh). To "
	    "delete the roots of an earlier mesh: ",
	    m->kubectl.ns);
	mesh_command(&command,
	    "kubectl --context %q delete configmap --all-namespaces "
	    "--field-selector=metadata.name=" ROOT_MAP,
	    s->context);
	return refuse(e, E_NOTFOUND, text, &command);
}

static bool is_external(const struct plan *p)
{
	EACH_ISTIOD(p, one) {
		if (one->external)
			return true;
	}
	return false;
}

/* With this Secret, istiod takes its settings from another cluster. */
static bool has_config_cluster(struct site *s)
{
	return mesh_has_secret(&s->mesh, "istio-kubeconfig").yes;
}

static enum code check_primary(struct plan *p, struct err *e)
{
	struct site *s = &p->sites[0];

	if (s->mesh.is_remote)
		return refuse_remote(s, e);
	if (s->mesh.istiods.n == 0)
		return refuse_no_istiod(s, e);
	if (is_external(p) && has_config_cluster(s))
		return err_set(e, E_CONFLICT,
		    "the istiod of context %s is an external control plane "
		    "(Secret istio-kubeconfig), for which there is no plan: "
		    "see "
		    "docs/how-to/migrate-from-istiod.md",
		    s->context);
	return E_OK;
}

/* ---- Its remotes ---- */

/* named: Istio's names of the clusters that have a context.  Another primary
 * has its own injector, and so its own plan. */
static enum code check_remote(struct plan *p, json_t *named, struct err *e)
{
	struct site *s = &p->sites[p->sites_n - 1];
	const struct mesh *primary = &p->sites[0].mesh;
	bool has_istiod = s->mesh.istiods.n > 0;

	if (s->mesh.pool.failed)
		return err_nomem(e);
	if (!s->mesh.is_remote && s->mesh.unreliable)
		return err_set(e, E_UNAVAILABLE, "context %s: %s", s->context,
		    s->mesh.unseen.v[0]);
	if (!s->mesh.is_remote && !has_istiod)
		return err_set(e, E_INVAL,
		    "context %s is not a remote cluster: it has no Service in "
		    "namespace %s and no webhook that lead to an istiod",
		    s->context, p->istio_ns);
	if (s->mesh.is_remote && has_istiod)
		return err_set(e, E_CONFLICT,
		    "the remote cluster of context %s runs its own injector "
		    "(istiodRemote.enabledLocalInjectorIstiod), for which "
		    "there "
		    "is no plan: see docs/how-to/migrate-from-istiod.md",
		    s->context);
	if (primary->has_remote_secrets &&
	    !kube_texts_have(primary->remote_secrets, id_of(s)))
		return err_set(e, E_INVAL,
		    "Istio calls the cluster of context %s \"%s\", and context "
		    "%s has no remote secret of that name. Leave it out of "
		    "--remote-context",
		    s->context, id_of(s), p->sites[0].context);
	if (texts_have(named, id_of(s)))
		return cli_usage(
		    e, "--remote-context names the cluster %s twice", id_of(s));
	texts_add(named, id_of(s));
	if (has_istiod) {
		plan_note(p,
		    "context %s runs its own istiod, so it has its own plan",
		    s->context);
		site_free(s);
		p->sites_n--;
	}
	return E_OK;
}

static enum code check_all_named(
    const struct plan *p, const json_t *named, struct err *e)
{
	const struct mesh *m = &p->sites[0].mesh;

	if (is_external(p) && !m->has_remote_secrets &&
	    json_array_size(named) == 0)
		return err_set(e, E_CONFLICT,
		    "this istiod may serve remote clusters, and its remote "
		    "secrets cannot be listed. Get that permission in "
		    "namespace "
		    "%s, or name every remote with --remote-context",
		    p->istio_ns);
	KUBE_EACH(one, m->remote_secrets) {
		const char *name = *one;

		if (texts_have(named, name))
			continue;
		if (is_external(p))
			return err_set(e, E_CONFLICT,
			    "this istiod may serve the remote cluster %s, "
			    "whose "
			    "pods must migrate with it. Add --remote-context "
			    "with that cluster's kubectl context. If the "
			    "cluster is gone, delete its remote secret",
			    name);
		plan_note(p,
		    "istiod has a remote secret for cluster %s, which is taken "
		    "to run its own istiod because EXTERNAL_ISTIOD is off. If "
		    "it "
		    "is a remote, add --remote-context before step 4",
		    name);
	}
	return E_OK;
}

static enum code read_remotes(struct plan *p, const struct cli_args *a,
    const struct span *contexts, size_t n, struct err *e)
{
	json_auto_t *named = json_array();
	enum code rc = named != NULL ? E_OK : err_nomem(e);

	for (size_t i = 0; i < n && rc == E_OK; i++) {
		rc = add_site(p, a, contexts[i], e);
		if (rc == E_OK)
			rc = check_remote(p, named, e);
	}
	return rc == E_OK ? check_all_named(p, named, e) : rc;
}

/* ---- The trust domain ---- */

static bool is_in_plan(const struct plan *p, const char *name)
{
	EACH_SITE(p, s)
	{
		if (strcmp(s->name, name) == 0 || strcmp(id_of(s), name) == 0)
			return true;
	}
	return false;
}

static bool is_registered(const struct plan *p, const char *name)
{
	for (size_t i = 0; i < p->view->clusters_n; i++) {
		const struct ca_cluster *c = &p->view->clusters[i];
		bool is = span_eq_str(c->name, name);

		for (size_t k = 0; k < c->aliases_n; k++)
			is |= span_eq_str(c->aliases[k], name);
		if (is && !c->removed)
			return true;
	}
	return false;
}

/* A node reports "CLUSTER/" and a star while its mesh has other roots. */
static void ask_node(struct plan *p, struct client *c, size_t server)
{
	json_auto_t *view = NULL;
	json_t *one;
	size_t i;

	if (client_get_json_at(c, server, VIEW_PATH, &view, NULL) != E_OK)
		plan_note(p,
		    "the node at %s does not answer, so whether its cluster "
		    "still needs the old CA is unknown. Check before step 7",
		    client_server_name(c, server));
	json_array_foreach(node_view_of(view).rootless, i, one)
	{
		const char *text = json_string_value(one);
		const char *star = text != NULL ? strstr(text, "/*") : NULL;
		char name[64];

		if (star == NULL)
			continue;
		snprintf(name, sizeof(name), "%.*s", (int)(star - text), text);
		if (!is_in_plan(p, name))
			texts_add(p->dependents, name);
	}
}

static void read_dependents(struct plan *p, struct session *s)
{
	struct client *c = NULL;

	KUBE_EACH(one, p->sites[0].mesh.remote_secrets) {
		if (!is_in_plan(p, *one) && !is_registered(p, *one))
			texts_add(p->dependents, *one);
	}
	if (everywhere_client(s, p->view, &c, NULL) != E_OK) {
		plan_note(p, "the nodes cannot be asked whether their clusters "
			     "still need the old CA. Check before step 7");
		return;
	}
	for (size_t i = 0; i < client_servers(c); i++)
		ask_node(p, c, i);
	client_close(c);
}

/* An operator without an operator directory starts a trust domain, unless a
 * node already runs in one. */
static void read_view(struct plan *p, struct cli_args *a)
{
	const struct ca_view *v;
	struct err e = {0};
	struct session *session;
	enum code rc = session_open(&session, a, SESSION_OPERATOR, &e);

	p->has_domain = rc != E_NOTFOUND;
	EACH_SITE(p, s)
	{
		p->has_domain = p->has_domain || s->is_ready;
	}
	if (rc == E_OK && (rc = session_trust(session, &v, &e)) == E_OK)
		p->view = v;
	if (rc != E_OK && p->has_domain)
		plan_note(p,
		    "cannot read the trust domain, so steps 2, 3, 6 and 7 may "
		    "already be done: %s",
		    e.text);
	if (plan_others(p) != NULL)
		read_dependents(p, session);
}

static enum code check_domain(
    const struct mesh_istiod *istiod, const char *ours, struct err *e)
{
	const char *theirs = plan_trust_domain(istiod);

	if (ours[0] == '\0' || istiod->config.state == MESH_CONFIG_UNSEEN ||
	    strcmp(theirs, ours) == 0)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the mesh uses trust domain %s but quorate uses %s, so every "
	    "workload identity would change. Install quorate with "
	    "trustDomain=%s",
	    theirs, ours, theirs);
}

static enum code check_domains(const struct plan *p, struct err *e)
{
	char domain[CA_URI_MAX + 1] = "";
	enum code rc = E_OK;

	if (p->view != NULL)
		(void)span_copy(domain, sizeof(domain), p->view->trust_domain);
	EACH_ISTIOD(p, one) {
		EACH_SITE(p, s)
		{
			if (rc == E_OK && s->has_chart)
				rc = check_domain(
				    one, s->node.config.trust_domain, e);
		}
		if (rc == E_OK)
			rc = check_domain(one, domain, e);
	}
	return rc;
}

/* ---- All of it ---- */

static void take_unseen(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		KUBE_EACH(one, s->mesh.unseen) {
			if (s == p->sites)
				plan_note(p, "%s", *one);
			else
				plan_note(
				    p, "context %s: %s", s->context, *one);
		}
	}
}

enum code plan_read(struct plan *p, struct cli_args *a, struct err *e)
{
	const char *ns = cli_value(a, "--istio-namespace"), *context;
	struct span remotes[PLAN_REMOTES_MAX];
	size_t n = 0;
	enum code rc = cli_need(a, "--kube-context", &context, e);

	*p = (struct plan){.istio_ns = ns != NULL ? ns : ISTIO_NS,
	    .sites = calloc(1 + PLAN_REMOTES_MAX, sizeof(*p->sites)),
	    .dependents = json_array(),
	    .notes = json_array()};
	if (p->sites == NULL || p->dependents == NULL || p->notes == NULL)
		return err_nomem(e);
	if (rc == E_OK)
		rc = cli_list(
		    a, "--remote-context", remotes, PLAN_REMOTES_MAX, &n, e);
	if (rc == E_OK)
		rc = add_site(p, a, span_str(context), e);
	if (rc == E_OK)
		rc = check_primary(p, e);
	if (rc == E_OK)
		rc = read_remotes(p, a, remotes, n, e);
	if (rc != E_OK)
		return rc;
	snprintf(p->ca, sizeof(p->ca), "%s.%s.svc:8443",
	    p->sites[0].node.release, p->sites[0].node.kubectl.ns);
	read_view(p, a);
	plan_read_trust(p);
	take_unseen(p);
	EACH_SITE(p, s)
	{
		if (s->mesh.pool.failed)
			return err_nomem(e);
	}
	return check_domains(p, e);
}

void plan_free(struct plan *p)
{
	for (size_t i = 0; i < p->sites_n; i++)
		site_free(&p->sites[i]);
	free(p->sites);
	buf_free(&p->roots);
	buf_free(&p->signer);
	json_decref(p->dependents);
	json_decref(p->notes);
}
