#include "kube/asker.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "kube/api.h"
#include "kube/place.h"

struct asker {
	struct event_base *base;
	struct api *api; /* NULL: to be opened */
	struct api_config config;
	char credentials[PATH_MAX];
	char host[256];
	const atomic_bool *give_up; /* or NULL */
};

struct question {
	bool answered;
	int status;
	struct buf body;
	char why[360];
};

static void on_up(void *arg)
{
	(void)arg;
}

static void on_done(void *arg, const struct api_answer *a)
{
	struct question *q = arg;

	q->answered = true;
	q->status = a->lost ? 0 : a->status;
	snprintf(q->why, sizeof(q->why), "%s", a->why);
	if (!buf_add_span(&q->body, a->body))
		q->status = 0;
}

static enum code code_of(int status)
{
	if (status / 100 == 2)
		return E_OK;
	if (status == 404)
		return E_NOTFOUND;
	return status == 401 || status == 403 ? E_DENIED : E_UNAVAILABLE;
}

/* Turns the loop until there is an answer.  One that comes too late would be
 * told to who is not there any more: so the connection ends with the patience.
 */
static enum code wait_for(
    struct asker *a, const struct api_request *r, struct err *e)
{
	static const struct timeval pause = {.tv_usec = 50000};
	uint64_t until = clock_mono_ms() + ASKER_MS;
	struct question *q = r->arg;
	bool asked = false;
	enum code rc = E_OK;

	if (a->api == NULL)
		rc = api_open(&a->api, &a->config, e);
	if (rc != E_OK)
		return rc;
	while (!q->answered && clock_mono_ms() < until &&
	       (a->give_up == NULL || !atomic_load(a->give_up))) {
		api_tick(a->api);
		asked = asked || api_ask(a->api, r);
		event_base_loopexit(a->base, &pause);
		event_base_loop(a->base, EVLOOP_ONCE);
	}
	if (!q->answered) {
		rc = err_set(e, E_UNAVAILABLE, "%s",
		    asked ? "the API server is not responding"
			  : api_why(a->api));
		api_close(a->api);
		a->api = NULL;
		return rc;
	}
	return q->status / 100 == 2
		   ? E_OK
		   : err_set(e, code_of(q->status), "%s", q->why);
}

/* type NULL: without a body. */
static enum code ask(struct asker *a, const char *kind, const char *name,
    const char *type, struct span body, struct buf *answer, struct err *e)
{
	char path[PLACE_MAX];
	struct question q = {0};
	const struct api_request r = {.method = type != NULL ? "PATCH" : "GET",
	    .path = path,
	    .accept = "application/json",
	    .type = type,
	    .body = body,
	    .done = on_done,
	    .arg = &q};
	enum code rc = place_object(path, a->credentials, NULL, kind, name, e);

	if (rc == E_OK)
		rc = wait_for(a, &r, e);
	if (rc != E_OK)
		err_wrap(e, rc, "%s %s", kind, name);
	*answer = q.body;
	return rc;
}

enum code asker_get(struct asker *a, const char *kind, const char *name,
    json_t **out, struct err *e)
{
	struct buf text;
	enum code rc = ask(a, kind, name, NULL, SPAN_EMPTY, &text, e);

	*out = NULL;
	if (rc == E_OK) {
		*out = json_loadb((const char *)text.p, text.len, 0, NULL);
		if (*out == NULL)
			rc = err_set(e, E_UNAVAILABLE,
			    "%s %s: the response is not JSON", kind, name);
	}
	buf_free(&text);
	return rc;
}

enum code asker_patch(struct asker *a, const char *kind, const char *name,
    const json_t *patch, struct err *e)
{
	char *body = json_dumps(patch, JSON_COMPACT);
	struct buf text;
	enum code rc;

	if (body == NULL)
		return err_nomem(e);
	rc = ask(a, kind, name, "application/merge-patch+json", span_str(body),
	    &text, e);
	buf_free(&text);
	free(body);
	return rc;
}

enum code asker_open(struct asker **out, const char *server,
    const char *credentials, struct err *e)
{
	struct asker *a = calloc(1, sizeof(*a));
	enum code rc;

	*out = NULL;
	if (a == NULL)
		return err_nomem(e);
	snprintf(a->credentials, sizeof(a->credentials), "%s", credentials);
	a->base = event_base_new();
	a->config = (struct api_config){.base = a->base,
	    .host = a->host,
	    .credentials = a->credentials,
	    .up = on_up};
	rc = a->base == NULL
		 ? err_nomem(e)
		 : place_server(server, a->host, &a->config.port, e);
	if (rc == E_OK)
		*out = a;
	else
		asker_close(a);
	return rc;
}

void asker_give_up_when(struct asker *a, const atomic_bool *flag)
{
	a->give_up = flag;
}

void asker_close(struct asker *a)
{
	if (a == NULL)
		return;
	api_close(a->api);
	if (a->base != NULL)
		event_base_free(a->base);
	free(a);
}
