/* issuer_end.h -- issuers that sign no more, and roots: what issuer.c and
 * root_import.c share with issuer_end.c. */
#ifndef QUORATE_CLI_ISSUER_END_H
#define QUORATE_CLI_ISSUER_END_H

#include "cli/session/session.h"

#define ISSUER_REVOKED_NEXT                                                    \
	"Next: quorate status says which pods to restart, and when.\n"

cli_run issuer_retire_run, issuer_revoke_run, root_import_run,
    root_withdraw_run, root_rotate_run;

/* While the root before is trusted, its CRL lists them as well: one order says
 * both, or it could be half done.  *commands: so many of the session's say so
 * now; 0 where there is no such root, or its key.  keep: what they point to. */
enum code root_last_revoke(struct cli_args *a, struct session *s,
    const struct span *certs, size_t n, enum ca_reason reason,
    struct buf keep[2], size_t *commands, struct err *e) MUST_CHECK;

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
