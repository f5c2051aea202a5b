/* caller.c -- who calls a gRPC service: whose token it shows, or whose
 * certificate. */
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "audit/audit.h"
#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"
#include "front/core/service.h"
#include "wire/wire.h"

struct span caller_token(const struct grpc_call *call)
{
	static const char scheme[] = "Bearer ";
	const size_t n = sizeof(scheme) - 1;
	struct span s = grpc_authorization(call);

	if (s.len < n || strncasecmp((const char *)s.p, scheme, n) != 0)
		return SPAN_EMPTY;
	s = span_of(s.p + n, s.len - n);
	while (s.len > 0 && s.p[0] == ' ')
		s = span_of(s.p + 1, s.len - 1);
	return s;
}

static enum code find_logged(const struct front_ops *ops, uint64_t index,
    const uint8_t serial[CA_SERIAL_LEN], struct buf *out, struct err *e)
{
	struct ca_record rec;
	struct ca *ca;
	void *token;
	enum code rc = ops->read_begin(ops->ctx, index, &ca, &token, e);

	if (rc != E_OK)
		return rc;
	rc = ca_record_by_serial(ca, serial, &rec, e);
	if (rc == E_NOTFOUND)
		rc = err_set(e, E_UNAVAILABLE,
		    "the client certificate is not in this node's log yet");
	else if (rc == E_OK && !buf_add_span(out, rec.raw))
		rc = err_nomem(e);
	ops->read_end(ops->ctx, token);
	return rc;
}

/* The entry of a certificate that the log or this node's journal has.  A record
 * leaves the journal only after it is logged, so the journal comes first. */
static enum code find_entry(const struct front_ops *ops,
    const uint8_t serial[CA_SERIAL_LEN], struct buf *out, struct err *e)
{
	enum code rc;

	if (ops->journal_find != NULL &&
	    (rc = ops->journal_find(ops->ctx, serial, out, e)) != E_NOTFOUND)
		return rc;
	/* Only the second read makes this thread wait for the node loop. */
	return find_logged(ops, 0, serial, out, NULL) == E_OK
		   ? E_OK
		   : find_logged(ops, UINT64_MAX, serial, out, e);
}

/* A renewal is its parent's cluster's to answer for; only the log knows it. */
static enum code parent_cluster(
    const struct front_ops *ops, struct auth_identity *id, struct err *e)
{
	struct wire_memory *mem = NULL;
	struct ca_entry *en = NULL;
	struct buf raw = {0};
	enum code rc = find_entry(ops, id->parent, &raw, e);

	if (rc == E_OK)
		en = issue_decode(
		    &(struct ca_record){.raw = buf_span(&raw)}, &mem, &rc, e);
	if (en != NULL) {
		(void)span_copy(
		    id->cluster, sizeof(id->cluster), en->u.issue.cluster);
		(void)span_copy(
		    id->machine, sizeof(id->machine), en->u.issue.machine);
	}
	wire_free(mem);
	free(en);
	buf_free(&raw);
	return rc;
}

/* The token before the certificate: it is the fresher one.  If neither holds,
 * the token's fault is the one to tell. */
static enum code identify(
    const struct grpc_call *call, struct auth_identity *id, struct err *e)
{
	struct grpc_thread *g = grpc_ctx(call);
	const struct front_ops *ops = &g->front->ops;
	SSL *tls = link_tls(grpc_link(call));
	struct span token = caller_token(call);
	struct err ignored = {0};
	enum code rc = E_UNAUTH;

	if (grpc_view(g) == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "this node has no replicated state yet; see its /readyz");
	if (token.len > 0)
		rc = auth_token(g->keys, token, grpc_clusterid(call),
		    clock_unix_ms() / 1000, id, e);
	if (rc == E_UNAUTH && token.len > 0 && ops->clock_off(ops->ctx)) {
		err_set(e, E_UNAVAILABLE,
		    "this node's clock is wrong, so it cannot validate "
		    "service-account tokens; try another node");
		return E_UNAVAILABLE;
	}
	if (rc != E_UNAUTH || SSL_get0_peer_certificate(tls) == NULL) {
		if (token.len == 0)
			err_set(e, E_UNAUTH,
			    "no service-account token (authorization: Bearer "
			    "...) and no client certificate");
		return rc;
	}
	rc = auth_client_cert(g->view, tls, id, token.len > 0 ? &ignored : e);
	return rc == E_OK ? parent_cluster(ops, id, e) : rc;
}

