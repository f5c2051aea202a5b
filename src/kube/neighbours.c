#include "kube/neighbours.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/clock.h"
#include "kube/place.h"
#include "kube/watch.h"

/* One pod is enough, but a server may apply the selector after the limit. */
#define PAGE 10
#define PAGES_MAX 1000
/* For the whole question.  A gRPC call ends after 3 s, and must have time left
 * for a renewal from the log, or for GOAWAY. */
#define QUESTION_MS 2300

struct neighbour {
	struct api *api;
	kube_found_fn *done;
	void *arg;
	char agent_ns[64], agent_pod[254], agent_uid[64];
	char ns[64], account[254];
	char *token; /* NULL: it is not to be reviewed */
	char audiences[600];
	char machine[254]; /* the agent's Kubernetes node */
	unsigned pages;    /* of the pod list, requested so far */
	uint64_t until_ms;
};

static void finish(struct neighbour *n, const struct kube_found *f)
{
	n->done(n->arg, f);
	if (n->token != NULL)
		explicit_bzero(n->token, strlen(n->token));
	free(n->token);
	free(n);
}

static void tell(struct neighbour *n, enum code rc, const char *why)
{
	finish(n, &(struct kube_found){.code = rc, .why = why});
}

static const char *text_in(const json_t *o, const char *part, const char *name)
{
	const char *s =
	    json_string_value(json_object_get(json_object_get(o, part), name));

	return s != NULL ? s : "";
}

static bool ask(struct neighbour *n, const char *path,
    void (*done)(void *arg, const struct api_answer *a))
{
	const struct api_request r = {.method = "GET",
	    .path = path,
	    .accept = "application/json",
	    .until_ms = n->until_ms,
	    .done = done,
	    .arg = n};

	return api_ask(n->api, &r);
}

/* What an answer lacks is not for the agent to hear in detail. */
static void tell_failure(struct neighbour *n, const struct api_answer *a)
{
	bool told = a->status != 0 || clock_mono_ms() > n->until_ms;
	char why[400];

	snprintf(why, sizeof(why),
	    "the request to this cluster's API server failed%s%s",
	    told ? ": " : "", told ? a->why : "");
	tell(n, E_UNAVAILABLE, why);
}

/* ---- Is there such a pod? ---- */

static void on_pods(void *arg, const struct api_answer *a);

/* page: "" for the first one, else from watch_next_page. */
static void list_pods(struct neighbour *n, const char *page)
{
	char path[PLACE_MAX + 300 + WATCH_PAGE_MAX];

	snprintf(path, sizeof(path),
	    "/api/v1/namespaces/%s/"
	    "pods?limit=%d&fieldSelector=spec.nodeName=%s,"
	    "spec.serviceAccountName=%s,status.phase!=Failed%s",
	    n->ns, PAGE, n->machine, n->account, page);
	if (n->pages++ == PAGES_MAX)
		tell(n, E_UNAVAILABLE,
		    "this cluster's API server returned too many empty pages "
		    "for the list of pods");
	else if (!ask(n, path, on_pods))
		tell(n, E_UNAVAILABLE, api_why(n->api));
}

static void on_pods(void *arg, const struct api_answer *a)
{
	struct neighbour *n = arg;
	json_t *list =
	    json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	const json_t *pod = json_array_get(json_object_get(list, "items"), 0);
	const struct kube_found f = {.why = "",
	    .pod_name = text_in(pod, "metadata", "name"),
	    .pod_uid = text_in(pod, "metadata", "uid"),
	    .machine = n->machine};
	char page[WATCH_PAGE_MAX];

	if (a->status != 200)
		tell_failure(n, a);
	else if (f.pod_uid[0] != '\0')
		finish(n, &f);
	else if (pod != NULL || !watch_next_page(list, page))
		tell(n, E_UNAVAILABLE,
		    "the response of this cluster's API server is not a list "
		    "of pods");
	else if (page[0] != '\0')
		list_pods(n, page);
	else
		tell(n, E_DENIED,
		    "no pod with that service account runs on the agent's "
		    "Kubernetes node");
	json_decref(list);
}

/* ---- Where is the agent? ---- */

