/* dev.c -- quorate dev: a throw-away trust domain on loopback, and
 * service-account tokens without a cluster.  It runs the commands that a user
 * would. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "auth/dev_token.h"
#include "base/clock.h"
#include "base/free_port.h"
#include "base/fs.h"
#include "base/text.h"
#include "base/text_file.h"
#include "ca/model/names.h"
#include "cli/dev_node.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "datadir/datadir.h"
#include "cli/answers/node_status.h"

#define TRUST_DOMAIN "dev.example"
#define CLUSTER "dev"
#define READY_MS 60000
#define WORDS_MAX 32
#define DIR_LEN 200

/* ---- quorate dev token ---- */

static enum code run_token(struct cli_args *a, struct err *e)
{
	struct dev_token t = {
	    DEV_TOKEN_DEFAULTS, .jwks = cli_value(a, "--jwks")};
	const char *ttl = cli_value(a, "--ttl");
	CLEANUP(buf_free) struct buf token = {0};
	struct spiffe_id id;
	char sub[400];
	enum code rc;

	if ((rc = cli_form(a, false, e)) != E_OK ||
	    (rc = cli_need(a, "--key", &t.key, e)) != E_OK ||
	    (ttl != NULL && (rc = cli_duration(ttl, &t.ttl_s, e)) != E_OK))
		return rc;
	if (a->operands_n == 0 ? t.jwks == NULL
			       : !account_parse(span_str(a->operands[0]), &id))
		return cli_usage(e, "give a workload as NAMESPACE/ACCOUNT, or "
				    "--jwks FILE, or both");
	if (a->operands_n > 0) {
		snprintf(sub, sizeof(sub), DEV_TOKEN_SUB "%.*s:%.*s",
		    SPAN_ARG(id.ns), SPAN_ARG(id.sa));
		t.sub = sub;
	}
	if (cli_flag(a, "--audience"))
		t.aud = cli_value(a, "--audience");
	t.new_key = t.jwks != NULL;
	rc = dev_token_make(&t, &token, e);
	if (rc == E_OK && !buf_add_u8(&token, 0))
		rc = err_nomem(e);
	if (rc == E_OK && a->form == FORM_JSON)
		rc = output_pack(a, e, "{s:s?, s:s?}", "token",
		    t.sub != NULL ? (const char *)token.p : NULL, "jwks",
		    t.jwks);
	else if (rc == E_OK && t.sub != NULL)
		fprintf(a->out, "%s\n", (const char *)token.p);
	return rc;
}

/* ---- quorate dev ---- */

enum { PORT_HTTP, PORT_GRPC, PORT_HTTPS, PORT_METRICS, PORT_MESH, PORTS };

struct dev {
	char dir[DIR_LEN];
	char admin[PATH_MAX], data[PATH_MAX], log[PATH_MAX];
	char passphrase[PATH_MAX], key[PATH_MAX], jwks[PATH_MAX];
	unsigned ports[PORTS];
	char sets[PORTS][32];
};

/* Runs quorate with these words, which end with NULL.  *said, if asked for, is
 * its JSON output.  An error has what it printed. */
static enum code run_quietly(
    const char *const *words, json_t **said, struct err *e)
{
	char *argv[WORDS_MAX + 1] = {NULL}, *text = NULL;
	size_t len = 0;
	FILE *f = open_memstream(&text, &len);
	bool ok = f != NULL;
	int n = 0;

	for (; ok && n < WORDS_MAX && words[n] != NULL; n++)
		ok = (argv[n] = strdup(words[n])) != NULL;
	ok = ok && cli_main(n, argv, f, f) == EXIT_DONE;
	if (f != NULL && fclose(f) != 0)
		ok = false;
	if (ok && said != NULL)
		*said = json_loads(text, 0, NULL);
	if (!ok)
		err_set(e, E_UNAVAILABLE, "quorate %s failed: %.*s", words[1],
		    SPAN_ARG(text_trim(span_str(text != NULL ? text : ""))));
	while (n > 0)
		free(argv[--n]);
	free(text);
	return ok ? E_OK : E_UNAVAILABLE;
}

/* The printed commands have the path without quotes. */
static enum code make_dir(struct dev *d, struct err *e)
{
	static const char plain[] = "/-_.0123456789abcdefghijklmnopqrstuvwxyz"
				    "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
	const char *tmp = getenv("TMPDIR");

