/* serving.c -- istiod's serving certificate, the only workload certificate that
 * may be valid for longer than the policy's ttl_max (ADR 68).
 *
 * Revocations search the log only as far back as ttl_max.  These records are
 * therefore indexed under a pod name of their own, where older ones are found.
 */
#include "ca/internal.h"
#include "ca/model/istiod_names.h"

bool serving_has_form(const struct ca_issue *i)
{
	return i->profile == CA_PROFILE_NAMED && i->via == CA_VIA_POD &&
	       i->pod_uid.len + i->agent_uid.len == 0;
}

bool serving_is(const struct ca_view *v, const struct ca_issue *i)
{
	const struct ca_profile *p;
	struct spiffe_id id, istiod;

	if (v->policy.istiod_ttl_s == 0 || !serving_has_form(i))
		return false;
	p = ca_view_profile(v, span_str(ISTIOD_PROFILE));
	return p != NULL && p->doors == 0 && p->accounts_n > 0 &&
	       account_parse(p->accounts[0], &istiod) &&
	       spiffe_parse(i->uri, v->trust_domain, &id, NULL) == E_OK &&
	       span_eq(id.ns, istiod.ns) && span_eq(id.sa, istiod.sa);
}

enum code serving_next(
    const struct ca *ca, uint64_t from, struct record_row *out, struct err *e)
{
	const uint64_t life_ms = (CA_LEAF_LIFE_MAX_S + 3600) * 1000ULL;
	uint8_t hash[SHA256_LEN];
	enum code rc = E_OK;

	if (ca->meta.level < CA_LEVEL_1_1)
		return E_NOTFOUND;
	if (from == 0 && ca->meta.time_ms > life_ms)
		rc = index_since(ca, ca->meta.time_ms - life_ms, &from, e);
	sha256_of(hash, span_str(SERVING_POD));
	return rc == E_OK ? index_next(ca, CA_T_POD, hash, from, out, e) : rc;
}

enum code serving_reach_back(
    const struct ca *ca, struct span identity, uint64_t *index, struct err *e)
{
	struct record_row row;
	uint64_t from = 0;

	for (int looked = 0;; looked++) {
		enum code rc = serving_next(ca, from, &row, e);

		if (rc != E_OK || row.record.index >= *index)
			return rc == E_NOTFOUND ? E_OK : rc;
		/* Beginning too early only takes longer. */
		if (looked == CA_PORTION || span_eq(row.identity, identity))
			break;
		from = row.record.index + 1;
	}
	*index = row.record.index;
	return E_OK;
}