static void on_agent(void *arg, const struct api_answer *a)
{
	struct neighbour *n = arg;
	json_t *pod = json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	const char *machine = text_in(pod, "spec", "nodeName");

	snprintf(n->machine, sizeof(n->machine), "%s", machine);
	if (a->status != 200 && !api_says_absent(a))
		tell_failure(n, a);
	else if (a->status == 200 && text_in(pod, "metadata", "uid")[0] == '\0')
		tell(n, E_UNAVAILABLE, API_NO_OBJECT);
	else if (a->status == 404 || machine[0] == '\0' ||
		 strcmp(text_in(pod, "metadata", "uid"), n->agent_uid) != 0)
		tell(n, E_DENIED, "the agent's own pod is no longer running");
	else
		list_pods(n, "");
	json_decref(pod);
}

static void find(struct neighbour *n)
{
	char path[PLACE_MAX];

	if (n->ns[0] == '\0') {
		finish(n, &(struct kube_found){.why = "",
			      .pod_name = n->agent_pod,
			      .pod_uid = n->agent_uid,
			      .machine = ""});
		return;
	}
	snprintf(path, sizeof(path), "/api/v1/namespaces/%s/pods/%s",
	    n->agent_ns, n->agent_pod);
	if (!ask(n, path, on_agent))
		tell(n, E_UNAVAILABLE, api_why(n->api));
}

/* ---- Does the token still count? ---- */

static void on_review(void *arg, const struct api_answer *a)
{
	struct neighbour *n = arg;
	json_t *o = json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	const json_t *status = json_object_get(o, "status");

	if (a->status != 201)
		tell_failure(n, a);
	else if (!json_is_object(status))
		tell(n, E_UNAVAILABLE, API_NO_OBJECT);
	else if (!json_is_true(json_object_get(status, "authenticated")))
		tell(n, E_UNAUTH,
		    "the cluster's API server no longer accepts the "
		    "service-account token: its pod or service account was "
		    "deleted");
	else
		find(n);
	json_decref(o);
}

static json_t *list_of(char *words)
{
	json_t *list = json_array();
	char *at, *word;

	for (word = strtok_r(words, ",", &at); word != NULL;
	     word = strtok_r(NULL, ",", &at))
		json_array_append_new(list, json_string(word));
	return list;
}

static void review(struct neighbour *n)
{
	struct api_request r = {.method = "POST",
	    .path = "/apis/authentication.k8s.io/v1/tokenreviews",
	    .accept = "application/json",
	    .type = "application/json",
	    .until_ms = n->until_ms,
	    .done = on_review,
	    .arg = n};
	json_t *o = json_pack("{s:s, s:s, s:{s:s, s:o}}", "apiVersion",
	    "authentication.k8s.io/v1", "kind", "TokenReview", "spec", "token",
	    n->token, "audiences", list_of(n->audiences));
	char *body = o == NULL ? NULL : json_dumps(o, JSON_COMPACT);
	bool asked;

	r.body = span_str(body != NULL ? body : "");
	asked = body != NULL && api_ask(n->api, &r);
	if (body != NULL)
		explicit_bzero(body, strlen(body));
	free(body);
	json_decref(o);
	if (!asked)
		tell(n, E_UNAVAILABLE, api_why(n->api));
}

void neighbour_ask(struct neighbour *n, struct api *api)
{
	n->api = api;
	if (n->token != NULL)
		review(n);
	else
		find(n);
}

void neighbour_fail(struct neighbour *n, const char *why)
{
	tell(n, E_UNAVAILABLE, why);
}

void neighbour_drop(struct neighbour *n)
{
	neighbour_fail(n, "this node is shutting down; retry on another node");
}

struct neighbour *neighbour_new(
    const struct kube_neighbour *of, kube_found_fn *done, void *arg)
{
	struct neighbour *n = calloc(1, sizeof(*n));

	if (n != NULL && of->token != NULL)
		n->token = strdup(of->token);
	if (n == NULL || (of->token != NULL && n->token == NULL)) {
		free(n);
		return NULL;
	}
	n->done = done;
	n->arg = arg;
	n->until_ms = clock_mono_ms() + QUESTION_MS;
	if (of->token != NULL)
		snprintf(
		    n->audiences, sizeof(n->audiences), "%s", of->audiences);
	snprintf(n->agent_ns, sizeof(n->agent_ns), "%s", of->agent_ns);
	snprintf(n->agent_pod, sizeof(n->agent_pod), "%s", of->agent_pod);
	snprintf(n->agent_uid, sizeof(n->agent_uid), "%s", of->agent_uid);
	snprintf(n->ns, sizeof(n->ns), "%s", of->ns);
	snprintf(n->account, sizeof(n->account), "%s", of->account);
	return n;
}