	if (tmp == NULL || tmp[0] != '/' || strlen(tmp) > DIR_LEN / 2 ||
	    tmp[strspn(tmp, plain)] != '\0')
		tmp = "/tmp";
	snprintf(d->dir, sizeof(d->dir), "%s/quorate-dev-XXXXXX", tmp);
	if (mkdtemp(d->dir) == NULL)
		return err_set(e, E_IO,
		    "cannot create a directory in %s: %s; set TMPDIR to "
		    "another",
		    tmp, strerror(errno));
	snprintf(d->admin, PATH_MAX, "%s/admin", d->dir);
	snprintf(d->data, PATH_MAX, "%s/node", d->dir);
	snprintf(d->log, PATH_MAX, "%s/node.log", d->dir);
	snprintf(d->passphrase, PATH_MAX, "%s/passphrase", d->dir);
	snprintf(d->key, PATH_MAX, "%s/tokens.key", d->dir);
	snprintf(d->jwks, PATH_MAX, "%s/tokens.jwks", d->dir);
	return E_OK;
}

/* The usual ports, or the next free ones. */
static enum code find_ports(struct dev *d, struct err *e)
{
	static const struct {
		const char *name;
		unsigned usual, count;
	} rows[PORTS] = {{"http", 8080, 1}, {"grpc", 8443, 1},
	    {"https", 8444, 1}, {"metrics", 9090, 1}, {"mesh", 7700, 2}};

	for (size_t i = 0; i < PORTS; i++) {
		unsigned from = rows[i].usual;

		if (i > 0 && i != PORT_MESH && from <= d->ports[i - 1])
			from = d->ports[i - 1] + 1;
		if ((d->ports[i] = free_port(from, rows[i].count)) == 0)
			return err_set(e, E_UNAVAILABLE,
			    "no port of 127.0.0.1 from %u on is free; is the "
			    "loopback interface up?",
			    from);
		snprintf(d->sets[i], sizeof(d->sets[i]), "ports.%s=%u",
		    rows[i].name, d->ports[i]);
	}
	return E_OK;
}

static enum code create(const struct dev *d, struct err *e)
{
	const char *const init[] = {"quorate", "init", "--trust-domain",
	    TRUST_DOMAIN, "--cluster", CLUSTER, "--data", d->data, "--admin",
	    d->admin, "--settle", "0", "--passphrase-file", d->passphrase,
	    "--cheap-sealing", "--set", d->sets[0], "--set", d->sets[1],
	    "--set", d->sets[2], "--set", d->sets[3], "--set", d->sets[4],
	    NULL};
	const struct dev_token keys = {DEV_TOKEN_DEFAULTS, .key = d->key,
	    .new_key = true, .jwks = d->jwks};
	uint8_t random[16];
	char phrase[2 * sizeof(random) + 1];
	enum code rc;

	randombytes_buf(random, sizeof(random));
	hex_encode(phrase, random, sizeof(random));
	if ((rc = fs_create(d->passphrase, span_str(phrase), 0600, e)) !=
		E_OK ||
	    (rc = dev_token_make(&keys, NULL, e)) != E_OK)
		return rc;
	unsetenv("QUORATE_ROOT_KEY_DIR"); /* that is a real trust domain's */
	return run_quietly(init, NULL, e);
}

/* --server is given, so that QUORATE_SERVER cannot name a real node. */
static bool issues(const struct dev *d, const char *server)
{
	const char *const status[] = {"quorate", "status", "-o", "json",
	    "--identity", d->admin, "--server", server, NULL};
	CLEANUP(node_status_freep) struct node_status *st = NULL;
	json_auto_t *o = NULL;

	return free_port(d->ports[PORT_HTTPS], 1) != d->ports[PORT_HTTPS] &&
	       run_quietly(status, &o, NULL) == E_OK &&
	       node_status_read(&st, o, NULL) == E_OK && st->quorum.yes &&
	       st->issuing.yes;
}

static enum code start(const struct dev *d, const char *server, struct err *e)
{
	const char *const keys[] = {"quorate", "cluster", "set-jwks", CLUSTER,
	    "--jwks", d->jwks, "--identity", d->admin, "--server", server,
	    NULL};
	uint64_t until_ms = clock_mono_ms() + READY_MS;
	enum code rc = dev_node_start(d->data, d->log, e);

