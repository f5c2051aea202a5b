#include "cli/certs/stranded.h"

#include <string.h>

#include "base/text.h"
#include "ca/model/istiod_names.h"
#include "cli/certs/cutoff.h"
#include "cli/domain/belongs.h"
#include "cli/domain/contexts.h"
#include "cli/kube/live_pods.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "verdict/cut_off.h"

#define WORKLOADS_READ_MAX 200
#define ROW_KEY_SIZE (CA_NAME_MAX + CA_URI_MAX + 260)

struct reading {
	const struct node_status *status; /* NULL with a test */
	bool of_removed;     /* it looks for those of removed nodes instead */
	stranded_test *test; /* or for those that pass it */
	const void *arg;
	bool with_revoked;
	char istiod[CA_URI_MAX]; /* with a test: its account, or "" */
	json_t *refusals;
	struct cut_off *pods;
	/* With a test, who holds the certificates that pass it: {row_key():
	 * {a name as in live_pods.h: true}}.  "" is a holder that is no pod. */
	json_t *holders;
	bool partial; /* some certificates were not read */
	bool rough;   /* and those may replace some that it found */
};

static void reading_free(struct reading *q)
{
	cut_off_free(q->pods);
	json_decref(q->refusals);
	json_decref(q->holders);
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
	    .replaced = said_of(row, "replaced").yes,
	    .runs = said_of(row, "runs")};
}

bool stranded_root_is_gone(
    const struct node_status *status, const struct cert_row *row)
{
	json_auto_t *refusals = refusals_of(status->json);
	struct mesh_cert cert = cert_row_in_mesh(row);

	return cutoff_is_of_mesh(row) && refused_for_its_root(refusals, &cert);
}

/* ---- Reading the log ---- */

static bool is_bad_issuer(const struct reading *q, const struct crl_status *crl)
{
	bool refused =
	    crl != NULL && json_has(refusals_issuers(q->refusals), crl->key_id);

	return q->of_removed ? !refused && crl != NULL && crl->node_removed.yes
			     : refused;
}

/* Then a certificate of any issuer can be bad. */
static bool was_forced(const struct reading *q)
{
	return !q->of_removed &&
	       (q->test != NULL || refusals_are_of_any_issuer(q->refusals));
}

static const char *row_key(char out[ROW_KEY_SIZE], const char *cluster,
    const char *workload, struct span pod)
{
	(void)snprintf(
	    out, ROW_KEY_SIZE, "%s/%s/%.*s", cluster, workload, SPAN_ARG(pod));
	return out;
}

/* A ztunnel keeps a certificate beyond the pod in whose name it has asked.  A
 * StatefulSet's pod keeps its name, so that counts only without a UID. */
static const char *holder_of(
    char out[ROW_KEY_SIZE], const struct cert_row *row, const char *workload)
{
	if (row->agent_name[0] != '\0' || row->agent_uid[0] != '\0')
		return row->agent_uid;
	if (row->pod_uid[0] != '\0' || row->pod_name[0] == '\0')
		return row->pod_uid;
	(void)snprintf(out, ROW_KEY_SIZE, "%.*s/%s",
	    (int)strcspn(workload, "/"), workload, row->pod_name);
	return out;
}

static bool note_holder(
    struct reading *q, const struct cert_row *row, struct span pod)
{
	json_auto_t *name = workload_name(row->uri);
	const char *workload = json_string_value(name);
	char key[ROW_KEY_SIZE], holder[ROW_KEY_SIZE];

	if (workload == NULL)
		return false;
	if (!json_has(q->holders, row_key(key, row->cluster, workload, pod)))
		(void)json_object_set_new_nocheck(
		    q->holders, key, json_object());
	return json_object_set_new(json_object_get(q->holders, key),
		   holder_of(holder, row, workload), json_true()) == 0;
}

static bool is_istiods(const struct reading *q, const struct cert_row *row)
{
	json_auto_t *name = workload_name(row->uri);

	return strcmp(row->profile, "named") == 0 && row->door[0] == '\0' &&
	       name != NULL && strcmp(json_string_value(name), q->istiod) == 0;
}

/* Nothing shows that a certificate without a pod or machine replaces another.
 * A forecast assumes it only of istiod's, which a node renews in its Secret. */
static enum code note(
    struct reading *q, const struct cert_row *row, struct err *e)
{
	struct mesh_cert cert = cert_row_in_mesh(row);
	bool has_holder =
	    q->test == NULL || cert.pod.len > 0 || is_istiods(q, row);
	bool bad =
	    q->test != NULL ? q->test(q->arg, row)
	    : q->of_removed
		? is_bad_issuer(q, node_status_crl(q->status, row->issuer))
		: refused_until_renewed(q->refusals, &cert);

