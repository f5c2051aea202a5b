/* survey.c -- One thread and one client for each server that is asked. */
#include "cli/session/survey.h"

#include <string.h>

#include "base/thread.h"
#include "cli/session/view.h"

struct worker {
	struct crew *crew;
	size_t server;
	struct client *client;
	pthread_t thread;
};

struct crew {
	const struct survey *survey;
	atomic_bool done;
	platform_semaphore wake; /* ends the head start */
	struct worker workers[SESSION_SERVERS_MAX];
};

static void crew_wake(struct crew *c)
{
	for (size_t i = 0; i < c->survey->servers_n; i++)
		platform_semaphore_post(&c->wake);
}

static void crew_stop(struct crew *c)
{
	atomic_store(&c->done, true);
	crew_wake(c);
}

static void *work(void *arg)
{
	struct worker *w = arg;
	const struct survey *v = w->crew->survey;

	if (w->server > 0)
		thread_pause(&w->crew->wake, v->head_start_ms);
	if (!atomic_load(&w->crew->done) &&
	    v->ask(w->client, w->server, v->arg))
		crew_stop(w->crew);
	else if (w->server == 0)
		crew_wake(w->crew);
	return NULL;
}

static enum code worker_start(
    struct crew *c, size_t server, const struct session *s, struct err *e)
{
	struct worker *w = &c->workers[server];
	enum code rc;

	*w = (struct worker){.crew = c, .server = server};
	rc = session_client(
	    s, &c->survey->servers[server], 1, SURVEY_ANSWER_MS, &w->client, e);
	if (rc != E_OK)
		return rc;
	client_in_background(w->client, &c->done);
	rc = thread_start(&w->thread, work, w, e);
	if (rc != E_OK)
		client_close(w->client);
	return rc;
}

enum code survey_run(
    const struct session *s, const struct survey *v, struct err *e)
{
	struct crew c = {.survey = v};
	enum code rc = E_OK;
	size_t started = 0;

	platform_semaphore_init(&c.wake);
	while (started < v->servers_n &&
	       (rc = worker_start(&c, started, s, e)) == E_OK)
		started++;
	if (rc != E_OK)
		crew_stop(&c);
	else if (v->meanwhile != NULL)
		v->meanwhile(v->arg);
	for (size_t i = 0; i < started; i++) {
		pthread_join(c.workers[i].thread, NULL);
		client_close(c.workers[i].client);
	}
	platform_semaphore_destroy(&c.wake);
	return rc;
}

static void list_add(struct survey_list *l, const char *server, uint64_t node)
{
	for (size_t i = 0; node == 0 && i < l->n; i++)
		if (strcmp(l->servers[i], server) == 0)
			return;
	if (l->n == SESSION_SERVERS_MAX)
		return;
	(void)snprintf(l->names[l->n], sizeof(l->names[0]), "%s", server);
	l->servers[l->n] = l->names[l->n];
	l->nodes[l->n++] = node;
}

void survey_list_members(
    struct survey_list *out, const struct session *s, const struct ca_view *v)
{
	char server[sizeof(out->names[0])];

	out->n = 0;
	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_node *n = &v->nodes[i];

		if (!n->removed && view_node_server(n, server, sizeof(server)))
			list_add(out, server, n->id);
	}
	for (size_t i = 0; i < s->servers_n; i++)
		list_add(out, s->servers[i], 0);
}
