/* quorate bundle: what to trust. */
#include <string.h>

#include "cli/session/current.h"

static enum code run(struct cli_args *a, struct err *e)
{
	const char *format = cli_value(a, "--format");

	if (format != NULL && strcmp(format, "spiffe") == 0)
		return current_print(a, "/v1/bundle?format=spiffe", e);
	if (format != NULL && strcmp(format, "pem") != 0)
		return cli_usage(
		    e, "--format %s: expected pem or spiffe", format);
	return current_print(a, "/v1/bundle?format=pem", e);
}

const struct cli_command cli_bundle[] = {
    {"bundle", NULL, NULL, 0, 0, "print the trust bundle of the trust domain",
	run,
	{{"--out", "FILE", "write to FILE instead of stdout", CLI_PLAIN},
	    {"--format", "pem|spiffe", "PEM or a SPIFFE bundle (default: pem)",
		CLI_PLAIN},
	    SESSION_ROOT_OPTIONS, {0}},
	.page = "docs/how-to/trust-distribution.md",
	.examples = {{"Save the roots that workloads trust", "--out roots.pem"},
	    {"Save a SPIFFE bundle for another trust domain",
		"--format spiffe --out corp.json"}}},
    {0},
};
