/* signer.h -- the signer process and its client
 * (docs/concepts/architecture.md).
 *
 * The signer is forked before any thread or socket exists.  It holds the issuer
 * key and the Ed25519 log key, builds every TBS itself from a fixed struct,
 * parses no DER from the front, and checks names against what operators signed.
 * After start seccomp leaves it neither network nor files, but for one of its
 * own to write to. */
#ifndef QUORATE_SIGNER_SIGNER_H
#define QUORATE_SIGNER_SIGNER_H

#include <limits.h>

#include "ca/ca.h"
#include "signer/tree_head.h"

/* ---- Its folder ---- */

/* seal.key     32 bytes, nobody else's to read (E_DENIED); if it is not there,
 *              the file that seal.path names, or else systemd's credential
 *              quorate.seal (seal_key.h)
 * keys.sealed  the keys, sealed under it
 * head         the newest head that a majority signed; it may be missing
 * issuer-KEYID.sealed  from level 7 on, one for each RSA key (rsa_store.h) */
#define SIGNER_SEAL_KEY "seal.key"
#define SIGNER_KEYS "keys.sealed"
#define SIGNER_HEAD "head"
/* The path of that credential; false, and path as it was: there is none. */
bool signer_seal_given(char path[PATH_MAX]);
/* E_UNSUPPORTED: a version before 1.0 made that folder.  Reads no secret, and
 * leaves any other fault to signer_start. */
enum code signer_check_version(const char *dir, struct err *e) MUST_CHECK;

/* What the keys are made for, and sealed with them: the signer takes no other
 * Genesis, whoever feeds it. */
struct signer_anchor {
	uint8_t trust_domain[SHA256_LEN]; /* of its name */
	uint8_t root[SHA256_LEN];         /* of the root certificate, DER */
};
/* Make the folder with fresh keys.  log_key: the public one, Ed25519.  E_EXISTS
 * rather than overwrite. */
enum code signer_keys_create(const char *dir,
    const struct signer_anchor *anchor, uint8_t log_key[CA_LOG_KEY_LEN],
    struct err *e) MUST_CHECK;
/* The first of its keys for issuers, for a node that has that mesh key and is
 * no member yet.  token: as in signer_config.  E_CORRUPT: altered, or the wrong
 * seal key. */
enum code signer_keys_first(const char *dir, const char *token,
    const uint8_t mesh_key[CA_MESH_KEY_LEN], struct ca_issuer_keys *out,
    struct err *e) MUST_CHECK;

/* Sign with the log key, for a node that is made from a snapshot: its first
 * head (ca_head_text). */
enum code signer_keys_vote(const char *dir, struct span text,
    uint8_t sig[CA_HEAD_SIG_LEN], struct err *e) MUST_CHECK;

/* A majority signed the log up to this index: read from the folder; 0: that is
 * not known. */
enum code signer_head_index(
    const char *dir, uint64_t *index, struct err *e) MUST_CHECK;

/* Encrypts the secret of a shared issuer for the signer of n, in this process.
 * E_DENIED: it is not that issuer's secret. */
enum code signer_seal_secret(uint8_t sealed[CA_SEALED_LEN],
    const uint8_t *secret, const struct ca_issuer *is,
    const struct ca_custody *c, const struct ca_node *n,
    struct err *e) MUST_CHECK;

/* ---- The process ---- */
struct signer; /* the parent's handle */
struct signer_config {
	const char *dir; /* its folder */
	/* PKCS#11 URI of the issuers' keys; NULL or empty: they are in dir */
	const char *token;
	uint64_t token_ms; /* the wait for its signature, within 0.5 to 2 s */
	bool no_seccomp; /* sanitizer builds only */
};
/* Fork.  Call before any thread, socket or TLS context exists, on a thread that
 * lives as long as the process: the child dies with it.  The child answers over
 * a SEQPACKET socketpair and exits when it closes; it ignores SIGINT, SIGTERM
 * and SIGHUP.  Its reason comes back if it cannot start. */
enum code signer_start(struct signer **out, const struct signer_config *c,
    struct err *e) MUST_CHECK;
