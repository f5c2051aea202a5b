/* delegate.h -- quorate issuer delegate: an istiod signs by itself. */
#ifndef QUORATE_CLI_DELEGATE_H
#define QUORATE_CLI_DELEGATE_H

#include "cli/cli.h"

#define DELEGATE_OPTIONS                                                       \
	{                                                                      \
		"--istio-namespace", "NS",                                     \
		    "istiod's namespace (default: istio-system)", CLI_PLAIN    \
	}

enum code delegate_run(struct cli_args *a, struct err *e);

#endif
