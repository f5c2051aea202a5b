/* file.c -- Reads and checks quorate.yaml, section by section. */
#include "cli/domain/file.h"

#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "base/values.h"
#include "ca/model/names.h"
#include "ca/model/words.h"
#include "cli/domain/contexts.h"
#include "cli/domain/keys.h"
#include "cli/keys/key_uri.h"
#include "cli/policy/declared.h"

struct reading {
	struct domain_file *f;
	size_t line;
};

/* The line of a key; 0: the mapping lacks it. */
static size_t line_of(const struct yaml_value *map, const char *key)
{
	for (size_t i = 0; map != NULL && map->kind == YAML_MAP && i < map->n;
	     i++)
		if (strcmp(map->items[i].key, key) == 0)
			return map->items[i].line;
	return 0;
}

static enum code check_name(const char *what, const char *name, struct err *e)
{
	return name_is_label(span_str(name))
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "the name of the %s, \"%s\", is not a DNS label: "
			 "use at most 63 lowercase letters, digits and -",
			 what, name);
}

/* ---- root ---- */

static enum code check_corporate(const struct domain_file *f, struct err *e)
{
	if (f->root.chain == NULL)
		return f->root.anchor == NULL && f->root.crls == NULL &&
			       f->root.crl_urls == NULL
			   ? E_OK
			   : err_set(e, E_INVAL,
				 "anchor, crls and crl-urls are for a root "
				 "under a corporate CA; add chain, the file "
				 "for that CA's answer");
	if (f->root.subject == NULL)
		return err_set(e, E_INVAL,
		    "a root under a corporate CA needs a subject, such as "
		    "CN=Mesh CA,O=Example Corp,C=US");
	if (f->root.anchor == NULL)
		return err_set(e, E_INVAL,
		    "choose the root that workloads trust, with anchor: own or "
		    "anchor: corporate. We recommend own. With corporate, an "
		    "expired corporate CRL stops the mesh, and ztunnel accepts "
		    "SPIFFE IDs from every CA under the corporate root");
	return E_OK;
}

static enum code read_root(
    struct reading *r, const struct yaml_value *v, struct err *e)
{
	struct domain_file *f = r->f;
	enum code rc = fields_take(v, domain_root_keys, f, &r->line, e);
	const char *pin = f->root.sha256_text;

	if (rc != E_OK)
		return rc;
	if (f->root.key != NULL &&
	    words_bit(key_words, span_str(f->root.key)) == 0)
		return err_set(e, E_INVAL,
		    "key: expected p256, p384, rsa3072 or rsa4096; the URI of "
		    "an HSM or KMS goes into key-uri");
	if (f->root.key_uri != NULL &&
	    (!key_uri_is(span_str(f->root.key_uri)) ||
		strstr(f->root.key_uri, "pin-value")))
		return err_set(e, E_INVAL,
		    "key-uri: expected the URI of a key in an HSM or KMS, "
		    "without a PIN, because this file holds no secret");
	f->root.sha256_line = line_of(v, "sha256");
	f->root.pinned = pin != NULL;
	if (pin == NULL ||
	    hex_spelled_bytes(f->root.sha256, SHA256_LEN, span_str(pin)))
		return check_corporate(f, e);
	r->line = f->root.sha256_line;
	return err_set(e, E_INVAL,
	    "sha256: expected %d hexadecimal digits, or \"\" before the trust "
	    "domain exists",
	    2 * SHA256_LEN);
}

/* ---- operators ---- */

static enum code read_roles(const char *text, uint32_t *roles, struct err *e)
{
	struct span list = value_list(span_str(text != NULL ? text : "")), one;
	uint32_t bit = 0;

	while (value_list_next(&list, &one) &&
	       (bit = words_bit(role_words, one)) != 0)
		*roles |= bit;
	return bit != 0 ? E_OK
			: err_set(e, E_INVAL,
			      "role: expected admin, revoker or auditor, or "
			      "several with commas");
}

static enum code read_operator(
    struct reading *r, const struct yaml_pair *p, struct err *e)
{
	struct domain_operator *o = &r->f->operators[r->f->operators_n++];
	enum code rc = check_name("operator", p->key, e);

