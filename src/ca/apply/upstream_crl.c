/* upstream_crl.c -- Replaces the CRL of a corporate CA with a newer one.  The
 * CA's signature is the only authority: any node may propose it. */
#include "ca/state/upstream_crl.h"

#include <string.h>

#include "ca/apply/upstream.h"

static enum code put_row(
    struct ca *ca, const struct ca_upstream_crl *row, struct err *e)
{
	return view_put(ca, CA_T_UPSTREAM_CRL, span_of(row->id, SHA256_LEN),
	    row_upstream_crl, row, e);
}

static bool is_in_use(
    const struct ca_view *v, const struct ca_upstream_crl *row)
{
	for (size_t i = 0; i < v->links_n; i++)
		if (v->links[i].row == row)
			return true;
	return false;
}

enum code upstream_prune_crls(struct ca *ca, struct err *e)
{
	const struct ca_view *v;
	struct ca_view *held;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	held = ca_view_ref(ca->view);
	for (size_t i = 0; rc == E_OK && i < v->upstream_crls_n; i++) {
		const struct ca_upstream_crl *row = &v->upstream_crls[i];

		if (is_in_use(v, row))
			continue;
		rc = state_del(
		    ca, CA_T_UPSTREAM_CRL, span_of(row->id, SHA256_LEN), e);
		view_changed(ca);
	}
	ca_view_unref(held);
	return rc;
}

/* ---- CRLs that come with a chain ---- */

static enum code take_crl(
    struct ca *ca, const struct ca_upstream *u, size_t i, struct err *e)
{
	const struct ca_crypto *c = &ca->crypto;
	struct span by = u->certs[i + 1], cert = u->certs[i];
	struct ca_upstream_crl old = {0}, row = {.der = u->crls[i]};
	struct ca_crl_facts had, next;
	const struct ca_view *v;
	enum code rc;

	if (!c->upstream_crl_facts(row.der, by, cert, &next))
		return err_set(e, E_INTERNAL, "a checked CRL cannot be read");
	if (ca->meta.level >= CA_LEVEL_1_2 &&
	    ((rc = view_current(ca, &v, e)) != E_OK ||
		ca_crl_lifts_none(v, c, row.der, u->ids[i + 1], NULL) != E_OK))
		return rc;
	ca_crl_id(row.id, u->ids[i + 1], &next, ca->meta.level);
	rc = state_get_row(ca, CA_T_UPSTREAM_CRL, span_of(row.id, SHA256_LEN),
	    row_upstream_crl, &old, e);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	if (rc == E_OK && c->upstream_crl_facts(old.der, by, cert, &had) &&
	    ca_crl_replaces(&next, &had, NULL) != E_OK)
		return E_OK;
	memcpy(row.ages_s, old.ages_s, sizeof(row.ages_s));
	return put_row(ca, &row, e);
}

enum code upstream_take_crls(
    struct ca *ca, const struct ca_upstream *u, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i + 1 < u->certs_n; i++)
		if (u->crls[i].len > 0)
			rc = take_crl(ca, u, i, e);
	return rc;
}

/* ---- The entry ---- */

/* A CRL that had expired says nothing about its CA's schedule. */
static void note_age(
    struct ca_upstream_crl *row, const struct ca_crl_facts *old, uint64_t now_s)
{
	if (now_s <= old->this_s || now_s >= old->next_s ||
	    now_s - old->this_s > UINT32_MAX)
		return;
	memmove(row->ages_s + 1, row->ages_s,
	    sizeof(row->ages_s) - sizeof(row->ages_s[0]));
	row->ages_s[0] = (uint32_t)(now_s - old->this_s);
}

static enum ca_outcome outcome_of(enum code rc)
{
	switch (rc) {
	case E_EXISTS: return CA_REPEATED;
	case E_NOTFOUND: return CA_NOT_FOUND;
	case E_STALE: return CA_EXPIRED;
	case E_CONFLICT:
	case E_UNAVAILABLE: return CA_CONFLICT;
	default: return CA_BAD_FORMAT;
	}
}

enum code apply_upstream_crl(
    struct ca *ca, struct span der, struct ca_result *out, struct err *e)
{
	struct ca_upstream_crl row;
	struct ca_crl_verdict got;
	const struct ca_view *v;
	struct err why = {0};
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	rc = ca_crl_judge(v, &ca->crypto, der, &got, &why);
	if (rc == E_OK)
		rc = ca_crl_in_force(&got.facts, ca->meta.time_ms / 1000, &why);
	if (rc != E_OK)
		return refuse(out, outcome_of(rc), "%s", why.text);
	row = ca_crl_row(v, &got, der);
	if (v->level < CA_LEVEL_1_2)
		return put_row(ca, &row, e);
	note_age(&row, &got.link->facts, ca->meta.time_ms / 1000);
	rc = put_row(ca, &row, e);
	return rc == E_OK ? upstream_prune_crls(ca, e) : rc;
}
