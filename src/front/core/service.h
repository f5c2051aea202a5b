/* service.h -- how a service answers: handlers, the routes that name them
 * (routes.c), and what they get.  docs/internals/extending.md tells how to add
 * one.
 */
#ifndef QUORATE_FRONT_SERVICE_H
#define QUORATE_FRONT_SERVICE_H

#include <pthread.h>

#include <jansson.h>

#include "auth/auth.h"
#include "front/front.h"
#include "http/server/grpc.h"
#include "http/server/http.h"
#include "json/json.h"

struct exchange;
/* Fill x->out and x->type, or return why not.  On the HTTPS thread, or on the
 * worker's for ROUTE_BLOCKS. */
typedef enum code http_handler(struct exchange *x, struct err *e);

enum route_flags {
	ROUTE_PREFIX = 1, /* path is a prefix; x->rest is what follows */
	ROUTE_BLOCKS = 2, /* runs on the worker */
	ROUTE_VIEW = 4,   /* needs a view: 503 before there is one */
	ROUTE_JSON = 8,   /* body must be application/json */
	ROUTE_PAGE = 16,  /* whoever came by a link may ask, too */
	ROUTE_ORDER = 32, /* an operator's act: there is an audit event */
	ROUTE_BULK = 64,  /* with ROUTE_BLOCKS: on a worker of its own */
	ROUTE_PUT = 128,  /* PUT does what POST does */
	ROUTE_CRL = 256,  /* the body may have LIMIT_CRL_BODY */
	ROUTE_TURN = 512, /* needs a turn of the loop: 503 while that stands */
};

#define NO_STATE "this node has no replicated state yet; see /readyz"

/* Who may read the state. */
#define READERS (CA_ROLE_ADMIN | CA_ROLE_REVOKER | CA_ROLE_AUDITOR)

struct route {
	enum http1_method method; /* GET serves HEAD too */
	const char *path; /* a * is any one segment; x->rest has the last */
	unsigned flags;
	uint32_t roles; /* an operator with one of them; 0: anyone */
	http_handler *handle;
};

/* A request with its answer. */
struct exchange {
	struct http_exchange http; /* has the request's body */
	struct front *front;
	const struct route *route;
	struct knock *knock; /* door.h; NULL: it is at no door */
	struct ca_view *view;
	char *rest;
	bool linearizable;
	struct buf asker; /* the operator's public key */
	char client[48];  /* its address */
	bool admitted;    /* to the route */
	bool logged;      /* the log has what came of it */
	/* When its web UI session expires, by clock_mono_ms; 0: it has none. */
	uint64_t session_until_ms;
	/* The answer */
	bool later; /* the handler has arranged for exchange_return */
	enum code rc;
	struct err err;
	const char *type;
	struct buf out;
	uint64_t applied; /* 0: say nothing */
	enum http_keep keep;
	int status;         /* 0: by rc */
	struct buf headers; /* more of them, each with its CRLF */
	/* Not 0: x->out is a part of an answer that goes on; the handler is
	 * called again after so long. */
	unsigned pause_ms;
	uint64_t told_ms, told_applied; /* when it was not empty last, and what
					   was applied then */
	/* What goes on on the HTTPS thread after exchange_return. */
	void (*resume)(struct exchange *x);
	http_handler *work, *next;
	uint8_t key[CA_MESH_KEY_LEN];
};

/* Back to the HTTPS thread: x->resume there if set, and then the answer.  Any
 * thread; x is not the caller's any more. */
void exchange_return(struct exchange *x);
front_read_done exchange_confirmed; /* the same with an outcome; arg is x */
/* For a handler on the HTTPS thread that hands x to somebody: after their
 * exchange_return, next goes on there as a handler, unless x->rc is an error.
 */
void exchange_then(struct exchange *x, http_handler *next);
/* The same after work has run on the worker. */
enum code exchange_work(struct exchange *x, http_handler *work,
    http_handler *next, struct err *e) MUST_CHECK;
/* The same once all that anybody has acknowledged can be read here.  That asks
 * a quorum: not for strangers. */
void exchange_current(struct exchange *x, http_handler *next);

/* ---- answer.c: what services share ---- */

/* A query parameter; NULL if it is not there. */
const char *exchange_query(const struct exchange *x, const char *name);
/* A number in the query; *out stays where there is none.  E_INVAL. */
enum code query_u64(const struct exchange *x, const char *name, uint64_t max,
    uint64_t *out, struct err *e) MUST_CHECK;
/* x->view becomes the newest.  The client must still be an operator in it, and
 * its web UI session, if any, must not have expired. */
enum code exchange_view_anew(struct exchange *x, struct err *e) MUST_CHECK;
/* Dump o into x->out; takes o, which may be NULL or json_failed.  E_NOMEM. */
enum code json_finish(struct exchange *x, json_t *o, struct err *e) MUST_CHECK;

/* A read transaction of the state, on the worker's thread. */
struct read {
	struct front *front;
	struct ca *ca;
	void *token;
};
enum code read_open(
    struct read *r, struct exchange *x, struct err *e) MUST_CHECK;
/* The same for who needs the log only so far: issuance does not notice it. */
enum code read_open_upto(struct read *r, struct exchange *x, uint64_t index,
    struct err *e) MUST_CHECK;
void read_close(struct read *r);

/* It is handed out: the metrics.  Any thread. */
void issue_count(const struct ca_issue *i);

/* The record of a certificate, decoded; NULL with *rc set.  Freed with free(),
 * *mem with wire_free. */
struct ca_entry *issue_decode(const struct ca_record *rec,
    struct wire_memory **mem, enum code *rc, struct err *e);

