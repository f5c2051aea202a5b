/* istio.c -- istio.v1.auth.IstioCertificateService/CreateCertificate, as
 * unmodified Istio agents call it: who asks, what for, and the chain. */
#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>

#include "audit/audit.h"
#include "base/clock.h"
#include "base/log_event.h"
#include "base/request_metrics.h"
#include "ca/model/names.h"
#include "front/core/service.h"
#include "front/grpc/health.h"
#include "pki/pki.h"

/* ---- The answer ---- */

/* One request: to the node loop, and back to the loop that asked. */
struct issued {
	struct grpc_later later;
	struct auth_identity id;
	char client[48];
	struct pki_csr csr;
	struct ca_issue issue; /* borrows from id and csr */
	/* Asked for by an agent, which is id but for its uri; no ns: nobody. */
	struct spiffe_id pod;
	char pod_name[254], pod_uid[64]; /* of that pod, once it is found */
	bool unconfirmed;                /* no API server has answered */
	struct span token; /* to be reviewed, the call's; empty: it is not */
	const struct ca_cluster *cluster; /* the view's */
	const struct front_ops *ops;
	enum request_protocol protocol;
	uint64_t started_us;
	/* The answer */
	enum code code;
	bool logged;
	struct err err;
	struct buf certs[2 + PKI_CHAIN_MAX]; /* DER, from the leaf up */
	size_t certs_n;
	struct buf root_bundle;
};

/* Every request ends here.  id.cluster is empty until a credential has been
 * verified, and then a name from the log. */
static void issued_end(struct issued *i, enum code rc)
{
	request_count(i->protocol, i->id.cluster, rc, i->started_us);
	pki_csr_free(&i->csr);
	for (size_t k = 0; k < i->certs_n; k++)
		buf_free(&i->certs[k]);
	buf_free(&i->root_bundle);
	free(i);
}

/* Leaf, issuer, the CAs above it, and all roots as the last element
 * (docs/concepts/istio-integration.md). */
static enum code encode_chain(
    const struct issued *i, struct buf *out, struct err *e)
{
	struct buf pem[2 + PKI_CHAIN_MAX] = {{0}};
	struct span chain[3 + PKI_CHAIN_MAX];
	enum code rc = E_OK;
	size_t n = 0;

	for (; n < i->certs_n && rc == E_OK; n++) {
		rc = pki_pem_add(
		    &pem[n], "CERTIFICATE", buf_span(&i->certs[n]), e);
		chain[n] = buf_span(&pem[n]);
	}
	chain[n++] = buf_span(&i->root_bundle);
	if (rc == E_OK)
		rc = wire_csr_response_encode(out, chain, n, e);
	for (size_t k = 0; k < i->certs_n; k++)
		buf_free(&pem[k]);
	return rc;
}

/* Of somebody who has shown an identity. */
static void note_refusal(
    const struct issued *i, enum code rc, const struct err *e)
{
	if (rc != E_OK && rc != E_UNAVAILABLE && !i->logged)
		audit_note(&(struct audit_own){.type = AUDIT_NOT_ISSUED,
		    .client = i->client,
		    .who = i->id.requester,
		    .what = i->id.uri,
		    .code = rc,
		    .why = e->text});
}

/* id->cluster is empty if the caller is not authenticated. */
static void refuse(struct grpc_call *call, const struct auth_identity *id,
    enum code rc, const struct err *e)
{
	char client[48], pod[sizeof(*id)];

	if (rc == E_UNAUTH) {
		caller_note_failure(call, rc, e);
		grpc_fail_err(call, rc, e);
		return;
	}
	metric_inc(M_issue_refused);
	link_client(grpc_link(call), client);
	/* Not id->uri, which a request for another identity chooses. */
	snprintf(pod, sizeof(pod), "%s %s %s %s", id->cluster, id->ns, id->sa,
	    id->pod_name);
	if (id->cluster[0] == '\0')
		log_event_by_cause(EV_issue_refused, "no caller", client,
		    "client=%s code=%s why=\"%s\"", client, code_name(rc),
		    e->text);
	else
		log_event_by_cause(EV_issue_refused, code_name(rc), pod,
		    "client=%s code=%s why=\"%s\" cluster=%s pod=%s "
		    "identity=%s",
		    client, code_name(rc), e->text, id->cluster, id->pod_name,
		    id->uri);
	grpc_fail_err(call, rc, e);
}

