#include "kube/served.h"

#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "kube/watch.h"

#define ASSUMED_MS 15000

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

/* Only the API server can say that it has no such version.  It may do so in
 * plain text, which looks like a proxy's 404 if headers are removed.  So the
 * node goes on without the last version, but keeps asking for it. */
static void on_list(void *arg, const struct api_answer *a)
{
	struct served *s = arg;
	json_t *list =
	    json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	bool answered =
	    api_says_absent(a) || json_object_get(list, "resources") != NULL;

	s->asked = false;
	s->why[0] = '\0';
	if (!s->stale)
		take(s, list);
	json_decref(list);
	if (s->stale)
		return;
	if (answered) {
		s->retry_ms = 0;
		if (++s->next == VERSIONS)
			s->known(s->arg);
	} else if (a->status == 404 && s->next == VERSIONS - 1) {
		s->retry_ms += ASSUMED_MS;
		if (!s->assumed)
			s->known(s->arg);
		s->assumed = true;
	} else {
		snprintf(s->why, sizeof(s->why), "%s",
		    a->status / 100 == 2 ? API_NO_OBJECT : a->why);
	}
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
	s->assumed = false;
	s->retry_ms = 0;
	s->bundles = s->pods = NULL;
}
