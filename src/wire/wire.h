/* wire.h -- protobuf to plain structs and back.  Generated types never leave
 * this module.  Decoders bound every length and count, reject NUL in names and
 * unknown enum values, and never trust a byte: E_INVAL says which field.
 * No global state; any thread. */
#ifndef QUORATE_WIRE_WIRE_H
#define QUORATE_WIRE_WIRE_H

#include "base/promises.h"
#include "ca/tlog/tlog.h"
#include "raft.h"

#define WIRE_CONTEXT_GENESIS "quorate genesis v1"
#define WIRE_CONTEXT_ADMIN "quorate admin v1"

/* A decoded message owns what its spans point to (it copies the input);
 * free it with wire_free, which takes NULL. */
struct wire_memory;
void wire_free(struct wire_memory *m);

/* ---- Log entries ---- */

/* *out borrows from *mem. */
enum code wire_entry_decode(struct span in, struct ca_entry *out,
    struct wire_memory **mem, struct err *e) MUST_CHECK;

/* Who stamped an entry, and when, as the decoder would find it.  E_INVAL: it
 * would not decode. */
enum code wire_entry_stamp(struct span in, uint64_t *time_ms,
    uint64_t *proposer, struct err *e) MUST_CHECK;

/* Encoders append to out.  The first takes any kind that nobody signs. */
enum code wire_entry_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_entry *en, struct err *e) MUST_CHECK;
enum code wire_issue_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_issue *i, struct err *e) MUST_CHECK;
enum code wire_mark_encode(struct buf *out, uint64_t time_ms, uint64_t proposer,
    uint64_t number, struct err *e) MUST_CHECK;
enum code wire_set_member_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_set_member *s, struct err *e) MUST_CHECK;
/* What raft's entry about members says: which one becomes what, and what a
 * learner that is to vote signed.  E_INVAL: a leader may change one at a time
 * or, from feature level 9, none. */
enum code wire_member_change(struct raft_span data, uint32_t level,
    struct raft_conf_change *c, struct ca_set_member *out,
    struct err *e) MUST_CHECK;
enum code wire_freeze_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_freeze_crl *f, struct err *e) MUST_CHECK;
enum code wire_sign_crl_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_sign_crl *s, struct err *e) MUST_CHECK;

/* The payload of a signed message, its signature input (context, zero byte,
 * payload), and the Signed message around payload and signatures. */
enum code wire_genesis_payload(
    struct buf *out, const struct ca_genesis *g, struct err *e) MUST_CHECK;
enum code wire_admin_payload(struct buf *out, struct span trust_domain,
    struct span chain, const uint8_t nonce[CA_NONCE_LEN], uint64_t expires_ms,
    const struct ca_admin *commands, size_t n, struct err *e) MUST_CHECK;
enum code wire_signature_input(struct buf *out, const char *context,
    struct span payload, struct err *e) MUST_CHECK;
enum code wire_signed_encode(struct buf *out, struct span payload,
    const struct ca_signature *sigs, size_t n, struct err *e) MUST_CHECK;
/* The same with env's signatures and its rebase. */
enum code wire_envelope_encode(struct buf *out, struct span payload,
    const struct ca_envelope *env, struct err *e) MUST_CHECK;
/* Wrap Signed bytes (as an operator sent them) into an Entry; the bytes stay
 * as they are.  kind is CA_GENESIS or CA_ADMIN. */
enum code wire_signed_entry(struct buf *out, enum ca_kind kind,
    uint64_t time_ms, uint64_t proposer, struct span signed_msg,
    struct err *e) MUST_CHECK;
/* The same for a revocation that the proposer received without a quorum. */
enum code wire_late_entry(struct buf *out, uint64_t time_ms, uint64_t proposer,
    struct span signed_msg, uint64_t received_ms, struct err *e) MUST_CHECK;
/* Append confirmations to the entry that wire_signed_entry has just made. */
enum code wire_entry_confirm(struct buf *entry,
    const struct ca_confirmation *list, size_t n, struct err *e) MUST_CHECK;
/* Check an envelope as a front does before it proposes it: decodes like
 * wire_entry_decode of the entry it would become.  out->signed_bytes is the
 * signature input in both. */
enum code wire_envelope_decode(struct span signed_msg, struct ca_envelope *out,
    struct wire_memory **mem, struct err *e) MUST_CHECK;

/* ---- Raft on the mesh and on disk ---- */

enum wire_mesh_kind {
	WIRE_RAFT = 1,
	WIRE_STATUS = 2,
	WIRE_HELLO = 3,
	WIRE_CHUNK = 4,
	WIRE_ACK = 5,
	WIRE_STALLED = 7,   /* in place of a status, while the loop stands */
	WIRE_REMOVAL = 100, /* no field of its own: it travels in a hello */
};

/* What a majority signed, and what its log was when it had past_size leaves. */
struct wire_vouched {
	struct ca_signed_head newest;
	uint64_t past_size;
	uint8_t past_root[SHA256_LEN];
	struct tlog_proof proof; /* that newest goes on from there */
};

/* Whom a node hears, and the round trip to it. */
struct wire_link {
	uint64_t node, rtt_ms;
};

