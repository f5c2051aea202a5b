/* order_file.h -- The file of an approval request: the order in PEM, and for a
 * recovery a second block that says which (recovery.h). */
#ifndef QUORATE_CLI_ORDER_FILE_H
#define QUORATE_CLI_ORDER_FILE_H

#include "ca/ca.h"

#define ORDER_LABEL "QUORATE ORDER"
#define ORDER_RECOVERY_LABEL "QUORATE RECOVERY"
#define ORDER_NAME_MAX 40

/* Starts as {0}. */
struct order_file {
	struct buf msg; /* Signed bytes */
	struct ca_envelope env;
	struct wire_memory *mem;
	struct buf recovery; /* the second block's contents, or empty */
};

/* Nothing is verified.  Errors: as text_file_read; E_INVAL; E_CONFLICT if it
 * has expired. */
enum code order_file_read(
    struct order_file *f, const char *path, struct err *e) MUST_CHECK;
void order_file_free(struct order_file *f); /* also after an error */

/* Appends the file's text.  recovery may be empty. */
enum code order_file_text(struct buf *out, struct span signed_msg,
    struct span recovery, struct err *e) MUST_CHECK;
/* Creates it in the current directory, under a name of its own. */
enum code order_file_create(struct span signed_msg, struct span recovery,
    char name[ORDER_NAME_MAX], struct err *e) MUST_CHECK;

#endif
