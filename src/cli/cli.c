#include "cli/cli.h"

#include <string.h>

#include "cli/term/near.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/session/successors.h"
#include "cli/term/terminal.h"

static const struct cli_command *const families[] = {cli_init, cli_token,
    cli_join, cli_status, cli_request, cli_cert, cli_bundle, cli_cluster,
    cli_issuer, cli_member, cli_policy, cli_profile, cli_apply, cli_export,
    cli_operator, cli_head, cli_revoke, cli_blocked, cli_crl, cli_root,
    cli_federate, cli_migrate, cli_doctor, cli_audit, cli_report, cli_trust,
    cli_log, cli_recover, cli_snapshot, cli_journal, cli_sign, cli_submit,
    cli_page, cli_upgrade, cli_dev, cli_completion};

#define FAMILIES (sizeof(families) / sizeof(families[0]))

const struct cli_command *cli_family(size_t i)
{
	return i < FAMILIES ? families[i] : NULL;
}

/* ---- Help ---- */

static void print_name(FILE *f, const struct cli_command *c)
{
	fprintf(f, "quorate %s", c->family);
	if (c->verb != NULL)
		fprintf(f, " %s", c->verb);
	if (c->operands != NULL)
		fprintf(f, " %s", c->operands);
}

#define HELP_AT 26 /* column of an option's text */

static void print_options(FILE *f, const struct cli_option *o)
{
	for (; o->name != NULL; o++) {
		int n = fprintf(f, "  %s%s%s ", o->name,
		    o->arg != NULL ? " " : "", o->arg != NULL ? o->arg : "");

		if (n < HELP_AT)
			n += fprintf(f, "%*s", HELP_AT - n, "");
		terminal_wrap(f, (size_t)n, HELP_AT, o->help);
		fputc('\n', f);
	}
}

static void help_command(FILE *f, const struct cli_command *c)
{
	fprintf(f, "usage: ");
	print_name(f, c);
	fprintf(f, "%s\n\n", c->options[0].name != NULL ? " [options]" : "");
	terminal_wrap(f, 0, 0, c->help);
	fputs("\n\n", f);
	print_options(f, c->options);
	fprintf(f, "\nGlobal options:\n");
	print_options(f, cli_globals);
}

static void help_family(FILE *f, const struct cli_command *c)
{
	for (; c->family != NULL; c++) {
		fprintf(f, "  ");
		print_name(f, c);
		fputs("\n      ", f);
		terminal_wrap(f, 6, 6, c->help);
		fputc('\n', f);
	}
}

static void help_all(FILE *f)
{
	fprintf(f, "usage: quorate COMMAND [options]\n"
		   "       quorate help [COMMAND]\n"
		   "       quorate --version\n\n");
	for (size_t i = 0; i < FAMILIES; i++)
		help_family(f, families[i]);
	fprintf(f, "\nGlobal options:\n");
	print_options(f, cli_globals);
	fputc('\n', f);
	terminal_wrap(f, 0, 0,
	    "Exit status: 0 succeeded; 1 refused or failed; 2 usage error; "
	    "3 outcome unknown; 4 succeeded, but no certificate matched; "
	    "5 doctor found problems.");
	fputc('\n', f);
}

/* ---- Dispatch ---- */

static const struct cli_command *find_family(const char *name)
{
	for (size_t i = 0; i < FAMILIES; i++)
		if (strcmp(families[i]->family, name) == 0)
			return families[i];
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
	struct near n = {.word = name};
	char hint[NEAR_SIZE];

	for (size_t i = 0; i < FAMILIES; i++)
		near_try(&n, families[i]->family);
	return cli_usage(
	    e, "unknown command \"%.40s\"%s", name, near_hint(&n, hint));
}

static enum code no_verb(
    const struct cli_command *c, const char *verb, struct err *e)
{
	struct near n = {.word = verb};
	const char *family = c->family;
	char hint[NEAR_SIZE];

	for (; c->family != NULL; c++)
		near_try(&n, c->verb);
	return cli_usage(e, "unknown command \"%s %.40s\"%s", family, verb,
	    near_hint(&n, hint));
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

static int usage_error(
    struct cli_args *a, const struct cli_command *family, const struct err *e)
{
	output_error(a->err, e->text + strlen("usage: "));
	if (a->command != NULL) {
		fprintf(a->err, "usage: ");
		print_name(a->err, a->command);
		fprintf(a->err, " [options]; see --help\n");
	} else if (family != NULL) {
		fprintf(a->err, "usage:\n");
		help_family(a->err, family);
	} else {
		fprintf(a->err, "`quorate --help` lists the commands\n");
	}
	return EXIT_USAGE;
}

#define RETRIES 10

/* Where another operator was faster, a command looks again and decides again:
 * so each time with a new session, which has seen nothing. */
static enum code run(struct cli_args *a, struct err *e)
{
	enum code rc = E_STALE;

	for (int i = 0; rc == E_STALE && i <= RETRIES; i++) {
		rc = a->command->run(a, e);
		if (rc == E_OK && a->session != NULL &&
		    a->session->root_key != NULL)
			successors_sign(a, a->session);
		if (a->session != NULL && a->session->doubt.text[0] != '\0')
			output_error(a->err, a->session->doubt.text);
		session_close(a->session);
		a->session = NULL;
	}
	return rc;
}

/* "help cert list" is "cert list --help". */
static void take_help(int argc, char **argv)
{
	static char option[] = "--help";

	if (argc < 2 ||
	    (strcmp(argv[1], "help") != 0 && strcmp(argv[1], "-h") != 0))
		return;
	for (int i = 1; i + 1 < argc; i++)
		argv[i] = argv[i + 1];
	argv[argc - 1] = option;
}

int cli_main(int argc, char **argv, FILE *out, FILE *errf)
{
	struct cli_args a = {.out = out, .err = errf};
	const struct cli_command *family = NULL;
	struct err e = {0};
	int used = argc;
	enum code rc;

	if (argc == 2 && strcmp(argv[1], "--version") == 0) {
		fprintf(out, "quorate %s\n", QUORATE_VERSION);
		return EXIT_DONE;
	}
	take_help(argc, argv);
	rc = find_command(&a, argc, argv, &used, &family, &e);
	if (rc == E_OK && family == NULL) {
		help_all(out);
		return EXIT_DONE;
	}
	if (rc == E_OK && a.command == NULL) {
		bool asked = used < argc; /* only --help gets here */

		fprintf(asked ? out : errf, "usage:\n");
		help_family(asked ? out : errf, family);
		return asked ? EXIT_DONE : EXIT_USAGE;
	}
	if (rc == E_OK)
		rc = cli_parse(&a, argc - used, argv + used, &e);
	if (rc == E_OK && cli_flag(&a, "--help")) {
		help_command(out, a.command);
		return EXIT_DONE;
	}
	if (rc == E_OK)
		rc = run(&a, &e);
	if (rc == E_INVAL && strncmp(e.text, "usage: ", 7) == 0)
		return usage_error(&a, family, &e);
	if (rc != E_OK)
		output_error(errf, e.text);
	if (rc == E_OK && fflush(out) != 0) {
		fprintf(errf, "quorate: cannot write the output\n");
		return EXIT_FAILED;
	}
	return rc == E_OK ? a.exit : cli_exit_of(rc);
}
