/* quorate audit: what operators did.
 * It comes from a replay of the signed entries, never from a node's word. */
#include "cli/session/audit.h"
#include "cli/cmd/select.h"
#include "cli/session/local.h"
#include "json/json.h"

/* Until a server has no more. */
static enum code fetch_others(struct session *s, json_t *out, struct err *e)
{
	uint64_t after = 0, last = 0;
	enum code rc;

	do {
		char path[100];
		json_t *o, *list;

		after = last;
		snprintf(path, sizeof(path),
		    "/v1/acts?after=%llu&consistency=%s",
		    (unsigned long long)after, session_consistency(s));
		if ((rc = client_get_json(s->client, path, &o, e)) != E_OK)
			return rc;
		list = json_object_get(o, "entries");
		(void)json_array_extend(out, list);
		last = output_number(
		    json_array_get(list, json_array_size(list) - 1), "index");
		json_decref(o);
	} while (last > after);
	return E_OK;
}

static enum code list_log(
    struct session *s, uint64_t since_ms, json_t **rows, struct err *e)
{
	json_t *others = json_array();
	const struct ca_view *v;
	enum code rc = fetch_others(s, others, e);

	/* Later than they: so it holds whoever could sign the newest. */
	if (rc == E_OK)
		rc = session_trust(s, &v, e);
	if (rc == E_OK)
		rc = list_acts(s->trust, others, since_ms, rows, e);
	json_decref(others);
	return rc;
}

static enum code read_since(
    const struct cli_args *a, uint64_t *out_ms, struct err *e)
{
	const char *since = cli_value(a, "--since");

	*out_ms = 0;
	return since == NULL ? E_OK : cli_since(since, out_ms, e);
}

static enum code run_audit(struct cli_args *a, struct err *e)
{
	uint64_t since_ms;
	json_t *rows = NULL;
	struct session *s;
	enum code rc = read_since(a, &since_ms, e);

	if (rc != E_OK || (rc = local_open(&s, a, e)) != E_OK)
		return rc;
	rc = list_log(s, since_ms, &rows, e);
	if (rc == E_OK)
		rc = output_list(a, rows, audit_columns,
		    "No operator actions in that period.", e);
	json_decref(rows);
	return rc;
}

const struct cli_command cli_audit[] = {
    {"audit", NULL, NULL, 0, 0,
	"list every operator action, with its signers and time", run_audit,
	{{"--since", "WHEN", "only actions since this time: " SINCE_HELP},
	    LOCAL_OPTION, {NULL, NULL, NULL}}},
    {0},
};