static void answer(struct grpc_call *call, struct issued *i)
{
	struct buf message;

	buf_init(&message);
	if (i->code == E_OK)
		i->code = encode_chain(i, &message, &i->err);
	if (i->code == E_OK) {
		issue_count(&i->issue);
		grpc_reply(call, buf_span(&message));
	} else if (i->code == E_UNAVAILABLE) {
		metric_inc(M_issue_unknown);
		grpc_fail_err(call, i->code, &i->err);
	} else {
		refuse(call, &i->id, i->code, &i->err);
	}
	buf_free(&message);
}

static bool renew_held(struct grpc_call *call, struct issued *i);

/* ztunnel retries for ever on the one connection that it has, and a sidecar's
 * agent five times.  A Service leaves that connection at an unready node, so
 * they must be told to connect again, perhaps to a node that can answer. */
static bool should_reconnect(
    const struct grpc_call *call, enum code rc, bool node_agent)
{
	return rc != E_OK &&
	       ((node_agent && rc == E_UNAVAILABLE) || !health_is_ready(call));
}

static void on_return(struct grpc_later *l, struct grpc_call *call)
{
	struct issued *i = (struct issued *)(void *)l;

	if (call != NULL && i->unconfirmed && !i->issue.has_parent &&
	    renew_held(call, i))
		return;
	if (call != NULL &&
	    ((i->unconfirmed && i->code != E_OK) ||
		should_reconnect(call, i->code, i->pod.ns.len > 0)))
		grpc_goodbye(call);
	note_refusal(i, i->code, &i->err); /* also if the caller has left */
	if (call != NULL)
		answer(call, i);
	issued_end(i, i->code);
}

static bool copy_chain(struct issued *i, const struct front_issued *r)
{
	bool ok = buf_add_span(&i->certs[0], r->cert) &&
		  buf_add_span(&i->certs[1], r->issuer_cert);

	i->certs_n = 2 + r->above.n;
	for (size_t k = 0; ok && k < r->above.n; k++)
		ok = buf_add_span(&i->certs[2 + k], r->above.certs[k]);
	return ok && buf_add_span(&i->root_bundle, r->root_bundle);
}

/* On the node loop's thread. */
static void on_issued(void *arg, const struct front_issued *r)
{
	struct issued *i = arg;

	i->code = r->code;
	i->logged = r->logged;
	if (r->code != E_OK)
		err_set(&i->err, r->code, "%s", r->why);
	else if (!copy_chain(i, r))
		i->code = err_nomem(&i->err);
	grpc_return(&i->later);
}

/* ---- Agents, which ask for the pods beside them ---- */

static void name_pod(
    struct issued *i, struct span name, struct span uid, struct span machine)
{
	(void)span_copy(i->pod_name, sizeof(i->pod_name), name);
	(void)span_copy(i->pod_uid, sizeof(i->pod_uid), uid);
	(void)span_copy(i->id.machine, sizeof(i->id.machine), machine);
	i->issue.pod_name = span_str(i->pod_name);
	i->issue.pod_uid = span_str(i->pod_uid);
	i->issue.machine = span_str(i->id.machine);
}

/* Makes the request a renewal of what the log shows that the agent holds. */
static enum code find_held(struct issued *i, const struct ca *ca, struct err *e)
{
	struct wire_memory *mem = NULL;
	const struct ca_issue *held;
	struct ca_entry *en;
	struct ca_record rec;
	enum code rc =
	    ca_record_held(ca, i->issue.agent_uid, i->issue.uri, &rec, e);

