#include "cli/kube/kubectl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "cli/kube/kubectl_process.h"
#include "cli/term/shell_word.h"
#include "pki/pki.h"

#define ARGS_MAX 14

/* A kuberc file sets defaults for any flag that a command line omits, so writes
 * name the flags that matter.  KUBERC=off is no alternative: it would also turn
 * off the user's allowlist of credential plugins. */
#define FOR_REAL "--dry-run=none"

/* verb: the words between "kubectl --context C --namespace NS" and its end. */
static enum code run(const struct kubectl *k, const char *const *verb,
    struct kubectl_process *p, struct err *e)
{
	const char *args[ARGS_MAX + 6] = {
	    "kubectl", "--context", k->context, "--namespace", k->ns};

	for (size_t i = 0; i < ARGS_MAX && verb[i] != NULL; i++)
		args[5 + i] = verb[i];
	return kubectl_process_run(p, args, e);
}

static enum code call(
    const struct kubectl *k, const char *const *verb, struct err *e)
{
	CLEANUP(kubectl_process_free) struct kubectl_process p = {0};

	return run(k, verb, &p, e);
}

/* ---- Objects ---- */

enum code kubectl_get(const struct kubectl *k, const char *kind,
    const char *name, json_t **out, struct err *e)
{
	const char *const words[] = {kind, name, "--output=json", NULL};
	CLEANUP(pki_wipe) struct buf text = {0};
	enum code rc = kubectl_read(k, words, &text, e);

	*out = NULL;
	if (rc == E_OK && text.len == 0)
		rc = err_set(e, E_NOTFOUND,
		    "there is no %s %s in namespace %s of context %s", kind,
		    name, k->ns, k->context);
	if (rc == E_OK) {
		*out = json_loadb((const char *)text.p, text.len, 0, NULL);
		if (*out == NULL)
			rc = err_set(e, E_UNAVAILABLE,
			    "kubectl get %s %s: not JSON", kind, name);
	}
	return rc;
}

/* --ignore-not-found would also ignore a proxy's 404.  Only the API server's
 * names the object.  After a failed discovery, kubectl knows no kind at all. */
static bool says_absent(const struct kubectl_process *p, const char *kind)
{
	if (kubectl_process_said(p, "(NotFound)"))
		return kubectl_process_said(p, "\" not found") ||
		       strcmp(kind, "--raw") == 0;
	return (strstr(kind, ".istio.io") != NULL ||
		   strcmp(kind, "clustertrustbundle") == 0) &&
	       kubectl_process_said(p, "doesn't have a resource type") &&
	       !kubectl_process_said(p, "server API group list") &&
	       !kubectl_process_said(p, "list for networking.istio.io") &&
	       !kubectl_process_said(p, "list for security.istio.io") &&
	       !kubectl_process_said(p, "list for certificates.k8s.io");
}

enum code kubectl_read(const struct kubectl *k, const char *const *words,
    struct buf *out, struct err *e)
{
	const char *verb[ARGS_MAX] = {"get"};
	struct kubectl_process p = {.out = out, .only_reads = true};
	struct err why = {0};
	size_t n = 1;
	enum code rc;

	while (n + 2 < ARGS_MAX && *words != NULL)
		verb[n++] = *words++;
	verb[n] = "--ignore-not-found=false";
	rc = run(k, verb, &p, &why);
	if (rc == E_UNAVAILABLE && says_absent(&p, verb[1]))
		rc = E_OK;
	kubectl_process_free(&p);
	return rc == E_OK ? rc : err_set(e, rc, "%s", why.text);
}

/* ---- Deleting ---- */

enum code kubectl_delete(
    const struct kubectl *k, const char *kind, const char *name, struct err *e)
{
	const char *verb[] = {"delete", kind, name, "--ignore-not-found",
	    FOR_REAL, "--interactive=false", NULL};
	CLEANUP(kubectl_process_free) struct kubectl_process p = {0};
	enum code rc = run(k, verb, &p, e);

	/* A kubectl that lacks the flag never asks. */
	if (rc != E_OK &&
	    kubectl_process_said(&p, "unknown flag: --interactive")) {
		verb[5] = NULL;
		rc = call(k, verb, e);
	}
	return rc;
}

enum code kubectl_drop_secret(
    const struct kubectl *k, const char *name, struct err *e)
{
	json_auto_t *left = NULL;
	enum code rc = kubectl_delete(k, "secret", name, e);

	if (rc != E_OK)
		return rc;
	/* kubectl also exits with 0 when a deletion is not confirmed. */
	rc = kubectl_get(k, "secret", name, &left, e);
	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	return err_set(e, E_UNAVAILABLE,
	    "secret %s still exists after kubectl delete; delete it with "
	    "kubectl --context %s --namespace %s delete secret %s",
	    name, SHELL_WORD(k->context), k->ns, name);
}

