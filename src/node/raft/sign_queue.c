#include "node/raft/sign_queue.h"

#define SLOW_SIGNING_MAX 4 /* leaves */
#define SLOW_LEAF_MS (NODE_ANSWER_MS / 2 / SLOW_SIGNING_MAX)

static uint64_t last_leaf_ms; /* how long the signer had it */

/* The loop waits for a head or a CRL behind all leaves that the signer has:
 * few, where each takes milliseconds.  A slow HSM gets one at a time, or it
 * would sign each after its deadline. */
bool sign_queue_is_full(const struct node *n, const struct ca_issue *i)
{
	const char *token = n->datadir.config.issuer_key;
	bool hsm = token != NULL && token[0] != '\0';
	const struct ca_issuer *is;

	if (hsm && last_leaf_ms > SLOW_LEAF_MS)
		return signer_asked(n->signer) > 0;
	if (signer_asked(n->signer) < SLOW_SIGNING_MAX)
		return false;
	is = ca_view_issuer(n->view, i->issuer);
	return hsm || (is != NULL && (ca_key_kind(is->spki) &
					 (CA_KEY_P256 | CA_KEY_ED25519)) == 0);
}

void sign_queue_note(uint64_t taken_ms)
{
	last_leaf_ms = taken_ms;
}
