/* Reads the CA, and those objects of a cluster that the rules need. */
#include "cli/certs/stranded.h"
#include "cli/certs/unrenewed.h"
#include "cli/session/others.h"
#include "cli/mesh/doctor/facts.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/mesh/doctor/pem_compare.h"
#include "cli/kube/mesh_commands.h"
#include "cli/session/session.h"
#include "cli/term/output.h"
#include "cli/answers/status_merge.h"

/* ---- quorate ---- */

static void read_chart(struct facts *f, const struct cli_args *a)
{
	struct err e = {0};
	enum code rc =
	    kube_node_open_in(&f->node, a, f->mesh.kubectl.context, &e);

	f->has_chart = rc == E_OK;
	if (f->has_chart &&
	    (rc = kube_node_ready(&f->node, &f->node_ready, &e)) != E_OK)
		f->node_ready = true; /* it is reported as unread instead */
	if (rc != E_OK && rc != E_NOTFOUND)
		mesh_unseen(&f->mesh, "quorate's chart", &e);
	f->access = kubectl_check_access(&f->node.kubectl, &e);
	if (f->access == ACCESS_UNKNOWN)
		mesh_unseen(&f->mesh, "whether the cluster enforces RBAC", &e);
}

static enum code fetch(
    struct session *s, const char *path, struct buf *out, struct err *e)
{
	struct client_request r = {.method = "GET", .path = path};
	struct client_answer answer;
	enum code rc = client_call(s->client, &r, &answer, e);

	if (rc == E_OK && !buf_add_span(out, buf_span(&answer.body)))
		rc = err_nomem(e);
	client_answer_free(&answer);
	return rc;
}

/* The log cannot be searched without a quorum. */
static void read_refused(struct facts *f, struct session *s)
{
	struct err e = {0};
	json_t *stranded = NULL, *blocks = NULL;

	if (others_merge(s, &f->status, &e) == E_OK)
		f->held_rules = json_incref(status_held_rules(f->status->json));
	if (!f->status->quorum.yes)
		return;
	if (stranded_find_with_revoked(s, f->status, &stranded, &e) != E_OK)
		mesh_unseen(
		    &f->mesh, "the certificates of revoked issuers", &e);
	if (json_array_size(stranded) > 0 &&
	    session_get(s, "/v1/blocks", &blocks, &e) != E_OK)
		mesh_unseen(&f->mesh, "the blocks", &e);
	f->stranded = json_incref(stranded);
	f->blocks = json_incref(blocks);
	f->unrenewed = json_array();
	/* `quorate status` says why this fails. */
	(void)!unrenewed_add(s, f->status, f->unrenewed, &(bool){false}, &e);
}

static void read_ca(struct facts *f, struct cli_args *a)
{
	const struct ca_view *v = NULL;
	struct err e = {0};
	struct session *s = a->session;
	bool borrowed = s != NULL;
	enum code rc =
	    s != NULL ? E_OK : session_open(&s, a, SESSION_OPERATOR, &e);

	if (rc == E_OK)
		rc = fetch(s, "/v1/bundle?format=pem", &f->roots, &e);
	if (rc == E_OK)
		rc = fetch(s, "/v1/crl?format=pem", &f->crls, &e);
	if (rc == E_OK)
		rc = (borrowed ? session_seen : session_known)(s, &v, &e);
	if (rc == E_OK && f->has_chart &&
	    !span_eq_str(v->trust_domain, f->node.config.trust_domain))
		rc = err_set(&e, E_CONFLICT,
		    "your identity is for trust domain %.*s, but this "
		    "cluster's node is in %s; choose another with --identity",
		    SPAN_ARG(v->trust_domain), f->node.config.trust_domain);
	if (rc == E_OK)
		rc = pem_drop_unused_crls(&f->crls, v, &e);
	if (rc == E_OK)
		rc = session_status(s, &f->status, &e);
	if (rc == E_OK)
		f->domains =
		    json_incref(json_object_get(f->status->json, "federation"));
	if (rc == E_OK)
		read_refused(f, s);
	if (rc == E_OK)
		f->view = v;
	else
		mesh_unseen(&f->mesh, "the CA's roots, CRLs and settings", &e);
}

/* ---- The cluster ---- */

static void read_namespaces(struct facts *f)
{
	const struct config_list *selectors =
	    &f->node.config.kubernetes_namespace_selectors;
	struct mesh *m = &f->mesh;

	f->namespaces = mesh_list_namespaces(m);
	if (f->has_chart && selectors->n > 0)
		f->selected = mesh_list_selected(m, selectors);
	f->root_maps = mesh_read_root_maps(m);
	f->crl_maps = mesh_read_crl_maps(m);
	if (mesh_mounts_roots(m, BUNDLE_SOURCE))
		f->root_bundle = mesh_read_root_bundle(m);
}

static void read_istio(struct facts *f)
{
	struct mesh *m = &f->mesh;

	f->class_defaults = mesh_list_class_defaults(m);
	f->envoy_filters = mesh_list_envoy_filters(m);
	if (m->istiods.n > 0) {
		f->peer_authentications = mesh_list_peer_authentications(m);
		f->destination_rules = mesh_list_destination_rules(m);
		f->serving = mesh_read_serving(m);
	} else if (m->is_remote) {
		f->remote_configs = mesh_list_configs(m);
	}
}

bool facts_may_federate(const struct facts *f, const char *ns)
{
	if (ns == NULL ? f->federating.n > 0
		       : namespace_names_have(f->federating, ns))
		return true;
	if (f->mesh.remote_secrets.n == 0)
		return false;
	KUBE_EACH(filter, f->envoy_filters) {
		const char *scope = filter->meta.ns;

		if ((ns == NULL || strcmp(scope, ns) == 0 ||
			strcmp(scope, f->mesh.kubectl.ns) == 0) &&
		    filter->federates)
			return true;
	}
	return false;
}

static void read_federating(struct facts *f)
{
	f->federating = mesh_list_federating(&f->mesh, &f->envoy_filters);
	if (!facts_may_federate(f, NULL))
		return;
	f->policies = mesh_list_policies(&f->mesh);
	f->service_entries = mesh_list_service_entries(&f->mesh);
}

enum code facts_read(
    struct facts *f, struct cli_args *a, const char *context, struct err *e)
{
	const char *ns = cli_value(a, "--istio-namespace");
	enum code rc =
	    mesh_read(&f->mesh, context, ns != NULL ? ns : ISTIO_NS, e);

	if (rc != E_OK)
		return rc;
	if (f->mesh.has_pods)
		mesh_read_controllers(&f->mesh);
	read_chart(f, a);
	/* The CA comes first, so that the ConfigMaps have time to follow it. */
	read_ca(f, a);
	read_istio(f);
	read_namespaces(f);
	read_federating(f);
	f->now_s = clock_unix_ms() / 1000;
	return f->mesh.pool.failed ? err_nomem(e) : E_OK;
}

void facts_free(struct facts *f)
{
	mesh_free(&f->mesh);
	kube_node_close(&f->node);
	buf_free(&f->roots);
	buf_free(&f->crls);
	json_decref(f->stranded);
	json_decref(f->blocks);
	json_decref(f->held_rules);
	json_decref(f->unrenewed);
	json_decref(f->domains);
}
