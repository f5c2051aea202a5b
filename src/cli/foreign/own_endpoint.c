#include "cli/foreign/own_endpoint.h"

#include "base/shown.h"
#include "ca/model/endpoint.h"
#include "cli/cleanup.h"
#include "cli/session/local.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "json/json.h"

static enum code add_rows_of(
    struct session *s, const struct ca_node *n, json_t *rows, struct err *e)
{
	char name[300] = "";
	const char *server = name;
	CLEANUP(client_closep) struct client *c = NULL;
	json_auto_t *status = NULL;
	json_t *row;
	enum code rc;
	size_t i;

	(void)server_name(n->api_addresses[0], n->api_port, name, sizeof(name));
	if ((rc = session_client(s, &server, 1, 0, &c, e)) == E_OK)
		rc = client_get_json_at(c, 0, STATUS_PATH, &status, e);
	json_array_foreach(json_object_get(status, "bundle_endpoints"), i, row)
	{
		json_object_set_new(row, "cluster", json_span(n->cluster));
		if (json_array_append(rows, row) != 0)
			rc = err_nomem(e);
	}
	return rc;
}

bool own_endpoint_is_served(struct session *s, const struct ca_view *v)
{
	json_auto_t *rows = json_array();
	bool served = false;

	for (size_t i = 0; i < v->nodes_n && !served; i++) {
		struct err ignored = {0};

		served = !v->nodes[i].removed &&
			 add_rows_of(s, &v->nodes[i], rows, &ignored) == E_OK &&
			 json_array_size(rows) > 0;
	}
	return served;
}

static enum code print(
    struct cli_args *a, struct span domain, json_t *rows, struct err *e)
{
	static const struct column columns[] = {
	    {"CLUSTER", "cluster", AS_IS},
	    {"PROFILE", "profile", AS_IS},
	    {"URL", "url", AS_IS},
	    {NULL, NULL, 0},
	};
	char id[CA_URI_MAX + 1];

	(void)snprintf(
	    id, sizeof(id), "spiffe://%.*s" ENDPOINT_ID_PATH, SPAN_ARG(domain));
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:o, s:s, s:O}", "trust_domain",
		    json_span(domain), "endpoint_id", id, "endpoints", rows);
	output_table(a->out, rows, columns);
	(void)fprintf(a->out,
	    "\nGive the other side one URL, its profile, and the trust domain "
	    "%.*s.\n",
	    SPAN_ARG(domain));
	if (output_find(rows, "profile", "https_spiffe") != NULL)
		(void)fprintf(a->out,
		    "For https_spiffe, add:\n"
		    "  the endpoint ID   %s\n"
		    "  the first bundle  quorate bundle --format spiffe --out "
		    "%.*s.json\n",
		    id, SPAN_ARG(domain));
	return E_OK;
}

static void warn(FILE *f, const char *what, const char *why)
{
	char line[1024];

	text_fit(line, sizeof(line), "Warning: %s: %s\n", what, why);
	output_lines(f, line);
}

enum code own_endpoint_run(struct cli_args *a, struct err *e)
{
	const struct ca_view *v;
	struct session *s;
	json_t *rows, *row;
	size_t i;
	enum code rc = local_open(&s, a, e);

	if (rc != E_OK || (rc = session_trust(s, &v, e)) != E_OK ||
	    (rc = session_keep(s, rows = json_array(), e)) != E_OK)
		return rc;
	for (i = 0; i < v->nodes_n; i++) {
		struct err why = {0};

		if (!v->nodes[i].removed &&
		    add_rows_of(s, &v->nodes[i], rows, &why) != E_OK)
			warn(a->err, "a node is not listed", why.text);
	}
	if (json_array_size(rows) == 0)
		return err_set(e, E_NOTFOUND,
		    "no node that answered has a bundle endpoint; set "
		    "federation.spiffe_port or federation.web_port in "
		    "node.yaml, or federation in the chart's values "
		    "(docs/how-to/federation.md)");
	json_array_foreach(rows, i, row)
	{
		if (output_string(row, "problem")[0] != '\0')
			warn(a->err, output_string(row, "url"),
			    output_string(row, "problem"));
	}
	return print(a, v->trust_domain, rows, e);
}
