/* upstream_crl.c -- Replaces the CRL of a corporate CA with a newer one.  The
 * CA's signature is the only authority: any node may propose it. */
#include "ca/state/upstream_crl.h"

#include "ca/apply/upstream.h"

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
		return refuse(out, outcome_of(rc), "%.199s", why.text);
	return upstream_crl_put(ca, got.link->id, der, e);
}
