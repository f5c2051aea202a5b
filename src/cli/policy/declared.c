#include "cli/policy/declared.h"

#include <stdlib.h>
#include <string.h>

#include "base/values.h"
#include "cli/policy/policy_options.h"
#include "cli/term/near.h"

/* Takes one key of a mapping, and its value. */
typedef enum code pair_fn(struct declared *d, const char *key,
    const struct yaml_value *value, struct err *e);

/* ---- YAML ---- */

/* NULL: it is no text, or was left out. */
static const char *text_of(const struct yaml_value *v)
{
	return v->kind == YAML_TEXT ? v->trimmed : NULL;
}

/* A diff shows the file's text to whoever approves it. */
static enum code check_text(const char *key, const char *text, struct err *e)
{
	return value_has_control(span_str(text)) || strchr(text, '\n') != NULL
		   ? err_set(e, E_INVAL,
			 "%s: \"%s\" contains a line break or a control "
			 "character",
			 key, text)
		   : E_OK;
}

static enum code each_pair(struct declared *d, const struct yaml_value *map,
    pair_fn *fn, struct err *e)
{
	enum code rc = E_OK;

	if (map->kind != YAML_MAP && map->kind != YAML_NOTHING)
		return err_set(e, E_INVAL, "expected KEY: VALUE lines, or {}");
	for (size_t i = 0; rc == E_OK && i < map->n; i++) {
		const struct yaml_pair *p = &map->items[i];

		d->line = p->line;
		if ((rc = check_text("key", p->key, e)) == E_OK)
			rc = fn(d, p->key, p->value, e);
	}
	return rc;
}

static enum code load(struct declared *d, struct span text, struct err *e)
{
	enum code rc = yaml_tree_read(&d->tree, text, e);

	d->line = rc == E_OK ? 1 : d->tree.line;
	return rc == E_OK && d->tree.top == NULL
		   ? err_set(e, E_INVAL, "the file is empty")
		   : rc;
}

enum code declared_beside(
    const char *file, const char *name, char out[PATH_MAX], struct err *e)
{
	const char *slash = strrchr(file, '/');
	int len = slash == NULL || name[0] == '/' ? 0 : (int)(slash - file) + 1;

	if (strncmp(name, "~/", 2) == 0) {
		if ((file = getenv("HOME")) == NULL || file[0] == '\0')
			return err_set(e, E_INVAL,
			    "%s begins with ~/, but HOME is not set", name);
		len = (int)strnlen(file, PATH_MAX);
		name++;
	}
	return snprintf(out, PATH_MAX, "%.*s%s", len, file, name) < PATH_MAX
		   ? E_OK
		   : err_set(e, E_INVAL, "the path is too long");
}

/* ---- A key is an option ---- */

const struct cli_option *declared_options(const struct cli_command *family)
{
	while (strcmp(family->verb, "set") != 0)
		family++;
	return family->options;
}

bool declared_is_key(const struct cli_option *o)
{
	return strcmp(o->name, "--dry-run") != 0;
}

/* A flag that is off is left out. */
static enum code take_boolean(const struct cli_option *o,
    const struct yaml_value *v, struct cli_args *a, struct err *e)
{
	bool on;

	if (text_of(v) == NULL || !boolean_read(span_str(v->text), &on))
		return err_set(
		    e, E_INVAL, "%s: expected yes or no", o->name + 2);
	a->options_n = on || o->arg != NULL;
	a->options[0].name = o->name;
	a->options[0].value = on ? "yes" : "no";
	return E_OK;
}

/* Without any of these, a cluster or a profile is open to all. */
static enum code check_empty(const struct cli_option *o, struct err *e)
{
	if (strcmp(o->name, "--namespaces") == 0)
		return err_set(e, E_INVAL,
		    "namespaces: an empty list would allow every namespace; "
		    "write [\"*\"] for that, or name at least one");
	if (strcmp(o->name, "--cluster") == 0)
		return err_set(e, E_INVAL,
		    "cluster: an empty list would allow every cluster; write "
		    "none for no such limit, or name at least one");
	return E_OK;
}

/* none: how that command says an empty list. */
static enum code take_values(const struct cli_option *o,
    const struct yaml_value *v, const char *none, struct cli_args *a,
    struct err *e)
{
	bool list, blank = true;
	size_t n;

