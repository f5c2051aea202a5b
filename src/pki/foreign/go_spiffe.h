/* go_spiffe.h -- Which foreign roots go-spiffe can parse.  It fails on a whole
 * document for one that it cannot.  Any thread. */
#ifndef QUORATE_PKI_FOREIGN_GO_SPIFFE_H
#define QUORATE_PKI_FOREIGN_GO_SPIFFE_H

#include "base/buf.h"

/* False in doubt: beyond 16 KiB, 64 extensions or 16 levels of nesting. */
bool go_spiffe_reads(struct span cert);

#endif
