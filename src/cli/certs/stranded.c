#include "cli/certs/stranded.h"

#include <string.h>

#include "base/text.h"
#include "base/values.h"
#include "cli/certs/cutoff.h"
#include "cli/term/output.h"
#include "json/json.h"

/* A workload's key is CLUSTER/SPIFFE-ID/, and a pod's has its name too.  Times
 * are RFC 3339 in UTC, which compare as texts. */
struct reading {
	json_t *pods; /* {POD: its row} */
	json_t
	    *workloads; /* {WORKLOAD: when a revoked issuer last served it} */
	json_t *newcomers; /* {WORKLOAD: when another pod last got one} */
	uint64_t since_ms; /* of the oldest certificate in pods */
};

static bool is_of_mesh(const json_t *cert)
{
	return output_string(cert, "uri")[0] != '\0' &&
	       json_object_get(cert, "door") == NULL &&
	       strcmp(output_string(cert, "profile"), "node") != 0 &&
	       !json_is_object(json_object_get(cert, "revoked"));
}

static json_t *key_of(const json_t *cert, bool of_pod)
{
	return json_sprintf("%s/%s/%s", output_string(cert, "cluster"),
	    output_string(cert, "uri"),
	    of_pod ? output_string(cert, "pod_name") : "");
}

static void keep_latest(json_t *times, const char *key, const json_t *cert)
{
	if (strcmp(output_string(times, key), output_string(cert, "time")) < 0)
		json_set(times, key, json_span(json_text(cert, "time")));
}

static json_t *row_of(const json_t *cert, const char *workload_key)
{
	struct buf name = {0};
	json_t *row = NULL;

	cutoff_holder(&name, cert);
	if (!name.failed)
		row = json_pack("{s:s, s:s, s:s#, s:s, s:s, s:s, s:s}",
		    "cluster", output_string(cert, "cluster"), "workload",
		    (const char *)name.p, "namespace", (const char *)name.p,
		    (int)strcspn((const char *)name.p, "/"), "pod",
		    output_string(cert, "pod_name"), "until",
		    output_string(cert, "not_after"), "issued",
		    output_string(cert, "time"), "key", workload_key);
	buf_free(&name);
	return row;
}

static void note_revoked(struct reading *q, const json_t *cert, const char *pod,
    const char *workload)
{
	uint64_t time_ms;

	if (strcmp(output_string(json_object_get(q->pods, pod), "issued"),
		output_string(cert, "time")) < 0)
		json_set(q->pods, pod, row_of(cert, workload));
	keep_latest(q->workloads, workload, cert);
	if (time_read(json_text(cert, "time"), &time_ms) &&
	    time_ms < q->since_ms)
		q->since_ms = time_ms;
}

static void note_valid(struct reading *q, const json_t *cert, const char *pod,
    const char *workload)
{
	json_t *row = json_object_get(q->pods, pod);

	if (row == NULL && json_object_get(q->workloads, workload) != NULL)
		keep_latest(q->newcomers, workload, cert);
	else if (row != NULL && strcmp(output_string(row, "issued"),
				    output_string(cert, "time")) <= 0)
		json_set(row, "renewed", json_true());
}

/* The revoked issuers' certificates are read first, and the others then. */
static enum code note_page(void *arg, json_t *certs, struct err *e)
{
	const json_t *cert;
	size_t i;

	json_array_foreach(certs, i, cert)
	{
		json_t *pod = key_of(cert, true),
		       *workload = key_of(cert, false);
		bool ok = pod != NULL && workload != NULL;

		if (ok && is_of_mesh(cert))
			(json_is_true(json_object_get(cert, "issuer_revoked"))
				? note_revoked
				: note_valid)(arg, cert, json_string_value(pod),
			    json_string_value(workload));
		json_decref(pod);
		json_decref(workload);
		if (!ok)
			return err_nomem(e);
	}
	return E_OK;
}

static enum code read_log(
    struct reading *q, struct session *s, const json_t *status, struct err *e)
{
	enum code rc = E_OK;
	const json_t *crl;
	size_t i;

	json_array_foreach(json_object_get(status, "crls"), i, crl)
	{
		struct ca_select of = {.issuers_n = 1};

		if (rc == E_OK &&
		    strcmp(output_string(crl, "state"), "revoked") == 0 &&
		    hex_decode(of.issuers[0], CA_KEY_ID_LEN,
			output_string(crl, "key_id"), NULL) == E_OK)
			rc = cutoff_each(s, &of, note_page, q, e);
	}
	if (rc != E_OK || json_object_size(q->pods) == 0)
		return rc;
	return cutoff_each(
	    s, &(struct ca_select){.since_ms = q->since_ms}, note_page, q, e);
}

static enum code list_pods(const struct reading *q, json_t *out, struct err *e)
{
	const char *pod;
	json_t *row;

	json_object_foreach(q->pods, pod, row)
	{
		const char *key = output_string(row, "key");

		if (json_object_get(row, "renewed") != NULL)
			continue;
		json_set(row, "replaced",
		    json_boolean(strcmp(output_string(q->newcomers, key),
				     output_string(q->workloads, key)) >= 0));
		(void)json_object_del(row, "key");
		(void)json_object_del(row, "issued");
		if (json_failed(row) || json_array_append(out, row) != 0)
			return err_nomem(e);
	}
	return E_OK;
}

enum code stranded_find(
    struct session *s, const json_t *status, json_t **out, struct err *e)
{
	struct reading q = {
	    json_object(), json_object(), json_object(), UINT64_MAX};
	enum code rc = session_keep(s, *out = json_array(), e);

	if (rc == E_OK)
		rc = read_log(&q, s, status, e);
	if (rc == E_OK)
		rc = json_failed(q.pods) || json_failed(q.workloads) ||
			     json_failed(q.newcomers)
			 ? err_nomem(e)
			 : list_pods(&q, *out, e);
	json_decref(q.pods);
	json_decref(q.workloads);
	json_decref(q.newcomers);
	return rc;
}
