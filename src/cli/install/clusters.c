/* clusters.c -- Gives each cluster its namespaces, its seal key and the chart,
 * or under GitOps waits for the chart. */
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "cli/domain/belongs.h"
#include "cli/domain/distrust.h"
#include "cli/install/install.h"
#include "cli/install/objects.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "json/json.h"

#define SEAL_KEY_LEN 32

/* ---- What the chart needs ---- */

/* Whether a claim can grow depends on its storage class. */
static enum code compare_size(
    struct install *in, const struct site *s, const char *name, struct err *e)
{
	const char *const words[] = {"persistentvolumeclaim", name,
	    "--output=jsonpath={.spec.resources.requests.storage}", NULL};
	CLEANUP(buf_free) struct buf size = {0};
	enum code rc = kubectl_read(&s->kubectl, words, &size, e);
	uint64_t has, wanted;

	/* The API server stores 1024Mi as 1Gi. */
	if (rc == E_OK && !span_eq_str(buf_span(&size), in->f->backup.size) &&
	    !(size_read(buf_span(&size), &has) &&
		size_read(span_str(in->f->backup.size), &wanted) &&
		has == wanted))
		install_say(in, STEP_ASK,
		    "resize the PersistentVolumeClaim %s in %s, or set "
		    "backup.size to its %.*s",
		    name, s->n->name, SPAN_ARG(size));
	return rc;
}

/* A controller prunes what it has synced once that has left Git, and asks the
 * live object whether it may. */
static enum code keep_from_pruning(struct install *in, const struct site *s,
    const struct kubectl *k, const char *kind, const char *name, struct err *e)
{
	const char *const words[] = {
	    kind, name, "--output=jsonpath={.metadata}", NULL};
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = kubectl_read(k, words, &text, e);
	json_auto_t *live = json_loadb((const char *)text.p, text.len, 0, NULL);
	const struct kube_meta meta = kube_meta_read(live);
	const char *annotation;

	if (rc == E_OK && live == NULL)
		rc = err_set(e, E_UNAVAILABLE, "kubectl get %s %s: not JSON",
		    kind, name);
	annotation = objects_lacking_annotation(&meta);
	if (rc == E_OK && annotation != NULL &&
	    install_do(in,
		"%s: keep the GitOps controller from pruning the %s %s",
		s->n->name, kind, name))
		rc = kubectl_annotate(k, kind, name, annotation, e);
	return rc;
}

static enum code create_missing(
    struct install *in, struct site *s, json_t *object, struct err *e)
{
	const struct kube_object o = kube_object_read(object);
	const char *kind = o.kind, *name = o.meta.name, *ns = o.meta.ns;
	const struct kubectl k = {
	    s->n->context, ns[0] != '\0' ? ns : DOMAIN_NAMESPACE};
	bool is = false;
	enum code rc = site_has(&k, kind, name, &is, e);

	if (rc == E_OK && is && in->f->install.gitops)
		rc = keep_from_pruning(in, s, &k, kind, name, e);
	if (rc != E_OK || is)
		return rc == E_OK && strcmp(kind, "PersistentVolumeClaim") == 0
			   ? compare_size(in, s, name, e)
			   : rc;
	/* The migration creates istiod's Secret when the mesh is ready. */
	if (strcmp(kind, "Secret") == 0 &&
	    ((rc = site_read_mesh(s, e)) != E_OK || site_has_old_ca(s)))
		return rc;
	return install_do(in, "%s: create the %s %s", s->n->name, kind, name)
		   ? kubectl_create(&k, object, false, e)
		   : E_OK;
}

static enum code create_base(struct install *in, struct site *s, struct err *e)
{
	json_auto_t *all = objects_base(in->f, s->n);
	enum code rc = all != NULL ? E_OK : err_nomem(e);

	for (size_t i = 0; rc == E_OK && i < json_array_size(all); i++)
		rc = create_missing(in, s, json_array_get(all, i), e);
	return rc;
}

/* ---- The seal key ---- */

/* Can a volume have keys that a lost seal key has sealed?  If the log cannot be
 * read, it can. */
static enum code may_be_sealed(
    struct install *in, struct site *s, bool *may, struct err *e)
{
	const struct ca_node *member;
	const struct ca_view *v;
	enum code rc = E_OK;

