/* restore.h -- quorate snapshot restore. */
#ifndef QUORATE_CLI_RESTORE_H
#define QUORATE_CLI_RESTORE_H

#include "cli/recovery/lost.h"
#include "cli/keys/passphrase.h"

#define RESTORE_OPTIONS                                                        \
	{"--data", "DIR", "data directory to create for the new node",         \
	    CLI_PLAIN},                                                        \
	    {"--cluster", "NAME", "cluster in which the new node runs",        \
		CLI_PLAIN},                                                    \
	    {"--listen", "IP", "listen address for all ports (127.0.0.1)",     \
		CLI_PLAIN},                                                    \
	    {"--set", "KEY=VALUE", "set a key in node.yaml; may be repeated",  \
		CLI_LIST},                                                     \
	    KUBE_NODE_OPTIONS, APPROVAL_OPTION, ROOT_KEY_OPTIONS,              \
	{                                                                      \
		"--yes", NULL, "make the change (default: dry run)", CLI_PLAIN \
	}

cli_run restore_run;

#endif
