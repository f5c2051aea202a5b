/* rules_parts.h -- What the files of rules share.  Private to rules*.c. */
#ifndef QUORATE_CLI_DOCTOR_RULES_PARTS_H
#define QUORATE_CLI_DOCTOR_RULES_PARTS_H

#include "cli/mesh/doctor/pem_compare.h"
#include "cli/mesh/doctor/rules.h"
#include "cli/kube/mesh_commands.h"
#include "cli/term/output.h"

#define ADDRESS_SIZE 600

/* The last text that was compared: most namespaces have the same. */
struct compared {
	const uint8_t *text;
	enum pem_state state;
};

struct exam {
	const struct facts *f;
	const struct mesh *m;
	struct findings *r;
	char address[ADDRESS_SIZE]; /* where proxies are to ask */
	char trust_domain[256];     /* quorate's; "": not known */
	char root_namespace[64];    /* Istio's, for mesh-wide objects */
	bool root_unseen; /* an istiod's discoverySelectors leave that out */
	struct span roots, crls; /* the CA's; empty: not known */
	struct compared last_roots, last_crls;
	struct {
		const uint8_t *text;
		json_t *issuers; /* as pem_void_issuers gives them; owned */
	} last_voided;
};

enum origin {
	OF_ISTIOD,  /* what a revision gives to new pods */
	OF_ZTUNNEL, /* a DaemonSet's pod template */
	OF_PODS     /* a row of mesh.workloads */
};

/* The settings of a proxy.  A text is "" if it is not set. */
struct proxy {
	struct subject s;
	enum origin origin;
	const struct mesh_istiod *istiod; /* only OF_ISTIOD */
	const struct mesh_chart *chart;   /* NULL for OF_PODS */
	const struct workload *pods;      /* only OF_PODS */
	bool ztunnel;
	unsigned version; /* 0: not known */
	const char *trust_domain, *cluster, *cert_provider, *audience;
	bool crl_disabled;
};

static inline bool row_is(const json_t *row, const char *member)
{
	return json_is_true(json_object_get(row, member));
}

static inline bool row_has(
    const json_t *row, const char *member, const char *text)
{
	return span_eq_str(span_str(output_string(row, member)), text);
}

/* Istio's root namespace. */
static inline const char *root_of(const struct exam *x)
{
	return x->root_namespace[0] != '\0' ? x->root_namespace
					    : x->m->kubectl.ns;
}

/* Do Istio's objects in that namespace apply to all others? */
static inline bool is_mesh_wide(const struct exam *x, const char *ns)
{
	return span_eq_str(span_str(ns), x->m->kubectl.ns) ||
	       span_eq_str(span_str(ns), x->root_namespace);
}

/* ---- rules_proxy.c ---- */

/* Sets p->s.certificates.  False: they come from a CA that has nothing to do
 * with quorate, and the other rules would only repeat that. */
bool proxy_check_source(struct exam *x, struct proxy *p);
void proxy_check_settings(struct exam *x, struct proxy *p);
/* Adds the command that changes a Helm value of the proxy's chart or, for
 * running pods, restarts them.  values NULL: there is no such value. */
void proxy_fix(struct exam *x, const struct proxy *p, struct finding *finding,
    const char *values);
/* That version, or else the assumed one; 0: not known. */
unsigned proxy_version(const struct exam *x, const char *text);
bool address_is_ours(const struct exam *x, const char *address);

/* ---- rules_cluster.c: quorate's own settings for this cluster ---- */

/* Sets x->address and x->trust_domain. */
void cluster_describe(struct exam *x);
void cluster_check_node(struct exam *x);
void cluster_check_deny_rules(struct exam *x); /* after istiod_check_all */
void cluster_check_name(struct exam *x, struct proxy *p);
void cluster_check_namespace(struct exam *x, struct subject *s, const char *id);
void cluster_check_agent(
    struct exam *x, struct subject *s, const char *account);
/* id: Istio's name for this cluster.  NULL: not registered, or not known. */
const struct ca_cluster *cluster_of(const struct exam *x, const char *id);
/* "helm upgrade ... --reuse-values " of quorate's chart. */
void cluster_chart_command(struct buf *b, const struct exam *x);
void cluster_plan_fix(struct exam *x, struct finding *finding);

/* ---- rules_istiod.c ---- */

void istiod_check_all(struct exam *x);

/* ---- rules_maps.c: the ConfigMaps in the subject's namespace ---- */

void maps_check_roots(struct exam *x, struct subject *s);
void maps_check_bundle(struct exam *x, struct subject *s);
void maps_check_crls(struct exam *x, struct subject *s);
void maps_check_ztunnel(struct exam *x, struct subject *s);

/* ---- rules_gateway.c ---- */

void gateway_check_defaults(struct exam *x);
/* The gateway or waypoint does not mount the CRLs. */
void gateway_lacks_crls(struct exam *x, struct proxy *p);

/* ---- rules_sds.c ---- */

/* The EnvoyFilters that apply to s; NULL: all of them. */
void sds_check(struct exam *x, struct subject *s);

/* ---- rules_refused.c ---- */

void refused_check(struct exam *x);

/* ---- rules_suspended.c ---- */

void suspended_check_crls(struct exam *x, struct subject *s);
void suspended_check_ztunnel(struct exam *x, struct proxy *p);

/* ---- rules_mtls.c ---- */

void origination_check(struct exam *x);
/* rules_anchor.c */
void corporate_anchor_check(struct exam *x);
void mtls_check(struct exam *x); /* after istiod_check_all */

/* ---- rules_federation.c ---- */

void federation_check(struct exam *x); /* after istiod_check_all */
void federation_check_aliases(struct exam *x, const struct mesh_config *config);

#endif
