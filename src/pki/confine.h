/* confine.h -- The roots of a federated trust domain, rewritten as trust
 * anchors for Envoy that vouch for that domain's identities only (ADR 100).
 * Any thread.  Its rules follow Envoy's releases, so apply must not use it. */
#ifndef QUORATE_PKI_CONFINE_H
#define QUORATE_PKI_CONFINE_H

#include "ca/ca.h"

/* Bytes of all foreign subjects, in equal shares for the domains.  Envoy lists
 * them in every CertificateRequest, of which Java reads 32 KiB. */
#define CONFINE_NAMES_MAX 24576

/* Is it another trust domain's, with at least one root? */
bool confine_is_federated(const struct ca_view *v, const struct ca_bundle *b);

/* Appends an anchor, as PEM, for each root of such a bundle that Envoy can use.
 * Copies of a renewed root share one, which depends on the time.
 * *left_out gets the first reason why one has none, or else E_OK.  It reads
 * certificates of up to 16 KiB.  Lack of memory shows in buf_check. */
void confine_bundle(struct buf *pem, const struct ca_view *v,
    const struct ca_bundle *b, uint64_t now_s, struct err *left_out);
/* When the same view may next give other anchors; UINT64_MAX: never. */
uint64_t confine_next_change_s(const struct ca_view *v, uint64_t now_s);

#endif
