#include "cli/kube/mesh_lists.h"

#include <stdlib.h>

#include "cli/kube/mesh_parts.h"
#include "cli/kube/shape.h"

#define EACH(fields)                                                           \
	("--output=jsonpath={range .items[*]}" fields "{\"\\n\"}{end}")

/* ---- Namespaces ---- */

/* Lines of a name and, optionally, a JSON object. */
static json_t *parse_names(struct span text)
{
	json_t *names = json_object();
	struct span line;
	char name[64];

	while (span_line(&text, &line)) {
		bool ok = span_copy(name, sizeof(name), shape_word(&line));
		json_t *value = line.len == 0 ? json_true()
					      : json_loadb((const char *)line.p,
						    line.len, 0, NULL);

		if (json_object_set_new(names, name, value) != 0 || !ok) {
			json_decref(names);
			return NULL;
		}
	}
	return names;
}

/* The label istio-injection overrides istio.io/rev. */
static const char *injected_by(const json_t *labels)
{
	if (AT(labels, "istio-injection") != NULL)
		return IS_AT("enabled", labels, "istio-injection") ? "default"
								   : NULL;
	return json_string_value(AT(labels, "istio.io/rev"));
}

struct mesh_namespaces mesh_namespaces_read(
    struct kube_pool *pool, json_t *labels, const json_t *ambient)
{
	struct mesh_namespaces all = {.read = labels != NULL};
	const char *name;
	json_t *own;

	json_object_foreach(labels, name, own)
	{
		struct mesh_namespace one = {
		    .name = name,
		    .labels = own,
		    .injected_by = injected_by(own),
		    .ambient =
			IS_AT("ambient", own, "istio.io/dataplane-mode") ||
			AT(ambient, name) != NULL,
		};

		KUBE_APPEND(pool, all, one);
	}
	return all;
}

struct mesh_namespaces mesh_list_namespaces(struct mesh *m)
{
	json_t *ambient = NULL;
	json_t *labels = mesh_get_as(m, "namespaces",
	    WORDS("namespaces", "--field-selector=status.phase=Active",
		EACH("{.metadata.name} {.metadata.labels}")),
	    parse_names);

	if (m->has_pods)
		ambient = mesh_get_as(m, "pods in ambient mode",
		    WORDS("pods", "--all-namespaces",
			"--selector=istio.io/dataplane-mode=ambient",
			EACH("{.metadata.namespace}")),
		    parse_names);
	return mesh_namespaces_read(&m->pool, labels, ambient);
}

struct kube_texts mesh_list_labeled(struct mesh *m)
{
	static const char *const words[] = {"namespaces",
	    ("--output=go-template={{range .items}}{{$m := .metadata}}"
	     "{{range $k, $v := $m.labels}}{{if or (eq $k \"istio.io/rev\") "
	     "(eq (print $k \"=\" $v) \"istio-injection=enabled\" "
	     "\"istio.io/dataplane-mode=ambient\")}}{{$m.name}} "
	     "{{end}}{{end}}{{end}}"),
	    NULL};
	char *text = mesh_get_text(m, "namespaces", words);
	char *rest = text, *name;
	struct kube_texts all = {0};

	while ((name = strsep(&rest, " \n")) != NULL)
		if (name[0] != '\0')
			KUBE_APPEND(&m->pool, all,
			    kube_pool_printf(&m->pool, "%s", name));
	free(text);
	return all;
}

bool namespace_names_have(struct namespace_names names, const char *ns)
{
	return kube_texts_have((struct kube_texts){names.v, names.n}, ns);
}

/* more: as parse_names() gives them; NULL: they are unseen. */
static void add_names(struct mesh *m, struct namespace_names *all, json_t *more)
{
	const char *name;
	json_t *value;

	if (more == NULL)
		*all = (struct namespace_names){0};
	json_object_foreach(more, name, value)
	{
		if (all->read && !namespace_names_have(*all, name))
			KUBE_APPEND(&m->pool, *all, name);
	}
}

struct namespace_names mesh_list_selected(
    struct mesh *m, const struct config_list *selectors)
{
	struct namespace_names all = {.read = true};

	for (size_t i = 0; i < selectors->n && all.read; i++)
		add_names(m, &all,
		    mesh_get_as(m, "the selected namespaces",
			WORDS("namespaces", "--selector", selectors->v[i],
			    EACH("{.metadata.name}")),
			parse_names));
	return all;
}

/* Where a proxy is a container or, as a native sidecar, an init container. */
#define IF_PROXY(list)                                                         \
	"{{range .spec." list "}}{{if eq .name \"istio-proxy\"}}{{$ns}}"       \
	"{{\"\\n\"}}{{end}}{{end}}"
