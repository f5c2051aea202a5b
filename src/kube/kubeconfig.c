#include "kube/kubeconfig.h"

#include <stdio.h>
#include <string.h>

#include <jansson.h>
#include <yaml.h>

#include "base/text.h"
#include "base/url.h"

/* ---- YAML as a tree of strings ---- */

struct yaml {
	yaml_parser_t parser;
	yaml_event_t event;
};

static enum code next(struct yaml *y, struct err *e)
{
	yaml_event_delete(&y->event);
	if (yaml_parser_parse(&y->parser, &y->event) != 0)
		return E_OK;
	if (y->parser.error == YAML_MEMORY_ERROR)
		return err_nomem(e);
	return err_set(e, E_INVAL, "line %zu is not YAML: %s",
	    y->parser.problem_mark.line + 1, y->parser.problem);
}

static enum code malformed(
    const struct yaml *y, const char *what, struct err *e)
{
	return err_set(
	    e, E_INVAL, "line %zu has %s", y->event.start_mark.line + 1, what);
}

static enum code read_node(
    struct yaml *y, unsigned depth, json_t **out, struct err *e);

/* NOLINTNEXTLINE(misc-no-recursion): KUBECONFIG_DEPTH_MAX bounds it */
static enum code read_list(
    struct yaml *y, unsigned depth, json_t *list, struct err *e)
{
	enum code rc;

	while ((rc = next(y, e)) == E_OK &&
	       y->event.type != YAML_SEQUENCE_END_EVENT) {
		json_t *item;

		if ((rc = read_node(y, depth, &item, e)) != E_OK)
			return rc;
		if (json_array_append_new(list, item) != 0)
			return err_nomem(e);
	}
	return rc;
}

/* NOLINTNEXTLINE(misc-no-recursion): KUBECONFIG_DEPTH_MAX bounds it */
static enum code read_pair(
    struct yaml *y, unsigned depth, json_t *map, struct err *e)
{
	json_t *key, *value = NULL;
	enum code rc = read_node(y, depth, &key, e);
	const char *name = json_string_value(key);

	if (rc == E_OK && name == NULL)
		rc = malformed(y, "a key that is not a string", e);
	else if (rc == E_OK && json_object_get(map, name) != NULL)
		rc = malformed(y, "a duplicate key", e);
	if (rc == E_OK)
		rc = next(y, e);
	if (rc == E_OK)
		rc = read_node(y, depth, &value, e);
	if (rc == E_OK && json_object_set_new_nocheck(map, name, value) != 0)
		rc = err_nomem(e);
	json_decref(key);
	return rc;
}

static enum code read_scalar(const struct yaml *y, json_t **out, struct err *e)
{
	const char *text = (const char *)y->event.data.scalar.value;

	if (strlen(text) != y->event.data.scalar.length)
		return malformed(y, "a NUL byte", e);
	if (y->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
	    (text[0] == '\0' || strcmp(text, "null") == 0 ||
		strcmp(text, "~") == 0))
		*out = json_null();
	else
		*out = json_string_nocheck(text);
	return *out != NULL ? E_OK : err_nomem(e);
}

/* The node that begins with the current event.  *out is NULL after an error. */
/* NOLINTNEXTLINE(misc-no-recursion): KUBECONFIG_DEPTH_MAX bounds it */
static enum code read_node(
    struct yaml *y, unsigned depth, json_t **out, struct err *e)
{
	bool is_list = y->event.type == YAML_SEQUENCE_START_EVENT;
	enum code rc = E_OK;

	*out = NULL;
	if (y->event.type == YAML_SCALAR_EVENT)
		return read_scalar(y, out, e);
	if (!is_list && y->event.type != YAML_MAPPING_START_EVENT)
		return malformed(y, "an alias; write out its value", e);
	if (depth == KUBECONFIG_DEPTH_MAX)
		return malformed(y, "too many levels of nesting", e);
	if ((*out = is_list ? json_array() : json_object()) == NULL)
		return err_nomem(e);
	if (is_list)
		rc = read_list(y, depth + 1, *out, e);
	while (!is_list && rc == E_OK && (rc = next(y, e)) == E_OK &&
	       y->event.type != YAML_MAPPING_END_EVENT)
		rc = read_pair(y, depth + 1, *out, e);
	if (rc != E_OK) {
		json_decref(*out);
		*out = NULL;
	}
	return rc;
}

/* Like kubectl, it reads only the first document. */
static enum code read_document(struct span text, json_t **out, struct err *e)
{
	struct yaml y = {0};
	enum code rc;

	*out = NULL;
	if (yaml_parser_initialize(&y.parser) == 0)
		return err_nomem(e);
	yaml_parser_set_input_string(
	    &y.parser, text.len > 0 ? text.p : (const uint8_t *)"", text.len);
	do
		rc = next(&y, e);
	while (rc == E_OK && (y.event.type == YAML_STREAM_START_EVENT ||
				 y.event.type == YAML_DOCUMENT_START_EVENT));
	if (rc == E_OK && y.event.type == YAML_STREAM_END_EVENT)
		rc = err_set(e, E_INVAL, "it is empty");
	if (rc == E_OK)
		rc = read_node(&y, 0, out, e);
	yaml_event_delete(&y.event);
	yaml_parser_delete(&y.parser);
	return rc;
}

/* ---- What it says ---- */

static const char *text_of(const json_t *o, const char *key)
{
	const char *s = json_string_value(json_object_get(o, key));

	return s != NULL ? s : "";
}

/* Such as clusters: [{name: NAME, cluster: {...}}].  NULL: there is none. */
static const json_t *entry_of(
    const json_t *top, const char *kind, const char *name)
{
	char plural[16];
	const json_t *list;

	snprintf(plural, sizeof(plural), "%ss", kind);
	list = json_object_get(top, plural);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *one = json_array_get(list, i);

		if (strcmp(text_of(one, "name"), name) == 0)
			return json_object_get(one, kind);
	}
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
    {false, "proxy-url", "a node connects directly; remove it"},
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

static bool is_set(const json_t *value)
{
	const char *s = json_string_value(value);

	if (s != NULL)
		return s[0] != '\0' && strcmp(s, "false") != 0;
	return value != NULL && !json_is_null(value);
}

static enum code check_supported(
    const json_t *cluster, const json_t *user, struct err *e)
{
	for (size_t i = 0; i < sizeof(unsupported) / sizeof(*unsupported); i++)
		if (is_set(
			json_object_get(unsupported[i].of_user ? user : cluster,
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
    struct kubeconfig *k, const json_t *cluster, struct err *e)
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
    struct kubeconfig *k, const json_t *top, struct err *e)
{
	const json_t *context =
	    entry_of(top, "context", text_of(top, "current-context"));
	const json_t *cluster =
	    entry_of(top, "cluster", text_of(context, "cluster"));
	const json_t *user = entry_of(top, "user", text_of(context, "user"));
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
	json_t *top;
	enum code rc;

	*out = (struct kubeconfig){0};
	if (text.len > KUBECONFIG_MAX)
		return err_set(e, E_INVAL, "it is larger than %d KiB",
		    KUBECONFIG_MAX >> 10);
	rc = read_document(text, &top, e);
	if (rc == E_OK)
		rc = take_context(out, top, e);
	if (rc != E_OK)
		kubeconfig_free(out);
	json_decref(top);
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
