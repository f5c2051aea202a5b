/* internal.h -- what the files of src/signer share, and nobody else includes
 * but their tests. */
#ifndef QUORATE_SIGNER_INTERNAL_H
#define QUORATE_SIGNER_INTERNAL_H

#include <sys/types.h>

#include "ca/ca.h"
#include "pki/batch_proof.h"
#include "pki/far_key.h"
#include "pki/ocsp.h"
#include "signer/key_copy.h"
#include "signer/signer.h"

/* ---- derive.c: a key that follows from a seed and a number ---- */

#define SEED_LEN 32
struct derivation {
	const uint8_t *seed; /* of that kind */
	uint32_t kind;
	uint8_t number;
};
/* Of any kind but RSA. */
enum code derive_key(
    EVP_PKEY **out, const struct derivation *d, struct err *e) MUST_CHECK;
/* RSA keys as 1.0 makes them.  From level 7 on no new key is made in this way
 * (rsa_store.h). */
struct rsa_search {     /* zeroes: at its beginning */
	unsigned found; /* primes */
	uint32_t
	    past[2]; /* so far behind its start each is, or is looked for */
};
/* E_TIMEOUT: until_ms (monotonic) came first; the next call goes on. */
enum code derive_rsa(EVP_PKEY **out, const struct derivation *d,
    struct rsa_search *s, uint64_t until_ms, struct err *e) MUST_CHECK;
/* The search is over at once if that is its public key. */
bool derive_rsa_is(
    const struct derivation *d, struct span spki, struct rsa_search *s);

/* ---- keys.c: what the sealed blob holds ---- */

/* Each issuer certificate has a key of its own, the first that none had: enough
 * for as many years, or for fewer in which issuers are rotated more often. */
#define ISSUER_KEYS 64 /* of each kind */
struct token {         /* that has them; fd 0: none does */
	int fd;
	pid_t pid;
	bool listed;    /* the public keys are known */
	bool gone;      /* the helper has exited */
	struct err why; /* of the last failure, until token_blame */
};
struct issuer_key {
	EVP_PKEY *key;         /* NULL: it is not needed now */
	struct buf spki;       /* empty: it never was */
	EVP_PKEY_CTX *signing; /* pki_signing_new of key, or NULL */
	struct rsa_search search;
	uint64_t crl_number; /* the last one that it signed */
	struct token *token;
	uint8_t number; /* there */
};
void issuer_key_free(struct issuer_key *is);
struct rsa_store;
struct shared_keys;
struct signer_keys {
	struct token token;
	struct issuer_key issuers[CA_KEY_KINDS][ISSUER_KEYS];
	/* One for each kind, in guarded memory; NULL with a token. */
	uint8_t (*seeds)[SEED_LEN];
	uint8_t *file_key; /* seals generated keys; kept as the seeds are */
	struct rsa_store *stored;    /* NULL until keys_open_stored */
	struct shared_keys *shared;
	struct issuer_key responder; /* for OCSP: P-256, never in a token */
	uint8_t *log_secret;         /* Ed25519, 64 bytes in guarded memory */
	uint8_t log_key[CA_LOG_KEY_LEN]; /* its public one */
	struct signer_anchor anchor;
	uint8_t hsm_owner[HSM_OWNER_LEN]; /* as in struct key_source */
	bool has_copy; /* its seal key is not on the volume */
	uint8_t copy_head[KEY_COPY_HEAD_LEN];
};
/* token: the URI of the one that has the issuers'; NULL or empty: the blob.  k
 * stays where it is until keys_close.  E_CORRUPT: altered, or sealed under
 * another key. */
enum code keys_open(struct signer_keys *k, const char *dir, const char *token,
    struct err *e) MUST_CHECK;
/* Add the generated RSA keys of dir; not with a token.  keygen_fd: of
 * keygen_start, borrowed. */
enum code keys_open_stored(struct signer_keys *k, const char *dir,
    int keygen_fd, struct err *e) MUST_CHECK;
/* Has OpenSSL set up what signatures need, while files are in reach. */
enum code keys_warm_up(struct signer_keys *k, struct err *e) MUST_CHECK;
void keys_close(struct signer_keys *k);
/* Ready to sign.  E_NOTFOUND: it is none of this signer's. */
enum code keys_find(struct signer_keys *k, struct span spki,
    struct issuer_key **out, struct err *e) MUST_CHECK;
/* For an issuer of this signer's own node.  E_CONFLICT: the file of its key is
 * missing or damaged. */
enum code keys_check_file(
    struct signer_keys *k, struct span spki, struct err *e) MUST_CHECK;
/* The next that no issuer in v has, with the proof that the node of that mesh
 * key has them.  v NULL: there is no trust domain yet. */
enum code keys_next(struct signer_keys *k, uint32_t kind,
    const struct ca_view *v, const uint8_t mesh_key[CA_MESH_KEY_LEN],
    struct ca_issuer_keys *out, struct err *e) MUST_CHECK;
