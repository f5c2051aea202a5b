/* quorate cluster: whose service-account tokens are taken. */
#include <string.h>

#include "base/text.h"
#include "auth/jwks.h"
#include "base/text_file.h"
#include "ca/apply/standing.h"
#include "cli/change/change.h"
#include "cli/change/left.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/policy/changes.h"
#include "cli/policy/settings.h"
#include "cli/session/view.h"
#include "json/json.h"

#define LOOK "quorate cluster list"

static const struct column rows[] = {
    {"CLUSTER", "name", AS_IS},
    {"KEYS", "kids", AS_IS},
    {"AUDIENCES", "audiences", AS_IS},
    {"ISSUER", "issuer", SPARE},
    {"NAMESPACES", "namespaces", AS_IS},
    {"ALIASES", "aliases", SPARE},
    {NULL, NULL, 0},
};

/* ---- list ---- */

/* The table has key ids in place of whole keys. */
static json_t *row_of(const struct cli_args *a, const struct ca_cluster *c)
{
	json_t *row = json_cluster(c), *kids;

	if (a->form != FORM_TABLE)
		return row;
	kids = json_array();
	for (size_t i = 0; i < c->keys_n; i++) {
		struct span kid = c->keys[i].kid;
		char text[40];

		snprintf(text, sizeof(text), "%.*s%s%.*s",
		    SPAN_ARG(c->keys[i].alg), kid.len > 0 ? ":" : "",
		    kid.len < 12 ? (int)kid.len : 12, (const char *)kid.p);
		json_array_append_new(kids, json_string(text));
	}
	json_set(row, "kids", kids);
	return row;
}

static enum code run_list(struct cli_args *a, struct err *e)
{
	json_auto_t *live = json_array();
	const struct ca_view *v;
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK || (rc = session_trust(s, &v, e)) != E_OK)
		return rc;
	for (size_t i = 0; rc == E_OK && i < v->clusters_n; i++)
		if (!v->clusters[i].removed)
			rc = json_add_row(live, row_of(a, &v->clusters[i]), e);
	return rc == E_OK
		   ? output_list(a, live, rows, "No cluster is registered.", e)
		   : rc;
}

/* ---- add, set-jwks, remove ---- */

/* An option that is given replaces what is registered. */
static enum code list_option(const struct cli_args *a, const char *name,
    struct span out[CA_LIST_MAX], size_t *n, struct err *e)
{
	if (cli_value(a, name) == NULL)
		return E_OK;
	return cli_list(a, name, out, CA_LIST_MAX, n, e);
}

/* They are valid names, which scripts may mean. */
static void warn_keyword(
    FILE *f, const char *option, const struct span *list, size_t n)
{
	if (cli_means_all(list, n) || (n == 1 && span_eq_str(list[0], "none")))
		fprintf(f,
		    "quorate: warning: %s takes \"%.*s\" as a name, not as a "
		    "keyword. For the default, give %s ''\n",
		    option, SPAN_ARG(list[0]), option);
}

void cluster_warn(FILE *f, const struct ca_cluster *c)
{
	warn_keyword(f, "--namespaces", c->namespaces, c->namespaces_n);
	warn_keyword(f, "--vm-namespaces", c->vm_namespaces, c->vm_namespaces_n);
	warn_keyword(f, "--audience", c->audiences, c->audiences_n);
}

static enum code take_options(
    const struct cli_args *a, struct ca_cluster *c, struct err *e)
{
	const char *issuer = cli_value(a, "--issuer");
	const char *api = cli_value(a, "--api");
	const char *check = cli_value(a, "--token-check");
	enum code rc;

	if (check != NULL && strcmp(check, "keys") != 0 &&
	    strcmp(check, "review") != 0)
		return cli_usage(e, "--token-check must be keys or review");
	if (check != NULL)
		c->token_review = check[0] == 'r';

	if (issuer != NULL)
		c->issuer = span_str(issuer);
	if (api != NULL)
		c->api_address = span_str(api);
	rc = list_option(a, "--audience", c->audiences, &c->audiences_n, e);
	if (rc == E_OK)
		rc = list_option(
		    a, "--namespaces", c->namespaces, &c->namespaces_n, e);
	if (rc == E_OK && a->err != NULL && c->namespaces_n == 0 &&
	    cli_flag(a, "--namespaces"))
		fputs("quorate: warning: --namespaces is empty, so the cluster "
		      "may request certificates for every namespace except "
		      "kube-system and istio-system\n",
		    a->err);
	if (rc == E_OK)
		rc = list_option(a, "--vm-namespaces", c->vm_namespaces,
		    &c->vm_namespaces_n, e);
	if (rc == E_OK)
		rc = list_option(a, "--alias", c->aliases, &c->aliases_n, e);
	if (c->audiences_n == 0) {
		c->audiences[0] = span_str("istio-ca");
		c->audiences_n = 1;
	}
	return rc;
}

