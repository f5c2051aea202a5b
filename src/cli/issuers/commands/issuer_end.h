/* issuer_end.h -- quorate issuer retire and revoke. */
#ifndef QUORATE_CLI_ISSUER_END_H
#define QUORATE_CLI_ISSUER_END_H

#include "cli/session/session.h"

cli_run issuer_retire_run, issuer_revoke_run;

/* What follows the revocation of issuers.  words may be NULL. */
void issuer_revoked_finish(struct session *s, FILE *words);

/* Reads ISSUER_NODE_OPTION, if it is given. */
enum code issuer_take_node(
    const struct cli_args *a, uint64_t *node, struct err *e) MUST_CHECK;

#define ISSUER_NODE_OPTION                                                     \
	{                                                                      \
		"--node", "ID",                                                \
		    "only that node's issuers, if its cluster has had "        \
		    "several nodes",                                           \
		    CLI_PLAIN                                                  \
	}

#endif
