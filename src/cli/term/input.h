/* input.h -- Reads the files that options name, in whatever encoding they were
 * saved.  Every error names the file. */
#ifndef QUORATE_CLI_INPUT_H
#define QUORATE_CLI_INPUT_H

#include "cli/cli.h"
#include "pki/certfile.h"

/* Reads a file that must hold an item of that kind, and warns about items of
 * kinds other than that and `also`.  The caller frees `f`, also on an error. */
enum code input_items(const struct cli_args *a, const char *path,
    enum certfile_kind kind, unsigned also, struct certfile *f,
    struct err *e) MUST_CHECK;
/* Appends all certificates of a file as plain PEM. */
enum code input_roots(const struct cli_args *a, const char *path,
    struct buf *pem, struct err *e) MUST_CHECK;
/* Sets spki to the P-256 key in a file that this option named, with a named
 * curve and an uncompressed point.  Any other key is an error. */
enum code input_public_key(const struct cli_args *a, const char *option,
    const char *file, struct buf *spki, struct err *e) MUST_CHECK;
/* Appends the DER of a file's end-entity certificate; see certfile_leaf(). */
enum code input_leaf(
    const char *path, struct buf *der, struct err *e) MUST_CHECK;

/* Fills the empty `out` with a token, without white space around it.  A token
 * has a dot, so a file without one may be base64 from a Secret.  The caller
 * wipes `out`. */
enum code input_token(
    const char *path, size_t max, struct buf *out, struct err *e) MUST_CHECK;
/* Fills the empty `out` with lines of text, and exactly one LF at the end. */
enum code input_lines(
    const char *path, size_t max, struct buf *out, struct err *e) MUST_CHECK;

#endif