	*may = in->founded && in->s == NULL;
	if (s->has_chart && s->node.config.seal_key_file[0] == '\0') {
		*may = false; /* the node moves its keys under a new one */
		return E_OK;
	}
	if (in->s != NULL && (rc = session_seen(in->s, &v, e)) == E_OK) {
		member = domain_member(v, s->n->name);
		*may = member != NULL && !member->removed;
	}
	return rc == E_OK && !*may && s->has_chart
		   ? site_asks_to_join(in, s, may, e)
		   : rc;
}

/* Puts the key into the entry that the installed chart reads, and into the one
 * that it will read with the file's values.  Those differ while the file is
 * older or newer than the cluster, and either may turn out to be right. */
static enum code fill_seal_entries(struct install *in, struct site *s,
    json_t *values, json_t *entries, json_t *key, struct err *e)
{
	const char *now =
	    s->has_chart ? strrchr(s->node.config.seal_key_file, '/') : NULL;
	const char *later;
	json_auto_t *next = NULL;
	enum code rc = in->f->install.gitops
			   ? E_OK
			   : install_next_values(in, s, values, &next, e);

	later = output_string(
	    json_object_get(next != NULL ? next : values, "sealKey"), "key");
	json_set(entries, later[0] != '\0' ? later : "key", json_incref(key));
	if (now != NULL)
		json_set(entries, now + 1, json_incref(key));
	return rc == E_OK && json_failed(entries) ? err_nomem(e) : rc;
}

/* `kubectl create` fails if another run has been faster. */
static enum code create_seal_key(
    struct install *in, struct site *s, json_t *values, struct err *e)
{
	uint8_t key[SEAL_KEY_LEN];
	char hex[2 * SEAL_KEY_LEN + 1];
	json_auto_t *secret = json_pack("{s:s, s:s, s:{s:s}, s:{}}",
	    "apiVersion", "v1", "kind", "Secret", "metadata", "name",
	    OBJECTS_SEAL_SECRET, "stringData");
	json_auto_t *text = NULL;
	enum code rc;

	random_bytes(key, sizeof(key));
	hex_encode(hex, key, sizeof(key));
	text = json_string(hex);
	rc = fill_seal_entries(
	    in, s, values, json_object_get(secret, "stringData"), text, e);
	if (rc == E_OK)
		rc = kubectl_create(&s->kubectl, secret, false, e);
	sodium_memzero(key, sizeof(key));
	sodium_memzero(hex, sizeof(hex));
	return rc;
}

/* `issuer approve` admits a node in a cluster that is still blocked, so a run
 * without --prune prepares a rebuilt one for that.  --readmit takes no such
 * key.
 */
static bool is_rebuilt(struct install *in, const struct site *s)
{
	bool has_run = true;

	return !in->prune && readmit_former(in, s) != NULL &&
	       site_has(&s->kubectl, "endpointslice", DOMAIN_SLICE, &has_run,
		   &(struct err){0}) == E_OK &&
	       !has_run;
}

static enum code give_new_seal_key(
    struct install *in, struct site *s, json_t *values, struct err *e)
{
	enum distrust is = DISTRUST_NONE;
	bool may = false;
	enum code rc =
	    is_rebuilt(in, s) ? distrust_find(in->s, s->n->name, &is, e) : E_OK;

	if (rc == E_OK && is == DISTRUST_NONE)
		rc = site_may_get_secret(in, s->n, "a seal key", &may, e);
	s->unsealed = !may && is == DISTRUST_NONE;
	if (rc != E_OK || s->unsealed ||
	    !install_do(in,
		"%s: create the seal key, Secret " OBJECTS_SEAL_SECRET
		"; keep a copy outside the cluster",
		s->n->name))
		return rc;
	rc = create_seal_key(in, s, values, e);
	return rc == E_OK && may ? readmit_note_seal_key(in, s, e) : rc;
}

/* A Secret of another name is the user's own, as from a secret store. */
static enum code give_seal_key(
    struct install *in, struct site *s, json_t *values, struct err *e)
{
	const json_t *seal = json_object_get(values, "sealKey");
	enum distrust distrust = DISTRUST_NONE;
	bool is = false, may = false;
	enum code rc;

