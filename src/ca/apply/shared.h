/* shared.h -- The shared issuer (ADR 73): every issuing node has its key, so
 * its CRL and OCSP responses outlive any of them.  It signs the certificates of
 * long-lived profiles, and no others.
 *
 * Replayed views have no shares; there, nobody holds a key. */
#ifndef QUORATE_CA_APPLY_SHARED_H
#define QUORATE_CA_APPLY_SHARED_H

#include "ca/ca.h"

#define CA_SHARE_CONTEXT "quorate issuer share v1" /* with its NUL */
#define CA_SHARE_TEXT_LEN                                                      \
	(sizeof(CA_SHARE_CONTEXT) + CA_KEY_ID_LEN + 8 + 8 + CA_SEALED_LEN)
void ca_share_text(uint8_t out[CA_SHARE_TEXT_LEN], const struct ca_share *s);

/* May that node be given the key?  Operators approved it, and the root key has
 * signed an issuer of its own that is in force. */
bool ca_share_may_go_to(const struct ca_view *v, uint64_t node, uint64_t now_s);
/* The same for one issuer, within its custody; `to` may be its recovery key. */
bool ca_share_allowed(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t to, uint64_t now_s);
/* NULL: the log has none. */
const struct ca_share *ca_share_of(const struct ca_view *v,
    const struct ca_issuer *is, uint64_t from, uint64_t to);
/* Would apply take such a share now? */
bool ca_share_due(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t from, uint64_t to, uint64_t now_s);
/* Has that member stated that it has the key? */
bool ca_shared_holds(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t node);
/* Was it encrypted for that node, which may have been removed since? */
bool ca_shared_reached(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t node);

struct ca_holders {
	size_t members, voters; /* that have the key */
	/* So many voters must, for one to be left after the loss of any
	 * minority, or of one node of two; or all that operators chose. */
	size_t needed;
};
struct ca_holders ca_shared_holders(
    const struct ca_view *v, const struct ca_issuer *is);

/* The active one that was added last; NULL: there is none. */
const struct ca_issuer *ca_shared_newest(
    const struct ca_view *v, uint64_t now_s);
/* The newest one with which that node may sign a certificate now.  NULL: *why
 * says what is missing. */
const struct ca_issuer *ca_shared_for(const struct ca_view *v, uint64_t node,
    uint64_t now_s, struct ca_result *why);
/* Does `is` sign this kind of certificate?  For the signer and for apply. */
bool ca_issuer_fits(const struct ca_view *v, const struct ca_issuer *is,
    const struct ca_issue *i, struct ca_result *out);
/* Should that certificate of `is` be renewed now?  Its issuer has ended or lost
 * its key, or its chain leads to the previous root. */
bool ca_shared_outdated(const struct ca_view *v, const struct ca_issuer *is,
    const struct ca_issue *i);
/* When one that is signed now would expire: with the root or its chain, at the
 * latest. */
uint64_t ca_shared_next_end_s(const struct ca_view *v, uint64_t now_s);
/* Will its expiry shorten certificates within that time, and would a new one
 * last longer? */
bool ca_shared_runs_out(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t now_s, uint64_t within_s);

/* The number of the CRL that follows `last`.  At level 8 a shared issuer's
 * counts seconds, so it also exceeds those that a recovered log lacks. */
uint64_t ca_crl_next_number(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t last, uint64_t now_s);

/* ---- Inside src/ca ---- */

struct row;
#define SHARE_KEY_LEN (CA_KEY_ID_LEN + 8 + 8)
void row_share(struct row *r, void *row);
enum code apply_share(struct ca *ca, const struct ca_share *s,
    struct ca_result *out, struct err *e) MUST_CHECK;
/* May that node sign a certificate with it?  Else out says why not. */
bool shared_check_holder(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t node, struct ca_result *out);
/* What a long-lived profile needs; true for any other. */
bool shared_check_profile(const struct ca_view *v, const struct ca_profile *p,
    uint64_t now_s, struct ca_result *out);
/* Refuses a new log key for a member: the key would be encrypted for that. */
bool shared_check_node(const struct ca_view *v, const struct ca_node *had,
    const struct ca_node *next, struct ca_result *out);
/* May the previous root go, whose last step was at since_ms? */
bool shared_check_last_root(const struct ca_view *v, uint64_t since_ms,
    uint64_t now_ms, struct ca_result *out);

#endif