	o->name = p->key;
	o->line = p->line;
	if (rc == E_OK)
		rc =
		    fields_take(p->value, domain_operator_keys, o, &r->line, e);
	return rc == E_OK ? read_roles(o->role_text, &o->roles, e) : rc;
}

static enum code read_operators(
    struct reading *r, const struct yaml_value *v, struct err *e)
{
	struct domain_file *f = r->f;
	size_t line = r->line;
	uint32_t roles = 0;

	if (v == NULL)
		return E_OK;
	f->lists_operators = true;
	if (v->n > DOMAIN_OPERATORS_MAX)
		return err_set(
		    e, E_INVAL, "more than %d operators", DOMAIN_OPERATORS_MAX);
	for (size_t i = 0; i < v->n; i++) {
		r->line = v->items[i].line;
		if (read_operator(r, &v->items[i], e) != E_OK)
			return E_INVAL;
		roles |= f->operators[i].roles;
	}
	r->line = line;
	return (roles & CA_ROLE_ADMIN) != 0
		   ? E_OK
		   : err_set(e, E_INVAL, "no operator has the role admin");
}

/* ---- install and nodes ---- */

/* Values of the chart that would contradict the file's own keys. */
static enum code check_values(
    struct reading *r, const struct yaml_value *values, struct err *e)
{
	static const char *const taken[][2] = {{"trustDomain", "trust-domain"},
	    {"cluster", "the node's name"}, {"witness", "the node's witness"},
	    {"istiod", "the node's istiod"}, {"denyRules", "mesh.deny-rules"},
	    {"offlineWindow", "policy.offline-window"},
	    {"protocolsOnly", "the node's istiod"},
	    {"fullnameOverride", "the release name " DOMAIN_RELEASE},
	    {"namespaceOverride", "the namespace " DOMAIN_NAMESPACE}};

	for (size_t i = 0; i < sizeof(taken) / sizeof(*taken); i++)
		if (line_of(values, taken[i][0]) != 0) {
			r->line = line_of(values, taken[i][0]);
			return err_set(e, E_INVAL,
			    "leave out the value %s, which follows from %s",
			    taken[i][0], taken[i][1]);
		}
	return E_OK;
}

static enum code read_install(
    struct reading *r, const struct yaml_value *v, struct err *e)
{
	struct domain_file *f = r->f;
	enum code rc = fields_take(v, domain_install_keys, f, &r->line, e);

	if (rc != E_OK || (rc = fields_take(f->install.flux, domain_flux_keys,
			       f, &r->line, e)) != E_OK)
		return rc;
	f->install.gitops =
	    f->install.by != NULL && strcmp(f->install.by, "gitops") == 0;
	if (f->install.flux != NULL &&
	    (!f->install.gitops || f->install.flux_path == NULL))
		return err_set(e, E_INVAL,
		    "flux needs by: gitops, and path, the directory of this "
		    "file in the Git repository");
	return check_values(r, f->install.values, e);
}

static enum code read_istiod(
    struct domain_node *n, const char *text, struct err *e)
{
	bool serves = n->in_chart && !n->witness, here = false;

	if (!serves)
		return text == NULL
			   ? E_OK
			   : err_set(e, E_INVAL,
				 "leave out istiod, because node %s is a "
				 "witness node or runs without the chart",
				 n->name);
	if (text != NULL && strcmp(text, "standby") == 0)
		n->istiod = ISTIOD_STANDBY;
	else if (text != NULL && boolean_read(span_str(text), &here))
		n->istiod = here ? ISTIOD_HERE : ISTIOD_ELSEWHERE;
	else
		return err_set(e, E_INVAL,
		    "say whether cluster %s runs an istiod, with istiod: yes, "
		    "no or standby",
		    n->name);
	return E_OK;
}

static enum code read_node(
    struct reading *r, const struct yaml_pair *p, struct err *e)
{
	struct domain_node *n = &r->f->nodes[r->f->nodes_n++];
	enum code rc = check_name("node", p->key, e);

