/* Reads the CA, and what cli/kube/mesh.h leaves out of a cluster. */
#include "cli/certs/stranded.h"
#include "cli/certs/unrenewed.h"
#include "cli/session/others.h"
#include "cli/mesh/doctor/facts.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/mesh/doctor/pem_compare.h"
#include "cli/kube/mesh_commands.h"
#include "cli/session/session.h"
#include "cli/term/output.h"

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
	json_t *stranded = NULL;

	if (others_merge(s, &f->status, &e) == E_OK)
		f->held_rules = json_incref(json_object_get(
		    json_object_get(f->status->json, "deny_rules"), "held"));
	if (!f->status->quorum.yes)
		return;
	if (stranded_find(s, f->status, &stranded, &e) != E_OK)
		mesh_unseen(
		    &f->mesh, "the certificates of revoked issuers", &e);
	f->stranded = json_incref(stranded);
	f->unrenewed = json_array();
	/* `quorate status` says why this fails. */
	(void)!unrenewed_add(s, f->status, f->unrenewed, &e);
}

static void read_ca(struct facts *f, struct cli_args *a)
{
	const struct ca_view *v = NULL;
	struct err e = {0};
	struct session *s = a->session;
	enum code rc =
	    s != NULL ? E_OK : session_open(&s, a, SESSION_OPERATOR, &e);

	if (rc == E_OK)
		rc = fetch(s, "/v1/bundle?format=pem", &f->roots, &e);
	if (rc == E_OK)
		rc = fetch(s, "/v1/crl?format=pem", &f->crls, &e);
	if (rc == E_OK)
		rc = session_known(s, &v, &e);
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

/* ---- ConfigMaps ---- */

/* Hundreds of copies of the CRLs would exceed the limit on kubectl's output, so
 * it prints a text only if it is not one of the last two. */
#define MAPS(key)                                                              \
	"--output=go-template={{$a := \"\"}}{{$b := \"\"}}{{range .items}}"    \
	"{{$t := \"\"}}{{with .data}}{{with index . \"" key "\"}}{{$t = .}}"   \
	"{{end}}{{end}}{{.metadata.namespace}} "                               \
	"{{.metadata.creationTimestamp}} {{if eq $t $a}}0{{else if eq $t $b}}" \
	"1{{else}}{{printf \"%q\" $t}}{{$b = $a}}{{$a = $t}}{{end}}"           \
	"{{\"\\n\"}}{{end}}"

static struct span take_word(struct span *line)
{
	size_t n = 0;
	struct span word;

	while (n < line->len && line->p[n] != ' ')
		n++;
	word = span_of(line->p, n);
	n += n < line->len;
	*line = span_of(line->p + n, line->len - n);
	return word;
}

/* last: the two texts that a line can refer to. */
static bool add_map(json_t *maps, struct span line, json_t *last[2])
{
	struct span ns = take_word(&line), created = take_word(&line);
	bool older = span_eq_str(line, "1");
	char name[64];

	if (line.len == 0 || !text_is_word(ns) ||
	    !span_copy(name, sizeof(name), ns))
		return false;
	if (!older && !span_eq_str(line, "0")) {
		json_decref(last[1]);
		last[1] = last[0];
		last[0] = json_loadb(
		    (const char *)line.p, line.len, JSON_DECODE_ANY, NULL);
		if (!json_is_string(last[0])) {
			json_decref(last[0]);
			last[0] = json_string("?");
		}
	}
	return json_object_set_new(maps, name,
		   json_pack("{s:O, s:s%}", "text", last[older], "created",
		       (const char *)created.p, created.len)) == 0;
}

json_t *facts_parse_maps(struct span lines)
{
	json_t *maps = json_object();
	json_t *last[2] = {json_string(""), json_string("")};
	struct span line;
	bool ok = true;

	while (ok && span_line(&lines, &line))
		ok = add_map(maps, line, last);
	json_decref(last[0]);
	json_decref(last[1]);
	if (ok && lines.len == 0)
		return maps;
	json_decref(maps);
	return NULL;
}

/* ---- Lists ---- */

typedef json_t *parse_fn(struct span text);

/* what: its name in mesh.unseen; NULL: a failure is not listed there. */
static json_t *read_as(struct facts *f, const char *what,
    const char *const *words, parse_fn *parse)
{
	CLEANUP(buf_free) struct buf text = {0};
	struct err e = {0};
	json_t *o = NULL;

	if (kubectl_read(&f->mesh.kubectl, words, &text, &e) == E_OK) {
		o = parse(buf_span(&text));
		(void)!err_set(&e, E_INVAL, "kubectl's output is malformed");
	}
	if (o == NULL && what != NULL)
		mesh_unseen(&f->mesh, what, &e);
	return o;
}

static json_t *parse_text(struct span text)
{
	return json_stringn(text.len > 0 ? (const char *)text.p : "", text.len);
}

static json_t *parse_items(struct span text)
{
	json_auto_t *list = NULL;

	if (text.len == 0)
		return json_array();
	list = json_loadb((const char *)text.p, text.len, 0, NULL);
	return json_incref(json_object_get(list, "items"));
}

/* Lines of a name and, optionally, a JSON object. */
static json_t *parse_names(struct span text)
{
	json_t *names = json_object();
	struct span line;
	char name[64];

	while (span_line(&text, &line)) {
		bool ok = span_copy(name, sizeof(name), take_word(&line));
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

/* "NAME BASE64", or nothing if there is no Secret. */
static json_t *parse_serving(struct span text)
{
	CLEANUP(buf_free) struct buf pem = {0};
	json_t *o = NULL;

	if (text.len == 0)
		return json_null();
	take_word(&text);
	if (base64_decode(&pem, text, BASE64_STD, NULL) == E_OK)
		o = parse_text(buf_span(&pem));
	return o;
}

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define EACH(fields)                                                           \
	("--output=jsonpath={range .items[*]}" fields "{\"\\n\"}{end}")

/* The API server evaluates the node's selectors. */
static void read_selected(struct facts *f)
{
	const struct config_list *selectors =
	    &f->node.config.kubernetes_namespace_selectors;

	if (!f->has_chart || selectors->n == 0)
		return;
	f->selected = json_object();
	for (size_t i = 0; i < selectors->n && f->selected != NULL; i++) {
		json_t *some = read_as(f, "the selected namespaces",
		    WORDS("namespaces", "--selector", selectors->v[i],
			EACH("{.metadata.name}")),
		    parse_names);

		if (json_object_update_new(f->selected, some) != 0) {
			json_decref(f->selected);
			f->selected = NULL;
		}
	}
}

static void read_namespaces(struct facts *f)
{
	f->namespaces = read_as(f, "namespaces",
	    WORDS("namespaces", "--field-selector=status.phase=Active",
		EACH("{.metadata.name} {.metadata.labels}")),
	    parse_names);
	if (f->mesh.has_pods)
		f->ambient = read_as(f, "pods in ambient mode",
		    WORDS("pods", "--all-namespaces",
			"--selector=istio.io/dataplane-mode=ambient",
			EACH("{.metadata.namespace}")),
		    parse_names);
	read_selected(f);
	f->root_maps = read_as(f, "the ConfigMaps " ROOT_MAP,
	    WORDS("configmaps", "--all-namespaces",
		("--field-selector=metadata.name=" ROOT_MAP),
		(MAPS("root-cert.pem"))),
	    facts_parse_maps);
	f->crl_maps = read_as(f, "the ConfigMaps " CRL_MAP,
	    WORDS("configmaps", "--all-namespaces",
		("--field-selector=metadata.name=" CRL_MAP),
		(MAPS("ca-crl.pem"))),
	    facts_parse_maps);
	if (mesh_mounts_roots(&f->mesh, "ClusterTrustBundle/" ROOT_BUNDLE))
		f->root_bundle = read_as(f, "the ClusterTrustBundle",
		    WORDS("clustertrustbundle", ROOT_BUNDLE,
			"--output=jsonpath={.spec.trustBundle}"),
		    parse_text);
}

static void read_istio(struct facts *f)
{
	f->class_defaults = read_as(f, "the Gateway class defaults",
	    WORDS("configmaps", ("--selector=" CLASS_LABEL), "--output=json"),
	    parse_items);
	f->envoy_filters = read_as(f, "EnvoyFilters",
	    WORDS("envoyfilters.networking.istio.io", "--all-namespaces",
		"--output=json"),
	    parse_items);
	if (f->mesh.istiods.n > 0)
		f->peer_authentications = read_as(f, NULL,
		    WORDS("peerauthentications.security.istio.io",
			"--all-namespaces", "--output=json"),
		    parse_items);
	if (f->mesh.istiods.n > 0)
		f->destination_rules = read_as(f, NULL,
		    WORDS("destinationrules.networking.istio.io",
			"--all-namespaces", "--output=json"),
		    parse_items);
	/* kubectl prints only the certificate, so the key stays there. */
	if (f->mesh.istiods.n > 0)
		f->serving = read_as(f, "istiod-tls",
		    WORDS("secret", "istiod-tls",
			"--output=jsonpath={.metadata.name} {.data.tls\\.crt}"),
		    parse_serving);
	else if (f->mesh.is_remote)
		f->remote_config = read_as(f, "Istio's ConfigMaps",
		    WORDS("configmaps", "--output=json"), parse_items);
}

static bool federates(const json_t *filter)
{
	char *text = json_dumps(json_object_get(filter, "spec"), JSON_COMPACT);
	bool does = text != NULL && strstr(text, ":\"FEDERATED\"") != NULL;

	free(text);
	return does;
}

bool facts_may_federate(const struct facts *f, const char *ns)
{
	const json_t *filter;
	size_t i;

	if (ns == NULL ? json_object_size(f->federating) > 0
		       : json_object_get(f->federating, ns) != NULL)
		return true;
	if (f->mesh.remote_secrets.n == 0)
		return false;
	json_array_foreach(f->envoy_filters, i, filter)
	{
		const char *scope = output_string(
		    json_object_get(filter, "metadata"), "namespace");

		if ((ns == NULL || strcmp(scope, ns) == 0 ||
			strcmp(scope, f->mesh.kubectl.ns) == 0) &&
		    federates(filter))
			return true;
	}
	return false;
}

/* Where a proxy is a container or, as a native sidecar, an init container. */
#define IF_PROXY(list)                                                         \
	"{{range .spec." list "}}{{if eq .name \"istio-proxy\"}}{{$ns}}"       \
	"{{\"\\n\"}}{{end}}{{end}}"
#define PROXY_NAMESPACES                                                       \
	"--output=go-template={{range .items}}{{$ns := "                       \
	".metadata.namespace}}" IF_PROXY("containers")                         \
	    IF_PROXY("initContainers") "{{end}}"

/* The namespaces of the proxies that an EnvoyFilter selects, but for waypoints.
 */
static json_t *read_filtered(struct facts *f, const json_t *filter)
{
	const char *key, *ns = output_string(
			     json_object_get(filter, "metadata"), "namespace");
	json_t *selector = json_object_get(
	    json_object_get(filter, "spec"), "workloadSelector");
	json_t *labels = json_object_get(selector, "labels"), *value;
	CLEANUP(buf_free) struct buf words = {0};
	char scope[128] = "--field-selector=";

	if (strcmp(ns, f->mesh.kubectl.ns) != 0)
		(void)snprintf(scope, sizeof(scope),
		    "--field-selector=metadata.namespace=%s", ns);
	buf_add_str(&words,
	    "--selector=gateway.istio.io/managed!=istio.io-mesh-controller");
	json_object_foreach(labels, key, value)
	{
		buf_printf(&words, ",%s=%s", key, output_string(labels, key));
	}
	return !buf_add_u8(&words, 0)
		   ? NULL
		   : read_as(f, "the pods that federate",
			 WORDS("pods", "--all-namespaces", scope,
			     (const char *)words.p, (PROXY_NAMESPACES)),
			 parse_names);
}

static void read_federating(struct facts *f)
{
	const json_t *filter;
	size_t i;

	if (f->envoy_filters != NULL)
		f->federating = json_object();
	json_array_foreach(f->envoy_filters, i, filter)
	{
		if (federates(filter) && json_object_update_new(f->federating,
					     read_filtered(f, filter)) != 0) {
			json_decref(f->federating);
			f->federating = NULL;
		}
	}
	if (!facts_may_federate(f, NULL))
		return;
	f->policies = read_as(f, "AuthorizationPolicies",
	    WORDS("authorizationpolicies.security.istio.io", "--all-namespaces",
		"--output=json"),
	    parse_items);
	f->service_entries = read_as(f, "ServiceEntries",
	    WORDS("serviceentries.networking.istio.io", "--all-namespaces",
		"--output=json"),
	    parse_items);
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
	json_decref(f->namespaces);
	json_decref(f->ambient);
	json_decref(f->selected);
	json_decref(f->root_maps);
	json_decref(f->crl_maps);
	json_decref(f->root_bundle);
	json_decref(f->class_defaults);
	json_decref(f->envoy_filters);
	json_decref(f->serving);
	json_decref(f->remote_config);
	json_decref(f->peer_authentications);
	json_decref(f->destination_rules);
	json_decref(f->stranded);
	json_decref(f->held_rules);
	json_decref(f->unrenewed);
	json_decref(f->domains);
	json_decref(f->federating);
	json_decref(f->policies);
	json_decref(f->service_entries);
}