/* ---- Writing ---- */

/* Runs a verb whose second word is --filename=-, with the manifest p->input. */
static enum code run_with_input(const struct kubectl *k, const char **verb,
    struct kubectl_process *p, struct err *e)
{
	static const char beside[] = "--filename=" KUBECTL_INPUT_PATH;
	enum code rc;

	p->input_as_file = isatty(STDIN_FILENO);
	/* A credential plugin gets the terminal only if the manifest is not on
	 * standard input. */
	if (p->input_as_file)
		verb[1] = beside;
	rc = run(k, verb, p, e);
	/* A wrapper, such as sudo or a container, may pass on only the standard
	 * streams. */
	if (rc != E_OK && p->input_as_file &&
	    (kubectl_process_said(p, "the path \"" KUBECTL_INPUT_PATH) ||
		kubectl_process_said(p, "open " KUBECTL_INPUT_PATH))) {
		verb[1] = "--filename=-";
		p->input_as_file = false;
		rc = run(k, verb, p, e);
	}
	return rc;
}

/* action: "create" or "replace".  --save-config would copy a private key into
 * an annotation. */
static enum code send(const struct kubectl *k, const char *action,
    const char *dry_run, struct span manifest, struct err *e)
{
	const char *verb[] = {
	    action, "--filename=-", dry_run, "--save-config=false", NULL};
	CLEANUP(kubectl_process_free)
	struct kubectl_process p = {.input = manifest};

	return run_with_input(k, verb, &p, e);
}

enum code kubectl_put_secret(const struct kubectl *k, const char *name,
    const json_t *texts, struct err *e)
{
	json_t *o;
	char *text;
	enum code rc = kubectl_get(k, "secret", name, &o, e);

	json_decref(o);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	o = json_pack("{s:s, s:s, s:{s:s}, s:O}", "apiVersion", "v1", "kind",
	    "Secret", "metadata", "name", name, "stringData", texts);
	text = o == NULL ? NULL : json_dumps(o, JSON_COMPACT);
	json_decref(o);
	if (text == NULL)
		return err_nomem(e);
	rc = send(
	    k, rc == E_OK ? "replace" : "create", FOR_REAL, span_str(text), e);
	sodium_memzero(text, strlen(text));
	free(text);
	return rc;
}

static enum code send_object(const struct kubectl *k, const char *action,
    const char *dry_run, const json_t *object, struct err *e)
{
	char *text = json_dumps(object, JSON_COMPACT);
	enum code rc = text == NULL
			   ? err_nomem(e)
			   : send(k, action, dry_run, span_str(text), e);

	free(text);
	return rc;
}

enum code kubectl_create(
    const struct kubectl *k, const json_t *object, bool dry_run, struct err *e)
{
	return send_object(
	    k, "create", dry_run ? "--dry-run=server" : FOR_REAL, object, e);
}

enum code kubectl_replace(
    const struct kubectl *k, const json_t *object, struct err *e)
{
	return send_object(k, "replace", FOR_REAL, object, e);
}

enum code kubectl_overwrite(const struct kubectl *k, const json_t *object,
    const char *manager, bool replaces, struct err *e)
{
	const char *replace[] = {"replace", "--filename=-", FOR_REAL,
	    "--field-manager", manager, "--save-config=false", NULL};
	const char *apply[] = {"apply", "--filename=-", FOR_REAL,
	    "--field-manager", manager, "--server-side", "--force-conflicts",
	    "--prune=false", NULL};
	char *text = json_dumps(object, JSON_COMPACT);
	CLEANUP(kubectl_process_free) struct kubectl_process p = {0};
	enum code rc;

	if (text == NULL)
		return err_nomem(e);
	p.input = span_str(text);
	rc = run_with_input(k, replaces ? replace : apply, &p, e);
	if (rc != E_OK && kubectl_process_said(&p, "(Conflict)"))
		err_append(e, ERR_OBJECT_CHANGED, "; run this command again");
	free(text);
	return rc;
}

enum code kubectl_patch(const struct kubectl *k, const char *kind,
    const char *name, const char *patch, struct err *e)
{
	const char *const verb[] = {"patch", kind, name, "--type=merge",
	    FOR_REAL, "--patch", patch, NULL};

	return call(k, verb, e);
}

/* Flux removes the fields of any manager whose name begins with kubectl. */
enum code kubectl_annotate(const struct kubectl *k, const char *kind,
    const char *name, const char *annotation, struct err *e)
{
	const char *const verb[] = {"annotate", kind, name, FOR_REAL,
	    "--overwrite=true", "--field-manager=quorate", annotation, NULL};

	return call(k, verb, e);
}

/* ---- Authorization ---- */

