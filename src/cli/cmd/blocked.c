/* blocked.c -- quorate blocked: who gets no new certificates. */
#include "cli/session/local.h"
#include "cli/term/output.h"

static const struct column rows[] = {
    {"KIND", "kind", AS_IS},
    {"WHO", "what", AS_NAME},
    {"SINCE (UTC)", "since", AS_TIME},
    {"REASON", "reason", AS_IS},
    {NULL, NULL, 0},
};

static enum code run_list(struct cli_args *a, struct err *e)
{
	struct session *s;
	char path[60];
	json_t *o;
	enum code rc = local_open(&s, a, e);

	if (rc != E_OK)
		return rc;
	snprintf(path, sizeof(path), "/v1/blocks?consistency=%s",
	    session_consistency(s));
	if ((rc = session_get(s, path, &o, e)) != E_OK)
		return rc;
	return output_list(a, json_object_get(o, "blocks"), rows,
	    "No workload or pod is blocked.", e);
}

const struct cli_command cli_blocked[] = {
    {"blocked", NULL, NULL, 0, 0,
	"list the revoked workloads, pods and machines, which are blocked "
	"from new certificates",
	run_list, {LOCAL_OPTION, {NULL, NULL, NULL}}},
    {0},
};
