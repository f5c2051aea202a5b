/* volume.h -- The data of a node that a recovery works on: a directory on this
 * machine, or the volume of a node that the Helm chart installed (ADR 78). */
#ifndef QUORATE_CLI_VOLUME_H
#define QUORATE_CLI_VOLUME_H

#include "cli/kube/kube_node.h"
#include "cli/recovery/disk.h"

#define VOLUME_CONFIG "/etc/quorate/node.yaml" /* in the pod */

/* Starts as {0}. */
struct volume {
	const char *dir; /* the data directory, here or in the pod */
	bool in_cluster;
	struct kube_node node; /* if in_cluster */
	FILE *err;             /* for progress */
	bool makes_keys;       /* so its pod needs the seal key */
	bool entered;          /* volume_close must undo recovery_pod_start */
	bool restarts;         /* and starts the node again */
	/* The node's clock at the last operation, and our monotonic one. */
	uint64_t unix_ms, mono_ms;
};

/* From whichever of the two options is given.  Nothing is changed yet. */
enum code volume_find(struct volume *v, const struct cli_args *a,
    const char *dir_option, const char *context_option,
    struct err *e) MUST_CHECK;
/* Refuses a node in a cluster that is configured for another trust domain. */
enum code volume_check_domain(
    const struct volume *v, struct span trust_domain, struct err *e) MUST_CHECK;
/* Runs c with these arguments, which it takes; NULL is E_NOMEM.  The first call
 * stops a node in a cluster.  c->in is read from its start, and c->out, an
 * empty file, is rewound afterwards. */
enum code volume_run(struct volume *v, struct disk_call *c, json_t *args,
    struct err *e) MUST_CHECK;
/* The same for an operation without files or a result. */
enum code volume_do(struct volume *v, const char *operation, json_t *args,
    struct err *e) MUST_CHECK;
/* Unix time by the node's clock, which the log's time must follow. */
uint64_t volume_now_ms(const struct volume *v);
/* Prints the shell command that starts the node, unless volume_close will. */
void volume_tell_start(const struct volume *v, FILE *f);
/* Starts the node again if volume_run stopped it.  Returns rc, or if that is
 * E_OK, its own result.  May be repeated. */
enum code volume_close(
    struct volume *v, enum code rc, struct err *e) MUST_CHECK;

#endif
