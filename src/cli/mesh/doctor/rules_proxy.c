/* Rules for the settings that istiod's templates, ztunnel's template and
 * running pods have in common.  A wrong setting of a template and of the pods
 * that were made from it is one finding, whose commands change the first and
 * then restart the others. */
#include <string.h>

#include "base/text.h"
#include "cli/mesh/doctor/rules_parts.h"

#define RESTART "Correct the setting, then restart the pods that have it."
#define UPGRADE "; see docs/reference/istio-versions.md."

/* ---- Fixes ---- */

static void restart(struct buf *b, const struct exam *x, const struct proxy *p)
{
	const char *obstacle = mesh_restart_obstacle(p->pods);
	const char *name = p->pods->name;

	/* A change of their template replaces these pods. */
	if (obstacle == NULL && (p->ztunnel || p->pods->managed)) {
		mesh_kubectl_command(b, x->m, p->s.ns);
		mesh_command(b, "rollout status %q", name);
	} else if (obstacle == NULL) {
		mesh_restart_command(b, x->m, p->pods);
	} else {
		mesh_command(b, "# %q in %q: %s", name, p->s.ns, obstacle);
	}
}

void proxy_fix(struct exam *x, const struct proxy *p, struct finding *finding,
    const char *values)
{
	struct buf b = {0};

	if (p->origin != OF_PODS && values != NULL &&
	    !mesh_is_from_helm(p->chart)) {
		mesh_command(&b, "# " MESH_ISTIOCTL_FORGETS);
		findings_command(x->r, finding, &b);
	}
	if (p->origin == OF_PODS)
		restart(&b, x, p);
	else if (values != NULL && p->origin == OF_ZTUNNEL)
		mesh_ztunnel_command(&b, x->m, p->chart, values);
	else if (values != NULL)
		mesh_istiod_command(&b, x->m, p->chart, values);
	findings_command(x->r, finding, &b);
}

/* ---- Where certificates come from ---- */

static bool is_address(const char *address, struct span host, unsigned port)
{
	char text[ADDRESS_SIZE];

	snprintf(text, sizeof(text),
	    host.len > 0 && memchr(host.p, ':', host.len) != NULL ? "[%.*s]:%u"
								  : "%.*s:%u",
	    SPAN_ARG(host), port);
	return strcmp(address, text) == 0;
}

/* Only the names in a node's certificate pass a proxy's TLS check.  The view
 * does not have the gRPC ports of nodes, so any port counts for those. */
bool address_is_ours(const struct exam *x, const char *address)
{
	const struct ca_view *v = x->f->view;
	const struct config *c = &x->f->node.config;
	const char *colon = strrchr(address, ':');
	uint64_t port = 0;

	if (strncmp(address, "https://", 8) == 0)
		address += 8;
	if (colon == NULL || !decimal_read(span_str(colon + 1), &port))
		return false;
	for (size_t i = 0; x->f->has_chart && i < c->api_addresses.n; i++)
		if (is_address(address, span_str(c->api_addresses.v[i]),
			(unsigned)port))
			return port == c->port_grpc;
	for (size_t i = 0; v != NULL && i < v->nodes_n; i++)
		for (size_t j = 0; j < v->nodes[i].api_addresses_n; j++)
			if (!v->nodes[i].removed &&
			    port != v->nodes[i].api_port &&
			    is_address(address, v->nodes[i].api_addresses[j],
				(unsigned)port))
				return true;
	return false;
}

static bool is_istiod_address(const char *address)
{
	const char *colon = strrchr(address, ':');

	return address[0] == '\0' ||
	       (colon != NULL && (strcmp(colon, ":15012") == 0 ||
				     strcmp(colon, ":15010") == 0));
}

static bool has_delegated_ca(const struct exam *x, const char *id)
{
	const struct ca_cluster *c = cluster_of(x, id);
	const struct ca_issuer *issuer;
	char name[CA_ISSUER_NAME_MAX + 1];

	if (c == NULL || !x->m->plugged_in)
		return false;
	snprintf(name, sizeof(name), "%.*s.istiod", SPAN_ARG(c->name));
	issuer = ca_view_issuer_named(x->f->view, span_str(name), x->f->now_s);
	return issuer != NULL && issuer->state == CA_ISSUER_ACTIVE;
}

/* In a remote cluster it cannot be seen, and is assumed. */
static bool istiod_signs(const struct exam *x, const struct proxy *p)
{
	const struct mesh_istiod *istiod = p->istiod;

	if (istiod == NULL)
		istiod = mesh_istiod_of(x->m, p->origin == OF_PODS
						  ? p->pods->revision
						  : p->chart->revision);
	if (istiod == NULL && x->m->istiods.n > 0)
		istiod = &x->m->istiods.v[0];
	return istiod == NULL || istiod->ca;
}

static void fix_address(
    struct exam *x, const struct proxy *p, struct finding *finding)
{
	char value[ADDRESS_SIZE + 20];

