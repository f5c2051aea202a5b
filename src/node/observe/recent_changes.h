/* recent_changes.h -- The changes of trust that certificates from before them
 * can still suffer from: a root rotation, and a cluster's loss of namespaces,
 * signing keys or its node.  Owned by the node loop. */
#ifndef QUORATE_NODE_OBSERVE_RECENT_CHANGES_H
#define QUORATE_NODE_OBSERVE_RECENT_CHANGES_H

#include <stddef.h>
#include <stdint.h>

#include "ca/model/types.h"

struct node;
struct front_status;

/* Times are the log's; 0: never. */
struct cluster_history {
	char name[CA_NAME_MAX + 1];
	uint64_t index;       /* of the entry that last set it */
	uint64_t narrowed_ms; /* it lost namespaces, or was removed */
	uint64_t removal_ms;  /* it lost a node */
	uint64_t tokens_ms;   /* it may have begun to refuse its tokens */
};

/* Starts as {0}. */
struct recent_changes {
	uint64_t read; /* trust entries up to that index are looked at */
	uint64_t announced_ms; /* a next root was last published */
	uint64_t root_ms;      /* 0: the first root is the current one */
	uint64_t ttl_s;        /* the longest lifetime that the policy gives */
	/* An earlier policy's, and when the last such certificate expires. */
	uint64_t longer_ttl_s, longer_until_ms;
	struct cluster_history *clusters;
	size_t clusters_n;
};

/* Sets backup_outdated, untrusted_before_ms, lacks_root_before_ms and changed.
 */
void recent_changes_report(struct node *n, struct front_status *out);
void recent_changes_free(struct recent_changes *c);

#endif
