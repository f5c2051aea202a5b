/* spiffe_bundle.h -- Reads the response of a bundle endpoint (SPIFFE Trust
 * Domain and Bundle §4; X509-SVID §6.2).  Reentrant. */
#ifndef QUORATE_AUTH_SPIFFE_BUNDLE_H
#define QUORATE_AUTH_SPIFFE_BUNDLE_H

#include "ca/model/federation.h"

#define SPIFFE_BUNDLE_MAX ((size_t)1 << 20) /* bytes */

struct spiffe_bundle {
	/* Sorted and without repeats, so that equal sets are equal lists. */
	struct ca_served served;
	uint64_t hint_s;              /* 0: it has none */
	struct buf ders[CA_LIST_MAX]; /* what served borrows from */
};

/* Keys of other types and uses are skipped, so no root may be left.  A damaged
 * root is an error, because skipping it would withdraw it; so are more than
 * CA_LIST_MAX roots, and one of more than CA_POLLED_ROOT_MAX bytes.
 * Errors: E_INVAL, E_NOMEM; *out is then empty. */
enum code spiffe_bundle_read(
    struct spiffe_bundle *out, struct span text, struct err *e) MUST_CHECK;
void spiffe_bundle_free(struct spiffe_bundle *b); /* it is then empty */

#endif