/* What is given is to stay; what its node brings is not. */
static enum code take_jwks(const struct cli_args *a, struct ca_cluster *c,
    struct jwks **j, struct err *e)
{
	const char *file = cli_value(a, "--jwks");
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc;

	if (file == NULL) {
		c->keys_by_node = c->keys_by_node || cli_flag(a, "--from-node");
		return E_OK;
	}
	c->keys_by_node = false;
	rc = text_file_read(file, SESSION_FILE_MAX, &text, e);
	if (rc != E_OK)
		return rc;
	rc = jwks_parse(buf_span(&text), j, e);
	/* A key that was pasted wrongly may be the one in use. */
	if (rc == E_OK && (*j)->skipped.code == E_INVAL)
		rc = err_set(e, E_INVAL, "%s", (*j)->skipped.text);
	if (rc == E_INVAL)
		rc = err_wrap(e, rc, "%s", file);
	if (rc == E_OK && *j != NULL) {
		memcpy(c->keys, (*j)->keys, sizeof(c->keys));
		c->keys_n = (*j)->n;
	}
	return rc;
}

/* A file of declared settings holds as a whole, so no key is skipped. */
enum code cluster_options(const struct cli_args *a, struct ca_cluster *c,
    struct jwks **j, struct err *e)
{
	enum code rc = take_options(a, c, e);

	if (rc == E_OK)
		rc = take_jwks(a, c, j, e);
	if (rc == E_OK && cli_value(a, "--jwks") != NULL && *j != NULL &&
	    (*j)->skipped.code != E_OK)
		return err_set(e, E_INVAL, "%s: %s; remove it from the file",
		    cli_value(a, "--jwks"), (*j)->skipped.text);
	return rc;
}

/* Registers the keys that can be used, and warns if there are others.  Only a
 * forced command keeps a key that a suspended node has reported. */
static enum code select_keys(const struct cli_args *a, struct session *s,
    const struct jwks *j, struct ca_cluster *c, struct err *e)
{
	const char *file = cli_value(a, "--jwks");
	const struct ca_cluster *had;
	const struct ca_view *v;
	struct err why;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	had = ca_view_cluster(v, c->name);
	s->change->commands[0].force =
	    had != NULL && ca_who(v, had->keys_node).standing == CA_SUSPENDED;
	if (jwks_select(j, v->level, c, &why))
		return E_OK;
	if (c->keys_n == 0)
		return err_set(e, why.code, "%s: %s", file, why.text);
	fprintf(a->err,
	    "Warning: %s has a key that is skipped, and tokens signed with it "
	    "are refused: %s\n",
	    file, why.text);
	return E_OK;
}

enum edit { CHANGE_ADD, CHANGE_SET, CHANGE_REMOVE };

/* With the node that set them, which may have been captured: an operator's
 * signature must not bring them back. */
static bool keys_ended(const struct ca_view *v, const struct ca_cluster *c)
{
	const struct ca_node *by = ca_view_node(v, c->keys_node);

	return c->keys_node != 0 && (by == NULL || by->removed);
}

