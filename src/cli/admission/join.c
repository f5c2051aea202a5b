/* quorate join: one more node asks to be taken in. */
#include <string.h>
#include <sys/stat.h>

#include "base/fs.h"
#include "cli/session/session.h"
#include "cli/term/input.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "cli/term/wait.h"
#include "client/join.h"
#include "datadir/datadir.h"
#include "datadir/stage.h"

#define REFUSALS 12 /* in a row: a node may not have heard of the token yet */
#define TOKEN_MAX 16384

/* ---- The keys and join.json ---- */

static enum code read_token(
    const struct cli_args *a, struct join_token *t, struct err *e)
{
	const char *text = cli_value(a, "--token");
	const char *file = cli_value(a, "--token-file");
	CLEANUP(pki_wipe) struct buf b = {0};
	enum code rc = E_OK;

	if ((text == NULL) == (file == NULL))
		return cli_usage(e, "give --token T or --token-file FILE");
	if (file != NULL)
		rc = input_token(file, TOKEN_MAX, &b, e);
	if (rc == E_OK)
		rc = join_token_parse(
		    file != NULL ? buf_span(&b) : span_str(text), t, e);
	return rc;
}

static enum code make_node(const struct cli_args *a, const struct join_token *t,
    const char *data, struct err *e)
{
	const char *cluster = cli_value(a, "--cluster");
	const char *set[CLI_SETS_MAX + 1];
	char listen[64];
	size_t n = cli_sets(a, set, listen);
	struct config c;
	const struct datadir_join p = {
	    .servers = (const char *const *)t->servers,
	    .servers_n = t->servers_n,
	    .root_sha256 = t->root,
	    .data_dir = data,
	    .secret = t->secret,
	    .config = &c,
	};
	enum code rc;

	if (cli_flag(a, "--witness"))
		set[n++] = "role=witness";
	if (cluster != NULL && strcmp(cluster, t->cluster) != 0)
		return err_set(e, E_CONFLICT,
		    "the join token is for cluster %s, not %s: ask an "
		    "operator to run `quorate token create --cluster %s`",
		    t->cluster, cluster, cluster);
	if (t->servers_n == 0)
		return err_set(e, E_INVAL,
		    "this join token is for the first node of a trust "
		    "domain; only quorate init --kube-context can use it");
	rc = config_make(&c, t->trust_domain, t->cluster, set, n, e);
	if (rc == E_OK)
		rc = datadir_join(&p, e);
	config_free(&c);
	return rc;
}

/* A folder that waits already goes on waiting: but not with another token than
 * it asked with. */
static enum code go_on(const struct cli_args *a, const char *data,
    const struct join_token *t, struct err *e)
{
	enum code rc = t->cluster[0] != '\0' && !datadir_is_approved(data)
			   ? datadir_asks_with(data, t->secret, e)
			   : E_OK;

	if (rc != E_OK && rc != E_STALE)
		return rc;
	if (rc == E_STALE)
		return err_set(e, E_CONFLICT,
		    "%s holds a join request made with another join token: "
		    "remove the directory and join again",
		    data);
	fprintf(a->err,
	    datadir_is_approved(data)
		? "%s already belongs to a node, so this token is not used. A "
		  "new node needs an empty directory.\n"
		: "%s already holds a join request; resuming it.\n",
	    data);
	return E_OK;
}

static enum code prepare(
    const struct cli_args *a, const char *data, bool *made, struct err *e)
{
	CLEANUP(join_token_free) struct join_token t = {0};
	enum code rc = stage_settle(data, e);
	bool waits;

	if (rc == E_OK)
		rc = datadir_find(data, DATADIR_JOIN, e);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	waits = rc == E_OK;
	if (!waits || cli_value(a, "--token") != NULL ||
	    cli_value(a, "--token-file") != NULL)
		rc = read_token(a, &t, e);
	if (rc == E_OK)
		rc = waits ? go_on(a, data, &t, e) : make_node(a, &t, data, e);
	*made = rc == E_OK && !waits;
	return rc;
}

/* ---- Waiting ---- */

static enum code keep(struct datadir *p, const char *data,
    const struct join_answer *said, struct err *e)
{
	const struct datadir_approved a = {.trust = buf_span(&said->trust),
	    .api_cert = buf_span(&said->api_cert)};
	enum code rc = datadir_approve(p, data, &a, e);

	/* A second answer, now with the certificate. */
	if (rc == E_OK && said->api_cert.len > 0)
		rc = datadir_api_cert(data, buf_span(&said->api_cert), e);
	return rc;
}

static void tell_progress(struct cli_args *a, const char *cluster, int *told,
    int now, const char *why)
{
	if (*told == now)
		return;
	*told = now;
	if (now == 1)
		fprintf(a->err,
		    "Waiting for an operator to run: quorate issuer approve "
		    "%s\n(You can start quorated --data now; it keeps "
		    "waiting if this command exits.)\n",
		    cluster);
	else if (now == 2)
		fprintf(a->err,
		    "Approved; waiting for the API certificate, which an "
		    "existing node issues.\n");
	else {
		fputs("The join request failed; retrying: ", a->err);
		output_text(a->err, why);
		fputs("\n", a->err);
	}
}

