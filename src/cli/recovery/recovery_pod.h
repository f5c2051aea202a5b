/* recovery_pod.h -- Stops a node that the Helm chart installed, and mounts its
 * volume in a pod that only waits.  The node's own pod need never have run.
 *
 * The StatefulSet is annotated while we have it scaled to zero, so the run
 * after an interrupted one knows that it must start the node again. */
#ifndef QUORATE_CLI_RECOVERY_POD_H
#define QUORATE_CLI_RECOVERY_POD_H

#include "cli/kube/kube_node.h"
#include "cli/kube/kubectl_process.h"

/* *restarts: it was not the operator who stopped the node.  Call
 * recovery_pod_end also after an error.  Progress goes to err. */
enum code recovery_pod_start(const struct kube_node *k, bool makes_keys,
    FILE *err, bool *restarts, struct err *e) MUST_CHECK;
/* command: at most 5 words, then NULL.  Frees p. */
enum code recovery_pod_exec(const struct kube_node *k,
    const char *const *command, struct kubectl_process *p,
    struct err *e) MUST_CHECK;
enum code recovery_pod_end(const struct kube_node *k, FILE *err, bool restarts,
    struct err *e) MUST_CHECK;
/* Starts the node if an interrupted run has left it stopped. */
enum code recovery_pod_resume(
    const struct kube_node *k, FILE *err, struct err *e) MUST_CHECK;
/* Appends the shell command that starts a stopped node. */
void recovery_pod_start_command(struct buf *b, const struct kube_node *k);

#endif
