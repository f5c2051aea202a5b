/* windows.h -- Which certificates the log may lack, by the offline windows that
 * each node can have known (ADR 69).
 *
 * A node knows the policy of its last completeness statement, and perhaps the
 * later ones up to its removal.  The state has only the current policy, so this
 * reads the trust entries.  Owned by the node loop. */
#ifndef QUORATE_NODE_RAFT_WINDOWS_H
#define QUORATE_NODE_RAFT_WINDOWS_H

#include "ca/ca.h"

struct node;

struct windows {
	struct window_change {
		uint64_t index, window_s, ttl_max_s, time_ms;
	} * changes; /* one for each policy */
	size_t n, cap;
	uint64_t read_upto; /* index of the last trust entry that was read */
};

/* The windows that were in force between two log indexes. */
struct window_span {
	uint64_t longest_s;
	uint64_t ttl_max_s; /* the longest while there was one */
	uint64_t from; /* the first index with a window; UINT64_MAX: none */
};
struct window_span windows_between(
    const struct windows *w, uint64_t from, uint64_t to);
/* When the last workload certificate expires that was logged up to that index,
 * whose time is given. */
uint64_t windows_logged_until_ms(
    const struct windows *w, uint64_t index, uint64_t time_ms);

/* Call it when the view has changed.  Errors: E_NOMEM, E_CORRUPT. */
enum code windows_follow(struct node *n, struct err *e) MUST_CHECK;
void windows_free(struct node *n);

/* The log has every certificate of this CRL's issuer that a revocation up to
 * the returned index covers.  UINT64_MAX: that holds for all revocations. */
uint64_t windows_complete_upto(const struct node *n, const struct ca_crl *c);
/* Until this Unix time the node may issue what the log lacks; 0: it may not. */
uint64_t windows_until_ms(const struct node *n, uint64_t node);
/* By this one, all of that has expired. */
uint64_t windows_expired_ms(const struct node *n, uint64_t node);

/* Is it removed, and have all certificates expired that it can have kept from
 * the log? */
bool windows_has_run_out(const struct node *n, uint64_t node);
/* What the log may lack of the nodes whose heir that one is. */
struct lost_journal {
	uint64_t node; /* whose certificates expire last; 0: none is valid */
	uint64_t complete_upto; /* as windows_complete_upto */
};
struct lost_journal windows_lost_journal(const struct node *n, uint64_t node);
/* When the last workload certificate of a removed node expires that no CRL can
 * be made to list; 0: it has. */
uint64_t windows_last_expiry_ms(const struct node *n, uint64_t node);

#endif