#define PROXY_NAMESPACES                                                       \
	"--output=go-template={{range .items}}{{$ns := "                       \
	".metadata.namespace}}" IF_PROXY("containers")                         \
	    IF_PROXY("initContainers") "{{end}}"

static json_t *read_filtered(struct mesh *m, const struct envoy_filter *filter)
{
	CLEANUP(buf_free) struct buf selector = {0};
	char scope[128] = "--field-selector=";

	if (strcmp(filter->meta.ns, m->kubectl.ns) != 0)
		(void)snprintf(scope, sizeof(scope),
		    "--field-selector=metadata.namespace=%s", filter->meta.ns);
	buf_add_str(&selector,
	    "--selector=gateway.istio.io/managed!=istio.io-mesh-controller");
	KUBE_EACH(label, filter->labels)
		buf_printf(&selector, ",%s", *label);
	if (!buf_add_u8(&selector, 0))
		return NULL;
	return mesh_get_as(m, "the pods that federate",
	    WORDS("pods", "--all-namespaces", scope, (const char *)selector.p,
		(PROXY_NAMESPACES)),
	    parse_names);
}

struct namespace_names mesh_list_federating(
    struct mesh *m, const struct envoy_filters *filters)
{
	struct namespace_names all = {.read = filters->read};

	KUBE_EACH(filter, *filters)
		if (filter->federates)
			add_names(m, &all, read_filtered(m, filter));
	return all;
}

/* ---- istio-csr ---- */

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

struct istio_csrs mesh_list_istio_csrs(struct mesh *m)
{
	static const char *const words[] = {"deployments.apps",
	    "--all-namespaces", (DEPLOYMENTS),
	    "--allow-missing-template-keys=true", NULL};
	char *text = mesh_get_text(m, "whether istio-csr runs", words);
	char *rest = text, *line;
	struct istio_csrs all = {.read = text != NULL};

	while ((line = strsep(&rest, "\n")) != NULL) {
		const char *ns = strsep(&line, "\t");
		const char *name = strsep(&line, "\t");
		const char *selector = strsep(&line, "\t");
		struct istio_csr one;

		if (line == NULL ||
		    (line[0] != '\0' && strcmp(line, m->kubectl.ns) != 0))
			continue;
		one.ns = kube_pool_printf(&m->pool, "%s", ns);
		one.name = kube_pool_printf(&m->pool, "%s", name);
		one.selector = kube_pool_printf(&m->pool, "%s", selector);
		KUBE_APPEND(&m->pool, all, one);
	}
	free(text);
	return all;
}

/* ---- Istio's objects ---- */

static json_t *parse_items(struct span text)
{
	json_auto_t *list = NULL;

	if (text.len == 0)
		return json_array();
	list = json_loadb((const char *)text.p, text.len, 0, NULL);
	return json_incref(json_object_get(list, "items"));
}

static json_t *list_all(struct mesh *m, const char *what, const char *kind)
{
	return mesh_get_as(m, what,
	    WORDS(kind, "--all-namespaces", "--output=json"), parse_items);
}

struct class_defaults mesh_list_class_defaults(struct mesh *m)
{
	return class_defaults_read(
	    &m->pool, mesh_get_as(m, "the Gateway class defaults",
			  WORDS("configmaps", ("--selector=" CLASS_LABEL),
			      "--output=json"),
			  parse_items));
}

struct mesh_configs mesh_list_configs(struct mesh *m)
{
	return mesh_configs_read(
	    &m->pool, mesh_get_as(m, "Istio's ConfigMaps",
			  WORDS("configmaps", "--output=json"), parse_items));
}

struct envoy_filters mesh_list_envoy_filters(struct mesh *m)
{
	return envoy_filters_read(&m->pool,
	    list_all(m, "EnvoyFilters", "envoyfilters.networking.istio.io"));
}

struct authorization_policies mesh_list_policies(struct mesh *m)
{
	return authorization_policies_read(
	    &m->pool, list_all(m, "AuthorizationPolicies",
			  "authorizationpolicies.security.istio.io"));
}

struct service_entries mesh_list_service_entries(struct mesh *m)
{
	return service_entries_read(
	    &m->pool, list_all(m, "ServiceEntries",
			  "serviceentries.networking.istio.io"));
}

struct peer_authentications mesh_list_peer_authentications(struct mesh *m)
{
	return peer_authentications_read(&m->pool,
	    list_all(m, NULL, "peerauthentications.security.istio.io"));
}

struct destination_rules mesh_list_destination_rules(struct mesh *m)
{
	return destination_rules_read(&m->pool,
	    list_all(m, NULL, "destinationrules.networking.istio.io"));
}
