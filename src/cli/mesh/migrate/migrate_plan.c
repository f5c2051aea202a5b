/* Questions and pieces of commands that several steps of a migration share. */
#include "cli/mesh/migrate/migrate_plan.h"

#include <stdarg.h>
#include <string.h>

#include "ca/model/istiod_names.h"
#include "cli/session/view.h"

/* ---- Lists of texts ---- */

bool texts_have(const json_t *texts, const char *text)
{
	const json_t *one;
	size_t i;

	json_array_foreach(texts, i, one)
	{
		if (json_is_string(one) &&
		    strcmp(json_string_value(one), text) == 0)
			return true;
	}
	return false;
}

void texts_add(json_t *texts, const char *text)
{
	if (text != NULL && text[0] != '\0' && !texts_have(texts, text))
		json_array_append_new(texts, json_string(text));
}

/* ---- Output ---- */

void plan_note(const struct plan *p, const char *format, ...)
{
	va_list ap;
	json_auto_t *text = NULL;

	va_start(ap, format);
	text = json_vsprintf(format, ap);
	va_end(ap);
	texts_add(p->notes, json_string_value(text));
}

void plan_then(struct buf *b)
{
	if (b->len > 0)
		buf_printf(b, " &&\n");
}

void plan_kubectl(struct buf *b, const struct site *s, const char *ns)
{
	plan_then(b);
	mesh_kubectl_command(b, &s->mesh, ns);
}

void plan_list_option(struct buf *b, const char *option, const json_t *texts)
{
	CLEANUP(buf_free) struct buf list = {0};
	const json_t *one;
	size_t i;

	json_array_foreach(texts, i, one)
	{
		if (json_is_string(one))
			buf_printf(&list, "%s%s", list.len > 0 ? "," : "",
			    json_string_value(one));
	}
	if (buf_add_u8(&list, 0) && !list.failed)
		mesh_command(b, " %s %q", option, (const char *)list.p);
	else
		b->failed = true;
}

static bool has_ztunnel_of_istioctl(const struct site *s)
{
	KUBE_EACH(one, s->mesh.ztunnels)
		if (!mesh_is_from_helm(&one->chart))
			return true;
	return false;
}

/* istioctl installs istiod and ztunnel together, and has no --reuse-values.  A
 * ztunnel chart that lacks peerCaCrl ignores it. */
void plan_istioctl(struct buf *b, const struct plan *p, const struct site *s,
    const struct mesh_chart *chart, const char *more)
{
	char ztunnel[sizeof(p->ca) + 60] = "", values[2 * sizeof(ztunnel)];
	CLEANUP(buf_free) struct buf command = {0};

	if (has_ztunnel_of_istioctl(s))
		snprintf(ztunnel, sizeof(ztunnel),
		    ",ztunnel.caAddress=%s,ztunnel.peerCaCrl.enabled=true",
		    p->ca);
	snprintf(values, sizeof(values), "global.caAddress=%s%s%s", p->ca,
	    ztunnel, more);
	mesh_istioctl_command(&command, &s->mesh, chart, values);
	if (command.failed) {
		b->failed = true;
	} else if (!span_eq(buf_span(b), buf_span(&command))) {
		plan_then(b);
		buf_add_span(b, buf_span(&command));
	}
	plan_note(p, MESH_ISTIOCTL_FORGETS);
}

/* ---- The mesh ---- */

const char *plan_trust_domain(const struct mesh_istiod *istiod)
{
	const char *name = istiod->trust_domain;

	return name[0] != '\0' ? name : "cluster.local";
}

bool plan_is_ours(const struct plan *p, const char *ca_address)
{
	return strcmp(ca_address, p->ca) == 0;
}

bool plan_istiod_signs(const struct plan *p)
{
	EACH_ISTIOD(p, one) {
		if (one->ca)
			return true;
	}
	return false;
}

bool plan_is_pod_of(
    const struct workload *workload, const struct ztunnel *ztunnel)
{
	const char *name = workload->name;

	return strcmp(workload->ns, ztunnel->ns) == 0 &&
	       strncmp(name, "DaemonSet/", 10) == 0 &&
	       strcmp(name + 10, ztunnel->name) == 0;
}

const struct ca_profile *plan_profile(const struct plan *p)
{
	return p->view != NULL
		   ? ca_view_profile(p->view, span_str(ISTIOD_PROFILE))
		   : NULL;
}

bool plan_has_node(const struct plan *p, const char *cluster)
{
	for (size_t i = 0; p->view != NULL && i < p->view->nodes_n; i++)
		if (!p->view->nodes[i].removed &&
		    span_eq_str(p->view->nodes[i].cluster, cluster))
			return true;
	return false;
}

const struct ca_bundle *plan_others(const struct plan *p)
{
	const struct ca_bundle *b =
	    p->view != NULL ? ca_view_bundle(p->view, p->view->trust_domain)
			    : NULL;

	return b != NULL && b->certs_n > 0 && b->of == CA_BUNDLE_OTHERS ? b
									: NULL;
}

bool plan_has_taken_over(const struct plan *p, const struct site *s)
{
	const char *written = s->uses_bundle
				  ? s->roots.bundle
				  : root_written_in(&s->roots, p->istio_ns);

	return written[0] != '\0';
}

bool plan_have_proxies_moved(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		if (!s->mesh.has_pods)
			return false;
		KUBE_EACH(one, s->mesh.workloads) {
			if (!plan_is_ours(p, one->ca_address))
				return false;
		}
	}
	return true;
}

bool plan_needs_old_ca(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		if (!plan_has_taken_over(p, s))
			return true;
	}
	return plan_istiod_signs(p) || !p->serves_ours ||
	       !plan_have_proxies_moved(p);
}
