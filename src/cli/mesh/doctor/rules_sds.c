/* Rules for EnvoyFilters that make Envoy subscribe to quorate's roots and CRLs,
 * as deploy/istio/revocation.yaml does. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"

#define OUR_FILTER "deploy/istio/revocation.yaml"
#define OUR_ADDRESS "quorate.quorate-system.svc:8443" /* in that file */

struct faults {
	bool no_pings;
	const char *address;    /* one that is not quorate's; NULL: none */
	const char *roots_read; /* the last value; may be NULL */
	bool roots_read_differs;
};

static void check_service(const struct exam *x,
    const struct filter_service *service, struct faults *out)
{
	const char *address = service->address, *read = service->roots_read;
	bool ours = address_is_ours(x, address);

	if (!ours && strcmp(service->stat_prefix, "quorate") != 0)
		return;
	out->no_pings = out->no_pings || !service->has_pings;
	if (read != NULL) {
		out->roots_read_differs |= out->roots_read != NULL &&
					   strcmp(read, out->roots_read) != 0;
		out->roots_read = read;
	}
	if (!ours && x->f->view != NULL)
		out->address = address;
}

/* There is a command only if the file's filter replaces this one. */
static void fix_filter(
    struct exam *x, struct finding *finding, const struct kube_meta *meta)
{
	struct buf b = {0};

	if (strcmp(meta->name, "quorate-trust") != 0 ||
	    strcmp(meta->ns, ISTIO_NS) != 0)
		return;
	if (strcmp(x->address, OUR_ADDRESS) == 0)
		mesh_command(&b,
		    "kubectl --context %q apply --filename " OUR_FILTER,
		    x->m->kubectl.context);
	else
		mesh_command(&b,
		    "sed s/" OUR_ADDRESS "/%q/ " OUR_FILTER
		    " | kubectl --context %q apply --filename -",
		    x->address, x->m->kubectl.context);
	findings_command(x->r, finding, &b);
}

static void check_filter(
    struct exam *x, struct subject *s, const struct envoy_filter *filter)
{
	static const struct check pings = {"sds-keepalive", SEVERITY_PROBLEM,
	    ENFORCED_PARTLY, false,
	    "Give it the channel_args of " OUR_FILTER "."};
	static const struct check address = {"sds-address", SEVERITY_PROBLEM,
	    ENFORCED_PARTLY, false, "Set target_uri to quorate's address."};
	const char *ns = filter->meta.ns, *name = filter->meta.name;
	struct faults faults = {0};

	if (s != NULL && strcmp(ns, s->ns) != 0 && !is_mesh_wide(x, ns))
		return;
	KUBE_EACH(service, filter->services)
		check_service(x, service, &faults);
	if (faults.no_pings)
		fix_filter(x,
		    findings_find(x->r, s, &pings,
			"The EnvoyFilter %s/%s subscribes without keepalives. "
			"If a node's machine dies, Envoy keeps waiting for it "
			"and misses every revocation.",
			ns, name),
		    &filter->meta);
	if (faults.address != NULL)
		fix_filter(x,
		    findings_find(x->r, s, &address,
			"The EnvoyFilter %s/%s subscribes at %s, which is not "
			"an address of quorate, so Envoy gets no roots or "
			"CRLs.",
			ns, name, faults.address),
		    &filter->meta);
}

/* A note: a filter that was first applied after the rotation differs too. */
static void check_roots_read(struct exam *x)
{
	static const struct check differs = {"sds-roots-read", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Give all the same new value (docs/how-to/rotate-root.md)."};
	struct faults faults = {0};

	KUBE_EACH(filter, x->f->envoy_filters)
		KUBE_EACH(service, filter->services)
			check_service(x, service, &faults);
	if (faults.roots_read_differs)
		findings_find(x->r, NULL, &differs,
		    "The EnvoyFilters differ in quorate.roots_read, so some "
		    "proxies may still verify the nodes with a previous root.");
}

void sds_check(struct exam *x, struct subject *s)
{
	if (s != NULL && !x->f->envoy_filters.read)
		subject_limit(s, ENFORCED_UNKNOWN);
	KUBE_EACH(filter, x->f->envoy_filters) {
		check_filter(x, s, filter);
	}
	if (s == NULL)
		check_roots_read(x);
}
