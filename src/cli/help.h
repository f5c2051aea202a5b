/* help.h -- Prints the help texts, all of them from the table of commands. */
#ifndef QUORATE_CLI_HELP_H
#define QUORATE_CLI_HELP_H

#include "cli/cli.h"

/* `quorate --help`: one screen of families, grouped by task. */
void help_overview(FILE *f);
/* `quorate help --all`: every command, the global options, the exit statuses.
 */
void help_all(FILE *f);
/* The commands of one family, each with its description. */
void help_family(FILE *f, const struct cli_command *family);
/* `quorate COMMAND --help`; c is a row of family. */
void help_command(
    FILE *f, const struct cli_command *family, const struct cli_command *c);

/* "quorate cert show SERIAL", without a line feed. */
void help_synopsis(FILE *f, const struct cli_command *c);
/* An example of c as a shell takes it, with a line feed.  Lines are indented,
 * and are continued with `backslash` where they would pass column `room`. */
void help_example(FILE *f, const struct cli_command *c,
    const struct cli_example *x, int indent, int room, const char *backslash);

#endif
