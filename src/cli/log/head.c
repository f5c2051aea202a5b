/* quorate head: the signed tree head of the log. */
#include <string.h>

#include "base/shown.h"
#include "cli/answers/log_answers.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "json/json.h"

static const struct column fields[] = {
    {"server", "server", AS_IS},
    {"index", "index", AS_IS},
    {"tree size", "tree_size", AS_IS},
    {"tree root", "root", AS_IS},
    {"state digest", "state_digest", AS_IS},
    {"time", "time", AS_IS},
    {"signed", "checked", AS_IS},
    {NULL, NULL, 0},
};

static const struct column rows[] = {
    {"SERVER", "server", AS_IS},
    {"INDEX", "index", AS_IS},
    {"TREE", "tree_size", AS_IS},
    {"ROOT", "root", AS_NAME},
    {"SIGNED", "checked", AS_IS},
    {NULL, NULL, 0},
};

/* One server's head. */
struct shown {
	const char *server;
	json_t *json; /* to print; the session's */
	struct head_answer is;
	bool bad; /* its signatures fail */
};

/* What a majority of the voters vouches for, as far as this machine knows who
 * votes; starts with BAD if they do not. */
static enum code check(struct session *s, struct shown *head, struct err *e)
{
	const json_t *o = head->is.signed_head;
	struct ca_signed_head newest;
	const struct ca_view *v;
	struct err why = {0};
	size_t signers, voters;
	char text[200] = "not yet by a majority";
	enum code rc = E_OK;

	if (s->key == NULL)
		snprintf(text, sizeof(text), "not checked (needs --identity)");
	else if (o != NULL && (rc = session_trust(s, &v, e)) == E_OK) {
		if (json_signed_head_take(o, &newest, &why) == E_OK &&
		    pki_head_check(v, &newest, &why) == E_OK) {
			signers = pki_head_signers(v, &newest, &voters);
			snprintf(text, sizeof(text),
			    "up to index %llu, by %zu of %zu voters",
			    (unsigned long long)newest.head.index, signers,
			    voters);
		} else if (why.code != E_STALE) { /* the next one soon */
			text_fit(text, sizeof(text), "BAD: %s", why.text);
			head->bad = true;
		}
	}
	json_object_set_new(head->json, "checked", json_string(text));
	return rc;
}

static enum code get_head(
    struct session *s, size_t server, struct shown *out, struct err *e)
{
	json_t *o;
	enum code rc = client_get_json_at(s->client, server, "/v1/head", &o, e);
	const char *name = server == CLIENT_ANY
			       ? client_answered(s->client)
			       : client_server_name(s->client, server);

	if (rc != E_OK || (rc = session_keep(s, o, e)) != E_OK)
		return rc;
	*out = (struct shown){
	    .server = name, .json = o, .is = head_answer_read(o)};
	json_set(o, "server", json_string(name));
	json_set(o, "time", json_time_ms(out->is.head.time_ms));
	return check(s, out, e);
}

static enum code one(struct cli_args *a, struct session *s, struct err *e)
{
	struct shown head;
	enum code rc = get_head(s, CLIENT_ANY, &head, e);

	if (rc != E_OK ||
	    (rc = output_object(a, head.json, fields, e)) != E_OK || !head.bad)
		return rc;
	return err_set(e, E_DENIED,
	    "the signatures on the tree head failed verification: do not "
	    "trust this node's log; see "
	    "docs/runbooks/divergence-and-split-brain.md");
}

/* Two heads of one size must have one root. */
static bool conflict(const struct head_answer *x, const struct head_answer *y)
{
	return x->has_size && y->has_size &&
	       x->head.tree_size == y->head.tree_size &&
	       (!x->has_root || !y->has_root ||
		   memcmp(x->head.root, y->head.root, SHA256_LEN) != 0);
}

static enum code compare(const struct shown *heads, size_t n, struct err *e)
{
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < i; k++) {
			if (conflict(&heads[i].is, &heads[k].is))
				return err_set(e, E_CORRUPT,
				    "split brain: %s and %s show different "
				    "logs of the same size; stop issuing "
				    "and see "
				    "docs/runbooks/"
				    "divergence-and-split-brain.md",
				    heads[i].server, heads[k].server);
		}
	return E_OK;
}

static enum code every(struct cli_args *a, struct session *s, struct err *e)
{
	size_t n = client_servers(s->client), away = 0;
	struct shown shown[SESSION_SERVERS_MAX];
	json_t *heads = json_array();
	enum code rc;

	for (size_t i = 0; i < n; i++) {
		struct err why = {0};

		if (get_head(s, i, &shown[i - away], &why) == E_OK) {
			json_array_append(heads, shown[i - away].json);
		} else {
			output_error(a->err, why.text);
			away++;
		}
	}
	if ((rc = session_keep(s, heads, e)) != E_OK ||
	    (rc = output_list(a, heads, rows, "No server answered.", e)) !=
		E_OK ||
	    (rc = compare(shown, n - away, e)) != E_OK || away == 0)
		return rc;
	return err_set(
	    e, E_UNAVAILABLE, "%zu of %zu servers did not answer", away, n);
}

static enum code run(struct cli_args *a, struct err *e)
{
	bool pinned = cli_value(a, "--root") != NULL ||
		      cli_value(a, "--root-sha256") != NULL;
	struct session *s;
	enum code rc =
	    session_open(&s, a, pinned ? SESSION_ANYONE : SESSION_OPERATOR, e);

	if (rc != E_OK)
		return rc;
	return cli_flag(a, "--all") ? every(a, s, e) : one(a, s, e);
}

const struct cli_command cli_head[] = {
    {"head", NULL, NULL, 0, 0,
	"show the log's tree head and the last index that a majority of the "
	"voters signed",
	run,
	{{"--all", NULL,
	     "fetch the tree head from every server and compare them",
	     CLI_PLAIN},
	    SESSION_ROOT_OPTIONS, {0}},
	.page = "docs/runbooks/divergence-and-split-brain.md",
	.examples = {{"Show one node's signed tree head", ""},
	    {"Compare the tree heads of all nodes", "--all"}},
	.exits = {[EXIT_FAILED] =
		      "a signature is bad or the request failed; with --all, "
		      "split brain or a node that did not answer"}},
    {0},
};
