/* The help texts, and the examples and pages in the table of commands.
 * tests/e2e/command/examples.sh runs the examples. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/when.h"
#include "cli/help.h"
#include "desk.h"

#define WORDS_MAX 32

typedef void check_fn(const struct cli_command *c);

static void each_command(check_fn *check)
{
	for (size_t i = 0; cli_family(i) != NULL; i++)
		for (const struct cli_command *c = cli_family(i);
		     c->family != NULL; c++)
			check(c);
}

/* The text is the desk's, until its next command. */
static const char *help_of(const struct cli_command *c)
{
	char line[100];

	snprintf(line, sizeof(line), "help %s %s", c->family,
	    c->verb != NULL ? c->verb : "");
	assert_int_equal(desk_run(line).exit, EXIT_DONE);
	return desk_last().out;
}

/* Returns the number of lines. */
static size_t assert_fits(const char *text)
{
	size_t lines = 0;

	for (size_t len; *text != '\0'; text += len + 1, lines++) {
		len = strcspn(text, "\n");
		assert_int_equal(text[len], '\n');
		if (len > 80)
			fail_msg("too long: %.*s", (int)len, text);
	}
	return lines;
}

TEST(the_overview_fits_a_screen_and_names_every_family)
{
	const char *out = desk_run("--help").out;
	const char *others = strstr(out, "\nOther commands:");

	assert_in_range(assert_fits(out), 1, 45);
	assert_non_null(others);
	for (const struct cli_family *f = cli_families; f->commands != NULL;
	     f++) {
		const char *name = f->commands->family;
		char line[200];

		assert_true((f->summary == NULL) == (f->task == TASK_OTHER));
		if (f->summary != NULL)
			snprintf(line, sizeof(line), "\n  %-12s%s\n", name,
			    f->summary);
		else
			snprintf(line, sizeof(line), " %s", name);
		if (strstr(f->summary != NULL ? out : others, line) == NULL)
			fail_msg("no line for %s", name);
	}
}

TEST(daily_commands_come_first)
{
	static const char start[] = "usage: quorate COMMAND [options]\n\n"
				    "Daily work:\n  status ";

	assert_memory_equal(desk_run("--help").out, start, strlen(start));
}

TEST(all_is_no_global_option)
{
	desk_expect_told("--all", EXIT_USAGE,
	    "quorate: unknown option --all\n"
	    "`quorate --help` lists the commands\n");
}

static void check_help(const struct cli_command *c)
{
	const char *out = help_of(c);

	assert_fits(out);
	if (cli_examples(c) == 0 || c->page == NULL)
		fail_msg("no example or no page:\n%s", out);
	assert_non_null(strstr(out, "\nExamples:\n"));
	assert_non_null(strstr(out, c->page));
	/* tests/lint/docs.sh checks that paths of this form exist. */
	assert_memory_equal(c->page, "docs/", 5);
	assert_string_equal(strrchr(c->page, '.'), ".md");
}

TEST(every_command_has_an_example_and_a_page)
{
	each_command(check_help);
}

/* Splits text in place as a shell does, up to a redirection. */
static int split_words(char *text, char *words[WORDS_MAX])
{
	int n = 0;

	while (*text != '\0' && *text != '>') {
		bool quoted = *text == '\'';
		size_t len = strcspn(text += quoted, quoted ? "'" : " ");

		assert_true(n < WORDS_MAX);
		assert_true(!quoted || text[len] == '\'');
		words[n++] = text;
		text += len;
		if (*text != '\0')
			*text++ = '\0';
		if (!quoted &&
		    strpbrk(words[n - 1], "*?$;|&<>()'\"`\\") != NULL)
			fail_msg("a shell would change %s", words[n - 1]);
		text += strspn(text, " ");
	}
	return n;
}

static void check_values(const struct cli_args *a, const struct cli_option *o)
{
	const char *value = cli_value(a, o->name);
	uint64_t n;

	if (value == NULL)
		return;
	if (strcmp(o->arg, "DURATION") == 0)
		MUST(cli_duration(value, &n, &err));
	else if (strcmp(o->arg, "WHEN") == 0)
		MUST(when_since(
		    span_str(value), clock_unix_ms(), &n, NULL, &err));
	else if (strcmp(o->arg, "N") == 0)
		MUST(cli_number(value, &n, &err));
}

static void check_examples(const struct cli_command *c)
{
	for (size_t i = 0; i < cli_examples(c); i++) {
		char *text = strdup(c->examples[i].words), *words[WORDS_MAX];
		struct cli_args a = {.command = c};

		assert_non_null(text);
		if (cli_parse(&a, split_words(text, words), words, &err) !=
		    E_OK)
			fail_msg("%s %s: %s", c->family, c->examples[i].words,
			    err.text);
		CLI_EACH_OPTION(o, c->options)
			check_values(&a, o);
		free(text);
	}
}

TEST(every_example_passes_the_parsers)
{
	each_command(check_examples);
}

TEST(a_long_example_breaks_before_an_option_and_not_in_quotes)
{
	static const struct cli_command c = {.family = "x", .verb = "y"};
	static const struct cli_example x = {
	    "", "one --subject 'CN=A -B' --key p384 >out"};
	char *text = NULL;
	size_t len;
	FILE *f = open_memstream(&text, &len);

	help_example(f, &c, &x, 2, 36, "\\");
	assert_int_equal(fclose(f), 0);
	assert_string_equal(text, "  quorate x y one \\\n"
				  "      --subject 'CN=A -B' \\\n"
				  "      --key p384 >out\n");
	free(text);
}

TEST(headings_group_options_and_are_none_themselves)
{
	assert_non_null(strstr(
	    help_of(cli_init), "\n\nUnder a corporate root:\n  --csr FILE "));
	assert_null(strstr(desk_last().out, "\nOptions:"));
	CLI_EACH_OPTION(o, cli_init->options)
		assert_int_equal(o->name[0], '-');
}

TEST(a_command_states_its_own_exit_statuses)
{
	const char *out = help_of(cli_doctor);

	assert_non_null(
	    strstr(out, "\n  2  usage error\n  3  no problems were"));
	assert_non_null(strstr(out, "\n  5  there are problems\n"));
	assert_null(strstr(out, "\n  4  "));
	assert_null(strstr(help_of(cli_export), "Exit status"));
}

TEST(a_command_with_subcommands_names_them)
{
	assert_non_null(strstr(desk_run("crl --help").out,
	    "\nSubcommands:\n  quorate crl upload FILE...\n"));
}
