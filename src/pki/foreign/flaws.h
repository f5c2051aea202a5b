/* flaws.h -- The parts of a corporate chain, and the tests that the table in
 * verifiers.c applies to them.  Spans borrow from the chain. */
#ifndef QUORATE_PKI_FLAWS_H
#define QUORATE_PKI_FLAWS_H

#include "pki/foreign/foreign.h"

struct flaw_ca {
	struct foreign_cert cert;
	struct span der, crl;                /* crl: its own; may be empty */
	const struct flaw_ca *above, *below; /* NULL at the chain's ends */
	struct span trust_domain;
};

enum part_kind {
	PART_CERT,      /* value: its signature algorithm */
	PART_ATTRIBUTE, /* of its subject or issuer; tag 0: an empty RDN */
	PART_EXTENSION,
	PART_ALT_NAME,
	PART_SUBTREE, /* of its name constraints */
	PART_CRL,     /* value: its signature algorithm */
	PART_CRL_EXTENSION,
	PART_ENTRY_EXTENSION, /* oid empty: an empty list of them */
};

/* GeneralName (RFC 5280 §4.2.1.6) */
enum {
	TAG_EMAIL = DER_CONTEXT_0 + 1,
	TAG_DNS = DER_CONTEXT_0 + 2,
	TAG_DIRECTORY = DER_CONSTRUCTED_0 + 4,
	TAG_URI = DER_CONTEXT_0 + 6,
	TAG_IP = DER_CONTEXT_0 + 7,
};

struct part {
	enum part_kind kind;
	const struct flaw_ca *ca;
	struct span oid, value;
	unsigned tag;           /* of a string or GeneralName */
	int nid;                /* of an extension */
	uint8_t critical;       /* the byte of its BOOLEAN; 0 without one */
	bool repeated;          /* its OID comes again */
	bool excluded, bounded; /* a subtree with a minimum or maximum */
	bool version_1;         /* of a CRL */
};

/* ---- flaw_parts.c ---- */

typedef void part_fn(void *arg, const struct part *p);
/* Both stop at what is malformed.  False: that is the CRL's outline. */
void parts_of_cert(const struct flaw_ca *ca, part_fn *fn, void *arg);
bool parts_of_crl(const struct flaw_ca *ca, part_fn *fn, void *arg);
/* Only its name constraints' subtrees. */
void parts_of_constraints(const struct flaw_ca *ca, part_fn *fn, void *arg);
/* OpenSSL's form of an OID's content, for ASN1_OBJECT_free; or NULL. */
ASN1_OBJECT *part_object(struct span oid);

/* True: the part has the flaw that its row in verifiers.c describes. */
typedef bool flaw_test(const struct part *p);

/* ---- flaw_fields.c ---- */

flaw_test flaw_not_v3, flaw_after_v3, flaw_negative_serial, flaw_unique_ids,
    flaw_issuer_respelled, flaw_name_shared, flaw_rsa_without_null,
    flaw_large_exponent, flaw_odd_salt, flaw_ed25519_parameters,
    flaw_unusual_parameters, flaw_not_in_ring, flaw_large_arc, flaw_ber_flag,
    flaw_repeated, flaw_never_critical, flaw_critical_for_go,
    flaw_critical_for_envoy, flaw_critical_for_ztunnel, flaw_malformed_for_go,
    flaw_malformed_for_envoy, flaw_malformed_for_ztunnel, flaw_long_path,
    flaw_relative_point, flaw_bad_policy, flaw_explicit_policy,
    flaw_other_authority, flaw_version_1, flaw_crl_malformed_for_envoy;

/* ---- flaw_names.c ---- */

flaw_test flaw_string_for_go, flaw_string_for_envoy, flaw_alt_malformed,
    flaw_alt_unmatched_by_go, flaw_alt_unmatched_by_envoy,
    flaw_alt_unmatched_by_ztunnel, flaw_subtree_malformed,
    flaw_subtree_unknown_to_go, flaw_subtree_excludes_mesh,
    flaw_subtree_for_envoy, flaw_subtree_over_odd_mesh, flaw_subtree_of_hosts,
    flaw_subtree_uri, flaw_subtree_directory, flaw_subtree_for_ztunnel;
/* Does Go's crypto/x509 read a GeneralName with that tag? */
bool flaw_go_knows(unsigned tag);

#endif
