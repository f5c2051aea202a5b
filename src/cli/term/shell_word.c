#include "cli/term/shell_word.h"

#include <string.h>

static bool is_printable(char c)
{
	return c >= ' ' && c <= '~';
}

void shell_word(struct buf *b, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789"
				    "ABCDEFGHIJKLMNOPQRSTUVWXYZ_-.,/:=@+";

	if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
		buf_printf(b, "%s", word);
		return;
	}
	buf_printf(b, "'");
	for (; *word != '\0'; word++)
		if (*word == '\'')
			buf_printf(b, "'\\''");
		else if (is_printable(*word))
			buf_printf(b, "%c", *word);
		else
			buf_printf(b, "'$'\\x%02x''", (unsigned char)*word);
	buf_printf(b, "'");
}

static void add_next(struct buf *b, const char *word)
{
	buf_add_str(b, " ");
	shell_word(b, word);
}

static bool takes_value(const struct cli_option *rows, const char *name)
{
	CLI_EACH_OPTION(o, rows) {
		if (strcmp(o->name, name) == 0)
			return o->arg != NULL;
	}
	return false;
}

void shell_command(struct buf *b, const struct cli_args *a)
{
	buf_printf(b, "quorate %s", a->command->family);
	if (a->command->verb != NULL)
		add_next(b, a->command->verb);
	for (int i = 0; i < a->operands_n; i++)
		add_next(b, a->operands[i]);
	for (size_t i = 0; i < a->options_n; i++) {
		const char *name = a->options[i].name;

		add_next(b, name);
		if (takes_value(a->command->options, name) ||
		    takes_value(cli_globals, name))
			add_next(b, a->options[i].value);
	}
}
