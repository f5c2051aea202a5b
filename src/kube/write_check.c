#include "kube/write_check.h"

#include <stdio.h>
#include <stdlib.h>

#include <jansson.h>

#include "base/clock.h"
#include "base/shown.h"

#define EVERY_MS 10000
/* A binding may be missing for a moment while it is replaced. */
#define AGAIN_MS 3000
#define ANSWER_MS 4000
#define IN_A_ROW 2

static void on_answer(void *arg, const struct api_answer *a)
{
	struct write_check *c = arg;
	json_auto_t *review =
	    json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	const json_t *status = json_object_get(review, "status");
	const char *error =
	    json_string_value(json_object_get(status, "evaluationError"));

	c->asked = false;
	c->silences = a->status == 0 && a->lost ? c->silences + 1 : 0;
	if (json_is_false(json_object_get(status, "allowed"))) {
		c->denials++;
		text_fit(c->why, sizeof(c->why),
		    "its Kubernetes service account has no permission to patch "
		    "ConfigMaps in namespace %s%s%s",
		    c->ns, error != NULL ? ": " : "",
		    error != NULL ? error : "");
	} else if (a->status == 401) {
		c->denials++;
		text_fit(c->why, sizeof(c->why),
		    "the Kubernetes API server does not accept its "
		    "service-account token (HTTP 401)");
	} else if (a->status != 0 && a->status != 429 && a->status < 500) {
		/* If reviews are not allowed, only a write can tell. */
		c->denials = 0;
	}
	c->next_ms = clock_mono_ms() +
		     (c->denials + c->silences > 0 ? AGAIN_MS : EVERY_MS);
}

/* NULL: out of memory. */
static char *review_of(const char *ns, const char *config_map)
{
	json_auto_t *o =
	    json_pack("{s:s, s:s, s:{s:{s:s, s:s, s:s, s:s}}}", "apiVersion",
		"authorization.k8s.io/v1", "kind", "SelfSubjectAccessReview",
		"spec", "resourceAttributes", "verb", "patch", "resource",
		"configmaps", "namespace", ns, "name", config_map);

	return o != NULL ? json_dumps(o, JSON_COMPACT) : NULL;
}

void write_check_tick(struct write_check *c, const char *ns,
    const char *config_map, uint64_t now_ms)
{
	struct api_request r = {.method = "POST",
	    .path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
	    .accept = "application/json",
	    .type = "application/json",
	    .until_ms = now_ms + ANSWER_MS,
	    .done = on_answer,
	    .arg = c};
	char *body;

	if (ns == NULL)
		c->denials = c->silences = 0;
	if (c->asked || now_ms < c->next_ms || ns == NULL ||
	    !api_is_up(c->api) || (body = review_of(ns, config_map)) == NULL)
		return;
	(void)snprintf(c->ns, sizeof(c->ns), "%s", ns);
	r.body = span_str(body);
	c->asked = api_ask(c->api, &r);
	free(body);
}

bool write_check_is_denied(const struct write_check *c)
{
	return c->denials >= IN_A_ROW;
}

const char *write_check_alarm(const struct write_check *c)
{
	if (write_check_is_denied(c))
		return c->why;
	return c->silences >= IN_A_ROW
		   ? "the API server does not answer in time"
		   : "";
}
