/* upstream_crl.h -- The CRL of a CA above this trust domain: what it says, and
 * when it takes the place of another (docs/internals/adr/0072).  Pure. */
#ifndef QUORATE_CA_MODEL_UPSTREAM_CRL_H
#define QUORATE_CA_MODEL_UPSTREAM_CRL_H

#include "ca/model/upstream.h"

/* Bytes of DER.  As PEM, two such CRLs leave a third of Istio's ConfigMap. */
#define CA_UPSTREAM_CRL_MAX (256U << 10)
#define CA_CRL_REASON_HOLD 6 /* RFC 5280 §5.3.1: it may be lifted */

/* What a CRL says of one certificate.  Spans borrow from the CRL. */
struct ca_crl_facts {
	uint64_t this_s, next_s;
	/* When AD CS means to publish the next one; 0: the CRL does not say. */
	uint64_t publish_s;
	struct span number; /* content of the INTEGER; empty: it has none */
	size_t entries;
	/* It lists the certificate, or the self-signed root that signed it. */
	bool revoked;
	bool root_revoked; /* the latter only */
	unsigned reason;
	uint64_t revoked_s;
	/* Static text: why Envoy would refuse every peer with this CRL although
	 * it is valid; or NULL. */
	const char *envoy_flaw;
	/* Its issuer has the CA's name.  Only this is set for a refused CRL. */
	bool same_name;
};

/* A certificate of a corporate chain, and the CRL that covers it.  Spans borrow
 * from a view. */
struct ca_crl_link {
	bool current; /* above the root; else above the next or the last one */
	bool anchors; /* its corporate root is a trust anchor */
	bool repeats; /* an earlier link has the same CA */
	size_t depth; /* 0: cert is the subordinate certificate */
	uint8_t id[SHA256_LEN];    /* of the CA, as in struct ca_upstream */
	struct span cert, ca_cert; /* DER */
	struct span url, crl;      /* as configured, or empty; DER */
	struct ca_crl_facts facts; /* zeroes if the CRL does not cover cert */
};
#define CA_CRL_LINKS_MAX (2 * (CA_UPSTREAM_MAX - 1))

/* Can verifiers use it at that time?  E_STALE: it has expired.  E_UNAVAILABLE:
 * its thisUpdate has not come. */
enum code ca_crl_in_force(
    const struct ca_crl_facts *c, uint64_t now_s, struct err *e) MUST_CHECK;
/* Can a mesh that trusts the corporate root use it?  E_UNSUPPORTED.  A CRL that
 * revokes the chain is always usable: the mesh is meant to fail. */
enum code ca_crl_suits_envoy(
    const struct ca_crl_facts *c, struct err *e) MUST_CHECK;
/* Is c newer than old, another CRL of the same CA?  E_CONFLICT. */
enum code ca_crl_replaces(const struct ca_crl_facts *c,
    const struct ca_crl_facts *old, struct err *e) MUST_CHECK;
/* The name that RFC 5280 §5.3.1 gives any reason code. */
const char *ca_crl_reason_name(unsigned reason);

#endif
