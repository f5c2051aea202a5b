/* federation.h -- When the roots that nodes fetch from a bundle endpoint come
 * into force (docs/internals/adr/0099).  Pure. */
#ifndef QUORATE_CA_APPLY_FEDERATION_H
#define QUORATE_CA_APPLY_FEDERATION_H

#include "ca/ca.h"

#define CA_SIGHTING_LIFE_MS (3600 * 1000ULL)
#define CA_SIGHTINGS_PER_H 120 /* of one node, for one trust domain */
#define CA_SEQUENCE_WENT_BACK                                                  \
	"its spiffe_sequence went back from %llu to %llu; if that trust "      \
	"domain was reset, repeat quorate federate add"

/* The trust domain of the server's SPIFFE ID; empty if that is malformed. */
struct span ca_endpoint_domain(const struct ca_endpoint *p);
/* Do that node's sightings count?  n may be NULL. */
bool ca_endpoint_counts(const struct ca_endpoint *p, const struct ca_node *n);
/* May operators set b's endpoint?  E_INVAL with the reason. */
enum code ca_endpoint_check(const struct ca_view *v, const struct ca_bundle *b,
    struct err *e) MUST_CHECK;

/* What the node signs; b is the view's bundle of that trust domain. */
bool ca_sighting_input(
    struct buf *out, const struct ca_bundle *b, const struct ca_sighting *s);
/* Have the nodes agreed on exactly these roots? */
bool ca_sighting_in_force(const struct ca_view *v, const struct ca_sighting *s);
/* Would apply take it at that time, if it were signed?  Otherwise out says why
 * not, and CA_REPEATED means that it says nothing new. */
bool ca_sighting_check(const struct ca_view *v, const struct ca_sighting *s,
    uint64_t now_ms, struct ca_result *out);

/* ---- For the rest of src/ca ---- */

enum code apply_sighting(struct ca *ca, const struct ca_sighting *s,
    struct ca_result *out, struct err *e) MUST_CHECK;
/* Stores an operators' bundle, and voids the sightings for the one before. */
enum code federation_put_bundle(struct ca *ca, const struct ca_view *v,
    const struct ca_bundle *b, struct err *e) MUST_CHECK;

#endif
