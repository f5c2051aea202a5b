/* issuer_keys.h -- the issuers to come: a node's signer makes their keys in
 * advance, and the root signs a certificate for each while its key is open. */
#ifndef QUORATE_PKI_ISSUER_KEYS_H
#define QUORATE_PKI_ISSUER_KEYS_H

#include "ca/model/issuer_exts.h"
#include "pki/pki.h"

#define ISSUER_PROOF_CONTEXT "quorate issuer proof v1" /* with its NUL */
#define ISSUER_PROOF_LEN (sizeof(ISSUER_PROOF_CONTEXT) + CA_MESH_KEY_LEN)

/* What is signed with such a key to show that the node has it: its mesh key, so
 * that no other node can use it. */
void issuer_proof_text(
    uint8_t out[ISSUER_PROOF_LEN], const uint8_t mesh_key[CA_MESH_KEY_LEN]);
/* Does the node with that mesh key have them all?  E_INVAL. */
enum code issuer_keys_check(const struct ca_issuer_keys *k,
    const uint8_t mesh_key[CA_MESH_KEY_LEN], struct err *e) MUST_CHECK;
/* What the signer of a member signs with its log key when it is asked for them:
 * else a captured node process could bring keys of its own. */
bool issuer_keys_text(struct buf *out, const struct ca_issuer_keys *k);
/* Did that member's signer?  And has the node them all?  E_DENIED, E_INVAL. */
enum code issuer_keys_check_member(const struct ca_issuer_keys *k,
    const struct ca_node *n, struct span sig, struct err *e) MUST_CHECK;

/* Certificates for the keys, in order: the first begins at from_s, each next
 * one a month before the last ends, until until_s is covered, the keys have run
 * out or the root ends. */
struct issuer_plan {
	EVP_PKEY *root_key;
	struct span root_cert, trust_domain, cluster;
	unsigned flags; /* enum pki_issuer_flags */
	uint64_t from_s, until_s;
	uint64_t end_s; /* of the corporate chain: none outlives it; 0: none */
	struct ca_issuer_exts exts;
	/* The corporate chain, whose directoryName constraints apply. */
	const struct span *above;
	size_t above_n;
	/* For an istiod, which signs what it likes: servers' names only below
	 * this, and no addresses, or it could be taken for a node. */
	struct span delegated_dns;
	/* In place of that, the whole extension: shared_constraints_put. */
	struct span constraints;
};
/* Five years from now on, as that state wants them; it borrows from v, and has
 * no root_key yet. */
struct issuer_plan issuer_plan_of(
    const struct ca_view *v, struct span cluster, uint64_t now_s);
/* E_CONFLICT: the corporate chain has expired at p->from_s. */
enum code issuer_plan_check(
    const struct issuer_plan *p, struct err *e) MUST_CHECK;
/* life_s, or as much of it as the corporate chain lasts from from_s on. */
uint64_t issuer_plan_life_s(
    const struct issuer_plan *p, uint64_t from_s, uint64_t life_s);
/* One certificate, which ends with the root at the latest.  The plan's times
 * are not used. */
enum code issuer_cert_make(struct buf *der, const struct issuer_plan *p,
    struct span spki, uint64_t from_s, uint64_t life_s,
    struct err *e) MUST_CHECK;
/* An issuer's certificate as the next root signs it.  Key, subject, times,
 * serial and constraints stay, so that its CRL and a root's CRL mean both.
 * Errors: E_DENIED if the corporate chain does not permit its subject. */
enum code issuer_cert_again(struct buf *der, const struct issuer_plan *p,
    struct span issuer_cert, struct err *e) MUST_CHECK;
/* What issuer_cert_again() keeps, and a new certificate has from its plan. */
enum issuer_facts {
	ISSUER_END = 1,
	ISSUER_LIMITS = 2, /* path length and name constraints */
};
/* Would the plan give that issuer the same extensions, and those facts?  It
 * needs no root key.  Errors: E_CONFLICT, with the difference. */
enum code issuer_cert_check(const struct issuer_plan *p,
    struct span issuer_cert, unsigned facts, struct err *e) MUST_CHECK;
/* Have they the same extensions, apart from their own key identifiers? */
bool issuer_certs_alike(struct span one, struct span other);
struct issuer_certs {
	struct buf der[CA_ISSUERS_AHEAD];
	size_t n;
};
enum code issuer_certs_make(struct issuer_certs *out,
    const struct issuer_plan *p, const struct ca_issuer_keys *keys,
    struct err *e) MUST_CHECK;
void issuer_certs_free(struct issuer_certs *c); /* also after an error */

#endif
