/* quorate token create: the secret with which one more node asks to join. */
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "cli/change/change.h"
#include "cli/admission/token.h"
#include "cli/session/audit.h"
#include "cli/change/order.h"
#include "cli/change/order_optional.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/admission/tokens.h"
#include "cli/session/view.h"
#include "client/join.h"
#include "datadir/datadir.h"
#include "json/json.h"

#define LOOK "quorate cluster list"
#define TTL_S 3600
#define PURPOSE_SIZE 40

/* Unless there are enough. */
static enum code add_server(
    struct join_token *t, const char *name, struct err *e)
{
	if (t->servers_n == JOIN_SERVERS_MAX)
		return E_OK;
	t->servers[t->servers_n] = strdup(name);
	return t->servers[t->servers_n++] != NULL ? E_OK : err_nomem(e);
}

static bool is_known(const struct join_token *t, const char *name)
{
	for (size_t i = 0; i < t->servers_n; i++)
		if (server_same_host(t->servers[i], name))
			return true;
	return false;
}

/* The servers of a token: those we use, then every other node's. */
static enum code token_servers(struct join_token *t, const struct session *s,
    const struct ca_view *v, struct err *e)
{
	size_t i;
	enum code rc = E_OK;

	for (i = 0; i < s->servers_n && rc == E_OK; i++)
		rc = add_server(t, s->servers[i], e);
	for (i = 0; i < v->nodes_n && rc == E_OK; i++) {
		char name[300];

		if (!v->nodes[i].removed &&
		    view_node_server(&v->nodes[i], name, sizeof(name)) &&
		    !is_known(t, name))
			rc = add_server(t, name, e);
	}
	return rc;
}

enum code token_fill(struct join_token *t, const struct session *s,
    const struct ca_view *v, const char *cluster, struct err *e)
{
	CLEANUP(buf_free) struct buf der = {0};
	enum code rc;

	if (snprintf(t->cluster, sizeof(t->cluster), "%s", cluster) >=
	    (int)sizeof(t->cluster))
		return cli_usage(
		    e, "--cluster: at most %d characters", CA_NAME_MAX);
	snprintf(t->trust_domain, sizeof(t->trust_domain), "%.*s",
	    (int)s->trust_domain.len, (const char *)s->trust_domain.p);
	rc = pki_pem_first(buf_span(&s->root_pem), "CERTIFICATE", &der, e);
	if (rc == E_OK)
		sha256_of(t->root, buf_span(&der));
	return rc == E_OK ? token_servers(t, s, v, e) : rc;
}

/* Is it the other's name but for a number, or a letter that stands for one?
 * east-1 and east-2 are two clusters, west and wset are not. */
static bool is_sibling(const char *a, const char *b)
{
	size_t same = 0;

	while (a[same] != '\0' && a[same] == b[same])
		same++;
	a += same;
	b += same;
	if (strspn(a, "0123456789-") == strlen(a) &&
	    strspn(b, "0123456789-") == strlen(b))
		return true;
	return same > 0 && a[-1] == '-' && strlen(a) == 1 && strlen(b) == 1;
}

/* A misspelt name would be one more cluster, and wait for its node for ever. */
static enum code check_spelling(
    const struct ca_view *v, const char *name, struct err *e)
{
	struct near n = {.word = name};

	for (size_t i = 0; i < v->clusters_n; i++) {
		char one[CA_NAME_MAX + 1];

		if (!v->clusters[i].removed &&
		    span_copy(one, sizeof(one), v->clusters[i].name) &&
		    near_letters(name, one) < 2 && !is_sibling(name, one))
			near_try_span(&n, v->clusters[i].name);
	}
	if (n.best == NULL)
		return E_OK;
	return err_set(e, E_NOTFOUND,
	    "there is no cluster %s: did you mean %s? To register a new "
	    "cluster with that name, first run: quorate cluster add %s",
	    name, n.best, name);
}

/* A cluster not known yet is registered first: whose tokens are taken is a
 * matter of trust, a join token is not. */
static enum code add_cluster(struct session *s, const struct ca_view *v,
    const char *name, bool for_istio, bool *added, struct err *e)
{
	struct ca_admin *c = &s->change->commands[0];
	enum code rc;

	*added = view_cluster(v, name) == NULL;
	c->kind = CA_ADMIN_SET_CLUSTER;
	c->u.set_cluster = datadir_new_cluster(name, for_istio);
	if (!*added)
		return E_OK;
	rc = check_spelling(v, name, e);
	return rc == E_OK ? session_stage(s, c, 1, LOOK, NULL, e) : rc;
}

static enum code submit(struct session *s, const struct join_token *t,
    uint64_t expires_ms, struct err *e)
{
	struct ca_admin *c = &s->change->commands[1];
	struct ca_join_token *jt = &c->u.create_join_token;

	c->kind = CA_ADMIN_CREATE_JOIN_TOKEN;
	jt->cluster = span_str(t->cluster);
	jt->expires_ms = expires_ms;
	tokens_id(jt->secret_hash, t);
	return session_submit(s, c, 1, LOOK, NULL, e);
}

