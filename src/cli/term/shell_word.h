/* shell_word.h -- Writes text as one word of a command that a user can paste
 * into a shell. */
#ifndef QUORATE_CLI_TERM_SHELL_WORD_H
#define QUORATE_CLI_TERM_SHELL_WORD_H

#include "cli/cli.h"

/* Quotes it if necessary.  What is appended is printable UTF-8. */
void shell_word(struct buf *b, const char *word);
/* The same as a string, for printf.  It lasts until the end of the block. */
#define SHELL_WORD(word) shell_word_text((char[SHELL_WORD_MAX]){0}, word)
#define SHELL_WORD_MAX 4200
/* A word that does not fit becomes "...": a part could name another file. */
const char *shell_word_text(char out[SHELL_WORD_MAX], const char *word);
/* The command that a describes, with its operands and options. */
void shell_command(struct buf *b, const struct cli_args *a);

#endif
