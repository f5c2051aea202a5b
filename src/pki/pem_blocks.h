/* pem_blocks.h -- Reads PEM blocks that hold no ASN.1, in all the forms that
 * certfile.h accepts.  Time and memory are linear in the input.  Reentrant. */
#ifndef QUORATE_PKI_PEM_BLOCKS_H
#define QUORATE_PKI_PEM_BLOCKS_H

#include "base/buf.h"

struct pem_blocks {
	const char *prefix; /* blocks with other labels are skipped */
	/* The label is printable ASCII, and data is not empty.  Both are
	 * borrowed. */
	enum code (*take)(
	    void *arg, struct span label, struct span data, struct err *e);
	void *arg;
};

/* Errors: E_INVAL, with the line, for a damaged or truncated block; those of
 * `take`. */
enum code pem_blocks_read(
    const struct pem_blocks *b, struct span text, struct err *e) MUST_CHECK;

#endif
