/* issuer_options.h -- The options for what issuer certificates carry, which
 * `init` and `policy set` share. */
#ifndef QUORATE_CLI_ISSUER_OPTIONS_H
#define QUORATE_CLI_ISSUER_OPTIONS_H

#include "ca/model/issuer_exts.h"
#include "cli/cli.h"

#define ISSUER_CRL_OPTION                                                      \
	{                                                                      \
		"--issuer-crl-url", "URL",                                     \
		    "new issuers name the root's CRL below this URL of the "   \
		    "nodes' HTTP port; or none",                               \
		    CLI_PLAIN                                                  \
	}
#define ISSUER_AIA_OPTION                                                      \
	{                                                                      \
		"--issuer-aia-url", "URL",                                     \
		    "new issuers name the root's certificate (caIssuers) "     \
		    "below this URL; or none",                                 \
		    CLI_PLAIN                                                  \
	}
#define ISSUER_POLICIES_OPTION                                                 \
	{                                                                      \
		"--issuer-policies", "OID[,...]",                              \
		    "certificate policies of new issuers; or none", CLI_LIST   \
	}
#define ISSUER_EXTS_OPTIONS                                                    \
	ISSUER_CRL_OPTION, ISSUER_AIA_OPTION, ISSUER_POLICIES_OPTION

bool issuer_options_given(const struct cli_args *a);
/* Changes those settings of x that are given, and checks them all.  x then
 * borrows from the arguments. */
enum code issuer_options_take(const struct cli_args *a,
    struct ca_issuer_exts *x, struct err *e) MUST_CHECK;

#endif
