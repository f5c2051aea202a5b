/* held_crls.h -- Corporate CRLs that this node has verified, and the log does
 * not have yet.  The node publishes and obeys them at once, and keeps them in a
 * file until they are logged, so that they work without a quorum.  Of one that
 * cannot be logged it keeps a notice (docs/internals/adr/0072). */
#ifndef QUORATE_NODE_CORE_HELD_CRLS_H
#define QUORATE_NODE_CORE_HELD_CRLS_H

#include <pthread.h>
#include <stdatomic.h>

#include "ca/state/upstream_crl.h"
#include "pki/crl_overlay.h"

struct node;

struct held_crls {
	pthread_mutex_t writing; /* taken first, for the whole of a change */
	pthread_mutex_t lock;    /* only to read or replace the two */
	struct buf ders;         /* CRLs and notices, one after another */
	struct buf heard; /* other members' notices; only the loop changes it */
	atomic_uint_fast64_t edition; /* counts their changes */
	struct {                      /* the loop's own: held_crls_view */
		uint64_t edition;
		struct ca_view *base;
		struct buf ders;
		struct crl_overlay overlay;
	} seen;
};

void held_crls_init(struct held_crls *h);
/* Reads the files.  One that is damaged counts as empty. */
void held_crls_load(struct node *n);
void held_crls_close(struct held_crls *h);

/* Verifies a CRL and holds it, durably.  *facts borrows from der, and is filled
 * as by ca_crl_judge, whose errors these are, with those of ca_crl_in_force,
 * E_IO and E_NOMEM.  E_EXISTS: it is logged or held already.  E_UNSUPPORTED
 * also if proxies would reject a chain in use with it.  It blocks, so it is not
 * for the loop's thread. */
enum code held_crls_offer(void *ctx, struct span der,
    struct ca_crl_facts *facts, struct err *e) MUST_CHECK;
/* This node's own notices, revocations first, as many as fit into room. */
struct span held_crls_tell(struct node *n, uint8_t *room, size_t size);
/* Obeys what each member last told of, even before a restart, or none of it.
 * The loop's thread only. */
void held_crls_hear(struct node *n, bool believe);
/* Forgets those that the log has by now.  Not for the loop's thread. */
enum code held_crls_tidy(struct node *n, struct err *e) MUST_CHECK;
/* Appends them, for crl_overlay_make; check the buffer.  Any thread. */
void held_crls_copy(void *ctx, struct buf *out);
/* The same without what members told of. */
void held_crls_copy_own(struct node *n, struct buf *out);
/* n->view with them, until the next call or turn.  The loop's thread only;
 * n->view is not NULL. */
const struct crl_overlay *held_crls_view(struct node *n);
/* The view of that; NULL if n->view is. */
const struct ca_view *held_crls_newest(struct node *n);

#endif
