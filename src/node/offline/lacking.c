#include "node/offline/lacking.h"

#include <stdlib.h>

#include "json/deny_policy.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"

/* All that the log or the journal revokes. */
static enum code rows_revoked(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e)
{
	const struct crl_rows journaled = preview_of(n, c->issuer);
	enum code rc = ca_revoked_alive(n->ca, c->issuer,
	    own_clock_steady_ms(n) / 1000, &out->v, &out->n, e);

	return rc == E_OK ? crl_rows_add(out, &journaled, e) : rc;
}

/* held: the CRL to compare with; NULL: the log's. */
static enum code rows_missing(const struct node *n, const struct ca_crl *c,
    const struct ca_offline_crl *held, struct crl_rows *out, struct err *e)
{
	struct crl_rows listed = {0};
	size_t kept = 0;
	enum code rc;

	*out = (struct crl_rows){0};
	if (c->dirty_index <= c->content_index &&
	    preview_of(n, c->issuer).n == 0 && held == NULL)
		return E_OK;
	if ((rc = rows_revoked(n, c, out, e)) == E_OK)
		rc = held != NULL
			 ? ca_crl_add_entries(n->ca, held->tbs, &listed, e)
			 : ca_crl_add_signed(n->ca, c, &listed, e);
	for (size_t i = 0; i < out->n && rc == E_OK; i++)
		if (crl_rows_find(&listed, out->v[i].serial) == NULL)
			out->v[kept++] = out->v[i];
	out->n = kept;
	free(listed.v);
	return rc;
}

enum code lacking_rows(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e)
{
	struct ca_offline_crl held;

	return rows_missing(n, c,
	    offline_crls_find(n, c->issuer, &held) ? &held : NULL, out, e);
}

/* ---- Under a deny rule ---- */

uint64_t lacking_published(struct node *n)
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

struct span lacking_cluster(struct node *n)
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

enum code lacking_under_rule(
    struct node *n, const char *rule, struct exposed *out, struct err *e)
{
	uint64_t published = lacking_published(n);
	bool complete = lacking_cluster(n).len == 0;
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
				 ? rows_missing(n, c, NULL, &rows, e)
				 : rows_revoked(n, c, &rows, e);
		for (size_t k = 0; k < rows.n && rc == E_OK; k++)
			rc = count_serial(n, rule, rows.v[k].serial, out, e);
		free(rows.v);
	}
	return rc;
}