	if (rc != E_OK || (en = issue_decode(&rec, &mem, &rc, e)) == NULL)
		return rc;
	held = &en->u.issue;
	name_pod(i, held->pod_name, held->pod_uid, held->machine);
	memcpy(i->issue.parent, held->serial, sizeof(i->issue.parent));
	i->issue.has_parent = true;
	wire_free(mem);
	free(en);
	return E_OK;
}

/* False: the refusal that i has stands.  A token that operators want reviewed
 * is never accepted without its API server. */
static bool renew_held(struct grpc_call *call, struct issued *i)
{
	const struct front_ops *ops = i->ops;
	struct ca *ca;
	void *token;
	enum code rc;

	if (i->pod.ns.len == 0 || i->token.len > 0 ||
	    ops->read_begin(ops->ctx, UINT64_MAX, &ca, &token, NULL) != E_OK)
		return false;
	rc = find_held(i, ca, NULL);
	ops->read_end(ops->ctx, token);
	if (rc != E_OK)
		return false;
	grpc_later(&i->later, call, on_return);
	ops->issue(ops->ctx, &i->issue, on_issued, i);
	return true;
}

/* On any thread. */
static void on_found(void *arg, const struct front_found *f)
{
	struct issued *i = arg;
	const struct front_ops *ops = i->ops;

	if (f->code != E_OK) {
		i->code = err_set(&i->err, f->code, "%s", f->why);
		i->unconfirmed = f->code == E_UNAVAILABLE;
		grpc_return(&i->later);
		return;
	}
	if (i->pod.ns.len > 0)
		name_pod(i, span_str(f->pod_name), span_str(f->pod_uid),
		    span_str(f->machine));
	ops->issue(ops->ctx, &i->issue, on_issued, i);
}

/* ---- What for ---- */

static enum code check_csr(const struct wire_csr_request *r,
    const struct auth_identity *id, struct pki_csr *csr, struct err *e)
{
	enum code rc = pki_csr_parse(r->csr, csr, e);

	ERR_clear_error(); /* of a CSR that did not parse */
	if (rc != E_OK)
		return err_wrap(e, rc, "the CSR");
	if (csr->many_uris ||
	    (csr->uri.len > 0 && !span_eq_str(buf_span(&csr->uri), id->uri)))
		return err_set(e, E_INVAL,
		    "the CSR requests a URI other than the caller's identity, "
		    "%s",
		    id->uri);
	return E_OK;
}

static void find_pod(struct issued *i)
{
	const struct front_neighbour n = {.cluster = i->cluster,
	    .agent_ns = i->id.ns,
	    .agent_sa = i->id.sa,
	    .agent_pod = i->id.pod_name,
	    .agent_uid = i->id.pod_uid,
	    .token = i->token,
	    .audiences = i->cluster->audiences,
	    .audiences_n = i->cluster->audiences_n,
	    .ns = i->pod.ns,
	    .sa = i->pod.sa};

	i->ops->neighbour(i->ops->ctx, &n, on_found, i);
}

/* What is logged of it, but for what the node and its signer add. */
static enum code ask(
    struct grpc_call *call, struct issued *i, uint64_t ttl_s, struct err *e)
{
	struct grpc_thread *g = grpc_ctx(call);
	const struct front_ops *ops = &g->front->ops;
	const struct auth_identity *id = &i->id;
	enum code rc;

	i->issue = (struct ca_issue){.uri = span_str(id->uri),
	    .spki = buf_span(&i->csr.spki),
	    .ttl_s = ttl_s,
	    .via = i->pod.ns.len > 0 ? CA_VIA_POD : id->via,
	    .cluster = span_str(id->cluster),
	    .requester = span_str(id->requester),
	    .pod_name = span_str(id->pod_name),
	    .pod_uid = span_str(id->pod_uid),
	    .machine = span_str(id->machine),
	    .has_parent = id->via == CA_VIA_CERT};
	if (i->pod.ns.len > 0) {
		i->issue.agent_name = span_str(id->pod_name);
		i->issue.agent_uid = span_str(id->pod_uid);
	}
	memcpy(i->issue.parent, id->parent, sizeof(i->issue.parent));
	if ((rc = ca_ask_names(&i->issue, buf_span(&i->csr.dns), e)) != E_OK)
		return rc;
	grpc_later(&i->later, call, on_return);
	if (i->pod.ns.len > 0 || i->token.len > 0)
		find_pod(i);
	else
		ops->issue(ops->ctx, &i->issue, on_issued, i);
	return E_OK;
}

