/* order_file.h -- The file of an approval request, a sequence of PEM blocks
 * (docs/reference/formats.md, "Approval request").
 *
 * Limits: 96 MiB, one request, and each of its four blocks at most once.  Time
 * and memory are linear in the input.  Text around the blocks is ignored. */
#ifndef QUORATE_CLI_ORDER_FILE_H
#define QUORATE_CLI_ORDER_FILE_H

#include "ca/ca.h"

#define ORDER_NAME_MAX 40
#define ORDER_NAME_PATTERN "order-????????.pem" /* of order_file_create */
#define ORDER_PARTS_MAX 2

/* The contents of the block `afterwards`.  Nobody signs it. */
#define ORDER_WAITS "wait all"
#define ORDER_REPEATS "repeat " /* and the name of a command */

/* All but the first may be empty. */
struct order_blocks {
	struct span order, next; /* Signed bytes */
	struct span recovery;    /* recovery.h */
	struct span afterwards;
	struct span preface; /* lines of text before the blocks */
};

struct order_part {
	struct buf msg; /* Signed bytes */
	struct ca_envelope env;
	struct wire_memory *mem;
};

/* Starts as {0}. */
struct order_file {
	/* A second part changes no trust, and is applied after the first. */
	struct order_part parts[ORDER_PARTS_MAX];
	size_t parts_n;
	struct buf recovery, afterwards;
};

/* No signature is verified.  Errors: E_NOTFOUND without a request, E_INVAL. */
enum code order_file_parse(
    struct order_file *f, struct span text, struct err *e) MUST_CHECK;
/* Errors: also as text_file_read. */
enum code order_file_read(
    struct order_file *f, const char *path, struct err *e) MUST_CHECK;
/* Errors: E_CONFLICT if it or its join token has expired. */
enum code order_file_check_time(
    const struct order_file *f, struct err *e) MUST_CHECK;
void order_file_free(struct order_file *f); /* also after an error */

/* Replaces the part with these Signed bytes, and takes them. */
enum code order_part_set(
    struct order_part *p, struct buf *msg, struct err *e) MUST_CHECK;
/* Borrows from f. */
struct order_blocks order_file_blocks(const struct order_file *f);
/* The name of the command to repeat, such as "root rotate"; or empty. */
struct span order_file_repeats(const struct order_file *f);

/* Appends the file's text. */
enum code order_file_text(
    struct buf *out, const struct order_blocks *b, struct err *e) MUST_CHECK;
/* Creates it in the current directory, under a name of its own. */
enum code order_file_create(const struct order_blocks *b,
    char name[ORDER_NAME_MAX], struct err *e) MUST_CHECK;

#endif