/* Does the registry allow the change?  Fills in what stays. */
static enum code start_from(struct ca_cluster *c, const struct ca_view *v,
    const char *name, enum edit change, struct err *e)
{
	const struct ca_cluster *had = view_cluster(v, name);
	enum code rc = E_OK;

	c->name = span_str(name);
	c->keys_by_node = change == CHANGE_ADD;
	if (change == CHANGE_ADD && had != NULL)
		return err_set(e, E_EXISTS,
		    "cluster %s is already registered; use `quorate cluster "
		    "set %s` to change it",
		    name, name);
	if (change != CHANGE_ADD)
		rc = view_need_cluster(v, name, &had, e);
	if (rc != E_OK || change == CHANGE_ADD)
		return rc;
	*c = *had;
	c->keys_node = 0; /* the log assigns it */
	c->removed = change == CHANGE_REMOVE;
	if (c->removed || keys_ended(v, had))
		c->keys_n = 0;
	return E_OK;
}

static enum code print_change(struct cli_args *a, const struct ca_cluster *c,
    enum edit change, uint64_t index, struct err *e)
{
	const char *name = a->operands[0];
	char subject[80];

	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s, s:b, s:I, s:I}", "cluster",
		    name, "removed", c->removed, "keys", (json_int_t)c->keys_n,
		    "index", (json_int_t)index);
	snprintf(subject, sizeof(subject), "Cluster %.63s", name);
	if (change == CHANGE_SET && cli_value(a, "--jwks") == NULL) {
		changes_print_made(a->out, subject, a->change->values);
		return E_OK;
	}
	if (c->removed)
		fprintf(a->out, "%s is removed", subject);
	else
		fprintf(a->out, "%s %s %zu service-account signing key%s",
		    subject,
		    change == CHANGE_ADD ? "is registered, with" : "has",
		    c->keys_n, c->keys_n == 1 ? "" : "s");
	fprintf(a->out, "%s.\n", LOGGED_AT(a, index));
	if (!c->removed && c->keys_n == 0)
		fprintf(a->err,
		    "The cluster's node registers the keys if its node.yaml "
		    "sets kubernetes.server. Otherwise run: quorate cluster "
		    "set-jwks %s --jwks FILE\n",
		    name);
	return E_OK;
}

static enum code run_change(struct cli_args *a, enum edit change, struct err *e)
{
	const char *name = a->operands[0];
	struct session *s;
	struct ca_cluster *c;
	struct jwks *j = NULL;
	const struct ca_view *v;
	uint64_t index = 0;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK || (rc = session_trust(s, &v, e)) != E_OK)
		return rc;
	s->change->commands[0].kind = CA_ADMIN_SET_CLUSTER;
	c = &s->change->commands[0].u.set_cluster;
	rc = start_from(c, v, name, change, e);
	if (rc == E_OK && change != CHANGE_REMOVE)
		rc = take_options(a, c, e);
	if (rc == E_OK && change != CHANGE_REMOVE)
		rc = take_jwks(a, c, &j, e);
	if (rc == E_OK && j != NULL)
		rc = select_keys(a, s, j, c, e);
	if (rc == E_OK)
		rc = session_submit(s, s->change->commands, 1, LOOK, &index, e);
	if (rc == E_OK)
		rc = print_change(a, c, change, index, e);
	jwks_free(j);
	return rc;
}

static enum code run_add(struct cli_args *a, struct err *e)
{
	return run_change(a, CHANGE_ADD, e);
}

static enum code run_jwks(struct cli_args *a, struct err *e)
{
	if ((cli_value(a, "--jwks") != NULL) == cli_flag(a, "--from-node"))
		return cli_usage(e, "give either --jwks FILE or --from-node");
	return run_change(a, CHANGE_SET, e);
}

static enum code run_set(struct cli_args *a, struct err *e)
{
	static const char *const of_all[] = {
	    "--server", "--identity", "-o"}; /* change nothing */
	size_t given = a->options_n;

	for (size_t i = 0; i < a->options_n; i++)
		for (size_t k = 0; k < sizeof(of_all) / sizeof(*of_all); k++)
			given -= strcmp(a->options[i].name, of_all[k]) == 0;
	if (given == 0)
		return cli_usage(
		    e, "cluster set needs at least one option to change");
	if (cli_value(a, "--jwks") != NULL && cli_flag(a, "--from-node"))
		return cli_usage(e, "give either --jwks FILE or --from-node");
	return run_change(a, CHANGE_SET, e);
}

