/* A unary gRPC call (gRPC over HTTP2, "Length-Prefixed-Message" and
 * "Trailers"). */
#include "client/client_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/percent.h"
#include "pki/pki.h"
#include "wire/wire.h"

#define METHOD "/istio.v1.auth.IstioCertificateService/CreateCertificate"
#define STATUS_NONE (-1)

struct grpc {
	const struct client_cert_request *r;
	struct buf frame, bearer;
	struct h2_header headers[4];
	size_t headers_n;
	struct buf *chain;
	char *server; /* 300 bytes */
	/* from headers or trailers; Trailers-Only answers have them first */
	int status;
	char message[300];
	bool asked; /* somebody, who may have logged a certificate */
};

static void on_header(void *arg, struct span name, struct span value)
{
	struct grpc *g = arg;
	char number[12];

	if (span_eq_str(name, "grpc-status")) {
		snprintf(number, sizeof(number), "%.*s", (int)value.len,
		    (const char *)value.p);
		g->status = (int)strtol(number, NULL, 10);
	} else if (span_eq_str(name, "grpc-message")) {
		percent_decode_text(g->message, sizeof(g->message), value);
	}
}

/* The first of our codes with that gRPC status. */
static enum code code_of(int status)
{
	static const enum code order[] = {E_OK, E_INVAL, E_UNAUTH, E_DENIED,
	    E_NOTFOUND, E_EXISTS, E_CONFLICT, E_EXHAUSTED, E_UNAVAILABLE,
	    E_TIMEOUT, E_UNSUPPORTED, E_CORRUPT};

	for (size_t i = 0; i < sizeof(order) / sizeof(order[0]); i++)
		if (code_grpc(order[i]) == status)
			return order[i];
	return E_INTERNAL;
}

static enum code take_chain(
    struct grpc *g, const struct attempt *a, struct err *e)
{
	struct wire_memory *mem = NULL;
	struct span *chain;
	struct reader r;
	struct span msg;
	size_t n;
	enum code rc;

	reader_init(&r, buf_span(&a->answer));
	if (read_u8(&r) != 0)
		return err_set(e, E_INTERNAL, "returned a compressed message");
	msg = read_span(&r, read_u32be(&r));
	if (r.bad || r.left > 0)
		return err_set(
		    e, E_INTERNAL, "returned a malformed gRPC frame");
	rc = wire_csr_response_decode(msg, &chain, &n, &mem, e);
	for (size_t i = 0; i < n && rc == E_OK; i++) {
		buf_add_span(g->chain, chain[i]);
		if (chain[i].len > 0 && chain[i].p[chain[i].len - 1] != '\n')
			buf_add_str(g->chain, "\n");
	}
	wire_free(mem);
	if (rc == E_OK && n < 2)
		rc = err_set(e, E_INTERNAL,
		    "returned %zu certificates, expected a leaf certificate "
		    "and its chain",
		    n);
	return rc == E_OK ? buf_check(g->chain, e) : rc;
}

static enum verdict judge(
    struct grpc *g, struct attempt *a, enum code *rc, struct err *e)
{
	if (a->status != 200) {
		err_set(e, E_UNAVAILABLE,
		    "returned HTTP status %d without gRPC; is that the gRPC "
		    "port (%d by default)?",
		    a->status, CLIENT_GRPC_PORT);
		return TRY_NEXT;
	}
	if (g->status == STATUS_NONE) {
		err_set(e, E_UNAVAILABLE,
		    "the response ended before its gRPC status");
		return TRY_NEXT;
	}
	*rc = code_of(g->status);
	if (*rc == E_OK)
		*rc = take_chain(g, a, e);
	else
		err_set(e, *rc, "%s",
		    g->message[0] != '\0' ? g->message : code_name(*rc));
	/* Exhausted: that node's disk may be full, another's is not. */
	return *rc == E_UNAVAILABLE || *rc == E_EXHAUSTED ? TRY_NEXT : TRY_DONE;
}

