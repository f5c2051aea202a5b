#include "cli/recovery/recovery_pod.h"

#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_commands.h"
#include "cli/kube/object.h"
#include "cli/recovery/disk.h"
#include "cli/recovery/quota.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"

#define STOPPED "quorate.io/stopped-for-recovery"
#define CONTAINER "quorated"
#define NAME_MAX_LEN 300
/* A node may take 90 s to stop, and a volume as long to move to a machine. */
#define PATIENCE_MS 300000
#define QUOTA_PATIENCE_MS 60000

static json_t *member(const json_t *o, const char *a, const char *b)
{
	return json_object_get(json_object_get(o, a), b);
}

static const char *name_of(
    char out[NAME_MAX_LEN], const struct kube_node *k, const char *suffix)
{
	(void)snprintf(out, NAME_MAX_LEN, "%s-%s", k->release, suffix);
	return out;
}

/* ---- The pod, from the StatefulSet's template ---- */

/* Secrets stay out: a missing one may be why the node does not start.  Only a
 * pod that makes a node's keys gets the seal key. */
static json_t *needed_of(const json_t *list, bool makes_keys)
{
	json_t *out = json_array();

	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *one = json_array_get(list, i);
		const char *name = output_string(one, "name");

		if (strcmp(name, "data") == 0 || strcmp(name, "config") == 0 ||
		    (makes_keys && strcmp(name, "seal-key") == 0))
			json_array_append(out, one);
	}
	return out;
}

static json_t *make_container(const json_t *node, bool makes_keys)
{
	return json_pack("{s:s, s:O, s:O*, s:O*, s:O*, s:[s, s], s:o}", "name",
	    CONTAINER, "image", json_object_get(node, "image"),
	    "imagePullPolicy", json_object_get(node, "imagePullPolicy"),
	    "securityContext", json_object_get(node, "securityContext"),
	    "resources", json_object_get(node, "resources"), "command",
	    "quorate", DISK_AGENT_ARGUMENT, "volumeMounts",
	    needed_of(json_object_get(node, "volumeMounts"), makes_keys));
}

/* It keeps the node's security context and its place among the machines. */
static json_t *make_spec(json_t *node, const char *claim, bool makes_keys)
{
	json_t *spec = json_copy(node);
	json_t *volumes =
	    needed_of(json_object_get(node, "volumes"), makes_keys);
	json_auto_t *changes = NULL;

	json_array_append_new(
	    volumes, json_pack("{s:s, s:{s:s}}", "name", "data",
			 "persistentVolumeClaim", "claimName", claim));
	changes = json_pack("{s:[o], s:[], s:o, s:s, s:b, s:i}", "containers",
	    make_container(output_find(json_object_get(node, "containers"),
			       "name", CONTAINER),
		makes_keys),
	    "initContainers", "volumes", volumes, "restartPolicy", "Never",
	    "automountServiceAccountToken", false,
	    "terminationGracePeriodSeconds", 5);
	if (json_object_update(spec, changes) != 0) {
		json_decref(spec);
		spec = NULL;
	}
	return spec;
}

/* The label that differs keeps it out of the node's Services and disruption
 * budget, and the StatefulSet does not adopt it. */
static json_t *make_pod(const struct kube_node *k, const json_t *set,
    const char *claim, bool makes_keys)
{
	const json_t *template = member(set, "spec", "template");
	json_t *labels = json_copy(member(template, "metadata", "labels"));
	char name[NAME_MAX_LEN];

	json_object_set_new(
	    labels, "app.kubernetes.io/name", json_string("quorate-recovery"));
	return json_pack("{s:s, s:s, s:{s:s, s:o, s:O*}, s:o}", "apiVersion",
	    "v1", "kind", "Pod", "metadata", "name",
	    name_of(name, k, "recovery"), "labels", labels, "annotations",
	    member(template, "metadata", "annotations"), "spec",
	    make_spec(json_object_get(template, "spec"), claim, makes_keys));
}