	cert.revoked &= !(bad && q->with_revoked);
	if (bad && q->test != NULL && !note_holder(q, row, cert.pod))
		return err_nomem(e);
	return cut_off_note(q->pods, &cert,
	    has_holder ? cert.pod : span_str(row->serial), bad, e);
}

static enum code note_page(void *arg, json_t *certs, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < json_array_size(certs); i++) {
		struct cert_row row = cert_row_at(certs, i);

		if (cutoff_is_of_mesh(&row))
			rc = note(arg, &row, e);
	}
	return rc;
}

/* Among the newest certificates, a pod can seem new that is as old as the one
 * that it seems to replace.  So each of those workloads is read whole. */
static enum code read_workloads(
    struct reading *q, struct session *s, json_t *uris, struct err *e)
{
	enum code rc = uris != NULL ? E_OK : err_nomem(e);
	size_t n = json_array_size(uris);
	bool partial = false;

	q->rough = n > WORKLOADS_READ_MAX;
	q->partial |= q->rough;
	for (size_t i = 0; rc == E_OK && i < n && i < WORKLOADS_READ_MAX; i++) {
		rc = cutoff_each_of(s,
		    json_string_value(json_array_get(uris, i)), note_page, q,
		    &partial, e);
		q->partial |= partial;
	}
	return rc;
}

static enum code read_issuers(
    struct reading *q, struct session *s, struct err *e)
{
	enum code rc = E_OK;
	bool partial = false;

	for (size_t i = 0; q->status != NULL && i < q->status->crls_n; i++) {
		const struct crl_status *crl = &q->status->crls[i];
		struct ca_select of = {.issuers_n = 1};

		if (rc == E_OK && is_bad_issuer(q, crl) &&
		    hex_decode(of.issuers[0], CA_KEY_ID_LEN, crl->key_id,
			NULL) == E_OK)
			rc = cutoff_each(s, &of, note_page, q, &partial, e);
		q->partial |= partial;
	}
	return rc;
}

/* All certificates are read only if some are bad. */
static enum code read_log(struct reading *q, struct session *s, struct err *e)
{
	json_auto_t *hit = NULL;
	bool partial = false;
	enum code rc;

	q->refusals = refusals_of(q->status != NULL ? q->status->json : NULL);
	if ((q->pods = cut_off_new(q->refusals)) == NULL)
		return err_nomem(e);
	if ((rc = read_issuers(q, s, e)) != E_OK ||
	    (cut_off_workloads(q->pods) == 0 && !was_forced(q)))
		return rc;
	hit = cut_off_identities(q->pods);
	rc = cutoff_each(s, &(struct ca_select){0}, note_page, q, &partial, e);
	/* The newest come first, and those tell who has renewed. */
	q->partial |= partial && was_forced(q);
	return rc == E_OK && partial ? read_workloads(q, s, hit, e) : rc;
}

/* ---- Asking the clusters ---- */

static enum code read_cluster(
    struct session *s, const char *cluster, json_t **out, struct err *e)
{
	CLEANUP(buf_free) struct buf name = {0};
	const struct ca_view *v;
	enum code rc = contexts_find(s->dir, cluster, &name, e);
	const struct kubectl k = {(const char *)name.p, DOMAIN_NAMESPACE};

	if (rc == E_OK && (rc = session_seen(s, &v, e)) == E_OK)
		rc = domain_check_context(v, cluster, k.context, s->args, e);
	return rc == E_OK ? live_pods_read(&k, out, e) : rc;
}

/* asked: {CLUSTER: its live pods, or null}.  NULL: they are unknown. */
static const json_t *live_in(
    struct session *s, const char *cluster, json_t *asked, json_t *not_asked)
{
	struct err why = {0};
	json_t *live = NULL;

	if (!json_has(asked, cluster)) {
		enum code rc = read_cluster(s, cluster, &live, &why);

		if (rc != E_OK && rc != E_UNSUPPORTED)
			json_set(
			    not_asked, cluster, json_span(span_str(why.text)));
		json_set(asked, cluster, live != NULL ? live : json_null());
	}
	live = json_object_get(asked, cluster);
	return json_is_object(live) ? live : NULL;
}

