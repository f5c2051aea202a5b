#include "cli/kube/gateway_overlay.h"

#include "cli/kube/mesh_trust.h"
#include "cli/kube/yaml_json.h"
#include "cli/term/output.h"

/* The member, which is made if it is not there.  Takes over `fresh`. */
static json_t *member_or(json_t *o, const char *name, json_t *fresh)
{
	const json_t *had = json_object_get(o, name);

	if (had == NULL || json_is_null(had))
		json_object_set(o, name, fresh);
	json_decref(fresh);
	return json_object_get(o, name);
}

/* The element of a list with that key, which is made if it is not there. */
static json_t *element_or(
    json_t *o, const char *list_name, const char *key, const char *value)
{
	json_t *list = member_or(o, list_name, json_array());

	if (output_find(list, key, value) == NULL)
		json_array_append_new(list, json_pack("{s:s}", key, value));
	return output_find(list, key, value);
}

static json_t *pod_spec(json_t *deployment)
{
	json_t *spec = member_or(deployment, "spec", json_object());

	return member_or(
	    member_or(spec, "template", json_object()), "spec", json_object());
}

/* Adds the mount to a Deployment overlay.  False: it has another shape. */
static bool add_mount(json_t *overlay)
{
	json_t *spec = pod_spec(overlay);
	json_t *mount =
	    element_or(element_or(spec, "containers", "name", "istio-proxy"),
		"volumeMounts", "mountPath", CRL_DIRECTORY);
	const char *name =
	    json_string_value(member_or(mount, "name", json_string(CRL_MAP)));

	json_object_del(mount, "subPath");
	return name != NULL &&
	       json_object_set_new(
		   member_or(element_or(spec, "volumes", "name", name),
		       "configMap", json_object()),
		   "name", json_string(CRL_MAP)) == 0;
}

json_t *gateway_overlay_new(void)
{
	json_auto_t *overlay = json_object();

	return add_mount(overlay) ? json_incref(overlay) : NULL;
}

json_t *gateway_overlay_with_mount(const char *yaml, bool *had)
{
	json_auto_t *before = yaml_json(span_str(yaml));
	json_t *after =
	    json_is_null(before) ? json_object() : json_deep_copy(before);

	if (!add_mount(after)) {
		json_decref(after);
		after = NULL;
	}
	*had = json_equal(before, after);
	return after;
}
