/* sds.c -- envoy.service.secret.v3.SecretDiscoveryService/StreamSecrets: roots
 * and CRLs of the trust domain for any Envoy that asks, as one validation
 * context, and anew as soon as they change.  Certificates it does not give:
 * whose key is not in the asking pod's hands alone is nobody's identity. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/log_event.h"
#include "base/text.h"
#include "ca/model/names.h"
#include "front/core/service.h"
#include "front/grpc/health.h"
#include "wire/sds_spiffe.h"
#include "wire/wire.h"

/* The first is Istio's name. */
static const char *const names[SDS_SECRETS] = {"ROOTCA", "FEDERATED"};
_Static_assert(SDS_SECRETS <= GRPC_TOPICS, "each secret is a topic");

/* At an offline node, before a subscriber looks for a current one again. */
#define OFFLINE_STAY_S 30

/* It has not taken what it was sent, and keeps what it had. */
static void note_fault(
    const struct grpc_call *call, const struct wire_sds_request *r)
{
	char client[48];

	log_event(EV_sds_refused, "client=%s version=%.*s why=\"%.*s\"",
	    link_client(grpc_link(call), client), (int)r->nonce.len,
	    (const char *)r->nonce.p, (int)r->fault.len,
	    (const char *)r->fault.p);
}

/* A stream keeps to one secret, as Envoy's do. */
static enum code choose_secret(const struct grpc_call *call,
    const struct wire_sds_request *r, enum sds_secret *out, struct err *e)
{
	*out = grpc_topic(call);
	for (size_t i = 0; i < r->names_n; i++) {
		enum sds_secret s = 0;

		while (s < SDS_SECRETS && !span_eq_str(r->names[i], names[s]))
			s++;
		if (s == SDS_SECRETS)
			return err_set(e, E_NOTFOUND,
			    "unknown secret \"%.*s\": roots and CRLs are in "
			    "\"%s\", and \"%s\" adds federated trust domains",
			    SPAN_ARG(r->names[i]), names[SDS_ROOTCA],
			    names[SDS_FEDERATED]);
		if (s != *out && (i > 0 || grpc_is_subscribed(call)))
			return err_set(e, E_INVAL,
			    "this stream is for %s; open another for %s",
			    names[*out], names[s]);
		*out = s;
	}
	return r->names_n > 0
		   ? E_OK
		   : err_set(e, E_INVAL, "the request names no secret");
}

static bool is_stale(const struct grpc_call *call)
{
	const struct grpc_thread *g = grpc_ctx(call);

	return g->front->ops.stale(g->front->ops.ctx);
}

/* A stale node that is ready issues offline.  Its Service still leads to it,
 * and it may sign a CRL at any time, which an Envoy that it has refused would
 * get only after a backoff of up to 30 s. */
static bool should_leave(const struct grpc_call *call)
{
	return is_stale(call) && (grpc_subscribed_s(call) >= OFFLINE_STAY_S ||
				     !health_is_ready(call));
}

/* Has this node all that a subscriber with that version has, and, unless it is
 * ready, a newer corporate or offline CRL?  A version is INDEX[.HELD[.SUM]];
 * the sum tells apart nodes that hold equally many but different CRLs. */
static bool can_update(const struct grpc_call *call, struct span version)
{
	struct front *f = ((struct grpc_thread *)grpc_ctx(call))->front;
	uint64_t index, held = 0, sum = 0;
	bool has_log, newer, same;

	if (!decimal_read(name_next_part(&version, '.'), &index) ||
	    (version.len > 0 &&
		!decimal_read(name_next_part(&version, '.'), &held)) ||
	    (version.len > 0 && !decimal_read(version, &sum)))
		return false;
	pthread_mutex_lock(&f->open_lock);
	has_log = f->trust[SDS_ROOTCA] != NULL && index <= f->trust_index;
	newer = held < f->trust_held;
	same = held == 0 || sum == get_u32be(f->trust_sum[SDS_ROOTCA]);
	pthread_mutex_unlock(&f->open_lock);
	return has_log && (newer || (same && health_is_ready(call)));
}

/* What a subscriber has may be newer than what a stale node has, and it would
 * take the older.  One that has nothing is better off with old CRLs. */
static enum code check_current(
    struct grpc_call *call, const struct wire_sds_request *r, struct err *e)
{
	if (r->version.len == 0 || !is_stale(call) ||
	    can_update(call, r->version))
		return E_OK;
	grpc_goodbye(call);
	return err_set(e, E_UNAVAILABLE,
	    "this node does not receive the log, so its roots and CRLs may be "
	    "outdated: subscribe at another node (quorate status gives the "
	    "cause)");
}

