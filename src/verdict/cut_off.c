#include "verdict/cut_off.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "json/json.h"

#define KEY_ROOM (CA_NAME_MAX + CA_URI_MAX + 2)

struct pod {
	/* When it got its oldest certificate, its newest good one and its
	 * newest refused one; 0: it has none. */
	uint64_t first_ms, good_ms, bad_ms;
	/* The rest is of the refused one. */
	uint64_t until_s;
	json_t *name, *ztunnel;
	bool lacks_root, suspended;
};

struct cut_off {
	json_t *refusals;
	json_t *workloads; /* {CLUSTER/SPIFFE-ID: {HOLDER: index in pods}} */
	struct pod *pods;
	size_t pods_n, pods_cap;
};

struct cut_off *cut_off_new(json_t *refusals)
{
	struct cut_off *c = calloc(1, sizeof(*c));

	if (c != NULL && refusals != NULL &&
	    (c->workloads = json_object()) != NULL) {
		c->refusals = json_incref(refusals);
		return c;
	}
	free(c);
	return NULL;
}

void cut_off_free(struct cut_off *c)
{
	if (c == NULL)
		return;
	for (size_t i = 0; i < c->pods_n; i++) {
		json_decref(c->pods[i].name);
		json_decref(c->pods[i].ztunnel);
	}
	free(c->pods);
	json_decref(c->workloads);
	json_decref(c->refusals);
	free(c);
}

/* ---- Noting ---- */

static const char *workload_key(char out[KEY_ROOM], const struct mesh_cert *c)
{
	(void)snprintf(
	    out, KEY_ROOM, "%.*s/%.*s", SPAN_ARG(c->cluster), SPAN_ARG(c->uri));
	return out;
}

static struct pod *pod_at(const struct cut_off *c, const json_t *index)
{
	return &c->pods[json_integer_value(index)];
}

/* NULL: out of memory. */
static json_t *pods_of(struct cut_off *c, const struct mesh_cert *cert)
{
	char key[KEY_ROOM];

	if (json_object_get(c->workloads, workload_key(key, cert)) == NULL)
		(void)json_object_set_new(c->workloads, key, json_object());
	return json_object_get(c->workloads, key);
}

static enum code add_pod(
    struct cut_off *c, json_t *pods, const char *key, struct err *e)
{
	struct pod *all;

	if (c->pods_n == CUT_OFF_PODS_MAX)
		return err_set(e, E_NOMEM,
		    "the workloads concerned have more than %d pods",
		    CUT_OFF_PODS_MAX);
	all = list_grow(c->pods, c->pods_n, &c->pods_cap, sizeof(*all));
	if (all == NULL)
		return err_nomem(e);
	c->pods = all;
	if (json_object_set_new_nocheck(pods, key, json_u64(c->pods_n)) != 0)
		return err_nomem(e);
	all[c->pods_n++] = (struct pod){.first_ms = UINT64_MAX};
	return E_OK;
}

static enum code note_refused(const struct cut_off *c, struct pod *pod,
    const struct mesh_cert *cert, struct err *e)
{
	json_decref(pod->name);
	json_decref(pod->ztunnel);
	pod->bad_ms = cert->issued_ms;
	pod->until_s = cert->until_s;
	pod->name = json_span(cert->pod);
	pod->ztunnel = json_span(cert->ztunnel);
	pod->suspended = refused_as_suspended(c->refusals, cert);
	pod->lacks_root =
	    !pod->suspended && !refused_as_untrusted(c->refusals, cert);
	return pod->name != NULL && pod->ztunnel != NULL ? E_OK : err_nomem(e);
}

enum code cut_off_note(struct cut_off *c, const struct mesh_cert *cert,
    struct span holder, bool refused, struct err *e)
{
	char key[KEY_ROOM];
	struct pod *pod;
	json_t *pods;
	enum code rc;

	if (cert->revoked || refused_with_its_cluster(c->refusals, cert))
		return E_OK;
	if ((pods = pods_of(c, cert)) == NULL)
		return err_nomem(e);
	(void)snprintf(key, sizeof(key), "%.*s", SPAN_ARG(holder));
	if (json_object_get(pods, key) == NULL &&
	    (rc = add_pod(c, pods, key, e)) != E_OK)
		return rc;
	pod = pod_at(c, json_object_get(pods, key));
	if (cert->issued_ms < pod->first_ms)
		pod->first_ms = cert->issued_ms;
	if (!refused && cert->issued_ms > pod->good_ms)
		pod->good_ms = cert->issued_ms;
	return refused && cert->issued_ms > pod->bad_ms
		   ? note_refused(c, pod, cert, e)
		   : E_OK;
}

size_t cut_off_workloads(const struct cut_off *c)
{
	return json_object_size(c->workloads);
}

bool cut_off_has_workload(const struct cut_off *c, const struct mesh_cert *cert)
{
	char key[KEY_ROOM];

	return json_object_get(c->workloads, workload_key(key, cert)) != NULL;
}

static const char *uri_of(const char *key)
{
	return strchr(key, '/') + 1;
}

json_t *cut_off_identities(const struct cut_off *c)
{
	json_auto_t *uris = json_array();
	const char *key;
	json_t *pods;

	json_object_foreach(c->workloads, key, pods)
	{
		if (json_array_append_new(uris, json_string(uri_of(key))) != 0)
			return NULL;
	}
	return json_incref(uris);
}

