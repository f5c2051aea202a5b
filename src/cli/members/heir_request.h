/* heir_request.h -- Has the heir of a lost node make its keys, in the chart's
 * pod or in a directory of this machine, and gets its join request. */
#ifndef QUORATE_CLI_CMD_HEIR_REQUEST_H
#define QUORATE_CLI_CMD_HEIR_REQUEST_H

#include "cli/kube/join_request.h"
#include "cli/kube/kube_node.h"
#include "cli/session/session.h"

/* Where the options of `member restore` say that it is.  Starts as {0}. */
struct heir_place {
	struct session *s;
	bool in_chart;
	struct kube_node chart;
	bool made; /* this command created the directory */
};
/* Errors: E_CONFLICT if the release is for another cluster. */
enum code heir_place_open(struct heir_place *p, struct session *s,
    const struct ca_node *lost, struct err *e) MUST_CHECK;
void heir_place_close(struct heir_place *p);

/* The ID of the seal key that --seal-key names, or that the chart's Secret has.
 * *found is left alone if this command cannot read one. */
enum code heir_present_key(const struct heir_place *p,
    uint8_t id[SEAL_KEY_ID_LEN], bool *found, struct err *e) MUST_CHECK;

/* A repeated call gives the same request.  *r is to be freed also after an
 * error. */
enum code heir_request(struct heir_place *p, const struct ca_node *lost,
    struct join_request *r, struct err *e) MUST_CHECK;
/* Takes back a request that is of no use, so that the next one has the
 * corrected settings. */
void heir_withdraw(struct heir_place *p);

#endif
