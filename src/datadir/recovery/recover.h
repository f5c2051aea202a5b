/* recover.h -- there are two logs, and an operator says which goes on:
 * a node that is stopped takes it over from a copy of the other's folder. */
#ifndef QUORATE_DATADIR_RECOVER_H
#define QUORATE_DATADIR_RECOVER_H

#include "ca/ca.h"

struct recover; /* both, open */

struct recover_found {
	uint64_t node, other;              /* whose folders they are */
	uint64_t applied, other_applied;   /* raft indexes */
	uint64_t differ;                   /* the first that does; 0: none */
	uint64_t signed_both[CA_LIST_MAX]; /* nodes, as far as heads show it */
	size_t signed_both_n;
};

/* dir: this node's data directory; from: another node's, or a copy of what its
 * folder node/ has of the log.  E_CONFLICT, E_DENIED, E_CORRUPT say why there
 * is nothing to take over. */
enum code recover_open(struct recover **out, const char *dir, const char *from,
    struct recover_found *found, struct err *e) MUST_CHECK;
void recover_close(struct recover *r); /* NULL is fine */

/* This node's trust, as it was. */
const struct ca_view *recover_view(const struct recover *r);
/* fn for each certificate and operators' command that this node alone has, in
 * the log's order. */
typedef enum code recover_fn(void *arg, const struct ca_trust_entry *t,
    const struct ca_entry *entry, struct err *e);
enum code recover_lost(
    struct recover *r, recover_fn *fn, void *arg, struct err *e) MUST_CHECK;

/* Take over the other log.  What was there is kept beside it, whole: kept has
 * the folder's name.  A crash leaves the one or the other.  Certificates of
 * this node's issuer that it alone had wait in DATADIR_RELOG.  kept NULL is a
 * dry run, which does everything but the exchange of the folders. */
enum code recover_take(
    struct recover *r, char *kept, struct err *e) MUST_CHECK;

#endif
