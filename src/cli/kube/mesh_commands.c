#include "cli/kube/mesh_commands.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_parts.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"

/* ---- Shell words ---- */

void mesh_command(struct buf *b, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	for (const char *at = format; *at != '\0'; at++)
		if (at[0] != '%' || (at[1] != 'q' && at[1] != 's'))
			buf_printf(b, "%c", *at);
		else if (*++at == 'q')
			shell_word(b, va_arg(ap, const char *));
		else
			buf_printf(b, "%s", va_arg(ap, const char *));
	va_end(ap);
}

void mesh_kubectl_command(struct buf *b, const struct mesh *m, const char *ns)
{
	mesh_command(
	    b, "kubectl --context %q --namespace %q ", m->kubectl.context, ns);
}

/* ---- Values of Istio's charts ---- */

bool mesh_is_from_helm(const json_t *row)
{
	return output_string(row, "release")[0] != '\0';
}

static bool is_shared_value(const char *value)
{
	return strncmp(value, "global.", 7) == 0 ||
	       strncmp(value, "meshConfig.", 11) == 0;
}

/* istioctl takes one value for each --set, below "values." and the chart's
 * name.  The global ones have no chart's name, and meshConfig has neither. */
static void istioctl_command(struct buf *b, const struct mesh *m,
    const json_t *row, const char *component, const char *values)
{
	const char *revision = output_string(row, "revision");

	mesh_command(b,
	    "istioctl install --context %q --filename YOUR-SETTINGS.yaml",
	    m->kubectl.context);
	if (strcmp(revision, "default") != 0)
		mesh_command(b, " --revision %q", revision);
	while (*values != '\0') {
		int len = (int)strcspn(values, ",");
		char word[1024];

		snprintf(word, sizeof(word), "%s%s%.*s",
		    strncmp(values, "meshConfig.", 11) == 0 ? "" : "values.",
		    is_shared_value(values) ? "" : component, len, values);
		mesh_command(b, " --set %q", word);
		values += len + (values[len] == ',');
	}
}

void mesh_istioctl_command(
    struct buf *b, const struct mesh *m, const json_t *row, const char *values)
{
	istioctl_command(b, m, row, "", values);
}

/* Without --version, Helm would also upgrade to the newest chart. */
static void helm_command(struct buf *b, const struct mesh *m, const json_t *row,
    const char *chart, const char *values)
{
	const char *version = output_string(row, "version");
	const char *ns = output_string(row, "namespace");

	if (version[0] == '\0')
		version = output_string(row, "istio_version");
	mesh_command(b,
	    "helm upgrade %q istio/%s --version %q --kube-context %q "
	    "--namespace %q --reuse-values --set %q",
	    output_string(row, "release"), chart,
	    version[0] != '\0' ? version : "YOUR-VERSION", m->kubectl.context,
	    ns[0] != '\0' ? ns : m->kubectl.ns, values);
}

void mesh_istiod_command(struct buf *b, const struct mesh *m,
    const json_t *istiod, const char *values)
{
	if (!mesh_is_from_helm(istiod))
		mesh_istioctl_command(b, m, istiod, values);
	else
		helm_command(b, m, istiod, "istiod", values);
}

void mesh_ztunnel_command(struct buf *b, const struct mesh *m,
    const json_t *ztunnel, const char *values)
{
	if (!mesh_is_from_helm(ztunnel))
		istioctl_command(b, m, ztunnel, "ztunnel.", values);
	else
		helm_command(b, m, ztunnel, "ztunnel", values);
}

/* ---- What controls a workload ---- */

/* clang-format off */
#define TEMPLATE_CA(list)                                                      \
	"{{range .spec.template.spec." list "}}"                               \
	"{{if eq .name \"istio-proxy\"}}" VARIABLE("CA_ADDR") "{{end}}{{end}}"
#define CONTROLLERS                                                            \
	"--output=go-template={{range .items}}{{$m := .metadata}}"             \
	"{{$m.namespace}} "                                                    \
	"{{if eq .kind \"Deployment\"}}deployment{{else}}{{.kind}}{{end}}"     \
	"/{{$m.name}}" TAB                                                     \
	"{{with .spec.strategy}}{{.type}}{{end}}"                              \
	"{{with .spec.updateStrategy}}{{.type}}"                               \
	"{{with .rollingUpdate}}{{if .partition}} partition{{end}}{{end}}"     \
	"{{end}}" TAB                                                          \
	"{{if .spec.paused}}paused{{end}}" TAB                                 \
	OWNER("kind") TAB                                                      \
	TEMPLATE_CA("containers") TEMPLATE_CA("initContainers")                \
	"{{\"\\n\"}}{{end}}"
/* clang-format on */

enum { KEY, STRATEGY, PAUSED, OPERATOR, TEMPLATE_CA_ADDRESS, FIELDS };

