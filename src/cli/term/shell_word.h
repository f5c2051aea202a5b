/* shell_word.h -- Writes text as one word of a command that a user can paste
 * into a shell. */
#ifndef QUORATE_CLI_TERM_SHELL_WORD_H
#define QUORATE_CLI_TERM_SHELL_WORD_H

#include "cli/cli.h"

/* Quotes it if necessary.  What is appended is printable UTF-8. */
void shell_word(struct buf *b, const char *word);
/* The command that a describes, with its operands and options. */
void shell_command(struct buf *b, const struct cli_args *a);

#endif
