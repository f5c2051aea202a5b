/* Finds out who writes a mesh's roots, CRLs and istiod-tls, and what the old CA
 * is. */
#include <string.h>

#include "cli/mesh/migrate/migrate_plan.h"

static bool reads_bundle(const struct plan *p, const struct site *s)
{
	EACH_ISTIOD(p, one) {
		if (one->uses_bundle)
			return true;
	}
	return mesh_mounts_roots(&s->mesh, BUNDLE_SOURCE);
}

/* istio-csr creates none.  Nor does an istiod that writes a bundle, or has CRLs
 * turned off. */
static bool old_ca_omits_crl_maps(const struct plan *p, const struct site *s)
{
	EACH_ISTIOD(p, one) {
		if (one->ca && (s->uses_bundle || !one->writes_crls))
			return true;
	}
	return s->istio_csrs.n > 0;
}

static void read_crl_maps(struct site *s)
{
	struct namespace_names have = mesh_list_crl_maps(&s->mesh);
	json_t *one;
	size_t i;

	s->crls_unseen |= !have.read;
	json_array_foreach(s->namespaces, i, one)
	{
		if (!namespace_names_have(have, json_string_value(one)))
			json_array_append(s->without_crls, one);
	}
}

static void read_site(const struct plan *p, struct site *s)
{
	struct yes_no old_crls;

	s->uses_bundle = reads_bundle(p, s);
	s->roots = mesh_read_root_writes(&s->mesh, s->uses_bundle);
	old_crls = mesh_read_other_crls(&s->mesh);
	s->has_old_crls = old_crls.yes;
	s->crls_unseen = !old_crls.yes && !old_crls.no;
	s->istio_csrs = mesh_list_istio_csrs(&s->mesh);
	if (old_ca_omits_crl_maps(p, s))
		read_crl_maps(s);
}

static void read_serving(struct plan *p, struct site *s)
{
	struct serving_writer writer = mesh_read_serving_writer(&s->mesh);

	p->serves_ours = writer.is_node.yes;
	p->serving_unseen = !writer.is_node.yes && !writer.is_node.no;
	snprintf(
	    p->certificate, sizeof(p->certificate), "%s", writer.certificate);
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

	for (size_t i = 0; i < p->sites_n; i++)
		read_site(p, &p->sites[i]);
	mesh_read_roots(&primary->mesh, primary->uses_bundle, &p->roots);
	if (primary->mesh.plugged_in)
		mesh_read_signer(&primary->mesh, &p->signer);
	read_serving(p, primary);
	p->other_ca = !plan_istiod_signs(p) &&
		      (istio_csr_runs(p) || p->certificate[0] != '\0' ||
			  asks_another(p, &primary->mesh));
}
