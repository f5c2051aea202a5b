/* passphrase.h -- what opens keys, from a file or the terminal. */
#ifndef QUORATE_CLI_PASSPHRASE_H
#define QUORATE_CLI_PASSPHRASE_H

#include "cli/cli.h"

#define PASSPHRASE_OPTION                                                      \
	{                                                                      \
		"--passphrase-file", "FILE",                                   \
		    "read the root passphrase from the first line of FILE "    \
		    "(default: prompt)",                                       \
		    CLI_PLAIN                                                  \
	}

/* For every command that opens the root key. */
#define ROOT_KEY_OPTIONS                                                       \
	PASSPHRASE_OPTION,                                                     \
	{                                                                      \
		"--root-key-dir", "DIR",                                       \
		    "directory that has root.key (QUORATE_ROOT_KEY_DIR; "      \
		    "default: where init or quorate.yaml put it)",             \
		    CLI_PLAIN                                                  \
	}

/* Into out, which the caller wipes (pki_wipe).  twice: a new one, typed twice.
 * key: what the prompt calls it; NULL for the current root's.
 * E_NOTFOUND: neither --passphrase-file nor a terminal. */
enum code passphrase_get(const struct cli_args *a, const char *key, bool twice,
    struct buf *out, struct err *e) MUST_CHECK;
/* A new one, from the file that another option names. */
enum code passphrase_get_new(const struct cli_args *a, const char *option,
    struct buf *out, struct err *e) MUST_CHECK;
/* Opens a sealed root key with that passphrase; the caller wipes out.  It also
 * tries the undecoded bytes of the file, with which release 1.0 sealed. */
enum code passphrase_unseal(const struct cli_args *a, const char *key,
    struct span sealed, struct buf *out, struct err *e) MUST_CHECK;
/* The password of --ca-key's file, the same way. */
enum code key_password_get(
    const struct cli_args *a, struct buf *out, struct err *e) MUST_CHECK;
/* The PIN of that token, the same way.  source: as its key's URI says, a file;
 * NULL: the one that QUORATE_PIN_FILE names, or else the terminal. */
enum code pin_get(const char *source, const char *token, struct buf *out,
    struct err *e) MUST_CHECK;
/* A PIN from the terminal.  instead: the advice for who has none. */
enum code pin_ask(const char *prompt, const char *instead, struct buf *out,
    struct err *e) MUST_CHECK;
/* The file that pin_get would read; NULL: it would prompt. */
const char *pin_file(const char *source);

#endif
