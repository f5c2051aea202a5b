/* records.c -- Records that this member's signer never signed, made from those
 * that it signed in batches.  A compromised node process has no issuer key. */
#include "traitor.h"

#include <stdlib.h>

#include "base/clock.h"
#include "pki/batch_proof.h"

#define TRIES 200 /* entries of its log that are looked at, each time */

/* A well-formed batch of this one certificate, under a key of its own. */
static enum code prove_alone(struct ca_issue *i, const struct pki_issuer *from,
    uint8_t proof[CA_PROOF_MAX], struct err *e)
{
	struct cert_batch b = {0};
	struct buf cert = {0};
	EVP_PKEY *key = NULL;
	enum code rc = pki_leaf_der(&cert, i, from, e);

	if (rc == E_OK && (rc = pki_key_new(CA_KEY_P256, &key, e)) == E_OK) {
		EVP_PKEY_CTX *signing = pki_signing_new(key);

		batch_proof_add(&b, buf_span(&cert));
		rc = batch_proof_sign(&b, signing, e);
		i->batch_proof =
		    span_of(proof, batch_proof_write(&b, 0, proof));
		EVP_PKEY_CTX_free(signing);
	}
	EVP_PKEY_free(key);
	buf_free(&cert);
	return rc;
}

/* Only the signature check stands between this record and the log. */
static enum code forge(struct traitor *t, struct ca_issue *i, struct err *e)
{
	static uint8_t proof[CA_PROOF_MAX];
	struct pki_issuer from;
	struct buf raw = {0};
	enum code rc = held_issuer(i->issuer, &from, e);

	i->uri.len--; /* shop/cart becomes shop/car */
	i->salt = traitor_random(t);
	ca_serial(i, i->serial);
	switch (traitor_below(t, 3)) {
	case 0: i->batch_proof = SPAN_EMPTY; break;
	case 1: rc = rc == E_OK ? prove_alone(i, &from, proof, e) : rc; break;
	default: break; /* a proof that the others have accepted before */
	}
	if (rc == E_OK)
		rc = wire_issue_encode(&raw, clock_unix_ms(), t->self, i, e);
	if (rc == E_OK)
		traitor_propose(
		    t, &(struct raft_entry){.data = {raw.p, raw.len}}, 1);
	buf_free(&raw);
	return rc;
}

enum code lie_records(struct traitor *t, struct err *e)
{
	static struct ca_entry entry;
	enum code rc = held_open(t, e);

	for (int k = 0; rc == E_OK && k < TRIES; k++) {
		struct raft_entry *held = held_entry(t);
		struct wire_memory *mem = NULL;

		if (held != NULL &&
		    wire_entry_decode(span_of(held->data.p, held->data.len),
			&entry, &mem, NULL) == E_OK &&
		    entry.kind == CA_ISSUE && entry.proposer == t->self &&
		    entry.u.issue.batch_proof.len > 0)
			rc = forge(t, &entry.u.issue, e);
		wire_free(mem);
		free(held);
	}
	return rc;
}