/* No binding names this account, so it has only what every pod has. */
#define ANY_POD "system:serviceaccount:quorate-rbac-check:any-pod"

/* ns: empty for all namespaces. */
static char *review_of(const char *user, const char *ns, const char *right)
{
	json_auto_t *review = json_pack("{s:s, s:s, s:{s:s, s:[s, s], "
					"s:{s:s, s:s, s:s}}}",
	    "apiVersion", "authorization.k8s.io/v1", "kind",
	    "SubjectAccessReview", "spec", "user", user, "groups",
	    "system:serviceaccounts", "system:authenticated",
	    "resourceAttributes", "verb", right, "resource", "secrets",
	    "namespace", ns);
	char *text = json_dumps(review, JSON_COMPACT);

	return text;
}

static enum kubectl_access check_right(const struct kubectl *k,
    const char *user, const char *ns, const char *right, struct err *why)
{
	/* To validate it, kubectl would need to list the CRDs. */
	const char *verb[] = {"create", "--filename=-", FOR_REAL,
	    "--save-config=false", "--validate=false",
	    "--output=jsonpath={.status.allowed}", NULL};
	enum kubectl_access access = ACCESS_UNKNOWN;
	char *review = review_of(user, ns, right);
	CLEANUP(buf_free) struct buf said = {0};
	CLEANUP(kubectl_process_free)
	struct kubectl_process p = {
	    .input = span_str(review != NULL ? review : ""),
	    .out = &said,
	    .only_reads = true};

	if (review == NULL)
		(void)err_nomem(why);
	else if (run_with_input(k, verb, &p, why) != E_OK)
		access = kubectl_process_said(&p,
			     "cannot create resource \"subjectaccessreviews\"")
			     ? ACCESS_UNASKED
			     : ACCESS_UNKNOWN;
	else if (span_eq_str(buf_span(&said), "true"))
		access = ACCESS_OPEN;
	else if (span_eq_str(buf_span(&said), "false"))
		access = ACCESS_CLOSED;
	else
		(void)err_set(why, E_UNAVAILABLE,
		    "the SubjectAccessReview has no answer");
	free(review);
	return access;
}

/* Each of these verbs returns the data of a Secret. */
enum kubectl_access kubectl_check_access(
    const struct kubectl *k, struct err *why)
{
	enum kubectl_access access = check_right(k, ANY_POD, k->ns, "get", why);

	if (access == ACCESS_CLOSED)
		access = check_right(k, ANY_POD, k->ns, "list", why);
	return access == ACCESS_CLOSED
		   ? check_right(k, ANY_POD, k->ns, "watch", why)
		   : access;
}

enum kubectl_access kubectl_check_account(
    const struct kubectl *k, const char *account, struct err *why)
{
	char user[256];

	(void)snprintf(
	    user, sizeof(user), "system:serviceaccount:%s:%s", k->ns, account);
	return check_right(k, user, "", "get", why);
}

/* ---- Programs in a pod ---- */

enum code kubectl_exec(const struct kubectl *k, const char *pod,
    const char *container, const char *const *command,
    struct kubectl_process *p, struct err *e)
{
	const char *verb[ARGS_MAX] = {"exec", pod, "--container", container,
	    "--stdin=true", "--tty=false", "--"};

	for (size_t i = 0; i + 8 < ARGS_MAX && command[i] != NULL; i++)
		verb[7 + i] = command[i];
	p->slow = true;
	return run(k, verb, p, e);
}

bool kubectl_may_not_create(const struct kubectl *k, const char *resource)
{
	const char *const verb[] = {"auth", "can-i", "create", resource, NULL};
	CLEANUP(buf_free) struct buf said = {0};
	CLEANUP(kubectl_process_free)
	struct kubectl_process p = {
	    .out = &said, .out_if_failed = true, .only_reads = true};

	return run(k, verb, &p, &(struct err){0}) != E_OK &&
	       span_skip(&(struct span){said.p, said.len}, "no");
}

/* Managed clusters append a plus sign. */
static unsigned minor_of(const json_t *answer, const char *whose)
{
	const char *minor = json_string_value(
	    json_object_get(json_object_get(answer, whose), "minor"));

	return minor != NULL ? (unsigned)strtoul(minor, NULL, 10) : 0;
}

struct kubectl_versions kubectl_versions(const struct kubectl *k)
{
	const char *const verb[] = {"version", "--output=json", NULL};
	CLEANUP(buf_free) struct buf said = {0};
	CLEANUP(kubectl_process_free)
	struct kubectl_process p = {.out = &said, .only_reads = true};

	(void)!run(k, verb, &p, &(struct err){0});
	json_auto_t *answer =
	    json_loadb((const char *)said.p, said.len, 0, NULL);

	return (struct kubectl_versions){minor_of(answer, "clientVersion"),
	    minor_of(answer, "serverVersion")};
}
