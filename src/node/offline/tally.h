/* tally.h -- How much of the journal each identity and cluster has used.  Owned
 * by the node loop. */
#ifndef QUORATE_NODE_OFFLINE_TALLY_H
#define QUORATE_NODE_OFFLINE_TALLY_H

#include "ca/model/types.h"

struct offline_tally {
	void *counts; /* tsearch(3); NULL: there are none */
};

/* Counts a certificate that takes so many bytes.  Errors: E_NOMEM. */
enum code tally_add(struct offline_tally *t, const struct ca_issue *i,
    size_t bytes, struct err *e) MUST_CHECK;
/* Errors: E_EXHAUSTED if i is over a quota of the policy, or its identity has
 * used its share of a journal of that size. */
enum code tally_check(const struct offline_tally *t, const struct ca_issue *i,
    const struct ca_policy *p, uint64_t journal_max, struct err *e) MUST_CHECK;
void tally_clear(struct offline_tally *t);

#endif
