/* verifiers.h -- What the verifiers of a mesh reject in a corporate chain and
 * its CRLs.  It needs no clock and no key.  Any thread.  Its rules follow other
 * people's releases, so apply must not use it.
 *
 * It judges what the verifiers differ on.  Signatures, dates, revocations, key
 * usages, path lengths and missing CRLs are the caller's to check. */
#ifndef QUORATE_PKI_VERIFIERS_H
#define QUORATE_PKI_VERIFIERS_H

#include "ca/model/upstream.h"

enum verifier {
	VERIFIER_GO,      /* crypto/x509, in istiod and Istio's agent */
	VERIFIER_ENVOY,   /* BoringSSL */
	VERIFIER_ZTUNNEL, /* rustls-webpki */
	VERIFIERS
};

/* DER, borrowed, in the order of struct ca_upstream. */
struct verifiers_chain {
	const struct span *certs; /* ours first, the corporate root last */
	size_t n;                 /* at most CA_UPSTREAM_MAX */
	/* NULL, or n - 1 of them: crls[i] covers certs[i], and may be empty. */
	const struct span *crls;
	/* If not, proxies use neither the root nor the CRLs, and only parse the
	 * other certificates. */
	bool anchored;
	struct span trust_domain; /* may be empty */
};

/* Each is E_OK, or the first reason, with the verifier, the CA and a remedy. */
struct verifiers_verdict {
	struct err rejects[VERIFIERS]; /* the mesh does not work */
	/* It works, but Go cannot use a CRL, Envoy rejects certificates with an
	 * IP address or DNS name, or ztunnel ignores all CRLs. */
	struct err limits[VERIFIERS];
};

/* It reads certificates of up to 16 KiB and CRLs of up to CA_UPSTREAM_CRL_MAX
 * bytes.  Every verifier counts as rejecting one that it cannot read. */
void verifiers_judge(
    const struct verifiers_chain *chain, struct verifiers_verdict *out);

#endif
