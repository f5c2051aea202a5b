#include "cli/kube/object.h"

#include "cli/kube/shape.h"
#include "json/json.h"

struct kube_meta kube_meta_read(const json_t *metadata)
{
	return (struct kube_meta){
	    .name = TEXT_AT(metadata, "name"),
	    .ns = TEXT_AT(metadata, "namespace"),
	    .created = TEXT_AT(metadata, "creationTimestamp"),
	    .labels = AT(metadata, "labels"),
	    .annotations = AT(metadata, "annotations"),
	};
}

const char *kube_label(const struct kube_meta *meta, const char *key)
{
	return AT(meta->labels, key) != NULL ? TEXT_AT(meta->labels, key)
					     : NULL;
}

const char *kube_annotation(const struct kube_meta *meta, const char *key)
{
	return AT(meta->annotations, key) != NULL
		   ? TEXT_AT(meta->annotations, key)
		   : NULL;
}

struct kube_object kube_object_read(const json_t *o)
{
	return (struct kube_object){
	    .api_version = TEXT_AT(o, "apiVersion"),
	    .kind = TEXT_AT(o, "kind"),
	    .meta = kube_meta_read(AT(o, "metadata")),
	    .spec = AT(o, "spec"),
	};
}

struct pod_state pod_state_read(const json_t *o)
{
	const json_t *status = AT(o, "status"), *one;
	struct pod_state pod = {
	    .deleting = AT(o, "metadata", "deletionTimestamp") != NULL,
	    .image = TEXT_AT(
		json_array_get(AT(o, "spec", "containers"), 0), "image"),
	    .revision = json_string_value(
		AT(o, "metadata", "labels", "controller-revision-hash")),
	};
	size_t i;

	if (IS_AT("Running", status, "phase"))
		pod.phase = POD_RUNNING;
	if (IS_AT("Failed", status, "phase") ||
	    IS_AT("Succeeded", status, "phase"))
		pod.phase = POD_ENDED;
	json_array_foreach(AT(status, "conditions"), i, one)
	{
		if (IS_AT("Ready", one, "type"))
			pod.ready = IS_AT("True", one, "status");
	}
	return pod;
}

struct stateful_set stateful_set_read(const json_t *o)
{
	bool seen = json_equal(AT(o, "status", "observedGeneration"),
	    AT(o, "metadata", "generation"));

	return (struct stateful_set){
	    .meta = kube_meta_read(AT(o, "metadata")),
	    .has_replicas = NUMBER_AT(o, "spec", "replicas") != 0,
	    .revision =
		seen ? json_string_value(AT(o, "status", "updateRevision"))
		     : NULL,
	};
}

const char *stateful_set_secret(const json_t *o, const char *volume)
{
	const json_t *all = AT(o, "spec", "template", "spec", "volumes");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (IS_AT(volume, json_array_get(all, i), "name"))
			return TEXT_AT(
			    json_array_get(all, i), "secret", "secretName");
	return "";
}

struct helm_release helm_release_read(const json_t *o)
{
	const char *state = TEXT_AT(o, "info", "status");

	return (struct helm_release){
	    .state = state,
	    .deployed = strcmp(state, "deployed") == 0,
	    .pending = strncmp(state, "pending", strlen("pending")) == 0,
	    .manifest = TEXT_AT(o, "manifest"),
	    .values = AT(o, "config"),
	};
}

bool kube_secret_has(const json_t *secret, const char *key)
{
	return json_string_length(AT(secret, "data", key)) > 0;
}

enum code kube_secret_take(
    const json_t *secret, const char *key, struct buf *out, struct err *e)
{
	return json_base64_take(AT(secret, "data"), key, out, e);
}
