/* help.c -- see help.h. */
#include "cli/help.h"

#include <string.h>

#include "cli/term/terminal.h"

#define SUMMARY_AT 14 /* column of a family's summary */
#define OPTION_AT 26  /* column of an option's text */
#define STATUS_AT 5   /* column of an exit status's text */

static const char *const task_titles[CLI_TASKS] = {
    [TASK_DAILY] = "Daily work",
    [TASK_SET_UP] = "Setup and nodes",
    [TASK_POLICY] = "Policy and access",
    [TASK_TRUST] = "Roots and trust",
    [TASK_AUDIT] = "Audit",
    [TASK_RECOVERY] = "Backup, recovery and upgrade",
    [TASK_OTHER] = "Other commands",
};

static const char *const statuses[CLI_EXITS] = {
    [EXIT_DONE] = "succeeded",
    [EXIT_FAILED] = "refused or failed",
    [EXIT_USAGE] = "usage error",
    [EXIT_UNKNOWN] = "outcome unknown",
    [EXIT_NOBODY] = "succeeded, but no certificate matched",
    [EXIT_PROBLEMS] = "doctor found problems",
    [EXIT_WAITING] = "apply has steps left, and names who must take the next",
};

/* ---- Parts ---- */

/* Text in column `column` or later, on a line that has `at` characters. */
static void print_text(FILE *f, int at, int column, const char *text)
{
	if (at < column)
		at += fprintf(f, "%*s", column - at, "");
	terminal_wrap(f, (size_t)at, (size_t)column, text);
	fputc('\n', f);
}

static int print_name(FILE *f, const struct cli_command *c)
{
	return fprintf(f, "quorate %s%s%s", c->family,
	    c->verb != NULL ? " " : "", c->verb != NULL ? c->verb : "");
}

void help_synopsis(FILE *f, const struct cli_command *c)
{
	print_name(f, c);
	if (c->operands != NULL)
		fprintf(f, " %s", c->operands);
}

static void print_entry(FILE *f, const struct cli_command *c)
{
	fputs("  ", f);
	help_synopsis(f, c);
	fputc('\n', f);
	print_text(f, 0, 6, c->help);
}

void help_family(FILE *f, const struct cli_command *family)
{
	for (const struct cli_command *c = family; c->family != NULL; c++)
		print_entry(f, c);
}

static void print_options(
    FILE *f, const char *title, const struct cli_option *o)
{
	if (o->name != NULL && o->kind != CLI_HEADING)
		fprintf(f, "\n%s:\n", title);
	for (; o->name != NULL; o++)
		if (o->kind == CLI_HEADING)
			fprintf(f, "\n%s:\n", o->help);
		else
			print_text(f,
			    fprintf(f, "  %s%s%s ", o->name,
				o->arg != NULL ? " " : "",
				o->arg != NULL ? o->arg : ""),
			    OPTION_AT, o->help);
}

static void print_status(FILE *f, int status, const char *text)
{
	print_text(f, fprintf(f, "  %d", status), STATUS_AT, text);
}

static void print_manual(FILE *f, const char *page)
{
	fprintf(f, "\nManual: %s\n", page);
	print_text(f, 0, 2,
	    "(installed in /usr/share/doc/quorate, or "
	    "PREFIX/share/doc/quorate)");
}

/* ---- All commands ---- */

static const struct cli_family *next_of(enum cli_task task, size_t *i)
{
	while (cli_families[*i].commands != NULL)
		if (cli_families[(*i)++].task == task)
			return &cli_families[*i - 1];
	return NULL;
}

/* The families that have no summary share the last lines. */
static void print_other_names(FILE *f)
{
	int at = fprintf(f, "\n%s:", task_titles[TASK_OTHER]) - 1;
	const struct cli_family *family;

	for (size_t i = 0; (family = next_of(TASK_OTHER, &i)) != NULL;) {
		const char *name = family->commands->family;

		if ((size_t)at + 1 + strlen(name) > terminal_room(f))
			at = fprintf(f, "\n ") - 1;
		at += fprintf(f, " %s", name);
	}
	fputc('\n', f);
}

