#include "config/config_internal.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/network.h"
#include "base/selector.h"
#include "ca/model/words.h"
#include "base/text.h"
#include "base/url.h"
#include "base/values.h"
#include "ca/model/names.h"
#include "config/mounts.h"

const struct config_key config_keys[CONFIG_KEYS] = {
#define KEY(field, section, key, kind, def, min, max, help)                    \
	{section, key, KIND_##kind, offsetof(struct config, field), def, min,  \
	    max, help},
#include "config/config.def"
#undef KEY
};

const char *const *config_words(enum kind kind)
{
	static const char *const levels[] = {
	    "debug", "info", "warn", "error", NULL};
	static const char *const reads[] = {"safe", "lease", NULL};
	static const char *const roles[] = {"issuer", "witness", NULL};
	static const char *const formats[] = {"text", "json", NULL};
	static const char *const bools[] = {"false", "true", NULL};

	if (kind == KIND_BOOL)
		return bools;
	if (kind == KIND_FORMAT)
		return formats;
	return kind == KIND_LEVEL ? levels : kind == KIND_READS ? reads : roles;
}

const char *config_full_name(const struct config_key *k, char out[64])
{
	snprintf(out, 64, "%s%s%s", k->section,
	    k->section[0] != '\0' ? "." : "", k->key);
	return out;
}

void *config_field_of(const struct config *c, const struct config_key *k)
{
	return (char *)(uintptr_t)c + k->offset;
}

/* What a value must look like, for error messages and the manual. */
const char *config_expect(const struct config_key *k, char out[128])
{
	switch (k->kind) {
	case KIND_TEXT:
		snprintf(out, 128, "text of at most %llu bytes",
		    (unsigned long long)k->max);
		break;
	case KIND_NAME: return "a DNS label: a-z, 0-9 and '-', at most 63";
	case KIND_IP: return "an IPv4 or IPv6 address";
	case KIND_SIZE:
		snprintf(out, 128,
		    "a size such as 256MiB, from %llu to %llu bytes",
		    (unsigned long long)k->min, (unsigned long long)k->max);
		break;
	case KIND_LIST:
		snprintf(out, 128, "a list of at most %llu strings",
		    (unsigned long long)k->max);
		break;
	case KIND_LEVEL: return "one of debug, info, warn, error";
	case KIND_FORMAT: return "text or json";
	case KIND_READS: return "safe or lease";
	case KIND_BOOL: return "true or false";
	case KIND_ROLE: return "issuer or witness";
	case KIND_COUNT:
	case KIND_PORT:
	case KIND_MS:
		snprintf(out, 128, "a whole number from %llu to %llu",
		    (unsigned long long)k->min, (unsigned long long)k->max);
		break;
	}
	return out;
}

/* ---- One value ---- */

static bool is_ip(const char *s)
{
	uint8_t addr[16];

	return inet_pton(AF_INET, s, addr) == 1 ||
	       inet_pton(AF_INET6, s, addr) == 1;
}

static bool set_number(const struct config_key *k, void *field, const char *s)
{
	uint64_t v;

	/* Helm writes a large number as 1e+06. */
	if (!decimal_read(span_str(s), &v) &&
	    !(k->kind == KIND_MS && strpbrk(s, "smh") != NULL &&
		duration_read(span_str(s), &v)) &&
	    !((k->kind == KIND_SIZE || strchr(s, 'e') != NULL) &&
		size_read(span_str(s), &v)))
		return false;
	if (v < k->min || v > k->max)
		return false;
	if (k->kind == KIND_PORT)
		*(uint16_t *)field = (uint16_t)v;
	else
		*(uint64_t *)field = v;
	return true;
}

static enum code set_text(char **field, const char *s, struct err *e)
{
	char *copy = strdup(s);

	if (copy == NULL)
		return err_nomem(e);
	free(*field);
	*field = copy;
	return E_OK;
}

