#include "cli/certs/unrenewed.h"

#include <string.h>

#include "ca/model/names.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/stranded.h"
#include "cli/term/output.h"
#include "json/json.h"

/* Starts as {0}. */
struct group {
	json_t *workloads; /* {NAME: true} */
	char until[32];    /* when the last of their certificates expires */
};

/* Of one cluster's certificates.  Times are RFC 3339 in UTC, which compare as
 * texts. */
struct reading {
	const struct node_status *status;
	const char *refusal;        /* of all its tokens; or "" */
	const char *tokens_changed; /* or "" */
	struct ca_cluster allows;   /* only its namespaces are set */
	struct group refused, others;
	json_t *needed; /* {NAMESPACE: true}: those, and the refused ones */
	bool proven;    /* a token was accepted since the change */
};

static void need(struct reading *q, struct span ns)
{
	char name[CA_NAME_MAX + 1];

	if (span_copy(name, sizeof(name), ns))
		json_set(q->needed, name, json_true());
}

static bool join(struct group *g, const struct cert_row *cert)
{
	CLEANUP(buf_free) struct buf name = {0};

	if (strcmp(cert->not_after, g->until) > 0)
		(void)snprintf(
		    g->until, sizeof(g->until), "%s", cert->not_after);
	cutoff_holder(&name, cert);
	json_set(
	    g->workloads, name.failed ? "" : (const char *)name.p, json_true());
	return !json_failed(g->workloads);
}

/* A workload whose issuer is revoked needs a new certificate most of all,
 * unless its cluster was removed too. */
static bool is_given_up(const struct reading *q, const struct cert_row *cert)
{
	return cert->is_revoked || (strcmp(q->refusal, "removed") == 0 &&
				       stranded_is_untrusted(q->status, cert));
}

static bool note(struct reading *q, const struct cert_row *cert)
{
	struct span ns = spiffe_namespace_of(span_str(cert->uri));
	bool allowed = ca_namespace_allowed(&q->allows, ns);

	q->proven |= strcmp(cert->via, "cert") != 0 &&
		     strcmp(cert->time, q->tokens_changed) > 0;
	if (is_given_up(q, cert))
		return true;
	if (!allowed)
		need(q, ns);
	return join(allowed && q->refusal[0] == '\0' ? &q->others : &q->refused,
		   cert) &&
	       !json_failed(q->needed);
}

static enum code note_page(void *arg, json_t *certs, struct err *e)
{
	for (size_t i = 0; i < json_array_size(certs); i++) {
		struct cert_row cert = cert_row_at(certs, i);

		if (cutoff_is_of_mesh(&cert) && !note(arg, &cert))
			return err_nomem(e);
	}
	return E_OK;
}

static json_t *keys_of(json_t *set)
{
	json_t *names = json_array(), *value;
	const char *name;

	json_object_foreach(set, name, value)
	{
		(void)json_array_append_new(names, json_string(name));
	}
	return names;
}

/* False: out of memory. */
static bool add_row(json_t *rows, const struct reading *q, const char *cluster,
    const char *cause, const struct group *g)
{
	return json_object_size(g->workloads) == 0 ||
	       json_array_append_new(
		   rows, json_pack("{s:s, s:s, s:o, s:o, s:s}", "cluster",
			     cluster, "cause", cause, "workloads",
			     keys_of(g->workloads), "needs_namespaces",
			     keys_of(q->needed), "until", g->until)) == 0;
}

static enum code add_rows(struct session *s, json_t *rows, struct reading *q,
    const struct changed_cluster *changed, struct err *e)
{
	const char *cluster = changed->cluster;
	bool narrowed = changed->narrowed.yes;
	bool partial, doubted = q->tokens_changed[0] != '\0';
	enum code rc;

	if (q->refusal[0] == '\0' && !narrowed && !doubted)
		return E_OK;
	rc = cutoff_each(s, &(struct ca_select){.cluster = span_str(cluster)},
	    note_page, q, &partial, e);
	if (rc != E_OK)
		return rc;
	if (!add_row(rows, q, cluster,
		q->refusal[0] != '\0' ? q->refusal : "namespaces",
		&q->refused) ||
	    (doubted && !q->proven &&
		!add_row(rows, q, cluster, "tokens", &q->others)))
		return err_nomem(e);
	if (partial && narrowed && json_object_size(q->refused.workloads) == 0)
		return err_set(e, E_EXHAUSTED,
		    "only the newest %d certificates of cluster %s were "
		    "read",
		    CUTOFF_READ_MAX, cluster);
	return E_OK;
}

static enum code add_cluster(struct session *s,
    const struct node_status *status, const struct changed_cluster *changed,
    json_t *rows, struct err *e)
{
	struct reading q = {.status = status,
	    .refusal = changed->refused,
	    .tokens_changed = changed->tokens_changed,
	    .refused.workloads = json_object(),
	    .others.workloads = json_object(),
	    .needed = json_object()};
	enum code rc;

	q.allows.namespaces_n = changed->namespaces_n;
	memcpy(q.allows.namespaces, changed->namespaces,
	    sizeof(changed->namespaces));
	if (q.allows.namespaces_n == 0)
		need(&q, span_str("*"));
	for (size_t i = 0; i < q.allows.namespaces_n; i++)
		need(&q, q.allows.namespaces[i]);
	rc = add_rows(s, rows, &q, changed, e);
	json_decref(q.refused.workloads);
	json_decref(q.others.workloads);
	json_decref(q.needed);
	return rc;
}

/* One cluster's error does not hide the workloads of another. */
enum code unrenewed_add(struct session *s, const struct node_status *status,
    json_t *rows, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; i < status->changed_n; i++) {
		enum code one = add_cluster(s, status, &status->changed[i],
		    rows, rc == E_OK ? e : NULL);

		rc = rc == E_OK ? one : rc;
	}
	return rc;
}