void help_overview(FILE *f)
{
	const struct cli_family *family;

	fputs("usage: quorate COMMAND [options]\n", f);
	for (enum cli_task task = 0; task < TASK_OTHER; task++) {
		fprintf(f, "\n%s:\n", task_titles[task]);
		for (size_t i = 0; (family = next_of(task, &i)) != NULL;)
			print_text(f,
			    fprintf(f, "  %s ", family->commands->family),
			    SUMMARY_AT, family->summary);
	}
	print_other_names(f);
	fputc('\n', f);
	print_text(f, 0, 0,
	    "`quorate help COMMAND` shows subcommands, options and examples.");
	print_text(f, 0, 0,
	    "`quorate help --all` lists all commands, global options and exit "
	    "statuses.");
}

void help_all(FILE *f)
{
	const struct cli_family *family;

	fputs("usage: quorate COMMAND [options]\n"
	      "       quorate help [COMMAND | --all]\n"
	      "       quorate --version\n",
	    f);
	for (enum cli_task task = 0; task < CLI_TASKS; task++) {
		fprintf(f, "\n%s:\n", task_titles[task]);
		for (size_t i = 0; (family = next_of(task, &i)) != NULL;)
			help_family(f, family->commands);
	}
	print_options(f, "Global options", cli_globals);
	fputs("\nExit status:\n", f);
	for (int status = 0; status < CLI_EXITS; status++)
		print_status(f, status, statuses[status]);
	print_manual(f, "docs/README.md");
}

/* ---- One command ---- */

/* Length of the first option with its value, or of the operands: up to a blank
 * outside quotes that an option or a redirection follows. */
static int piece_len(const char *words)
{
	bool quoted = false;
	int len = 0;

	for (; words[len] != '\0'; len++) {
		if (words[len] == '\'')
			quoted = !quoted;
		if (!quoted && words[len] == ' ' &&
		    (words[len + 1] == '-' || words[len + 1] == '>'))
			break;
	}
	return len;
}

void help_example(FILE *f, const struct cli_command *c,
    const struct cli_example *x, int indent, int room, const char *backslash)
{
	int at = fprintf(f, "%*s", indent, "");

	at += print_name(f, c);
	for (const char *words = x->words; *words != '\0';) {
		int len = piece_len(words);
		bool last = words[len] == '\0';

		/* Any piece but the last needs room for " \" after it. */
		if (at + 1 + len + (last ? 0 : 2) > room) {
			fprintf(f, " %s\n", backslash);
			at = fprintf(f, "%*s", indent + 3, "");
		}
		at += fprintf(f, " %.*s", len, words);
		words += last ? len : len + 1;
	}
	fputc('\n', f);
}

static void print_examples(FILE *f, const struct cli_command *c)
{
	fputs("\nExamples:\n", f);
	for (size_t i = 0; i < cli_examples(c); i++) {
		char line[300];

		snprintf(line, sizeof(line), "%s:", c->examples[i].purpose);
		print_text(f, 0, 2, line);
		help_example(
		    f, c, &c->examples[i], 4, (int)terminal_room(f), "\\");
	}
}

/* Only if the command has statuses or meanings of its own. */
static void print_statuses(FILE *f, const struct cli_command *c)
{
	bool special = false;

	for (int status = 0; status < CLI_EXITS; status++)
		special = special || c->exits[status] != NULL;
	if (!special)
		return;
	fputs("\nExit status:\n", f);
	for (int status = 0; status < CLI_EXITS; status++)
		if (c->exits[status] != NULL)
			print_status(f, status, c->exits[status]);
		else if (status <= EXIT_UNKNOWN)
			print_status(f, status, statuses[status]);
}

/* `quorate crl --help` is also where one looks for `quorate crl upload`. */
static void print_subcommands(
    FILE *f, const struct cli_command *family, const struct cli_command *c)
{
	if (c->verb != NULL || c == family)
		return;
	fputs("\nSubcommands:\n", f);
	for (; family != c; family++)
		print_entry(f, family);
}

void help_command(
    FILE *f, const struct cli_command *family, const struct cli_command *c)
{
	fputs("usage: ", f);
	help_synopsis(f, c);
	fprintf(f, "%s\n\n", c->options[0].name != NULL ? " [options]" : "");
	print_text(f, 0, 0, c->help);
	print_subcommands(f, family, c);
	print_examples(f, c);
	print_options(f, "Options", c->options);
	print_options(f, "Global options", cli_globals);
	print_statuses(f, c);
	print_manual(f, c->page);
}