	n->name = n->context = p->key;
	n->in_chart = true;
	if (rc == E_OK && strcmp(n->name, "chart") == 0)
		rc = err_set(e, E_INVAL,
		    "a node cannot be named chart, because rendered/chart "
		    "holds the Helm chart");
	if (rc == E_OK)
		rc = fields_take(p->value, domain_node_keys, n, &r->line, e);
	if (rc == E_OK)
		rc = read_istiod(n, n->istiod_text, e);
	return rc == E_OK ? check_values(r, n->values, e) : rc;
}

static enum code read_nodes(
    struct reading *r, const struct yaml_value *v, struct err *e)
{
	if (v == NULL || v->n == 0 || v->n > DOMAIN_NODES_MAX)
		return err_set(e, E_INVAL,
		    "nodes must name 1 to %d clusters, such as primary: "
		    "{istiod: yes}",
		    DOMAIN_NODES_MAX);
	for (size_t i = 0; i < v->n; i++) {
		r->line = v->items[i].line;
		if (read_node(r, &v->items[i], e) != E_OK)
			return E_INVAL;
	}
	r->line = v->items[0].line;
	return r->f->nodes[0].istiod == ISTIOD_HERE
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "the first node founds the trust domain, so list a "
			 "cluster with istiod: yes first");
}

/* ---- mesh, backup and monitoring ---- */

static enum code read_mesh(
    struct reading *r, const struct yaml_value *v, struct err *e)
{
	r->f->mesh_stated.deny_rules = line_of(v, "deny-rules") != 0;
	r->f->mesh_stated.strict_mtls = line_of(v, "strict-mtls") != 0;
	r->f->mesh_stated.connection_limit =
	    line_of(v, "connection-limit") != 0;
	return fields_take(v, domain_mesh_keys, r->f, &r->line, e);
}

/* A whole Kubernetes quantity, of a size that a volume can have. */
static bool is_quantity(const char *text)
{
	const char *unit = text + strspn(text, "0123456789");

	return text[0] >= '1' && text[0] <= '9' && unit[0] != '\0' &&
	       strchr("MGT", unit[0]) != NULL &&
	       (unit[1] == '\0' || strcmp(unit + 1, "i") == 0);
}

static enum code check_claim(const struct domain_file *f, struct err *e)
{
	if ((f->backup.claim == NULL) == (f->backup.size == NULL))
		return err_set(e, E_INVAL,
		    "a backup needs either size, such as 10Gi, for a new "
		    "PersistentVolumeClaim, or claim, the name of yours");
	if (f->backup.size != NULL && !is_quantity(f->backup.size))
		return err_set(e, E_INVAL, "size: expected one such as 10Gi");
	if (f->backup.claim != NULL &&
	    !name_is_object(span_str(f->backup.claim)))
		return err_set(e, E_INVAL,
		    "claim: expected the name of a PersistentVolumeClaim");
	return E_OK;
}

static enum code read_backup(
    struct reading *r, const struct yaml_value *v, struct err *e)
{
	struct domain_file *f = r->f;
	const struct domain_node *n;
	enum code rc = fields_take(v, domain_backup_keys, f, &r->line, e);

	if (rc != E_OK || v == NULL)
		return rc;
	n = f->backup.node != NULL ? domain_node(f, span_str(f->backup.node))
				   : NULL;
	if (n == NULL || !n->in_chart)
		return err_set(e, E_INVAL,
		    "node: expected the name of the node whose cluster keeps "
		    "the backups");
	if (domain_operator(f, span_str(DOMAIN_BACKUP)) != NULL)
		return err_set(e, E_INVAL,
		    "leave " DOMAIN_BACKUP " out of operators: that is the "
		    "backup job's own auditor");
	f->backup.op = (struct domain_operator){
	    .name = DOMAIN_BACKUP, .roles = CA_ROLE_AUDITOR, .line = r->line};
	return check_claim(f, e);
}

static enum code read_monitoring(
    struct reading *r, const struct yaml_value *v, struct err *e)
{
	r->f->monitoring = line_of(r->f->tree.top, "monitoring") != 0;
	return fields_take(v, domain_monitoring_keys, r->f, &r->line, e);
}

/* ---- The whole ---- */

