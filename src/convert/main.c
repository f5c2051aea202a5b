/* quorate-convert: makes a current trust domain from the directories of a
 * release before 1.0. */
#include <getopt.h>
#include <signal.h>
#include <string.h>

#include <sodium.h>

#include "cli/keys/passphrase.h"
#include "cli/term/output.h"
#include "convert/conversion.h"

#define REQUIRED 4 /* the first options */

static const struct cli_option options[] = {
    {"--old-data", "DIR", "the data directory of a stopped old node",
	CLI_PLAIN},
    {"--old-admin", "DIR", "the old operator directory that has root.key",
	CLI_PLAIN},
    {"--data", "DIR", "the data directory to create", CLI_PLAIN},
    {"--admin", "DIR", "the operator directory to create", CLI_PLAIN},
    PASSPHRASE_OPTION,
    {"--config", "FILE", "the new node's node.yaml (default: the old node's)",
	CLI_PLAIN},
    {"--revoke-issuer", "NAME",
	"put this old issuer on the root's CRL; may be repeated", CLI_LIST},
    {"--ignore-unapplied", NULL,
	"drop log entries that the old node had not applied", CLI_PLAIN},
    {"--version", NULL, "print the version", CLI_PLAIN},
    {"--help", NULL, "print this help", CLI_PLAIN},
};
#define OPTIONS (sizeof(options) / sizeof(*options))

static void print_usage(FILE *f)
{
	fputs(
	    "usage: quorate-convert --old-data DIR --old-admin DIR --data DIR "
	    "--admin DIR [options]\n",
	    f);
}

static int print_help(void)
{
	print_usage(stdout);
	puts(
	    "\nMakes a current trust domain from one of format 1 or 3 (quorate "
	    "0.x).\nThe old directories are only read.\n");
	for (size_t i = 0; i < OPTIONS; i++)
		printf("  %s %s\n      %s\n", options[i].name,
		    options[i].arg != NULL ? options[i].arg : "",
		    options[i].help);
	return EXIT_DONE;
}

/* Directories are staged under their name and a suffix. */
static const char *without_last_slashes(char *value)
{
	for (size_t len = strlen(value); len > 1 && value[len - 1] == '/';
	     len--)
		value[len - 1] = '\0';
	return value;
}

/* False after a message. */
static bool parse(struct cli_args *a, int argc, char **argv)
{
	struct option table[OPTIONS + 1] = {{0}};
	int at = 0, got;

	for (size_t i = 0; i < OPTIONS; i++)
		table[i] = (struct option){.name = options[i].name + 2,
		    .has_arg = options[i].arg != NULL ? required_argument
						      : no_argument,
		    .val = (int)i + 1};
	while (a->options_n < CLI_VALUES_MAX &&
	       (got = getopt_long(argc, argv, "", table, &at)) != -1) {
		if (got == '?')
			return false;
		a->options[a->options_n].name = options[at].name;
		a->options[a->options_n++].value =
		    options[at].arg != NULL ? without_last_slashes(optarg) : "";
	}
	if (optind < argc)
		fputs("quorate-convert: too many arguments\n", stderr);
	return optind == argc;
}

static bool has_required(const struct cli_args *a)
{
	for (size_t i = 0; i < REQUIRED; i++) {
		const char *value = cli_value(a, options[i].name);

		if (value == NULL || value[0] == '\0') {
			fprintf(stderr, "quorate-convert: %s is missing\n",
			    options[i].name);
			return false;
		}
	}
	return true;
}

int main(int argc, char **argv)
{
	struct cli_args a = {.out = stdout, .err = stderr};
	struct err e = {.text = "cannot start libsodium"};
	bool parsed = parse(&a, argc, argv);

	if (parsed && cli_flag(&a, "--help"))
		return print_help();
	if (parsed && cli_flag(&a, "--version"))
		return puts("quorate-convert " QUORATE_VERSION) < 0;
	if (!parsed || !has_required(&a)) {
		print_usage(stderr);
		return EXIT_USAGE;
	}
	/* A file size limit is then an error, after which we clean up. */
	(void)signal(SIGXFSZ, SIG_IGN);
	if (sodium_init() >= 0 && pki_start(&e) == E_OK &&
	    convert_run(&a, &e) == E_OK)
		return EXIT_DONE;
	fputs("quorate-convert: ", stderr);
	output_text(stderr, e.text);
	fputs("\nNothing was created, and the old directories are unchanged.\n",
	    stderr);
	return EXIT_FAILED;
}
