/* pem_compare.h -- Compares the roots, CRLs and certificates in a cluster with
 * what the CA publishes.  OpenSSL parses them; at most PEM_BLOCKS_MAX blocks of
 * a text count.  Signatures are not verified: this finds mistakes, and whoever
 * can forge a ConfigMap can as well remove its mount. */
#ifndef QUORATE_CLI_DOCTOR_PEM_COMPARE_H
#define QUORATE_CLI_DOCTOR_PEM_COMPARE_H

#include <jansson.h>

#include "ca/ca.h"
#include "pki/foreign/ztunnel.h"

#define PEM_BLOCKS_MAX 1024

/* Of several faults, the first in this list is reported. */
enum pem_state {
	PEM_MISSING,    /* the text is empty */
	PEM_MALFORMED,  /* it has no block, or one that does not parse */
	PEM_FOREIGN,    /* nothing in it is the CA's */
	PEM_EXPIRED,    /* a CRL, or the certificate */
	PEM_INCOMPLETE, /* it lacks a root, a CA's CRL, or the DNS name */
	PEM_BEHIND,     /* a CRL lacks a revocation; a root is not published */
	PEM_OLD,        /* a CRL was replaced long ago by one that adds none */
	PEM_UNCOMPARED, /* well-formed, but the CA's could not be read */
	PEM_CURRENT
};

/* published: PEM; empty if the CA could not be read. */
enum pem_state pem_compare_roots(struct span text, struct span published);
enum pem_state pem_compare_crls(
    struct span text, struct span published, uint64_t now_s);
/* {KEY ID: true} for the issuers that have a void CRL in the text, which
 * pem_compare_crls takes for current.  NULL: out of memory. */
json_t *pem_void_issuers(struct span text);
/* text is a server's chain.  It must be valid now for the DNS name, and lead to
 * one of the roots. */
enum pem_state pem_compare_serving(
    struct span text, struct span roots, const char *name, uint64_t now_s);

/* Removes from the published CRLs those of corporate CAs that are under no
 * trust anchor.  No proxy looks at them, so they may have expired. */
enum code pem_drop_unused_crls(
    struct buf *published, const struct ca_view *v, struct err *e) MUST_CHECK;

/* E_UNSUPPORTED: one of these CRLs fails that check. */
enum code pem_check_for_ztunnel(
    struct span text, ztunnel_check *check, struct err *e) MUST_CHECK;

#endif
