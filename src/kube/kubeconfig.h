/* kubeconfig.h -- Reads a kubeconfig with a bearer token, such as the one in
 * the Secret of `istioctl create-remote-secret`.  Pure: it opens no file that
 * the text names, and runs no program. */
#ifndef QUORATE_KUBE_KUBECONFIG_H
#define QUORATE_KUBE_KUBECONFIG_H

#include "base/buf.h"
#include "http/client/egress.h"

#define KUBECONFIG_MAX (256 << 10) /* bytes */

/* The cluster and the user of the current context. */
struct kubeconfig {
	char host[256]; /* an IPv6 address is in brackets */
	uint16_t port;
	char prefix[256];      /* the URL's path, without a final slash */
	char server_name[256]; /* tls-server-name; "": the host */
	struct buf roots;      /* PEM */
	struct buf token;      /* printable ASCII */
	struct egress proxy;   /* proxy-url */
};

/* Errors: E_UNSUPPORTED if it asks for more than a token and verified TLS;
 * E_INVAL if it is malformed.  Neither quotes a credential, and *out is then
 * empty. */
enum code kubeconfig_parse(
    struct kubeconfig *out, struct span text, struct err *e) MUST_CHECK;
void kubeconfig_free(struct kubeconfig *k); /* an all-zero struct is fine */

#endif
