/* kept_options.h -- The options of a command that takes several runs, such as
 * one with --csr and one with --chain.  A file keeps them in between, as a JSON
 * object that maps each option to its values.
 *
 * Every option of the command's table is kept, unless kept_options.c lists it
 * as belonging to one run.  So a new option cannot be forgotten. */
#ifndef QUORATE_CLI_KEPT_OPTIONS_H
#define QUORATE_CLI_KEPT_OPTIONS_H

#include <jansson.h>
#include <limits.h>

#include "cli/cli.h"

/* Starts as {0}. */
struct kept_options {
	/* This run's arguments, and the kept options that it leaves out. */
	struct cli_args args;
	json_t *values; /* of both, with absolute paths */
	char *text;     /* the same, for the file */
};

enum kept_stage {
	KEPT_NOTHING, /* the first run: the file is not read */
	KEPT_OPEN,    /* a given option replaces the kept one, with a warning */
	KEPT_SIGNED,  /* one that differs is E_CONFLICT */
};

/* Merges the options of a with those in dir/file, which need not exist. */
enum code kept_options_take(struct kept_options *k, const struct cli_args *a,
    const char *dir, const char *file, enum kept_stage stage,
    struct err *e) MUST_CHECK;
/* NULL past the last value. */
const char *kept_options_nth(
    const struct kept_options *k, const char *option, size_t nth);
void kept_options_free(struct kept_options *k);

/* As realpath(3), for a path whose last components need not exist. */
enum code kept_path(
    char out[PATH_MAX], const char *path, struct err *e) MUST_CHECK;

/* If the option was given, prints that it "has no effect", and then why. */
void option_warn_unused(
    const struct cli_args *a, const char *option, const char *why);

#endif