enum code config_list_add(struct config_list *l, const char *s, struct err *e)
{
	char **v = realloc(l->v, (l->n + 1) * sizeof(*v));

	if (v == NULL)
		return err_nomem(e);
	l->v = v;
	l->v[l->n] = strdup(s);
	if (l->v[l->n] == NULL)
		return err_nomem(e);
	l->n++;
	return E_OK;
}

/* field: an enum, which is an unsigned. */
static bool set_word(enum kind kind, unsigned *field, const char *s)
{
	const char *const *words = config_words(kind);
	unsigned i = 0;
	bool on;

	if (kind == KIND_BOOL && boolean_read(span_str(s), &on))
		s = words[on];
	while (words[i] != NULL && !text_is(span_str(s), words[i]))
		i++;
	if (words[i] != NULL)
		*field = i;
	return words[i] != NULL;
}

static bool text_fits(const struct config_key *k, const char *s)
{
	if (k->kind == KIND_NAME)
		return name_is_label(span_str(s));
	if (k->kind == KIND_IP)
		return is_ip(s);
	return strlen(s) >= k->min && strlen(s) <= k->max;
}

/* A label selector may list many namespaces. */
static size_t row_max(const struct config_key *k)
{
	if (k->offset == offsetof(struct config, kubernetes_node_agents))
		return 63 + 1 + 253; /* NAMESPACE/ACCOUNT */
	return k->offset ==
		       offsetof(struct config, kubernetes_namespace_selectors)
		   ? 4095
		   : 253;
}

enum code config_set_value(
    struct config *c, const struct config_key *k, const char *s, struct err *e)
{
	char name[64], want[128];
	void *field = config_field_of(c, k);
	bool ok = false;

	switch (k->kind) {
	case KIND_TEXT:
	case KIND_NAME:
	case KIND_IP:
		ok = text_fits(k, s);
		if (ok)
			return set_text(field, s, e);
		break;
	case KIND_COUNT:
	case KIND_PORT:
	case KIND_MS:
	case KIND_SIZE: ok = set_number(k, field, s); break;
	case KIND_LEVEL:
	case KIND_FORMAT:
	case KIND_READS:
	case KIND_BOOL:
	case KIND_ROLE: ok = set_word(k->kind, field, s); break;
	case KIND_LIST:
		ok = ((struct config_list *)field)->n < k->max &&
		     strlen(s) > 0 && strlen(s) <= row_max(k);
		if (ok)
			return config_list_add(field, s, e);
		break;
	}
	if (ok)
		return E_OK;
	return err_set(e, E_INVAL, "%s is \"%s\", expected %s",
	    config_full_name(k, name), s, config_expect(k, want));
}

static const struct config_key *find_key(const char *name)
{
	char full[64];

	for (size_t i = 0; i < CONFIG_KEYS; i++)
		if (strcmp(config_full_name(&config_keys[i], full), name) == 0)
			return &config_keys[i];
	return NULL;
}

enum code config_set(
    struct config *c, const char *name, const char *value, struct err *e)
{
	const struct config_key *k = find_key(name);

	if (k == NULL)
		return err_set(e, E_INVAL,
		    "unknown key \"%s\"; `quorated --help` lists the keys",
		    name);
	return config_set_value(c, k, value, e);
}

/* ---- A whole configuration ---- */

enum code config_init(struct config *c, struct err *e)
{
	enum code rc = E_OK;

	*c = (struct config){0};
	for (size_t i = 0; i < CONFIG_KEYS && rc == E_OK; i++) {
		const struct config_key *k = &config_keys[i];

		if (k->kind == KIND_LIST)
			continue;
		if (k->kind == KIND_TEXT || k->kind == KIND_NAME ||
		    k->kind == KIND_IP)
			rc = set_text(config_field_of(c, k), k->def, e);
		else
			rc = config_set_value(c, k, k->def, e);
	}
	if (rc != E_OK)
		config_free(c);
	return rc;
}