/* By "NAMESPACE KIND/NAME". */
static json_t *take_controllers(char *text)
{
	json_t *all = json_object();
	char *line;

	while ((line = strsep(&text, "\n")) != NULL) {
		const char *f[FIELDS];

		for (size_t i = 0; i < FIELDS; i++)
			f[i] = line != NULL ? strsep(&line, "\t") : "";
		json_object_set_new(all, f[KEY],
		    json_pack("{s:s, s:b, s:s, s:s}", "strategy", f[STRATEGY],
			"paused", f[PAUSED][0] != '\0', "operator", f[OPERATOR],
			"template_ca", f[TEMPLATE_CA_ADDRESS]));
	}
	return all;
}

void mesh_read_controllers(struct mesh *m)
{
	static const char *const words[] = {
	    "deployments.apps,statefulsets.apps,daemonsets.apps",
	    "--all-namespaces", (CONTROLLERS),
	    "--allow-missing-template-keys=true", NULL};
	char *text = mesh_get_text(m, "the controllers of workloads", words);
	json_auto_t *all = text == NULL ? NULL : take_controllers(text);
	json_t *row;
	size_t i;

	free(text);
	if (all == NULL)
		return;
	json_array_foreach(m->workloads, i, row)
	{
		char key[400];

		snprintf(key, sizeof(key), "%s %s",
		    output_string(row, "namespace"),
		    output_string(row, "name"));
		/* Other projects have kinds of the same names. */
		if (json_object_update(row, json_object_get(all, key)) != 0)
			json_object_set_new(row, "foreign", json_true());
	}
}

/* ---- Restarts ---- */

static bool is_kind(const json_t *workload, const char *kind)
{
	const char *name = output_string(workload, "name");
	size_t len = strlen(kind);

	return strncmp(name, kind, len) == 0 && name[len] == '/';
}

const char *mesh_restart_obstacle(const json_t *workload)
{
	const char *strategy = output_string(workload, "strategy");
	const char *owner = output_string(workload, "operator");

	if (is_kind(workload, "Rollout"))
		return NULL;
	if (is_kind(workload, "pod") || is_kind(workload, "Job"))
		return "a rollout cannot restart it. Recreate it, or let it "
		       "finish";
	if (json_is_true(json_object_get(workload, "foreign")) ||
	    !(is_kind(workload, "deployment") ||
		is_kind(workload, "StatefulSet") ||
		is_kind(workload, "DaemonSet")))
		return "kubectl cannot restart this kind of object. Restart it "
		       "through its controller, or delete its pods one at a "
		       "time";
	/* istiod keeps the annotation that a restart adds to its gateways. */
	if (strcmp(owner, "Gateway") == 0)
		return NULL;
	if (owner[0] != '\0')
		return "an operator owns it, and may undo a rollout. Restart "
		       "it "
		       "through that operator, or delete its pods one at a "
		       "time";
	if (output_string(workload, "template_ca")[0] != '\0')
		return "its pod template contains the proxy's settings, so a "
		       "restart does not change them. Inject it again "
		       "(istioctl "
		       "kube-inject), or edit CA_ADDR there";
	if (json_is_true(json_object_get(workload, "paused")))
		return "its rollout is paused. Resume it, or delete its pods "
		       "one "
		       "at a time";
	if (strcmp(strategy, "OnDelete") == 0 ||
	    strstr(strategy, "partition") != NULL)
		return "its update strategy (OnDelete, or a partition) leaves "
		       "pods running. Delete its pods one at a time";
	return NULL;
}

/* Argo's controller replaces the pods that are older than spec.restartAt. */
static void argo_command(
    struct buf *b, const struct mesh *m, const json_t *workload)
{
	const char *ns = output_string(workload, "namespace");
	const char *name = strchr(output_string(workload, "name"), '/') + 1;
	const json_t *pod;
	size_t i;

	mesh_kubectl_command(b, m, ns);
	mesh_command(b,
	    "patch rollouts.argoproj.io %q --type=merge --patch "
	    "'{\"spec\":{\"restartAt\":\"'\"$(date -u +%FT%TZ)\"'\"}}' && ",
	    name);
	mesh_kubectl_command(b, m, ns);
	mesh_command(b, "wait --for=delete --timeout=1h pod");
	json_array_foreach(json_object_get(workload, "pods"), i, pod)
	{
		mesh_command(b, " %q", json_string_value(pod));
	}
	mesh_command(b, " && ");
	mesh_kubectl_command(b, m, ns);
	mesh_command(b,
	    "wait --for=condition=Available --timeout=10m rollouts.argoproj.io "
	    "%q",
	    name);
}

void mesh_restart_command(
    struct buf *b, const struct mesh *m, const json_t *workload)
{
	const char *ns = output_string(workload, "namespace");
	const char *name = output_string(workload, "name");

	if (is_kind(workload, "Rollout")) {
		argo_command(b, m, workload);
		return;
	}
	mesh_kubectl_command(b, m, ns);
	mesh_command(b, "rollout restart %q && ", name);
	mesh_kubectl_command(b, m, ns);
	mesh_command(b, "rollout status %q", name);
}

bool mesh_restart_interrupts(const json_t *workload)
{
	if (is_kind(workload, "StatefulSet") || is_kind(workload, "Rollout"))
		return json_array_size(json_object_get(workload, "pods")) == 1;
	return strcmp(output_string(workload, "strategy"), "Recreate") == 0;
}
