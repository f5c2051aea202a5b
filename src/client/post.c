#include "client/post.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/client_internal.h"
#include "http/client/outbound.h"

#define CONNECT_MS 3000
#define ANSWER_MAX (256 * 1024) /* bytes */

struct post {
	struct client *client;
	char path[URL_MAX + 100];
	struct attempt attempt;
	struct err last; /* the outcome of the previous request */
};

static void set_path(struct post *p, struct span path, const char *below)
{
	bool slash =
	    path.len == 0 || (below != NULL && path.p[path.len - 1] != '/');

	snprintf(p->path, sizeof(p->path), "%.*s%s%s", (int)path.len,
	    (const char *)path.p, slash ? "/" : "", below != NULL ? below : "");
}

enum code post_open(
    struct post **out, const struct post_options *o, struct err *e)
{
	char name[300];
	const char *server = name;
	const struct client_options options = {.servers = &server,
	    .servers_n = 1,
	    .root_pem = o->roots,
	    .connect_ms = CONNECT_MS,
	    .answer_ms = o->answer_ms};
	struct post *p = calloc(1, sizeof(*p));
	enum code rc;

	if (p == NULL)
		return err_nomem(e);
	snprintf(name, sizeof(name), "%.*s", (int)o->url.authority.len,
	    (const char *)o->url.authority.p);
	if ((rc = client_open(&p->client, &options, e)) != E_OK) {
		free(p);
		return rc;
	}
	p->client->servers[0].https_port = o->url.port;
	p->client->foreign = true;
	p->client->plain = !o->url.tls;
	p->client->body_max = ANSWER_MAX;
	client_in_background(p->client, o->give_up);
	set_path(p, o->url.path, o->below);
	p->attempt = (struct attempt){.method = "POST",
	    .path = p->path,
	    .authorization = o->authorization};
	*out = p;
	return E_OK;
}

void post_close(struct post *p)
{
	if (p == NULL)
		return;
	client_close(p->client);
	attempt_free(&p->attempt);
	free(p);
}

enum code post_send(struct post *p, const char *type, struct span body,
    struct post_answer *out, struct err *e)
{
	const struct server *s = &p->client->servers[0];
	struct attempt *a = &p->attempt;
	const struct err before = p->last;
	bool turned = s->filtered;

	a->type = type;
	a->body = body;
	if (attempt_run(p->client, s, a, &p->last) != TRY_DONE) {
		/* The proxy's failure must not hide the server's own. */
		turned = turned && !s->filtered &&
			 !err_is(&p->last, ERR_BOTH_ROUTES);
		return err_set(e, E_UNAVAILABLE, "%s: %s%s%s", s->name,
		    turned ? before.text : "", turned ? "; then " : "",
		    p->last.text);
	}
	if (a->status >= 400) /* the name may lead to another server by now */
		attempt_forget(p->client);
	err_set(&p->last, E_UNAVAILABLE, "HTTP %d", a->status);
	*out = (struct post_answer){a->status, buf_span(&a->answer)};
	return E_OK;
}
