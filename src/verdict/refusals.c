#include "verdict/refusals.h"

#include "base/values.h"
#include "json/json.h"
#include "verdict/lookup.h"

/* ---- From a status ---- */

static json_t *revoked_issuers(const json_t *status)
{
	json_t *set = json_object(), *row;
	size_t i;

	json_array_foreach(json_object_get(status, "crls"), i, row)
	{
		if (has(row, "state", "revoked"))
			json_set(set, text(row, "key_id"), json_true());
	}
	return set;
}

static json_t *suspended_issuers(const json_t *status)
{
	json_t *set = json_object(), *row, *id;
	size_t i, k;

	json_array_foreach(json_object_get(status, "suspended"), i, row)
	{
		json_array_foreach(json_object_get(row, "issuers"), k, id)
		{
			if (json_is_string(id))
				json_set(
				    set, json_string_value(id), json_true());
		}
	}
	return set;
}

static bool is_suspended(const json_t *status, const json_t *member)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(status, "suspended"), i, row)
	{
		if (number(row, "node") == number(member, "id"))
			return true;
	}
	return false;
}

/* Those that have a suspended node, and no other that issues. */
static json_t *suspended_clusters(const json_t *status)
{
	json_t *set = json_object(), *row;
	size_t i;

	json_array_foreach(json_object_get(status, "suspended"), i, row)
	{
		json_set(set, text(row, "cluster"), json_true());
	}
	json_array_foreach(json_object_get(status, "members"), i, row)
	{
		if (!has(row, "state", "removed") && !says(row, "witness") &&
		    !is_suspended(status, row))
			(void)json_object_del(set, text(row, "cluster"));
	}
	return set;
}

static json_t *changed_clusters(const json_t *status)
{
	json_t *rows = json_object(), *row;
	size_t i;

	json_array_foreach(json_object_get(status, "changed_clusters"), i, row)
	{
		if (!has(row, "refused", "") || says(row, "narrowed") ||
		    !has(row, "tokens_changed", ""))
			json_set(
			    rows, text(row, "cluster"), json_deep_copy(row));
	}
	return rows;
}

static json_t *ms_of(const json_t *status, const char *name)
{
	uint64_t ms;

	return json_u64(time_read(json_text(status, name), &ms) ? ms : 0);
}

static void add_part(json_t *o, const char *name, json_t *part)
{
	if (json_failed(part)) {
		json_decref(part);
		part = NULL;
	}
	json_set(o, name, part);
}

json_t *refusals_of(const json_t *status)
{
	json_t *o = json_object(), *issuers = revoked_issuers(status);

	add_part(o, "revoked", revoked_issuers(status));
	add_part(o, "suspended", suspended_issuers(status));
	if (json_object_update(issuers, json_object_get(o, "suspended")) != 0)
		json_set(o, "suspended", NULL);
	add_part(o, "issuers", issuers);
	add_part(o, "suspended_clusters", suspended_clusters(status));
	add_part(o, "clusters", changed_clusters(status));
	json_set(o, "untrusted_before", ms_of(status, "untrusted_before"));
	json_set(o, "lacks_root_before", ms_of(status, "lacks_root_before"));
	if (!json_failed(o))
		return o;
	json_decref(o);
	return NULL;
}

json_t *refusals_issuers(const json_t *refusals)
{
	return json_object_get(refusals, "issuers");
}

bool refusals_suspend(const json_t *refusals, const char *issuer)
{
	return json_has(json_object_get(refusals, "suspended"), issuer);
}

bool refusals_are_of_any_issuer(const json_t *refusals)
{
	return number(refusals, "untrusted_before") != 0 ||
	       number(refusals, "lacks_root_before") != 0;
}

json_t *refusals_clusters(const json_t *refusals)
{
	return json_object_get(refusals, "clusters");
}

bool refusals_are_none(const json_t *refusals)
{
	return json_object_size(refusals_issuers(refusals)) == 0 &&
	       json_object_size(refusals_clusters(refusals)) == 0 &&
	       !refusals_are_of_any_issuer(refusals);
}

/* ---- One certificate ---- */

static json_t *of_cluster(
    const json_t *refusals, const char *part, const struct mesh_cert *c)
{
	char name[CA_NAME_MAX + 1];

	return span_copy(name, sizeof(name), c->cluster)
		   ? json_object_get(json_object_get(refusals, part), name)
		   : NULL;
}

static bool is_before(
    const json_t *refusals, const char *name, const struct mesh_cert *c)
{
	return c->issued_ms != 0 &&
	       c->issued_ms < (uint64_t)number(refusals, name);
}

bool refused_for_its_root(const json_t *refusals, const struct mesh_cert *c)
{
	return is_before(refusals, "untrusted_before", c);
}

bool refused_as_untrusted(const json_t *refusals, const struct mesh_cert *c)
{
	return json_has(json_object_get(refusals, "revoked"), c->issuer) ||
	       refused_for_its_root(refusals, c);
}

bool refused_as_suspended(const json_t *refusals, const struct mesh_cert *c)
{
	return refusals_suspend(refusals, c->issuer) &&
	       of_cluster(refusals, "suspended_clusters", c) == NULL;
}

bool refused_until_renewed(const json_t *refusals, const struct mesh_cert *c)
{
	return refused_as_untrusted(refusals, c) ||
	       refused_as_suspended(refusals, c) ||
	       is_before(refusals, "lacks_root_before", c);
}

bool refused_with_its_cluster(const json_t *refusals, const struct mesh_cert *c)
{
	return has(of_cluster(refusals, "clusters", c), "refused", "removed");
}

json_t *workload_name(const char *uri)
{
	const char *ns = strstr(uri, "/ns/");
	const char *sa = ns != NULL ? strstr(ns + 4, "/sa/") : NULL;

	return sa == NULL ? json_string(uri)
			  : json_sprintf(
				"%.*s/%s", (int)(sa - ns - 4), ns + 4, sa + 4);
}