	if (strcmp(output_string(seal, "secretName"), OBJECTS_SEAL_SECRET) != 0)
		return E_OK;
	rc = site_has(&s->kubectl, "secret", OBJECTS_SEAL_SECRET, &is, e);
	if (rc != E_OK || is || (rc = may_be_sealed(in, s, &may, e)) != E_OK)
		return rc;
	if (may && in->s != NULL &&
	    (rc = distrust_find(in->s, s->n->name, &distrust, e)) != E_OK)
		return rc;
	if (may && (distrust == DISTRUST_NONE ||
		       (distrust == DISTRUST_BLOCKED &&
			   install_readmits(in, span_str(s->n->name))))) {
		install_say(in, STEP_BLOCKED,
		    "the Secret " OBJECTS_SEAL_SECRET " is missing in cluster "
		    "%s, and a new one would not open that node's keys. "
		    "Restore it from your copy%s. If there is none, follow "
		    "docs/how-to/replace-node.md",
		    s->n->name,
		    in->s == NULL ? ", unless that cluster was stolen" : "");
		in->halted = true;
		return E_OK;
	}
	return give_new_seal_key(in, s, values, e);
}

/* A restart with a key that the Secret lacks would cost two voters their
 * quorum.  give_seal_key() deals with a Secret that is missing. */
static enum code hold_unknown_seal_key(
    struct install *in, struct site *s, struct err *e)
{
	json_auto_t *values = objects_node_values(in->f, s->n), *secret = NULL;
	const json_t *seal = json_object_get(values, "sealKey");
	const char *key = output_string(seal, "key");
	const char *now =
	    s->has_chart ? strrchr(s->node.config.seal_key_file, '/') : NULL;
	enum code rc;

	if (key[0] == '\0' || (now != NULL && strcmp(now + 1, key) == 0) ||
	    strcmp(output_string(seal, "secretName"), OBJECTS_SEAL_SECRET) != 0)
		return E_OK;
	rc =
	    kubectl_get(&s->kubectl, "secret", OBJECTS_SEAL_SECRET, &secret, e);
	s->held = rc == E_OK && !json_has(json_object_get(secret, "data"), key);
	if (s->held)
		install_say(in, STEP_ASK,
		    "the Secret " OBJECTS_SEAL_SECRET " in %s has no entry %s, "
		    "so the node would not start with that sealKey.key. Add "
		    "the entry or correct the file%s",
		    s->n->name, key,
		    in->f->install.gitops ? ", before you commit rendered/"
					  : "");
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* ---- GitOps ---- */

static bool is_enabled(const json_t *values, const char *part)
{
	return json_is_true(
	    json_object_get(json_object_get(values, part), "enabled"));
}

/* There may be no release that lists the objects.  Nothing else would notice
 * that these have been deleted. */
static enum code has_parts(
    const struct site *s, const json_t *values, bool *has, struct err *e)
{
	static const char *const parts[][3] = {
	    {"backup", "cronjob", DOMAIN_RELEASE "-backup"},
	    {"prometheusRule", "prometheusrule", DOMAIN_RELEASE},
	    {"serviceMonitor", "servicemonitor", DOMAIN_RELEASE}};
	enum code rc = E_OK;

	*has = true;
	for (size_t i = 0;
	     rc == E_OK && *has && i < sizeof(parts) / sizeof(*parts); i++)
		if (is_enabled(values, parts[i][0]))
			rc = site_has(
			    &s->kubectl, parts[i][1], parts[i][2], has, e);
	return rc;
}

static enum code is_synced(
    const struct site *s, const json_t *values, bool *is, struct err *e)
{
	const char *const words[] = {"statefulset", DOMAIN_RELEASE,
	    "--output=jsonpath={.metadata.annotations.quorate\\.io/"
	    "values-digest}",
	    NULL};
	CLEANUP(buf_free) struct buf digest = {0};
	enum code rc = kubectl_read(&s->kubectl, words, &digest, e);

	*is = span_eq_str(
	    buf_span(&digest), output_string(values, "valuesDigest"));
	return rc == E_OK && *is ? has_parts(s, values, is, e) : rc;
}

static enum code await_sync(
    struct install *in, struct site *s, json_t *values, struct err *e)
{
	char base[PATH_MAX];
	bool synced = false;
	enum code rc = install_rendered(in, s->n->name, "base", base, e);

