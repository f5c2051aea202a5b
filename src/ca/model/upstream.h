/* upstream.h -- The corporate CAs above the root (ADR 70).
 *
 * The root is always a self-signed certificate.  Under a corporate CA, the same
 * key, subject and key identifier also have a subordinate certificate, and
 * whatever the root key signs verifies under both.  Spans borrow. */
#ifndef QUORATE_CA_MODEL_UPSTREAM_H
#define QUORATE_CA_MODEL_UPSTREAM_H

#include "base/buf.h"
#include "base/sha256.h"
#include "ca/model/levels.h"
#include "ca/model/upstream_crl.h"

#define CA_UPSTREAM_MAX 5 /* the subordinate certificate and four CAs */
#define CA_UPSTREAM_URL_MAX 1024
#define CA_UPSTREAM_LEVELS_MAX 255 /* cas_below: no CA sets a path length */

/* Which certificate the trust bundle has. */
enum ca_anchor {
	CA_ANCHOR_CORPORATE = 0,
	CA_ANCHOR_OWN = 1,
};

struct ca_upstream {
	/* DER: the subordinate certificate, then each one's issuer, up to the
	 * self-signed corporate root.  None: the root has no upstream. */
	struct span certs[CA_UPSTREAM_MAX];
	size_t certs_n;
	enum ca_anchor anchor;
	/* Where to fetch the CRL that covers certs[i], which certs[i + 1]
	 * signs.  Empty: at the distribution points of certs[i]. */
	struct span urls[CA_UPSTREAM_MAX];
	/* Only in log entries: those CRLs, DER.  One may be empty if the root
	 * is already under that CA, or at level 8 if the anchor is own.
	 * ca_view_upstream_crl has the newest. */
	struct span crls[CA_UPSTREAM_MAX];

	/* Apply assigns the rest. */
	uint8_t ids[CA_UPSTREAM_MAX][SHA256_LEN]; /* of subject and key */
	uint64_t not_after_s; /* when the first of the certificates expires */
	uint32_t cas_below;   /* levels that path lengths allow; 1: issuers */
	uint64_t changed_ms;  /* when the anchor or the corporate root did */
	uint64_t sequence;    /* of such changes */
};

/* Level 8: the chain or the anchor that a root had before a renewal.  Holders
 * of certificates go on sending that chain, and trusting that anchor. */
struct ca_superseded {
	struct ca_upstream chain;
	uint64_t changed_ms;
	uint64_t settled_ms; /* proxies have the next chain's CRLs by then */
	uint64_t renewed_ms; /* and workloads have renewed, with a quorum */
};

/* How many of those the state keeps. */
#define CA_SUPERSEDED_MAX 32
#define CA_SUPERSEDED_MAX_1_2 8
static inline size_t ca_superseded_max(uint32_t level)
{
	return level >= CA_LEVEL_1_3 ? CA_SUPERSEDED_MAX
				     : CA_SUPERSEDED_MAX_1_2;
}

/* The newest CRL of a corporate CA; at level 8, of one of its partitions. */
#define CA_CRL_AGES 8
struct ca_upstream_crl {
	uint8_t id[SHA256_LEN]; /* see ca_crl_id */
	struct span der;
	/* Level 8: how old the CRLs before it were when they were replaced,
	 * newest first; 0: unknown. */
	uint32_t ages_s[CA_CRL_AGES];
};

/* Do both certify the same root key under the same subject? */
static inline bool ca_upstream_same_root(
    const struct ca_upstream *a, const struct ca_upstream *b)
{
	return a->certs_n > 0 && b->certs_n > 0 &&
	       span_eq(span_of(a->ids[0], SHA256_LEN),
		   span_of(b->ids[0], SHA256_LEN));
}

/* Is the corporate root the trust anchor? */
static inline bool ca_upstream_anchors(const struct ca_upstream *u)
{
	return u->certs_n > 0 && u->anchor == CA_ANCHOR_CORPORATE;
}

/* The trust anchor of a root with that upstream. */
static inline struct span ca_upstream_anchor(
    const struct ca_upstream *u, struct span root)
{
	return ca_upstream_anchors(u) ? u->certs[u->certs_n - 1] : root;
}

static inline const char *ca_anchor_word(enum ca_anchor anchor)
{
	return anchor == CA_ANCHOR_OWN ? "own" : "corporate";
}

#endif
