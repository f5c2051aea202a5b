#include "kube/kubeconfig.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/url.h"
#include "base/values.h"
#include "yamltree/tree.h"

static const char *text_of(const struct yaml_value *map, const char *key)
{
	const struct yaml_value *v = yaml_get(map, key);

	return v != NULL && v->kind == YAML_TEXT ? v->text : "";
}

/* Such as clusters: [{name: NAME, cluster: {...}}].  NULL: there is none. */
static const struct yaml_value *entry_of(
    const struct yaml_value *top, const char *kind, const char *name)
{
	char plural[16];
	const struct yaml_value *list;

	snprintf(plural, sizeof(plural), "%ss", kind);
	list = yaml_get(top, plural);
	for (size_t i = 0; list != NULL && i < list->n; i++)
		if (strcmp(text_of(list->items[i].value, "name"), name) == 0)
			return yaml_get(list->items[i].value, kind);
	return NULL;
}

#define USE_TOKEN "; use a service-account token"

static const struct {
	bool of_user; /* else of the cluster */
	const char *key, *why;
} unsupported[] = {
    {false, "insecure-skip-tls-verify",
	"a node always verifies TLS; use certificate-authority-data"},
    {false, "certificate-authority",
	"a node reads no other file; use certificate-authority-data"},
    {true, "exec", "a node runs no plugins" USE_TOKEN},
    {true, "auth-provider", "a node runs no plugins" USE_TOKEN},
    {true, "tokenFile", "a node reads no other file; use token"},
    {true, "client-certificate", "a node sends only tokens" USE_TOKEN},
    {true, "client-certificate-data", "a node sends only tokens" USE_TOKEN},
    {true, "username", "a node sends only tokens" USE_TOKEN},
    {true, "as", "a node impersonates nobody; remove it"},
    {true, "as-uid", "a node impersonates nobody; remove it"},
    {true, "as-groups", "a node impersonates nobody; remove it"},
    {true, "as-user-extra", "a node impersonates nobody; remove it"},
};

static bool is_set(const struct yaml_value *v)
{
	bool on;

	if (v == NULL || v->kind != YAML_TEXT)
		return v != NULL && v->kind != YAML_NOTHING;
	return v->text[0] != '\0' &&
	       (!boolean_read(span_str(v->text), &on) || on);
}

static enum code check_supported(const struct yaml_value *cluster,
    const struct yaml_value *user, struct err *e)
{
	for (size_t i = 0; i < sizeof(unsupported) / sizeof(*unsupported); i++)
		if (is_set(yaml_get(unsupported[i].of_user ? user : cluster,
			unsupported[i].key)))
			return err_set(e, E_UNSUPPORTED, "it sets %s, but %s",
			    unsupported[i].key, unsupported[i].why);
	return E_OK;
}

/* Proxies such as Rancher's have a path.  The URL is not quoted, because it may
 * hold a password. */
static enum code take_server(
    struct kubeconfig *k, const char *server, struct err *e)
{
	struct url url;
	bool valid = url_parse(span_str(server), &url, NULL) == E_OK &&
		     url.tls && strchr(server, '?') == NULL;

	while (valid && url.path.len > 0 && url.path.p[url.path.len - 1] == '/')
		url.path.len--;
	if (!valid || !span_copy(k->host, sizeof(k->host), url.host) ||
	    !span_copy(k->prefix, sizeof(k->prefix), url.path))
		return err_set(e, E_INVAL,
		    "its server is not of the form https://HOST[:PORT][/PATH]");
	k->port = url.port;
	return E_OK;
}

static enum code take_cluster(
    struct kubeconfig *k, const struct yaml_value *cluster, struct err *e)
{
	struct span name = span_str(text_of(cluster, "tls-server-name"));
	const char *roots = text_of(cluster, "certificate-authority-data");
	enum code rc = take_server(k, text_of(cluster, "server"), e);

	if (rc != E_OK)
		return rc;
	if ((name.len > 0 && !text_is_word(name)) ||
	    !span_copy(k->server_name, sizeof(k->server_name), name))
		return err_set(
		    e, E_INVAL, "its tls-server-name is not a host name");
	egress_parse(
	    &k->proxy, "proxy-url", span_str(text_of(cluster, "proxy-url")));
	if (k->proxy.fault != NULL)
		return err_set(
		    e, E_UNSUPPORTED, "its proxy-url: %s", k->proxy.fault);
	rc = base64_decode(&k->roots, span_str(roots), BASE64_STD, e);
	if (rc != E_OK)
		return err_wrap(e, rc, "certificate-authority-data");
	if (k->roots.len == 0)
		return err_set(e, E_INVAL,
		    "it has no certificate-authority-data; add the CA "
		    "certificate of the API server");
	return E_OK;
}

static enum code take_context(
    struct kubeconfig *k, const struct yaml_value *top, struct err *e)
{
	const struct yaml_value *context =
	    entry_of(top, "context", text_of(top, "current-context"));
	const struct yaml_value *cluster =
	    entry_of(top, "cluster", text_of(context, "cluster"));
	const struct yaml_value *user =
	    entry_of(top, "user", text_of(context, "user"));
	struct span token = span_str(text_of(user, "token"));
	enum code rc;

	if (strcmp(text_of(top, "kind"), "Secret") == 0)
		return err_set(e, E_INVAL,
		    "it is the manifest of a Secret; use the kubeconfig in "
		    "that Secret");
	if (context == NULL || cluster == NULL || user == NULL)
		return err_set(e, E_INVAL,
		    "its current-context does not lead to a cluster and a "
		    "user");
	if ((rc = check_supported(cluster, user, e)) != E_OK ||
	    (rc = take_cluster(k, cluster, e)) != E_OK)
		return rc;
	if (!text_is_word(token))
		return err_set(
		    e, E_INVAL, "its user has no valid token" USE_TOKEN);
	return buf_add_span(&k->token, token) ? E_OK : err_nomem(e);
}

enum code kubeconfig_parse(
    struct kubeconfig *out, struct span text, struct err *e)
{
	struct yaml_tree t;
	enum code rc;

	*out = (struct kubeconfig){0};
	if (text.len > KUBECONFIG_MAX)
		return err_set(e, E_INVAL, "it is larger than %d KiB",
		    KUBECONFIG_MAX >> 10);
	if ((rc = yaml_tree_read(&t, text, e)) != E_OK)
		err_wrap(e, rc, "line %zu", t.line);
	else if (t.top == NULL)
		rc = err_set(e, E_INVAL, "it is empty");
	else
		rc = take_context(out, t.top, e);
	if (rc != E_OK)
		kubeconfig_free(out);
	yaml_tree_free(&t);
	return rc;
}

void kubeconfig_free(struct kubeconfig *k)
{
	if (k->token.len > 0)
		explicit_bzero(k->token.p, k->token.len);
	buf_free(&k->token);
	buf_free(&k->roots);
	*k = (struct kubeconfig){0};
}
