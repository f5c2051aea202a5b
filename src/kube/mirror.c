#include "kube/mirror.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "kube/place.h"
#include "kube/watch.h"

#define WRITE_MS                                                               \
	15000          /* longer than an admission webhook's default timeout   \
			*/
#define FAILURES_MAX 2 /* that lengthen the watch's pause: 2 s at most */

struct mirror {
	bool was_known;
	struct mirror *next;
	char collection[PLACE_MAX], name[254];
	/* The api thread's: */
	struct watch watch;
	bool writing;
	char refused[360]; /* the last write */
	pthread_mutex_t lock;
	/* Under the lock: */
	struct mirror_state state;
	json_t *object, *wanted;
};

static void on_seen(void *arg, const json_t *object, bool gone)
{
	struct mirror *m = arg;

	m->refused[0] = '\0';
	pthread_mutex_lock(&m->lock);
	json_decref(m->object);
	m->object = gone ? NULL : json_deep_copy(object);
	m->state.edition++;
	m->state.known = m->watch.complete;
	pthread_mutex_unlock(&m->lock);
}

static void on_begun(void *arg)
{
	struct mirror *m = arg;

	m->watch.complete = false;
	on_seen(m, NULL, true);
}

static void on_listed(void *arg)
{
	(void)arg; /* watch.complete says so */
}

static void use_api(struct mirror *m, struct api *api)
{
	watch_free(&m->watch);
	m->watch = (struct watch){.api = api,
	    .path = m->collection,
	    .select = "metadata.name",
	    .value = m->name,
	    .whole = true,
	    .seen = on_seen,
	    .begun = on_begun,
	    .listed = on_listed,
	    .arg = m};
}

/* After a conflict, the watch brings what the other writer wrote. */
static void on_written(void *arg, const struct api_answer *a)
{
	struct mirror *m = arg;

	m->writing = false;
	(void)snprintf(m->refused, sizeof(m->refused), "%s",
	    a->status == 409 ? "" : a->why);
}

/* Server-side apply creates it, because RBAC can limit that to one name, unlike
 * a POST.  Without force, it overwrites no other writer's fields. */
static void send_object(struct mirror *m, const json_t *object)
{
	bool exists = json_object_get(json_object_get(object, "metadata"),
			  "resourceVersion") != NULL;
	char *body = json_dumps(object, JSON_COMPACT);
	char path[PLACE_MAX + 300];

	if (body == NULL)
		return;
	(void)snprintf(path, sizeof(path), "%s/%s?fieldManager=quorate%s",
	    m->collection, m->name, exists ? "" : "-create");
	m->writing = api_ask(m->watch.api,
	    &(struct api_request){.method = exists ? "PUT" : "PATCH",
		.path = path,
		.accept = "application/json",
		.type = exists ? "application/json"
			       : "application/apply-patch+yaml",
		.body = span_str(body),
		.until_ms = clock_mono_ms() + WRITE_MS,
		.done = on_written,
		.arg = m});
	free(body);
}

static void tick(struct mirror *m, struct api *api)
{
	bool up = api != NULL && api_is_up(api), known;
	const char *why = api == NULL ? "" : up ? m->watch.why : api_why(api);
	json_t *wanted = NULL;

	if (api != m->watch.api)
		use_api(m, api);
	if (m->watch.failures > FAILURES_MAX)
		m->watch.failures = FAILURES_MAX;
	if (api != NULL)
		watch_tick(&m->watch, clock_mono_ms());
	known = up && m->watch.complete && why[0] == '\0';
	pthread_mutex_lock(&m->lock);
	m->state.known = known;
	m->was_known |= known;
	m->state.unserved = up && m->watch.unserved && !m->was_known;
	m->state.late = up && m->watch.dead ? WATCH_DEAD : NULL;
	(void)snprintf(
	    m->state.why, sizeof(m->state.why), "%s", known ? m->refused : why);
	if (!m->writing) {
		wanted = m->wanted;
		m->wanted = NULL;
	}
	pthread_mutex_unlock(&m->lock);
	if (wanted != NULL && known)
		send_object(m, wanted);
	json_decref(wanted);
}

void mirror_tick(struct mirror *m, struct api *api)
{
	for (; m != NULL; m = m->next)
		tick(m, api);
}

void mirror_read(struct mirror *m, struct mirror_state *out, json_t **object)
{
	pthread_mutex_lock(&m->lock);
	*out = m->state;
	if (object != NULL)
		*object = json_deep_copy(m->object);
	pthread_mutex_unlock(&m->lock);
}

void mirror_write(struct mirror *m, const json_t *object)
{
	pthread_mutex_lock(&m->lock);
	json_decref(m->wanted);
	m->wanted = json_deep_copy(object);
	pthread_mutex_unlock(&m->lock);
}

struct mirror *mirror_new(
    const char *collection, struct span name, struct mirror *next)
{
	struct mirror *m = calloc(1, sizeof(*m));

	if (m == NULL)
		return NULL;
	m->next = next;
	(void)snprintf(m->collection, sizeof(m->collection), "%s", collection);
	(void)snprintf(m->name, sizeof(m->name), "%.*s", SPAN_ARG(name));
	pthread_mutex_init(&m->lock, NULL);
	return m;
}

void mirror_free(struct mirror *m)
{
	if (m == NULL)
		return;
	watch_free(&m->watch);
	json_decref(m->object);
	json_decref(m->wanted);
	pthread_mutex_destroy(&m->lock);
	free(m);
}