	snprintf(value, sizeof(value), "%scaAddress=%s",
	    p->ztunnel ? "" : "global.", x->address);
	proxy_fix(x, p, finding, value);
}

static bool check_istiod_source(struct exam *x, struct proxy *p)
{
	static const struct check off = {
	    "ca-address", SEVERITY_PROBLEM, ENFORCED_YES, true, RESTART};
	static const struct check own = {"other-ca", SEVERITY_PROBLEM,
	    ENFORCED_NO, false, "Migrate the mesh to quorate."};
	static const struct check delegated = {"delegated-ca", SEVERITY_NOTE,
	    ENFORCED_PARTLY, false,
	    "None is needed. To revoke single workloads, let them request "
	    "their certificates from quorate."};

	if (!istiod_signs(x, p)) {
		fix_address(x, p,
		    findings_find(x->r, &p->s, &off,
			"Proxies request certificates from istiod, whose CA is "
			"turned off, so they get none."));
		return true;
	}
	p->s.certificates = "istiod";
	if (x->m->plugged_in && x->f->view == NULL) {
		subject_limit(&p->s, ENFORCED_UNKNOWN);
		return false;
	}
	if (has_delegated_ca(x, p->cluster)) {
		p->s.certificates = "delegated";
		findings_find(x->r, &p->s, &delegated,
		    "istiod signs with a subordinate CA. Its certificates can "
		    "only be revoked together, with `quorate issuer revoke`.");
		return true;
	}
	cluster_plan_fix(
	    x, findings_find(x->r, &p->s, &own,
		   "Certificates come from istiod's own CA, so quorate cannot "
		   "revoke them."));
	return false;
}

/* The root ConfigMaps show whether its issuer is quorate. */
static void report_istio_csr(struct exam *x, struct proxy *p)
{
	static const struct check csr = {"istio-csr", SEVERITY_NOTE,
	    ENFORCED_PARTLY, false,
	    "None is needed. To do without istio-csr, migrate the mesh."};

	p->s.certificates = "istio-csr";
	cluster_plan_fix(
	    x, findings_find(x->r, &p->s, &csr,
		   "Certificates come from istio-csr. quorate can revoke only "
		   "those that it issued as istio-csr's issuer."));
}

static void check_other_source(struct exam *x, struct proxy *p)
{
	static const struct check other = {"ca-address", SEVERITY_PROBLEM,
	    ENFORCED_NO, false,
	    "If another CA serves the mesh at that address, use `quorate "
	    "migrate plan` instead of these commands. Otherwise, correct the "
	    "address and restart the pods that have it."};

	if (x->f->view == NULL) {
		p->s.certificates = "unknown";
		subject_limit(&p->s, ENFORCED_UNKNOWN);
	} else {
		p->s.certificates = "other";
		fix_address(x, p,
		    findings_find(x->r, &p->s, &other,
			"Proxies request certificates from %s, which is not an "
			"address of quorate.",
			p->s.ca_address));
	}
}

bool proxy_check_source(struct exam *x, struct proxy *p)
{
	static const struct check foreign = {"other-ca", SEVERITY_PROBLEM,
	    ENFORCED_NO, false,
	    "Remove that volume from the pods, so that they use quorate."};
	bool of_pods = p->origin == OF_PODS;

	p->s.certificates = "quorate";
	if (of_pods &&
	    strstr(p->pods->pod_signer, "quorate.io/workload") != NULL) {
		p->s.certificates = "kubelet";
		return true;
	}
	if (of_pods && p->pods->socket) {
		p->s.certificates = "other";
		findings_find(x->r, &p->s, &foreign,
		    "Certificates and roots come from another SDS server, such "
		    "as SPIRE, through a mounted socket.");
		return false;
	}
	if (address_is_ours(x, p->s.ca_address))
		return true;
	if (is_istiod_address(p->s.ca_address))
		return check_istiod_source(x, p);
	if (strstr(p->s.ca_address, "istio-csr") != NULL) {
		report_istio_csr(x, p);
		return true;
	}
	check_other_source(x, p);
	return false;
}

/* ---- Versions ---- */

unsigned proxy_version(const struct exam *x, const char *text)
{
	unsigned v = mesh_version_of(text);

	return v != 0 ? v : x->f->assumed_version;
}