void signer_stop(struct signer *s); /* NULL is fine; waits for the child */
/* For poll: readable while an answer waits, also one that a synchronous call
 * came across, and when the signer is gone.  It is an epoll descriptor: poll
 * it, do not read it. */
int signer_fd(const struct signer *s);
int signer_pid(const struct signer *s);

/* Who is trusted, as operators signed it: every trust entry, in order.  The
 * signer replays them itself (ca_replay_take).  Synchronous; at start and after
 * each such entry.  E_DENIED if it does not follow, and then nothing has
 * changed.  E_UNAVAILABLE if the signer is gone. */
enum code signer_feed(
    struct signer *s, const struct ca_trust_entry *t, struct err *e) MUST_CHECK;

/* Does the HSM sign for that issuer (NULL: for any)?  Synchronous, but it does
 * not wait for the HSM.  E_TIMEOUT: it is being opened for the first time.
 * E_UNAVAILABLE: it has failed; every call that needs it then says the same at
 * once, and all others work. */
enum code signer_check_hsm(
    struct signer *s, const uint8_t *issuer, struct err *e) MUST_CHECK;

/* Its next keys, which no issuer has yet: the root may sign for them while its
 * key is open.  sig: by the log key, over issuer_keys_text.  Synchronous.
 * While out->making there are none yet: ask again.  E_CONFLICT: no member has
 * this signer, or an RSA key could not be stored; E_EXHAUSTED: no more can. */
enum code signer_next_keys(struct signer *s, uint32_t key_kind,
    struct ca_issuer_keys *out, uint8_t sig[CA_HEAD_SIG_LEN],
    struct err *e) MUST_CHECK;

/* Make the key of the shared issuer s->issuer ready to sign, until the signer
 * ends: from that share, or from its own seed if s->from is 0.  Synchronous.
 * E_NOTFOUND: another signer made it; E_DENIED: the share does not have it.
 * kept: of this node's wrapping key (struct ca_wrapping); NULL: it has none. */
enum code signer_open_share(struct signer *s, const struct ca_share *share,
    const uint8_t *kept, struct err *e) MUST_CHECK;
/* Complete a share of which issuer and to are set.  Synchronous.  E_DENIED:
 * ca_share_allowed; E_NOTFOUND: that key is not open; E_UNAVAILABLE:
 * signer_until_ms has come, so it may not know of a removal. */
enum code signer_seal_share(
    struct signer *s, struct ca_share *share, struct err *e) MUST_CHECK;

/* Ask for a leaf.  The signer reads serial (top bits 01), issuer, profile, uri,
 * dns, ip, common_name, spki, via, cluster, requester, ttl_s and what is a
 * door's, and nothing else; i is the caller's again on return.  A node's
 * common_name is empty, its cluster or one of its API addresses.  Returns at
 * once (E_UNAVAILABLE if the socket is full, or the signer gone); the answer
 * comes through signer_receive with the same id.  One thread, for this and all
 * that follows. */
enum code signer_ask(struct signer *s, uint64_t id, const struct ca_issue *i,
    struct err *e) MUST_CHECK;

/* Fewer leaves get no batch proof: it would cost more than it saves. */
#define SIGNER_BATCH_MIN 4
struct signer_request {
	uint64_t id;
	const struct ca_issue *issue;
};
/* The same for *n leaves of one issuer, 1 to CA_PROOF_LEAVES.  With a P-256 key
 * they share a batch proof.  *n becomes the number that fitted into the
 * request; after an error none was sent, and E_INVAL concerns the first. */
enum code signer_ask_batch(struct signer *s, const struct signer_request *list,
    size_t *n, struct err *e) MUST_CHECK;

size_t signer_asked(const struct signer *s); /* and it has not answered */

/* What the signer adds to a record; validity is by its own clock, back-dated,
 * and shortened to policy and issuer. */
