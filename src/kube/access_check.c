#include "kube/access_check.h"

#include <stdio.h>

#include <jansson.h>

#include "base/clock.h"
#include "kube/place.h"
#include "kube/watch.h"

#define EVERY_MS 30000
#define RETRY_MS 5000

/* The last step is repeated for each agent. */
enum step { STEP_KEYS, STEP_REVIEW, STEP_GET, STEP_LIST, STEP_AGENT };

#define ACCESS_REVIEW(group, resource, verb)                                   \
	"{\"apiVersion\":\"authorization.k8s.io/v1\","                         \
	"\"kind\":\"SelfSubjectAccessReview\","                                \
	"\"spec\":{\"resourceAttributes\":{\"group\":\"" group "\","           \
	"\"resource\":\"" resource "\",\"verb\":\"" verb "\"}}}"

static const char *const reviews[STEP_AGENT] = {
    [STEP_REVIEW] =
	ACCESS_REVIEW("authentication.k8s.io", "tokenreviews", "create"),
    [STEP_GET] = ACCESS_REVIEW("", "pods", "get"),
    [STEP_LIST] = ACCESS_REVIEW("", "pods", "list")};

static void finish(struct access_check *c, const char *problem)
{
	const struct access_report r = {.problem = problem,
	    .answered = c->step > STEP_REVIEW,
	    .jwks = buf_span(&c->jwks),
	    .may_review = c->may_review};

	c->running = false;
	c->next_ms =
	    clock_mono_ms() + (problem[0] == '\0' ? EVERY_MS : RETRY_MS);
	c->report(c->arg, &r);
}

static enum code failure(const struct api_answer *a, struct err *e)
{
	if (a->status == 401)
		return err_set(e, E_UNAUTH,
		    "the API server does not accept the token (HTTP 401); "
		    "create the remote secret again");
	return err_set(
	    e, E_UNAVAILABLE, "a request to the API server failed: %s", a->why);
}

/* Not every API server serves its keys, or lets every account read them.  The
 * last keys stay, because they may show that this is the wrong cluster. */
static enum code take_keys(
    struct access_check *c, const struct api_answer *a, struct err *e)
{
	json_t *o = json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	bool has_keys = json_array_size(json_object_get(o, "keys")) > 0;

	json_decref(o);
	if (a->status != 200 && a->status != 403 && a->status != 404)
		return failure(a, e);
	if (!has_keys)
		return E_OK;
	buf_clear(&c->jwks);
	return buf_add_span(&c->jwks, a->body) ? E_OK : err_nomem(e);
}

static enum code take_review(
    struct access_check *c, const json_t *review, struct err *e)
{
	bool allowed = json_is_true(
	    json_object_get(json_object_get(review, "status"), "allowed"));

	if (!json_is_object(json_object_get(review, "status")))
		return err_set(e, E_UNAVAILABLE, API_NO_OBJECT);
	if (c->step == STEP_REVIEW)
		c->may_review = allowed;
	else if (!allowed)
		return err_set(e, E_DENIED,
		    "its account may not %s pods in all namespaces; install "
		    "the chart there with ambient=true,remoteReader=true",
		    c->step == STEP_GET ? "get" : "list");
	return E_OK;
}

/* An empty page that is not the last one proves nothing. */
static enum code take_pods(
    const struct access_check *c, const json_t *list, struct err *e)
{
	const struct agent_account *agent = &c->agents[c->step - STEP_AGENT];
	char more[WATCH_PAGE_MAX];

	if (!watch_next_page(list, more))
		return err_set(e, E_UNAVAILABLE,
		    "the API server's response is not a list of pods");
	if (json_array_size(json_object_get(list, "items")) > 0 ||
	    more[0] != '\0')
		return E_OK;
	return err_set(e, E_NOTFOUND,
	    "no pod there has the service account %s/%s; correct "
	    "kubernetes.remote_node_agents (the chart's ztunnelNamespace for "
	    "that cluster)",
	    agent->ns, agent->name);
}

static enum code take(
    struct access_check *c, const struct api_answer *a, struct err *e)
{
	enum code rc;
	json_t *o;

	if (c->step == STEP_KEYS)
		return take_keys(c, a, e);
	if (a->status / 100 != 2)
		return failure(a, e);
	o = json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	rc = c->step < STEP_AGENT ? take_review(c, o, e) : take_pods(c, o, e);
	json_decref(o);
	return rc;
}

static void ask(struct access_check *c);

static void on_answer(void *arg, const struct api_answer *a)
{
	struct access_check *c = arg;
	/* Without agents, only TokenReviews are needed. */
	size_t steps = c->agents_n > 0 ? STEP_AGENT + c->agents_n : STEP_GET;
	struct err e = {0};

	if (take(c, a, &e) != E_OK)
		finish(c, e.text);
	else if (++c->step == steps)
		finish(c, "");
	else
		ask(c);
}

static void ask(struct access_check *c)
{
	char path[PLACE_MAX];
	struct api_request r = {.method = "GET",
	    .path = path,
	    .accept = "application/json",
	    .done = on_answer,
	    .arg = c};

	if (c->step == STEP_KEYS) {
		r.path = "/openid/v1/jwks";
		r.accept = "application/jwk-set+json, application/json";
	} else if (c->step < STEP_AGENT) {
		r.method = "POST";
		r.path = "/apis/authorization.k8s.io/v1/"
			 "selfsubjectaccessreviews";
		r.type = "application/json";
		r.body = span_str(reviews[c->step]);
	} else {
		snprintf(path, sizeof(path),
		    "/api/v1/namespaces/%s/pods?limit=1&"
		    "fieldSelector=spec.serviceAccountName=%s",
		    c->agents[c->step - STEP_AGENT].ns,
		    c->agents[c->step - STEP_AGENT].name);
	}
	if (!api_ask(c->api, &r))
		finish(
		    c, api_is_up(c->api) ? "out of memory" : api_why(c->api));
}

void access_check_tick(struct access_check *c, uint64_t now_ms)
{
	if (c->running || !api_is_up(c->api) ||
	    (!token_keys_demanded(&c->demand, now_ms) && now_ms < c->next_ms))
		return;
	c->running = true;
	c->step = STEP_KEYS;
	ask(c);
}

void access_check_free(struct access_check *c)
{
	buf_free(&c->jwks);
}
