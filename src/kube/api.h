/* api.h -- requests to the API server: HTTP/2 over TLS, one connection that
 * comes back by itself.  Everything belongs to one thread, that of the event
 * base. */
#ifndef QUORATE_KUBE_API_H
#define QUORATE_KUBE_API_H

#include <event2/event.h>

#include "base/buf.h"

#define API_NO_OBJECT                                                          \
	"the response is not the requested object; check the proxy in front "  \
	"of the API server"

struct api;
struct kubeconfig;

struct api_config {
	struct event_base *base;
	const char *host;
	uint16_t port;
	const char *credentials; /* a folder: token, ca.crt */
	/* If not NULL, it replaces those three.  Borrowed until api_close. */
	const struct kubeconfig *kubeconfig;
	unsigned answer_ms; /* then a request is cancelled; 0: 70 s */
	/* A new connection stands, perhaps to another API server.  After a
	 * GOAWAY, earlier requests can still be under way. */
	void (*up)(void *arg);
	void *arg;
};

struct api_answer {
	int status; /* HTTP; 0: none came, or it broke off */
	struct span body;
	unsigned retry_after_s; /* 0: it does not say */
	const char *why;        /* for people; "" if the status is 2xx */
	/* The connection stands, but the API server's own response is missing:
	 * the stream was reset or timed out, or a proxy answered 404. */
	bool lost;
};

/* Does the API server itself say that there is no such object? */
static inline bool api_says_absent(const struct api_answer *a)
{
	return a->status == 404 && !a->lost;
}

struct api_request {
	const char *method, *path; /* copied */
	const char *accept;        /* a literal */
	const char *type; /* of the body, a literal; NULL: there is none */
	struct span body; /* copied */
	/* When it is cancelled, by clock_mono_ms; 0: after answer_ms. */
	uint64_t until_ms;
	/* Bytes of a 200 as they come, and none when it begins; NULL: they are
	 * kept for done.  False: enough, the answer ends here. */
	bool (*some)(void *arg, struct span bytes);
	/* Once. */
	void (*done)(void *arg, const struct api_answer *a);
	void *arg;
};

enum code api_open(
    struct api **out, const struct api_config *c, struct err *e) MUST_CHECK;
void api_close(struct api *a); /* ends all requests first; NULL is fine */
/* It stays true while a connection is replaced after a GOAWAY. */
bool api_is_up(const struct api *a);
/* Why there is no connection; "" while there is one. */
const char *api_why(const struct api *a);
/* False: there is no connection, or memory is short; done is not called. */
bool api_ask(struct api *a, const struct api_request *r);
/* To be called a few times a second: connects, and notices silence. */
void api_tick(struct api *a);

#endif
