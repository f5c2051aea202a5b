/* quorate doctor: reports where the proxies of a cluster get their
 * certificates, whether they enforce revocation, and how to fix what is wrong.
 */
#include "cli/mesh/doctor/doctor.h"

#include "cli/mesh/doctor/rules.h"
#include "cli/term/output.h"

static enum code examine(struct facts *f, struct findings *r,
    struct cli_args *a, const char *context, struct err *e)
{
	const char *version = cli_value(a, "--assume-version");
	enum code rc;

	if (version != NULL &&
	    (f->assumed_version = mesh_version_of(version)) == 0)
		return cli_usage(e,
		    "--assume-version %s: expected a version of Istio, such "
		    "as 1.31",
		    version);
	rc = facts_read(f, a, context, e);
	return rc == E_OK ? rules_apply(r, f, e) : rc;
}

static int verdict_of(const struct findings *r)
{
	if (findings_count(r, SEVERITY_PROBLEM) > 0)
		return EXIT_PROBLEMS;
	return findings_count(r, SEVERITY_UNKNOWN) > 0 ? EXIT_UNKNOWN
						       : EXIT_DONE;
}

enum code doctor_examine(
    struct cli_args *a, const char *context, int *verdict, struct err *e)
{
	CLEANUP(facts_free) struct facts f = {0};
	CLEANUP(findings_free) struct findings r = {0};
	enum code rc;

	findings_init(&r);
	rc = examine(&f, &r, a, context, e);
	*verdict = rc == E_OK ? verdict_of(&r) : EXIT_UNKNOWN;
	return rc;
}

static enum code print_report(struct cli_args *a, const struct facts *f,
    const struct findings *r, struct err *e)
{
	bool complete = findings_count(r, SEVERITY_UNKNOWN) == 0;
	size_t problems = findings_count(r, SEVERITY_PROBLEM);

	a->exit = verdict_of(r);
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s, s:I, s:b, s:o, s:o, s:O}",
		    "context", f->mesh.kubectl.context, "problems",
		    (json_int_t)problems, "complete", complete, "components",
		    findings_rows_json(r), "findings", findings_json(r),
		    "federation", r->federation);
	findings_print(a->out, r, cli_flag(a, "--all"));
	return E_OK;
}

static enum code run(struct cli_args *a, struct err *e)
{
	CLEANUP(facts_free) struct facts f = {0};
	CLEANUP(findings_free) struct findings r = {0};
	const char *context;
	enum code rc = cli_need(a, "--kube-context", &context, e);

	findings_init(&r);
	if (rc == E_OK)
		rc = cli_form(a, false, e);
	if (rc == E_OK)
		rc = examine(&f, &r, a, context, e);
	return rc == E_OK ? print_report(a, &f, &r, e) : rc;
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
