/* exchange.c -- a request of HTTP/1.1 on its way: its parameters, the threads
 * that it goes by, and how its answer looks. */
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>

#include <event2/http.h>
#include <event2/keyvalq_struct.h>

#include "base/sha256.h"
#include "base/text.h"
#include "http/server/internal.h"

struct http_exchange *exchange_new(
    struct link *l, const struct http1_request *r)
{
	const struct http_site *site = l->port->service;
	struct http_exchange *x = calloc(1, site->size);

	if (x == NULL)
		return NULL;
	x->site = site;
	x->server = l->port->server;
	x->ctx = x->server->ctx;
	x->box = mailbox_ref(x->server->loop.box);
	x->link = l;
	if (r->if_none_match.len > 0)
		x->if_none_match = span_dup_str(r->if_none_match);
	return x;
}

void exchange_free(struct http_exchange *x)
{
	x->site->closing(x);
	mailbox_unref(x->box);
	buf_free(&x->body);
	free(x->if_none_match);
	if (x->query != NULL)
		evhttp_clear_headers(x->query);
	free(x->query);
	free(x);
}

/* ---- The query ---- */

bool http_query_read(struct http_exchange *x, struct span query)
{
	char *text = span_dup_str(query);
	bool ok = false;

	x->query = calloc(1, sizeof(*x->query));
	if (x->query != NULL && text != NULL) {
		TAILQ_INIT(x->query);
		ok = query.len == 0 ||
		     evhttp_parse_query_str(text, x->query) == 0;
	}
	free(text);
	return ok;
}

const char *http_query(const struct http_exchange *x, const char *name)
{
	return x->query == NULL ? NULL : evhttp_find_header(x->query, name);
}

/* ---- Threads ---- */

enum code http_work(
    struct http_exchange *x, bool bulk, void (*fn)(void *x), struct err *e)
{
	const struct http *h = x->server->http;
	bool known = x->link != NULL && link_is_known(x->link);

	return worker_do(bulk ? h->bulk : h->worker, known, fn, x, e);
}

static void on_return(struct mail *m, struct server *s)
{
	struct http_exchange *x = (struct http_exchange *)(void *)m;

	if (s == NULL)
		exchange_free(x);
	else
		x->then(x);
}

void http_return(struct http_exchange *x, void (*then)(struct http_exchange *x))
{
	x->then = then;
	x->mail.run = on_return;
	mailbox_post(x->box, &x->mail);
}

/* ---- The answer ---- */

/* RFC 9110 §8.8.3 and §13.1.2: the tag is the body's hash.  True: the client
 * has that body. */
static bool add_tag(
    const struct http_exchange *x, const struct buf *body, struct buf *head)
{
	uint8_t sum[SHA256_LEN];
	char etag[32 + 1];

	sha256_of(sum, buf_span(body));
	hex_encode(etag, sum, 16);
	buf_printf(head, "ETag: \"%s\"\r\n", etag);
	return x->if_none_match != NULL &&
	       strstr(x->if_none_match, etag) != NULL;
}

void http_add_date(struct buf *head, const char *name, uint64_t time_s)
{
	time_t at = (time_t)time_s;
	char date[64];
	struct tm tm;

	gmtime_r(&at, &tm);
	strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S GMT", &tm);
	buf_printf(head, "%s: %s\r\n", name, date);
}

static void add_headers(const struct http_answer *a, struct buf *head)
{
	static const char *const keep[] = {[HTTP_KEEP_NOT] = "no-store",
	    [HTTP_KEEP_SHORTLY] = "public, max-age=10",
	    [HTTP_KEEP_ALWAYS] = "public, max-age=31536000, immutable"};

	http_add_date(head, "Date", (uint64_t)time(NULL));
	buf_printf(head,
	    "Content-Type: %s\r\nCache-Control: %s\r\n"
	    "X-Content-Type-Options: nosniff\r\n",
	    a->type, keep[a->keep]);
	buf_add_span(head, a->headers);
}

void http_answer(struct http_exchange *x, const struct http_answer *a)
{
	int status = a->status;
	struct buf head;

	buf_init(&head);
	if (x->link != NULL && x->streams)
		link_close(x->link); /* which is how it ends */
	if (x->link != NULL) {
		if (a->keep != HTTP_KEEP_NOT && add_tag(x, a->body, &head)) {
			status = 304;
			buf_clear(a->body);
		}
		add_headers(a, &head);
		http_conn_answer(x->link, status, &head, a->body);
	}
	buf_free(&head);
	exchange_free(x);
}

void http_stream(
    struct http_exchange *x, const struct http_answer *part, unsigned pause_ms)
{
	struct buf head;

	if (x->link == NULL) {
		exchange_free(x);
		return;
	}
	buf_init(&head);
	if (!x->streams)
		add_headers(part, &head);
	x->streams = true;
	http_conn_stream(x->link, &head, part->body, pause_ms);
	buf_free(&head);
}
