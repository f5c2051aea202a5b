#include "cli/cli.h"

#include <string.h>

#include "cli/approval/review.h"
#include "cli/change/change.h"
#include "cli/guess.h"
#include "cli/help.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "cli/term/period.h"
#include "cli/keys/pkcs11.h"
#include "cli/change/draft.h"
#include "cli/change/order_optional.h"
#include "cli/session/session.h"
#include "cli/issuers/successors.h"
#include "cli/term/wait.h"
#include "json/json.h"

const struct cli_family cli_families[] = {
    {cli_status, TASK_DAILY,
	"say whether the trust domain is healthy, and what to do"},
    {cli_doctor, TASK_DAILY,
	"check that a cluster's Istio mesh uses quorate correctly"},
    {cli_cert, TASK_DAILY, "list, find, show and import certificates"},
    {cli_revoke, TASK_DAILY,
	"revoke certificates, and block or unblock workloads"},
    {cli_sign, TASK_DAILY,
	"review and sign another administrator's approval request"},
    {cli_submit, TASK_DAILY,
	"submit an approval request that has enough signatures"},
    {cli_page, TASK_DAILY, "open the web UI"},
    {cli_apply, TASK_SET_UP,
	"install a trust domain, or update it, from a YAML file"},
    {cli_init, TASK_SET_UP,
	"create a trust domain, with its root CA and first node"},
    {cli_issuer, TASK_SET_UP,
	"approve new nodes; list, rotate and revoke issuing CAs"},
    {cli_cluster, TASK_SET_UP,
	"manage clusters and their service-account signing keys"},
    {cli_member, TASK_SET_UP,
	"list, remove and isolate nodes, and change their addresses"},
    {cli_migrate, TASK_SET_UP, "plan a running mesh's migration to quorate"},
    {cli_dev, TASK_SET_UP, "try quorate on this machine, without a cluster"},
    {cli_policy, TASK_POLICY,
	"show or set lifetimes, quotas and required signatures"},
    {cli_profile, TASK_POLICY,
	"define who may request which names, over which protocol"},
    {cli_operator, TASK_POLICY, "list, add and remove operators"},
    {cli_root, TASK_TRUST, "renew or rotate the root CA, and trust other CAs"},
    {cli_crl, TASK_TRUST, "print CRLs, or upload the corporate CAs' CRLs"},
    {cli_bundle, TASK_TRUST, "print the trust bundle"},
    {cli_audit, TASK_AUDIT, "list operator actions and their signers"},
    {cli_report, TASK_AUDIT, "write a compliance report"},
    {cli_log, TASK_AUDIT, "stream audit events, and verify the log"},
    {cli_snapshot, TASK_RECOVERY, "save or restore a backup"},
    {cli_recover, TASK_RECOVERY,
	"recover from a split brain or a permanent loss of quorum"},
    {cli_upgrade, TASK_RECOVERY, "check and finalize an upgrade"},
    {cli_blocked, TASK_OTHER, NULL},
    {cli_completion, TASK_OTHER, NULL},
    {cli_export, TASK_OTHER, NULL},
    {cli_federate, TASK_OTHER, NULL},
    {cli_head, TASK_OTHER, NULL},
    {cli_join, TASK_OTHER, NULL},
    {cli_journal, TASK_OTHER, NULL},
    {cli_request, TASK_OTHER, NULL},
    {cli_token, TASK_OTHER, NULL},
    {cli_trust, TASK_OTHER, NULL},
    {0},
};

#define FAMILIES (sizeof(cli_families) / sizeof(cli_families[0]) - 1)

const struct cli_command *cli_family(size_t i)
{
	return i < FAMILIES ? cli_families[i].commands : NULL;
}

size_t cli_examples(const struct cli_command *c)
{
	size_t n = 0;

	while (n < CLI_EXAMPLES_MAX && c->examples[n].purpose != NULL)
		n++;
	return n;
}

/* ---- Dispatch ---- */

static const struct cli_command *find_family(const char *name)
{
	for (size_t i = 0; i < FAMILIES; i++)
		if (strcmp(cli_family(i)->family, name) == 0)
			return cli_family(i);
	return NULL;
}

static const struct cli_command *find_verb(
    const struct cli_command *c, const char *verb)
{
	for (; c->family != NULL; c++)
		if (c->verb == NULL ||
		    (verb != NULL && strcmp(c->verb, verb) == 0))
			return c;
	return NULL;
}

static enum code no_family(const char *name, struct err *e)
{
	char hint[NEAR_SIZE];

