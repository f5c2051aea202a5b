/* remote.h -- Access to another cluster's API server, through a kubeconfig
 * that is read again when it changes.
 *
 * Each cluster has a thread and a connection of its own, so a slow API server
 * or name server delays no other cluster's requests. */
#ifndef QUORATE_KUBE_REMOTE_H
#define QUORATE_KUBE_REMOTE_H

#include "kube/access_check.h"
#include "kube/kube.h"

struct remote;

/* What it points to is borrowed until remote_free. */
struct remote_config {
	const char *kubeconfig; /* a path; the file may come later */
	const struct agent_account *agents;
	size_t agents_n;
	struct mirror *mirrors;       /* may be NULL */
	uint64_t (*key_misses)(void); /* see struct token_keys_demand */
	/* Called on the remote's thread.  A new kubeconfig is first reported as
	 * not answered and without a problem. */
	access_report_fn *report;
	void *arg;
};

enum code remote_start(struct remote **out, const struct remote_config *c,
    struct err *e) MUST_CHECK;
/* As kube_find.  Any thread. */
enum code remote_find(struct remote *r, const struct kube_neighbour *n,
    kube_found_fn *done, void *arg, struct err *e) MUST_CHECK;
/* Every question has its answer when this returns; later ones fail at once. */
void remote_stop(struct remote *r); /* NULL is fine */
void remote_free(struct remote *r); /* NULL is fine */

#endif