struct signer_answer {
	uint64_t id;
	/* E_OK; E_DENIED: this leaf never; E_CONFLICT: no issuer (yet), or less
	 * than a leaf's lifetime of it is left; E_UNAVAILABLE: signer_until_ms
	 * has come; E_INVAL; E_NOMEM */
	enum code code;
	char why[160];
	uint32_t encoder;
	uint64_t not_before_s, not_after_s;
	uint64_t policy_version, signer_boot, signer_seq;
	size_t batch_proof_len; /* 0: it has none */
	uint8_t batch_proof[CA_PROOF_MAX];
	size_t signature_len;
	uint8_t signature[CA_ANY_SIG_MAX];
};
/* One answer that is waiting; E_NOTFOUND if none; E_UNAVAILABLE if the signer
 * is gone (the node must end). */
enum code signer_receive(
    struct signer *s, struct signer_answer *out, struct err *e) MUST_CHECK;
/* The record that was asked for, complete; its signature borrows from a. */
void signer_complete(struct ca_issue *i, const struct signer_answer *a);

/* Sign a CRL of one of the signer's issuers: it builds the TBSCertList of these
 * rows itself (pki_crl_tbs), so that nothing else can be signed in this way.
 * Synchronous.  Numbers only grow while the process lives: E_CONFLICT.
 * E_DENIED: none that outlives the next ones (SIGNER_CRL_AHEAD_S), and no
 * number above the seconds since the issuer began.  sig holds CA_ANY_SIG_MAX
 * bytes, tbs_sha256 the hash of what was signed. */
#define SIGNER_CRL_AHEAD_S (CA_CRL_LIFE_S + 60) /* by its own clock */
struct signer_crl {
	const uint8_t *issuer; /* key id */
	uint64_t number, this_s, next_s;
	const struct ca_revoked *rows;
	size_t n;
};
enum code signer_sign_crl(struct signer *s, const struct signer_crl *c,
    uint8_t sig[CA_ANY_SIG_MAX], size_t *sig_len,
    uint8_t tbs_sha256[SHA256_LEN], struct err *e) MUST_CHECK;

/* Complete what ca_responder_due gave: its own key, or an issuer's signature,
 * which r then borrows from sig.  Synchronous.  E_DENIED: ca_responder_check;
 * E_UNAVAILABLE: signer_until_ms has come. */
enum code signer_sign_responder(struct signer *s, struct ca_responder *r,
    uint8_t sig[CA_ANY_SIG_MAX], struct err *e) MUST_CHECK;
/* Sign a->is with that key, as produced now.  Synchronous.  E_UNAVAILABLE
 * likewise. */
struct ocsp_answer;
enum code signer_sign_ocsp(
    struct signer *s, struct ocsp_answer *a, struct err *e) MUST_CHECK;

/* Sign a head of the log (pki_head_sign) with the log key: synchronous.
 * E_CONFLICT: one of that leaf or a later one was signed, and is another. */
enum code signer_sign_head(struct signer *s, const struct ca_head *head,
    struct ca_head_signature *out, struct err *e) MUST_CHECK;

/* As tree_head_sign, with the log key: synchronous. */
enum code signer_sign_tree_head(struct signer *s, const struct tree_head *head,
    uint8_t sig[CA_HEAD_SIG_LEN], struct err *e) MUST_CHECK;

/* Show it a head that a majority signed: for an hour from then, by the log's
 * time and the signer's clock, it signs leaves.  An older one changes nothing.
 * Synchronous.  E_STALE: it names another trust than the entries that were fed;
 * E_DENIED: no majority. */
#define SIGNER_HEAD_LIFE_MS 3600000
enum code signer_show_head(struct signer *s, const struct ca_signed_head *head,
    struct err *e) MUST_CHECK;
/* Up to this Unix time it signs leaves; 0: it waits for a head.  As of the last
 * synchronous call. */
uint64_t signer_until_ms(const struct signer *s);
/* The same for the mesh's certificates, under the policy's offline window. */
static inline uint64_t signer_offline_until_ms(
    uint64_t until_ms, const struct ca_policy *p)
{
	uint64_t window_ms = p->offline_window_s * 1000;

	return until_ms == 0 || window_ms <= SIGNER_HEAD_LIFE_MS
		   ? until_ms
		   : until_ms - SIGNER_HEAD_LIFE_MS + window_ms;
}

#endif
