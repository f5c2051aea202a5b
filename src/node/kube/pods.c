/* pods.c -- a pod's request for a certificate becomes a proposal: the API
 * server of this node's own cluster vouches for who asks (src/kube). */
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/kube/deny.h"
#include "node/kube/istiod.h"
#include "node/kube/mesh_roots.h"
#include "node/kube/pods.h"
#include "node/kube/token_keys.h"
#include "node/raft/proposals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "audit/audit.h"
#include "auth/jwks.h"
#include "base/clock.h"
#include "base/log_event.h"
#include "base/request_metrics.h"

#define LIFE_MIN_S 3600 /* the API server takes nothing shorter */

struct pod_issue {
	struct node *n;
	void *request; /* src/kube's */
	struct pki_csr csr;
	char uri[CA_URI_MAX + 1], requester[CA_URI_MAX + 1];
	char pod_name[254], pod_uid[64], machine[254];
	struct buf dns;
	uint64_t started_us;
	bool logged;           /* its refusal */
	struct ca_issue issue; /* borrows from all of these */
};

static void count(const struct pod_issue *i, enum code rc)
{
	request_count(REQUEST_POD_CERTIFICATE, i->n->datadir.config.cluster, rc,
	    i->started_us);
}

static void tell(struct pod_issue *i, enum code rc, const char *why)
{
	const struct kube_certificate c = {.code = rc, .why = why};

	log_event(EV_issue_refused, "pod=%s code=%s why=\"%s\"", i->pod_name,
	    code_name(rc), why);
	if (!i->logged && rc != E_UNAVAILABLE)
		audit_note(&(struct audit_own){.type = AUDIT_NOT_ISSUED,
		    .who = i->requester,
		    .what = i->uri,
		    .code = rc,
		    .why = why});
	kube_signed(i->n->kube, i->request, &c);
}

static void pod_issue_free(struct pod_issue *i)
{
	pki_csr_free(&i->csr);
	buf_free(&i->dns);
	free(i);
}

/* On the node loop's thread. */
static void on_issued(void *arg, const struct front_issued *r)
{
	struct pod_issue *i = arg;
	struct kube_certificate c = {.why = "",
	    .not_before_s = i->issue.not_before_s,
	    .not_after_s = i->issue.not_after_s,
	    .renew_s = i->n->datadir.config.kubernetes_renew_pods_ms / 1000};
	struct buf chain = {0};
	struct err e = {0};
	enum code rc = r->code;

	i->logged = r->logged;
	if (rc != E_OK)
		err_set(&e, rc, "%s", r->why);
	if (rc == E_OK)
		rc = front_chain(r, &chain, &e);
	c.chain = buf_span(&chain);
	count(i, rc);
	if (rc == E_OK)
		kube_signed(i->n->kube, i->request, &c);
	else
		tell(i, rc, e.text);
	buf_free(&chain);
	pod_issue_free(i);
}

static enum code read_csr(
    struct pod_issue *i, const struct kube_pod *pod, struct err *e)
{
	struct buf pem = {0};
	enum code rc;

	if (pod->csr.len == 0) /* that would be no reason to deny it for good */
		return err_set(e, E_DENIED,
		    "the kubelet sent no PKCS #10 request: Kubernetes 1.36 "
		    "or later is required");
	rc = pki_pem_add(&pem, "CERTIFICATE REQUEST", pod->csr, e);
	if (rc == E_OK)
		rc = pki_csr_parse(buf_span(&pem), &i->csr, e);
	buf_free(&pem);
	if (rc == E_OK &&
	    (ca_key_kind(buf_span(&i->csr.spki)) & CA_KEYS_NOT_FOR_ISTIO) != 0)
		rc = err_set(e, E_INVAL,
		    "Istio does not support this key type; use P-256, P-384, "
		    "or RSA with 2048, 3072 or 4096 bits");
	return rc == E_INVAL ? E_UNSUPPORTED : rc;
}

/* What is logged of it, but for what the node and its signer add. */
static enum code ask(
    struct pod_issue *i, const struct kube_pod *pod, struct err *e)
{
	const struct config *c = &i->n->datadir.config;
	enum code rc;