/* ---- Waiting ---- */

static enum code too_long(
    const struct kube_node *k, const char *pod, const char *what, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0};

	mesh_command(&text,
	    "kubectl --context %q --namespace %q describe pod %q",
	    k->kubectl.context, k->kubectl.ns, pod);
	(void)err_set(e, E_UNAVAILABLE,
	    "pod %s has not %s after %d s; see %.*s", pod, what,
	    PATIENCE_MS / 1000, (int)text.len,
	    text.len > 0 ? (const char *)text.p : "");
	return E_UNAVAILABLE;
}

static enum code wait_gone(
    const struct kube_node *k, const char *name, struct err *e)
{
	WAIT_LOOP(w, .what = "a pod to stop", .limit_ms = PATIENCE_MS) {
		json_auto_t *pod = NULL;
		enum code rc = kubectl_get(&k->kubectl, "pod", name, &pod, e);

		if (rc != E_OK)
			return rc == E_NOTFOUND ? E_OK : rc;
	}
	return too_long(k, name, "stopped", e);
}

/* E_STALE: it is pending. */
static enum code check_running(struct pod_state pod, struct err *e)
{
	if (pod.phase == POD_RUNNING)
		return E_OK;
	if (pod.phase == POD_PENDING)
		return E_STALE;
	return err_set(e, E_UNSUPPORTED,
	    "the recovery pod ended at once: it needs an image of quorate "
	    "1.1.0 or later, and has %s; upgrade the Helm release first",
	    pod.image);
}

static enum code wait_running(
    const struct kube_node *k, const char *name, struct err *e)
{
	WAIT_LOOP(w, .what = "the recovery pod", .limit_ms = PATIENCE_MS) {
		json_auto_t *pod = NULL;
		enum code rc = kubectl_get(&k->kubectl, "pod", name, &pod, e);

		if (rc == E_OK)
			rc = check_running(pod_state_read(pod), e);
		if (rc != E_STALE)
			return rc;
	}
	return too_long(k, name, "started", e);
}

/* Kubernetes frees a pod's share some time after the pod is gone. */
static enum code create_pod(
    const struct kube_node *k, const json_t *pod, struct err *e)
{
	enum code rc = E_OK;

	WAIT_LOOP(w, .what = "room in the ResourceQuota",
	    .limit_ms = QUOTA_PATIENCE_MS) {
		rc = kubectl_create(&k->kubectl, pod, false, e);
		if (rc == E_OK || !quota_needs_nodes_share(e))
			break;
	}
	return rc;
}

/* ---- Starting and ending ---- */

static enum code remove_pod(const struct kube_node *k, struct err *e)
{
	char name[NAME_MAX_LEN];
	enum code rc =
	    kubectl_delete(&k->kubectl, "pod", name_of(name, k, "recovery"), e);

	return rc == E_OK ? wait_gone(k, name, e) : rc;
}

/* kubectl also fails if only the reply is lost, so the StatefulSet decides. */
static enum code scale(const struct kube_node *k, bool up, struct err *e)
{
	char patch[128];
	struct err why = {0};
	json_auto_t *set = NULL;
	enum code rc;

	(void)snprintf(patch, sizeof(patch),
	    "{\"metadata\":{\"annotations\":{\"" STOPPED
	    "\":%s}},\"spec\":{\"replicas\":%d}}",
	    up ? "null" : "\"true\"", up);
	rc = kubectl_patch(&k->kubectl, "statefulset", k->release, patch, e);
	if (rc == E_OK || kubectl_get(&k->kubectl, "statefulset", k->release,
			      &set, &why) != E_OK)
		return rc;
	if (stateful_set_read(set).has_replicas == up)
		rc = E_OK;
	return rc;
}

