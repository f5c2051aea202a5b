#include "cli/certs/stranded.h"

#include <string.h>

#include "base/text.h"
#include "ca/model/istiod_names.h"
#include "cli/certs/cutoff.h"
#include "cli/term/output.h"
#include "json/json.h"

/* Times are RFC 3339 in UTC, which compare as texts. */
struct reading {
	const struct node_status *status;
	/* {CLUSTER/SPIFFE-ID: {POD: {first, good, bad}}}: the time of a pod's
	 * oldest certificate and of its newest good one, and the row of its
	 * newest bad one. */
	json_t *workloads;
	bool partial;        /* some certificates were not read */
	bool of_removed;     /* it looks for those of removed nodes instead */
	stranded_test *test; /* or for those that pass it */
	const void *arg;
};

static bool is_before(const char *a, const char *b)
{
	return strcmp(a, b) < 0;
}

static bool is_of_mesh(const struct cert_row *cert)
{
	return cutoff_is_of_mesh(cert) && !cert->is_revoked;
}

/* A virtual machine has no pod. */
static const char *pod_of(const struct cert_row *cert)
{
	return cert->pod_name[0] != '\0' ? cert->pod_name : cert->machine;
}

static bool is_older(const struct cert_row *cert, const char *than)
{
	return cert->time[0] != '\0' && is_before(cert->time, than);
}

bool stranded_root_is_gone(
    const struct node_status *status, const struct cert_row *cert)
{
	return cutoff_is_of_mesh(cert) &&
	       is_older(cert, status->untrusted_before);
}

bool stranded_is_untrusted(
    const struct node_status *status, const struct cert_row *cert)
{
	const struct crl_status *crl = node_status_crl(status, cert->issuer);

	return (crl != NULL && crl->issuer_revoked) ||
	       stranded_root_is_gone(status, cert);
}

/* One of its nodes is suspended, and it has no other that issues. */
static bool is_suspended_cluster(
    const struct node_status *status, const char *cluster)
{
	bool suspended = false;

	for (size_t i = 0; i < status->members_n; i++) {
		const struct member_status *m = &status->members[i];

		if (strcmp(m->cluster, cluster) == 0 &&
		    m->state != MEMBER_REMOVED && !m->witness.yes &&
		    node_status_suspension(status, m->id) == NULL)
			return false;
	}
	for (size_t i = 0; i < status->suspended_n; i++)
		suspended |= strcmp(status->suspended[i].cluster, cluster) == 0;
	return suspended;
}

/* The pods of a suspended cluster are meant to be refused. */
static bool is_suspended(const struct reading *q, const struct cert_row *cert)
{
	return node_status_suspension_of(q->status, cert->issuer) != NULL &&
	       !is_suspended_cluster(q->status, cert->cluster);
}

/* No restart helps such a pod. */
static bool is_of_removed_cluster(
    const struct reading *q, const struct cert_row *cert)
{
	for (size_t i = 0; i < q->status->changed_n; i++)
		if (strcmp(q->status->changed[i].cluster, cert->cluster) == 0)
			return strcmp(q->status->changed[i].refused,
				   "removed") == 0;
	return false;
}

static bool is_bad_issuer(const struct reading *q, const struct crl_status *crl)
{
	bool refused;

	if (crl == NULL)
		return false;
	refused = crl->issuer_revoked ||
		  node_status_suspension_of(q->status, crl->key_id) != NULL;
	return q->of_removed ? !refused && crl->node_removed.yes : refused;
}

static bool is_bad(const struct reading *q, const struct cert_row *cert)
{
	if (q->test != NULL)
		return q->test(q->arg, cert);
	if (q->of_removed)
		return is_bad_issuer(
		    q, node_status_crl(q->status, cert->issuer));
	return stranded_is_untrusted(q->status, cert) ||
	       is_suspended(q, cert) ||
	       is_older(cert, q->status->lacks_root_before);
}

/* Then a certificate of any issuer can be bad. */
static bool was_forced(const struct reading *q)
{
	return !q->of_removed &&
	       (q->test != NULL || q->status->untrusted_before[0] != '\0' ||
		   q->status->lacks_root_before[0] != '\0');
}

/* The member of o with that name, which is an object; NULL: out of memory. */
static json_t *member(json_t *o, const char *name)
{
	if (name != NULL && json_object_get(o, name) == NULL)
		json_set(o, name, json_object());
	return name != NULL ? json_object_get(o, name) : NULL;
}

static json_t *row_of(const struct reading *q, const struct cert_row *cert)
{
	CLEANUP(buf_free) struct buf name = {0};
	json_t *row = NULL;

	cutoff_holder(&name, cert);
	if (!name.failed)
		row =
		    json_pack("{s:s, s:s, s:s#, s:s, s:s, s:s, s:s, s:b, s:b}",
			"cluster", cert->cluster, "workload",
			(const char *)name.p, "namespace", (const char *)name.p,
			(int)strcspn((const char *)name.p, "/"), "pod",
			pod_of(cert), "until", cert->not_after, "issued",
			cert->time, "ztunnel", cert->agent_name, "lacks_root",
			!stranded_is_untrusted(q->status, cert) &&
			    !is_suspended(q, cert),
			"suspended", is_suspended(q, cert));
	return row;
}

