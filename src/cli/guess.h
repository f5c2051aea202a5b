/* guess.h -- Names the command that somebody meant whose word is another tool's
 * or is misspelled.  It only suggests, so no guess becomes an interface. */
#ifndef QUORATE_CLI_GUESS_H
#define QUORATE_CLI_GUESS_H

#include "cli/cli.h"
#include "cli/term/near.h"

/* Both return ": did you mean snapshot save?" in out, or "". */

/* For a first word that is no command. */
const char *guess_command(const char *word, char out[NEAR_SIZE]);
/* For a second word that is no subcommand of that family. */
const char *guess_verb(
    const struct cli_command *family, const char *verb, char out[NEAR_SIZE]);

#define GUESS_DAEMON "the program quorated"

/* Row i of the table of guesses, for its test; NULL after the last. */
struct guess {
	const char *typed; /* alternatives, each with "|" on both sides */
	const char *meant; /* commands, with " or " between them */
};
const struct guess *guess_row(size_t i);

#endif
