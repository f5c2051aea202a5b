/* offline.h -- Issuance without a quorum (ADR 69): when this node is offline,
 * what it may then issue, and what waits in its journal.  Owned by the node
 * loop, unless a function says otherwise. */
#ifndef QUORATE_NODE_OFFLINE_OFFLINE_H
#define QUORATE_NODE_OFFLINE_OFFLINE_H

#include <stdatomic.h>

#include "store/journal_record.h"
#include "node/offline/blocks.h"
#include "node/offline/crls.h"
#include "node/offline/enforce.h"
#include "node/offline/preview.h"
#include "node/offline/suspended.h"
#include "node/offline/tally.h"

struct front_journaled;
struct node;

struct offline_state {
	struct journal *_Atomic journal;
	atomic_uint_fast64_t since_ms; /* Unix time; 0: this node is online */
	/* Monotonic: when it last went online, and last had no leader. */
	uint64_t online_ms, leaderless_ms;
	bool relapsed;        /* it went offline right after going online */
	atomic_size_t merged; /* records that need no more merging */
	size_t under_way;     /* requests that will be journaled */
	uint64_t newest_ms;   /* time of the last certificate */
	struct offline_tally tally;
	struct offline_block *blocks;
	size_t blocks_n, blocks_cap;
	struct suspensions suspended; /* replaced under the shared lock */
	uint64_t revoked_ms;          /* time of the newest revocation */
	uint64_t lifted_ms;           /* and of the latest lift */
	uint64_t admitted; /* ID of the last proposal before that one */
	struct merge_preview preview;
	struct offline_listed listed;
	struct enforcement enforcement;
	struct offline_crls crls;
	/* Why the log will never have all certificates; empty: it will. */
	char lost[200];
	char unprepared[200]; /* why no journal could be begun; or empty */
	char refused[200];    /* why the log refused a revocation; or empty */
};

/* Before any entry is applied.  Errors: E_IO, E_NOMEM. */
enum code offline_start(struct node *n, struct err *e) MUST_CHECK;
void offline_stop(struct node *n);

/* A duty: while the policy has a window, a journal can be begun. */
void offline_prepare(struct node *n);
/* Goes offline or online, as is due.  True: it has just gone offline. */
bool offline_watch(struct node *n);

/* Records that the log lacks. */
size_t offline_waiting(const struct node *n);
/* The revocations, lifts and suspensions among them. */
size_t offline_revocations(const struct node *n);
/* Does the log have every certificate that this node has issued? */
bool offline_is_complete(const struct node *n);
/* All is merged, and under a signed tree head: empties the journal. */
enum code offline_clear(struct node *n, struct err *e) MUST_CHECK;
/* A journaled certificate will never be logged. */
void offline_lose(struct node *n, const char *why);
/* Nor will a revocation that this node accepted offline. */
void offline_refuse(struct node *n, const char *why);

/* May this be signed, by the state and by the journal?  If the node is offline,
 * it sets i->offline_ms and may shorten i->ttl_s, and *record gets what
 * offline_append needs. */
enum code offline_may_issue(struct node *n, struct ca_issue *i,
    struct buf *record, struct err *e) MUST_CHECK;
/* The certificate may be given out after offline_sync. */
enum code offline_append(struct node *n, const struct ca_issue *i,
    struct buf *record, struct span entry, struct err *e) MUST_CHECK;
enum code offline_sync(struct node *n, struct err *e) MUST_CHECK;

/* Indexes a record that is in the journal at that position. */
enum code offline_note(struct node *n, size_t at, const struct journaled *r,
    struct err *e) MUST_CHECK;

/* The callbacks of struct front_ops; any thread. */
enum code offline_next(
    void *ctx, uint64_t *cursor, struct buf *entry, struct err *e);
enum code offline_find(void *ctx, const uint8_t serial[CA_SERIAL_LEN],
    struct buf *entry, struct err *e);
enum code offline_revoke(void *ctx, struct span signed_msg,
    struct front_journaled *out, struct err *e);

#endif