/* Istio's ztunnel names the pod's identity; its token says who it is itself. */
static enum code take_pod(struct grpc_call *call, struct issued *i,
    const struct wire_csr_request *r, struct err *e)
{
	struct grpc_thread *g = grpc_ctx(call);
	enum code rc;

	if (r->impersonated.len == 0)
		return E_OK;
	if (i->id.via != CA_VIA_TOKEN || i->id.pod_uid[0] == '\0')
		return err_set(e, E_DENIED,
		    "a request for another identity needs a service-account "
		    "token that is bound to a pod");
	snprintf(i->id.uri, sizeof(i->id.uri), "%.*s", (int)r->impersonated.len,
	    (const char *)r->impersonated.p);
	rc = spiffe_parse(
	    span_str(i->id.uri), g->view->trust_domain, &i->pod, e);
	return rc == E_OK ? E_OK : err_wrap(e, rc, "ImpersonatedIdentity");
}

/* Where operators want its API server to be asked about each token. */
static void take_token(struct grpc_call *call, struct issued *i)
{
	struct grpc_thread *g = grpc_ctx(call);

	i->ops = &g->front->ops;
	i->cluster = ca_view_cluster(g->view, span_str(i->id.cluster));
	if (i->id.via == CA_VIA_TOKEN && i->cluster != NULL &&
	    i->cluster->token_review)
		i->token = caller_token(call);
}

static enum code check_request(const struct wire_csr_request *r, struct err *e)
{
	if (r->validity_s < 0)
		return err_set(e, E_INVAL, "validity_duration is negative");
	if (r->csr.len == 0)
		return err_set(e, E_INVAL, "the request has no CSR");
	return E_OK;
}

/* After an error, *refused is what is known of the caller. */
static enum code create(struct grpc_call *call,
    const struct wire_csr_request *r, struct auth_identity *refused,
    struct err *e)
{
	struct issued *i;
	enum code rc;

	if ((i = calloc(1, sizeof(*i))) == NULL)
		return err_nomem(e);
	i->protocol = r->impersonated.len > 0 ? REQUEST_ZTUNNEL : REQUEST_ISTIO;
	i->started_us = clock_mono_us();
	if ((rc = caller_identify(call, &i->id, e)) != E_OK) {
		*refused = i->id;
		issued_end(i, rc);
		return rc;
	}
	link_known(grpc_link(call), RANK_WORKLOAD);
	link_client(grpc_link(call), i->client);
	rc = check_request(r, e);
	if (rc == E_OK)
		rc = take_pod(call, i, r, e);
	if (rc == E_OK)
		take_token(call, i);
	if (rc == E_OK)
		rc = check_csr(r, &i->id, &i->csr, e);
	if (rc == E_OK)
		rc = ask(call, i, (uint64_t)r->validity_s, e);
	if (rc != E_OK) {
		note_refusal(i, rc, e);
		*refused = i->id;
		issued_end(i, rc);
	}
	return rc;
}

void istio_create_certificate(struct grpc_call *call, struct span message)
{
	struct wire_memory *mem = NULL;
	struct wire_csr_request r;
	struct auth_identity refused = {0};
	struct err err = {0};
	enum code rc = wire_csr_request_decode(message, &r, &mem, &err);

	if (rc != E_OK) {
		request_count(REQUEST_ISTIO, "", rc, 0);
	} else {
		rc = create(call, &r, &refused, &err);
		if (should_reconnect(call, rc, r.impersonated.len > 0))
			grpc_goodbye(call);
	}
	if (rc != E_OK)
		refuse(call, &refused, rc, &err);
	wire_free(mem);
}
