/* Rules for EnvoyFilters that make Envoy subscribe to quorate's roots and CRLs,
 * as deploy/istio/revocation.yaml does. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"

#define OUR_FILTER "deploy/istio/revocation.yaml"
#define OUR_ADDRESS "quorate.quorate-system.svc:8443" /* in that file */

struct faults {
	bool no_pings;
	const char *address;      /* one that is not quorate's; NULL: none */
	const json_t *roots_read; /* the last value; may be NULL */
	bool roots_read_differs;
};

static bool has_pings(const json_t *args)
{
	/* Without the second, gRPC stops after two pings. */
	return json_object_get(args, "grpc.keepalive_time_ms") != NULL &&
	       json_object_get(args, "grpc.http2.max_pings_without_data") !=
		   NULL;
}

static void check_service(
    const struct exam *x, const json_t *service, struct faults *out)
{
	const char *address = output_string(service, "target_uri");
	const json_t *args =
	    json_object_get(json_object_get(service, "channel_args"), "args");
	const json_t *read = json_object_get(args, "quorate.roots_read");
	bool ours = address_is_ours(x, address);

	if (!ours && !row_has(service, "stat_prefix", "quorate"))
		return;
	out->no_pings = out->no_pings || !has_pings(args);
	if (read != NULL) {
		out->roots_read_differs |= out->roots_read != NULL &&
					   !json_equal(read, out->roots_read);
		out->roots_read = read;
	}
	if (!ours && x->f->view != NULL)
		out->address = address;
}

/* The JSON parser limits the depth. */
static void search(const struct exam *x, json_t *o, struct faults *out)
{
	const char *key;
	json_t *value;
	size_t i;

	json_array_foreach(o, i, value)
	{
		search(x, value, out);
	}
	json_object_foreach(o, key, value)
	{
		if (strcmp(key, "google_grpc") == 0)
			check_service(x, value, out);
		else
			search(x, value, out);
	}
}

/* There is a command only if the file's filter replaces this one. */
static void fix_filter(struct exam *x, json_t *finding, const json_t *metadata)
{
	struct buf b = {0};

	if (!row_has(metadata, "name", "quorate-trust") ||
	    !row_has(metadata, "namespace", ISTIO_NS))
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

static void check_filter(struct exam *x, struct subject *s, json_t *filter)
{
	static const struct check pings = {"sds-keepalive", SEVERITY_PROBLEM,
	    ENFORCED_PARTLY, false,
	    "Give it the channel_args of " OUR_FILTER "."};
	static const struct check address = {"sds-address", SEVERITY_PROBLEM,
	    ENFORCED_PARTLY, false, "Set target_uri to quorate's address."};
	const json_t *metadata = json_object_get(filter, "metadata");
	const char *ns = output_string(metadata, "namespace");
	const char *name = output_string(metadata, "name");
	struct faults faults = {0};

	if (s != NULL && strcmp(ns, s->ns) != 0 && !is_mesh_wide(x, ns))
		return;
	search(x, json_object_get(filter, "spec"), &faults);
	if (faults.no_pings)
		fix_filter(x,
		    findings_find(x->r, s, &pings,
			"The EnvoyFilter %s/%s subscribes without keepalives. "
			"If a node's machine dies, Envoy keeps waiting for it "
			"and misses every revocation.",
			ns, name),
		    metadata);
	if (faults.address != NULL)
		fix_filter(x,
		    findings_find(x->r, s, &address,
			"The EnvoyFilter %s/%s subscribes at %s, which is not "
			"an address of quorate, so Envoy gets no roots or "
			"CRLs.",
			ns, name, faults.address),
		    metadata);
}

/* A note: a filter that was first applied after the rotation differs too. */
static void check_roots_read(struct exam *x)
{
	static const struct check differs = {"sds-roots-read", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Give all the same new value (docs/how-to/rotate-root.md)."};
	struct faults faults = {0};

	search(x, x->f->envoy_filters, &faults);
	if (faults.roots_read_differs)
		findings_find(x->r, NULL, &differs,
		    "The EnvoyFilters differ in quorate.roots_read, so some "
		    "proxies may still verify the nodes with a previous root.");
}

void sds_check(struct exam *x, struct subject *s)
{
	json_t *filter;
	size_t i;

	if (s != NULL && x->f->envoy_filters == NULL)
		subject_limit(s, ENFORCED_UNKNOWN);
	json_array_foreach(x->f->envoy_filters, i, filter)
	{
		check_filter(x, s, filter);
	}
	if (s == NULL)
		check_roots_read(x);
}
