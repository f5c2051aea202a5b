/* federation.c -- Bundle endpoints, and nodes' sightings of their bundles. */
#include "wire/field.h"

#define ENDPOINT_URL_MAX 1000

static void certs_fields(struct fields *f, size_t *w_n, ProtobufCBinaryData **w,
    struct span p[CA_LIST_MAX], size_t *p_n)
{
	size_t n =
	    field_list(f, w, sizeof(**w), w_n, p_n, CA_LIST_MAX, "certificate");

	for (size_t i = 0; i < n; i++)
		field_bytes(
		    f, &(*w)[i], &p[i], CA_POLLED_ROOT_MAX, "certificate");
}

void endpoint_fields(
    struct fields *f, Quorate__BundleEndpoint **at, struct ca_endpoint *p)
{
	Quorate__BundleEndpoint *w;

	if (f->reading ? *at == NULL : p->url.len == 0)
		return;
	w = field_part(f, at, &quorate__bundle_endpoint__descriptor);
	if (w == NULL)
		return;
	field_name(f, &w->url, &p->url, ENDPOINT_URL_MAX, "endpoint URL");
	if (p->url.len == 0)
		field_fault(f, "endpoint URL: it is missing");
	field_name(f, &w->id, &p->id, CA_URI_MAX, "endpoint ID");
	certs_fields(f, &w->n_cas, &w->cas, p->cas, &p->cas_n);
	field_u64(f, &w->node, &p->node);
}

void sighting_fields(
    struct fields *f, Quorate__Sighting **at, struct ca_sighting *p)
{
	Quorate__Sighting *w =
	    field_part(f, at, &quorate__sighting__descriptor);

	if (w == NULL)
		return;
	field_name(f, &w->trust_domain, &p->trust_domain, CA_TRUST_DOMAIN_MAX,
	    "trust domain");
	field_u64(f, &w->node, &p->node);
	field_u64(f, &w->time_ms, &p->time_ms);
	field_u64(f, &w->replaces, &p->base);
	certs_fields(
	    f, &w->n_certs, &w->certs, p->served.certs, &p->served.certs_n);
	field_u64(f, &w->sequence, &p->served.sequence);
	field_bytes(f, &w->sig, &p->sig, CA_SIG_MAX, "signature");
}
