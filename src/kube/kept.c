#include "kube/kept.h"

#include <stdio.h>
#include <string.h>

#include <jansson.h>

#define EVERY_MS 60000
#define RETRY_MS 5000
#define MERGE "?fieldManager=quorate"
#define APPLY MERGE "&force=true"

/* False: it is no object. */
static bool keep_version(struct kept *k, struct span object)
{
	json_t *o = json_loadb((const char *)object.p, object.len, 0, NULL);
	const char *version = json_string_value(
	    json_object_get(json_object_get(o, "metadata"), "resourceVersion"));
	bool valid = json_is_object(o);

	snprintf(k->version, sizeof(k->version), "%s",
	    version != NULL ? version : "");
	json_decref(o);
	return valid;
}

static void on_answer(void *arg, const struct api_answer *a)
{
	struct kept *k = arg;

	k->asked = false;
	if (a->status == 0 && !a->lost)
		return;
	k->absent = api_says_absent(a);
	if (a->status / 100 == 2 && keep_version(k, a->body)) {
		k->next_ms += EVERY_MS - RETRY_MS;
		k->why[0] = '\0';
		k->there = true;
	} else {
		snprintf(k->why, sizeof(k->why), "%s",
		    a->status / 100 == 2 ? API_NO_OBJECT : a->why);
	}
}

void kept_tick(struct kept *k, uint64_t now_ms)
{
	char path[PLACE_MAX + sizeof(APPLY)];
	const struct api_request r = {.method = "PATCH",
	    .path = path,
	    .accept = "application/json;g=meta.k8s.io;v=v1;"
		      "as=PartialObjectMetadata",
	    .type = k->merges ? "application/merge-patch+json"
			      : "application/apply-patch+yaml",
	    .body = buf_span(&k->body),
	    .done = on_answer,
	    .arg = k};

	if (k->body.len == 0 || k->asked || now_ms < k->next_ms)
		return;
	snprintf(
	    path, sizeof(path), "%s%s", k->path, k->merges ? MERGE : APPLY);
	k->next_ms = now_ms + RETRY_MS;
	k->asked = api_ask(k->api, &r);
}

enum code kept_want(struct kept *k, struct span body, struct err *e)
{
	struct buf now = {0};

	if (span_eq(body, buf_span(&k->body)))
		return E_OK;
	if (!buf_add_span(&now, body))
		return err_nomem(e);
	kept_free(k);
	k->body = now;
	k->next_ms = 0;
	return E_OK;
}

void kept_free(struct kept *k)
{
	if (k->body.len > 0)
		explicit_bzero(k->body.p, k->body.len);
	buf_free(&k->body);
}