/* Refused for good, or just not reachable now? */
static bool passing(enum code rc)
{
	return rc == E_UNAVAILABLE || rc == E_TIMEOUT || rc == E_IO ||
	       rc == E_NOMEM || rc == E_EXHAUSTED;
}

/* With --no-wait until the token was looked at, or nobody could. */
static enum code wait_approved(struct cli_args *a, const char *data,
    struct datadir *p, struct join *j, uint64_t *id, struct err *e)
{
	bool once = cli_flag(a, "--no-wait");
	struct join_answer said;
	int told = 0, refused = 0;

	WAIT_LOOP(w, .limit_ms = WAIT_FOREVER, .pause_ms = JOIN_ASK_MS) {
		struct err one = {0};
		enum code rc =
		    join_poll(j, buf_span(&p->join_request), &said, &one);
		bool done =
		    rc == E_OK && said.approved && said.api_cert.len > 0;

		if (rc == E_OK && said.approved)
			rc = keep(p, data, &said, &one);
		*id = p->id;
		if (rc == E_OK && !once)
			tell_progress(a, p->config.cluster, &told,
			    said.approved ? 2 : 1, "");
		join_answer_free(&said);
		if (rc == E_OK && (done || once))
			break;
		refused = rc == E_OK || passing(rc) ? 0 : refused + 1;
		if (refused == REFUSALS)
			return err_set(e, rc, "%s", one.text);
		if (rc != E_OK && refused == 0)
			tell_progress(a, p->config.cluster, &told, 3, one.text);
		if (once && refused == 0)
			break;
		w.what = refused > 0 ? "the servers to accept the join token" : NULL;
	}
	return E_OK;
}

static enum code wait_for(
    struct cli_args *a, const char *data, uint64_t *id, struct err *e)
{
	struct join *j = NULL;
	struct datadir p;
	enum code rc = datadir_open(&p, data, e);

	if (rc != E_OK)
		return rc;
	if (p.id != 0) {
		*id = p.id;
		datadir_close(&p);
		return E_OK;
	}
	rc = join_open(&j, (const char *const *)p.servers.v, p.servers.n,
	    p.root_sha256, e);
	if (rc == E_OK)
		rc = wait_approved(a, data, &p, j, id, e);
	join_close(j);
	datadir_close(&p);
	return rc;
}

static enum code run(struct cli_args *a, struct err *e)
{
	const char *data;
	uint64_t id = 0;
	bool made = false;
	enum code rc;

	if ((rc = cli_form(a, false, e)) != E_OK ||
	    (rc = cli_need(a, "--data", &data, e)) != E_OK ||
	    (rc = prepare(a, data, &made, e)) != E_OK)
		return rc;
	rc = wait_for(a, data, &id, e);
	/* So that another token can be tried; a member's keys must stay. */
	if (rc != E_OK && made && !datadir_is_approved(data) &&
	    !datadir_remove_unused(data))
		return err_wrap(e, rc,
		    "%s was not removed (to join again, stop the quorated "
		    "that uses it and remove the directory)",
		    data);
	if (rc != E_OK)
		return rc;
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s, s:s, s:I}", "data", data,
		    "state", id > 0 ? "approved" : "waiting", "id",
		    (json_int_t)id);
	if (id > 0)
		fprintf(
		    a->out, "Approved as node %llu.\n", (unsigned long long)id);
	else
		fputs("The join request waits for quorate issuer approve.\n",
		    a->out);
	fprintf(a->out, "Next:\n  quorated --data %s\n", SHELL_WORD(data));
	return E_OK;
}

const struct cli_command cli_join[] = {
    {"join", NULL, NULL, 0, 0,
	"create a node's keys and request to join a trust domain with a "
	"join token",
	run,
	{{"--token", "T", "the join token (visible to other users in `ps`)",
	     CLI_PLAIN},
	    {"--token-file", "FILE", "read the join token from FILE",
		CLI_PLAIN},
	    {"--cluster", "NAME",
		"fail unless the join token is for this cluster", CLI_PLAIN},
	    {"--data", "DIR",
		"the node's new data directory; a pending join request in "
		"it is resumed",
		CLI_PLAIN},
	    {"--listen", "IP",
		"address on which all ports listen (default: 127.0.0.1)",
		CLI_PLAIN},
	    {"--set", "KEY=VALUE", "set a key in node.yaml; may be repeated",
		CLI_LIST},
	    {"--witness", NULL,
		"join as a witness node, which votes but has no issuer",
		CLI_PLAIN},
	    {"--no-wait", NULL,
		"exit without waiting for approval; quorated completes the "
		"join",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/replace-node.md",
	.examples =
	    {{"Request to join as a witness node, on a machine at a third site",
		"--token-file witness.token --witness --data /var/lib/quorate "
		"--listen 192.0.2.30 --no-wait"}}},
    {0},
};