struct stranded_pod stranded_pod_at(const json_t *rows, size_t i)
{
	const json_t *row = json_array_get(rows, i);

	return (struct stranded_pod){.cluster = output_string(row, "cluster"),
	    .workload = output_string(row, "workload"),
	    .ns = output_string(row, "namespace"),
	    .pod = output_string(row, "pod"),
	    .until = output_string(row, "until"),
	    .ztunnel = output_string(row, "ztunnel"),
	    .lacks_root = said_of(row, "lacks_root").yes,
	    .suspended = said_of(row, "suspended").yes,
	    .replaced = said_of(row, "replaced").yes};
}

static const char *bad_time(const json_t *pod)
{
	return output_string(json_object_get(pod, "bad"), "issued");
}

/* Nothing shows that a certificate without a pod or machine replaces another.
 * A forecast assumes it only of istiod's, which a node renews in its Secret. */
static const char *holder_of(
    const struct reading *q, const struct cert_row *cert)
{
	return q->test == NULL || pod_of(cert)[0] != '\0' ||
		       strcmp(cert->profile, ISTIOD_PROFILE) == 0
		   ? pod_of(cert)
		   : cert->serial;
}

static bool note(struct reading *q, const struct cert_row *cert)
{
	const char *time = cert->time;
	json_auto_t *key = json_sprintf("%s/%s", cert->cluster, cert->uri);
	json_t *pod = member(
	    member(q->workloads, json_string_value(key)), holder_of(q, cert));

	if (json_object_get(pod, "first") == NULL ||
	    is_before(time, output_string(pod, "first")))
		json_set(pod, "first", json_string(time));
	if (is_bad(q, cert) && is_before(bad_time(pod), time))
		json_set(pod, "bad", row_of(q, cert));
	if (!is_bad(q, cert) && is_before(output_string(pod, "good"), time))
		json_set(pod, "good", json_string(time));
	return !json_failed(pod);
}

static enum code note_page(void *arg, json_t *certs, struct err *e)
{
	for (size_t i = 0; i < json_array_size(certs); i++) {
		struct cert_row cert = cert_row_at(certs, i);

		if (is_of_mesh(&cert) && !is_of_removed_cluster(arg, &cert) &&
		    !note(arg, &cert))
			return err_nomem(e);
	}
	return E_OK;
}

#define WORKLOADS_READ_MAX 200

/* Among the newest certificates, a pod can seem new that is as old as the one
 * that it seems to replace.  So each workload in `names` is read whole. */
static enum code read_workloads(
    struct reading *q, struct session *s, json_t *names, struct err *e)
{
	enum code rc = names != NULL ? E_OK : err_nomem(e);
	bool partial = false;
	size_t read = 0;
	const char *key;
	json_t *pods;

	json_object_foreach(names, key, pods)
	{
		q->partial |= ++read > WORKLOADS_READ_MAX;
		if (rc == E_OK && read <= WORKLOADS_READ_MAX)
			rc = cutoff_each_of(
			    s, strchr(key, '/') + 1, note_page, q, &partial, e);
		q->partial |= partial;
	}
	return rc;
}

/* All certificates are read only if some are bad. */
static enum code read_log(struct reading *q, struct session *s, struct err *e)
{
	json_auto_t *hit = NULL;
	enum code rc = E_OK;
	bool partial = false;

	for (size_t i = 0; i < q->status->crls_n; i++) {
		const struct crl_status *crl = &q->status->crls[i];
		struct ca_select of = {.issuers_n = 1};

		if (rc == E_OK && is_bad_issuer(q, crl) &&
		    hex_decode(of.issuers[0], CA_KEY_ID_LEN, crl->key_id,
			NULL) == E_OK)
			rc = cutoff_each(s, &of, note_page, q, &partial, e);
		q->partial |= partial;
	}
	if (rc != E_OK ||
	    (json_object_size(q->workloads) == 0 && !was_forced(q)))
		return rc;
	hit = json_copy(q->workloads);
	rc = cutoff_each(s, &(struct ca_select){0}, note_page, q, &partial, e);
	/* The newest come first, and those tell who has renewed. */
	q->partial |= partial && was_forced(q);
	return rc == E_OK && partial ? read_workloads(q, s, hit, e) : rc;
}

static bool is_stranded(const json_t *pod)
{
	return is_before(output_string(pod, "good"), bad_time(pod));
}

/* The log does not say which pod a new one replaces, so all count as running
 * until there are as many new ones. */