static enum code stop_node(const struct kube_node *k, const json_t *set,
    FILE *err, bool *restarts, struct err *e)
{
	char name[NAME_MAX_LEN];
	enum code rc = E_OK;

	if (stateful_set_read(set).has_replicas) {
		(void)fprintf(err,
		    "Stopping the node of cluster %s. If this command is "
		    "interrupted, run it again to start the node.\n",
		    k->config.cluster);
		*restarts = true; /* a failed request may still take effect */
		rc = scale(k, false, e);
	}
	return rc == E_OK ? wait_gone(k, name_of(name, k, "0"), e) : rc;
}

/* The pod is tried out first: a node is not stopped for one that admission
 * control refuses. */
static enum code start(const struct kube_node *k, const json_t *set,
    bool makes_keys, FILE *err, bool *restarts, struct err *e)
{
	char name[NAME_MAX_LEN];
	json_auto_t *claim = NULL;
	json_t *pod;
	enum code rc;

	(void)snprintf(name, sizeof(name), "data-%s-0", k->release);
	rc = kubectl_get(&k->kubectl, "persistentvolumeclaim", name, &claim, e);
	if (rc != E_OK || (rc = remove_pod(k, e)) != E_OK)
		return rc;
	if ((pod = make_pod(k, set, name, makes_keys)) == NULL)
		return err_set(e, E_INVAL,
		    "statefulset %s has no container " CONTAINER
		    "; check that it belongs to quorate's Helm chart",
		    k->release);
	rc = kubectl_create(&k->kubectl, pod, true, e);
	if (rc == E_OK || quota_needs_nodes_share(e))
		rc = stop_node(k, set, err, restarts, e);
	if (rc == E_OK)
		rc = create_pod(k, pod, e);
	json_decref(pod);
	return rc == E_OK ? wait_running(k, name_of(name, k, "recovery"), e)
			  : rc;
}

static bool is_stopped_by_us(const json_t *set)
{
	const struct kube_meta meta = stateful_set_read(set).meta;

	return kube_annotation(&meta, STOPPED) != NULL;
}

enum code recovery_pod_start(const struct kube_node *k, bool makes_keys,
    FILE *err, bool *restarts, struct err *e)
{
	json_auto_t *set = NULL;
	enum code rc =
	    kubectl_get(&k->kubectl, "statefulset", k->release, &set, e);

	*restarts = is_stopped_by_us(set);
	return rc == E_OK ? start(k, set, makes_keys, err, restarts, e) : rc;
}

enum code recovery_pod_exec(const struct kube_node *k,
    const char *const *command, struct kubectl_process *p, struct err *e)
{
	char name[NAME_MAX_LEN];
	enum code rc = kubectl_exec(&k->kubectl, name_of(name, k, "recovery"),
	    CONTAINER, command, p, e);

	kubectl_process_free(p);
	return rc;
}

void recovery_pod_start_command(struct buf *b, const struct kube_node *k)
{
	mesh_command(b,
	    "kubectl --context %q --namespace %q scale statefulset %q "
	    "--replicas=1",
	    k->kubectl.context, k->kubectl.ns, k->release);
}

/* The node starts only once the pod is gone: an operation whose connection
 * broke may still be running in it. */
enum code recovery_pod_end(
    const struct kube_node *k, FILE *err, bool restarts, struct err *e)
{
	enum code rc = remove_pod(k, e);

	if (rc == E_OK && restarts)
		rc = scale(k, true, e);
	if (rc != E_OK)
		return err_wrap(e, rc,
		    "cannot clean up in context %s%s; run the command again",
		    k->kubectl.context,
		    restarts ? ", so the node may still be stopped" : "");
	if (restarts)
		(void)fprintf(err, "Starting the node of cluster %s.\n",
		    k->config.cluster);
	return E_OK;
}

enum code recovery_pod_resume(
    const struct kube_node *k, FILE *err, struct err *e)
{
	json_auto_t *set = NULL;
	enum code rc =
	    kubectl_get(&k->kubectl, "statefulset", k->release, &set, e);

	if (rc == E_OK && is_stopped_by_us(set))
		rc = recovery_pod_end(k, err, true, e);
	return rc;
}
