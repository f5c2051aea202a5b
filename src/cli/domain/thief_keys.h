/* thief_keys.h -- Whoever has had a cluster's service-account signing key can
 * create its tokens, and gets certificates again once its block is lifted. */
#ifndef QUORATE_CLI_DOMAIN_THIEF_KEYS_H
#define QUORATE_CLI_DOMAIN_THIEF_KEYS_H

#include "cli/session/session.h"

/* Appends a warning, without a period, unless the cluster of that lift is shown
 * to have only keys from after its block.  context: of its kubeconfig, or NULL.
 */
enum code thief_keys_warn(struct buf *out, struct session *s,
    const struct ca_revoke *lift, const char *context,
    struct err *e) MUST_CHECK;
/* The same for a cluster without a block, if its last node was stolen. */
enum code thief_keys_warn_unblocked(struct buf *out, struct session *s,
    const char *cluster, const char *context, struct err *e) MUST_CHECK;
/* Prints a warning of those two, if there is one. */
void thief_keys_print(FILE *f, struct buf *warning);
/* Both steps, for a command of any kind and without a quorate.yaml. */
void thief_keys_tell(FILE *f, struct session *s, const struct ca_admin *c);

#endif