	if (rc != E_OK ||
	    (s->has_chart && (rc = is_synced(s, values, &synced, e)) != E_OK))
		return rc;
	if (synced) {
		install_say(in, STEP_DONE, "%s has the chart", s->n->name);
		return install_synced_chart(in, s, values, e);
	}
	install_say(in, STEP_ASK,
	    "commit rendered/, and let your GitOps controller sync %s%s to "
	    "cluster %s",
	    base,
	    in->f->install.flux_path != NULL
		? ""
		: " and rendered/chart with values/quorate.yaml",
	    s->n->name);
	in->halted = !s->has_chart || !in->founded;
	return rc;
}

/* ---- The step ---- */

static enum code give_chart(struct install *in, struct site *s, struct err *e)
{
	json_auto_t *values = objects_node_values(in->f, s->n);
	bool gitops = in->f->install.gitops;
	enum code rc = values != NULL ? create_base(in, s, e) : err_nomem(e);

	if (rc == E_OK && gitops)
		rc = await_sync(in, s, values, e);
	if (rc == E_OK && !in->halted)
		rc = give_seal_key(in, s, values, e);
	if (rc == E_OK && !in->halted && !gitops && !s->unsealed)
		rc = install_chart(in, s, values, e);
	return rc;
}

static enum code prepare(struct install *in, struct site *s, struct err *e)
{
	bool was_halted = in->halted;
	enum code rc = site_open(in, s, e);

	if (rc != E_OK)
		return rc;
	/* The step files may not have reached the cluster. */
	omitted_keep_deny_rules(in, s, NULL);
	if (!s->held && (rc = hold_unknown_seal_key(in, s, e)) != E_OK)
		return rc;
	in->halted = s->held && (!s->has_chart || !in->founded);
	if (!s->held)
		rc = give_chart(in, s, e);
	in->halted |= was_halted;
	return rc;
}

static bool is_admitted(struct install *in, const struct site *s)
{
	const struct ca_view *v;

	if (in->s == NULL)
		return in->founded;
	return session_seen(in->s, &v, NULL) == E_OK &&
	       !install_admits(in, v, s->n);
}

/* The address enters the log, so a node needs one before it is admitted. */
static void await_address(struct install *in, struct site *s)
{
	struct err why = {0};
	char host[256];
	enum code rc = E_OK;

	WAIT_LOOP(w, .what = "a load balancer", .limit_ms = INSTALL_PATIENCE_MS)
		if ((rc = kube_node_host(&s->node, host, &why)) == E_OK ||
		    in->dry)
			break;
	if (rc != E_OK || kube_node_check_host(&s->node, &why) != E_OK) {
		install_say(in, STEP_ASK, "%s (nodes.%s.values.address)",
		    why.text, s->n->name);
		in->halted = true;
	}
}

static enum code await_prometheus(
    struct install *in, const struct site *s, struct err *e)
{
	bool is = true;
	enum code rc =
	    in->f->monitoring ? site_has_prometheus(s, &is, e) : E_OK;