void config_list_free(struct config_list *l)
{
	for (size_t i = 0; i < l->n; i++)
		free(l->v[i]);
	free(l->v);
	*l = (struct config_list){0};
}

void config_free(struct config *c)
{
	for (size_t i = 0; i < CONFIG_KEYS; i++) {
		void *field = config_field_of(c, &config_keys[i]);

		if (config_keys[i].kind == KIND_LIST)
			config_list_free(field);
		else if (config_keys[i].kind <= KIND_IP)
			free(*(char **)field);
	}
	*c = (struct config){0};
}

/* The first is where this node is called; the others are names in its
 * certificate besides. */
static enum code put_first(struct config_list *l, const char *s, struct err *e)
{
	char *last;
	enum code rc;

	for (size_t i = 0; i < l->n; i++)
		if (strcmp(l->v[i], s) == 0)
			return E_OK;
	rc = config_list_add(l, s, e);
	if (rc == E_OK) {
		last = l->v[l->n - 1];
		memmove(l->v + 1, l->v, (l->n - 1) * sizeof(*l->v));
		l->v[0] = last;
	}
	return rc;
}

static enum code fill_in(struct config *c, struct err *e)
{
	const char *host = c->advertise[0] != '\0' ? c->advertise : c->listen;
	char mesh[320];
	enum code rc = E_OK;

	if (c->mesh_address[0] == '\0') {
		snprintf(mesh, sizeof(mesh),
		    strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
		    (unsigned)c->port_mesh);
		rc = set_text(&c->mesh_address, mesh, e);
	}
	if (rc == E_OK && (c->api_addresses.n == 0 || host == c->advertise))
		rc = put_first(&c->api_addresses, host, e);
	return rc;
}

static enum code addresses_fit(const struct config *c, struct err *e)
{
	bool any =
	    c->advertise[0] == '\0' &&
	    (strcmp(c->listen, "0.0.0.0") == 0 || strcmp(c->listen, "::") == 0);
	const char *colon = strrchr(c->mesh_address, ':');

	if (any && (c->mesh_address[0] == '\0' || c->api_addresses.n == 0))
		return err_set(e, E_INVAL,
		    "listen is %s, which other hosts cannot connect to: set "
		    "advertise to this node's name or address",
		    c->listen);
	if (c->mesh_address[0] != '\0' &&
	    (colon == NULL || colon == c->mesh_address ||
		strtol(colon + 1, NULL, 10) < 1 ||
		strtol(colon + 1, NULL, 10) > 65534))
		return err_set(e, E_INVAL,
		    "mesh_address is \"%s\", expected HOST:PORT",
		    c->mesh_address);
	return E_OK;
}

static enum code ports_differ(const struct config *c, struct err *e)
{
	const struct {
		const char *name;
		unsigned port;
	} rows[] = {
	    {"ports.grpc", c->port_grpc},
	    {"ports.https", c->port_https},
	    {"ports.http", c->port_http},
	    {"ports.metrics", c->port_metrics},
	    {"ports.mesh", c->port_mesh},
	    {"the port after ports.mesh (snapshots)", c->port_mesh + 1u},
	    {"federation.spiffe_port", (unsigned)c->federation_spiffe_port},
	    {"federation.web_port", (unsigned)c->federation_web_port},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		for (size_t k = 0; k < i; k++)
			if (rows[i].port != 0 && rows[i].port == rows[k].port)
				return err_set(e, E_INVAL,
				    "%s and %s are both %u; give each its own",
				    rows[k].name, rows[i].name, rows[i].port);
	return E_OK;
}

static enum code proxies_parse(const struct config *c, struct err *e)
{
	struct network ignored;
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < c->proxy_from.n; i++)
		rc = network_parse(&ignored, c->proxy_from.v[i], e);
	return rc == E_OK ? E_OK : err_wrap(e, rc, "proxy.from");
}

