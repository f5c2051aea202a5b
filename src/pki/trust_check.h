/* trust_check.h -- Verifies every chain in use against the roots and CRLs that
 * a view publishes, as the mesh's verifiers would (ADR 91).  It depends on the
 * clock and on OpenSSL's verifier, so apply must not use it.  Any thread. */
#ifndef QUORATE_PKI_TRUST_CHECK_H
#define QUORATE_PKI_TRUST_CHECK_H

#include "pki/foreign/path_check.h"

#define TRUST_FINDINGS_MAX 32

struct trust_finding {
	uint8_t ca[SHA256_LEN]; /* hash of the certificate whose chain fails */
	enum path_fault fault;
	bool unused; /* it is the next root's chain, which nobody sends yet */
	char text[200];      /* who rejects what, and why */
	const char *way_out; /* static */
};

/* A CA has at most one.  Those past the limit are left out. */
struct trust_findings {
	struct trust_finding list[TRUST_FINDINGS_MAX];
	size_t n;
};

/* Without `istio`, what only Go, Envoy or ztunnel rejects is no finding.
 * Errors: E_NOMEM. */
enum code trust_check_view(const struct ca_view *v, uint64_t now_s, bool istio,
    struct trust_findings *out, struct err *e) MUST_CHECK;
/* Only what the change from one view to the other would break.  A chain that
 * fails already never stands in the way of a repair, unless the change
 * puts it into use. */
enum code trust_check_change(const struct ca_view *before,
    const struct ca_view *after, uint64_t now_s, bool istio,
    struct trust_findings *out, struct err *e) MUST_CHECK;

#endif