static enum code print_token(struct cli_args *a, const struct join_token *t,
    uint64_t expires_ms, bool added, struct err *e)
{
	const char *file = cli_value(a, "--out");
	enum code rc = E_OK;
	struct buf text;
	char when[32];

	buf_init(&text);
	time_text_s(when, expires_ms / 1000);
	rc = join_token_format(&text, t, e);
	buf_add_str(&text, "\n");
	if (rc == E_OK)
		rc = buf_check(&text, e);
	if (rc == E_OK && file != NULL) {
		rc = fs_write(file, buf_span(&text), 0600, e);
	} else if (rc == E_OK && a->form == FORM_JSON) {
		rc = output_pack(a, e, "{s:s%, s:s, s:s}", "token", text.p,
		    text.len - 1, "cluster", t->cluster, "expires", when);
	} else if (rc == E_OK) {
		fprintf(a->out, "%.*s", (int)text.len, (const char *)text.p);
	}
	pki_wipe(&text);
	if (rc != E_OK || a->form == FORM_JSON)
		return rc;
	time_said(when, expires_ms / 1000);
	if (a->session->change->ordered) {
		fprintf(output_later(a->err),
		    "The join token works once the approval request is "
		    "submitted, and until %s.\n",
		    when);
		return E_OK;
	}
	fprintf(a->err,
	    "The join token is valid until %s for nodes of cluster %s%s.\n"
	    "Next, on the node's machine:\n"
	    "  quorate join --token-file FILE --data DIR\n"
	    "then here:\n"
	    "  quorate issuer approve %s\n",
	    when, t->cluster, added ? ", which is now registered" : "",
	    t->cluster);
	return E_OK;
}

/* A token is given again only to a command that asks for the same. */
static const char *purpose_of(const struct new_token *n, char out[PURPOSE_SIZE])
{
	snprintf(out, PURPOSE_SIZE, "ttl %llu", (unsigned long long)n->ttl_s);
	return n->for_chart ? TOKENS_FOR_CHART : out;
}

/* All but its secret and its expiry. */
static enum code begin(struct session *s, struct new_token *n, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_trust(s, &v, e);

	tokens_prune(s);
	if (rc == E_OK)
		rc = token_fill(&n->t, s, v, n->cluster, e);
	if (rc != E_OK || n->for_witness)
		return rc;
	return add_cluster(s, v, n->t.cluster, n->for_chart, &n->added, e);
}

/* Kept before it is logged: a token nobody can check is of no use. */
static enum code draw(
    struct session *s, struct new_token *n, bool waits, struct err *e)
{
	char purpose[PURPOSE_SIZE];

	random_bytes(n->t.secret, sizeof(n->t.secret));
	n->expires_ms =
	    clock_unix_ms() +
	    (n->ttl_s != 0 ? n->ttl_s * 1000
			   : TTL_S * 1000ULL + (waits ? ORDER_LIFE_MS : 0));
	return tokens_keep(
	    s, &n->t, n->expires_ms, waits ? purpose_of(n, purpose) : NULL, e);
}

static bool take_had(struct new_token *n)
{
	if (n->had.servers_n == 0 || n->had.restores ||
	    strcmp(n->had.cluster, n->t.cluster) != 0 ||
	    memcmp(n->had.root, n->t.root, sizeof(n->t.root)) != 0)
		return false;
	memcpy(n->t.secret, n->had.secret, sizeof(n->t.secret));
	return true;
}

/* The one that a node has asked with stays for as long as an approval may take.
 */
static enum code keep_for_chart(
    struct session *s, const struct new_token *n, struct err *e)
{
	return tokens_keep(s, &n->t, clock_unix_ms() + CA_ENVELOPE_LIFE_MAX_MS,
	    TOKENS_FOR_CHART, e);
}

enum code token_prepare(struct session *s, struct new_token *n, struct err *e)
{
	enum code rc = begin(s, n, e);

	if (rc != E_OK)
		return rc;
	if (!take_had(n))
		rc = tokens_waiting(
		    s, TOKENS_FOR_CHART, NULL, &n->t, &n->expires_ms, e);
	if (rc == E_OK)
		return keep_for_chart(s, n, e);
	return rc == E_NOTFOUND ? draw(s, n, true, e) : rc;
}

static bool creates(const struct ca_envelope *env, const void *id)
{
	return env->commands_n == 1 &&
	       env->commands[0].kind == CA_ADMIN_CREATE_JOIN_TOKEN &&
	       env->commands[0].u.create_join_token.expires_ms >
		   clock_unix_ms() &&
	       memcmp(env->commands[0].u.create_join_token.secret_hash, id,
		   SHA256_LEN) == 0;
}

static enum code is_logged(
    struct session *s, const struct join_token *t, struct err *e)
{
	uint8_t id[SHA256_LEN];
	uint64_t index;

	tokens_id(id, t);
	return find_act(s, creates, id, &index, e);
}

/* The log refuses a token that it has, so the optional request is for another
 * one, whose secret nobody knows. */