	if (o->arg == NULL || strcmp(o->arg, "yes|no") == 0)
		return take_boolean(o, v, a, e);
	list = v->kind == YAML_LIST && o->kind == CLI_LIST;
	if ((n = list ? v->n : 1) > CA_LIST_MAX)
		return err_set(e, E_INVAL, "more than %d values", CA_LIST_MAX);
	a->options_n = n > 0 ? n : 1;
	a->options[0].name = o->name;
	a->options[0].value = none;
	for (size_t i = 0; i < n; i++) {
		const char *s = text_of(list ? v->items[i].value : v);

		if (s == NULL)
			return err_set(
			    e, E_INVAL, "%s: expected %s", o->name + 2, o->arg);
		if (check_text(o->name + 2, s, e) != E_OK)
			return E_INVAL;
		a->options[i].name = o->name;
		a->options[i].value = s;
		blank = blank && s[strspn(s, ", \t")] == '\0';
	}
	return blank ? check_empty(o, e) : E_OK;
}

/* A bare number is seconds, and `offline-window: 72` hardly means that.  Files
 * of settings have always accepted it. */
static enum code check_unit(const struct declared *d,
    const struct cli_option *o, const struct yaml_value *v, struct err *e)
{
	const char *text = text_of(v);

	if (!d->has_others || o->arg == NULL ||
	    strcmp(o->arg, "DURATION") != 0 || text == NULL ||
	    text[strspn(text, "0123456789")] != '\0' ||
	    text[strspn(text, "0")] == '\0')
		return E_OK;
	return err_set(e, E_INVAL,
	    "%s: give the duration a unit, as in %sh or %ss", o->name + 2, text,
	    text);
}

static enum code as_option(const struct declared *d,
    const struct cli_command *family, const char *key,
    const struct yaml_value *v, struct cli_args *a, struct err *e)
{
	struct near near = {.word = key};
	char hint[NEAR_SIZE];

	CLI_EACH_OPTION(o, declared_options(family)) {
		if (!declared_is_key(o))
			continue;
		if (strcmp(o->name + 2, key) == 0)
			return check_unit(d, cli_option_meant(o), v, e) != E_OK
				   ? E_INVAL
				   : take_values(cli_option_meant(o), v,
					 family == cli_cluster ? "" : "none", a,
					 e);
		near_try(&near, o->name + 2);
	}
	return err_set(
	    e, E_INVAL, "unknown key %s%s", key, near_hint(&near, hint));
}

/* ---- Policy, clusters, profiles ---- */

static struct declared_item *last(const struct declared *d)
{
	return d->items[d->n - 1];
}

static enum code begin(
    struct declared *d, enum ca_admin_kind kind, struct err *e)
{
	if (d->n == DECLARED_MAX)
		return err_set(e, E_INVAL, "the file sets more than %d objects",
		    DECLARED_MAX);
	if ((d->items[d->n] = calloc(1, sizeof(**d->items))) == NULL)
		return err_nomem(e);
	d->n++;
	last(d)->command.kind = kind;
	last(d)->line = d->line;
	return E_OK;
}

static enum code policy_key(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	struct cli_args a = {0};
	enum code rc = as_option(d, cli_policy, key, v, &a, e);

	return rc == E_OK
		   ? policy_options(&a, &last(d)->command.u.set_policy, e)
		   : rc;
}

static enum code cluster_key(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	struct ca_cluster *c = &last(d)->command.u.set_cluster;
	struct cli_args a = {0};
	char path[PATH_MAX];
	enum code rc = as_option(d, cli_cluster, key, v, &a, e);

	if (rc == E_OK && cli_flag(&a, "--jwks")) {
		rc = declared_beside(d->path, cli_value(&a, "--jwks"), path, e);
		a.options[0].value = path;
		c->keys_node = 0;
	}
	if (rc == E_OK && a.options_n == 0 && strcmp(key, "from-node") == 0)
		c->keys_by_node = false;
	if (rc == E_OK &&
	    (cli_flag(&a, "--jwks") || cli_flag(&a, "--from-node"))) {
		if (last(d)->says_keys)
			return err_set(
			    e, E_INVAL, "give either jwks or from-node");
		last(d)->says_keys = true;
	}
	return rc == E_OK ? cluster_options(&a, c, &last(d)->jwks, e) : rc;
}