static void check_version(struct exam *x, struct proxy *p)
{
	static const struct check unknown = {"version-unknown",
	    SEVERITY_UNKNOWN, ENFORCED_UNKNOWN, false,
	    "Run this command again with --assume-version and the version of "
	    "those images."};
	static const struct check old_istio = {"version", SEVERITY_PROBLEM,
	    ENFORCED_NO, false,
	    "Upgrade Istio to 1.27 or later, then restart the pods" UPGRADE};
	static const struct check old_ztunnel = {"version", SEVERITY_PROBLEM,
	    ENFORCED_NO, false, "Upgrade ztunnel to 1.31 or later" UPGRADE};
	static const struct check half_ztunnel = {"version", SEVERITY_PROBLEM,
	    ENFORCED_PARTLY, false, "Upgrade ztunnel to 1.31 or later" UPGRADE};

	if (p->ztunnel)
		suspended_check_ztunnel(x, p);
	if (p->version == 0)
		findings_find(x->r, &p->s, &unknown,
		    "The image's tag does not show the version of Istio, and "
		    "old versions ignore CRLs.");
	else if (!p->ztunnel && p->version < MESH_VERSION(1, 27, 0))
		proxy_fix(x, p,
		    findings_find(x->r, &p->s, &old_istio,
			"Proxies of Istio before 1.27 ignore CRLs."),
		    NULL);
	else if (p->ztunnel && p->version < MESH_VERSION(1, 29, 0))
		findings_find(x->r, &p->s, &old_ztunnel,
		    "ztunnel before 1.29 ignores CRLs.");
	else if (p->ztunnel && p->version < MESH_VERSION(1, 31, 0))
		findings_find(x->r, &p->s, &half_ztunnel,
		    "ztunnel before 1.31 refuses revoked clients, but accepts "
		    "revoked servers and keeps open connections.");
}

/* ---- Settings ---- */

static void check_trust_domain(struct exam *x, struct proxy *p)
{
	static const struct check wrong = {"trust-domain", SEVERITY_PROBLEM,
	    ENFORCED_YES, true,
	    RESTART " Authorization policies that name principals need the "
		    "same trust domain."};
	char value[300];

	if (p->trust_domain[0] == '\0' || x->trust_domain[0] == '\0' ||
	    strcmp(p->trust_domain, x->trust_domain) == 0)
		return;
	snprintf(
	    value, sizeof(value), "meshConfig.trustDomain=%s", x->trust_domain);
	proxy_fix(x, p,
	    findings_find(x->r, &p->s, &wrong,
		"Istio uses the trust domain %s, but quorate issues for %s, so "
		"proxies get no certificate that their peers accept.",
		p->trust_domain, x->trust_domain),
	    value);
}

static void check_audience(struct exam *x, struct proxy *p)
{
	static const struct check wrong = {
	    "token-audience", SEVERITY_PROBLEM, ENFORCED_YES, true, RESTART};
	const struct ca_cluster *c = cluster_of(x, p->cluster);
	char value[400];

	if (c == NULL || c->audiences_n == 0 || p->audience[0] == '\0')
		return;
	for (size_t i = 0; i < c->audiences_n; i++)
		if (span_eq_str(c->audiences[i], p->audience))
			return;
	snprintf(value, sizeof(value), "global.sds.token.aud=%.*s",
	    SPAN_ARG(c->audiences[0]));
	proxy_fix(x, p,
	    findings_find(x->r, &p->s, &wrong,
		"Service-account tokens have the audience %s, which quorate "
		"does not accept from cluster %.*s.",
		p->audience, SPAN_ARG(c->name)),
	    value);
}

static void check_crl_settings(struct exam *x, struct proxy *p)
{
	static const struct check provider = {
	    "cert-provider", SEVERITY_PROBLEM, ENFORCED_NO, false, RESTART};
	static const struct check disabled = {"crl-disabled", SEVERITY_PROBLEM,
	    ENFORCED_NO, false,
	    "Remove the variable from proxyMetadata, or set it to T, which "
	    "means true and stays a string in Helm. It may also be in a "
	    "ProxyConfig or in the annotation proxy.istio.io/config. Then "
	    "restart the pods that have it."};
	static const struct check peer_crl = {"ztunnel-crl", SEVERITY_PROBLEM,
	    ENFORCED_NO, false,
	    "Set peerCaCrl.enabled=true, which restarts ztunnel."};

	if (p->cert_provider[0] != '\0' &&
	    strcmp(p->cert_provider, "istiod") != 0)
		proxy_fix(x, p,
		    findings_find(x->r, &p->s, &provider,
			"pilotCertProvider is %s, so proxies mount neither "
			"quorate's roots nor its CRLs.",
			p->cert_provider),
		    "global.pilotCertProvider=istiod");
	if (p->crl_disabled && p->ztunnel)
		proxy_fix(x, p,
		    findings_find(x->r, &p->s, &peer_crl,
			"ztunnel does not load quorate's CRLs, so it ignores "
			"every revocation."),
		    "peerCaCrl.enabled=true");
	else if (p->crl_disabled)
		proxy_fix(x, p,
		    findings_find(x->r, &p->s, &disabled,
			"Proxies have PILOT_ENABLE_CA_CRL=false, so they "
			"ignore the CRLs that they mount."),
		    "meshConfig.defaultConfig.proxyMetadata."
		    "PILOT_ENABLE_CA_CRL=T");
}

void proxy_check_settings(struct exam *x, struct proxy *p)
{
	bool has_token = strcmp(p->s.certificates, "quorate") == 0;

	check_version(x, p);
	check_crl_settings(x, p);
	check_trust_domain(x, p);
	if (has_token) {
		cluster_check_name(x, p);
		check_audience(x, p);
	}
}
