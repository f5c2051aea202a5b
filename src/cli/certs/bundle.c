/* quorate bundle: what to trust. */
#include <string.h>

#include "cli/term/output.h"
#include "cli/session/session.h"

static enum code run(struct cli_args *a, struct err *e)
{
	const char *format = cli_value(a, "--format");
	struct client_request r = {
	    .method = "GET", .path = "/v1/bundle?format=pem"};
	struct client_answer answer;
	struct session *s;
	enum code rc;

	if (format != NULL && strcmp(format, "spiffe") == 0)
		r.path = "/v1/bundle?format=spiffe";
	else if (format != NULL && strcmp(format, "pem") != 0)
		return cli_usage(
		    e, "--format %.20s: expected pem or spiffe", format);
	if ((rc = session_open(&s, a, SESSION_ANYONE, e)) != E_OK)
		return rc;
	rc = client_call(s->client, &r, &answer, e);
	if (rc == E_OK)
		rc = output_document(a, buf_span(&answer.body), e);
	client_answer_free(&answer);
	return rc;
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
