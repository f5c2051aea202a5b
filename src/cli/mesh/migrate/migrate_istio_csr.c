/* What a migration from istio-csr adds to steps 4 and 6.  Unlike istiod, it
 * creates no CRL ConfigMaps, and it reverts the roots for as long as it runs.
 */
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

static void read_deployments(const struct plan *p, struct site *s)
{
	static const char *const words[] = {"deployments.apps",
	    "--all-namespaces", (DEPLOYMENTS),
	    "--allow-missing-template-keys=true", NULL};
	char *text = mesh_get_text(&s->mesh, "whether istio-csr runs", words);
	char *rest = text, *line;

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

static void read_crl_maps(struct site *s)
{
	static const char *const words[] = {"configmaps", "--all-namespaces",
	    ("--field-selector=metadata.name=" PLAN_CRL_MAP),
	    "--output=jsonpath={.items[*].metadata.namespace}", NULL};
	char *text = mesh_get_text(&s->mesh, "the CRL ConfigMaps", words);
	char *rest = text, *ns;
	json_t *have = json_array(), *one;
	size_t i;

	while ((ns = strsep(&rest, " ")) != NULL)
		texts_add(have, ns);
	json_array_foreach(s->namespaces, i, one)
	{
		if (!texts_have(have, json_string_value(one)))
			json_array_append(s->without_crls, one);
	}
	json_decref(have);
	free(text);
}

void istio_csr_read(const struct plan *p, struct site *s)
{
	read_deployments(p, s);
	if (json_array_size(s->istio_csrs) > 0)
		read_crl_maps(s);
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

/* A sidecar watches the CRL file only if it exists at the start.  The node
 * leaves another writer's ConfigMap empty until step 7, as it does istiod's. */
void istio_csr_crls_command(struct buf *b, const struct plan *p)
{
	const json_t *ns;
	size_t i;

	EACH_SITE(p, s)
	{
		json_array_foreach(s->without_crls, i, ns)
		{
			plan_kubectl(b, s, json_string_value(ns));
			mesh_command(b, "create configmap " PLAN_CRL_MAP
					" --from-literal=ca-crl.pem=");
		}
	}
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
