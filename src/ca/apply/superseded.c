/* superseded.c -- Reads only rows that trust entries write, because apply
 * decides by these times which chain to drop. */
#include "ca/apply/superseded.h"

#include "ca/apply/offline.h"

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

uint64_t superseded_offline_limit_ms(
    const struct ca_view *v, const struct ca_superseded *s)
{
	return s->changed_ms + ca_widest_window_s(&v->policy) * 1000;
}

uint64_t superseded_workloads_end_s(
    const struct ca_superseded *s, uint64_t offline_ms)
{
	uint64_t late_ms =
	    offline_ms > s->settled_ms ? offline_ms - s->settled_ms : 0;

	return earlier(
	    (s->renewed_ms + late_ms) / 1000 + 1, s->chain.not_after_s);
}

/* When the last issuer of that kind expires that was there at the change. */
static uint64_t issuers_end_s(const struct ca_view *v,
    const struct ca_superseded *s, bool (*kind)(const struct ca_issuer *))
{
	uint64_t end_s = 0;

	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (kind(is) && !ca_is_former(is) &&
		    is->state != CA_ISSUER_REVOKED &&
		    is->added_ms <= s->changed_ms)
			end_s = later(end_s, is->not_after_s);
	}
	return earlier(end_s, s->chain.not_after_s);
}

uint64_t superseded_other_cas_end_s(
    const struct ca_view *v, const struct ca_superseded *s)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	/* An import leaves out the CRLs that the corporate chain has. */
	if (b != NULL && b->certs_n > 0 && b->of == CA_BUNDLE_OTHERS &&
	    b->changed_ms <= s->changed_ms)
		return s->chain.not_after_s;
	return issuers_end_s(v, s, ca_is_delegated);
}

uint64_t superseded_long_lived_end_s(
    const struct ca_view *v, const struct ca_superseded *s)
{
	return earlier(issuers_end_s(v, s, ca_is_shared),
	    s->settled_ms / 1000 + CA_LONG_LIFE_MAX_S);
}

uint64_t superseded_unused_s(
    const struct ca_view *v, const struct ca_superseded *s)
{
	uint64_t workloads_s =
	    superseded_workloads_end_s(s, superseded_offline_limit_ms(v, s));

	return later(workloads_s, later(superseded_other_cas_end_s(v, s),
				      superseded_long_lived_end_s(v, s)));
}
