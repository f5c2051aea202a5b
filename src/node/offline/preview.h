/* preview.h -- The certificates that the merge of this node's journal would
 * revoke.  The log's own rules decide that, on a state that is then discarded.
 * Owned by the node loop, unless a function says otherwise. */
#ifndef QUORATE_NODE_OFFLINE_PREVIEW_H
#define QUORATE_NODE_OFFLINE_PREVIEW_H

#include "ca/model/crl_rows.h"

struct ca;
struct journaled;
struct node;

/* Replaced under the node's shared lock. */
struct merge_preview {
	struct previewed {
		uint8_t issuer[CA_KEY_ID_LEN];
		struct crl_rows rows; /* unexpired; also those of the log */
	} * issuers;
	size_t n;
	size_t added;            /* rows that the preview before it lacked */
	uint64_t made_ms, index; /* Unix time, and the log index by then */
};

/* The entries of the offline CRLs, held or logged.  The log revokes them only
 * with their node's next CRL, which a lost node never signs. */
struct offline_listed {
	struct merge_preview all;
	uint64_t edition, indexes; /* of the CRLs that it was made of */
};

/* Cheap unless those CRLs have changed.  Errors: E_NOMEM, E_CORRUPT. */
enum code preview_update_listed(struct node *n, struct err *e);
void preview_free(struct node *n);

/* Takes time in proportion to the journal.  A crash in it counts as one at a
 * poison entry.  Errors: E_UNAVAILABLE after too many of those; E_NOMEM, and
 * those of the store and the journal. */
enum code preview_update(struct node *n, struct err *e) MUST_CHECK;
void preview_clear(struct node *n);

/* The same with one more revocation.  If the log would take that, this calls
 * keep, which must journal it; so one that ends the process is in no journal.
 * Errors: also the log's refusal, and those of keep. */
typedef enum code preview_keep_fn(struct node *n, void *arg, struct err *e);
enum code preview_with(struct node *n, struct journaled *revocation,
    preview_keep_fn *keep, void *arg, struct err *e) MUST_CHECK;

/* Borrows until the next update. */
struct crl_rows preview_of(
    const struct node *n, const uint8_t issuer[CA_KEY_ID_LEN]);

/* The rest is for any thread, and also counts what offline CRLs list.  This
 * makes searches of ca do so. */
void preview_lend(struct node *n, struct ca *ca);
/* issuer: NULL for any.  out may be NULL. */
bool preview_revokes(void *ctx, const uint8_t *issuer,
    const uint8_t serial[CA_SERIAL_LEN], struct ca_revoked *out);

#endif