/* The certificate as it was handed out: rebuilt from its record. */
enum code cert_der(struct buf *der, const struct ca_view *v,
    const struct ca_issue *i, struct err *e) MUST_CHECK;

/* As front_ops gives it; null: there is no publish.dir. */
json_t *json_published(uint64_t index);
/* The newest head that a majority signed, or null. */
json_t *signed_head(const struct exchange *x);
/* Adds this node's id and its own signature to o, the JSON of head.  Blocks. */
void tree_head_add(struct exchange *x, json_t *o, const struct ca_head *head);

/* ---- audit.c ---- */

/* Before the answer: a refusal or an act that is in no log becomes an event. */
void exchange_audit(const struct exchange *x);

/* ---- caller.c ---- */

/* Authorization: Bearer TOKEN (RFC 6750 §2.1); empty if it is not that. */
struct span caller_token(const struct grpc_call *call);
/* By the first proof that holds.  The thread has a view from then on. E_UNAUTH;
 * E_UNAVAILABLE: this node cannot judge it now. */
enum code caller_identify(const struct grpc_call *call,
    struct auth_identity *id, struct err *e) MUST_CHECK;
/* Counts and logs auth_failed, with the pod that the call's token names. */
void caller_note_failure(
    const struct grpc_call *call, enum code rc, const struct err *e);
/* The same for an HTTP client, of which only the address is known. */
void client_note_failure(const char *client, enum code rc, const struct err *e);

/* ---- browser.c ---- */

/* E_DENIED: a browser sends this for another site's page, which may act with
 * its owner's certificate, but must not here. */
enum code browser_check(struct exchange *x, const struct http1_request *r,
    struct err *e) MUST_CHECK;
/* By whose link they came, into x->asker.  E_UNAUTH. */
enum code browser_visitor(
    struct exchange *x, struct span authorization, struct err *e) MUST_CHECK;

struct passes *passes_new(void);
void passes_free(struct passes *p); /* NULL is fine */

/* ---- The services ---- */

http_handler bundle_root, bundle_get, bundle_pem, bundle_json, bundle_federated;
http_handler crl_get, crl_root, crl_all, crl_file;
http_handler root_file;
http_handler blocks_list, audit_get, trail_get;
http_handler checkpoint_get, tile_serve, past_get;
http_handler head_get, status_get, view_get, trust_get, acts_get, proof_get;
http_handler certs_list, certs_show, certs_unmerged, revocations_unmerged;
http_handler admin_post, admin_transfer, admin_shun, admin_mark, admin_address;
http_handler admin_restore;
http_handler admin_revoke_offline, certs_submit, crl_upload;
http_handler imported_list, imported_show, imported_known, imported_post;
http_handler join_post, join_list;
http_handler issuer_keys_get, keys_get, log_get, log_state_get;
http_handler page_file_get, history_get, hierarchy_get;
http_handler page_link, page_visit, events_get;
http_handler health_live, health_ready, health_metrics;

void health_check(struct grpc_call *call, struct span message);
void istio_create_certificate(struct grpc_call *call, struct span message);
void sds_stream(struct grpc_call *call, struct span message);

struct acme *acme_new(const struct front_config *c);
/* Waits for the challenges that are being looked at; NULL is fine. */
void acme_free(struct acme *a);

struct joins *joins_new(void);
void joins_free(struct joins *j); /* NULL is fine */

/* ---- routes.c: who answers on which port ---- */

struct site {
	struct http_site http;
	const struct route *routes;
	size_t n;
	const struct door *const *doors; /* ends with NULL */
};
extern const struct site site_https, site_plain, site_endpoint, site_metrics;
extern const struct grpc_service site_grpc;

/* ---- service.c: who may ask for what ---- */

bool service_admit(struct http_exchange *h, const struct http1_request *r);
void service_run(struct http_exchange *h);
void service_closing(struct http_exchange *h);

/* ---- front.c ---- */

/* What a gRPC thread has: grpc_ctx. */
struct grpc_thread {
	struct server *server;
	struct front *front;
	/* The keys of the newest view, parsed. */
	struct ca_view *view;
	struct auth_keys *keys;
};
/* The newest view, and its keys in g; NULL before there is one. */
const struct ca_view *grpc_view(struct grpc_thread *g);

#define FRONT_GRPC_THREADS_MAX 16

struct front {
	struct front_config config; /* its ports and threads */
	struct front_ops ops;
	struct http *http;
	pthread_mutex_t open_lock; /* which gRPC threads there are, and trust */
	bool draining;             /* under open_lock: no port opens again */
	struct server *metrics, *https;
	struct joins *joins;           /* the HTTPS thread's */
	struct passes *passes;         /* likewise */
	struct grpc_thread token_keys; /* likewise: its view and keys */
	EVP_PKEY *api_key;             /* likewise */
	struct acme *acme;             /* likewise */
	struct ocsp *ocsp; /* likewise; made when it is needed, for free() */
	struct growth {    /* of the log: tiles.c's */
		uint64_t looked_ms, applied;
		bool fast;
	} growth;
	struct { /* the last one signed: tree_head.c's */
		pthread_mutex_t lock;
		struct ca_head head;
		uint8_t sig[CA_HEAD_SIG_LEN];
	} tree_head;
	struct grpc_thread grpc[FRONT_GRPC_THREADS_MAX];
	size_t grpc_n;
	/* What front_trust was given last, and its hash; NULL: nothing yet. */
	struct grpc_publication *trust[SDS_SECRETS];
	uint8_t trust_sum[SDS_SECRETS][SHA256_LEN];
	uint64_t trust_index, trust_held;
};

#endif