/* ---- Who is cut off ---- */

static bool is_cut_off(const struct pod *pod)
{
	return pod->good_ms < pod->bad_ms;
}

/* The log does not say which pod a new one replaces, so all count as running
 * until there are as many new ones. */
static bool are_replaced(const struct cut_off *c, json_t *pods)
{
	size_t refused = 0, fresh = 0;
	uint64_t last_ms = 0;
	const char *holder;
	json_t *index;

	json_object_foreach(pods, holder, index)
	{
		refused += is_cut_off(pod_at(c, index));
		if (pod_at(c, index)->bad_ms > last_ms)
			last_ms = pod_at(c, index)->bad_ms;
	}
	json_object_foreach(pods, holder, index)
	{
		fresh += pod_at(c, index)->bad_ms == 0 &&
			 pod_at(c, index)->first_ms >= last_ms;
	}
	return fresh >= refused;
}

struct found {
	struct span cluster;
	json_t *workload;
	const struct pod *pod;
	bool replaced;
};
typedef bool found_fn(void *arg, const struct found *f);

/* False: out of memory, here or in take. */
static bool each_cut_off(const struct cut_off *c, found_fn *take, void *arg)
{
	const char *key, *holder;
	json_t *pods, *index;

	json_object_foreach(c->workloads, key, pods)
	{
		json_auto_t *workload = workload_name(uri_of(key));
		struct found f = {span_of(key, strcspn(key, "/")), workload,
		    NULL, are_replaced(c, pods)};

		json_object_foreach(pods, holder, index)
		{
			f.pod = pod_at(c, index);
			if (is_cut_off(f.pod) &&
			    (workload == NULL || !take(arg, &f)))
				return false;
		}
	}
	return true;
}

static bool add_row(void *rows, const struct found *f)
{
	const char *name = json_string_value(f->workload);

	return json_array_append_new(rows,
		   json_pack(
		       "{s:o, s:O, s:s#, s:O, s:o, s:o, s:O, s:b, s:b, s:b}",
		       "cluster", json_span(f->cluster), "workload",
		       f->workload, "namespace", name, (int)strcspn(name, "/"),
		       "pod", f->pod->name, "until",
		       json_time_s(f->pod->until_s), "issued",
		       json_time_ms(f->pod->bad_ms), "ztunnel", f->pod->ztunnel,
		       "lacks_root", f->pod->lacks_root, "suspended",
		       f->pod->suspended, "replaced", f->replaced)) == 0;
}

json_t *cut_off_rows(const struct cut_off *c)
{
	json_auto_t *rows = json_array();

	return each_cut_off(c, add_row, rows) ? json_incref(rows) : NULL;
}

/* Of the pods that probably run, but for `replaced`. */
struct summary {
	size_t listed, unlisted;
	json_t *pods, *replaced;
	json_t *workloads, *clusters; /* {NAME: true} */
	json_t *newest;               /* the workload that was served last */
	uint64_t newest_ms, until_s;
	bool any_refused; /* otherwise they only lack the new root */
};

/* The next step depends on which clusters are listed, so each is. */
static bool summarize(void *arg, const struct found *f)
{
	struct summary *s = arg;
	char cluster[CA_NAME_MAX + 1] = "";

	if (f->replaced)
		return json_array_size(s->replaced) >= s->listed ||
		       add_row(s->replaced, f);
	json_set(s->workloads, json_string_value(f->workload), json_true());
	s->any_refused |= !f->pod->lacks_root;
	if (f->pod->until_s > s->until_s)
		s->until_s = f->pod->until_s;
	if (f->pod->bad_ms > s->newest_ms) {
		json_decref(s->newest);
		s->newest = json_incref(f->workload);
		s->newest_ms = f->pod->bad_ms;
	}
	(void)span_copy(cluster, sizeof(cluster), f->cluster);
	if (json_array_size(s->pods) >= s->listed &&
	    json_has(s->clusters, cluster)) {
		s->unlisted++;
		return true;
	}
	json_set(s->clusters, cluster, json_true());
	return add_row(s->pods, f);
}

json_t *cut_off_json(const struct cut_off *c, size_t listed)
{
	json_auto_t *pods = json_array(), *replaced = json_array();
	json_auto_t *workloads = json_object(), *clusters = json_object();
	struct summary s = {.listed = listed,
	    .pods = pods,
	    .replaced = replaced,
	    .workloads = workloads,
	    .clusters = clusters};
	bool ok = each_cut_off(c, summarize, &s) && !json_failed(workloads);
	json_auto_t *first = s.newest != NULL ? s.newest : json_string("");

	return ok ? json_pack("{s:I, s:O, s:o, s:b, s:O, s:I, s:O}",
			"workloads", (json_int_t)json_object_size(workloads),
			"first", first, "until",
			s.until_s != 0 ? json_time_s(s.until_s)
				       : json_string(""),
			"all_lack_root", s.until_s != 0 && !s.any_refused,
			"pods", pods, "more_pods", (json_int_t)s.unlisted,
			"probably_replaced", replaced)
		  : NULL;
}