/* JSON true, false or null. */
static json_t *any_runs(json_t *holders, const json_t *live)
{
	const char *holder;
	json_t *value;

	json_object_foreach(holders, holder, value)
	{
		if (json_has(live, holder))
			return json_true();
	}
	return live != NULL ? json_false() : json_null();
}

/* After the log was read, so that no pod on the list is newer than the answer.
 */
static enum code ask_clusters(const struct reading *q, struct session *s,
    struct stranded_forecast *out, struct err *e)
{
	json_auto_t *asked = json_object();
	char key[ROW_KEY_SIZE];
	enum code rc = session_keep(s, out->not_asked = json_object(), e);

	for (size_t i = 0; rc == E_OK && i < json_array_size(out->pods); i++) {
		struct stranded_pod p = stranded_pod_at(out->pods, i);
		json_t *holders = json_object_get(q->holders,
		    row_key(key, p.cluster, p.workload, span_str(p.pod)));
		const json_t *live =
		    holders != NULL && !json_has(holders, "")
			? live_in(s, p.cluster, asked, out->not_asked)
			: NULL;

		if (json_object_set_new(json_array_get(out->pods, i), "runs",
			any_runs(holders, live)) != 0)
			rc = err_nomem(e);
	}
	return rc == E_OK && json_failed(out->not_asked) ? err_nomem(e) : rc;
}

void stranded_tell_not_asked(FILE *f, json_t *not_asked)
{
	const char *cluster;
	json_t *why;

	json_object_foreach(not_asked, cluster, why)
	{
		(void)fputs("Cluster ", f);
		output_text(f, cluster);
		(void)fputs(" was not asked which pods still run: ", f);
		output_text(f, json_string_value(why));
		(void)fputs(".\n", f);
	}
}

/* ---- The lists ---- */

static enum code list(
    struct session *s, struct reading *q, json_t **out, struct err *e)
{
	enum code rc = read_log(q, s, e);

	*out = NULL;
	return rc == E_OK ? session_keep(s, *out = cut_off_rows(q->pods), e)
			  : rc;
}

/* Finding none among some of the certificates proves nothing, and nor does
 * finding pods of which the caller may know that they are gone. */
static enum code check_enough(
    const struct reading *q, const json_t *pods, struct err *e)
{
	for (size_t i = 0; !q->with_revoked && i < json_array_size(pods); i++)
		if (!stranded_pod_at(pods, i).replaced)
			return E_OK;
	return q->partial ? err_set(e, E_EXHAUSTED,
				"only the newest %d certificates were read",
				CUTOFF_READ_MAX)
			  : E_OK;
}

static enum code find(
    struct session *s, struct reading wanted, json_t **out, struct err *e)
{
	CLEANUP(reading_free) struct reading q = wanted;
	enum code rc = list(s, &q, out, e);

	return rc == E_OK ? check_enough(&q, *out, e) : rc;
}

enum code stranded_find(struct session *s, const struct node_status *status,
    json_t **out, struct err *e)
{
	return find(s, (struct reading){.status = status}, out, e);
}

enum code stranded_find_with_revoked(struct session *s,
    const struct node_status *status, json_t **out, struct err *e)
{
	return find(s, (struct reading){.status = status, .with_revoked = true},
	    out, e);
}

enum code stranded_cut_off(struct session *s, const struct node_status *status,
    json_t **out, enum stranded_count *count, struct err *e)
{
	CLEANUP(reading_free) struct reading q = {.status = status};
	json_t *rows;
	enum code rc = list(s, &q, &rows, e);

	*out = NULL;
	*count = q.rough     ? STRANDED_ROUGHLY
		 : q.partial ? STRANDED_AT_LEAST
			     : STRANDED_EXACTLY;
	if (rc != E_OK || (rc = check_enough(&q, rows, e)) != E_OK)
		return rc;
	*out = cut_off_json(q.pods, SIZE_MAX);
	return *out != NULL ? E_OK : err_nomem(e);
}

enum code stranded_if(struct session *s, stranded_test *test, const void *arg,
    struct stranded_forecast *out, struct err *e)
{
	CLEANUP(reading_free)
	struct reading q = {.test = test, .arg = arg, .holders = json_object()};
	const struct ca_profile *p;
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	p = ca_view_profile(v, span_str(ISTIOD_PROFILE));
	if (p != NULL && p->accounts_n > 0)
		(void)span_copy(q.istiod, sizeof(q.istiod), p->accounts[0]);
	rc = list(s, &q, &out->pods, e);
	out->partial = q.partial;
	return rc == E_OK ? ask_clusters(&q, s, out, e) : rc;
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