	while (rc == E_OK && (rc = dev_node_watch(d->log, e)) == E_OK &&
	       !dev_node_interrupted()) {
		if (issues(d, server))
			return run_quietly(keys, NULL, e);
		if (clock_mono_ms() > until_ms)
			return err_set(e, E_UNAVAILABLE,
			    "the node was not ready after %d s",
			    READY_MS / 1000);
	}
	return rc;
}

static enum code tell(const struct cli_args *a, const struct dev *d,
    const char *server, struct err *e)
{
	enum code rc = E_OK;

	if (a->form == FORM_JSON)
		rc = output_pack(a, e, "{s:s, s:s, s:s, s:s, s:s, s:s}",
		    "trust_domain", TRUST_DOMAIN, "dir", d->dir, "identity",
		    d->admin, "server", server, "token_key", d->key,
		    "passphrase_file", d->passphrase);
	else
		fprintf(a->out,
		    "The trust domain " TRUST_DOMAIN " runs on 127.0.0.1, with "
		    "one node. It is only for\ntrying quorate: its keys are "
		    "not "
		    "protected. In another terminal, try:\n\n"
		    "  cd %s\n"
		    "  export QUORATE_IDENTITY=$PWD/admin QUORATE_SERVER=%s\n"
		    "  quorate dev token shop/cart --key tokens.key "
		    ">cart.token\n"
		    "  quorate request --new-key cart.key --token-file "
		    "cart.token --out cart.pem\n"
		    "  quorate cert list\n"
		    "  quorate revoke shop/cart\n"
		    "  quorate audit\n"
		    "  quorate page\n\n"
		    "Istio's certificate service is on port %u, CRLs on %u and "
		    "metrics on %u.\nThat directory also has node.log and the "
		    "root key's passphrase.\nCtrl-C stops the node and deletes "
		    "the directory.\n",
		    SHELL_WORD(d->dir), server, d->ports[PORT_GRPC],
		    d->ports[PORT_HTTP], d->ports[PORT_METRICS]);
	return rc == E_OK && fflush(a->out) != 0
		   ? err_set(e, E_IO, "cannot write the output")
		   : rc;
}

static enum code serve(struct cli_args *a, struct dev *d, struct err *e)
{
	char server[32];
	enum code rc;

	if ((rc = find_ports(d, e)) != E_OK || (rc = create(d, e)) != E_OK)
		return rc;
	snprintf(server, sizeof(server), "127.0.0.1:%u", d->ports[PORT_HTTPS]);
	if ((rc = start(d, server, e)) == E_OK && !dev_node_interrupted())
		rc = tell(a, d, server, e);
	while (rc == E_OK && !dev_node_interrupted())
		rc = dev_node_watch(d->log, e);
	return rc;
}

static enum code run_dev(struct cli_args *a, struct err *e)
{
	struct dev d;
	enum code rc = cli_form(a, false, e);

	dev_node_catch_signals();
	if (rc != E_OK || (rc = make_dir(&d, e)) != E_OK)
		return rc;
	rc = serve(a, &d, e);
	dev_node_stop();
	datadir_remove(d.dir);
	return rc;
}

const struct cli_command cli_dev[] = {
    {"dev", "token", "[NAMESPACE/ACCOUNT]", 0, 1,
	"print a service-account token as an API server would make it, to try "
	"quorate without a cluster",
	run_token,
	{{"--key", "FILE",
	     "the signing key; --jwks creates it if it is missing", CLI_PLAIN},
	    {"--jwks", "FILE",
		"write the public key to FILE, for `cluster set-jwks`",
		CLI_TARGET},
	    {"--audience", "A", "its audience (default: istio-ca)", CLI_PLAIN},
	    {"--ttl", "DURATION", "its lifetime (default: 1h)", CLI_PLAIN},
	    {0}},
	.page = "docs/tutorials/first-hour.md",
	.examples =
	    {{"Create a signing key, and its JWKS for quorate cluster set-jwks",
		 "--key tokens.key --jwks tokens.jwks"},
		{"Make a token for service account cart in namespace shop",
		    "shop/cart --key tokens.key >cart.token"}}},
    {"dev", NULL, NULL, 0, 0,
	"run a throw-away trust domain on loopback until Ctrl-C, and print "
	"what to try",
	run_dev, {{0}}, .page = "docs/tutorials/first-hour.md",
	.examples = {{"Try quorate without a cluster", ""}}},
    {0},
};
