/* ca/state/db.h -- the ordered key-value tables the state machine lives in.
 * src/store implements them on the open LMDB state transaction, tests in
 * memory.  One owner, one thread. */
#ifndef QUORATE_CA_DB_H
#define QUORATE_CA_DB_H

#include "base/buf.h"

#define CA_DB_KEY_MAX 500 /* LMDB's own limit is 511, less the table byte */

/* How a table travels in a snapshot. */
enum ca_table_class {
	CA_TABLE_SMALL,   /* mutable; read whole, in one transaction, at the
			     snapshot's index */
	CA_TABLE_LOG,     /* rows never change; key = u64 BE raft index; read in
			     ranges up to the snapshot's index */
	CA_TABLE_DERIVED, /* rebuilt from the LOG rows by ca_restore_row */
};

/* X(symbol, number, class, what).  Numbers are on disk and in digests:
 * never reuse, never renumber (docs/reference/formats.md).  RECORD comes last:
 * what is appended at the end of a database fills its pages. */
#define CA_TABLES(X)                                                           \
	X(META, 1, SMALL, "scalars: trust domain, root, times, tlog frontier") \
	X(RECORD, 255, LOG, "raft index -> applied entry and its outcome")     \
	X(SERIAL, 3, DERIVED, "part of serial, raft index -> nothing")         \
	X(IDENTITY, 4, DERIVED, "part of SHA-256(identity), index -> nothing") \
	X(TREE, 5, DERIVED, "level, number -> 16 hashes of a Merkle tile")     \
	X(ISSUER, 6, SMALL, "key id -> issuer")                                \
	X(CLUSTER, 7, SMALL, "name -> cluster")                                \
	X(NODE, 8, SMALL, "raft id BE -> node")                                \
	X(OPERATOR, 9, SMALL, "SHA-256(spki) -> operator")                     \
	X(POLICY, 10, SMALL, "version BE -> policy")                           \
	X(TOKEN, 11, SMALL, "secret hash -> join token")                       \
	X(NONCE, 12, SMALL, "expiry BE + nonce -> nothing")                    \
	X(QUOTA, 14, SMALL, "hour BE + scope hash -> count")                   \
	X(REVOKED, 15, SMALL, "issuer key id + serial -> when and why")        \
	X(BLOCK, 16, SMALL, "u8 kind + SHA-256(name) -> who gets nothing")     \
	X(CRL, 17, SMALL, "issuer key id -> its CRL, frozen and signed")       \
	X(CRL_BYTES, 18, SMALL, "issuer key id + number BE -> TBSCertList")    \
	X(POD, 20, DERIVED, "part of SHA-256(pod UID), index -> nothing")      \
	X(BUNDLE, 21, SMALL, "trust domain -> whom to trust for it")           \
	X(TRUST, 22, DERIVED, "raft index of a trust entry -> nothing")        \
	X(ACT, 23, DERIVED, "raft index of operators' other acts -> nothing")  \
	X(REVOKING, 24, SMALL, "u8, u8 + SHA-256(name) -> where it goes on")   \
	X(PROFILE, 25, SMALL, "name -> who may have which certificates")       \
	X(ACME_ACCOUNT, 26, SMALL, "id -> account")                            \
	X(ACME_KEY, 27, SMALL, "SHA-256(spki) -> its account's id")            \
	X(ACME_ORDER, 28, SMALL, "id -> order")                                \
	X(RESPONDER, 29, SMALL, "node BE + issuer key id -> its OCSP key")     \
	X(IMPORT_DUE, 40, SMALL, "SHA-256 of an authorized batch -> nothing")  \
	X(IMPORT, 41, DERIVED, "raft index of an imported batch -> nothing")   \
	X(IMPORTED, 42, DERIVED, "tag, hash, position -> finds an item")       \
	X(LATE, 30, SMALL, "u8 + 33 bytes -> what covers late certificates")   \
	X(UPSTREAM_CRL, 31, SMALL, "id of a corporate CA -> its newest CRL")   \
	X(SUPERSEDED, 36, SMALL, "sequence BE -> an earlier corporate chain")  \
	X(LOGOUT, 32, SMALL, "expiry BE + hash of a Vault token -> nothing")   \
	X(FLAGGED, 43, SMALL, "raft index -> an action to be acknowledged")    \
	X(CUSTODY, 44, SMALL, "issuer key id -> who may have its shared key")  \
	X(POLLED, 45, SMALL, "SHA-256(trust domain) -> what nodes fetched")    \
	X(SHARE, 35, SMALL, "issuer key id + to BE + from BE -> its sealed key")

enum ca_table {
#define X(sym, n, cls, what) CA_T_##sym = n,
	CA_TABLES(X)
#undef X
};

/* Every table, and how it travels (state.c). */
extern const enum ca_table all_tables[];
extern const size_t all_tables_n;
enum ca_table_class table_class(enum ca_table t);

typedef enum code ca_row_fn(void *arg, enum ca_table t, struct span key,
    struct span val, struct err *e);

struct ca_db_ops {
	/* E_NOTFOUND (no text needed) if there is no such row.  *val borrows
	 * until the next put or del on this db. */
	enum code (*get)(void *db, enum ca_table t, struct span key,
	    struct span *val, struct err *e);
	enum code (*put)(void *db, enum ca_table t, struct span key,
	    struct span val, struct err *e);
	/* No error if there is no such row. */
	enum code (*del)(
	    void *db, enum ca_table t, struct span key, struct err *e);
	/* First row of t with key >= from (or > from if after).  E_NOTFOUND
	 * past the last.  Both spans borrow until the next put or del. */
	enum code (*seek)(void *db, enum ca_table t, struct span from,
	    bool after, struct span *key, struct span *val, struct err *e);
	/* fn for each row of t with key >= from, in order, until one does not
	 * return E_OK: then that; E_NOTFOUND past the last.  fn does not write
	 * to this db.  NULL: whoever wants this seeks from row to row. */
	enum code (*scan)(void *db, enum ca_table t, struct span from,
	    ca_row_fn *fn, void *arg, struct err *e);
};

struct ca_db {
	const struct ca_db_ops *ops;
	void *ctx;
};

#endif