static enum verdict grpc_try(struct client *c, const struct server *s,
    void *arg, enum code *rc, struct err *e)
{
	struct grpc *g = arg;
	struct attempt a = {
	    .method = "POST",
	    .path = METHOD,
	    .body = buf_span(&g->frame),
	    .http2 = true,
	    .headers = g->headers,
	    .headers_n = g->headers_n,
	    .on_header = on_header,
	    .arg = g,
	};
	enum verdict v;

	*rc = E_OK;
	g->status = STATUS_NONE;
	g->message[0] = '\0';
	buf_clear(g->chain);
	v = attempt_run(c, s, &a, e);
	/* No answer: to ask another node is safe, what may have been issued
	 * was not delivered. */
	g->asked = g->asked || v == TRY_LOST;
	if (v == TRY_LOST)
		v = TRY_NEXT;
	if (v == TRY_DONE && *rc == E_OK)
		v = judge(g, &a, rc, e);
	g->asked = g->asked || *rc == E_UNAVAILABLE;
	if (v == TRY_DONE)
		snprintf(g->server, 300, "%s", s->name);
	attempt_free(&a);
	return v;
}

/* One header value: nothing else may come in with it. */
static bool printable(const char *s)
{
	for (; s != NULL && *s != '\0'; s++)
		if (*s <= ' ' || *s > '~')
			return false;
	return true;
}

static enum code set_headers(struct grpc *g, struct err *e)
{
	g->headers[g->headers_n++] =
	    (struct h2_header){"content-type", span_str("application/grpc")};
	g->headers[g->headers_n++] =
	    (struct h2_header){"te", span_str("trailers")};
	if (g->r->token != NULL) {
		buf_printf(&g->bearer, "Bearer %s", g->r->token);
		g->headers[g->headers_n++] =
		    (struct h2_header){"authorization", buf_span(&g->bearer)};
	}
	if (g->r->cluster != NULL)
		g->headers[g->headers_n++] =
		    (struct h2_header){"clusterid", span_str(g->r->cluster)};
	return buf_check(&g->bearer, e);
}

enum code client_certificate(struct client *c,
    const struct client_cert_request *r, struct buf *chain, char server[300],
    struct err *e)
{
	struct wire_csr_request msg = {.csr = r->csr, .validity_s = r->ttl_s};
	struct grpc g = {.r = r, .chain = chain, .server = server};
	struct buf body;
	enum code rc;

	server[0] = '\0';
	if (!printable(r->token) || !printable(r->cluster))
		return err_set(e, E_INVAL,
		    "the service-account token or the cluster name contains "
		    "spaces or control characters");
	buf_init(&body);
	rc = wire_csr_request_encode(&body, &msg, e);
	if (rc == E_OK && body.len > LIMIT_GRPC_MESSAGE)
		rc = err_set(e, E_INVAL,
		    "the CSR is %zu KiB, but a node accepts at most %d KiB; "
		    "check that it is a CSR",
		    r->csr.len / 1024, LIMIT_GRPC_MESSAGE / 1024);
	buf_add_u8(&g.frame, 0); /* not compressed */
	buf_add_u32be(&g.frame, (uint32_t)body.len);
	buf_add_span(&g.frame, buf_span(&body));
	if (rc == E_OK)
		rc = buf_check(&g.frame, e);
	if (rc == E_OK)
		rc = set_headers(&g, e);
	if (rc == E_OK)
		rc = client_each(c, grpc_try, &g, e);
	/* Whether anything was issued is not known, but nobody has it. */
	if (g.asked && (rc == E_UNAVAILABLE || rc == E_TIMEOUT))
		err_append(e, 0, " (it is safe to retry)");
	buf_free(&body);
	buf_free(&g.frame);
	pki_wipe(&g.bearer); /* it holds the token */
	return rc;
}
