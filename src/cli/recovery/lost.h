/* lost.h -- a log goes on where it ends here, though others may have had more:
 * what that means, and who leaves. */
#ifndef QUORATE_CLI_LOST_H
#define QUORATE_CLI_LOST_H

#include "cli/recovery/volume.h"
#include "cli/change/recovery.h"

#define APPROVAL_OPTION                                                        \
	{                                                                      \
		"--approval", "FILE...",                                       \
		    "the approval request that an earlier run wrote, once "    \
		    "enough "                                                  \
		    "administrators have signed it (quorate sign)",            \
		    CLI_LIST                                                   \
	}

/* What `recover --alone` and `snapshot restore` share.  A dry run takes every
 * step but the last, which stores the entries.  Starts as {0}. */
struct lost {
	struct cli_args *a;
	struct session *s;
	struct volume volume;
	struct log_facts facts; /* lost_close drops their JSON */
	struct recovery recovery;
	json_t *entries; /* from lost_order, for the volume */
	bool requested;  /* lost_order failed, and wrote an approval request */
	size_t issuers_revoked; /* by the entries */
	struct ca_replay *after; /* trust with the entries */
	const struct ca_view *view_after;
};

enum code lost_open(
    struct lost *l, struct cli_args *a, struct err *e) MUST_CHECK;
/* Returns as volume_close. */
enum code lost_close(struct lost *l, enum code rc, struct err *e) MUST_CHECK;

/* The Unix time with which a recovery dates what it signs.  Either of this
 * machine's and the node's clock may be wrong, and only a date in the future
 * stops TLS, so it is the earlier one. */
uint64_t lost_now_ms(const struct lost *l);

/* So many of lost_order's commands may recover shared issuers. */
#define LOST_SHARED_MAX (CA_LONG_BATCH_MAX - CA_BATCH_MAX)
/* The recovery copies of a shared issuer that is in use; NULL: it has none. */
const json_t *lost_copies(const struct lost *l, const struct ca_issuer *is);
/* Would the node that stays issue with a key that has been revoked since? */
bool lost_signs_with_revoked(const struct lost *l);
/* Prints the nodes that are removed, and what may be missing. */
void lost_tell(const struct lost *l);
/* Makes the entries that remove every member but one, and checks each against
 * the trust after the one before.  The first begins with these n commands. Each
 * is an --approval if there is one left, and is otherwise signed here.  Nothing
 * is sent to the volume. */
enum code lost_order(struct lost *l, const struct ca_node *stays,
    const struct ca_admin *first, size_t n, struct err *e) MUST_CHECK;
/* After the recovery: the file `servers` names the node that stays and none of
 * the others, and the directory forgets the trust changes that were undone,
 * except revocations of issuers.  The recovery is done by then, so a failure is
 * only a warning. */
void lost_follow(const struct session *s, const struct recovery *r,
    const struct ca_node *stays);
/* What the operator must do next, as a list of sentences; the caller drops it.
 */
json_t *lost_steps(const struct lost *l, const struct ca_node *stays);
void lost_tell_steps(const struct lost *l, const json_t *steps);
/* One sentence on what is lost.  are: its verb, such as "would be". */
void lost_tell_cost(const struct lost *l, const char *are);

#endif
