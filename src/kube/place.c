#include "kube/place.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fs.h"

enum code place_server(
    const char *server, char host[256], uint16_t *port, struct err *e)
{
	const char *at = getenv("KUBERNETES_SERVICE_HOST");
	const char *digits = getenv("KUBERNETES_SERVICE_PORT");
	const char *colon = strrchr(server, ':');
	size_t len = colon == NULL ? 0 : (size_t)(colon - server);
	unsigned long n;

	if (strcmp(server, "pod") == 0) {
		if (at == NULL || digits == NULL)
			return err_set(e, E_INVAL,
			    "kubernetes.server is \"pod\", but this process "
			    "is not in a pod: KUBERNETES_SERVICE_HOST is not "
			    "set");
		len = strlen(at);
	} else {
		at = server;
		digits = colon == NULL ? "" : colon + 1;
	}
	if (len > 2 && at[0] == '[' && at[len - 1] == ']') {
		at++;
		len -= 2;
	}
	n = strtoul(digits, NULL, 10);
	if (len == 0 || len > 255 || n < 1 || n > 65535)
		return err_set(e, E_INVAL,
		    "kubernetes.server is \"%s\", expected HOST:PORT or "
		    "pod",
		    server);
	snprintf(host, 256, "%.*s", (int)len, at);
	*port = (uint16_t)n;
	return E_OK;
}

static enum code read_namespace(
    const char *credentials, struct buf *out, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), credentials, "namespace", e);

	if (rc == E_OK)
		rc = fs_read(path, 64, out, e);
	/* Not that the object is not there. */
	return rc == E_NOTFOUND
		   ? err_set(e, E_INVAL, "%s does not specify a namespace",
			 credentials)
		   : rc;
}

enum code place_object(char out[PLACE_MAX], const char *credentials,
    const char *group, const char *kind, const char *name, struct err *e)
{
	struct buf ns = {0};
	enum code rc = read_namespace(credentials, &ns, e);

	if (rc == E_OK && snprintf(out, PLACE_MAX, "%s%s/namespaces/%.*s/%s/%s",
			      group == NULL ? "/api/v1" : "/apis/",
			      group == NULL ? "" : group, (int)ns.len,
			      (const char *)ns.p, kind, name) >= PLACE_MAX)
		rc = err_set(e, E_INVAL, "the name of %s %.60s... is too long",
		    kind, name);
	buf_free(&ns);
	return rc;
}
