/* Finds and stops istio-csr, which reverts the roots for as long as it runs. */
#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_parts.h"
#include "cli/mesh/migrate/migrate_plan.h"

/* Its name, image and labels can all be changed, so it is known by an option.
 * Another option names the namespace of its mesh, except in old versions. */
#define MESH_OPTION "--istiod-cert-namespace="
/* clang-format off */
#define DEPLOYMENTS                                                            \
	"--output=go-template={{range .items}}{{$is := false}}{{$of := \"\"}}" \
	"{{range .spec.template.spec.containers}}{{range .args}}"              \
	"{{if eq (printf \"%.31s\" .) \"--serving-certificate-dns-names\"}}"   \
	"{{$is = true}}{{end}}"                                                \
	"{{if eq (printf \"%.24s\" .) \"" MESH_OPTION "\"}}"                   \
	"{{$of = slice . 24}}{{end}}{{end}}{{end}}"                            \
	"{{if and $is (or .spec.replicas .status.replicas)}}"                  \
	"{{.metadata.namespace}}" TAB "{{.metadata.name}}" TAB                 \
	"{{$comma := \"\"}}{{range $k, $v := .spec.selector.matchLabels}}"     \
	"{{$comma}}{{$k}}={{$v}}{{$comma = \",\"}}{{end}}" TAB                 \
	"{{js $of}}{{\"\\n\"}}{{end}}{{end}}"
/* clang-format on */

void istio_csr_read(const struct plan *p, struct site *s)
{
	static const char *const words[] = {"deployments.apps",
	    "--all-namespaces", (DEPLOYMENTS),
	    "--allow-missing-template-keys=true", NULL};
	char *text = mesh_get_text(&s->mesh, "whether istio-csr runs", words);
	char *rest = text, *line;

	s->has_deployments = text != NULL;
	while ((line = strsep(&rest, "\n")) != NULL) {
		const char *ns = strsep(&line, "\t");
		const char *name = strsep(&line, "\t");
		const char *selector = strsep(&line, "\t");

		if (line != NULL &&
		    (line[0] == '\0' || strcmp(line, p->istio_ns) == 0))
			json_array_append_new(s->istio_csrs,
			    json_pack("{s:s, s:s, s:s}", "namespace", ns,
				"name", name, "selector", selector));
	}
	free(text);
}

bool istio_csr_runs(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		if (json_array_size(s->istio_csrs) > 0)
			return true;
	}
	return false;
}

bool istio_csr_may_run(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		if (!s->has_deployments)
			return true;
	}
	return istio_csr_runs(p);
}

/* A node that the profile covers fills an existing istiod-tls from step 3 on,
 * and then takes over the roots and CRLs. */
static bool takes_over_early(const struct plan *p, const struct site *s)
{
	const json_t *profile = plan_profile(p);
	const json_t *clusters = json_object_get(profile, "clusters");
	bool primary = s == p->sites;

	if (profile == NULL ||
	    json_array_size(json_object_get(profile, "doors")) > 0 ||
	    step_restarts.is_done(p))
		return false;
	if (!primary && !(s->has_chart && s->node.config.kubernetes_istiod))
		return false;
	if (json_array_size(s->istio_csrs) == 0 &&
	    !(primary && p->certificate[0] != '\0'))
		return false;
	/* A cluster that is named and served has been through step 6. */
	return json_array_size(clusters) == 0 ||
	       (texts_have(clusters, s->name) && !p->serves_ours);
}

bool istio_csr_review(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		if (!s->has_deployments) {
			plan_note(p,
			    "the steps depend on whether istio-csr runs in "
			    "context %s. Run the plan with the permission to "
			    "list Deployments in all namespaces",
			    s->context);
			return false;
		}
		if (takes_over_early(p, s)) {
			plan_note(p,
			    "the profile istiod covers cluster %s, so its node "
			    "would take over istiod-tls, the roots and the "
			    "CRLs while workloads still use the old CA. Limit "
			    "it to the clusters whose istiod already uses "
			    "quorate (quorate profile set istiod --cluster "
			    "NAME,...), or remove it if there are none",
			    s->name);
			return false;
		}
	}
	return true;
}

void istio_csr_stop_command(struct buf *b, const struct plan *p)
{
	const json_t *one;
	size_t i;

	EACH_SITE(p, s)
	{
		json_array_foreach(s->istio_csrs, i, one)
		{
			plan_kubectl(b, s, output_string(one, "namespace"));
			mesh_command(b, "scale --replicas=0 deployment/%q",
			    output_string(one, "name"));
			plan_kubectl(b, s, output_string(one, "namespace"));
			mesh_command(b,
			    "wait --timeout=3m --for=delete pod --selector %q",
			    output_string(one, "selector"));
		}
	}
}