	if (strcmp(name, "version") == 0)
		return cli_usage(e, "quorate version prints this command's "
				    "version, and takes no options");
	return cli_usage(
	    e, "unknown command \"%s\"%s", name, guess_command(name, hint));
}

static enum code no_verb(
    const struct cli_command *c, const char *verb, struct err *e)
{
	char hint[NEAR_SIZE];

	return cli_usage(e, "unknown command \"%s %s\"%s", c->family, verb,
	    guess_verb(c, verb, hint));
}

static bool asks_for_version(int argc, char **argv)
{
	return argc == 2 &&
	       (strcmp(argv[1], "--version") == 0 ||
		   strcmp(argv[1], "version") == 0 ||
		   strcmp(argv[1], "-V") == 0 || strcmp(argv[1], "-v") == 0);
}

/* Whether the words are only options, with --help and --all among them. */
static bool asks_for_all(int argc, char **argv)
{
	bool help = false, all = false;
	const struct cli_args none = {0};

	for (int i = 1; i < argc; i++)
		if (strcmp(argv[i], "--help") == 0 ||
		    strcmp(argv[i], "-h") == 0)
			help = true;
		else if (strcmp(argv[i], "--all") == 0)
			all = true;
		else if (cli_takes_next(&none, argv[i]))
			i++;
		else if (argv[i][0] != '-')
			return false;
	return help && all;
}

/* Words before the command may only be global options. */
static enum code find_command(struct cli_args *a, int argc, char **argv,
    int *used, const struct cli_command **family, struct err *e)
{
	int i = 1;
	enum code rc = E_OK;

	*family = NULL;
	while (i < argc && argv[i][0] == '-' && rc == E_OK) {
		int take = cli_takes_next(a, argv[i]) && i + 1 < argc ? 2 : 1;

		rc = cli_parse(a, take, argv + i, e);
		i += take;
	}
	if (rc != E_OK)
		return rc;
	if (i >= argc)
		return cli_flag(a, "--help")
			   ? E_OK
			   : cli_usage(e, "a command is missing");
	*family = find_family(argv[i]);
	if (*family == NULL)
		return no_family(argv[i], e);
	i++;
	a->command = find_verb(*family, i < argc ? argv[i] : NULL);
	if (a->command == NULL && i < argc && strcmp(argv[i], "--help") != 0 &&
	    strcmp(argv[i], "-h") != 0)
		return no_verb(*family, argv[i], e);
	if (a->command != NULL && a->command->verb != NULL)
		i++;
	*used = i;
	return E_OK;
}

int cli_exit_of(enum code rc)
{
	return rc == E_OK        ? EXIT_DONE
	       : rc == E_TIMEOUT ? EXIT_UNKNOWN
				 : EXIT_FAILED;
}

static int failure(FILE *f, enum code rc, const struct err *e)
{
	const char *cause = pkcs11_sign_failure();

	if (cause != NULL)
		output_error(f, cause);
	output_error(f, e->text);
	return cli_exit_of(rc);
}

static int usage_error(
    struct cli_args *a, const struct cli_command *family, const struct err *e)
{
	output_error(a->err, e->text);
	if (a->command != NULL) {
		fprintf(a->err, "usage: ");
		help_synopsis(a->err, a->command);
		fprintf(a->err, " [options]; see --help\n");
	} else if (family != NULL) {
		fprintf(a->err, "usage:\n");
		help_family(a->err, family);
	} else {
		fprintf(a->err, "`quorate --help` lists the commands\n");
	}
	return EXIT_USAGE;
}

/* The command has succeeded, whatever becomes of this. */
static void follow_up(struct session *s)
{
	struct err why = {0};

	if (s->root_key != NULL)
		successors_sign(s);
	if (draft_write(s, &why) != E_OK)
		output_error(s->err, why.text);
	order_optional_write(s);
}

/* Without a quorum, a mistyped name would otherwise show only afterwards. */
static void tell_unknown_operand(const struct cli_args *a)
{
	const struct ca_view *v;
	struct err why;

	if (a->command->names == NULL || a->operands_n == 0 ||
	    a->session->trust == NULL)
		return;
	session_take_newest(a->session);
	if (ca_replay_view(a->session->trust, &v, NULL) == E_OK &&
	    view_check_name(v, a->command->names, a->operands[0], &why) ==
		E_NOTFOUND) {
		err_wrap(&why, E_NOTFOUND,
		    "as far as this operator directory knows");
		output_error(a->err, why.text);
	}
}

#define RETRIES 10

/* Where another operator was faster, a command looks again and decides again:
 * so each time with a new session, which has seen nothing. */
static enum code run(struct cli_args *a, struct err *e)
{
	static const struct change_steps steps = {
	    .review = review_own, .with_root_key = successors_sign};
	enum code rc = E_STALE;