static enum code give_approved(
    struct session *s, const struct new_token *n, struct err *e)
{
	struct ca_admin c = {.kind = CA_ADMIN_CREATE_JOIN_TOKEN,
	    .u.create_join_token = {.cluster = span_str(n->t.cluster),
		.expires_ms = n->expires_ms}};

	random_bytes(c.u.create_join_token.secret_hash, SHA256_LEN);
	if (session_needs_approval(s, c.kind))
		order_optional_sign(s, &c, 1);
	return tokens_keep(s, &n->t, n->expires_ms, NULL, e);
}

bool token_waits(struct session *s, const struct new_token *n)
{
	return session_needs_approval(s, CA_ADMIN_CREATE_JOIN_TOKEN) ||
	       (n->for_chart && session_needs_approval(s, CA_ADMIN_SET_NODE));
}

enum code token_issue(struct session *s, struct new_token *n, struct err *e)
{
	char purpose[PURPOSE_SIZE];
	enum code rc = begin(s, n, e);

	if (rc != E_OK)
		return rc;
	if (!n->added && take_had(n) &&
	    (rc = is_logged(s, &n->t, e)) != E_NOTFOUND)
		return rc == E_OK ? keep_for_chart(s, n, e) : rc;
	rc = n->added ? E_NOTFOUND
		      : tokens_waiting(s, purpose_of(n, purpose), is_logged,
			    &n->t, &n->expires_ms, e);
	if (rc == E_OK && !n->for_chart)
		return give_approved(s, n, e);
	if (rc != E_NOTFOUND)
		return rc;
	rc = draw(s, n, token_waits(s, n), e);
	if (rc != E_OK)
		return rc;
	s->change->repeats = true;
	rc = submit(s, &n->t, n->expires_ms, e);
	s->change->repeats = false;
	if (rc != E_OK && rc != E_TIMEOUT && !s->change->ordered)
		tokens_drop(s, &n->t);
	return rc;
}

/* A name that is mistyped would be a cluster for good.  A program that gives
 * one means it, and cannot answer. */
static enum code ask_first(const struct cli_args *a, struct session *s,
    const char *cluster, struct err *e)
{
	const struct ca_view *v;
	const char *gap = " ";
	char answer[16];
	enum code rc;

	if (!isatty(STDIN_FILENO))
		return E_OK;
	if ((rc = session_trust(s, &v, e)) != E_OK ||
	    view_cluster(v, cluster) != NULL)
		return rc;
	fputs("There is no cluster ", a->err);
	output_text(a->err, cluster);
	fputs(" yet. Registered clusters:", a->err);
	for (size_t i = 0; i < v->clusters_n; i++)
		if (!v->clusters[i].removed) {
			fprintf(a->err, "%s%.*s", gap,
			    SPAN_ARG(v->clusters[i].name));
			gap = ", ";
		}
	fputs(". Register the new cluster? [y/N] ", a->err);
	fflush(a->err);
	if (fgets(answer, sizeof(answer), stdin) != NULL &&
	    (answer[0] == 'y' || answer[0] == 'Y'))
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "canceled: no cluster was registered and no join token was "
	    "created");
}

/* Nobody is asked to sign a token that the log would refuse. */
static enum code take_ttl(
    const struct cli_args *a, uint64_t *ttl_s, struct err *e)
{
	const char *ttl = cli_value(a, "--ttl");
	enum code rc = ttl != NULL ? cli_duration(ttl, ttl_s, e) : E_OK;

	if (rc != E_OK || ttl == NULL ||
	    (*ttl_s > 0 && *ttl_s <= CA_TOKEN_LIFE_MAX_MS / 1000))
		return rc;
	return err_set(e, E_INVAL,
	    "--ttl: a join token can be valid for at most seven days, and for "
	    "at least a second");
}

static enum code run(struct cli_args *a, struct err *e)
{
	struct new_token n = {0};
	struct session *s;
	enum code rc, printed;

	if ((rc = cli_need(a, "--cluster", &n.cluster, e)) != E_OK ||
	    (rc = take_ttl(a, &n.ttl_s, e)) != E_OK ||
	    (rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK ||
	    (rc = ask_first(a, s, n.cluster, e)) != E_OK)
		return rc;
	rc = token_issue(s, &n, e);
	if (rc == E_OK || s->change->ordered) {
		printed = print_token(
		    a, &n.t, n.expires_ms, n.added && rc == E_OK, e);
		rc = printed == E_OK ? rc : printed;
	}
	join_token_free(&n.t);
	return rc;
}

const struct cli_command cli_token[] = {
    {"token", "create", NULL, 0, 0,
	"create a join token, with which a cluster's node can request to join",
	run,
	{{"--cluster", "NAME", "the cluster the node is for", CLI_PLAIN},
	    {"--ttl", "DURATION",
		"lifetime of the join token (1h, or 24h if it needs several "
		"signatures; at most 7d)",
		CLI_PLAIN},
	    {"--out", "FILE",
		"write the join token to FILE (mode 600), not to stdout",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/replace-node.md",
	.examples = {{"Create a join token for a node that runs without the "
		      "Helm chart",
	    "--cluster witness --out witness.token"}}},
    {0},
};
