/* search.h -- Finds certificates, issued or imported, by any combination of
 * filters (ADR 82).  Reads only; what it hands out borrows from the state. */
#ifndef QUORATE_CA_SEARCH_H
#define QUORATE_CA_SEARCH_H

#include "ca/state/imported.h"

enum cert_state { CERT_ANY, CERT_VALID, CERT_EXPIRED, CERT_REVOKED };

const char *cert_state_name(enum cert_state state);
/* False: it is none of valid, expired and revoked. */
bool cert_state_read(struct span name, enum cert_state *out) MUST_CHECK;

/* What is empty or 0 matches any. */
struct search {
	struct ca_select select;
	struct span identity, account;
	struct span pod; /* the name or UID of the pod, or of its agent */
	struct span machine;
	/* Part of a name or of the subject, in any case, or an IP address. */
	struct span name;
	struct span source, issuer_name; /* only imported ones have these */
	uint64_t until_ms;               /* issued then or earlier */
	uint64_t expires_after_s, expires_before_s; /* both inclusive */
	enum cert_state state;
	uint64_t now_s; /* by which the state is judged */
};

struct issued_status {
	enum cert_state state;
	bool listed;    /* for its issuer's CRL; then `revoked` is set */
	bool journaled; /* the same, but the log lacks the revocation */
	bool issuer_revoked;
	struct ca_revoked revoked;
};

/* ---- search_match.c: one certificate ---- */

/* Every filter but identity and state.  time_ms: its record's. */
bool search_matches(
    const struct search *q, const struct ca_issue *i, uint64_t time_ms);
/* Every filter but state. */
bool search_matches_imported(const struct search *q, struct span trust_domain,
    const struct imported *cert);
/* False only if the entry with these bytes cannot match. */
bool search_may_match(const struct search *q, struct span raw);

/* The last part of spiffe://TD/ns/NS/sa/ACCOUNT. */
struct span search_account_of(struct span uri);

/* From now on, searches of ca also count the serials for which fn is true. */
typedef bool search_revokes_fn(void *ctx, const uint8_t *issuer,
    const uint8_t serial[CA_SERIAL_LEN], struct ca_revoked *out);
void search_add_journal(struct ca *ca, search_revokes_fn *fn, void *ctx);

/* The certificate need not be in the log. */
enum code search_status(const struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, uint64_t now_s, struct issued_status *out,
    struct err *e) MUST_CHECK;
enum cert_state search_imported_state(const struct inventory_item *cert,
    const struct imported_status *status, uint64_t now_s);

static inline bool search_wants(const struct search *q, enum cert_state state)
{
	return q->state == CERT_ANY || q->state == state;
}

/* ---- search.c: the log, newest first ---- */

/* The position of the record at that index, as in struct imported. */
static inline uint64_t search_position(uint64_t index)
{
	return index > UINT64_MAX >> IMPORTED_OFFSET_BITS
		   ? UINT64_MAX
		   : index << IMPORTED_OFFSET_BITS;
}

struct search_block;

struct search_walk {
	const struct ca *ca;
	const struct ca_view *view; /* of ca */
	const struct search *query;
	/* Called for each match; E_EXHAUSTED: that one was the last wanted.
	 * NULL leaves that kind out. */
	enum code (*issued)(void *arg, const struct ca_record *record,
	    const struct ca_issue *i, const struct issued_status *status,
	    struct err *e);
	enum code (*imported)(void *arg, const struct imported *cert,
	    const struct imported_status *status, struct err *e);
	/* Asked after each step of a few milliseconds at most. */
	bool (*must_stop)(void *arg);
	void *arg;
	/* The summary of that block, or NULL.  May be NULL itself. */
	const struct search_block *(*block)(
	    const void *blocks, uint64_t number);
	const void *blocks;
	uint64_t cursor; /* what is left has a lower position */
};

/* E_OK: the log has no more matches.  E_EXHAUSTED, without a text: it stopped,
 * and can go on from w->cursor, which has moved. */
enum code search_run(struct search_walk *w, struct err *e) MUST_CHECK;

/* The entry of a record that issued a certificate.  The caller releases *mem,
 * also after an error. */
enum code search_decode(const struct ca *ca, const struct ca_record *record,
    struct ca_entry *out, struct wire_memory **mem, struct err *e) MUST_CHECK;

/* The highest index below `before` in CA_T_TRUST, CA_T_ACT or CA_T_IMPORT; 0:
 * there is none. */
enum code search_listed_before(const struct ca *ca, enum ca_table t,
    uint64_t before, uint64_t *index, struct err *e) MUST_CHECK;
/* The lowest one from that index on; 0: there is none. */
enum code search_listed_from(const struct ca *ca, enum ca_table t,
    uint64_t from, uint64_t *index, struct err *e) MUST_CHECK;

/* ---- revoker.c ---- */

struct revoker {
	struct ca_trust_entry entry;
	bool by_holder;   /* the certificate's requester withdrew it */
	bool refused;     /* by the log, after an offline CRL had listed it */
	size_t command;   /* else: which command of the operators' envelope */
	uint64_t revoked; /* as ca_act_next says */
};

/* The entry that revoked a certificate.  The state has only the time and the
 * reason, so it is the entry of that time and reason that covers it.
 * E_NOTFOUND, without a text: the log does not tell. */
enum code revoker_find(const struct ca *ca, uint64_t index,
    const struct ca_issue *i, const struct ca_revoked *revoked,
    struct revoker *out, struct err *e) MUST_CHECK;
/* E_OK if r, logged now, would cover the certificate of that record; else
 * E_NOTFOUND. */
enum code revoker_names(const struct ca *ca, const struct ca_revoke *r,
    uint64_t index, struct err *e) MUST_CHECK;

#endif