/* Adds is to out, with its proof over text.  Frees key, its private half. */
enum code keys_offer(const struct issuer_key *is, EVP_PKEY *key,
    struct span text, struct ca_issuer_keys *out, struct err *e) MUST_CHECK;
/* Another trust domain's is refused.  (Its root may come later: child.c.) */
enum code keys_check_trust(const struct signer_anchor *a,
    const struct ca_view *v, struct err *e) MUST_CHECK;

/* ---- token.c ---- */

/* uri: as in signer_config. */
static inline bool is_token(const char *uri)
{
	return uri != NULL && uri[0] != '\0';
}
static inline uint32_t token_patience_ms(const struct signer_config *c)
{
	return c->token_ms < 500                   ? 500
	       : c->token_ms > FAR_PATIENCE_MAX_MS ? FAR_PATIENCE_MAX_MS
						   : (uint32_t)c->token_ms;
}
/* token_close follows, also after an error. */
enum code token_open(
    struct token *t, const char *uri, struct err *e) MUST_CHECK;
void token_close(struct token *t);
/* Follows keys_open; nothing without a token.  patience_ms: of far_start. */
enum code token_start(
    struct signer_keys *k, uint32_t patience_ms, struct err *e) MUST_CHECK;
/* Fetches the public keys, once.  One that the HSM lacks has no spki. */
enum code token_list(struct signer_keys *k, struct err *e) MUST_CHECK;
/* The same for a command, which can wait while the HSM is being opened. */
enum code token_await_list(struct signer_keys *k, struct err *e) MUST_CHECK;
/* As signer_check_hsm. */
enum code token_check(struct signer_keys *k, const struct ca_issuer *is,
    struct err *e) MUST_CHECK;
/* Ends a request whose result is rc.  OpenSSL drops the HSM's reason for a
 * failure, and this puts it back. */
enum code token_blame(struct token *t, enum code rc, struct err *e) MUST_CHECK;
/* The key that q asks for; t and out stay where they are. */
enum code token_key(struct token *t, const struct far_question *q,
    struct issuer_key *out, struct err *e) MUST_CHECK;

/* ---- head.c: up to where this signer was shown the log ---- */

struct newest_head {             /* that a majority signed */
	int fd;                  /* of SIGNER_HEAD */
	uint64_t index, time_ms; /* 0: none yet */
	uint8_t chain[SHA256_LEN];
	bool reached; /* the replay has come to that chain */
	bool to_keep; /* it is not in the file yet */
};
/* What the file has; it stays open for head_keep. */
enum code head_open(
    struct newest_head *h, const char *dir, struct err *e) MUST_CHECK;
/* trust: the replay's, after each entry that it took. */
void head_follow(struct newest_head *h, const struct ca_view *trust);
/* As signer_show_head.  trust: the replay's; NULL before Genesis. */
enum code head_show(struct newest_head *h, const struct ca_view *trust,
    const struct ca_signed_head *s, uint64_t now_ms, struct err *e) MUST_CHECK;
void head_keep(struct newest_head *h); /* write it, if it is new */
/* As signer_until_ms. */
uint64_t head_until_ms(const struct newest_head *h);

/* ---- leaf.c ---- */

/* One of the signer's own issuers, as far as operators signed for it. */
struct leaf_issuer {
	EVP_PKEY *key;
	EVP_PKEY_CTX *signing;          /* as in struct issuer_key */
	const struct ca_view *trust;    /* the replay's */
	const struct ca_issuer *issuer; /* in trust */
	const struct ca_node *holder;   /* of a shared one: the signer's node */
	struct pki_issuer name;
};

/* Check what is asked for, fill what the signer fills but boot and seq, and
 * sign; from is that of i->issuer.  sig owns the signature that i borrows.
 * now_s: Unix time. */
enum code leaf_sign(const struct leaf_issuer *from, uint64_t now_s,
    struct ca_issue *i, struct buf *sig, struct err *e) MUST_CHECK;

/* The leaves that one issuer has just signed.  Zeroes: none yet.  After a
 * failure, leaves go without a proof, and nodes verify their own signatures. */
struct leaf_batch {
	struct cert_batch certs;
	struct signer_answer *answers[CA_PROOF_LEAVES];
};
void leaf_batch_add(struct leaf_batch *b, const struct leaf_issuer *from,
    const struct ca_issue *i, struct signer_answer *a);
/* Puts a batch proof into each answer. */
void leaf_batch_prove(struct leaf_batch *b, const struct leaf_issuer *from);

/* ---- sandbox.c ---- */

#define SANDBOX_FD 3 /* the only descriptor left beside stderr */
/* Close everything but fd (then SANDBOX_FD) and stderr; die with the parent;
 * no core, no ptrace. */
enum code sandbox_isolate(int fd, pid_t parent, struct err *e) MUST_CHECK;
/* From here on: messages on SANDBOX_FD, writes to kept_fd in place, questions
 * to helper_fd (the token's process or the key generator; 0: there is none),
 * memory, time, randomness; any other system call ends the process. */
