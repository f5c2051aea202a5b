/* kubectl.h -- objects of a cluster, as its administrators reach them: kubectl
 * knows every way to log in, and asks for what it needs. */
#ifndef QUORATE_CLI_KUBECTL_H
#define QUORATE_CLI_KUBECTL_H

#include <jansson.h>

#include "base/buf.h"

struct kubectl {
	const char *context, *ns;
};

/* E_NOTFOUND: there is no such object, or no kubectl; E_UNAVAILABLE has what
 * kubectl says.  The caller drops *out. */
enum code kubectl_get(const struct kubectl *k, const char *kind,
    const char *name, json_t **out, struct err *e) MUST_CHECK;
/* What `kubectl get` says with these words, of which the first is the kind and
 * the last is NULL.  It is nothing if the API server says that it has no such
 * object, or lacks a kind that is optional. */
enum code kubectl_read(const struct kubectl *k, const char *const *words,
    struct buf *out, struct err *e) MUST_CHECK;
/* A Secret of these texts, in place of any that is there: who reads it sees one
 * or the other. */
enum code kubectl_put_secret(const struct kubectl *k, const char *name,
    const json_t *texts, struct err *e) MUST_CHECK;
/* E_OK: the Secret is verified to be gone.  It need not have existed. */
enum code kubectl_drop_secret(
    const struct kubectl *k, const char *name, struct err *e) MUST_CHECK;

/* The object need not exist, and may be there still: look. */
enum code kubectl_delete(const struct kubectl *k, const char *kind,
    const char *name, struct err *e) MUST_CHECK;
/* dry_run: the API server only checks it. */
enum code kubectl_create(const struct kubectl *k, const json_t *object,
    bool dry_run, struct err *e) MUST_CHECK;
/* It fails if the object's resourceVersion is no longer the current one. */
enum code kubectl_replace(
    const struct kubectl *k, const json_t *object, struct err *e) MUST_CHECK;
/* The same as that field manager, or else a server-side apply that takes the
 * fields from other managers. */
enum code kubectl_overwrite(const struct kubectl *k, const json_t *object,
    const char *manager, bool replaces, struct err *e) MUST_CHECK;
/* patch: a JSON merge patch, which other users of this machine can see. */
enum code kubectl_patch(const struct kubectl *k, const char *kind,
    const char *name, const char *patch, struct err *e) MUST_CHECK;
/* annotation: KEY=VALUE. */
enum code kubectl_annotate(const struct kubectl *k, const char *kind,
    const char *name, const char *annotation, struct err *e) MUST_CHECK;

/* Does the API server say that the caller may not create that resource? */
bool kubectl_may_not_create(const struct kubectl *k, const char *resource);
/* The minor versions of Kubernetes 1.  0: it is not known. */
struct kubectl_versions {
	unsigned client, server;
};
struct kubectl_versions kubectl_versions(const struct kubectl *k);

/* May every pod read the Secrets of k->ns, as in a cluster without RBAC? */
enum kubectl_access {
	ACCESS_UNKNOWN, /* `why` has the reason */
	ACCESS_UNASKED, /* the API server authorizes, and refused the question */
	ACCESS_OPEN,
	ACCESS_CLOSED
};
enum kubectl_access kubectl_check_access(
    const struct kubectl *k, struct err *why);
/* May that service account of k->ns read the Secrets of all namespaces? */
enum kubectl_access kubectl_check_account(
    const struct kubectl *k, const char *account, struct err *why);

/* command: at most 6 words, then NULL.  p has its input and output. */
struct kubectl_process;
enum code kubectl_exec(const struct kubectl *k, const char *pod,
    const char *container, const char *const *command,
    struct kubectl_process *p, struct err *e) MUST_CHECK;

#endif
