#include "verdict/renewals.h"

#include <stdlib.h>

#include "base/values.h"
#include "ca/model/names.h"
#include "json/json.h"
#include "verdict/lookup.h"

struct group {
	json_t *workloads; /* {NAME: true} */
	uint64_t until_s;  /* when the last of their certificates expires */
};

struct cluster {
	const char *name;
	const char *refusal; /* of all its tokens; or "" */
	uint64_t tokens_ms;  /* when the rules for those changed; or 0 */
	bool narrowed;
	struct ca_cluster allows; /* only its namespaces are set */
	struct group refused, others;
	json_t *needed; /* {NAMESPACE: true}: those, and the refused ones */
	bool proven;    /* a token was accepted since the change */
};

struct renewals {
	json_t *refusals;
	size_t n;
	struct cluster clusters[];
};

static void need(struct cluster *c, struct span ns)
{
	char name[CA_NAME_MAX + 1];

	if (span_copy(name, sizeof(name), ns))
		json_set(c->needed, name, json_true());
}

static void read_cluster(struct cluster *c, const json_t *row)
{
	const json_t *ns;
	size_t i;

	*c = (struct cluster){.name = text(row, "cluster"),
	    .refusal = text(row, "refused"),
	    .narrowed = says(row, "narrowed"),
	    .refused.workloads = json_object(),
	    .others.workloads = json_object(),
	    .needed = json_object()};
	if (!time_read(json_text(row, "tokens_changed"), &c->tokens_ms))
		c->tokens_ms = 0;
	json_array_foreach(json_object_get(row, "namespaces"), i, ns)
	{
		if (json_is_string(ns) && c->allows.namespaces_n < CA_LIST_MAX)
			c->allows.namespaces[c->allows.namespaces_n++] =
			    span_str(json_string_value(ns));
	}
	if (c->allows.namespaces_n == 0)
		need(c, span_str("*"));
	for (i = 0; i < c->allows.namespaces_n; i++)
		need(c, c->allows.namespaces[i]);
}

struct renewals *renewals_new(json_t *refusals)
{
	json_t *rows = refusals_clusters(refusals), *row;
	size_t room = json_object_size(rows) * sizeof(struct cluster);
	struct renewals *r = rows != NULL ? calloc(1, sizeof(*r) + room) : NULL;
	const char *name;

	if (r == NULL)
		return NULL;
	r->refusals = json_incref(refusals);
	json_object_foreach(rows, name, row)
	{
		read_cluster(&r->clusters[r->n++], row);
	}
	return r;
}

void renewals_free(struct renewals *r)
{
	if (r == NULL)
		return;
	for (size_t i = 0; i < r->n; i++) {
		json_decref(r->clusters[i].refused.workloads);
		json_decref(r->clusters[i].others.workloads);
		json_decref(r->clusters[i].needed);
	}
	json_decref(r->refusals);
	free(r);
}

/* ---- Noting ---- */

static bool join(struct group *g, const struct mesh_cert *cert)
{
	char uri[CA_URI_MAX + 1];
	json_auto_t *name =
	    workload_name(span_copy(uri, sizeof(uri), cert->uri) ? uri : "");

	if (cert->until_s > g->until_s)
		g->until_s = cert->until_s;
	if (name != NULL)
		json_set(g->workloads, json_string_value(name), json_true());
	return name != NULL && !json_failed(g->workloads);
}

/* A workload whose issuer is revoked needs a new certificate most of all,
 * unless its cluster was removed too. */
static bool is_given_up(const json_t *refusals, const struct mesh_cert *cert)
{
	return cert->revoked || (refused_with_its_cluster(refusals, cert) &&
				    refused_as_untrusted(refusals, cert));
}

static bool note(
    struct cluster *c, const json_t *refusals, const struct mesh_cert *cert)
{
	struct span ns = spiffe_namespace_of(cert->uri);
	bool allowed = ca_namespace_allowed(&c->allows, ns);

	c->proven |= cert->by_token && cert->issued_ms > c->tokens_ms;
	if (is_given_up(refusals, cert))
		return true;
	if (!allowed)
		need(c, ns);
	return join(allowed && c->refusal[0] == '\0' ? &c->others : &c->refused,
		   cert) &&
	       !json_failed(c->needed);
}

enum code renewals_note(
    struct renewals *r, const struct mesh_cert *cert, struct err *e)
{
	for (size_t i = 0; i < r->n; i++)
		if (span_eq_str(cert->cluster, r->clusters[i].name) &&
		    !note(&r->clusters[i], r->refusals, cert))
			return err_nomem(e);
	return E_OK;
}

/* ---- The result ---- */

bool renewals_lack_narrowed(const struct renewals *r, const char *cluster)
{
	for (size_t i = 0; i < r->n; i++)
		if (strcmp(r->clusters[i].name, cluster) == 0)
			return r->clusters[i].narrowed &&
			       json_object_size(
				   r->clusters[i].refused.workloads) == 0;
	return false;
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
static bool add_row(json_t *rows, const struct cluster *c, const char *cause,
    const struct group *g)
{
	return json_object_size(g->workloads) == 0 ||
	       json_array_append_new(rows,
		   json_pack("{s:s, s:s, s:o, s:o, s:o}", "cluster", c->name,
		       "cause", cause, "workloads", keys_of(g->workloads),
		       "needs_namespaces", keys_of(c->needed), "until",
		       json_time_s(g->until_s))) == 0;
}

enum code renewals_add_rows(
    const struct renewals *r, json_t *rows, struct err *e)
{
	for (size_t i = 0; i < r->n; i++) {
		const struct cluster *c = &r->clusters[i];

		if (!add_row(rows, c,
			c->refusal[0] != '\0' ? c->refusal : "namespaces",
			&c->refused) ||
		    (c->tokens_ms != 0 && !c->proven &&
			!add_row(rows, c, "tokens", &c->others)))
			return err_nomem(e);
	}
	return E_OK;
}

size_t renewals_refused(const json_t *rows)
{
	const json_t *row;
	size_t i, n = 0;

	json_array_foreach(rows, i, row)
	{
		if (!span_eq_str(json_text(row, "cause"), "tokens"))
			n += json_array_size(json_object_get(row, "workloads"));
	}
	return n;
}
