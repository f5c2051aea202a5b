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
#include "wire/wire.h"

#define SECRET_NAME "ROOTCA" /* Istio's name for it */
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

static enum code check_names(const struct wire_sds_request *r, struct err *e)
{
	for (size_t i = 0; i < r->names_n; i++)
		if (!span_eq_str(r->names[i], SECRET_NAME))
			return err_set(e, E_NOTFOUND,
			    "unknown secret \"%.*s\": roots and CRLs are in "
			    "\"" SECRET_NAME "\"",
			    (int)r->names[i].len, (const char *)r->names[i].p);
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
	return is_stale(call) &&
	       (grpc_subscribed_s(call) >= OFFLINE_STAY_S ||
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
	has_log = f->trust != NULL && index <= f->trust_index;
	newer = held < f->trust_held;
	same = held == 0 || sum == get_u32be(f->trust_sum);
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
	enum code rc = caller_identify(call, &id, e);

	if (rc == E_UNAUTH || rc == E_DENIED)
		caller_note_failure(call, rc, e);
	if (rc != E_OK || (rc = check_names(r, e)) != E_OK)
		return rc;
	ops->subscribed(ops->ctx); /* one that is refused comes back */
	if ((rc = check_current(call, r, e)) != E_OK)
		return rc;
	link_known(grpc_link(call), RANK_WORKLOAD);
	grpc_subscribe(call, should_leave);
	return E_OK;
}

void sds_stream(struct grpc_call *call, struct span message)
{
	struct wire_memory *mem = NULL;
	struct wire_sds_request r;
	struct err err = {0};
	enum code rc = wire_sds_request_decode(message, &r, &mem, &err);

	if (rc == E_OK && !grpc_is_subscribed(call))
		rc = subscribe(call, &r, &err);
	else if (rc == E_OK && (rc = check_names(&r, &err)) == E_OK &&
		 r.fault.len > 0)
		note_fault(call, &r);
	if (rc != E_OK)
		grpc_fail_err(call, rc, &err);
	wire_free(mem);
}

/* ---- What is sent ---- */

static enum code make(struct grpc_publication **out, struct span roots,
    struct span crls, uint64_t index, uint64_t held, uint32_t sum,
    struct err *e)
{
	char version[64];
	struct wire_sds_trust t = {
	    .name = span_str(SECRET_NAME), .roots = roots, .crls = crls};
	struct buf message;
	enum code rc;

	if (held == 0)
		snprintf(version, sizeof(version), "%" PRIu64, index);
	else
		snprintf(version, sizeof(version),
		    "%" PRIu64 ".%" PRIu64 ".%" PRIu32, index, held, sum);
	t.version = span_str(version);
	buf_init(&message);
	rc = wire_sds_response_encode(&message, &t, e);
	if (rc == E_OK) {
		*out = grpc_publication_new(buf_span(&message));
		rc = *out != NULL ? E_OK : err_nomem(e);
	}
	buf_free(&message);
	return rc;
}

enum code front_trust(struct front *f, struct span roots, struct span crls,
    uint64_t index, uint64_t held, struct err *e)
{
	struct grpc_publication *p = NULL;
	uint8_t sum[SHA256_LEN];
	struct sha256 hash;
	enum code rc;

	sha256_init(&hash);
	sha256_add(&hash, roots.p, roots.len);
	sha256_add(&hash, crls.p, crls.len);
	sha256_add(&hash, &held, sizeof(held));
	sha256_end(&hash, sum);
	pthread_mutex_lock(&f->open_lock);
	f->trust_index = index;
	f->trust_held = held;
	if (f->trust != NULL && memcmp(f->trust_sum, sum, sizeof(sum)) == 0) {
		pthread_mutex_unlock(&f->open_lock);
		return E_OK;
	}
	rc = make(&p, roots, crls, index, held, get_u32be(sum), e);
	for (size_t i = 0; rc == E_OK && i < f->grpc_n; i++)
		rc = grpc_publish(f->grpc[i].server, p, e);
	if (rc == E_OK) {
		grpc_publication_unref(f->trust);
		f->trust = p;
		memcpy(f->trust_sum, sum, sizeof(sum));
	} else {
		grpc_publication_unref(p);
	}
	pthread_mutex_unlock(&f->open_lock);
	return rc;
}
