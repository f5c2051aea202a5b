#include "cli/change/unlisted.h"

#include <string.h>

#include "cli/change/change.h"
#include "cli/term/output.h"
#include "json/json.h"

#define SOONER                                                                 \
	"They stay valid until they expire, unless you revoke the issuer. To " \
	"see whom else that cuts off: quorate issuer revoke %s --dry-run"

/* Nodes before 1.2 do not say which certificates a CRL lacks.  A repeated
 * command changes no CRL, so with them any unpublished change counts. */
static bool is_waiting(const struct session *s, const struct crl_view *crl,
    uint64_t index, bool earlier)
{
	uint64_t dirty = crl->dirty_index;

	if (s->change->reach.unlisted != NULL && !s->change->outcome.revoking)
		return json_has(s->change->reach.unlisted, crl->issuer.key_id);
	return dirty >= index || (earlier && dirty > crl->content_index);
}

/* The revocation is logged, whether or not the nodes can be asked. */
static void warn_unchecked(const struct session *s, struct err *why)
{
	(void)err_wrap(why, why->code,
	    "warning: cannot check that the revocation reaches every cluster "
	    "(run quorate status)");
	output_error(s->err, why->text);
}

enum code revoke_check_issuers(
    struct session *s, uint64_t index, bool earlier, struct err *e)
{
	struct err why = {0};
	struct node_view node;

	if (s->change->outcome.revoked == 0 && !earlier)
		return E_OK;
	if (session_node_view(s, &node, &why) != E_OK) {
		warn_unchecked(s, &why);
		return E_OK;
	}
	for (size_t i = 0; i < node.crls_n; i++) {
		struct crl_view crl = node_view_crl(&node, i);
		const char *key_id = crl.issuer.key_id;

		if (!is_waiting(s, &crl, index, earlier) ||
		    issuer_view_is_over(&crl.issuer))
			continue;
		if (crl.issuer.held.no)
			return err_set(e, E_CONFLICT,
			    "the revocation is logged, but no member has the "
			    "key of its shared issuer, so no CRL will list "
			    "it. " SOONER,
			    key_id);
		if (crl.issuer.node_removed)
			return err_set(e, E_CONFLICT,
			    "the revocation is logged, but the node of issuer "
			    "%s was removed and signs no more CRLs, so no "
			    "CRL "
			    "will list its certificates. " SOONER,
			    crl.issuer.name, key_id);
	}
	return E_OK;
}

static bool is_absent(const struct member_status *m)
{
	return !m->reachable.yes && m->state != MEMBER_REMOVED;
}

static bool owes_crl(
    const struct node_status *st, const struct member_status *m)
{
	for (size_t i = 0; i < st->crls_n; i++) {
		const struct crl_status *crl = &st->crls[i];

		if (crl->due.yes && crl->number != 0 && !crl->issuer_revoked &&
		    strcmp(crl->issuer, m->cluster) == 0)
			return true;
	}
	return false;
}

/* Only the CRL of the issuer that has renewed a certificate can list it.  NULL:
 * no node gave its status. */
static const struct node_status *warn_unsigned(struct session *s)
{
	const struct node_status *st;
	struct err text = {0};

	if (session_status(s, &st, &text) != E_OK)
		warn_unchecked(s, &text);
	for (size_t i = 0; st != NULL && i < st->members_n; i++) {
		const struct member_status *m = &st->members[i];

		if (!owes_crl(st, m) || !is_absent(m) || m->suspended.yes)
			continue;
		(void)err_set(&text, E_UNAVAILABLE,
		    "warning: every cluster still accepts any renewal by the "
		    "node of cluster %s, until that node is back and signs a "
		    "CRL",
		    m->cluster);
		output_error(s->err, text.text);
	}
	return st;
}

void unlisted_warn_renewals(struct session *s)
{
	(void)warn_unsigned(s);
}

void unlisted_warn_absent(struct session *s)
{
	const struct node_status *st = warn_unsigned(s);
	struct err text = {0};

	for (size_t i = 0; st != NULL && i < st->members_n; i++) {
		if (!is_absent(&st->members[i]))
			continue;
		(void)err_set(&text, E_UNAVAILABLE,
		    "warning: the node of cluster %s is not with the "
		    "quorum, so that cluster accepts the issuer until the node "
		    "is back or replaced",
		    st->members[i].cluster);
		output_error(s->err, text.text);
	}
}