enum code caller_identify(
    const struct grpc_call *call, struct auth_identity *id, struct err *e)
{
	enum code rc = identify(call, id, e);
	char client[48];

	if (rc != E_OK && rc != E_UNAVAILABLE)
		audit_note(&(struct audit_own){.type = AUDIT_NO_ACCESS,
		    .client = link_client(grpc_link(call), client),
		    .what = "a workload's call",
		    .code = rc,
		    .why = e->text});
	return rc;
}

/* No text of E_UNAUTH quotes the client; one of E_DENIED may. */
static const char *cause_of(enum code rc, const struct err *e)
{
	return rc == E_UNAUTH ? e->text : code_name(rc);
}

void client_note_failure(const char *client, enum code rc, const struct err *e)
{
	metric_inc(M_auth_failed);
	log_event_by_cause(EV_auth_failed, cause_of(rc, e), client,
	    "client=%s code=%s why=\"%s\"", client, code_name(rc), e->text);
}

void caller_note_failure(
    const struct grpc_call *call, enum code rc, const struct err *e)
{
	struct span cluster = grpc_clusterid(call);
	struct auth_claimed claimed;
	char client[48], pod[sizeof(client) + sizeof(claimed)];

	if (cluster.len > CA_NAME_MAX)
		cluster.len = CA_NAME_MAX;
	auth_token_claimed(caller_token(call), &claimed);
	snprintf(pod, sizeof(pod), "%s %s %s",
	    link_client(grpc_link(call), client), claimed.ns, claimed.pod_name);
	metric_inc(M_auth_failed);
	log_event_by_cause(EV_auth_failed, cause_of(rc, e), pod,
	    "client=%s code=%s why=\"%s\" claimed_cluster=%.*s "
	    "claimed_namespace=%s claimed_pod=%s claimed_account=%s",
	    client, code_name(rc), e->text, SPAN_ARG(cluster), claimed.ns,
	    claimed.pod_name, claimed.sa);
}

static uint64_t unlogged_keys(
    const struct front_ops *ops, struct auth_unlogged *out)
{
	return ops->unlogged_keys != NULL ? ops->unlogged_keys(ops->ctx, out)
					  : 0;
}

/* NULL: memory is short. */
static struct auth_keys *keys_of(const struct front_ops *ops, struct ca_view *v)
{
	struct auth_unlogged more = {0};
	struct auth_keys *keys;
	struct err err = {0};

	if (auth_keys_make(v, &keys, &err) != E_OK)
		return NULL;
	(void)unlogged_keys(ops, &more);
	if (auth_keys_add(keys, &more, &err) != E_OK) {
		auth_keys_unref(keys);
		keys = NULL;
	}
	buf_free(&more.jwks);
	return keys;
}

const struct ca_view *grpc_view(struct grpc_thread *g)
{
	const struct front_ops *ops = &g->front->ops;
	struct ca_view *v = ops->view(ops->ctx);
	struct auth_keys *keys;

	if (v != NULL && v == g->view &&
	    auth_keys_edition(g->keys) == unlogged_keys(ops, NULL)) {
		ca_view_unref(v);
		return g->view;
	}
	if (v == NULL || (keys = keys_of(ops, v)) == NULL) {
		ca_view_unref(v);
		return NULL;
	}
	ca_view_unref(g->view);
	auth_keys_unref(g->keys);
	g->view = v;
	g->keys = keys;
	return v;
}
