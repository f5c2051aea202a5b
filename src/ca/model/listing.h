/* listing.h -- What a node can state about an issuer's CRL and one revocation
 * (ADR 104). */
#ifndef QUORATE_CA_MODEL_LISTING_H
#define QUORATE_CA_MODEL_LISTING_H

/* From the least to the most that a statement assures. */
enum listing {
	LISTING_UNAWARE,  /* the node does not have the revocation */
	LISTING_UNLISTED, /* the CRL omits a certificate that it covers */
	LISTING_PARTIAL,  /* it lists all known ones, but there may be more */
	LISTING_COMPLETE
};

/* As in JSON. */
static inline const char *listing_word(enum listing l)
{
	static const char *const words[] = {
	    "unaware", "unlisted", "partial", "complete"};

	return words[l];
}

#endif