static enum code take_cluster(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	const struct ca_cluster *had = ca_view_cluster(d->view, span_str(key));
	const struct cli_args defaults = {0};
	struct ca_cluster *c;
	enum code rc = begin(d, CA_ADMIN_SET_CLUSTER, e);

	if (rc != E_OK)
		return rc;
	c = &last(d)->command.u.set_cluster;
	c->name = span_str(key);
	if (had == NULL || had->removed) {
		c->keys_by_node = true;
	} else if (d->prune) {
		memcpy(c->keys, had->keys, sizeof(c->keys));
		c->keys_n = had->keys_n;
		c->keys_by_node = had->keys_by_node;
		c->keys_node = had->keys_node;
	} else {
		*c = *had;
	}
	rc = cluster_options(&defaults, c, &last(d)->jwks, e);
	return rc == E_OK ? each_pair(d, v, cluster_key, e) : rc;
}

static enum code take_client(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	struct ca_profile *p = &last(d)->command.u.set_profile;
	const struct ca_client *had = ca_profile_client(p, span_str(key));
	size_t at = had != NULL ? (size_t)(had - p->clients) : p->clients_n;
	const char *s = text_of(v);
	char path[PATH_MAX];
	uint8_t *check;
	enum code rc;

	if (s == NULL)
		return err_set(e, E_INVAL,
		    "expected the path of a certificate file, or " DECLARED_HASH
		    "HEX");
	if (had != NULL && had->via != CA_VIA_KEY)
		return err_set(e, E_INVAL,
		    "client %s authenticates with a secret; remove it "
		    "first with quorate profile dismiss",
		    key);
	if (at == CA_LIST_MAX)
		return err_set(e, E_INVAL, "more than %d clients", CA_LIST_MAX);
	check = last(d)->checks[at];
	p->clients[at] = (struct ca_client){.name = span_str(key),
	    .via = CA_VIA_KEY,
	    .check = span_of(check, SHA256_LEN)};
	p->clients_n += had == NULL;
	if (strncmp(s, DECLARED_HASH, strlen(DECLARED_HASH)) == 0)
		return hex_spelled_bytes(check, SHA256_LEN, span_str(s))
			   ? E_OK
			   : err_set(e, E_INVAL,
				 "expected %d hexadecimal digits "
				 "after " DECLARED_HASH,
				 2 * SHA256_LEN);
	rc = declared_beside(d->path, s, path, e);
	return rc == E_OK ? profile_cert_check(path, check, e) : rc;
}

/* It counts for the other keys, wherever it stands. */
static enum code profile_flag(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	struct cli_args a = {0};
	enum code rc;

	if (strcmp(key, "not-for-istio") != 0)
		return E_OK;
	rc = as_option(d, cli_profile, key, v, &a, e);
	last(d)->not_for_istio = a.options_n > 0;
	return rc;
}

static enum code profile_key(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	struct cli_args a = {0};
	enum code rc;

	if (strcmp(key, DECLARED_CLIENTS) == 0)
		return each_pair(d, v, take_client, e);
	rc = as_option(d, cli_profile, key, v, &a, e);
	if (last(d)->not_for_istio)
		a.options[a.options_n++].name = "--not-for-istio";
	return rc == E_OK
		   ? profile_options(&a, &last(d)->command.u.set_profile, e)
		   : rc;
}

/* Other keys can make a profile strict, so `strict` is read after them. */
static enum code profile_early(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	return strcmp(key, "strict") != 0 ? profile_key(d, key, v, e) : E_OK;
}

static enum code profile_late(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	return strcmp(key, "strict") == 0 ? profile_key(d, key, v, e) : E_OK;
}

static enum code take_profile(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	const struct ca_profile *had = ca_view_profile(d->view, span_str(key));
	struct ca_profile *p;
	size_t kept = 0;
	enum code rc = begin(d, CA_ADMIN_SET_PROFILE, e);

	if (rc != E_OK)
		return rc;
	p = &last(d)->command.u.set_profile;
	p->name = span_str(key);
	if (had != NULL && d->prune) {
		memcpy(p->clients, had->clients, sizeof(p->clients));
		p->clients_n = had->clients_n;
	} else if (had != NULL) {
		*p = *had;
	}
	if ((rc = each_pair(d, v, profile_flag, e)) == E_OK &&
	    (rc = each_pair(d, v, profile_early, e)) == E_OK)
		rc = each_pair(d, v, profile_late, e);
	for (size_t i = 0; i < p->clients_n; i++) {
		bool named = p->clients[i].check.p == last(d)->checks[i];

		if (named || !d->prune || p->clients[i].via != CA_VIA_KEY)
			p->clients[kept++] = p->clients[i];
	}
	p->clients_n = kept;
	return rc;
}

