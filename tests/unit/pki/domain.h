/* domain.h -- a trust domain with real keys, whose entries anybody may have
 * signed, rightly or not: for tests that apply entries with the real
 * cryptography.  Keys are the same in every run.  No cmocka here: a fuzz
 * target uses it too. */
#ifndef TESTS_PKI_DOMAIN_H
#define TESTS_PKI_DOMAIN_H

#include "../must.h"
#include "ca/apply/responder.h"
#include "pki/ocsp.h"

#define DOMAIN "td"
#define DOMAIN_NODES 3             /* ids 1 to 3; Genesis has the first */
#define DOMAIN_OPERATORS 3         /* Genesis has the first */
#define DOMAIN_T0 1795600000000ULL /* when Genesis is */

enum domain_key {
	KEY_ROOT,
	KEY_OPERATOR,                                 /* the first of them */
	KEY_ISSUER = KEY_OPERATOR + DOMAIN_OPERATORS, /* that of node 1 */
	KEY_API = KEY_ISSUER + DOMAIN_NODES,
	KEY_LEAF = KEY_API + DOMAIN_NODES,
	DOMAIN_KEYS,
};

struct domain {
	EVP_PKEY *key[DOMAIN_KEYS];
	struct buf spki[DOMAIN_KEYS];
	struct buf root, issuer[DOMAIN_NODES]; /* DER */
	struct buf root_crl;                   /* number 1, of nobody */
	struct ca_level level;                 /* of Genesis; zeroes: 1.0's */
	struct ca_upstream upstream;           /* of Genesis */
	unsigned founders;                     /* its further administrators */
};
void domain_make(struct domain *d);
void domain_free(struct domain *d);

/* How a signature goes wrong. */
enum domain_sign {
	SIGN_WELL,
	SIGN_NOWHERE, /* the verification ends in the point at infinity */
	SIGN_FLIPPED, /* one bit */
	SIGN_OTHER,   /* another key */
	SIGN_EMPTY,
	SIGN_WAYS,
};
/* Appends. */
void domain_sign(const struct domain *d, struct buf *sig, enum domain_key key,
    struct span msg, enum domain_sign way);

/* The root's CRL with that number lists the issuers of nodes 1 to n. */
void domain_root_crl(
    const struct domain *d, struct buf *der, uint64_t number, unsigned n);

/* Rows as an operator would send them; spans borrow from d. */
void domain_node(const struct domain *d, struct ca_node *n, uint64_t id);
void domain_cluster(const struct domain *d, struct ca_cluster *c, unsigned i);
void domain_operator(const struct domain *d, struct ca_operator *o, unsigned i);
struct ca_policy domain_policy(void);

/* The workload web of cluster east asks node for an hour; salt: the how manyth
 * of its certificates this is.  The caller changes what it likes, and then the
 * issuer signs: i borrows from sig. */
void domain_issue(const struct domain *d, struct ca_issue *i, unsigned node,
    uint64_t now_ms, uint64_t salt);
void domain_leaf(const struct domain *d, struct ca_issue *i, unsigned node,
    enum domain_sign way, struct buf *sig);

/* The next CRL of node's issuer, after c (NULL: the first); *now_ms moves to
 * when it is due. */
void domain_freeze(const struct domain *d, struct ca_freeze_crl *f,
    unsigned node, const struct ca_crl *c, uint64_t *now_ms);

/* As signer_sign_responder, by the first issuer. */
void domain_responder(const struct domain *d, struct ca_responder *r,
    enum domain_sign way, struct buf *sig);

/* Entries: their bytes, appended to out. */
/* Who is to vote has signed a head of that time. */
void domain_member(
    struct buf *out, uint64_t node, enum ca_member to, uint64_t time_ms);
void domain_genesis(
    const struct domain *d, struct buf *out, enum domain_sign way);
struct domain_envelope {
	const struct ca_admin *commands;
	size_t n;
	uint64_t time_ms, proposer, expires_ms;
	uint8_t nonce[CA_NONCE_LEN];
	struct span chain;  /* as struct ca_envelope */
	unsigned operators; /* a bit for each that signs */
	enum domain_sign way;
};
void domain_admin(
    const struct domain *d, struct buf *out, const struct domain_envelope *env);
/* Signs it with the log key of s->from. */
void domain_share(struct ca_share *s);

#endif