static bool are_replaced(json_t *pods)
{
	size_t stranded = 0, fresh = 0;
	const char *name, *last = "";
	json_t *pod;

	json_object_foreach(pods, name, pod)
	{
		stranded += is_stranded(pod);
		last = is_before(last, bad_time(pod)) ? bad_time(pod) : last;
	}
	json_object_foreach(pods, name, pod)
	{
		fresh += bad_time(pod)[0] == '\0' &&
			 !is_before(output_string(pod, "first"), last);
	}
	return fresh >= stranded;
}

static enum code list_pods(json_t *pods, json_t *out, struct err *e)
{
	bool replaced = are_replaced(pods);
	const char *name;
	json_t *pod;

	json_object_foreach(pods, name, pod)
	{
		json_t *row = json_object_get(pod, "bad");

		if (!is_stranded(pod))
			continue;
		json_set(row, "replaced", json_boolean(replaced));
		if (json_failed(row) || json_array_append(out, row) != 0)
			return err_nomem(e);
	}
	return E_OK;
}

static bool any_runs(const json_t *pods)
{
	for (size_t i = 0; i < json_array_size(pods); i++)
		if (!stranded_pod_at(pods, i).replaced)
			return true;
	return false;
}

static enum code list(
    struct session *s, struct reading *q, json_t **out, struct err *e)
{
	enum code rc = session_keep(s, *out = json_array(), e);
	const char *key;
	json_t *pods;

	q->workloads = json_object();
	if (rc == E_OK)
		rc = q->workloads != NULL ? read_log(q, s, e) : err_nomem(e);
	json_object_foreach(q->workloads, key, pods)
	{
		if (rc == E_OK)
			rc = list_pods(pods, *out, e);
	}
	json_decref(q->workloads);
	return rc;
}

static enum code find(
    struct session *s, struct reading q, json_t **out, struct err *e)
{
	enum code rc = list(s, &q, out, e);

	if (rc == E_OK && q.partial && !any_runs(*out))
		return err_set(e, E_EXHAUSTED,
		    "only the newest %d certificates were read",
		    CUTOFF_READ_MAX);
	return rc;
}

enum code stranded_find(struct session *s, const struct node_status *status,
    json_t **out, struct err *e)
{
	return find(s, (struct reading){.status = status}, out, e);
}

enum code stranded_if(struct session *s, stranded_test *test, const void *arg,
    json_t **out, bool *partial, struct err *e)
{
	CLEANUP(node_status_freep) struct node_status *empty = NULL;
	struct reading q = {.test = test, .arg = arg};
	enum code rc = node_status_read(&empty, NULL, e);

	q.status = empty;
	if (rc == E_OK)
		rc = list(s, &q, out, e);
	*partial = q.partial;
	return rc;
}

json_t *stranded_unrevocable(
    struct session *s, const struct node_status *status)
{
	json_t *pods = json_array(), *all = NULL;
	bool any = false;
	size_t i;

	for (i = 0; i < status->members_n; i++)
		any |= status->members[i].last_expiry[0] != '\0';
	if (any &&
	    find(s, (struct reading){.status = status, .of_removed = true},
		&all, &(struct err){0}) != E_OK) {
		json_decref(pods);
		return json_null();
	}
	for (i = 0; i < json_array_size(all); i++) {
		struct stranded_pod p = stranded_pod_at(all, i);

		if (!p.replaced)
			(void)json_array_append_new(pods,
			    json_pack("{s:s, s:s, s:s, s:s, s:s}", "cluster",
				p.cluster, "workload", p.workload, "pod", p.pod,
				"until", p.until, "ztunnel", p.ztunnel));
	}
	return pods;
}

/* ---- As a table ---- */

static const struct column sidecar_pods[] = {
    {"CLUSTER", "cluster", AS_IS},
    {"WORKLOAD", "workload", AS_IS},
    {"POD TO RESTART", "pod", AS_IS},
    {NULL, NULL, 0},
};

/* For a list in which a ztunnel has asked for a certificate. */
static const struct column ambient_pods[] = {
    {"CLUSTER", "cluster", AS_IS},
    {"WORKLOAD", "workload", AS_IS},
    {"POD TO RESTART", "pod", AS_IS},
    {"ZTUNNEL", "ztunnel", AS_IS},
    {NULL, NULL, 0},
};

void stranded_print(FILE *f, const json_t *rows)
{
	bool ambient = false;

	for (size_t i = 0; i < json_array_size(rows); i++)
		ambient |= stranded_pod_at(rows, i).ztunnel[0] != '\0';
	if (ambient)
		(void)fputs(
		    "A ztunnel keeps the certificate while any pod of that "
		    "workload runs on its machine. Restart that ztunnel "
		    "instead, which drops the machine's connections.\n",
		    f);
	output_table(f, rows, ambient ? ambient_pods : sidecar_pods);
}
