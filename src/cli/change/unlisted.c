#include "cli/change/unlisted.h"

#include <string.h>

#include "cli/change/change.h"
#include "cli/session/view.h"
#include "cli/term/output.h"

#define SOONER                                                                 \
	"They stay valid until they expire, unless you revoke the issuer. To " \
	"see whom else that cuts off: quorate issuer revoke %s --dry-run"

bool unlisted_for_good(const json_t *view, const char *key_id)
{
	const json_t *issuer =
	    output_find(json_object_get(view, "issuers"), "key_id", key_id);
	const json_t *node;
	size_t i;

	json_array_foreach(json_object_get(view, "nodes"), i, node)
	{
		if (json_equal(json_object_get(node, "id"),
			json_object_get(issuer, "node")))
			return json_is_true(json_object_get(node, "removed"));
	}
	return false;
}

/* Nodes before 1.2 do not say which certificates a CRL lacks.  A repeated
 * command changes no CRL, so with them any unpublished change counts. */
static bool is_waiting(
    const struct session *s, const json_t *crl, uint64_t index, bool earlier)
{
	uint64_t dirty = output_number(crl, "dirty_index");

	if (s->change->reach.unlisted != NULL && !s->change->outcome.revoking)
		return json_object_get(s->change->reach.unlisted,
			   output_string(crl, "issuer")) != NULL;
	return dirty >= index ||
	       (earlier && dirty > output_number(crl, "content_index"));
}

/* The revocation is logged, whether or not this can be read. */
static bool get_or_warn(struct session *s, const char *path, json_t **out)
{
	struct err why = {0};

	if (session_get(s, path, out, &why) == E_OK)
		return true;
	(void)err_wrap(&why, why.code,
	    "warning: cannot check that the revocation reaches every cluster "
	    "(run quorate status)");
	output_error(s->err, why.text);
	return false;
}

enum code revoke_check_issuers(
    struct session *s, uint64_t index, bool earlier, struct err *e)
{
	const json_t *crl;
	json_t *view;
	size_t i;

	if ((s->change->outcome.revoked == 0 && !earlier) ||
	    !get_or_warn(s, "/v1/view", &view))
		return E_OK;
	json_array_foreach(json_object_get(view, "crls"), i, crl)
	{
		const char *key_id = output_string(crl, "issuer");
		const json_t *issuer = output_find(
		    json_object_get(view, "issuers"), "key_id", key_id);
		const json_t *holders = json_object_get(issuer, "holders");

		if (!is_waiting(s, crl, index, earlier) ||
		    view_issuer_is_over(issuer))
			continue;
		if (holders != NULL && json_array_size(holders) == 0)
			return err_set(e, E_CONFLICT,
			    "the revocation is logged, but no member has the "
			    "key of its shared issuer, so no CRL will list "
			    "it. " SOONER,
			    key_id);
		if (unlisted_for_good(view, key_id))
			return err_set(e, E_CONFLICT,
			    "the revocation is logged, but the node of issuer "
			    "%s was removed and signs no more CRLs, so no "
			    "CRL "
			    "will list its certificates. " SOONER,
			    output_string(issuer, "name"), key_id);
	}
	return E_OK;
}

static bool is_absent(const json_t *member)
{
	return json_is_false(json_object_get(member, "reachable")) &&
	       strcmp(output_string(member, "state"), "removed") != 0;
}

/* Only the CRL of the issuer that has renewed a certificate can list it. */
static void warn_unsigned(const struct session *s, const json_t *status)
{
	const json_t *crl, *m;
	struct err text = {0};
	size_t i, k;

	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		bool due = false;

		json_array_foreach(json_object_get(status, "crls"), k, crl)
		{
			due |= json_is_true(json_object_get(crl, "due")) &&
			       output_number(crl, "number") != 0 &&
			       strcmp(output_string(crl, "state"), "revoked") !=
				   0 &&
			       json_equal(json_object_get(crl, "issuer"),
				   json_object_get(m, "cluster"));
		}
		if (!due || !is_absent(m) ||
		    json_is_true(json_object_get(m, "suspended")))
			continue;
		(void)err_set(&text, E_UNAVAILABLE,
		    "warning: every cluster still accepts any renewal by the "
		    "node of cluster %s, until that node is back and signs "
		    "a CRL",
		    output_string(m, "cluster"));
		output_error(s->err, text.text);
	}
}

void unlisted_warn_renewals(struct session *s)
{
	json_t *status;

	if (get_or_warn(s, "/v1/status", &status))
		warn_unsigned(s, status);
}

void unlisted_warn_absent(struct session *s)
{
	json_t *status, *m;
	struct err text = {0};
	size_t i;

	if (!get_or_warn(s, "/v1/status", &status))
		return;
	warn_unsigned(s, status);
	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		if (!is_absent(m))
			continue;
		(void)err_set(&text, E_UNAVAILABLE,
		    "warning: the node of cluster %s is not with the "
		    "quorum, so that cluster accepts the issuer until the node "
		    "is back or replaced",
		    output_string(m, "cluster"));
		output_error(s->err, text.text);
	}
}
