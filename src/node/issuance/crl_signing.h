/* crl_signing.h -- Freezes and signs CRLs. */
#ifndef QUORATE_NODE_ISSUANCE_CRL_SIGNING_H
#define QUORATE_NODE_ISSUANCE_CRL_SIGNING_H

#include "wire/wire.h"

struct node;
struct peer;

#define NODE_CRL_PROPOSED 64
#define NODE_CRL_HEARD_MS 60000

struct crls {
	uint8_t everywhere[CA_KEY_ID_LEN]; /* that of this node's issuer */
	struct crl_proposed {
		uint8_t issuer[CA_KEY_ID_LEN];
		uint64_t number, at_ms;
	} proposed[NODE_CRL_PROPOSED];
};

/* Is a node with that issuer's key in reach, and able to apply the log? */
bool crl_signer_heard(struct node *n, const struct ca_issuer *is);
void crl_freeze_due(struct node *n); /* the leader */
/* A freeze was applied just now: the state is as it fixed it. */
void crl_frozen(struct node *n, const struct ca_freeze_crl *f);
void crl_sign_frozen(struct node *n);
/* Key ids of the issuers whose CRL is published here. */
size_t crl_published(struct node *n, struct span *out, size_t max);
void crl_note_published(
    struct node *n, struct peer *p, const struct wire_status *s);

#endif