enum code sandbox_lock(int kept_fd, int helper_fd, struct err *e) MUST_CHECK;
/* The same for the key generator: messages on SANDBOX_FD, and what fs_create
 * does.  It can open no file that exists. */
enum code sandbox_lock_keygen(struct err *e) MUST_CHECK;

/* ---- child.c ---- */

/* The signer process; does not return. */
_Noreturn void child_main(int fd, pid_t parent, const struct signer_config *c);

/* ---- Messages: one packet each; both ends are the same program ---- */

enum msg_kind {
	MSG_HELLO = 1,
	MSG_FEED,
	MSG_LEAF,
	MSG_HEAD,
	MSG_SHOW,
	MSG_CRL,
	MSG_NEXT_KEYS,
	MSG_RESPONDER,
	MSG_OCSP,
	MSG_TREE_HEAD,
	MSG_OPEN_SHARE,
	MSG_SEAL_SHARE,
	MSG_CHECK_HSM,
	MSG_KEY_COPY,
};

/* Followed by uri, common name, key, cluster, profile, requester, two URLs,
 * subject, email addresses, DNS names, addresses, without gaps. */
struct msg_leaf {
	uint32_t kind;
	uint32_t profile, via, door, usages, key_usages;
	uint64_t id, ttl_s;
	uint8_t serial[CA_SERIAL_LEN], issuer[CA_KEY_ID_LEN];
	uint16_t uri_len, common_name_len, spki_len, cluster_len;
	uint16_t profile_len, requester_len, ocsp_len, crl_len, dns_n, ip_n;
	uint16_t subject_len, emails_len;
	uint8_t pod_uid_len, agent_uid_len;
	uint8_t dns_len[CA_LIST_MAX], ip_len[CA_LIST_MAX];
};
#define MSG_DNS_MAX 253
#define MSG_COMMON_NAME_MAX 64

/* What may be longer than a packet: the message is sent with each part, and the
 * last part is answered.  All such messages begin like this. */
struct msg_parts {
	uint32_t kind;
	uint32_t total, offset; /* bytes of all, and before this part */
};

/* Followed by a part of an entry. */
struct msg_feed {
	struct msg_parts parts;
	uint64_t index, time_ms; /* the last part's count */
};
#define MSG_FEED_MAX (2 * 1024 * 1024)

struct msg_next_keys {
	uint32_t kind, key_kind;
};

struct msg_check_hsm {
	uint32_t kind;
	uint8_t issuer[CA_KEY_ID_LEN]; /* or zeroes */
};

/* The answer is in `sig`: the head of the copy, and from part 1 on a key file.
 * E_NOTFOUND after the last. */
struct msg_key_copy {
	uint32_t kind, part;
};

struct msg_responder {
	uint32_t kind;
	struct ca_responder responder; /* its signature is not read */
};

struct msg_share {
	uint32_t kind;
	struct ca_share share;
	uint8_t kept[CA_SEALED_LEN]; /* of struct ca_wrapping, or zeroes */
};

struct msg_ocsp {
	uint32_t kind;
	struct ocsp_status status;
};

struct msg_head {
	uint32_t kind;
	struct ca_head head;
};

struct msg_tree_head {
	uint32_t kind;
	struct tree_head head;
};

struct msg_show {
	uint32_t kind;
	struct ca_signed_head head;
};

/* Followed by a part of the rows, struct ca_revoked each. */
struct msg_crl {
	struct msg_parts parts;
	uint8_t issuer[CA_KEY_ID_LEN];
	uint64_t number, this_s, next_s;
};

#define MSG_MAX (32 * 1024)

struct msg_reply {
	uint32_t kind;
	union {
		struct signer_answer leaf;
		struct {
			enum code code;
			char why[200];
			uint64_t until_ms; /* head_until_ms, by then */
			struct ca_head_signature by; /* MSG_HEAD */
			struct ca_responder responder;
			struct ocsp_answer ocsp;
			struct ca_share share;
			/* 64 bytes of MSG_NEXT_KEYS; MSG_CRL, MSG_RESPONDER */
			uint8_t sig[CA_ANY_SIG_MAX];
			size_t sig_len;
			uint8_t tbs_sha256[SHA256_LEN]; /* MSG_CRL */
			struct ca_issuer_keys keys;     /* MSG_NEXT_KEYS */
		} done;
	} u;
};

/* So much of it is sent: keys and signatures have room for the longest. */
static inline size_t reply_len(const struct msg_reply *r)
{
	if (r->kind == MSG_LEAF)
		return offsetof(struct msg_reply, u.leaf.signature) +
		       r->u.leaf.signature_len;
	return r->kind == MSG_NEXT_KEYS
		   ? sizeof(*r)
		   : offsetof(struct msg_reply, u.done.keys);
}

#endif
