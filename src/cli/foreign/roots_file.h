/* roots_file.h -- the root certificates of a trust domain, from a file: what
 * certfile.h reads, or a SPIFFE trust bundle, the JSON that SPIRE and our own
 * nodes give. */
#ifndef QUORATE_CLI_ROOTS_FILE_H
#define QUORATE_CLI_ROOTS_FILE_H

#include "pki/certfile.h"

/* Appends to f, which then has a certificate.  *other_keys: those of a SPIFFE
 * bundle that are for other uses than X.509.  E_INVAL. */
enum code roots_file_read(struct certfile *f, const char *file,
    size_t *other_keys, struct err *e) MUST_CHECK;

#endif
