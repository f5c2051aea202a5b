/* gateway_overlay.h -- Adds the mount of the CRLs to the overlay of a gateway's
 * Deployment.  An overlay stays JSON, because all else in it must be kept.  The
 * caller drops each. */
#ifndef QUORATE_CLI_KUBE_GATEWAY_OVERLAY_H
#define QUORATE_CLI_KUBE_GATEWAY_OVERLAY_H

#include <jansson.h>
#include <stdbool.h>

/* One that has only the mount.  NULL: out of memory. */
json_t *gateway_overlay_new(void);
/* That YAML with the mount; NULL if it cannot be read.  *had: the mount was
 * there. */
json_t *gateway_overlay_with_mount(const char *yaml, bool *had);

#endif
