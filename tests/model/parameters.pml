/* parameters.pml -- What a row of searches.txt can set, and the defaults. */

#ifndef NODES
#define NODES 2
#endif
#ifndef OFFLINE_ISSUERS
#define OFFLINE_ISSUERS NODES /* the first so many nodes issue offline */
#endif
#ifndef CERTS
#define CERTS 2 /* at most 3 */
#endif
#ifndef RENEWALS
#define RENEWALS 0 /* 1: a certificate may renew another; 2: it must */
#endif

/* Times are in ticks.  The clock runs from 0 to TICKS. */
#ifndef TICKS
#define TICKS 2
#endif
#ifndef WINDOW
#define WINDOW 2
#endif
#ifndef TTL
#define TTL 1 /* valid in the tick of issuance and TTL more */
#endif
#ifndef CRL_LIFE
#define CRL_LIFE 3 /* the seven days */
#endif
#ifndef ORDER_LIFE
#define ORDER_LIFE 0
#endif
#ifndef POLICY_CHANGES
#define POLICY_CHANGES 0 /* how often operators may change the window */
#endif

/* Revocations: how many, and which kind they may have. */
#define BLOCK 1
#define SERIAL 2
#define SELECTION 4
#define ANY 7
#define NAMESPACE 8 /* a block from its receipt on; only with ORDERS=1 */
#ifndef KINDS
#define KINDS 0
#endif
#ifndef ORDERS
#define ORDERS 1
#endif
#ifndef RECEIVERS
#define RECEIVERS 0 /* the first so many nodes get orders while offline */
#endif
#define COPIES (RECEIVERS * ORDERS)
#ifndef ISSUER_REVOCATION
#define ISSUER_REVOCATION 0 /* 1: the first node's issuer may be revoked */
#endif
#ifndef PRUNING
#define PRUNING 1 /* 1: as early as the rules allow; 0: never */
#endif

/* 1: links fail and heal, and a node is online or offline.  0: any node may at
 * any step act with a quorum or without one.  That includes every partition and
 * every flapping link, and needs fewer states. */
#ifndef LINKS
#define LINKS 0
#endif
/* 1: signing, writing, syncing, answering and the merge's acknowledgment are
 * separate steps, and a node can crash between any two.  2: a disk can also
 * lose synced records.  0: none of that, and no journal is ever emptied. */
#ifndef CRASHES
#define CRASHES 0
#endif
/* 1: a CRL's freeze, its arrival at the node, the signature and the signature's
 * entry are separate steps. */
#ifndef CRL_STEPS
#define CRL_STEPS 0
#endif

/* Planted errors, each described where it is used. */
#define ANSWER_BEFORE_SYNC 1
#define NO_SERIAL_CHECK 2
#define EMPTY_TOO_EARLY 3
#define REFUSAL_SPENDS_NONCE 4
#define NONCE_GOES_AT_EXPIRY 5
#define WINDOW_FROM_CONTACT 6
#define NO_CUT_AT_CRL 7
#define FORGET_LIFTED 8
#define LIFTED_COVERS_ALL 9
#define FORGET_EXPIRED 10
#define PRUNE_AT_EXPIRY 11
#define RECEIPT_BLOCKS_AGAIN 12
#define SELECT_AT_MERGE 13
#define NO_ROW_IF_EXPIRED 14
#define NONCE_GOES_WITH_ROWS 15
#define SIGN_UNMERGED 16
#define SIGN_DURING_REQUEST 17
#define SIGN_DAMAGED 18
#define FORGET_LOWERED 19
#define KEEP_FOR_TTL 20
#define IGNORE_THIRD_NODE 21
#define FIRST_RECEIPT_ONLY 22
#define NO_SWEEP 23
#ifndef PLANT
#define PLANT 0
#endif
#define planted(error) (PLANT == error)
