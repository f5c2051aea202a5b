/* write_check.h -- Asks the API server whether this node may still write the
 * CRLs.  An open watch outlives its permission, so otherwise the next
 * revocation would be the first to find out.  Belongs to the thread of its api.
 */
#ifndef QUORATE_KUBE_WRITE_CHECK_H
#define QUORATE_KUBE_WRITE_CHECK_H

#include "kube/api.h"

/* Starts as {0}, but for api. */
struct write_check {
	struct api *api;
	bool asked;
	uint64_t next_ms;
	unsigned denials, silences; /* in a row */
	char ns[64];                /* that was asked about */
	char why[300];              /* of the last denial */
};

/* To be called a few times a second.  ns: a namespace in which the node keeps
 * that ConfigMap; NULL if there is none. */
void write_check_tick(struct write_check *c, const char *ns,
    const char *config_map, uint64_t now_ms);
/* For operators; "" unless the API server keeps saying no, or nothing. */
const char *write_check_alarm(const struct write_check *c);
bool write_check_is_denied(const struct write_check *c);

#endif
