/* quorate doctor: reports where the proxies of a cluster get their
 * certificates, whether they enforce revocation, and how to fix what is wrong.
 */
#include "cli/mesh/doctor/rules.h"
#include "cli/term/output.h"

static enum code read_options(
    struct cli_args *a, struct facts *f, struct err *e)
{
	const char *version = cli_value(a, "--assume-version"), *context;
	enum code rc = cli_need(a, "--kube-context", &context, e);
	json_auto_t *row = NULL;

	if (rc == E_OK)
		rc = cli_form(a, false, e);
	if (rc != E_OK || version == NULL)
		return rc;
	row = json_pack("{s:s}", "istio_version", version);
	f->assumed_version = mesh_version(row);
	if (f->assumed_version == 0)
		return cli_usage(e,
		    "--assume-version %s: expected a version of Istio, such "
		    "as 1.31",
		    version);
	return E_OK;
}

static enum code print_report(struct cli_args *a, const struct facts *f,
    const struct findings *r, struct err *e)
{
	bool complete = findings_count(r, SEVERITY_UNKNOWN) == 0;
	size_t problems = findings_count(r, SEVERITY_PROBLEM);

	a->exit = problems > 0 ? EXIT_PROBLEMS
		  : complete   ? EXIT_DONE
			       : EXIT_UNKNOWN;
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s, s:I, s:b, s:O, s:O, s:O}",
		    "context", f->mesh.kubectl.context, "problems",
		    (json_int_t)problems, "complete", complete, "components",
		    r->rows, "findings", r->findings, "federation",
		    r->federation);
	findings_print(a->out, r, cli_flag(a, "--all"));
	return E_OK;
}

static enum code run(struct cli_args *a, struct err *e)
{
	struct facts f = {0};
	struct findings r;
	enum code rc = read_options(a, &f, e);

	findings_init(&r);
	if (rc == E_OK)
		rc = facts_read(&f, a, e);
	if (rc == E_OK)
		rc = rules_apply(&r, &f, e);
	if (rc == E_OK)
		rc = print_report(a, &f, &r, e);
	findings_free(&r);
	facts_free(&f);
	return rc;
}

const struct cli_command cli_doctor[] = {
    {"doctor", NULL, NULL, 0, 0,
	"check that a cluster's Istio proxies get certificates from quorate "
	"and enforce revocation, and show the fixes; changes nothing",
	run,
	{KUBE_NODE_OPTIONS,
	    {"--istio-namespace", "NS",
		"namespace of istiod (default: istio-system)", CLI_PLAIN},
	    {"--assume-version", "VERSION",
		"Istio version of images whose tag does not show one",
		CLI_PLAIN},
	    {"--all", NULL, "list every component and command in full",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/check-a-mesh.md",
	.examples = {{"Check the cluster that runs istiod",
			 "--kube-context primary"},
	    {"Check the remote cluster, and list every component",
		"--kube-context remote --all"}},
	.exits = {[EXIT_DONE] = "no problems; there may be notes",
	    [EXIT_FAILED] = "the check did not run, for example because the "
			    "cluster is unreachable",
	    [EXIT_UNKNOWN] = "no problems were found, but something could not "
			     "be read or judged",
	    [EXIT_PROBLEMS] = "there are problems"}},
    {0},
};
