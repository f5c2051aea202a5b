#include "node/kube/exposed.h"

#include <stdlib.h>

#include "deny/deny_policy.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"
#include "node/offline/lacking.h"

uint64_t exposed_published(struct node *n)
{
	uint64_t index = publish_upto(n);

	for (size_t i = 0; i < n->view->nodes_n; i++) {
		const struct ca_node *one = &n->view->nodes[i];
		const struct peer *p = peers_find(n, one->id);

		if (p != NULL && !one->removed && one->has_issuer &&
		    p->published < index)
			index = p->published;
	}
	return index;
}

struct span exposed_cluster(struct node *n)
{
	for (size_t i = 0; i < n->view->nodes_n; i++) {
		const struct ca_node *one = &n->view->nodes[i];
		const struct peer *p = peers_find(n, one->id);

		if (one->id == n->id
			? publish_leaves_behind(n)
			: p != NULL && !one->removed && p->crls_lacking)
			return one->cluster;
	}
	return SPAN_EMPTY;
}

static void count_if_denied(const struct ca_issue *i, const struct ca_view *v,
    const char *rule, struct exposed *out)
{
	char its[DENY_RULE_SIZE];

	if (!deny_rule_of(its, v->trust_domain, CA_REVOKE_IDENTITY, i->uri) ||
	    !deny_rule_includes(rule, its))
		return;
	out->certificates++;
	if (i->not_after_s > out->until_s)
		out->until_s = i->not_after_s;
}

/* *out is for journaled_free, also after an error. */
static enum code read_logged(const struct node *n, const uint8_t *serial,
    struct journaled **out, struct err *e)
{
	struct journaled *r = *out = calloc(1, sizeof(*r));
	struct ca_record record;
	enum code rc;

	if (r == NULL)
		return err_nomem(e);
	rc = ca_record_by_serial(n->ca, serial, &record, e);
	return rc == E_OK ? wire_entry_decode(record.raw, &r->entry, &r->mem, e)
			  : rc;
}

static enum code count_serial(const struct node *n, const char *rule,
    const uint8_t *serial, struct exposed *out, struct err *e)
{
	struct journaled *r;
	size_t at;
	enum code rc = journal_find(n->offline.journal, serial, &at)
			   ? journaled_read(n->offline.journal, at, &r, e)
			   : read_logged(n, serial, &r, e);

	if (rc == E_OK && r != NULL && r->entry.kind == CA_ISSUE)
		count_if_denied(&r->entry.u.issue, n->view, rule, out);
	journaled_free(r);
	return rc == E_NOTFOUND ? E_OK : rc; /* an imported one */
}

enum code exposed_count(
    struct node *n, const char *rule, struct exposed *out, struct err *e)
{
	uint64_t published = exposed_published(n);
	bool complete = exposed_cluster(n).len == 0;
	uint64_t now_s = own_clock_steady_ms(n) / 1000;
	enum code rc = E_OK;

	*out = (struct exposed){0};
	if (n->offline.enforcement.due)
		return err_set(e, E_UNAVAILABLE,
		    "this node cannot tell yet what its journal revokes");
	for (size_t i = 0; i < n->view->crls_n && rc == E_OK; i++) {
		const struct ca_crl *c = &n->view->crls[i];
		const struct ca_issuer *is = ca_view_issuer(n->view, c->issuer);
		struct crl_rows rows = {0};

		if (is != NULL && ca_crl_goes_on(is, now_s))
			rc = complete && c->signed_index <= published
				 ? lacking_in_log(n, c, &rows, e)
				 : lacking_if_unpublished(n, c, &rows, e);
		for (size_t k = 0; k < rows.n && rc == E_OK; k++)
			rc = count_serial(n, rule, rows.v[k].serial, out, e);
		free(rows.v);
	}
	return rc;
}
