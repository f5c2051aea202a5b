/* chain.h -- The trust anchors, and the chain from an issuer to its anchor.
 * Every protocol and every published file takes them from here (ADR 70).
 * Spans are DER and borrow from the view.  Any thread. */
#ifndef QUORATE_PKI_CHAIN_H
#define QUORATE_PKI_CHAIN_H

#include "ca/ca.h"

#define PKI_ANCHORS_MAX (CA_LIST_MAX + 1)
#define PKI_CROSS_PATH_MAX 3 /* the cross-certificate and two CAs above it */
#define PKI_CHAIN_MAX (CA_UPSTREAM_MAX + PKI_CROSS_PATH_MAX)

struct pki_chain {
	struct span certs[PKI_CHAIN_MAX];
	size_t n;
};

/* The trust bundle: the root's anchor, then that of the next or previous root,
 * or the imported CAs.  None comes twice.  Returns how many there are. */
size_t pki_anchors(const struct ca_view *v, struct span out[PKI_ANCHORS_MAX]);
/* During a root rotation: workloads that loaded their anchors before the time
 * that this returns can reject the new root's certificates.  0: none does, as
 * between two own anchors, because of the cross-certificate. */
uint64_t pki_lacks_new_root_before_ms(
    const struct ca_view *v, uint64_t announced_ms);

/* The self-signed roots, which operators and join tokens pin: the root, then
 * the next or previous one. */
struct pki_chain pki_own_roots(const struct ca_view *v);

/* What TLS sends after a leaf and its issuer, without an anchor.  It may lead
 * to two anchors. */
struct pki_chain pki_chain_above(const struct ca_view *v, struct span issuer);
/* The same for a SPIFFE ID, whose peers check CRLs: see ca_chain_for_workloads.
 */
struct pki_chain pki_chain_above_workload(
    const struct ca_view *v, struct span issuer, uint64_t now_ms);
/* The same for a node's own certificate, which is replaced whenever this
 * changes and so can follow a rotation more closely. */
struct pki_chain pki_chain_above_node(
    const struct ca_view *v, struct span issuer);
/* The same for the bundle endpoint, whose clients have an earlier bundle.
 * cross: the root as the previous root certified it; may be empty. */
struct pki_chain pki_chain_above_endpoint(
    const struct ca_view *v, struct span issuer, struct span cross);
/* One path from the issuer to an anchor, both included. */
struct pki_chain pki_chain_to_anchor(
    const struct ca_view *v, struct span issuer);

/* The bundle's cross-certificate, if it has one, and the imported CAs between
 * that and their root. */
struct pki_chain pki_cross_path(const struct ca_bundle *b);
/* Whether one of these roots (PEM) signed a certificate of the chain. */
bool pki_chain_reaches(const struct pki_chain *c, struct span roots_pem);

/* Appends its certificates as PEM. */
enum code pki_chain_pem(
    struct buf *out, const struct pki_chain *c, struct err *e) MUST_CHECK;

#endif