static enum code read_sections(
    struct reading *r, const struct domain_sections *s, struct err *e)
{
	/* In an order in which each needs only those before it. */
	const struct {
		const char *key;
		const struct yaml_value *value;
		enum code (*read)(struct reading *r, const struct yaml_value *v,
		    struct err *e);
	} all[] = {{"root", s->root, read_root},
	    {"operators", s->operators, read_operators},
	    {"install", s->install, read_install},
	    {"nodes", s->nodes, read_nodes}, {"mesh", s->mesh, read_mesh},
	    {"backup", s->backup, read_backup},
	    {"monitoring", s->monitoring, read_monitoring}};
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < sizeof(all) / sizeof(*all); i++) {
		size_t line = line_of(r->f->tree.top, all[i].key);

		r->line = line != 0 ? line : 1;
		rc = all[i].read(r, all[i].value, e);
	}
	return rc;
}

static enum code read_top(struct reading *r, struct err *e)
{
	const struct yaml_value *top = r->f->tree.top;
	struct domain_sections s = {0};
	enum code rc = fields_take(top, domain_keys, &s, &r->line, e);

	if (rc != E_OK)
		return rc;
	if ((r->f->trust_domain = s.trust_domain) == NULL)
		return err_set(e, E_INVAL,
		    "trust-domain must name one, such as corp.example");
	r->line = line_of(top, "trust-domain");
	rc = name_check_domain(span_str(s.trust_domain), e);
	return rc == E_OK ? read_sections(r, &s, e) : rc;
}

static bool has_line(struct span text, const char *start)
{
	struct span line;

	while (span_line(&text, &line))
		if (span_skip(&line, start))
			return true;
	return false;
}

/* A file with a syntax error is of the kind that it looks like. */
bool domain_file_is(struct span text)
{
	struct yaml_tree t;
	bool is = yaml_tree_read(&t, text, NULL) == E_OK
		      ? line_of(t.top, "trust-domain") != 0 ||
			    line_of(t.top, "nodes") != 0
		      : has_line(text, "trust-domain:");

	yaml_tree_free(&t);
	return is;
}

enum code domain_file_parse(
    struct domain_file **out, const char *path, struct span text, struct err *e)
{
	struct reading r = {.f = calloc(1, sizeof(**out)), .line = 1};
	enum code rc;

	if ((*out = r.f) == NULL || !buf_add_span(&r.f->text, text)) {
		(void)err_nomem(e);
		return E_NOMEM;
	}
	r.f->path = path;
	if ((rc = yaml_tree_read(&r.f->tree, text, e)) != E_OK)
		r.line = r.f->tree.line;
	else
		rc = read_top(&r, e);
	if (rc != E_OK)
		yaml_hint_spaces(text, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s:%zu", path, r.line);
}

enum code domain_file_read(
    struct domain_file **out, const struct cli_args *a, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0};
	const char *path;
	enum code rc = cli_need(a, "-f", &path, e);

	*out = NULL;
	if (rc == E_OK)
		rc = fs_read(path, SESSION_FILE_MAX, &text, e);
	if (rc == E_OK)
		rc = domain_file_parse(out, path, buf_span(&text), e);
	return rc == E_OK ? contexts_take(*out, a, e) : rc;
}

void domain_file_free(struct domain_file *f)
{
	if (f == NULL)
		return;
	for (size_t i = 0; i < f->operators_n; i++)
		buf_free(&f->operators[i].spki);
	buf_free(&f->backup.op.spki);
	buf_free(&f->backup.former_key);
	json_decref(f->contexts);
	yaml_tree_free(&f->tree);
	buf_free(&f->text);
	free(f);
}

const struct domain_node *domain_node(
    const struct domain_file *f, struct span name)
{
	DOMAIN_EACH_NODE(f, n)
		if (span_eq_str(name, n->name))
			return n;
	return NULL;
}

const struct domain_operator *domain_operator(
    const struct domain_file *f, struct span name)
{
	for (size_t i = 0; i < f->operators_n; i++)
		if (span_eq_str(name, f->operators[i].name))
			return &f->operators[i];
	return f->backup.op.name != NULL && span_eq_str(name, DOMAIN_BACKUP)
		   ? &f->backup.op
		   : NULL;
}

enum code domain_path(const struct domain_file *f, const char *name,
    char out[PATH_MAX], struct err *e)
{
	return declared_beside(f->path, name, out, e);
}
