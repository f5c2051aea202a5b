/* proposals.h -- Requests that end in a log entry. */
#ifndef QUORATE_NODE_RAFT_PROPOSALS_H
#define QUORATE_NODE_RAFT_PROPOSALS_H

#include "front/front.h"
#include "node/core/inbox.h"
#include "node/core/limits.h"
#include "pki/ocsp.h"

struct node;

enum proposal_kind {
	PROPOSAL_ISSUE,
	PROPOSAL_ADMIN,
	PROPOSAL_MARK,
	PROPOSAL_OWN /* nobody waits */
};
enum proposal_state {
	PROPOSAL_NEW,        /* not in the table */
	PROPOSAL_TO_SIGN,    /* waits in the sign queue */
	PROPOSAL_SIGNING,    /* the signer has it */
	PROPOSAL_TO_PROPOSE, /* raft has not taken it yet */
	PROPOSAL_PROPOSED,   /* waits to be applied */
	PROPOSAL_JOURNALED,  /* offline: waits for the journal's sync */
	PROPOSAL_LOGGED,     /* a mark, whose head wants signatures */
};

struct proposal {
	struct task task;
	struct node *node; /* PROPOSAL_ADMIN: once it waits for a quorum */
	struct proposal *prev, *next; /* by age */
	struct proposal *chain;       /* of the same bucket */
	enum proposal_kind kind;
	enum proposal_state state;
	uint64_t id; /* low bits: its slot */
	uint64_t came_ms, proposed_ms, first_proposed_us;
	/* In the order in which raft got them: of its last copy, and of the
	 * first that may still arrive. */
	uint64_t turn, first_turn;
	bool was_proposed;      /* it may be in the log, or still come */
	bool was_applied;       /* it is */
	struct ca_issue *issue; /* the asker's, until it is answered */
	bool offline;           /* it goes to the journal, not to raft */
	struct buf memory; /* what operators signed, or the journal's record */
	const struct ca_entry *unsigned_entry; /* or the asker's */
	struct buf signature; /* offline: what issue borrows until the sync */
	struct buf entry;
	uint8_t hash[SHA256_LEN]; /* of entry */
	front_issue_done *issued;
	front_admin_done *applied;
	front_mark_done *marked;
	uint64_t mark;
	struct store_read **read; /* of the state behind a mark; may be NULL */
	struct ca_db *db;         /* its tables */
	void *arg;
};

#define PROPOSAL_BUCKETS 4096
struct proposals { /* only proposals.c and its table write here */
	struct proposal *slots[NODE_PROPOSALS_MAX]; /* by id */
	struct proposal *buckets[PROPOSAL_BUCKETS]; /* by hash, once known */
	struct proposal *oldest, *newest;
	size_t n, issues_n, to_sign_n, to_propose_n, journaled_n;
	uint64_t last_id, last_turn;
	uint64_t applied_turn, heard_ms; /* of the last one that was applied */
	uint64_t issued;                 /* certificates released */
	uint64_t signer_answers;
	struct buf issuer_cert;   /* whose leaves were given out last */
	struct pki_issuer issuer; /* what was read from it, and borrows */
};

/* The callbacks of struct front_ops. */
void proposals_issue(
    void *ctx, struct ca_issue *i, front_issue_done *done, void *arg);
void proposals_entry(
    void *ctx, const struct ca_entry *en, front_admin_done *done, void *arg);
void proposals_admin(
    void *ctx, struct span signed_msg, front_admin_done *done, void *arg);
void proposals_mark(
    void *ctx, uint64_t number, front_mark_done *done, void *arg);
/* The same; when done is called, *read may have the state behind the mark. */
void proposals_mark_read(struct node *n, uint64_t number,
    struct store_read **read, struct ca_db *db, front_mark_done *done,
    void *arg);
/* An entry with a head was applied, and nothing after it. */
enum code proposals_read(struct node *n, struct err *e) MUST_CHECK;
/* A majority signed it: whoever waits for this mark gets it. */
void proposals_marked(struct node *n, const struct ca_signed_head *s);
/* An entry that the node itself proposes; takes entry. */
enum code proposals_propose(struct node *n, struct buf *entry, struct err *e);
/* The same, and done hears what came of it; not after an error. */
enum code proposals_propose_for(struct node *n, struct buf *entry,
    front_admin_done *done, void *arg, struct err *e);
/* Answers of the signer, and what waits for it.  An error: it is gone. */
enum code proposals_sign(struct node *n, struct err *e) MUST_CHECK;
void proposals_submit(struct node *n);   /* give raft what is ready */
void proposals_expire(struct node *n);   /* past their deadline */
void proposals_resubmit(struct node *n); /* another leader: propose again */
/* The node has gone offline: those who wait for a certificate are to ask again.
 */
void proposals_go_offline(struct node *n);
/* An entry of ours was applied. */
void proposals_applied(struct node *n, struct span raw,
    const struct ca_entry *entry, const struct ca_result *r);
void proposals_close(struct node *n);

#endif
