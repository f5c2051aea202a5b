/* quorate crl: what is revoked, as peers check it. */
#include <string.h>

#include "cli/certs/crl_upload.h"
#include "cli/term/output.h"
#include "cli/session/current.h"

static enum code run(struct cli_args *a, struct err *e)
{
	const char *issuer = cli_value(a, "--issuer");
	const char *format = cli_value(a, "--format");
	char path[200];
	enum code rc;

	if (format != NULL && strcmp(format, "pem") != 0 &&
	    (strcmp(format, "der") != 0 || issuer == NULL))
		return cli_usage(e,
		    "--format must be pem or der; der also needs "
		    "--issuer");
	if (issuer != NULL &&
	    strspn(issuer, "abcdefghijklmnopqrstuvwxyz0123456789-.") !=
		strlen(issuer))
		return cli_usage(
		    e, "--issuer must be an issuer name, a key ID or root");
	if ((rc = cli_form(a, false, e)) != E_OK)
		return rc;
	if (a->form == FORM_JSON && format != NULL &&
	    strcmp(format, "der") == 0)
		return cli_usage(
		    e, "--format der cannot be combined with -o json");
	snprintf(path, sizeof(path), "/v1/crl?format=%s%s%.100s",
	    format != NULL ? format : "pem", issuer != NULL ? "&issuer=" : "",
	    issuer != NULL ? issuer : "");
	return current_print(a, path, e);
}

const struct cli_command cli_crl[] = {
    /* First, because the row without a verb matches any word. */
    {"crl", "upload", "FILE...", 1, 16,
	"give the nodes newer CRLs of the corporate CAs or of another node, "
	"DER or PEM, where they cannot fetch them",
	crl_upload_run, {{0}}, .page = "docs/runbooks/corporate-ca.md",
	.examples = {{"Give the nodes the current CRLs of both corporate CAs",
	    "issuing.crl root.crl"}}},
    {"crl", NULL, NULL, 0, 0,
	"print the CRLs of the root and the mesh's issuers, or one CRL", run,
	{{"--issuer", "NAME",
	     "print only this CRL: an issuer name, a key ID or root",
	     CLI_PLAIN},
	    {"--format", "pem|der",
		"output encoding; der needs --issuer (default: pem)",
		CLI_PLAIN},
	    {"--out", "FILE", "write to FILE instead of stdout", CLI_PLAIN},
	    SESSION_ROOT_OPTIONS, {0}},
	.page = "docs/how-to/revoke.md",
	.examples = {{"Save all CRLs", "--out crl.pem"},
	    {"Save the CRL of one node's issuer, as DER",
		"--issuer remote --format der --out remote.crl"}}},
    {0},
};