static enum code doors_known(const struct config *c, struct err *e)
{
	char all[WORDS_MAX];
	uint8_t octets[16];

	if (c->acme_resolver[0] != '\0' &&
	    address_octets(span_str(c->acme_resolver), octets).len != 4)
		return err_set(
		    e, E_INVAL, "acme.resolver is not an IPv4 address");

	for (size_t i = 0; i < c->doors_shut.n; i++)
		if (words_bit(door_words, span_str(c->doors_shut.v[i])) == 0)
			return err_set(e, E_INVAL,
			    "doors.shut: \"%s\" is not one of %s",
			    c->doors_shut.v[i],
			    words_text(door_words, UINT32_MAX, all));
	return E_OK;
}

uint32_t config_doors_shut(const struct config *c)
{
	uint32_t doors = 0;

	for (size_t i = 0; i < c->doors_shut.n; i++)
		doors |= words_bit(door_words, span_str(c->doors_shut.v[i]));
	return doors;
}

static enum code proxy_fits(const struct config *c, struct err *e)
{
	struct url url;

	if (c->outside_crl_proxy[0] != '\0' &&
	    (url_parse(span_str(c->outside_crl_proxy), &url, NULL) != E_OK ||
		url.tls || url.path.len > 1))
		return err_set(e, E_INVAL,
		    "outside.crl_proxy must be http://HOST:PORT, without a "
		    "user name");
	return E_OK;
}

static enum code seal_key_fits(const struct config *c, struct err *e)
{
	const char *file = c->seal_key_file, *old = c->seal_key_previous_file;

	if ((file[0] != '\0' && file[0] != '/') ||
	    (old[0] != '\0' && old[0] != '/'))
		return err_set(e, E_INVAL,
		    "seal_key.file and seal_key.previous_file must be absolute "
		    "paths");
	if (strncmp(file, "/etc/", 5) == 0)
		return err_set(e, E_INVAL,
		    "seal_key.file is in /etc, which the node process can "
		    "read: keep it in another directory");
	if (file[0] != '\0' && strstr(c->issuer_key, "pin-value=") != NULL)
		return err_set(e, E_INVAL,
		    "issuer_key has a pin-value, which seal_key.file cannot "
		    "protect: use pin-source, outside the data directory");
	return E_OK;
}

static enum code audit_fits(const struct config *c, struct err *e)
{
	const char *file = c->audit_file;
	struct url url;

	if (file[0] != '\0' && strcmp(file, "-") != 0 &&
	    (file[0] != '/' || file[strlen(file) - 1] == '/'))
		return err_set(e, E_INVAL,
		    "audit.file must be an absolute path, or - for standard "
		    "output");
	if (c->audit_url[0] != '\0' &&
	    url_parse(span_str(c->audit_url), &url, e) != E_OK)
		return err_wrap(e, E_INVAL, "audit.url");
	return E_OK;
}

/* NAME, or the beginning of one and a star. */
static bool is_namespace_pattern(const char *s)
{
	size_t len = strspn(s, "abcdefghijklmnopqrstuvwxyz0123456789-");

	if (strcmp(s + len, "*") == 0)
		return len > 0 && len <= 63 && s[0] != '-';
	return name_is_label(span_str(s));
}

static enum code namespaces_fit(const struct config *c, struct err *e)
{
	const struct config_list *selectors =
	    &c->kubernetes_namespace_selectors;
	const struct config_list *excluded = &c->kubernetes_exclude_namespaces;

	for (size_t i = 0; i < selectors->n; i++)
		if (selector_check(selectors->v[i], e) != E_OK)
			return err_wrap(
			    e, E_INVAL, "kubernetes.namespace_selectors");
	for (size_t i = 0; i < excluded->n; i++)
		if (!is_namespace_pattern(excluded->v[i]))
			return err_set(e, E_INVAL,
			    "kubernetes.exclude_namespaces has \"%s\", "
			    "expected a namespace name, or a prefix such as "
			    "gke-*",
			    excluded->v[i]);
	return E_OK;
}

