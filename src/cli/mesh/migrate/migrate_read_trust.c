/* Reads who writes a mesh's roots, CRLs and istiod-tls.  The API server records
 * the last writer of each field in managedFields.  No private key is read. */
#include <stdlib.h>
#include <string.h>

#include "base/text_file.h"
#include "cli/mesh/migrate/migrate_plan.h"
#include "cli/kube/mesh_parts.h"
#include "pki/certfile.h"

/* A Go template for when the node wrote a field of the object $m. */
#define WRITTEN(part, field)                                                   \
	"{{range $m.managedFields}}{{if eq .manager \"quorate\"}}"             \
	"{{$t := .time}}{{with index .fieldsV1 \"f:" part "\"}}"               \
	"{{range $k, $_ := .}}{{if eq $k \"f:" field "\"}}{{$t}}"              \
	"{{end}}{{end}}{{end}}{{end}}{{end}}"
#define OF_ONE "--output=go-template={{$m := .metadata}}"

static char *read_one(
    struct site *s, const char *kind, const char *name, const char *output)
{
	const char *const words[] = {
	    kind, name, output, "--allow-missing-template-keys=true", NULL};

	return mesh_get_text(&s->mesh, name, words);
}

static bool reads_bundle(const struct plan *p, const struct site *s)
{
	EACH_ISTIOD(p, one) {
		if (one->uses_bundle)
			return true;
	}
	return mesh_mounts_roots(&s->mesh, PLAN_BUNDLE_SOURCE);
}

static void read_root_writers(struct site *s)
{
	static const char *const words[] = {"configmaps", "--all-namespaces",
	    ("--field-selector=metadata.name=" PLAN_ROOT_MAP),
	    ("--output=go-template={{range .items}}{{$m := .metadata}}"
	     "{{$m.namespace}}" TAB WRITTEN(
		 "data", "root-cert.pem") "{{\"\\n\"}}{{end}}"),
	    "--allow-missing-template-keys=true", NULL};
	char *text = mesh_get_text(&s->mesh, "the root ConfigMaps", words);
	char *rest = text, *line;

	while ((line = strsep(&rest, "\n")) != NULL) {
		const char *ns = strsep(&line, "\t");

		if (line != NULL)
			json_object_set_new(s->roots, ns, json_string(line));
	}
	free(text);
	if (!s->uses_bundle)
		return;
	text = read_one(s, "clustertrustbundle", PLAN_ROOT_BUNDLE,
	    OF_ONE WRITTEN("spec", "trustBundle"));
	json_object_set_new(s->roots, "", json_string(text));
	free(text);
}

static void read_old_crls(struct site *s)
{
	char *text = read_one(s, "configmap", PLAN_CRL_MAP,
	    OF_ONE "{{with .data}}{{if index . \"ca-crl.pem\"}}CRLs{{end}}"
		   "{{end}}" WRITTEN("data", "ca-crl.pem"));

	s->has_old_crls = text != NULL && strcmp(text, "CRLs") == 0;
	s->crls_unseen = text == NULL;
	free(text);
}

/* istio-csr creates none.  Nor does an istiod that writes a bundle, or has CRLs
 * turned off. */
static bool old_ca_omits_crl_maps(const struct plan *p, const struct site *s)
{
	EACH_ISTIOD(p, one) {
		if (one->ca && (s->uses_bundle || !one->writes_crls))
			return true;
	}
	return json_array_size(s->istio_csrs) > 0;
}

static void read_crl_maps(struct site *s)
{
	static const char *const words[] = {"configmaps", "--all-namespaces",
	    ("--field-selector=metadata.name=" PLAN_CRL_MAP),
	    "--output=jsonpath={.items[*].metadata.namespace}", NULL};
	char *text = mesh_get_text(&s->mesh, "the CRL ConfigMaps", words);
	char *rest = text, *ns;
	json_auto_t *have = json_array();
	json_t *one;
	size_t i;

	s->crls_unseen |= text == NULL;
	while ((ns = strsep(&rest, " ")) != NULL)
		texts_add(have, ns);
	json_array_foreach(s->namespaces, i, one)
	{
		if (!texts_have(have, json_string_value(one)))
			json_array_append(s->without_crls, one);
	}
	free(text);
}

/* istiod signs with the first certificate, and prefers the layout of
 * kubernetes.io/tls to its own. */
static void read_signer(struct plan *p, struct site *s)
{
	char *text = read_one(s, "secret", "cacerts",
	    "--output=jsonpath={.data.tls\\.crt} {.data.ca-cert\\.pem}");
	struct span value = text_trim(span_str(text != NULL ? text : ""));
	const uint8_t *blank = memchr(value.p, ' ', value.len);
	const struct certfile_item *first;
	CLEANUP(certfile_free) struct certfile f = {0};

	if (blank != NULL)
		value.len = (size_t)(blank - value.p);
	if (certfile_parse(&f, "cacerts", value, NULL) == E_OK &&
	    (first = certfile_next(&f, CERTFILE_CERT, NULL)) != NULL)
		buf_add_span(&p->signer, first->der);
	free(text);
}

static void read_old_ca(struct plan *p, struct site *s)
{
	char *text = s->uses_bundle
			 ? read_one(s, "clustertrustbundle", PLAN_ROOT_BUNDLE,
			       "--output=jsonpath={.spec.trustBundle}")
			 : read_one(s, "configmap", PLAN_ROOT_MAP,
			       "--output=jsonpath={.data.root-cert\\.pem}");

	if (text != NULL)
		buf_add_str(&p->roots, text);
	free(text);
	if (s->mesh.plugged_in)
		read_signer(p, s);
}

static void read_serving(struct plan *p, struct site *s)
{
	char *text = read_one(s, "secret", "istiod-tls",
	    OF_ONE WRITTEN("data", "tls.crt")
		TAB META("annotations", "cert-manager.io/certificate-name"));
	char *certificate = text;
	const char *written = strsep(&certificate, "\t");

	p->serving_unseen = text == NULL;
	if (text == NULL)
		return;
	p->serves_ours = certificate != NULL && written[0] != '\0';
	if (certificate != NULL && !p->serves_ours)
		snprintf(
		    p->certificate, sizeof(p->certificate), "%s", certificate);
	free(text);
}

/* istiod's own CA listens on the port of its xDS server. */
static bool is_another_ca(const struct plan *p, const char *address)
{
	const char *port = strrchr(address, ':');

	return port != NULL && strcmp(port, ":15012") != 0 &&
	       !plan_is_ours(p, address);
}

static bool asks_another(const struct plan *p, const struct mesh *m)
{
	KUBE_EACH(one, m->istiods)
		if (is_another_ca(p, one->ca_address))
			return true;
	KUBE_EACH(one, m->workloads)
		if (is_another_ca(p, one->ca_address))
			return true;
	return false;
}

void plan_read_trust(struct plan *p)
{
	struct site *primary = &p->sites[0];

	for (size_t i = 0; i < p->sites_n; i++) {
		p->sites[i].uses_bundle = reads_bundle(p, &p->sites[i]);
		read_root_writers(&p->sites[i]);
		read_old_crls(&p->sites[i]);
		istio_csr_read(p, &p->sites[i]);
		if (old_ca_omits_crl_maps(p, &p->sites[i]))
			read_crl_maps(&p->sites[i]);
	}
	read_old_ca(p, primary);
	read_serving(p, primary);
	p->other_ca = !plan_istiod_signs(p) &&
		      (istio_csr_runs(p) || p->certificate[0] != '\0' ||
			  asks_another(p, &primary->mesh));
}