	if (rc == E_OK && !is) {
		install_say(in, STEP_ASK,
		    "install the Prometheus Operator in %s, or remove the "
		    "section monitoring",
		    s->n->name);
		in->halted = true;
	}
	return rc;
}

/* It halts nothing, so that such a cluster can still be repaired.  A pipeline
 * with read access may not ask, and keeps its exit status. */
static void check_access(struct install *in, const struct site *s)
{
	struct err why = {0};

	switch (kubectl_check_access(&s->kubectl, &why)) {
	case ACCESS_CLOSED: break;
	case ACCESS_OPEN:
		install_say(in, STEP_ASK,
		    "turn on RBAC in %s, because every pod there may read the "
		    "Secrets in " DOMAIN_NAMESPACE ", such as the seal key. In "
		    "MicroK8s, run microk8s enable rbac. If it is on, remove "
		    "the binding that grants this to all service accounts. "
		    "Then follow docs/how-to/microk8s.md#if-rbac-was-off",
		    s->n->name);
		break;
	case ACCESS_UNKNOWN:
		install_say(in, STEP_ASK,
		    "whether %s enforces RBAC could not be checked: %s",
		    s->n->name, why.text);
		break;
	case ACCESS_UNASKED:
		(void)fprintf(in->a->err,
		    "Warning: whether RBAC keeps the pods of %s from the seal "
		    "key could not be checked, because you may not create "
		    "SubjectAccessReviews there.\n",
		    s->n->name);
		break;
	}
}

/* A binding that is not the chart's may grant that.  check_access() has
 * told a user who may not ask such questions. */
static void check_node_rights(struct install *in, const struct site *s)
{
	struct err why = {0};
	enum kubectl_access access =
	    kubectl_check_account(&s->kubectl, DOMAIN_RELEASE, &why);

	if (access == ACCESS_UNKNOWN)
		install_say(in, STEP_KEPT,
		    "whether the node in %s may read the Secrets of every "
		    "namespace could not be checked: %s",
		    s->n->name, why.text);
	else if (access == ACCESS_OPEN)
		install_say(in, STEP_KEPT,
		    "the node in %s may read the Secrets of every namespace, "
		    "which the chart does not grant. Remove the "
		    "ClusterRoleBinding that gives this to the service "
		    "account " DOMAIN_NAMESPACE "/" DOMAIN_RELEASE,
		    s->n->name);
}

/* Two contexts can lead to one cluster, as when merged kubeconfig files all
 * call theirs "default". */
static enum code check_apart(struct install *in, struct err *e)
{
	static const char *const words[] = {"namespace", "kube-system",
	    "--output=jsonpath={.metadata.uid}", NULL};
	struct buf uids[DOMAIN_NODES_MAX] = {0};
	struct err unread = {0};
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < in->sites_n; i++) {
		/* Someone who may not read it cannot install the chart. */
		if (kubectl_read(&in->sites[i].kubectl, words, &uids[i],
			&unread) != E_OK)
			continue;
		for (size_t k = 0; uids[i].len > 0 && k < i; k++)
			if (span_eq(buf_span(&uids[i]), buf_span(&uids[k])))
				rc = err_set(e, E_CONFLICT,
				    "the contexts %s and %s lead to the same "
				    "cluster, and each node needs its own; "
				    "check kubectl config get-contexts",
				    in->sites[k].n->context,
				    in->sites[i].n->context);
	}
	for (size_t i = 0; i < in->sites_n; i++)
		buf_free(&uids[i]);
	return rc;
}

/* A member that answers runs somewhere, so a cluster without it is another. */
static enum code check_is_there(
    struct install *in, const struct site *s, struct err *e)
{
	const struct ca_node *member;
	const struct ca_view *v;
	CLEANUP(node_status_freep) struct node_status *status = NULL;
	bool there = true;
	enum code rc;

	if (s->has_chart || in->s == NULL)
		return E_OK;
	if ((rc = session_seen(in->s, &v, e)) != E_OK ||
	    (member = domain_member(v, s->n->name)) == NULL || member->removed)
		return rc;
	rc = node_status_get(&status, in->s->client, CLIENT_ANY, e);
	if (rc == E_OK && node_status_member(status, member->id)->reachable.yes)
		rc = site_has(
		    &s->kubectl, "statefulset", DOMAIN_RELEASE, &there, e);
	return rc != E_OK || there
		   ? rc
		   : err_set(e, E_CONFLICT,
			 "the node %s is running, but not in the cluster of "
			 "context %s; name the right context with --context "
			 "%s=CONTEXT",
			 s->n->name, s->n->context, s->n->name);
}

enum code step_clusters(struct install *in, struct err *e)
{
	/* Nothing is changed while any context is wrong. */
	enum code rc = check_apart(in, e);

	if (rc == E_OK)
		rc = sites_open(in, e);
	INSTALL_EACH_SITE(in, s)
		if (rc == E_OK && (rc = check_is_there(in, s, e)) == E_OK)
			rc = await_prometheus(in, s, e);
	INSTALL_EACH_SITE(in, s)
		if (rc == E_OK && !in->planning) {
			check_access(in, s);
			preflight_cluster(in, s);
		}
	if (in->halted)
		return rc;
	INSTALL_EACH_SITE(in, s)
		if (rc == E_OK)
			rc = prepare(in, s, e);
	sites_leave_out_unsealed(in);
	INSTALL_EACH_SITE(in, s)
		if (rc == E_OK && s->has_chart && !in->planning)
			check_node_rights(in, s);
	INSTALL_EACH_SITE(in, s)
		if (rc == E_OK && s->has_chart && !in->halted &&
		    !is_admitted(in, s))
			await_address(in, s);
	return rc == E_OK && !in->halted ? restart_await_all(in, e) : rc;
}