/* The first row that has this name; l->n: none has. */
static size_t row_of(const struct config_list *l, struct span name)
{
	size_t i = 0;

	while (i < l->n && !span_eq_str(name, l->v[i]))
		i++;
	return i;
}

static enum code remote_agents_fit(const struct config *c, struct err *e)
{
	const struct config_list *clusters = &c->kubernetes_remote_clusters;
	const struct config_list *agents = &c->kubernetes_remote_node_agents;
	struct spiffe_id id;

	for (size_t i = 0; i < agents->n; i++) {
		struct span rest = span_str(agents->v[i]);

		if (row_of(clusters, name_next_part(&rest, '/')) ==
			clusters->n ||
		    !account_parse(rest, &id))
			return err_set(e, E_INVAL,
			    "kubernetes.remote_node_agents has \"%s\", "
			    "expected CLUSTER/NAMESPACE/ACCOUNT with a cluster "
			    "of kubernetes.remote_clusters",
			    agents->v[i]);
	}
	return E_OK;
}

static enum code remotes_fit(const struct config *c, struct err *e)
{
	const struct config_list *clusters = &c->kubernetes_remote_clusters;

	for (size_t i = 0; i < clusters->n; i++) {
		struct span name = span_str(clusters->v[i]);

		if (!name_is_label(name) || span_eq_str(name, c->cluster) ||
		    row_of(clusters, name) != i)
			return err_set(e, E_INVAL,
			    "kubernetes.remote_clusters has \"%s\", "
			    "expected "
			    "the names of other clusters, each of them once",
			    clusters->v[i]);
	}
	if (clusters->n > 0 && c->role == ROLE_WITNESS)
		return err_set(e, E_INVAL,
		    "a witness node issues no certificates; remove "
		    "kubernetes.remote_clusters");
	if (clusters->n > 0 && c->kubernetes_remote_kubeconfigs[0] != '/')
		return err_set(e, E_INVAL,
		    "kubernetes.remote_clusters needs "
		    "kubernetes.remote_kubeconfigs, the absolute path of the "
		    "directory with their kubeconfigs");
	return remote_agents_fit(c, e);
}

static enum code federation_fits(const struct config *c, struct err *e)
{
	struct span host = span_str(c->federation_host);
	uint8_t octets[16];

	if (c->federation_spiffe_port != 0 && c->role == ROLE_WITNESS)
		return err_set(e, E_INVAL,
		    "a witness node has no issuer for the endpoint's "
		    "certificate; remove federation.spiffe_port");
	if (c->federation_web_port != 0 && c->federation_web_dir[0] != '/')
		return err_set(e, E_INVAL,
		    "federation.web_port needs federation.web_dir, the "
		    "absolute path of a directory with tls.crt and tls.key");
	if (host.len > 0 && !name_is_host(host) &&
	    address_octets(host, octets).len == 0)
		return err_set(e, E_INVAL,
		    "federation.host is \"%s\", expected a lower-case host "
		    "name or an IP address, without a scheme or port",
		    c->federation_host);
	return E_OK;
}

static enum code deny_policies_fit(const struct config *c, struct err *e)
{
	const struct config_list *remotes = &c->kubernetes_remote_clusters;
	const struct config_list *rows = &c->kubernetes_deny_policies;
	bool serves =
	    c->kubernetes_server[0] != '\0' && c->role != ROLE_WITNESS;
	struct spiffe_id id;

