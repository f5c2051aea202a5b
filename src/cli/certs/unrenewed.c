#include "cli/certs/unrenewed.h"

#include <string.h>

#include "base/values.h"
#include "ca/model/names.h"
#include "cli/certs/certs.h"
#include "cli/certs/cutoff.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "json/json.h"

/* Of one cluster's certificates.  Times are RFC 3339 in UTC, which compare as
 * texts. */
struct reading {
	const char *refused;        /* why all of them are; or "" */
	const char *tokens_changed; /* or "" */
	struct ca_cluster allows;   /* only its namespaces are set */
	json_t *workloads; /* {NAME: true}, of those that are refused */
	char until[32];
	bool any;    /* some workload is not */
	bool proven; /* one has used a token since the change */
};

static bool note(struct reading *q, const json_t *cert)
{
	struct span ns = spiffe_namespace_of(json_text(cert, "uri"));
	struct buf name = {0};

	if (q->refused[0] == '\0' && ca_namespace_allowed(&q->allows, ns)) {
		q->any = true;
		q->proven |=
		    strcmp(output_string(cert, "via"), "cert") != 0 &&
		    strcmp(output_string(cert, "time"), q->tokens_changed) > 0;
		return true;
	}
	if (strcmp(output_string(cert, "not_after"), q->until) > 0)
		(void)snprintf(q->until, sizeof(q->until), "%s",
		    output_string(cert, "not_after"));
	cutoff_holder(&name, cert);
	json_set(
	    q->workloads, name.failed ? "" : (const char *)name.p, json_true());
	buf_free(&name);
	return !json_failed(q->workloads);
}

static enum code note_page(void *arg, json_t *certs, struct err *e)
{
	const json_t *cert;
	size_t i;

	json_array_foreach(certs, i, cert)
	{
		if (cutoff_is_of_mesh(cert) && certs_is_valid(cert) &&
		    !json_is_true(json_object_get(cert, "issuer_revoked")) &&
		    !note(arg, cert))
			return err_nomem(e);
	}
	return E_OK;
}

static json_t *row_of(const struct reading *q, const char *cluster)
{
	json_t *names = json_array(), *value;
	const char *name;

	json_object_foreach(q->workloads, name, value)
	{
		(void)json_array_append_new(names, json_string(name));
	}
	return json_pack("{s:s, s:s, s:o, s:s}", "cluster", cluster, "cause",
	    q->refused[0] != '\0' ? q->refused : "namespaces", "workloads",
	    names, "until", q->until);
}

static json_t *warning_of(const struct reading *q, const char *cluster)
{
	char since[MINUTE_SIZE];

	return json_sprintf("no pod of cluster %s has got a certificate since "
			    "its audiences, issuer or signing keys changed at "
			    "%s: restart one, to check that its token is "
			    "accepted",
	    cluster, minute_text(since, q->tokens_changed));
}

static enum code add_cluster(
    struct session *s, json_t *status, const json_t *changed, struct err *e)
{
	const char *cluster = output_string(changed, "cluster");
	struct reading q = {.refused = output_string(changed, "refused"),
	    .tokens_changed = output_string(changed, "tokens_changed"),
	    .workloads = json_object()};
	bool partial;
	enum code rc;

	q.allows.namespaces_n =
	    view_spans(json_object_get(changed, "namespaces"),
		q.allows.namespaces, CA_LIST_MAX);
	rc = cutoff_each(s, &(struct ca_select){.cluster = span_str(cluster)},
	    note_page, &q, &partial, e);
	if (rc == E_OK && json_object_size(q.workloads) > 0 &&
	    json_array_append_new(
		json_object_get(status, "unrenewed"), row_of(&q, cluster)) != 0)
		rc = err_nomem(e);
	if (rc == E_OK && q.tokens_changed[0] != '\0' && q.any && !q.proven &&
	    json_array_append_new(json_object_get(status, "warnings"),
		warning_of(&q, cluster)) != 0)
		rc = err_nomem(e);
	json_decref(q.workloads);
	return rc;
}

enum code unrenewed_add(struct session *s, json_t *status, struct err *e)
{
	const json_t *changed = json_object_get(status, "changed_clusters");
	enum code rc = E_OK;

	json_set(status, "unrenewed", json_array());
	for (size_t i = 0; rc == E_OK && i < json_array_size(changed); i++)
		rc = add_cluster(s, status, json_array_get(changed, i), e);
	return rc;
}