	period_warn(a);
	for (int i = 0; rc == E_STALE && i <= RETRIES; i++) {
		output_restart();
		if ((rc = change_open(a, &steps, e)) == E_OK)
			rc = a->command->run(a, e);
		if (rc == E_OK && a->session != NULL)
			follow_up(a->session);
		/* After these errors, one more request would only wait. */
		if (rc != E_UNAVAILABLE && rc != E_TIMEOUT && rc != E_STALE &&
		    a->session != NULL && a->session->client != NULL)
			session_follow(a->session);
		if (rc == E_UNAVAILABLE && a->session != NULL) {
			session_suggest_root(a->session, e);
			tell_unknown_operand(a);
		}
		if (a->session != NULL && a->session->doubt.text[0] != '\0')
			output_error(a->err, a->session->doubt.text);
		session_close(a->session);
		a->session = NULL;
		change_close(a);
	}
	return rc;
}

/* The index of the first word that is no global option or value of one. */
static int skip_globals(int argc, char **argv)
{
	const struct cli_args none = {0};
	int i = 1;

	while (i < argc && argv[i][0] == '-')
		i += cli_takes_next(&none, argv[i]) ? 2 : 1;
	return i;
}

/* The index of the word "help" where it stands for a command or a subcommand,
 * or 0.  In "revoke help" it is an operand. */
static int find_help(int argc, char **argv)
{
	int i = skip_globals(argc, argv);
	const struct cli_command *family;

	if (argc > 1 && strcmp(argv[1], "-h") == 0)
		return 1;
	if (i + 1 < argc && (family = find_family(argv[i])) != NULL &&
	    family->verb != NULL)
		i++;
	return i < argc && strcmp(argv[i], "help") == 0 ? i : 0;
}

/* "help cert list" and "cert help list" are "cert list --help".  The help of a
 * command is always whole, so --all adds nothing to it. */
static void take_help(int argc, char **argv)
{
	static char option[] = "--help";
	int at;

	while ((at = find_help(argc, argv)) != 0) {
		for (int i = at; i + 1 < argc; i++)
			argv[i] = argv[i + 1];
		argv[argc - 1] = option;
		if (asks_for_all(argc, argv) || find_help(argc, argv) != 0)
			continue;
		for (int i = 1; i < argc; i++)
			if (strcmp(argv[i], "--all") == 0)
				argv[i] = option;
	}
}

/* Returns status, unless the output could not be written. */
static int flushed(const struct cli_args *a, int status)
{
	if (fflush(a->out) == 0 && !ferror(a->out))
		return status;
	fprintf(a->err, "quorate: cannot write the output%s\n",
	    status == EXIT_DONE ? ", although the command has succeeded" : "");
	return EXIT_FAILED;
}

int cli_main(int argc, char **argv, FILE *out, FILE *errf)
{
	struct cli_args a = {.out = out, .err = errf};
	const struct cli_command *family = NULL;
	struct err e = {0};
	int used = argc, status = EXIT_DONE;
	enum code rc;

	if (asks_for_version(argc, argv)) {
		fprintf(out, "quorate %s\n", QUORATE_VERSION);
		return flushed(&a, EXIT_DONE);
	}
	take_help(argc, argv);
	if (asks_for_all(argc, argv)) {
		help_all(out);
		return flushed(&a, EXIT_DONE);
	}
	rc = find_command(&a, argc, argv, &used, &family, &e);
	if (rc == E_OK && family == NULL) {
		help_overview(out);
		return flushed(&a, EXIT_DONE);
	}
	if (rc == E_OK && a.command == NULL) {
		bool asked = used < argc; /* only --help gets here */

		fprintf(asked ? out : errf, "usage:\n");
		help_family(asked ? out : errf, family);
		return asked ? flushed(&a, EXIT_DONE) : EXIT_USAGE;
	}
	if (rc == E_OK)
		rc = cli_parse(&a, argc - used, argv + used, &e);
	if (rc == E_OK && cli_flag(&a, "--help")) {
		help_command(out, family, a.command);
		return flushed(&a, EXIT_DONE);
	}
	if (rc == E_OK && (rc = wait_take_timeout(&a, &e)) == E_OK)
		rc = run(&a, &e);
	(void)fflush(out); /* both streams may go to one file */
	if (rc == E_INVAL && err_is(&e, ERR_USAGE))
		status = usage_error(&a, family, &e);
	else if (rc != E_OK)
		status = failure(errf, rc, &e);
	output_end();
	return rc == E_OK ? flushed(&a, a.exit) : status;
}