	for (size_t i = 0; i < rows->n; i++) {
		struct span rest = span_str(rows->v[i]);
		struct span cluster = name_next_part(&rest, '/');

		if (!account_parse(rest, &id) ||
		    (!(serves && span_eq_str(cluster, c->cluster)) &&
			row_of(remotes, cluster) == remotes->n))
			return err_set(e, E_INVAL,
			    "kubernetes.deny_policies has \"%s\", expected "
			    "CLUSTER/NAMESPACE/NAME with a cluster that this "
			    "node serves through kubernetes.server or "
			    "kubernetes.remote_clusters",
			    rows->v[i]);
	}
	return E_OK;
}

enum code config_check(struct config *c, struct err *e)
{
	enum code rc;

	if (c->trust_domain[0] == '\0')
		return err_set(e, E_INVAL,
		    "trust_domain is missing; it is the --trust-domain given "
		    "to quorate init");
	rc = name_check_domain(span_str(c->trust_domain), e);
	if (rc != E_OK)
		return err_wrap(e, rc, "trust_domain");
	if (c->cluster[0] == '\0')
		return err_set(e, E_INVAL,
		    "cluster is missing; it is the --cluster given to quorate "
		    "init or join");
	if (c->election_ms < 3 * c->heartbeat_ms)
		return err_set(e, E_INVAL,
		    "raft.election_ms is %llu, expected at least 3 times "
		    "raft.heartbeat_ms (%llu)",
		    (unsigned long long)c->election_ms,
		    (unsigned long long)c->heartbeat_ms);
	rc = proxies_parse(c, e);
	if (rc == E_OK)
		rc = seal_key_fits(c, e);
	if (rc == E_OK)
		rc = federation_fits(c, e);
	if (rc == E_OK)
		rc = doors_known(c, e);
	if (rc == E_OK)
		rc = config_mounts_check(c, e);
	if (rc == E_OK)
		rc = addresses_fit(c, e);
	if (rc == E_OK)
		rc = ports_differ(c, e);
	if (rc == E_OK)
		rc = audit_fits(c, e);
	if (rc == E_OK)
		rc = proxy_fits(c, e);
	if (rc == E_OK)
		rc = namespaces_fit(c, e);
	if (rc == E_OK)
		rc = remotes_fit(c, e);
	if (rc == E_OK)
		rc = deny_policies_fit(c, e);
	return rc == E_OK ? fill_in(c, e) : rc;
}

/* The commas of a label selector are its own. */
static enum code set_typed(
    struct config *c, const char *name, const char *value, struct err *e)
{
	const struct config_key *k = find_key(name);
	struct span item, rest = value_list(span_str(value));
	enum code rc = E_OK;

	if (k == NULL || k->kind != KIND_LIST || rest.len == 0 ||
	    config_field_of(c, k) == &c->kubernetes_namespace_selectors)
		return config_set(c, name, value, e);
	if (span_eq_str(rest, "[]"))
		return E_OK;
	while (rc == E_OK && value_list_next(&rest, &item)) {
		char *row = strndup((const char *)item.p, item.len);

		rc =
		    row != NULL ? config_set_value(c, k, row, e) : err_nomem(e);
		free(row);
	}
	return rc;
}

enum code config_make(struct config *c, const char *trust_domain,
    const char *cluster, const char *const *set, size_t n, struct err *e)
{
	enum code rc = config_init(c, e);

	if (rc == E_OK)
		rc = config_set(c, "trust_domain", trust_domain, e);
	if (rc == E_OK)
		rc = config_set(c, "cluster", cluster, e);
	for (size_t i = 0; i < n && rc == E_OK; i++) {
		const char *eq = strchr(set[i], '=');
		char name[64];

		if (eq == NULL || eq - set[i] >= (int)sizeof(name)) {
			rc = err_set(
			    e, E_INVAL, "\"%s\" is not KEY=VALUE", set[i]);
			break;
		}
		snprintf(
		    name, sizeof(name), "%.*s", (int)(eq - set[i]), set[i]);
		rc = set_typed(c, name, eq + 1, e);
	}
	return rc == E_OK ? config_check(c, e) : rc;
}