static enum code run_remove(struct cli_args *a, struct err *e)
{
	return run_change(a, CHANGE_REMOVE, e);
}

#define CLUSTER_OPTIONS                                                        \
	{"--jwks", "FILE",                                                     \
	    "the cluster's service-account signing keys, as a JSON Web "       \
	    "Key Set",                                                         \
	    CLI_TARGET},                                                       \
	    {"--issuer", "URL",                                                \
		"required `iss` claim of service-account tokens (default: "    \
		"any)",                                                        \
		CLI_PLAIN},                                                    \
	    {"--audience", "A[,...]",                                          \
		"accepted audiences (default: istio-ca)", CLI_LIST},           \
	    {"--namespaces", "NS[,...]",                                       \
		"namespaces for which the cluster may request "                \
		"certificates (default: all except kube-system and "           \
		"istio-system, which must be named)",                          \
		CLI_LIST},                                                     \
	    {"--vm-namespaces", "NS[,...]",                                    \
		"namespaces of virtual machines, whose service-account "       \
		"tokens need not be bound to a pod (default: none)",           \
		CLI_LIST},                                                     \
	    {"--token-check", "HOW",                                           \
		"how service-account tokens are validated; keys "              \
		"(default): any node checks the signature offline; "           \
		"review: the cluster's own node also sends a TokenReview "     \
		"to the API server",                                           \
		CLI_PLAIN},                                                    \
	    {"--alias", "NAME[,...]",                                          \
		"other Istio cluster IDs that mean this cluster", CLI_LIST},   \
	{                                                                      \
		"--api", "HOST:PORT",                                          \
		    "the cluster's API server, for information only; no "      \
		    "node connects to this address",                           \
		    CLI_PLAIN                                                  \
	}

const struct cli_command cli_cluster[] = {
    {"cluster", "list", NULL, 0, 0,
	"list registered clusters and their service-account signing keys",
	run_list, {{0}}, .page = "docs/how-to/service-account-keys.md",
	.examples = {{"Check that each cluster has registered its signing keys",
	    ""}}},
    {"cluster", "add", "NAME", 1, 1, "register a cluster", run_add,
	{CLUSTER_OPTIONS, {0}}, .page = "docs/how-to/service-account-keys.md",
	.examples = {{"Register a cluster that has no node of its own",
	    "staging --jwks staging.jwks --namespaces shop,pay"}}},
    {"cluster", "set", "NAME", 1, 1,
	"change the given settings of a cluster; other settings and its "
	"service-account signing keys stay unchanged",
	run_set,
	{{"--from-node", NULL,
	     "let the cluster's own node keep the signing keys up to date",
	     CLI_PLAIN},
	    CLUSTER_OPTIONS, {0}},
	.names = "clusters", .page = "docs/how-to/service-account-keys.md",
	.examples = {{"Allow istio-system as well as the default namespaces",
			 "primary --namespaces '*,istio-system'"},
	    {"Accept Istio's cluster ID cluster2 as a name of remote",
		"remote --alias cluster2"}}},
    {"cluster", "set-jwks", "NAME", 1, 1,
	"replace a cluster's service-account signing keys (JWKS)", run_jwks,
	{{"--from-node", NULL,
	     "let the cluster's own node keep the signing keys up to date",
	     CLI_PLAIN},
	    CLUSTER_OPTIONS, {0}},
	.names = "clusters", .page = "docs/how-to/service-account-keys.md",
	.examples =
	    {{"Register the output of kubectl get --raw /openid/v1/jwks",
		 "remote --jwks remote.jwks"},
		{"Let the cluster's node keep the keys up to date again",
		    "remote --from-node"}}},
    {"cluster", "remove", "NAME", 1, 1,
	"remove a cluster and stop accepting its service-account tokens",
	run_remove, {FORCE_OPTION, {0}}, .names = "clusters",
	.page = "docs/runbooks/cluster-outage.md",
	.examples = {{"Refuse the tokens of a cluster that will not return; "
		      "remove its node first, if it has one",
	    "staging"}}},
    {0},
};
