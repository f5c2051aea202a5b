#include "kube/served.h"

#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "kube/watch.h"

static const char *const versions[] = {"v1", "v1beta1"};
#define VERSIONS (sizeof(versions) / sizeof(versions[0]))

static void take(struct served *s, const json_t *list)
{
	const json_t *all = json_object_get(list, "resources");

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *one = json_array_get(all, i);
		const char *name =
		    json_string_value(json_object_get(one, "name"));

		if (name == NULL)
			continue;
		if (s->bundles == NULL &&
		    strcmp(name, "clustertrustbundles") == 0)
			s->bundles = versions[s->next];
		if (s->pods == NULL &&
		    strcmp(name, "podcertificaterequests") == 0)
			s->pods = versions[s->next];
	}
}

/* 404: it has no such version.  What else goes wrong may go better soon. */
static void on_list(void *arg, const struct api_answer *a)
{
	struct served *s = arg;
	json_t *list =
	    json_loadb((const char *)a->body.p, a->body.len, 0, NULL);

	s->asked = false;
	if (a->status == 200 && !s->stale)
		take(s, list);
	json_decref(list);
	snprintf(s->why, sizeof(s->why), "%s",
	    a->status == 200 || a->status == 404 ? "" : a->why);
	if (s->stale || (a->status != 200 && a->status != 404))
		return;
	s->retry_ms = 0;
	if (++s->next == VERSIONS)
		s->known(s->arg);
}

void served_tick(struct served *s, uint64_t now_ms)
{
	char path[80];
	const struct api_request r = {.method = "GET",
	    .path = path,
	    .accept = "application/json",
	    .done = on_list,
	    .arg = s};

	if (s->asked || s->next == VERSIONS || now_ms < s->retry_ms)
		return;
	snprintf(path, sizeof(path), "/apis/certificates.k8s.io/%s",
	    versions[s->next]);
	s->retry_ms = watch_retry_at(now_ms, 1);
	s->stale = false;
	s->asked = api_ask(s->api, &r);
}

void served_again(struct served *s)
{
	s->stale = s->asked;
	s->next = 0;
	s->retry_ms = 0;
	s->bundles = s->pods = NULL;
}
