/* node_view.h -- What only a node knows of its state, from GET /v1/view: how
 * far it has signed and published, and who holds the shared issuers' keys. What
 * operators have signed comes from session_trust() instead.
 *
 * It takes any JSON.  Everything borrows from that, and texts are never NULL.
 */
#ifndef QUORATE_CLI_ANSWERS_NODE_VIEW_H
#define QUORATE_CLI_ANSWERS_NODE_VIEW_H

#include "ca/model/types.h"
#include "cli/answers/yes_no.h"

#define VIEW_PATH "/v1/view"

struct node_view {
	const json_t *json; /* for the functions below */
	uint64_t applied;
	struct yes_no revoking;  /* a large revocation is not finished */
	struct yes_no publishes; /* to a directory or a cluster */
	uint64_t published;      /* up to that log index */
	uint64_t objects_behind;
	size_t crls_n;
	/* Where it does not publish them, as {CLUSTER/NAMESPACE: reason}, or
	 * NULL.  A node of 1.0 does not tell. */
	bool tells_lacking;
	json_t *lacks_roots, *lacks_crls;
	const json_t *rootless; /* the names in lacks_roots, as an array */
};

struct issuer_view {
	const char *key_id, *name, *not_after;
	bool revoked, node_removed;
	/* The rest is only of a shared issuer. */
	struct yes_no held;  /* some member has its key */
	struct yes_no ready; /* enough have, and it has a CRL */
	size_t holders_n, copies_n;
	uint64_t holders_needed;
	bool has_current_copy; /* for the present recovery key */
	json_t *holders;       /* their IDs, to print */
	const json_t *copies;  /* for recovery_key_rewrap() */
};

struct crl_view {
	struct issuer_view issuer; /* only key_id, for the root's */
	uint64_t dirty_index, content_index, signed_index, entries;
};

struct node_view node_view_of(const json_t *answer);
struct issuer_view node_view_issuer(
    const struct node_view *v, const uint8_t key_id[CA_KEY_ID_LEN]);
/* i is below v->crls_n. */
struct crl_view node_view_crl(const struct node_view *v, size_t i);
/* Does the action at that log index wait for an acknowledgement? */
bool node_view_is_flagged(const struct node_view *v, uint64_t index);
/* It is revoked or has expired, so it signs no more CRLs. */
bool issuer_view_is_over(const struct issuer_view *is);

#endif
