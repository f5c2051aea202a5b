/* crl_state.h -- A read of the state, with the CRLs that the node publishes
 * before they are logged. */
#ifndef QUORATE_FRONT_CORE_CRL_STATE_H
#define QUORATE_FRONT_CORE_CRL_STATE_H

#include "front/core/service.h"
#include "pki/crl_overlay.h"

struct crl_state {
	struct read read;
	struct crl_overlay newest;
	/* What that borrows from. */
	struct ca_view *logged;
	struct buf held;
};

/* As read_open.  After an error there is nothing to close. */
enum code crl_state_open(
    struct crl_state *s, struct exchange *x, struct err *e) MUST_CHECK;
void crl_state_close(struct crl_state *s);

#endif
