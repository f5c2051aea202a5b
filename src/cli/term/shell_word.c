#include "cli/term/shell_word.h"

#include <string.h>

#include "base/control_chars.h"
#include "base/text.h"

/* Appends the first character, inside single quotes, and returns its length.
 * dash has no $'...', but a command substitution would drop a newline. */
static size_t add_quoted(struct buf *b, struct span text)
{
	CLEANUP(buf_free) struct buf escaped = {0};
	uint32_t c;
	size_t n =
	    control_escape(&escaped, text) == 0 ? utf8_read(text, &c) : 0;

	if (text.p[0] == '\'')
		buf_add_str(b, "'\\''");
	else if (text.p[0] == '\n')
		buf_add_str(b, "'$'\\n''");
	else if (n == 0)
		buf_printf(b, "'\"$(printf '\\%03o')\"'", text.p[0]);
	else
		buf_add(b, text.p, n);
	return n > 0 ? n : 1;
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
	for (size_t at = 0, len = strlen(word); at < len;)
		at += add_quoted(b, span_of(word + at, len - at));
	buf_printf(b, "'");
}

const char *shell_word_text(char out[SHELL_WORD_MAX], const char *word)
{
	CLEANUP(buf_free) struct buf b = {0};
	bool fits;

	shell_word(&b, word);
	fits = !b.failed && span_copy(out, SHELL_WORD_MAX, buf_span(&b));
	return fits ? out : "...";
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
