/* http.c -- what the server's threads share, and its certificate. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "http/server/internal.h"

#define BURST_MS 10000 /* clients that come at once are spread over so long */
#define QUEUE_ENDS_MS 5000 /* without a long wait */

SSL *http_ssl(struct http *h, enum tls_kind kind)
{
	SSL *ssl;

	pthread_mutex_lock(&h->tls_lock);
	ssl = h->tls[kind] == NULL ? NULL : SSL_new(h->tls[kind]);
	pthread_mutex_unlock(&h->tls_lock);
	return ssl;
}

const char *http_error_text(enum code rc, const struct err *e)
{
	switch (rc) {
	case E_NOMEM:
	case E_CORRUPT:
	case E_IO:
	case E_INTERNAL:
		log_event(EV_request_failed, "code=%s why=\"%s\"",
		    code_name(rc), e->text);
		return "internal error; see the node's log";
	default: return e->text;
	}
}

struct http_use http_use(struct http *h, enum rank rank)
{
	return lobby_use(h->lobby, rank);
}

enum http_pace http_pace(const struct http *h)
{
	return h->pace != NULL ? h->pace(h->pace_ctx) : HTTP_STILL;
}

/* Under the lock. */
static struct http_queue *current_queue(struct http *h, enum tls_kind kind)
{
	struct http_queue *q = &h->queues[kind];

	if (clock_mono_ms() - q->until_ms >= QUEUE_ENDS_MS)
		*q = (struct http_queue){0};
	return q;
}

void http_note_wait(
    struct http *h, enum tls_kind kind, const struct backlog_entry *one)
{
	unsigned per_s = one->behind * 1000 / (one->wait_ms > BURST_MS ? one->wait_ms : BURST_MS);
	struct http_queue *q;

	pthread_mutex_lock(&h->queues_lock);
	q = current_queue(h, kind);
	q->until_ms = clock_mono_ms();
	if (q->since_ms == 0)
		q->since_ms = q->until_ms;
	q->taken += !one->is_stale;
	q->has_redials |= one->is_stale;
	if (per_s > q->per_s && (!q->has_redials || q->per_s == 0))
		q->per_s = per_s;
	pthread_mutex_unlock(&h->queues_lock);
}

struct http_queue http_queue(struct http *h, const struct protocol *p)
{
	struct http_queue q;

	pthread_mutex_lock(&h->queues_lock);
	q = *current_queue(h, p->tls);
	pthread_mutex_unlock(&h->queues_lock);
	return q;
}

/* As many places as the system gives descriptors. */
static struct lobby *make_lobby(void)
{
	struct rlimit files = {.rlim_cur = 1024};
	uint8_t key[SIPHASH_LEN];

	getrlimit(RLIMIT_NOFILE, &files);
	random_bytes(key, sizeof(key));
	return lobby_new((size_t)files.rlim_cur, key);
}

static enum code take_proxies(
    struct http *h, const struct http_config *c, struct err *e)
{
	enum code rc = E_OK;

	h->proxies = calloc(c->proxies_n + 1, sizeof(*h->proxies));
	if (h->proxies == NULL)
		return err_nomem(e);
	for (; rc == E_OK && h->proxies_n < c->proxies_n; h->proxies_n++)
		rc = network_parse(
		    &h->proxies[h->proxies_n], c->proxies[h->proxies_n], e);
	return rc;
}

enum code http_new(
    struct http **out, const struct http_config *c, struct err *e)
{
	struct http *h = calloc(1, sizeof(*h));
	enum code rc;

	*out = NULL;
	if (h == NULL)
		return err_nomem(e);
	snprintf(h->listen, sizeof(h->listen), "%s", c->listen);
	pthread_mutex_init(&h->tls_lock, NULL);
	pthread_mutex_init(&h->queues_lock, NULL);
	h->pace = c->pace;
	h->pace_ctx = c->pace_ctx;
	h->lobby = make_lobby();
	rc = h->lobby == NULL ? err_nomem(e) : take_proxies(h, c, e);
	if (rc == E_OK)
		rc = worker_start(&h->worker, e);
	if (rc == E_OK)
		rc = worker_start(&h->bulk, e);
	if (rc == E_OK)
		*out = h;
	else
		http_free(h);
	return rc;
}

enum code http_set_tls(struct http *h, struct span chain_pem,
    struct span grpc_chain_pem, struct span key_pem, struct err *e)
{
	SSL_CTX *ctx[2] = {NULL, NULL};
	enum code rc;

	rc = tls_context(&ctx[TLS_H2], TLS_H2, grpc_chain_pem, key_pem, e);
	if (rc == E_OK)
		rc = tls_context(
		    &ctx[TLS_HTTP1], TLS_HTTP1, chain_pem, key_pem, e);
	pthread_mutex_lock(&h->tls_lock);
	for (int i = 0; rc == E_OK && i < 2; i++) {
		SSL_CTX *old = h->tls[i];

		h->tls[i] = ctx[i];
		ctx[i] = old;
	}
	pthread_mutex_unlock(&h->tls_lock);
	SSL_CTX_free(ctx[0]);
	SSL_CTX_free(ctx[1]);
	return rc == E_OK ? rc : err_wrap(e, rc, "the API's TLS");
}

enum code http_set_tls_of(struct http *h, const struct protocol *p,
    struct span chain_pem, struct span key_pem, struct err *e)
{
	SSL_CTX *ctx, *old;
	enum code rc = tls_context(&ctx, p->tls, chain_pem, key_pem, e);

	if (rc != E_OK)
		return rc;
	SSL_CTX_set_verify(ctx, SSL_VERIFY_NONE, NULL);
	pthread_mutex_lock(&h->tls_lock);
	old = h->tls[p->tls];
	h->tls[p->tls] = ctx;
	pthread_mutex_unlock(&h->tls_lock);
	SSL_CTX_free(old);
	return E_OK;
}

void http_stop_workers(struct http *h)
{
	if (h == NULL)
		return;
	worker_stop(h->worker);
	worker_stop(h->bulk);
	h->worker = h->bulk = NULL;
}

void http_free(struct http *h)
{
	if (h == NULL)
		return;
	http_stop_workers(h);
	for (int i = 0; i < TLS_NONE; i++)
		SSL_CTX_free(h->tls[i]);
	pthread_mutex_destroy(&h->tls_lock);
	pthread_mutex_destroy(&h->queues_lock);
	lobby_free(h->lobby);
	free(h->proxies);
	free(h);
}