#define WIRE_HEADS_MAX 8
#define WIRE_LINKS_MAX 32
#define WIRE_NOTICES_MAX 512 /* bytes */
struct wire_status {
	uint64_t applied, tree_size, time_ms;
	bool issuing;
	bool doors_only;     /* with a key that Istio cannot use */
	bool full;           /* its disk: its log takes nothing more */
	bool serves_cluster; /* writes to its API server */
	bool fetches_crls;   /* reaches the CRL of every corporate CA */
	bool ambient;        /* serves ztunnels */
	bool without_istio;  /* see node_serves_istio */
	bool hsm_failed;
	bool halted; /* diverged, or held before an entry */
	bool clock_doubted;
	bool crls_lacking; /* publish_leaves_behind */
	struct node_places places;
	struct span crl_notices;            /* as in pki/crl_notice.h */
	const struct ca_signed_head *heads; /* WIRE_HEADS_MAX at most */
	size_t heads_n;
	const struct wire_vouched *vouched; /* or NULL */
	const struct span *crl_published;
	size_t crl_published_n;
	uint64_t sent_ms, echo_ms, held_ms; /* for the round trip */
	uint64_t repair; /* random: the sender lost its log; 0: it did not */
	/* A leader's answer to that: its term, and its last index then. */
	uint64_t repair_of, repair_term, repair_upto;
	uint64_t stop_ask;  /* the sender is told to stop; 0: it is not */
	uint64_t stays_for; /* the recipient's: the sender stays meanwhile */
	struct span shun;   /* a Signed, for wire_envelope_decode; or empty */
	struct span address; /* likewise, with a CA_ADMIN_SET_ADDRESS */
	struct span copy_sum, held_sum, copy; /* node/raft/key_copies.h */
	uint64_t held_revision, copy_revision;
	uint64_t issued, refused;      /* since the sender started */
	uint64_t backup_s;             /* of the newest backup; 0: none */
	uint64_t published;            /* as front_ops gives it */
	const struct wire_link *links; /* WIRE_LINKS_MAX at most */
	size_t links_n;
	struct span version; /* empty, and 0 in the next two: it runs 1.0 */
	uint32_t level_max, level; /* supported; in force there */
	const struct ca_confirmation *confirmation; /* or NULL */
	const struct promises *promises;            /* or NULL */
};

struct wire_row {
	uint32_t table;
	struct span key, value;
	bool more; /* of the value comes in the next row */
};

struct wire_chunk {
	uint64_t stream, seq;
	const struct raft_message *message; /* NULL but in the first; that one
					       has no rows */
	const struct wire_row *rows;
	size_t rows_n;
	bool last;
	const struct ca_signed_head *head; /* the last one has it */
};

struct wire_ack {
	uint64_t stream, next_seq;
	bool failed;
	uint64_t have; /* the last record of the receiver's */
};

/* Between a node and one that it removed, by the sender's log. */
struct wire_removal {
	bool recipient_removed, sender_removed;
	bool quorum; /* the sender keeps a leader, though told of its removal */
};

struct wire_mesh {
	enum wire_mesh_kind kind;
	bool fenced; /* WIRE_RAFT: in a field that 1.0 does not read */
	union {
		struct raft_message raft;
		struct wire_status status;
		struct ca_trust_entry hello; /* raw empty: what is behind? */
		struct wire_chunk chunk;
		struct wire_ack ack;
		struct wire_removal removal;
		struct promises stalled;
	} u;
};
enum code wire_mesh_decode(struct span in, struct wire_mesh *out,
    struct wire_memory **mem, struct err *e) MUST_CHECK;
enum code wire_mesh_encode(
    struct buf *out, const struct wire_mesh *m, struct err *e) MUST_CHECK;

enum code wire_conf_state_encode(
    struct buf *out, const struct raft_conf_state *c, struct err *e) MUST_CHECK;
enum code wire_conf_state_decode(struct span in, struct raft_conf_state *out,
    struct wire_memory **mem, struct err *e) MUST_CHECK;

/* ---- Istio's CSR service ---- */

struct wire_csr_request {
	struct span csr; /* PEM, no NUL */
	int64_t validity_s;
	struct span cert_signer;  /* metadata CertSigner; often empty */
	struct span impersonated; /* metadata ImpersonatedIdentity */
};
enum code wire_csr_request_decode(struct span in, struct wire_csr_request *out,
    struct wire_memory **mem, struct err *e) MUST_CHECK;
enum code wire_csr_request_encode(struct buf *out,
    const struct wire_csr_request *r, struct err *e) MUST_CHECK;
/* chain[i]: PEM strings, leaf first. */
enum code wire_csr_response_encode(struct buf *out, const struct span *chain,
    size_t n, struct err *e) MUST_CHECK;
/* *chain borrows from *mem. */
enum code wire_csr_response_decode(struct span in, struct span **chain,
    size_t *n, struct wire_memory **mem, struct err *e) MUST_CHECK;

/* ---- Envoy's secret discovery service ---- */

struct wire_sds_request {
	struct span names[CA_LIST_MAX]; /* of secrets */
	size_t names_n;
	struct span version; /* of what it has, from any node; or empty */
	struct span nonce;   /* of the response that it speaks of; or empty */
	struct span fault;   /* why that one was not taken; or empty */
};
enum code wire_sds_request_decode(struct span in, struct wire_sds_request *out,
    struct wire_memory **mem, struct err *e) MUST_CHECK;

/* A validation context, as a response that has nothing else. */
struct wire_sds_trust {
	struct span name, version; /* the version is the nonce, too */
	struct span roots, crls;   /* PEM */
};
enum code wire_sds_response_encode(
    struct buf *out, const struct wire_sds_trust *t, struct err *e) MUST_CHECK;

#endif
