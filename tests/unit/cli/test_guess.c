/* The words that people try first work, or name the right command. */
#include "cli/guess.h"
#include "desk.h"

void before_each(void)
{
	desk_begin(NULL);
}

void after_each(void)
{
	desk_end();
}

TEST(the_version_is_printed_for_each_usual_word)
{
	static const char *const lines[] = {"version", "--version", "-v", "-V"};

	for (size_t i = 0; i < ROWS(lines); i++)
		desk_says(lines[i], "quorate " QUORATE_VERSION "\n", "");
}

TEST(another_tools_word_is_a_usage_error_that_names_the_command)
{
	static const char *const rows[][2] = {
	    {"ui", "did you mean page?"},
	    {"backup", "did you mean snapshot save?"},
	    {"backup file", "did you mean snapshot save?"},
	    {"help backup", "did you mean snapshot save?"},
	    {"version -o json", "takes no options"},
	    {"restore", "did you mean member restore or snapshot restore?"},
	    {"rotate", "did you mean issuer rotate or root rotate?"},
	    {"unblock shop/cart", "did you mean revoke --lift?"},
	    {"cert revoke 4a0b", "did you mean quorate revoke?"},
	    {"cert ls", "did you mean list?"},
	    {"cert get 4a0b", "did you mean show?"},
	    {"policy show", "did you mean get?"},
	    {"cluster delete east", "did you mean remove?"},
	    {"profile create web", "did you mean set?"},
	    {"snapshot create file", "did you mean save?"},
	    {"ui|web", "unknown command \"ui|web\"\n"},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		desk_expect(rows[i][0], EXIT_USAGE, rows[i][1]);
}

/* Calls fn with each part of text between separators. */
static void each_part(
    const char *text, const char *separator, void (*fn)(const char *part))
{
	char part[100];

	while (*text != '\0') {
		const char *end = strstr(text, separator);
		size_t len = end != NULL ? (size_t)(end - text) : strlen(text);

		(void)snprintf(part, sizeof(part), "%.*s", (int)len, text);
		if (len > 0)
			fn(part);
		text += len + (end != NULL ? strlen(separator) : 0);
	}
}

static void is_no_command(const char *line)
{
	desk_expect(line, EXIT_USAGE, "did you mean");
}

static void is_a_command(const char *command)
{
	char line[120];

	(void)snprintf(line, sizeof(line), "%s --help", command);
	if (strcmp(command, GUESS_DAEMON) != 0 &&
	    desk_run(line).exit != EXIT_DONE)
		fail_msg("quorate %s: %s", line, desk_last().err);
}

TEST(each_guess_is_reached_and_names_commands_that_exist)
{
	for (size_t i = 0; guess_row(i) != NULL; i++) {
		each_part(guess_row(i)->typed, "|", is_no_command);
		each_part(guess_row(i)->meant, " or ", is_a_command);
	}
}
