/* federation.h -- Bundle endpoints of other trust domains, and what nodes have
 * fetched from them (level 8).  The rules are in ca/apply/federation.h. */
#ifndef QUORATE_CA_MODEL_FEDERATION_H
#define QUORATE_CA_MODEL_FEDERATION_H

#include "base/buf.h"
#include "base/sha256.h"
#include "ca/model/sizes.h"

#define CA_ENDPOINTS_MAX 32
#define CA_POLLED_ROOT_MAX 8192    /* bytes of one */
#define CA_POLLED_ROOTS_MAX 131072 /* and of all, for one trust domain */

/* What operators sign.  Without a URL the bundle is not polled. */
struct ca_endpoint {
	struct span url;
	struct span id; /* the server's SPIFFE ID; empty: https_web */
	/* https_web: DER, in place of each node's outside.roots */
	struct span cas[CA_LIST_MAX];
	size_t cas_n;
	uint64_t node; /* it decides alone; 0: a majority of the voters does */
};

static inline const char *ca_endpoint_profile(const struct ca_endpoint *p)
{
	return p->id.len > 0 ? "https_spiffe" : "https_web";
}

/* What an endpoint served. */
struct ca_served {
	struct span certs[CA_LIST_MAX]; /* DER */
	size_t certs_n;
	uint64_t sequence; /* spiffe_sequence; 0: it had none */
};

/* A node's statement of what it has fetched. */
struct ca_sighting {
	struct span trust_domain;
	uint64_t node, time_ms;
	uint64_t base; /* ca_bundle.sequence before the fetch began */
	struct ca_served served;
	struct span sig; /* by its API key, over ca_sighting_input */
};

/* What the state keeps of a node's last sighting. */
struct ca_vote {
	uint64_t node, time_ms, base, sequence;
	uint8_t roots[SHA256_LEN];
	uint32_t in_hour; /* its sightings in the hour of time_ms */
};

enum ca_polled_state {
	CA_POLLED_NONE = 0, /* the roots that operators signed are in force */
	CA_POLLED_KEPT = 1, /* those of the previous endpoint are */
	CA_POLLED_AGREED = 2,
};

/* A row of POLLED.  It outlives the federation, so that `changes` only grows.
 */
struct ca_polled {
	struct span trust_domain;
	enum ca_polled_state state;
	uint64_t changes, changed_ms;
	struct ca_served served;
	struct ca_vote votes[CA_LIST_MAX];
	size_t votes_n;
};

#endif
