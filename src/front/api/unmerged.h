/* unmerged.h -- Walks the entries of this node's journal that wait for the
 * merge.  For a worker thread: it reads the disk. */
#ifndef QUORATE_FRONT_UNMERGED_H
#define QUORATE_FRONT_UNMERGED_H

#include "front/core/service.h"

/* Zero it, or set only the cursor, before the first step. */
struct unmerged {
	uint64_t cursor; /* a walk from here goes on after the current entry */
	struct buf raw;
	struct ca_entry *entry; /* decoded; valid until the next step */
	struct wire_memory *mem;
};

/* Steps to the next entry of that kind, oldest first.
 * Errors: E_NOTFOUND after the last; E_IO, E_CORRUPT, E_INVAL, E_NOMEM. */
enum code unmerged_next(struct unmerged *u, const struct front *f,
    enum ca_kind kind, struct err *e) MUST_CHECK;
/* Steps to the certificate with that serial.  Errors: as unmerged_next. */
enum code unmerged_find(struct unmerged *u, const struct front *f,
    const uint8_t serial[CA_SERIAL_LEN], struct err *e) MUST_CHECK;
void unmerged_end(struct unmerged *u);

#endif