/* ---- The whole ---- */

/* Profiles wait: they are judged by policy and clusters. */
static enum code first_pass(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	enum code rc;

	if (strcmp(key, "profiles") == 0)
		return E_OK;
	if (strcmp(key, "clusters") == 0)
		return each_pair(d, v, take_cluster, e);
	if (strcmp(key, "policy") != 0 && d->has_others)
		return E_OK;
	if (strcmp(key, "policy") != 0)
		return err_set(e, E_INVAL,
		    "unknown key %s: expected policy, clusters or profiles",
		    key);
	if ((rc = begin(d, CA_ADMIN_SET_POLICY, e)) != E_OK)
		return rc;
	last(d)->command.u.set_policy = d->view->policy;
	last(d)->command.u.set_policy.longer_until_ms = 0; /* apply's to say */
	return each_pair(d, v, policy_key, e);
}

static enum code second_pass(struct declared *d, const char *key,
    const struct yaml_value *v, struct err *e)
{
	return strcmp(key, "profiles") == 0 ? each_pair(d, v, take_profile, e)
					    : E_OK;
}

bool declared_names(
    const struct declared *d, enum ca_admin_kind kind, struct span name)
{
	for (size_t i = 0; i < d->n; i++) {
		const struct ca_admin *c = &d->items[i]->command;

		if (c->kind == kind &&
		    span_eq(name, kind == CA_ADMIN_SET_CLUSTER
				      ? c->u.set_cluster.name
				      : c->u.set_profile.name))
			return true;
	}
	return false;
}

/* With keys_node, the log would take it for a report of that node. */
struct ca_cluster declared_removal_of(const struct ca_cluster *c)
{
	struct ca_cluster gone = *c;

	gone.keys_n = 0;
	gone.keys_node = 0;
	gone.removed = true;
	return gone;
}

static enum code prune(struct declared *d, struct err *e)
{
	const struct ca_view *v = d->view;
	enum code rc = E_OK;

	d->line = 1;
	for (size_t i = 0; rc == E_OK && i < v->profiles_n; i++)
		if (!declared_names(
			d, CA_ADMIN_SET_PROFILE, v->profiles[i].name) &&
		    (rc = begin(d, CA_ADMIN_SET_PROFILE, e)) == E_OK)
			last(d)->command.u.set_profile = (struct ca_profile){
			    .name = v->profiles[i].name, .removed = true};
	for (size_t i = 0; rc == E_OK && i < v->clusters_n; i++)
		if (!v->clusters[i].removed &&
		    !declared_names(
			d, CA_ADMIN_SET_CLUSTER, v->clusters[i].name) &&
		    (rc = begin(d, CA_ADMIN_SET_CLUSTER, e)) == E_OK)
			last(d)->command.u.set_cluster =
			    declared_removal_of(&v->clusters[i]);
	return rc;
}

enum code declared_read(struct declared *d, struct span text, struct err *e)
{
	enum code rc;

	d->line = 1;
	rc = load(d, text, e);
	if (rc == E_OK)
		rc = each_pair(d, d->tree.top, first_pass, e);
	if (rc == E_OK)
		rc = each_pair(d, d->tree.top, second_pass, e);
	if (rc == E_OK && d->prune)
		rc = prune(d, e);
	if (rc != E_OK)
		yaml_hint_spaces(text, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s:%zu", d->path, d->line);
}

bool declared_is_empty(struct span text)
{
	struct yaml_tree t;
	bool is = yaml_tree_read(&t, text, NULL) == E_OK && t.top == NULL;

	yaml_tree_free(&t);
	return is;
}

void declared_free(struct declared *d)
{
	for (size_t i = 0; i < d->n; i++) {
		jwks_free(d->items[i]->jwks);
		free(d->items[i]);
	}
	yaml_tree_free(&d->tree);
}