static enum code subscribe(
    struct grpc_call *call, const struct wire_sds_request *r, struct err *e)
{
	struct grpc_thread *g = grpc_ctx(call);
	const struct front_ops *ops = &g->front->ops;
	struct auth_identity id;
	enum sds_secret secret;
	enum code rc = caller_identify(call, &id, e);

	if (rc == E_UNAUTH || rc == E_DENIED)
		caller_note_failure(call, rc, e);
	if (rc != E_OK || (rc = choose_secret(call, r, &secret, e)) != E_OK)
		return rc;
	ops->subscribed(ops->ctx); /* one that is refused comes back */
	if ((rc = check_current(call, r, e)) != E_OK)
		return rc;
	link_known(grpc_link(call), RANK_WORKLOAD);
	grpc_subscribe(call, secret, should_leave);
	return E_OK;
}

void sds_stream(struct grpc_call *call, struct span message)
{
	struct wire_memory *mem = NULL;
	struct wire_sds_request r;
	enum sds_secret secret;
	struct err err = {0};
	enum code rc = wire_sds_request_decode(message, &r, &mem, &err);

	if (rc == E_OK && !grpc_is_subscribed(call))
		rc = subscribe(call, &r, &err);
	else if (rc == E_OK &&
		 (rc = choose_secret(call, &r, &secret, &err)) == E_OK &&
		 r.fault.len > 0)
		note_fault(call, &r);
	if (rc != E_OK)
		grpc_fail_err(call, rc, &err);
	wire_free(mem);
}

/* ---- What is sent ---- */

size_t front_subscribers(enum sds_secret secret)
{
	return grpc_subscribers(secret);
}

struct edition {
	struct span roots, crls, stores;
	uint8_t sum[SDS_SECRETS][SHA256_LEN];
	char version[64];
};

static enum code make(struct grpc_publication **out, enum sds_secret s,
    const struct edition *d, struct err *e)
{
	const struct wire_sds_trust t = {.name = span_str(names[s]),
	    .version = span_str(d->version),
	    .roots = d->roots,
	    .crls = d->crls};
	struct buf message = {0};
	enum code rc = s == SDS_ROOTCA
			   ? wire_sds_response_encode(&message, &t, e)
			   : wire_sds_spiffe_encode(
				 &message, t.name, t.version, d->stores, e);

	if (rc == E_OK) {
		*out = grpc_publication_new(s, buf_span(&message));
		rc = *out != NULL ? E_OK : err_nomem(e);
	}
	buf_free(&message);
	return rc;
}

/* Under open_lock. */
static enum code publish(
    struct front *f, enum sds_secret s, const struct edition *d, struct err *e)
{
	struct grpc_publication *p = NULL;
	enum code rc;

	if (f->trust[s] != NULL &&
	    memcmp(f->trust_sum[s], d->sum[s], SHA256_LEN) == 0)
		return E_OK;
	rc = make(&p, s, d, e);
	for (size_t i = 0; rc == E_OK && i < f->grpc_n; i++)
		rc = grpc_publish(f->grpc[i].server, p, e);
	if (rc == E_OK) {
		grpc_publication_unref(f->trust[s]);
		f->trust[s] = p;
		memcpy(f->trust_sum[s], d->sum[s], SHA256_LEN);
	} else {
		grpc_publication_unref(p);
	}
	return rc;
}

static void sum_of(
    uint8_t sum[SHA256_LEN], struct span a, struct span b, uint64_t held)
{
	struct sha256 hash;

	sha256_init(&hash);
	sha256_add(&hash, a.p, a.len);
	sha256_add(&hash, b.p, b.len);
	sha256_add(&hash, &held, sizeof(held));
	sha256_end(&hash, sum);
}

enum code front_trust(struct front *f, struct span roots, struct span crls,
    struct span stores, uint64_t index, uint64_t held, struct err *e)
{
	struct edition d = {.roots = roots, .crls = crls, .stores = stores};
	enum code rc = E_OK;

	sum_of(d.sum[SDS_ROOTCA], roots, crls, held);
	sum_of(d.sum[SDS_FEDERATED], roots, stores, held);
	if (held == 0)
		snprintf(d.version, sizeof(d.version), "%" PRIu64, index);
	else
		snprintf(d.version, sizeof(d.version),
		    "%" PRIu64 ".%" PRIu64 ".%" PRIu32, index, held,
		    get_u32be(d.sum[SDS_ROOTCA]));
	pthread_mutex_lock(&f->open_lock);
	f->trust_index = index;
	f->trust_held = held;
	for (enum sds_secret s = 0; rc == E_OK && s < SDS_SECRETS; s++)
		rc = publish(f, s, &d, e);
	pthread_mutex_unlock(&f->open_lock);
	return rc;
}
