/* kms_program.h -- Runs the program that speaks to a KMS, once and without a
 * shell.  It gets our standard error and our terminal, for logins. */
#ifndef QUORATE_CLI_KMS_PROGRAM_H
#define QUORATE_CLI_KMS_PROGRAM_H

#include "base/buf.h"

/* A fixed name, or what QUORATE_KMS_PROGRAM says; never a part of the URI. */
const char *kms_program(const char *uri);
/* Could the program prompt? */
bool kms_program_has_terminal(void);

struct kms_call {
	const char *verb, *uri, *operand; /* operand may be NULL */
	int secret_fd;                    /* the program inherits it; 0: none */
	struct buf *said; /* gets a copy of its standard error; may be NULL */
};

/* Runs `PROGRAM verb uri [operand]`, and fills out with its standard output.
 * It is killed after KMS_TEXT_MAX bytes or QUORATE_KMS_TIMEOUT.  The error is
 * never E_TIMEOUT, which would mean that a change may have happened. */
enum code kms_program_run(
    const struct kms_call *call, struct buf *out, struct err *e) MUST_CHECK;

#endif
