/* Reads who writes a mesh's roots, CRLs and istiod-tls.  The API server records
 * the last writer of each field in managedFields. */
#include <stdlib.h>

#include "base/text_file.h"
#include "cli/kube/mesh_parts.h"
#include "cli/kube/mesh_trust.h"
#include "cli/kube/shape.h"
#include "pki/certfile.h"

/* A Go template for when the node wrote a field of the object $m. */
#define WRITTEN(part, field)                                                   \
	"{{range $m.managedFields}}{{if eq .manager \"quorate\"}}"             \
	"{{$t := .time}}{{with index .fieldsV1 \"f:" part "\"}}"               \
	"{{range $k, $_ := .}}{{if eq $k \"f:" field "\"}}{{$t}}"              \
	"{{end}}{{end}}{{end}}{{end}}{{end}}"
#define OF_ONE "--output=go-template={{$m := .metadata}}"

static char *read_one(
    struct mesh *m, const char *kind, const char *name, const char *output)
{
	const char *const words[] = {
	    kind, name, output, "--allow-missing-template-keys=true", NULL};

	return mesh_get_text(m, name, words);
}

struct root_writes mesh_read_root_writes(struct mesh *m, bool bundle)
{
	static const char *const words[] = {"configmaps", "--all-namespaces",
	    ("--field-selector=metadata.name=" ROOT_MAP),
	    ("--output=go-template={{range .items}}{{$m := .metadata}}"
	     "{{$m.namespace}}" TAB WRITTEN(
		 "data", "root-cert.pem") "{{\"\\n\"}}{{end}}"),
	    "--allow-missing-template-keys=true", NULL};
	char *text = mesh_get_text(m, "the root ConfigMaps", words);
	char *rest = text, *line;
	struct root_writes w = {kube_pool_hold(&m->pool, json_object()), ""};

	while ((line = strsep(&rest, "\n")) != NULL) {
		const char *ns = strsep(&line, "\t");

		if (line != NULL)
			json_object_set_new(w.by_ns, ns, json_string(line));
	}
	free(text);
	if (!bundle)
		return w;
	text = read_one(m, "clustertrustbundle", ROOT_BUNDLE,
	    OF_ONE WRITTEN("spec", "trustBundle"));
	if (text != NULL)
		w.bundle = kube_pool_printf(&m->pool, "%s", text);
	free(text);
	return w;
}

const char *root_written_in(const struct root_writes *w, const char *ns)
{
	return TEXT_AT(w->by_ns, ns);
}

struct yes_no mesh_read_other_crls(struct mesh *m)
{
	char *text = read_one(m, "configmap", CRL_MAP,
	    OF_ONE "{{with .data}}{{if index . \"ca-crl.pem\"}}CRLs{{end}}"
		   "{{end}}" WRITTEN("data", "ca-crl.pem"));
	bool has = text != NULL && strcmp(text, "CRLs") == 0;
	struct yes_no answer = {has, text != NULL && !has};

	free(text);
	return answer;
}

struct namespace_names mesh_list_crl_maps(struct mesh *m)
{
	static const char *const words[] = {"configmaps", "--all-namespaces",
	    ("--field-selector=metadata.name=" CRL_MAP),
	    "--output=jsonpath={.items[*].metadata.namespace}", NULL};
	char *text = mesh_get_text(m, "the CRL ConfigMaps", words);
	char *rest = text, *ns;
	struct namespace_names all = {.read = text != NULL};

	while ((ns = strsep(&rest, " ")) != NULL)
		if (ns[0] != '\0')
			KUBE_APPEND(&m->pool, all,
			    kube_pool_printf(&m->pool, "%s", ns));
	free(text);
	return all;
}

struct serving_writer mesh_read_serving_writer(struct mesh *m)
{
	char *text = read_one(m, "secret", "istiod-tls",
	    OF_ONE WRITTEN("data", "tls.crt")
		TAB META("annotations", "cert-manager.io/certificate-name"));
	char *certificate = text;
	const char *written = strsep(&certificate, "\t");
	bool is_node = certificate != NULL && written[0] != '\0';
	struct serving_writer w = {{is_node, text != NULL && !is_node}, ""};

	if (certificate != NULL && !is_node)
		w.certificate = kube_pool_printf(&m->pool, "%s", certificate);
	free(text);
	return w;
}

void mesh_read_roots(struct mesh *m, bool bundle, struct buf *pem)
{
	char *text = bundle ? read_one(m, "clustertrustbundle", ROOT_BUNDLE,
				  "--output=jsonpath={.spec.trustBundle}")
			    : read_one(m, "configmap", ROOT_MAP,
				  "--output=jsonpath={.data.root-cert\\.pem}");

	if (text != NULL)
		buf_add_str(pem, text);
	free(text);
}

/* istiod signs with the first certificate, and prefers the layout of
 * kubernetes.io/tls to its own. */
void mesh_read_signer(struct mesh *m, struct buf *der)
{
	char *text = read_one(m, "secret", "cacerts",
	    "--output=jsonpath={.data.tls\\.crt} {.data.ca-cert\\.pem}");
	struct span value = text_trim(span_str(text != NULL ? text : ""));
	const uint8_t *blank = memchr(value.p, ' ', value.len);
	const struct certfile_item *first;
	CLEANUP(certfile_free) struct certfile f = {0};

	if (blank != NULL)
		value.len = (size_t)(blank - value.p);
	if (certfile_parse(&f, "cacerts", value, NULL) == E_OK &&
	    (first = certfile_next(&f, CERTFILE_CERT, NULL)) != NULL)
		buf_add_span(der, first->der);
	free(text);
}
