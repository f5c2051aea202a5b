/* issuer_end.h -- quorate issuer retire and revoke. */
#ifndef QUORATE_CLI_ISSUER_END_H
#define QUORATE_CLI_ISSUER_END_H

#include "cli/session/session.h"

#define ISSUER_REVOKED_NEXT                                                    \
	"Next: quorate status says which pods to restart, and when.\n"

cli_run issuer_retire_run, issuer_revoke_run;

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