	buf_add_str(&i->dns, pod->dns);
	i->issue = (struct ca_issue){.uri = span_str(i->uri),
	    .spki = buf_span(&i->csr.spki),
	    /* notBefore lies back, and that counts. */
	    .ttl_s = pod->life_s - CA_BACKDATE_S,
	    .via = CA_VIA_POD,
	    .cluster = span_str(c->cluster),
	    .requester = span_str(i->requester),
	    .pod_name = span_str(i->pod_name),
	    .pod_uid = span_str(i->pod_uid),
	    .machine = span_str(i->machine)};
	rc = buf_check(&i->dns, e);
	if (rc == E_OK)
		rc = ca_ask_names(&i->issue, buf_span(&i->dns), e);
	if (rc == E_OK)
		proposals_issue(i->n, &i->issue, on_issued, i);
	return rc;
}

/* What the API server would not take is not signed. */
static enum code check_life(
    struct node *n, const struct kube_pod *pod, struct err *e)
{
	struct ca_view *v = node_view(n);
	uint64_t max_s = v == NULL ? LIFE_MIN_S : v->policy.ttl_max_s;

	ca_view_unref(v);
	if (pod->life_s <= CA_BACKDATE_S)
		return err_set(e, E_INVAL, "maxExpirationSeconds is too small");
	if (max_s + CA_BACKDATE_S < LIFE_MIN_S)
		return err_set(e, E_DENIED,
		    "the policy's maximum lifetime (ttl max) is %llu s, but "
		    "Kubernetes requires at least %d s for pod certificates",
		    (unsigned long long)max_s, LIFE_MIN_S - CA_BACKDATE_S);
	return E_OK;
}

/* `revoke --pod` would not find a UID that was cut short. */
static enum code check_uid(
    const struct pod_issue *i, const struct kube_pod *pod, struct err *e)
{
	if (strlen(pod->uid) < sizeof(i->pod_uid))
		return E_OK;
	return err_set(e, E_INVAL,
	    "podUID has more than %zu characters; use the UID that the API "
	    "server gave the pod",
	    sizeof(i->pod_uid) - 1);
}

static void on_pod(void *ctx, const struct kube_pod *pod, void *request)
{
	struct pod_issue *i = calloc(1, sizeof(*i));
	const struct kube_certificate none = {
	    .code = E_NOMEM, .why = "out of memory"};
	struct node *n = ctx;
	struct err e = {0};
	enum code rc;

	if (i == NULL) {
		kube_signed(n->kube, request, &none);
		return;
	}
	i->n = n;
	i->request = request;
	i->started_us = clock_mono_us();
	snprintf(i->uri, sizeof(i->uri), "spiffe://%s/ns/%s/sa/%s",
	    i->n->datadir.config.trust_domain, pod->ns, pod->account);
	snprintf(i->requester, sizeof(i->requester),
	    "system:serviceaccount:%s:%s", pod->ns, pod->account);
	snprintf(i->pod_name, sizeof(i->pod_name), "%s", pod->name);
	snprintf(i->pod_uid, sizeof(i->pod_uid), "%s", pod->uid);
	snprintf(i->machine, sizeof(i->machine), "%s", pod->machine);
	rc = read_csr(i, pod, &e);
	if (rc == E_OK)
		rc = check_uid(i, pod, &e);
	if (rc == E_OK)
		rc = check_life(n, pod, &e);
	if (rc == E_OK)
		rc = ask(i, pod, &e);
	if (rc == E_OK)
		return;
	count(i, rc);
	tell(i, rc, e.text);
	pod_issue_free(i);
}

enum code pods_start(struct node *n, struct err *e)
{
	const struct config *c = &n->datadir.config;
	const struct kube_config k = {.server = c->kubernetes_server,
	    .credentials = c->kubernetes_credentials,
	    .identity = c->kubernetes_identity,
	    .service = {.name = c->kubernetes_service,
		.grpc = c->port_grpc,
		.https = c->port_https,
		.http = c->port_http},
	    .namespaces = {.selectors = c->kubernetes_namespace_selectors.v,
		.selectors_n = c->kubernetes_namespace_selectors.n,
		.excluded = c->kubernetes_exclude_namespaces.v,
		.excluded_n = c->kubernetes_exclude_namespaces.n},
	    .protocols_only = c->kubernetes_protocols_only,
	    .mirrors = deny_mirrors(n, c->cluster),
	    .judge = mesh_roots_judge,
	    .sign = on_pod,
	    .vouches = istiod_vouches,
	    .token_keys = token_keys_heard,
	    .key_misses = jwks_misses,
	    .ctx = n};

	/* A witness serves no cluster. */
	return k.server[0] == '\0' || c->role == ROLE_WITNESS
		   ? E_OK
		   : kube_start(&n->kube, &k, e);
}
